//! The gate to the log: a member's commands on their way to the leader, and their outcomes.
//!
//! Many threads propose commands, and one leader orders them, with elections in between. No caller
//! may get an outcome that a crash could take back. No promise may enter after the member has left
//! the phase in which it was decided.
//!
//! The commands of one call are a *proposal*, numbered by its member. It waits here until this
//! member has applied it and has it on its own disk. If the leader changes, the proposal is sent to
//! the new one. Three rules hold:
//!
//! - An outcome is returned when the commands are committed, applied here *and* durable here
//!   (AV-Q1).
//! - A client's command is taken only under the number of the standing under which it was decided
//!   (AV-G1).
//! - No proposal number is used twice, even after a restart, because it begins with the session
//!   number.
//!
//! A proposal may be in the log more often, or longer, than its sender knows:
//!
//! - *A proposal that is sent twice* is applied twice. Commands allow for that, and the second
//!   outcome is ignored.
//! - *A proposal that was sent and given up* may be in the log all the same. It is kept as
//!   *unknown*, and restricts an isolated member.

use crate::ack_permit::GatedOutcome;
use crate::authority::BootTime;
use crate::distance::transfer_millis;
use crate::limits;
use replication_ledger::{Outcome, Session};
use std::collections::{BTreeMap, VecDeque};

/// The commands of one proposal, in any encoding.
pub trait Content: Clone {
    /// The number of commands.
    fn commands_len(&self) -> usize;
    /// The number of bytes that the proposal takes in a message.
    fn bytes_len(&self) -> usize;
}

/// The origin of a proposal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Proposer {
    /// A client's packet, decided under this number of the standing.
    Client(u64),
    /// The member itself, or an operator.
    Member,
}

/// Why a proposal is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rejected {
    /// Too many commands wait for an outcome.
    Full,
    /// The gate is closed, or was opened again under another number.
    Closed,
    /// The member is stopping.
    Stopping,
}

/// The proposals of one member. `C` is their content, and `W` the caller that waits for an outcome.
#[derive(Clone, Debug)]
pub struct Proposals<C, W> {
    session: Session,
    next_sequence: u64,
    /// The number of the standing under which client commands are taken; `None` if none are.
    open: Option<u64>,
    /// A session has begun, so the member's own commands are taken.
    has_session: bool,
    is_stopping: bool,
    pending: BTreeMap<u64, Pending<C, W>>,
    pending_commands: usize,
    unsent: VecDeque<u64>,
    /// Proposals that are applied, but not yet durable here, ascending by log index. Each has the
    /// time at which it was proposed.
    undurable: VecDeque<(u64, W, Vec<Outcome>, BootTime)>,
    /// Proposals that were sent and given up, but may be in the log.
    unknown: BTreeMap<u64, C>,
    unknown_commands: usize,
}

#[derive(Clone, Debug)]
struct Pending<C, W> {
    content: C,
    waiter: W,
    /// It comes from a client's packet.
    is_promise: bool,
    proposed_at: BootTime,
    /// When it was sent; `None` once a leader has taken it.
    sent_at: Option<BootTime>,
    was_sent: bool,
}

/// Proposal numbers in one session. With 10,000 proposals a second, they last for three years.
const SEQUENCES_PER_SESSION: u64 = 1 << 40;

impl<C, W> Default for Proposals<C, W> {
    fn default() -> Self {
        Proposals {
            session: Session(0),
            next_sequence: 0,
            open: None,
            has_session: false,
            is_stopping: false,
            pending: BTreeMap::new(),
            pending_commands: 0,
            unsent: VecDeque::new(),
            undurable: VecDeque::new(),
            unknown: BTreeMap::new(),
            unknown_commands: 0,
        }
    }
}

