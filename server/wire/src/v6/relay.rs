//! The layers that relay agents put around a message (RFC 9915 section 9).

use super::message::set_once;
use super::{DecodeError, DecodeReason, MessageType, OptionCode, Options, Writer};
use crate::Vss;
use crate::reader::Reader;
use std::net::Ipv6Addr;

/// A relay agent drops a Relay-forward with this hop-count (RFC 9915 section 7.6).
pub const HOP_COUNT_LIMIT: u8 = 8;
/// The first relay agent counts 0 hops.
const LAYERS_MAX: usize = HOP_COUNT_LIMIT as usize + 1;
/// Only so many codes of an Echo Request count, which keeps the work linear.
const ECHOED_CODES_MAX: usize = 32;

/// A layer is refused if one of these is cut off: the message, and what names a link or a line.
const ESSENTIAL: [OptionCode; 5] = [
    OptionCode::RELAY_MESSAGE,
    OptionCode::INTERFACE_ID,
    OptionCode::REMOTE_ID,
    OptionCode::SUBSCRIBER_ID,
    OptionCode::VSS,
];

/// The fixed part of a layer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RelayHeader {
    /// Relay-forward or Relay-reply.
    pub message_type: MessageType,
    /// The number of relay agents between this one and the client.
    pub hop_count: u8,
    /// An address of the client's link, or zero.
    pub link_address: Ipv6Addr,
    /// The client or relay agent from which this one got the message.
    pub peer_address: Ipv6Addr,
}

impl RelayHeader {
    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        Some(Self {
            message_type: MessageType(reader.u8()?),
            hop_count: reader.u8()?,
            link_address: reader.address6()?,
            peer_address: reader.address6()?,
        })
    }
}

/// One Relay-forward or Relay-reply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RelayLayer<'a> {
    /// The fixed part.
    pub header: RelayHeader,
    /// All options, the Relay Message option included.
    pub options: Options<'a>,
}

impl<'a> RelayLayer<'a> {
    /// Decodes the outermost layer, whatever is inside.
    ///
    /// # Errors
    /// It is too short or of another type, or an essential option is malformed.
    pub fn decode(octets: &'a [u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(octets);
        let header = RelayHeader::read(&mut reader).ok_or(DecodeReason::Truncated)?;
        if !header.message_type.is_relay_layer() {
            return Err(DecodeReason::MisplacedType.into());
        }
        let options = Options::tolerant(reader.rest(), &ESSENTIAL)?;
        let mut inner = None;
        for (code, value) in options.iter() {
            let is_well_formed = match code {
                OptionCode::RELAY_MESSAGE => !set_once(&mut inner, code, value)?.is_empty(),
                OptionCode::REMOTE_ID => value.len() >= size_of::<u32>(),
                _ => true,
            };
            if !is_well_formed {
                return Err(DecodeReason::OptionMalformed.within(code));
            }
        }
        Ok(Self { header, options })
    }

    /// Returns the message or layer inside.
    pub fn inner(&self) -> Option<&'a [u8]> {
        self.options.get(OptionCode::RELAY_MESSAGE)
    }

    /// Returns the Interface-Id.
    pub fn interface_id(&self) -> Option<&'a [u8]> {
        self.options.get(OptionCode::INTERFACE_ID)
    }

    /// Returns the enterprise number and the rest of the Remote-ID (RFC 4649).
    pub fn remote_id(&self) -> Option<(u32, &'a [u8])> {
        let mut reader = Reader::new(self.options.get(OptionCode::REMOTE_ID)?);
        Some((reader.u32()?, reader.rest()))
    }

    /// Returns the hardware type and address of option 79 (RFC 6939).
    pub fn client_link_layer_address(&self) -> Option<(u16, &'a [u8])> {
        let mut reader = Reader::new(self.options.get(OptionCode::CLIENT_LINKLAYER_ADDRESS)?);
        Some((reader.u16()?, reader.rest())).filter(|(_, address)| !address.is_empty())
    }

    /// Returns option 135 (RFC 8357): the port of the relay agent below this one, or 0.
    pub fn downstream_port(&self) -> Option<u16> {
        self.options.u16(OptionCode::RELAY_SOURCE_PORT)
    }

    /// Returns the VPN that this relay agent names.
    pub fn vss(&self) -> Option<Vss<'a>> {
        Vss::decode(self.options.get(OptionCode::VSS)?).ok()
    }

    /// Appends the options that the relay agent expects back [V-36, X-03, X-04].
    fn echo(&self, is_vss_used: bool, writer: &mut Writer<'_>) {
        let requested = self.options.codes(OptionCode::ECHO_REQUEST).take(ECHOED_CODES_MAX);
        for (code, value) in self.options.iter() {
            let is_echoed = match code {
                OptionCode::RELAY_MESSAGE => false,
                OptionCode::INTERFACE_ID | OptionCode::RELAY_SOURCE_PORT => true,
                OptionCode::VSS => is_vss_used,
                _ => requested.clone().any(|wanted| wanted == code),
            };
            if is_echoed {
                writer.option(code, value);
            }
        }
    }
}

