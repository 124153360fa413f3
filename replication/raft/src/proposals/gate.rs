//! The gate to the log, for many threads: [`Proposals`] under a lock, and the callbacks for the
//! outcomes.

use super::encoded_proposal::{EncodedProposal, encode_proposal};
use super::version::VersionInForce;
use crate::clock::Clocks;
use crate::consensus::state_machine::AppliedListener;
use crate::error::ProposeError;
use crate::metrics;
use parking_lot::Mutex;
use replication_ledger::{Command, LeaseKey, LogTime, MemberId, Outcome, Proposal, Session};
use replication_member::{Content, GatedOutcome, Proposals, Proposer, Rejected, limits};
use std::sync::Arc;
use std::time::Duration;
use storage::{LogStore, ProposalOutcome, StorageError, encoding};
use tokio::sync::Notify;

/// Called once, with one result per command. It runs on a task or thread of this crate, and must
/// return quickly.
pub type OnOutcome = Box<dyn FnOnce(Vec<Result<Outcome, ProposeError>>) + Send>;

/// As [`OnOutcome`], with the permits for DHCPACKs.
pub type OnGatedOutcome = Box<dyn FnOnce(Vec<Result<GatedOutcome, ProposeError>>) + Send>;

/// Adapts a caller that sends no DHCPACK.
pub(crate) fn without_permits(on_outcome: OnOutcome) -> OnGatedOutcome {
    Box::new(move |outcomes| {
        on_outcome(outcomes.into_iter().map(|gated| Ok(gated?.outcome)).collect());
    })
}

/// Returns the same error for each of so many commands.
pub(crate) fn failures(error: ProposeError, len: usize) -> Vec<Result<GatedOutcome, ProposeError>> {
    (0..len).map(|_| Err(error)).collect()
}

/// The proposals of this member that wait for an outcome.
pub(crate) struct ProposalGate {
    me: MemberId,
    log: Arc<dyn LogStore>,
    clocks: Clocks,
    version: Arc<VersionInForce>,
    proposals: Mutex<Proposals<EncodedProposal, ProposalWaiter>>,
    /// Signals that there are proposals to send.
    pub(crate) unsent: Notify,
}

/// A caller that waits for the outcomes of a proposal.
struct ProposalWaiter {
    on_outcome: OnGatedOutcome,
    commands_len: usize,
    proposed_at_nanos: u64,
    /// It comes from a client's packet.
    is_promise: bool,
}

impl ProposalWaiter {
    fn fail(self, error: ProposeError) {
        metrics::proposal_failed(error);
        (self.on_outcome)(failures(error, self.commands_len));
    }
}

impl From<Rejected> for ProposeError {
    fn from(rejected: Rejected) -> ProposeError {
        match rejected {
            Rejected::Full => ProposeError::Overloaded,
            Rejected::Closed => ProposeError::NoQuorum,
            Rejected::Stopping => ProposeError::Stopping,
        }
    }
}

impl Content for EncodedProposal {
    fn commands_len(&self) -> usize {
        self.commands_len
    }

    fn bytes_len(&self) -> usize {
        self.bytes.len()
    }
}

impl ProposalGate {
    pub(crate) fn new(
        me: MemberId,
        log: Arc<dyn LogStore>,
        clocks: Clocks,
        version: Arc<VersionInForce>,
    ) -> Arc<ProposalGate> {
        let (proposals, unsent) = (Mutex::default(), Notify::new());
        let gate = Arc::new(ProposalGate {
            me,
            log: Arc::clone(&log),
            clocks,
            version,
            proposals,
            unsent,
        });
        let weak = Arc::downgrade(&gate);
        log.listen_durable(Arc::new(move |index| {
            let Some(gate) = weak.upgrade() else { return };
            let ready = gate.proposals.lock().durable(index, gate.clocks.boot());
            ready.into_iter().for_each(|(_, waiter, outcomes)| gate.succeed(waiter, outcomes));
        }));
        gate
    }

    /// Proposes commands as one proposal. It never blocks and may be called from any thread.
    pub(crate) fn propose(
        &self,
        proposer: Proposer,
        commands: Vec<Command>,
        on_outcome: OnOutcome,
    ) {
        self.promise(proposer, commands, without_permits(on_outcome));
    }

    /// As [`ProposalGate::propose`], for a caller that sends DHCPACKs.
    pub(crate) fn promise(
        &self,
        proposer: Proposer,
        commands: Vec<Command>,
        on_outcome: OnGatedOutcome,
    ) {
        let commands_len = commands.len();
        let proposed_at_nanos = self.clocks.0.boot_nanos();
        let is_promise = proposer != Proposer::Member;
        let waiter = ProposalWaiter { on_outcome, commands_len, proposed_at_nanos, is_promise };
        let now = self.clocks.boot();
        let number = self.proposals.lock().number(proposer, commands_len, now);
        let number @ (session, sequence) = match number {
            Ok(number) => number,
            Err(rejected) => return waiter.fail(rejected.into()),
        };
        let proposal = Proposal { member: self.me, session, sequence, commands };
        let content = match encode_proposal(self.version.get(), &proposal) {
            Ok(content) => content,
            Err(too_new) => return waiter.fail(ProposeError::TooNew(too_new)),
        };
        let taken = self.proposals.lock().take(proposer, number, content, waiter, now);
        match taken {
            Ok(()) => self.unsent.notify_one(),
            Err((rejected, waiter)) => waiter.fail(rejected.into()),
        }
    }

