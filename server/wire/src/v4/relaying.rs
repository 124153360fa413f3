//! The changes that a relay agent makes to a message: option 82, giaddr and hops (RFC 3046 section
//! 2.1). All other octets stay as they are.

use crate::v4::message::{FIXED_LEN, MESSAGE_LEN_MIN_BOOTP, Message};
use crate::v4::options::registry::OptionCode;
use std::net::Ipv4Addr;
use std::ops::Range;

const HOPS_AT: usize = 3;
const GIADDR_AT: Range<usize> = 24..28;
const PAD: u8 = 0;
const END: u8 = 255;

/// Appends a message to `out`, with this value of option 82 as its last option. An empty value, or
/// one of more than 255 octets, adds no option. Returns true if the option was added.
///
/// `message` must be valid ([`Message::decode`]) and have a cookie.
pub fn write_with_relay_information(message: &[u8], value: &[u8], out: &mut Vec<u8>) -> bool {
    let start = out.len();
    let Some(len) = u8::try_from(value.len()).ok().filter(|len| *len > 0) else {
        out.extend_from_slice(message);
        return false;
    };
    out.extend_from_slice(&message[..end_of_options(message)]);
    out.extend_from_slice(&[OptionCode::RELAY_AGENT_INFORMATION.0, len]);
    out.extend_from_slice(value);
    out.push(END);
    out.resize(out.len().max(start + MESSAGE_LEN_MIN_BOOTP), PAD);
    true
}

/// Appends the message that was decoded from `octets` to `out`, without its option 82.
// [O-09] A client must not receive the option. Relay agents ignore `sname` and `file`.
pub fn write_without_relay_information(message: &Message<'_>, octets: &[u8], out: &mut Vec<u8>) {
    let (start, mut copied) = (out.len(), 0);
    let parts = message.options().parts(OptionCode::RELAY_AGENT_INFORMATION);
    let mut parts: Vec<Range<usize>> = parts.filter(|part| part.start >= FIXED_LEN).collect();
    parts.sort_by_key(|part| part.start);
    for part in parts {
        out.extend_from_slice(&octets[copied..part.start]);
        copied = part.end;
    }
    out.extend_from_slice(&octets[copied..]);
    out.resize(out.len().max(start + MESSAGE_LEN_MIN_BOOTP), PAD);
}

/// Sets the fields that a relay agent changes. `message` must be valid.
pub fn set_relay_fields(message: &mut [u8], hops: u8, giaddr: Ipv4Addr) {
    message[HOPS_AT] = hops;
    message[GIADDR_AT].copy_from_slice(&giaddr.octets());
}

/// Returns the position of the option End, or of the first octet after the message if it has none.
/// An option that reaches past the end counts as End, or it would swallow the one that is added.
fn end_of_options(message: &[u8]) -> usize {
    let mut at = FIXED_LEN;
    loop {
        at += match message[at..] {
            [PAD, ..] => 1,
            [code, len, ref rest @ ..] if code != END && usize::from(len) <= rest.len() => {
                2 + usize::from(len)
            }
            _ => return at,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Header, MessageWriter, Op};
    use proptest::prelude::*;

    fn request(options: &[(u8, &[u8])]) -> Vec<u8> {
        let mut octets = Vec::new();
        let mut writer = MessageWriter::new(&mut octets, 1500);
        writer.header(&Header::new(Op::BootRequest));
        for (code, value) in options {
            writer.option(OptionCode(*code), value).expect("room");
        }
        writer.finish();
        octets
    }

    #[test]
    fn option_82_comes_last_and_goes_again() {
        let original = request(&[(53, &[1]), (61, b"client")]);
        let mut relayed = vec![7];
        assert!(write_with_relay_information(&original, &[1, 2, b'a', b'b'], &mut relayed));
        let message = Message::decode(&relayed[1..]).expect("valid");
        let codes: Vec<u8> = message.options().iter().map(|(code, _)| code.0).collect();
        assert_eq!(codes, [53, 61, 82]);
        let found = message.relay_agent_information().and_then(|found| found.circuit_id());
        assert_eq!(found, Some(&b"ab"[..]));
        let mut back = Vec::new();
        write_without_relay_information(&message, &relayed[1..], &mut back);
        assert_eq!(back, original);
    }

    #[test]
    fn a_value_that_does_not_fit_one_option_is_left_out() {
        let original = request(&[(53, &[1])]);
        for value in [&[0; 256][..], &[]] {
            let mut relayed = Vec::new();
            assert!(!write_with_relay_information(&original, value, &mut relayed));
            assert_eq!(relayed, original);
        }
    }

    #[test]
    fn an_option_past_the_end_cannot_hide_option_82() {
        let cut = [&request(&[])[..FIXED_LEN], &[53, 1, 1, 12, 6, b'a']].concat();
        assert!(Message::decode(&cut).is_ok());
        let mut relayed = Vec::new();
        assert!(write_with_relay_information(&cut, &[1, 1, 9], &mut relayed));
        assert!(relayed[FIXED_LEN..].starts_with(&[53, 1, 1, 82, 3, 1, 1, 9, 255]));
    }

    #[test]
    fn hops_and_giaddr_are_set() {
        let mut message = request(&[]);
        set_relay_fields(&mut message, 3, Ipv4Addr::new(10, 0, 0, 1));
        let header = Message::decode(&message).expect("valid").header;
        assert_eq!((header.hops, header.giaddr), (3, Ipv4Addr::new(10, 0, 0, 1)));
    }

    proptest! {
        #[test]
        fn every_valid_message_is_relayed_there_and_back(
            tail in prop::collection::vec(any::<u8>(), 0..100),
        ) {
            let mut octets = request(&[]);
            octets.truncate(FIXED_LEN);
            octets.extend(tail);
            if let Ok(message) = Message::decode(&octets)
                && message.option(OptionCode::RELAY_AGENT_INFORMATION).is_none()
            {
                let mut relayed = Vec::new();
                prop_assert!(write_with_relay_information(&octets, &[1, 1, 9], &mut relayed));
                let relayed_message = Message::decode(&relayed).expect("still valid");
                let information = relayed_message.relay_agent_information();
                prop_assert_eq!(information.and_then(|found| found.circuit_id()), Some(&[9][..]));
                let mut back = Vec::new();
                write_without_relay_information(&relayed_message, &relayed, &mut back);
                let back = Message::decode(&back).expect("still valid");
                let options = |message: &Message<'_>| {
                    let all = message.options().iter();
                    all.map(|(code, value)| (code, value.to_vec())).collect::<Vec<_>>()
                };
                prop_assert_eq!(options(&back), options(&message));
            }
        }
    }
}
