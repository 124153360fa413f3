//! Every reason for no reply or a DHCPNAK, with its metric label and its advice for operators.
//! `leasehold why` prints the advice, and `docs/reference/reasons.md` is generated from the table.

use crate::leasequery::AuthenticationFault;
use replication_ledger::Refusal;
use replication_member::SilentReason;
use server_wire::{DecodeError, DecodeReason, v6};

/// Returns the text for a reason: the label of a [`DropReason`], or the text of
/// a DHCPNAK. Empty if there is nothing to explain.
pub fn advice(reason: &str) -> &'static str {
    REASONS.iter().find(|(label, _)| *label == reason).map_or("", |(_, text)| text)
}

/// Returns the label of every [`DropReason`] of DHCPv4. Metrics show each from the start.
pub fn drop_labels() -> impl Iterator<Item = &'static str> {
    // The rows that only DHCPv6 has are the last ones.
    drop_labels6().take_while(|label| *label != DropReason::NoPrefix.as_str())
}

/// Returns the same labels, and those that only DHCPv6 has.
pub fn drop_labels6() -> impl Iterator<Item = &'static str> {
    // The texts of DHCPNAKs have spaces. These two labels are for messages that are not dropped.
    let is_drop = |label: &&str| !label.contains(' ') && !["ipv6_only", "recorded"].contains(label);
    REASONS.iter().map(|(label, _)| *label).filter(is_drop)
}

impl From<DecodeError> for DropReason {
    fn from(error: DecodeError) -> Self {
        DropReason::Undecodable(error.reason)
    }
}

impl From<v6::DecodeError> for DropReason {
    fn from(error: v6::DecodeError) -> Self {
        DropReason::Undecodable6(error.reason)
    }
}

fn silent(reason: SilentReason) -> &'static str {
    match reason {
        SilentReason::Starting => "silent_starting",
        SilentReason::NoQuorum => "silent_no_quorum",
        SilentReason::Returning => "silent_returning",
        SilentReason::NotVoter => "silent_not_voter",
        SilentReason::DiskSlow => "silent_disk_slow",
        SilentReason::DiskFailed => "silent_disk_failed",
        SilentReason::Replaced => "silent_replaced",
        SilentReason::StateDiffers => "silent_state_differs",
    }
}

