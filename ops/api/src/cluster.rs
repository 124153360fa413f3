//! The JSON shapes of `/v1/cluster`.

use crate::certificates::Certificate;
use crate::open_enum::open_enum;
use crate::waits::Wait;
use replication_ledger::Role;
use replication_member::Mode;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The state of the cluster.
pub const CLUSTER_PATH: &str = "/v1/cluster";
/// Sets the address of another member.
pub const ADDRESS_PATH: &str = "/v1/cluster/address";
/// Makes a cluster.
pub const INIT_PATH: &str = "/v1/cluster/init";
/// Joins a cluster.
pub const JOIN_PATH: &str = "/v1/cluster/join";
/// Transfers the leadership.
pub const TRANSFER_PATH: &str = "/v1/cluster/transfer";
/// Drains a server.
pub const DRAIN_PATH: &str = "/v1/cluster/drain";
/// Ends a drain.
pub const UNDRAIN_PATH: &str = "/v1/cluster/undrain";
/// The backup file.
pub const BACKUP_PATH: &str = "/v1/cluster/backup";
/// Takes the report that a backup was verified and stored.
pub const BACKUP_REPORT_PATH: &str = "/v1/cluster/backup/report";
/// Removes a member.
pub const REMOVE_PATH: &str = "/v1/cluster/remove";
/// Turns legacy output on or off.
pub const LEGACY_OUTPUT_PATH: &str = "/v1/cluster/legacy-output";
/// Makes a [`JoinToken`].
pub const JOIN_TOKEN_PATH: &str = "/v1/cluster/token";

/// The state of the cluster, as one member sees it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Cluster {
    /// The cluster's name; null before `cluster init` or `cluster join`.
    pub cluster: Option<String>,
    /// The member that served this request.
    pub member: u64,
    /// The member's mode: quorum, isolated, silent or sole.
    pub mode: MemberMode,
    /// Why the member is not serving (mode `silent`); null otherwise.
    pub reason: Option<String>,
    /// How many more seconds the member may serve clients without a quorum; null if it is not
    /// isolated, or if there is no limit.
    pub isolated_seconds_left: Option<u64>,
    /// True while the member rebuilds damaged files from the other members.
    #[serde(default)]
    pub rebuilding: bool,
    /// The member lost leases because of a damaged file. Their addresses are held until this Unix
    /// timestamp; null if none are held.
    #[serde(default)]
    pub keeps_back_until: Option<u64>,
    /// The leader; null if there is none.
    pub leader: Option<u64>,
    /// The leader's term.
    pub term: u64,
    /// The newest entry of the log.
    pub last_log_index: u64,
    /// The newest committed entry.
    pub committed_index: u64,
    /// The newest applied entry.
    pub applied_index: u64,
    /// The newest log entry that is durable on this member and matches the leader's log.
    pub settled_index: u64,
    /// The revision of the active configuration.
    pub config_revision: u64,
    /// The data format version that members write. It is raised when all of them can read a higher
    /// one.
    pub version: u8,
    /// True if leases, subnets and the configuration are returned in the legacy format of the
    /// pre-release version (data format 5). Calls with `Prefer: return=minimal` always get the
    /// format described here.
    #[serde(default)]
    pub legacy_output: bool,
    /// Addresses available to new clients, across all pools.
    pub free_addresses: u64,
    /// The number of addresses that were assigned to two clients since the cluster was created.
    /// `GET /v1/conflicts` lists the newest.
    pub conflicts: u64,
    /// Every member.
    pub members: Vec<Member>,
    /// Removed servers whose addresses are not free yet.
    pub removed: Vec<Removed>,
    /// The hold-downs that affect many addresses, including those of the responding member.
    #[serde(default)]
    pub waits: Vec<Wait>,
    /// If a server were removed now, its addresses would become free after this time.
    pub removal_wait_seconds: u64,
    /// An id that has never been used, for a new member.
    pub next_id: u64,
    /// True if the member has no cluster, and its member.toml has no id. It joins by `POST
    /// /v1/cluster/rejoin`.
    #[serde(default)]
    pub needs_id: bool,
    /// The keys of all members, and the certificates of the responding member.
    pub certificates: Vec<Certificate>,
}

/// A removed server whose addresses are not free yet, because clients may still use its leases.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Removed {
    /// The member id, which is never reused.
    pub id: u64,
    /// The name.
    pub name: String,
    /// When the server was removed, as a Unix timestamp.
    pub removed: u64,
    /// When the server's addresses become free, as a Unix timestamp.
    pub waits_until: u64,
}

