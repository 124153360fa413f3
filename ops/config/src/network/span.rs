//! Ranges and prefixes of either address family.

use ops_config_file::ConfigValue;
use replication_ledger::{AddressRange, Prefix, Prefix6, Range6, VpnNumber};
use std::fmt::Display;
use std::net::IpAddr;

/// Consecutive addresses.
pub(super) trait Span: Copy + Display {
    /// Returns the first and the last address.
    fn ends(self) -> (IpAddr, IpAddr);

    fn includes(self, address: IpAddr) -> bool {
        let (first, last) = self.ends();
        (first..=last).contains(&address)
    }

    /// Returns the advice for a pool or reservation that lies outside this subnet.
    fn advice(self) -> String {
        "correct it or the subnet prefix".to_owned()
    }
}

impl Span for AddressRange {
    fn ends(self) -> (IpAddr, IpAddr) {
        (self.first.into(), self.last.into())
    }
}

impl Span for Range6 {
    fn ends(self) -> (IpAddr, IpAddr) {
        (self.first.into(), self.last.into())
    }
}

impl Span for Prefix {
    fn ends(self) -> (IpAddr, IpAddr) {
        self.range().ends()
    }

    fn advice(self) -> String {
        format!("use {}", self.host_range())
    }
}

impl Span for Prefix6 {
    fn ends(self) -> (IpAddr, IpAddr) {
        self.range().ends()
    }
}

/// Reports each span that overlaps an earlier one of its VPN. They are sorted by VPN and first
/// address. The same address may be leased in several VPNs (RFC 6607 section 7).
pub(super) fn overlaps<'i, S: Span>(
    spans: impl Iterator<Item = (VpnNumber, S, &'i ConfigValue<'i>)>,
    advice: &str,
) {
    let mut furthest: Option<(VpnNumber, S, &ConfigValue<'_>)> = None;
    for (vpn, span, item) in spans {
        let (first, last) = span.ends();
        let overlapped = furthest.filter(|(own, other, _)| *own == vpn && other.includes(first));
        if let Some((_, other, place)) = overlapped {
            item.fail(format!("{span} overlaps {other} in {}; {advice}", place.path));
        }
        if overlapped.is_none_or(|(_, other, _)| !other.includes(last)) {
            furthest = Some((vpn, span, item));
        }
    }
}
