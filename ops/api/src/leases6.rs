//! The JSON shapes of `/v1/leases6`, `/v1/history6` and `/v1/conflicts6`.

use crate::conflicts::ConflictCause;
use crate::leases::LeaseState;
use crate::open_enum::open_enum;
use crate::text::{hex, relay_identifier};
use crate::waits::Wait;
use ops_config::value::{client_text, readable_text};
use ops_config::vpn_of_number;
use replication_ledger::{
    Binding, BindingState, BindingTimes, Conflict, Details6, Globals, HardwareAddress, Holding,
    LedgerView, PastTime, Prefix6, REPLY_SECONDS, Subnet6, Timestamp,
};
use serde::{Deserialize, Serialize};
use std::net::Ipv6Addr;
use utoipa::ToSchema;

/// All IPv6 leases.
pub const LEASES6_PATH: &str = "/v1/leases6";
/// The lease of an IPv6 address or prefix, or the delegated prefix around it.
pub const LEASE6_PATH: &str = "/v1/leases6/{ip}";
/// Frees the IPv6 address or prefix of a device that is gone.
pub const VACATE6_PATH: &str = "/v1/leases6/{ip}/vacate";
/// `POST` tells the client of a lease to renew now.
pub const RECONFIGURE6_PATH: &str = "/v1/leases6/{ip}/reconfigure";
/// The history of IPv6 leases.
pub const HISTORY6_PATH: &str = "/v1/history6";
/// The newest conflicts of IPv6 leases.
pub const CONFLICTS6_PATH: &str = "/v1/conflicts6";

open_enum! {
    /// The kind of an IPv6 lease.
    Lease6Kind {
        /// An address (IA_NA).
        Address = "address",
        /// A delegated prefix (IA_PD).
        Prefix = "prefix",
    }
}

/// An IPv6 address or delegated prefix, together with details of the client and its subscriber
/// line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Assignment6 {
    /// The delegated prefix in CIDR notation, or the IPv6 address without a prefix length.
    pub prefix: String,
    /// The lease type: `address` (IA_NA) or `prefix` (IA_PD).
    pub kind: Lease6Kind,
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The client's DUID in hexadecimal.
    pub duid: String,
    /// The identity association identifier (IAID) chosen by the client.
    pub iaid: u32,
    /// The client's MAC address; null if it is unknown.
    pub mac: Option<String>,
    /// The hostname sent by the client; null if the client did not send one. Bytes other than
    /// printable ASCII characters are escaped.
    pub hostname: Option<String>,
    /// The client's hostname, formatted for display. Unlike `hostname`, this field preserves
    /// non-ASCII characters if the name is valid UTF-8. Control characters are still escaped.
    pub hostname_text: Option<String>,
    /// The link-address supplied by the relay agent; null if none was supplied.
    #[schema(value_type = Option<String>, format = Ipv6)]
    pub link_address: Option<Ipv6Addr>,
    /// The value of the DHCPv6 Interface-Id option, as text or as hexadecimal with a `0x` prefix.
    pub circuit_id: Option<String>,
    /// The value of the DHCPv6 Remote-ID option (excluding the enterprise number), as text or as
    /// hexadecimal with a `0x` prefix.
    pub remote_id: Option<String>,
    /// The value of the DHCPv6 Subscriber-ID option, as text or as hexadecimal with a `0x` prefix.
    pub subscriber_id: Option<String>,
    /// The value of the DHCPv6 Relay-ID option, as text or as hexadecimal with a `0x` prefix.
    pub relay_id: Option<String>,
}

impl Assignment6 {
    fn new(details: &Details6, hardware: &HardwareAddress, globals: &Globals) -> Assignment6 {
        let line = |code| details.path().sub_option(code).and_then(relay_identifier);
        let is_address = details.prefix.is_address();
        Assignment6 {
            prefix: lease_text(details.prefix),
            kind: if is_address { Lease6Kind::Address } else { Lease6Kind::Prefix },
            vpn: vpn_of_number(globals, details.vpn()),
            duid: hex(details.duid()),
            iaid: details.iaid,
            mac: known_mac(hardware),
            hostname: client_text(details.host_name()),
            hostname_text: readable_text(details.host_name()),
            link_address: details.path().link_address(),
            circuit_id: line(1),
            remote_id: line(2),
            subscriber_id: line(6),
            relay_id: line(12),
        }
    }
}

fn known_mac(hardware: &HardwareAddress) -> Option<String> {
    (!hardware.octets().is_empty()).then(|| hardware.to_string())
}

/// Returns a prefix with its length, and an address without one.
pub fn lease_text(prefix: Prefix6) -> String {
    if prefix.is_address() { prefix.address.to_string() } else { prefix.to_string() }
}

/// Reads an IPv6 address, or a prefix with its length.
///
/// # Errors
/// The reason, for people.
pub fn parse_lease(text: &str) -> Result<Prefix6, String> {
    match text.contains('/') {
        true => text.parse().map_err(|why| format!("`{text}` is not an IPv6 prefix: {why}")),
        false => text
            .parse()
            .map(Prefix6::single)
            .map_err(|_| format!("`{text}` is not an IPv6 address")),
    }
}

