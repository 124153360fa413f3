//! The way by which a DHCPv6 client's message came. It gives a leasequery its relay data, a route
//! its next hop, and a Reconfigure its way back.

use super::short_octets::InlineOctets;
use crate::{HardwareAddress, Line};
use serde::{Deserialize, Serialize};
use std::net::{Ipv6Addr, SocketAddrV6};

/// The sender's address and port.
const SENDER_LEN: usize = 18;

/// A layer's message type, hop count and link-address, and the /64 prefix of its peer-address.
type HopStart = [u8; 26];
/// The beginning of a path that does not depend on the client: the sender, and the start of the
/// outermost layer.
pub(crate) type PathHead = [u8; SENDER_LEN + size_of::<HopStart>()];

const RELAY_MESSAGE: u16 = 9;
const VENDOR_OPTIONS: u16 = 17;
const INTERFACE_ID: u16 = 18;
const REMOTE_ID: u16 = 37;
const SUBSCRIBER_ID: u16 = 38;
const RELAY_ID: u16 = 53;
pub(crate) const CLIENT_LINK_LAYER_ADDRESS: u16 = 79;

/// The enterprise number of the DOCSIS vendor options.
const CABLELABS: [u8; 4] = 4491u32.to_be_bytes();
/// The DOCSIS sub-option with the MAC address of the cable modem.
const CM_MAC_ADDRESS: u16 = 1026;

/// The sender's address and port, then the Relay-forward message without the client's message
/// (RFC 5007 section 4.1.2.4). Empty if the way is unknown. A truncated part reads as missing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct RelayPath(InlineOctets<{ RelayPath::USUAL_LEN_MAX }>);

/// A borrowed [`RelayPath`]. Leases keep its two parts separately, because many share the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PathView<'a> {
    /// None if the path is shorter, as that of a direct client is.
    pub(crate) head: Option<&'a PathHead>,
    pub(crate) tail: &'a [u8],
}

/// One Relay-forward layer of a [`RelayPath`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PathHop<'a> {
    /// The number of relay agents before this one.
    pub hop_count: u8,
    /// The address that identifies the client's link, or `::`.
    pub link_address: Ipv6Addr,
    /// The client or relay agent from which the message was received.
    pub peer_address: Ipv6Addr,
    options: &'a [u8],
}

impl<'a> PathHop<'a> {
    fn of(message: &'a [u8]) -> Option<PathHop<'a>> {
        let (start, rest) = message.split_first_chunk()?;
        PathHop::of_parts(start, rest)
    }

    #[inline]
    fn of_parts(start: &HopStart, rest: &'a [u8]) -> Option<PathHop<'a>> {
        let [_, hop_count, link @ ..] = *start.first_chunk::<18>()?;
        let (&interface, options) = rest.split_first_chunk::<8>()?;
        let peer = *[*start.last_chunk()?, interface].as_flattened().first_chunk::<16>()?;
        Some(PathHop { hop_count, link_address: link.into(), peer_address: peer.into(), options })
    }

    /// The value of the first option with this code.
    pub fn option(&self, code: u16) -> Option<&'a [u8]> {
        values_of(self.options, code).next()
    }

    /// The codes and values of all options. The inner layers are the value of Relay Message.
    pub fn options(&self) -> impl Iterator<Item = (u16, &'a [u8])> + use<'a> {
        options_of(self.options)
    }
}

/// Returns the values of the options or sub-options with this code.
fn values_of(options: &[u8], code: u16) -> impl Iterator<Item = &[u8]> {
    options_of(options).filter_map(move |(this, value)| (this == code).then_some(value))
}

fn options_of(mut rest: &[u8]) -> impl Iterator<Item = (u16, &[u8])> {
    std::iter::from_fn(move || {
        let (code, tail) = rest.split_first_chunk()?;
        let (len, tail) = tail.split_first_chunk()?;
        let (value, tail) = tail.split_at_checked(u16::from_be_bytes(*len).into())?;
        rest = tail;
        Some((u16::from_be_bytes(*code), value))
    })
}

impl RelayPath {
    /// The longest path that a lease stores, in octets.
    pub const LEN_MAX: usize = 1024;
    /// The longest path that needs no allocation.
    pub(crate) const USUAL_LEN_MAX: usize = 158;

    /// `relay_message` is empty for a client on the server's own link. None if it is too long.
    pub fn new(sender: SocketAddrV6, relay_message: &[u8]) -> Option<RelayPath> {
        let parts = [&sender.ip().octets()[..], &sender.port().to_be_bytes(), relay_message];
        let fits = SENDER_LEN + relay_message.len() <= RelayPath::LEN_MAX;
        fits.then(|| RelayPath(InlineOctets::concat(parts)))
    }

    /// The path with these octets. None if there are too many, or too few for a sender.
    pub fn from_octets(octets: &[u8]) -> Option<RelayPath> {
        matches!(octets.len(), 0 | SENDER_LEN..=RelayPath::LEN_MAX)
            .then(|| RelayPath(InlineOctets::concat([octets])))
    }

    /// The Relay-forward message. Empty if no relay agent is known.
    pub fn relay_message(&self) -> &[u8] {
        self.get(SENDER_LEN..).unwrap_or_default()
    }

    /// Returns a view from which the hops and options can be read.
    pub fn view(&self) -> PathView<'_> {
        match self.split_first_chunk() {
            Some((head, tail)) => PathView { head: Some(head), tail },
            None => PathView { head: None, tail: self },
        }
    }
}

impl<'a> PathView<'a> {
    /// A copy in one piece.
    pub fn to_path(self) -> RelayPath {
        RelayPath(InlineOctets::joined(self.head.map_or(&[], |head| head), self.tail))
    }

