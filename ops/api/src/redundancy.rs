//! The JSON shapes of `/v1/cluster/redundancy` and `/v1/cluster/relays`.

use crate::open_enum::open_enum;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;
use utoipa::ToSchema;

/// Whether each member can be stopped.
pub const REDUNDANCY_PATH: &str = "/v1/cluster/redundancy";
/// The relay agents, and the servers that they reach.
pub const RELAYS_PATH: &str = "/v1/cluster/relays";

/// A report on whether the DHCP service would continue if any one member stopped.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Redundancy {
    /// True if any one member can be stopped without interrupting service.
    pub redundant: bool,
    /// A one-sentence summary of the cluster's redundancy.
    pub headline: String,
    /// True if the configuration has IPv4 subnets.
    pub ipv4: bool,
    /// True if the configuration has IPv6 subnets.
    pub ipv6: bool,
    /// For each member, the impact that stopping it would have.
    pub members: Vec<StopCheck>,
}

/// The impact that stopping a given member would have.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StopCheck {
    /// The member ID.
    pub member: u64,
    /// The member's name.
    pub name: String,
    /// True if the member can be stopped safely.
    pub can_stop: bool,
    /// The reasons why it is unsafe to stop the member.
    pub obstacles: Vec<Obstacle>,
    /// Side effects of stopping the member that would not interrupt DHCP service.
    pub notes: Vec<String>,
}

impl StopCheck {
    /// Returns the reason to refuse a drain without `--force`, if there is one.
    pub fn drain_refusal(&self) -> Option<String> {
        self.obstacles.iter().find_map(|Obstacle { kind, title, advice, .. }| {
            let certainty = match kind {
                ObstacleKind::Family | ObstacleKind::Relay | ObstacleKind::CannotServe => "would",
                ObstacleKind::AtRisk | ObstacleKind::UnknownState => "might",
                _ => return None,
            };
            Some(format!(
                "clients {certainty} lose service if {} were drained. {title}. {advice} To drain \
                 the server anyway, add --force",
                self.name
            ))
        })
    }
}

/// A reason why it is unsafe to stop a member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Obstacle {
    /// The type of problem that makes it unsafe to stop the member.
    pub kind: ObstacleKind,
    /// A one-line explanation of why the member should not be stopped.
    pub title: String,
    /// The recommended action.
    pub advice: String,
}

open_enum! {
    /// A kind of obstacle.
    ObstacleKind {
        /// The member does not report, so its state is unknown.
        NoReport = "no_report",
        /// No other server can take over.
        NoOtherServer = "no_other_server",
        /// No other server serves an address family.
        Family = "family",
        /// A relay agent or a link is known not to reach any other server.
        Relay = "relay",
        /// No other server has received a client of a relay agent or a link yet.
        UnconfirmedRelay = "unconfirmed_relay",
        /// The others would lose their quorum, and could not continue without one.
        Quorum = "quorum",
        /// The other servers have no free addresses in a pool yet.
        Addresses = "addresses",
        /// It has leases that no other member has.
        UnmergedLeases = "unmerged_leases",
        /// The other servers cannot receive or answer some clients that this one serves.
        CannotServe = "cannot_serve",
        /// The other servers may soon stop serving, and this one is in better shape.
        AtRisk = "at_risk",
        /// The other servers have not reported whether they can serve clients.
        UnknownState = "unknown_state",
    }
}

/// The relay agents and directly attached links from which client requests have arrived in the last
/// seven days.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RelayAgents {
    /// The relay agents and directly attached links, by default sorted by VPN and address.
    pub items: Vec<RelayAgent>,
    /// The cursor to pass as the `after` parameter to fetch the next page; null on the last page.
    pub next: Option<String>,
    /// The total number of matching entries across all pages.
    #[serde(default)]
    #[schema(required)]
    pub total: u64,
    /// The number of entries by coverage, regardless of the `text` parameter.
    #[serde(default)]
    #[schema(required)]
    pub counts: RelayCounts,
}

/// The number of relay agents and directly attached links by coverage.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RelayCounts {
    /// The number that reach at least two servers.
    pub covered: u64,
    /// The number that are known to reach fewer than two servers.
    pub not_covered: u64,
    /// The number from which a new or readdressed server has not received a request yet.
    pub unconfirmed: u64,
    /// The number for which there is not enough data.
    pub unknown: u64,
    /// The number that are listed in `cluster.single_server_relays`.
    pub exempt: u64,
}

/// A subnet that is served through a relay agent or link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RelaySubnet {
    /// The subnet prefix, in CIDR notation.
    pub prefix: String,
    /// The subnet's name; null if no name is set.
    pub name: Option<String>,
}

/// A relay agent or a directly attached link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RelayAgent {
    /// The relay agent's giaddr (DHCPv4) or link-address (DHCPv6). If the requests contain neither
    /// field, the value is the network address of the clients' subnet.
    #[schema(value_type = String)]
    pub address: IpAddr,
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// True if the entry describes a directly attached link rather than a relay agent.
    pub direct: bool,
    /// Whether requests from this relay agent or link reach at least two servers, as required for
    /// failover.
    pub coverage: RelayCoverage,
    /// The names of the servers that receive requests from this relay agent or link.
    pub reaches: Vec<String>,
    /// The servers that did not receive the most recent requests from this relay agent or link,
    /// even though they were running at the time.
    pub misses: Vec<String>,
    /// The servers whose replies do not appear to reach clients. These servers receive requests
    /// from this relay agent or link, but no client accepts their offers.
    pub replies_lost: Vec<String>,
    /// The time of the last client request, as a Unix timestamp.
    pub last_client: u64,
    /// The time of the last client request at each server that has received one, as a Unix
    /// timestamp, keyed by server name.
    #[serde(default)]
    #[schema(required)]
    pub last_seen: BTreeMap<String, u64>,
    /// The subnet of the most recent client, and the other subnets in its shared network.
    #[serde(default)]
    #[schema(required)]
    pub subnets: Vec<RelaySubnet>,
    /// The number of active leases in those subnets, including delegated prefixes and leases that
    /// were obtained through other relay agents.
    #[serde(default)]
    #[schema(required)]
    pub clients: u64,
}

open_enum! {
    /// Whether the clients of a relay agent have a failover.
    RelayCoverage {
        /// It reaches at least two servers.
        Covered = "covered",
        /// It is known to reach fewer.
        NotCovered = "not_covered",
        /// A server that is new or has new addresses has not received any of its clients yet.
        Unconfirmed = "unconfirmed",
        /// It has had too few clients, or a server runs an earlier release.
        Unknown = "unknown",
        /// It is listed in `cluster.single_server_relays`.
        Exempt = "exempt",
    }
}
