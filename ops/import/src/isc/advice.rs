//! The advice for statements of dhcpd.conf that have no key in network.toml.

use crate::report::Weight::{self, Changed, Missing, Unneeded};

pub(super) const MEMBER: &str = "Addresses, interfaces and ports are configured per server, in the `[dhcp]` \
    and `[dhcp6]` sections of member.toml.";
pub(super) const FILES: &str = "Leasehold stores its state in the data directory (`data_dir` in \
    member.toml) and always syncs writes to disk.";
const LOG: &str =
    "Configure logging in the `[log]` section of member.toml and in the systemd journal settings.";
const FAILOVER: &str = "Leasehold does not need a failover declaration. Every server stores all \
    leases and takes over if another server fails. Add the second server to the cluster with \
    `leasehold cluster token` and `leasehold cluster join`.";
const IPV6: &str = "This is a DHCPv6 statement. To import a DHCPv6 configuration file, pass it \
    with the `-6` option.";
const OMAPI: &str = "dhcpd stores the hosts, groups and subclasses that were created through \
    OMAPI in its lease file, so they are imported only if you pass that file with `--leases`. At \
    the cutover, import again and run `leasehold host import --replace` with the new hosts.jsonl; \
    if network.toml has changed, apply the changes first. Leasehold does not support OMAPI. \
    Switch your tools to its HTTP API (`/v1/hosts`) or to the Kea-compatible API (`[admin.kea]` \
    in member.toml), with a token from `leasehold token new`.";
const EVENT: &str = "Leasehold does not run statements or programs while it answers a client. To \
    run a program whenever a lease starts, is released or expires, use `leasehold lease watch \
    --exec PROGRAM --cursor FILE`. The program reads each event as JSON from standard input. \
    Unlike `on commit`, it does not run for plain renewals.";
const PROGRAM: &str = "This statement is not supported. To set options for specific clients, use \
    a [[class]].";
pub(super) const LOG_MESSAGE: &str = "Leasehold does not write custom log messages. Replies to \
    clients are not affected. To log every lease, set `leases = true` in the `[log]` section of \
    member.toml.";
const LDAP: &str = "Hosts and subnets stored in LDAP are not imported. To export them, set \
    `ldap-method static;` and `ldap-debug-file \"FILE\";` on the old server and restart dhcpd. In \
    a copy of dhcpd.conf, replace the `ldap-` statements with `include \"FILE\";`, and import it.";
const DNS: &str = "Leasehold always resolves DNS name conflicts according to RFC 4703, with DHCID \
    records. To let clients replace other records, set `take_over` in the [[dns.zone]].";
const DNS_SOURCE: &str = "The operating system chooses the source address of DNS updates. Allow \
    updates from all Leasehold servers on the DNS server.";
const DNS_DIRECTION: &str = "Leasehold updates both forward and reverse records. To disable \
    updates for a zone, remove its [[dns.zone]] section.";
pub(super) const AS_USUAL: &str = "This is already the default behavior in Leasehold.";
const OPTION_VERBS: &str = "Leasehold does not support `append`, `prepend` or `default`. \
    Set the option's complete value in `options`.";
const ALWAYS: &str = "This behavior is always enabled in Leasehold.";
const UNKNOWN: &str = "Leasehold has no equivalent for this statement. See \
    docs/reference/configuration.md for the supported keys.";
const NEVER: &str = "Leasehold has no equivalent setting and does not need one to serve clients.";

