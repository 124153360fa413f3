//! The advice for keys of Kea that have no equivalent in network.toml.

use crate::report::Weight::{self, Changed, Missing, Unneeded};

const MEMBER: &str = "Addresses and interfaces are configured per server, in the `[dhcp]` \
    section of member.toml.";
const STORAGE: &str = "Leasehold stores its state in the data directory (`data_dir` in \
    member.toml) and replicates it to the other servers.";
const HOSTS: &str = "Reservations stored in a database are not imported. Export them to a CSV \
    file whose columns match the fields in hosts.jsonl, and load it with `leasehold host import`.";
const CONTROL: &str = "The admin API replaces the control channel. Create a token for each API \
    client with `leasehold token new`.";
const TUNING: &str = "Leasehold handles this automatically, so the setting is not needed.";
const LOG: &str = "Logging is configured in the `[log]` section of member.toml.";
const OVER_IPV6: &str = "DHCPv4 over DHCPv6 (RFC 7341) is not supported.";
const CACHE: &str = "Leasehold does not need lease caching, because writing a renewal to its \
    lease database is inexpensive.";
const COMMENT: &str =
    "Only comments on shared networks, subnets, classes and reservations are carried over.";
const ORDER: &str = "Hosts are matched by client identifier, hardware address, circuit ID, remote \
    ID, subscriber ID and relay ID, in that order.";

const UPDATES: &str = "Leasehold sends DNS updates directly, without a separate DDNS daemon.";

/// Keys at any level.
const KEYS: &[(&str, Weight, &str)] = &[
    (
        "hostname-char-set",
        Unneeded,
        "Leasehold automatically replaces characters that are \
        invalid in DNS names.",
    ),
    (
        "hostname-char-replacement",
        Changed,
        "Characters that are invalid in DNS names are replaced with `-`. To remove these \
         characters instead, set `replacement = \"\"`.",
    ),
    ("dns-server-timeout", Unneeded, UPDATES),
    ("ip-address", Unneeded, UPDATES),
    ("max-queue-size", Unneeded, UPDATES),
    ("ncr-format", Unneeded, UPDATES),
    ("ncr-protocol", Unneeded, UPDATES),
    ("port", Unneeded, UPDATES),
    ("sender-ip", Unneeded, UPDATES),
    ("sender-port", Unneeded, UPDATES),
    ("server-ip", Unneeded, UPDATES),
    ("server-port", Unneeded, UPDATES),
    ("4o6-interface", Missing, OVER_IPV6),
    ("4o6-interface-id", Missing, OVER_IPV6),
    ("4o6-subnet", Missing, OVER_IPV6),
    (
        "adaptive-lease-time-threshold",
        Missing,
        "Leasehold does not shorten lease times as a pool fills up. Set a shorter maximum lease \
         time (`max`) instead.",
    ),
    ("cache-max-age", Unneeded, CACHE),
    ("cache-threshold", Unneeded, CACHE),
    ("comment", Unneeded, COMMENT),
    ("compatibility", Missing, "Leasehold has no compatibility settings for noncompliant devices."),
    (
        "config-control",
        Missing,
        "Settings stored in Kea's configuration database are not imported. Add them to \
         network.toml.",
    ),
    ("control-socket", Unneeded, CONTROL),
    ("control-sockets", Unneeded, CONTROL),
    ("dhcp-queue-control", Unneeded, TUNING),
    ("dhcp4o6-port", Unneeded, OVER_IPV6),
    (
        "early-global-reservations-lookup",
        Unneeded,
        "Host reservations are always looked up before classes are evaluated.",
    ),
    ("echo-client-id", Unneeded, "This behavior is always enabled in Leasehold."),
    ("expired-leases-processing", Unneeded, TUNING),
    ("host-reservation-identifiers", Changed, ORDER),
    ("hosts-database", Missing, HOSTS),
    ("hosts-databases", Missing, HOSTS),
    ("id", Unneeded, "Subnet IDs are not needed, because Leasehold identifies subnets by prefix."),
    (
        "interface",
        Unneeded,
        "Leasehold selects the subnet based on the address of the relay agent or the receiving \
         interface.",
    ),
    ("interfaces-config", Changed, MEMBER),
    (
        "ip-reservations-unique",
        Unneeded,
        "An address can be reserved for only one host, but that host may have several identifiers.",
    ),
    ("lease-database", Unneeded, STORAGE),
    ("loggers", Unneeded, LOG),
    ("metadata", Unneeded, COMMENT),
    ("multi-threading", Unneeded, TUNING),
    ("offer-lifetime", Unneeded, TUNING),
    (
        "option-def",
        Missing,
        "This option definition cannot be parsed. Add an [[option_definition]] manually.",
    ),
    ("parked-packet-limit", Unneeded, TUNING),
    (
        "pool-id",
        Unneeded,
        "Pool IDs are not needed, because Leasehold identifies pools by \
        address range.",
    ),
    (
        "reservations-out-of-pool",
        Unneeded,
        "Leasehold allows reserved addresses both inside and \
        outside pools.",
    ),
    ("sanity-checks", Unneeded, TUNING),
    (
        "server-id",
        Unneeded,
        "This setting is not needed, because DHCPv4 servers do not use a DUID.",
    ),
    (
        "relay-supplied-options",
        Changed,
        "Options supplied by relay agents (RFC 6422) are not forwarded to clients. Check whether \
         any clients rely on these options.",
    ),
    ("pd-allocator", Unneeded, TUNING),
    ("reservations-lookup-first", Unneeded, TUNING),
    ("server-tag", Unneeded, TUNING),
    ("stash-agent-options", Unneeded, "This behavior is always enabled in Leasehold."),
    ("statistic-default-sample-age", Unneeded, "Metrics are available at `/metrics`."),
    ("statistic-default-sample-count", Unneeded, "Metrics are available at `/metrics`."),
    ("store-extended-info", Unneeded, "Leasehold always stores the relay agent information."),
    (
        "template-test",
        Missing,
        "Template classes are not supported. To limit leases per subscriber line, set \
         `addresses_per_circuit_id` or `addresses_per_remote_id` in a [[class]].",
    ),
    ("user-context", Unneeded, COMMENT),
];

