//! The JSON shapes of `/v1/cluster/redundancy` and `/v1/cluster/relays`.

use crate::open_enum::open_enum;
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use utoipa::ToSchema;

/// Whether each member can be stopped.
pub const REDUNDANCY_PATH: &str = "/v1/cluster/redundancy";
/// The relay agents, and the servers that they reach.
pub const RELAYS_PATH: &str = "/v1/cluster/relays";

/// Whether clients would still be served if any one member stopped.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Redundancy {
    /// True if each member can be stopped.
    pub redundant: bool,
    /// A one-sentence summary.
    pub headline: String,
    /// True if the configuration has IPv4 subnets.
    pub ipv4: bool,
    /// True if the configuration has IPv6 subnets.
    pub ipv6: bool,
    /// The result for each member.
    pub members: Vec<StopCheck>,
}

/// What stopping one member would break.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StopCheck {
    /// The member id.
    pub member: u64,
    /// The name.
    pub name: String,
    /// True if there are no obstacles.
    pub can_stop: bool,
    /// The reasons not to stop the member.
    pub obstacles: Vec<Obstacle>,
    /// Consequences that do not keep clients from being served.
    pub notes: Vec<String>,
}

/// A reason not to stop a member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Obstacle {
    /// The kind of obstacle.
    pub kind: ObstacleKind,
    /// The reason in one line.
    pub title: String,
    /// What to do.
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
    }
}

/// The relay agents and direct links from which client requests arrived within the last week.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RelayAgents {
    /// The relay agents and links, ordered by VPN and address.
    pub items: Vec<RelayAgent>,
    /// Always null.
    pub next: Option<String>,
}

/// A relay agent or a direct link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RelayAgent {
    /// The giaddr or link-address. Without one, the subnet address of the link.
    #[schema(value_type = String)]
    pub address: IpAddr,
    /// The VPN of the clients; null for the global address space.
    pub vpn: Option<String>,
    /// True for a link to which servers are attached.
    pub direct: bool,
    /// Whether failover is available to the clients of this relay agent or link.
    pub coverage: RelayCoverage,
    /// The names of the servers that the relay agent or link reaches.
    pub reaches: Vec<String>,
    /// The servers that were running, but did not receive the most recent client requests.
    pub misses: Vec<String>,
    /// The servers that receive the requests, but whose offers no client accepts.
    pub replies_lost: Vec<String>,
    /// The time of the last client request, as a Unix timestamp.
    pub last_client: u64,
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
