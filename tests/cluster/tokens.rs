//! Tokens of the admin port belong to the cluster: with a quorum, without one, and in backups.

use std::fs;
use std::time::Duration;

use anyhow::{Result, ensure};
use serde_json::Value;
use tests::cluster::Cluster;
use tests::member::MemberProcess;
use tests::wait::{self, TIMEOUT};

use crate::formation::refused;

fn make(at: &MemberProcess, name: &str, role: &str) -> Result<String> {
    Ok(at.succeed(&["token", "new", name, "--role", role])?.trim().to_owned())
}

fn listed(at: &MemberProcess) -> Result<Vec<Value>> {
    Ok(serde_json::from_str(&at.succeed(&["token", "list", "--output", "json"])?)?)
}

/// Returns for each member whether it accepts this secret.
fn accepted(cluster: &Cluster, secret: &str) -> Result<Vec<bool>> {
    cluster.members.iter().map(|member| member.accepts(secret)).collect()
}

#[test]
fn a_token_is_valid_at_all_members_until_one_removes_it() -> Result<()> {
    let mut cluster = Cluster::start(2, true)?;
    let [anna, ben] =
        [make(&cluster.members[1], "anna", "admin")?, make(&cluster.members[0], "ben", "read")?];
    ensure!(listed(&cluster.members[0])?.iter().all(|token| token["last_used"].is_null()));
    ensure!(cluster.members[2].accepts(&anna)?);
    wait::until("use at the witness in a server's list", TIMEOUT, || {
        listed(&cluster.members[0]).ok()?[0]["last_used"].as_u64()
    })?;
    ensure!(accepted(&cluster, &anna)? == [true; 3]);
    refused(&cluster.members[2].command(&["token", "remove", "anna"])?, &["witness", "server"])?;
    // When the command ends without a word, the others have applied the removal.
    let said = cluster.members[0].succeed(&["token", "remove", "anna"])?;
    ensure!(said.is_empty() && accepted(&cluster, &anna)? == [false; 3], "{said}");

    cluster.members[1].kill()?;
    let mut said = String::new();
    wait::success(|| {
        cluster.members[0].succeed(&["token", "remove", "ben"]).map(|text| said = text)
    })?;
    ensure!(said.contains("m2 is unreachable") && said.contains("until it reconnects"), "{said}");
    cluster.members[1].start()?;
    wait::until("removal at the return", TIMEOUT, || {
        (accepted(&cluster, &ben).ok()? == [false; 3]).then_some(())
    })
}

#[test]
fn one_server_of_a_pair_reads_and_removes_without_a_quorum() -> Result<()> {
    let mut cluster = Cluster::start(2, false)?;
    let [anna, ben] = ["anna", "ben"].map(|name| make(&cluster.members[0], name, "read"));
    let (anna, ben) = (anna?, ben?);
    cluster.members[1].kill()?;
    let alone = &mut cluster.members[0];
    let said = alone.succeed(&["token", "remove", "anna"])?;
    ensure!(said.contains("m2 is unreachable"), "{said}");
    alone.kill()?;
    alone.start()?;
    ensure!(!alone.accepts(&anna)? && alone.accepts(&ben)?);
    ensure!(listed(alone)?[0]["state"] == "removed");
    let expiring = alone.command(&["token", "new", "carl", "--role", "read", "--expires", "1h"])?;
    refused(&expiring, &["quorum"])?;
    let made = alone.command(&["token", "new", "dora", "--role", "read"])?;
    let warning = String::from_utf8_lossy(&made.stderr);
    ensure!(made.status.success() && warning.contains("only on this member"), "{warning}");
    ensure!(alone.accepts(String::from_utf8(made.stdout)?.trim())?);

    cluster.members[1].start()?;
    wait::until("removal at the return", TIMEOUT, || {
        let names = listed(&cluster.members[1]).ok()?;
        names.iter().all(|token| token["name"] != "anna").then_some(())
    })?;
    ensure!(accepted(&cluster, &anna)? == [false; 2] && accepted(&cluster, &ben)? == [true; 2]);
    Ok(())
}

#[test]
fn tokens_in_files_are_valid_at_their_member_until_they_are_adopted() -> Result<()> {
    let mut cluster = Cluster::unformed(2, true)?;
    cluster.members.iter_mut().try_for_each(MemberProcess::start)?;
    // Without a cluster, tokens go into the member's file.
    let annas =
        [make(&cluster.members[0], "anna", "admin")?, make(&cluster.members[1], "anna", "admin")?];
    let reader = make(&cluster.members[2], "prometheus", "read")?;
    let of_witness = make(&cluster.members[2], "eve", "admin")?;
    cluster.form()?;
    cluster.wait_ready()?;
    let (first, second) = (&cluster.members[0], &cluster.members[1]);
    let file = second.data_dir().join("tokens.toml");
    let old_file = fs::read_to_string(&file)?;
    let reload = || {
        let before = second.log().matches("\"reloaded\"").count();
        second.reload()?;
        wait::until("reload", TIMEOUT, || {
            (second.log().matches("\"reloaded\"").count() > before).then_some(())
        })
    };
    reload()?;
    refused(
        &first.command(&["token", "adopt", "--check"])?,
        &["`eve` on m3", "only if it has the `read` role"],
    )?;
    ensure!(accepted(&cluster, &annas[1])? == [false, true, false]);

    refused(&first.command(&["token", "adopt"])?, &["`eve` on m3"])?;
    for secret in annas.iter().chain([&reader]) {
        ensure!(accepted(&cluster, secret)? == [true; 3]);
    }
    ensure!(accepted(&cluster, &of_witness)? == [false, false, true]);
    wait::until("file without the token", TIMEOUT, || {
        fs::read_to_string(&file).ok().filter(|text| !text.contains("anna"))
    })?;
    first.succeed(&["token", "remove", "anna"])?;
    // A tool for configuration puts the old file back.
    fs::write(&file, old_file)?;
    reload()?;
    for secret in &annas {
        ensure!(accepted(&cluster, secret)? == [false; 3]);
    }
    Ok(())
}

#[test]
fn a_backup_has_the_tokens() -> Result<()> {
    let mut cluster = Cluster::unformed(2, false)?;
    let backup = cluster.folder().join("backup").display().to_string();
    let [lost, new] = &mut cluster.members[..] else { unreachable!("there are two") };
    lost.start()?;
    lost.succeed(&["cluster", "init"])?;
    let secret = lost.succeed(&["token", "new", "anna", "--role", "read", "--expires", "90d"])?;
    let before = listed(lost)?;
    lost.succeed(&["cluster", "backup", &backup, "--no-password"])?;
    lost.kill()?;
    let config = new.config_path().display().to_string();
    new.succeed(&["cluster", "restore", &backup, "--config", &config, "--yes"])?;
    new.start()?;
    ensure!(listed(new)? == before, "{before:?}");
    let lifetime = before[0]["expires"].as_u64().map(Duration::from_secs);
    let lifetime = lifetime.unwrap_or_default().saturating_sub(std::time::UNIX_EPOCH.elapsed()?);
    ensure!(lifetime.as_secs() / 3600 == 90 * 24 - 1, "{lifetime:?}");
    ensure!(new.accepts(secret.trim())?);
    Ok(())
}
