//! Active leasequery (RFC 7724, 7653): sends every change of a binding to a requestor when it is
//! committed. After an interruption, the requestor gets every change that it missed.
//!
//! This member keeps no list of unsent changes. The ledger can be read in the order of its newest
//! changes, so the state of an answer is a position in that order: (log index, address). A binding
//! that changes again moves to the end of the order. So its newest state is sent, and never missed.
//!
//! An answer may begin with a catch-up. It reads up to the log index at which the query arrived,
//! and sends the bindings that changed since the requested time. Later changes are all sent. The
//! bindings themselves have the times of their last change, so there is no separate history; the
//! member only remembers which changes reached it late. The catch-up reaches back as far as is configured, so that all members answer alike. The rules are
//! those of group A in `docs/develop/rules.md`, sections 6.2 to 6.5.
//!
//! The clocks of members differ by up to the configured margin, and a commit takes some time. So a
//! binding may have a time shortly before a base-time that was sent earlier. The catch-up must
//! begin that margin earlier. A requestor receives some bindings twice, which it must expect.

use super::active_rfc7724::write_status;
use super::bulk::query::Now;
use super::bulk::rfc6926::{about, base_time};
use super::cursor::Found;
use super::dhcp_state::{AddressState, state_while_free};
use super::message_writer::{AnswerContext, AnswerTemplate};
use crate::leasequery::binding_options::is_leased;
use crate::leasequery::scope::Scope;
use crate::leasequery::times::Changes;
use crate::leasequery::v6::stream::Stream;
use replication_ledger::{Binding, LeaseKey, LedgerView, Timestamp};
use replication_member::{Gaps, LateChanges};
use server_wire::{StatusCode, v6};
use std::time::Duration;

/// The number of bindings that one step reads. During a catch-up, most of them are not sent.
const STEP_LEN: usize = 512;

/// The state of an active leasequery.
#[derive(Debug)]
pub(crate) struct ActiveQuery {
    follower: Follower,
    /// The position of the newest change that was read.
    after: (u64, LeaseKey),
    catch_up: Option<CatchUp>,
    /// The uptime at which the last message was written.
    pub(crate) last_sent_at: Duration,
}

/// The requestor of an active leasequery: the changes that it wants, and their messages.
#[derive(Debug)]
pub(crate) enum Follower {
    V4 { template: AnswerTemplate, scope: Scope, is_first: bool },
    V6(Stream),
}

impl Follower {
    fn gaps(&self, (view, now): (&impl LedgerView, Now)) -> Gaps {
        now.knowledge.gaps(view.globals(), matches!(self, Follower::V6(_)))
    }
}

#[derive(Debug)]
struct CatchUp {
    /// The log index at which the query arrived.
    until: u64,
    /// The bindings that the catch-up sends.
    changes: Changes,
}

impl ActiveQuery {
    /// Starts the answer. If a catch-up from query-start-time may be incomplete, writes DataMissing.
    pub(crate) fn begin<V: LedgerView>(
        follower: Follower,
        start: Option<(u32, &LateChanges)>,
        (view, now): (&V, Now),
        uptime: Duration,
        out: &mut Vec<u8>,
    ) -> ActiveQuery {
        let applied = view.globals().applied_index;
        let after = (applied, LeaseKey::LAST);
        let mut query = ActiveQuery { follower, after, catch_up: None, last_sent_at: uptime };
        if let Some((seconds, late)) = start {
            let settings = &view.globals().settings;
            let history = u64::from(settings.leasequery.active.history_seconds);
            // The configuration limits how far the catch-up reaches back.
            let is_too_old = u64::from(seconds) < now.time().wall.seconds().saturating_sub(history);
            // [AV-I6] Journal records have no place in the order of changes before their merge.
            let may_lack_changes =
                now.knowledge.has_journal || query.follower.gaps((view, now)).may_lack_leases();
            if is_too_old || may_lack_changes {
                // [A-27] [Y-28] There is no catch-up. Only changes from now on are sent.
                query.remark(out, (view, now), uptime, StatusCode::DataMissing, "");
                return query;
            }
            let from = u64::from(seconds).saturating_sub(u64::from(settings.margin_seconds));
            query.after = (0, LeaseKey::FIRST);
            let times = Timestamp::from_seconds(from)..=Timestamp::NEVER;
            let changes = Changes::between(times, late, view, now.time());
            query.catch_up = Some(CatchUp { until: applied, changes });
        }
        // [Y-26] The requestor learns at once that its query was accepted.
        if let Follower::V6(stream) = &mut query.follower {
            stream.remark(out, now.time().wall, None);
        }
        query
    }

