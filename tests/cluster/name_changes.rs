//! Names in DNS stay right while clients move, and while others want them.

use std::net::Ipv4Addr;

use anyhow::{Context, Result};
use tests::client::{Client, Relay};
use tests::cluster::Cluster;
use tests::packet::{Packet, option};
use tests::wait;

use crate::knot::{Knot, SECRET};

const HOST_NAME: u8 = 12;
/// The TXT record with which ISC dhcpd marks a name.
const MARK: &str = "31a3c9d2f40b7e8165a0c2d4e6f8091b2c";

/// One server with two links, and its name server.
struct Site {
    knot: Knot,
    links: [Relay; 2],
    cluster: Cluster,
}

impl Site {
    fn start() -> Result<Site> {
        let cluster = Cluster::start(1, false)?;
        let knot = Knot::start(cluster.folder())?;
        let site = Site { knot, links: [cluster.relay(1, 0)?, cluster.relay(2, 0)?], cluster };
        site.configure("", "")?;
        Ok(site)
    }

    /// Applies the configuration with more keys of `[dns]` and of the zone example.net.
    fn configure(&self, dns: &str, zone: &str) -> Result<()> {
        let at = format!("servers = ['127.0.0.1:{}']\nkey = 'dhcp-key'", self.knot.port);
        self.cluster.apply(&format!(
            "clients.name_suffix = 'example.net'
             [[subnet]]
             prefix = '10.16.0.0/16'
             pools = ['10.16.1.1-10.16.1.200']
             relays = ['127.0.1.1']
             [[subnet]]
             prefix = '10.17.0.64/26'
             pools = ['10.17.0.70-10.17.0.120']
             relays = ['127.0.1.2']
             [dns]
             key = [{{ name = 'dhcp-key', secret = '{SECRET}' }}]
             {dns}
             [[dns.zone]]
             name = 'example.net'
             {at}
             {zone}
             [[dns.zone]]
             name = '10.in-addr.arpa'
             {at}
             [[dns.zone]]
             name = 'classless.test'
             prefix = '10.17.0.64/26'
             {at}"
        ))
    }

    fn lease(&self, link: usize, client: u32, name: &str) -> Result<Packet> {
        let (relay, client) = (&self.links[link], Client::new(client));
        let offer = relay.exchange(&client.discover(), wait::TIMEOUT)?;
        let request = client.request_offered(&offer);
        let request = if name.is_empty() { request } else { request.with(HOST_NAME, name) };
        relay.exchange(&request, wait::TIMEOUT)
    }

    fn release(&self, link: usize, client: u32, ack: &Packet) -> Result<()> {
        let server = ack.address(option::SERVER_ID).context("an ACK names its server")?;
        self.links[link].send(&Client::new(client).release(ack.yiaddr, server)).map(drop)
    }

    fn run(&self, command: &str) -> Result<String> {
        self.cluster.members[0].succeed(&command.split(' ').collect::<Vec<_>>())
    }

    /// Waits until all updates were tried, and the name has this address.
    fn resolves(&self, name: &str, address: Ipv4Addr) -> Result<()> {
        self.knot.wait_for(&self.cluster, &format!("{name} at {address}"), || {
            let pending = self.run("dns list --pending --output csv")?;
            let is_idle = pending.lines().skip(1).all(|line| !line.ends_with(','));
            Ok(is_idle && self.knot.address_of(name)? == address.to_string())
        })
    }
}

#[test]
#[ignore = "test-system: needs Knot DNS"]
fn a_name_follows_a_client_that_roams() -> Result<()> {
    let site = Site::start()?;
    let mut acks = Vec::new();
    for link in [0, 1, 0] {
        acks.push(site.lease(link, 1, "tern")?);
        site.resolves("tern", acks[acks.len() - 1].yiaddr)?;
    }
    let pointer = format!("{}.classless.test", acks[1].yiaddr.octets()[3]);
    assert_eq!(site.knot.dig(&[&pointer, "PTR"])?, "tern.example.net.");
    site.run("dns sync")?;
    site.resolves("tern", acks[2].yiaddr)?;
    site.release(1, 1, &acks[1])?;
    let is_removed = || Ok(site.knot.dig(&[&pointer, "PTR"])?.is_empty());
    site.knot.wait_for(&site.cluster, "removal of the pointer", is_removed)?;
    site.resolves("tern", acks[2].yiaddr)?;

    let away = site.lease(1, 1, "tern")?;
    site.resolves("tern", away.yiaddr)?;
    site.release(1, 1, &away)?;
    site.resolves("tern", acks[2].yiaddr)
}