impl<C: Content, W> Proposals<C, W> {
    /// Returns the number for a proposal with so many commands. The caller encodes the proposal
    /// with it, and then passes it to [`Proposals::take`].
    ///
    /// # Errors
    /// The reason why the proposal would not be taken now.
    pub fn number(
        &mut self,
        proposer: Proposer,
        commands_len: usize,
        now: BootTime,
    ) -> Result<(Session, u64), Rejected> {
        self.check(proposer)?;
        let waits = |(_, oldest): (&u64, &Pending<C, W>)| {
            now.millis_since(oldest.proposed_at) >= limits::OVERLOAD_MILLIS
        };
        let is_overloaded =
            proposer != Proposer::Member && self.pending.first_key_value().is_some_and(waits);
        if is_overloaded || self.pending_commands + commands_len > limits::PENDING_COMMANDS_MAX {
            return Err(Rejected::Full);
        }
        self.next_sequence += 1;
        Ok((self.session, self.next_sequence))
    }

    /// Queues a proposal.
    ///
    /// # Errors
    /// The reason and the waiter, if the member has left its phase since the number was drawn.
    // [AV-G1] A proposal either enters before the gate closes, and is counted, or it is refused.
    pub fn take(
        &mut self,
        proposer: Proposer,
        (session, sequence): (Session, u64),
        content: C,
        waiter: W,
        now: BootTime,
    ) -> Result<(), (Rejected, W)> {
        let checked = self.check(proposer).and_then(|()| {
            // The number may be from a session that has ended.
            if session == self.session { Ok(()) } else { Err(Rejected::Closed) }
        });
        if let Err(rejected) = checked {
            return Err((rejected, waiter));
        }
        self.pending_commands += content.commands_len();
        let pending = Pending {
            content,
            waiter,
            is_promise: proposer != Proposer::Member,
            proposed_at: now,
            sent_at: Some(now),
            was_sent: false,
        };
        self.pending.insert(sequence, pending);
        self.unsent.push_back(sequence);
        Ok(())
    }

    fn check(&self, proposer: Proposer) -> Result<(), Rejected> {
        let is_open = match proposer {
            Proposer::Client(number) => self.open == Some(number),
            Proposer::Member => self.has_session,
        };
        match (self.is_stopping, is_open) {
            (true, _) => Err(Rejected::Stopping),
            (false, false) => Err(Rejected::Closed),
            (false, true) => Ok(()),
        }
    }

    /// Begins a session, in which the member's own commands are taken.
    pub fn begin_session(&mut self, session: Session) {
        self.has_session = true;
        self.session = session;
        self.next_sequence = session.0.saturating_mul(SEQUENCES_PER_SESSION);
    }

    /// Opens the gate to client commands under this number of the standing.
    pub fn open(&mut self, number: u64) {
        self.open = Some(number);
    }

    /// Closes the gate until the next session begins. Returns all waiters: none of them may get an
    /// outcome.
    pub fn close(&mut self) -> Vec<W> {
        (self.open, self.has_session) = (None, false);
        self.unsent.clear();
        let undurable = std::mem::take(&mut self.undurable);
        let mut waiters: Vec<W> = undurable.into_iter().map(|(_, waiter, ..)| waiter).collect();
        for (sequence, pending) in std::mem::take(&mut self.pending) {
            waiters.push(self.give_up(sequence, pending));
        }
        waiters
    }

    /// Closes the gate permanently. Returns all waiters.
    pub fn stop(&mut self) -> Vec<W> {
        self.is_stopping = true;
        self.close()
    }

    /// Gives up a proposal. If it was sent, it may be in the log, so it is kept as unknown.
    fn give_up(&mut self, sequence: u64, pending: Pending<C, W>) -> W {
        self.pending_commands -= pending.content.commands_len();
        if pending.was_sent {
            self.unknown_commands += pending.content.commands_len();
            self.unknown.insert(sequence, pending.content);
        }
        pending.waiter
    }

