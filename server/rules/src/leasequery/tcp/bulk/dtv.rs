//! Bulk leasequery of draft-dtv-dhc-dhcpv4-bulk-leasequery-00.
//!
//! The first binding is a DHCPLEASEACTIVE, each further one a DHCPLEASEDATA, and a DHCPLEASEDONE
//! ends the answer. An answer without bindings is one message: DHCPLEASEUNASSIGNED,
//! DHCPLEASEUNKNOWN or DHCPLEASEQUERYFAIL.

use super::request::{BulkRequest, Failure, Keys, RelayKeyCount, Target};
use crate::leasequery::binding_options::is_leased;
use crate::leasequery::scope::Scope;
use crate::leasequery::tcp::cursor::Found;
use crate::leasequery::tcp::message_writer::{AnswerContext, AnswerTemplate, Heading, Remark};
use crate::leasequery::times::TimeWindow;
use replication_ledger::{DraftNumbers, LeasequeryKind, LedgerView, VpnAddress};
use server_wire::{DraftStatus, DraftStatusCode, Message, MessageType, OptionCode};

/// The message for a query without results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EmptyAnswer {
    /// DHCPLEASEUNASSIGNED.
    Unassigned,
    /// DHCPLEASEUNKNOWN.
    Unknown,
}

/// Parses a DHCPLEASEQUERY that arrived over TCP.
///
/// # Errors
/// The query is malformed or of an unknown kind.
// [D-10] [D-11] There are five kinds of query. giaddr does not matter, because the answer goes back
// on the connection.
pub(crate) fn read(message: &Message<'_>) -> Result<BulkRequest, Failure> {
    let mut keys = Keys::from_message(message);
    let ciaddr = message.header.ciaddr;
    if !ciaddr.is_unspecified() {
        keys.found.push((LeasequeryKind::Ip, Target::Address(VpnAddress::global(ciaddr))));
    }
    // [D-22] The query has two keys, an incomplete key, or an option 82 with more than its key.
    if keys.broken_hardware || keys.found.len() > 1 || keys.relay == RelayKeyCount::Other {
        return Err(Failure::Malformed);
    }
    match keys.found.pop() {
        // The draft has only the global VPN.
        Some((kind, target)) => {
            Ok(BulkRequest { kind, target, scope: Scope::GLOBAL, window: TimeWindow::default() })
        }
        // One sub-option that is no key may be a kind of query from another document.
        None if keys.relay == RelayKeyCount::One => Err(Failure::UnknownQueryType),
        None => Err(Failure::Malformed),
    }
}

/// Writes a message about one address if it is leased. Returns whether it is.
// [D-18] Only active leases are sent.
pub(crate) fn write_binding(
    out: &mut Vec<u8>,
    template: &AnswerTemplate,
    context: &AnswerContext<'_, impl LedgerView>,
    numbers: &DraftNumbers,
    found: &Found<'_>,
    is_first: bool,
) -> bool {
    let Some(binding) =
        found.binding.filter(|binding| is_leased(binding, context.view, context.now))
    else {
        return false;
    };
    // [D-24] The first message is an ACTIVE and names the server. [D-25] [D-26] The others are
    // DATA, and [D-28] do not name it.
    let number = if is_first { number(MessageType::LeaseActive) } else { numbers.lease_data };
    let heading = Heading { number, server_identifier: is_first };
    // [D-29] Otherwise the messages are alike. [D-33] Each has one address, and no list.
    template.about(out, context, heading, (found.address, Some(binding)), None);
    true
}

/// Ends an answer that had bindings.
// [D-30] It comes once, even after a single binding. [D-32] It has no options.
pub(crate) fn done(
    out: &mut Vec<u8>,
    template: &AnswerTemplate,
    context: &AnswerContext<'_, impl LedgerView>,
    numbers: &DraftNumbers,
) {
    let heading = Heading { number: numbers.lease_done, server_identifier: false };
    template.remark(out, context, heading, Remark::default());
}

/// Writes the answer to a query without results.
// [D-23] [D-31] This message is the whole answer. It has no options, and returns the key as in RFC
// 4388 section 6.4.
pub(crate) fn write_empty_answer(
    out: &mut Vec<u8>,
    template: &AnswerTemplate,
    context: &AnswerContext<'_, impl LedgerView>,
    empty_answer: EmptyAnswer,
) {
    let message_type = match empty_answer {
        EmptyAnswer::Unassigned => MessageType::LeaseUnassigned,
        EmptyAnswer::Unknown => MessageType::LeaseUnknown,
    };
    let heading = Heading { number: number(message_type), server_identifier: false };
    template.remark(out, context, heading, Remark { echoes_keys: true, ..Remark::default() });
}

/// Writes a DHCPLEASEQUERYFAIL.
// [D-34] It replaces the rest of the answer.
pub(crate) fn fail(
    out: &mut Vec<u8>,
    template: &AnswerTemplate,
    context: &AnswerContext<'_, impl LedgerView>,
    numbers: &DraftNumbers,
    (failure, message): (Failure, &str),
) {
    let code = match failure {
        Failure::Unspecified => DraftStatusCode::UnspecFail,
        Failure::UnknownQueryType => DraftStatusCode::UnknownQueryType,
        Failure::Malformed | Failure::SeveralKeys => DraftStatusCode::MalformedQuery,
        Failure::NotAllowed => DraftStatusCode::NotAllowed,
        // [D-39] The status has the reason.
        Failure::Incomplete | Failure::Terminated => DraftStatusCode::QueryTerminated,
    };
    let mut value = Vec::new();
    DraftStatus { code: code as u16, message }.encode(&mut value);
    let heading = Heading { number: numbers.lease_query_fail, server_identifier: false };
    let status = (OptionCode(numbers.status_code), &value[..]);
    template.remark(out, context, heading, Remark { status: Some(status), ..Remark::default() });
}

// Returns the number of a type. The discriminants of the assigned types are their numbers minus
// one.
fn number(message_type: MessageType) -> u8 {
    message_type as u8 + 1
}
