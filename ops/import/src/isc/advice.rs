//! The advice for statements of dhcpd.conf that have no key in network.toml.

use crate::report::Weight::{self, Changed, Missing, Unneeded};

const MEMBER: &str = "Addresses, interfaces and ports are configured per server, in the `[dhcp]` \
    section of member.toml.";
const FILES: &str = "Leasehold stores its state in the data directory (`data_dir` in \
    member.toml) and always syncs writes to disk.";
const LOG: &str =
    "Configure logging in the `[log]` section of member.toml and in the systemd journal settings.";
const FAILOVER: &str = "Leasehold does not need a failover declaration. Every server stores all \
    leases and takes over if another server fails. Add the second server to the cluster with \
    `leasehold cluster token` and `leasehold cluster join`.";
const IPV6: &str = "This is a DHCPv6 statement. To import a DHCPv6 configuration file, pass it \
    with the `-6` option.";
const OMAPI: &str =
    "The admin API replaces OMAPI. Create a token for each API client with `leasehold token new`.";
const PROGRAM: &str = "Executable statements are not supported. To act on lease events, use \
    `leasehold lease watch`, the `/v1/events` API endpoint or a webhook (`[[hook]]`). To set \
    options for specific clients, use a [[class]].";
const LDAP: &str = "Hosts and subnets stored in LDAP are not imported. Add the subnets to \
    network.toml. Add the hosts to hosts.jsonl, and load that file with `leasehold host import`.";
const DNS: &str = "Leasehold always updates DNS according to RFC 4703, with DHCID records.";
const OPTION_VERBS: &str = "Leasehold does not support `append`, `prepend`, `default` or \
    `supersede`. Set the option's complete value in `options`.";
const ALWAYS: &str = "This behavior is always enabled in Leasehold.";
const NEVER: &str = "Leasehold has no equivalent setting and does not need one to serve clients.";

