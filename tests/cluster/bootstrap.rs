//! Clusters that form themselves from `[bootstrap]`, and members whose disk is wiped.

use std::collections::BTreeSet;
use std::fs;
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result, ensure};
use tests::bootstrap::{SECRET, formed, listed, wipe};
use tests::cluster::{Cluster, status};
use tests::member::MemberProcess;
use tests::random::Random;
use tests::subscribers::Subscribers;
use tests::wait;

use crate::formation::refused;

fn waits_because(member: &MemberProcess, words: &[&str]) -> Result<()> {
    wait::success(|| refused(&member.command(&["status", "--check"])?, words))
}

#[test]
fn empty_members_form_one_cluster_and_a_wiped_founder_joins_it_again() -> Result<()> {
    let mut cluster = listed(Cluster::unformed(2, true)?)?;
    cluster.members[2].start()?;
    cluster.members[0].start()?;
    waits_because(&cluster.members[0], &["m2 at 127.0.0.2", "is not responding"])?;
    refused(&cluster.members[0].command(&["cluster", "init"])?, &["[bootstrap]"])?;
    let secret = cluster.members[1].config_path().with_file_name("secret");
    fs::write(&secret, SECRET.to_uppercase())?;
    cluster.members[1].start()?;
    waits_because(&cluster.members[0], &["a different name or secret"])?;
    fs::write(&secret, SECRET)?;
    wipe(&mut cluster.members[1])?;
    let id = formed(&cluster)?;
    assert_eq!(Subscribers::v4(&cluster, 1)?.serve(5)?, 5);

    wipe(&mut cluster.members[0])?;
    assert_eq!(formed(&cluster)?, id);

    cluster.members[1].succeed(&["cluster", "remove", "m3", "--yes"])?;
    wipe(&mut cluster.members[2])?;
    waits_because(&cluster.members[2], &["m3 was removed"])?;
    let status = String::from_utf8(cluster.members[2].command(&["status"])?.stdout)?;
    ensure!(
        status.contains("removal was intended") && !status.contains("automatically"),
        "{status}"
    );
    Ok(())
}

#[test]
fn the_wiped_server_of_a_pair_waits_for_the_operator() -> Result<()> {
    let mut cluster = listed(Cluster::unformed(2, false)?)?;
    cluster.members.iter_mut().try_for_each(MemberProcess::start)?;
    let id = formed(&cluster)?;
    let log = String::from_iter(cluster.members.iter().map(MemberProcess::log));
    let mut warnings = log.lines().filter(|line| line.contains("WARN"));
    assert_eq!(warnings.find(|it| it.contains("peer_refused") || it.contains("id_changed")), None);
    wipe(&mut cluster.members[0])?;
    waits_because(&cluster.members[0], &["no quorum", "leasehold cluster replace m1"])?;
    assert!(cluster.members[1].log().contains("leasehold cluster replace m1"));
    cluster.members[1].succeed(&["cluster", "replace", "m1", "--yes"])?;
    assert_eq!(formed(&cluster)?, id);
    Ok(())
}

#[test]
fn a_successful_bootstrap_logs_no_warning_and_no_refusal() -> Result<()> {
    let mut cluster = listed(Cluster::unformed(2, true)?)?;
    cluster.members.iter_mut().try_for_each(MemberProcess::start)?;
    formed(&cluster)?;
    let log = String::from_iter(cluster.members.iter().map(MemberProcess::log));
    let is_alarming =
        |line: &&str| ["WARN", "ERROR", "_refused"].iter().any(|word| line.contains(word));
    assert_eq!(Vec::from_iter(log.lines().filter(is_alarming)), [""; 0]);
    Ok(())
}

