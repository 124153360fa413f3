//! The forms of single IPv6 values: addresses, prefixes, ranges and DUIDs.

use crate::value::hex;
use replication_ledger::{Octets, Prefix6, Range6};
use server_wire::v6::{self, DUID_LEN_MAX, DUID_LEN_MIN};
use std::net::Ipv6Addr;

/// True if a text is meant as an IPv6 address, prefix or range, and not as one of IPv4.
pub fn is_ipv6(text: &str) -> bool {
    text.contains(':')
}

/// Parses an IPv6 address.
///
/// # Errors
/// The problem, as a text for the operator.
pub fn address6(text: &str) -> Result<Ipv6Addr, String> {
    text.parse().map_err(|_| format!("`{text}` is not an IPv6 address"))
}

/// Parses a prefix such as "2001:db8::/48" whose other bits are zero.
///
/// # Errors
/// The problem, as a text for the operator.
pub fn prefix6(text: &str) -> Result<Prefix6, String> {
    let net: ipnet::Ipv6Net = text.parse().map_err(|_| {
        format!("`{text}` is not an IPv6 prefix; use a value such as \"2001:db8:1::/64\"")
    })?;
    Prefix6::try_from((net.addr(), net.prefix_len()))
        .map_err(|_| format!("`{text}` has host bits set; use \"{}\"", net.trunc()))
}

/// Parses a prefix whose addresses clients can use beyond their link.
pub(crate) fn routable_prefix6(text: &str) -> Result<Prefix6, String> {
    const OTHERS: [(u128, u8, &str); 3] =
        [(0, 64, "loopback and IPv4-mapped"), (0xfe80, 10, "link-local"), (0xff00, 8, "multicast")];
    let prefix = prefix6(text)?;
    for (first_group, len, kind) in OTHERS {
        if prefix.overlaps(&Prefix6::new((first_group << 112).into(), len)) {
            return Err(format!(
                "{prefix} includes {kind} addresses; use a global or unique local prefix"
            ));
        }
    }
    Ok(prefix)
}

/// Parses a range such as "2001:db8::100-2001:db8::1ff", a single address, or a prefix.
///
/// # Errors
/// The problem, as a text for the operator.
pub fn range6(text: &str) -> Result<Range6, String> {
    if text.contains('/') {
        return prefix6(text).map(|prefix| prefix.range());
    }
    let (first, last) = text.split_once('-').unwrap_or((text, text));
    Range6::try_from((address6(first.trim())?, address6(last.trim())?))
        .map_err(|_| format!("`{text}` is reversed; put the lower address first"))
}

/// Parses a DUID in any form of [`hex`].
///
/// # Errors
/// The problem, as a text for the operator.
pub fn duid(text: &str) -> Result<Octets, String> {
    hex(text).ok().filter(|octets| v6::duid::is_valid(octets)).ok_or_else(|| {
        format!(
            "`{text}` is not a DUID; use {DUID_LEN_MIN} to {DUID_LEN_MAX} octets in hexadecimal, \
             such as \"00:03:00:01:00:16:3e:00:00:07\""
        )
    })
}
