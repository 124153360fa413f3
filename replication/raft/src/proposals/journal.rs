//! The gate to the journal, for many threads: [`JournalGate`] under a lock, and the writing of its
//! records to the disk.
//!
//! Locks are taken in one order: first the ledger, then the gate. Neither lock is held during a
//! write to the disk.

use super::address_marks;
use super::gate::{OnGatedOutcome, ProposalGate, failures};
use super::version::VersionInForce;
use crate::clock::Clocks;
use crate::consensus::log_tail::LogTail;
use crate::consensus::state_machine::StateMachineStore;
use crate::disk_worker::DiskWorker;
use crate::error::ProposeError;
use crate::marks;
use crate::published::Publication;
use parking_lot::{Mutex, RwLock};
use replication_ledger::{
    Command, JournalRecord, KeyRange, LedgerView, MemberId, Outcome, Refusal, Session,
    merged_sequence,
};
use replication_member::{
    GatedOutcome, HeldOutcome, JournalGate, Marking, Marks, MemberView, Narrowing, PromiseLimit,
    Proposer, Recorded, Unconfirmed, Undecided,
};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use storage::{JournalWrite, LogStore, StorageError, encoding};

/// The promises that this member makes without a quorum, until they are merged.
pub(crate) struct IsolatedPromises<S> {
    pub(crate) me: MemberId,
    pub(crate) ledger: Arc<S>,
    pub(crate) clocks: Clocks,
    pub(crate) tail: Arc<LogTail>,
    pub(crate) proposals: Arc<ProposalGate>,
    pub(crate) marks: Arc<Mutex<Marks>>,
    pub(crate) version: Arc<VersionInForce>,
    pub(crate) publication: Arc<Publication>,
    pub(crate) disk: Arc<DiskWorker>,
    pub(crate) gate: Arc<RwLock<JournalGate>>,
    /// The number of the newest record that is on the disk.
    pub(crate) durable_sequence: Arc<AtomicU64>,
}

type Outcomes = Vec<Result<GatedOutcome, ProposeError>>;

/// The outcome of each command that the journal does not take.
const REFUSED: Outcome = Outcome::Refused(Refusal::NotWhileIsolated);

/// True if the command has an outcome, or was never sent.
fn is_decided(outcome: &Result<GatedOutcome, ProposeError>) -> bool {
    matches!(outcome, Ok(_) | Err(ProposeError::Overloaded))
}

/// Reads the records of the journal after this number, in portions.
pub(crate) fn read_journal(
    log: &dyn LogStore,
    after: u64,
) -> impl Iterator<Item = Result<JournalRecord, StorageError>> + '_ {
    const PORTION_LEN: usize = 4096;
    let mut next = Some(after + 1);
    let portions = std::iter::from_fn(move || {
        let portion = log.read_journal(next?, PORTION_LEN);
        next = match &portion {
            Ok(records) => records.last().map(|(number, _)| number + 1),
            Err(_) => None,
        };
        Some(portion).filter(|portion| !portion.as_ref().is_ok_and(Vec::is_empty))
    });
    portions.flat_map(|portion| match portion {
        Ok(records) => records
            .into_iter()
            .map(|(_, bytes)| encoding::decode_journal_record(&bytes))
            .collect::<Vec<_>>(),
        Err(error) => vec![Err(error)],
    })
}

impl<S: StateMachineStore> IsolatedPromises<S> {
    /// Opens the gate for promises under this number of the standing.
    ///
    /// # Errors
    /// If the end of the log cannot be decoded.
    pub(crate) fn open(
        &self,
        number: u64,
        session: Session,
        limit: PromiseLimit,
    ) -> Result<(), StorageError> {
        let view = self.ledger.view();
        let merged = merged_sequence(view.globals(), self.me);
        let mut gate = self.gate.write();
        if gate.last_sequence() < merged {
            // The log has merged records that this disk does not have. The next records are
            // numbered after those.
            self.disk.queue(move |log| log.forget_journal(merged));
        }
        let unconfirmed = self.unconfirmed(&*view)?;
        let barred = self.marks.lock().barred_ranges();
        gate.open(number, session, &*view, unconfirmed, barred);
        gate.limit(limit, self.clocks.boot());
        Ok(())
    }

