//! `cluster can-stop`, relay coverage, and drains that end by themselves.

use anyhow::{Result, ensure};
use tests::cluster::{Cluster, NETWORK, NETWORK6, has_its_share, seen, wait_until_redundant};
use tests::member::MemberProcess;
use tests::subscribers::Subscribers;
use tests::wait;

use crate::formation::refused;

/// A server does not offer a range within 3 s of giving it away, so clients must try for longer.
const RETRANSMIT_AFTER_DRAIN: std::time::Duration = std::time::Duration::from_secs(1);

/// A member that is slow to report is an obstacle itself and hides the others, so this waits for
/// the expected one. No answer may call the stop safe.
fn cannot_stop(member: &MemberProcess, words: &[&str]) -> Result<()> {
    wait::success(|| {
        let answer = member.command(&["cluster", "can-stop"])?;
        assert!(!answer.status.success(), "it is safe to stop {} despite {words:?}", member.name);
        refused(&answer, words)
    })
}

fn coverage(at: &MemberProcess) -> Result<Vec<String>> {
    let listed = at.succeed(&["cluster", "relays", "--output", "csv"])?;
    let columns = |line: &str| Vec::from_iter(line.split(',').step_by(3).take(2)).join(" ");
    Ok(listed.lines().skip(1).map(columns).collect())
}

fn check_uncovered_agent_is_listed_first(at: &MemberProcess) -> Result<()> {
    let (_, body) = at.get("/v1/cluster/relays?sort=coverage&limit=1")?;
    let page: serde_json::Value = serde_json::from_str(&body)?;
    let (counts, agent) = (&page["counts"], &page["items"][0]);
    assert!(page["total"] == 2 && counts["covered"] == 1 && counts["not_covered"] == 1, "{page}");
    assert_eq!(agent["subnets"][0]["prefix"], "2001:db8:1::/64");
    assert!(agent["clients"].as_u64() >= Some(10) && agent["last_seen"]["m2"].is_u64(), "{agent}");
    Ok(())
}

#[test]
fn a_relay_agent_that_reaches_one_server_blocks_its_stop_until_it_is_corrected() -> Result<()> {
    let mut cluster = Cluster::start6(2, false, &format!("{NETWORK}{NETWORK6}"))?;
    wait_until_redundant(&cluster)?;
    let (mut v4, mut v6) = (Subscribers::v4(&cluster, 1)?, Subscribers::v6(&cluster)?);
    // On a busy machine, a late offer would look like a lost one.
    let patience = std::time::Duration::from_secs(3);
    (v4.retransmit_after, v6.retransmit_after) = (patience, patience);
    assert_eq!([v4.serve(10)?, v6.serve(10)?], [10, 10]);
    assert_eq!(coverage(&cluster.members[1])?, ["127.0.1.1 covered", "2001:db8:1::1 covered"]);
    assert!(cluster.members[0].succeed(&["status"])?.contains("\nRedundant"));

    // Clients of about the same time would leave the relay agent only unconfirmed.
    wait::hold(std::time::Duration::from_secs(2));
    v6.forward_to(&cluster, &[0]);
    assert_eq!(v6.serve(10)?, 10);
    let reason = ["Relay agent 2001:db8:1::1 reaches only m1"];
    cannot_stop(&cluster.members[0], &reason)?;
    check_uncovered_agent_is_listed_first(&cluster.members[0])?;
    refused(&cluster.members[1].command(&["cluster", "drain", "m1"])?, &[reason[0], "--force"])?;
    assert!(cluster.members[0].succeed(&["status", "--check"])?.contains(reason[0]));
    assert_eq!(
        cluster.members[0].metric("leasehold_member_can_stop", &["member=\"1\""])?,
        Some(0.0)
    );
    cluster.members[1].succeed(&["cluster", "can-stop", "--wait", "1m"])?;

    // The evidence survives a restart of both, and counts as an outage while the one server is down.
    for member in &mut cluster.members {
        member.stop()?;
    }
    cluster.members[1].start()?;
    cluster.wait_ready()?;
    refused(&cluster.members[1].command(&["status", "--check"])?, &["not reaching any server"])?;
    cluster.members[0].start()?;
    cannot_stop(&cluster.members[0], &reason)?;

    cluster.apply(&format!(
        "[cluster]\nsingle_server_relays = [\"2001:db8::/32\"]\n{NETWORK}{NETWORK6}"
    ))?;
    wait_until_redundant(&cluster)?;
    cluster.apply(&format!("{NETWORK}{NETWORK6}"))?;
    cannot_stop(&cluster.members[0], &reason)?;
    v6.forward_to(&cluster, &[0, 1]);
    // The client may be served before the other server has read its message.
    wait::success(|| {
        assert_eq!(v6.serve(1)?, 1);
        cluster.members[0].succeed(&["cluster", "can-stop"]).map(drop)
    })?;

    v4.deaf_to = Some(*cluster.members[1].addresses.dhcp.ip());
    assert_eq!(v4.serve(40)?, 40);
    cannot_stop(&cluster.members[0], &["127.0.1.1 reaches only m1", "replies from m2"])?;
    cluster.members[0].succeed(&["cluster", "drain", "--force", "--wait", "0s"]).map(drop)
}

#[test]
fn a_member_that_has_just_stopped_does_not_count_for_the_quorum() -> Result<()> {
    let mut cluster = Cluster::start(2, true)?;
    wait_until_redundant(&cluster)?;
    cluster.members[1].stop()?;
    refused(&cluster.members[0].command(&["cluster", "can-stop", "m3"])?, &["no quorum"])?;
    cluster.members[1].start()?;
    wait_until_redundant(&cluster)?;
    cluster.members[2].stop()?;
    cannot_stop(&cluster.members[0], &["no quorum"])?;
    let drain = cluster.members[0].command(&["cluster", "drain", "m2", "--yes", "--wait", "2s"])?;
    refused(&drain, &["still cannot be stopped"])
}