/// Returns the subnet with a leased address, or the one on which the client of a prefix is.
pub fn subnet_of_lease<'g>(details: &Details6, globals: &'g Globals) -> Option<&'g Subnet6> {
    let inside = if details.prefix.is_address() { details.prefix.address } else { details.link() };
    globals.settings.ipv6.subnet_of(details.vpn(), inside)
}

/// A lease on an IPv6 address or delegated prefix.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Lease6 {
    /// The leased address or prefix, with details of the client.
    #[serde(flatten)]
    pub assignment: Assignment6,
    /// The lease state: `active`, `expired`, `released`, `declined`, `reset` (revoked) or `free`.
    pub state: LeaseState,
    /// When the valid lifetime expires, as a Unix timestamp. For a lease that has already ended,
    /// this field indicates when the address or prefix can be assigned to another client.
    pub expires: u64,
    /// The end of the preferred lifetime, as a Unix timestamp.
    pub preferred_until: u64,
    /// When the lease entered its current state, as a Unix timestamp.
    pub starts: u64,
    /// The time of the client's last transaction, as a Unix timestamp.
    pub cltt: u64,
    /// The remaining lease time, in seconds; 0 if the lease has ended.
    pub remaining: u64,
    /// The relay information from the client's last message, in hexadecimal; null if it is unknown.
    /// The value consists of the message's source address and port, followed by its Relay-forward
    /// headers and options.
    pub relay_path: Option<String>,
    /// True if the client accepts Reconfigure messages.
    pub accepts_reconfigure: bool,
    /// The ID of the member that last granted or renewed the lease.
    pub member: u64,
    /// The client's subnet; null if the subnet is unknown or no longer configured.
    pub subnet: Option<String>,
    /// The name of the pool that contains the delegated prefix; null if the lease is not in a
    /// prefix pool.
    pub prefix_pool: Option<String>,
    /// Details of why the address or prefix cannot be reassigned yet; omitted if it is not being
    /// withheld.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wait: Option<Wait>,
}

impl Lease6 {
    /// Converts a binding, unless it is one of IPv4. `remaining` counts from `now`.
    pub fn from_binding(
        binding: &Binding,
        view: &impl LedgerView,
        now: Timestamp,
    ) -> Option<Lease6> {
        let (details, globals) = (binding.ipv6()?, view.globals());
        // [AV-T4] The ledger has log time, and callers expect the time of day.
        let (times, granted) = (BindingTimes::of(binding, view), binding.cltt.log_time());
        let shown = |deadline| times.deadline(deadline).seconds();
        let expires = match binding.state {
            BindingState::Active => {
                let promised = binding.until.lease_seconds_left(granted);
                // An imported lease has the margin for clock drift only since its import.
                let told = promised.saturating_sub(REPLY_SECONDS).max(details.valid_seconds);
                shown(granted.plus_seconds(told).min(binding.until))
            }
            _ => shown(binding.until),
        };
        let pool = globals.settings.ipv6.prefix_pool_of(details.vpn(), details.prefix);
        Some(Lease6 {
            assignment: Assignment6::new(details, &binding.hardware, globals),
            state: binding.state.into(),
            expires,
            preferred_until: expires.min(shown(granted.plus_seconds(details.preferred_seconds))),
            starts: times.past(binding.state_began()).seconds(),
            cltt: times.past(binding.cltt).seconds(),
            remaining: if binding.is_held() { expires.saturating_sub(now.seconds()) } else { 0 },
            relay_path: (!details.path().is_empty()).then(|| hex(&details.path().to_path())),
            accepts_reconfigure: details.accepts_reconfigure,
            member: binding.promised_by.0,
            subnet: subnet_of_lease(details, globals).map(|subnet| subnet.prefix.to_string()),
            prefix_pool: pool.map(|pool| pool.name.clone()),
            wait: Wait::of_address(view, binding.address),
        })
    }
}

/// One page of IPv6 leases. The leases are returned in a stable order but are not sorted by
/// address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Lease6Page {
    /// The leases on this page.
    pub items: Vec<Lease6>,
    /// The cursor to pass as the `after` parameter to fetch the next page; null on the last page.
    pub next: Option<String>,
}

/// The request body for `POST /v1/leases6/{ip}/vacate`, which makes an address or prefix available
/// for immediate reuse. Fetch the lease first and copy the required fields from the response. The
/// request is rejected if the lease has changed in the meantime.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Vacate6 {
    /// The client's DUID, copied from the lease that is to be released.
    pub duid: String,
    /// The time of the client's last transaction, copied from the lease that is to be released.
    pub cltt: u64,
}

