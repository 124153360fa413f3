//! The events in the log of the concentrator. Operators search for their names, so a name never
//! gets another meaning. `docs/reference/events.md` is generated from this table.

/// Every event and what it means to an operator.
pub const EVENTS: &[(&str, &str)] = &[
    (
        "concentrator_started",
        "Relay agent started. `subscribers` is the number of subscribers restored from the kernel \
         or the saved table; they remain permitted until the servers have responded.",
    ),
    (
        "concentrator_ended",
        "Received a signal to stop. The kernel continues to filter, so subscribers stay online, \
         but new clients get no address.",
    ),
    (
        "table_recovered",
        "Received the complete lease table from a server, for the first time since startup.",
    ),
    (
        "address_conflict",
        "Two servers report different clients for one address, usually after a network partition. \
         The client with the most recent transaction is permitted. The other is blocked until it \
         sends a DHCP message.",
    ),
    (
        "lease_moved",
        "A client has renewed its address on a different interface, and is now blocked on the \
         previous one. If it has not moved, another host is using its identity.",
    ),
    (
        "guard_opened",
        "The source guard is open: there was no saved subscriber table at startup, and no server \
         has responded for 3 seconds. All packets are permitted. Check the route to the servers, \
         and that they permit leasequeries from this machine. `when_no_server = \"closed\"` in \
         relay.toml prevents this.",
    ),
    ("guard_closed", "A server has responded after guard_opened: packets are filtered again."),
    (
        "guard_refused",
        "The kernel rejected the subscriber table; the reason gives the cause and the next step. \
         All packets are permitted. The relay agent retries every 10 seconds.",
    ),
    ("guard_works_again", "The kernel has accepted the table after guard_refused."),
    (
        "guard_damaged",
        "Another program changed or removed the nftables table, for example a firewall that \
         starts with `flush ruleset`. The table is reloaded immediately.",
    ),
    (
        "old_guard_stays",
        "Cannot remove an nftables table or neighbor entry left by an earlier relay.toml, so \
         packets may be dropped. Stop the relay agent, run `leasehold-relay unguard` as root, \
         and start it again.",
    ),
    (
        "host_routes_refused",
        "The kernel rejected a subscriber's route or neighbor entry; see the error. With \
         `host_routes` the subscriber is unreachable; otherwise it is resolved by ARP.",
    ),
    (
        "interface_up",
        "Clients on this interface are served. `giaddr` is the address that servers see.",
    ),
    (
        "interface_down",
        "A client interface is down, missing or has no IPv4 address. Service resumes as soon as \
         it is back.",
    ),
    (
        "arp_setting_refused",
        "With `host_routes = true`, a kernel setting could not be changed, so subscribers on \
         different interfaces cannot reach each other. Use sysctl to set `proxy_arp` to 1 and \
         `proxy_delay` to 0.",
    ),
    (
        "interface_refused",
        "Cannot open a packet socket on this interface, so its clients are not served. The usual \
         causes are a missing CAP_NET_RAW and the open file limit (`LimitNOFILE=`). The relay \
         agent retries every 5 seconds.",
    ),
    (
        "interface_receive_failed",
        "The packet socket of this interface failed. Its clients are not served until the socket \
         is reopened, within 5 seconds.",
    ),
    (
        "connection_not_accepted",
        "The control socket or the metrics port cannot accept connections, so commands or scrapes \
         time out. If the error is about open files, raise `LimitNOFILE=`.",
    ),
    ("server_silent", "A DHCP server has not responded to any relayed message for 10 seconds."),
    (
        "leasequeries_ignored",
        "A server answers DHCP, but not UDP leasequeries. Permit queries from the giaddr on that \
         server, and check the secret if one is required. Until then, if the subscriber table is \
         lost, subscribers are blocked until their next DHCP exchange.",
    ),
    ("server_answers_again", "A DHCP server is responding again after server_silent."),
    (
        "bulk_leasequery_failed",
        "Bulk leasequery to a server failed; see the error. It is retried with a backoff of up to \
         a minute, and addresses are queried individually until then. For a server without \
         leasequery over TCP, set `tcp = false` in [leasequery].",
    ),
    (
        "changes_not_followed",
        "A server does not support active leasequery (RFC 7724). If the relay agent does not see \
         a lease being renewed, it queries the lease before it expires.",
    ),
    (
        "leasequery_not_sent",
        "Too many queries are pending. The subscriber is permitted after its next DHCP message.",
    ),
    (
        "refused_packets_unknown",
        "Cannot receive reports of blocked packets from the kernel; see the error. A subscriber \
         that is not in the table is permitted only after its next DHCP message.",
    ),
    (
        "table_changes_unknown",
        "Cannot monitor the subscriber table for changes by other programs; see the error.",
    ),
    (
        "table_not_written",
        "Cannot save the subscriber table; see the error. After a reboot without a saved table, \
         subscribers are permitted only when a server has responded.",
    ),
    (
        "table6_recovered",
        "Received the complete IPv6 lease table from a server, for the first time since startup.",
    ),
    (
        "guard6_opened",
        "The IPv6 source guard is open: there was no saved subscriber table at startup, and no \
         DHCPv6 server has responded. All IPv6 packets are permitted. See guard_opened for what \
         to check.",
    ),
    ("guard6_closed", "A DHCPv6 server has answered after guard6_opened: IPv6 is filtered again."),
    ("interface6_up", "DHCPv6 clients on this interface are served, and its routes are installed."),
    (
        "interface6_down",
        "A client interface is down, missing or has no link-local address. Its IPv6 leases stay \
         in the table, and their routes are restored when it is back.",
    ),
    (
        "prefix_route_refused",
        "The kernel rejected the route of a delegated prefix or an IPv6 neighbor entry; see the \
         error. Fix it and restart the relay agent.",
    ),
    (
        "prefix_limit_reached",
        "A delegated prefix exceeds `prefixes_max` or `prefixes_per_client` in relay.toml, so no \
         route is installed for it. Raise the limit, or set the same limit on the servers. This \
         event is logged at most once every 10 seconds.",
    ),
    ("metrics_refused", "Cannot listen on the metrics address in relay.toml; see the error."),
    ("thread_refused", "Cannot create a thread, so part of the program is not working."),
];
