//! The JSON shapes of conflicts.

use crate::leases::LeaseState;
use crate::text::hex;
use ops_config::vpn_of_number;
use replication_ledger::{Globals, Timestamp};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use utoipa::ToSchema;

/// The newest conflicts.
pub const CONFLICTS_PATH: &str = "/v1/conflicts";

/// Response of `GET /v1/conflicts`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Conflicts {
    /// The newest conflicts, latest first.
    pub items: Vec<Conflict>,
    /// Always null: older entries are not kept.
    pub next: Option<String>,
    /// The total number of IPv4 and IPv6 conflicts since the cluster was created.
    pub total: u64,
}

/// An address that was assigned to two clients. The committed lease is valid, and the other one is
/// void.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Conflict {
    /// The address.
    #[schema(value_type = String, format = Ipv4)]
    pub ip: Ipv4Addr,
    /// The VPN, as in a lease; null for the global address space.
    pub vpn: Option<String>,
    /// The time at which the conflict was detected, as a Unix timestamp.
    pub found: u64,
    /// The log entry in which the conflict was detected.
    pub log_index: u64,
    /// The member that granted the void lease.
    pub member: u64,
    /// The session in which that member granted the lease.
    pub session: u64,
    /// The number of the record in that member's journal.
    pub sequence: u64,
    /// The client identifier of the void lease in hexadecimal; null if the client sent none.
    pub client_id: Option<String>,
    /// The MAC address of that client.
    pub mac: String,
    /// The expiry time of that lease, as a Unix timestamp; null if it never expires.
    pub expires: Option<u64>,
    /// The client-last-transaction-time of that lease, as a Unix timestamp.
    pub cltt: u64,
    /// The committed binding; null if there was none.
    pub standing: Option<CommittedBinding>,
}

/// The committed binding of an address in conflict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CommittedBinding {
    /// The client identifier in hexadecimal; null if the client sent none.
    pub client_id: Option<String>,
    /// The MAC address.
    pub mac: String,
    /// The lease state: active, expired, released, declined, reset or free.
    pub state: LeaseState,
    /// The expiry time of the lease, as a Unix timestamp; null if it never expires.
    pub expires: Option<u64>,
    /// The member that granted the lease.
    pub member: u64,
}

impl Conflict {
    /// Converts a conflict of the ledger.
    pub fn from_ledger(conflict: &replication_ledger::Conflict, globals: &Globals) -> Conflict {
        Conflict {
            ip: conflict.address.ip,
            vpn: vpn_of_number(globals, conflict.address.vpn),
            found: globals.log_time.to_wall(conflict.at).seconds(),
            log_index: conflict.index,
            member: conflict.member.0,
            session: conflict.session.0,
            sequence: conflict.sequence,
            client_id: conflict.client.identifier().map(hex),
            mac: conflict.hardware.to_string(),
            expires: end_of(globals, conflict.until),
            cltt: globals.log_time.to_wall(conflict.cltt).seconds(),
            standing: conflict
                .committed
                .as_ref()
                .map(|binding| CommittedBinding::from_ledger(binding, globals)),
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
    (until != Timestamp::NEVER).then(|| globals.log_time.to_wall(until).seconds())
}