const DATABASE: &str =
    "Leasehold does not need an external database. All data is replicated within the cluster.";
const RULES: &str = "To set options conditionally, add a [[class]] with a `match` expression (see \
     docs/reference/classes.md).";

/// Hook libraries by a part of their file names.
const HOOKS: &[(&str, Weight, &str)] = &[
    (
        "libdhcp_ha",
        Unneeded,
        "Every Leasehold server stores all leases and takes over if another server fails. Add \
         the second server to the cluster with `leasehold cluster token` and `leasehold cluster \
         join`.",
    ),
    (
        "libdhcp_lease_cmds",
        Unneeded,
        "To manage leases, use `leasehold lease` or the \
        `/v1/leases` API endpoint.",
    ),
    (
        "libdhcp_host_cmds",
        Unneeded,
        "To manage reservations, use `leasehold host` or the \
        `/v1/hosts` API endpoint.",
    ),
    (
        "libdhcp_stat_cmds",
        Unneeded,
        "Lease statistics are available at `/v1/subnets` and \
        `/metrics`.",
    ),
    (
        "libdhcp_subnet_cmds",
        Unneeded,
        "To change the configuration at run time, use `leasehold \
        config apply` or the `/v1/config` API endpoint.",
    ),
    (
        "libdhcp_class_cmds",
        Unneeded,
        "To change the configuration at run time, use `leasehold \
        config apply` or the `/v1/config` API endpoint.",
    ),
    (
        "libdhcp_cb_cmds",
        Unneeded,
        "To change the configuration at run time, use `leasehold \
        config apply` or the `/v1/config` API endpoint.",
    ),
    (
        "libdhcp_legal_log",
        Unneeded,
        "Use `leasehold lease history` to see which client held an address. The retention period \
         is set by `keep` in `[history]`.",
    ),
    ("libdhcp_flex_option", Missing, RULES),
    (
        "libdhcp_run_script",
        Missing,
        "Leasehold does not run scripts. To act on lease events, use \
        `leasehold lease watch`, the `/v1/events` API endpoint or a webhook (`[[hook]]`).",
    ),
    (
        "libdhcp_user_chk",
        Missing,
        "This hook library's user registry is not imported. Add its clients to hosts.jsonl, where \
         you can assign them to classes or mark them as `blocked`.",
    ),
    (
        "libdhcp_radius",
        Missing,
        "RADIUS is not supported. Add a reservation to hosts.jsonl for \
        each client that is defined in RADIUS.",
    ),
    ("libdhcp_host_cache", Unneeded, DATABASE),
    ("libdhcp_mysql", Unneeded, DATABASE),
    ("libdhcp_pgsql", Unneeded, DATABASE),
    ("libdhcp_perfmon", Unneeded, "Metrics are available at `/metrics`."),
    (
        "libdhcp_rbac",
        Unneeded,
        "Role-based access control is built in. Choose a role when you \
        create an API token with `leasehold token new`.",
    ),
    (
        "libdhcp_ddns_tuning",
        Missing,
        "Leasehold takes DNS names from the client's request or its host reservation. To \
         override a client's name, set `hostname` in hosts.jsonl.",
    ),
    (
        "libddns_gss_tsig",
        Missing,
        "GSS-TSIG is not supported. Use a standard TSIG key for DNS \
        updates instead.",
    ),
    (
        "libdhcp_limits",
        Missing,
        "To limit the number of leases, set `addresses` in a [[class]]. To limit request rates, \
         set `rates` in a subnet's `clients` section.",
    ),
    (
        "libdhcp_ping_check",
        Missing,
        "To ping addresses before offering them, set `ping_check` in \
        `[clients]`.",
    ),
];

/// Returns the weight and the advice for a key.
pub(super) fn key(key: &str) -> (Weight, &'static str) {
    let own = KEYS.iter().find(|(known, ..)| *known == key);
    let unknown = (
        Missing,
        "network.toml has no equivalent for this key. See docs/reference/configuration.md for \
         the supported keys.",
    );
    own.map_or(unknown, |(_, weight, advice)| (*weight, advice))
}

/// Returns the weight and the advice for a hook library.
pub(super) fn hook(library: &str) -> (Weight, &'static str) {
    let own = HOOKS.iter().find(|(known, ..)| library.contains(known));
    let unknown = (
        Missing,
        "Leasehold has no equivalent for this hook library. To receive lease events, use the \
         `/v1/events` API endpoint or a webhook (`[[hook]]`).",
    );
    own.map_or(unknown, |(_, weight, advice)| (*weight, advice))
}
