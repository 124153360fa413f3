//! The coverage of one relay agent or direct link.

use crate::cidr::Cidr;
use crate::report::Abilities;
use ops_api::cluster::{Cluster, MemberRole};
use ops_api::redundancy::RelayCoverage;
use replication_ledger::{Globals, MemberId};
use server_rules::coverage::{ClientPath, PathState, Reach, wall_time};
use std::collections::BTreeMap;
use std::fmt;

/// A relay agent or a direct link, with the servers that it reaches.
#[derive(Clone, Debug)]
pub struct Relay {
    /// Its address.
    pub path: ClientPath,
    /// The name of its VPN.
    pub vpn: Option<String>,
    /// It is listed in `cluster.single_server_relays`.
    pub is_exempt: bool,
    /// It has had enough clients for a conclusion.
    pub is_known: bool,
    /// The servers of its address family by id. `None` for one that does not track paths.
    pub servers: BTreeMap<u64, Option<Reach>>,
    /// The time of its last client, in seconds since 1970.
    pub last_client: u64,
    /// The same for each server that has received a client, with the server's ID.
    pub last_seen: Vec<(u64, u64)>,
    /// The subnet of its last client.
    pub subnet: Cidr,
}

impl Relay {
    /// Returns `None` if its subnet is not configured any more. Unless `all`, it does the same for
    /// one that reaches each server.
    pub fn of(
        path: &ClientPath,
        seen: &PathState,
        cluster: &Cluster,
        abilities: &BTreeMap<u64, Abilities>,
        globals: &Globals,
        all: bool,
    ) -> Option<Relay> {
        let servers = cluster.members.iter().filter(|member| member.role == MemberRole::Server);
        let servers = servers.filter_map(|server| match abilities.get(&server.id) {
            Some(it) if !it.serves(path.address.is_ipv6()) => None,
            Some(it) if !it.tracks_paths => Some((server.id, None)),
            _ => Some((server.id, Some(seen.reach(MemberId(server.id))))),
        });
        if !all && servers.clone().all(|(_, reach)| reach == Some(Reach::Receives)) {
            return None;
        }
        let (settings, vpn) = (&globals.settings, path.vpn);
        let wall = |at| wall_time(at, globals).seconds();
        Some(Relay {
            path: *path,
            subnet: Cidr::of_subnet(settings, vpn, seen.subnet()?)?,
            vpn: ops_config::vpn_of_number(globals, vpn),
            is_exempt: settings.is_single_server_path(path.address),
            is_known: seen.is_known(),
            servers: servers.collect(),
            last_client: wall(seen.last()),
            last_seen: seen.last_by_server().map(|(id, at)| (id.0, wall(at))).collect(),
        })
    }

    /// True if it should reach all servers, and is not known to.
    pub(crate) fn has_gap(&self) -> bool {
        self.is_known && !self.is_exempt
    }

    /// True unless there is evidence against it, or the server has not received any client yet.
    pub(crate) fn may_reach(&self, server: u64) -> bool {
        matches!(self.servers.get(&server), Some(None | Some(Reach::Receives)))
    }

    /// True if the server has not received any client yet, but is not known to have missed one.
    pub(crate) fn is_unconfirmed_at(&self, server: u64) -> bool {
        self.servers.get(&server) == Some(&Some(Reach::NotHeard))
    }

    /// The names of the servers with this reach.
    pub fn names(&self, reach: Reach, cluster: &Cluster) -> Vec<String> {
        let members = cluster.members.iter();
        let found = members.filter(|member| self.servers.get(&member.id) == Some(&Some(reach)));
        found.map(|member| member.name.clone()).collect()
    }

    /// Whether its clients have a failover.
    pub fn coverage(&self) -> RelayCoverage {
        let count = |reach| self.servers.values().filter(|it| **it == reach).count();
        let reached = count(Some(Reach::Receives));
        if self.is_exempt {
            RelayCoverage::Exempt
        } else if reached >= 2 {
            RelayCoverage::Covered
        } else if !self.is_known || count(None) > 0 {
            RelayCoverage::Unknown
        } else if reached + count(Some(Reach::NotHeard)) >= 2 {
            RelayCoverage::Unconfirmed
        } else {
            RelayCoverage::NotCovered
        }
    }

    /// What to do if it does not reach all servers.
    pub(crate) fn advice(&self, cluster: &Cluster) -> String {
        let lost = self.names(Reach::RepliesLost, cluster).join(" and ");
        let step = match (lost.is_empty(), self.path.is_direct) {
            (false, _) => {
                format!("Check that routes and firewalls allow replies from {lost} to get through")
            }
            (true, true) => "Check that all servers are attached to the link, and list its \
                             interface in their `interfaces` setting"
                .into(),
            (true, false) => "Configure the relay agent to forward to all servers".into(),
        };
        format!(
            "{step}. The next client request then updates the coverage. If using a single server \
             is intentional, add {} to `cluster.single_server_relays`.",
            self.path.address
        )
    }

    /// What to do if a server has not heard it yet.
    pub(crate) fn advice_if_unconfirmed(&self) -> String {
        let step = match self.path.is_direct {
            true => "Check that all servers list the link's interface in `interfaces`",
            false => "Check that the relay agent forwards to all servers",
        };
        format!(
            "{step}, and wait for another client request. `leasehold cluster relays` lists the \
             relay agents and links."
        )
    }
}

impl fmt::Display for Relay {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let kind = if self.path.is_direct { "Link" } else { "Relay agent" };
        write!(f, "{kind} {}", self.path.address)?;
        self.vpn.iter().try_for_each(|vpn| write!(f, " in VPN {vpn}"))
    }
}

/// Names the first of some relay agents, and counts the others.
pub(crate) fn first_of(relays: &[&Relay]) -> Option<String> {
    Some(match relays {
        [] => return None,
        [only] => only.to_string(),
        [first, others @ ..] => format!("{first} (and {} more)", others.len()),
    })
}
