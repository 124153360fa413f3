//! Hand-over: a replaced member gives its promises to the newer epoch.
//!
//! A member that was asserted to be down returns, perhaps with promises that no other member has.
//! It must promise nothing more. Its promises must reach the newer epoch once, whatever crashes
//! meanwhile.
//!
//! A peer refuses the lineage of this member. From then on its phase is `Replaced`, and a mark on
//! its disk keeps that over restarts. An operator starts the hand-over with a join token of the
//! newer epoch. The member requests the number of its newest record that is merged there. It stores
//! the list of its other promises as its journal, and sends it in order over the join lane. The
//! receiver proposes each record as a `Merge`. After that, the member returns under a new id, with
//! empty databases, as any new member does.
//!
//! A member that was removed or set back, or whose state differs, hands over its journal to its own
//! epoch in the same way. The receiver first removes it (`rejoin.rs`).
//!
//! The rules are AV-E1 and section 5 of docs/develop/promises.md, "a lost member that returns".
//! `replication_member::plan_hand_over` decides which promises are handed over.
//!
//! A hand-over can be interrupted at any point:
//!
//! - *A crash between two messages*: the journal has the planned list, and the receiver says how
//!   much of it is merged.
//! - *A record that is refused* ends the attempt with the reason. No record is deleted here before
//!   all are merged.
//! - *The receiver may be replaced, too*: the next receiver gets all records from the first one on,
//!   because none is merged there.

use super::new_epoch::apply_up_to;
use crate::consensus::codec::{self, Reader};
use crate::consensus::state_machine::StateMachineStore;
use crate::context::{Context, stopped};
use crate::error::{Malformed, ReplicationError};
use crate::limits;
use crate::marks::{self, HAND_OVER, REPLACED};
use crate::peers::identity::put_durably;
use crate::peers::join_token::JoinToken;
use crate::peers::leader_request::{decode_result, encode_result};
use crate::peers::transport::{Lineage, ShownCertificate, kind};
use crate::proposals::journal::read_journal;
use bytes::Bytes;
use openraft::AsyncRuntime;
use replication_ledger::{
    Command, JournalRecord, LedgerView, MemberId, Merge, Merged, Outcome, Salt, Version,
    merged_sequence,
};
use replication_member::{
    Event, Phase, PromiseTime, Receiver, ReplacedReason, journal_to_hand_over,
    limits as member_limits, needs_log_of, plan_hand_over, plan_merges,
};
use storage::{StorageError, encoding};
use tokio::sync::oneshot;

