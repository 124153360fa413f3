//! Active leasequery (RFC 7724): sends every change of a binding to a requestor, as soon as it is
//! committed. After an interruption, the requestor gets every change that it missed.
//!
//! This member keeps no list of unsent changes. The ledger can be read in the order of its newest
//! changes, so the state of an answer is a position in that order: (log index, address). A binding
//! that changes again moves to the end of the order. So its newest state is sent, and never missed.
//!
//! An answer may begin with a catch-up. It reads up to the log index at which the query arrived,
//! and sends the bindings that changed since the requested time. Later changes are all sent. The
//! bindings themselves have the times of their last change, so there is no separate history. The
//! catch-up reaches back as far as is configured, so that all members answer alike. The rules are
//! those of group A in `docs/reference/rules.md`, sections 6.2 to 6.5.
//!
//! The clocks of members differ by up to the configured margin, and a commit takes some time. So a
//! binding may have a time shortly before a base-time that was sent earlier. The catch-up must
//! begin that margin earlier. A requestor receives some bindings twice, which it must expect.

use super::bulk::query::Now;
use super::bulk::rfc6926::{about, base_time, heading, status};
use super::cursor::Found;
use super::dhcp_state::{AddressState, state_while_free};
use super::message_writer::{AnswerContext, AnswerTemplate, Remark};
use crate::leasequery::scope::Scope;
use replication_ledger::{ActiveLeasequerySettings, LedgerView, Timestamp, VpnAddress};
use server_wire::{Message, MessageType, OptionCode, StatusCode};
use std::time::Duration;

/// The number of bindings that one step reads. During a catch-up, most of them are not sent.
const STEP_LEN: usize = 512;

/// The state of an active leasequery.
#[derive(Debug)]
pub(crate) struct ActiveQuery {
    template: AnswerTemplate,
    /// The position of the newest change that was read.
    after: (u64, VpnAddress),
    scope: Scope,
    catch_up: Option<CatchUp>,
    is_first: bool,
    /// The uptime at which the last message was written.
    pub(crate) last_sent_at: Duration,
}

#[derive(Clone, Copy, Debug)]
struct CatchUp {
    /// The log index at which the query arrived.
    until: u64,
    /// The catch-up sends bindings that changed at this time or later.
    from: Timestamp,
}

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
        return malformed("query-end-time in an active leasequery");
    }
    // It has no key (section 7.3).
    let header = &message.header;
    let has_key = !header.ciaddr.is_unspecified()
        || header.hlen != 0
        || message.option(OptionCode::CLIENT_IDENTIFIER).is_some();
    if has_key {
        return malformed("a key in an active leasequery");
    }
    let Some(scope) = Scope::from_message(message) else {
        return malformed("option 221 of a type that nobody has assigned");
    };
    Ok(ActiveRequest { start: message.u32_option(OptionCode::QUERY_START_TIME), scope })
}

impl ActiveQuery {
    /// Starts the answer. If the history does not reach back to query-start-time, writes
    /// DataMissing.
    pub(crate) fn begin<V: LedgerView>(
        template: AnswerTemplate,
        request: ActiveRequest,
        (view, now): (&V, Now),
        uptime: Duration,
        out: &mut Vec<u8>,
    ) -> ActiveQuery {
        let applied = view.globals().applied_index;
        let end = (applied, VpnAddress::LAST);
        let (after, catch_up, scope) = (end, None, request.scope);
        let is_first = true;
        let mut query =
            ActiveQuery { template, after, scope, catch_up, is_first, last_sent_at: uptime };
        let Some(seconds) = request.start else { return query };
        let settings = &view.globals().settings;
        let history = u64::from(settings.leasequery.active.history_seconds);
        // The configuration limits how far the catch-up reaches back.
        if u64::from(seconds) < now.time.seconds().saturating_sub(history) {
            // There is no catch-up. Only changes from now on are sent.
            query.remark(out, (view, now), uptime, StatusCode::DataMissing, "");
            return query;
        }
        let from = u64::from(seconds).saturating_sub(u64::from(settings.margin_seconds));
        query.after = (0, VpnAddress::FIRST);
        query.catch_up = Some(CatchUp { until: applied, from: Timestamp::from_seconds(from) });
        query
    }

    /// Returns the transaction identifier, which every reply has.
    pub(crate) fn xid(&self) -> u32 {
        self.template.xid()
    }

