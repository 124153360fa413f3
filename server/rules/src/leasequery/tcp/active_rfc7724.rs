//! The messages of active leasequery in DHCPv4 (RFC 7724), and who may ask for it. `active.rs`
//! finds the changes.

use super::bulk::rfc6926::{heading, status};
use super::message_writer::{AnswerContext, AnswerTemplate, Remark};
use crate::leasequery::query::hardware_key;
use crate::leasequery::scope::Scope;
use replication_ledger::{ActiveLeasequerySettings, LedgerView};
use server_wire::{Message, MessageType, OptionCode, StatusCode};

/// The reason why a DHCPACTIVELEASEQUERY is refused: the status code and the text of the reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ActiveQueryError {
    pub(crate) code: StatusCode,
    pub(crate) message: &'static str,
}

impl ActiveQueryError {
    /// An option is malformed.
    pub(crate) const MALFORMED: ActiveQueryError =
        ActiveQueryError { code: StatusCode::MalformedQuery, message: "an option is malformed" };
}

/// The security of a connection when an active leasequery arrives.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Security {
    /// True if the connection uses TLS.
    pub(crate) is_secured: bool,
    /// True if the requestor has shown a valid certificate of its own.
    pub(crate) is_certified: bool,
}

/// Checks whether active leasequery is permitted on this connection.
///
/// # Errors
/// It is not enabled, or the connection is not secure enough.
pub(crate) fn permit(
    settings: &ActiveLeasequerySettings,
    security: Security,
) -> Result<(), ActiveQueryError> {
    let refused = |message| Err(ActiveQueryError { code: StatusCode::NotAllowed, message });
    // It must be enabled.
    if !settings.enabled {
        return refused("active leasequery is not enabled");
    }
    match security {
        // On a secure connection, both sides have shown a certificate.
        Security { is_secured: true, is_certified: false } => refused("certificate not acceptable"),
        // Connections without TLS must be enabled separately. Then both kinds are
        // possible.
        Security { is_secured: false, .. } if !settings.insecure => refused("TLS is required"),
        _ => Ok(()),
    }
}

/// The contents of a DHCPACTIVELEASEQUERY.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ActiveRequest {
    /// query-start-time, seconds since 1970.
    pub(crate) start: Option<u32>,
    /// The VPNs. RFC 7724 does not mention them, so the rules are those of RFC 6926 section 7.2.
    pub(crate) scope: Scope,
}

/// Parses a DHCPACTIVELEASEQUERY.
///
/// # Errors
/// It has an end time, a key, or an unassigned type of VPN.
pub(crate) fn read(message: &Message<'_>) -> Result<ActiveRequest, ActiveQueryError> {
    let malformed = |message| Err(ActiveQueryError { code: StatusCode::MalformedQuery, message });
    // An active leasequery has no end time.
    if message.option(OptionCode::QUERY_END_TIME).is_some() {
        return malformed("query-end-time is not allowed in an active leasequery");
    }
    // It has no key (section 7.3).
    let header = &message.header;
    let has_key = !header.ciaddr.is_unspecified()
        || hardware_key(message).is_some()
        || message.option(OptionCode::CLIENT_IDENTIFIER).is_some();
    if has_key {
        return malformed("an active leasequery cannot select a client or relay agent");
    }
    let Some(scope) = Scope::from_message(message) else {
        return malformed("option 221 has an unassigned VSS type");
    };
    Ok(ActiveRequest { start: message.u32_option(OptionCode::QUERY_START_TIME), scope })
}

/// Writes a DHCPLEASEQUERYSTATUS.
pub(crate) fn write_status(
    out: &mut Vec<u8>,
    template: &AnswerTemplate,
    context: &AnswerContext<'_, impl LedgerView>,
    is_first: bool,
    (code, message): (StatusCode, &str),
) {
    let value = status(code, message);
    let must = matches!(code, StatusCode::DataMissing | StatusCode::QueryTerminated);
    let remark = Remark {
        status: Some((OptionCode::STATUS_CODE, &value)),
        base_time: must || template.includes(OptionCode::BASE_TIME),
        ..Remark::default()
    };
    template.remark(out, context, heading(MessageType::LeaseQueryStatus, is_first), remark);
}

/// Writes the answer to a DHCPTLS.
// The options of the request do not matter.
pub(crate) fn write_tls(
    out: &mut Vec<u8>,
    template: &AnswerTemplate,
    context: &AnswerContext<'_, impl LedgerView>,
    is_accepted: bool,
) {
    // Without a status, TLS may start. This status refuses it.
    let refusal = status(StatusCode::TlsConnectionRefused, "");
    let status = (!is_accepted).then_some((OptionCode::STATUS_CODE, &refusal[..]));
    let remark = Remark { status, ..Remark::default() };
    template.remark(out, context, heading(MessageType::Tls, false), remark);
}
