//! Bulk leasequery of RFC 6926.
//!
//! A query without any key is a query for everything. So a message that is malformed in another
//! dialect is the largest query in this one. Its dialect must be known before it is parsed here.

use super::request::{BulkRequest, Failure, Keys, Target};
use crate::leasequery::binding_options::is_leased;
use crate::leasequery::scope::Scope;
use crate::leasequery::tcp::cursor::Found;
use crate::leasequery::tcp::dhcp_state::AddressState;
use crate::leasequery::tcp::message_writer::{AnswerContext, AnswerTemplate, Heading, Remark};
use crate::leasequery::times::TimeWindow;
use replication_ledger::{LeasequeryKind, LedgerView, Present};
use server_wire::{DhcpState, Message, MessageType, OptionCode, Status, StatusCode};

/// Parses a DHCPBULKLEASEQUERY.
///
/// # Errors
/// The query is malformed, or has several keys.
pub(crate) fn read(message: &Message<'_>) -> Result<BulkRequest, Failure> {
    let header = &message.header;
    // [B-12] RFC 6926 has no query by address.
    let addresses = [header.ciaddr, header.yiaddr, header.siaddr];
    if addresses.iter().any(|address| !address.is_unspecified()) {
        return Err(Failure::Malformed);
    }
    let mut keys = Keys::from_message(message);
    if keys.broken_hardware {
        return Err(Failure::Malformed);
    }
    // [B-13] There is at most one primary query.
    if keys.found.len() > 1 {
        return Err(Failure::SeveralKeys);
    }
    // Without a key, it is the query for all configured addresses.
    let (kind, target) = keys.found.pop().unwrap_or((LeasequeryKind::All, Target::Everything));
    let window = TimeWindow {
        start: message.u32_option(OptionCode::QUERY_START_TIME),
        end: message.u32_option(OptionCode::QUERY_END_TIME),
    };
    let scope = Scope::from_message(message).ok_or(Failure::Malformed)?;
    Ok(BulkRequest { kind, target, scope, window })
}

/// Returns the time from which the times of a message count. It has whole seconds, like option 152.
/// So a time is the same in every message, whenever that is written.
pub(crate) fn base_time(now: Present) -> Present {
    now.whole_second()
}

/// Writes a message about one address if the query matches it. Returns whether it does.
pub(crate) fn write_binding(
    out: &mut Vec<u8>,
    template: &AnswerTemplate,
    context: &AnswerContext<'_, impl LedgerView>,
    request: &BulkRequest,
    found: &Found<'_>,
    is_first: bool,
) -> bool {
    let is_leased =
        found.binding.is_some_and(|binding| is_leased(binding, context.view, context.now));
    let state = AddressState::from_binding(found.binding, found.free, context.me.id, is_leased);
    // [B-16] A query by key finds only present leases.
    if request.target != Target::Everything && !is_leased {
        return false;
    }
    about(out, template, context, found, &state, is_first);
    true
}

/// Writes a message about one address.
pub(crate) fn about(
    out: &mut Vec<u8>,
    template: &AnswerTemplate,
    context: &AnswerContext<'_, impl LedgerView>,
    found: &Found<'_>,
    state: &AddressState,
    is_first: bool,
) {
    // [B-30] The state decides the type. The address is in ciaddr. [B-23] There is no third type.
    let message_type = match state.dhcp_state {
        DhcpState::Active => MessageType::LeaseActive,
        _ => MessageType::LeaseUnassigned,
    };
    let heading = heading(message_type, is_first);
    template.about(out, context, heading, (found.address, found.binding), Some(state));
}

/// Writes the message that ends an answer, with the reason if the answer is incomplete.
// [B-26] It always comes. [B-27] If there are no results, it comes alone, and means success.
pub(crate) fn done(
    out: &mut Vec<u8>,
    template: &AnswerTemplate,
    context: &AnswerContext<'_, impl LedgerView>,
    is_first: bool,
    failure: Option<(Failure, &str)>,
) {
    let heading = heading(MessageType::LeaseQueryDone, is_first);
    // [B-28] There is a status only after a failure.
    let status = failure.map(|(failure, message)| status(code_of(failure), message));
    let status = status.as_deref().map(|value| (OptionCode::STATUS_CODE, value));
    template.remark(out, context, heading, Remark { status, ..Remark::default() });
}

// [B-29] Only the first message has the server identifier, whatever its type is.
pub(crate) fn heading(message_type: MessageType, is_first: bool) -> Heading {
    // The discriminants of the assigned types are their numbers minus one.
    Heading { number: message_type as u8 + 1, server_identifier: is_first }
}

/// Returns the value of a status-code option.
// [B-42] The text has no NUL at its end.
pub(crate) fn status(code: StatusCode, message: &str) -> Vec<u8> {
    let mut value = Vec::new();
    Status { code: code as u8, message }.encode(&mut value);
    value
}

// [B-15] Every failure has a code. RFC 6926 has none for an unknown query, and NotAllowed is the
// nearest.
pub(crate) fn code_of(failure: Failure) -> StatusCode {
    match failure {
        Failure::Unspecified => StatusCode::UnspecFail,
        Failure::Malformed => StatusCode::MalformedQuery,
        Failure::UnknownQueryType | Failure::SeveralKeys | Failure::NotAllowed => {
            StatusCode::NotAllowed
        }
        Failure::Incomplete | Failure::Terminated => StatusCode::QueryTerminated,
    }
}
