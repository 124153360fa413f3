//! The reasons for which a message is dropped.

use crate::leasequery::AuthenticationFault;
use replication_ledger::Refusal;
use replication_member::SilentReason;
use server_wire::{DecodeError, DecodeReason};

/// The reasons for which a message is not answered. Each is a metric label, so the list is closed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DropReason {
    /// The datagram is no valid DHCP message.
    Undecodable(DecodeReason),
    /// The frame of a direct client has wrong lengths or checksums.
    DamagedFrame,
    /// It is a reply, not a request.
    NotRequest,
    /// The message is from a BOOTP client, without option 53, and the subnet does not serve these.
    Bootp,
    /// A BOOTP client needs an infinite lease, and this member has no quorum for it.
    NoPermanentPromise,
    /// The message is shorter than a BOOTP message.
    TooShort,
    /// A message type that no server answers, or an unknown one.
    UnexpectedType,
    /// The message has neither a client identifier nor a hardware address.
    NoClientIdentity,
    /// This member serves no clients now.
    Silent(SilentReason),
    /// Another server answers this client.
    NotMyBucket,
    /// The client has chosen another server.
    OtherServer,
    /// No subnet is configured for the link of the client.
    NoSubnet,
    /// All addresses of the client's pools are taken.
    NoAddress,
    /// The free addresses of the client's pools belong to another server.
    AddressesElsewhere,
    /// The free addresses of the client's pools wait until a lost server can no longer promise
    /// them.
    AddressesWait,
    /// This member is being drained, so it offers no addresses to new clients.
    Draining,
    /// The address for this client is being probed. An offer follows.
    BeingProbed,
    /// A host answered at every address that was probed for this client.
    AddressesInUse,
    /// The subnet serves only clients with a reservation, and this one has none.
    NotKnown,
    /// The operator has blocked the client.
    Blocked,
    /// The client is in a class whose messages are ignored.
    IgnoredClass,
    /// The addresses are for clients of other classes. Another member may have newer data.
    NotForClass,
    /// The clients with this remote-id have all addresses that they may have.
    RemoteIdLimit,
    /// The clients of this circuit have all addresses that they may have.
    CircuitIdLimit,
    /// The hardware address has all addresses that it may have with different client identifiers.
    HardwareLimit,
    /// The message has a giaddr, but its sender is no permitted relay agent.
    RelayNotPermitted,
    /// A DHCPRELEASE or DHCPDECLINE did not come from the client that has the address, or not from
    /// its place.
    NotFromClient,
    /// The clients of this class have all addresses that they may have.
    ClassLimit,
    /// The address does not belong on the link, and another server may know more.
    NotAuthoritative,
    /// The message lacks the address that its type needs.
    NoRequestedAddress,
    /// The client has no lease, or not of this address.
    UnknownClient,
    /// The ledger refused the promise, and a DHCPNAK would not help the client.
    Refused(Refusal),
    /// The command could not be proposed, or its outcome is unknown.
    NotProposed,
    /// The requestor has no permission for this leasequery.
    QueryNotPermitted,
    /// A leasequery has no giaddr to which the answer could go.
    QueryWithoutGiaddr,
    /// A leasequery has no key, or several.
    QueryKeys,
    /// A leasequery over UDP is about all VPNs at once, or has an unassigned type of VPN.
    QueryVpn,
    /// A leasequery has a dialect that is switched off.
    QueryDialect,
    /// One requestor sent too many leasequeries, and others wait.
    QueryFlood,
    /// The authentication of a leasequery is missing or wrong.
    QueryAuthentication(AuthenticationFault),
    /// One client sent too many messages.
    ClientRate,
    /// One circuit of a relay agent sent too many messages.
    CircuitRate,
    /// One relay agent sent too many messages.
    RelayRate,
    /// One circuit of a relay agent sent too many DHCPDECLINEs.
    DeclineRate,
    /// The client or its circuit has declined the permitted number of addresses.
    DeclineLimit,
    /// Too many promises wait for their commit.
    Overloaded,
    /// This member has no interface on the link to which the reply must go.
    NoPath,
    /// The system refused to send the reply.
    SendFailed,
}

