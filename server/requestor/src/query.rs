//! The queries, and their messages in each document.
//!
//! | form | document | type | keys |
//! | --- | --- | --- | --- |
//! | `Udp`, `Rfc` | RFC 4388, RFC 6148 | DHCPLEASEQUERY (10) | address, hardware, client identifier, remote-id |
//! | `Udp`, `Draft` | draft-ietf-dhc-leasequery-01 | its own, settable | address, hardware, client identifier with or without hardware |
//! | `Bulk`, `Rfc` | RFC 6926 | DHCPBULKLEASEQUERY (14) | hardware, client identifier, remote-id, relay-id, everything |
//! | `Bulk`, `Draft` | draft-dtv-dhc-dhcpv4-bulk-leasequery-00 | DHCPLEASEQUERY (10) | address, hardware, client identifier, remote-id, relay-id |
//! | `Active` | RFC 7724 | DHCPACTIVELEASEQUERY (16) | everything |

use super::error::Unaskable;
use server_wire::options::PART_LEN_MAX;
use server_wire::{
    CodePoints, Framing, Header, MESSAGE_LEN_MAX, MessageType, MessageWriter, Op, OptionCode,
    SubOptionCode, SubOptionWriter, Vss,
};
use std::net::Ipv4Addr;

/// The family of leasequery documents that both sides use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Dialect {
    /// RFC 4388, 6148, 6926 and 7724.
    #[default]
    Rfc,
    /// The drafts of 2001 (UDP) and 2008 (TCP).
    Draft,
}

/// The transport of a query, and the kind of its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QueryMode {
    /// Datagrams, with one answer for each query.
    Udp,
    /// A connection, on which the answers end.
    Bulk,
    /// A connection, on which the answers never end.
    Active,
}

/// A hardware address as in `htype`, `hlen` and `chaddr`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hardware {
    /// The type. 1 is Ethernet.
    pub htype: u8,
    /// The address. At most 16 octets count.
    pub octets: Vec<u8>,
}

/// The key of a query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum QueryKey {
    /// By address.
    Address(Ipv4Addr),
    /// By hardware address.
    Hardware(Hardware),
    /// By client identifier. If a hardware address is given too, both must match (draft of 2001
    /// only).
    ClientIdentifier {
        /// The value of option 61, including the type octet.
        identifier: Vec<u8>,
        /// A hardware address that must match, too.
        hardware: Option<Hardware>,
    },
    /// By remote-id (option 82, sub-option 2).
    RemoteId(Vec<u8>),
    /// By relay-id (option 82, sub-option 12).
    RelayId(Vec<u8>),
    /// All configured addresses.
    Everything,
}

/// The VPN of a query (RFC 6607).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum QueryVpn {
    /// The global VPN.
    #[default]
    Global,
    /// The VPN with this name.
    Name(Vec<u8>),
    /// The VPN with this VPN-ID (RFC 2685).
    Id([u8; 7]),
    /// All VPNs (RFC 6926 section 6.2.9).
    All,
}

impl QueryVpn {
    /// Returns the value of the VSS option. `None` for the global VPN.
    pub(super) fn vss(&self) -> Option<Vec<u8>> {
        let mut value = Vec::new();
        // [B-08] [B-11] Without option 221 the server searches the global VPN.
        match self {
            QueryVpn::Global => return None,
            QueryVpn::Name(name) => Vss::Name(name).encode(&mut value),
            QueryVpn::Id(id) => Vss::VpnId(id).encode(&mut value),
            QueryVpn::All => Vss::All.encode(&mut value),
        }
        Some(value)
    }
}

/// One query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Query {
    /// The key.
    pub key: QueryKey,
    /// Only bindings that changed at or after this second, by the server's clock.
    pub start_time: Option<u32>,
    /// Only bindings that changed at or before this second, by the server's clock.
    pub end_time: Option<u32>,
    /// The VPN.
    pub vpn: QueryVpn,
    /// Also requests answers that come from a reservation (draft of 2001).
    pub reservations: bool,
    /// Options that are requested beside the usual ones.
    pub more_options: Vec<OptionCode>,
}

