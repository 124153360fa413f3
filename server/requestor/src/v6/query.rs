//! The DHCPv6 queries and their messages.

use crate::{QueryKey6, QueryMode, QueryVpn, Unaskable};
use server_wire::Framing;
use server_wire::v6::leasequery::{QueryOption, transaction_id_of};
use server_wire::v6::{MessageType, OptionCode, Writer, duid};
use std::net::Ipv6Addr;

/// One DHCPv6 query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Query6 {
    /// The key. RFC 5460 has no query for everything. Leasehold takes [`QueryKey6::Link`] without a
    /// link for it.
    pub key: QueryKey6,
    /// An address of the link to search, or zero for all links.
    pub link: Ipv6Addr,
    /// Only leases that changed at or after this second since 1970, by the server's clock.
    pub start_time: Option<u32>,
    /// Only leases that changed at or before this second.
    pub end_time: Option<u32>,
    /// The VPN.
    pub vpn: QueryVpn,
    /// Options that are requested beside the usual ones.
    pub more_options: Vec<OptionCode>,
}

/// The fields that all DHCPv6 messages of a run share.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QueryFormat6 {
    /// The requestor's DUID.
    pub duid: Vec<u8>,
}

/// The options that every query requests.
const REQUESTED: [OptionCode; 2] = [OptionCode::LQ_RELAY_DATA, OptionCode::CLIENT_FQDN];

impl From<QueryKey6> for Query6 {
    fn from(key: QueryKey6) -> Query6 {
        Query6 {
            key,
            link: Ipv6Addr::UNSPECIFIED,
            start_time: None,
            end_time: None,
            vpn: QueryVpn::Global,
            more_options: Vec::new(),
        }
    }
}

impl Query6 {
    /// Returns the message, framed if it is sent on a connection.
    pub(super) fn encode(
        &self,
        mode: QueryMode,
        format: &QueryFormat6,
        xid: u32,
    ) -> Result<Vec<u8>, Unaskable> {
        self.check(mode, format)?;
        let write = |out: &mut Vec<u8>| {
            Writer::append(out, |writer| self.write(mode, format, xid, writer)).is_ok()
        };
        let mut octets = Vec::new();
        let fits = match mode {
            QueryMode::Udp => write(&mut octets),
            QueryMode::Bulk | QueryMode::Active => {
                Framing::Dhcp6.frame(&mut octets, write) == Ok(true)
            }
        };
        fits.then_some(octets).ok_or(Unaskable::TooLong)
    }

    fn check(&self, mode: QueryMode, format: &QueryFormat6) -> Result<(), Unaskable> {
        let is_timed = self.start_time.is_some() || self.end_time.is_some();
        match (mode, &self.key) {
            // [Y-13]
            (QueryMode::Udp, key) if key.needs_tcp() => Err(Unaskable::OverUdp6),
            (QueryMode::Udp, _) if is_timed => Err(Unaskable::Qualified),
            (QueryMode::Udp, _) if self.vpn == QueryVpn::All => Err(Unaskable::AllVpnsOverUdp),
            (QueryMode::Active, _) if self.end_time.is_some() => Err(Unaskable::EndOfActive),
            (_, QueryKey6::Duid(id) | QueryKey6::RelayId(id)) if !duid::is_valid(id) => {
                Err(Unaskable::DuidLen)
            }
            _ if !duid::is_valid(&format.duid) => Err(Unaskable::DuidLen),
            _ => Ok(()),
        }
    }

    // [Y-09] There is no Server Identifier: servers are told apart by their addresses.
    fn write(&self, mode: QueryMode, format: &QueryFormat6, xid: u32, writer: &mut Writer<'_>) {
        let is_active = mode == QueryMode::Active;
        let message_type =
            if is_active { MessageType::ACTIVE_LEASEQUERY } else { MessageType::LEASEQUERY };
        writer.header(message_type, transaction_id_of(xid));
        writer.option(OptionCode::CLIENT_ID, &format.duid);
        let mut requested = [&REQUESTED[..], &self.more_options].concat();
        if mode != QueryMode::Udp {
            // RFC 7653 does not say which of the two lists requests the base time.
            requested.push(OptionCode::LQ_BASE_TIME);
            writer.codes(OptionCode::OPTION_REQUEST, &requested);
        }
        // [Y-25] Without the option, an active query asks for all changes.
        if !(is_active && self.key == QueryKey6::Link && self.link.is_unspecified()) {
            writer.query(&QueryOption { key: self.key.clone(), link: self.link, requested });
        }
        if let Some(seconds) = self.start_time {
            writer.time(OptionCode::LQ_START_TIME, seconds);
        }
        if let Some(seconds) = self.end_time {
            writer.time(OptionCode::LQ_END_TIME, seconds);
        }
        if let Some(vss) = self.vpn.vss() {
            writer.option(OptionCode::VSS, &vss);
        }
    }
}
