//! The hook libraries that are not translated, and their parameters.

use super::{CONTROL_API, DDNS_TUNING, HISTORY, METRICS};
use super::{Rule, changed, missing, unneeded};

pub(super) static UNKNOWN: Rule = missing(
    "*",
    "Leasehold has no equivalent for this hook library. To receive lease events, use `leasehold \
     lease watch --exec`, the `/v1/events` API endpoint or a webhook (`[[hook]]`).",
);

pub(super) const RULES: &[Rule] = &[
    unneeded(
        "libdhcp_ha",
        "Every Leasehold server stores all leases and takes over if another server fails. Add \
         the second server to the cluster with `leasehold cluster token` and `leasehold cluster \
         join`.",
    )
    .covering(
        "high-availability this-server-name mode heartbeat-delay max-response-delay max-ack-delay \
         max-unacked-clients max-rejected-lease-updates delayed-updates-limit send-lease-updates \
         sync-leases sync-timeout sync-page-limit wait-backup-ack restrict-commands trust-anchor \
         cert-file key-file require-client-certs multi-threading enable-multi-threading http-* \
         peers name url role auto-failover basic-auth-*",
    ),
    changed(
        "libdhcp_lease_cmds libdhcp_host_cmds libdhcp_stat_cmds libdhcp_subnet_cmds",
        CONTROL_API,
    ),
    changed(
        "libdhcp_class_cmds libdhcp_cb_cmds",
        "These commands are not supported. To change the configuration at run time, use \
         `leasehold config apply` or the `/v1/config` API endpoint.",
    ),
    changed("libdhcp_legal_log", HISTORY).covering("*"),
    changed(
        "libdhcp_rbac libca_rbac",
        "Access rules are not imported. Choose a role when you create an API token with \
         `leasehold token new`.",
    )
    .covering("*"),
    unneeded("libdhcp_mysql libdhcp_pgsql", "Leasehold does not need a database driver."),
    unneeded("libdhcp_perfmon", METRICS).covering(
        "enable-monitoring interval-width-secs stats-mgr-reporting alarm-report-secs alarms \
         duration-key query-type response-type start-event stop-event subnet-id enable-alarm \
         high-water-ms low-water-ms",
    ),
    changed(
        "libdhcp_host_cache",
        "Cached reservations are not imported. If you added any with `cache-insert` or \
         `cache-load`, add them to hosts.jsonl.",
    )
    .covering("maximum"),
    missing(
        "libdhcp_mysql_cb libdhcp_pgsql_cb",
        "Settings in Kea's configuration database are not imported. See the entry for \
         `config-control`.",
    ),
    missing(
        "libdhcp_run_script",
        "To run the script for lease events, use `leasehold lease watch --exec PROGRAM --style \
         kea --cursor FILE`. A renewal runs the script only if \
         the hostname or the line has changed.",
    ),
    missing(
        "libdhcp_user_chk",
        "This hook library's user registry is not imported. Add its clients to hosts.jsonl, where \
         you can assign them to classes or mark them as `blocked`.",
    ),
    missing(
        "libddns_gss_tsig",
        "Kerberos credentials are not imported. Add a [[dns.key]] with `algorithm = \
         \"gss-tsig\"`, `principal` and `password`. In each secure [[dns.zone]], set `key` to its \
         name, and write each server as `{ address = \"…\", host = \"…\" }`.",
    ),
    missing("libdhcp_ddns_tuning", DDNS_TUNING),
];
