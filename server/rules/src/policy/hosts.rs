//! Finds the host of a client.

use crate::network_index::NetworkIndex;
use crate::v4::parsed_message::RelayOptions;
use replication_ledger::{Binding, ClientKey, HardwareAddress, Host, HostKey, HostTable, Settings};

/// Returns the keys by which a host may name a client, the most important one first.
#[inline]
pub(crate) fn host_keys<'a>(
    client: &'a ClientKey,
    hardware: &'a HardwareAddress,
    relay: &RelayOptions<'a>,
) -> [Option<HostKey<'a>>; 6] {
    [
        HostKey::of_client(client),
        Some(HostKey::Hardware(hardware)),
        relay.circuit_id.map(HostKey::CircuitId),
        relay.remote_id.map(HostKey::RemoteId),
        relay.subscriber_id.map(HostKey::SubscriberId),
        relay.relay_id.map(HostKey::RelayId),
    ]
}

/// Returns the host that the client of a lease is at its next renewal. `index` is that of
/// `settings`.
pub fn host_of_lease<'h>(
    binding: &Binding,
    hosts: &'h HostTable,
    settings: &Settings,
    index: &NetworkIndex,
) -> Option<&'h Host> {
    let relay = RelayOptions::stored(&binding.relay_agent_information);
    let link = settings.subnet_position(binding.address).map_or(&[][..], |place| index.link(place));
    let prefixes = link.iter().filter_map(|place| Some(settings.subnets.get(*place)?.prefix));
    let keys = host_keys(&binding.client, &binding.hardware, &relay);
    hosts.find(binding.address.vpn, &keys, prefixes)
}
