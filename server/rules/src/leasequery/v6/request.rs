//! Parses a LEASEQUERY or ACTIVELEASEQUERY.

use super::replies::Replies;
use crate::DropReason;
use crate::leasequery::QueryResult;
use crate::leasequery::scope::Scope;
use crate::leasequery::times::TimeWindow;
use replication_ledger::{Globals, LeasequeryKind};
use server_wire::v6::leasequery::{QueryFault, QueryKey, QueryOption};
use server_wire::v6::{Message, MessageType, OptionCode, StatusCode};
use std::net::Ipv6Addr;

/// A well-formed query.
#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(super) key: QueryKey,
    /// An address of the link to search, or zero for all links.
    pub(super) link: Ipv6Addr,
    pub(super) scope: Scope,
    pub(crate) window: TimeWindow,
}

/// The status that answers a query in place of data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Refusal {
    pub(crate) code: StatusCode,
    pub(crate) text: &'static str,
}

impl Refusal {
    pub(super) const NOT_CONFIGURED: Refusal = Refusal {
        code: StatusCode::NOT_CONFIGURED,
        text: "no subnet or prefix pool contains this address",
    };

    // [AV-I6] An empty reply would mean that there is no binding (RFC 5007 section 4.3.3).
    pub(super) const INCOMPLETE: Refusal =
        Refusal { code: StatusCode::UNSPEC_FAIL, text: "this server may lack the lease" };

    pub(super) fn malformed(text: &'static str) -> Refusal {
        Refusal { code: StatusCode::MALFORMED_QUERY, text }
    }

    pub(crate) fn not_allowed(text: &'static str) -> Refusal {
        Refusal { code: StatusCode::NOT_ALLOWED, text }
    }

    /// Returns the result for metrics.
    pub(crate) fn result(self) -> QueryResult {
        match self.code {
            StatusCode::UNKNOWN_QUERY_TYPE => QueryResult::UnknownQueryType,
            StatusCode::MALFORMED_QUERY => QueryResult::Malformed,
            StatusCode::NOT_CONFIGURED => QueryResult::Unknown,
            StatusCode::UNSPEC_FAIL => QueryResult::Failed,
            _ => QueryResult::NotAllowed,
        }
    }
}

// [Y-02]
impl From<QueryFault> for Refusal {
    fn from(fault: QueryFault) -> Refusal {
        match fault {
            QueryFault::UnknownType => Refusal {
                code: StatusCode::UNKNOWN_QUERY_TYPE,
                text: "only query types 1 to 5 are supported",
            },
            QueryFault::Malformed => {
                Refusal::malformed("the query option is truncated or lacks the value to search for")
            }
        }
    }
}

/// Returns the writer of the answer, and the query or its fault.
///
/// # Errors
/// The message gets no answer [Y-01].
pub(crate) fn read(
    message: &Message<'_>,
    globals: &Globals,
) -> Result<(Replies, Result<Request, Refusal>), DropReason> {
    let requestor = message.client_id.ok_or(DropReason::MissingOption)?;
    let own = globals.server_duid();
    let mut known = std::iter::once(&own).chain(&globals.settings.ipv6.former_server_duids);
    let server = known
        .find(|duid| message.server_id.is_none_or(|named| named == &duid[..]))
        .ok_or(DropReason::OtherServer)?;
    let query = match message.options.get(OptionCode::LQ_QUERY) {
        Some(value) => QueryOption::decode(value),
        // [Y-25] It asks for all changes.
        None if message.message_type == MessageType::ACTIVE_LEASEQUERY => Ok(QueryOption {
            key: QueryKey::Link,
            link: Ipv6Addr::UNSPECIFIED,
            requested: Vec::new(),
        }),
        None => return Err(DropReason::QueryKeys),
    };
    let requested =
        query.iter().flat_map(|query| query.requested.iter().copied()).chain(message.requested());
    let replies = Replies::new(message.transaction_id, requestor.into(), server.clone(), requested);
    Ok((replies, query.map_err(Refusal::from).and_then(|query| Request::new(query, message))))
}

impl Request {
    fn new(query: QueryOption, message: &Message<'_>) -> Result<Request, Refusal> {
        let options = message.options;
        let time = |code| match options.time(code) {
            None if options.has(code) => {
                Err(Refusal::malformed("a time option must be four octets long"))
            }
            time => Ok(time),
        };
        let window = TimeWindow {
            start: time(OptionCode::LQ_START_TIME)?,
            end: time(OptionCode::LQ_END_TIME)?,
        };
        // [Y-27]
        if window.end.is_some() && message.message_type == MessageType::ACTIVE_LEASEQUERY {
            return Err(Refusal::malformed("an active leasequery cannot have an end time"));
        }
        let scope = Scope::from_vss(options.get(OptionCode::VSS))
            .ok_or(Refusal::malformed("the VSS option is malformed or has an unassigned type"))?;
        Ok(Request { key: query.key, link: query.link, scope, window })
    }

    /// Returns the permission that the query needs.
    pub(crate) fn kind(&self) -> LeasequeryKind {
        match self.key {
            QueryKey::Address(_) => LeasequeryKind::Ip,
            QueryKey::Duid(_) => LeasequeryKind::ClientId,
            QueryKey::RelayId(_) => LeasequeryKind::RelayId,
            QueryKey::RemoteId { .. } => LeasequeryKind::RemoteId,
            QueryKey::Link => LeasequeryKind::All,
        }
    }
}