/// The dialect, and the fields that all messages of a run share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct QueryFormat {
    /// The family of documents.
    pub dialect: Dialect,
    /// The code points that the drafts leave open.
    pub numbers: CodePoints,
    /// The requestor's address, to which answers over UDP go. With zero, they go to the source of
    /// the query.
    pub giaddr: Ipv4Addr,
    /// Answers over UDP go to the source port of the query (RFC 8357), and not to port 67.
    pub answer_to_source_port: bool,
}

impl Default for QueryFormat {
    fn default() -> QueryFormat {
        QueryFormat {
            dialect: Dialect::Rfc,
            numbers: CodePoints::default(),
            giaddr: Ipv4Addr::UNSPECIFIED,
            answer_to_source_port: false,
        }
    }
}

impl QueryFormat {
    /// Returns the framing of messages on a connection.
    pub fn framing(&self) -> Framing {
        match self.dialect {
            Dialect::Rfc => Framing::TwoOctet,
            Dialect::Draft => Framing::FourOctet,
        }
    }
}

impl From<QueryKey> for Query {
    fn from(key: QueryKey) -> Query {
        Query {
            key,
            start_time: None,
            end_time: None,
            vpn: QueryVpn::Global,
            reservations: false,
            more_options: Vec::new(),
        }
    }
}

/// The largest IP datagram for an answer over UDP, in octets (option 57). Ethernet carries it
/// without fragments.
pub const ANSWER_DATAGRAM_LEN_MAX: u16 = 1500;

/// The options that every query requests.
const REQUESTED: [OptionCode; 7] = [
    OptionCode::IP_ADDRESS_LEASE_TIME,
    OptionCode::RENEWAL_TIME,
    OptionCode::REBINDING_TIME,
    OptionCode::HOST_NAME,
    OptionCode::VENDOR_CLASS_IDENTIFIER,
    OptionCode::CLIENT_IDENTIFIER,
    OptionCode::RELAY_AGENT_INFORMATION,
];

/// The further options that RFC 6926 and RFC 7724 define.
// [B-09] These have the times and the other values that reconciling needs.
const REQUESTED_IN_BULK: [OptionCode; 4] = [
    OptionCode::BASE_TIME,
    OptionCode::START_TIME_OF_STATE,
    OptionCode::DHCP_STATE,
    OptionCode::DATA_SOURCE,
];

impl Query {
    /// Appends the message of the query, framed if it is sent on a connection.
    ///
    /// # Errors
    /// The dialect has no such query. Nothing is appended.
    pub fn write(
        &self,
        mode: QueryMode,
        format: &QueryFormat,
        xid: u32,
        buffer: &mut Vec<u8>,
    ) -> Result<(), Unaskable> {
        self.check(mode, format)?;
        match mode {
            QueryMode::Udp => self.write_message(mode, format, xid, buffer),
            QueryMode::Bulk | QueryMode::Active => {
                // [B-03] Only messages on connections are framed.
                let framed = format
                    .framing()
                    .frame(buffer, |out| self.write_message(mode, format, xid, out));
                framed.unwrap_or(Err(Unaskable::TooLong))
            }
        }
    }

