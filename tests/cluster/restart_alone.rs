//! Both servers of a pair fail at the same time, and one comes back without the other. It must
//! serve the clients that it knows (docs/develop/promises.md, I4).

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tests::client::Client;
use tests::cluster::Cluster;
use tests::member::MemberProcess;
use tests::packet::{kind, option};
use tests::wait::{self, TIMEOUT};

/// Waits until the member has stored how far the log is committed. It does that with its next
/// write. The member writes its authority every second, so that takes at most a second.
pub(crate) fn stores_what_is_committed(member: &MemberProcess) -> Result<()> {
    let syncs = || member.metric("leasehold_log_fsync_total", &[]).ok().flatten();
    let before = syncs().context("no metric")?;
    wait::until("two writes", TIMEOUT, || syncs().filter(|now| *now >= before + 2.0).map(drop))
}

#[test]
fn whichever_server_of_a_pair_comes_back_alone_knows_the_clients_of_both() -> Result<()> {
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

/// A pair with a pool of 200 addresses, whose authority ends after 2 s.
fn pair_with_short_authority() -> Result<Cluster> {
    let network = crate::waits::NETWORK.replace("198.18.0.10", "198.18.0.10-198.18.0.209");
    let cluster = Cluster::start_with(2, false, &format!("[cluster]\nmclt = \"2s\"\n{network}"))?;
    tests::cluster::has_its_share(&cluster.members[0], 2)?;
    Ok(cluster)
}

// proves [AV-I7] [AV-Q8]
#[test]
fn the_only_server_that_boots_after_a_long_power_failure_serves_old_and_new_clients() -> Result<()>
{
    let mut cluster = pair_with_short_authority()?;
    let relay = cluster.relay(1, 1)?;
    let known = Client::new(1).obtain(&relay)?.yiaddr;
    cluster.members.iter().try_for_each(stores_what_is_committed)?;
    cluster.members.iter_mut().try_for_each(MemberProcess::kill)?;
    wait::hold(Duration::from_secs(3));
    cluster.members[1].start()?;
    let ack = relay.exchange(&Client::new(1).request_extension(known), TIMEOUT)?;
    ensure!((ack.kind(), ack.yiaddr) == (kind::ACK, known), "{ack:?}");
    Client::new(2).obtain_oddly(&relay)?;
    ensure!(cluster.members[1].log().contains("serving_without_partner"));
    Ok(())
}

/// If both servers start like this, it is as if a firewall were between their peer ports.
fn start_at_another_peer_port(member: &mut MemberProcess) -> Result<()> {
    let (old, text) = (member.addresses.peer, std::fs::read_to_string(member.config_path())?);
    let new = tests::member::free_tcp_port(*old.ip())?;
    let text = text.replace(&format!("listen = \"{old}\""), &format!("listen = \"{new}\""));
    std::fs::write(member.config_path(), text)?;
    member.start()
}

// proves [AV-I7]
#[test]
fn requests_for_the_offers_of_a_failed_partner_do_not_suspend_allocations() -> Result<()> {
    let mut cluster = pair_with_short_authority()?;
    let relay = cluster.relay(1, 1)?;
    let partner = cluster.members[0].addresses.dhcp.ip().octets();
    let request_offers_of_partner = || {
        (1..=3).try_for_each(|number| {
            let request = Client::new(number.into())
                .message(kind::REQUEST)
                .with(option::SERVER_ID, partner)
                .with(option::REQUESTED_ADDRESS, [198, 18, 0, 10 + number]);
            relay.send(&request).map(drop)
        })
    };
    let suspects =
        |member: &MemberProcess| member.metric("leasehold_partner_may_serve", &[]).ok()?;
    cluster.members.iter().try_for_each(stores_what_is_committed)?;
    cluster.members.iter_mut().try_for_each(MemberProcess::kill)?;
    start_at_another_peer_port(&mut cluster.members[1])?;
    wait::until("the sign", TIMEOUT, || {
        request_offers_of_partner().ok()?;
        (suspects(&cluster.members[1]) == Some(1.0)).then_some(())
    })?;

    start_at_another_peer_port(&mut cluster.members[0])?;
    wait::until("the confirmation", TIMEOUT, || {
        (suspects(&cluster.members[1]) == Some(0.0)).then_some(())
    })?;
    cluster.members[0].kill()?;
    // RFC 2131 section 4.1: clients retransmit after 4 s.
    wait::hold(Duration::from_secs(4));
    request_offers_of_partner()?;
    Client::new(4).obtain_oddly(&relay)?;
    ensure!(suspects(&cluster.members[1]) == Some(0.0));
    Ok(())
}

// proves [AV-I7]
#[test]
fn a_lost_server_that_reaches_only_the_dhcp_port_of_the_survivor_stays_silent() -> Result<()> {
    let mut cluster = pair_with_short_authority()?;
    cluster.members.iter().try_for_each(stores_what_is_committed)?;
    cluster.members[1].kill()?;
    wait::success(|| cluster.members[0].succeed(&["cluster", "partner-down", "--yes"]).map(drop))?;
    cluster.members[0].stop()?;
    for member in &mut cluster.members {
        start_at_another_peer_port(member)?;
        wait::until("the survivor", TIMEOUT, || {
            (member.id == 2 || member.is_ready()).then_some(())
        })?;
    }
    let lost = &cluster.members[1];
    wait::until("the sign", TIMEOUT, || lost.log().contains("partner_may_serve").then_some(()))?;
    wait::hold(Duration::from_secs(3));
    let status = lost.succeed(&["status"])?;
    ensure!(!lost.is_ready() && status.contains("dhcp_address"), "{status}");
    Ok(())
}
