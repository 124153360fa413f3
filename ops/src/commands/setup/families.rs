//! Makes a joined or restored server serve the address families of its cluster.

use super::links::ClientLinks;
use super::{Arguments, Family, SERVICE, first_config, is_for_service, write_readable};
use crate::client::AdminClient;
use anyhow::{Context, Result, ensure};
use ops_api::redundancy::{REDUNDANCY_PATH, Redundancy};
use ops_config::MemberConfig;
use server_link::Interface;
use std::collections::BTreeMap;
use std::process::Command;

/// Rewrites the member.toml that this command has just written, if it lacks a family, and restarts
/// the service. Returns true if it has done so. Otherwise the caller warns of a missing family.
pub(super) fn adopt(
    arguments: &Arguments,
    api: &AdminClient,
    config: &MemberConfig,
    interfaces: &BTreeMap<String, Interface>,
) -> Result<bool> {
    let Redundancy { ipv4, ipv6, .. } = api.get(REDUNDANCY_PATH)?;
    let is_missing = ipv4 && config.dhcp.is_none() || ipv6 && config.dhcp6.is_none();
    if !is_missing || !is_for_service(arguments) {
        return Ok(false);
    }
    let present = ClientLinks::of_member(config, interfaces);
    // The cluster knows the server by its DHCPv4 identifier, so no family is taken away.
    let links = match ClientLinks::choose(interfaces, present.interface(), Some(Family::All)) {
        Ok(links) => links,
        Err(error) => {
            eprintln!("Warning: cannot enable both address families: {error}");
            return Ok(false);
        }
    };
    let (id, path) = (arguments.id.map(|id| id.get()), &arguments.config);
    let peer = config.peer.listen.ip();
    let text = first_config::member_toml(
        id,
        &config.name,
        &arguments.data,
        peer,
        &links,
        &arguments.admin,
    );
    write_readable(path, &text).with_context(|| format!("cannot write {}", path.display()))?;
    println!("{}: enabled DHCPv4 and DHCPv6 to match the cluster's subnets", path.display());
    let restarted = Command::new("systemctl").args(["restart", SERVICE]).status();
    ensure!(
        restarted.context("cannot run systemctl")?.success(),
        "the service failed to start with both DHCPv4 and DHCPv6 enabled; see `journalctl -u \
         leasehold`"
    );
    Ok(true)
}
