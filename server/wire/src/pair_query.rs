//! The datagram by which a server asks the DHCP port of its partner whether both are still a pair,
//! and its answer. It is too short for a BOOTP message, so other servers discard it.
//!
//! | octets | field |
//! |---|---|
//! | 15 | the text `leasehold pair?` |
//! | 1 | [`PairWord`] |
//! | 8 | a random number, which the answer repeats |
//! | 8 | the member id of the server that asks |
//! | 8 | its epoch |
//! | 4 | its server identifier, or without IPv4 a hash of its name and key |

use std::net::Ipv4Addr;

const MAGIC: &[u8] = b"leasehold pair?";

/// What a [`PairQuery`] says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PairWord {
    /// The question.
    Asked = 0,
    /// The server that asks is a member of the same epoch as the one that answers.
    Paired = 1,
    /// The one that answers serves without it.
    WentOn = 2,
}

/// A question, or its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PairQuery {
    /// The question or the answer.
    pub word: PairWord,
    /// Matches an answer with its question.
    pub nonce: u64,
    /// The member id of the server that asks.
    pub member: u64,
    /// Its epoch.
    pub epoch: u64,
    /// Its server identifier.
    pub server_identifier: Ipv4Addr,
}

impl PairQuery {
    /// Appends the datagram to `buffer`.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        buffer.extend(MAGIC);
        buffer.push(self.word as u8);
        buffer.extend([self.nonce, self.member, self.epoch].into_iter().flat_map(u64::to_be_bytes));
        buffer.extend(self.server_identifier.octets());
    }

    /// Returns `None` for any other datagram.
    pub fn decode(octets: &[u8]) -> Option<PairQuery> {
        let (word, rest) = octets.strip_prefix(MAGIC)?.split_first()?;
        let words = [PairWord::Asked, PairWord::Paired, PairWord::WentOn];
        let ([nonce, member, epoch], address) = rest.as_chunks() else { return None };
        Some(PairQuery {
            word: words.into_iter().find(|known| *known as u8 == *word)?,
            nonce: u64::from_be_bytes(*nonce),
            member: u64::from_be_bytes(*member),
            epoch: u64::from_be_bytes(*epoch),
            server_identifier: <[u8; 4]>::try_from(address).ok()?.into(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_query_is_decoded() {
        let server_identifier = Ipv4Addr::new(192, 0, 2, 1);
        let query =
            PairQuery { word: PairWord::WentOn, nonce: 7, member: 2, epoch: 1, server_identifier };
        let mut octets = Vec::new();
        query.encode(&mut octets);
        assert_eq!(PairQuery::decode(&octets), Some(query));
        assert!(crate::Message::decode(&octets).is_err());
        assert!((0..octets.len()).all(|len| PairQuery::decode(&octets[..len]).is_none()));
        octets.push(0);
        assert_eq!(PairQuery::decode(&octets), None);
    }
}