impl DropReason {
    /// Returns the metric label, in lower case.
    pub fn as_str(self) -> &'static str {
        match self {
            DropReason::Undecodable(reason) => reason.as_str(),
            DropReason::DamagedFrame => "damaged_frame",
            DropReason::NotRequest => "not_request",
            DropReason::Bootp => "bootp",
            DropReason::NoPermanentPromise => "no_permanent_promise",
            DropReason::TooShort => "too_short",
            DropReason::UnexpectedType => "unexpected_type",
            DropReason::NoClientIdentity => "no_client_identity",
            DropReason::Silent(reason) => silent(reason),
            DropReason::NotMyBucket => "not_my_bucket",
            DropReason::OtherServer => "other_server",
            DropReason::NoSubnet => "no_subnet",
            DropReason::NoAddress => "no_address",
            DropReason::AddressesElsewhere => "addresses_elsewhere",
            DropReason::AddressesWait => "addresses_wait",
            DropReason::Draining => "draining",
            DropReason::BeingProbed => "being_probed",
            DropReason::AddressesInUse => "addresses_in_use",
            DropReason::NotKnown => "not_known",
            DropReason::Blocked => "blocked",
            DropReason::IgnoredClass => "ignored_class",
            DropReason::NotForClass => "not_for_class",
            DropReason::RemoteIdLimit => "remote_id_limit",
            DropReason::CircuitIdLimit => "circuit_id_limit",
            DropReason::HardwareLimit => "hardware_limit",
            DropReason::RelayNotPermitted => "relay_not_permitted",
            DropReason::NotFromClient => "not_from_client",
            DropReason::ClassLimit => "class_limit",
            DropReason::NotAuthoritative => "not_authoritative",
            DropReason::NoRequestedAddress => "no_requested_address",
            DropReason::UnknownClient => "unknown_client",
            DropReason::Refused(refusal) => refusal.as_str(),
            DropReason::NotProposed => "not_proposed",
            DropReason::QueryNotPermitted => "query_not_permitted",
            DropReason::QueryWithoutGiaddr => "query_without_giaddr",
            DropReason::QueryKeys => "query_keys",
            DropReason::QueryVpn => "query_vpn",
            DropReason::QueryDialect => "query_dialect",
            DropReason::QueryFlood => "query_flood",
            DropReason::QueryAuthentication(fault) => fault.as_str(),
            DropReason::ClientRate => "client_rate",
            DropReason::CircuitRate => "circuit_rate",
            DropReason::RelayRate => "relay_rate",
            DropReason::DeclineRate => "decline_rate",
            DropReason::DeclineLimit => "decline_limit",
            DropReason::Overloaded => "overloaded",
            DropReason::NoPath => "no_path",
            DropReason::SendFailed => "send_failed",
        }
    }
}

impl From<DecodeError> for DropReason {
    fn from(error: DecodeError) -> Self {
        DropReason::Undecodable(error.reason)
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

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn every_reason_has_a_label_of_its_own() {
        let mut reasons = vec![
            DropReason::DamagedFrame,
            DropReason::NotRequest,
            DropReason::Bootp,
            DropReason::NoPermanentPromise,
            DropReason::TooShort,
            DropReason::BeingProbed,
            DropReason::AddressesInUse,
            DropReason::NotKnown,
            DropReason::Blocked,
            DropReason::IgnoredClass,
            DropReason::NotForClass,
            DropReason::RemoteIdLimit,
            DropReason::CircuitIdLimit,
            DropReason::HardwareLimit,
            DropReason::RelayNotPermitted,
            DropReason::NotFromClient,
            DropReason::ClassLimit,
            DropReason::NotAuthoritative,
            DropReason::UnexpectedType,
            DropReason::NoClientIdentity,
            DropReason::NotMyBucket,
            DropReason::OtherServer,
            DropReason::NoSubnet,
            DropReason::NoAddress,
            DropReason::AddressesElsewhere,
            DropReason::AddressesWait,
            DropReason::Draining,
            DropReason::NoRequestedAddress,
            DropReason::UnknownClient,
            DropReason::NotProposed,
            DropReason::QueryNotPermitted,
            DropReason::QueryWithoutGiaddr,
            DropReason::QueryKeys,
            DropReason::QueryDialect,
            DropReason::QueryFlood,
            DropReason::ClientRate,
            DropReason::CircuitRate,
            DropReason::RelayRate,
            DropReason::DeclineRate,
            DropReason::DeclineLimit,
            DropReason::Overloaded,
            DropReason::NoPath,
            DropReason::SendFailed,
            DropReason::Silent(SilentReason::Starting),
            DropReason::Silent(SilentReason::DiskFailed),
            DropReason::Refused(Refusal::HeldByAnother),
            DropReason::Refused(Refusal::NotOwner),
        ];
        reasons.extend(AuthenticationFault::ALL.map(DropReason::QueryAuthentication));
        reasons.extend(DecodeReason::ALL.map(DropReason::Undecodable));
        let labels: BTreeSet<_> = reasons.iter().map(|reason| reason.as_str()).collect();
        assert_eq!(labels.len(), reasons.len());
        let plain = |c: char| c.is_ascii_lowercase() || c == '_';
        assert!(labels.iter().all(|label| label.chars().all(plain)));
        let listed: BTreeSet<_> = crate::drop_labels().collect();
        let missing: Vec<_> = labels.difference(&listed).collect();
        assert!(missing.is_empty(), "`drop_labels` lacks {missing:?}");
    }
}
