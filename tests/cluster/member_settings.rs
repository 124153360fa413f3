//! The settings of a member: from the environment, and after a reload.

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
    wait_for_lines(member, "the next start will fail", 1)?;
    wait_for_lines(member, "\"reloaded\"", 3)
}
