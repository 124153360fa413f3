//! The JSON shapes of `/v1/leases6`, `/v1/history6` and `/v1/conflicts6`.

use crate::leases::LeaseState;
use crate::open_enum::open_enum;
use crate::text::{hex, relay_identifier};
use crate::waits::Wait;
use ops_config::value::{client_text, readable_text};
use ops_config::vpn_of_number;
use replication_ledger::{
    Binding, BindingState, Conflict, Details6, Globals, HardwareAddress, Holding, LedgerView,
    Prefix6, REPLY_SECONDS, Subnet6, Timestamp,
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

/// An IPv6 address or a delegated prefix, with its client and the client's line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Assignment6 {
    /// The delegated prefix with its length, or the address without one.
    pub prefix: String,
    /// The kind of lease: address or prefix.
    pub kind: Lease6Kind,
    /// The name of the VPN (VRF) in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The DUID in hexadecimal.
    pub duid: String,
    /// The IAID.
    pub iaid: u32,
    /// The MAC address; null if it is unknown.
    pub mac: Option<String>,
    /// The name that the client sent, with escapes for all but printable ASCII; null if it sent none.
    pub hostname: Option<String>,
    /// The host name for display: unchanged if it is valid UTF-8, except for control characters.
    pub hostname_text: Option<String>,
    /// The link-address of the relay agent; null if there was none.
    #[schema(value_type = Option<String>, format = Ipv6)]
    pub link_address: Option<Ipv6Addr>,
    /// The Interface-Id: text, or hexadecimal after `0x`.
    pub circuit_id: Option<String>,
    /// The Remote-ID without its enterprise number: text, or hexadecimal after `0x`.
    pub remote_id: Option<String>,
    /// The Subscriber-ID: text, or hexadecimal after `0x`.
    pub subscriber_id: Option<String>,
    /// The Relay-ID: text, or hexadecimal after `0x`.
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

/// The binding of one IPv6 address or delegated prefix.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Lease6 {
    /// The address or prefix, and its client.
    #[serde(flatten)]
    pub assignment: Assignment6,
    /// The lease state: active, expired, released, declined, reset or free.
    pub state: LeaseState,
    /// The end of the valid lifetime, as a Unix timestamp. For a lease that has ended, the time
    /// until which it is held.
    pub expires: u64,
    /// The end of the preferred lifetime, as a Unix timestamp.
    pub preferred_until: u64,
    /// When the lease entered its current state, as a Unix timestamp.
    pub starts: u64,
    /// The client's last transaction, as a Unix timestamp.
    pub cltt: u64,
    /// Seconds until the lease ends, 0 if it has ended.
    pub remaining: u64,
    /// In hexadecimal: address and port of the sender of the last message, then its Relay-forward
    /// layers. Null if they are unknown.
    pub relay_path: Option<String>,
    /// True if the client accepts Reconfigure messages.
    pub accepts_reconfigure: bool,
    /// The member that last granted or renewed the lease.
    pub member: u64,
    /// The client's subnet; null if it is unknown, or if there is none any more.
    pub subnet: Option<String>,
    /// The name of the pool of a delegated prefix; null if it is in none.
    pub prefix_pool: Option<String>,
    /// The hold-down; absent if there is none.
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
        let shown = |moment| globals.log_time.to_wall(moment).seconds();
        let expires = match binding.state {
            BindingState::Active => {
                let promised = binding.until.lease_seconds_left(binding.cltt);
                // An imported lease has the margin for clock drift only since its import.
                let told = promised.saturating_sub(REPLY_SECONDS).max(details.valid_seconds);
                shown(binding.cltt.plus_seconds(told).min(binding.until))
            }
            _ => shown(binding.until),
        };
        let pool = globals.settings.ipv6.prefix_pool_of(details.vpn(), details.prefix);
        Some(Lease6 {
            assignment: Assignment6::new(details, &binding.hardware, globals),
            state: binding.state.into(),
            expires,
            preferred_until: expires
                .min(shown(binding.cltt.plus_seconds(details.preferred_seconds))),
            starts: shown(binding.state_since),
            cltt: shown(binding.cltt),
            remaining: if binding.is_held() { expires.saturating_sub(now.seconds()) } else { 0 },
            relay_path: (!details.path().is_empty()).then(|| hex(details.path())),
            accepts_reconfigure: details.accepts_reconfigure,
            member: binding.promised_by.0,
            subnet: subnet_of_lease(details, globals).map(|subnet| subnet.prefix.to_string()),
            prefix_pool: pool.map(|pool| pool.name.clone()),
            wait: Wait::of_address(view, binding.address),
        })
    }
}

