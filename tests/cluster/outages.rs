//! Leasequery replies after a reboot and after a restore, in both families and all dialects.

use std::ops::RangeInclusive;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::Cluster;
use tests::member::MemberProcess;
use tests::packet::kind;
use tests::requestor::{Key, query};
use tests::wait::{self, TIMEOUT};

use crate::clock_skew::skewed_clock;
use crate::outage_fixture::{
    OUTAGE, TOLERANCE, ask, denies_nothing, leasequery_reports_within, mac, network, new_boot,
    record_of, reported, unix_now, wait_for_isolation, wait_for_stored_authority,
};

/// Gives client `number` leases of both families. Returns the times at which that may be reported.
fn subscribe(cluster: &Cluster, server: usize, number: u32) -> Result<RangeInclusive<i64>> {
    let before = unix_now()?;
    Client::new(number).obtain(&cluster.relay(1, server)?)?;
    Client6::new(number).obtain(&cluster.relay6(server)?)?;
    Ok(before - TOLERANCE..=unix_now()? + TOLERANCE)
}

/// Checks the last transaction of a client in leasequery replies and in the API.
fn is_reported_within(
    cluster: &Cluster,
    server: usize,
    number: u32,
    expected: &RangeInclusive<i64>,
) -> Result<()> {
    leasequery_reports_within(cluster, server, number, expected)?;
    for resource in ["/v1/leases", "/v1/leases6"] {
        let (_, body) = cluster.members[server].get(&format!("{resource}?mac={}", mac(number)))?;
        let body: Value = serde_json::from_str(&body)?;
        let time = body["items"][0]["cltt"].as_i64().with_context(|| body.to_string())?;
        ensure!(expected.contains(&time), "{resource}: {time}, not {expected:?}");
    }
    Ok(())
}

// proves [AV-T4] [AV-I6]
#[test]
#[ignore = "test-system: keeps servers off for half a minute"]
fn past_times_do_not_move_when_servers_reboot() -> Result<()> {
    let mut cluster = Cluster::start6(2, false, &network())?;
    let new_boot = new_boot(&cluster)?;
    wait_for_stored_authority();
    let committed = subscribe(&cluster, 0, 1)?;
    cluster.wait_level()?;
    cluster.members.iter_mut().for_each(|member| member.set_environment("LD_PRELOAD", &new_boot));
    // A killed member may not know that its last entries were committed. Until it has a quorum
    // again, their leases are reported by leasequery, but not by the API.
    let before_kill = subscribe(&cluster, 0, 4)?;
    cluster.members[1].kill()?;

    // The first server grants leases alone, and then both are off.
    wait_for_isolation(&cluster.members[0])?;
    let journaled = subscribe(&cluster, 0, 2)?;
    cluster.members[0].kill()?;
    wait::hold(OUTAGE);
    cluster.members[0].start()?;
    wait_for_isolation(&cluster.members[0])?;
    is_reported_within(&cluster, 0, 1, &committed)?;
    is_reported_within(&cluster, 0, 2, &journaled)?;
    leasequery_reports_within(&cluster, 0, 4, &before_kill)?;
    let after_reboot =
        wait::until("leases after the reboot", TIMEOUT, || subscribe(&cluster, 0, 3).ok())?;
    is_reported_within(&cluster, 0, 3, &after_reboot)?;

    // The second server cannot measure its outage, so its records must lose.
    cluster.members[0].kill()?;
    let set_back = format!("{new_boot} {}", skewed_clock(cluster.folder(), -7200)?);
    cluster.members[1].set_environment("LD_PRELOAD", &set_back);
    cluster.members[1].start()?;
    wait_for_isolation(&cluster.members[1])?;
    for number in [1, 4] {
        let times = reported(&cluster, 1, number)?;
        ensure!(times.iter().all(|time| time < committed.start()), "client {number}: {times:?}");
    }

    cluster.members[1].kill()?;
    cluster.members[1].set_environment("LD_PRELOAD", &new_boot);
    wait::hold(OUTAGE);
    let before_merge = unix_now()? - TOLERANCE;
    cluster.members.iter_mut().try_for_each(MemberProcess::start)?;
    cluster.wait_ready()?;
    cluster.wait_level()?;
    for server in [0, 1] {
        for (number, expected) in
            [(1, &committed), (2, &journaled), (3, &after_reboot), (4, &before_kill)]
        {
            is_reported_within(&cluster, server, number, expected)?;
        }
        let member = &cluster.members[server];
        for place in
            [member.addresses.leasequery.to_string(), cluster.servers6()[server].to_string()]
        {
            let words = format!("--server {place} --all --start-time {before_merge}");
            let (_, records) = ask(member, &words)?;
            ensure!(record_of(&records, 2).is_some(), "{words}: a merge is a change");
        }
    }
    Ok(())
}

// proves [AV-I6]
#[test]
#[ignore = "test-system: waits for queries that get no reply"]
fn a_restored_server_denies_no_lease_even_after_a_resume() -> Result<()> {
    let mut cluster = Cluster::unformed(2, false)?;
    cluster.members.iter_mut().try_for_each(MemberProcess::serve_ipv6)?;
    cluster.members[0].start()?;
    cluster.members[0].succeed(&["cluster", "init"])?;
    cluster.apply(&network())?;
    cluster.wait_ready()?;
    let saved = subscribe(&cluster, 0, 1)?;
    let file = cluster.folder().join("backup").display().to_string();
    cluster.members[0].succeed(&["cluster", "backup", &file, "--no-password"])?;
    subscribe(&cluster, 0, 2)?;
    cluster.members[0].kill()?;
    wait::hold(OUTAGE);
    let config = cluster.members[1].config_path().display().to_string();
    cluster.members[1].succeed(&["cluster", "restore", &file, "--config", &config, "--yes"])?;
    cluster.members[1].start()?;
    cluster.wait_ready()?;

    let member = &cluster.members[1];
    for is_resumed in [false, true] {
        if is_resumed {
            wait::success(|| member.succeed(&["cluster", "resume", "--yes"]).map(drop))?;
        }
        is_reported_within(&cluster, 1, 1, &saved)?;
        denies_nothing(&cluster, 1, 2, 1)?;
    }

    // A release since the restore is certain.
    let relay = cluster.relay(2, 1)?;
    let client = Client::new(3);
    let address = client.obtain(&relay)?.yiaddr;
    relay.send(&client.release(address, *member.addresses.dhcp.ip()))?;
    wait::until("a denial", TIMEOUT, || {
        let reply = relay.exchange(&query(&Key::Ip(address)), TIMEOUT).ok()?;
        (reply.kind() == kind::LEASEUNASSIGNED).then_some(())
    })
}
