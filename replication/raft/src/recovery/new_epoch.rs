//! Partner-down: this member continues as the only voter of a new epoch.
//!
//! An operator asserts that the others are gone. The Raft group of the old epoch can commit nothing
//! more. This member must become the only voter of a new one, and must not lose anything in its
//! log. It may crash at any line.
//!
//! The assertion stores an *intent* and stops the member. Its process starts it again. The start
//! finds the intent and carries it out before openraft runs:
//!
//! ```text
//! intent stored     openraft of the old epoch has stopped
//! applied           all entries of the log, committed or not; the plan lists what the member
//!                   gains only by those that may not be committed
//! plan stored       from here on it does not matter what was committed
//! one more entry    a membership with only this member; it is applied, and the image is flushed
//! log purged        up to that entry: openraft starts after it, with one voter
//! lineage adopted   members of the old lineage are refused; the intent is removed
//! asserted          the plan is the first command of the new epoch; once applied, it is removed
//! ```
//!
//! Every step can be repeated. An entry that was applied is not applied again. The image and the
//! log show which of the other steps are done.
//!
//! The rules are in section 5 of docs/develop/promises.md. `replication_member::plan_assertion`
//! decides the content of the plan.
//!
//! The others may not be down. An answer of any of them ends the attempt. But a member that cannot
//! be reached may still run. Then the partner-down is false, and the promises of that member show
//! as conflicts when it returns (`hand_over.rs`).

use crate::clock::Entropy;
use crate::consensus::codec;
use crate::consensus::state_machine::StateMachineStore;
use crate::consensus::types::{
    CommittedLeaderId, LogId, MemberAddress, Membership, Payload, StoredMembership,
};
use crate::context::{Context, stopped};
use crate::error::ReplicationError;
use crate::limits;
use crate::marks::{self, FORMER, FormerMembers, HAND_OVER, INTENT, PLAN, REPAIR, REPLACED};
use crate::peers::identity::{Identity, Origin, put_durably};
use crate::peers::report_bytes::encode_report;
use crate::peers::rpc::{Introduce, LaneClient};
use crate::peers::transport::{Expected, Lane, Lineage, kind};
use crate::proposals::journal::read_journal;
use crate::repair::rollback::was_rolled_back;
use bytes::Bytes;
use openraft::AsyncRuntime;
use openraft::vote::RaftLeaderId;
use replication_ledger::{
    Command, JournalRecord, KeyRange, LeaseKey, LedgerTable, LedgerView, LossyRecovery, MemberId,
    Ownership, PartnerDown, ReferenceTable, Refusal, Version, lease_seconds_max, merged_sequence,
};
use replication_member::{NoCase, PartnerDownCase, Repair, partner_down_case, plan_assertion};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use storage::encoding::{CommittedBatch, Plain, TooNew};
use storage::{CommittedEntry, EntryContent, LogStore, StorageError, encoding};
use tokio::sync::oneshot;

/// Number of calls without an answer after which a member counts as down.
const LAST_CALLS: usize = 2;

/// A partner-down that was asserted, as it is stored until it is carried out.
#[derive(Clone, Debug)]
struct AssertedPartnerDown {
    epoch: u64,
    draw: u128,
    lossy: Option<LossyRecovery>,
    /// This member's own commands of unknown outcome.
    unknown: Vec<Command>,
    /// The addresses that AV-Q8 bars.
    barred: Vec<KeyRange>,
    /// The newest entry that was known to be committed.
    committed_index: u64,
}

impl AssertedPartnerDown {
    fn encode(self, version: Version) -> Result<Vec<u8>, TooNew> {
        let AssertedPartnerDown { epoch, draw, lossy, unknown, barred, committed_index } = self;
        let rest = (unknown, Plain((barred, committed_index)));
        encoding::encode_record(version, &(Plain((epoch, draw, lossy)), rest))
    }

