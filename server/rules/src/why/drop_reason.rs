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
        "Another member answers this client. Look at the line of that member. If it does not \
         answer, this member takes over when the client has tried for `cluster.takeover`.";
    /// The client has chosen another server.
    OtherServer => "other_server",
        "The client has chosen another DHCP server, or renews with one. If that is not one of \
         yours, find the host with that address: it gives out addresses on this link.";
    "recorded",
        "The member has recorded that the client gave up its address. There is no reply to this \
         message.";
    /// The address for this client is being probed. An offer follows.
    BeingProbed => "being_probed",
        "The address for this client is being checked by ICMP echo (`clients.ping_check`). The \
         offer follows if no host answers. Nothing to do.";

    // No address for this client.
    "ipv6_only",
        "The client does not need IPv4, and the option `ipv6-only-preferred` is set for it. If it \
         needs an IPv4 address, remove the option from its subnet, class or reservation.";
    /// No subnet is configured for the link of the client.
    NoSubnet => "no_subnet",
        "No subnet is configured for the link of this client. Compare the relay agent with \
         `prefix` and `relays` of the subnets in network.toml, and its VPN with `vpn`.";
    /// All addresses of the client's pools are taken.
    NoAddress => "no_address",
        "All addresses of the client's pools are taken. Add a pool, or free the address of a device \
         that is gone: `leasehold lease release ADDRESS --now`. `leasehold wait list` shows \
         addresses that are kept back.";
    /// The free addresses of the client's pools belong to another server.
    AddressesElsewhere => "addresses_elsewhere",
        "The free addresses of the pools belong to another server. With a quorum, this one gets \
         some within seconds, and the client gets one at its next attempt. If this lasts, look at \
         `leasehold cluster status`.";
    /// The free addresses of the client's pools wait until a lost server can no longer promise
    /// them.
    AddressesWait => "addresses_wait",
        "The pools have free addresses, but a server that is lost or was removed may still have \
         promised them. New clients get them when its authority has ended, at the latest \
         `cluster.mclt` and `cluster.margin` after its loss. Bring the server back. If it is \
         switched off: `leasehold cluster resume`.";
    "unseen_promises",
        "After a restore or a partner-down, the address waits until the longest lease has ended: a \
         former member may have promised it without the knowledge of this one. If those members are \
         switched off: `leasehold cluster resume`.";
    /// This member is being drained, so it offers no addresses to new clients.
    Draining => "draining",
        "This member is being drained and offers addresses to no new clients. Another server \
         answers the client at its next attempt. If there is none, end the drain: `leasehold \
         cluster undrain`.";
    /// The subnet serves only clients with a reservation, and this one has none.
    NotKnown => "not_known",
        "Only clients with a reservation are served here (`clients.known_only`, or `bootp = \
         \"reserved\"`), and this one has none. Reserve an address for it, and compare the \
         identifiers letter by letter with those shown here.";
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
        "The pools are for clients of other classes. Compare `classes` of the pools with the \
         classes of the client shown here, and `match` of the missing class with what the client \
         sends.";
    "no_pool",
        "The address is in no pool and not reserved for this client, or its subnet has no pool. \
         Add a pool or a reservation.";
    /// A host answered at every address that was probed for this client.
    AddressesInUse => "addresses_in_use",
        "A host without a lease answered at every address that was tried for this client. Look \
         for the event `address_in_use`, and find out which host uses these addresses.";
    /// The message is from a BOOTP client, without option 53, and the subnet does not serve these.
    Bootp => "bootp",
        "The client uses BOOTP, and its subnet does not serve BOOTP clients. Set `clients.bootp` \
         there.";
    /// A BOOTP client needs an infinite lease, and this member has no quorum for it.
    NoPermanentPromise => "no_permanent_promise",
        "A BOOTP client keeps its address for ever, and a member without a quorum can only make \
         short promises. Bring another member back.";

    // Limits.
    /// The clients with this remote-id have all addresses that they may have.
    RemoteIdLimit => "remote_id_limit",
        "The clients behind this remote-id have as many addresses as \
         `clients.addresses_per_remote_id` allows. End one of their leases, or raise the limit.";
    /// The clients of this circuit have all addresses that they may have.
    CircuitIdLimit => "circuit_id_limit",
        "The clients of this line have as many addresses as `clients.addresses_per_circuit_id` \
         allows; without that limit, half of the pools, and from 16 to 128. End one of their \
         leases, or raise the limit. If the relay agent sends no circuit-id, set \
         `clients.addresses_per_remote_id`.";
    /// The hardware address has all addresses that it may have with different client identifiers.
    HardwareLimit => "hardware_limit",
        "This hardware address has as many addresses under other client identifiers as \
         `clients.addresses_per_mac` allows; without that limit 64, or 4 while less than a fifth of \
         the pools is free. If it is one machine, set `clients.ignore_client_id`. Otherwise set a \
         higher limit.";
    /// The clients of this class have all addresses that they may have.
    ClassLimit => "class_limit",
        "The clients of its class have as many addresses as `addresses` of the class allows. End \
         one of their leases, or raise the limit.";
    /// The client or its circuit has declined the permitted number of addresses.
    DeclineLimit => "decline_limit",
        "The client, or its line, has put as many addresses into quarantine as it may: it found \
         other hosts at them. It gets another address, but other clients may get this one. Find out \
         which hosts use addresses without a lease, or whether the client is faulty.";
    /// One client sent too many messages.
    ClientRate => "client_rate",
        "The client sends more messages than `rates.client` of its subnet or its server allows. \
         It is faulty, or another host sends in its name. It is answered again when it sends \
         less.";
    /// One circuit of a relay agent sent too many messages.
    CircuitRate => "circuit_rate",
        "The clients of this line send more messages than `rates.circuit` of their subnet or \
         server allows. Find the faulty one, or raise the limit if many clients share the line.";
    /// One relay agent sent too many messages.
    RelayRate => "relay_rate",
        "This relay agent sends more messages than `rates.relay` of the subnet or the server \
         allows. Look for a loop in the network behind it, or raise the limit.";
    /// One circuit of a relay agent sent too many DHCPDECLINEs.
    DeclineRate => "decline_rate",
        "The clients of this line decline addresses too fast. Find out which hosts use addresses \
         without a lease, or which client is faulty.";
    /// Too many promises wait for their commit.
    Overloaded => "overloaded",
        "Too many leases wait until they are committed. Clients repeat their messages, and are \
         answered when the load is lower. If this lasts, look at `leasehold_commit_seconds` and at \
         the disks.";
    /// A DHCPDISCOVER was dropped, so that begun exchanges can be finished.
    Backlog => "backlog",
        "The member gets more messages than it can serve, and finishes begun exchanges first. New \
         clients repeat their messages, and are answered when the load is lower.";
    /// The message has waited for so long that its client has repeated it.
    TooOld => "too_old",
        "The message waited for more than 3 s before the member read it, so its client has repeated \
         it. If this happens often, the machine lacks processor time.";
    /// The kernel dropped the message, because the buffer of the socket was full.
    SocketFull => "socket_full",
        "The kernel dropped the message, because the buffer of the socket was full. Clients repeat \
         their messages. For a larger buffer, set `net.core.rmem_max` to 8388608 and restart the \
         member.";

    // Addresses that a client requests to keep, or gives up.
    /// The client has no lease, or not of this address.
    UnknownClient => "unknown_client",
        "The client requests to keep, or gives up, an address for which it has no lease in this \
         cluster. Other servers may answer it. If there is no other server, set \
         `clients.authoritative = \"clients\"`: the client then requests a new address \
         immediately.";
    /// The address does not belong on the link, and another server may know more.
    NotAuthoritative => "not_authoritative",
        "The client requests to keep an address of another network, and `clients.authoritative = \
         \"no\"` forbids a DHCPNAK. Set `\"link\"` if no other server serves this link.";
    /// The message lacks the address that its type needs.
    NoRequestedAddress => "no_requested_address",
        "The message names no address, although its type needs one. The client is faulty. It \
         should start again with a DHCPDISCOVER.";
    /// A DHCPRELEASE or DHCPDECLINE did not come from the client that has the address, or not from
    /// its place.
    NotFromClient => "not_from_client",
        "A message from another line or another address gives up the address of this client. The \
         lease stays. If the client has moved, it gets a new address at its next request.";
    "held_by_another",
        "Another client has this address. `leasehold lease show ADDRESS` shows which. If the \
         client got a DHCPNAK, it now requests a new address; if the address is reserved for it \
         and the other client is gone: `leasehold lease release ADDRESS --now`.";
    "not_yet_free",
        "The address belonged to another client, which may still use it, or not every server knows \
         yet that its lease has ended. `leasehold lease show ADDRESS` names the wait and its \
         command.";
    "reserved_for_another",
        "The address is reserved for another client. If it should be for this client, correct the \
         key of the reservation.";
    "declined",
        "The address is in quarantine, because a client found another host there. Find out which \
         host uses it. The quarantine ends after `lease.quarantine`, or by `leasehold lease release \
         ADDRESS`.";
    "not_owner",
        "The address belongs to another server now. The client gets another one at its next \
         attempt. Nothing to do.";
    "disowned",
        "The address is moving from one server to another. The client gets another one at its \
         next attempt. Nothing to do.";
    "no_such_binding",
        "The client gave up an address that it no longer has. Nothing to do.";
    "promised_since",
        "The client got the address again after it gave it up. It keeps the address. Nothing to \
         do.";

    // DHCPNAK.
    "the client is blocked",
        "An operator has blocked this client, so its lease is not renewed. `leasehold host show \
         NAME` shows the note with the reason, if there is one.";
    "an address of its own waits for the client",
        "Another address is reserved for this client than the one that it has. It got a DHCPNAK \
         and now requests that one. Nothing to do.";
    "the address is not on this network",
        "The client requested an address of another network, most likely because it has moved. It \
         got a DHCPNAK and now requests a new address. Nothing to do.";
    "the client has another address",
        "The client requested an address that is not its own. It got a DHCPNAK and now starts \
         again. Nothing to do.";
    "the client has no address here",
        "The client requests to keep an address without a lease, and `clients.authoritative = \
         \"clients\"` means that no other server can have its lease. It got a DHCPNAK and now \
         requests a new address. Nothing to do.";
    "the address is not for clients of this class",
        "The address is in a pool for other classes. The client got a DHCPNAK and now requests a \
         new address. If it should keep this one, compare `classes` of the pool with the classes \
         shown here.";
    "the address belongs to a router or a server",
        "The client requested an address that is in a pool, but is that of a router, a relay agent \
         or a member. It got a DHCPNAK and now requests a new address. Nothing to do.";
    "another client has the address",
        "The client renews an address that another client has got since `cluster resume`. It got a \
         DHCPNAK and now requests a new address. Nothing to do.";
    "the server of the offer does not answer",
        "The client accepted the offer of a member that has fallen silent since. It got a DHCPNAK \
         in the name of that member and now starts again. Nothing to do.";
    "the offer has run out",
        "The client took so long that its address was offered to another one. It got a DHCPNAK \
         and now starts again. If this happens often, look for delays between client and server.";

    // The state of the member.
    "silent_starting",
        "The member has just started and has no contact with the others yet. Other members \
         answer. If this lasts, `leasehold status` names the wait and its command.";
    "silent_no_quorum",
        "The member has had no contact with the others for so long that it may make no more \
         promises. Bring another member back. If they are down for good: `leasehold cluster \
         partner-down`.";
    "silent_returning",
        "The member has contact again and sends its promises to the others. It serves clients \
         again within seconds.";
    "silent_not_voter",
        "The member does not vote yet, because it is new and still copies the ledger. Other \
         members answer.";
    "silent_disk_slow",
        "The disk of the member does not finish its writes. Other members answer. Check the \
         disk.";
    "silent_disk_failed",
        "The disk of the member refuses writes. Other members answer. If the disk is full, make \
         room: the member then serves again. Otherwise repair the disk and restart the member.";
    "silent_replaced",
        "The cluster continues without this member: it was removed, or there was a partner-down \
         or a restore. Bring it back with `leasehold cluster rejoin`.";
    "silent_state_differs",
        "The state of this member differs from that of all others. Bring it back with \
         `leasehold cluster rejoin`.";
    "not_while_isolated",
        "The member has no quorum, so it does not know whether another client got the address \
         meanwhile. The client gets another address, or this one when there is a quorum again.";
    "no_authority",
        "The member has no quorum, and may make no more promises. Bring another member back.";
    /// The command could not be proposed, or its outcome is unknown.
    NotProposed => "not_proposed",
        "The lease could not be committed in time, or its outcome is not known. The client \
         repeats its message. If this lasts, look at `leasehold cluster status`.";
    "stale_session",
        "The member lost the quorum or restarted while it answered. The client repeats its \
         message. Nothing to do.";
    "not_server",
        "This member was removed from the cluster: stop it, or let it join again.";

    // The network between server and client.
    /// The message has a giaddr, but its sender is no permitted relay agent.
    RelayNotPermitted => "relay_not_permitted",
        "The message names a relay agent, but came from an address that may be none: it is not in \
         `clients.permitted_relays`, or is an address of a pool that neither `routers` nor `relays` \
         names. Add the relay agent there, or find out who forges messages.";
    /// This member has no interface on the link to which the reply must go.
    NoPath => "no_path",
        "The reply needs a link on which this member has no interface. Add the interface to \
         `dhcp.interfaces`, or use a relay agent.";
    /// The system refused to send the reply.
    SendFailed => "send_failed",
        "The system did not send the reply. Check the routes and the firewall of the member. If \
         the host is unreachable, many replies wait for ARP of a host or a gateway.";

    // Messages that cannot be answered.
    /// The message has neither a client identifier nor a hardware address.
    NoClientIdentity => "no_client_identity",
        "The message has neither a client identifier nor a hardware address. The client is \
         faulty.";
    /// A message type that no server answers, or an unknown one.
    UnexpectedType => "unexpected_type",
        "The message has a type that no DHCP server answers. The sender is faulty or no DHCP \
         client.";
    /// It is a reply, not a request.
    NotRequest => "not_request",
        "The message is a reply of a server. A relay agent or a server is set up to send replies \
         here: correct it.";
    /// The message is shorter than a BOOTP message.
    TooShort => "too_short",
        "The message has fewer than 300 octets, and `clients.short_messages = false` means that \
         it is not answered. Remove this line: many clients send such messages.";
    /// The frame of a direct client has wrong lengths or checksums.
    DamagedFrame => "damaged_frame",
        "A frame on the link of a client had wrong lengths or checksums. If this happens often, \
         check cables, switch and network card.";
    "truncated",
        "The message ends within its header. A device on its way cuts it, or it is no DHCP.";
    "too_long",
        "The message is longer than any DHCP message. The sender is no DHCP client.";
    "invalid_op",
        "The message is neither a request nor a reply. The sender is no DHCP client.";
    "hardware_length",
        "The hardware address is longer than its field. The client is faulty.";
    "unknown_cookie",
        "The message has no DHCP options. The sender is no DHCP client.";
    "option_truncated",
        "An option without which the message cannot be understood reaches past its end. The client \
         is faulty, or a device on the way cuts its messages.";
    "option_length",
        "An option without which the message cannot be understood has a wrong length. The client \
         or its relay agent is faulty: look at the message with tcpdump.";
    "option_value",
        "An option without which the message cannot be understood has a wrong value. The client \
         or its relay agent is faulty: look at the message with tcpdump.";
    "option_overload",
        "Option 52 stands in the field `file` or `sname`. The client is faulty.";
    "sub_option_truncated",
        "A sub-option of option 82 in a leasequery reaches past its end. The requestor is faulty.";
    "sub_option_length",
        "A sub-option of option 82 in a leasequery has a wrong length. The requestor is faulty.";
    "sub_option_value",
        "A sub-option of option 82 in a leasequery has a wrong value. The requestor is faulty.";

    // Leasequeries.
    /// The requestor has no permission for this leasequery.
    QueryNotPermitted => "query_not_permitted",
        "The requestor may not send leasequeries. Add it to `leasequery.permitted`.";
    /// A leasequery has no giaddr to which the answer could go.
    QueryWithoutGiaddr => "query_without_giaddr",
        "The leasequery has no giaddr to answer to. Correct the requestor, or set \
         `leasequery.answer_without_giaddr`.";
    /// A leasequery has no key, or several.
    QueryKeys => "query_keys",
        "The leasequery has no key, or several. The requestor is faulty.";
    /// A leasequery over UDP is about all VPNs at once, or has an unassigned type of VPN.
    QueryVpn => "query_vpn",
        "The leasequery is about all VPNs at once, or has an unknown type of VPN.";
    /// A leasequery has a dialect that is switched off.
    QueryDialect => "query_dialect",
        "The dialect of the leasequery is switched off. Add it to `leasequery.dialects`.";
    /// This member knows that its ledger lacks leases.
    QueryDataIncomplete => "query_data_incomplete",
        "The member is rebuilding a damaged database or has just joined. It answers leasequeries \
         when it has caught up. Until then, query another server.";
    /// One requestor sent too many leasequeries, and others wait.
    QueryFlood => "query_flood",
        "The requestor sends so many leasequeries that others would have to wait. It gets a part \
         of its answers.";
    "query_authentication_missing",
        "The leasequery has no authentication, and `leasequery.authentication_required` is set.";
    "query_authentication_method",
        "The leasequery is authenticated by a method that is not supported. Use `delayed` or \
         `token`.";
    "query_authentication_secret",
        "The leasequery names a secret that does not exist or is not this requestor's. Compare \
         `[[leasequery.secret]]` and `secret_ids`.";
    "query_authentication_mismatch",
        "The secret of the requestor is not the one of `[[leasequery.secret]]`, or somebody \
         changed the leasequery.";
    "query_replayed",
        "The leasequery was sent before. Somebody repeats it, or the requestor lost its counter.";
    "query_replay_guard_full",
        "Too many requestors have sent authenticated leasequeries. Restart the member if they \
         were not yours.";

    // Only in DHCPv6. Most of these also explain a status in a reply.
    /// All prefixes of the client's pools are delegated.
    NoPrefix => "no_prefix",
        "All prefixes of the client's pools are delegated, or kept for their lines by `hold`. Add \
         a `[[prefix_pool]]` to `prefix_pools` of the subnet.";
    /// The free prefixes overlap leases of another length.
    PrefixesOverlap => "prefixes_overlap",
        "The delegated length of the pool has changed, and its new prefixes overlap old ones that \
         may still be in use. Each becomes free when the old lease has ended. To serve clients \
         meanwhile, add a second `[[prefix_pool]]`.";
    /// The line has all IPv6 leases of this type that it may have.
    LineLimit => "line_limit",
        "The line has as many leases as `clients6.prefixes_per_line` or \
         `clients6.addresses_per_line` allows; without these limits, 4 prefixes and 128 \
         addresses. End one of its leases, or raise the limit. If its router was replaced, set \
         `clients6.identify_by` to the line.";
    /// The message has more IAs of one type than get a lease.
    TooManyIas => "too_many_ias",
        "The client asks for more than 4 addresses or 4 prefixes, or for more than one of each \
         where `clients6.identify_by` is not the DUID. It gets the first ones. Configure fewer \
         IAs on the client.";
    /// The client names a lease of another link.
    NotOnLink => "not_on_link",
        "The client has an address or a prefix of another link, most likely because it has moved. \
         It gets a new one. If it has not moved, give all subnets of its link the same `network`, \
         and look for another device with its DUID.";
    /// No member has promised the lease to this client.
    NoBinding => "no_binding",
        "The client renews or gives up an address or a prefix for which it has no lease in this \
         cluster. If it still needs one, it gets a new one. After a change of servers, `leasehold \
         lease import` lets clients keep theirs.";
    /// Another member may know the lease.
    LeaseUncertain => "lease_uncertain",
        "The client names a lease that this member does not know, but another one may have \
         promised. The client keeps it until its lifetime ends. Bring the other member back. If \
         it is switched off: `leasehold cluster resume`.";
    /// Another lease is reserved for the client than the one that it renews.
    ReservedInstead => "reserved_instead",
        "Another address or prefix is reserved for this client than the one that it had. It got \
         the reserved one, and lifetimes of 0 for the old one. Nothing to do.";
    /// The message names the DUID of another server.
    OtherServerDuid => "other_server_duid",
        "The client has chosen another DHCPv6 server, or renews with one. If this cluster \
         replaces that server, add its DUID to `former_server_duids`.";
    /// The sender of a Relay-forward is no permitted relay agent.
    Relay6NotPermitted => "relay6_not_permitted",
        "A Relay-forward came from an address that is not in `clients6.permitted_relays`; without \
         that list, from a link-local or a leased address. Add the relay agent there, or find out \
         who forges messages.";
    /// A client has sent to the address of this member.
    ClientUnicast => "client_unicast",
        "The client has sent to the address of the server instead of ff02::1:2, so its link is \
         unknown. If a former server allowed that, the client is answered when it rebinds. A load \
         generator must act as a relay agent.";
    /// The relay layers do not fit into a lease.
    RelayDataTooLong => "relay_data_too_long",
        "The headers and identifiers of the relay agents have more than 1,000 octets together, so \
         the lease cannot store them. Configure a shorter Interface-Id, Remote-ID or \
         Subscriber-ID.";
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
        "The client reports an address that it chose itself (RFC 9686), and its subnet does not \
         record these. The address works all the same. To record it, set \
         `clients6.address_registration`.";
    /// The client may not choose the address that it reports.
    RegistrationRefused => "registration_refused",
        "The client reports an address that is leased, is not the source of its message, or lies \
         neither on its link nor in its delegated prefix. If routers advertise this prefix, add \
         it as a `[[subnet6]]` with the same `network`.";
    /// A registration needs the log.
    RegistrationWithoutQuorum => "registration_without_quorum",
        "The member has no quorum, so it cannot record the address that the client reports. The \
         address works all the same. Bring another member back.";
    "option_malformed",
        "A DUID, an IA, or an option that names the line or the VPN has a wrong length or value. \
         The client or its relay agent is faulty: look at the message with tcpdump.";
    "option_repeated",
        "The message has two Client Identifiers, Server Identifiers or Relay Message options. The \
         client or its relay agent is faulty.";
    "no_relay_message",
        "A Relay-forward has no message inside. The relay agent is faulty.";
    "too_many_layers",
        "The message has passed more than 9 relay agents. Look for a loop among them.";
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
