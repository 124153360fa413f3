//! Advice for the lines of dnsmasq.conf that are not imported.

use crate::report::Weight::{self, Changed, Missing, Unneeded};

const LISTENING: &str = "Interfaces and listen addresses are configured per server. Set \
    `interfaces` and `listen` in each server's member.toml.";
const TFTP: &str = "Leasehold has no TFTP server. Keep running dnsmasq for TFTP, with its \
    `dhcp-range` lines removed.";
const MENU: &str = "Leasehold does not generate PXE menus. Instead, add a [[class]] for each \
    client architecture and set its boot file; see docs/operate/network-boot.md.";
const SCRIPT: &str = "Leasehold does not run scripts. To act on lease events, use a webhook \
    (`[[hook]]`) or `leasehold lease watch`.";
const NAMES: &str = "This setting affects only the names served by dnsmasq's built-in DNS server. \
    For dynamic DNS, see `[clients.dns]`.";

/// Lines by the beginnings of their names. The first one that fits counts.
const ADVICE: &[(&str, Weight, &str)] = &[
    ("interface", Unneeded, LISTENING),
    ("except-interface", Unneeded, LISTENING),
    ("no-dhcp", Unneeded, LISTENING),
    ("bind-", Unneeded, LISTENING),
    ("listen-address", Unneeded, LISTENING),
    ("bridge-interface", Unneeded, LISTENING),
    ("dhcp-alternate-port", Changed, LISTENING),
    ("enable-tftp", Changed, TFTP),
    ("tftp-", Unneeded, TFTP),
    ("pxe-", Missing, MENU),
    ("dhcp-pxe-vendor", Missing, MENU),
    ("dhcp-script", Missing, SCRIPT),
    ("dhcp-luascript", Missing, SCRIPT),
    (
        "conf-script",
        Missing,
        "The importer does not run scripts. Run this script yourself, save \
        its output to a file, and import that file.",
    ),
    (
        "dhcp-lease",
        Unneeded,
        "Leasehold manages its own lease database. The number of leases is limited only by the \
         pool sizes.",
    ),
    ("dhcp-ignore-names", Changed, NAMES),
    ("dhcp-generate-names", Changed, NAMES),
    ("dhcp-fqdn", Unneeded, NAMES),
    ("dhcp-client-update", Unneeded, NAMES),
    ("dhcp-ttl", Unneeded, NAMES),
    ("dhcp-duid", Unneeded, IPV6),
    ("enable-ra", Changed, IPV6),
    (
        "dhcp-relay",
        Missing,
        "The Leasehold server does not act as a relay agent. Use `leasehold-relay`.",
    ),
    (
        "dhcp-proxy",
        Missing,
        "To route renewals through the relay agent, configure the relay agent to send the Server \
         Identifier Override sub-option (RFC 5107).",
    ),
    (
        "dhcp-reply-delay",
        Changed,
        "Reply delays are not supported. Leasehold always replies \
        immediately.",
    ),
    (
        "dhcp-broadcast",
        Missing,
        "Broadcast replies can be forced only for a whole subnet. Set `always_broadcast` in each \
         subnet that needs them.",
    ),
    (
        "dhcp-",
        Missing,
        "The importer does not recognize this option. Look for an equivalent in \
         docs/reference/configuration.md.",
    ),
];

pub(super) const IPV6: &str = "DHCPv6 settings are not imported from dnsmasq. Add a [[subnet6]], \
    and keep dnsmasq for router advertisements.";

/// Returns the weight and the advice for a line with this name.
pub(super) fn of(name: &str) -> (Weight, &'static str) {
    let other =
        (Unneeded, "This setting affects only dnsmasq's DNS server or the dnsmasq process itself.");
    ADVICE.iter().find(|row| name.starts_with(row.0)).map_or(other, |row| (row.1, row.2))
}