#[test]
fn after_a_restore_empty_members_join_unless_an_operator_has_removed_them() -> Result<()> {
    let mut cluster = listed(Cluster::unformed(3, true)?)?;
    cluster.members.iter_mut().try_for_each(MemberProcess::start)?;
    let id = formed(&cluster)?;
    wait::success(|| cluster.members[0].succeed(&["cluster", "remove", "m3", "--yes"]).map(drop))?;
    let file = cluster.folder().join("backup").display().to_string();
    let now = || SystemTime::UNIX_EPOCH.elapsed().map(|time| time.as_secs());
    let before_backup = now()?;
    cluster.members[0].succeed(&["cluster", "backup", &file, "--no-password"])?;
    let after_backup = now()?;
    let checked = cluster.members[0].command(&["cluster", "restore", &file, "--check"])?;
    let notes = String::from_utf8(checked.stderr)?;
    assert_eq!(notes, "note: m3 was removed from the cluster before this backup was taken\n");
    for member in &mut cluster.members {
        member.kill()?;
        fs::remove_dir_all(member.data_dir())?;
    }
    // The time of the restore must differ from that of the backup.
    wait::hold(Duration::from_secs(4));
    // The first listed server is empty and may create a cluster, but must join instead.
    let config = cluster.members[1].config_path().display().to_string();
    let restore = ["cluster", "restore", &file, "--config", &config];
    let admitted = "will join automatically when they start with an empty data directory: m1, m4.";
    refused(&cluster.members[1].command(&restore)?, &[admitted])?;
    let said = cluster.members[1].succeed(&[&restore[..], &["--yes"]].concat())?;
    ensure!(said.contains(admitted), "{said}");
    cluster.members.iter_mut().try_for_each(MemberProcess::start)?;
    let removed = cluster.members.remove(2);
    assert_eq!(formed(&cluster)?, id);
    waits_because(&removed, &["m3 was removed"])?;
    let backup_time = wait::until("the restore's event", wait::TIMEOUT, || {
        let (_, events) = cluster.members[1].get("/v1/cluster/events").ok()?;
        let events: serde_json::Value = serde_json::from_str(&events).ok()?;
        events["items"].as_array()?.iter().find_map(|event| event["backup_time"].as_u64())
    })?;
    ensure!((before_backup - 2..=after_backup + 1).contains(&backup_time), "{backup_time}");

    // A script that still joins the members itself succeeds.
    let token = cluster.members[1].succeed(&["cluster", "token"])?;
    ensure!(cluster.members[0].join(cluster.members[1].addresses.peer, &token)?.status.success());
    wait::success(|| cluster.members[1].succeed(&["cluster", "remove", "m4", "--yes"]).map(drop))?;
    wipe(&mut cluster.members[2])?;
    waits_because(&cluster.members[2], &["m4 was removed"])
}

/// Kills and pauses members during the bootstrap, and then wipes one.
fn disturbed_bootstrap(seed: u64) -> Result<()> {
    let (mut cluster, mut random) = (listed(Cluster::unformed(2, true)?)?, Random::new(seed));
    let (first, mut serving) = (random.below(3), BTreeSet::new());
    (0..3).try_for_each(|it| cluster.members[(first + it) % 3].start())?;
    let mut watch = |cluster: &Cluster, millis: usize, paused| {
        wait::hold(Duration::from_millis(millis as u64));
        let members = cluster.members.iter().filter(|it| Some(it.id) != paused);
        let configured = members.flat_map(status).filter(|it| it["config_revision"] != 0);
        serving.extend(configured.map(|it| it["cluster"].to_string()));
    };
    for _ in 0..4 {
        watch(&cluster, random.below(700), None);
        let position = random.below(3);
        if random.below(3) == 0 {
            cluster.members[position].pause()?;
            watch(&cluster, random.below(2_000), Some(cluster.members[position].id));
            cluster.members[position].resume()?;
        } else {
            cluster.members[position].kill()?;
            cluster.members[position].start()?;
        }
    }
    let id = formed(&cluster)?;
    wipe(&mut cluster.members[random.below(3)])?;
    watch(&cluster, 1_000, None);
    serving.extend([id, formed(&cluster)?]);
    ensure!(serving.len() == 1, "{serving:?}");
    Ok(())
}

#[test]
#[ignore = "test-system/load: generates load"]
fn kills_and_pauses_never_lead_to_a_second_cluster() -> Result<()> {
    let seeds = if tests::tier::is_long() { 0..40 } else { 0..3 };
    seeds
        .into_iter()
        .try_for_each(|seed| disturbed_bootstrap(seed).with_context(|| format!("seed {seed}")))
}
