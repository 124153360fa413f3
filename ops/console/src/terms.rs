//! The words that somebody types into a search, and where they are found.
//!
//! A word is compared with a million rows, so no comparison allocates.

use crate::makers::Makers;
use std::io::Write;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The most words of a search.
pub const TERMS_MAX: usize = 16;
/// Fewer hexadecimal digits are in too many hardware addresses to mean one.
const DIGITS_MIN: usize = 4;

/// One word of a search.
#[derive(Debug)]
pub struct Term {
    /// With ASCII letters in lower case.
    text: Vec<u8>,
    /// Its hexadecimal digits, if it may be part of a hardware address.
    digits: Option<Vec<u8>>,
    /// It has only digits and dots.
    is_dotted: bool,
    /// It is in the name of some maker.
    is_maker: bool,
    /// It has only hexadecimal digits and at least one colon.
    is_ipv6_part: bool,
    /// Its address and prefix length, if it is a complete IP address or a prefix.
    prefix: Option<(IpAddr, u8)>,
}

/// Splits a search into words. A hardware address with spaces is one word.
pub fn terms(search: &str, makers: &Makers) -> Vec<Term> {
    let words: Vec<&str> = search.split_whitespace().collect();
    let is_pair = |word: &&str| word.len() == 2 && word.bytes().all(|c| c.is_ascii_hexdigit());
    match words.len() > 2 && words.iter().all(is_pair) {
        true => vec![Term::new(&words.join(":"), makers)],
        false => words.iter().map(|word| Term::new(word, makers)).collect(),
    }
}

fn parse_prefix(word: &str) -> Option<(IpAddr, u8)> {
    let (address, len) = word.split_once('/').unwrap_or((word, "128"));
    Some((address.parse().ok()?, len.parse().ok()?))
}

impl Term {
    fn new(word: &str, makers: &Makers) -> Term {
        let word = word.to_ascii_lowercase();
        let is_dotted = word.bytes().all(|c| c.is_ascii_digit() || c == b'.');
        // `10.24.4` is part of an IP address, and `0200.0000` of a hardware address.
        let is_ip = is_dotted && word.split('.').all(|group| group.len() <= 3);
        let bare = word.strip_prefix("0x").unwrap_or(&word).chars().filter(|c| !":-.".contains(*c));
        let digits: Option<Vec<u8>> = bare.map(|c| c.to_digit(16).map(|d| d as u8)).collect();
        let digits = digits.filter(|digits| !is_ip && digits.len() >= DIGITS_MIN);
        let is_ipv6_part =
            word.contains(':') && word.bytes().all(|c| c.is_ascii_hexdigit() || c == b':');
        let (prefix, text) = (parse_prefix(&word), word.into_bytes());
        let term = Term { text, digits, is_dotted, is_maker: false, is_ipv6_part, prefix };
        Term { is_maker: !is_ip && makers.names().any(|name| term.is_in_text(name)), ..term }
    }

    /// True if the text has the word, in upper or lower case.
    pub fn is_in_text(&self, text: impl AsRef<[u8]>) -> bool {
        // Ignoring the case bit of the first byte rejects most positions with one comparison.
        let first = self.text[0] | 0x20;
        let mut parts = text.as_ref().windows(self.text.len());
        parts.any(|part| part[0] | 0x20 == first && part.eq_ignore_ascii_case(&self.text))
    }

    /// True if the hexadecimal form of these octets has the word, whatever its separators are.
    pub fn is_in_octets(&self, octets: &[u8]) -> bool {
        let Some(digits) = &self.digits else { return false };
        let digit = |at: usize| octets[at / 2] >> (4 - at % 2 * 4) & 15;
        let starts = (octets.len() * 2 + 1).saturating_sub(digits.len());
        (0..starts).any(|start| digits.iter().zip(start..).all(|(one, at)| *one == digit(at)))
    }

    /// True if an identifier has the word, as text or in hexadecimal.
    pub fn is_in_identifier(&self, octets: &[u8]) -> bool {
        self.is_in_text(octets) || self.is_in_octets(octets)
    }

    /// True if a hardware address or the name of its maker has the word.
    pub fn is_in_hardware(&self, octets: &[u8], makers: &Makers) -> bool {
        self.is_in_octets(octets)
            || (self.is_maker && makers.of(octets).is_some_and(|name| self.is_in_text(name)))
    }

    /// True if the word is part of the address, or is an address or prefix that overlaps the prefix.
    pub fn matches_prefix(&self, address: IpAddr, len: u8) -> bool {
        self.overlaps(address, len)
            || match address {
                IpAddr::V4(address) => self.is_in_address(address),
                IpAddr::V6(address) => self.is_in_address6(address),
            }
    }

    /// True if the word is an address or prefix that overlaps this prefix.
    pub fn overlaps(&self, address: IpAddr, len: u8) -> bool {
        let Some((own, own_len)) = self.prefix else { return false };
        let common_bits = match (own, address) {
            (IpAddr::V4(own), IpAddr::V4(other)) => {
                (own.to_bits() ^ other.to_bits()).leading_zeros()
            }
            (IpAddr::V6(own), IpAddr::V6(other)) => {
                (own.to_bits() ^ other.to_bits()).leading_zeros()
            }
            _ => return false,
        };
        common_bits >= own_len.min(len).into()
    }

    fn is_in_address6(&self, address: Ipv6Addr) -> bool {
        let mut text = [0; 39];
        self.is_ipv6_part && write!(&mut text[..], "{address}").is_ok() && self.is_in_text(text)
    }

    /// True if the word is in the address, from the start of one of its numbers on.
    pub fn is_in_address(&self, address: Ipv4Addr) -> bool {
        if !self.is_dotted {
            return false;
        }
        let mut text = [0; 16];
        // An address has at most 15 characters.
        let _ = write!(&mut text[..], "{address}");
        let begins = |at: usize| at == 0 || text[at - 1] == b'.' || text[at] == b'.';
        (0..text.len()).any(|at| begins(at) && text[at..].starts_with(&self.text))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CARD: [u8; 6] = [0x00, 0x1b, 0xa9, 0x10, 0x24, 0x04];

    fn term(search: &str) -> Term {
        let mut terms = terms(search, &Makers::default());
        assert_eq!(terms.len(), 1, "{search}");
        terms.remove(0)
    }

    #[test]
    fn part_of_a_hardware_address_is_found_in_any_spelling() {
        for part in ["00:1B:A9", "24-04", "a910.2404", "00 1b a9", "0x2404", "02404", "2404"] {
            assert!(term(part).is_in_octets(&CARD), "{part}");
        }
        for other in ["04", "10.24.04", "24:05", "00:1b:a9:10:24:04:00", "printer"] {
            assert!(!term(other).is_in_octets(&CARD), "{other}");
        }
    }

    #[test]
    fn part_of_an_address_begins_with_a_number() {
        let found = |part| term(part).is_in_address(Ipv4Addr::new(110, 24, 4, 17));
        assert!(["110.24.4.", "24.4", ".17", "110.24.4.17"].into_iter().all(found));
        assert!(!["10.24.", "24.4.17.", "x"].into_iter().any(found));
    }

    #[test]
    fn makers_and_names_are_found_in_any_case() {
        let mut makers = Makers::default();
        makers.add("001BA9", "Brother industries, LTD.");
        let found = terms(" BROTHER  iphone ", &makers);
        assert!(found[0].is_in_hardware(&CARD, &makers));
        assert!(!found[1].is_in_hardware(&CARD, &makers));
        assert!(found[1].is_in_text("Zoë’s iPhone") && !found[1].is_in_text(""));
    }
}
