//! Clusters that form themselves from `[bootstrap]`, and members whose disk is wiped.

use std::collections::BTreeSet;
use std::fs;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tests::cluster::{Cluster, NETWORK, status};
use tests::member::{MemberProcess, Role};
use tests::random::Random;
use tests::subscribers::Subscribers;
use tests::wait;

use crate::formation::refused;

const SECRET: &str = "0123456789abcdef0123456789abcdef\n";

/// Returns members with `[bootstrap]` and without ids. The first is listed by a DNS name.
fn listed(servers: u64, witness: bool) -> Result<Cluster> {
    let cluster = Cluster::unformed(servers, witness)?;
    let address =
        |it: &MemberProcess| it.addresses.peer.to_string().replace("127.0.0.1:", "localhost:");
    let entry = |it: &MemberProcess| {
        let role = if it.role == Role::Witness { "witness" } else { "server" };
        format!("{{ name = {:?}, address = {:?}, role = {role:?} }},", it.name, address(it))
    };
    let list: String = cluster.members.iter().map(entry).collect();
    let shared = cluster.folder().join("secret");
    fs::write(&shared, SECRET)?;
    fs::write(cluster.folder().join("first.toml"), NETWORK)?;
    for member in &cluster.members {
        let text = fs::read_to_string(member.config_path())?;
        let kept =
            text.lines().filter(|line| !line.starts_with("id =") && !line.starts_with("advertise"));
        fs::write(member.config_path(), Vec::from_iter(kept).join("\n"))?;
        member.extend_config(&format!(
            "[bootstrap]\nmembers = [{list}]\nsecret_file = \"secret\"\nnetwork = \"../first.toml\"\n"
        ))?;
        let secret = match member.role {
            Role::Server => SECRET.into(),
            Role::Witness => {
                let mut command = std::process::Command::new(tests::member::binary()?);
                command.args(["cluster", "witness-secret", &member.name, "--secret-file"]);
                command.arg(&shared).output()?.stdout
            }
        };
        fs::write(member.config_path().with_file_name("secret"), secret)?;
    }
    Ok(cluster)
}

fn waits_because(member: &MemberProcess, words: &[&str]) -> Result<()> {
    wait::success(|| refused(&member.command(&["status", "--check"])?, words))
}

/// Waits until all members vote in one configured cluster that has no others. Returns its id.
fn formed(cluster: &Cluster) -> Result<String> {
    let mut ids = BTreeSet::new();
    wait::success(|| {
        ids.clear();
        for member in &cluster.members {
            let seen = status(member)?;
            let members = seen["members"].as_array().context("no members")?;
            ensure!(seen["config_revision"] == 1 && seen["mode"] == "quorum", "{seen}");
            ensure!(members.len() == cluster.members.len(), "{seen}");
            ensure!(
                members.iter().all(|it| it["voter"] == true && it["contact"] == true),
                "{seen}"
            );
            ids.insert(seen["cluster"].to_string());
        }
        Ok(())
    })
    .with_context(|| cluster.last_words())?;
    ensure!(ids.len() == 1, "{ids:?}");
    ids.pop_first().context("no cluster")
}

fn wipe(member: &mut MemberProcess) -> Result<()> {
    member.kill()?;
    fs::remove_dir_all(member.data_dir())?;
    member.start()
}

#[test]
fn empty_members_form_one_cluster_and_a_wiped_founder_joins_it_again() -> Result<()> {
    let mut cluster = listed(2, true)?;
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
    waits_because(&cluster.members[2], &["m3 was removed"])
}

#[test]
fn the_wiped_server_of_a_pair_waits_for_the_operator() -> Result<()> {
    let mut cluster = listed(2, false)?;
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

/// Kills and pauses members during the bootstrap, and then wipes one. A paused member is
/// unreachable, like one behind a partition.
fn disturbed_bootstrap(seed: u64) -> Result<()> {
    let (mut cluster, mut random) = (listed(2, true)?, Random::new(seed));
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