#[test]
#[ignore = "test-system: needs Knot DNS"]
fn a_name_that_becomes_free_goes_to_the_next_client() -> Result<()> {
    let site = Site::start()?;
    let wired = site.lease(0, 1, "tern")?;
    site.resolves("tern", wired.yiaddr)?;
    let wireless = site.lease(0, 2, "tern")?;
    site.resolves("tern", wired.yiaddr)?;
    site.release(0, 1, &wired)?;
    site.resolves("tern", wireless.yiaddr)
}

#[test]
#[ignore = "test-system: needs Knot DNS"]
fn a_host_has_the_name_that_the_operator_gave_it() -> Result<()> {
    let site = Site::start()?;
    let early = site.lease(0, 1, "files")?;
    site.resolves("files", early.yiaddr)?;
    for (number, name) in [(8, "files"), (9, "Mail")] {
        let mac = Client::new(number).mac.map(|octet| format!("{octet:02x}")).join(":");
        site.run(&format!("host add {name} --mac {mac} --hostname {name}"))?;
    }
    site.lease(0, 2, "mail")?;
    let host = site.lease(0, 8, "")?;
    site.resolves("files", host.yiaddr)?;
    assert_eq!(site.knot.address_of("mail")?, "", "its host has no lease yet");
    assert_eq!(site.knot.name_of(early.yiaddr)?, "");
    Ok(())
}

#[test]
#[ignore = "test-system: needs Knot DNS"]
fn names_that_the_name_server_has_lost_come_back() -> Result<()> {
    let site = Site::start()?;
    let address = site.lease(0, 1, "tern")?.yiaddr;
    let comes_back = |by: &dyn Fn() -> Result<()>| {
        site.resolves("tern", address)?;
        site.knot.update(&["del tern"])?;
        assert_eq!(site.knot.address_of("tern")?, "");
        by()?;
        site.resolves("tern", address)
    };
    comes_back(&|| site.lease(0, 1, "tern").map(drop))?;
    comes_back(&|| site.run("dns sync").map(drop))?;
    site.configure("update_on_renew = true", "")?;
    let renewal = Client::new(1).request_extension(address).with(HOST_NAME, "tern");
    comes_back(&|| site.links[0].exchange(&renewal, wait::TIMEOUT).map(drop))
}

#[test]
#[ignore = "test-system: needs Knot DNS"]
fn a_name_with_a_dot_gets_both_records() -> Result<()> {
    let site = Site::start()?;
    let address = site.lease(0, 1, "heron.localdomain")?.yiaddr;
    site.resolves("heron", address)?;
    assert_eq!(site.knot.name_of(address)?, "heron.example.net.");
    Ok(())
}

#[test]
#[ignore = "test-system: needs Knot DNS"]
fn a_zone_takes_over_only_what_it_permits() -> Result<()> {
    let site = Site::start()?;
    let mark = format!("add old 60 TXT {MARK}");
    site.knot.update(&[
        "add old 60 A 192.0.2.7",
        &mark,
        "add www 60 TXT \"v=spf1 -all\"",
        "add alias 60 CNAME www.example.net.",
    ])?;
    let names = [("old", 7), ("www", 80), ("taken", 81)];
    let leases = (1..).zip(names).map(|(client, (name, _))| site.lease(0, client, name));
    let acks = leases.collect::<Result<Vec<Packet>>>()?;
    site.lease(0, 9, "alias")?;
    for (taken_len, value) in ["no", "dhcpd", "unowned", "all"].into_iter().enumerate() {
        site.configure("", &format!("take_over = '{value}'"))?;
        site.run("dns sync")?;
        for (position, (name, last)) in names.into_iter().enumerate() {
            let before = Ipv4Addr::new(192, 0, 2, last);
            site.resolves(name, if position < taken_len { acks[position].yiaddr } else { before })?;
        }
    }
    assert_eq!(site.knot.dig(&["old.example.net", "TXT"])?, "");
    let pending = site.run("dns list --pending")?;
    assert!(pending.contains("alias.example.net") && pending.lines().count() == 2, "{pending}");
    Ok(())
}
