//! The JSON shapes of `/v1/waits`, and of the calls that end waits.

use crate::leases6::lease_text;
use crate::open_enum::open_enum;
use ops_config::vpn_of_number;
use replication_ledger::{
    self as ledger, BindingState, Globals, KeyRange, LedgerView, Timestamp, VpnAddress,
    overlapping_bindings, unseen_until, wait_of,
};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use utoipa::ToSchema;

/// The waits of IPv6.
pub const WAITS6_PATH: &str = "/v1/waits6";
/// The waits of IPv4.
pub const WAITS_PATH: &str = "/v1/waits";
/// Ends the waits for lost servers and after a restore.
pub const RESUME_PATH: &str = "/v1/cluster/resume";
/// Frees the address of a device that is gone.
pub const VACATE_PATH: &str = "/v1/leases/{ip}/vacate";
/// In the response to a release: one warning about a reservation that is not yet in effect.
pub const WARNING_HEADER: &str = "Leasehold-Warning";

/// The command that ends a wait for all pools.
pub const RESUME_COMMAND: &str = "leasehold cluster resume";

/// A hold-down, which is a period during which addresses are withheld from clients to prevent
/// duplicate assignments.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Wait {
    /// The reason why the addresses are being withheld from clients.
    pub kind: WaitKind,
    /// A human-readable description of the addresses that are being withheld from clients.
    pub scope: String,
    /// The IPv4 address that is temporarily unavailable for assignment; null if the entry describes
    /// multiple addresses or an IPv6 lease.
    #[schema(value_type = Option<String>, format = Ipv4)]
    pub ip: Option<Ipv4Addr>,
    /// The IPv6 address or prefix that is being withheld from clients. Present only if this entry
    /// covers a single IPv6 address or prefix.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prefix: Option<String>,
    /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
    pub vpn: Option<String>,
    /// The ID of the server whose free addresses are being withheld from clients, if any.
    pub member: Option<u64>,
    /// When the withheld addresses will become available again, as a Unix timestamp; null if there
    /// is no fixed end time.
    pub until: Option<u64>,
    /// The command that makes the withheld addresses available to clients ahead of schedule.
    pub command: String,
    /// Text that describes what the operator must verify before making the withheld addresses
    /// available ahead of schedule, such as "dhcp2 is powered off".
    pub statement: String,
}

open_enum! {
    /// The cause of a wait.
    WaitKind {
        /// A lease was ended early, and its client may use the address until the end that it was told.
        EndedLease = "ended_lease",
        /// A client or a probe has found a host at the address.
        Quarantine = "quarantine",
        /// A lost or removed server may have promised addresses.
        LostServer = "lost_server",
        /// Leases may be missing since a restore or a lossy partner-down.
        UnseenLeases = "unseen_leases",
        /// A server has lost leases with a damaged file.
        LostJournal = "lost_journal",
        /// A server has no quorum, and gives out only its own free addresses.
        Isolation = "isolation",
        /// A server has no quorum, and may promise nothing.
        NoAuthority = "no_authority",
        /// IPv6 leases may be missing since a restore or a lossy partner-down.
        UnseenLeases6 = "unseen_leases6",
        /// An ended prefix is kept for its line, as `hold` demands.
        Hold = "hold",
    }
}

impl Wait {
    /// Converts a wait of the ledger that concerns many addresses.
    pub fn of_cluster(wait: ledger::Wait, globals: &Globals) -> Wait {
        let (kind, member, scope, statement) = match wait.kind {
            ledger::WaitKind::LostServer(id) => {
                let name = globals.members.get(&id).map_or("a server", |member| &member.name);
                let scope =
                    format!("the free addresses of {name}, and addresses whose leases expire");
                (WaitKind::LostServer, Some(id.0), scope, format!("{name} is powered off"))
            }
            _ => {
                let scope = "addresses that former members may have leased to clients".to_owned();
                (WaitKind::UnseenLeases, None, scope, "the former members are powered off".into())
            }
        };
        Wait {
            kind,
            scope,
            ip: None,
            prefix: None,
            vpn: None,
            member,
            until: wall_seconds(wait.until, globals),
            command: RESUME_COMMAND.to_owned(),
            statement: format!("{statement}, and you accept a small risk of duplicate addresses"),
        }
    }

    /// Returns the wait of IPv6 after a restore or a lossy partner-down [AV-S8].
    pub fn for_unseen6(globals: &Globals) -> Option<Wait> {
        let wait = ledger::Wait {
            kind: ledger::WaitKind::UnseenLeases,
            until: unseen_until(globals, true)?,
        };
        let scope =
            "IPv6 addresses and prefixes that former members may have leased to clients".to_owned();
        Some(Wait { kind: WaitKind::UnseenLeases6, scope, ..Wait::of_cluster(wait, globals) })
    }

