//! A byte order mark, which some Windows editors write, is not part of a secret.

use std::fs;

use anyhow::{Result, ensure};
use tests::bootstrap::{SECRET, formed, listed};
use tests::cluster::Cluster;
use tests::member::MemberProcess;

/// What `cluster witness-secret m3` of release 0.3.0 printed for [`SECRET`] with a byte order mark.
const RELEASED_WITNESS_SECRET: &str =
    "witness:891f0942d29138d4f374c14106b734dd9242c6aac28206e137ef6e79fd82c9de";

fn marked(text: &str) -> String {
    format!("\u{feff}{}\r\n", text.trim())
}

#[test]
fn members_recognize_each_other_with_and_without_a_mark() -> Result<()> {
    let mut cluster = listed(Cluster::unformed(2, true)?)?;
    let secrets = [marked(SECRET), SECRET.to_owned(), marked(RELEASED_WITNESS_SECRET)];
    for (member, secret) in cluster.members.iter().zip(secrets) {
        fs::write(member.config_path().with_file_name("secret"), secret)?;
    }
    cluster.members.iter_mut().try_for_each(MemberProcess::start)?;
    formed(&cluster).map(drop)
}

#[test]
fn tokens_and_backup_passwords_ignore_a_mark() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let member = &cluster.members[0];
    let write = |name: &str, text: &str| -> Result<String> {
        let path = cluster.folder().join(name);
        fs::write(&path, text)?;
        Ok(path.display().to_string())
    };
    let token = member.succeed(&["token", "new", "reader", "--role", "read"])?;
    member.succeed(&["lease", "list", "--token-file", &write("token", &marked(&token))?])?;
    let output =
        member.command_with_input(&["lease", "list", "--token-file", "-"], &marked(&token))?;
    ensure!(output.status.success(), "{output:?}");

    let backup = cluster.folder().join("backup").display().to_string();
    let password = write("password", &marked("only-for-this-test"))?;
    member.succeed(&["cluster", "backup", &backup, "--password-file", &password])?;
    let password = write("password", "only-for-this-test")?;
    member
        .succeed(&["cluster", "restore", &backup, "--check", "--password-file", &password])
        .map(drop)
}