    /// Returns the proposals to send now, as many as one message takes.
    pub fn take_unsent(&mut self, now: BootTime) -> Vec<(u64, C)> {
        let (mut taken, mut bytes) = (Vec::new(), 0);
        while bytes < limits::PROPOSAL_MESSAGE_BYTES_MAX
            && let Some(sequence) = self.unsent.pop_front()
        {
            // The proposal may have been given up or applied meanwhile.
            let Some(pending) = self.pending.get_mut(&sequence) else { continue };
            (pending.sent_at, pending.was_sent) = (Some(now), true);
            bytes += pending.content.bytes_len();
            taken.push((sequence, pending.content.clone()));
        }
        taken
    }

    /// Notes that a leader has taken these proposals. They are sent again only to another leader:
    /// copies would fill its queue when it is slow.
    pub fn confirmed(&mut self, sequences: impl IntoIterator<Item = u64>) {
        for sequence in sequences {
            if let Some(pending) = self.pending.get_mut(&sequence) {
                pending.sent_at = None;
            }
        }
    }

    /// Queues proposals again that the supposed leader did not take.
    pub fn resend(&mut self, sequences: impl IntoIterator<Item = u64>) {
        self.unsent.extend(sequences);
    }

    /// Queues all pending proposals again, because there is a new leader.
    pub fn resend_all(&mut self) {
        self.unsent = self.pending.keys().copied().collect();
    }

    /// True if there are proposals to send.
    pub fn has_unsent(&self) -> bool {
        !self.unsent.is_empty()
    }

    /// Gives up proposals that have waited for 2 s, and returns their waiters. Queues proposals
    /// again that were sent 500 ms ago and that no leader has confirmed.
    pub fn expire(&mut self, now: BootTime) -> Vec<W> {
        let mut waiters = Vec::new();
        while let Some(oldest) = self.pending.first_entry() {
            if now.millis_since(oldest.get().proposed_at) < limits::PROPOSAL_TIMEOUT_MILLIS {
                break;
            }
            let (sequence, pending) = oldest.remove_entry();
            waiters.push(self.give_up(sequence, pending));
        }
        for (sequence, pending) in &mut self.pending {
            if now.millis_since(pending.proposed_at) < limits::RESEND_MILLIS {
                break;
            }
            // [AV-N2] A copy of a large configuration would only wait behind the first one.
            let bytes = pending.content.bytes_len();
            let is_old =
                |at| now.millis_since(at) >= limits::RESEND_MILLIS + transfer_millis(bytes);
            if pending.sent_at.is_some_and(is_old) {
                pending.sent_at = Some(now);
                self.unsent.push_back(*sequence);
            }
        }
        waiters
    }

    /// True if a proposal has no outcome yet, so that [`Proposals::expire`] may have work to do.
    pub fn has_pending(&self) -> bool {
        !self.pending.is_empty()
    }

    /// Notes that an own proposal was applied at this index. Returns its waiter and its outcomes if
    /// the index is durable here already.
    // [AV-Q1] A majority can commit an entry that is not yet durable on this member's disk.
    pub fn applied(
        &mut self,
        index: u64,
        durable_index: Option<u64>,
        sequence: u64,
        outcomes: Vec<Outcome>,
        now: BootTime,
    ) -> Option<(W, Vec<GatedOutcome>)> {
        if let Some(content) = self.unknown.remove(&sequence) {
            self.unknown_commands -= content.commands_len();
        }
        let pending = self.pending.remove(&sequence)?;
        self.pending_commands -= pending.content.commands_len();
        if durable_index >= Some(index) {
            return Some((pending.waiter, gated(outcomes, pending.proposed_at, now)));
        }
        self.undurable.push_back((index, pending.waiter, outcomes, pending.proposed_at));
        None
    }

    /// Notes that this member's log is durable up to this index. Returns the waiters that may be
    /// answered, each with its log index and its outcomes.
    pub fn durable(&mut self, index: u64, now: BootTime) -> Vec<(u64, W, Vec<GatedOutcome>)> {
        let mut ready = Vec::new();
        while self.undurable.front().is_some_and(|(applied, ..)| *applied <= index) {
            let next = self.undurable.pop_front();
            ready.extend(
                next.map(|(index, waiter, outcomes, at)| (index, waiter, gated(outcomes, at, now))),
            );
        }
        ready
    }

