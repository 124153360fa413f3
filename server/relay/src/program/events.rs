//! The events in the log of the concentrator. Operators search for their names, so a name never
//! gets another meaning. `docs/reference/events.md` is generated from this table.

/// Every event and what it means to an operator.
pub const EVENTS: &[(&str, &str)] = &[
    (
        "concentrator_started",
        "The concentrator relays DHCP. `subscribers` is the number of those that the kernel or the \
         file of an earlier run had; they stay permitted until the servers have answered.",
    ),
    (
        "concentrator_ended",
        "The concentrator got a signal to stop. The kernel continues to filter, so subscribers \
         stay on line, but new clients get no address.",
    ),
    (
        "table_recovered",
        "For the first time since the start, a server has sent all leases behind this concentrator.",
    ),
    (
        "address_conflict",
        "Two servers name different clients for one address, mostly after they were cut off from \
         each other. The client with the later transaction is permitted. The other one is refused \
         until it sends a DHCP message.",
    ),
    (
        "lease_moved",
        "A client has got its address again on another interface than before, where its packets \
         are refused now. If it did not move, another host there uses its identity.",
    ),
    (
        "guard_opened",
        "There was no table of subscribers at the start and no server has answered for 3 seconds, \
         so all packets are permitted. Check the route to the servers, and whether they permit \
         leasequeries from this machine. `when_no_server = \"closed\"` in relay.toml prevents it.",
    ),
    ("guard_closed", "A server has answered after guard_opened: packets are filtered again."),
    (
        "guard_refused",
        "The kernel refuses the table of subscribers; the reason has the cause and the next step. \
         All packets are permitted. The concentrator tries it again every 10 seconds.",
    ),
    ("guard_works_again", "The kernel has accepted the table after guard_refused."),
    (
        "guard_damaged",
        "Another program changed or removed the table in nftables, such as a firewall that starts \
         with `flush ruleset`. The kernel gets it again immediately.",
    ),
    (
        "old_guard_stays",
        "A table in nftables or a neighbour entry that an earlier relay.toml needed cannot be \
         removed, so packets may be lost. Stop the concentrator, run `leasehold-relay unguard` as \
         root, and start it again.",
    ),
    (
        "host_routes_refused",
        "The kernel refuses the route or the neighbour entry of a subscriber; the error has the \
         reason. With `host_routes` the subscriber cannot be reached, otherwise it is found by ARP.",
    ),
    (
        "interface_up",
        "Clients on this interface are served. `giaddr` is the address that servers see.",
    ),
    (
        "interface_down",
        "An interface with clients is down, gone or without an IPv4 address. Its clients are \
         served as soon as it is back.",
    ),
    (
        "arp_setting_refused",
        "With `host_routes = true`, a setting of the kernel could not be changed, so subscribers \
         cannot reach those of other interfaces. Write the value 1 to `proxy_arp` and 0 to \
         `proxy_delay` by sysctl.",
    ),
    (
        "interface_refused",
        "The system refuses a packet socket on this interface, so its clients are not served. The \
         usual causes are a missing CAP_NET_RAW and the limit on open files (`LimitNOFILE=`). The \
         concentrator retries every 5 seconds.",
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
    ("server_silent", "A DHCP server gets messages and has answered none for 10 seconds."),
    (
        "leasequeries_ignored",
        "A server answers DHCP, but no leasequery over UDP. Permit those of the giaddr there, and \
         check the secret if it needs one. Until then, a lost table cuts subscribers off until they \
         ask by DHCP.",
    ),
    ("server_answers_again", "A DHCP server answers again after server_silent."),
    (
        "bulk_leasequery_failed",
        "A server does not send all leases of this concentrator; the error has the reason. The \
         query is repeated, with pauses of up to a minute. Until then, single addresses are \
         queried. For a server without leasequery over TCP, write `tcp = false` in [leasequery].",
    ),
    (
        "changes_not_followed",
        "A server does not report changes of leases (RFC 7724). Leases whose renewal was not seen \
         are queried before they end.",
    ),
    (
        "leasequery_not_sent",
        "Too many queries wait for the servers. The subscriber is permitted after its next DHCP \
         message.",
    ),
    (
        "refused_packets_unknown",
        "The kernel does not report which packets it refuses; the error has the reason. A \
         subscriber that is not in the table is permitted only after its next DHCP message.",
    ),
    (
        "table_changes_unknown",
        "The kernel does not report whether another program changes the table of subscribers; the \
         error has the reason.",
    ),
    (
        "table_not_written",
        "The table of subscribers cannot be written to its file; the error has the reason. After a \
         reboot without it, subscribers are permitted only when a server has answered.",
    ),
    (
        "table6_recovered",
        "For the first time since the start, a server has sent all IPv6 leases behind this \
         concentrator.",
    ),
    ("guard6_opened", "Like guard_opened, for IPv6 and the DHCPv6 servers."),
    ("guard6_closed", "A DHCPv6 server has answered after guard6_opened: IPv6 is filtered again."),
    ("interface6_up", "DHCPv6 clients on this interface are served, and its routes are installed."),
    (
        "interface6_down",
        "An interface with clients is down, gone or without a link-local address. Its IPv6 leases \
         stay in the table, and get their routes again when it is back.",
    ),
    (
        "prefix_route_refused",
        "The kernel refuses the route of a delegated prefix or an IPv6 neighbour entry; the error has \
         the reason. Fix it and restart the concentrator.",
    ),
    (
        "prefix_limit_reached",
        "A server has delegated a prefix beyond `prefixes_max` or `prefixes_per_client` of \
         relay.toml, so it gets no route. Raise the limit, or set the same one at the servers. At \
         most one such event is written in 10 seconds.",
    ),
    (
        "metrics_refused",
        "The address for Prometheus in relay.toml cannot be used; the error has the reason.",
    ),
    (
        "thread_refused",
        "The system cannot create a thread, so a part of the program does not work.",
    ),
];