    /// Writes changes until there are none, some hundred were read, or `out` has `len_max` octets.
    /// Returns whether there may be more, and how many were written.
    // A change is sent when it is applied here, whichever member made it. The reply to the
    // client does not wait for that.
    pub(crate) fn turn<V: LedgerView>(
        &mut self,
        (view, now): (&V, Now),
        uptime: Duration,
        out: &mut Vec<u8>,
        len_max: usize,
    ) -> (bool, u64) {
        let context = AnswerContext::new(view, now.me, base_time(now.time));
        let (mut looked_at, mut sent) = (0, 0);
        for binding in view.bindings_changed_after(self.after) {
            if self.catch_up.is_some_and(|catch_up| binding.changed_index > catch_up.until) {
                self.finish_catch_up((view, now), uptime, out);
            }
            if looked_at == STEP_LEN || out.len() >= len_max {
                return (true, sent);
            }
            looked_at += 1;
            self.after = (binding.changed_index, binding.address);
            if !self.scope.holds(binding.address.vpn) {
                continue;
            }
            let free = state_while_free(view.globals().ownership.of(binding.address), now.me.id);
            // Only the present state is sent, and none of the states in between.
            let state = AddressState::from_binding(Some(binding), free, now.me.id, context.now);
            // These are all bindings that changed since then.
            let changed = |from| binding.cltt >= from || state.since.is_some_and(|it| it >= from);
            if self.catch_up.is_some_and(|catch_up| !changed(catch_up.from)) {
                continue;
            }
            // The message is the same as in the answer to a bulk query. Ended leases
            // are sent, too.
            let found = Found { address: binding.address, binding: Some(binding), free };
            about(out, &self.template, &context, &found, &state, self.is_first);
            self.note_sent(uptime);
            sent += 1;
        }
        self.finish_catch_up((view, now), uptime, out);
        (false, sent)
    }

    // Sent once, when all missed changes are sent.
    fn finish_catch_up<V: LedgerView>(
        &mut self,
        present: (&V, Now),
        uptime: Duration,
        out: &mut Vec<u8>,
    ) {
        if self.catch_up.take().is_some() {
            self.remark(out, present, uptime, StatusCode::CatchUpComplete, "");
        }
    }

    /// Writes a ConnectionActive status if it is due.
    // It is due only if nothing was sent for `idle`.
    pub(crate) fn keep_alive<V: LedgerView>(
        &mut self,
        present: (&V, Now),
        uptime: Duration,
        idle: Duration,
        out: &mut Vec<u8>,
    ) {
        if uptime >= self.last_sent_at + idle {
            self.remark(out, present, uptime, StatusCode::ConnectionActive, "");
        }
    }

    /// Writes the last message, with its reason.
    // An active leasequery ends in no other way. The requestor can continue later
    // from the base-time.
    pub(crate) fn terminate<V: LedgerView>(
        &mut self,
        present: (&V, Now),
        uptime: Duration,
        out: &mut Vec<u8>,
        reason: &str,
    ) {
        self.remark(out, present, uptime, StatusCode::QueryTerminated, reason);
    }

    fn remark<V: LedgerView>(
        &mut self,
        out: &mut Vec<u8>,
        (view, now): (&V, Now),
        uptime: Duration,
        code: StatusCode,
        message: &str,
    ) {
        let context = AnswerContext::new(view, now.me, base_time(now.time));
        write_status(out, &self.template, &context, self.is_first, (code, message));
        self.note_sent(uptime);
    }

    fn note_sent(&mut self, uptime: Duration) {
        self.is_first = false;
        self.last_sent_at = uptime;
    }
}

/// Writes a DHCPLEASEQUERYSTATUS.
pub(crate) fn write_status(
    out: &mut Vec<u8>,
    template: &AnswerTemplate,
    context: &AnswerContext<'_>,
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
    context: &AnswerContext<'_>,
    is_accepted: bool,
) {
    // Without a status, TLS may start. This status refuses it.
    let refusal = status(StatusCode::TlsConnectionRefused, "");
    let status = (!is_accepted).then_some((OptionCode::STATUS_CODE, &refusal[..]));
    let remark = Remark { status, ..Remark::default() };
    template.remark(out, context, heading(MessageType::Tls, false), remark);
}