/// The result of a hand-over.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HandedOver {
    /// Number of records that the newer epoch has now.
    pub records: u64,
    /// Number of records that became a conflict in this attempt: the newer epoch has promised their
    /// addresses to other clients.
    pub conflicts: u64,
}

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// True if the cluster continued without this member.
    pub(crate) fn is_replaced(&self) -> bool {
        self.published().standing.phase == Phase::Replaced
    }

    /// Sends everything that this member has promised to the newer epoch.
    pub(crate) async fn hand_over(
        &self,
        address: &str,
        token: JoinToken,
    ) -> Result<HandedOver, ReplicationError> {
        let _handing_over = self.handing_over.lock().await;
        let lineage = self.identity.lineage().ok_or(ReplicationError::NotInitialized)?;
        let unreachable =
            |source| ReplicationError::Unreachable { address: address.to_owned(), source };
        let lane = self.open_join_lane(address, token.authority).await.map_err(unreachable)?;
        let ask = async |commands: &[Command]| {
            let version = self.identity.version.get();
            let request = HandOverRequest::new(token.secret, lineage, self.me(), version, commands);
            let answer =
                lane.call(kind::RETURN, request.encode(), limits::LEADER_REQUEST_TIMEOUT).await;
            decode_result(answer.map_err(unreachable)?, |reader| {
                let (merged_sequence, epoch_index) = (reader.u64()?, reader.u64()?);
                let (known_index, needs_log) = (reader.u64()?, reader.bool()?);
                let receiver = Receiver { merged_sequence, epoch_index, known_index, needs_log };
                Ok((receiver, reader.u64()?))
            })
        };
        let (receiver, _) = ask(&[]).await?;
        self.stop_for_good().await?;
        self.prepare_hand_over(receiver).await?;
        let mut merged = receiver.merged_sequence;
        // Records that an earlier attempt has brought there.
        let is_there = |record: &Result<JournalRecord, StorageError>| {
            record.as_ref().is_ok_and(|record| record.sequence <= merged)
        };
        let there = read_journal(&*self.log, 0).take_while(is_there).count() as u64;
        let mut handed = HandedOver { records: there, conflicts: 0 };
        loop {
            let records = read_journal(&*self.log, merged).take(member_limits::MERGE_RECORDS_MAX);
            let records = records.collect::<Result<Vec<JournalRecord>, _>>()?;
            let Some(last) = records.last().map(|record| record.sequence) else { break };
            handed.records += records.len() as u64;
            let (_, conflicts) = ask(&plan_merges(records, merged, self.promise_time())).await?;
            handed.conflicts += conflicts;
            merged = last;
        }
        let HandedOver { records, conflicts } = handed;
        tracing::warn!(event = "leases_handed_over", records, conflicts);
        Ok(handed)
    }

    /// Ends the service of a silent member that has not heard of its removal.
    async fn stop_for_good(&self) -> Result<(), ReplicationError> {
        if !self.is_out() {
            self.notify(Event::Refused(ReplacedReason::Removed));
        }
        let is_out = async {
            while !self.is_out() {
                RT::sleep(limits::REPORT_INTERVAL).await;
            }
        };
        RT::timeout(limits::LEADER_REQUEST_TIMEOUT, is_out).await.map_err(stopped)
    }

    fn promise_time(&self) -> PromiseTime {
        let applied = self.ledger.view().globals().log_time;
        let standing = &self.published().standing;
        standing.promise_time(self.clocks.boot(), self.clocks.wall(), applied)
    }

    /// Stores the list of records for the hand-over, before any of it is sent.
    async fn prepare_hand_over(&self, receiver: Receiver) -> Result<(), ReplicationError> {
        if marks::read::<bool>(&*self.log, HAND_OVER)?.is_some() {
            return Ok(());
        }
        self.stop_raft().await?;
        // A member whose state differs has no such mark yet, and must not serve after a restart.
        let reason = marks::read::<ReplacedReason>(&*self.log, REPLACED)?;
        if reason.is_none() {
            put_durably(&*self.log, REPLACED, marks::encode(&ReplacedReason::Removed)).await?;
        }
        // This includes entries that may not be committed. The others may have committed them, and
        // answered clients.
        apply_up_to(&*self.log, &*self.ledger, u64::MAX)?;
        let (now, version) = (self.promise_time(), self.identity.version.get());
        let session = self.published().standing.session;
        let records = {
            let view = self.ledger.view();
            let journal = read_journal(&*self.log, 0).collect::<Result<Vec<_>, _>>()?;
            let journal = journal_to_hand_over(journal, reason, receiver);
            let planned = plan_hand_over(&*view, journal, self.me(), session, receiver, now);
            let encoded = planned.map(|record| {
                (record.sequence, encoding::encode_journal_record(version, &record).into())
            });
            encoded.collect()
        };
        let (sender, durable) = oneshot::channel();
        let on_durable = Box::new(move |outcome| drop(sender.send(outcome)));
        self.log.replace_journal(records, on_durable)?;
        durable.await.unwrap_or(Err(StorageError::Closed))?;
        put_durably(&*self.log, HAND_OVER, marks::encode(&true)).await
    }

    /// Merges records of a replaced member. The answer says how much this epoch has of that
    /// member's promises. Also returns whether the member had a valid token.
    pub(crate) async fn receive_hand_over(
        &self,
        body: Bytes,
        shown: Option<&ShownCertificate>,
    ) -> (Bytes, bool) {
        let received = self.take_records(body, shown).await;
        if let Err(error) = &received {
            tracing::warn!(event = "hand_over_refused", reason = %error);
        }
        let answer = encode_result(&received, |writer, (receiver, conflicts)| {
            writer.u64(receiver.merged_sequence).u64(receiver.epoch_index);
            writer.u64(receiver.known_index).bool(receiver.needs_log).u64(*conflicts);
        });
        (answer, received.is_ok())
    }

    async fn take_records(
        &self,
        body: Bytes,
        shown: Option<&ShownCertificate>,
    ) -> Result<(Receiver, u64), ReplicationError> {
        let request = HandOverRequest::decode(body)?;
        let HandOverRequest { token, lineage: Lineage { cluster, epoch, draw }, member, .. } =
            request;
        let own = self.identity.lineage().ok_or(ReplicationError::NotInitialized)?;
        if cluster != own.cluster || (epoch, draw) > (own.epoch, own.draw) {
            return Err(ReplicationError::NotReplaced);
        }
        // The token stays valid, because the member joins with it afterwards.
        self.check_token(token)?;
        self.check_holder(token, None)?;
        let merges = request.merges()?;
        if merges.iter().any(|merge| merge.record.member != member) {
            return Err(ReplicationError::NoSuchMember { member });
        }
        let is_same_epoch = request.lineage == own;
        let member = match is_same_epoch {
            true => self.retire(member, shown).await.map(|()| member)?,
            false => self.id_of_former(member, epoch, shown).await?,
        };
        // A backup from before the first IPv6 configuration has no salt, and a merge adds a space.
        let has_ipv6 = merges.iter().any(|merge| merge.record.details.v6().is_some());
        let needs_salt = {
            let view = self.ledger.view();
            view.globals().spaces.needs_salt() && view.globals().version > Version::FIRST
        };
        if has_ipv6 && needs_salt {
            let salt = Salt(self.entropy.draw().map_err(stopped)?);
            self.commit_one(Command::SetSalt(salt), "merging the lease records").await?;
        }
        let commands = merges.into_iter().map(|merge| {
            let record = JournalRecord { member, ..merge.record };
            Command::Merge(Box::new(Merge { record, ..merge }))
        });
        let mut conflicts = 0;
        for outcome in self.propose_and_wait(commands.collect()).await {
            match outcome {
                Ok(Outcome::Merged(merged)) => conflicts += u64::from(merged == Merged::Conflict),
                Ok(Outcome::Refused(refusal)) => return Err(ReplicationError::Refused { refusal }),
                _ => return Err(ReplicationError::NoQuorum { what: "merging the lease records" }),
            }
        }
        let view = self.ledger.view();
        let globals = view.globals();
        if is_same_epoch {
            // This epoch has every committed entry, so it lacks only the journal.
            let merged_sequence = merged_sequence(globals, member);
            let (epoch_index, known_index) = (u64::MAX, u64::MAX);
            let receiver = Receiver { merged_sequence, epoch_index, known_index, needs_log: false };
            return Ok((receiver, conflicts));
        }
        let receiver = Receiver {
            merged_sequence: merged_sequence(globals, member),
            epoch_index: globals.assertion.map_or(0, |assertion| assertion.index),
            known_index: globals.assertion.map_or(0, |assertion| assertion.known_index),
            needs_log: needs_log_of(epoch, own.epoch, globals),
        };
        Ok((receiver, conflicts))
    }
}