    fn decode(bytes: &[u8]) -> Result<AssertedPartnerDown, StorageError> {
        let (Plain((epoch, draw, lossy)), (unknown, Plain((barred, committed_index)))) =
            encoding::decode_record(bytes, INTENT)?;
        Ok(AssertedPartnerDown { epoch, draw, lossy, unknown, barred, committed_index })
    }
}

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Returns the consequences that an assertion would have now.
    pub(crate) fn partner_down_case(&self) -> Result<PartnerDownCase, ReplicationError> {
        let lineage = self.identity.lineage().ok_or(ReplicationError::NotInitialized)?;
        let published = self.published();
        let view = self.ledger.view();
        let (member, facts) = (&published.member, published.facts(&self.clocks));
        partner_down_case(member, self.me(), lineage.epoch, &facts, view.globals()).map_err(|no| {
            match no {
                NoCase::NotServer => ReplicationError::Refused { refusal: Refusal::NotServer },
                NoCase::NobodyElse => ReplicationError::NobodyElse,
                NoCase::StillAnswers(member) => ReplicationError::StillAnswers { member },
            }
        })
    }

    /// Asserts that the others are down, if the case is still the one that was confirmed. When this
    /// returns, the member has stopped. It begins the new epoch when its process starts it again.
    pub(crate) async fn assert_partner_down(
        &self,
        epoch: u64,
        lossy: bool,
        entries_behind: u64,
        renew_known: bool,
    ) -> Result<(), ReplicationError> {
        let case = self.partner_down_case()?;
        if (case.epoch, case.lossy, case.entries_behind) != (epoch, lossy, entries_behind) {
            return Err(ReplicationError::CaseChanged);
        }
        for (member, _) in &case.others {
            if self.answers(*member).await {
                return Err(ReplicationError::StillAnswers { member: *member });
            }
        }
        let lossy = case.lossy.then(|| LossyRecovery {
            lease_seconds_max: lease_seconds_max(self.ledger.view().globals()),
            authority_over: case.authority_over && !renew_known,
        });
        let asserted = AssertedPartnerDown {
            epoch: case.epoch,
            draw: self.entropy.draw().map_err(stopped)?,
            lossy,
            unknown: self.proposals.unknown_commands()?,
            barred: self.journal.marks.lock().barred_ranges(),
            committed_index: self.metrics().local_committed.map_or(0, |id| id.index),
        };
        let intent = asserted.encode(self.identity.version.get()).map_err(stopped)?;
        // This member must promise and commit nothing more before the assertion is on its disk.
        self.lifecycle.stop();
        self.journal.close();
        self.proposals.stop();
        let stored = match self.stop_raft().await {
            Ok(()) => put_durably(&*self.log, INTENT, intent.into()).await,
            Err(error) => Err(error),
        };
        if stored.is_ok() {
            tracing::warn!(event = "partner_down_asserted", epoch, lossy = case.lossy);
        }
        // This member has stopped in any case. If nothing was stored, it starts again as it was.
        self.lifecycle.restart.notify_one();
        stored
    }

    /// Asserts partner-down after the time that `auto_partner_down` sets. It does so only in a
    /// plain pair, where this member has all committed promises.
    pub(crate) async fn assert_after_timeout(&self) -> Result<(), ReplicationError> {
        let case = self.partner_down_case()?;
        if case.lossy {
            return Err(ReplicationError::CaseChanged);
        }
        let order = self.ledger.view().globals().settings.auto_partner_down;
        self.assert_partner_down(case.epoch, case.lossy, case.entries_behind, false).await?;
        let after_seconds = order.map(|order| order.seconds);
        tracing::warn!(event = "partner_down_automatic", epoch = case.epoch, after_seconds);
        Ok(())
    }

    /// True if a member answers, even with an error. A member that makes no more promises does not
    /// count.
    async fn answers(&self, member: MemberId) -> bool {
        let others = self.others().into_iter();
        let Some((_, node)) = others.into_iter().find(|(id, _)| *id == member) else {
            return false;
        };
        // Each call opens a new connection, because the present ones may hang.
        for _ in 0..LAST_CALLS {
            let introduce = Arc::clone(&self.identity) as Arc<dyn Introduce>;
            let (transport, target) = (self.peers.transport(), Expected::Member(member));
            let lane: LaneClient<RT> =
                LaneClient::new(transport, introduce, Lane::Control, target, &node.address);
            lane.set_patience(self.patience_with([member.0]));
            let report = encode_report(&self.report(member));
            let answered = match lane.call(kind::PING, report, limits::LAST_CALL_TIMEOUT).await {
                Ok(_) => true,
                Err(error) => error.came_from_peer(),
            };
            if answered {
                return true;
            }
        }
        false
    }
}

