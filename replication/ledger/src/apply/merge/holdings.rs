//! Brings the journal into the lease history and the events.
//!
//! A record stands for all DHCPACKs of one holding during an isolation. Meanwhile the others may have
//! renewed the same lease, ended it, or begun another one. Whatever the merge does to the binding,
//! the time of these DHCPACKs must be in some holding (AV-J2).

use super::{Arrived, TRUE_CLTT_SINCE};
use crate::apply::Applying;
use crate::leases::held_since::Ending;
use crate::view::LedgerTable;
use crate::{
    Binding, BindingState, HeldSince, Holding, JournalKind, LeaseEnd, LeaseKey, Merge, Merged,
    RunningTime, Timestamp,
};

/// Two times that differ by less count as one. A merge may need so long on its way into the log.
pub(super) const TOLERANCE_MILLIS: i64 = 2_000;

/// The time for which the journal's client could use its address, by the leader's wall clock.
#[derive(Clone, Copy)]
pub(super) struct Span {
    pub(super) begin: Timestamp,
    /// The client's last transaction.
    pub(super) last: Timestamp,
    pub(super) end: Timestamp,
}

impl Span {
    /// Counts the times of a record back from `wall`, the time of its entry. The log's time is of no
    /// use here, because it stands still while there is no quorum.
    // [AV-J2] The time counts for which the member has run since, and for which it was off.
    pub(super) fn of(merge: &Merge, wall: Timestamp) -> Span {
        let record = &merge.record;
        let moment = |at: RunningTime, off_then: u64| {
            let off = merge.off_millis.saturating_sub(off_then);
            let millis = at.millis_since(merge.sent_at).saturating_sub_unsigned(off);
            if at == RunningTime::NEVER { Timestamp::NEVER } else { wall.plus_millis(millis) }
        };
        let begin = match record.first {
            Some(first) => moment(first.at, first.off_millis),
            None => moment(record.since, record.off_millis),
        };
        let last = moment(record.cltt, record.off_millis_at_cltt()).max(begin);
        let end = match record.kind {
            JournalKind::Promise => moment(record.until, record.off_millis).max(last),
            JournalKind::Release | JournalKind::Decline => last,
        };
        Span { begin, last, end }
    }
}

impl Arrived {
    fn is_of(&self, binding: &Binding) -> bool {
        let record = &self.record;
        binding.has_holder(&record.client, &record.hardware, &record.details)
    }
}

