//! A server that falls behind keeps the newest DHCPDISCOVER or Solicit of each client, and answers
//! it later. A pause of the process fills the socket as an overload would.

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK, NETWORK6};
use tests::member::MemberProcess;
use tests::packet::kind;
use tests::packet6::{kind as kind6, option as option6};
use tests::wait;

/// After this time, a message gets no rapid commit.
const PAUSE: Duration = Duration::from_millis(3_500);
const RAPID_COMMIT: u8 = 80;
const CLIENTS: u32 = 56;
/// These many retransmit, and as many others send a release. All messages make one full batch.
const FEW: u32 = 4;

fn is_stopped(server: &MemberProcess) -> Option<bool> {
    let threads = fs::read_dir(format!("/proc/{}/task", server.process_id()?)).ok()?;
    let mut states = threads.flatten().map(|task| fs::read_to_string(task.path().join("status")));
    Some(states.all(|status| status.is_ok_and(|text| text.contains("State:\tT"))))
}

/// Sends the messages while the server is paused. Returns the transaction IDs that must be answered.
fn send_late(
    server: &MemberProcess,
    search: impl Fn(u32) -> Result<u32>,
    release: impl Fn(u32) -> Result<u32>,
) -> Result<BTreeSet<u32>> {
    server.pause()?;
    wait::until("stopped threads", wait::TIMEOUT, || is_stopped(server)?.then_some(()))?;
    let mut xids = (0..CLIENTS).map(&search).collect::<Result<Vec<_>>>()?;
    for number in 0..FEW {
        xids[number as usize] = search(number)?;
        release(CLIENTS - 1 - number)?;
        xids.pop();
    }
    std::thread::sleep(PAUSE);
    server.resume()?;
    Ok(xids.into_iter().collect())
}

fn check_metrics(server: &MemberProcess, prefix: &str) -> Result<()> {
    let expected = [CLIENTS - FEW, 2 * FEW, 0, 0].map(|count| Some(f64::from(count)));
    let read = || {
        [
            ("late_messages_total", &[][..]),
            ("drops_total", &["superseded"]),
            ("drops_total", &["backlog"]),
            ("deferred_messages", &[]),
        ]
        .map(|(name, labels)| server.metric(&format!("{prefix}_{name}"), labels).ok().flatten())
    };
    wait::until("metrics", wait::TIMEOUT, || (read() == expected).then_some(()))
        .with_context(|| format!("{:?}", read()))
}

#[test]
fn the_newest_discover_of_each_client_gets_a_late_offer_but_no_rapid_commit() -> Result<()> {
    let network = format!("{NETWORK}\n[clients]\nrapid_commit = true\n");
    let cluster = Cluster::start_with(1, false, &network)?;
    let (server, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    let discover = |number| Client::new(number).discover().with(RAPID_COMMIT, []);
    let ack = relay.exchange(&discover(CLIENTS), wait::TIMEOUT)?;
    ensure!(ack.kind() == kind::ACK, "a timely DHCPDISCOVER gets a rapid commit");
    let release = |number| Client::new(number).release(ack.yiaddr, *server.addresses.dhcp.ip());
    let mut waiting = send_late(
        server,
        |number| relay.send(&discover(number)),
        |number| relay.send(&release(number)),
    )?;
    while !waiting.is_empty() {
        let reply = relay.receive(wait::TIMEOUT)?.context("a late offer")?;
        if reply.xid != ack.xid {
            ensure!(reply.kind() == kind::OFFER && waiting.remove(&reply.xid), "{reply:?}");
        }
    }
    check_metrics(server, "leasehold_dhcp")
}

#[test]
fn the_newest_solicit_of_each_client_gets_a_late_advertise_but_no_rapid_commit() -> Result<()> {
    let network = format!("{NETWORK6}clients = {{ rapid_commit = true }}\n");
    let cluster = Cluster::start6(1, false, &network)?;
    let (server, relay) = (&cluster.members[0], cluster.relay6(0)?);
    let solicit = |number| Client6::new(number).solicit().with(option6::RAPID_COMMIT, []);
    let granted = relay.exchange(&solicit(CLIENTS), wait::TIMEOUT)?;
    ensure!(granted.kind == kind6::REPLY, "a timely Solicit gets a rapid commit");
    let mut waiting = send_late(
        server,
        |number| relay.send(&solicit(number)),
        |number| relay.send(&Client6::new(number).release(&granted)),
    )?;
    while !waiting.is_empty() {
        let reply = relay.receive(wait::TIMEOUT)?.context("a late Advertise")?;
        // A Release gets a Reply without leases.
        if reply.xid != granted.xid && !reply.leases().is_empty() {
            ensure!(reply.kind == kind6::ADVERTISE && waiting.remove(&reply.xid), "{reply:?}");
        }
    }
    check_metrics(server, "leasehold_dhcp6")
}