/// One page of IPv6 bindings. The order is stable, but not sorted by address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Lease6Page {
    /// The bindings.
    pub items: Vec<Lease6>,
    /// The value of `after` for the next page; null on the last page.
    pub next: Option<String>,
}

/// Body of `POST /v1/leases6/{ip}/vacate`: the lease as it was shown. The call is refused if it has
/// changed since.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Vacate6 {
    /// `duid` of the lease.
    pub duid: String,
    /// `cltt` of the lease.
    pub cltt: u64,
}

/// The lease history of IPv6 addresses or prefixes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct History6 {
    /// The leases, ordered by end time, with active leases last.
    pub items: Vec<HeldLease6>,
    /// The value of `after` for the next page; null on the last page.
    pub next: Option<String>,
    /// Leases that ended before this time may be missing. A Unix timestamp.
    pub complete_since: u64,
}

/// A period during which one client had one IPv6 address or prefix.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HeldLease6 {
    /// The address or prefix, and its client.
    #[serde(flatten)]
    pub assignment: Assignment6,
    /// When the lease was first granted, as a Unix timestamp.
    pub begin: u64,
    /// The time until which the client could use the address, as a Unix timestamp; null if the
    /// lease is still active.
    pub end: Option<u64>,
    /// The member that last granted or renewed the lease.
    pub member: u64,
    /// True if this is not a lease: the client generated the address itself and registered it (RFC
    /// 9686).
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

/// Response of `GET /v1/conflicts6`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Conflicts6 {
    /// The newest conflicts, latest first.
    pub items: Vec<Conflict6>,
    /// Always null: older entries are not kept.
    pub next: Option<String>,
    /// The total number of IPv4 and IPv6 conflicts since the cluster was created.
    pub total: u64,
}

/// An IPv6 lease that is void, because another client has the same or an overlapping lease.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Conflict6 {
    /// The address or prefix of the void lease, and its client.
    #[serde(flatten)]
    pub assignment: Assignment6,
    /// The time at which the conflict was detected, as a Unix timestamp.
    pub found: u64,
    /// The log entry in which the conflict was detected.
    pub log_index: u64,
    /// The member that granted the void lease.
    pub member: u64,
    /// The expiry time of that lease, as a Unix timestamp.
    pub expires: u64,
    /// The client's last transaction, as a Unix timestamp.
    pub cltt: u64,
    /// The committed binding; null if there was none. `/v1/history6` has its DUID and line.
    pub standing: Option<CommittedBinding6>,
}

/// The committed lease with which a void IPv6 lease conflicts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct CommittedBinding6 {
    /// The MAC address; null if it is unknown.
    pub mac: Option<String>,
    /// The lease state: active, expired, released, declined, reset or free.
    pub state: LeaseState,
    /// The expiry time of the lease, as a Unix timestamp.
    pub expires: u64,
    /// The member that granted the lease.
    pub member: u64,
}

impl Conflict6 {
    /// Converts a conflict of the ledger, unless it is one of IPv4.
    pub fn from_ledger(conflict: &Conflict, globals: &Globals) -> Option<Conflict6> {
        let shown = |moment| globals.log_time.to_wall(moment).seconds();
        Some(Conflict6 {
            assignment: Assignment6::new(conflict.ipv6.as_ref()?, &conflict.hardware, globals),
            found: shown(conflict.at),
            log_index: conflict.index,
            member: conflict.member.0,
            expires: shown(conflict.until),
            cltt: shown(conflict.cltt),
            standing: conflict.committed.as_ref().map(|binding| CommittedBinding6 {
                mac: known_mac(&binding.hardware),
                state: binding.state.into(),
                expires: shown(binding.until),
                member: binding.promised_by.0,
            }),
        })
    }
}