    /// Forgets the unknown commands of earlier sessions, because this member has returned in this
    /// session. Each of them is applied here by now, or will be refused.
    pub fn resolve_before(&mut self, session: Session) {
        let later = self.unknown.split_off(&session.0.saturating_mul(SEQUENCES_PER_SESSION));
        self.unknown = later;
        self.unknown_commands = self.unknown.values().map(Content::commands_len).sum();
    }

    /// Own proposals that may or may not be in the log.
    pub fn unknown(&self) -> impl Iterator<Item = &C> {
        self.unknown.values()
    }

    /// Own proposals that may still be applied: those that wait, and the unknown ones.
    pub fn undecided(&self) -> impl Iterator<Item = &C> {
        self.pending.values().map(|pending| &pending.content).chain(self.unknown())
    }

    /// The number of commands in the unknown proposals.
    pub fn unknown_commands_len(&self) -> usize {
        self.unknown_commands
    }

    /// How long the oldest promise to a client has been waiting for its outcome, in milliseconds.
    pub fn oldest_promise_millis(&self, now: BootTime) -> i64 {
        let oldest = self.pending.values().find(|pending| pending.is_promise);
        oldest.map_or(0, |pending| now.millis_since(pending.proposed_at))
    }

    /// The number of commands that wait for an outcome.
    pub fn pending_commands_len(&self) -> usize {
        self.pending_commands
    }
}

