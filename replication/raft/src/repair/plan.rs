//! Decides what the new log of a damaged member contains, besides its entries.

use crate::consensus::codec::{self, Reader};
use crate::consensus::log_adapter::COMMITTED;
use crate::consensus::types::Vote;
use crate::error::ReplicationError;
use crate::marks::{
    self, CLOCKS, FORMER, HAND_OVER, INTENT, NOTICE, PLAN, REBUILD, REPAIR, REPLACED, SESSION,
    SESSION_CEILING, StoredClocks, VOTERS, Voters,
};
use crate::peers::identity::{CLUSTER_KEY, LINEAGE, MEMBER, Origin, encode_lineage, read_lineage};
use bytes::Bytes;
use openraft::vote::RaftLeaderId;
use replication_ledger::Session;
use replication_member::Repair;
use storage::Marks;

/// The marks without which a member cannot find its cluster again. They have a second copy.
pub const KEPT_MARKS: &[&str] = &[
    MEMBER,
    LINEAGE,
    CLUSTER_KEY,
    VOTERS,
    FORMER,
    NOTICE,
    REPLACED,
    PLAN,
    INTENT,
    HAND_OVER,
    REPAIR,
    REBUILD,
    SESSION_CEILING,
];

/// True if the log and the ledger of a rolled-back member must be discarded before it starts. A
/// rejoin or a partner-down that an operator has begun takes precedence, and needs them.
// [AV-R1]
pub fn is_rebuild_due(marks: &Marks) -> bool {
    let has = |key| marks.get(key).is_some_and(|value| !value.is_empty());
    has(REBUILD) && has(REPLACED) && !has(HAND_OVER) && !has(INTENT)
}

/// Returns the vote of a member that may have voted in this term, and has forgotten for whom. It
/// refuses every candidate of the term, and accepts its leader.
pub(super) fn vote_for_nobody(term: u64) -> Vote {
    Vote::new(term, u64::MAX)
}

/// Returns the other voters; `None` if they are unknown.
pub(super) fn voters(marks: &Marks) -> Result<Option<Voters>, ReplicationError> {
    Ok(marks::decode(marks.get(VOTERS), VOTERS)?)
}

/// Changes the marks that are left of a log, which may lack any of its other writes.
///
/// # Errors
/// If a mark cannot be decoded.
// [AV-F2]
pub fn mark_as_unproven(marks: &mut Marks, lacks_journal: bool) -> Result<(), ReplicationError> {
    let earlier = marks::decode(marks.get(REPAIR), REPAIR)?;
    let ceiling = marks::decode(marks.get(SESSION_CEILING), SESSION_CEILING)?.unwrap_or(Session(0));
    let session = marks::decode(marks.get(SESSION), SESSION)?.unwrap_or(Session(0));
    let clocks: Option<StoredClocks> = marks::decode(marks.get(CLOCKS), CLOCKS)?;
    let lineage = marks.get(LINEAGE).cloned().map(read_lineage).transpose()?;
    let mut put = |key: &str, value| marks.insert(key.to_owned(), value);
    put(REPAIR, marks::encode(&Repair::after_damage(earlier, lacks_journal)));
    // [AV-Q3] No session may be used twice.
    put(SESSION, marks::encode(&session.max(ceiling)));
    if let Some(clocks) = clocks {
        put(CLOCKS, marks::encode(&StoredClocks { authority: None, ..clocks }));
    }
    if let Some((lineage, _)) = lineage {
        // A founder with an empty ledger would take `cluster init` for a second attempt.
        put(LINEAGE, encode_lineage(lineage, Origin::Joined));
    }
    marks.remove(COMMITTED);
    Ok(())
}

/// Returns the vote of the new log, which is not older than its last entry. The old vote may name
/// this member as the leader, and openraft ends that at a start only if the log has a membership.
pub(super) fn vote_from(vote: Option<Bytes>, last_term: u64) -> Result<Bytes, ReplicationError> {
    let vote = vote.map(|bytes| Reader::new("vote", bytes).vote()).transpose()?;
    let term = vote.map_or(0, |vote| vote.leader_id.term()).max(last_term);
    Ok(codec::encode(|writer| {
        writer.vote(&vote_for_nobody(term));
    }))
}