/// A part of the promises of a replaced member.
pub(crate) struct HandOverRequest {
    pub(crate) token: u128,
    /// The lineage of the replaced member.
    pub(crate) lineage: Lineage,
    pub(crate) member: MemberId,
    /// They are decoded only after a valid token.
    encoded_merges: Vec<Bytes>,
}

impl HandOverRequest {
    pub(crate) fn new(
        token: u128,
        lineage: Lineage,
        member: MemberId,
        version: Version,
        commands: &[Command],
    ) -> HandOverRequest {
        let merges = commands.iter().filter_map(|command| match command {
            Command::Merge(merge) => Some(encoding::encode_merge(version, merge).into()),
            _ => None,
        });
        HandOverRequest { token, lineage, member, encoded_merges: merges.collect() }
    }

    pub(crate) fn encode(&self) -> Bytes {
        codec::encode(|writer| {
            self.lineage.write(writer.u128(self.token));
            writer.u64(self.member.0).list(self.encoded_merges.iter(), |writer, merge| {
                writer.bytes(merge);
            });
        })
    }

    pub(crate) fn decode(body: Bytes) -> Result<HandOverRequest, Malformed> {
        let mut reader = Reader::new("lease records from a replaced member", body);
        let (token, lineage) = (reader.u128()?, Lineage::read(&mut reader)?);
        let member = MemberId(reader.u64()?);
        let encoded_merges = reader.list(Reader::bytes)?;
        reader.finish(HandOverRequest { token, lineage, member, encoded_merges })
    }

    pub(crate) fn merges(&self) -> Result<Vec<Merge>, StorageError> {
        let merges = self.encoded_merges.iter();
        merges.map(|bytes| encoding::decode_merge(bytes)).collect()
    }
}
