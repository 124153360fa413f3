//! The keys that are not translated. The first matching rule applies, so the harmless values of a
//! key precede its general rule.

use super::{CONTROL_API, DDNS_TUNING, HISTORY, LIMITS, METRICS, RADIUS};
use super::{Rule, changed, missing, unneeded};

const SERVERS: &str = "Dhcp4 Dhcp6";
const SAME: &str = "With this value, Kea behaves like Leasehold.";
const TUNING: &str = "Leasehold handles this automatically, so the setting is not needed.";
const UPDATES: &str = "Leasehold sends DNS updates directly, without a separate DDNS daemon.";
const PING: &str = "Leasehold pings an address once before offering it to a new client. Set the \
    timeout with `ping_check` in `[clients]` or in a subnet's `clients`; \"0s\" disables the check.";
const USER_CONTEXT: &str = "Only comments are carried over from `user-context`. If a script or \
    another tool reads this value, copy it to the `note` of a subnet or host, and adapt the tool.";

pub(super) const RULES: &[Rule] = &[
    // Hook libraries read some keys of `user-context`.
    missing("limits", LIMITS).inside("user-context"),
    missing("*", LIMITS).inside("limits"),
    missing("ddns-tuning", DDNS_TUNING).inside("user-context"),
    missing("radius", RADIUS).inside("user-context"),
    missing("ping-check enable-ping-check", PING).inside("user-context"),
    changed("min-ping-requests reply-timeout ping-cltt-secs", PING).inside("user-context"),
    changed("legal-logging", HISTORY).inside("user-context"),
    unneeded(
        "comment user-context",
        "Only comments on shared networks, subnets, classes and reservations are carried over.",
    )
    .covering("comment"),
    // Clients are served as before, so this loss does not fail `--strict`.
    changed("*", USER_CONTEXT).inside("user-context").covering("*"),
    unneeded("metadata hash server-tag", "Kea uses this value to identify the configuration.")
        .covering("server-tags"),
    // Other daemons, management and logging.
    missing(
        SERVERS,
        "Only one configuration per address family can be imported at a time. Import this file \
         separately.",
    ),
    unneeded("ip-address port ncr-format ncr-protocol dns-server-timeout", UPDATES)
        .inside("DhcpDdns"),
    unneeded(
        "server-ip server-port sender-ip sender-port max-queue-size ncr-format ncr-protocol",
        UPDATES,
    )
    .inside("dhcp-ddns"),
    unneeded("control-socket control-sockets", UPDATES).inside("DhcpDdns").covering("socket-*"),
    changed("Control-agent", CONTROL_API).covering("*"),
    changed("control-socket control-sockets", CONTROL_API).covering("socket-*"),
    changed(
        "authentication http-headers trust-anchor cert-file key-file cert-required",
        CONTROL_API,
    )
    .inside("control-socket control-sockets")
    .covering("*"),
    missing("Netconf", "NETCONF is not supported. Use the `/v1/config` API endpoint instead."),
    unneeded("Logging loggers", "Logging is configured in the `[log]` section of member.toml.")
        .covering(
            "loggers name severity debuglevel output_options output-options output flush maxsize \
         maxver pattern",
        ),
    unneeded("statistic-default-sample-age statistic-default-sample-count", METRICS),
    changed(
        "interfaces-config",
        "Addresses and interfaces are configured per server, in the `[dhcp]` and `[dhcp6]` \
         sections of member.toml.",
    )
    .covering("interfaces dhcp-socket-type outbound-interface re-detect service-sockets-*"),
    // Data outside the file.
    unneeded(
        "name lfc-interval max-row-errors",
        "Leasehold has its own replicated lease database. The cutover imports Kea's lease file \
         with `--leases`.",
    )
    .inside("lease-database"),
    unneeded("persist", SAME).if_value("true"),
    missing(
        "persist",
        "Kea keeps these leases only in memory. Before you stop it, save them with the \
         `lease4-write` or `lease6-write` command (`libdhcp_lease_cmds`, Kea 2.4 or later), and \
         pass the file with `--leases`. Otherwise, addresses that are in use can be assigned again.",
    )
    .inside("lease-database"),
    changed("persist", "Leasehold always keeps its DUID across restarts.").inside("server-id"),
    missing(
        "hosts-database hosts-databases",
        "Reservations stored in a database are not imported. Fetch them with Kea's \
         `reservation-get-all` command for each subnet ID (0 for global reservations), copy each \
         `hosts` list into the matching `reservations` list, and import again. Alternatively, \
         export them as CSV (docs/reference/tables.md) for `leasehold host import`.",
    ),
    missing(
        "config-control",
        "Settings stored in Kea's configuration database are not imported. Save the running \
         configuration, which includes them, with Kea's `config-write` command. Remove \
         `config-control` from that file, and import it.",
    ),
    // Tuning that clients do not notice.
    unneeded("parked-packet-limit reservations-lookup-first", TUNING),
    unneeded("dhcp-queue-control", TUNING).covering("enable-queue queue-type capacity"),
    unneeded("multi-threading", TUNING)
        .covering("enable-multi-threading thread-pool-size packet-queue-size"),
    unneeded("sanity-checks", TUNING).covering("lease-checks extended-info-checks"),
    unneeded("expired-leases-processing", TUNING).covering(
        "reclaim-timer-wait-time flush-reclaimed-timer-wait-time max-reclaim-leases \
         max-reclaim-time unwarned-reclaim-cycles",
    ),
    unneeded(
        "cache-threshold cache-max-age",
        "Leasehold does not need lease caching, because writing a renewal to its lease database \
         is inexpensive.",
    ),
    unneeded("store-extended-info", "Leasehold always stores the relay agent information."),
    unneeded(
        "reservations-out-of-pool",
        "Leasehold allows reserved addresses both inside and outside pools.",
    ),
    unneeded("server-id", "DHCPv4 servers do not use a DUID.").inside("Dhcp4").covering("*"),
    // Allocation.
    unneeded("hold-reclaimed-time", TUNING).if_value("3600"),
    changed(
        "hold-reclaimed-time",
        "Lease affinity is not configurable. A returning client receives its previous address if \
         it is still free. To guarantee an address, reserve it.",
    ),
    unneeded("allocator pd-allocator", TUNING).if_value("\"iterative\""),
    changed(
        "allocator pd-allocator",
        "The DHCPv6 allocation strategy is not configurable. Prefixes are delegated in order. \
         Addresses are chosen at random only in pools of size /80 or larger.",
    ),
    unneeded("offer-lifetime dhcp4o6-port digest-bits", SAME).if_value("0"),
    changed("offer-lifetime", "The time for which an offered address is held is not configurable."),
    unneeded("adaptive-lease-time-threshold", SAME).if_value("0 0.0 1 1.0"),
    missing(
        "adaptive-lease-time-threshold",
        "Leasehold does not shorten lease times as a pool fills up. Set a shorter lease time \
         instead.",
    ),
    // Reservations and classes.
    changed(
        "host-reservation-identifiers",
        "Hosts are matched by client identifier, hardware address, [[key]], circuit ID, remote \
         ID, subscriber ID and relay ID, in that order. Reservations apply even if their \
         identifier type is not in this list; remove those that should not.",
    ),
    unneeded("ip-reservations-unique echo-client-id stash-agent-options", SAME).if_value("true"),
    changed(
        "ip-reservations-unique",
        "An address can be reserved for only one host, but that host may have several \
         identifiers. Reservations that could not be merged are listed separately.",
    ),
    missing(
        "excluded-prefixes",
        "A reservation cannot exclude a prefix. Put the reserved prefix in a [[prefix_pool]] \
         that sets `link_subnet`.",
    ),
    // Protocol.
    changed(
        "echo-client-id",
        "Leasehold always echoes the client identifier (RFC 6842). Test any clients that \
         required this setting.",
    ),
    changed(
        "stash-agent-options",
        "For unicast renewals, Leasehold always uses the relay agent information that is stored \
         with the lease, so classes and reservations based on it continue to match.",
    ),
    unneeded("4o6-interface 4o6-interface-id 4o6-subnet", SAME).if_value("\"\""),
    missing(
        "4o6-interface 4o6-interface-id 4o6-subnet dhcp4o6-port",
        "DHCPv4 over DHCPv6 (RFC 7341) is not supported. Keep Kea for these clients.",
    ),
    changed(
        "relay-supplied-options",
        "Options supplied by relay agents (RFC 6422) are not forwarded to clients. Check whether \
         any clients rely on these options.",
    ),
    unneeded(
        "lenient-option-parsing ignore-dhcp-server-identifier ignore-rai-link-selection \
         exclude-first-last-24 replace-client-id ignore-iaid",
        SAME,
    )
    .if_value("false"),
    missing(
        "exclude-first-last-24",
        "Add the pool addresses that end in .0 or .255 to each subnet's `exclude` list.",
    ),
    missing(
        "*",
        "Leasehold has no such compatibility setting. Test the affected devices before the \
         cutover (see docs/reference/irregular-messages.md).",
    )
    .inside("compatibility"),
    // Dynamic DNS.
    missing(
        "ddns-* hostname-char-*",
        "DDNS settings cannot be set for a pool. Set them in the subnet's `clients` section.",
    )
    .inside("pools"),
    unneeded("hostname-char-set", SAME).if_value("\"[^A-Za-z0-9.-]\" \"[^a-zA-Z0-9.-]\""),
    changed(
        "hostname-char-set",
        "Leasehold keeps letters, digits and hyphens in DNS names, and replaces all other \
         characters. If a client's name must not change, set `hostname` in its reservation.",
    ),
    unneeded(
        "qualifying-suffix generated-prefix replace-client-name override-no-update \
         override-client-update hostname-char-replacement",
        "The equivalent global key overrides this one.",
    )
    .inside("dhcp-ddns"),
    changed(
        "digest-bits",
        "Leasehold does not truncate TSIG signatures. Configure the key on the DNS server without \
         truncation.",
    ),
    unneeded("hostname", SAME).inside("dns-servers").if_value("\"\""),
    // Parameters of the hook libraries that are translated.
    missing(
        "replace-client-id",
        "Kea's lease file contains the flexible identifiers instead of the clients' own, so \
         existing clients may receive new leases. To bind leases to subscriber lines, set \
         `identify_by` in `[clients]` or `[clients6]`.",
    ),
    missing(
        "ignore-iaid",
        "A client that changes its IAID receives an additional lease. To give each device one \
         lease, set `identify_by` in `[clients6]` to \"mac\" or to a subscriber line identifier.",
    ),
    missing(
        "advanced",
        "For bulk leasequery, set `listen_tcp` in the `[leasequery]` section of member.toml. \
         Connection limits and timeouts are in the `[leasequery]` section of network.toml.",
    )
    .inside("parameters"),
    unneeded("prefix-lengths ping-channel-threads", TUNING).inside("parameters"),
    unneeded("min-ping-requests", SAME).if_value("1"),
    changed("min-ping-requests ping-cltt-secs", PING),
    missing(
        "state-machine",
        "Failover cannot be paused. To keep a server from serving clients, use `leasehold \
         cluster drain`.",
    ),
];
