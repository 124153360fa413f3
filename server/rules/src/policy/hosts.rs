//! Finds the host of a client.

use crate::network_index::NetworkIndex;
use crate::policy::keys::{BuiltInKeys, KeyValues};
use crate::radius::radius_host_of_lease;
use crate::v4::parsed_message::RelayOptions;
use replication_ledger::{
    Binding, ClientKey, HardwareAddress, Host, HostKey, HostTable, LeaseKey, NamedKeyRef, Settings,
    StoredFields,
};
use server_wire::SubOptionCode;

/// Returns the keys by which a host may name a client, the most important one first.
#[inline]
pub(crate) fn host_keys<'a>(
    client: &'a ClientKey,
    hardware: &'a HardwareAddress,
    relay: &RelayOptions<'a>,
) -> BuiltInKeys<'a> {
    [
        HostKey::of_client(client),
        Some(HostKey::Hardware(hardware)),
        NamedKeyRef::switch_port(relay.remote_id, relay.circuit_id).map(HostKey::Named),
        relay.circuit_id.map(HostKey::CircuitId),
        relay.remote_id.map(HostKey::RemoteId),
        relay.subscriber_id.map(HostKey::SubscriberId),
        relay.relay_id.map(HostKey::RelayId),
    ]
}

/// Returns the same keys for a DHCPv6 client.
pub(crate) fn host_keys6<'a>(
    duid: Option<&'a [u8]>,
    hardware: &'a HardwareAddress,
    [interface_id, remote_id, subscriber_id, relay_id]: [Option<&'a [u8]>; 4],
) -> BuiltInKeys<'a> {
    [
        duid.map(HostKey::Duid),
        (!hardware.octets().is_empty()).then_some(HostKey::Hardware(hardware)),
        NamedKeyRef::switch_port(remote_id, interface_id).map(HostKey::Named),
        interface_id.map(HostKey::CircuitId),
        remote_id.map(HostKey::RemoteId),
        subscriber_id.map(HostKey::SubscriberId),
        relay_id.map(HostKey::RelayId),
    ]
}

/// Returns the host that the client of a lease is at its next renewal. `index` is that of
/// `settings`. Named keys count only if the lease stores all fields that they use.
pub fn host_of_lease<'h>(
    binding: &Binding,
    hosts: &'h HostTable,
    settings: &'h Settings,
    index: &NetworkIndex,
) -> Option<&'h Host> {
    let mut named = KeyValues::new(settings, |key| key.value_of_lease(binding.stored_fields()));
    let lease = (binding.address, binding.stored_fields());
    find_host_of_lease(lease, &mut named, hosts, settings, index)
        .or_else(|| radius_host_of_lease(binding, hosts, settings, index))
}

/// Like [`host_of_lease`], with the caller's values of the named keys, and without RADIUS hosts.
pub(crate) fn find_host_of_lease<'h>(
    (address, stored): (LeaseKey, StoredFields<'_>),
    named: &mut KeyValues<'h>,
    hosts: &'h HostTable,
    settings: &Settings,
    index: &NetworkIndex,
) -> Option<&'h Host> {
    if let Some(lease) = stored.details.v6() {
        let codes = [
            SubOptionCode::CIRCUIT_ID,
            SubOptionCode::REMOTE_ID,
            SubOptionCode::SUBSCRIBER_ID,
            SubOptionCode::RELAY_ID,
        ];
        let keys = host_keys6(
            Some(lease.duid()),
            stored.hardware,
            codes.map(|code| stored.details.relay_sub_option(code.0)),
        );
        let subnet = settings.ipv6.subnet_position(lease.vpn(), lease.link());
        let link = subnet.map_or(&[][..], |subnet| index.v6.host_scopes(subnet));
        return named.find_host(hosts, lease.vpn(), &keys, link.iter().copied());
    }
    let relay = RelayOptions::stored(stored.details.relay_agent_information());
    let link = settings.subnet_position(address).map_or(&[][..], |place| index.link(place));
    let prefixes = link.iter().filter_map(|place| Some(settings.subnets.get(*place)?.prefix));
    let keys = host_keys(stored.client, stored.hardware, &relay);
    named.find_host(hosts, address.vpn, &keys, prefixes)
}