/// Asserts a lossy partner-down for the only voter, if its log was replaced: no other disk has what
/// it has lost.
// [AV-F4]
pub(crate) async fn assert_if_unproven(
    log: &dyn LogStore,
    identity: &Identity,
    entropy: &dyn Entropy,
) -> Result<(), ReplicationError> {
    let is_asserted = log.mark(INTENT)?.is_some_and(|bytes| !bytes.is_empty());
    if is_asserted || !is_unproven(log)? {
        return Ok(());
    }
    let asserted = AssertedPartnerDown {
        epoch: identity.lineage().ok_or(ReplicationError::NotInitialized)?.epoch + 1,
        draw: entropy.draw().map_err(stopped)?,
        // `apply` takes the longest lease of the configuration.
        lossy: Some(LossyRecovery { lease_seconds_max: 0, authority_over: false }),
        unknown: Vec::new(),
        barred: Vec::new(),
        // The only voter commits each entry that is on its disk.
        committed_index: log.bounds().last.unwrap_or(0),
    };
    put_durably(log, INTENT, asserted.encode(Version::FIRST).map_err(stopped)?.into()).await
}

fn is_unproven(log: &dyn LogStore) -> Result<bool, StorageError> {
    Ok(marks::read(log, REPAIR)?.is_some_and(Repair::is_unproven))
}

/// Carries out a partner-down that was asserted before a restart. Returns the first command of the
/// new epoch if it must still be applied.
///
/// # Errors
/// If the disk failed, or stored data cannot be decoded. Nothing is lost: the next start tries
/// again.
pub(crate) async fn work_off<S: StateMachineStore>(
    log: &Arc<dyn LogStore>,
    ledger: &S,
    identity: &Identity,
    own: &MemberAddress,
) -> Result<Option<PartnerDown>, ReplicationError> {
    let intent = log.mark(INTENT)?.filter(|bytes| !bytes.is_empty());
    let intent = intent.map(|bytes| AssertedPartnerDown::decode(&bytes)).transpose()?;
    let plan: Option<PartnerDown> = marks::read(&**log, PLAN)?;
    let Some(intent) = intent else { return Ok(plan) };
    let plan = match plan.filter(|plan| plan.epoch == intent.epoch) {
        Some(plan) => {
            apply_up_to(&**log, ledger, u64::MAX)?;
            plan
        }
        None => {
            let plan = make_plan(&**log, ledger, identity.me, &intent)?;
            put_durably(&**log, PLAN, marks::encode(&plan)).await?;
            plan
        }
    };
    store_former_members(&**log, ledger, identity.me).await?;
    leave_replaced(&**log, ledger, identity.me).await?;
    begin_as_only_voter(&**log, ledger, identity.me, own)?;
    let old = identity.lineage().ok_or(ReplicationError::NotInitialized)?;
    let lineage = Lineage { cluster: old.cluster, epoch: intent.epoch, draw: intent.draw };
    identity.adopt(lineage, Origin::Founded).await?;
    if is_unproven(&**log)? {
        let complete_until = ledger.view().globals().log_time.wall.seconds();
        tracing::error!(event = "leases_lost", complete_until);
        put_durably(&**log, REPAIR, Bytes::new()).await?;
    }
    put_durably(&**log, INTENT, Bytes::new()).await?;
    tracing::warn!(event = "new_epoch_prepared", epoch = intent.epoch);
    Ok(Some(plan))
}

