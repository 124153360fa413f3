//! Parses the messages of a leasequery connection.

use super::active_rfc7724::{self, ActiveQueryError, ActiveRequest};
use super::bulk::request::{BulkRequest, Failure};
use super::bulk::{dtv, rfc6926};
use super::message_reader::framing;
use super::message_writer::AnswerTemplate;
use crate::leasequery::binding_options::PermittedOptions;
use replication_ledger::LeasequeryDialect;
use server_wire::{Message, MessageType, Op, OptionCode};

/// One message of a requestor.
#[derive(Debug)]
pub(crate) enum ParsedRequest {
    /// A bulk query.
    Bulk { template: AnswerTemplate, request: Result<BulkRequest, Failure> },
    /// An active leasequery.
    Active { template: AnswerTemplate, request: Result<ActiveRequest, ActiveQueryError> },
    /// A DHCPTLS.
    Tls { template: AnswerTemplate },
    /// A message that is not permitted on such a connection.
    Forbidden,
}

/// Parses a message.
pub(crate) fn parse_request(
    octets: &[u8],
    dialect: LeasequeryDialect,
    permitted: PermittedOptions,
) -> ParsedRequest {
    match Message::decode(octets) {
        Ok(message) if message.header.op == Op::BootRequest => {
            parse_decoded(&message, dialect, permitted)
        }
        Ok(_) => ParsedRequest::Forbidden,
        Err(_) => parse_malformed(octets, dialect),
    }
}

// [B-62] Option 90 is ignored, because TLS protects the connection.
fn parse_decoded(
    message: &Message<'_>,
    dialect: LeasequeryDialect,
    permitted: PermittedOptions,
) -> ParsedRequest {
    let template = AnswerTemplate::from_query(message, framing(dialect), permitted);
    match kind_of(message.message_type(), dialect) {
        Some(MessageType::LeaseQuery) => {
            ParsedRequest::Bulk { template, request: dtv::read(message) }
        }
        Some(MessageType::BulkLeaseQuery) => {
            ParsedRequest::Bulk { template, request: rfc6926::read(message) }
        }
        Some(MessageType::ActiveLeaseQuery) => {
            ParsedRequest::Active { template, request: active_rfc7724::read(message) }
        }
        Some(_) => ParsedRequest::Tls { template },
        None => ParsedRequest::Forbidden,
    }
}

/// Returns the message type if this dialect has it over TCP.
// [D-08] [D-09] [B-04] [B-05] Each dialect has its own queries. All other types end the
// connection.
fn kind_of(message_type: Option<MessageType>, dialect: LeasequeryDialect) -> Option<MessageType> {
    message_type.filter(|message_type| match dialect {
        LeasequeryDialect::Draft => *message_type == MessageType::LeaseQuery,
        LeasequeryDialect::Rfc => matches!(
            message_type,
            MessageType::BulkLeaseQuery | MessageType::ActiveLeaseQuery | MessageType::Tls
        ),
    })
}

/// Parses a message with a malformed option. If it is a query, its requestor gets a status, and the
/// connection stays open.
fn parse_malformed(octets: &[u8], dialect: LeasequeryDialect) -> ParsedRequest {
    let found = octets.get(4..8).and_then(|xid| xid.try_into().ok()).zip(type_in(octets));
    let Some((xid, number)) = found else { return ParsedRequest::Forbidden };
    let template = AnswerTemplate::from_xid(u32::from_be_bytes(xid), framing(dialect));
    match kind_of(MessageType::from_u8(number), dialect) {
        Some(MessageType::LeaseQuery | MessageType::BulkLeaseQuery) => {
            ParsedRequest::Bulk { template, request: Err(Failure::Malformed) }
        }
        Some(MessageType::ActiveLeaseQuery) => {
            ParsedRequest::Active { template, request: Err(ActiveQueryError::MALFORMED) }
        }
        // The options of a DHCPTLS do not matter, even if they are malformed.
        Some(_) => ParsedRequest::Tls { template },
        None => ParsedRequest::Forbidden,
    }
}

/// Returns option 53 of a request that has a cookie. The other options are not decoded.
fn type_in(octets: &[u8]) -> Option<u8> {
    let is_request = octets.first() == Some(&(Op::BootRequest as u8));
    let mut rest = octets.get(236..)?.strip_prefix(&[99, 130, 83, 99]).filter(|_| is_request)?;
    loop {
        match rest {
            [0, tail @ ..] => rest = tail,
            [code, 1, number, ..] if *code == OptionCode::DHCP_MESSAGE_TYPE.0 => {
                return Some(*number);
            }
            [code, len, tail @ ..] if *code != OptionCode::END.0 => {
                rest = tail.get(usize::from(*len)..)?;
            }
            _ => return None,
        }
    }
}