    /// True if the way is unknown.
    pub fn is_empty(self) -> bool {
        self.tail.is_empty() && self.head.is_none()
    }

    /// The relay agent or client that sent the datagram, without a scope.
    pub fn sender(self) -> Option<SocketAddrV6> {
        let (&address, rest) =
            self.head.map_or(self.tail, |head| head).split_first_chunk::<16>()?;
        Some(SocketAddrV6::new(address.into(), u16::from_be_bytes(*rest.first_chunk()?), 0, 0))
    }

    fn outermost(self) -> Option<PathHop<'a>> {
        PathHop::of_parts(self.head?.last_chunk()?, self.tail)
    }

    /// The layers, the outermost first.
    pub fn hops(self) -> impl Iterator<Item = PathHop<'a>> {
        self.outermost().into_iter().chain(hops_in(self.options()))
    }

    /// The options of the outermost layer, which include all other layers.
    pub fn options(self) -> &'a [u8] {
        self.outermost().map_or(&[], |hop| hop.options)
    }

    /// The value of an option in the innermost layer that has it.
    pub fn option(self, code: u16) -> Option<&'a [u8]> {
        option_in(self.options(), code)
    }

    /// The innermost link-address that is not zero.
    pub fn link_address(self) -> Option<Ipv6Addr> {
        self.hops().map(|hop| hop.link_address).filter(|link| !link.is_unspecified()).last()
    }

    /// The value that corresponds to a sub-option of option 82 in DHCPv4. A Remote-ID comes without
    /// its enterprise number.
    pub fn sub_option(self, code: u8) -> Option<&'a [u8]> {
        PathView::sub_option_in(self.options(), code)
    }

    /// Like [`PathView::sub_option`], for a copy of [`PathView::options`].
    pub fn sub_option_in(options: &[u8], code: u8) -> Option<&[u8]> {
        match code {
            1 => option_in(options, INTERFACE_ID),
            2 => option_in(options, REMOTE_ID)?.get(size_of::<u32>()..),
            6 => option_in(options, SUBSCRIBER_ID),
            12 => option_in(options, RELAY_ID),
            _ => None,
        }
    }

    /// The smallest line of the client. `link` counts if no relay agent gave a link-address.
    pub fn line(self, link: Ipv6Addr) -> Line<'a> {
        Line::new6(self.link_address().unwrap_or(link), self.sub_option(2), self.sub_option(1))
    }

    /// True if a relay agent saw the client send from this MAC address, or from its EUI-64 address.
    pub(crate) fn has_client_mac(self, mac: &HardwareAddress) -> bool {
        let mut reported = self.hops().filter_map(|hop| hop.option(CLIENT_LINK_LAYER_ADDRESS));
        let peer = self.hops().last().map(|hop| hop.peer_address);
        reported.any(|value| value.strip_prefix(&[0, mac.htype()]) == Some(mac.octets()))
            || peer.and_then(HardwareAddress::in_link_local) == Some(*mac)
    }

    /// True if a relay agent sent this MAC address as that of a cable modem, or as its Remote-ID.
    pub(crate) fn has_modem_mac(self, mac: &HardwareAddress) -> bool {
        let of_vendors = self.hops().flat_map(|hop| values_of(hop.options, VENDOR_OPTIONS));
        let of_docsis = of_vendors.filter_map(|value| value.strip_prefix(&CABLELABS));
        let modems = of_docsis.flat_map(|value| values_of(value, CM_MAC_ADDRESS));
        modems.chain(self.sub_option(2)).any(|value| !value.is_empty() && value == mac.octets())
    }

    /// True if both name the same subscriber, perhaps through redundant relay agents.
    pub(crate) fn has_subscriber_of(self, other: PathView<'_>) -> bool {
        let is_same = |code| self.option(code) == other.option(code);
        self == other || [INTERFACE_ID, REMOTE_ID, SUBSCRIBER_ID].into_iter().all(is_same)
    }
}

/// Returns the layers inside the one that has these options.
fn hops_in(mut options: &[u8]) -> impl Iterator<Item = PathHop<'_>> {
    std::iter::from_fn(move || {
        let hop = PathHop::of(values_of(options, RELAY_MESSAGE).next()?)?;
        options = hop.options;
        Some(hop)
    })
}

fn option_in(options: &[u8], code: u16) -> Option<&[u8]> {
    let inner = hops_in(options).filter_map(|hop| hop.option(code)).last();
    inner.or_else(|| values_of(options, code).next())
}

impl std::ops::Deref for RelayPath {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_innermost_layer_counts_and_a_truncated_one_does_not() {
        let inner = [&[12, 0][..], &[0; 32], &[0, 18, 0, 1, 7]].concat();
        let options = [0, 18, 0, 1, 8, 0, 37, 0, 5, 0, 0, 0, 9, 4, 0, 9, 0, 39];
        let outer = [&[12, 1][..], &[1; 32], &options, &inner].concat();
        let sender = "[2001:db8::1]:547".parse().unwrap();
        let path = RelayPath::new(sender, &outer).unwrap();
        let path = path.view();
        assert_eq!((path.sender(), path.link_address()), (Some(sender), Some([1u8; 16].into())));
        assert_eq!(path.line(Ipv6Addr::UNSPECIFIED), Line::CircuitOfRemote(&[4], &[7]));
        for len in 0..outer.len() {
            let hops = RelayPath::new(sender, &outer[..len]).unwrap().view().hops().count();
            assert_eq!(hops, usize::from(len >= 34));
        }
        assert_eq!(RelayPath::new(sender, &[0; RelayPath::LEN_MAX]), None);
    }
}