/// Stores how to reach the members that are asserted to be down. If one of them has asserted the
/// same, both must find each other again.
// [AV-E1] Neither is in the other's membership any more.
async fn store_former_members<S: StateMachineStore>(
    log: &dyn LogStore,
    ledger: &S,
    me: MemberId,
) -> Result<(), ReplicationError> {
    let mut former: FormerMembers = marks::read(log, FORMER)?.unwrap_or_default();
    let membership = codec::decode_mark(ledger.mark())?.last_membership;
    let others = membership.nodes().filter(|(id, _)| **id != me.0);
    former.extend(others.map(|(id, address)| (*id, address.clone())));
    put_durably(log, FORMER, marks::encode(&former)).await
}

/// Ends the state of a replaced member: it may be the last one that is left. It merges the records
/// that it was about to hand over.
async fn leave_replaced<S: StateMachineStore>(
    log: &dyn LogStore,
    ledger: &S,
    me: MemberId,
) -> Result<(), ReplicationError> {
    if marks::read::<bool>(log, HAND_OVER)?.is_some() {
        let (merged, version) = {
            let view = ledger.view();
            (merged_sequence(view.globals(), me), view.globals().version)
        };
        let records = read_journal(log, 0).collect::<Result<Vec<_>, _>>()?;
        let records = (merged + 1..).zip(records).map(|(sequence, record)| {
            let record = JournalRecord { sequence, ..record };
            (sequence, encoding::encode_journal_record(version, &record).into())
        });
        let (sender, durable) = oneshot::channel();
        let on_durable = Box::new(move |outcome| drop(sender.send(outcome)));
        log.replace_journal(records.collect(), on_durable)?;
        durable.await.unwrap_or(Err(StorageError::Closed))?;
        put_durably(log, HAND_OVER, Bytes::new()).await?;
    }
    put_durably(log, REPLACED, Bytes::new()).await
}

/// Applies all of the log, and plans the assertion. The plan lists what this member gains only by
/// entries that may not be committed.
fn make_plan<S: StateMachineStore>(
    log: &dyn LogStore,
    ledger: &S,
    me: MemberId,
    intent: &AssertedPartnerDown,
) -> Result<PartnerDown, ReplicationError> {
    let applied = codec::decode_mark(ledger.mark())?.last_log_id.map_or(0, |id| id.index);
    apply_up_to(log, ledger, intent.committed_index)?;
    let committed = {
        let view = ledger.view();
        let mut committed = ReferenceTable::default();
        for address in named_after(log, intent.committed_index)? {
            if let Some(binding) = view.binding(address) {
                committed.put(binding.clone());
            }
        }
        *committed.globals_mut() = view.globals().clone();
        committed
    };
    apply_up_to(log, ledger, u64::MAX)?;
    let planned = plan_assertion(
        &committed,
        &*ledger.view(),
        me,
        &intent.unknown,
        &intent.barred,
        intent.lossy,
    );
    let mut plan = planned.map_err(|refusal| ReplicationError::Refused { refusal })?;
    let version = ledger.view().globals().version;
    if applied > intent.committed_index || is_unproven(log)? || was_rolled_back(log, version)? {
        // An earlier attempt has applied the end of the log and ended before its plan was stored.
        // The changes by that end are not known any more, so everything is set aside. [AV-F4] The
        // same holds if that end was lost, by damage or by a rollback.
        let view = ledger.view();
        let owned = view.globals().ownership.iter();
        let owned = owned.filter(|(_, ownership)| *ownership == Ownership::Owned(me));
        plan.set_aside = owned.map(|(range, _)| range).collect();
    }
    Ok(PartnerDown { epoch: intent.epoch, ..plan })
}

