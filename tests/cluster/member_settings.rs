//! The settings of a member: from the environment, after a reload, and for its log.

use std::fs::File;
use std::os::unix::fs::MetadataExt;

use anyhow::{Result, ensure};
use tests::cluster::{Cluster, status};
use tests::member::MemberProcess;
use tests::wait;

fn wait_for_lines(member: &MemberProcess, text: &str, count: usize) -> Result<()> {
    wait::until(text, wait::TIMEOUT, || (member.log().matches(text).count() == count).then_some(()))
}

#[test]
fn the_environment_overrides_the_file_and_a_reload_reports_only_real_changes() -> Result<()> {
    let mut cluster = Cluster::unformed(1, false)?;
    let member = &mut cluster.members[0];
    member.set_environment("LEASEHOLD_MEMBER__NAME", "from-environment");
    member.start()?;
    member.succeed(&["cluster", "init"])?;
    assert_eq!(status(member)?["members"][0]["name"], "from-environment");

    member.reload()?;
    wait_for_lines(member, "\"reloaded\"", 1)?;
    ensure!(!member.log().contains("restart_required"), "{}", member.log());
    member.extend_config("[log]\nleases = true\n")?;
    member.reload()?;
    wait_for_lines(member, "member.toml has changed", 1)?;
    member.extend_config("[lgo]\n")?;
    member.reload()?;
    wait_for_lines(member, "the service will fail to restart", 1)?;
    wait_for_lines(member, "\"reloaded\"", 3)
}

/// Returns the line about the start of a member whose log is, or is not, the stream of journald.
fn start_line(format: &str, is_journald: bool) -> Result<String> {
    let mut cluster = Cluster::unformed(1, false)?;
    let member = &mut cluster.members[0];
    let log = File::create(member.config_path().with_file_name("log"))?.metadata()?;
    let stream = format!("{}:{}", log.dev(), log.ino() + u64::from(!is_journald));
    member.set_environment("JOURNAL_STREAM", &stream);
    member.set_environment("LEASEHOLD_LOG__FORMAT", format);
    member.start()?;
    wait::until("the line of the start", wait::TIMEOUT, || {
        member.log().lines().find(|line| line.contains("member_started")).map(str::to_owned)
    })
}

#[test]
fn log_lines_have_a_message_and_get_a_priority_only_for_journald() -> Result<()> {
    let message = "Member started";
    let line = start_line("text", true)?;
    ensure!(line.starts_with("<6> INFO event=\"member_started\""), "{line}");
    ensure!(line.ends_with(&format!(" message=\"{message}\"")), "{line}");
    let line = start_line("text", false)?;
    ensure!(line.starts_with("20") && line.contains(message), "{line}");
    let line = start_line("json", true)?;
    let object: serde_json::Value = serde_json::from_str(line.strip_prefix("<6>").unwrap_or(""))?;
    ensure!(object["message"] == message && object["timestamp"].is_string(), "{line}");
    Ok(())
}

#[test]
fn an_unknown_log_level_fails_the_check_but_the_member_starts_with_its_warnings() -> Result<()> {
    let mut cluster = Cluster::unformed(1, false)?;
    let member = &mut cluster.members[0];
    member.extend_config("[log]\nlevel = \"warning\"\n")?;
    let file = member.config_path().display().to_string();
    let checked = member.command(&["config", "check", "--member", &file])?;
    crate::formation::refused(&checked, &["member.toml:", "log.level", "`warning`"])?;

    member.start()?;
    wait_for_lines(member, "setting=\"log.level\"", 1)?;
    ensure!(!member.log().contains("member_started"), "the level is not warn: {}", member.log());
    member.stop()?;

    member.set_environment("LEASEHOLD_LOG", "notice");
    member.start()?;
    wait_for_lines(member, "setting=\"LEASEHOLD_LOG\"", 1)?;
    wait_for_lines(member, "member_started", 1)
}
