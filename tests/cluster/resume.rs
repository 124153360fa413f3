//! After a restore, the clients are the newer backup (docs/develop/promises.md, W4 and W5).

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use tests::client::{Client, Relay};
use tests::cluster::Cluster;
use tests::packet::{Packet, kind};
use tests::tier::deadline;
use tests::wait::{self, TIMEOUT};

use crate::waits::{follow, json};

const NETWORK: &str = r#"
[[subnet]]
prefix = "198.18.0.0/16"
pools = ["198.18.1.0-198.18.8.255"]
relays = ["127.0.1.1"]
options = { routers = ["198.18.0.1"] }
"#;
/// The most messages that wait for their replies.
const AT_ONCE: usize = 50;

/// Sends each message until it has a reply. Returns the replies in the same order.
fn exchange_all(relay: &Relay, messages: &[Packet]) -> Result<Vec<Packet>> {
    let (start, mut replies) = (Instant::now(), BTreeMap::new());
    while replies.len() < messages.len() {
        ensure!(start.elapsed() < TIMEOUT, "{} of {} replies", replies.len(), messages.len());
        let open = (0..messages.len()).filter(|at| !replies.contains_key(at)).take(AT_ONCE);
        let sent =
            open.map(|at| Ok((relay.send(&Packet { secs: 4, ..messages[at].clone() })?, at)));
        let mut sent: BTreeMap<u32, usize> = sent.collect::<Result<_>>()?;
        while !sent.is_empty()
            && let Some(reply) = relay.receive(Duration::from_secs(1))?
        {
            replies.extend(sent.remove(&reply.xid).map(|at| (at, reply)));
        }
    }
    Ok(replies.into_values().collect())
}

fn obtain_all(relay: &Relay, numbers: std::ops::Range<u32>) -> Result<Vec<(Client, Ipv4Addr)>> {
    let clients: Vec<Client> = numbers.map(Client::new).collect();
    let offers = exchange_all(relay, &clients.iter().map(Client::discover).collect::<Vec<_>>())?;
    let requests = clients.iter().zip(&offers).map(|(client, offer)| client.request_offered(offer));
    let acks = exchange_all(relay, &requests.collect::<Vec<_>>())?;
    ensure!(acks.iter().all(|ack| ack.kind() == kind::ACK), "a request was refused");
    Ok(clients.into_iter().zip(acks.iter().map(|ack| ack.yiaddr)).collect())
}

// proves [AV-W4] [AV-W5]
#[test]
fn after_resume_a_thousand_clients_keep_their_addresses_and_new_ones_are_served() -> Result<()> {
    // The third member never belonged to the pair.
    let mut cluster = Cluster::unformed(3, false)?;
    cluster.members[..2].iter_mut().try_for_each(|member| member.start())?;
    cluster.members[0].succeed(&["cluster", "init"])?;
    cluster.join(&cluster.members[1], &cluster.join_token()?)?;
    cluster.apply(NETWORK)?;
    cluster.wait_ready()?;
    tests::cluster::has_its_share(&cluster.members[0], 2)?;
    let mut held = obtain_all(&cluster.relay(1, 0)?, 0..400)?;
    held.extend(obtain_all(&cluster.relay(1, 1)?, 400..800)?);
    let has_all = || (cluster.members[0].leases().ok()?.leases.len() == 800).then_some(());
    wait::until("the leases of both servers", TIMEOUT, has_all)?;
    let file = cluster.folder().join("backup").display().to_string();
    cluster.members[0].succeed(&["cluster", "backup", &file, "--no-password"])?;
    held.extend(obtain_all(&cluster.relay(1, 0)?, 800..900)?);
    held.extend(obtain_all(&cluster.relay(1, 1)?, 900..1000)?);
    cluster.members[..2].iter_mut().try_for_each(|member| member.kill())?;

    let config = cluster.members[2].config_path().display().to_string();
    cluster.members[2].succeed(&["cluster", "restore", &file, "--config", &config, "--yes"])?;
    cluster.members[2].start()?;
    cluster.wait_ready()?;
    let (at, relay) = (&cluster.members[2], cluster.relay(1, 2)?);
    let verdict = json(at, &["status"])?;
    let first = &verdict["items"][0];
    ensure!(verdict["all_served"] == false && first["kind"] == "unseen_leases", "{verdict}");
    let command = first["advice"].as_str().and_then(|advice| advice.split('`').nth(1));
    follow(at, command.unwrap_or_default(), &["--yes"])?;

    let start = Instant::now();
    // These come first, while the ledger still lacks the 200 later leases.
    let new = obtain_all(&relay, 1000..1050)?;
    let renewals: Vec<Packet> =
        held.iter().map(|(client, ip)| client.request_extension(*ip)).collect();
    for (reply, (_, address)) in exchange_all(&relay, &renewals)?.iter().zip(&held) {
        ensure!((reply.kind(), reply.yiaddr) == (kind::ACK, *address), "{address}: {reply:?}");
    }
    let took = start.elapsed();
    println!("1,000 renewals and 50 new clients took {took:?}");
    ensure!(took < deadline(Duration::from_secs(10)), "invariant 7: {took:?}");
    let all: BTreeSet<Ipv4Addr> = held.iter().chain(&new).map(|(_, address)| *address).collect();
    ensure!(all.len() == 1050 && at.leases()?.leases.len() == 1050, "{} addresses", all.len());
    at.succeed(&["status", "--check"]).map(drop)
}
