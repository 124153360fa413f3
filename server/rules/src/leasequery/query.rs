//! A query over UDP and its result, in the form that all dialects share.

use replication_ledger::{
    Binding, ClientKey, HardwareAddress, Host, LeasequeryKind, Reservation, Subnet, VpnAddress,
};
use server_wire::Message;
use std::net::Ipv4Addr;

/// Returns the hardware address that a query uses as a key, in any dialect and over any transport.
// Some requestors set htype and hlen in every query, and leave chaddr zero.
pub(crate) fn hardware_key(query: &Message<'_>) -> Option<HardwareAddress> {
    let (htype, chaddr) = (query.header.htype, query.header.chaddr());
    chaddr.iter().any(|octet| *octet != 0).then(|| HardwareAddress::new(htype, chaddr))
}

/// Returns the query of a datagram without any key: one for its all-zero chaddr, if hlen is set.
pub(crate) fn by_zero_chaddr<'m>(query: &Message<'_>) -> Option<UdpQuery<'m>> {
    let (htype, chaddr) = (query.header.htype, query.header.chaddr());
    (!chaddr.is_empty()).then(|| UdpQuery::Hardware(HardwareAddress::new(htype, chaddr)))
}

/// A query over UDP, by its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UdpQuery<'m> {
    /// Which client has this address?
    Address(Ipv4Addr),
    /// Which address does the client with this hardware address have?
    Hardware(HardwareAddress),
    /// Which address does the client with this identifier have?
    ClientIdentifier(ClientKey),
    /// Which address does the client with both have (draft-ietf-dhc-leasequery-01 section 6.3)?
    HardwareAndClientIdentifier(HardwareAddress, ClientKey),
    /// Which address do the clients with this remote-id have (RFC 6148)?
    RemoteId(&'m [u8]),
}

impl UdpQuery<'_> {
    /// Returns the metric label, in lower case.
    pub fn as_str(&self) -> &'static str {
        match self {
            UdpQuery::HardwareAndClientIdentifier(..) => "mac_and_client_id",
            _ => self.kinds()[0].as_str(),
        }
    }

    /// Returns the kinds of this query. The requestor needs permission for at least one.
    pub(crate) fn kinds(&self) -> &'static [LeasequeryKind] {
        use LeasequeryKind::{ClientId, Ip, Mac, RemoteId};
        match self {
            UdpQuery::Address(_) => &[Ip],
            UdpQuery::Hardware(_) => &[Mac],
            UdpQuery::ClientIdentifier(_) => &[ClientId],
            UdpQuery::HardwareAndClientIdentifier(..) => &[Mac, ClientId],
            UdpQuery::RemoteId(_) => &[RemoteId],
        }
    }
}

/// The result of a query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finding<'v> {
    /// The address is not managed here, or no lease has this key.
    Unknown,
    /// The address is managed here and not leased.
    Unassigned(VpnAddress),
    /// The address is leased.
    Active(FoundBinding<'v>),
    /// The lease has ended, and this client was the last one. Only in the draft of 2001.
    Past(FoundBinding<'v>),
    /// The address is reserved and was never leased. Only in the draft of 2001.
    Reserved(&'v Subnet, &'v Reservation),
    /// The same for the address of a host.
    Host(VpnAddress, &'v Host),
}

/// A binding that was found.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FoundBinding<'v> {
    /// The binding with the newest client-last-transaction-time.
    pub binding: &'v Binding,
    /// All addresses of the client, newest transaction first. Empty if it has only one, or if the
    /// query was by address.
    pub associated: Vec<VpnAddress>,
}

impl Finding<'_> {
    /// Returns the metric label, in lower case.
    pub fn as_str(&self) -> &'static str {
        match self {
            Finding::Unknown => "unknown",
            Finding::Unassigned(_) => "unassigned",
            Finding::Active(_) => "active",
            Finding::Past(_) => "past",
            Finding::Reserved(..) | Finding::Host(..) => "reserved",
        }
    }
}
