//! Decides whether an IPv4 address belongs to a subscriber line instead of a client [AV-Q16].
//!
//! The lease keeps the key of its client, because a unicast renewal has no option 82. The line is
//! read from the option 82 that is stored with the lease.

use super::device::is_same_line;
use crate::{Bind, Binding, LedgerView, Line, Reserved, Settings, Version, relay_sub_option};
use std::net::Ipv4Addr;

/// The identifier to which the addresses of an IPv4 subnet belong.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum IdentifyBy4 {
    /// The client identifier, or else the MAC address.
    #[default]
    Client,
    /// The Agent Circuit ID, within its Agent Remote ID or else its relay agent.
    CircuitId,
    /// The Agent Remote ID.
    RemoteId,
    /// The Subscriber-ID.
    SubscriberId,
}

/// Where a DHCPv4 client is connected, as its relay agent reports it.
#[derive(Clone, Copy, Debug)]
pub struct Location<'a> {
    /// The relay agent's address; 0.0.0.0 if there is none.
    pub giaddr: Ipv4Addr,
    /// Option 82. Empty if there is none.
    pub information: &'a [u8],
}

/// The result of comparing the line of a lease with that of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LineMatch {
    /// It is the same line.
    Same,
    /// It is certainly another line.
    Other,
    /// An identifier is missing, or two unrelated relay agents use the same circuit ID.
    Unknown,
}

impl<'a> Location<'a> {
    /// The code of the Agent Circuit ID (RFC 3046 §3.1).
    pub const CIRCUIT_ID: u8 = 1;
    /// The code of the Agent Remote ID (RFC 3046 §3.2).
    pub const REMOTE_ID: u8 = 2;
    /// The code of the Subscriber-ID (RFC 3993 §3).
    pub const SUBSCRIBER_ID: u8 = 6;

    /// Returns a sub-option. An empty one identifies nothing, so it counts as missing.
    pub fn identifier(self, code: u8) -> Option<&'a [u8]> {
        relay_sub_option(self.information, code).filter(|value| !value.is_empty())
    }
}

impl IdentifyBy4 {
    /// The first version in which an address can belong to a line.
    pub const SINCE: Version = Version(9);

    /// Returns the code of the sub-option that identifies a line.
    pub fn sub_option(self) -> Option<u8> {
        match self {
            IdentifyBy4::Client => None,
            IdentifyBy4::CircuitId => Some(Location::CIRCUIT_ID),
            IdentifyBy4::RemoteId => Some(Location::REMOTE_ID),
            IdentifyBy4::SubscriberId => Some(Location::SUBSCRIBER_ID),
        }
    }

    /// Compares the line of a lease with a location, by this identifier.
    pub fn compare(
        self,
        lease: &Binding,
        location: Location<'_>,
        settings: &Settings,
    ) -> LineMatch {
        let Some(code) = self.sub_option() else { return LineMatch::Unknown };
        let stored = lease.location();
        let both = |code| stored.identifier(code).zip(location.identifier(code));
        let Some((known, sent)) = both(code) else { return LineMatch::Unknown };
        if known != sent {
            return LineMatch::Other;
        }
        if self != IdentifyBy4::CircuitId {
            return LineMatch::Same;
        }
        let lines = [stored, location].map(|place| {
            Line::new(place.giaddr, place.identifier(Location::REMOTE_ID), Some(sent))
        });
        if is_same_line(lines, lease.vpn(), settings) {
            LineMatch::Same
        } else if both(Location::REMOTE_ID).is_some() {
            LineMatch::Other
        } else {
            LineMatch::Unknown
        }
    }
}

impl Binding {
    /// Returns the location from which the IPv4 lease was last requested.
    pub fn location(&self) -> Location<'_> {
        Location { giaddr: self.giaddr, information: self.details.relay_agent_information() }
    }

    /// Compares the lease's line with a location, by the `identify_by` of the lease's subnet.
    pub fn compare_line(&self, location: Location<'_>, settings: &Settings) -> LineMatch {
        let subnet = settings.subnet_of(self.address);
        let identify_by = subnet.map_or(IdentifyBy4::Client, |subnet| subnet.clients.identify_by);
        identify_by.compare(self, location, settings)
    }
}

/// True if the operator has declared that the lease belongs to the line at this location.
pub(crate) fn belongs_to(view: &impl LedgerView, lease: &Binding, location: Location<'_>) -> bool {
    let settings = &view.globals().settings;
    let is_reserved_for_line = |reserved: Reserved<'_>| {
        reserved.allows_transfer()
            && reserved.keys().iter().any(|key| {
                key.is_line_of(lease.stored_fields(), settings)
                    && key.fits_line(settings, |code| location.identifier(code))
            })
    };
    view.globals().version >= IdentifyBy4::SINCE
        && lease.is_ipv4()
        && (lease.compare_line(location, settings) == LineMatch::Same
            || Reserved::of(view, lease.address).is_some_and(is_reserved_for_line))
}

/// True if the promise would move a pool address away from the line to which it belongs. Servers do
/// not propose that, but the requests of a device that has just moved can overtake each other.
pub(crate) fn leaves_its_line(view: &impl LedgerView, bind: &Bind) -> bool {
    let information = bind.details.relay_agent_information();
    let location = Location { giaddr: bind.giaddr, information };
    bind.reservation.is_none()
        && !information.is_empty()
        && view.binding(bind.address).is_some_and(|lease| {
            lease.details.relay_agent_information() != information
                && lease.compare_line(location, &view.globals().settings) == LineMatch::Other
        })
}