/// All layers of a datagram.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RelayLayers<'a> {
    /// The outermost is first.
    layers: [Option<RelayLayer<'a>>; LAYERS_MAX],
    len: usize,
}

impl<'a> RelayLayers<'a> {
    /// Decodes the layers, and returns them with the octets inside. Relay data has nothing inside.
    ///
    /// # Errors
    /// A layer is malformed, they have different types, or there are too many.
    pub fn decode(octets: &'a [u8]) -> Result<(Self, Option<&'a [u8]>), DecodeError> {
        let is_layer = |octets: &&[u8]| {
            octets.first().is_some_and(|first| MessageType(*first).is_relay_layer())
        };
        let mut found = Self::default();
        let mut inner = Some(octets);
        while let Some(next) = inner.filter(is_layer) {
            if next.first() != octets.first() {
                return Err(DecodeReason::MisplacedType.into());
            }
            let place = found.layers.get_mut(found.len).ok_or(DecodeReason::TooManyLayers)?;
            inner = place.insert(RelayLayer::decode(next)?).inner();
            found.len += 1;
        }
        Ok((found, inner))
    }

    /// True for a direct message.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns the layers, beginning with the one nearest to the client.
    pub fn outwards(&self) -> impl DoubleEndedIterator<Item = &RelayLayer<'a>> + Clone {
        self.layers[..self.len].iter().rev().flatten()
    }

    /// Returns the layer of the relay agent nearest to the client.
    pub fn innermost(&self) -> Option<&RelayLayer<'a>> {
        self.outwards().next()
    }

    /// Returns the layer of the relay agent nearest to the server.
    pub fn outermost(&self) -> Option<&RelayLayer<'a>> {
        self.outwards().next_back()
    }

    /// Returns the innermost link-address that is not zero [V-07].
    pub fn link_address(&self) -> Option<Ipv6Addr> {
        self.outwards().map(|layer| layer.header.link_address).find(|link| !link.is_unspecified())
    }

    /// Returns the value of an option, from the innermost layer that has it.
    pub fn option(&self, code: OptionCode) -> Option<&'a [u8]> {
        self.outwards().find_map(|layer| layer.options.get(code))
    }

    /// Appends a Relay-reply for each layer, around what `message` writes [V-35]. The VSS option is
    /// returned only if the server has used it.
    pub fn write_reply<'w>(
        &self,
        writer: &mut Writer<'w>,
        is_vss_used: bool,
        message: impl FnOnce(&mut Writer<'w>),
    ) {
        write_reply(&self.layers, writer, is_vss_used, message);
    }

    /// Appends the layers without the client's message: relay data (RFC 5007 section 4.1.2.4). It
    /// has the options for which `is_kept` is true.
    pub fn write_relay_data(&self, writer: &mut Writer<'_>, is_kept: impl Fn(OptionCode) -> bool) {
        write_relay_data(&self.layers[..self.len], writer, &is_kept);
    }
}

fn write_reply<'w>(
    layers: &[Option<RelayLayer<'_>>],
    writer: &mut Writer<'w>,
    is_vss_used: bool,
    message: impl FnOnce(&mut Writer<'w>),
) {
    let [Some(layer), inner @ ..] = layers else { return message(writer) };
    writer.relay_header(&RelayHeader { message_type: MessageType::RELAY_REPLY, ..layer.header });
    layer.echo(is_vss_used, writer);
    writer.nested(OptionCode::RELAY_MESSAGE, |writer| {
        write_reply(inner, writer, is_vss_used, message)
    });
}

fn write_relay_data(
    layers: &[Option<RelayLayer<'_>>],
    writer: &mut Writer<'_>,
    is_kept: &impl Fn(OptionCode) -> bool,
) {
    let [Some(layer), inner @ ..] = layers else { return };
    writer.relay_header(&layer.header);
    for (code, value) in layer.options.iter() {
        if code != OptionCode::RELAY_MESSAGE && is_kept(code) {
            writer.option(code, value);
        }
    }
    if !inner.is_empty() {
        writer.nested(OptionCode::RELAY_MESSAGE, |writer| write_relay_data(inner, writer, is_kept));
    }
}
