//! Gathers the names and addresses that a new cluster's CA must cover. This may wait for DNS.

use super::{host_names, member_addresses, name_constraints};
use ops_config::MemberConfig;
use replication_raft::PermittedNames;
use std::net::{IpAddr, Ipv4Addr};

/// Returns the name constraints of a CA that this member creates.
pub(super) fn constraints(config: &MemberConfig) -> PermittedNames {
    let reached_at = member_addresses::of_member(config);
    // All addresses count, because the admin port may be opened after the cluster was founded.
    let mut names = host_names::of_port(Ipv4Addr::UNSPECIFIED.into(), config.peer.ip());
    names.extend(config.peer.advertise.name().map(str::to_owned));
    names.extend(reached_at.iter().map(IpAddr::to_string));
    for listed in config.bootstrap.iter().flat_map(|bootstrap| &bootstrap.members) {
        names.extend(listed.address.name().map(str::to_owned));
        names.extend(member_addresses::resolve(&listed.address).map(|ip| ip.to_string()));
        names.extend(ops_config::ca_name(&listed.name).ok());
    }
    // Dual-stack members are also reached in the other address family, on the same link.
    let mut links = host_names::addresses_beside(&reached_at);
    links.extend(reached_at);
    name_constraints::of_founder(&names, &links, &config.admin.ca_names)
}