impl<T: LedgerTable> Applying<'_, T> {
    /// Returns the beginning of the committed holding, if it goes on with this record. Otherwise that
    /// holding ends here.
    pub(super) fn join_holding(
        &mut self,
        arrived: &Arrived,
        before: Option<&Binding>,
        is_newer: bool,
    ) -> Option<HeldSince> {
        let held = before.filter(|before| before.has_open_holding())?;
        let clock = &self.table.globals().wall_clock;
        let (giaddr, details) = (arrived.record.giaddr, &arrived.record.details);
        let is_renamed = self.table.globals().changes_accounted_name(held, giaddr, details);
        let end = match arrived.span {
            None if held.client == arrived.record.client => return Some(held.held_since),
            None => clock.wall_of(arrived.since),
            Some(span) if (arrived.is_of(held) && !is_renamed) || !is_newer => {
                self.keep_uncovered(arrived, span, held);
                return Some(held.held_since.with_ending(Ending::WithBinding));
            }
            Some(_) if held.state != BindingState::Active => {
                self.lease_ended(held.address);
                return None;
            }
            Some(span) => span.begin.max(clock.recorded_time_of(held.cltt)),
        };
        let former = Holding { end, ..Holding::of(held, held.until, clock) };
        self.record_end(former, LeaseEnd::Moved);
        None
    }

    /// Keeps the holding of a record that leaves the state of its address as it is.
    // [AV-J2] A release that comes too late for the binding has replaced all renewals before it.
    pub(super) fn overtaken(&mut self, arrived: &Arrived) -> Merged {
        let Some(span) = arrived.span else { return Merged::History };
        let known = self.table.binding(arrived.record.address);
        let clock = &self.table.globals().wall_clock;
        // Before version 8, a record looks newer by the time for which its member was off.
        let is_last = |held: &&Binding| {
            held.until <= self.now
                && held.cltt <= arrived.cltt
                && clock.recorded_time_of(held.cltt) <= span.last.plus_millis(TOLERANCE_MILLIS)
        };
        let held = known.filter(|known| known.has_open_holding() && arrived.is_of(known));
        // A holding that goes on does not cover the record: an earlier release may still end it.
        let Some(held) = held.filter(is_last).cloned() else {
            self.keep_holding(arrived, span.end);
            return Merged::History;
        };
        let end = span.end.max(clock.recorded_time_of(held.cltt));
        self.keep_uncovered(arrived, span, &held);
        let is_declined = arrived.record.kind == JournalKind::Decline;
        let why = if is_declined { LeaseEnd::Declined } else { LeaseEnd::Released };
        self.publish_end(&held, end, why);
        Merged::History
    }

    /// Publishes the end of a merged promise that is over, if its expiry would name a wrong time. That
    /// is so after the log's time has stood still. `kept` is the end that the holding had before.
    pub(super) fn publish_past_end(
        &mut self,
        address: LeaseKey,
        span: Span,
        kept: Option<Timestamp>,
    ) {
        let Some(binding) = self.table.binding(address) else { return };
        let globals = self.table.globals();
        let end = kept.map_or(span.end, |kept| globals.wall_clock.wall_of(kept).max(span.end));
        let error = globals.wall_clock.wall_of(binding.until).millis_since(end);
        if end <= globals.log_time.wall && error.saturating_abs() > TOLERANCE_MILLIS {
            self.publish_end(&binding.clone(), end, LeaseEnd::Expired);
        }
    }

    /// Returns the holding of the record alone.
    pub(super) fn unmerged(&self, arrived: &Arrived) -> Holding {
        let (record, clock) = (&arrived.record, &self.table.globals().wall_clock);
        Holding {
            address: record.address,
            begin: arrived.held_since().wall(clock),
            end: arrived.span.map_or(clock.wall_of(arrived.until), |span| span.end),
            client: record.client.clone(),
            hardware: record.hardware,
            giaddr: record.giaddr,
            relay_agent_information: record.details.relay_agent_information().into(),
            host_name: record.details.host_name().into(),
            assigned_name: record.details.name_state().assigned().clone(),
            member: record.member,
            ipv6: record.details.to_ipv6(),
        }
    }

    /// Keeps the part of the record's time that the committed holding lacks.
    fn keep_uncovered(&mut self, arrived: &Arrived, span: Span, held: &Binding) {
        let globals = self.table.globals();
        let begin = held.held_since.wall(&globals.wall_clock);
        if !arrived.is_of(held) {
            // The client may have returned to the committed line. Its last transaction there is the
            // only known bound for that move.
            let has_returned = globals.version >= TRUE_CLTT_SINCE && begin < span.last;
            let left =
                if has_returned { globals.wall_clock.recorded_time_of(held.cltt) } else { begin };
            self.keep_holding(arrived, left.clamp(span.last, span.end));
        } else if span.begin.plus_millis(TOLERANCE_MILLIS) < begin {
            self.keep_holding(arrived, begin.min(span.end));
        }
    }

    fn keep_holding(&mut self, arrived: &Arrived, end: Timestamp) {
        let holding = Holding { end, ..self.unmerged(arrived) };
        // A release without a promise before it has no DHCPACK.
        if holding.begin < end || arrived.record.kind == JournalKind::Promise {
            self.table.record_holding(holding);
        }
    }

    fn publish_end(&mut self, binding: &Binding, end: Timestamp, why: LeaseEnd) {
        let holding = Holding::of(binding, binding.until, &self.table.globals().wall_clock);
        let end = end.max(holding.begin);
        self.record_end(Holding { end, ..holding }, why);
        self.set_ending(binding.address, Ending::Published);
    }
}
