//! The advice for keys of Kea that have no equivalent in network.toml.

use crate::report::Weight::{self, Changed, Missing, Unneeded};

const MEMBER: &str = "Addresses and interfaces belong to each server: see `[dhcp]` in member.toml.";
const STORAGE: &str = "Leasehold stores its state in `data_dir` of member.toml, and replicates it.";
const HOSTS: &str = "Hosts in a database are not read. Export them to a CSV file with the columns \
    of the host file, and use `leasehold host import`.";
const CONTROL: &str = "The admin API replaces the control channel. Make a token for each program \
    with `leasehold token new`.";
const TUNING: &str = "Leasehold does this by itself.";
const LOG: &str = "Where log lines go is said in `[log]` of member.toml.";
const OVER_IPV6: &str = "DHCPv4 over DHCPv6 (RFC 7341) is not served.";
const CACHE: &str = "Each renewal is stored. It costs little.";
const COMMENT: &str = "Only comments of networks, subnets, classes and reservations are carried \
    over.";
const ORDER: &str = "Hosts are found by client identifier, hardware address, circuit-id, \
    remote-id, subscriber-id and relay-id, in this order.";

const UPDATES: &str = "The members do the updates themselves.";

/// Keys at any level.
const KEYS: &[(&str, Weight, &str)] = &[
    ("hostname-char-set", Unneeded, "Characters that names in DNS cannot have are replaced."),
    (
        "hostname-char-replacement",
        Changed,
        "Characters that names in DNS cannot have become `-`. With `replacement = \"\"` they are \
         left out.",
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
        "Lease times do not shrink when a pool fills. Choose a shorter `max`.",
    ),
    ("cache-max-age", Unneeded, CACHE),
    ("cache-threshold", Unneeded, CACHE),
    ("comment", Unneeded, COMMENT),
    ("compatibility", Missing, "Leasehold has no switches for devices that break the standards."),
    (
        "config-control",
        Missing,
        "The configuration in the database is not read. Write it into network.toml.",
    ),
    ("control-socket", Unneeded, CONTROL),
    ("control-sockets", Unneeded, CONTROL),
    ("dhcp-queue-control", Unneeded, TUNING),
    ("dhcp4o6-port", Unneeded, OVER_IPV6),
    (
        "early-global-reservations-lookup",
        Unneeded,
        "Hosts are always looked up first, before classes.",
    ),
    ("echo-client-id", Unneeded, "Leasehold always does this."),
    ("expired-leases-processing", Unneeded, TUNING),
    ("host-reservation-identifiers", Changed, ORDER),
    ("hosts-database", Missing, HOSTS),
    ("hosts-databases", Missing, HOSTS),
    ("id", Unneeded, "Subnets are named by their prefixes."),
    ("interface", Unneeded, "Subnets are found by the addresses of relay agents and interfaces."),
    ("interfaces-config", Changed, MEMBER),
    (
        "ip-reservations-unique",
        Unneeded,
        "An address belongs to one host, which may have several keys.",
    ),
    ("lease-database", Unneeded, STORAGE),
    ("loggers", Unneeded, LOG),
    ("metadata", Unneeded, COMMENT),
    ("multi-threading", Unneeded, TUNING),
    ("offer-lifetime", Unneeded, TUNING),
    ("option-def", Missing, "This definition cannot be read. Write an [[option_definition]]."),
    ("parked-packet-limit", Unneeded, TUNING),
    ("pool-id", Unneeded, "Pools are named by their ranges."),
    ("reservations-out-of-pool", Unneeded, "A reserved address may lie in a pool or not."),
    ("sanity-checks", Unneeded, TUNING),
    ("server-id", Unneeded, "Only a DHCPv6 server has a DUID."),
    (
        "relay-supplied-options",
        Changed,
        "Check that clients need no option that a relay agent supplies (RFC 6422).",
    ),
    ("pd-allocator", Unneeded, TUNING),
    ("reservations-lookup-first", Unneeded, TUNING),
    ("server-tag", Unneeded, TUNING),
    ("stash-agent-options", Unneeded, "Leasehold always does this."),
    ("statistic-default-sample-age", Unneeded, "Metrics are at `/metrics`."),
    ("statistic-default-sample-count", Unneeded, "Metrics are at `/metrics`."),
    ("store-extended-info", Unneeded, "Leasehold always stores what the relay agent says."),
    (
        "template-test",
        Missing,
        "A class has one expression. To count clients by line, write `addresses_per_circuit_id` or \
         `addresses_per_remote_id` into a [[class]].",
    ),
    ("user-context", Unneeded, COMMENT),
];

