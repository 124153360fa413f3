//! The message: fixed header, cookie, options (RFC 2131 section 2).

use std::net::Ipv4Addr;

use crate::error::{DecodeError, DecodeReason};
use crate::reader::Reader;
use crate::v4::codepoints::CodePoints;
use crate::v4::message_type::MessageType;
use crate::v4::options::o061_client_id::ClientIdentifier;
use crate::v4::options::o081_client_fqdn::ClientFqdn;
use crate::v4::options::o082_relay_agent::RelayAgentInformation;
use crate::v4::options::o221_vss::Vss;
use crate::v4::options::registry::OptionCode;
use crate::v4::options::{OptionList, OptionSet};
use crate::v4::writer::{FREE_AFTER_LIST_MAX, MessageWriter};

/// The UDP port of servers and relay agents, and the TCP port of bulk leasequery.
pub const BOOTP_PORT_SERVER: u16 = 67;
/// The UDP port of clients.
pub const BOOTP_PORT_CLIENT: u16 = 68;
/// [H-02] The BROADCAST bit of `flags`, which is the leftmost. The others are reserved and ignored.
pub const FLAG_BROADCAST: u16 = 0x8000;
/// The longest message in octets. The lengths of a UDP datagram and of a frame have 16 bits.
pub const MESSAGE_LEN_MAX: usize = 65_535;
/// The shortest BOOTP message in octets (RFC 1542 section 2.1). Shorter ones are decoded, and the
/// rules decide whether they are answered.
pub const MESSAGE_LEN_MIN_BOOTP: usize = 300;
/// The IP datagram in octets that every client accepts (RFC 2131 section 2), including its IP and
/// UDP headers. This is also the lowest permitted value of option 57.
pub const MINIMUM_DATAGRAM_LEN: u16 = 576;

/// The length of the header before the cookie, in octets.
pub(crate) const HEADER_LEN: usize = 236;
/// The length of the header and the cookie, in octets.
pub(crate) const FIXED_LEN: usize = HEADER_LEN + 4;
pub(crate) const SNAME_OFFSET: usize = 44;
pub(crate) const SNAME_LEN: usize = 64;
pub(crate) const FILE_OFFSET: usize = 108;
pub(crate) const FILE_LEN: usize = 128;
/// RFC 2131 section 3: 99.130.83.99.
pub(crate) const COOKIE: [u8; 4] = [99, 130, 83, 99];

/// The field `op`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[repr(u8)]
pub enum Op {
    /// 1: from a client, a relay agent or a leasequery requestor.
    BootRequest = 1,
    /// 2: from a server.
    BootReply = 2,
}

/// The fixed fields up to `chaddr`, with the names of RFC 2131 section 2.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Header {
    /// BOOTREQUEST or BOOTREPLY.
    pub op: Op,
    /// Hardware type; 1 is Ethernet.
    pub htype: u8,
    /// The number of octets in `chaddr` that are used, 0 to 16. A decoded header never has more.
    pub hlen: u8,
    /// The number of relay agents on the way.
    pub hops: u8,
    /// Transaction identifier, chosen by the client.
    pub xid: u32,
    /// The seconds since the client started its exchange.
    pub secs: u16,
    /// [`FLAG_BROADCAST`] and reserved bits, as received.
    pub flags: u16,
    /// The client's own address, if it can answer ARP requests for it.
    pub ciaddr: Ipv4Addr,
    /// "Your" address: the one that the client gets.
    pub yiaddr: Ipv4Addr,
    /// The next server from which the client loads its system.
    pub siaddr: Ipv4Addr,
    /// The address of the relay agent, or of the leasequery requestor.
    pub giaddr: Ipv4Addr,
    /// The whole field. [`Header::chaddr`] returns the used part.
    pub chaddr_field: [u8; 16],
}

impl Header {
    /// Returns a header of zeros with this `op`.
    pub const fn new(op: Op) -> Self {
        Self {
            op,
            htype: 0,
            hlen: 0,
            hops: 0,
            xid: 0,
            secs: 0,
            flags: 0,
            ciaddr: Ipv4Addr::UNSPECIFIED,
            yiaddr: Ipv4Addr::UNSPECIFIED,
            siaddr: Ipv4Addr::UNSPECIFIED,
            giaddr: Ipv4Addr::UNSPECIFIED,
            chaddr_field: [0; 16],
        }
    }

    /// Returns the hardware address: the first `hlen` octets of the field, at most 16.
    pub fn chaddr(&self) -> &[u8] {
        let len = usize::from(self.hlen).min(self.chaddr_field.len());
        &self.chaddr_field[..len]
    }

