//! The fuzz targets of this crate. Each function panics if a check fails, and returns true if the
//! octets are valid.

use crate::{
    DecodeReason, FrameError, Framer, Framing, MESSAGE_LEN_MAX, Message, OptionCode,
    RelayAgentInformation, SubOptionWriter,
};

/// A name, and a check that returns false if the octets cannot be decoded.
pub type Target = (&'static str, fn(&[u8]) -> bool);

/// The targets, by the name of their corpus in `tests/fuzz/corpus`.
pub const TARGETS: &[Target] = &[
    ("decode", decode),
    ("option82", option82),
    ("framing", framing),
    ("decode6", crate::v6::fuzz::decode),
    ("option_text6", crate::v6::fuzz::option_text),
];

/// Decodes a datagram. If it is refused, the offset must be within it. Otherwise all accessors must
/// work, and it must be the same after being encoded and decoded again.
pub(crate) fn decode(octets: &[u8]) -> bool {
    match Message::decode(octets) {
        Err(error) => {
            assert!(error.offset <= octets.len());
            assert!(DecodeReason::ALL.contains(&error.reason));
            false
        }
        Ok(message) => {
            ask_everything(&message);
            same_after_encoding(&message);
            true
        }
    }
}

/// Decodes option 82. If it is refused, the offset must be within it. Otherwise its sub-options
/// must give the same octets when they are written one by one.
pub(crate) fn option82(raw: &[u8]) -> bool {
    match RelayAgentInformation::decode(raw) {
        Err(error) => {
            assert!(error.offset <= raw.len());
            false
        }
        Ok(information) => {
            assert_eq!(information.raw(), raw);
            let mut written = Vec::new();
            let mut writer = SubOptionWriter::new(&mut written);
            for (code, value) in information.iter() {
                assert_eq!(writer.put(code, value), Some(()));
                assert!(information.get(code).is_some());
            }
            assert_eq!(written, raw);
            written.clear();
            information.raw_without(&[], &mut written);
            assert_eq!(written, raw);
            ask_relay_agent(&information);
            true
        }
    }
}

/// Splits a stream into frames, which must not depend on the parts in which it arrives. The first
/// octet chooses the framing and the parts.
pub(crate) fn framing(octets: &[u8]) -> bool {
    let Some((choice, stream)) = octets.split_first() else { return false };
    let framing = if choice & 1 == 0 { Framing::TwoOctet } else { Framing::FourOctet };
    let whole = frames(framing, stream, stream.len().max(1));
    let cut = frames(framing, stream, usize::from(*choice).max(1));
    assert_eq!(whole, cut);
    let (frames, end) = whole;
    let mut again = Vec::new();
    for frame in &frames {
        let written = framing.frame(&mut again, |out| out.extend_from_slice(frame));
        assert_eq!(written, Ok(()));
    }
    if let Ok(pending_len) = end {
        assert_eq!(again.len() + pending_len, stream.len());
    }
    end.is_ok()
}

/// Returns the frames of a stream that arrives in parts of `step` octets, and then the number of
/// remaining octets or the error.
fn frames(
    framing: Framing,
    stream: &[u8],
    step: usize,
) -> (Vec<Vec<u8>>, Result<usize, FrameError>) {
    let mut framer = Framer::new(framing, 4096);
    let mut found = Vec::new();
    for part in stream.chunks(step) {
        framer.push(part);
        loop {
            match framer.next_frame() {
                Ok(Some(frame)) => found.push(frame.to_vec()),
                Ok(None) => break,
                Err(error) => return (found, Err(error)),
            }
        }
    }
    (found, Ok(framer.pending_len()))
}

fn ask_everything(message: &Message<'_>) {
    assert!(message.header.chaddr().len() <= 16);
    assert!(message.reply_len_max() >= 548);
    let _ = (message.message_type(), message.requested_ip_address(), message.server_identifier());
    let _ = (message.lease_time_seconds(), message.host_name(), message.vss());
    let _ = (message.sname(), message.file(), message.parameter_request_list().count());
    let _ = message.client_identifier().and_then(|identifier| identifier.iaid_and_duid());
    let _ = message.client_fqdn().and_then(|fqdn| fqdn.labels());
    if let Some(information) = message.relay_agent_information() {
        ask_relay_agent(&information);
    }
    for (code, value) in message.options().iter() {
        assert_eq!(message.option(code), Some(value));
        if let Some(definition) = code.definition() {
            // Other malformed options are missing, or the message is refused.
            let is_opaque =
                code == OptionCode::RELAY_AGENT_INFORMATION || code.is_private_for_clients();
            assert!(is_opaque || definition.format.check_received(value).is_ok(), "{code}");
            let shown = definition.format.print_text(value);
            let shown: Vec<&str> = shown.iter().map(String::as_str).collect();
            let _ = definition.format.parse_text(&shown);
        }
    }
}

fn ask_relay_agent(information: &RelayAgentInformation<'_>) {
    let _ = (information.vss(), information.authentication(), information.flags());
    let _ = (information.link_selection(), information.server_identifier_override());
    let _ = information.radius_attributes().count();
    let _ = information.vendor_specific().map(|blocks| blocks.count());
}

fn same_after_encoding(before: &Message<'_>) {
    let mut buffer = Vec::new();
    let left_out = before.encode(&mut buffer, MESSAGE_LEN_MAX);
    // The new message may have more than 65535 octets. Options in parts of less than 255 octets may
    // move out of file and sname, while long values get parts of 255.
    if !left_out.is_empty() {
        assert!(buffer.len() > MESSAGE_LEN_MAX - 1024);
        return;
    }
    let after = Message::decode(&buffer).expect("own messages are valid");
    assert_eq!(before.header, after.header);
    assert_eq!((before.sname(), before.file()), (after.sname(), after.file()));
    let areas = [before, &after].map(|message| message.vendor_area().unwrap_or_default());
    // Padding may have made it longer.
    assert!(areas[1].starts_with(areas[0]));
    assert_eq!(before.options().len(), after.options().len());
    for (code, value) in before.options().iter() {
        assert_eq!(after.option(code), Some(value), "{code}");
    }
}

#[cfg(test)]
#[path = "../../../tests/fuzz/replay.rs"]
mod replay;
