//! `status`, `can-stop` and the metrics.

use super::{mac, network, shows};
use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tests::client::Client;
use tests::cluster::Cluster;
use tests::member::MemberProcess;
use tests::radius::{Fault, RadiusServer};
use tests::wait;

/// Waits until `status` has exactly these RADIUS problems, and the metrics have them too.
fn reports(at: &MemberProcess, expected: &[&str], all_served: bool) -> Result<()> {
    wait::success(|| {
        let verdict: Value = serde_json::from_str(&at.get("/v1/problems")?.1)?;
        let items = verdict["items"].as_array().context("no problems")?;
        let kinds = items.iter().filter_map(|item| item["kind"].as_str()?.strip_prefix("radius_"));
        let mut kinds = Vec::from_iter(kinds);
        kinds.sort_unstable();
        kinds.dedup();
        ensure!(kinds == expected && verdict["all_served"] == all_served, "{verdict:#}");
        for kind in expected {
            let label = format!("kind=\"radius_{kind}\"");
            ensure!(at.metric("leasehold_problems", &[&label])? >= Some(1.0), "{label}");
        }
        Ok(())
    })
    .context(at.name.clone())
}

fn is_up(at: &MemberProcess, server: &RadiusServer) -> Result<f64> {
    let label = format!("server=\"{}\"", server.address);
    at.metric("leasehold_radius_server_up", &[&label, "service=\"access\""])?.context("no gauge")
}

#[test]
fn every_member_reports_failed_servers_without_client_traffic() -> Result<()> {
    let (first, standby) = (RadiusServer::start()?, RadiusServer::start()?);
    let cluster = Cluster::start6(2, true, &network(&[&first, &standby], "accounting = false"))?;
    let [server, partner, witness] = &cluster.members[..] else { unreachable!("there are three") };
    let all_report = |kinds: &[&str], all_served| {
        cluster.members.iter().try_for_each(|member| reports(member, kinds, all_served))
    };
    all_report(&["unknown"], true)?;
    ensure!(is_up(server, &first)?.is_nan());

    first.accept(&mac(1), &[]);
    standby.set_fault(Some(Fault::Unsigned));
    Client::new(1).obtain(&cluster.relay(1, 0)?)?;
    all_report(&["signature"], true)?;
    shows(witness, &["status"], &[&format!("{} does not sign", standby.address)])?;
    wait::success(|| {
        ensure!((is_up(partner, &first)?, is_up(partner, &standby)?) == (1.0, 0.0));
        Ok(())
    })?;
    standby.set_fault(None);
    all_report(&[], true)?;

    // Only the test of `can-stop` reveals this fault, because there are no clients.
    first.set_fault(Some(Fault::Silent));
    standby.set_fault(Some(Fault::Silent));
    shows(witness, &["cluster", "can-stop", &server.name], &["reach", "RADIUS"])?;
    all_report(&["unavailable"], false)?;
    standby.set_fault(None);
    all_report(&["server"], true)?;
    standby.set_fault(Some(Fault::WrongSecret));
    shows(witness, &["cluster", "can-stop", &server.name], &["reach", "RADIUS"])?;
    shows(witness, &["status"], &["with another secret", "no RADIUS reply has a valid signature"])?;

    cluster.apply(&network(&[&standby], "accounting = false"))?;
    ensure!(is_up(server, &first)?.is_nan(), "a removed server keeps its alert");
    Ok(())
}

#[test]
fn every_member_reports_a_failed_accounting_server() -> Result<()> {
    let (first, standby) = (RadiusServer::start()?, RadiusServer::start()?);
    let cluster = Cluster::start6(2, true, &network(&[&first, &standby], "access = false"))?;
    let all_report =
        |kinds: &[&str]| cluster.members.iter().try_for_each(|member| reports(member, kinds, true));
    all_report(&[])?;
    first.set_fault(Some(Fault::Silent));
    Client::new(1).obtain(&cluster.relay(1, 0)?)?;
    all_report(&["server"])?;
    shows(&cluster.members[2], &["status"], &[&first.address.to_string(), "accounting server"])?;
    first.set_fault(None);
    let (relay, mut number) = (cluster.relay(1, 0)?, 1);
    wait::success(|| {
        number += 1;
        Client::new(number).obtain(&relay)?;
        wait::hold(std::time::Duration::from_millis(500));
        ensure!(!cluster.members[2].succeed(&["status"])?.contains("accounting server"));
        Ok(())
    })
}

#[test]
fn mass_rejections_are_reported_until_they_end() -> Result<()> {
    let radius = RadiusServer::start()?;
    let cluster = Cluster::start6(1, false, &network(&[&radius], "recheck = '1s'"))?;
    let (member, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    for number in 1..=6 {
        radius.accept(&mac(number), &[]);
        Client::new(number).obtain(&relay)?;
    }
    reports(member, &[], true)?;
    radius.set_fault(Some(Fault::RejectsAll));
    wait::success(|| {
        Client::new(1).obtain(&relay)?;
        ensure!(member.succeed(&["status"])?.contains("rejected 6 of 6 known subscribers"));
        Ok(())
    })?;
    reports(member, &["rejects"], false)?;
    radius.set_fault(None);
    reports(member, &[], true)
}

#[test]
fn a_server_of_a_pair_can_stop_only_after_a_drain() -> Result<()> {
    let radius = RadiusServer::start()?;
    (1..=3).for_each(|number| radius.accept(&mac(number), &[]));
    let mut cluster = Cluster::start6(2, false, &network(&[&radius], "accounting = false"))?;
    // The second server may not know yet of a lease from the first, so each gets its own client.
    for (member, client) in [(0, 1), (1, 3)] {
        Client::new(client).obtain(&cluster.relay(1, member)?)?;
    }
    reports(&cluster.members[0], &["no_witness"], true)?;
    let can_stop = ["cluster", "can-stop", "2"];
    let refusal = ["RADIUS could not authorize new subscribers", "leasehold cluster drain 2"];
    shows(&cluster.members[0], &can_stop, &refusal)?;
    wait::success(|| cluster.members[0].succeed(&["cluster", "drain", "2"]).map(drop))?;
    shows(&cluster.members[0], &can_stop, &["can be stopped safely"])?;
    cluster.members[1].stop()?;
    Client::new(2).obtain(&cluster.relay(1, 0)?)?;

    cluster.members[1].start()?;
    wait::success(|| cluster.members[0].succeed(&["cluster", "undrain", "2"]).map(drop))?;
    shows(&cluster.members[0], &can_stop, &refusal)?;
    cluster.members[1].kill()?;
    reports(&cluster.members[0], &["no_witness", "unavailable"], false)
}