/// The values with which dhcpd behaves like Leasehold.
const HARMLESS: &[(&str, &str)] = &[
    ("always-reply-rfc1048", "off"),
    ("ddns-dual-stack-mixed-mode", "off"),
    ("ddns-guard-id-must-match", "on"),
    ("ddns-other-guard-is-dynamic", "off"),
    ("do-forward-updates", "on"),
    ("do-reverse-updates", "on"),
    ("echo-client-id", "on"),
    ("fqdn-reply", "on"),
    ("get-lease-hostnames", "off"),
    ("infinite-is-reserved", "off"),
    ("limit-addrs-per-ia", "1"),
    ("limit-prefs-per-ia", "1"),
    ("limited-broadcast-address", "255.255.255.255"),
    ("min-secs", "0"),
    ("one-lease-per-client", "off"),
    ("release-on-roam", "off"),
    ("server-id-check", "on"),
    ("stash-agent-options", "on"),
    ("update-optimization", "on"),
    ("update-static-leases", "on"),
    ("use-eui-64", "off"),
    ("use-lease-addr-for-default-route", "off"),
];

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
    ("ddns-dual-stack-mixed-mode", Changed, DNS),
    ("ddns-guard-id-must-match", Changed, DNS),
    ("ddns-local-address4", Missing, DNS_SOURCE),
    ("ddns-local-address6", Changed, DNS_SOURCE),
    ("ddns-other-guard-is-dynamic", Changed, DNS),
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
    ("do-forward-updates", Missing, DNS_DIRECTION),
    ("do-reverse-updates", Missing, DNS_DIRECTION),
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
    ("echo-client-id", Changed, ALWAYS),
    ("eval", Missing, PROGRAM),
    ("execute", Missing, EVENT),
    ("failover", Unneeded, FAILOVER),
    ("fixed-address6", Missing, IPV6),
    ("fixed-prefix6", Missing, IPV6),
    ("fqdn-reply", Missing, "To ignore the Client FQDN option, set `fqdn = false` in `[clients]`."),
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
        Changed,
        "Leasehold selects the subnet based on the address of the relay agent or the receiving \
         interface.",
    ),
    ("lease-file-name", Unneeded, FILES),
    ("lease-id-format", Unneeded, FILES),
    ("limit-addrs-per-ia", Unneeded, IPV6),
    ("limit-prefs-per-ia", Unneeded, IPV6),
    ("limited-broadcast-address", Changed, "Leasehold always broadcasts to 255.255.255.255."),
    ("local-address", Changed, MEMBER),
    ("local-port", Changed, MEMBER),
    ("log", Changed, LOG_MESSAGE),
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
    ("omapi-key", Changed, OMAPI),
    ("omapi-port", Changed, OMAPI),
    ("on", Missing, EVENT),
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
    ("pool6", Missing, IPV6),
    ("port", Changed, MEMBER),
    ("preferred-lifetime", Missing, IPV6),
    ("prefix-length-mode", Unneeded, IPV6),
    ("prefix6", Missing, IPV6),
    ("prepend", Missing, OPTION_VERBS),
    ("range6", Missing, IPV6),
    ("release-on-roam", Unneeded, IPV6),
    ("remote-port", Changed, MEMBER),
    ("server-duid", Unneeded, IPV6),
    ("server-id-check", Changed, ALWAYS),
    ("server-identifier", Missing, "Set `server_id` in member.toml to this address."),
    ("stash-agent-options", Changed, ALWAYS),
    ("subnet6", Missing, IPV6),
    (
        "update-conflict-detection",
        Changed,
        "DNS name conflict handling is configured per zone. By default, a client cannot take over \
         an existing DNS name. To turn conflict detection off, set `take_over = \"all\"` in the \
         relevant [[dns.zone]].",
    ),
    (
        "update-optimization",
        Changed,
        "Leasehold updates DNS whenever a client starts up or changes its name. To update it at \
         every renewal too, set `update_on_renew = true` in `[dns]`.",
    ),
    (
        "update-static-leases",
        Changed,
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

/// True if Leasehold behaves as dhcpd does with this value.
pub(super) fn is_harmless(word: &str, value: &str) -> bool {
    let value = match value {
        "true" => "on",
        "false" => "off",
        other => other,
    };
    HARMLESS.contains(&(word, value))
}

/// Returns the weight and the advice for a statement by its first two words.
pub(super) fn statement(word: &str, value: &str) -> (Weight, &'static str) {
    let own = STATEMENTS.iter().find(|(known, ..)| *known == word);
    match own {
        _ if is_harmless(word, value) => (Unneeded, AS_USUAL),
        Some((_, weight, advice)) => (*weight, advice),
        None if word.starts_with("ldap-") => (Missing, LDAP),
        None => (Missing, UNKNOWN),
    }
}

/// Returns the weight and the advice for an argument of `allow`, `deny` or `ignore`.
pub(super) fn permit(word: &str) -> (Weight, &'static str) {
    let own = PERMITS.iter().find(|(known, ..)| *known == word);
    own.map_or((Missing, UNKNOWN), |(_, weight, advice)| (*weight, advice))
}
