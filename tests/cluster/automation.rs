//! Commands that a playbook repeats, and the guard against a second cluster.

use std::fs;

use anyhow::{Context, Result, ensure};
use tests::client::Client;
use tests::cluster::{Cluster, NETWORK, status};
use tests::member::MemberProcess;
use tests::wait;

use crate::formation::refused;

const UNCHANGED: i32 = 0;
const CHANGED: i32 = 3;

/// Runs a command with `--exit-code`, and returns its status if it has succeeded.
fn run(member: &MemberProcess, line: &str, input: &str) -> Result<i32> {
    let words: Vec<&str> = line.split(' ').chain(["--exit-code"]).collect();
    let output = member.command_with_input(&words, input)?;
    let status = output.status.code().filter(|status| [UNCHANGED, CHANGED].contains(status));
    status.with_context(|| format!("{line}: {}", String::from_utf8_lossy(&output.stderr)))
}

#[test]
fn the_second_run_of_a_playbook_changes_nothing() -> Result<()> {
    let mut cluster = Cluster::unformed(2, false)?;
    cluster.members.iter_mut().try_for_each(MemberProcess::start)?;
    let [first, second] = &cluster.members[..] else { unreachable!() };
    let (network, secret) = (cluster.folder().join("network"), cluster.folder().join("secret"));
    fs::write(&network, NETWORK)?;
    fs::write(&secret, "0123456789abcdef0123456789abcdef\n")?;
    let (network, secret) = (network.display(), secret.display());
    let join = format!("cluster join --peer {} --if-needed", first.addresses.peer);
    let token = format!("token new prometheus --role read --secret-file {secret}");
    for expected in [CHANGED, UNCHANGED] {
        assert_eq!(run(first, "cluster init --if-needed", "")?, expected);
        let input = if expected == CHANGED { cluster.join_token()? } else { String::new() };
        assert_eq!(run(second, &join, &input)?, expected);
        for line in [
            format!("config diff {network}"),
            format!("config apply {network} --replaces any --check"),
            format!("config apply {network} --replaces any --yes"),
        ] {
            assert_eq!(run(first, &line, "")?, expected, "{line}");
        }
        cluster.wait_ready()?;
        assert_eq!(run(first, &token, "")?, expected);
    }
    wait::success(|| {
        ensure!(second.accepts("0123456789abcdef0123456789abcdef")?);
        Ok(())
    })?;
    assert_eq!(run(second, &token, "")?, UNCHANGED);
    for expected in [CHANGED, UNCHANGED] {
        assert_eq!(run(first, "option set domain-name example.org", "")?, expected);
    }

    let fails =
        |line: &str, words| refused(&second.command(&Vec::from_iter(line.split(' ')))?, words);
    fails("cluster init", &["already belongs"])?;
    fails("cluster join --peer 192.0.2.1:6747 --if-needed", &["no member at 192.0.2.1:6747"])?;
    fails(&token.replace("--role read", "--role admin"), &["belongs to the token `prometheus`"])?;
    fs::write(cluster.folder().join("secret"), "short")?;
    fails(&token, &["32 to 256"])
}

#[test]
fn join_waits_for_its_own_member_and_for_the_peer_but_not_after_a_refusal() -> Result<()> {
    let mut cluster = Cluster::unformed(2, false)?;
    cluster.members[0].start()?;
    assert_eq!(run(&cluster.members[0], "cluster init", "")?, CHANGED);
    let (token, peer) = (cluster.join_token()?, cluster.members[0].addresses.peer.to_string());
    cluster.members[0].pause()?;
    let mut command = std::process::Command::new(tests::member::binary()?);
    command.args(["cluster", "join", "--peer", &peer, "--wait", "2m", "--data"]);
    fs::write(cluster.folder().join("token"), &token)?;
    command.arg(cluster.members[1].data_dir());
    let mut waiting = command.stdin(fs::File::open(cluster.folder().join("token"))?).spawn()?;
    cluster.members[1].start()?;
    // An attempt without --wait takes as long as one of the waiting command.
    let once = cluster.members[1].join(cluster.members[0].addresses.peer, &token)?;
    let has_waited = waiting.try_wait()?.is_none();
    cluster.members[0].resume()?;
    ensure!(waiting.wait()?.success() && has_waited && !once.status.success());
    let again = ["cluster", "join", "--peer", &peer, "--wait", "1h"];
    refused(&cluster.members[1].command_with_input(&again, &token)?, &[])
}