/// The lease history of IPv6 addresses or prefixes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct History6 {
    /// The leases, ordered by end time, with active leases last.
    pub items: Vec<HeldLease6>,
    /// The cursor to pass as the `after` parameter to fetch the next page; null on the last page.
    pub next: Option<String>,
    /// The start of the period for which the lease history is complete, as a Unix timestamp. Leases
    /// that ended before this time may be missing.
    pub complete_since: u64,
    /// How far back the records go, as a Unix timestamp: `complete_since` or the time at which the
    /// cluster was first configured, whichever is later. Null if neither is known.
    #[serde(default)]
    pub records_since: Option<u64>,
}

/// A period during which an IPv6 address or prefix was leased to one client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HeldLease6 {
    /// The leased address or prefix, with details of the client.
    #[serde(flatten)]
    pub assignment: Assignment6,
    /// When the lease was first granted, as a Unix timestamp.
    pub begin: u64,
    /// When the lease ended, as a Unix timestamp; null if the lease is still active.
    pub end: Option<u64>,
    /// The ID of the member that last granted or renewed the lease.
    pub member: u64,
    /// True if the client generated the address itself and registered it (RFC 9686) instead of
    /// leasing it.
    pub registered: bool,
}

impl HeldLease6 {
    /// Converts a lease history record, unless it is one of IPv4.
    pub fn from_holding(holding: &Holding, globals: &Globals) -> Option<HeldLease6> {
        Some(HeldLease6 {
            assignment: Assignment6::new(holding.ipv6.as_ref()?, &holding.hardware, globals),
            begin: holding.begin.seconds(),
            end: (holding.end != Timestamp::NEVER).then(|| holding.end.seconds()),
            member: holding.member.0,
            registered: holding.is_registration(),
        })
    }
}

/// The response to `GET /v1/conflicts6`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Conflicts6 {
    /// The most recent address conflicts, newest first.
    pub items: Vec<Conflict6>,
    /// Always null, because only the most recent conflicts are kept and they are returned on a
    /// single page.
    pub next: Option<String>,
    /// The total number of IPv4 and IPv6 address conflicts since the cluster was created.
    pub total: u64,
}

/// An IPv6 lease that was rejected as a duplicate because another client holds the same address or
/// an overlapping prefix.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Conflict6 {
    /// The IPv6 address or prefix that was assigned twice, and the client that received the
    /// duplicate lease.
    #[serde(flatten)]
    pub assignment: Assignment6,
    /// The time at which the conflict was detected, as a Unix timestamp.
    pub found: u64,
    /// The index of the Raft log entry at which the conflict was detected.
    pub log_index: u64,
    /// The ID of the member that granted the duplicate lease.
    pub member: u64,
    /// When the duplicate lease expires, as a Unix timestamp.
    pub expires: u64,
    /// The time of the client's last transaction, as a Unix timestamp.
    pub cltt: u64,
    /// The lease that was already in the database when the conflict was detected; null if there was
    /// none. Use `GET /v1/history6` to identify the client that held this lease.
    pub standing: Option<CommittedBinding6>,
    /// How the conflict arose: `merge` (found when leases from a partition or a former member were
    /// replicated), `resume` (after `cluster resume`) or `shared_mac` (two running clients have one
    /// MAC address on one subscriber line, and one has taken over the other's lease).
    #[serde(default)]
    pub cause: ConflictCause,
    /// True until the duplicate lease expires, or the lease in the database ends or is released by
    /// an operator. Meanwhile, a new client identifier, DUID or IAID cannot take over that lease.
    /// Always false before data format 9.
    #[serde(default)]
    pub open: bool,
}

/// The IPv6 lease that was already in the database when a conflict was detected.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CommittedBinding6 {
    /// The client's MAC address; null if it is unknown.
    pub mac: Option<String>,
    /// The lease state: `active`, `expired`, `released`, `declined`, `reset` (revoked) or `free`.
    pub state: LeaseState,
    /// When the lease expires, as a Unix timestamp.
    pub expires: u64,
    /// The ID of the member that granted the lease.
    pub member: u64,
}

impl Conflict6 {
    /// Converts a conflict of the ledger, unless it is one of IPv4.
    pub fn from_ledger(conflict: &Conflict, globals: &Globals) -> Option<Conflict6> {
        let shown = |moment| globals.wall_clock.deadline(moment).seconds();
        Some(Conflict6 {
            assignment: Assignment6::new(conflict.ipv6.as_ref()?, &conflict.hardware, globals),
            found: globals.wall_clock.time_of(PastTime::at(conflict.at)).seconds(),
            log_index: conflict.index,
            member: conflict.member.0,
            expires: shown(conflict.until),
            cltt: globals.wall_clock.time_of(conflict.cltt).seconds(),
            standing: conflict.committed.as_ref().map(|binding| CommittedBinding6 {
                mac: known_mac(&binding.hardware),
                state: binding.state.into(),
                expires: shown(binding.until),
                member: binding.promised_by.0,
            }),
            cause: ConflictCause::of(conflict),
            open: globals.is_open(conflict),
        })
    }
}
