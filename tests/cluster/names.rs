//! Names of clients in a foreign DNS server.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use nix::sys::signal::Signal;
use tests::client::{Client, Relay};
use tests::cluster::Cluster;
use tests::member::MemberProcess;
use tests::packet::{Packet, option};
use tests::wait;

use crate::knot::{Knot, SECRET};

const OTHER_SECRET: &str = "bGVhc2Vob2xkLXRlc3RzLW9ubHktc2VjcmV0LTAwMDI=";
/// Flags E and S of option 81 (RFC 4702 section 2).
const FLAGS_E_S: u8 = 0x05;
const FLAG_S: u8 = 0x01;

pub(crate) fn network(port: u16, secret: &str) -> String {
    format!(
        r#"
[lease]
default = "2h"
min = "2s"

[clients]
name_suffix = "example.net"

[[subnet]]
prefix = "10.16.0.0/12"
pools = ["10.16.1.0-10.31.255.0"]
relays = ["127.0.1.1", "127.0.1.2", "127.0.1.3"]

[dns]
[[dns.key]]
name = "dhcp-key"
secret = "{secret}"

[[dns.zone]]
name = "example.net"
servers = ["127.0.0.1:{port}"]
key = "dhcp-key"

[[dns.zone]]
name = "10.in-addr.arpa"
servers = ["127.0.0.1:{port}"]
key = "dhcp-key"
"#
    )
}

/// Gets an address for a client that requests this name. Returns the DHCPACK.
pub(crate) fn named(
    relay: &Relay,
    number: u32,
    name: &str,
    lease_seconds: Option<u32>,
) -> Result<Packet> {
    name_given(relay, &Client::new(number), name, lease_seconds)
}

fn name_given(
    relay: &Relay,
    client: &Client,
    name: &str,
    lease_seconds: Option<u32>,
) -> Result<Packet> {
    let offer = relay.exchange(&client.discover(), wait::TIMEOUT)?;
    let mut request = client.request_offered(&offer).with(option::CLIENT_FQDN, fqdn(name));
    if let Some(seconds) = lease_seconds {
        request = request.with(option::LEASE_TIME, seconds.to_be_bytes());
    }
    relay.exchange(&request, wait::TIMEOUT)
}

fn fqdn(name: &str) -> Vec<u8> {
    [&[FLAGS_E_S, 0, 0, name.len() as u8][..], name.as_bytes()].concat()
}

pub(crate) fn server_of(ack: &Packet) -> Result<Ipv4Addr> {
    ack.address(option::SERVER_ID).context("an ACK names its server")
}

// proves [O-58]
#[test]
#[ignore = "test-system: needs Knot DNS"]
fn names_come_and_go_with_leases_and_other_hosts_keep_theirs() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let knot = Knot::start(cluster.folder())?;
    cluster.apply(&network(knot.port, SECRET))?;
    let relay = cluster.relay(1, 0)?;
    let ack = named(&relay, 1, "alpha", None)?;
    let said = ack.option(option::CLIENT_FQDN).context("option 81")?;
    assert_eq!((said[0], &said[3..]), (FLAGS_E_S, &b"\x05alpha\x07example\x03net\0"[..]));
    let address = ack.yiaddr.to_string();
    knot.wait_for(&cluster, "name of the client", || {
        Ok(knot.address_of("alpha")? == address
            && knot.name_of(ack.yiaddr)? == "alpha.example.net."
            && !knot.dig(&["alpha.example.net", "DHCID"])?.is_empty())
    })?;
    // These names are taken: by another client, by a static host, and by a DHCID of an unknown
    // client.
    let mut rivals = Vec::new();
    for (number, name) in [(2, "alpha"), (3, "www"), (4, "taken")] {
        let rival = named(&relay, number, name, None)?;
        let shown = format!("{name}.example.net");
        knot.wait_for(&cluster, "conflict", || {
            let list = cluster.members[0].succeed(&["dns", "list", "--output", "csv"])?;
            let row = list.lines().find(|line| line.starts_with(&format!("{},", rival.yiaddr)));
            Ok(row.is_some_and(|row| row.contains(&shown) && row.contains(",conflict,")))
        })?;
        assert_eq!(knot.name_of(rival.yiaddr)?, "", "no pointer to a name of somebody else's");
        rivals.push(rival);
    }
    assert_eq!(knot.address_of("alpha")?, address);
    assert_eq!(knot.address_of("www")?, "192.0.2.80");
    assert_eq!(knot.address_of("taken")?, "192.0.2.81");
    assert!(cluster.members[0].log().contains("dns_conflict"));
    let conflicts = ["result=\"conflict\""];
    let counted = cluster.members[0].metric("leasehold_dns_updates_total", &conflicts)?;
    ensure!(counted >= Some(3.0), "{counted:?}");

    relay.send(&Client::new(1).release(ack.yiaddr, server_of(&ack)?))?;
    let next = &rivals[0];
    knot.wait_for(&cluster, "name for the client that waited for it", || {
        Ok(knot.address_of("alpha")? == next.yiaddr.to_string()
            && knot.name_of(ack.yiaddr)?.is_empty())
    })?;
    relay.send(&Client::new(2).release(next.yiaddr, server_of(next)?))?;
    knot.wait_for(&cluster, "end of the name after a release", || {
        Ok(knot.address_of("alpha")?.is_empty()
            && knot.name_of(next.yiaddr)?.is_empty()
            && knot.dig(&["alpha.example.net", "DHCID"])?.is_empty())
    })?;
    let short = named(&relay, 5, "short", Some(3))?;
    let address = short.yiaddr.to_string();
    knot.wait_for(&cluster, "name for a short lease", || Ok(knot.address_of("short")? == address))?;
    knot.wait_for(&cluster, "end of the name after the lease", || {
        Ok(knot.address_of("short")?.is_empty() && knot.name_of(short.yiaddr)?.is_empty())
    })?;
    assert_eq!(knot.listing()?, BTreeSet::new(), "nothing is left behind");
    Ok(())
}

