//! Addresses that are reserved for single clients.

use crate::hosts::reserved::names_holder;
use crate::{
    Binding, Boot, ClientKey, Condition, HardwareAddress, KeyDefinition, Location, NamedKey,
    NamedKeyRef, Octets, OptionValue, Settings, StoredFields,
};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::net::Ipv4Addr;

/// The key by which a reservation recognises its client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum ReservationKey {
    /// The hardware address: htype and chaddr.
    Hardware(HardwareAddress),
    /// The client identifier (option 61).
    ClientIdentifier(Octets),
    /// The Agent Circuit ID (RFC 3046 §3.1).
    CircuitId(Octets),
    /// The Agent Remote ID (RFC 3046 §3.2).
    RemoteId(Octets),
    /// The Subscriber-ID (RFC 3993).
    SubscriberId(Octets),
    /// The Relay Agent Identifier (RFC 6925) of a relay agent that has only one client.
    RelayId(Octets),
    /// The text of an expression.
    Matching(Octets),
    /// The DUID of a DHCPv6 client.
    Duid(Octets),
    /// A key that is derived from the message, such as a switch and its port.
    Named(Box<NamedKey>),
}

impl ReservationKey {
    /// True if the key belongs to one device. Other keys name a line, with perhaps several devices.
    pub fn names_device(&self) -> bool {
        matches!(
            self,
            ReservationKey::Hardware(_)
                | ReservationKey::ClientIdentifier(_)
                | ReservationKey::Duid(_)
        )
    }

    /// The code and value of the sub-option of option 82 that this key stands for.
    pub fn relay_sub_option(&self) -> Option<(u8, &[u8])> {
        // RFC 3046 §3, RFC 3993 §3 and RFC 6925 §5.
        match self {
            ReservationKey::CircuitId(octets) => Some((1, octets)),
            ReservationKey::RemoteId(octets) => Some((2, octets)),
            ReservationKey::SubscriberId(octets) => Some((6, octets)),
            ReservationKey::RelayId(octets) => Some((12, octets)),
            _ => None,
        }
    }

    /// Returns the key if it is a value of a `[[key]]` of the configuration.
    pub fn defined(&self) -> Option<&NamedKey> {
        match self {
            ReservationKey::Named(key) if !key.borrowed().is_switch_port() => Some(key),
            _ => None,
        }
    }

    /// True if the key names the line whose relay agent sends these sub-options.
    pub(crate) fn fits_line<'a>(
        &self,
        settings: &Settings,
        sub_option: impl Fn(u8) -> Option<&'a [u8]>,
    ) -> bool {
        if let Some(key) = self.defined() {
            let value = settings.key(&key.name).and_then(|known| known.value_of_line(sub_option));
            return value.is_some_and(|value| *value == *key.value);
        }
        if let ReservationKey::Named(key) = self {
            let [remote_id, circuit_id] =
                [Location::REMOTE_ID, Location::CIRCUIT_ID].map(sub_option);
            return NamedKeyRef::switch_port(remote_id, circuit_id) == Some(key.borrowed());
        }
        self.relay_sub_option().is_some_and(|(code, id)| sub_option(code) == Some(id))
    }

    /// True if the key is in the option 82 that the lease has stored, or follows from its stored
    /// fields. A `[[key]]` that uses other fields fits every lease, so that nobody's address is
    /// taken away on a guess.
    pub fn is_line_of(&self, lease: StoredFields<'_>, settings: &Settings) -> bool {
        match self.defined() {
            Some(key) => {
                settings.key(&key.name).is_some_and(|known| known.may_have(lease, &key.value))
            }
            None => self.fits_line(settings, |code| lease.details.relay_sub_option(code)),
        }
    }

    /// True if the key consists of identifiers that a relay agent adds.
    pub fn names_line(&self, definitions: &[KeyDefinition]) -> bool {
        match self.defined() {
            Some(key) => definitions
                .iter()
                .any(|known| *known.name.as_bytes() == *key.name && known.identifies_line()),
            None => matches!(self, ReservationKey::Named(_)) || self.relay_sub_option().is_some(),
        }
    }

    /// True if the key is the client identifier or the hardware address of this client. Other keys
    /// depend on the relay agent or on a message, so they may fit several clients.
    pub fn names_client(&self, client: &ClientKey, hardware: &HardwareAddress) -> bool {
        match self {
            ReservationKey::Hardware(reserved) => reserved == hardware,
            ReservationKey::ClientIdentifier(reserved) => {
                client.identifier() == Some(&reserved[..])
            }
            ReservationKey::CircuitId(_)
            | ReservationKey::RemoteId(_)
            | ReservationKey::SubscriberId(_)
            | ReservationKey::RelayId(_)
            | ReservationKey::Duid(_)
            | ReservationKey::Named(_)
            | ReservationKey::Matching(_) => false,
        }
    }
}

impl fmt::Display for ReservationKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ReservationKey::Hardware(hardware) => write!(f, "mac {hardware}"),
            ReservationKey::ClientIdentifier(octets) => write!(f, "client-id {octets}"),
            ReservationKey::CircuitId(octets) => write!(f, "circuit-id {octets}"),
            ReservationKey::RemoteId(octets) => write!(f, "remote-id {octets}"),
            ReservationKey::SubscriberId(octets) => write!(f, "subscriber-id {octets}"),
            ReservationKey::RelayId(octets) => write!(f, "relay-id {octets}"),
            ReservationKey::Duid(octets) => write!(f, "duid {octets}"),
            ReservationKey::Named(key) => key.fmt(f),
            ReservationKey::Matching(text) => {
                write!(f, "match {}", String::from_utf8_lossy(text))
            }
        }
    }
}

/// An address that is reserved for one client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reservation {
    /// The key of the client.
    pub key: ReservationKey,
    /// The address, which is inside the subnet, and inside or outside its pools.
    pub address: Ipv4Addr,
    /// Option 12 for this client.
    pub host_name: Option<String>,
    /// Options for this client. They take precedence over those of its subnet.
    pub options: Vec<OptionValue>,
    /// The boot server and boot file for this client. They take precedence over those of its
    /// subnet.
    pub boot: Boot,
    /// The condition of a [`ReservationKey::Matching`]. None for other keys.
    pub condition: Option<Box<Condition>>,
    /// A new device on the line takes over the lease [AV-Q16].
    pub allows_transfer: bool,
}

impl Reservation {
    /// A reservation without host name, options or boot file.
    pub fn new(key: ReservationKey, address: Ipv4Addr) -> Reservation {
        Reservation {
            key,
            address,
            host_name: None,
            options: Vec::new(),
            boot: Boot::default(),
            condition: None,
            allows_transfer: false,
        }
    }

    /// True if the reservation is for the client of this binding.
    pub fn names_holder(&self, binding: &Binding) -> bool {
        names_holder(&self.key, binding)
    }
}
