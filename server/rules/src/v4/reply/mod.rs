//! A reply as a plan that only borrows data, and its encoding into a buffer.

mod fields;
mod fqdn;
pub(crate) mod lease_ack;
pub(crate) mod options;

use crate::limits::DIRECT_REPLY_LEN_MAX;
use crate::policy::granted_times::GrantedTimes;
use crate::policy::parameters::Parameters;
use replication_ledger::Settings;
use server_wire::{
    Header, MESSAGE_LEN_MIN_BOOTP, MINIMUM_DATAGRAM_LEN, Message, MessageType, MessageWriter,
    OptionCode, OptionSet, PART_LEN_MAX,
};
use std::borrow::Cow;
use std::net::Ipv4Addr;

/// The UDP payload in octets of the smallest datagram that every client accepts (RFC 2131 section
/// 2).
const REPLY_LEN_DEFAULT: usize = MINIMUM_DATAGRAM_LEN as usize - 28;

/// A reply to be encoded. Outside this module it grants no lease: that takes a
/// [`LeaseAck`](lease_ack::LeaseAck).
// [AV-G4] `message_type` and `yiaddr` are private, and no constructor here gives an address to a
// DHCPACK or a BOOTREPLY.
#[derive(Clone, Copy, Debug)]
pub struct ReplyPlan<'m> {
    /// The request that it answers.
    pub message: &'m Message<'m>,
    /// The message type. `None` for a BOOTREPLY to a BOOTP client.
    message_type: Option<MessageType>,
    /// "Your" address; 0.0.0.0 in a DHCPNAK and in the answer to a DHCPINFORM.
    yiaddr: Ipv4Addr,
    /// Option 54.
    pub server_identifier: Ipv4Addr,
    /// Options 51, 58 and 59. `None` in a DHCPNAK and in the answer to a DHCPINFORM.
    pub granted_times: Option<GrantedTimes>,
    /// The configured options. `None` in a DHCPNAK.
    pub(crate) parameters: Option<Parameters<'m>>,
    /// Option 56 of a DHCPNAK. In a DHCPOFFER without an address, the reason for that, which is not
    /// sent.
    pub explanation: &'static str,
    /// This DHCPACK answers a DHCPDISCOVER (RFC 4039).
    pub(crate) rapid_commit: bool,
    /// The settings of the cluster.
    pub(crate) settings: &'m Settings,
}

impl<'m> ReplyPlan<'m> {
    /// Returns a DHCPNAK with this explanation.
    pub(crate) fn nak(
        message: &'m Message<'m>,
        settings: &'m Settings,
        server_identifier: Ipv4Addr,
        explanation: &'static str,
    ) -> ReplyPlan<'m> {
        ReplyPlan {
            message,
            message_type: Some(MessageType::Nak),
            yiaddr: Ipv4Addr::UNSPECIFIED,
            server_identifier,
            granted_times: None,
            parameters: None,
            explanation,
            rapid_commit: false,
            settings,
        }
    }

    /// Returns a DHCPOFFER of this address, which may be 0.0.0.0.
    pub(crate) fn offer(
        message: &'m Message<'m>,
        settings: &'m Settings,
        server_identifier: Ipv4Addr,
        parameters: Parameters<'m>,
        yiaddr: Ipv4Addr,
        granted_times: GrantedTimes,
    ) -> ReplyPlan<'m> {
        ReplyPlan {
            message_type: Some(MessageType::Offer),
            yiaddr,
            granted_times: Some(granted_times),
            ..ReplyPlan::configuration(message, settings, server_identifier, parameters, None)
        }
    }

    /// Returns a reply with parameters, but without an address or lease times.
    pub(crate) fn configuration(
        message: &'m Message<'m>,
        settings: &'m Settings,
        server_identifier: Ipv4Addr,
        parameters: Parameters<'m>,
        message_type: Option<MessageType>,
    ) -> ReplyPlan<'m> {
        ReplyPlan {
            message_type,
            parameters: Some(parameters),
            ..ReplyPlan::nak(message, settings, server_identifier, "")
        }
    }

    /// Returns the message type. `None` for a BOOTREPLY to a BOOTP client.
    pub fn message_type(&self) -> Option<MessageType> {
        self.message_type
    }

    /// True if the reply is broadcast on the client's link, whatever the client has asked for.
    pub fn is_always_broadcast(&self) -> bool {
        self.message.header.ciaddr.is_unspecified()
            && self.parameters.is_some_and(|it| it.subnet.clients.always_broadcast)
    }

    /// Returns the offered address, or 0.0.0.0.
    pub fn yiaddr(&self) -> Ipv4Addr {
        self.yiaddr
    }
}