/// Returns a network with one zone. The VPN "red" has the same subnet, and the same zone on another
/// DNS server. The VPN "blue" has no zone.
fn network_of_vpns(global: &Knot, red: &Knot) -> String {
    let text = network(global.port, SECRET);
    let (before, zones) = text.split_at(text.find("[[dns.zone]]").unwrap_or(text.len()));
    let subnet = |vpn: &str| {
        format!(
            "[[subnet]]\nprefix = \"10.16.0.0/12\"\npools = [\"10.16.1.0-10.31.255.0\"]\n\
             relays = [\"127.0.1.1\"]\nvpn = \"{vpn}\"\n"
        )
    };
    let of_red = zones.replace(&global.port.to_string(), &red.port.to_string());
    let of_red = of_red.replace("[[dns.zone]]", "[[dns.zone]]\nvpn = \"red\"");
    [before, zones, &of_red, &subnet("red"), &subnet("blue")].concat()
}

#[test]
#[ignore = "test-system: needs Knot DNS"]
fn names_of_a_vpn_go_into_its_own_zones_and_no_others() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let folders = ["global", "red"].map(|name| cluster.folder().join(name));
    let global = Knot::start(&folders[0])?;
    let red = Knot::start(&folders[1])?;
    cluster.apply(&network_of_vpns(&global, &red))?;
    let relay = cluster.relay(1, 0)?;
    let client = |vpn: &[u8]| Client::new(1).within(vpn);
    let (in_global, in_red) = (client(&[255]), client(b"\0red"));
    let acks = [&in_global, &in_red].map(|client| name_given(&relay, client, "alpha", None));
    let [of_global, of_red] = acks;
    let (of_global, of_red) = (of_global?, of_red?);
    let of_blue = name_given(&relay, &client(b"\0blue"), "beta", None)?;
    for (knot, ack) in [(&global, &of_global), (&red, &of_red)] {
        let address = ack.yiaddr.to_string();
        knot.wait_for(&cluster, "name of the client", || {
            Ok(knot.address_of("alpha")? == address
                && knot.name_of(ack.yiaddr)? == "alpha.example.net.")
        })?;
    }
    // The DHCPACK has reported that the server updates nothing, because this VPN has no zone.
    let said = of_blue.option(option::CLIENT_FQDN).context("option 81")?;
    ensure!(said[0] & FLAG_S == 0, "{said:?}");
    let names = page(&cluster.members[0], "limit=1000")?;
    let names = names["items"].as_array().context("a list")?;
    let vpns: Vec<_> = names.iter().map(|name| name["vpn"].as_str()).collect();
    ensure!(vpns == [None, Some("red")], "{names:?}");
    for knot in [&global, &red] {
        assert_eq!(knot.listing()?.len(), 1, "nothing of another VPN");
    }
    relay.send(&in_red.release(of_red.yiaddr, server_of(&of_red)?))?;
    red.wait_for(&cluster, "end of the name in the VPN", || Ok(red.listing()?.is_empty()))?;
    assert_eq!(global.name_of(of_global.yiaddr)?, "alpha.example.net.");
    assert_eq!(global.address_of("alpha")?, of_global.yiaddr.to_string());
    Ok(())
}

