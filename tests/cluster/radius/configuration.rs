//! No change of the configuration turns RADIUS off silently.

use super::{mac, network, put, shows};
use anyhow::{Result, ensure};
use serde_json::json;
use tests::client::Client;
use tests::cluster::Cluster;
use tests::radius::RadiusServer;

#[test]
fn edits_keep_radius_unless_they_turn_it_off_with_a_warning() -> Result<()> {
    let radius = RadiusServer::start()?;
    radius.accept(&mac(1), &[]);
    let cluster = Cluster::start6(1, false, &network(&[&radius], "password = 'of the users'"))?;
    let member = &cluster.members[0];
    let file = cluster.folder().join("shown.toml").display().to_string();
    let subnets = [("subnets", "10.16.0.0/16"), ("subnets6", "2001:db8:1::/64")];
    for (resource, prefix) in subnets {
        member.succeed(&["subnet", "set", prefix, "--label", "tool"])?;
        let entry = json!({ "prefix": prefix, "labels": ["tool"], "note": "replaced" });
        put(member, &format!("/v1/{resource}/{}", prefix.replace('/', "%2F")), &entry)?;
        put(member, &format!("/v1/labels/tool/{resource}"), &json!([{ "prefix": prefix }]))?;
        ensure!(member.succeed(&["subnet", "show", prefix])?.contains("\"radius\": true"));
    }
    member.succeed(&["config", "rollback", "1", "--yes"])?;
    // The secrets are masked in this file, and keep their values.
    std::fs::write(&file, member.succeed(&["config", "show"])? + "[lease]\ndefault = '3h'\n")?;
    member.succeed(&["config", "apply", &file])?;
    ensure!(member.succeed(&["config", "show", "--secrets"])?.contains("of the users"));
    Client::new(1).obtain(&cluster.relay(1, 0)?)?;
    ensure!(member.succeed(&["host", "list"])?.contains("radius-"));

    for (_, prefix) in subnets {
        let warning = format!("turns RADIUS authorization off in {prefix},");
        shows(member, &["subnet", "set", prefix, "--radius", "false"], &[&warning])?;
        member.succeed(&["subnet", "set", prefix, "--radius"])?;
    }
    std::fs::write(&file, network(&[&radius], "access = false"))?;
    let warning = "turns RADIUS authorization off in 10.16.0.0/16 and 1 more";
    shows(member, &["config", "apply", "--check", &file], &[warning])?;
    shows(member, &["config", "apply", &file, "--replaces", "any"], &[warning]).map(drop)
}
