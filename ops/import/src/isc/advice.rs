//! The advice for statements of dhcpd.conf that have no key in network.toml.

use crate::report::Weight::{self, Changed, Missing, Unneeded};

const MEMBER: &str =
    "Addresses, interfaces and ports belong to each server: see `[dhcp]` in member.toml.";
const FILES: &str = "Leasehold stores its state in `data_dir` of member.toml, and syncs it always.";
const LOG: &str =
    "Where log lines go is said in `[log]` of member.toml, and by the system's journal.";
const FAILOVER: &str = "Leasehold needs no failover declaration. All members know all leases, and \
    each answers when another one fails. Join the second server with `leasehold cluster token` and \
    `leasehold cluster join`.";
const IPV6: &str = "This statement is for `dhcpd -6`. Name its configuration with `-6`.";
const OMAPI: &str =
    "The admin API replaces OMAPI. Make a token for each program with `leasehold token new`.";
const PROGRAM: &str = "Statements cannot be executed. For leases that begin or end, use `leasehold \
    lease watch`, `/v1/events` or a `[[hook]]`; for options by client, a [[class]].";
const LDAP: &str = "Hosts and subnets in LDAP are not read. Write them into the host file, and \
    import that with `leasehold host import`.";
const DNS: &str =
    "Leasehold updates DNS by the rules of RFC 4703 with DHCID records, and has no such switch.";
const OPTION_VERBS: &str =
    "Only whole values of options can be configured. Write the complete value into `options`.";
const ALWAYS: &str = "Leasehold always does this.";
const NEVER: &str = "Leasehold has no such setting, and clients are served without it.";