#[test]
#[ignore = "test-system: needs Knot DNS"]
fn a_wrong_key_is_said_and_the_right_one_mends_it() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let knot = Knot::start(cluster.folder())?;
    cluster.apply(&network(knot.port, OTHER_SECRET))?;
    let relay = cluster.relay(1, 0)?;
    let ack = named(&relay, 1, "alpha", None)?;
    knot.wait_for(&cluster, "refusal", || {
        let log = cluster.members[0].log();
        Ok(log.contains("dns_refused") && log.contains("BADSIG"))
    })?;
    assert_eq!(knot.listing()?, BTreeSet::new());
    let shown = cluster.members[0].succeed(&["dns", "list", "--pending", "--output", "csv"])?;
    ensure!(shown.contains(",denied,"), "{shown}");
    cluster.apply(&network(knot.port, SECRET))?;
    let address = ack.yiaddr.to_string();
    knot.wait_for(&cluster, "name with the right key", || Ok(knot.address_of("alpha")? == address))
}

#[test]
#[ignore = "test-system: needs Knot DNS"]
fn nothing_is_lost_and_nothing_is_left_while_servers_of_both_kinds_fail() -> Result<()> {
    let mut cluster = Cluster::start(2, true)?;
    let mut knot = Knot::start(cluster.folder())?;
    cluster.apply(&network(knot.port, SECRET))?;
    let mut relay = cluster.relay(1, 0)?;
    let mut acks: Vec<Packet> = Vec::new();
    for number in 0..6 {
        acks.push(named(&relay, number, &format!("c{number}"), None)?);
    }
    // While the DNS server is not running, clients are served as usual. It gets their names when it
    // is back.
    knot.end()?;
    relay.send(&Client::new(0).release(acks[0].yiaddr, server_of(&acks[0])?))?;
    for number in 6..10 {
        acks.push(named(&relay, number, &format!("c{number}"), None)?);
    }
    let leader = cluster.leader()?;
    knot.wait_for(&cluster, "notice that it is away", || {
        Ok(cluster.members[leader].log().contains("dns_server_unreachable"))
    })
    .or_else(|error| if cluster.leader()? == leader { Err(error) } else { Ok(()) })?;
    knot.run()?;
    wait_level(&knot, &cluster, 9)?;
    for round in 0..3 {
        // The DNS server receives updates but does not answer in time, and the leader dies
        // meanwhile.
        knot.signal(Signal::SIGSTOP)?;
        let leader = cluster.leader()?;
        for number in 0..4 {
            let number = 20 + round * 4 + number;
            acks.push(named(&relay, number, &format!("c{number}"), None)?);
        }
        let gone = &acks[1 + round as usize];
        let server = server_of(gone)?;
        let maker = cluster.servers().into_iter().find(|place| *place.ip() == server);
        relay.toward(maker.context("the server of an ACK")?);
        relay.send(&Client::new(1 + round).release(gone.yiaddr, server))?;
        knot.wait_for(&cluster, "four names to add and one to remove", || {
            Ok(page(&cluster.members[leader], "waiting=true")?["waiting"] == 5)
        })?;
        // After this time, some updates have been sent and not answered.
        wait::hold(Duration::from_millis(400));
        cluster.members[leader].kill()?;
        knot.signal(Signal::SIGCONT)?;
        let left = cluster.members.iter().position(|m| m.is_running() && m.id <= 2);
        relay.toward(cluster.members[left.context("a server runs")?].addresses.dhcp);
        wait_level(&knot, &cluster, 9 + (round as usize + 1) * 3)?;
        cluster.members[leader].start()?;
        cluster.wait_ready()?;
    }
    Ok(())
}

fn page(member: &MemberProcess, query: &str) -> Result<serde_json::Value> {
    let (_, body) = member.get(&format!("/v1/dns?{query}"))?;
    Ok(serde_json::from_str(&body)?)
}

/// Waits until DNS has so many names, and exactly those of the ledger.
fn wait_level(knot: &Knot, cluster: &Cluster, names_len: usize) -> Result<()> {
    knot.wait_for(cluster, "equal names in the ledger and in DNS", || {
        let member = cluster.members.iter().find(|member| member.is_running());
        let page = page(member.context("a member runs")?, "limit=1000")?;
        let names = page["items"].as_array().context("a list")?;
        let wanted = names.iter().filter_map(|name| {
            let text = format!("{}.", name["name"].as_str()?);
            Some((text, name["ip"].as_str()?.to_owned()))
        });
        let wanted: BTreeSet<_> = wanted.collect();
        Ok(page["waiting"] == 0 && wanted.len() == names_len && wanted == knot.listing()?)
    })
}
