//! Turns a rolled-back member into a damaged one, which `rebuild.rs` then repairs (AV-R1).
//!
//! ```text
//! refused      a peer knows a newer disk; the member stops serving, and leaves Raft
//! inquiry      it asks all voters, until `inquiry.rs` reaches a verdict
//! claim        each voter accepts a new session, and refuses every older process with this id
//! restart      `stores.rs` sets the log's entries and the ledger aside
//! renumbered   the journal gets numbers that were never used
//! ```
//!
//! Until the restart the old data stay in place, so an operator can still rejoin the member or
//! assert partner-down at it. After a crash, the steps are repeated.
//!
//! The entries cannot be kept. Rolled-back members may have formed a quorum before they were
//! refused, and have committed other entries than the cluster did, even in the same terms.

use super::guard::Completeness;
use super::inquiry::{self, Verdict, VoterState};
use super::plan::{KEPT_MARKS, is_rebuild_due};
use super::rebuild::{FIRST_WARNING_MILLIS, WARNING_MILLIS};
use super::survey::{Answer, Survey};
use crate::consensus::codec;
use crate::consensus::state_machine::StateMachineStore;
use crate::consensus::types::MemberAddress;
use crate::context::Context;
use crate::error::{HandshakeRefusal, ReplicationError, TransportError};
use crate::limits;
use crate::marks::{self, HAND_OVER, REBUILD, REPLACED, Rebuild, SESSION, Voters};
use crate::peers::identity::put_durably;
use crate::peers::transport::{Lane, kind};
use crate::proposals::journal::read_journal;
use bytes::Bytes;
use futures_util::future::join_all;
use openraft::AsyncRuntime;
use replication_ledger::{JournalRecord, LedgerView, MemberId, Role, Session, Version};
use replication_member::{Event, ReplacedReason};
use std::collections::BTreeMap;
use storage::{LogBounds, LogStore, StorageError, encoding};

/// The new session is this far above the highest known one. The lost disk may have used some that
/// no voter has seen.
const SESSION_MARGIN: u64 = 1 << 10;
/// The journal numbers after a rollback begin at its session times this.
const RECORDS_PER_SESSION: u64 = 1 << 32;
/// Reports under the member's id that go on for this long are from another process, in
/// milliseconds. Those from before its restart are outdated sooner.
const ID_IN_USE_MILLIS: i64 = 3_000;

/// The end of an inquiry.
enum Outcome {
    Rebuild(Session),
    Replaced(ReplacedReason),
}

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Stops this member, because a peer has refused it for its older disk.
    pub(crate) fn refused_for_older_disk(&self) {
        if self.published().member.replaced().is_some() {
            return;
        }
        if !self.permits_recovery() {
            return self.notify(Event::Refused(ReplacedReason::OlderDisk));
        }
        self.identity.guard.set(Completeness::RolledBack);
        self.notify(Event::Refused(ReplacedReason::RolledBack));
    }

    fn permits_recovery(&self) -> bool {
        let version = self.ledger.view().globals().version;
        inquiry::permits_recovery(version, self.metrics().membership_config.membership())
    }

    /// Asks the other voters, stores the outcome, and requests a restart.
    pub(super) async fn recover_from_rollback(&self) {
        // The driver must have closed the journal first.
        while !self.is_out() && !self.lifecycle.is_stopping() {
            RT::sleep(limits::REPORT_INTERVAL).await;
        }
        let Some(outcome) = self.inquire().await else { return };
        if let Err(error) = self.conclude(outcome).await {
            self.lifecycle.fail(&error);
        }
    }

    async fn conclude(&self, outcome: Outcome) -> Result<(), ReplicationError> {
        // A rejoin removes the id, which ends the inquiry. It must not be interrupted by that.
        let _no_hand_over = self.handing_over.lock().await;
        if self.lifecycle.is_stopping() || marks::read::<bool>(&*self.log, HAND_OVER)?.is_some() {
            return Ok(());
        }
        match outcome {
            Outcome::Rebuild(session) => {
                let rebuild = Rebuild { session, version: self.identity.version.get().0 };
                put_durably(&*self.log, REBUILD, marks::encode(&rebuild)).await?;
            }
            Outcome::Replaced(reason) => {
                tracing::error!(event = "member_replaced", ?reason);
                // [AV-R2] Whatever the reason, the journal has used numbers twice.
                let stored = marks::encode(&ReplacedReason::OlderDisk);
                put_durably(&*self.log, REPLACED, stored).await?;
            }
        }
        self.lifecycle.restart.notify_one();
        Ok(())
    }

    /// Returns `None` if the member stops first.
    async fn inquire(&self) -> Option<Outcome> {
        let voters = self.other_voters(self.metrics().membership_config.membership());
        let mut survey = Survey::new(self.me().0, self.role() == Role::Server, voters);
        let mut warning_due = self.clocks.boot().plus_millis(FIRST_WARNING_MILLIS);
        let (mut claimed, mut in_use_since) = (None, None);
        while !self.lifecycle.is_stopping() {
            let answers = match self.ask_about_rollback(survey.voters(), claimed).await {
                Ok(answers) => answers,
                Err(reason) => return Some(Outcome::Replaced(reason)),
            };
            let verdict = inquiry::judge(&mut survey, (self.me().0, &self.own.address), &answers);
            let now = self.clocks.boot();
            in_use_since = (verdict == Verdict::IdInUse).then(|| in_use_since.unwrap_or(now));
            let is_clone = in_use_since.is_some_and(|at| now.millis_since(at) >= ID_IN_USE_MILLIS);
            if is_clone || verdict == Verdict::Replaced {
                return Some(Outcome::Replaced(ReplacedReason::OlderDisk));
            }
            claimed = match verdict {
                // Of two copies that claim a session at once, the later or higher one wins.
                Verdict::Rebuild(known) if claimed > Some(known) => {
                    return claimed.map(Outcome::Rebuild);
                }
                Verdict::Rebuild(known) => {
                    Some(Session(known.max(self.published().standing.session).0 + SESSION_MARGIN))
                }
                Verdict::Wait(members) if now >= warning_due => {
                    warning_due = now.plus_millis(WARNING_MILLIS);
                    tracing::error!(event = "rebuild_waits", ?members);
                    None
                }
                _ => None,
            };
            RT::sleep(limits::REPORT_INTERVAL).await;
        }
        None
    }

    /// Returns the answers that have arrived, or the reason why a voter refuses this id for good.
    async fn ask_about_rollback(
        &self,
        voters: &Voters,
        claimed: Option<Session>,
    ) -> Result<BTreeMap<u64, VoterState>, ReplacedReason> {
        let ask = async |(id, node): (&u64, &MemberAddress)| {
            let (peer, body) =
                (self.peers.peer(*id, &node.address), inquiry::encode_request(claimed));
            let lane = peer.lane(Lane::Control);
            match lane.call(kind::ROLLBACK, body, limits::LAST_CALL_TIMEOUT).await {
                Ok(answer) => VoterState::decode(answer).ok().map(|state| Ok((*id, state))),
                Err(TransportError::Refused(HandshakeRefusal::NotMember)) => {
                    Some(Err(ReplacedReason::Removed))
                }
                Err(TransportError::Refused(HandshakeRefusal::Replaced)) => {
                    Some(Err(ReplacedReason::NewerEpoch))
                }
                Err(_) => None,
            }
        };
        join_all(voters.iter().map(ask)).await.into_iter().flatten().collect()
    }

    /// Answers a member that was rolled back.
    pub(crate) fn answer_rollback(
        &self,
        sender: MemberId,
        body: Bytes,
    ) -> Result<Bytes, ReplicationError> {
        let claimed = inquiry::decode_request(body)?;
        let applied = match self.identity.guard.is_rolled_back() {
            true => Answer { is_damaged: true, ..Answer::default() },
            false => self.applied_state()?,
        };
        let published = self.published();
        let peers = published.member.peers();
        let committed = self.ledger.view().globals().members.get(&sender).map(|own| own.session);
        let reported = peers.state(sender).map(|state| state.report.session);
        let earlier_claim = self.identity.accept_claim(sender, claimed);
        let runs = peers.iter().map(|(id, state)| (id.0, state.report.send_time.run));
        let state = VoterState {
            applied,
            permits_recovery: self.permits_recovery(),
            session: committed.max(reported).unwrap_or_default().max(earlier_claim),
            is_id_in_use: self.is_in_contact(sender),
            run: self.report(sender).send_time.run,
            accepted_runs: runs.collect(),
        };
        Ok(state.encode())
    }
}

