//! The gate to the journal: each promise of an isolated member passes it.
//!
//! Packet threads promise addresses while the log changes, the phase ends, and the disk is slow. No
//! promise may rest on outdated restrictions, be answered after the end of its phase, or be missing
//! from the merge. So the gate checks, numbers and records a promise in one step. It holds the
//! [`Journal`] and, while it is open, an [`Isolated`].
//!
//! The gate has no lock and no disk. Its caller must do the following:
//!
//! - Before each promise, bring the gate up to date with the log ([`JournalGate::update`]).
//! - With each promise, name the number of the standing under which the gate was opened (AV-G1).
//! - Write the records to the disk in the order of their numbers.
//! - When a record is durable, fetch its outcome with [`JournalGate::answer`].

use crate::ack_permit::GatedOutcome;
use crate::authority::{BootTime, PromiseLimit};
use crate::isolated::{Isolated, JournalView};
use crate::journal::{Journal, PromiseTime};
use crate::member_view::MemberView;
use crate::narrowing::Narrowing;
use crate::unapplied_leases::UnappliedLeases;
use replication_ledger::{
    Command, JournalRecord, KeyRange, LedgerView, MemberId, Outcome, Refusal, Session, Timestamp,
    merged_sequence,
};
use std::collections::BTreeSet;

/// The journal of a member, with the restrictions for new records while the gate is open.
#[derive(Clone, Debug)]
pub struct JournalGate {
    me: MemberId,
    journal: Journal,
    unapplied: UnappliedLeases,
    open: Option<Open>,
}

#[derive(Clone, Debug)]
struct Open {
    number: u64,
    isolated: Isolated,
    /// The applied index and the log's count of changes, as of the last update.
    known: (u64, u64),
}

/// Restrictions of an isolated member that do not follow from its applied state.
pub struct Unconfirmed {
    /// Restrictions by the end of the log, and by own commands of unknown outcome.
    pub narrowing: Narrowing,
    /// The log's count of changes, read before the end of the log was read.
    pub log_changes: u64,
}

/// A record that must be written, and the outcome that counts as soon as it is durable.
#[derive(Debug, PartialEq, Eq)]
pub struct Recorded {
    /// The record.
    pub record: JournalRecord,
    /// The number of the record that it replaces on the disk.
    pub replaces: Option<u64>,
    /// The outcome of the command.
    pub outcome: HeldOutcome,
}

/// The outcome of a command whose record is not durable yet. Only [`JournalGate::answer`] opens it.
#[derive(Debug, PartialEq, Eq)]
pub struct HeldOutcome {
    outcome: Outcome,
    /// The number of the standing under which it was decided.
    number: u64,
    /// The number of its record.
    sequence: u64,
    /// The reply must be sent before this moment.
    answer_before: Option<BootTime>,
}

impl JournalGate {
    /// Creates a closed gate, with the journal that the disk holds.
    pub fn new(me: MemberId, journal: Journal) -> JournalGate {
        JournalGate { me, journal, unapplied: UnappliedLeases::default(), open: None }
    }

    /// Adds the leases at the end of the log to the view for leasequeries.
    pub fn with_unapplied(self, unapplied: UnappliedLeases) -> JournalGate {
        JournalGate { unapplied, ..self }
    }

    /// Opens the gate to promises under this number of the standing. `barred` are the addresses
    /// that were marked before a crash.
    pub fn open(
        &mut self,
        number: u64,
        session: Session,
        applied: &impl LedgerView,
        unconfirmed: Unconfirmed,
        barred: Vec<KeyRange>,
    ) {
        self.journal.skip_to(merged_sequence(applied.globals(), self.me));
        let Unconfirmed { narrowing, log_changes } = unconfirmed;
        let isolated = Isolated::begin(applied, &self.journal, self.me, session, narrowing, barred);
        let known = (applied.globals().applied_index, log_changes);
        self.open = Some(Open { number, isolated, known });
    }

    /// Closes the gate: no record is added any more. Returns the newest record number that was ever
    /// used.
    pub fn close(&mut self) -> u64 {
        self.open = None;
        self.journal.last_sequence()
    }

    /// True if the log has changed since the last update. Then [`JournalGate::update`] is due.
    pub fn is_outdated(&self, applied: &impl LedgerView, log_changes: u64) -> bool {
        let now = (applied.globals().applied_index, log_changes);
        self.open.as_ref().is_some_and(|open| open.known != now)
    }

    /// Takes in the changes of the log.
    pub fn update(&mut self, applied: &impl LedgerView, unconfirmed: Unconfirmed) {
        if let Some(open) = &mut self.open {
            open.isolated.update(applied, &self.journal, unconfirmed.narrowing);
            open.known = (applied.globals().applied_index, unconfirmed.log_changes);
        }
    }