    /// Sets `htype`, `hlen` and `chaddr`. Octets after the sixteenth are left out.
    pub fn set_chaddr(&mut self, htype: u8, chaddr: &[u8]) {
        let len = chaddr.len().min(self.chaddr_field.len());
        self.htype = htype;
        self.hlen = len as u8;
        self.chaddr_field = [0; 16];
        self.chaddr_field[..len].copy_from_slice(&chaddr[..len]);
    }

    /// True if the BROADCAST bit is set.
    pub const fn broadcast(&self) -> bool {
        self.flags & FLAG_BROADCAST != 0
    }

    fn decode(reader: &mut Reader<'_>) -> Result<Self, DecodeError> {
        let truncated = DecodeError::new(reader.remaining(), DecodeReason::Truncated);
        let op = match reader.u8().ok_or(truncated)? {
            1 => Op::BootRequest,
            2 => Op::BootReply,
            _ => return Err(DecodeError::new(0, DecodeReason::InvalidOp)),
        };
        let htype = reader.u8().ok_or(truncated)?;
        let hlen = reader.u8().ok_or(truncated)?;
        // The field has no room for a longer address.
        if hlen > 16 {
            return Err(DecodeError::new(2, DecodeReason::HardwareLength));
        }
        Ok(Self {
            op,
            htype,
            hlen,
            hops: reader.u8().ok_or(truncated)?,
            xid: reader.u32().ok_or(truncated)?,
            secs: reader.u16().ok_or(truncated)?,
            flags: reader.u16().ok_or(truncated)?,
            ciaddr: reader.address().ok_or(truncated)?,
            yiaddr: reader.address().ok_or(truncated)?,
            siaddr: reader.address().ok_or(truncated)?,
            giaddr: reader.address().ok_or(truncated)?,
            chaddr_field: *reader.array().ok_or(truncated)?,
        })
    }
}

/// A decoded datagram. It borrows the octets.
#[derive(Debug, Clone)]
pub struct Message<'a> {
    /// The fixed fields.
    pub header: Header,
    sname: &'a [u8; SNAME_LEN],
    file: &'a [u8; FILE_LEN],
    vendor_area: Option<&'a [u8]>,
    options: OptionList<'a>,
    has_untrusted_82: bool,
    len: usize,
}

impl<'a> Message<'a> {
    /// Decodes a UDP payload or the contents of a TCP frame.
    ///
    /// A message whose cookie is zero is BOOTP of RFC 951. It has no options, and the octets after
    /// the header are in [`Message::vendor_area`].
    ///
    /// A malformed option is left out, unless the message cannot be understood without it.
    ///
    /// # Errors
    /// The first fault, with its offset.
    pub fn decode(octets: &'a [u8]) -> Result<Self, DecodeError> {
        if octets.len() < FIXED_LEN {
            return Err(DecodeError::new(octets.len(), DecodeReason::Truncated));
        }
        if octets.len() > MESSAGE_LEN_MAX {
            return Err(DecodeError::new(MESSAGE_LEN_MAX, DecodeReason::TooLong));
        }
        let truncated = DecodeError::new(octets.len(), DecodeReason::Truncated);
        let mut reader = Reader::new(octets);
        let header = Header::decode(&mut reader)?;
        let sname = reader.array().ok_or(truncated)?;
        let file = reader.array().ok_or(truncated)?;
        let (options, len) = (OptionList::empty(), octets.len());
        let mut message =
            Self { header, sname, file, vendor_area: None, options, has_untrusted_82: false, len };
        match *reader.array::<4>().ok_or(truncated)? {
            // [H-01] The cookie shows that options follow.
            COOKIE => message.options.index(octets)?,
            [0, 0, 0, 0] => message.vendor_area = Some(&octets[HEADER_LEN..]),
            _ => return Err(DecodeError::new(HEADER_LEN, DecodeReason::UnknownCookie)),
        }
        Ok(message)
    }

    /// Decodes only the header and the cookie, to find the sender of a message that
    /// [`Message::decode`] refuses.
    ///
    /// # Errors
    /// The first fault, with its offset.
    pub fn decode_without_options(octets: &'a [u8]) -> Result<Self, DecodeError> {
        Self::decode(&octets[..octets.len().min(FIXED_LEN)])
    }

