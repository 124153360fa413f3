//! A lease as Kea shows it.

use super::relay_info;
use crate::pools;
use crate::subnets::SubnetFinder;
use ops_api::leases::Lease;
use ops_api::leases6::Lease6;
use ops_config::KeaVersion;
use ops_config::value::client_text;
use replication_ledger::{
    Binding, BindingState, Command, DnsNames, Globals, LedgerView, Prefix6, Timestamp,
};
use serde::Serialize;
use serde_json::Value;
use server_wire::Format;
use server_wire::options::format::hexadecimal;
use std::net::IpAddr;

const ASSIGNED: u8 = 0;
pub(super) const DECLINED: u8 = 1;

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) struct KeaLease {
    pub(super) ip_address: IpAddr,
    subnet_id: u32,
    state: u8,
    cltt: u64,
    valid_lft: u64,
    hostname: String,
    fqdn_fwd: bool,
    fqdn_rev: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    hw_address: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    client_id: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pool_id: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    user_context: Option<Value>,
    #[serde(flatten)]
    ipv6: Option<Fields6>,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct Fields6 {
    r#type: &'static str,
    duid: String,
    iaid: u32,
    preferred_lft: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    prefix_len: Option<u8>,
}

impl KeaLease {
    /// `None` for a lease that has ended. As in Kea, a declined address names no client.
    pub(super) fn of(
        binding: &Binding,
        view: &impl LedgerView,
        finder: &SubnetFinder,
        version: KeaVersion,
    ) -> Option<KeaLease> {
        let globals = view.globals();
        let state = state(binding, globals)?;
        let is_active = state == ASSIGNED;
        let is_current = version == KeaVersion::V3_2;
        // The time matters only for the remaining lifetime, which Kea does not show.
        let (cltt, expires, ipv6) = match Lease6::from_binding(binding, view, Timestamp(0)) {
            Some(lease) => (lease.cltt, Some(lease.expires), Fields6::of(binding, &lease)),
            None => {
                let lease = Lease::from_binding(binding, view, Timestamp(0));
                (lease.cltt, lease.expires, None)
            }
        };
        let hardware = if is_active { binding.hardware.octets() } else { &[] };
        let names = dns_names(binding, view);
        Some(KeaLease {
            ip_address: address(binding),
            subnet_id: subnet_id(binding, globals, finder),
            state,
            cltt,
            valid_lft: expires.map_or(u32::MAX.into(), |expires| expires.saturating_sub(cltt)),
            hostname: hostname(binding, view),
            fqdn_fwd: names.is_some_and(|names| names.forward),
            fqdn_rev: names.is_some_and(|names| names.reverse),
            hw_address: (ipv6.is_none() || !hardware.is_empty()).then(|| hexadecimal(hardware)),
            client_id: binding
                .client
                .identifier()
                .filter(|_| is_active && ipv6.is_none())
                .map(hexadecimal),
            pool_id: is_current.then(|| pool_id(binding, globals, finder)).flatten(),
            user_context: (is_current && is_active)
                .then(|| relay_info::user_context(binding))
                .flatten(),
            ipv6,
        })
    }
}

impl Fields6 {
    fn of(binding: &Binding, lease: &Lease6) -> Option<Fields6> {
        let (details, prefix) = (binding.ipv6()?, delegated(binding));
        Some(Fields6 {
            r#type: if prefix.is_some() { "IA_PD" } else { "IA_NA" },
            duid: hexadecimal(if binding.state == BindingState::Declined {
                &[0]
            } else {
                details.duid()
            }),
            iaid: details.iaid,
            preferred_lft: lease.preferred_until.saturating_sub(lease.cltt),
            prefix_len: prefix.map(|prefix| prefix.len),
        })
    }
}

/// Returns Kea's number for the state, or `None` if Kea would not have the lease.
pub(super) fn state(binding: &Binding, globals: &Globals) -> Option<u8> {
    match binding.state {
        BindingState::Active => Some(ASSIGNED),
        BindingState::Declined => Some(DECLINED),
        _ => is_revoked(binding, globals).then_some(ASSIGNED),
    }
}

/// True if the lease was ended early, for example with its reservation, and still holds its
/// address. Kea keeps such a lease, so tools expect to find and delete it. Older formats cannot
/// tell it from a lease that was deleted.
pub(super) fn is_revoked(binding: &Binding, globals: &Globals) -> bool {
    binding.state == BindingState::Reset
        && binding.until > globals.log_time.at
        && !binding.is_deleted()
        && globals.version >= Command::DELETE_LEASE_SINCE
}

pub(super) fn address(binding: &Binding) -> IpAddr {
    binding.ipv6().map_or(binding.address.ip.into(), |lease| lease.prefix.address.into())
}

pub(super) fn delegated(binding: &Binding) -> Option<Prefix6> {
    Some(binding.ipv6()?.prefix).filter(|prefix| !prefix.is_address())
}

pub(super) fn subnet_id(binding: &Binding, globals: &Globals, finder: &SubnetFinder) -> u32 {
    finder.id(globals, binding.vpn(), Some(link(binding)), delegated(binding))
}

/// Returns an address in the client's subnet.
fn link(binding: &Binding) -> IpAddr {
    delegated(binding).and(binding.ipv6()).map_or(address(binding), |lease| lease.link().into())
}

/// Kea omits the ID 0, and some clients refuse it.
fn pool_id(binding: &Binding, globals: &Globals, finder: &SubnetFinder) -> Option<u32> {
    let prefix = delegated(binding);
    let subnet = finder.subnet(globals, binding.vpn(), Some(link(binding)), prefix)?;
    let pools = match prefix {
        Some(_) => pools::prefix_pools(subnet, globals),
        None => pools::address_pools(subnet),
    };
    pools::id_at(&pools, address(binding)).filter(|id| *id != 0)
}

fn dns_names<'v>(binding: &Binding, view: &'v impl LedgerView) -> Option<&'v DnsNames> {
    let requested = view.names().get(binding.address)?.requested.as_ref()?;
    (requested.client == binding.client).then_some(&requested.records)
}

/// Returns the name in DNS, or else the one that the client sent, in lower case.
pub(super) fn hostname(binding: &Binding, view: &impl LedgerView) -> String {
    let name = match dns_names(binding, view) {
        _ if binding.state == BindingState::Declined => None,
        Some(names) => Format::DomainName.print_text(&names.name).pop(),
        None => client_text(binding.details.host_name()),
    };
    name.unwrap_or_default().to_ascii_lowercase()
}