    /// Checks that the dialect has such a query.
    ///
    /// # Errors
    /// It does not. The text names an alternative.
    pub fn check(&self, mode: QueryMode, format: &QueryFormat) -> Result<(), Unaskable> {
        use Dialect::{Draft, Rfc};
        use QueryMode::{Active, Bulk, Udp};
        let timed = self.start_time.is_some() || self.end_time.is_some();
        match (mode, format.dialect, &self.key) {
            (Active, Draft, _) => return Err(Unaskable::ActiveInDraft),
            // There is no key, and the only qualifier is the start time.
            (Active, Rfc, QueryKey::Everything) if self.end_time.is_some() => {
                return Err(Unaskable::EndOfActive);
            }
            (Active, Rfc, QueryKey::Everything) => {}
            (Active, Rfc, _) => return Err(Unaskable::KeyOfActive),
            // [B-07] There are five primary queries, and none of them is by address.
            (Bulk, Rfc, QueryKey::Address(_)) => return Err(Unaskable::AddressInBulk),
            (Udp, _, QueryKey::RelayId(_) | QueryKey::Everything) => {
                return Err(Unaskable::OverUdp);
            }
            (Udp, Draft, QueryKey::RemoteId(_)) => return Err(Unaskable::RemoteIdInDraft),
            (Bulk, Draft, QueryKey::Everything) => return Err(Unaskable::EverythingInDraft),
            _ => {}
        }
        let conjunction = matches!(&self.key, QueryKey::ClientIdentifier { hardware: Some(_), .. });
        if conjunction && (mode, format.dialect) != (Udp, Draft) {
            return Err(Unaskable::TwoKeys);
        }
        if timed && (mode == Udp || format.dialect == Draft) {
            return Err(Unaskable::Qualified);
        }
        match (mode, format.dialect, &self.vpn) {
            // An answer over UDP is about one VPN.
            (Udp, _, QueryVpn::All) => return Err(Unaskable::AllVpnsOverUdp),
            (Bulk, Draft, vpn) if *vpn != QueryVpn::Global => return Err(Unaskable::VpnInDraft),
            _ => {}
        }
        if self.reservations && (mode, format.dialect) != (Udp, Draft) {
            return Err(Unaskable::Reservations);
        }
        match &self.key {
            QueryKey::RemoteId(id) | QueryKey::RelayId(id) if id.len() > PART_LEN_MAX => {
                Err(Unaskable::TooLong)
            }
            _ => Ok(()),
        }
    }

    /// Writes the message of a query that `check` accepts.
    fn write_message(
        &self,
        mode: QueryMode,
        format: &QueryFormat,
        xid: u32,
        buffer: &mut Vec<u8>,
    ) -> Result<(), Unaskable> {
        let relay_agent_information = self.sub_options(mode, format);
        // The writer borrows its values, so the message needs a buffer of its own.
        let mut octets = Vec::new();
        let mut writer = MessageWriter::new(&mut octets, MESSAGE_LEN_MAX).without_overload();
        if mode != QueryMode::Udp {
            writer = writer.without_padding();
        }
        writer.header(&self.header(mode, format, xid));
        let mut written = Ok(());
        if !relay_agent_information.is_empty() {
            written = written.and(writer.relay_agent_information(&relay_agent_information));
        }
        let number = format.numbers.number(message_type(mode, format.dialect));
        written = written.and(writer.option_u8(OptionCode::DHCP_MESSAGE_TYPE, number));
        if let QueryKey::ClientIdentifier { identifier, .. } = &self.key {
            written = written.and(writer.option(OptionCode::CLIENT_IDENTIFIER, identifier));
        }
        // [B-10] These are absolute times by the server's clock. The caller gets them from a
        // base-time.
        if let Some(seconds) = self.start_time {
            written = written.and(writer.option_u32(OptionCode::QUERY_START_TIME, seconds));
        }
        if let Some(seconds) = self.end_time {
            written = written.and(writer.option_u32(OptionCode::QUERY_END_TIME, seconds));
        }
        if let Some(vss) = self.vpn.vss() {
            written = written.and(writer.option(OptionCode::VSS, &vss));
        }
        if mode == QueryMode::Udp {
            let code = OptionCode::MAXIMUM_DHCP_MESSAGE_SIZE;
            written = written.and(writer.option_u16(code, ANSWER_DATAGRAM_LEN_MAX));
        }
        let requested: Vec<u8> = self.requested(mode, format).iter().map(|code| code.0).collect();
        written = written.and(writer.option(OptionCode::PARAMETER_REQUEST_LIST, &requested));
        writer.finish();
        // All values are shorter than a message, so an error means that one was too long for its
        // option.
        written.map_err(|_| Unaskable::TooLong)?;
        buffer.extend_from_slice(&octets);
        Ok(())
    }

