//! Merges journal records by the table in section 4 of docs/develop/promises.md.

mod holdings;
mod prefixes;
mod transfers;

use self::holdings::{Span, TOLERANCE_MILLIS};
use self::transfers::EarlierIdentity;
use super::dual_stack::Machine;
use super::record::after_former;
use super::{Applied, Applying, hold, transfer};
use crate::cluster::partner_down::promised_in_this_epoch;
use crate::leases::binding::BindingEvent;
use crate::view::{LedgerTable, LedgerView};
use crate::{
    Binding, BindingState, CommittedBinding, Conflict, Event, Globals, HeldSince, Holding,
    JournalKind, JournalRecord, Layout, LeaseEnd, Merge, Merged, Outcome, Ownership, PastTime,
    Refusal, Reserved, RunningTime, Timestamp, Version, waits_for_unseen_in,
};
use std::ops::RangeInclusive;

/// The version from which a transaction's time includes the time for which its member was off.
const TRUE_CLTT_SINCE: Version = Version(8);

/// The version from which a merged release or decline updates the time of a lease that has ended.
const OVERTAKEN_END_CLTT_SINCE: Version = Version(9);

/// The plausible delays of a merge. A shorter one is noise, and a longer one is a wrong clock.
const TRANSIT_MILLIS: RangeInclusive<i64> = 1_000..=60_000;

/// A journal record with its times converted to the log's time.
struct Arrived {
    record: JournalRecord,
    until: Timestamp,
    cltt: PastTime,
    /// The latest time that the conversion may have given to an earlier record of the same journal.
    cltt_bound: Option<PastTime>,
    /// The beginning of the promise, for comparisons with deadlines.
    since: Timestamp,
    /// The same as a past time.
    state_since: PastTime,
    is_over: bool,
    /// The times by the wall clock. `None` before [`HeldSince::SINCE`].
    span: Option<Span>,
}

/// The relation between a journal record and the committed state of its address.
enum Meeting {
    /// The record's client has the address, had it last, or declined it.
    Own,
    /// No other client was promised the address, and the member was permitted to promise it.
    Free,
    /// Another client or another server has the address, but the promise of the record is over.
    Over,
    /// Another client or another server has the address, and the promise of the record still runs.
    Foreign,
}

impl Arrived {
    fn at(globals: &Globals, mut merge: Merge) -> Arrived {
        let now = globals.log_time.at;
        if globals.version < PastTime::EXACT_SINCE {
            merge.record.later_off_millis = 0;
        }
        let transit_millis = transit_millis(&merge, globals.log_time.wall);
        let span =
            (globals.version >= HeldSince::SINCE).then(|| Span::of(&merge, globals.log_time.wall));
        let Merge { record, sent_at, is_over, .. } = merge;
        let moment = |time: RunningTime| match time {
            RunningTime::NEVER => Timestamp::NEVER,
            time => now.plus_millis(time.millis_since(sent_at)),
        };
        let (until, since) = (moment(record.until), moment(record.since));
        // [AV-T2] The end of a promise may be late. A late transaction would replace newer ones.
        let (clock, log_time) = (&globals.wall_clock, globals.log_time);
        let [cltt, state_since] = match span {
            Some(span) if globals.version >= PastTime::EXACT_SINCE => {
                let first = record.first.map_or(record.since, |first| first.at);
                let began = span.begin.plus_millis(record.since.millis_since(first));
                [span.last, began.min(span.last)]
                    .map(|wall| clock.past_time_of(wall.plus_millis(-transit_millis), log_time))
            }
            Some(span) if globals.version >= TRUE_CLTT_SINCE => {
                [clock.moment_of(span.last, log_time), since].map(PastTime::at)
            }
            _ => [moment(record.cltt), since].map(PastTime::at),
        };
        let cltt_bound = span
            .filter(|_| globals.version >= PastTime::EXACT_SINCE)
            .map(|span| clock.past_time_of(span.last.plus_millis(TOLERANCE_MILLIS), log_time));
        Arrived { record, until, cltt, cltt_bound, since, state_since, is_over, span }
    }

