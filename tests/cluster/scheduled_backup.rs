//! Backups without an operator: into a folder with retention, and to standard output.

use std::fs;
use std::process::{Command, Stdio};

use anyhow::{Result, ensure};
use tests::cluster::Cluster;
use tests::member::{MemberProcess, binary};
use tests::wait;

use crate::formation::refused;

fn last_success(member: &MemberProcess, kind: &str) -> Result<f64> {
    let (name, label) =
        ("leasehold_backup_last_success_timestamp_seconds", format!("kind=\"{kind}\""));
    wait::until("the backup metric", wait::TIMEOUT, || member.metric(name, &[&label]).ok()?)
}

#[test]
fn old_backups_are_deleted_only_after_a_new_one_is_verified() -> Result<()> {
    let mut cluster = Cluster::start(1, false)?;
    let folder = cluster.folder().join("backups");
    let into = folder.display().to_string();
    let backup = ["cluster", "backup", "--into", &into, "--keep", "1"];
    let files = || -> Result<Vec<_>> {
        fs::read_dir(&folder)?.map(|entry| Ok(entry?.path().display().to_string())).collect()
    };
    let member = &mut cluster.members[0];
    assert_eq!(last_success(member, "scheduled")?, 0.0);
    member.succeed(&[&backup[..], &["--no-password"]].concat())?;
    let first = files()?.remove(0);
    let old = format!("{}-20200101T000000Z.backup", first.rsplit_once('-').unwrap().0);
    fs::rename(&first, &old)?;
    let at = last_success(member, "scheduled")?;
    ensure!(at > 0.0 && last_success(member, "manual")? == 0.0);

    let failing = [&backup[..], &["--password-file", "/nonexistent"]].concat();
    refused(&member.command(&failing)?, &["--password-file"])?;
    assert_eq!(files()?, std::slice::from_ref(&old));
    member.stop()?;
    member.start()?;
    assert_eq!(last_success(member, "scheduled")?, at);

    let said = member.succeed(&[&backup[..], &["--no-password"]].concat())?;
    ensure!(said.contains(&format!("{old}: deleted")), "{said}");
    let [new] = &files()?[..] else { anyhow::bail!("one backup must be left: {said}") };
    member.succeed(&["cluster", "restore", new, "--check"])?;
    Ok(())
}

#[test]
fn a_backup_goes_to_standard_output_and_a_closed_pipe_is_a_failure() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let (member, backup) = (&cluster.members[0], ["cluster", "backup", "-", "--no-password"]);
    let (reader, writer) = std::io::pipe()?;
    drop(reader);
    let mut command = Command::new(binary()?);
    command.args(backup).arg("--data").arg(member.data_dir()).stdout(Stdio::from(writer));
    refused(&command.output()?, &["cannot write the backup to standard output"])?;
    assert_eq!(last_success(member, "manual")?, 0.0);

    let written = member.command(&backup)?;
    ensure!(written.status.success(), "{}", String::from_utf8_lossy(&written.stderr));
    let file = cluster.folder().join("piped").display().to_string();
    fs::write(&file, written.stdout)?;
    member.succeed(&["cluster", "restore", &file, "--check"])?;
    ensure!(last_success(member, "manual")? > 0.0);
    Ok(())
}