    /// Returns the transaction identifier, which every reply has.
    pub(crate) fn xid(&self) -> u32 {
        match &self.follower {
            Follower::V4 { template, .. } => template.xid(),
            Follower::V6(stream) => stream.replies.xid(),
        }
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
        let context = AnswerContext::new(view, now.me, base_time(now.time()));
        // The ends that a member receives while it catches up are committed, so they are sent.
        let gaps = self.follower.gaps((view, now)).permanent();
        let (mut looked_at, mut sent) = (0, 0);
        for binding in view.bindings_changed_after(self.after) {
            let (index, address) = view.change_position(binding);
            if self.catch_up.as_ref().is_some_and(|catch_up| index > catch_up.until) {
                self.finish_catch_up((view, now), uptime, out);
            }
            if looked_at == STEP_LEN || out.len() >= len_max {
                return (true, sent);
            }
            looked_at += 1;
            self.after = (index, address);
            let written = self.report(out, (view, now), &context, gaps, binding);
            if written > 0 {
                self.last_sent_at = uptime;
            }
            sent += written;
        }
        self.finish_catch_up((view, now), uptime, out);
        (false, sent)
    }

    /// Writes a change if the requestor wants it, and returns the number of messages.
    fn report<V: LedgerView>(
        &mut self,
        out: &mut Vec<u8>,
        (view, now): (&V, Now),
        context: &AnswerContext<'_, impl LedgerView>,
        gaps: Gaps,
        binding: &Binding,
    ) -> u64 {
        // These are all bindings that changed since then.
        let is_news = |binding: &Binding| {
            let catch_up = self.catch_up.as_ref();
            catch_up.is_none_or(|catch_up| catch_up.changes.include(binding, view, context.now))
        };
        let is_leased = is_leased(binding, view, context.now);
        // [AV-I6] The expiry of a lease whose renewal may be lost is not reported.
        let is_known = is_leased || gaps.may_deny(Some(binding));
        match &mut self.follower {
            _ if !is_known || !is_news(binding) => 0,
            Follower::V4 { scope, .. }
                if !binding.is_ipv4() || !scope.holds(binding.address.vpn) =>
            {
                0
            }
            Follower::V4 { template, is_first, .. } => {
                let free =
                    state_while_free(view.globals().ownership.of(binding.address), now.me.id);
                // Only the present state is sent, and none of the states in between.
                let state = AddressState::from_binding(Some(binding), free, now.me.id, is_leased);
                // The message is the same as in the answer to a bulk query. Ended
                // leases are sent, too.
                let found = Found { address: binding.address, binding: Some(binding), free };
                about(out, template, context, &found, &state, std::mem::take(is_first));
                1
            }
            // One entry changes all leases of a client, which are sent together.
            Follower::V6(stream) => stream.report(out, (view, now.time()), binding, |other| {
                other.changed_index == binding.changed_index && is_news(other)
            }),
        }
    }

    // [A-26] [Y-28] Sent once, when all missed changes are sent.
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
    // [A-22] [Y-29] It is due only if nothing was sent for `idle`.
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
        self.last_sent_at = uptime;
        match &mut self.follower {
            Follower::V4 { template, is_first, .. } => {
                let context = AnswerContext::new(view, now.me, base_time(now.time()));
                write_status(out, template, &context, std::mem::take(is_first), (code, message));
            }
            Follower::V6(stream) => match code {
                StatusCode::ConnectionActive => stream.remark(out, now.time().wall, None),
                StatusCode::DataMissing => {
                    stream.remark(out, now.time().wall, Some(v6::StatusCode::DATA_MISSING))
                }
                StatusCode::CatchUpComplete => {
                    stream.remark(out, now.time().wall, Some(v6::StatusCode::CATCH_UP_COMPLETE))
                }
                _ => stream.replies.fail(
                    out,
                    now.time().wall,
                    v6::StatusCode::QUERY_TERMINATED,
                    message,
                ),
            },
        }
    }
}