    /// The beginning of a holding that begins with this record.
    fn held_since(&self) -> HeldSince {
        self.span.map_or(HeldSince::at(self.since), |span| HeldSince::at_wall(span.begin))
    }

    /// True if the record is newer than the committed binding. A binding that the member had
    /// already applied is older than the record, whatever the clocks show.
    fn is_newer(&self, binding: &Binding) -> bool {
        binding.changed_index <= self.record.base_index
            || self.cltt > binding.cltt
            || self.follows_own(binding)
    }

    /// True if the binding has the member's own previous promise. The records of a journal arrive in
    /// order, but their times are rounded within an outage, and shifted by each batch's delay.
    // [AV-T2]
    fn follows_own(&self, binding: &Binding) -> bool {
        binding.state == BindingState::Active
            && binding.promised_by == self.record.member
            && self.cltt_bound.is_some_and(|bound| binding.cltt <= bound)
    }
}

/// Returns the time that a merge took to reach the leader, whose wall clock then showed `arrived`.
// [AV-T2] Without it, a transaction would look newer by that time.
fn transit_millis(merge: &Merge, arrived: Timestamp) -> i64 {
    let measured = merge.sent_wall.map(|sent| arrived.millis_since(sent));
    measured.filter(|millis| TRANSIT_MILLIS.contains(millis)).unwrap_or(0)
}

