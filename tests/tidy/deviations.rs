//! Requirements that nothing here fulfils, and why. The groups named are complete: each of their IDs stands at the code or here.

/// Groups of `docs/reference/rules.md` of which every ID has an answer: both leasequery drafts, RFC
/// 4388, 6148, 6926 and 7724; RFC 2131 and BOOTP; the options of relay agents and clients; DHCPv6.
pub(crate) const COMPLETE_GROUPS: &[&str] =
    &["D", "L", "Q", "M", "B", "A", "H", "O", "V", "X", "Y", "Z"];

/// ID and reason.
pub(crate) const DEVIATIONS: &[(&str, &str)] = &[
    (
        "L-41",
        "Optional. The configuration does not record where hosts without DHCP are attached, so \
         the server cannot synthesize option 82 for them.",
    ),
    (
        "O-22",
        "Relay agents, including `leasehold-relay`, do not send sub-option 8. It protects only \
         one hop, uses HMAC-SHA1, and requires a key on each device. If an attacker could read or \
         change packets between relay agents and servers, use a tunnel. Leasequeries can be \
         protected with option 90 or TLS.",
    ),
    ("O-23", "See O-22."),
    (
        "O-44",
        "Current clients do not support option 90, which requires provisioning a key on each \
         client before it can request an address (RFC 3118). Leasehold uses option 90 only for \
         leasequery.",
    ),
    ("O-45", "See O-44."),
    (
        "O-61",
        "Leasehold never asks a DHCPv4 client to renew early, so it does not send FORCERENEW. The \
         message would require client authentication (see O-44) or RFC 6704.",
    ),
];
