//! The identifiers of a message. They are parsed once, for the limits of rates, the decision, and
//! the table of recent clients.

use replication_ledger::HardwareAddress;
use server_wire::{Message, RelayAgentInformation, SubOptionCode};
use std::hash::{BuildHasher, Hasher, RandomState};
use std::net::Ipv4Addr;

/// Cisco's form of sub-option 5.
const CISCO_LINK_SELECTION: SubOptionCode = SubOptionCode(150);
/// Cisco's form of sub-option 11. Without a value, it is VSS-Control.
const CISCO_SERVER_OVERRIDE: SubOptionCode = SubOptionCode::VSS_CONTROL;

/// A message with the identifiers of its client and its line.
#[derive(Debug)]
pub struct ParsedMessage<'m> {
    /// The message.
    pub message: &'m Message<'m>,
    /// htype and chaddr.
    pub hardware: HardwareAddress,
    /// Option 61.
    pub client_id: Option<&'m [u8]>,
    /// True if an overload has delayed it for so long that its client may have left, or have a lease
    /// from elsewhere. It may be answered with an offer, but not with a rapid commit.
    pub is_overdue: bool,
    pub(crate) relay: RelayOptions<'m>,
}

impl<'m> ParsedMessage<'m> {
    /// Parses a message. Call [`check_relay`](crate::check_relay) before, because it hides an
    /// option 82 that no relay agent wrote.
    pub fn new(message: &'m Message<'m>) -> ParsedMessage<'m> {
        let information = message.relay_agent_information();
        ParsedMessage {
            message,
            hardware: HardwareAddress::new(message.header.htype, message.header.chaddr()),
            client_id: message.client_identifier().map(|identifier| identifier.as_octets()),
            is_overdue: false,
            relay: information.map(RelayOptions::from_information).unwrap_or_default(),
        }
    }

    /// Returns the Agent Circuit ID.
    pub fn circuit_id(&self) -> Option<&'m [u8]> {
        self.relay.circuit_id
    }

    /// Returns the Agent Remote ID.
    pub fn remote_id(&self) -> Option<&'m [u8]> {
        self.relay.remote_id
    }
}

/// Returns a keyed hash of up to four identifiers of a message. It takes less time than the hash of
/// a tuple, which has 16 more octets for each of them.
pub fn hash_identifiers<const N: usize>(keys: &RandomState, values: [Option<&[u8]>; N]) -> u64 {
    const { assert!(N <= 4) };
    let mut hasher = keys.build_hasher();
    // The lengths separate the values. A message is so short that each needs only 16 bits.
    let lens = values.map(|value| value.map_or(0, |octets| octets.len() as u64 + 1));
    hasher.write_u64(lens.into_iter().fold(0, |all, len| all << 16 | len));
    values.into_iter().flatten().for_each(|octets| hasher.write(octets));
    hasher.finish()
}

/// The parsed sub-options of option 82.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RelayOptions<'a> {
    /// The whole value. Empty if there is none.
    pub(crate) raw: &'a [u8],
    pub(crate) circuit_id: Option<&'a [u8]>,
    pub(crate) remote_id: Option<&'a [u8]>,
    pub(crate) subscriber_id: Option<&'a [u8]>,
    pub(crate) relay_id: Option<&'a [u8]>,
    pub(crate) link_selection: Option<Ipv4Addr>,
    pub(crate) server_identifier_override: Option<Ipv4Addr>,
    /// The VPN in the encoding of RFC 6607 section 3.5.
    pub(crate) vss: Option<&'a [u8]>,
}

impl<'a> RelayOptions<'a> {
    /// Parses the option 82 in a binding. Empty if it has none.
    pub(crate) fn stored(raw: &'a [u8]) -> RelayOptions<'a> {
        RelayOptions::from_information(RelayAgentInformation::new(raw))
    }

    pub(crate) fn from_information(information: RelayAgentInformation<'a>) -> RelayOptions<'a> {
        let address = |octets: &[u8]| <[u8; 4]>::try_from(octets).ok().map(Ipv4Addr::from);
        let mut options = RelayOptions { raw: information.raw(), ..RelayOptions::default() };
        let (mut cisco_link, mut cisco_server) = (None, None);
        for (code, value) in information.iter() {
            // The first well-formed sub-option with a code counts, as in `server-wire`.
            match code {
                SubOptionCode::CIRCUIT_ID => {
                    options.circuit_id = options.circuit_id.or(Some(value))
                }
                SubOptionCode::REMOTE_ID => options.remote_id = options.remote_id.or(Some(value)),
                SubOptionCode::SUBSCRIBER_ID if !value.is_empty() => {
                    options.subscriber_id = options.subscriber_id.or(Some(value));
                }
                SubOptionCode::RELAY_ID if !value.is_empty() => {
                    options.relay_id = options.relay_id.or(Some(value));
                }
                SubOptionCode::LINK_SELECTION => {
                    options.link_selection = options.link_selection.or_else(|| address(value));
                }
                SubOptionCode::SERVER_IDENTIFIER_OVERRIDE => {
                    options.server_identifier_override =
                        options.server_identifier_override.or_else(|| address(value));
                }
                // [O-48] A malformed one names an unknown VPN, and not the global one.
                SubOptionCode::VSS => options.vss = options.vss.or(Some(value)),
                CISCO_LINK_SELECTION => cisco_link = cisco_link.or_else(|| address(value)),
                CISCO_SERVER_OVERRIDE => cisco_server = cisco_server.or_else(|| address(value)),
                _ => {}
            }
        }
        // Other vendors may use either code for something else. Cisco sends both.
        if cisco_link.is_some() && cisco_server.is_some() {
            options.link_selection = options.link_selection.or(cisco_link);
            options.server_identifier_override =
                options.server_identifier_override.or(cisco_server);
        }
        options
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn the_same_octets_in_other_identifiers_have_another_hash() {
        let pairs: [[Option<&[u8]>; 2]; 5] = [
            [Some(b"ab"), None],
            [Some(b"ab"), Some(b"")],
            [Some(b"a"), Some(b"b")],
            [Some(b""), Some(b"ab")],
            [None, Some(b"ab")],
        ];
        let keys = RandomState::new();
        let hashes = BTreeSet::from(pairs.map(|pair| hash_identifiers(&keys, pair)));
        assert_eq!(hashes.len(), pairs.len());
    }
}
