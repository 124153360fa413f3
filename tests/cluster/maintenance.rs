//! Maintenance of a running cluster under load: members are drained and brought back, added and
//! removed, and a dead member is replaced. No exchange may be lost, no client refused, and every
//! promise must stay known.

use std::io::BufRead;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, bail, ensure};
use tests::check::check;
use tests::cluster::{Cluster, NETWORK, has_its_share, seen, status};
use tests::load::{Background, LoadOptions, Retransmit, read_acks};
use tests::member::MemberProcess;
use tests::tier::deadline;
use tests::wait;

use crate::formation::refused;

/// The number of DHCPACKs that must follow each step. They show that the cluster still serves.
const ACKS_BETWEEN: u64 = 200;

/// A load of new clients and renewals, through one relay agent that sends to every server.
pub(crate) struct Load {
    background: Background,
    acks: PathBuf,
}

impl Load {
    pub(crate) fn start(cluster: &Cluster) -> Result<Load> {
        let acks = cluster.folder().join("acks");
        let mut options = LoadOptions::new(cluster.servers(), cluster.relay_address(1));
        options.work = "dora=1,renew=1".parse().map_err(anyhow::Error::msg)?;
        options.rate = Some(300.0);
        options.outstanding = Some(5_000);
        options.duration = Duration::from_secs(3600);
        options.retransmit = Retransmit::Every(Duration::from_millis(100));
        options.linger = deadline(Duration::from_secs(10));
        options.acks = Some(acks.clone());
        let load = Load { background: Background::start(options, None), acks };
        load.goes_on("the start")?;
        Ok(load)
    }

    /// Waits until the ACK file has so many further lines. Each has more than 100 octets.
    pub(crate) fn goes_on(&self, after: &str) -> Result<()> {
        let length = || std::fs::metadata(&self.acks).map_or(0, |file| file.len());
        let start = length();
        wait::until(&format!("service after {after}"), wait::TIMEOUT, || {
            (length() > start + ACKS_BETWEEN * 100).then_some(())
        })
    }

    /// Ends the load. Checks that every exchange was completed, no client was refused, and every
    /// member knows every promise.
    pub(crate) fn ends_well(self, cluster: &Cluster) -> Result<()> {
        let summary = self.background.stop()?;
        println!(
            "{} exchanges, {} packets sent again, longest wait {:.0} ms",
            summary.done, summary.retransmissions, summary.worst_wait_ms
        );
        cluster.wait_ready()?;
        cluster.wait_level()?;
        ensure!(summary.naks == 0, "{} clients were refused", summary.naks);
        ensure!(summary.unfinished == 0, "{} exchanges were lost", summary.unfinished);
        ensure!(summary.duplicates == 0, "{} addresses had two clients", summary.duplicates);
        nothing_is_lost(cluster, &self.acks)
    }
}

fn nothing_is_lost(cluster: &Cluster, acks: &Path) -> Result<()> {
    let acks = read_acks(acks)?;
    let listings =
        cluster.members.iter().map(|member| member.leases()).collect::<Result<Vec<_>>>()?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs();
    let checked = check(&acks, &listings, now);
    let shown: Vec<String> = checked.violations.iter().take(20).map(|v| v.to_string()).collect();
    ensure!(checked.violations.is_empty(), "violations, the first:\n{}", shown.join("\n"));
    ensure!(checked.promises as u64 >= ACKS_BETWEEN, "{checked:?}");
    Ok(())
}

fn voters(at: &MemberProcess) -> Result<Vec<u64>> {
    let members = status(at)?["members"].as_array().cloned().unwrap_or_default();
    let voters = members.iter().filter(|member| member["voter"] == true);
    Ok(voters.filter_map(|member| member["id"].as_u64()).collect())
}

