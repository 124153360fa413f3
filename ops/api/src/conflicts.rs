//! The JSON shapes of conflicts.

use crate::leases::LeaseState;
use crate::open_enum::open_enum;
use crate::text::hex;
use ops_config::vpn_of_number;
use replication_ledger::{Globals, PastTime, Timestamp};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use utoipa::ToSchema;

/// The newest conflicts.
pub const CONFLICTS_PATH: &str = "/v1/conflicts";

/// The response to `GET /v1/conflicts`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Conflicts {
    /// The most recent address conflicts, newest first.
    pub items: Vec<Conflict>,
    /// Always null, because only the most recent conflicts are kept and they are returned on a
    /// single page.
    pub next: Option<String>,
    /// The total number of IPv4 and IPv6 address conflicts since the cluster was created.
    pub total: u64,
}

/// An address that was assigned to two clients. The lease that was already in the database remains
/// valid, and the duplicate lease is rejected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Conflict {
    /// The IPv4 address that was assigned to two clients.
    #[schema(value_type = String, format = Ipv4)]
    pub ip: Ipv4Addr,
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The time at which the conflict was detected, as a Unix timestamp.
    pub found: u64,
    /// The index of the Raft log entry at which the conflict was detected.
    pub log_index: u64,
    /// The ID of the member that granted the duplicate lease.
    pub member: u64,
    /// A diagnostic counter from the member that granted the duplicate lease. The counter increases
    /// whenever that member restarts or loses contact with the majority of the cluster.
    pub session: u64,
    /// The sequence number of the duplicate lease in the journal of the member that granted it. The
    /// journal is a local record of leases granted without a quorum. For diagnostic use only.
    pub sequence: u64,
    /// The identifier of the client that received the duplicate lease, in hexadecimal; null if the
    /// client did not send a client identifier.
    pub client_id: Option<String>,
    /// The MAC address of the client that received the duplicate lease.
    pub mac: String,
    /// When the duplicate lease expires, as a Unix timestamp; null if it never expires.
    pub expires: Option<u64>,
    /// The time of the last transaction with the client that received the duplicate lease, as a
    /// Unix timestamp.
    pub cltt: u64,
    /// The lease that the database held for the address when the conflict was detected; null if
    /// there was none.
    pub standing: Option<CommittedBinding>,
    /// How the conflict arose: `merge` (found when leases from a partition or a former member were
    /// replicated), `resume` (after `cluster resume`), `shared_mac` (two running clients have one
    /// MAC address on one subscriber line, and one has taken over the other's lease) or `replaced`
    /// (a device that seemed to have left its port or subscriber line is still using the address).
    #[serde(default)]
    pub cause: ConflictCause,
    /// True until the duplicate lease expires, or the lease in the database ends or is released by
    /// an operator. Meanwhile, a new client identifier, DUID or IAID cannot take over that lease.
    /// Always false before data format 9.
    #[serde(default)]
    pub open: bool,
}

open_enum! {
    /// How a conflict arose.
    ConflictCause {
        /// A merge found that both sides had assigned the address.
        Merge = "merge",
        /// The address was assigned or adopted after `cluster resume`.
        Resume = "resume",
        /// A lease was transferred between two running clients.
        SharedMac = "shared_mac",
        /// A device that seemed to have left its port or subscriber line is still running.
        Replaced = "replaced",
    }
}

impl ConflictCause {
    /// Returns the cause of a conflict of the ledger.
    pub fn of(conflict: &replication_ledger::Conflict) -> ConflictCause {
        let holder = conflict.committed.as_ref();
        let is_other_device = holder.is_some_and(|holder| holder.hardware != conflict.hardware);
        match (conflict.is_of_transfer, conflict.sequence) {
            (true, _) if is_other_device => ConflictCause::Replaced,
            (true, _) => ConflictCause::SharedMac,
            (false, 0) => ConflictCause::Resume,
            (false, _) => ConflictCause::Merge,
        }
    }
}

/// The lease that the database held for an address when a conflict was detected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CommittedBinding {
    /// The client identifier in hexadecimal; null if the client did not send one.
    pub client_id: Option<String>,
    /// The client's MAC address.
    pub mac: String,
    /// The lease state: `active`, `expired`, `released`, `declined`, `reset` (revoked) or `free`.
    pub state: LeaseState,
    /// When the lease expires, as a Unix timestamp; null if it never expires.
    pub expires: Option<u64>,
    /// The ID of the member that granted the lease.
    pub member: u64,
}

impl Conflict {
    /// Converts a conflict of the ledger.
    pub fn from_ledger(conflict: &replication_ledger::Conflict, globals: &Globals) -> Conflict {
        Conflict {
            ip: conflict.address.ip,
            vpn: vpn_of_number(globals, conflict.address.vpn),
            found: globals.wall_clock.time_of(PastTime::at(conflict.at)).seconds(),
            log_index: conflict.index,
            member: conflict.member.0,
            session: conflict.session.0,
            sequence: conflict.sequence,
            client_id: conflict.client.identifier().map(hex),
            mac: conflict.hardware.to_string(),
            expires: end_of(globals, conflict.until),
            cltt: globals.wall_clock.time_of(conflict.cltt).seconds(),
            standing: conflict
                .committed
                .as_ref()
                .map(|binding| CommittedBinding::from_ledger(binding, globals)),
            cause: ConflictCause::of(conflict),
            open: globals.is_open(conflict),
        }
    }
}

impl CommittedBinding {
    fn from_ledger(
        binding: &replication_ledger::CommittedBinding,
        globals: &Globals,
    ) -> CommittedBinding {
        CommittedBinding {
            client_id: binding.client.identifier().map(hex),
            mac: binding.hardware.to_string(),
            state: binding.state.into(),
            expires: end_of(globals, binding.until),
            member: binding.promised_by.0,
        }
    }
}

fn end_of(globals: &Globals, until: Timestamp) -> Option<u64> {
    (until != Timestamp::NEVER).then(|| globals.wall_clock.deadline(until).seconds())
}