    /// Writes the message again to the end of `buffer`, in at most `len_max` octets. Options keep
    /// their order, except that option 82 comes last. Returns the options that did not fit.
    pub fn encode(&self, buffer: &mut Vec<u8>, len_max: usize) -> OptionSet {
        let mut writer = MessageWriter::new(buffer, len_max);
        writer.header(&self.header);
        if !self.options.overloads_sname() {
            writer.sname_field(self.sname);
        }
        if !self.options.overloads_file() {
            writer.file_field(self.file);
        }
        match self.vendor_area {
            Some(area) => writer.vendor_area(area),
            None => {
                // Its room is reserved first. If there is none, the result has the option.
                if let Some(raw) = self.option(OptionCode::RELAY_AGENT_INFORMATION) {
                    let _ = writer.relay_agent_information(raw);
                }
                for (code, value) in self.options.iter() {
                    if code != OptionCode::RELAY_AGENT_INFORMATION {
                        let _ = writer.option(code, value);
                    }
                }
            }
        }
        writer.finish().left_out
    }

    /// Returns the number of octets from which it was decoded.
    #[expect(clippy::len_without_is_empty, reason = "no message is empty")]
    pub fn len(&self) -> usize {
        self.len
    }

    /// Returns true if a list in this reply may lack addresses because there was no room.
    ///
    /// No document has a mark for such a list. So a full message is the only sign: nothing more
    /// would have fitted into a datagram of `datagram_len_max` octets, which option 57 permitted.
    pub fn may_be_shortened(&self, datagram_len_max: u16) -> bool {
        let len_max = usize::from(datagram_len_max.max(MINIMUM_DATAGRAM_LEN));
        self.len + IP_AND_UDP_HEADER_LEN + FREE_AFTER_LIST_MAX >= len_max
    }

    /// Hides option 82 from all accessors except [`Message::option_82_to_echo`].
    pub fn distrust_option_82(&mut self) {
        self.has_untrusted_82 |= self.options.contains(OptionCode::RELAY_AGENT_INFORMATION);
        self.options.remove(OptionCode::RELAY_AGENT_INFORMATION);
    }

    /// Returns option 82 as it was received. It may be forged, so only copy it into the reply.
    pub fn option_82_to_echo(&self) -> Option<&[u8]> {
        let code = OptionCode::RELAY_AGENT_INFORMATION;
        if self.has_untrusted_82 { self.options.received(code) } else { self.option(code) }
    }

