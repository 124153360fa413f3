//! The forms of single values: short times, prefixes, ranges, hexadecimal.

pub(crate) use crate::value6::routable_prefix6;
pub use crate::value6::{address6, duid, is_ipv6, prefix6, range6};
pub use ops_config_file::value::{address, display_duration, duration, socket, socket_v4};
use replication_ledger::{AddressRange, HardwareAddress, Octets, Prefix};

/// The unit of short times.
const MILLISECONDS: &str = "ms";
/// The longest time that [`short_wait_millis`] accepts. Clients repeat their messages after four
/// seconds (RFC 2131 section 4.1).
const SHORT_WAIT_MILLIS_MAX: u16 = 3000;

/// Parses milliseconds from "300ms", or from whole seconds such as "1s". "0s" means none.
///
/// # Errors
/// The problem, as a text for the operator.
pub fn short_wait_millis(text: &str) -> Result<u16, String> {
    let millis = match (text.strip_suffix(MILLISECONDS), text.strip_suffix('s')) {
        (Some(digits), _) => digits.parse().ok(),
        (None, Some(digits)) => digits.parse::<u16>().ok().and_then(|s| s.checked_mul(1000)),
        (None, None) => None,
    };
    millis.filter(|millis| *millis <= SHORT_WAIT_MILLIS_MAX).ok_or_else(|| {
        format!(
            "`{text}` is not a valid timeout; use a duration of up to \"3s\", such as \"300ms\""
        )
    })
}

/// Parses one of at least two words.
pub(crate) fn choice<T: Copy>(text: &str, words: &[(&str, T)]) -> Result<T, String> {
    words.iter().find(|(word, _)| *word == text).map(|(_, value)| *value).ok_or_else(|| {
        let mut quoted: Vec<String> = words.iter().map(|(word, _)| format!("\"{word}\"")).collect();
        let last = quoted.pop().unwrap_or_default();
        format!("`{text}` is not a valid value; use {} or {last}", quoted.join(", "))
    })
}

/// The text for a lease without an end (RFC 2131 section 3.3).
const INFINITE: &str = "infinite";

/// Parses a lease time in seconds: a duration, or "infinite" for 0xffffffff.
///
/// # Errors
/// The problem, as a text for the operator.
pub fn lease_time(text: &str) -> Result<u32, String> {
    match if text == INFINITE { u32::MAX } else { duration(text)? } {
        0 => Err("must not be 0".to_owned()),
        seconds => Ok(seconds),
    }
}

/// Returns the text that [`lease_time`] parses.
pub fn display_lease_time(seconds: u32) -> String {
    if seconds == u32::MAX { INFINITE.to_owned() } else { display_duration(seconds.into()) }
}

/// Parses a prefix such as "10.20.0.0/16" whose other bits are zero.
///
/// # Errors
/// The problem, as a text for the operator.
pub fn prefix(text: &str) -> Result<Prefix, String> {
    let net: ipnet::Ipv4Net = text.parse().map_err(|_| {
        format!("`{text}` is not an IPv4 prefix; use a value such as \"10.20.0.0/16\"")
    })?;
    if net.addr() != net.network() {
        return Err(format!("`{text}` has host bits set; use \"{}\"", net.trunc()));
    }
    Ok(Prefix { address: net.network(), len: net.prefix_len() })
}

/// Parses a range such as "10.20.1.0-10.20.1.99", a single address, or a prefix.
///
/// # Errors
/// The problem, as a text for the operator.
pub fn range(text: &str) -> Result<AddressRange, String> {
    if text.contains('/') {
        return prefix(text).map(|prefix| prefix.range());
    }
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    let range = AddressRange { first: address(first.trim())?, last: address(last.trim())? };
    if range.first > range.last {
        return Err(format!("`{text}` is reversed; put the lower address first"));
    }
    Ok(range)
}

