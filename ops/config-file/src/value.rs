//! Values that are written as strings: durations, addresses, and addresses with a port.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};

const UNITS: [(char, u64); 5] = [('w', 604_800), ('d', 86_400), ('h', 3600), ('m', 60), ('s', 1)];

/// Parses whole seconds from a duration such as "12h", "1h30m" or "45s". The units are w, d, h, m,
/// s, each once, largest first.
///
/// # Errors
/// The problem, as a text for the operator.
pub fn duration(text: &str) -> Result<u32, String> {
    let wrong = || format!("`{text}` is not a duration; use a value such as \"12h\" or \"1h30m\"");
    let (mut rest, mut total, mut units) = (text, 0u64, &UNITS[..]);
    while !rest.is_empty() {
        let digits_len = rest.find(|c: char| !c.is_ascii_digit()).ok_or_else(wrong)?;
        let number: u64 = rest[..digits_len].parse().map_err(|_| wrong())?;
        // `find` has returned the position of a character, so there is one.
        let unit = rest[digits_len..].chars().next().ok_or_else(wrong)?;
        let position = units.iter().position(|(name, _)| *name == unit).ok_or_else(wrong)?;
        total = number
            .checked_mul(units[position].1)
            .and_then(|seconds| total.checked_add(seconds))
            .ok_or_else(wrong)?;
        units = &units[position + 1..];
        rest = &rest[digits_len + unit.len_utf8()..];
    }
    if text.is_empty() {
        return Err(wrong());
    }
    // 0xffffffff is infinite in messages, so it is no number of seconds.
    match u32::try_from(total) {
        Ok(seconds) if seconds < u32::MAX => Ok(seconds),
        _ => Err(format!("`{text}` is too long; the maximum is 7101w (about 136 years)")),
    }
}

/// Returns a duration in the form that [`duration`] parses.
pub fn display_duration(mut seconds: u64) -> String {
    if seconds == 0 {
        return "0s".to_owned();
    }
    let mut text = String::new();
    for (name, unit_seconds) in UNITS.into_iter().filter(|(name, _)| *name != 'w') {
        if seconds >= unit_seconds {
            text.push_str(&format!("{}{name}", seconds / unit_seconds));
            seconds %= unit_seconds;
        }
    }
    text
}

/// Parses an IPv4 address.
///
/// # Errors
/// The problem, as a text for the operator.
pub fn address(text: &str) -> Result<Ipv4Addr, String> {
    text.parse().map_err(|_| format!("`{text}` is not an IPv4 address"))
}

/// Parses an IPv4 address and port.
///
/// # Errors
/// The problem, as a text for the operator.
pub fn socket_v4(text: &str) -> Result<SocketAddrV4, String> {
    text.parse().map_err(|_| {
        format!("`{text}` is not an IPv4 address and port; use a value such as \"192.0.2.1:67\"")
    })
}

/// Parses an address and port.
///
/// # Errors
/// The problem, as a text for the operator.
pub fn socket(text: &str) -> Result<SocketAddr, String> {
    text.parse().map_err(|_| {
        let is_ipv6 = text.matches(':').count() > 1;
        let example = if is_ipv6 { "[2001:db8::1]:6747" } else { "192.0.2.1:6747" };
        format!("`{text}` is not an address and port; use a value such as \"{example}\"")
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_ipv6_address_without_brackets_gets_an_example_with_them() {
        assert!(socket("fd00::1:6747").is_err_and(|said| said.contains("[2001:db8::1]:6747")));
    }

    #[test]
    fn durations_are_read_and_written() {
        let check = |text: &str, expected: Option<u32>| {
            assert_eq!(duration(text).ok(), expected, "{text}");
        };
        check("12h", Some(43_200));
        check("1h30m", Some(5400));
        check("1w2d", Some(777_600));
        check("0s", Some(0));
        check("", None);
        check("12", None);
        check("h", None);
        check("30m1h", None);
        check("1h1h", None);
        check("1.5h", None);
        check("7102w", None);
        check("99999999999999999999h", None);
        check("5é", None);
        for seconds in [0, 1, 59, 60, 5400, 43_200, 777_600] {
            assert_eq!(duration(&display_duration(seconds)), Ok(seconds as u32));
        }
    }
}
