//! The cluster chooses an id where the operator gives none, and a command that failed because of an
//! id can be repeated.

use std::fs::{self, File};
use std::process::{Command, Stdio};

use anyhow::{Result, ensure};
use tests::cluster::{Cluster, NETWORK, seen, status};
use tests::member::{MemberProcess, binary};
use tests::wait;

use crate::formation::refused;
use crate::rejoin::{done, rejoin};

/// Replaces the line with the id in member.toml.
fn write_id(member: &MemberProcess, line: &str) -> Result<()> {
    let text = fs::read_to_string(member.config_path())?;
    Ok(fs::write(member.config_path(), text.replace(&format!("id = {}\n", member.id), line))?)
}

/// Returns members of which only the first runs, as a cluster of its own.
fn founded(servers: u64) -> Result<Cluster> {
    let mut cluster = Cluster::unformed(servers, false)?;
    write_id(&cluster.members[0], "")?;
    cluster.members[0].start()?;
    cluster.members[0].succeed(&["cluster", "init"])?;
    cluster.apply(NETWORK)?;
    Ok(cluster)
}

#[test]
fn members_without_an_id_join_at_the_same_time() -> Result<()> {
    let mut cluster = founded(3)?;
    for member in &mut cluster.members[1..] {
        write_id(member, "")?;
        member.start()?;
    }
    let join = |place: usize| cluster.join(&cluster.members[place], &cluster.join_token()?);
    std::thread::scope(|scope| {
        let other = scope.spawn(|| join(2));
        join(1).and(other.join().expect("the thread does not panic"))
    })?;
    cluster.wait_ready()?;
    let id = |member| Ok(status(member)?["member"].as_u64());
    let mut ids: Vec<_> = cluster.members.iter().map(id).collect::<Result<_>>()?;
    ids.sort();
    assert_eq!(ids, [Some(1), Some(2), Some(3)]);
    Ok(())
}

#[test]
fn a_setup_with_a_used_id_is_repeated_with_another_or_with_none() -> Result<()> {
    let mut cluster = founded(3)?;
    let peer = cluster.members[0].addresses.peer.to_string();
    for (place, more, expected) in [(1, &["--id", "5"][..], 5), (2, &[], 6)] {
        let token = cluster.join_token()?;
        let member = &mut cluster.members[place];
        write_id(member, "id = 1\n")?;
        member.start()?;
        let config = member.config_path().display().to_string();
        let setup = |more: &[&str]| {
            let words = [&["setup", "--join", &peer, "--config", &config], more].concat();
            member.command_with_input(&words, &token)
        };
        refused(&setup(&["--id", "1"])?, &["ID 1 has already been used"])?;
        done(&setup(more)?, &[&format!("member {expected} has joined")])?;
        done(&setup(more)?, &["already"])?;
    }

    // Without systemd, `setup` writes member.toml and names the next step.
    let [config, data] = ["new.toml", "new"].map(|name| cluster.folder().join(name));
    let [config, data] = [config, data].map(|path| path.display().to_string());
    let setup = ["setup", "--witness", "--join", &peer, "--config", &config, "--data", &data];
    refused(&cluster.members[0].command(&setup)?, &["leasehold serve"])?;
    ensure!(!fs::read_to_string(&config)?.contains("\nid = "));
    cluster.members[0].succeed(&["config", "check", "--member", &config]).map(drop)
}

#[test]
fn setup_retries_while_the_cluster_is_unavailable() -> Result<()> {
    let mut cluster = founded(2)?;
    let [token, errors] = ["token", "errors"].map(|name| cluster.folder().join(name));
    fs::write(&token, cluster.join_token()?)?;
    let [first, second] = &mut cluster.members[..] else { unreachable!() };
    second.start()?;
    first.pause()?;
    let setup = Command::new(binary()?)
        .args(["setup", "--join", &first.addresses.peer.to_string(), "--config"])
        .arg(second.config_path())
        .stdin(File::open(token)?)
        .stdout(Stdio::piped())
        .stderr(File::create(&errors)?)
        .spawn()?;
    wait::success(|| {
        ensure!(fs::read_to_string(&errors)?.contains("Retrying"));
        Ok(())
    })?;
    first.resume()?;
    done(&setup.wait_with_output()?, &["m2 is serving"])?;
    Ok(())
}

#[test]
fn a_member_with_an_empty_disk_gets_a_new_id() -> Result<()> {
    let mut cluster = Cluster::start(2, true)?;
    cluster.members[1].stop()?;
    fs::remove_dir_all(cluster.members[1].data_dir())?;
    cluster.members[1].start()?;
    done(&rejoin(&cluster, &cluster.join_token()?, &[])?, &["member 4 has joined"])?;
    // The join has removed member 2. Scripts that still do so must not fail.
    cluster.members[0].succeed(&["cluster", "remove", "2", "--yes"])?;
    cluster.wait_ready()?;
    assert_eq!(seen(&cluster.members[0], 4)?["name"], "m2");
    Ok(())
}

#[test]
fn a_restore_chooses_an_id_or_takes_one_that_member_toml_lacks() -> Result<()> {
    let mut cluster = founded(3)?;
    let file = cluster.folder().join("backup").display().to_string();
    cluster.members[0].succeed(&["cluster", "backup", &file, "--no-password"])?;
    cluster.members[0].kill()?;
    for (place, line, more, expected) in [(1, "", &[][..], 101), (2, "id = 1\n", &["--id", "9"], 9)]
    {
        let member = &mut cluster.members[place];
        write_id(member, line)?;
        let config = member.config_path().display().to_string();
        let restore = ["cluster", "restore", &file, "--config", &config, "--yes"];
        let used = member.command(&[&restore[..], &["--id", "1"]].concat())?;
        refused(&used, &["nothing was restored", "ID 1 has already"])?;
        member.succeed(&[&restore[..], more].concat())?;
        member.start()?;
        assert_eq!(status(member)?["member"], expected);
        member.kill()?;
    }
    Ok(())
}
