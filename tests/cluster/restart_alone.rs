//! Both servers of a pair fail at the same time, and one comes back without the other. It must
//! serve the clients that it knows (docs/develop/promises.md, I4).

use anyhow::{Context, Result, ensure};
use tests::client::Client;
use tests::cluster::Cluster;
use tests::member::MemberProcess;
use tests::packet::kind;
use tests::wait::{self, TIMEOUT};

use crate::machine_shared;

/// Waits until the member has stored how far the log is committed. It does that with its next
/// write. The member writes its authority every second, so that takes at most a second.
fn stores_what_is_committed(member: &MemberProcess) -> Result<()> {
    let syncs = || member.metric("leasehold_log_fsync_total", &[]).ok().flatten();
    let before = syncs().context("no metric")?;
    wait::until("two writes", TIMEOUT, || syncs().filter(|now| *now >= before + 2.0).map(drop))
}

#[test]
fn whichever_server_of_a_pair_comes_back_alone_knows_the_clients_of_both() -> Result<()> {
    let _machine = machine_shared();
    for alone in 0..2 {
        let mut cluster = Cluster::start(2, false)?;
        let mut held = Vec::new();
        for number in 1..=6u32 {
            let relay = cluster.relay(1, (number % 2) as usize)?;
            let client = Client::new(number);
            let address = client.obtain(&relay)?.yiaddr;
            held.push((client, address));
        }
        cluster.wait_level()?;
        cluster.members.iter().try_for_each(stores_what_is_committed)?;
        for member in &mut cluster.members {
            member.kill()?;
        }
        cluster.members[alone].start()?;
        let member = &cluster.members[alone];
        wait::until("isolated member", TIMEOUT, || {
            let mode = member.metric("leasehold_mode", &["mode=\"isolated\""]).ok()??;
            (mode == 1.0).then_some(())
        })
        .with_context(|| member.last_words())?;
        let relay = cluster.relay(1, alone)?;
        for (client, address) in &held {
            let ack = relay
                .exchange(&client.request_extension(*address), TIMEOUT)
                .with_context(|| member.last_words())?;
            ensure!((ack.kind(), ack.yiaddr) == (kind::ACK, *address), "{ack:?}");
        }
    }
    Ok(())
}

#[test]
fn a_damaged_pointer_to_the_ledger_loses_no_lease() -> Result<()> {
    let _machine = crate::machine_shared();
    let mut cluster = Cluster::start(1, false)?;
    let address = Client::new(1).obtain(&cluster.relay(1, 0)?)?.yiaddr;
    let member = &mut cluster.members[0];
    member.stop()?;
    // One bit of "1" is flipped.
    std::fs::write(member.data_dir().join("ledger-current"), "3")?;
    member.start()?;
    ensure!(member.data_dir().join("ledger-1").exists(), "the ledger was deleted");
    ensure!(member.log().contains("ledger_pointer_repaired"), "{}", member.last_words());
    ensure!(member.leases()?.leases.iter().any(|lease| lease.ip == address), "{address} is lost");
    Ok(())
}
