//! Requirements that nothing here fulfils, and why. The groups named are complete: each of their IDs stands at the code or here.

/// Groups of `docs/reference/rules.md` of which every ID has an answer: both leasequery drafts, RFC
/// 4388, 6148, 6926 and 7724; RFC 2131 and BOOTP; the options of relay agents and clients; DHCPv6.
pub(crate) const COMPLETE_GROUPS: &[&str] =
    &["D", "L", "Q", "M", "B", "A", "H", "O", "V", "X", "Y", "Z"];

/// ID and reason.
pub(crate) const DEVIATIONS: &[(&str, &str)] = &[
    (
        "L-41",
        "Optional. Nothing configured says where a device without DHCP is attached, so there is nothing to make up.",
    ),
    (
        "O-22",
        "No relay agent sends sub-option 8, ours included: it would protect one hop, with HMAC-SHA1 and a key in each device. Where others can \
         read or change packets between relay agents and servers, use a tunnel. Leasequeries have option 90 and TLS.",
    ),
    ("O-23", "See O-22."),
    (
        "O-44",
        "No client of today has option 90: RFC 3118 wants a key of its own in each before it can ask for an address. What is authenticated \
         is leasequery.",
    ),
    ("O-45", "See O-44."),
    (
        "O-61",
        "Nothing here wants a client to renew before its time, so no FORCERENEW is sent. It would need what O-44 says, or RFC 6704.",
    ),
];
