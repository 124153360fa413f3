//! The DHCPv6 messages of servers. A message describes a client, and becomes one record for each of
//! its leases. Times are converted to the requestor's clock.

use crate::querier::GLOBAL_VPN;
use crate::{
    QueryFormat6, QueryKey6, QueryStatus, ServerClock, ServerIndex, StatusReport, UnixSeconds,
};
use server_wire::v6::leasequery::{addresses_of, xid_of};
use server_wire::v6::{
    DecodeError, Message, MessageType, OptionCode, Options, RelayLayer, RelayLayers, StatusCode,
    Writer,
};
use std::net::Ipv6Addr;
use std::sync::Arc;
use thiserror::Error;

/// The answer of one server about one address or delegated prefix. All times are by the
/// requestor's clock.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record6 {
    /// The address, or the first one of the prefix.
    pub address: Ipv6Addr,
    /// The length of the prefix. An address has 128.
    pub len: u8,
    /// The server that sent it.
    pub server: ServerIndex,
    /// True if the times are exact to the second: they are relative to a base time that agrees
    /// with the requestor's clock.
    pub exact: bool,
    /// The time at which the server sent it.
    pub sent_at: UnixSeconds,
    /// The client's last transaction on this link.
    pub last_transaction: UnixSeconds,
    /// The end of the preferred lifetime, unless it is over.
    pub preferred_until: Option<UnixSeconds>,
    /// The end of the valid lifetime. `None` if the lease has ended.
    pub expires: Option<UnixSeconds>,
    /// The client's options, which all its records share.
    options: Arc<[u8]>,
}

impl Record6 {
    /// True if the client has the lease.
    pub fn is_active(&self) -> bool {
        self.expires.is_some()
    }

    /// False for a delegated prefix.
    pub fn is_address(&self) -> bool {
        u32::from(self.len) == Ipv6Addr::BITS
    }

    /// Returns all options about the client.
    pub fn options(&self) -> Options<'_> {
        Options::decode(&self.options).unwrap_or_default()
    }

    /// Returns the client's DUID.
    pub fn duid(&self) -> &[u8] {
        self.options().get(OptionCode::CLIENT_ID).unwrap_or_default()
    }

    /// Returns the value of the VSS option. `None` in the global VPN.
    pub fn vss(&self) -> Option<&[u8]> {
        self.options().get(OptionCode::VSS).filter(|vss| *vss != GLOBAL_VPN)
    }

    /// Returns the layers around the client's last message. A direct client has none.
    pub fn relays(&self) -> RelayLayers<'_> {
        self.options().relay_data().unwrap_or_default()
    }

    /// Returns an option of the innermost relay agent that sent it.
    pub fn relay_option(&self, code: OptionCode) -> Option<&[u8]> {
        self.relays().option(code)
    }

    /// Returns the client's hardware type and address, if a relay agent sent them (RFC 6939).
    pub fn hardware(&self) -> Option<(u16, &[u8])> {
        self.relays().outwards().find_map(RelayLayer::client_link_layer_address)
    }

    /// False if the record names another client or relay agent than the query. Servers need not
    /// return relay data, so a record without it is accepted.
    pub(super) fn is_about(&self, key: &QueryKey6) -> bool {
        let some_relay = |has_key: &dyn Fn(&RelayLayer<'_>) -> bool| {
            let relays = self.relays();
            relays.is_empty() || relays.outwards().any(has_key)
        };
        match key {
            // [Y-03] The answer also has the client's other leases.
            QueryKey6::Address(address) => self
                .options()
                .leases()
                .any(|lease| addresses_of(lease.address, lease.length).contains(address)),
            QueryKey6::Duid(duid) => self.duid() == duid,
            QueryKey6::RelayId(id) => {
                some_relay(&|relay| relay.options.get(OptionCode::RELAY_ID) == Some(id))
            }
            QueryKey6::RemoteId { id, .. } => {
                some_relay(&|relay| relay.remote_id().is_some_and(|(_, found)| found == id))
            }
            QueryKey6::Link => true,
        }
    }
}

/// One decoded DHCPv6 message of a server.
#[derive(Clone, Debug)]
pub struct Reply6 {
    pub(super) xid: u32,
    pub(super) message_type: MessageType,
    /// True also if the client data was unusable, so that there are no records.
    pub(super) has_client_data: bool,
    pub(super) records: Vec<Record6>,
    /// The links of a client that is on several.
    pub(super) links: Vec<Ipv6Addr>,
    /// The server's clock, in seconds since 1970.
    pub(super) base_time: Option<u32>,
    pub(super) status: StatusReport,
}

/// The reason why a DHCPv6 message does not count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum ReplyFault {
    /// It cannot be decoded.
    #[error("is malformed: {0}")]
    Malformed(DecodeError),
    /// Its type does not answer the query.
    #[error("has an unexpected message type ({})", .0.0)]
    Unexpected(MessageType),
    /// It has no Server Identifier, or not the requestor's DUID.
    #[error("is missing the server's DUID or the requestor's DUID")]
    Identifiers,
}