impl<T: LedgerTable> Applying<'_, T> {
    // [AV-I5] Each record is merged once and in order. A number that was merged before changes
    // nothing, and a record that leaves a gap is refused.
    pub(super) fn merge(&mut self, mut merge: Merge) -> Applied {
        let id = merge.record.member;
        let member = self.table.globals().members.get(&id).ok_or(Refusal::NoSuchMember)?;
        if merge.record.sequence <= member.merged_sequence {
            return Ok(Outcome::Merged(Merged::Known));
        }
        if merge.follows > member.merged_sequence {
            return Err(Refusal::MergeGap);
        }
        merge.record.address = self.key_here(&merge.record)?;
        let member = self.table.globals_mut().members.entry(id);
        member.and_modify(|member| member.merged_sequence = merge.record.sequence);
        let arrived = Arrived::at(self.table.globals(), merge);
        let merged = match arrived.record.kind {
            JournalKind::Promise => self.merge_promise(arrived),
            JournalKind::Release | JournalKind::Decline => self.merge_end(arrived),
        };
        Ok(Outcome::Merged(merged))
    }

    fn merge_promise(&mut self, arrived: Arrived) -> Merged {
        match self.meeting(&arrived) {
            Meeting::Own => self.merge_into_own(arrived),
            Meeting::Free => {
                // After a lossy recovery, the survivor's old state may still name another client
                // here. The lease of that client ends.
                let address = arrived.record.address;
                if self.has_open_holding(address) {
                    self.lease_ended(address);
                }
                self.clear_around(address);
                self.put_merged(arrived, None, BindingEvent::Allocate);
                Merged::Active
            }
            Meeting::Over => {
                let event = Event::LeaseEnded(self.unmerged(&arrived), LeaseEnd::Expired);
                self.table.record_event(event);
                Merged::History
            }
            Meeting::Foreign => {
                self.keep_conflict(&arrived, false);
                Merged::Conflict
            }
        }
    }

    fn meeting(&self, arrived: &Arrived) -> Meeting {
        let record = &arrived.record;
        let globals = self.table.globals();
        let over = arrived.until <= self.now || arrived.is_over;
        let binding = self.table.binding(record.address).filter(|b| b.state != BindingState::Free);
        if let Some(binding) = binding {
            let reservation = Reserved::of(&*self.table, record.address);
            let theirs = record.claim().continues(binding)
                || reservation.is_some_and(|r| r.passes(binding, record.claim(), globals))
                || transfer::joins(&*self.table, record, binding);
            return match (theirs, over) {
                (true, _) => Meeting::Own,
                (false, true) => Meeting::Over,
                (false, false) if overtakes(globals, binding) => Meeting::Free,
                (false, false) if follows_on(&*self.table, binding, arrived) => Meeting::Free,
                (false, false) => Meeting::Foreign,
            };
        }
        if let Some(meeting) = self.meeting_around(arrived) {
            return meeting;
        }
        let vpn = record.address.vpn;
        match globals.ownership.of(record.address) {
            Some(Ownership::Owned(owner)) if owner == record.member => Meeting::Free,
            // The address is disowned and not granted yet. Only its last owner can have promised
            // it, or any server to the client of a reservation that ended.
            Some(Ownership::Disowned { last, .. }) if last.is_none_or(|m| m == record.member) => {
                Meeting::Free
            }
            Some(Ownership::Reserved) if is_reserved_for(&*self.table, record) => Meeting::Free,
            // After a lossy recovery or a resumption: no client was promised the address since.
            _ if waits_for_unseen_in(globals, vpn) || globals.resumed_in(vpn).is_some() => {
                Meeting::Free
            }
            _ if over => Meeting::Over,
            _ => Meeting::Foreign,
        }
    }

    /// Merges a promise to the client of the committed binding. The later end counts, and details
    /// come from the newer transaction.
    fn merge_into_own(&mut self, arrived: Arrived) -> Merged {
        self.merge_identities(&arrived);
        let Some(before) = self.table.binding(arrived.record.address).cloned() else {
            return Merged::History;
        };
        let event = match before.state {
            // A record that is newer than the decline means that the client got the address again.
            BindingState::Declined if arrived.is_newer(&before) => BindingEvent::Revive,
            BindingState::Declined => {
                let (index, until) = (self.index, arrived.until);
                self.table.amend(arrived.record.address, |binding| {
                    binding.until = binding.until.max(until);
                    binding.changed_index = index;
                });
                return self.overtaken(&arrived);
            }
            _ => BindingEvent::Renew,
        };
        self.put_merged(arrived, Some(before), event);
        Merged::Active
    }

    fn put_merged(&mut self, mut arrived: Arrived, before: Option<Binding>, event: BindingEvent) {
        let ignores_hold = self.table.globals().version >= hold::SEPARATE_SINCE;
        let end_of = |it: &Binding| if ignores_hold { it.promised_until() } else { it.until };
        let kept = before.as_ref().map_or(Timestamp(0), end_of);
        // The promise began when the isolated member made it, not with the merge.
        let running = before.as_ref().filter(|before| before.state == BindingState::Active);
        let since = running.map_or(arrived.state_since, |before| before.state_since);
        let newer = before.as_ref().is_none_or(|before| {
            let identity = EarlierIdentity::of(&*self.table, &arrived, before);
            arrived.is_newer(before) && matches!(identity, None | Some(EarlierIdentity::IsBack))
        });
        let continued = self.join_holding(&arrived, before.as_ref(), newer);
        let held_since = continued.unwrap_or(arrived.held_since());
        let (span, kept_of_holding) = (arrived.span, continued.map(|_| kept));
        if newer {
            let names = std::mem::take(&mut arrived.record.names);
            let JournalRecord { address, client, hardware, details, .. } = &arrived.record;
            self.request_names(*address, Machine::new(client, hardware, details), names);
        }
        let until = arrived.until.max(kept);
        let renewed = before.as_ref().filter(|_| newer && continued.is_some());
        let outdated_names =
            renewed.and_then(|before| before.details.names_outdated_by(&arrived.record.details));
        let mut binding = match before {
            Some(before) if newer => updated(before, arrived),
            Some(before) => before,
            None => self.binding_of(arrived),
        };
        binding.advance(event, self.now);
        binding.state_since = since.min(PastTime::at(self.now));
        binding.held_since = held_since.not_after(self.now).with_transfer(binding.is_transferred());
        binding.until = until;
        binding.changed_index = self.index;
        let address = binding.address;
        self.table.put(binding);
        if continued.is_none() {
            self.began(address);
        } else if let Some(known) = outdated_names {
            self.report_names(address, known);
        }
        if let Some(span) = span {
            self.publish_past_end(address, span, kept_of_holding);
        }
    }

    /// Makes a binding of the record, still in state `Free`.
    fn binding_of(&self, arrived: Arrived) -> Binding {
        let held_since = arrived.held_since();
        let Arrived { record, until, cltt, state_since, .. } = arrived;
        Binding {
            address: record.address,
            state: BindingState::Free,
            client: record.client,
            hardware: record.hardware,
            state_since,
            held_since,
            until,
            cltt: after_former(&*self.table, record.address, cltt),
            end_index: 0,
            changed_index: self.index,
            promised_by: record.member,
            giaddr: record.giaddr,
            details: record.details,
            classes: record.classes,
        }
    }

    /// Merges a release or a decline. It ends only the promise for which it was made: the binding
    /// must not have changed since the member applied it.
    // [AV-I3] A merged release of an older promise must not end a newer one.
    fn merge_end(&mut self, arrived: Arrived) -> Merged {
        let record = &arrived.record;
        let known = self.table.binding(record.address);
        if known.map_or(0, |binding| binding.changed_index) != record.base_index {
            return self.overtaken_end(&arrived);
        }
        // [AV-Q13] A client cannot give up what an earlier identity may still use.
        if transfer::earlier_identity_until(self.table, record.address).is_some() {
            return self.overtaken_end(&arrived);
        }
        let before = match known {
            Some(binding)
                if binding.state == BindingState::Active && record.claim().continues(binding) =>
            {
                Some(binding.clone())
            }
            Some(binding) if binding.state != BindingState::Free => {
                return self.overtaken_end(&arrived);
            }
            _ if matches!(self.meeting(&arrived), Meeting::Free) => None,
            _ => return self.overtaken_end(&arrived),
        };
        let (event, why) = match record.kind {
            JournalKind::Decline => (BindingEvent::Decline, LeaseEnd::Declined),
            _ => (BindingEvent::Release, LeaseEnd::Released),
        };
        let (address, until, span) = (record.address, arrived.until, arrived.span);
        let continued = match span {
            Some(_) => self.join_holding(&arrived, before.as_ref(), true),
            None => before.as_ref().map(|before| before.held_since),
        };
        let held_since = continued.unwrap_or(arrived.held_since());
        let held = before.as_ref().filter(|_| continued.is_some());
        let outdated_names =
            held.and_then(|before| before.details.names_outdated_by(&arrived.record.details));
        let mut binding = match before {
            Some(before) => updated(before, arrived),
            // The client got and gave up the address during one isolation. The binding is stored as
            // ended, and becomes free in two steps like every other.
            None => {
                self.clear_around(address);
                let mut binding = self.binding_of(arrived);
                binding.advance(BindingEvent::Allocate, self.now);
                binding
            }
        };
        binding.advance(event, self.now);
        binding.held_since = held_since;
        binding.until = until;
        binding.end_index = self.index;
        binding.changed_index = self.index;
        binding.details.clear_deferred_names();
        if let Some(known) = outdated_names {
            self.report_final_names(&binding, known);
        }
        let mut holding =
            Holding::of(&binding, binding.cltt.log_time(), &self.table.globals().wall_clock);
        if let Some(span) = span {
            holding.end = span.end.max(holding.begin);
            if continued.is_none() {
                self.table.record_event(Event::LeaseBegan(holding.clone()));
            }
        }
        self.table.record_event(Event::LeaseEnded(holding, why));
        self.table.put(binding);
        self.end_names(address);
        self.close_conflict(address);
        Merged::Ended
    }

    /// Merges a release or decline that ends nothing. If the client's lease has already ended, the
    /// record still counts as its last transaction.
    // [AV-I6] The member may have reported a renewal that is newer than the committed end, and that
    // this record has replaced in its journal. That report must not stay the newest.
    fn overtaken_end(&mut self, arrived: &Arrived) -> Merged {
        let merged = self.overtaken(arrived);
        let Arrived { record, cltt, .. } = arrived;
        let is_outdated = |known: &Binding| {
            !matches!(known.state, BindingState::Active | BindingState::Free)
                && record.claim().continues(known)
                && known.cltt < *cltt
        };
        if self.table.globals().version >= OVERTAKEN_END_CLTT_SINCE
            && self.table.binding(record.address).is_some_and(is_outdated)
        {
            let index = self.index;
            self.table.amend(record.address, |binding| {
                binding.cltt = *cltt;
                binding.changed_index = index;
            });
        }
        merged
    }

    fn keep_conflict(&mut self, arrived: &Arrived, is_of_transfer: bool) {
        let record = &arrived.record;
        let committed = self.rival(record.address).map(CommittedBinding::from_binding);
        let conflict = Conflict {
            at: self.now,
            index: self.index,
            address: record.address,
            member: record.member,
            session: record.session,
            sequence: record.sequence,
            client: record.client.clone(),
            hardware: record.hardware,
            until: arrived.until,
            cltt: arrived.cltt,
            committed,
            ipv6: record.details.to_ipv6(),
            is_of_transfer,
        };
        self.show_conflict(conflict, Some(self.unmerged(arrived)));
    }
}