/// Drains a member, stops it, starts it and brings it back, under the load.
pub(crate) fn away_and_back(cluster: &mut Cluster, load: &Load, leaves: usize) -> Result<()> {
    let id = cluster.members[leaves].id.to_string();
    let stays = (0..cluster.members.len()).find(|place| *place != leaves).context("another")?;
    cluster.members[stays].succeed(&["cluster", "drain", &id])?;
    load.goes_on("the drain")?;
    // The command succeeds again if it is repeated at the member itself.
    cluster.members[leaves].succeed(&["cluster", "drain"])?;
    for at in &cluster.members {
        let drained = seen(at, cluster.members[leaves].id)?;
        ensure!(drained["drain"]["done"] == true, "{} says {drained}", at.name);
    }
    ensure!(cluster.members[leaves].is_ready(), "it serves who reaches it until it is stopped");
    ensure!(cluster.leader()? != leaves, "it leads");
    let stopped = cluster.members[leaves].stop()?;
    ensure!(stopped.success(), "{stopped}");
    load.goes_on("the stop")?;
    cluster.members[leaves].start()?;
    cluster.wait_ready()?;
    cluster.members[leaves].succeed(&["cluster", "undrain"])?;
    cluster.members[stays].succeed(&["cluster", "undrain", &id])?;
    has_its_share(&cluster.members[stays], cluster.members[leaves].id)?;
    load.goes_on("the return")
}

/// Takes the leader among the servers away and brings it back, and then a follower.
fn every_server_in_turn(servers: u64, witness: bool) -> Result<()> {
    let mut cluster = Cluster::start(servers, witness)?;
    for id in 1..=servers {
        has_its_share(&cluster.members[0], id)?;
    }
    let load = Load::start(&cluster)?;
    for (leads, leaves) in [(0, 0), (0, 1)] {
        let id = cluster.members[leads].id.to_string();
        cluster.members[1].succeed(&["cluster", "transfer", "--to", &id])?;
        away_and_back(&mut cluster, &load, leaves)
            .with_context(|| format!("m{} left while m{} led", leaves + 1, leads + 1))
            .with_context(|| cluster.last_words())?;
    }
    load.ends_well(&cluster).with_context(|| cluster.last_words())
}

#[test]
#[ignore = "test-system/load: generates load"]
fn a_pair_is_maintained_member_by_member_without_a_client_noticing() -> Result<()> {
    every_server_in_turn(2, false)
}

#[test]
#[ignore = "test-long/endurance: generates load"]
fn a_pair_with_a_witness_is_maintained_member_by_member_without_a_client_noticing() -> Result<()> {
    every_server_in_turn(2, true)
}

#[test]
#[ignore = "test-long/endurance: generates load"]
fn three_servers_are_maintained_member_by_member_without_a_client_noticing() -> Result<()> {
    every_server_in_turn(3, false)
}

#[test]
fn what_must_not_be_drained_is_refused_with_the_reason() -> Result<()> {
    let mut cluster = Cluster::start(2, true)?;
    has_its_share(&cluster.members[0], 2)?;
    let first = &cluster.members[0];
    refused(&first.command(&["cluster", "drain", "9"])?, &["no member 9"])?;
    let witness = first.command(&["cluster", "drain", "3"])?;
    refused(&witness, &["witness", "nothing to drain"])?;
    let lines = [witness.stdout, witness.stderr].concat().lines().count();
    ensure!(lines == 1, "it announces a drain that it refuses");
    refused(&first.command(&["cluster", "undrain", "9"])?, &["no member 9"])?;
    refused(&first.command(&["cluster", "transfer", "--to", "0"])?, &["no member 0"])?;
    cluster.members[0].succeed(&["cluster", "drain", "2"])?;
    refused(&first.command(&["cluster", "drain"])?, &["last active server"])?;
    refused(&first.command(&["cluster", "transfer", "--to", "2"])?, &["drained", "undrain"])?;
    cluster.members[0].succeed(&["cluster", "undrain", "2"])?;
    cluster.members[1].kill()?;
    cluster.members[2].kill()?;
    refused(&cluster.members[0].command(&["cluster", "drain"])?, &["no quorum"])
}

#[test]
fn commands_take_the_name_of_a_member() -> Result<()> {
    let cluster = Cluster::start(2, true)?;
    let [first, second, witness] = &cluster.members[..] else { bail!("three members") };
    has_its_share(first, 2)?;
    refused(&first.command(&["cluster", "drain", "m9"])?, &["no member `m9`", &second.name])?;
    first.succeed(&["cluster", "transfer", "--to", &second.name])?;
    ensure!(cluster.leader()? == 1);
    first.succeed(&["cluster", "drain", &second.name])?;
    ensure!(seen(first, 2)?["drain"]["done"] == true);
    first.succeed(&["cluster", "undrain", &second.name])?;
    let address = seen(first, 2)?["address"].as_str().context("an address")?.to_owned();
    let moved = first.succeed(&["cluster", "address", &second.name, &address])?;
    ensure!(moved.contains("connect to member 2 at"), "{moved}");
    refused(&first.command(&["cluster", "replace", &second.name, "--check"])?, &["member 2"])?;
    first.succeed(&["cluster", "remove", &witness.name, "--yes"])?;
    ensure!(voters(first)? == [1, 2]);
    Ok(())
}