const DATABASE: &str = "Leasehold needs no database. Its members replicate everything.";
const RULES: &str = "Write a [[class]] with an expression (docs/reference/classes.md).";

/// Hook libraries by a part of their file names.
const HOOKS: &[(&str, Weight, &str)] = &[
    (
        "libdhcp_ha",
        Unneeded,
        "All members of Leasehold know all leases, and each answers when another one fails. Join \
         the second server with `leasehold cluster token` and `leasehold cluster join`.",
    ),
    ("libdhcp_lease_cmds", Unneeded, "Use `leasehold lease` and `/v1/leases`."),
    ("libdhcp_host_cmds", Unneeded, "Use `leasehold host` and `/v1/hosts`."),
    ("libdhcp_stat_cmds", Unneeded, "Use `/v1/subnets` and `/metrics`."),
    ("libdhcp_subnet_cmds", Unneeded, "Use `leasehold config apply` and `/v1/config`."),
    ("libdhcp_class_cmds", Unneeded, "Use `leasehold config apply` and `/v1/config`."),
    ("libdhcp_cb_cmds", Unneeded, "Use `leasehold config apply` and `/v1/config`."),
    (
        "libdhcp_legal_log",
        Unneeded,
        "`leasehold lease history` says who had an address, as long as `[history] keep` says.",
    ),
    ("libdhcp_flex_option", Missing, RULES),
    ("libdhcp_run_script", Missing, "Use `leasehold lease watch`, `/v1/events` or a `[[hook]]`."),
    (
        "libdhcp_user_chk",
        Missing,
        "Write these clients into the host file, with classes or `blocked`.",
    ),
    (
        "libdhcp_radius",
        Missing,
        "RADIUS servers are not asked. Write the clients into the host file.",
    ),
    ("libdhcp_host_cache", Unneeded, DATABASE),
    ("libdhcp_mysql", Unneeded, DATABASE),
    ("libdhcp_pgsql", Unneeded, DATABASE),
    ("libdhcp_perfmon", Unneeded, "Metrics are at `/metrics`."),
    ("libdhcp_rbac", Unneeded, "Tokens of the admin port have roles: `leasehold token new`."),
    (
        "libdhcp_ddns_tuning",
        Missing,
        "Names come from clients and hosts. Write `hostname` into the host file.",
    ),
    ("libddns_gss_tsig", Missing, "GSS-TSIG is not supported. Make a TSIG key for these zones."),
    (
        "libdhcp_limits",
        Missing,
        "Write `addresses` into a [[class]], and `rates` into `clients` of a subnet.",
    ),
    ("libdhcp_ping_check", Missing, "Write `ping_check` into `[clients]`."),
];

/// Returns the weight and the advice for a key.
pub(super) fn key(key: &str) -> (Weight, &'static str) {
    let own = KEYS.iter().find(|(known, ..)| *known == key);
    let unknown =
        (Missing, "network.toml has no such key. docs/reference/configuration.md has every key.");
    own.map_or(unknown, |(_, weight, advice)| (*weight, advice))
}

/// Returns the weight and the advice for a hook library.
pub(super) fn hook(library: &str) -> (Weight, &'static str) {
    let own = HOOKS.iter().find(|(known, ..)| library.contains(known));
    let unknown = (
        Missing,
        "This library has no counterpart. Use `/v1/events` or a `[[hook]]` to follow leases.",
    );
    own.map_or(unknown, |(_, weight, advice)| (*weight, advice))
}