fn reinstall(member: &mut MemberProcess) -> Result<()> {
    member.kill()?;
    fs::remove_dir_all(member.data_dir())?;
    member.start()
}

#[test]
fn a_reinstalled_server_creates_no_second_cluster_and_joins_as_advised() -> Result<()> {
    let mut cluster = Cluster::start(2, false)?;
    let lease = Client::new(1).obtain(&cluster.relay(1, 0)?)?.yiaddr.to_string();
    reinstall(&mut cluster.members[0])?;
    let first = &cluster.members[0];
    let config = first.config_path().display().to_string();
    for command in [&["cluster", "init", "--if-needed"][..], &["setup", "--config", &config]] {
        refused(&first.command(command)?, &["cluster replace", "setup --join", "--force"])?;
    }
    ensure!(status(first)?["cluster"].is_null());

    let [first, second] = &mut cluster.members[..] else { unreachable!() };
    first.stop()?;
    let mut said = String::new();
    wait::success(|| second.succeed(&["cluster", "replace", "1", "--yes"]).map(|it| said = it))?;
    let (token, peer) =
        (said.lines().last().context("a token")?, second.addresses.peer.to_string());
    first.start()?;
    let joined =
        first.command_with_input(&["setup", "--config", &config, "--join", &peer], token)?;
    ensure!(joined.status.success(), "{}", String::from_utf8_lossy(&joined.stderr));
    wait::success(|| first.succeed(&["lease", "show", &lease]).map(drop))?;

    reinstall(&mut cluster.members[0])?;
    cluster.members[0].succeed(&["cluster", "init", "--force"])?;
    Ok(())
}

#[test]
fn a_reinstalled_member_replaces_its_old_entry_with_a_token_from_before_a_restart() -> Result<()> {
    let mut cluster = Cluster::start(3, false)?;
    let token = cluster.join_token()?;
    cluster.members[0].stop()?;
    cluster.members[0].start()?;
    // If the third member led, the join would race against an election, and could find no quorum.
    wait::success(|| cluster.members[1].succeed(&["cluster", "transfer", "--to", "2"]).map(drop))?;
    cluster.wait_level()?;
    let peer = cluster.members[1].addresses.peer.to_string();
    let rejoin = ["cluster", "rejoin", "--peer", &peer, "--yes"];
    let mut reinstall_and_join = || {
        let third = &mut cluster.members[2];
        third.kill()?;
        fs::remove_dir_all(third.data_dir())?;
        third.start()?;
        third.command_with_input(&rejoin, &token)
    };
    let joined = reinstall_and_join()?;
    ensure!(joined.status.success(), "{joined:?}");
    refused(&reinstall_and_join()?, &["token is invalid"])?;
    let members = status(&cluster.members[0])?["members"].as_array().cloned().unwrap_or_default();
    assert_eq!(Vec::from_iter(members.iter().map(|it| it["id"].to_string())), ["1", "2", "4"]);
    cluster.members[0].succeed(&["cluster", "remove", "3", "--yes"]).map(drop)
}

#[test]
fn two_clusters_that_meet_both_report_it() -> Result<()> {
    let mut cluster = Cluster::start(2, false)?;
    cluster.members[0].kill()?;
    fs::remove_dir_all(cluster.members[0].data_dir())?;
    cluster.members[0].start()?;
    cluster.members[0].succeed(&["cluster", "init", "--force"])?;
    cluster.members.iter().try_for_each(|member| {
        wait::success(|| {
            refused(&member.command(&["status", "--check"])?, &["`cluster init` was run twice"])
        })
    })
}