/// Defines [`DropReason`] and [`REASONS`] from rows of the form `Variant => "label", "advice";`.
///
/// A row without a variant has the advice for a label that is defined elsewhere: by one of the five
/// enums that [`DropReason`] wraps, or as a constant such as the text of a DHCPNAK. `tests/tidy`
/// checks that each of these labels has a row, unless no client can cause it.
macro_rules! table {
    ($($($(#[$doc:meta])+ $variant:ident =>)? $label:literal, $advice:literal;)*) => {
        /// The reasons for which a message is not answered. Each is a metric label, so the list is
        /// closed.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum DropReason {
            /// The datagram is no valid DHCP message.
            Undecodable(DecodeReason),
            /// The datagram is no valid DHCPv6 message.
            Undecodable6(v6::DecodeReason),
            /// This member serves no clients now.
            Silent(SilentReason),
            /// The ledger refused the promise, and a DHCPNAK would not help the client.
            Refused(Refusal),
            /// The authentication of a leasequery is missing or wrong.
            QueryAuthentication(AuthenticationFault),
            $($($(#[$doc])+ $variant,)?)*
        }

        impl DropReason {
            /// Returns the metric label, in lower case.
            pub fn as_str(self) -> &'static str {
                match self {
                    DropReason::Undecodable(reason) => reason.as_str(),
                    DropReason::Undecodable6(reason) => reason.as_str(),
                    DropReason::Silent(reason) => silent(reason),
                    DropReason::Refused(refusal) => refusal.as_str(),
                    DropReason::QueryAuthentication(fault) => fault.as_str(),
                    $($(DropReason::$variant => $label,)?)*
                }
            }
        }

        /// Each label with its advice.
        const REASONS: &[(&str, &str)] = &[$(($label, $advice)),*];
    };
}

table! {
    // No server must answer, or another one answers.
    /// Another server answers this client.
    NotMyBucket => "not_my_bucket",
        "Another server is responsible for this client; see that server's row. If it does not \
         reply, this server takes over once the client has been retrying for `cluster.takeover`.";
    /// The client has chosen another server.
    OtherServer => "other_server",
        "The client chose, or is renewing with, another DHCP server. If that server is not yours, \
         find the host with that address: it is a rogue DHCP server on this link.";
    "recorded",
        "The client's release or decline was recorded. This message type gets no reply.";
    /// The address for this client is being probed. An offer follows.
    BeingProbed => "being_probed",
        "The address for this client is being pinged (`clients.ping_check`). The offer follows if \
         no host responds. No action is needed.";

    // No address for this client.
    "ipv6_only",
        "The client does not need IPv4, and the option `ipv6-only-preferred` is set for it. If it \
         needs an IPv4 address, remove the option from its subnet, class or reservation.";
    /// No subnet is configured for the link of the client.
    NoSubnet => "no_subnet",
        "No subnet is configured for this client's link. Compare the relay agent's address with \
         `prefix` and `relays` of the subnets in network.toml, and its VPN with `vpn`.";
    /// All addresses of the client's pools are taken.
    NoAddress => "no_address",
        "The client's pools are exhausted. Add a pool, or free the address of a device that is \
         gone with `leasehold lease release ADDRESS --now`. `leasehold wait list` shows addresses \
         that are held.";
    /// The free addresses of the client's pools belong to another server.
    AddressesElsewhere => "addresses_elsewhere",
        "The free addresses of the pools belong to another server. With a quorum, this server \
         receives a share of them within seconds, and the client's next attempt succeeds. If \
         this persists, check `leasehold cluster status`.";
    /// The free addresses of the client's pools wait until a lost server can no longer promise
    /// them.
    AddressesWait => "addresses_wait",
        "The pools have free addresses, but a lost or removed server may have leased them. They \
         become available at most `cluster.mclt` plus `cluster.margin` after that server was \
         lost. Restore the server or, if it is powered off, run `leasehold cluster resume`.";
    "unseen_promises",
        "After a restore or a partner-down, the address is held for the longest lease time, \
         because a former member may have leased it. If the former members are powered off, run \
         `leasehold cluster resume`.";
    /// This member is being drained, so it offers no addresses to new clients.
    Draining => "draining",
        "This server is drained and makes no offers to new clients. Another server answers the \
         client's next attempt. If no other server is available, end the drain with `leasehold \
         cluster undrain`.";
    /// The subnet serves only clients with a reservation, and this one has none.
    NotKnown => "not_known",
        "Only clients with a reservation are served here (`clients.known_only`, or `bootp = \
         \"reserved\"`), and this client has none. Add a reservation, and check that its \
         identifiers exactly match those shown here.";
    /// The operator has blocked the client.
    Blocked => "blocked",
        "An operator has blocked this client. `leasehold host show NAME` shows the note with the \
         reason, if there is one, and `leasehold host set NAME --blocked false` unblocks it.";
    /// The client is in a class whose messages are ignored.
    IgnoredClass => "ignored_class",
        "The client is in a class with `ignore = true`. Correct the `match` of that class in \
         network.toml if the client does not belong there.";
    /// The addresses are for clients of other classes. Another member may have newer data.
    NotForClass => "not_for_class",
        "The pools are restricted to other classes. Compare the pools' `classes` with the \
         client's classes shown here. If the client lacks a class, compare that class's `match` \
         expression with what the client sends.";
    "no_pool",
        "The address is neither in a pool nor reserved for this client, or its subnet has no \
         pool. Add a pool or a reservation.";
    /// A host answered at every address that was probed for this client.
    AddressesInUse => "addresses_in_use",
        "Every address tried for this client answered a ping, although none of them is leased. \
         Look for `address_in_use` events, and find the hosts that are using these addresses.";
    /// The message is from a BOOTP client, without option 53, and the subnet does not serve these.
    Bootp => "bootp",
        "The client uses BOOTP, and its subnet does not serve BOOTP clients. Set `clients.bootp` \
         in that subnet.";
    /// A BOOTP client needs an infinite lease, and this member has no quorum for it.
    NoPermanentPromise => "no_permanent_promise",
        "BOOTP addresses are permanent, and a server without a quorum can grant only short \
         leases. Start or reconnect another member.";

    // Limits.
    /// The clients with this remote-id have all addresses that they may have.
    RemoteIdLimit => "remote_id_limit",
        "The clients with this remote-id have reached the limit \
         `clients.addresses_per_remote_id`. Release one of their leases, or raise the limit.";
    /// The clients of this circuit have all addresses that they may have.
    CircuitIdLimit => "circuit_id_limit",
        "The clients on this subscriber line have reached the limit \
         `clients.addresses_per_circuit_id`. The default limit is half of the addresses in the \
         pools, but at least 16 and at most 128. Release one of their leases, or raise the \
         limit. If the relay agent sends no circuit-id, set `clients.addresses_per_remote_id`.";
    /// The hardware address has all addresses that it may have with different client identifiers.
    HardwareLimit => "hardware_limit",
        "This MAC address has reached the limit `clients.addresses_per_mac` by using different \
         client identifiers. The default limit is 64, or 4 while less than a fifth of the pool \
         addresses are free. If these identifiers all belong to one client, set \
         `clients.ignore_client_id`. Otherwise, raise the limit.";
    /// The clients of this class have all addresses that they may have.
    ClassLimit => "class_limit",
        "The client's class has reached its `addresses` limit. Release one of its leases, or \
         raise the limit.";
    /// The client or its circuit has declined the permitted number of addresses.
    DeclineLimit => "decline_limit",
        "The client or its subscriber line has reached the limit on declined addresses. The \
         client gets another address, but the declined address is not quarantined and may be \
         assigned to other clients. Find the hosts that are using addresses without a lease, or \
         check whether the client is faulty.";
    /// One client sent too many messages.
    ClientRate => "client_rate",
        "The client exceeds the per-client rate limit (`rates.client` of its subnet or server). \
         It is faulty, or another host is impersonating it. It is answered again when it slows \
         down.";
    /// One circuit of a relay agent sent too many messages.
    CircuitRate => "circuit_rate",
        "The clients on this subscriber line exceed the per-line rate limit (`rates.circuit` of \
         their subnet or server). Find the faulty client, or raise the limit if many clients \
         share the line.";
    /// One relay agent sent too many messages.
    RelayRate => "relay_rate",
        "This relay agent exceeds its rate limit (`rates.relay` of the subnet or server). Look \
         for a loop in the network behind it, or raise the limit.";
    /// One circuit of a relay agent sent too many DHCPDECLINEs.
    DeclineRate => "decline_rate",
        "The clients on this subscriber line are declining addresses too fast. Find the hosts \
         that are using addresses without a lease, or the faulty client.";
    /// Too many promises wait for their commit.
    Overloaded => "overloaded",
        "Too many leases are waiting to be committed. Clients retransmit, and are answered when \
         the load drops. If this persists, check `leasehold_commit_seconds` and the disks.";
    /// A DHCPDISCOVER was dropped, so that begun exchanges can be finished.
    Backlog => "backlog",
        "The server is overloaded, and gives priority to exchanges in progress. New clients \
         retransmit, and are answered when the load drops.";
    /// The message has waited for so long that its client has repeated it.
    TooOld => "too_old",
        "The message was queued for more than 3 s, so its client has already retransmitted it. If \
         this happens often, the machine needs more CPU.";
    /// The kernel dropped the message, because the buffer of the socket was full.
    SocketFull => "socket_full",
        "The kernel dropped the message because the socket buffer was full. Clients retransmit. \
         For a larger buffer, set `net.core.rmem_max` to 8388608 and restart the member.";

    // Addresses that a client requests to keep, or gives up.
    /// The client has no lease, or not of this address.
    UnknownClient => "unknown_client",
        "The client is renewing or releasing an address for which it has no lease in this \
         cluster. Another server may answer it. If there is no other server, set \
         `clients.authoritative = \"clients\"`, so that the client requests a new address \
         immediately.";
    /// The address does not belong on the link, and another server may know more.
    NotAuthoritative => "not_authoritative",
        "The client is requesting an address from another network, and `clients.authoritative = \
         \"no\"` prevents a DHCPNAK. Set it to `\"link\"` if no other server serves this link.";
    /// The message lacks the address that its type needs.
    NoRequestedAddress => "no_requested_address",
        "The message lacks the address that its type requires. The client is faulty, and should \
         restart with a DHCPDISCOVER.";
    /// A DHCPRELEASE or DHCPDECLINE did not come from the client that has the address, or not from
    /// its place.
    NotFromClient => "not_from_client",
        "A release or decline of this client's address came from another subscriber line or \
         source address, and was ignored. If the client has moved, it gets a new address at its \
         next request.";
    "held_by_another",
        "The address is leased to another client; `leasehold lease show ADDRESS` shows which. If \
         this client was sent a DHCPNAK, it will request a new address. If the address is \
         reserved for this client and the other client is gone, run `leasehold lease release \
         ADDRESS --now`.";
    "not_yet_free",
        "The address was leased to another client, which may still be using it, or not all \
         servers have confirmed the end of that lease. `leasehold lease show ADDRESS` shows how \
         long it is held and how to free it.";
    "reserved_for_another",
        "The address is reserved for another client. If it is meant for this client, correct the \
         reservation's identifier.";
    "declined",
        "The address is quarantined because a client found another host using it. Find that host. \
         The quarantine ends after `lease.quarantine`, or with `leasehold lease release ADDRESS`.";
    "not_owner",
        "The address belongs to another server now. The client is offered a different address \
         when it retries. No action is needed.";
    "disowned",
        "The address is being transferred between servers. The client is offered a different \
         address when it retries. No action is needed.";
    "no_such_binding",
        "The client released an address that it no longer has. No action is needed.";
    "promised_since",
        "The client acquired the address again after releasing it, and keeps it. No action is \
         needed.";

    // DHCPNAK.
    "the client is blocked",
        "An operator has blocked this client, so its lease is not renewed. `leasehold host show \
         NAME` shows the note with the reason, if there is one.";
    "an address of its own waits for the client",
        "A different address is reserved for this client. The client was sent a DHCPNAK and will \
         request the reserved one. No action is needed.";
    "the address is not on this network",
        "The client requested an address from another network, most likely because it has moved. \
         The client was sent a DHCPNAK and will request a new address. No action is needed.";
    "the client has another address",
        "The client requested an address other than the one assigned to it. The client was sent \
         a DHCPNAK and will restart with a DHCPDISCOVER. No action is needed.";
    "the client has no address here",
        "The client tried to renew an address without a lease, and `clients.authoritative = \
         \"clients\"` means that no other server can have its lease. The client was sent a \
         DHCPNAK and will request a new address. No action is needed.";
    "the address is not for clients of this class",
        "The address is in a pool for other classes. The client was sent a DHCPNAK and will \
         request a new address. If it should keep this address, compare `classes` of the pool \
         with the classes shown here.";
    "the address belongs to a router or a server",
        "The client requested an address that is in a pool, but belongs to a router, a relay \
         agent or a member. The client was sent a DHCPNAK and will request a new address. No \
         action is needed.";
    "another client has the address",
        "The client tried to renew an address that was assigned to another client after `cluster \
         resume`. The client was sent a DHCPNAK and will request a new address. No action is \
         needed.";
    "the server of the offer does not answer",
        "The client accepted an offer from a server that has since stopped serving. The client \
         was sent a DHCPNAK on behalf of that server and will restart with a DHCPDISCOVER. No \
         action is needed.";
    "the offer has run out",
        "The offer expired, and the address was offered to another client. This client was sent \
         a DHCPNAK and will restart with a DHCPDISCOVER. If this happens often, look for delays \
         between client and server.";

    // The state of the member.
    "silent_starting",
        "The server has just started and has not reached the other members yet. The other \
         servers answer its clients. If this persists, `leasehold status` shows the next step.";
    "silent_no_quorum",
        "The server has been without a quorum for too long to grant more leases. Start or \
         reconnect another member. If the others are permanently lost, run `leasehold cluster \
         partner-down`.";
    "silent_returning",
        "The server has reconnected and is replicating its leases. It resumes service within \
         seconds.";
    "silent_not_voter",
        "The server is new and is still copying the database. The other servers answer its \
         clients.";
    "silent_disk_slow",
        "The server's disk writes are stalled. The other servers answer its clients. Check the \
         disk.";
    "silent_disk_failed",
        "The server's disk writes are failing. The other servers answer its clients. If the disk \
         is full, free some space, and the server resumes service. Otherwise, repair the disk \
         and restart the server.";
    "silent_replaced",
        "The cluster is running without this member, after a removal, a partner-down or a \
         restore. Add it again with `leasehold cluster rejoin`.";
    "silent_state_differs",
        "This member's database differs from those of all other members. Recover it with \
         `leasehold cluster rejoin`.";
    "not_while_isolated",
        "The server has no quorum, so it cannot tell whether the address has been reassigned. \
         The client is assigned a different address, or can obtain this address once the quorum \
         is restored.";
    "no_authority",
        "The server has no quorum and cannot grant more leases. Start or reconnect another member.";
    /// The command could not be proposed, or its outcome is unknown.
    NotProposed => "not_proposed",
        "The lease was not committed in time, or the result is unknown. The client retransmits. \
         If this persists, check `leasehold cluster status`.";
    "stale_session",
        "The server lost the quorum or restarted while processing the message. The client \
         retransmits. No action is needed.";
    "not_server",
        "This member was removed from the cluster. Stop it, or join it again.";

    // The network between server and client.
    /// The message has a giaddr, but its sender is no permitted relay agent.
    RelayNotPermitted => "relay_not_permitted",
        "The message claims to be relayed, but its source is not a permitted relay agent: it is \
         not in `clients.permitted_relays`, or it is a pool address that is not listed in \
         `routers` or `relays`. Add the relay agent there, or find the host that is forging \
         messages.";
    /// This member has no interface on the link to which the reply must go.
    NoPath => "no_path",
        "The reply must be sent on a link where this server has no interface. Add the interface \
         to `dhcp.interfaces`, or use a relay agent.";
    /// The system refused to send the reply.
    SendFailed => "send_failed",
        "The reply could not be sent. Check the server's routes and firewall. If the error is \
         \"host unreachable\", many replies are queued waiting for ARP to resolve a host or \
         gateway.";

    // Messages that cannot be answered.
    /// The message has neither a client identifier nor a hardware address.
    NoClientIdentity => "no_client_identity",
        "The message has neither a client identifier nor a hardware address. The client is \
         faulty.";
    /// A message type that no server answers, or an unknown one.
    UnexpectedType => "unexpected_type",
        "DHCP servers do not answer this message type. The sender is faulty or not a DHCP client.";
    /// It is a reply, not a request.
    NotRequest => "not_request",
        "The message is a server's reply. A relay agent or another server is misconfigured to \
         send replies here.";
    /// The message is shorter than a BOOTP message.
    TooShort => "too_short",
        "The message has fewer than 300 octets, and `clients.short_messages = false` rejects it. \
         Remove that setting: many clients send short messages.";
    /// The frame of a direct client has wrong lengths or checksums.
    DamagedFrame => "damaged_frame",
        "A frame from the client's link had an invalid length or checksum. If this happens often, \
         check the cables, the switch and the network card.";
    "truncated",
        "The message is truncated within its header. A device on the path is truncating it, or it \
         is not DHCP.";
    "too_long",
        "The message is longer than any DHCP message. The sender is not a DHCP client.";
    "invalid_op",
        "The message is neither a request nor a reply. The sender is not a DHCP client.";
    "hardware_length",
        "The hardware address is longer than its field. The client is faulty.";
    "unknown_cookie",
        "The message has no DHCP options. The sender is not a DHCP client.";
    "option_truncated",
        "An essential option extends past the end of the message. The client is faulty, or a \
         device on the path is truncating its messages.";
    "option_length",
        "An essential option has an invalid length. The client or its relay agent is faulty: \
         inspect the message with tcpdump.";
    "option_value",
        "An essential option has an invalid value. The client or its relay agent is faulty: \
         inspect the message with tcpdump.";
    "option_overload",
        "Option 52 appears in the `file` or `sname` field. The client is faulty.";
    "sub_option_truncated",
        "A sub-option of option 82 in a leasequery extends past the end of the option. The \
         requestor is faulty.";
    "sub_option_length",
        "A sub-option of option 82 in a leasequery has an invalid length. The requestor is faulty.";
    "sub_option_value",
        "A sub-option of option 82 in a leasequery has an invalid value. The requestor is faulty.";

    // Leasequeries.
    /// The requestor has no permission for this leasequery.
    QueryNotPermitted => "query_not_permitted",
        "The requestor may not send leasequeries. Add it to `leasequery.permitted`.";
    /// A leasequery has no giaddr to which the answer could go.
    QueryWithoutGiaddr => "query_without_giaddr",
        "The leasequery has no giaddr to send the reply to. Correct the requestor, or set \
         `leasequery.answer_without_giaddr`.";
    /// A leasequery has no key, or several.
    QueryKeys => "query_keys",
        "The leasequery does not specify exactly one address or identifier to look up. The \
         requestor is faulty.";
    /// A leasequery over UDP is about all VPNs at once, or has an unassigned type of VPN.
    QueryVpn => "query_vpn",
        "The leasequery is for all VPNs, or has an unknown VPN type.";
    /// A leasequery has a dialect that is switched off.
    QueryDialect => "query_dialect",
        "The leasequery's dialect is disabled. Add it to `leasequery.dialects`.";
    /// This member knows that its ledger lacks leases.
    QueryDataIncomplete => "query_data_incomplete",
        "The member is rebuilding a damaged database or has just joined. It answers leasequeries \
         when it has caught up. Until then, query another server.";
    /// One requestor sent too many leasequeries, and others wait.
    QueryFlood => "query_flood",
        "The requestor is sending so many leasequeries that it delays other requestors, so some \
         of its queries are dropped.";
    "query_authentication_missing",
        "The leasequery has no authentication, and `leasequery.authentication_required` is set.";
    "query_authentication_method",
        "The leasequery is authenticated by a method that is not supported. Use `delayed` or \
         `token`.";
    "query_authentication_secret",
        "The leasequery uses a secret ID that does not exist or is not assigned to this \
         requestor. Compare `[[leasequery.secret]]` and `secret_ids`.";
    "query_authentication_mismatch",
        "The requestor's secret does not match `[[leasequery.secret]]`, or the leasequery was \
         altered in transit.";
    "query_replayed",
        "The leasequery failed replay detection. Either someone is replaying a captured query, \
         or the requestor has reset its replay counter.";
    "query_replay_guard_full",
        "Too many requestors have sent authenticated leasequeries, so the replay detection table \
         is full. If these requestors are not legitimate, restart the member to clear the table.";

    // Only in DHCPv6. Most of these also explain a status in a reply.
    /// All prefixes of the client's pools are delegated.
    NoPrefix => "no_prefix",
        "All prefixes in the client's pools are delegated, or held for their previous subscriber \
         lines (the `hold` setting). Add a `[[prefix_pool]]` to the subnet's `prefix_pools`.";
    /// The free prefixes overlap leases of another length.
    PrefixesOverlap => "prefixes_overlap",
        "The pool's delegated length has changed, and its new prefixes overlap old ones that may \
         still be in use. Each becomes free when the old lease expires. To serve clients until \
         then, add a second `[[prefix_pool]]`.";
    /// The line has all IPv6 leases of this type that it may have.
    LineLimit => "line_limit",
        "The subscriber line has reached the limit `clients6.prefixes_per_line` or \
         `clients6.addresses_per_line`. The defaults are 4 prefixes and 128 addresses. Release \
         one of its leases, or raise the limit. If its router was replaced, set \
         `clients6.identify_by` to identify clients by line.";
    /// The message has more IAs of one type than get a lease.
    TooManyIas => "too_many_ias",
        "The client asks for more than 4 addresses or 4 prefixes, or for more than one of each \
         where `clients6.identify_by` is not the DUID. Only the first IAs, up to that limit, are \
         served. Configure fewer IAs on the client.";
    /// The client names a lease of another link.
    NotOnLink => "not_on_link",
        "The client has an address or prefix from another link, most likely because it has \
         moved. The client is assigned a new lease. If it has not moved, put all subnets of its \
         link in the same `network`, and look for another device with its DUID.";
    /// No member has promised the lease to this client.
    NoBinding => "no_binding",
        "The client is renewing or releasing an address or prefix for which it has no lease in \
         this cluster. The client is assigned a new lease if necessary. After a migration, \
         `leasehold lease import` lets clients keep their leases.";
    /// Another member may know the lease.
    LeaseUncertain => "lease_uncertain",
        "The client has a lease that this server does not know, but that another server may have \
         granted. The client keeps it until it expires. Restore the other server or, if it is \
         powered off, run `leasehold cluster resume`.";
    /// Another lease is reserved for the client than the one that it renews.
    ReservedInstead => "reserved_instead",
        "A different address or prefix is reserved for this client. The reply assigned the \
         reservation, and set the lifetimes of the old lease to zero. No action is needed.";
    /// The message names the DUID of another server.
    OtherServerDuid => "other_server_duid",
        "The client chose, or is renewing with, another DHCPv6 server. If this cluster replaces \
         that server, add its DUID to `former_server_duids`.";
    /// The sender of a Relay-forward is no permitted relay agent.
    Relay6NotPermitted => "relay6_not_permitted",
        "A Relay-forward came from an address that is not in `clients6.permitted_relays` or, if \
         that list is not set, from a link-local or leased address. Add the relay agent to the \
         list, or find the host that is forging messages.";
    /// A client has sent to the address of this member.
    ClientUnicast => "client_unicast",
        "The client sent its message by unicast instead of to ff02::1:2, so its link is unknown. \
         If a previous server allowed that, the client is answered when it rebinds. A load \
         generator must act as a relay agent.";
    /// The relay layers do not fit into a lease.
    RelayDataTooLong => "relay_data_too_long",
        "The relay agents' headers and identifiers exceed 1,000 octets in total, so they cannot \
         be stored with the lease. Configure a shorter Interface-Id, Remote-ID or Subscriber-ID.";
    /// The message lacks an option that its type requires.
    MissingOption => "missing_option",
        "The message lacks an option that its type requires: the Client Identifier, the Server \
         Identifier, or an address. The client is faulty.";
    /// The message has an option that its type forbids.
    ForbiddenOption => "forbidden_option",
        "The message has an option that its type forbids, such as a Server Identifier in a \
         Solicit, or an IA in an Information-request. The client is faulty.";
    /// The subnet does not record addresses that clients choose.
    RegistrationOff => "registration_off",
        "The client is registering a self-generated address (RFC 9686), but registration is \
         disabled in its subnet. The address still works. To record it, set \
         `clients6.address_registration`.";
    /// The client may not choose the address that it reports.
    RegistrationRefused => "registration_refused",
        "The client is registering an address that is leased, is not the source of its message, \
         or is neither on its link nor in its delegated prefix. If routers advertise this prefix, \
         add it as a `[[subnet6]]` in the same `network`.";
    /// A registration needs the log.
    RegistrationWithoutQuorum => "registration_without_quorum",
        "The server has no quorum, so it cannot record the address that the client is \
         registering. The address still works. Start or reconnect another member.";
    "option_malformed",
        "A DUID, an IA, or an option that identifies the line or VPN has an invalid length or \
         value. The client or its relay agent is faulty: inspect the message with tcpdump.";
    "option_repeated",
        "The message has two Client Identifiers, Server Identifiers or Relay Message options. The \
         client or its relay agent is faulty.";
    "no_relay_message",
        "A Relay-forward message has no Relay Message option. The relay agent is faulty.";
    "too_many_layers",
        "The message has passed through more than 9 relay agents. Look for a loop among them.";
    "misplaced_type",
        "The message mixes Relay-forward and Relay-reply. A relay agent is faulty.";
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn every_reason_has_a_label_of_its_own() {
        let labels: BTreeSet<_> = drop_labels().collect();
        assert_eq!(labels.len(), drop_labels().count());
        let plain = |c: char| c.is_ascii_lowercase() || c == '_';
        assert!(labels.iter().all(|label| label.chars().all(plain)));

        let mut reasons = vec![
            DropReason::NoAddress,
            DropReason::Silent(SilentReason::Starting),
            DropReason::Silent(SilentReason::DiskFailed),
            DropReason::Refused(Refusal::HeldByAnother),
            DropReason::Refused(Refusal::NotOwner),
        ];
        reasons.extend(AuthenticationFault::ALL.map(DropReason::QueryAuthentication));
        reasons.extend(DecodeReason::ALL.map(DropReason::Undecodable));
        let used: BTreeSet<_> = reasons.iter().map(|reason| reason.as_str()).collect();
        assert_eq!(used.len(), reasons.len());
        let missing: Vec<_> = used.difference(&labels).collect();
        assert!(missing.is_empty(), "`drop_labels` lacks {missing:?}");
    }
}
