//! The identifiers of a message. They are parsed once, for the limits of rates, the decision, and
//! the table of recent clients.

use crate::why::drop_reason::DropReason;
use replication_ledger::{HardwareAddress, MacSource, RelayPath};
use server_wire::v6::{OptionCode, Packet, RelayLayer, Writer, duid};
use std::net::{Ipv6Addr, SocketAddrV6};

/// The hardware type of Ethernet.
const ETHERNET: u8 = 1;
/// The enterprise number of the DOCSIS vendor options.
const CABLELABS: u32 = 4491;
/// The DOCSIS sub-option in which a device sends its own MAC address.
const DEVICE_ID: u16 = 36;
/// The DOCSIS sub-option in which a CMTS sends the MAC address of the cable modem.
const CM_MAC_ADDRESS: u16 = 1026;
/// The room that a usual path needs, in octets.
const USUAL_PATH_LEN: usize = 160;

/// The sources of a MAC address that mean the same in every network.
const STANDARD_SOURCES: [MacSource; 4] =
    [MacSource::Relay, MacSource::Frame, MacSource::LinkLocal, MacSource::Duid];

/// The relay options that a lease keeps if there is no room for all.
const PATH_OPTIONS: [OptionCode; 7] = [
    OptionCode::INTERFACE_ID,
    OptionCode::REMOTE_ID,
    OptionCode::SUBSCRIBER_ID,
    OptionCode::RELAY_ID,
    OptionCode::VSS,
    OptionCode::CLIENT_LINKLAYER_ADDRESS,
    OptionCode::RELAY_SOURCE_PORT,
];

/// The origin of a received datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Arrival<'a> {
    /// Its IP source address.
    pub source: Ipv6Addr,
    /// Its UDP source port.
    pub source_port: u16,
    /// For a multicast: the addresses of the interface on which it arrived. `None` for unicast.
    pub link: Option<&'a [Ipv6Addr]>,
    /// The sender of its frame, if that is known.
    pub frame_source: Option<HardwareAddress>,
}

/// A message with the identifiers of its client and its line.
#[derive(Debug)]
pub struct ParsedMessage<'m> {
    /// The datagram.
    pub packet: &'m Packet<'m>,
    /// Its origin.
    pub arrival: Arrival<'m>,
    /// The Client Identifier.
    pub duid: Option<&'m [u8]>,
    /// The hardware address from any standard source, for `leasehold why`. A lease gets
    /// one only from the sources in `mac_from`. Empty if there is none.
    pub hardware: HardwareAddress,
    /// See [`crate::ParsedMessage::is_overdue`].
    pub is_overdue: bool,
    interface_id: Option<&'m [u8]>,
    remote_id: Option<&'m [u8]>,
    pub(crate) subscriber_id: Option<&'m [u8]>,
}

impl<'m> ParsedMessage<'m> {
    /// Parses a message.
    pub fn new(packet: &'m Packet<'m>, arrival: Arrival<'m>) -> ParsedMessage<'m> {
        let layers = &packet.layers;
        let mut parsed = ParsedMessage {
            packet,
            arrival,
            duid: packet.message.client_id,
            hardware: HardwareAddress::default(),
            is_overdue: false,
            interface_id: layers.option(OptionCode::INTERFACE_ID),
            // Without its enterprise number, it names the same line as in DHCPv4.
            remote_id: layers.outwards().find_map(RelayLayer::remote_id).map(|(_, id)| id),
            subscriber_id: layers.option(OptionCode::SUBSCRIBER_ID),
        };
        parsed.hardware = parsed.hardware_from(&STANDARD_SOURCES);
        parsed
    }

    /// Returns the Interface-Id nearest to the client.
    pub fn interface_id(&self) -> Option<&'m [u8]> {
        self.interface_id
    }