/// One member.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Member {
    /// The member id.
    pub id: u64,
    /// The name.
    pub name: String,
    /// The role: server or witness.
    pub role: MemberRole,
    /// The peer address, to which other members connect.
    pub address: String,
    /// The DHCP server identifier; null for a witness.
    #[schema(value_type = Option<String>, format = Ipv4)]
    pub server_id: Option<std::net::Ipv4Addr>,
    /// True if the member is the leader.
    pub leader: bool,
    /// True if the member is a voter.
    pub voter: bool,
    /// True if the member is reachable from the responding member.
    pub contact: bool,
    /// True if the responding member can connect to this member.
    pub hears: bool,
    /// True if the member can connect to the responding member.
    pub heard: bool,
    /// Seconds since the member's last message; null for the responding member, and if none has
    /// arrived since startup.
    pub heard_seconds_ago: Option<u64>,
    /// The ids of reachable members that cannot connect to its address. If one of them is a voter,
    /// this member cannot become one.
    pub unreached_from: Vec<u64>,
    /// The newest log entry that is durable on the member and matches the leader's log.
    pub settled_index: u64,
    /// The member's replication lag in log entries; null if the responding member is not the
    /// leader.
    pub lag_entries: Option<u64>,
    /// The clock skew between this member and the responding member, in seconds.
    pub clock_skew_seconds: Option<f64>,
    /// The round-trip time to the member, in seconds.
    pub round_trip_seconds: Option<f64>,
    /// The transfer rate of the member's last large message to the responding member; null unless a
    /// slow transfer was detected within the last hour.
    pub slow_link_bits_per_second: Option<u64>,
    /// The number of free addresses that the server can assign.
    pub free_addresses: u64,
    /// The member's mode: quorum, isolated, silent or sole; null if it is unreachable.
    pub mode: Option<MemberMode>,
    /// Why the member is not serving (mode `silent`); null otherwise.
    pub reason: Option<String>,
    /// The number of load-balancing buckets assigned to the server, out of 256.
    pub buckets: u64,
    /// The newest data format that the member can read; null if it is unreachable.
    pub reads_version: Option<u8>,
    /// The member's software release, such as 0.2.0; null if it is unreachable.
    pub release: Option<String>,
    /// The progress of the member's drain; null if it is not drained.
    pub drain: Option<Drain>,
    /// True if the drain ends when the member has restarted; absent otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub drained_until_restart: bool,
    /// The server that must restart before this member's drain resumes; absent unless the drain is
    /// suspended.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drain_suspended_by: Option<u64>,
}

open_enum! {
    /// The mode in which a member serves clients.
    MemberMode {
        /// It commits each lease on a majority.
        Quorum = "quorum",
        /// It serves without a quorum, within limits.
        Isolated = "isolated",
        /// It answers no DHCP clients.
        Silent = "silent",
        /// It is the only voter after a partner-down.
        Sole = "sole",
    }
}

impl From<Mode> for MemberMode {
    fn from(mode: Mode) -> MemberMode {
        match mode {
            Mode::Quorum => MemberMode::Quorum,
            Mode::Isolated => MemberMode::Isolated,
            Mode::Silent(_) => MemberMode::Silent,
            Mode::Sole => MemberMode::Sole,
        }
    }
}

open_enum! {
    /// The role of a member.
    MemberRole {
        /// It serves clients and votes.
        Server = "server",
        /// It only votes and stores.
        Witness = "witness",
    }
}

impl From<Role> for MemberRole {
    fn from(role: Role) -> MemberRole {
        match role {
            Role::Server => MemberRole::Server,
            Role::Witness => MemberRole::Witness,
        }
    }
}

/// The progress of a drain.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Drain {
    /// True if the member can be stopped without affecting clients.
    pub done: bool,
    /// True if the member is still the leader.
    pub leads: bool,
    /// The number of load-balancing buckets still assigned to the member.
    pub buckets: u64,
    /// Number of free addresses that the member still owns.
    pub owned_addresses: u64,
    /// The number of addresses that the member has released and that have no new owner yet.
    pub moving_addresses: u64,
    /// The number of other servers that have not confirmed the transfer.
    pub unsettled_members: u64,
    /// True if the other reachable members have no quorum without this member's vote.
    pub vote_needed: bool,
}

/// Body of `POST /v1/cluster/join`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Join {
    /// The peer address of a member.
    pub peer: String,
    /// A token from `cluster token`.
    pub token: String,
}

/// Response of `POST /v1/cluster/join`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Joined {
    /// The cluster as the member sees it now.
    pub cluster: Cluster,
    /// Set if a newer epoch has replaced the member. In that case it has not joined, but has
    /// transferred its leases.
    pub handed_over: Option<HandedOver>,
}

/// The result of transferring the leases of a replaced member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HandedOver {
    /// The number of records that the newer epoch has accepted.
    pub records: u64,
    /// The number of records whose address the newer epoch has assigned to another client.
    pub conflicts: u64,
}

/// Body of `POST /v1/cluster/drain`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DrainRequest {
    /// The id of the server; null for the responding member.
    pub member: Option<u64>,
    /// Ends the drain when the server has restarted and caught up.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub until_restart: bool,
    /// Drains the server even if a relay agent or an address family has no other server.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub force: bool,
}

/// Body of `POST /v1/cluster/transfer`, `undrain` (member may be null there) and `remove`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct TargetMember {
    /// The id of the member.
    pub member: Option<u64>,
}

/// Body of `POST /v1/cluster/address`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAddress {
    /// The id of the member.
    pub member: u64,
    /// The member's peer address, as host and port.
    pub address: String,
}

/// Body of `POST /v1/cluster/legacy-output`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LegacyOutput {
    /// The new value of `legacy_output` of the cluster.
    pub enabled: bool,
}

/// Response of `POST /v1/cluster/token`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JoinToken {
    /// The one-time token.
    pub token: String,
}

/// Response of `POST /v1/cluster/transfer`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Transferred {
    /// The id of the new leader.
    pub leader: u64,
}

/// Body of `POST /v1/cluster/backup/report`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BackupReport {
    /// Whether further backups are expected.
    pub kind: BackupKind,
}

/// The reason for a backup.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum BackupKind {
    /// A single backup.
    Manual,
    /// A scheduled backup. An alert fires if scheduled backups stop.
    Scheduled,
}