/// Returns the committed binding with the details of a newer journal record. Options that the
/// record lacks stay as they were.
fn updated(before: Binding, arrived: Arrived) -> Binding {
    // Within an outage, the next time is a whole second later.
    let is_same_second = arrived.follows_own(&before) && before.cltt.millis_before() > 0;
    let earliest = if is_same_second { before.cltt } else { before.cltt.next() };
    let Arrived { record, cltt, .. } = arrived;
    let relayed = !record.giaddr.is_unspecified();
    Binding {
        client: record.client,
        hardware: record.hardware,
        // The CLTT always grows, so that the newest leasequery reply names the newest client even
        // if clocks differ [AV-I6].
        cltt: cltt.max(earliest),
        promised_by: record.member,
        giaddr: if relayed { record.giaddr } else { before.giaddr },
        details: record.details.or(Some(&before.details)),
        classes: record.classes,
        ..before
    }
}

/// True if, after a lossy recovery, a promise that the survivor never saw replaces this binding.
/// Promises and declines of the new epoch are not replaced.
fn overtakes(globals: &Globals, binding: &Binding) -> bool {
    let stands = matches!(binding.state, BindingState::Active | BindingState::Declined);
    let vpn = binding.address.vpn;
    let is_outdated =
        globals.resumed_in(vpn).is_some_and(|it| binding.cltt.log_time() <= it.outdated_until);
    is_outdated
        || waits_for_unseen_in(globals, vpn)
            && !(stands && promised_in_this_epoch(globals, binding))
}

/// True if the member promised a reserved address after the end of a lease that it never saw. Any
/// server may promise such an address, so an older record of another one may be merged first.
fn follows_on(view: &impl LedgerView, binding: &Binding, arrived: &Arrived) -> bool {
    const SINCE: Version = Version(7);
    let (globals, record) = (view.globals(), &arrived.record);
    let was_permitted = match globals.ownership.of(record.address) {
        Some(Ownership::Disowned { last: None, .. }) => record.reservation.is_some(),
        Some(Ownership::Reserved) => is_reserved_for(view, record),
        _ => false,
    };
    globals.version >= SINCE
        && was_permitted
        && binding.changed_index > record.base_index
        && binding.until <= arrived.since
}

fn is_reserved_for(view: &impl LedgerView, record: &JournalRecord) -> bool {
    matches!(Layout::of(view).admit(record.claim()), Ok(Some(_)))
}

#[cfg(test)]
mod tests;