    /// Returns the Remote-ID nearest to the client, without its enterprise number.
    pub fn remote_id(&self) -> Option<&'m [u8]> {
        self.remote_id
    }

    /// True if the Remote-ID is known to name a whole link instead of a subscriber line.
    pub(crate) fn remote_id_names_link(&self) -> bool {
        let layers = self.packet.layers.outwards();
        super::cisco_remote_id::names_link(
            layers
                .map(|layer| (layer.header.link_address, layer.options.get(OptionCode::REMOTE_ID))),
        )
    }

    /// Returns the innermost link-address that is not zero, or else zero.
    pub fn link_address(&self) -> Ipv6Addr {
        self.packet.layers.link_address().unwrap_or(Ipv6Addr::UNSPECIFIED)
    }

    pub(crate) fn relay_id(&self) -> Option<&'m [u8]> {
        self.packet.layers.option(OptionCode::RELAY_ID)
    }

    pub(crate) fn is_relayed(&self) -> bool {
        !self.packet.layers.is_empty()
    }

    /// Returns the address from which the client has sent.
    pub(crate) fn client_address(&self) -> Ipv6Addr {
        self.packet.layers.innermost().map_or(self.arrival.source, |it| it.header.peer_address)
    }

    /// Returns the hardware address from the first of these sources that has one, or an empty one.
    // [V-05] The DUID is interpreted only if the operator asks for that.
    pub(crate) fn hardware_from(&self, sources: &[MacSource]) -> HardwareAddress {
        let found = sources.iter().find_map(|source| match source {
            // A client's own option 79 does not count.
            MacSource::Relay => hardware(
                self.packet.layers.outwards().find_map(RelayLayer::client_link_layer_address)?,
            ),
            MacSource::Frame => self.arrival.frame_source.filter(|_| !self.is_relayed()),
            MacSource::LinkLocal => HardwareAddress::in_link_local(self.client_address()),
            MacSource::Duid => hardware(duid::link_layer_address(self.duid?)?),
            MacSource::DocsisCmts => self.packet.layers.outwards().find_map(|layer| {
                ethernet(layer.options.vendor_sub_option(CABLELABS, CM_MAC_ADDRESS)?)
            }),
            MacSource::DocsisModem => {
                ethernet(self.packet.message.options.vendor_sub_option(CABLELABS, DEVICE_ID)?)
            }
            MacSource::RemoteId => ethernet(self.remote_id?),
        });
        found.unwrap_or_default()
    }

    /// Returns the one of these sources that has this address, unless it is a standard one.
    pub(crate) fn optional_source_of(
        &self,
        hardware: &HardwareAddress,
        sources: &[MacSource],
    ) -> Option<MacSource> {
        let mut optional = sources.iter().copied().filter(|it| !STANDARD_SOURCES.contains(it));
        optional.find(|it| !hardware.octets().is_empty() && self.hardware_from(&[*it]) == *hardware)
    }

    /// Returns the way back to the client, as a lease stores it.
    pub(crate) fn path(&self) -> Result<RelayPath, DropReason> {
        let sender = SocketAddrV6::new(self.arrival.source, self.arrival.source_port, 0, 0);
        let path_with = |is_kept: fn(OptionCode) -> bool| {
            let mut data = Vec::with_capacity(USUAL_PATH_LEN);
            Writer::append(&mut data, |to| self.packet.layers.write_relay_data(to, is_kept))
                .ok()?;
            RelayPath::new(sender, &data)
        };
        let path = path_with(|_| true).or_else(|| path_with(|code| PATH_OPTIONS.contains(&code)));
        path.ok_or(DropReason::RelayDataTooLong)
    }
}

/// `None` if DHCPv4 could not have this type or length. A part of an address would not be unique.
fn hardware((hardware_type, octets): (u16, &[u8])) -> Option<HardwareAddress> {
    let address = HardwareAddress::new(hardware_type.try_into().ok()?, octets);
    (address.octets() == octets && octets.iter().any(|octet| *octet != 0)).then_some(address)
}

/// `None` unless the value has the length of an Ethernet address.
fn ethernet(octets: &[u8]) -> Option<HardwareAddress> {
    hardware((ETHERNET.into(), octets)).filter(|_| octets.len() == 6)
}
