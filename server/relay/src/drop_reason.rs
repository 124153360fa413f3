//! The reasons why a DHCP message is not relayed.

/// The reason why a message was dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum RelayDropReason {
    /// It is no valid DHCP message.
    Undecodable,
    /// It is a reply from the clients' side, or a request from the servers' side.
    WrongDirection,
    /// It is no message between a client and a server, such as a leasequery.
    MessageType,
    /// It passed too many relay agents.
    Hops,
    /// An untrusted interface sent option 82 or a giaddr, or somebody used our own giaddr.
    ForgedRelayInformation,
    /// The client's hardware address is not that of the frame.
    ForgedHardwareAddress,
    /// A DHCPRELEASE or DHCPDECLINE for the address of another client.
    ForgedRelease,
    /// Another machine has the address of the gateway, and relays.
    Standby,
    /// The interface has no address yet, so there is no giaddr.
    NoGateway,
    /// It does not come from a server of relay.toml.
    UnknownServer,
    /// The reply is for another relay agent, or its interface cannot be found.
    NoInterface,
    /// The server does not know the VPN of the client (RFC 6607 section 7.2).
    VpnIgnored,
    /// The kernel refused to send it to one server. It counts once for each such server.
    NotSent,
    /// A DHCPv6 client sent it to a unicast address.
    Unicast,
    /// Its IPv6 source cannot be this client's next hop.
    ForgedSource,
    /// It delegates more prefixes than relay.toml permits.
    PrefixLimit,
    /// It has leases, but answers no request that this process has read.
    NotRequested,
}

impl RelayDropReason {
    /// Every reason of DHCPv4.
    pub const ALL: [RelayDropReason; 13] = [
        RelayDropReason::Undecodable,
        RelayDropReason::WrongDirection,
        RelayDropReason::MessageType,
        RelayDropReason::Hops,
        RelayDropReason::ForgedRelayInformation,
        RelayDropReason::ForgedHardwareAddress,
        RelayDropReason::ForgedRelease,
        RelayDropReason::Standby,
        RelayDropReason::NoGateway,
        RelayDropReason::UnknownServer,
        RelayDropReason::NoInterface,
        RelayDropReason::VpnIgnored,
        RelayDropReason::NotSent,
    ];

    /// The further reasons of DHCPv6.
    pub const IPV6_ONLY: [RelayDropReason; 4] = [
        RelayDropReason::NotRequested,
        RelayDropReason::Unicast,
        RelayDropReason::ForgedSource,
        RelayDropReason::PrefixLimit,
    ];

    /// The label in metrics.
    pub fn as_str(self) -> &'static str {
        match self {
            RelayDropReason::Undecodable => "undecodable",
            RelayDropReason::WrongDirection => "wrong_direction",
            RelayDropReason::MessageType => "message_type",
            RelayDropReason::Hops => "hops",
            RelayDropReason::ForgedRelayInformation => "forged_relay_information",
            RelayDropReason::ForgedHardwareAddress => "forged_hardware_address",
            RelayDropReason::ForgedRelease => "forged_release",
            RelayDropReason::Standby => "standby",
            RelayDropReason::NoGateway => "no_gateway",
            RelayDropReason::UnknownServer => "unknown_server",
            RelayDropReason::NoInterface => "no_interface",
            RelayDropReason::VpnIgnored => "vpn_ignored",
            RelayDropReason::NotSent => "not_sent",
            RelayDropReason::Unicast => "unicast",
            RelayDropReason::ForgedSource => "forged_source",
            RelayDropReason::PrefixLimit => "prefix_limit",
            RelayDropReason::NotRequested => "not_requested",
        }
    }
}