#[test]
fn a_witness_refuses_a_change_and_names_the_remedy() -> Result<()> {
    let cluster = Cluster::start(2, true)?;
    let add_name = ["cluster", "certificates", "--add-name", "w.example.net"];
    refused(&cluster.members[2].command(&add_name)?, &["is a witness"])
}

#[test]
fn the_last_server_of_a_family_is_not_drained_and_its_stop_is_an_outage() -> Result<()> {
    let mut cluster = Cluster::unformed(2, false)?;
    cluster.members[1].serve_ipv6()?;
    let mut cluster = cluster.started(&format!("{NETWORK}{NETWORK6}"))?;
    cannot_stop(&cluster.members[1], &["No other server provides DHCPv6", "[dhcp6]"])?;
    refused(&cluster.members[1].command(&["cluster", "drain"])?, &["DHCPv6"])?;
    cluster.members[1].stop()?;
    wait::success(|| refused(&cluster.members[0].command(&["status", "--check"])?, &["IPv6"]))
}

fn wait_for_drain(at: &MemberProcess, id: u64, is_drained: bool) -> Result<()> {
    wait::success(|| {
        let member = seen(at, id)?;
        let is_reached = match is_drained {
            true => member["drain"]["done"] == true,
            false => member["drain"].is_null() && member["drained_until_restart"].is_null(),
        };
        ensure!(is_reached && member["drain_suspended_by"].is_null(), "{member}");
        Ok(())
    })
}

#[test]
fn a_drain_is_suspended_while_the_last_server_is_stopped_and_can_end_with_a_restart() -> Result<()>
{
    let mut cluster = Cluster::start6(2, false, &format!("{NETWORK}{NETWORK6}"))?;
    has_its_share(&cluster.members[0], 2)?;
    cluster.members[0].succeed(&["cluster", "drain", "m2", "--until-restart"])?;
    cannot_stop(&cluster.members[0], &["m2 is drained", "cluster undrain 2"])?;
    ensure!(cluster.members[0].stop()?.success());
    let (mut v4, mut v6) = (Subscribers::v4(&cluster, 1)?, Subscribers::v6(&cluster)?);
    cluster.wait_ready()?;
    v4.retransmit_after = RETRANSMIT_AFTER_DRAIN;
    assert_eq!([v4.serve(10)?, v6.serve(10)?], [10, 10], "{}", cluster.last_words());
    assert!(
        cluster.members[1]
            .succeed(&["status"])?
            .contains("m2 was drained, but is temporarily back")
    );

    cluster.members[0].start()?;
    wait_for_drain(&cluster.members[0], 2, true)?;
    cluster.members[1].stop()?;
    cluster.members[1].start()?;
    wait_for_drain(&cluster.members[0], 2, false)?;
    // m1 was down when these relay agents first appeared.
    assert_eq!([v4.serve(1)?, v6.serve(1)?], [1, 1]);
    wait_until_redundant(&cluster)?;

    wait::success(|| {
        let (_, events) = cluster.members[0].get("/v1/cluster/events")?;
        let kinds = "member_joined member_started member_stopped leader_elected drain_started \
                     drain_suspended drain_ended";
        kinds.split(' ').try_for_each(|kind| {
            ensure!(events.contains(kind), "no {kind} in {events}");
            Ok(())
        })
    })
}

#[test]
fn a_stop_right_after_an_undrain_leaves_free_addresses_to_the_other_server() -> Result<()> {
    let mut cluster = Cluster::start6(2, true, &format!("{NETWORK}{NETWORK6}"))?;
    has_its_share(&cluster.members[0], 2)?;
    cluster.members[0].succeed(&["cluster", "drain", "m2"])?;
    cluster.members[0].succeed(&["cluster", "undrain", "m2"])?;
    ensure!(cluster.members[0].stop()?.success());
    let (mut v4, mut v6) = (Subscribers::v4(&cluster, 1)?, Subscribers::v6(&cluster)?);
    v4.retransmit_after = RETRANSMIT_AFTER_DRAIN;
    cluster.wait_ready()?;
    assert_eq!([v4.serve(10)?, v6.serve(10)?], [10, 10], "{}", cluster.last_words());
    Ok(())
}

#[test]
#[ignore = "test-system/load: generates load"]
fn a_kill_at_any_step_of_a_suspension_is_recovered() -> Result<()> {
    let mut cluster = Cluster::start(2, false)?;
    has_its_share(&cluster.members[0], 2)?;
    cluster.members[0].succeed(&["cluster", "drain", "m2"])?;
    let mut clients = Subscribers::v4(&cluster, 1)?;
    for (millis, stops_both) in
        [(0, true), (5, false), (20, false), (60, true), (150, false), (400, false)]
    {
        for member in &cluster.members[..if stops_both { 2 } else { 1 }] {
            member.terminate()?;
        }
        wait::hold(std::time::Duration::from_millis(millis));
        if stops_both {
            ensure!(cluster.members[1].stop()?.success());
            cluster.members[1].start()?;
        }
        cluster.members[0].kill()?;
        cluster.members[0].start()?;
        cluster.wait_level()?;
        wait_for_drain(&cluster.members[0], 2, true)?;
        assert_eq!(clients.serve(10)?, 10, "after {millis} ms");
    }
    Ok(())
}