/// Statements by their first word.
const STATEMENTS: &[(&str, Weight, &str)] = &[
    (
        "adaptive-lease-time-threshold",
        Missing,
        "Leasehold does not shorten lease times as a pool fills up. Set a shorter maximum lease \
         time (`max`) instead.",
    ),
    (
        "always-reply-rfc1048",
        Missing,
        "Leasehold sends options to a BOOTP client only if the client's request contains options.",
    ),
    ("append", Missing, OPTION_VERBS),
    ("check-secs-byte-order", Unneeded, NEVER),
    ("db-time-format", Unneeded, FILES),
    ("ddns-dual-stack-mixed-mode", Unneeded, DNS),
    ("ddns-guard-id-must-match", Unneeded, DNS),
    (
        "ddns-hostname",
        Missing,
        "Leasehold takes DNS names from the client's request or its host reservation. To \
         generate a name from the IP address when a client has none, set the `generated` key in \
         `[clients.dns]`.",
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
        "Reverse records are always created under in-addr.arpa. Specify the DNS server for each \
         reverse zone in a [[dns.zone]].",
    ),
    ("default", Missing, OPTION_VERBS),
    ("define", Missing, PROGRAM),
    ("delayed-ack", Unneeded, FILES),
    (
        "dhcp-cache-threshold",
        Unneeded,
        "Leasehold does not need lease caching, because writing a renewal to its lease database \
         is inexpensive.",
    ),
    ("dhcpv6-lease-file-name", Unneeded, IPV6),
    ("dhcpv6-pid-file-name", Unneeded, IPV6),
    ("dhcpv6-set-tee-times", Unneeded, IPV6),
    (
        "do-forward-updates",
        Missing,
        "Leasehold updates both forward and reverse records. To disable updates for a zone, \
         remove its [[dns.zone]] section.",
    ),
    ("dont-use-fsync", Unneeded, FILES),
    (
        "dynamic-bootp-lease-cutoff",
        Missing,
        "BOOTP leases do not expire in Leasehold, so BOOTP \
        clients keep their addresses permanently.",
    ),
    (
        "dynamic-bootp-lease-length",
        Missing,
        "BOOTP leases do not expire in Leasehold, so BOOTP \
        clients keep their addresses permanently.",
    ),
    ("echo-client-id", Unneeded, ALWAYS),
    ("eval", Missing, PROGRAM),
    ("execute", Missing, PROGRAM),
    ("failover", Unneeded, FAILOVER),
    ("fixed-address6", Missing, IPV6),
    ("fixed-prefix6", Missing, IPV6),
    (
        "get-lease-hostnames",
        Missing,
        "Leasehold does not look up host names in DNS. To send a host name to a client, set \
         `hostname` in its reservation.",
    ),
    (
        "host-identifier",
        Missing,
        "This type of identifier is not supported in hosts.jsonl. Add a [[subnet.reservation]] \
         with a `match` expression for this client.",
    ),
    (
        "infinite-is-reserved",
        Missing,
        "Leasehold does not turn infinite leases into reservations. Add a host reservation for \
         each client that must keep its address permanently.",
    ),
    (
        "interface",
        Unneeded,
        "Leasehold selects the subnet based on the address of the relay agent or the receiving \
         interface.",
    ),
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
        "Monitor pool usage with the `leasehold_free_addresses` metric. deploy/alerts.yml \
         includes an alert rule for this metric.",
    ),
    (
        "log-threshold-low",
        Missing,
        "Monitor pool usage with the `leasehold_free_addresses` metric. deploy/alerts.yml \
         includes an alert rule for it.",
    ),
    ("max-ack-delay", Unneeded, FILES),
    (
        "min-secs",
        Missing,
        "This setting is not supported. All Leasehold servers are active, and \
        clients are load-balanced across them.",
    ),
    ("omapi-key", Unneeded, OMAPI),
    ("omapi-port", Unneeded, OMAPI),
    ("on", Missing, PROGRAM),
    (
        "one-lease-per-client",
        Missing,
        "A client that moves to another link keeps its old lease until the lease expires. Use \
         short lease times for mobile clients.",
    ),
    ("parse-vendor-option", Missing, PROGRAM),
    ("persist-eui-64-leases", Unneeded, IPV6),
    ("pid-file-name", Unneeded, "Leasehold runs as a systemd service and does not use a PID file."),
    (
        "ping-cltt-secs",
        Unneeded,
        "When `ping_check` is enabled, Leasehold pings every address before offering it, unless \
         the address was last leased to the same client.",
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
    ("server-identifier", Missing, "Set `server_id` in member.toml to this address."),
    ("set", Missing, PROGRAM),
    ("stash-agent-options", Unneeded, ALWAYS),
    ("subnet6", Missing, IPV6),
    ("supersede", Missing, OPTION_VERBS),
    (
        "switch",
        Missing,
        "`switch` statements are not imported. Add a [[when]] section for each `case`.",
    ),
    ("unset", Missing, PROGRAM),
    (
        "update-conflict-detection",
        Changed,
        "DNS name conflict handling is configured per zone. By default, a client cannot take over \
         an existing DNS name. To turn conflict detection off, set `take_over = \"all\"` in the \
         relevant [[dns.zone]].",
    ),
    (
        "update-optimization",
        Unneeded,
        "Leasehold updates DNS whenever a client starts up or changes its name.",
    ),
    (
        "update-static-leases",
        Unneeded,
        "Leasehold updates DNS for reserved addresses as well as \
        dynamic ones.",
    ),
    ("use-eui-64", Unneeded, IPV6),
    (
        "use-host-decl-names",
        Missing,
        "Leasehold does not use the names of host declarations as host names. To send a host \
         name to a client, set `hostname` in its entry in hosts.jsonl.",
    ),
    (
        "use-lease-addr-for-default-route",
        Missing,
        "Leasehold cannot send a client's own address as its default router. Set the `routers` \
         option instead.",
    ),
];

/// The arguments of `allow`, `deny` and `ignore`, except `unknown-clients`, `booting` and `bootp`.
const PERMITS: &[(&str, Weight, &str)] = &[
    (
        "declines",
        Missing,
        "Leasehold honors DHCPDECLINE for up to 4 addresses per client and 16 addresses per \
         subscriber line, and ignores any further declines.",
    ),
    (
        "duplicates",
        Missing,
        "To identify clients by hardware address alone, set `ignore_client_id = true` in \
         `[clients]`.",
    ),
    (
        "leasequery",
        Missing,
        "Leasehold answers leasequeries only from authorized requestors. Add their addresses to \
         the `permitted` list in `[leasequery]`.",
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
            "Leasehold has no equivalent for this statement. See docs/reference/configuration.md \
             for the supported keys.",
        ),
    }
}

/// Returns the weight and the advice for an argument of `allow`, `deny` or `ignore`.
pub(super) fn permit(word: &str) -> (Weight, &'static str) {
    let own = PERMITS.iter().find(|(known, ..)| *known == word);
    own.map_or((Missing, NEVER), |(_, weight, advice)| (*weight, advice))
}