/// Ends the rolled-back state at a start, if the old entries and the old ledger are gone.
///
/// # Errors
/// If the disk failed, or stored data cannot be decoded. The next start tries again.
pub(crate) async fn begin_rebuild(
    log: &dyn LogStore,
    ledger: &impl StateMachineStore,
) -> Result<(), ReplicationError> {
    let Some(rebuild) = marks::read::<Rebuild>(log, REBUILD)? else { return Ok(()) };
    let mut kept = storage::Marks::new();
    for key in KEPT_MARKS {
        kept.extend(log.mark(key)?.map(|value| ((*key).to_owned(), value)));
    }
    let is_discarded = log.bounds() == LogBounds::default()
        && codec::decode_mark(ledger.mark())?.last_log_id.is_none();
    if is_discarded && is_rebuild_due(&kept) {
        renumber_journal(log, rebuild)?;
        // [AV-Q3] No session may be used twice.
        let session = marks::read(log, SESSION)?.unwrap_or(Session(0)).max(rebuild.session);
        put_durably(log, SESSION, marks::encode(&session)).await?;
        put_durably(log, REPLACED, Bytes::new()).await?;
    }
    put_durably(log, REBUILD, Bytes::new()).await
}

// [AV-R2] The lost disk may have used the same numbers for other records. With new ones, every record
// is merged, and no late record of the lost disk or of a clone can be mistaken for one of them.
fn renumber_journal(log: &dyn LogStore, rebuild: Rebuild) -> Result<(), StorageError> {
    let unused = rebuild.session.0 * RECORDS_PER_SESSION;
    let records = (unused + 1..).zip(read_journal(log, 0)).map(|(sequence, record)| {
        let record = JournalRecord { sequence, ..record? };
        Ok((sequence, encoding::encode_journal_record(Version(rebuild.version), &record).into()))
    });
    // Writes become durable in order, so the marks that follow cover this one.
    log.replace_journal(records.collect::<Result<_, StorageError>>()?, Box::new(drop))?;
    log.forget_journal(unused)
}

/// True if the member has stopped because it was rolled back, in a cluster of format 9 or later.
pub(crate) fn was_rolled_back(log: &dyn LogStore, version: Version) -> Result<bool, StorageError> {
    let reason = marks::read(log, REPLACED)?;
    let is_older = matches!(reason, Some(ReplacedReason::OlderDisk | ReplacedReason::RolledBack));
    Ok(is_older && version >= inquiry::SINCE)
}