    /// Proposes commands of clients. If they take free addresses that are not marked, the marks are
    /// stored first.
    // [AV-Q8] A free address is marked on this disk before it is proposed.
    pub(crate) fn mark_and_propose(
        &self,
        proposer: Proposer,
        commands: Vec<Command>,
        on_outcome: OnGatedOutcome,
    ) {
        let view = self.ledger.view();
        // The lock is held until the write is queued. Each write replaces all marks, so the newest
        // ones must be written last.
        let mut locked = self.marks.lock();
        let marking = locked.mark(&commands, &*view);
        drop(view);
        let Some(Marking { proposal, write }) = marking else {
            drop(locked);
            return self.proposals.promise(proposer, commands, on_outcome);
        };
        let marks = Arc::clone(&self.marks);
        let on_outcome = Box::new(move |outcomes: Outcomes| {
            if outcomes.iter().all(is_decided) {
                marks.lock().decided(proposal);
            }
            on_outcome(outcomes);
        });
        if let Some(all) = write {
            self.store_marks_and_propose((proposal, &all), proposer, commands, on_outcome);
            drop(locked);
            self.disk.go_on();
        } else {
            drop(locked);
            self.proposals.promise(proposer, commands, on_outcome);
        }
    }

    /// Deletes all marks, because this member has returned.
    pub(crate) fn forget_marks(&self) {
        let mut locked = self.marks.lock();
        locked.returned();
        let none = address_marks::encode(&[], self.version.get());
        self.disk.queue(move |log| log.put_mark(marks::BLOCKS, none, Some(Box::new(|_| ()))));
    }

    fn store_marks_and_propose(
        &self,
        (proposal, all): (Undecided, &[KeyRange]),
        proposer: Proposer,
        commands: Vec<Command>,
        on_outcome: OnGatedOutcome,
    ) {
        let (marks, proposals) = (Arc::clone(&self.marks), Arc::clone(&self.proposals));
        let all = address_marks::encode(all, self.version.get());
        let waiter = JournalWaiter::new(on_outcome, commands.len());
        self.disk.queue(move |log| {
            let waits = Arc::clone(&waiter);
            let on_durable = Box::new(move |durable: Result<(), StorageError>| {
                if durable.is_err() || !marks.lock().written(proposal) {
                    return waits.fail();
                }
                let on_outcome = waits.on_outcome.lock().take();
                if let Some(on_outcome) = on_outcome {
                    proposals.promise(proposer, commands, on_outcome);
                }
            });
            let written = log.put_mark(marks::BLOCKS, all, Some(on_durable));
            if written.is_err() {
                // The log store has dropped the callback without a call.
                waiter.fail();
            }
            written
        });
    }

    /// Closes the gate. Promises that still wait for the disk are not answered.
    pub(crate) fn close(&self) {
        self.gate.write().close();
    }

    /// Returns the restrictions by the end of the log and by own commands of unknown outcome.
    fn unconfirmed(&self, view: &impl LedgerView) -> Result<Unconfirmed, StorageError> {
        // The counter is read before the entries. If an entry comes in between, all are read again
        // next time.
        let log_changes = self.tail.changes();
        let mut narrowing = Narrowing::default();
        self.tail.narrow(&mut narrowing, view.globals().applied_index)?;
        narrowing.by_own(&self.proposals.unknown_commands()?);
        Ok(Unconfirmed { narrowing, log_changes })
    }

    /// Updates the restrictions if the log has changed since the last time.
    fn bring_up_to_date(
        &self,
        gate: &mut JournalGate,
        view: &S::Table,
    ) -> Result<(), StorageError> {
        if gate.is_outdated(view, self.tail.changes()) {
            gate.update(view, self.unconfirmed(view)?);
        }
        Ok(())
    }

    /// Makes the lease times of offers follow the limit in force. The driver calls it at every turn
    /// in isolated mode.
    pub(crate) fn follow_limit(&self) {
        let published = self.publication.load();
        self.gate.write().limit(published.standing.limit, self.clocks.boot());
    }