/// Writes the reply to the end of `buffer`. Returns the options for which there was no room. If
/// option 82 is among them, the caller counts that (RFC 3046 section 2.2).
pub fn encode_reply(plan: &ReplyPlan<'_>, buffer: &mut Vec<u8>) -> OptionSet {
    let message = plan.message;
    let header = fields::header(plan);
    if plan.message_type == Some(MessageType::Nak) {
        let nak = Nak {
            header,
            server_identifier: plan.server_identifier,
            explanation: plan.explanation,
            client_identifier: message.option(OptionCode::CLIENT_IDENTIFIER),
            relay_agent_information: options::option_82_for_relay(message, plan.settings),
        };
        return encode_nak(nak, buffer);
    }
    // [H-07] The reply is not longer than the client permits.
    let mut writer = match plan.message_type {
        Some(_) => MessageWriter::new(buffer, reply_len_max(message)),
        None => bootreply_writer(message, buffer),
    };
    writer.header(&header);
    if let Some(parameters) = plan.parameters {
        // Both fit, because constants and computed results are checked.
        let _ = writer.sname(&parameters.server_name());
        let _ = writer.file(&parameters.file());
    }
    options::relay_agent_information(&mut writer, message, plan.settings);
    options::write(&mut writer, plan);
    writer.finish().left_out
}

/// Returns the longest reply to this message in octets.
///
/// A client without an address may be unable to reassemble fragments, whatever maximum size it
/// sent. So its reply fits into one packet. The options that it requested last are left out.
fn reply_len_max(message: &Message<'_>) -> usize {
    let header = &message.header;
    let is_direct = header.giaddr.is_unspecified() && header.ciaddr.is_unspecified();
    let of_link = if is_direct { DIRECT_REPLY_LEN_MAX } else { usize::MAX };
    message.reply_len_max().min(of_link)
}

/// Returns a writer for the reply to a BOOTP client. The reply has 300 octets, and those that the
/// relay agent removes. `file` and `sname` have only their own texts. A client that sent no cookie
/// does not know options (RFC 951 section 3).
fn bootreply_writer<'b>(message: &Message<'_>, buffer: &'b mut Vec<u8>) -> MessageWriter<'b> {
    let option_82 = message.option_82_to_echo();
    // The value, and a code and a length for each part.
    let option_82_len = option_82.map_or(0, |raw| raw.len() + 2 * raw.len().div_ceil(PART_LEN_MAX));
    let len_max = MESSAGE_LEN_MIN_BOOTP + option_82_len;
    let writer = MessageWriter::new(buffer, len_max).without_overload();
    match message.vendor_area() {
        Some(_) => writer.without_options(),
        None => writer,
    }
}

/// Writes a DHCPNAK in the place of this DHCPACK to the end of `buffer`. Writes nothing if `ack` is
/// no DHCPACK.
fn nak_instead_of(ack: &[u8], explanation: &'static str, buffer: &mut Vec<u8>) {
    // This is our own encoding, so it is valid.
    let Ok(ack) = Message::decode(ack) else { return };
    let Some(server_identifier) = ack.server_identifier() else { return };
    let nak = Nak {
        header: fields::nak_header(&ack.header),
        server_identifier,
        explanation,
        client_identifier: ack.option(OptionCode::CLIENT_IDENTIFIER),
        // The DHCPACK has the option 82 of the request.
        relay_agent_information: ack.option(OptionCode::RELAY_AGENT_INFORMATION).map(Cow::from),
    };
    encode_nak(nak, buffer);
}

struct Nak<'n> {
    header: Header,
    server_identifier: Ipv4Addr,
    explanation: &'static str,
    client_identifier: Option<&'n [u8]>,
    relay_agent_information: Option<Cow<'n, [u8]>>,
}

// [H-26] A DHCPNAK has only the options 53, 54, 56, 61 and 82, and no overload.
fn encode_nak(nak: Nak<'_>, buffer: &mut Vec<u8>) -> OptionSet {
    let mut writer = MessageWriter::new(buffer, REPLY_LEN_DEFAULT).without_overload();
    writer.header(&nak.header);
    // The return value has the options that do not fit.
    if let Some(raw) = nak.relay_agent_information {
        let _ = writer.relay_agent_information(raw);
    }
    let _ = writer.option_u8(OptionCode::DHCP_MESSAGE_TYPE, MessageType::Nak as u8 + 1);
    let _ = writer.option_address(OptionCode::SERVER_IDENTIFIER, nak.server_identifier);
    if let Some(identifier) = nak.client_identifier {
        let _ = writer.option(OptionCode::CLIENT_IDENTIFIER, identifier);
    }
    // [H-27] [H-51] The text is for the client's log.
    let _ = writer.option(OptionCode::MESSAGE, nak.explanation.as_bytes());
    writer.finish().left_out
}

#[cfg(test)]
mod tests;
