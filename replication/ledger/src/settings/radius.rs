//! `[radius]`: the servers that authorize subscribers and record their sessions.

use crate::{Binding, HostKey, Location, NamedKey, Octets, ReservationKey, Settings, StoredFields};
use std::net::{IpAddr, SocketAddr};

/// The RADIUS settings of a cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RadiusSettings {
    /// The servers for Access-Requests, in order of preference. Empty if nobody is authorized.
    pub servers: Vec<SocketAddr>,
    /// The servers for Accounting-Requests, in order of preference. Empty if there is no accounting.
    pub accounting_servers: Vec<SocketAddr>,
    /// The shared secret. It is encrypted in the ledger.
    pub secret: Octets,
    /// User-Password, encrypted like the secret. If it is empty, the user name is sent instead.
    pub password: Octets,
    /// NAS-IP-Address or NAS-IPv6-Address. All members send the same one.
    pub nas_address: IpAddr,
    /// NAS-Identifier. It is not sent if it is empty.
    pub nas_identifier: String,
    /// The identity of a DHCPv4 subscriber.
    pub user_name: UserNameSource,
    /// The identity of a DHCPv6 subscriber.
    pub user_name6: UserNameSource,
    /// How a MAC address is written in User-Name.
    pub mac_format: MacFormat,
    /// The time after which a known subscriber is authorized again, in seconds.
    pub recheck_seconds: u32,
    /// True if new clients get short leases while they cannot be authorized.
    pub admits_all_if_unreachable: bool,
    /// Nobody is blocked while a server rejects more than this percentage of known subscribers.
    pub reject_limit_percent: u8,
    /// The time between the Interim-Updates of a session, in seconds. 0 sends none.
    pub interim_seconds: u32,
}

/// The part of a message that identifies a subscriber. Every lease stores it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum UserNameSource {
    /// The hardware address.
    #[default]
    Mac,
    /// The client identifier (option 61), or the DUID.
    ClientId,
    /// The Agent Circuit ID, or the Interface-Id.
    CircuitId,
    /// The Agent Remote ID, or the Remote-ID.
    RemoteId,
    /// The Subscriber-ID.
    SubscriberId,
    /// The `[[key]]` with this name.
    Key(String),
}

/// The text form of a MAC address.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MacFormat {
    /// The text between two bytes.
    pub separator: String,
    /// True for the digits A to F, false for a to f.
    pub is_upper_case: bool,
}

impl RadiusSettings {
    /// Returns the source of the user name in one address family.
    pub fn user_name_source(&self, is_ipv6: bool) -> &UserNameSource {
        if is_ipv6 { &self.user_name6 } else { &self.user_name }
    }
}

impl UserNameSource {
    /// True if `key` is of the kind that this source selects.
    pub fn selects(&self, key: HostKey<'_>) -> bool {
        match (self, key) {
            (UserNameSource::Key(name), HostKey::Named(key)) => key.name() == name.as_bytes(),
            (UserNameSource::Mac, HostKey::Hardware(hardware)) => !hardware.octets().is_empty(),
            (UserNameSource::ClientId, HostKey::ClientIdentifier(id) | HostKey::Duid(id))
            | (UserNameSource::CircuitId, HostKey::CircuitId(id))
            | (UserNameSource::RemoteId, HostKey::RemoteId(id))
            | (UserNameSource::SubscriberId, HostKey::SubscriberId(id)) => !id.is_empty(),
            _ => false,
        }
    }

    /// Returns the identity of the holder of a lease, or `None` if its messages had none.
    pub fn key_of_lease(&self, lease: &Binding, settings: &Settings) -> Option<ReservationKey> {
        let StoredFields { client, hardware, details, .. } = lease.stored_fields();
        let sub_option = |code| details.relay_sub_option(code).map(Octets::from);
        let key = match self {
            UserNameSource::Mac => ReservationKey::Hardware(*hardware),
            UserNameSource::ClientId => match lease.ipv6() {
                Some(lease) => ReservationKey::Duid(lease.duid().into()),
                None => ReservationKey::ClientIdentifier(client.identifier()?.into()),
            },
            UserNameSource::CircuitId => {
                ReservationKey::CircuitId(sub_option(Location::CIRCUIT_ID)?)
            }
            UserNameSource::RemoteId => ReservationKey::RemoteId(sub_option(Location::REMOTE_ID)?),
            UserNameSource::SubscriberId => {
                ReservationKey::SubscriberId(sub_option(SUBSCRIBER_ID)?)
            }
            UserNameSource::Key(name) => {
                let value = settings.key(name.as_bytes())?.value_of_lease(lease.stored_fields())?;
                ReservationKey::Named(Box::new(NamedKey::defined(name, value[..].into())))
            }
        };
        self.selects(HostKey::of(&key)?).then_some(key)
    }
}

/// The code of the Subscriber-ID sub-option (RFC 3993).
const SUBSCRIBER_ID: u8 = 6;