/// Parses a hardware address in any usual form: "00:16:3e:00:00:07", "00-16-3E-00-00-07",
/// "0016.3e00.0007", "0:16:3e:0:0:7" or "00163e000007". The type of Ethernet may come first as an
/// octet: "01:00:16:3e:00:00:07". Other types have the ledger's form, "6/00:16:3e".
///
/// # Errors
/// The problem, as a text for the operator.
pub fn mac(text: &str) -> Result<HardwareAddress, String> {
    let wrong =
        || format!("`{text}` is not a hardware address; use a value such as \"00:16:3e:00:00:07\"");
    if let Some((htype, digits)) = text.split_once('/') {
        let htype = htype.parse().map_err(|_| wrong())?;
        let octets = if digits.is_empty() { Octets::default() } else { hex(digits)? };
        let is_short = octets.len() <= HARDWARE_LEN_MAX;
        return is_short.then(|| HardwareAddress::new(htype, &octets)).ok_or_else(wrong);
    }
    match &hex(text).map_err(|_| wrong())?[..] {
        [HTYPE_ETHERNET, address @ ..] | address if address.len() == ETHERNET_LEN => {
            Ok(HardwareAddress::new(HTYPE_ETHERNET, address))
        }
        _ => Err(wrong()),
    }
}

const HTYPE_ETHERNET: u8 = 1;
const ETHERNET_LEN: usize = 6;
/// The length of chaddr in octets (RFC 2131 section 2).
const HARDWARE_LEN_MAX: usize = 16;

/// Parses octets in hexadecimal, such as "01:00:16:3e", "01-00-16-3E", "0100.163e", "1:0:16:3e" or
/// "0x0100163e".
///
/// # Errors
/// The problem, as a text for the operator.
pub fn hex(text: &str) -> Result<Octets, String> {
    let wrong = || format!("`{text}` is not hexadecimal; use a value such as \"01:00:16:3e\"");
    let digits = text.strip_prefix("0x").unwrap_or(text);
    let separator = digits.chars().find(|c| ":-.".contains(*c));
    let groups: Vec<&str> = digits.split(|c| Some(c) == separator).collect();
    // If each group is an octet, its leading zero may be missing.
    let has_octets = groups.len() > 1 && groups.iter().all(|group| group.len() <= 2);
    let mut octets = Vec::with_capacity(digits.len() / 2);
    for group in groups {
        let is_whole = has_octets || group.len().is_multiple_of(2);
        if group.is_empty() || !is_whole || !group.bytes().all(|digit| digit.is_ascii_hexdigit()) {
            return Err(wrong());
        }
        let pairs = group.as_bytes().chunks(2).map(|pair| str::from_utf8(pair).unwrap_or_default());
        for pair in pairs {
            octets.push(u8::from_str_radix(pair, 16).map_err(|_| wrong())?);
        }
    }
    Ok(octets.into())
}

/// Parses an identifier of a relay agent: text, or hexadecimal after "0x".
///
/// # Errors
/// The problem, as a text for the operator.
pub fn identifier(text: &str) -> Result<Octets, String> {
    match text.strip_prefix("0x") {
        Some(digits) => hex(digits),
        None if text.is_empty() => Err("must not be empty".to_owned()),
        None => Ok(text.as_bytes().into()),
    }
}

/// Returns an identifier of a relay agent in the form that [`identifier`] parses: text if it is
/// printable, or else hexadecimal after "0x".
pub fn identifier_text(octets: &[u8]) -> String {
    let is_plain = octets.iter().all(|octet| octet.is_ascii_graphic() || *octet == b' ');
    match std::str::from_utf8(octets) {
        Ok(text)
            if is_plain && text.trim() == text && !text.is_empty() && !text.starts_with("0x") =>
        {
            text.to_owned()
        }
        _ => format!("0x{}", Octets::from(octets)),
    }
}

