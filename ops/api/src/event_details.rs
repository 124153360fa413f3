//! The facts about a lease event that lease scripts need in addition to its history record.

use crate::leases6::subnet_of_lease;
use crate::text::hex;
use replication_ledger::{
    AssignedName, Event, EventId, Holding, HostKey, HostScope, LedgerView, Reserved,
};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// Additional information about a lease that began, changed or ended. The subnet is looked up when
/// the event is read.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct LeaseDetails {
    /// The ID of the client's subnet; null if the subnet is no longer configured, or until all
    /// members run version 0.3.0.
    pub subnet_id: Option<u32>,
    /// The hostname in the client's reservation when the lease was last granted or renewed; null if
    /// there was none. If the lease does not record it, as after an import, it is the current one.
    pub reserved_hostname: Option<String>,
    /// The lease time in seconds, or 4294967295 if it is infinite. For a lease that ended, the time
    /// for which the client had the lease, including renewals. For a lease that changed, the time
    /// that remained.
    pub lease_seconds: u32,
    /// The preferred lifetime in seconds; null for IPv4.
    pub preferred_seconds: Option<u32>,
    /// The content of DHCPv4 option 82 in hexadecimal; null if there was none.
    pub relay_agent_information: Option<String>,
}

impl LeaseDetails {
    /// Returns `None` unless a lease began, changed or ended.
    pub fn of(id: EventId, event: &Event, view: &impl LedgerView) -> Option<LeaseDetails> {
        let (Event::LeaseBegan(holding)
        | Event::LeaseChanged(holding, _)
        | Event::LeaseEnded(holding, _)) = event
        else {
            return None;
        };
        let globals = view.globals();
        let remaining = || holding.end.lease_seconds_left(globals.wall_clock.wall_of(id.at));
        let lease_seconds = match (event, &holding.ipv6) {
            (Event::LeaseBegan(_), Some(lease)) => lease.valid_seconds,
            (Event::LeaseChanged(..), Some(lease)) => remaining().min(lease.valid_seconds),
            (Event::LeaseChanged(..), None) => remaining(),
            _ => holding.end.lease_seconds_left(holding.begin),
        };
        let subnet = match &holding.ipv6 {
            Some(lease) => subnet_of_lease(lease, globals)
                .map(|it| (HostScope::from(it.prefix), globals.subnet_ids.of6(it))),
            None => globals
                .settings
                .subnet_of(holding.address)
                .map(|it| (HostScope::from(it.prefix), globals.subnet_ids.of(it))),
        };
        let (scope, subnet_id) = subnet.unzip();
        let name = match &holding.assigned_name {
            AssignedName::Unknown => {
                name_of_address(holding, view).or_else(|| name_of_client(holding, scope, view))
            }
            AssignedName::Reserved(name) => Some(&**name),
            AssignedName::Absent | AssignedName::Computed(_) => None,
        };
        let option82 = &holding.relay_agent_information[..];
        Some(LeaseDetails {
            subnet_id: subnet_id.flatten(),
            reserved_hostname: name.map(str::to_owned),
            lease_seconds,
            preferred_seconds: holding.ipv6.as_ref().map(|lease| lease.preferred_seconds),
            relay_agent_information: (!option82.is_empty()).then(|| hex(option82)),
        })
    }
}

fn device_keys(holding: &Holding) -> [Option<HostKey<'_>>; 2] {
    let identifier = match &holding.ipv6 {
        Some(lease) => Some(HostKey::Duid(lease.duid())),
        None => HostKey::of_client(&holding.client),
    };
    [identifier, Some(HostKey::Hardware(&holding.hardware))]
}

/// Returns the hostname that is reserved with the address, unless that is for another device.
fn name_of_address<'v>(holding: &Holding, view: &'v impl LedgerView) -> Option<&'v str> {
    let reserved = Reserved::of(view, holding.address)?;
    let own = device_keys(holding);
    reserved.keys().iter().find(|key| !key.names_device() || own.contains(&HostKey::of(key)))?;
    match reserved {
        Reserved::Reservation(reservation) => reservation.host_name.as_deref(),
        Reserved::Reservation6(reservation) => reservation.host_name.as_deref(),
        Reserved::Host(host) => host.host_name.as_deref(),
    }
}

/// Returns the hostname of a host that has a dynamic address.
fn name_of_client<'v>(
    holding: &Holding,
    subnet: Option<HostScope>,
    view: &'v impl LedgerView,
) -> Option<&'v str> {
    let vpn = holding.ipv6.as_ref().map_or(holding.address.vpn, |lease| lease.vpn());
    view.hosts().find(vpn, &device_keys(holding), subnet.into_iter())?.host_name.as_deref()
}