    /// True unless the wait concerns many addresses.
    pub fn is_of_one_lease(&self) -> bool {
        self.ip.is_some() || self.prefix.is_some()
    }

    /// Returns the wait that keeps this address back.
    pub fn of_address(view: &impl LedgerView, address: VpnAddress) -> Option<Wait> {
        Wait::of_ledger(view, address, wait_of(view, address)?)
    }

    fn of_ledger(view: &impl LedgerView, address: VpnAddress, wait: ledger::Wait) -> Option<Wait> {
        let globals = view.globals();
        let binding = view.binding(address);
        let ipv6 = binding.and_then(|binding| binding.ipv6());
        let prefix = ipv6.map(|details| lease_text(details.prefix));
        let ip = prefix.clone().unwrap_or_else(|| address.ip.to_string());
        let vpn = vpn_of_number(globals, ipv6.map_or(address.vpn, |details| details.vpn()));
        let is_hold = binding
            .is_some_and(|it| matches!(it.state, BindingState::Expired | BindingState::Released));
        let (kind, flag, statement) = match wait.kind {
            ledger::WaitKind::UnseenLeases if globals.spaces.is_ipv6(address.vpn) => {
                return Wait::for_unseen6(globals);
            }
            // [AV-S3] The operator must end the wait of the overlapping prefix.
            ledger::WaitKind::EndedLease if view.is_free(address) => {
                let overlapping = overlapping_bindings(view, KeyRange::one(address));
                let last = overlapping.max_by_key(|it| it.until)?;
                return match last.state {
                    BindingState::Active => Wait::of_ledger(view, last.address, wait),
                    _ => Wait::of_address(view, last.address),
                };
            }
            ledger::WaitKind::EndedLease if ipv6.is_some() && is_hold => {
                (WaitKind::Hold, " --now", "the subscriber no longer needs to keep this prefix")
            }
            ledger::WaitKind::EndedLease => {
                (WaitKind::EndedLease, " --now", "the device no longer uses the address")
            }
            ledger::WaitKind::Quarantine => {
                (WaitKind::Quarantine, "", "the conflicting device no longer uses the address")
            }
            _ => return Some(Wait::of_cluster(wait, globals)),
        };
        let quoted = |vpn: &String| format!(" --vpn '{}'", vpn.replace('\'', "'\\''"));
        let of_vpn = vpn.as_ref().map(quoted).unwrap_or_default();
        Some(Wait {
            kind,
            scope: vpn.as_ref().map_or(ip.clone(), |vpn| format!("{ip} in VPN {vpn}")),
            ip: ipv6.is_none().then_some(address.ip),
            prefix,
            vpn,
            member: None,
            until: wall_seconds(wait.until, globals),
            command: format!("leasehold lease release {ip}{of_vpn}{flag}"),
            statement: statement.to_owned(),
        })
    }
}

// [AV-T4] The ledger has log time, and callers expect the time of day.
fn wall_seconds(moment: Timestamp, globals: &Globals) -> Option<u64> {
    (moment != Timestamp::NEVER).then(|| globals.log_time.to_wall(moment).seconds())
}

/// One page of hold-downs (periods during which addresses are withheld from clients). Entries that
/// cover multiple addresses are listed before entries for individual addresses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct WaitPage {
    /// The entries on this page. Each entry describes addresses that are temporarily withheld from
    /// clients.
    pub items: Vec<Wait>,
    /// The cursor to pass as the `after` parameter to fetch the next page; null on the last page.
    pub next: Option<String>,
}

/// The request body for `POST /v1/cluster/resume`, which resumes the assignment of addresses that
/// are being withheld from clients as a precaution.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Resume {
    /// The `applied_index` value from a recent `GET /v1/cluster` response. Only addresses that were
    /// already being withheld from clients at that Raft log index are made available again.
    pub applied_index: u64,
}

/// The request body for `POST /v1/leases/{ip}/vacate`, which makes an address available for
/// immediate reuse. Fetch the lease first and copy the required fields from the response. The
/// request is rejected if the lease has changed in the meantime.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Vacate {
    /// The client's MAC address, copied from the lease that is to be released.
    pub mac: String,
    /// The client identifier, copied from the lease that is to be released.
    #[serde(default)]
    #[serde(alias = "client-id")]
    pub client_id: Option<String>,
    /// The time of the client's last transaction, copied from the lease that is to be released.
    pub cltt: u64,
}