/// Parses a client's text in the form of [`client_text`].
pub fn client_octets(text: &str) -> Octets {
    let mut octets = Vec::with_capacity(text.len());
    let mut rest = text.as_bytes();
    while let Some((first, tail)) = rest.split_first() {
        let (octet, tail) = match (first, tail) {
            (b'\\', [b'x', high, low, tail @ ..]) => {
                let digits = [*high, *low];
                let digits = str::from_utf8(&digits).unwrap_or_default();
                (u8::from_str_radix(digits, 16).unwrap_or(b'?'), tail)
            }
            (b'\\', [b't', tail @ ..]) => (b'\t', tail),
            (b'\\', [b'r', tail @ ..]) => (b'\r', tail),
            (b'\\', [b'n', tail @ ..]) => (b'\n', tail),
            (b'\\', [escaped, tail @ ..]) => (*escaped, tail),
            (octet, tail) => (*octet, tail),
        };
        octets.push(octet);
        rest = tail;
    }
    octets.into()
}

/// Returns a client's text, with escapes for all octets except printable ASCII. `None` if it is
/// empty.
pub fn client_text(octets: &[u8]) -> Option<String> {
    (!octets.is_empty()).then(|| octets.escape_ascii().to_string())
}

/// Returns a client's text for people: as it is if it is UTF-8, but with escapes for characters that
/// cannot be seen or that change how others are shown. `None` if it is empty.
pub fn readable_text(octets: &[u8]) -> Option<String> {
    let Ok(text) = str::from_utf8(octets) else { return client_text(octets) };
    let is_hidden = |c: char| {
        c.is_control()
            || matches!(c, '\u{61c}' | '\u{200b}' | '\u{200e}' | '\u{200f}' | '\u{feff}')
            || matches!(c, '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}')
    };
    let shown = text.chars().map(|c| match is_hidden(c) {
        true => c.to_string().as_bytes().escape_ascii().to_string(),
        false => c.to_string(),
    });
    (!text.is_empty()).then(|| shown.collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::collection::vec;
    use proptest::prelude::*;

    #[test]
    fn people_see_names_as_they_are_unless_they_hide_something() {
        let shown = |octets: &[u8]| readable_text(octets).unwrap_or_default();
        assert_eq!(shown("Jörg's 電話".as_bytes()), "Jörg's 電話");
        assert_eq!(shown("a\x1b[2J\u{202e}".as_bytes()), r"a\x1b[2J\xe2\x80\xae");
        assert_eq!(shown(b"J\xf6rg"), r"J\xf6rg");
    }

    #[test]
    fn short_waits_are_read() {
        let check = |text: &str, expected: Option<u16>| {
            assert_eq!(short_wait_millis(text).ok(), expected, "{text}");
        };
        check("300ms", Some(300));
        check("0s", Some(0));
        check("1s", Some(1000));
        check("3000ms", Some(3000));
        for wrong in ["", "300", "3001ms", "4s", "70000ms", "1m", "-1s", "s", "1.5s", "1s500ms"] {
            check(wrong, None);
        }
    }

    #[test]
    fn ranges_prefixes_and_identifiers_are_read() {
        let check = |text: &str, expected: Result<&str, &str>| {
            let found = range(text).map(|range| range.to_string());
            assert_eq!(found.as_deref().map_err(|e| e.as_str()), expected);
        };
        check("10.0.0.1-10.0.0.9", Ok("10.0.0.1-10.0.0.9"));
        check("10.0.0.1 - 10.0.0.9", Ok("10.0.0.1-10.0.0.9"));
        check("10.0.0.1", Ok("10.0.0.1-10.0.0.1"));
        check("10.0.0.0/30", Ok("10.0.0.0-10.0.0.3"));
        check(
            "10.0.0.9-10.0.0.1",
            Err("`10.0.0.9-10.0.0.1` is reversed; put the lower address first"),
        );
        check("10.0.0.1/8", Err("`10.0.0.1/8` has host bits set; use \"10.0.0.0/8\""));
        check("ten", Err("`ten` is not an IPv4 address"));
        assert_eq!(hex("01:0a"), Ok(vec![1, 10].into()));
        for wrong in ["", "010", "0g", "+1", "0x", "01::02", "01-02:03", "1:0203", "é"] {
            assert!(hex(wrong).is_err(), "{wrong}");
        }
        assert_eq!(hex("1:0:16"), Ok(vec![1, 0, 0x16].into()));
        assert_eq!(hex("0100.163e.07"), Ok(vec![1, 0, 0x16, 0x3e, 7].into()));
        assert_eq!(identifier("0x6162"), identifier("ab"));
        assert_eq!(hex("0x010a"), hex("01-0A"));
    }

    #[test]
    fn hardware_addresses_are_read_in_every_usual_spelling() {
        let expected = HardwareAddress::new(HTYPE_ETHERNET, &[0, 0x16, 0x3e, 0, 0, 7]);
        for text in [
            "00:16:3e:00:00:07",
            "00-16-3E-00-00-07",
            "0016.3e00.0007",
            "0016-3e00-0007",
            "00163e-000007",
            "0:16:3e:0:0:7",
            "00163e000007",
            "0x00163e000007",
            "01:00:16:3e:00:00:07",
            "0100.163e.0000.07",
            "1/00:16:3e:00:00:07",
        ] {
            assert_eq!(mac(text), Ok(expected), "{text}");
        }
        for text in [
            "",
            "00:16:3e:00:00",
            "0:16:3e:00:00:007",
            "00:16:3e::00:07",
            "00:16-3e:00:00:07",
            "0016.3e00.007",
            "00163e00000g",
            "00:16:3e:00:00:07:08",
            "256/00:16:3e:00:00:07",
            "6/0102030405060708090a0b0c0d0e0f1011",
        ] {
            assert!(mac(text).is_err(), "{text}");
        }
    }

    proptest! {
        #[test]
        fn what_is_shown_is_read_again(htype: u8, octets in vec(any::<u8>(), 1..40)) {
            let hardware = HardwareAddress::new(htype, &octets);
            prop_assert_eq!(mac(&hardware.to_string()), Ok(hardware));
            let octets = Octets::from(octets);
            prop_assert_eq!(hex(&octets.to_string()), Ok(octets.clone()));
            prop_assert_eq!(identifier(&identifier_text(&octets)), Ok(octets.clone()));
            let text = client_text(&octets).expect("it is not empty");
            prop_assert_eq!(&client_octets(&text), &octets);
        }

        #[test]
        fn every_spelling_means_the_same(octets: [u8; 6], is_upper: bool, has_type: bool) {
            let expected = HardwareAddress::new(HTYPE_ETHERNET, &octets);
            let with_type = [&[HTYPE_ETHERNET][..], &octets].concat();
            let octets = if has_type { &with_type[..] } else { &octets[..] };
            let digits: Vec<String> = octets.iter().map(|octet| format!("{octet:02x}")).collect();
            let short: Vec<String> = octets.iter().map(|octet| format!("{octet:x}")).collect();
            let pairs: Vec<String> = digits.chunks(2).map(|pair| pair.concat()).collect();
            for text in [
                digits.join(":"),
                digits.join("-"),
                short.join(":"),
                pairs.join("."),
                digits.concat(),
                format!("0x{}", digits.concat()),
            ] {
                let text = match is_upper {
                    true => text.to_uppercase().replace('X', "x"),
                    false => text,
                };
                prop_assert_eq!(mac(&text), Ok(expected), "{}", text);
                prop_assert_eq!(hex(&text), Ok(octets.into()), "{}", text);
            }
        }
    }

    #[test]
    fn identifiers_are_shown_as_they_are_read() {
        let check = |octets: &[u8], expected: &str| {
            assert_eq!(identifier_text(octets), expected);
            assert_eq!(identifier(expected), Ok(octets.into()), "{expected}");
        };
        check(b"modem-1", "modem-1");
        check(b"eth 1/1:100", "eth 1/1:100");
        check(&[0, 6, 0, 30], "0x0006001e");
        check(b"0x", "0x3078");
        check(b"a ", "0x6120");
    }
}