    /// Calls `read` with the ledger as this member sees it: the applied state, plus the promises in
    /// its journal.
    // [AV-I6] Leasequeries are answered from this view in every phase, until the journal is merged.
    pub(crate) fn with_view<R>(&self, read: impl FnOnce(&MemberView<'_, S::Table>) -> R) -> R {
        let view = self.ledger.view();
        let is_outdated = self.gate.read().is_outdated(&*view, self.tail.changes());
        if is_outdated && let Err(error) = self.bring_up_to_date(&mut self.gate.write(), &view) {
            tracing::error!(event = "internal_error", %error);
        }
        read(&self.gate.read().view(&*view))
    }

    /// Makes promises without a quorum. Every refusal is [`Refusal::NotWhileIsolated`]. The other
    /// members may have newer facts, so no client may get a reason.
    pub(crate) fn promise(&self, number: u64, commands: Vec<Command>, on_outcome: OnGatedOutcome) {
        let waiter = JournalWaiter::new(on_outcome, commands.len());
        let outcomes = {
            let view = self.ledger.view();
            let mut gate = self.gate.write();
            match self.bring_up_to_date(&mut gate, &view) {
                Ok(()) => self.record(&mut gate, &*view, number, &commands, &waiter),
                Err(error) => {
                    tracing::error!(event = "internal_error", %error);
                    None
                }
            }
        };
        match outcomes {
            // At least one promise waits for the disk.
            Some(PromiseAnswer::WhenDurable) => self.disk.go_on(),
            Some(PromiseAnswer::Now(outcomes)) => waiter.answer(outcomes),
            None => waiter.fail(),
        }
    }

    /// Decides each command, and queues the records of the promises in the order of their numbers.
    /// Returns `None` if the standing is no longer valid.
    fn record(
        &self,
        gate: &mut JournalGate,
        view: &S::Table,
        number: u64,
        commands: &[Command],
        waiter: &Arc<JournalWaiter>,
    ) -> Option<PromiseAnswer> {
        let published = self.publication.load();
        let standing = &published.standing;
        let (mut recorded, mut outcomes) = (Vec::new(), Vec::with_capacity(commands.len()));
        // All commands have one time. A pause between two of them ends the validity before the
        // reply: the clock is read again for it.
        let (boot, wall) = (self.clocks.boot(), self.clocks.wall());
        if !standing.is_valid(boot, wall) {
            return None;
        }
        let now = standing.promise_time(boot, wall, view.globals().log_time);
        for command in commands {
            match gate.promise(number, view, command, now, standing.limit) {
                Ok(None) => outcomes.push(None),
                Ok(Some(Recorded { record, replaces, outcome })) => {
                    outcomes.push(Some(outcome));
                    recorded.push((record, replaces));
                }
                Err(refusal) => {
                    tracing::debug!(event = "not_promised_isolated", %refusal);
                    outcomes.push(None);
                }
            }
        }
        if recorded.is_empty() {
            return Some(PromiseAnswer::Now(commands.iter().map(|_| Ok(REFUSED.into())).collect()));
        }
        self.write(recorded, outcomes, Arc::clone(waiter));
        Some(PromiseAnswer::WhenDurable)
    }

    /// Writes records, each in place of the one with the other number. `outcomes` has `None` for a
    /// command without a record.
    fn write(
        &self,
        recorded: Vec<(JournalRecord, Option<u64>)>,
        outcomes: Vec<Option<HeldOutcome>>,
        waiter: Arc<JournalWaiter>,
    ) {
        let version = self.version.get();
        let (gate, clocks) = (Arc::clone(&self.gate), self.clocks.clone());
        let durable_sequence = Arc::clone(&self.durable_sequence);
        self.disk.queue(move |log| {
            let last = recorded.last().map_or(0, |(record, _)| record.sequence);
            let writes = recorded.into_iter().map(|(record, replaces)| {
                let bytes = encoding::encode_journal_record(version, &record).into();
                JournalWrite { number: record.sequence, replaces, bytes }
            });
            let waits = Arc::clone(&waiter);
            let on_durable = Box::new(move |durable: Result<(), StorageError>| {
                if durable.is_err() {
                    return waits.fail();
                }
                durable_sequence.fetch_max(last, Ordering::AcqRel);
                // [AV-I5] The reply may leave only if the record is durable, and the member is
                // still in the phase of the promise. Otherwise the client sends its request again.
                let (gate, now) = (gate.read(), clocks.boot());
                let outcomes = outcomes.into_iter().map(|held| match held {
                    Some(held) => gate.answer(held, last, now).ok_or(ProposeError::NoQuorum),
                    None => Ok(REFUSED.into()),
                });
                let outcomes = outcomes.collect();
                drop(gate);
                waits.answer(outcomes);
            });
            let written = log.append_journal(writes.collect(), on_durable);
            if written.is_err() {
                // The log store has dropped the callback without a call.
                waiter.fail();
            }
            written
        });
    }
}

/// The answer to the caller: now, or when the records are on the disk.
enum PromiseAnswer {
    Now(Outcomes),
    WhenDurable,
}

/// A caller that waits for the journal. It is answered once.
struct JournalWaiter {
    on_outcome: Mutex<Option<OnGatedOutcome>>,
    commands_len: usize,
}

impl JournalWaiter {
    fn new(on_outcome: OnGatedOutcome, commands_len: usize) -> Arc<JournalWaiter> {
        Arc::new(JournalWaiter { on_outcome: Mutex::new(Some(on_outcome)), commands_len })
    }

    fn answer(&self, outcomes: Outcomes) {
        let on_outcome = self.on_outcome.lock().take();
        if let Some(on_outcome) = on_outcome {
            on_outcome(outcomes);
        }
    }

    fn fail(&self) {
        self.answer(failures(ProposeError::NoQuorum, self.commands_len));
    }
}