#[test]
#[ignore = "test-long/endurance: generates load"]
fn a_pair_grows_to_three_servers_and_shrinks_again_under_load() -> Result<()> {
    let mut cluster = Cluster::unformed(3, true)?;
    for place in [0, 1] {
        cluster.members[place].start()?;
    }
    cluster.members[0].succeed(&["cluster", "init"])?;
    join(&cluster, 1)?;
    cluster.apply(NETWORK)?;
    has_its_share(&cluster.members[0], 2)?;
    let load = Load::start(&cluster)?;

    cluster.members[3].start()?;
    join(&cluster, 3)?;
    wait::until("voting witness", wait::TIMEOUT, || {
        (voters(&cluster.members[0]).ok()? == [1, 2, 4]).then_some(())
    })?;
    load.goes_on("a witness joined")?;

    cluster.members[2].start()?;
    join(&cluster, 2)?;
    has_its_share(&cluster.members[0], 3)?;
    load.goes_on("a third server joined")?;

    // The command succeeds again if it is repeated.
    for _ in 0..2 {
        cluster.members[1].succeed(&["cluster", "remove", "4", "--yes"])?;
    }
    ensure!(voters(&cluster.members[0])? == [1, 2, 3]);
    cluster.members[3].stop()?;
    cluster.members.remove(3);
    load.goes_on("the witness left")?;

    cluster.members[0].succeed(&["cluster", "drain", "3"])?;
    let contact = || cluster.members[0].metric("leasehold_peer_contact", &["peer=\"3\""]);
    ensure!(contact()?.is_some_and(f64::is_finite));
    cluster.members[0].succeed(&["cluster", "remove", "3", "--yes"])?;
    ensure!(voters(&cluster.members[0])? == [1, 2]);
    ensure!(contact()?.is_some_and(f64::is_nan), "no alert may outlive its member");
    cluster.members[2].stop()?;
    cluster.members.remove(2);
    load.goes_on("the third server left")?;
    load.ends_well(&cluster).with_context(|| cluster.last_words())
}

#[test]
#[ignore = "test-system/load: generates load"]
fn a_dead_member_is_replaced_by_an_empty_one_under_load() -> Result<()> {
    let mut cluster = Cluster::unformed(3, true)?;
    for place in [0, 1, 3] {
        cluster.members[place].start()?;
    }
    cluster.members[0].succeed(&["cluster", "init"])?;
    for place in [1, 3] {
        join(&cluster, place)?;
    }
    cluster.apply(NETWORK)?;
    has_its_share(&cluster.members[0], 2)?;
    let load = Load::start(&cluster)?;

    cluster.members[1].kill()?;
    load.goes_on("the death")?;
    let asks = cluster.members[0].command(&["cluster", "remove", "2"])?;
    refused(&asks, &["--yes", "permanently", "cannot be reused"])?;
    // A witness does not forward the requests of operators to the leader.
    let asks = cluster.members[3].command(&["cluster", "remove", "2", "--yes"])?;
    refused(&asks, &["witness", "server"])?;
    cluster.members[0].succeed(&["cluster", "remove", "2", "--yes"])?;
    let removed = status(&cluster.members[0])?["removed"][0].clone();
    ensure!(removed["id"] == 2, "what it may have promised is waited for: {removed}");
    cluster.members.remove(1);

    cluster.members[1].start()?;
    join(&cluster, 1)?;
    has_its_share(&cluster.members[0], 3)?;
    ensure!(voters(&cluster.members[0])? == [1, 3, 4]);
    load.goes_on("the replacement")?;
    load.ends_well(&cluster).with_context(|| cluster.last_words())
}

pub(crate) fn join(cluster: &Cluster, place: usize) -> Result<()> {
    let token = cluster.join_token()?;
    cluster.join(&cluster.members[place], &token)
}
