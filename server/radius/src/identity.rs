//! The attributes that name a subscriber and this cluster, in access and accounting alike.

use crate::packet::{Attributes, VALUE_LEN_MAX, attribute};
use replication_ledger::{
    Globals, HardwareAddress, HostScope, MacFormat, RadiusSettings, ReservationKey, VpnAddress,
};
use server_rules::radius::Subscriber;
use std::net::IpAddr;

/// Returns the User-Name of the subscriber with this key. Identifiers of a line are text if they
/// are printable ASCII. Everything else is hexadecimal.
pub fn user_name(key: &ReservationKey, settings: &RadiusSettings) -> String {
    match key {
        ReservationKey::Hardware(hardware) => mac_text(hardware.octets(), &settings.mac_format),
        ReservationKey::ClientIdentifier(id) | ReservationKey::Duid(id) => hexadecimal(id, ":"),
        ReservationKey::CircuitId(id)
        | ReservationKey::RemoteId(id)
        | ReservationKey::SubscriberId(id)
        | ReservationKey::RelayId(id)
        | ReservationKey::Matching(id) => text_or_hexadecimal(id),
        ReservationKey::Named(key) => text_or_hexadecimal(&key.value),
    }
}

/// Returns `None` if the user name is too long for RADIUS: a shortened one could name another
/// subscriber.
pub(crate) fn sendable_user_name(
    key: &ReservationKey,
    settings: &RadiusSettings,
) -> Option<String> {
    Some(user_name(key, settings)).filter(|name| name.len() <= VALUE_LEN_MAX)
}

/// Returns the attributes of an Access-Request that identify the subscriber, its place and this
/// cluster. Returns `None` if the user name is too long.
pub(crate) fn attributes(
    subscriber: &Subscriber,
    globals: &Globals,
    settings: &RadiusSettings,
) -> Option<Attributes> {
    let mut attributes = Attributes::default();
    attributes.add(attribute::USER_NAME, sendable_user_name(&subscriber.key, settings)?);
    add_place(&mut attributes, &subscriber.hardware, &subscriber.circuit_id, settings);
    if let Some(id) = subnet_id(subscriber, globals) {
        attributes.add(attribute::NAS_PORT, id.to_be_bytes());
    }
    Some(attributes)
}

/// Adds the attributes that name this cluster, the client's port and its device.
pub(crate) fn add_place(
    attributes: &mut Attributes,
    hardware: &HardwareAddress,
    circuit_id: &[u8],
    settings: &RadiusSettings,
) {
    match settings.nas_address {
        IpAddr::V4(address) => attributes.add(attribute::NAS_IP_ADDRESS, address.octets()),
        IpAddr::V6(address) => attributes.add(attribute::NAS_IPV6_ADDRESS, address.octets()),
    }
    attributes.add(attribute::NAS_IDENTIFIER, &settings.nas_identifier);
    let port = text_or_hexadecimal(circuit_id);
    if port.len() <= VALUE_LEN_MAX {
        attributes.add(attribute::NAS_PORT_ID, port);
    }
    attributes
        .add(attribute::CALLING_STATION_ID, mac_text(hardware.octets(), &settings.mac_format));
}

fn subnet_id(subscriber: &Subscriber, globals: &Globals) -> Option<u32> {
    let settings = &globals.settings;
    match subscriber.link {
        HostScope::Vpn => None,
        HostScope::Subnet(prefix) => {
            let address = VpnAddress { vpn: subscriber.vpn, ip: prefix.address };
            globals.subnet_ids.of(settings.subnet_of(address)?)
        }
        HostScope::Subnet6(prefix) => {
            globals.subnet_ids.of6(settings.ipv6.subnet_of(subscriber.vpn, prefix.address)?)
        }
    }
}

fn mac_text(bytes: &[u8], format: &MacFormat) -> String {
    let text = hexadecimal(bytes, &format.separator);
    if format.is_upper_case { text.to_ascii_uppercase() } else { text }
}

pub(crate) fn text_or_hexadecimal(bytes: &[u8]) -> String {
    match bytes.iter().all(|byte| (b' '..=b'~').contains(byte)) {
        true => String::from_utf8_lossy(bytes).into_owned(),
        false => hexadecimal(bytes, ":"),
    }
}

fn hexadecimal(bytes: &[u8], separator: &str) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().join(separator)
}