    /// Sets the limit that offers have to follow.
    pub fn limit(&mut self, limit: PromiseLimit, now: BootTime) {
        if let Some(open) = &mut self.open {
            open.isolated.limit(limit, now);
        }
    }

    /// Carries out a command without a quorum, if this member may. The caller must write the record
    /// at once, in the order of the numbers. [`Command::RecordEnd`] has no record.
    ///
    /// # Errors
    /// The reason why this member may not. It is never a reason for a DHCPNAK, because the others
    /// may know better.
    pub fn promise(
        &mut self,
        number: u64,
        applied: &impl LedgerView,
        command: &Command,
        now: PromiseTime,
        limit: PromiseLimit,
    ) -> Result<Option<Recorded>, Refusal> {
        let JournalGate { journal, open, .. } = self;
        let open =
            open.as_mut().filter(|open| open.number == number).ok_or(Refusal::NoAuthority)?;
        let isolated = &mut open.isolated;
        let (record, outcome, answer_before) = match command {
            Command::Bind(bind) => {
                let promise = isolated.promise(applied, journal, bind, now, limit)?;
                if promise.lease_seconds < bind.lease_seconds {
                    // The reply is already prepared, with a lease time that is longer than
                    // permitted. [AV-S6] That includes the rest of a committed lifetime.
                    return Err(Refusal::NoAuthority);
                }
                let until = now.lease.lease_end(promise.lease_seconds);
                let outcome = Outcome::Bound { until, cltt: now.lease };
                (promise.record, outcome, Some(promise.answer_before))
            }
            Command::Release { address, client, .. } => {
                let record = isolated.end(applied, journal, *address, client, None, now)?;
                (record, Outcome::Done { count: 1 }, None)
            }
            Command::Decline { address, client, quarantine_seconds, .. } => {
                let quarantine = Some(*quarantine_seconds);
                let record = isolated.end(applied, journal, *address, client, quarantine, now)?;
                (record, Outcome::Done { count: 1 }, None)
            }
            Command::RecordEnd(exchange) => {
                isolated.record_end(journal, *exchange, now.lease);
                return Ok(None);
            }
            // All other commands need a quorum.
            _ => return Err(Refusal::NotWhileIsolated),
        };
        let replaces = isolated.record(applied, journal, &record, now);
        let outcome = HeldOutcome { outcome, number, sequence: record.sequence, answer_before };
        Ok(Some(Recorded { record, replaces, outcome }))
    }

    /// Returns an outcome if its client may be answered now. The records up to the number `durable`
    /// are on the disk.
    // [AV-I5] The record must be durable. [AV-G3] The reply must be in time, and the member must
    // still be in the phase in which it promised.
    pub fn answer(&self, held: HeldOutcome, durable: u64, now: BootTime) -> Option<GatedOutcome> {
        let is_open = self.open.as_ref().is_some_and(|open| open.number == held.number);
        let is_in_time = held.answer_before.is_none_or(|before| now <= before);
        let may_answer = held.sequence <= durable && is_open && is_in_time;
        may_answer.then(|| GatedOutcome::durable(held.outcome))
    }

    /// This member's view of the ledger: the applied state with the journal over it.
    pub fn view<'a, V: LedgerView>(&'a self, applied: &'a V) -> MemberView<'a, V> {
        let isolated = self.open.as_ref().map(|open| &open.isolated);
        let view = MemberView::new(applied, &self.journal, self.me, isolated);
        if self.journal.is_empty() && !self.unapplied.are_pending(applied) {
            return view;
        }
        let journaled = JournalView::new(applied, &self.journal, self.me, isolated);
        view.reporting(journaled.reporting(&self.unapplied))
    }

    /// Returns the commands that must precede each merge of this journal.
    // [AV-Q3] A merge may show another server a lease that its client has released and got again.
    // That server must then know the Release, because its copy may still be on the way.
    pub fn plan_ends(&self, applied: &impl LedgerView, now: Timestamp) -> Vec<Command> {
        let known: BTreeSet<u64> = applied.globals().recent_ends.exchanges(now).collect();
        let exchanges = self.journal.recent_ends.exchanges(now);
        exchanges.filter(|exchange| !known.contains(exchange)).map(Command::RecordEnd).collect()
    }

    /// Removes all records, if the gate is closed and the ledger has merged them all up to this
    /// number. It returns them, because freeing a million takes too long to do it under a lock.
    pub fn forget(&mut self, through: u64) -> Option<Journal> {
        if self.open.is_some() || through < self.journal.last_sequence() {
            return None;
        }
        self.journal.skip_to(through);
        Some(self.journal.clear())
    }

    /// The newest record number that was ever used.
    pub fn last_sequence(&self) -> u64 {
        self.journal.last_sequence()
    }

    /// The number of addresses that have a record.
    pub fn records_len(&self) -> usize {
        self.journal.len()
    }
}
