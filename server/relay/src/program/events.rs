//! The events in the log of the concentrator. Operators search for their names, so a name never
//! gets another meaning. `docs/reference/events.md` is generated from this table.

/// Every event and what it means to an operator.
pub const EVENTS: &[(&str, &str)] = &[
    (
        "concentrator_started",
        "The relay agent has started. The `subscribers` field shows how many subscribers were \
         restored from the kernel or from the saved table. Their traffic is permitted while the \
         relay agent waits for the servers to respond.",
    ),
    (
        "concentrator_ended",
        "The relay agent received a signal and is stopping. The kernel continues to filter packets \
         and existing subscribers stay online, but new clients cannot get an address.",
    ),
    (
        "table_recovered",
        "The relay agent has received the complete lease table from a server, for the first time \
         since startup.",
    ),
    (
        "address_conflict",
        "Two servers report different clients for the same address, usually after a network \
         partition. The client that contacted a server most recently is allowed to use the \
         address. The other client is blocked until it sends a DHCP message.",
    ),
    (
        "lease_moved",
        "A client has renewed its lease on a different interface, and is now blocked on the \
         previous one. If the client has not moved, another host is impersonating the client.",
    ),
    (
        "guard_opened",
        "The source guard is not filtering, because there was no saved subscriber table at \
         startup, and no server has responded for 3 seconds. All packets are permitted. Check that \
         the servers are reachable and that they permit leasequeries from this machine. To keep \
         filtering in this situation, set `when_no_server = \"closed\"` in relay.toml.",
    ),
    (
        "guard_closed",
        "A DHCP server has responded, so the source guard is filtering packets again. It had been \
         permitting all packets since the `guard_opened` event.",
    ),
    (
        "guard_refused",
        "The kernel rejected the subscriber table; the log message shows the cause and how to fix \
         it. All packets are permitted until the table is loaded. The relay agent retries every 10 \
         seconds.",
    ),
    (
        "guard_works_again",
        "The kernel has accepted the subscriber table, after rejecting it earlier (see the \
         `guard_refused` event).",
    ),
    (
        "guard_damaged",
        "Another program changed or removed the source guard's nftables table. A typical cause is \
         a firewall script that runs `flush ruleset`. The relay agent reloads the table \
         immediately.",
    ),
    (
        "old_guard_stays",
        "Cannot remove an nftables table or neighbor entry left over from a previous \
         configuration, so packets may be dropped. Stop the relay agent, run `leasehold-relay \
         unguard` as root, and start the relay agent again.",
    ),
    (
        "host_routes_refused",
        "The kernel rejected a subscriber's route or neighbor entry; see the error. If \
         `host_routes` is enabled, the subscriber is unreachable. Otherwise, the kernel falls back \
         to ARP.",
    ),
    (
        "interface_up",
        "The relay agent is now serving clients on this interface. The `giaddr` field shows the \
         gateway address that the relay agent puts in relayed messages.",
    ),
    (
        "interface_down",
        "A client-facing interface is down, does not exist, or has no IPv4 address. Service \
         resumes as soon as the interface is available again.",
    ),
    (
        "arp_setting_refused",
        "A kernel setting required by `host_routes = true` could not be changed, so subscribers on \
         different interfaces cannot reach each other. Use sysctl to set `proxy_arp` to 1 and \
         `proxy_delay` to 0.",
    ),
    (
        "interface_refused",
        "Cannot open a packet socket on this interface, so its clients are not being served. The \
         usual causes are a missing CAP_NET_RAW capability or too low an open file limit \
         (`LimitNOFILE=`). The relay agent retries every 5 seconds.",
    ),
    (
        "interface_receive_failed",
        "The packet socket on this interface failed. Clients on the interface will not be served \
         until the relay agent reopens the socket. The next attempt is made within 5 seconds.",
    ),
    (
        "interface_unsupported",
        "Clients on this interface are not being served, because it is neither Ethernet nor \
         point-to-point, because one of its settings requires Ethernet, or because its name is a \
         pattern. The log message shows the cause.",
    ),
    (
        "server_receive_failed",
        "The relay agent could not read from the socket on which the servers reply, so replies may \
         be delayed or lost. It retries automatically. If the event repeats, restart the relay \
         agent.",
    ),
    (
        "connection_not_accepted",
        "The control socket or the metrics port cannot accept connections, so commands or scrapes \
         time out. If the error is \"Too many open files\", raise `LimitNOFILE=`.",
    ),
    ("server_silent", "A DHCP server has not responded to any relayed message for 10 seconds."),
    (
        "leasequeries_ignored",
        "A server answers DHCP requests, but not UDP leasequeries. Configure that server to permit \
         queries from this relay agent's giaddr, and check the shared secret if one is required. \
         Until then, if the subscriber table is lost, subscribers will be blocked until their next \
         DHCP exchange.",
    ),
    (
        "server_answers_again",
        "A DHCP server that had stopped responding (see the `server_silent` event) is responding \
         again.",
    ),
    (
        "bulk_leasequery_failed",
        "Bulk leasequery to a server failed; see the error. The query is retried with a backoff of \
         up to a minute, and in the meantime the relay agent sends a separate leasequery for each \
         address. If the server does not support leasequery over TCP, set `tcp = false` in \
         [leasequery].",
    ),
    (
        "bulk_leasequery_incomplete",
        "A server ended its bulk leasequery reply with QueryTerminated, usually because it may lack \
         leases after a restore or without a quorum. The relay agent uses the leases that it \
         received, keeps its other subscribers, and repeats the query with a backoff of up to 10 \
         minutes. Check the server's status.",
    ),
    (
        "changes_not_followed",
        "Active leasequery (RFC 7724) is unavailable on a server: the feature is disabled, not \
         permitted for this relay agent, or not supported. Unless another server provides it, the \
         relay agent polls for lease changes every 45 seconds.",
    ),
    (
        "leasequery_not_sent",
        "The relay agent could not look up a subscriber's lease, because too many leasequeries are \
         pending. The subscriber's traffic will be permitted after its next DHCP exchange.",
    ),
    (
        "refused_packets_unknown",
        "The relay agent cannot receive the kernel's reports of blocked packets, so it cannot look \
         up their senders by leasequery; see the error. Subscribers that are missing from the \
         subscriber table will stay blocked until their next DHCP exchange.",
    ),
    (
        "table_changes_unknown",
        "The relay agent cannot monitor its nftables table for changes made by other programs. The \
         `error` field shows the cause.",
    ),
    (
        "table_not_written",
        "Cannot save the subscriber table; see the error. If the machine reboots without a saved \
         table, the relay agent will not recognize its subscribers until a server responds.",
    ),
    (
        "table6_recovered",
        "The relay agent has received the complete IPv6 lease table from a server, for the first \
         time since startup.",
    ),
    (
        "guard6_opened",
        "The IPv6 source guard is not filtering, because there was no saved subscriber table at \
         startup, and no DHCPv6 server has responded. All IPv6 packets are permitted. See the \
         `guard_opened` event for what to check.",
    ),
    (
        "guard6_closed",
        "A DHCPv6 server has responded, so the source guard is filtering IPv6 packets again. It \
         had been permitting all IPv6 packets since the `guard6_opened` event.",
    ),
    (
        "interface6_up",
        "The relay agent is now serving DHCPv6 clients on this interface, and has installed the \
         routes to those clients.",
    ),
    (
        "interface6_down",
        "A client-facing interface is down, does not exist, or has no link-local address. The \
         relay agent keeps the IPv6 leases for this interface, and will restore their routes when \
         the interface is available again.",
    ),
    (
        "prefix_route_refused",
        "The kernel rejected an IPv6 neighbor entry or the route to a delegated prefix. Fix the \
         reported error, and restart the relay agent.",
    ),
    (
        "prefix_limit_reached",
        "No route was installed for a delegated prefix, because the `prefixes_max` or \
         `prefixes_per_client` limit in relay.toml has been reached. Raise the limit, or configure \
         the DHCPv6 servers not to delegate more prefixes than the limit allows. This event is \
         logged at most once every 10 seconds.",
    ),
    ("metrics_refused", "Cannot listen on the metrics address in relay.toml; see the error."),
    (
        "thread_refused",
        "The relay agent could not start a thread, so some of its functions are unavailable.",
    ),
];
