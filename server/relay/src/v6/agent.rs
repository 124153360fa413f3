//! The DHCPv6 relay agent: which messages are relayed, in which Relay-forward, and to which
//! interface a Relay-reply belongs.

use crate::circuits::Circuits;
use crate::drop_reason::RelayDropReason;
use crate::settings::{ConcentratorSettings, InterfaceIndex};
use crate::tracking::Sender;
use crate::vpns::VPN_NAME;
use server_guard::Ipv6Prefix;
use server_link::EthernetAddress;
use server_wire::v6::{
    HOP_COUNT_LIMIT, MessageType, OptionCode, PORT_SERVER, RelayHeader, RelayLayer, RelayLayers,
    Writer,
};
use std::net::{Ipv6Addr, SocketAddrV6};
use std::sync::Arc;

/// The hardware type of Ethernet in option 79.
pub(super) const ETHERNET: u16 = 1;
/// The enterprise number in our Remote-ID: that of the Broadband Forum, which access nodes use.
const REMOTE_ID_ENTERPRISE: u32 = 3561;

/// The IPv6 addresses of an interface.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Link6 {
    /// All of them, with the lengths of their prefixes.
    pub(crate) addresses: Vec<(Ipv6Addr, u8)>,
}

impl Link6 {
    /// Reuses the allocation, so that link flaps do not fragment the heap.
    pub(crate) fn update(&mut self, new: &Link6) {
        self.addresses.clone_from(&new.addresses);
    }

    pub(crate) fn global(&self) -> impl Iterator<Item = (Ipv6Addr, u8)> {
        self.addresses.iter().copied().filter(|(address, _)| !address.is_unicast_link_local())
    }

    /// Returns the global prefixes that are on the link.
    pub(crate) fn networks(&self) -> impl Iterator<Item = Ipv6Prefix> {
        let all = self.global().map(|(address, length)| Ipv6Prefix::new(address, length));
        all.filter(|network| !network.is_address())
    }

    /// True if this is a single address in one of these prefixes.
    pub(crate) fn has_on_link(&self, prefix: Ipv6Prefix) -> bool {
        prefix.is_address() && self.networks().any(|network| network.covers(prefix))
    }
}

/// A datagram from the clients' side.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Request6<'a> {
    pub(crate) sender: Sender,
    pub(crate) source: SocketAddrV6,
    pub(crate) is_unicast: bool,
    pub(crate) octets: &'a [u8],
}

/// The relay agent of all interfaces.
#[derive(Debug)]
pub(crate) struct Agent6 {
    settings: Arc<ConcentratorSettings>,
    /// The DUID of this machine.
    pub(crate) relay_id: Vec<u8>,
    /// The addresses of each interface.
    pub(crate) links: Vec<Link6>,
    circuits: Circuits,
}

impl Agent6 {
    pub(super) fn new(settings: Arc<ConcentratorSettings>, relay_id: Vec<u8>) -> Agent6 {
        let links = vec![Link6::default(); settings.interfaces.len()];
        Agent6 { circuits: Circuits::of(&settings), settings, relay_id, links }
    }

    pub(crate) fn link(&self, interface: InterfaceIndex) -> &Link6 {
        &self.links[usize::from(interface.0)]
    }

    /// Returns the address by which the servers know the link of an interface. It is the lowest
    /// one, because the kernel's order changes. Without any, they have only the Interface-Id.
    pub(crate) fn link_address(&self, interface: InterfaceIndex) -> Option<Ipv6Addr> {
        let lowest = || self.link(interface).global().map(|(address, _)| address).min();
        self.settings.interface(interface).ipv6.link_address.or_else(lowest)
    }