/// Applies the entries up to and including `last` that are not applied yet.
pub(crate) fn apply_up_to<S: StateMachineStore>(
    log: &dyn LogStore,
    ledger: &S,
    last: u64,
) -> Result<(), ReplicationError> {
    let position = codec::decode_mark(ledger.mark())?.last_log_id;
    let next = position.map_or(0, |id| id.index + 1);
    for (index, record) in log.read(next..last.saturating_add(1))? {
        let entry = codec::entry_of_record(index, record)?;
        let content = match entry.payload {
            Payload::Blank => EntryContent::Blank,
            Payload::Normal(batch) => EntryContent::Batch(batch.0),
            Payload::Membership(membership) => {
                let stored = StoredMembership::new(Some(entry.log_id), membership);
                EntryContent::Membership(codec::encode_membership(&stored).to_vec())
            }
        };
        let position = codec::encode_log_id(&entry.log_id).to_vec();
        ledger.apply_all(vec![CommittedEntry { index, position, content }])?;
    }
    Ok(())
}

/// Returns the addresses in the commands of all entries after this index.
fn named_after(log: &dyn LogStore, index: u64) -> Result<BTreeSet<LeaseKey>, ReplicationError> {
    let mut named = BTreeSet::new();
    for (index, record) in log.read(index + 1..u64::MAX)? {
        let Payload::Normal(batch) = codec::entry_of_record(index, record)?.payload else {
            continue;
        };
        let batch = CommittedBatch::decode(&batch.0).in_any_version()?;
        let proposals = batch.map(|batch| batch.proposals).unwrap_or_default();
        for command in proposals.iter().flat_map(|proposal| &proposal.commands) {
            match command {
                Command::Bind(bind) | Command::Adopt(bind) | Command::Transfer { bind, .. } => {
                    named.extend([bind.address])
                }
                Command::Merge(merge) => named.extend([merge.record.address]),
                Command::Release { address, .. }
                | Command::ReleaseMoved { address, .. }
                | Command::Decline { address, .. }
                | Command::Reset { address }
                | Command::Revoke { address, .. }
                | Command::DeleteLease { address, .. }
                | Command::Vacate { address, .. } => named.extend([*address]),
                Command::Expire { addresses } | Command::Free { addresses } => {
                    named.extend(addresses);
                }
                _ => {}
            }
        }
    }
    Ok(named)
}

/// Returns the entry that makes a member the only voter.
pub(crate) fn entry_of_one_voter(
    id: LogId,
    member: MemberId,
    address: &MemberAddress,
) -> Result<CommittedEntry, ReplicationError> {
    let nodes = BTreeMap::from([(member.0, address.clone())]);
    let membership = Membership::new(vec![BTreeSet::from([member.0])], nodes).map_err(stopped)?;
    let stored = StoredMembership::new(Some(id), membership);
    let content = EntryContent::Membership(codec::encode_membership(&stored).to_vec());
    Ok(CommittedEntry { index: id.index, position: codec::encode_log_id(&id).to_vec(), content })
}

/// Makes this member the only voter: applies one more entry, flushes the image, and purges the log.
fn begin_as_only_voter<S: StateMachineStore>(
    log: &dyn LogStore,
    ledger: &S,
    me: MemberId,
    own: &MemberAddress,
) -> Result<(), ReplicationError> {
    let mark = codec::decode_mark(ledger.mark())?;
    let is_only_voter = mark.last_membership.voter_ids().eq([me.0]);
    let last = mark.last_log_id.map_or(0, |id| id.index);
    let log_last = log.bounds().last;
    // The ledger may have this entry already: an earlier attempt crashed after it was applied.
    let id = match mark.last_log_id {
        Some(id) if is_only_voter && log_last.is_none_or(|log_last| log_last < last) => id,
        _ => {
            let vote = log.vote().map(|bytes| codec::Reader::new("vote", bytes).vote());
            let vote_term = vote.transpose()?.map_or(0, |vote| vote.leader_id.term());
            let term = mark.last_log_id.map_or(0, |id| id.leader_id.term).max(vote_term);
            let id = LogId::new(CommittedLeaderId::new(term), last + 1);
            ledger.apply_all(vec![entry_of_one_voter(id, me, own)?])?;
            id
        }
    };
    ledger.flush()?;
    log.purge(id.index, codec::encode_log_id(&id))?;
    Ok(())
}
