//! Names that change during a lease reach scripts, whatever their source is.

use super::DNSMASQ;
use super::watcher::Script;
use crate::names6;
use anyhow::{Context, Result};
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::thread;
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK, NETWORK6};
use tests::packet::option;
use tests::packet6::option::IA_NA;
use tests::wait;

const RECORD_NAMES: &str =
    r#"echo "$1 ${4:--}${DNSMASQ_OLD_HOSTNAME:+ was $DNSMASQ_OLD_HOSTNAME}" >>calls"#;
const MAC: &str = "02:5a:00:00:00:01";

/// Renames a client through each source. `renew` sends a name, and the lease has the name `first`.
fn rename_by_each_source(
    cluster: &Cluster,
    script: &Script,
    renew: impl Fn(&str) -> Result<()>,
) -> Result<()> {
    let member = &cluster.members[0];
    renew("first")?;
    renew("second")?;
    renew("second")?;
    // No update is answered here, which does not affect events.
    let dns = UdpSocket::bind("127.0.0.1:0")?;
    cluster.apply(&format!(
        "{NETWORK}{NETWORK6}[clients]\nname_suffix = 'lan'\n\
         dns.name = {{ compute = '\"Flat 7\"' }}\n\
         [[dns.zone]]\nname = 'lan'\nservers = ['{}']\n",
        dns.local_addr()?
    ))?;
    renew("second")?;
    member.succeed(&["host", "add", "h", "--mac", MAC, "--hostname", "printer"])?;
    renew("second")?;
    // The script knows this name, so the end of the lease must still have it.
    member.succeed(&["host", "remove", "h"])?;
    script.wait_for("calls", "old printer")
}

const EXPECTED: [&str; 8] = [
    "add first",
    "old - was first",
    "old second",
    "old - was second",
    "old flat-7",
    "old - was flat-7",
    "old printer",
    "del printer",
];

fn start() -> Result<(Cluster, Script)> {
    let cluster = Cluster::start6(1, false, &format!("{NETWORK}{NETWORK6}"))?;
    let script = Script::new(&cluster, &[0], RECORD_NAMES)?;
    Ok((cluster, script))
}

#[test]
fn every_source_of_an_ipv4_name_is_reported() -> Result<()> {
    let (cluster, script) = start()?;
    let watcher = script.watch(DNSMASQ)?;
    let client = Client::new(1);
    let relay = cluster.relay(1, 0)?;
    let ack = crate::names::named(&relay, 1, "first", None)?;
    rename_by_each_source(&cluster, &script, |name| {
        let request = client.request_reboot(ack.yiaddr).with(option::HOST_NAME, name.as_bytes());
        relay.exchange(&request, wait::TIMEOUT).map(drop)
    })?;
    relay.send(&client.release(ack.yiaddr, crate::names::server_of(&ack)?))?;
    script.wait_for("calls", "del")?;
    assert_eq!(Vec::from_iter(script.read("calls").lines()), EXPECTED);
    drop(watcher);

    // A program that reads JSON gets changes only if it asks for them.
    std::fs::write(script.folder.join("script"), "#!/bin/sh\ncat >>calls\n")?;
    for (options, changes) in [("", 0), ("--kind lease_changed,lease_ended", 3)] {
        for file in ["calls", "cursor"] {
            std::fs::remove_file(script.folder.join(file))?;
        }
        let _watcher = script.watch(&format!("--after 0-0-0 {options}"))?;
        script.wait_for("calls", "lease_ended")?;
        assert_eq!(script.read("calls").matches("lease_changed").count(), changes);
    }
    let change = r#""assigned_hostname":"printer","previous":{"hostname":"second","assigned_hostname":"flat-7"}"#;
    script.wait_for("calls", change)
}

#[test]
fn every_source_of_an_ipv6_name_is_reported() -> Result<()> {
    let (cluster, script) = start()?;
    let _watcher = script.watch(DNSMASQ)?;
    let client = Client6::new(1).only(IA_NA);
    let relay = cluster.relay6(0)?;
    let send = |packet, name: &str| {
        relay.exchange(&names6::with_name(packet, names6::S, name), wait::TIMEOUT)
    };
    let reply = send(client.request(&send(client.solicit(), "first")?), "first")?;
    rename_by_each_source(&cluster, &script, |name| send(client.renew(&reply), name).map(drop))?;
    relay.exchange(&client.release(&reply), wait::TIMEOUT)?;
    script.wait_for("calls", "del")?;
    assert_eq!(Vec::from_iter(script.read("calls").lines()), EXPECTED);
    Ok(())
}

#[test]
fn a_new_line_ends_the_lease_and_begins_another_in_both_families() -> Result<()> {
    let (cluster, script) = start()?;
    std::fs::write(script.folder.join("script"), "#!/bin/sh\ncat >>calls\n")?;
    let _watcher = script.watch("")?;
    let mut client = Client::new(1);
    let relay = cluster.relay(1, 0)?;
    let address = client.obtain(&relay)?.yiaddr;
    client.relay_agent.as_mut().context("option 82")?[2..6].copy_from_slice(b"new4");
    relay.exchange(&client.request_reboot(address), wait::TIMEOUT)?;

    let mut client = Client6::new(1).only(IA_NA);
    let relay = cluster.relay6(0)?;
    let reply = client.obtain(&relay)?;
    client.relay_options[0].1 = b"new6".to_vec();
    relay.exchange(&client.renew(&reply), wait::TIMEOUT)?;

    script.wait_for("calls", "new6")?;
    let calls = script.calls();
    assert_eq!(calls.len(), 6, "{calls:#?}");
    for (events, line) in calls.chunks(3).zip(["new4", "new6"]) {
        assert!(events[1].contains(r#""reason":"moved""#) && !events[1].contains(line));
        assert!(events[2].contains("_began") && events[2].contains(line));
    }
    Ok(())
}

/// Forwards requests with a misspelled event type, so that the member refuses it as 0.3.0 does.
fn forward_as_unknown(client: TcpStream, member: &str) -> io::Result<()> {
    let mut server = TcpStream::connect(member)?;
    let (mut from, mut to) = (server.try_clone()?, client.try_clone()?);
    thread::spawn(move || io::copy(&mut from, &mut to));
    for line in BufReader::new(client).lines() {
        server.write_all((line?.replace("_changed", "_unknown") + "\r\n").as_bytes())?;
    }
    Ok(())
}

#[test]
fn a_member_that_does_not_know_changes_still_delivers_events() -> Result<()> {
    let (cluster, script) = start()?;
    let proxy = TcpListener::bind("127.0.0.1:0")?;
    let script = script.via(&format!("http://{}", proxy.local_addr()?));
    let member = cluster.members[0].admin_url().replace("http://", "");
    thread::spawn(move || {
        for client in proxy.incoming().flatten() {
            let member = member.clone();
            thread::spawn(move || forward_as_unknown(client, &member));
        }
    });
    let _watcher = script.watch(DNSMASQ)?;
    crate::names::named(&cluster.relay(1, 0)?, 1, "first", None)?;
    script.wait_for("calls", "add first")
}