    /// Checks whether a datagram may be relayed, and returns the header of its Relay-forward.
    fn header_for(&self, request: &Request6<'_>) -> Result<RelayHeader, RelayDropReason> {
        let (interface, peer_address) = (request.sender.interface, *request.source.ip());
        let Ok((layers, Some(&[innermost, _, _, _, ..]))) = RelayLayers::decode(request.octets)
        else {
            return Err(RelayDropReason::Undecodable);
        };
        check_type(MessageType(innermost))?;
        let is_own = self.link(interface).addresses.iter().any(|(own, _)| *own == peer_address);
        if is_own || peer_address.is_unspecified() || peer_address.is_multicast() {
            return Err(RelayDropReason::ForgedSource);
        }
        // [Z-03]
        let link_address = self.link_address(interface).unwrap_or(Ipv6Addr::UNSPECIFIED);
        let header = RelayHeader {
            message_type: MessageType::RELAY_FORWARD,
            hop_count: 0,
            link_address,
            peer_address,
        };
        let Some(RelayLayer { header: below, .. }) = layers.outermost() else {
            return if request.is_unicast { Err(RelayDropReason::Unicast) } else { Ok(header) };
        };
        check_type(below.message_type)?;
        // [Z-09]
        if !self.settings.interface(interface).trusts_option_82 {
            return Err(RelayDropReason::ForgedRelayInformation);
        }
        // [Z-06]
        if below.hop_count >= HOP_COUNT_LIMIT {
            return Err(RelayDropReason::Hops);
        }
        let link_address =
            if peer_address.is_unicast_link_local() { link_address } else { Ipv6Addr::UNSPECIFIED };
        Ok(RelayHeader { hop_count: below.hop_count + 1, link_address, ..header })
    }

    /// Returns the Relay-forward for a datagram.
    pub(super) fn wrap(&self, request: &Request6<'_>) -> Result<Vec<u8>, RelayDropReason> {
        let header = self.header_for(request)?;
        let Sender { interface, hardware } = request.sender;
        let configured = self.settings.interface(interface);
        let is_from_client = header.hop_count == 0;
        let port_below =
            Some(request.source.port()).filter(|port| !is_from_client && *port != PORT_SERVER);
        let mut out = Vec::with_capacity(request.octets.len() + 128);
        let written = Writer::append(&mut out, |writer| {
            writer.relay_header(&header);
            let mut option = |code, parts: &[&[u8]]| {
                writer.nested(code, |value| parts.iter().for_each(|part| value.octets(part)));
            };
            // [Z-04]
            let interface_id = configured.circuit_id.value(&configured.name, &hardware);
            option(OptionCode::INTERFACE_ID, &[interface_id.as_bytes()]);
            if let Some(remote_id) = &configured.remote_id {
                let remote_id = remote_id.value(&configured.name, &hardware);
                option(
                    OptionCode::REMOTE_ID,
                    &[&REMOTE_ID_ENTERPRISE.to_be_bytes(), remote_id.as_bytes()],
                );
            }
            // [Z-10]
            option(OptionCode::RELAY_ID, &[&self.relay_id]);
            // [Z-05]
            if is_from_client && !request.sender.is_point_to_point() {
                option(OptionCode::CLIENT_LINKLAYER_ADDRESS, &[&ETHERNET.to_be_bytes(), &hardware]);
            }
            // [Z-08]
            if port_below.is_some() || self.settings.source_port.is_some() {
                option(OptionCode::RELAY_SOURCE_PORT, &[&port_below.unwrap_or(0).to_be_bytes()]);
            }
            if let Some(vpn) = &configured.vpn {
                option(OptionCode::VSS, &[&[VPN_NAME], vpn.as_bytes()]);
            }
            // [Z-01]
            option(OptionCode::RELAY_MESSAGE, &[request.octets]);
        });
        written.map(|()| out).map_err(|_| RelayDropReason::Undecodable)
    }

    /// [Z-07] Returns the interface of a layer of ours: by its Interface-Id, or else by its
    /// link-address. `hardware` returns the address that the peer has on an interface.
    pub(super) fn interface_of(
        &self,
        layer: &RelayLayer<'_>,
        hardware: impl Fn(InterfaceIndex) -> Option<EthernetAddress>,
    ) -> Option<InterfaceIndex> {
        if let Some(id) = layer.interface_id() {
            return self.circuits.interface(&self.settings, id, hardware);
        }
        let all = self.settings.all_interfaces().map(|(interface, _)| interface);
        let mut same = all.filter(|it| self.link_address(*it) == Some(layer.header.link_address));
        same.next().filter(|_| same.next().is_none())
    }
}

/// Refuses the types that no subscriber may send to a server. Unknown ones pass [Z-01].
fn check_type(message_type: MessageType) -> Result<(), RelayDropReason> {
    match message_type {
        // [Z-02]
        MessageType::ADVERTISE
        | MessageType::REPLY
        | MessageType::RECONFIGURE
        | MessageType::RELAY_REPLY
        | MessageType::ADDR_REG_REPLY => Err(RelayDropReason::WrongDirection),
        // The servers permit the leasequeries of this device.
        MessageType::LEASEQUERY | MessageType::ACTIVE_LEASEQUERY => {
            Err(RelayDropReason::MessageType)
        }
        _ => Ok(()),
    }
}
