//! A message of a client, server or requestor (RFC 9915 section 8), and the datagram around it.

use super::{
    ClientFqdn, DecodeError, DecodeReason, Ia, IaType, MessageType, OptionCode, Options,
    RelayLayers, duid,
};
use crate::Vss;

/// The 24 bits that pair a reply with its request.
pub type TransactionId = [u8; 3];

/// A message is refused if one of these options is cut off.
const ESSENTIAL: [OptionCode; 9] = [
    OptionCode::CLIENT_ID,
    OptionCode::SERVER_ID,
    OptionCode::IA_NA,
    OptionCode::IA_PD,
    OptionCode::VSS,
    OptionCode::LQ_QUERY,
    OptionCode::CLIENT_DATA,
    OptionCode::LQ_START_TIME,
    OptionCode::LQ_END_TIME,
];

/// A whole datagram.
#[derive(Debug, Clone, Copy)]
pub struct Packet<'a> {
    /// The layers of relay agents: all Relay-forward or all Relay-reply. A direct message has none.
    pub layers: RelayLayers<'a>,
    /// The message inside them.
    pub message: Message<'a>,
}

impl<'a> Packet<'a> {
    /// Decodes a datagram.
    ///
    /// # Errors
    /// A layer or the message cannot be understood.
    pub fn decode(datagram: &'a [u8]) -> Result<Self, DecodeError> {
        let (layers, inner) = RelayLayers::decode(datagram)?;
        let message = Message::decode(inner.ok_or(DecodeReason::NoRelayMessage)?)?;
        Ok(Self { layers, message })
    }
}

/// A message of any type but Relay-forward and Relay-reply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Message<'a> {
    /// Its type, which may be unknown.
    pub message_type: MessageType,
    /// Its transaction id.
    pub transaction_id: TransactionId,
    /// The DUID in the Client Identifier option.
    pub client_id: Option<&'a [u8]>,
    /// The DUID in the Server Identifier option.
    pub server_id: Option<&'a [u8]>,
    /// All options of the top level.
    pub options: Options<'a>,
}

impl<'a> Message<'a> {
    /// Decodes a message.
    ///
    /// # Errors
    /// It is too short or a relay layer, an identifier or an IA is malformed, or its VSS option is
    /// truncated.
    pub fn decode(octets: &'a [u8]) -> Result<Self, DecodeError> {
        let (&[message_type, transaction_id @ ..], rest) =
            octets.split_first_chunk::<4>().ok_or(DecodeReason::Truncated)?;
        let message_type = MessageType(message_type);
        if message_type.is_relay_layer() {
            return Err(DecodeReason::MisplacedType.into());
        }
        let options = Options::tolerant(rest, &ESSENTIAL)?;
        let (mut client_id, mut server_id) = (None, None);
        for (code, value) in options.iter() {
            let is_well_formed = match code {
                OptionCode::CLIENT_ID => duid::is_valid(set_once(&mut client_id, code, value)?),
                OptionCode::SERVER_ID => duid::is_valid(set_once(&mut server_id, code, value)?),
                _ => IaType::of(code).is_none_or(|ia_type| {
                    Ia::decode(ia_type, value).is_some_and(Ia::is_well_formed)
                }),
            };
            if !is_well_formed {
                return Err(DecodeReason::OptionMalformed.within(code));
            }
        }
        Ok(Self { message_type, transaction_id, client_id, server_id, options })
    }

    /// Returns the client's DUID from a message that [`Message::decode`] may refuse, so that the
    /// refusal can be shown for this client.
    pub fn salvage_client_id(octets: &[u8]) -> Option<&[u8]> {
        let options = Options::tolerant(octets.get(4..)?, &[]).ok()?;
        options.get(OptionCode::CLIENT_ID).filter(|id| duid::is_valid(id))
    }

    /// Returns each IA_NA and IA_PD. An IA_TA is ignored [V-41].
    pub fn ias(&self) -> impl Iterator<Item = Ia<'a>> + Clone + use<'a> {
        self.options.iter().filter_map(|(code, value)| Ia::decode(IaType::of(code)?, value))
    }

    /// Returns the codes of the Option Request option.
    pub fn requested(&self) -> impl Iterator<Item = OptionCode> + Clone + use<'a> {
        self.options.codes(OptionCode::OPTION_REQUEST)
    }

    /// True if the Option Request option has this code.
    pub fn requests(&self, wanted: OptionCode) -> bool {
        self.requested().any(|code| code == wanted)
    }

    /// Returns for how long the client has tried, in hundredths of a second.
    pub fn elapsed_centiseconds(&self) -> Option<u16> {
        self.options.u16(OptionCode::ELAPSED_TIME)
    }

    /// Returns option 39.
    pub fn client_fqdn(&self) -> Option<ClientFqdn<'a>> {
        ClientFqdn::decode(self.options.get(OptionCode::CLIENT_FQDN)?)
    }

    /// Returns the VPN that the sender itself names.
    pub fn vss(&self) -> Option<Vss<'a>> {
        Vss::decode(self.options.get(OptionCode::VSS)?).ok()
    }
}

/// Stores and returns the value of an option that must not be repeated. Otherwise a relay agent
/// and a server could read different ones.
pub(super) fn set_once<'a>(
    place: &mut Option<&'a [u8]>,
    code: OptionCode,
    value: &'a [u8],
) -> Result<&'a [u8], DecodeError> {
    match place.replace(value) {
        Some(_) => Err(DecodeReason::OptionRepeated.within(code)),
        None => Ok(value),
    }
}