/// Decodes one message that arrived at `received`.
pub(super) fn read(
    octets: &[u8],
    format: &QueryFormat6,
    clock: &mut ServerClock,
    received: UnixSeconds,
    server: ServerIndex,
) -> Result<Reply6, ReplyFault> {
    let Message { message_type, transaction_id, client_id, server_id, options } =
        Message::decode(octets).map_err(ReplyFault::Malformed)?;
    match message_type {
        MessageType::LEASEQUERY_DATA | MessageType::LEASEQUERY_DONE => {}
        // [Y-09]
        MessageType::LEASEQUERY_REPLY if server_id.is_some() && client_id == Some(&format.duid) => {
        }
        MessageType::LEASEQUERY_REPLY => return Err(ReplyFault::Identifiers),
        other => return Err(ReplyFault::Unexpected(other)),
    }
    let base_time = options.time(OptionCode::LQ_BASE_TIME);
    let sent_at = base_time.map_or(received, |seconds| clock.own(seconds, received));
    let end = |seconds| match seconds {
        0 => None,
        u32::MAX => Some(UnixSeconds::NEVER),
        _ => Some(sent_at.plus(seconds.into())),
    };
    let mut records = Vec::new();
    let client = options
        .get(OptionCode::CLIENT_DATA)
        .map(Options::decode)
        .transpose()
        .map_err(ReplyFault::Malformed)?;
    // [Y-10] Without its time, client data cannot be compared with that of other servers.
    if let Some(client) = client.filter(|client| client.has(OptionCode::CLIENT_ID))
        && let Some(seconds_ago) = client.u32(OptionCode::CLT_TIME)
    {
        let kept = client_options(client, options);
        records.extend(client.leases().map(|lease| Record6 {
            address: *addresses_of(lease.address, lease.length).start(),
            len: lease.length,
            server,
            exact: base_time.is_some() && clock.is_exact(),
            sent_at,
            last_transaction: last_transaction(seconds_ago, sent_at),
            preferred_until: end(lease.preferred_seconds.min(lease.valid_seconds)),
            expires: end(lease.valid_seconds),
            options: Arc::clone(&kept),
        }));
    }
    Ok(Reply6 {
        xid: xid_of(transaction_id),
        message_type,
        has_client_data: client.is_some(),
        records,
        links: options.client_links().collect(),
        base_time,
        status: status(options),
    })
}

/// Converts option 46. ISC dhcpd sends seconds since 1970 in it, which no lease has as its age.
fn last_transaction(seconds: u32, sent_at: UnixSeconds) -> UnixSeconds {
    // Its clock may be ahead. Values far beyond ours are no time of day, and count as very old.
    match seconds.abs_diff(sent_at.unix()) < sent_at.unix() / 2 {
        true => UnixSeconds::from_unix(seconds.into()).min(sent_at),
        false => sent_at.plus(-i64::from(seconds)),
    }
}

/// Returns the options of the client data. The documents leave open whether the VPN and the relay
/// data stand there or in the message around it.
fn client_options(client: Options<'_>, message: Options<'_>) -> Arc<[u8]> {
    let mut octets = client.raw().to_vec();
    for code in [OptionCode::VSS, OptionCode::LQ_RELAY_DATA] {
        if let Some(value) = message.get(code).filter(|_| !client.has(code)) {
            // A part of a message is never too long.
            let _ = Writer::append(&mut octets, |writer| writer.option(code, value));
        }
    }
    octets.into()
}

/// Returns the status in the answer to a STARTTLS.
pub(super) fn read_tls(octets: &[u8]) -> Result<StatusReport, ReplyFault> {
    let message = Message::decode(octets).map_err(ReplyFault::Malformed)?;
    match message.message_type {
        MessageType::REPLY => Ok(status(message.options)),
        other => Err(ReplyFault::Unexpected(other)),
    }
}

fn status(options: Options<'_>) -> StatusReport {
    let found = options.status();
    let status = match found.code {
        StatusCode::SUCCESS => QueryStatus::Success,
        StatusCode::UNSPEC_FAIL => QueryStatus::UnspecFail,
        StatusCode::UNKNOWN_QUERY_TYPE => QueryStatus::UnknownQueryType,
        StatusCode::MALFORMED_QUERY => QueryStatus::MalformedQuery,
        StatusCode::NOT_CONFIGURED => QueryStatus::NotConfigured,
        StatusCode::NOT_ALLOWED => QueryStatus::NotAllowed,
        StatusCode::QUERY_TERMINATED => QueryStatus::QueryTerminated,
        StatusCode::DATA_MISSING => QueryStatus::DataMissing,
        StatusCode::CATCH_UP_COMPLETE => QueryStatus::CatchUpComplete,
        StatusCode::NOT_SUPPORTED => QueryStatus::NotSupported,
        StatusCode::TLS_CONNECTION_REFUSED => QueryStatus::TlsConnectionRefused,
        StatusCode(number) => QueryStatus::Unassigned(number),
    };
    StatusReport::new(status, &String::from_utf8_lossy(found.text))
}
