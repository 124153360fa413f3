//! Advice for the lines of dnsmasq.conf that are not imported.

use crate::report::Weight::{self, Changed, Missing, Unneeded};

const LISTENING: &str =
    "Where a server listens is in `interfaces` and `listen` of its member.toml.";
const TFTP: &str = "Leasehold has no TFTP server. Keep dnsmasq for that, without `dhcp-range`.";
const MENU: &str = "Leasehold makes no PXE menus. Name a boot loader for each architecture in a \
    [[class]]; docs/operate/network-boot.md shows how.";
const SCRIPT: &str =
    "Leasehold runs no scripts. A [[hook]] or `leasehold lease watch` has the same events.";
const NAMES: &str = "This changes the names in dnsmasq's own DNS. See `[clients.dns]`.";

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
    ("conf-script", Missing, "Run this script, and name a file with its output in the import."),
    ("dhcp-lease", Unneeded, "The cluster keeps all leases itself, as many as the pools have."),
    ("dhcp-ignore-names", Changed, NAMES),
    ("dhcp-generate-names", Changed, NAMES),
    ("dhcp-fqdn", Unneeded, NAMES),
    ("dhcp-client-update", Unneeded, NAMES),
    ("dhcp-ttl", Unneeded, NAMES),
    ("dhcp-duid", Unneeded, IPV6),
    ("enable-ra", Changed, IPV6),
    ("dhcp-relay", Missing, "The server does not relay. `leasehold-relay` does."),
    ("dhcp-proxy", Missing, "Let the relay agent send a Server Identifier Override (RFC 5107)."),
    ("dhcp-reply-delay", Changed, "Leasehold answers at once."),
    ("dhcp-broadcast", Missing, "`always_broadcast` holds for whole subnets. Write it there."),
    ("dhcp-", Missing, "The importer does not know this option. Look for it in the reference."),
];

pub(super) const IPV6: &str = "IPv6 is not imported from dnsmasq. Write a [[subnet6]], and keep \
    dnsmasq for router advertisements.";

/// Returns the weight and the advice for a line with this name.
pub(super) fn of(name: &str) -> (Weight, &'static str) {
    let other = (Unneeded, "This belongs to dnsmasq's name server, or to its process.");
    ADVICE.iter().find(|row| name.starts_with(row.0)).map_or(other, |row| (row.1, row.2))
}