/// Statements by their first word.
const STATEMENTS: &[(&str, Weight, &str)] = &[
    (
        "adaptive-lease-time-threshold",
        Missing,
        "Lease times do not shrink when a pool fills. Choose a shorter `max`.",
    ),
    ("always-reply-rfc1048", Missing, "BOOTP clients get options only if they sent some."),
    ("append", Missing, OPTION_VERBS),
    ("check-secs-byte-order", Unneeded, NEVER),
    ("db-time-format", Unneeded, FILES),
    ("ddns-dual-stack-mixed-mode", Unneeded, DNS),
    ("ddns-guard-id-must-match", Unneeded, DNS),
    (
        "ddns-hostname",
        Missing,
        "Names come from clients and hosts. For clients without one, `generated` in \
         `[clients.dns]` makes a name of their address.",
    ),
    (
        "ddns-local-address4",
        Missing,
        "The operating system chooses the source address of DNS updates.",
    ),
    ("ddns-local-address6", Unneeded, IPV6),
    ("ddns-other-guard-is-dynamic", Unneeded, DNS),
    (
        "ddns-rev-domainname",
        Missing,
        "Names of addresses are always in in-addr.arpa. A [[dns.zone]] says which server has them.",
    ),
    ("default", Missing, OPTION_VERBS),
    ("define", Missing, PROGRAM),
    ("delayed-ack", Unneeded, FILES),
    ("dhcp-cache-threshold", Unneeded, "Each renewal is stored. It costs little."),
    ("dhcpv6-lease-file-name", Unneeded, IPV6),
    ("dhcpv6-pid-file-name", Unneeded, IPV6),
    ("dhcpv6-set-tee-times", Unneeded, IPV6),
    (
        "do-forward-updates",
        Missing,
        "DNS gets both names and addresses. To leave out one, leave out its [[dns.zone]].",
    ),
    ("dont-use-fsync", Unneeded, FILES),
    ("dynamic-bootp-lease-cutoff", Missing, "BOOTP clients have their addresses for ever."),
    ("dynamic-bootp-lease-length", Missing, "BOOTP clients have their addresses for ever."),
    ("echo-client-id", Unneeded, ALWAYS),
    ("eval", Missing, PROGRAM),
    ("execute", Missing, PROGRAM),
    ("failover", Unneeded, FAILOVER),
    ("fixed-address6", Missing, IPV6),
    ("fixed-prefix6", Missing, IPV6),
    (
        "get-lease-hostnames",
        Missing,
        "Leasehold does not ask DNS for host names. Write `hostname` for the hosts that need one.",
    ),
    (
        "host-identifier",
        Missing,
        "Hosts have no such key. Write a [[subnet.reservation]] with `match` for this client.",
    ),
    (
        "infinite-is-reserved",
        Missing,
        "Add a host with an address for each client that is to keep it for ever.",
    ),
    ("interface", Unneeded, "Subnets are found by the addresses of relay agents and interfaces."),
    ("lease-file-name", Unneeded, FILES),
    ("lease-id-format", Unneeded, FILES),
    ("limit-addrs-per-ia", Unneeded, IPV6),
    ("limit-prefs-per-ia", Unneeded, IPV6),
    ("limited-broadcast-address", Unneeded, NEVER),
    ("local-address", Unneeded, MEMBER),
    ("local-port", Unneeded, MEMBER),
    ("log", Missing, PROGRAM),
    ("log-facility", Unneeded, LOG),
    (
        "log-threshold-high",
        Missing,
        "Write an alert on `leasehold_free_addresses`. deploy/alerts.yml has one.",
    ),
    (
        "log-threshold-low",
        Missing,
        "Write an alert on `leasehold_free_addresses`. deploy/alerts.yml has one.",
    ),
    ("max-ack-delay", Unneeded, FILES),
    ("min-secs", Missing, "All members answer at once, and share the clients among them."),
    ("omapi-key", Unneeded, OMAPI),
    ("omapi-port", Unneeded, OMAPI),
    ("on", Missing, PROGRAM),
    (
        "one-lease-per-client",
        Missing,
        "A client that moves to another link keeps its old lease there until it ends. Use short \
         lease times for clients that move.",
    ),
    ("parse-vendor-option", Missing, PROGRAM),
    ("persist-eui-64-leases", Unneeded, IPV6),
    ("pid-file-name", Unneeded, "Leasehold runs as a service of systemd and has no such file."),
    (
        "ping-cltt-secs",
        Unneeded,
        "With `ping_check`, every address that a client did not have before is probed.",
    ),
    ("port", Unneeded, MEMBER),
    ("preferred-lifetime", Missing, IPV6),
    ("prefix-length-mode", Unneeded, IPV6),
    ("prefix6", Missing, IPV6),
    ("prepend", Missing, OPTION_VERBS),
    ("range6", Missing, IPV6),
    ("release-on-roam", Unneeded, IPV6),
    ("remote-port", Unneeded, MEMBER),
    ("server-duid", Unneeded, IPV6),
    ("server-id-check", Unneeded, ALWAYS),
    ("server-identifier", Missing, "Write this address into `server_id` of member.toml."),
    ("set", Missing, PROGRAM),
    ("stash-agent-options", Unneeded, ALWAYS),
    ("subnet6", Missing, IPV6),
    ("supersede", Missing, OPTION_VERBS),
    ("switch", Missing, "Write a [[when]] for each case."),
    ("unset", Missing, PROGRAM),
    (
        "update-conflict-detection",
        Changed,
        "Each zone says which names a client may replace, and by default it is none. For `off`, \
         write `take_over = \"all\"` into the [[dns.zone]] of these clients.",
    ),
    ("update-optimization", Unneeded, "Names are written when a client starts or changes them."),
    ("update-static-leases", Unneeded, "Names of clients with a reserved address are in DNS, too."),
    ("use-eui-64", Unneeded, IPV6),
    (
        "use-host-decl-names",
        Missing,
        "Write `hostname` into the host file for the hosts that need their names.",
    ),
    (
        "use-lease-addr-for-default-route",
        Missing,
        "A client cannot be its own router. Write `routers`.",
    ),
];

/// The arguments of `allow`, `deny` and `ignore`, except `unknown-clients`, `booting` and `bootp`.
const PERMITS: &[(&str, Weight, &str)] = &[
    (
        "declines",
        Missing,
        "A client can decline four addresses, and a line sixteen. Then it is ignored.",
    ),
    (
        "duplicates",
        Missing,
        "To tell clients apart by hardware address alone, write `ignore_client_id = true` into \
         `[clients]`.",
    ),
    (
        "leasequery",
        Missing,
        "Only listed requestors may send leasequeries. Write their addresses into `permitted` of \
         `[leasequery]`.",
    ),
];

/// Returns the weight and the advice for a statement by its first word.
pub(super) fn statement(word: &str) -> (Weight, &'static str) {
    let own = STATEMENTS.iter().find(|(known, ..)| *known == word);
    match own {
        Some((_, weight, advice)) => (*weight, advice),
        None if word.starts_with("ldap-") => (Missing, LDAP),
        None => (
            Missing,
            "Leasehold has no such statement. docs/reference/configuration.md has every key of network.toml.",
        ),
    }
}

/// Returns the weight and the advice for an argument of `allow`, `deny` or `ignore`.
pub(super) fn permit(word: &str) -> (Weight, &'static str) {
    let own = PERMITS.iter().find(|(known, ..)| *known == word);
    own.map_or((Missing, NEVER), |(_, weight, advice)| (*weight, advice))
}