// [AV-S5] After a pause of the process, an outcome may come before the driver closes the gate. A client
// that counts from so late a reply would use its lease after the end in the ledger.
fn gated(outcomes: Vec<Outcome>, proposed_at: BootTime, now: BootTime) -> Vec<GatedOutcome> {
    let is_late = now.millis_since(proposed_at) > limits::PERMIT_MILLIS;
    let gate = |outcome| {
        if is_late { GatedOutcome::from(outcome) } else { GatedOutcome::durable(outcome) }
    };
    outcomes.into_iter().map(gate).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Debug, PartialEq)]
    struct Commands(usize);

    impl Content for Commands {
        fn commands_len(&self) -> usize {
            self.0
        }

        fn bytes_len(&self) -> usize {
            self.0 * 100
        }
    }

    type Gate = Proposals<Commands, char>;

    /// A gate that is open under number 7, in session 3.
    fn open() -> Gate {
        let mut gate = Gate::default();
        gate.begin_session(Session(3));
        gate.open(7);
        gate
    }

    fn propose(gate: &mut Gate, proposer: Proposer, waiter: char) -> Result<u64, Rejected> {
        let number = gate.number(proposer, 2, BootTime(0))?;
        let taken = gate.take(proposer, number, Commands(2), waiter, BootTime(0));
        taken.map(|()| number.1).map_err(|(rejected, _)| rejected)
    }

    // proves [AV-G1]
    #[test]
    fn a_promise_enters_only_under_the_standing_under_which_it_was_decided() {
        let mut gate = open();
        assert_eq!(propose(&mut gate, Proposer::Client(6), 'a'), Err(Rejected::Closed));
        assert!(propose(&mut gate, Proposer::Client(7), 'b').is_ok());
        // The phase ends after the number was drawn, and before the proposal is encoded.
        let number = gate.number(Proposer::Client(7), 2, BootTime(0)).expect("open");
        assert_eq!(gate.close(), ['b']);
        gate.begin_session(Session(4));
        gate.open(9);
        for proposer in [Proposer::Client(7), Proposer::Client(9)] {
            let late = gate.take(proposer, number, Commands(2), 'c', BootTime(0));
            assert_eq!(late, Err((Rejected::Closed, 'c')), "{proposer:?}");
        }
    }

    #[test]
    fn commands_are_counted_exactly_while_they_wait() {
        let mut gate = open();
        let client = Proposer::Client(7);
        let applied = propose(&mut gate, client, 'a').expect("open");
        propose(&mut gate, client, 'b').expect("open");
        let late = gate.number(client, 2, BootTime(0)).expect("open");
        assert_eq!(gate.pending_commands_len(), 4);
        assert!(gate.applied(9, Some(9), applied, Vec::new(), BootTime(0)).is_some());
        gate.close();
        gate.begin_session(Session(4));
        // A proposal whose session ended before it was queued was never counted.
        assert!(gate.take(client, late, Commands(2), 'c', BootTime(0)).is_err());
        assert_eq!(gate.pending_commands_len(), 0);
        gate.open(8);
        let full = limits::PENDING_COMMANDS_MAX + 1;
        assert_eq!(gate.number(Proposer::Client(8), full, BootTime(0)), Err(Rejected::Full));
        assert!(gate.number(Proposer::Client(8), full - 1, BootTime(0)).is_ok());
    }

    // proves [AV-S5]
    #[test]
    fn a_promise_that_is_durable_too_late_gets_no_permit() {
        let at = replication_ledger::Timestamp(1);
        for (millis, is_permitted) in [(2_000, true), (4_500, false)] {
            let (mut gate, now) = (open(), BootTime(millis));
            let [one, other] =
                ['a', 'b'].map(|it| propose(&mut gate, Proposer::Member, it).unwrap());
            let bound = || vec![Outcome::Bound { until: at, cltt: at }];
            let (_, outcomes) = gate.applied(4, Some(4), one, bound(), now).unwrap();
            assert_eq!(outcomes[0].permit.is_some(), is_permitted);
            assert_eq!(gate.applied(5, Some(4), other, bound(), BootTime(0)), None);
            assert_eq!(gate.durable(5, now)[0].2[0].permit.is_some(), is_permitted);
        }
    }

    // proves [AV-Q1]
    #[test]
    fn an_outcome_waits_for_this_members_own_disk() {
        let mut gate = open();
        let first = propose(&mut gate, Proposer::Member, 'a').expect("a session has begun");
        assert_eq!(gate.applied(5, Some(4), first, Vec::new(), BootTime(0)), None);
        assert_eq!(gate.durable(4, BootTime(0)), []);
        assert_eq!(gate.durable(5, BootTime(0)), [(5, 'a', Vec::new())]);
        assert_eq!(
            gate.applied(6, Some(9), first, Vec::new(), BootTime(0)),
            None,
            "nobody waits twice"
        );
    }

    #[test]
    fn what_was_sent_and_given_up_stays_unknown_until_it_is_decided() {
        let mut gate = open();
        let sent = propose(&mut gate, Proposer::Member, 'a').expect("a session has begun");
        assert_eq!(gate.take_unsent(BootTime(1)), [(sent, Commands(2))]);
        propose(&mut gate, Proposer::Member, 'b').expect("a session has begun");
        assert_eq!(gate.undecided().count(), 2);
        assert_eq!(gate.expire(BootTime(limits::PROPOSAL_TIMEOUT_MILLIS)), ['a', 'b']);
        assert_eq!(gate.undecided().count(), 1);
        assert_eq!(gate.unknown_commands_len(), 2, "the second one never left");
        gate.resolve_before(Session(3));
        assert_eq!(gate.unknown_commands_len(), 2, "it is of this session");
        gate.resolve_before(Session(4));
        assert_eq!(gate.unknown().count() + gate.unknown_commands_len(), 0);
    }

    #[test]
    fn what_may_be_lost_is_sent_again() {
        let mut gate = open();
        let sequence = propose(&mut gate, Proposer::Member, 'a').expect("a session has begun");
        let sent = |gate: &mut Gate, at| gate.take_unsent(BootTime(at)).len();
        assert_eq!((sent(&mut gate, 0), sent(&mut gate, 1)), (1, 0));
        gate.resend([sequence]);
        assert_eq!(sent(&mut gate, 2), 1);
        gate.expire(BootTime(limits::RESEND_MILLIS + 2));
        assert_eq!(sent(&mut gate, limits::RESEND_MILLIS + 2), 1);
        gate.resend_all();
        assert!(gate.has_unsent());
    }
}
