//! Settings for DHCPv6 clients, where the RFCs leave the choice to the operator.

use crate::{ClientRules, MessageRates, NameRules};

/// The identity that a lease belongs to. A message without the chosen one falls back to its DUID.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum IdentifyBy {
    /// DUID and IAID (RFC 9915 section 12).
    #[default]
    Duid,
    /// The hardware address, so that firmware, installer and system get one lease.
    Mac,
    /// The Remote-ID (RFC 4649).
    RemoteId,
    /// The Subscriber-ID (RFC 4580).
    SubscriberId,
    /// The Interface-Id together with its link-address.
    InterfaceId,
}

impl IdentifyBy {
    /// True if the identity is a subscriber's line, whichever device is on it.
    pub fn is_line(self) -> bool {
        !matches!(self, IdentifyBy::Duid | IdentifyBy::Mac)
    }
}

/// A source of a client's hardware address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MacSource {
    /// Option 79 of the relay agent (RFC 6939).
    Relay,
    /// The sender of the frame of a direct client.
    Frame,
    /// A link-local address in the form of EUI-64.
    LinkLocal,
    /// A DUID-LL or DUID-LLT, which may have the address of another interface.
    Duid,
    /// The cable modem's address, which the CMTS adds for every device behind that modem.
    DocsisCmts,
    /// The device ID in the client's own CableLabs vendor option.
    DocsisModem,
    /// A Remote-ID (RFC 4649) that consists of an Ethernet address.
    RemoteId,
}

impl MacSource {
    /// True if it gives one address to all devices behind a modem or line.
    pub fn is_shared(self) -> bool {
        matches!(self, MacSource::DocsisCmts | MacSource::RemoteId)
    }
}

/// Rules for the clients of one IPv6 subnet. All subnets of a link have the same `identify_by` and
/// `mac_from`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientRules6 {
    /// The identity that a lease belongs to.
    pub identify_by: IdentifyBy,
    /// The sources of a hardware address. The first one that has an address counts.
    pub mac_from: Vec<MacSource>,
    /// The time for which an ended prefix is kept for its line, in seconds. 0 unless the identity
    /// is a line.
    pub hold_seconds: u32,
    /// A Solicit with Rapid Commit is answered with a Reply.
    pub rapid_commit: bool,
    /// The Preference option of an Advertise.
    pub preference: u8,
    /// Only hosts and clients with a reservation are served.
    pub known_only: bool,
    /// The time for which no client gets a declined address, in seconds.
    pub quarantine_seconds: u32,
    /// The most addresses of one line; `u32::MAX` for no limit. None for the default, which counts
    /// only for lines with a Remote-ID.
    pub addresses_per_line_max: Option<u32>,
    /// The same for delegated prefixes.
    pub prefixes_per_line_max: Option<u32>,
    /// The most addresses of one hardware address on a link; `u32::MAX` for no limit. None for the
    /// default.
    pub addresses_per_mac_max: Option<u32>,
    /// The same for delegated prefixes.
    pub prefixes_per_mac_max: Option<u32>,
    /// The most IAs of each type in one message that get a lease. None for the default.
    pub ias_per_type_max: Option<u8>,
    /// The most messages a second of one sender.
    pub rates: MessageRates,
    /// Clients that accept Reconfigure messages get a key for them.
    pub reconfigure: bool,
    /// Clients may register addresses that they chose themselves (RFC 9686).
    pub address_registration: bool,
    /// An IA_NA gets a global and a unique local address even if they are not both reserved.
    pub global_and_local: bool,
    /// Replies answer the Client FQDN option (RFC 4704 section 6).
    pub fqdn: bool,
    /// The domain that completes a name that is not fully qualified; empty for none.
    pub name_suffix: String,
    /// Rules for the DNS names of these clients.
    pub names: NameRules,
    /// RADIUS authorizes and accounts for the clients. All subnets of a link have the same value.
    pub uses_radius: bool,
}

impl Default for ClientRules6 {
    fn default() -> Self {
        ClientRules6::like(ClientRules::default())
    }
}

impl ClientRules6 {
    /// The default rules, except for those that both families share.
    pub fn like(ipv4: ClientRules) -> ClientRules6 {
        ClientRules6 {
            identify_by: IdentifyBy::default(),
            mac_from: vec![MacSource::Relay, MacSource::Frame, MacSource::LinkLocal],
            hold_seconds: 0,
            rapid_commit: false,
            preference: 0,
            known_only: ipv4.known_only,
            quarantine_seconds: ipv4.quarantine_seconds,
            addresses_per_line_max: None,
            prefixes_per_line_max: None,
            addresses_per_mac_max: None,
            prefixes_per_mac_max: None,
            ias_per_type_max: None,
            rates: ipv4.rates,
            reconfigure: false,
            address_registration: false,
            global_and_local: false,
            fqdn: ipv4.fqdn,
            name_suffix: ipv4.name_suffix,
            names: ipv4.names,
            uses_radius: false,
        }
    }
}
