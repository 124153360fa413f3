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
    /// The member that answers.
    pub member: u64,
    /// quorum, isolated, silent or sole.
    pub mode: MemberMode,
    /// The reason why it is silent; null if it is not.
    pub reason: Option<String>,
    /// The seconds for which it may still serve clients without a quorum; null if it is not
    /// isolated, or if there is no limit.
    pub isolated_seconds_left: Option<u64>,
    /// True while the member rebuilds damaged files from the other members.
    #[serde(default)]
    pub rebuilding: bool,
    /// The member has lost leases with a damaged file. Their addresses are kept back until this
    /// time, in seconds since 1970; null if none are.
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
    /// The newest log entry that is durable on this member and the same at the leader.
    pub settled_index: u64,
    /// The revision of the configuration in force.
    pub config_revision: u64,
    /// The version of the format in which members write. It rises when all of them can read a
    /// higher one.
    pub version: u8,
    /// True if leases, subnets and the configuration are shown as programs for commit 9961a72
    /// expect. Calls with `Prefer: return=minimal` are always answered as described here.
    #[serde(default)]
    pub legacy_output: bool,
    /// Addresses that new clients can get, over all pools.
    pub free_addresses: u64,
    /// The number of addresses that were promised to two clients since the cluster exists. `GET
    /// /v1/conflicts` lists the newest.
    pub conflicts: u64,
    /// Every member.
    pub members: Vec<Member>,
    /// Removed servers whose addresses are not free yet.
    pub removed: Vec<Removed>,
    /// The waits that concern many addresses, with those of the member that answers.
    #[serde(default)]
    pub waits: Vec<Wait>,
    /// If a server were removed now, its addresses would become free after this time.
    pub removal_wait_seconds: u64,
    /// An id for a new member, which no member has or had.
    pub next_id: u64,
    /// True if the member has no cluster, and its member.toml has no id. It joins by `POST
    /// /v1/cluster/rejoin`.
    #[serde(default)]
    pub needs_id: bool,
    /// The keys of all members, and the certificates of the member that answers.
    pub certificates: Vec<Certificate>,
}

/// A removed server whose addresses are not free yet, because clients may still use its leases.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Removed {
    /// Its id, which no other member ever gets.
    pub id: u64,
    /// Its name.
    pub name: String,
    /// When it was removed, in seconds since 1970.
    pub removed: u64,
    /// When its addresses become free, in seconds since 1970.
    pub waits_until: u64,
}

/// One member.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Member {
    /// Its id.
    pub id: u64,
    /// Its name.
    pub name: String,
    /// server or witness.
    pub role: MemberRole,
    /// The address for the other members.
    pub address: String,
    /// Its server identifier; null for a witness.
    #[schema(value_type = Option<String>, format = Ipv4)]
    pub server_id: Option<std::net::Ipv4Addr>,
    /// True if it leads.
    pub leader: bool,
    /// True if it votes.
    pub voter: bool,
    /// True if it answers the member that was asked.
    pub contact: bool,
    /// True if the member that was asked can connect to it.
    pub hears: bool,
    /// True if it can connect to the member that was asked.
    pub heard: bool,
    /// Seconds since its last message; null for the member that was asked, and if none came since
    /// the start.
    pub heard_seconds_ago: Option<u64>,
    /// The ids of members in contact that cannot connect to its address. If one of them votes, it
    /// gets no vote.
    pub unreached_from: Vec<u64>,
    /// The newest log entry that is durable on it and the same at the leader.
    pub settled_index: u64,
    /// The number of log entries that it lacks; null if the member that was asked does not lead.
    pub lag_entries: Option<u64>,
    /// The difference between its clock and that of the member that was asked, in seconds.
    pub clock_skew_seconds: Option<f64>,
    /// The time of a message to it and back, in seconds.
    pub round_trip_seconds: Option<f64>,
    /// The pace of its last large message to the member that was asked; null unless that was too
    /// slow, and within the last hour.
    pub slow_link_bits_per_second: Option<u64>,
    /// Number of addresses that it can give to new clients.
    pub free_addresses: u64,
    /// Its mode: quorum, isolated, silent or sole; null without contact.
    pub mode: Option<MemberMode>,
    /// The reason why it is silent; null if it is not.
    pub reason: Option<String>,
    /// The number of its client buckets, of 256.
    pub buckets: u64,
    /// The newest version that its program can read; null without contact.
    pub reads_version: Option<u8>,
    /// The release of its program, such as 0.2.0; null without contact.
    pub release: Option<String>,
    /// The progress of its drain; null if it is not drained.
    pub drain: Option<Drain>,
    /// True if its drain ends when it has restarted; absent otherwise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub drained_until_restart: bool,
    /// The server after whose restart its drain resumes; absent unless the drain is suspended.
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
    /// True if the member can be stopped without effect on clients.
    pub done: bool,
    /// True if it still leads.
    pub leads: bool,
    /// The number of client buckets that it still has.
    pub buckets: u64,
    /// Number of free addresses that it still owns.
    pub owned_addresses: u64,
    /// The number of disowned addresses that have no new owner yet.
    pub moving_addresses: u64,
    /// Number of other servers that have not settled.
    pub unsettled_members: u64,
    /// True if the other members in contact are no quorum without its vote.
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

/// Answer of `POST /v1/cluster/join`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Joined {
    /// The cluster as the member sees it now.
    pub cluster: Cluster,
    /// Set if a newer epoch has replaced the member. Then it has not joined, but handed over its
    /// promises.
    pub handed_over: Option<HandedOver>,
}

/// The result of handing over the promises of a replaced member.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HandedOver {
    /// The number of records that the newer epoch has accepted.
    pub records: u64,
    /// The number of records whose address the newer epoch has promised to another client.
    pub conflicts: u64,
}

/// Body of `POST /v1/cluster/drain`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DrainRequest {
    /// The id of the server; null for the one that answers.
    pub member: Option<u64>,
    /// Ends the drain when the server has restarted and caught up.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub until_restart: bool,
    /// Drains it even if a relay agent or an address family has no other server.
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
    /// The host and port of its peer port.
    pub address: String,
}

/// Body of `POST /v1/cluster/legacy-output`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct LegacyOutput {
    /// The new value of `legacy_output` of the cluster.
    pub enabled: bool,
}

/// Answer of `POST /v1/cluster/token`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct JoinToken {
    /// The token. One member can use it once.
    pub token: String,
}

/// Answer of `POST /v1/cluster/transfer`.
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
    /// One of a series. An alert fires if the series stops.
    Scheduled,
}