    fn header(&self, mode: QueryMode, format: &QueryFormat, xid: u32) -> Header {
        let mut header = Header { xid, ..Header::new(Op::BootRequest) };
        if mode == QueryMode::Udp {
            // [Q-01] [L-05] giaddr only names the address for the answer.
            header.giaddr = format.giaddr;
        }
        if self.reservations {
            // [L-07] The flag also requests answers that come from a reservation.
            header.flags |= format.numbers.flag_reservation;
        }
        // [Q-03] [L-08] [L-09] [L-10] [D-12] [D-13] Only the field of the key is set. All others
        // are zero.
        match &self.key {
            QueryKey::Address(address) => header.ciaddr = *address,
            QueryKey::Hardware(hardware)
            | QueryKey::ClientIdentifier { hardware: Some(hardware), .. } => {
                header.set_chaddr(hardware.htype, &hardware.octets);
            }
            QueryKey::ClientIdentifier { .. }
            | QueryKey::RemoteId(_)
            | QueryKey::RelayId(_)
            | QueryKey::Everything => {}
        }
        header
    }

    /// Returns the value of option 82, which is empty if the query does not need it.
    fn sub_options(&self, mode: QueryMode, format: &QueryFormat) -> Vec<u8> {
        let mut value = Vec::new();
        let mut writer = SubOptionWriter::new(&mut value);
        // [M-01] There is one sub-option. `check` has checked that the identifier fits.
        let written = match &self.key {
            QueryKey::RemoteId(id) => writer.put(SubOptionCode::REMOTE_ID, id),
            QueryKey::RelayId(id) => writer.put(SubOptionCode::RELAY_ID, id),
            _ if mode == QueryMode::Udp && format.answer_to_source_port => {
                writer.put(SubOptionCode::SOURCE_PORT, &[])
            }
            _ => Some(()),
        };
        debug_assert!(written.is_some());
        value
    }

    /// [Q-02] [L-06] Returns the Parameter Request List.
    fn requested(&self, mode: QueryMode, format: &QueryFormat) -> Vec<OptionCode> {
        let mut requested = REQUESTED.to_vec();
        match (mode, format.dialect) {
            (QueryMode::Udp, Dialect::Rfc) => {
                // [M-02] The answer lists all addresses with this remote-id.
                requested.push(OptionCode::ASSOCIATED_IP);
                requested.push(OptionCode::CLIENT_LAST_TRANSACTION_TIME);
            }
            (QueryMode::Udp, Dialect::Draft) => {
                requested.push(format.numbers.associated_ip);
                requested.push(format.numbers.client_last_transaction_time);
                requested.push(format.numbers.client_requested_host_name);
            }
            (_, Dialect::Draft) => requested.push(OptionCode::CLIENT_LAST_TRANSACTION_TIME),
            (_, Dialect::Rfc) => {
                requested.push(OptionCode::CLIENT_LAST_TRANSACTION_TIME);
                requested.extend(REQUESTED_IN_BULK);
            }
        }
        for code in &self.more_options {
            if !requested.contains(code) {
                requested.push(*code);
            }
        }
        requested
    }
}

fn message_type(mode: QueryMode, dialect: Dialect) -> MessageType {
    match (mode, dialect) {
        (QueryMode::Udp, Dialect::Draft) => MessageType::DraftLeaseQuery,
        (QueryMode::Udp, Dialect::Rfc) | (QueryMode::Bulk, Dialect::Draft) => {
            MessageType::LeaseQuery
        }
        (QueryMode::Bulk, Dialect::Rfc) => MessageType::BulkLeaseQuery,
        (QueryMode::Active, _) => MessageType::ActiveLeaseQuery,
    }
}

#[cfg(test)]
#[path = "query_tests.rs"]
mod tests;