    /// Returns all options, joined, in the order of their first appearance.
    pub fn options(&self) -> &OptionList<'a> {
        &self.options
    }

    /// Returns the value of an option with its parts joined. `None` if the message does not have
    /// it.
    pub fn option(&self, code: OptionCode) -> Option<&[u8]> {
        self.options.get(code)
    }

    /// Returns the server name. Empty if there is none, or if the field had options.
    pub fn sname(&self) -> &[u8] {
        if self.options.overloads_sname() { &[] } else { until_nul(self.sname) }
    }

    /// Returns the boot file name. Empty if there is none, or if the field had options.
    pub fn file(&self) -> &[u8] {
        if self.options.overloads_file() { &[] } else { until_nul(self.file) }
    }

    /// Returns the octets after the header if there is no cookie (RFC 951). `None` for a message
    /// with options.
    pub fn vendor_area(&self) -> Option<&'a [u8]> {
        self.vendor_area
    }

    /// True if the client uses BOOTP, because there is no option 53 (RFC 1534 section 2).
    pub fn is_bootp(&self) -> bool {
        !self.options.contains(OptionCode::DHCP_MESSAGE_TYPE)
    }

    /// Returns option 53, if it has an assigned number.
    pub fn message_type(&self) -> Option<MessageType> {
        self.message_type_number().and_then(MessageType::from_u8)
    }

    /// Returns option 53, if it has an assigned number or one of the drafts.
    pub fn message_type_with(&self, code_points: &CodePoints) -> Option<MessageType> {
        self.message_type_number().and_then(|number| code_points.message_type(number))
    }

    /// Returns the number in option 53.
    pub fn message_type_number(&self) -> Option<u8> {
        self.u8_option(OptionCode::DHCP_MESSAGE_TYPE)
    }

    /// Returns option 50.
    pub fn requested_ip_address(&self) -> Option<Ipv4Addr> {
        self.address_option(OptionCode::REQUESTED_IP_ADDRESS)
    }

    /// [H-08] Returns option 51 in seconds. `u32::MAX` is infinite.
    pub fn lease_time_seconds(&self) -> Option<u32> {
        self.u32_option(OptionCode::IP_ADDRESS_LEASE_TIME)
    }

    /// Returns option 54.
    pub fn server_identifier(&self) -> Option<Ipv4Addr> {
        self.address_option(OptionCode::SERVER_IDENTIFIER)
    }

    /// Returns option 55: codes in the client's order, including repetitions. Empty if it is
    /// missing.
    pub fn parameter_request_list(&self) -> impl Iterator<Item = OptionCode> {
        let codes = self.option(OptionCode::PARAMETER_REQUEST_LIST).unwrap_or_default();
        codes.iter().copied().map(OptionCode)
    }

    /// Returns the value of option 57: the octets of an IP datagram, including its headers. Less
    /// than [`MINIMUM_DATAGRAM_LEN`] is not legal. [`Message::reply_len_max`] corrects it.
    pub fn maximum_message_size(&self) -> Option<u16> {
        self.u16_option(OptionCode::MAXIMUM_DHCP_MESSAGE_SIZE)
    }

    /// [H-07] Returns the octets of UDP payload that the client accepts. These are those of option
    /// 57, or of a datagram of 576 octets if it is missing or lower, without the IP and UDP
    /// headers.
    pub fn reply_len_max(&self) -> usize {
        let datagram = self.maximum_message_size().unwrap_or(0).max(MINIMUM_DATAGRAM_LEN);
        usize::from(datagram) - IP_AND_UDP_HEADER_LEN
    }

    /// Returns option 61.
    pub fn client_identifier(&self) -> Option<ClientIdentifier<'_>> {
        self.option(OptionCode::CLIENT_IDENTIFIER).and_then(ClientIdentifier::decode)
    }

    /// Returns option 82.
    pub fn relay_agent_information(&self) -> Option<RelayAgentInformation<'_>> {
        let raw = self.option(OptionCode::RELAY_AGENT_INFORMATION)?;
        Some(RelayAgentInformation::new(raw))
    }

    /// Returns option 118.
    pub fn subnet_selection(&self) -> Option<Ipv4Addr> {
        self.address_option(OptionCode::SUBNET_SELECTION)
    }

    /// Returns option 60 as opaque octets. `None` if it is empty.
    pub fn vendor_class_identifier(&self) -> Option<&[u8]> {
        self.option(OptionCode::VENDOR_CLASS_IDENTIFIER).filter(|value| !value.is_empty())
    }

    /// Returns the octets of option 77. `None` if it is empty. RFC 3004 defines a list of lengths
    /// and classes, but many clients, such as network boot loaders, send a single class without a
    /// length.
    pub fn user_class(&self) -> Option<&[u8]> {
        self.option(OptionCode::USER_CLASS).filter(|value| !value.is_empty())
    }

    /// Returns option 12 without the NULs that some clients add (RFC 2132 section 2). `None` if
    /// nothing is left.
    pub fn host_name(&self) -> Option<&[u8]> {
        self.option(OptionCode::HOST_NAME).map(without_nul).filter(|name| !name.is_empty())
    }

    /// Returns option 81.
    pub fn client_fqdn(&self) -> Option<ClientFqdn<'_>> {
        self.option(OptionCode::CLIENT_FQDN).and_then(|value| ClientFqdn::decode(value).ok())
    }

    /// True if there is an option 80: the client accepts a DHCPACK for its DHCPDISCOVER.
    pub fn rapid_commit(&self) -> bool {
        self.options.contains(OptionCode::RAPID_COMMIT)
    }

    /// Returns option 221.
    pub fn vss(&self) -> Option<Vss<'_>> {
        self.option(OptionCode::VSS).and_then(|value| Vss::decode(value).ok())
    }

    /// Returns an option of one octet.
    pub fn u8_option(&self, code: OptionCode) -> Option<u8> {
        self.option(code)?.try_into().ok().map(u8::from_be_bytes)
    }

    /// Returns an option of two octets.
    pub fn u16_option(&self, code: OptionCode) -> Option<u16> {
        self.option(code)?.try_into().ok().map(u16::from_be_bytes)
    }

    /// Returns an option of four octets as a number.
    pub fn u32_option(&self, code: OptionCode) -> Option<u32> {
        self.option(code)?.try_into().ok().map(u32::from_be_bytes)
    }

    /// Returns an option of four octets as an address.
    pub fn address_option(&self, code: OptionCode) -> Option<Ipv4Addr> {
        self.u32_option(code).map(Ipv4Addr::from)
    }
}

/// The length of the IP header without options and of the UDP header, in octets.
const IP_AND_UDP_HEADER_LEN: usize = 28;

fn until_nul(field: &[u8]) -> &[u8] {
    let len = field.iter().position(|octet| *octet == 0).unwrap_or(field.len());
    &field[..len]
}

/// Returns a text without the NULs that some clients add (RFC 2132 section 2).
pub fn without_nul(text: &[u8]) -> &[u8] {
    let len = text.iter().rposition(|octet| *octet != 0).map_or(0, |last| last + 1);
    &text[..len]
}

#[cfg(test)]
pub(crate) mod tests;