    /// Changes the proposals, and then fails the callers that must not wait any longer.
    fn end(
        &self,
        change: impl FnOnce(&mut Proposals<EncodedProposal, ProposalWaiter>) -> Vec<ProposalWaiter>,
        error: ProposeError,
    ) {
        let waiters = change(&mut self.proposals.lock());
        waiters.into_iter().for_each(|waiter| waiter.fail(error));
    }

    /// Takes no commands until the next session begins. All callers that wait get an error.
    pub(crate) fn close(&self) {
        self.end(Proposals::close, ProposeError::NoQuorum);
    }

    /// As [`ProposalGate::close`], and for good.
    pub(crate) fn stop(&self) {
        self.end(Proposals::stop, ProposeError::Stopping);
    }

    pub(crate) fn begin_session(&self, session: Session) {
        self.proposals.lock().begin_session(session);
    }

    pub(crate) fn open(&self, number: u64) {
        self.proposals.lock().open(number);
    }

    pub(crate) fn resolve_before(&self, session: Session) {
        self.proposals.lock().resolve_before(session);
    }

    /// Takes the proposals that are to be sent now.
    pub(crate) fn take_unsent(&self) -> Vec<(u64, EncodedProposal)> {
        self.proposals.lock().take_unsent(self.clocks.boot())
    }

    /// Notes that a leader has taken these proposals.
    pub(crate) fn confirmed(&self, sequences: Vec<u64>) {
        self.proposals.lock().confirmed(sequences);
    }

    /// Queues proposals again that the supposed leader has not taken.
    pub(crate) fn resend(&self, sequences: Vec<u64>) {
        self.proposals.lock().resend(sequences);
        self.unsent.notify_one();
    }

    /// Queues all proposals without an outcome again, because there is another leader.
    pub(crate) fn resend_all(&self) {
        self.proposals.lock().resend_all();
    }

    /// Gives up the proposals that have waited for 2 s, and queues those again that may have been
    /// lost. This does not signal `unsent`: without a leader, the caller would then loop without a
    /// pause.
    pub(crate) fn expire(&self) {
        let now = self.clocks.boot();
        self.end(|proposals| proposals.expire(now), ProposeError::NoQuorum);
    }

    pub(crate) fn has_pending(&self) -> bool {
        self.proposals.lock().has_pending()
    }

    pub(crate) fn oldest_promise_millis(&self) -> i64 {
        self.proposals.lock().oldest_promise_millis(self.clocks.boot())
    }

    pub(crate) fn unknown_commands_len(&self) -> usize {
        self.proposals.lock().unknown_commands_len()
    }

    /// True if an own command that may still be applied ends the lease of this address.
    pub(crate) fn may_end(&self, address: LeaseKey) -> bool {
        self.proposals.lock().undecided().any(|proposal| proposal.ends.contains(&address))
    }

    /// This member's own commands that may or may not be in the log.
    ///
    /// # Errors
    /// If its own encoding cannot be decoded, which would be a bug.
    pub(crate) fn unknown_commands(&self) -> Result<Vec<Command>, StorageError> {
        let proposals: Vec<EncodedProposal> = self.proposals.lock().unknown().cloned().collect();
        let mut commands = Vec::new();
        for proposal in proposals {
            let version = proposal.version;
            let batch = encoding::encode_batch_of(version, LogTime::default(), &[proposal]);
            let proposals = encoding::decode_batch(&batch)?.proposals.into_iter();
            commands.extend(proposals.flat_map(|proposal| proposal.commands));
        }
        Ok(commands)
    }

    fn succeed(&self, waiter: ProposalWaiter, outcomes: Vec<GatedOutcome>) {
        let took = self.clocks.0.boot_nanos().saturating_sub(waiter.proposed_at_nanos);
        let took = Duration::from_nanos(took);
        // [AV-G3] The lease counts from the entry. After a pause of this process, the client would
        // count it from much later.
        if waiter.is_promise && took.as_millis() >= u128::from(limits::ANSWER_MILLIS.unsigned_abs())
        {
            return waiter.fail(ProposeError::NoQuorum);
        }
        metrics::committed(took);
        (waiter.on_outcome)(outcomes.into_iter().map(Ok).collect());
    }
}

impl AppliedListener for ProposalGate {
    fn applied(&self, index: u64, proposals: Vec<ProposalOutcome>) {
        let own = proposals.into_iter().filter(|proposal| proposal.member == self.me);
        let mut ready = Vec::new();
        {
            let mut known = self.proposals.lock();
            for ProposalOutcome { sequence, outcomes, .. } in own {
                // The durable index is read with the lock held. When that index moves, its listener
                // takes the same lock afterwards. So no outcome is missed.
                let (durable, now) = (self.log.durable_index(), self.clocks.boot());
                ready.extend(known.applied(index, durable, sequence, outcomes, now));
            }
        }
        ready.into_iter().for_each(|(waiter, outcomes)| self.succeed(waiter, outcomes));
    }
}
