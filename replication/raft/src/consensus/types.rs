//! The type configuration of openraft, and short names for its types. All other files use these
//! names.

use super::entry_responder::EntryResponder;
use bytes::Bytes;
use openraft::AsyncRuntime;
use replication_ledger::MemberId;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::collections::BTreeSet;
use std::fmt;
use std::marker::PhantomData;

/// openraft's type configuration. It is generic over the runtime, so that the same code runs in
/// production and in simulation.
pub(crate) struct Types<RT>(PhantomData<fn() -> RT>);

impl<RT: AsyncRuntime> openraft::RaftTypeConfig for Types<RT> {
    type D = EncodedBatch;
    type R = ();
    type NodeId = u64;
    type Node = MemberAddress;
    type Term = u64;
    type LeaderId = LeaderId;
    type Vote = Vote;
    type Membership = Membership;
    type MembershipEdit = openraft::ChangeMembers<u64, MemberAddress>;
    type Payload = Payload;
    type Entry = Entry;
    type AsyncRuntime = RT;
    type Responder<T>
        = EntryResponder<T>
    where
        T: openraft::OptionalSend + 'static;
    type Batch<T>
        = openraft::impls::InlineBatch<T>
    where
        T: openraft::OptionalSend + 'static;
    type ErrorSource = openraft::impls::BoxedErrorSource;
}

/// The id of a leader. There is at most one in a term, as in the Raft paper.
pub(crate) type LeaderId = openraft::vote::leader_id_std::LeaderId<u64, u64>;
/// The part of a leader's id that its entries contain: the term.
pub(crate) type CommittedLeaderId = openraft::vote::leader_id_std::CommittedLeaderId<u64>;
/// The term, the candidate, and whether a quorum granted the vote.
pub(crate) type Vote = openraft::Vote<LeaderId>;
/// Term and index of an entry.
pub(crate) type LogId = openraft::LogId<CommittedLeaderId>;
/// A blank, a batch, or a membership.
pub(crate) type Payload = openraft::EntryPayload<EncodedBatch, Membership>;
/// One log entry.
pub(crate) type Entry = openraft::Entry<CommittedLeaderId, Payload>;
/// Voters and learners with their addresses.
pub(crate) type Membership = openraft::Membership<u64, MemberAddress>;
/// Returns the voter sets of a membership: two while it changes, otherwise one.
pub(crate) fn voter_sets(membership: &Membership) -> Vec<BTreeSet<MemberId>> {
    let sets = membership.get_joint_config().iter();
    sets.map(|set| set.iter().map(|id| MemberId(*id)).collect()).collect()
}

/// A membership, and the id of the entry that set it.
pub(crate) type StoredMembership = openraft::StoredMembership<CommittedLeaderId, Membership>;
/// The last entry and the membership that a snapshot contains.
pub(crate) type SnapshotMeta = openraft::SnapshotMeta<CommittedLeaderId, Membership>;
/// A snapshot with its position.
pub(crate) type Snapshot = openraft::Snapshot<CommittedLeaderId, Membership, SnapshotData>;
/// The bytes of a snapshot.
pub type SnapshotData = Box<dyn SnapshotChunks>;
/// The metrics that openraft publishes.
pub(crate) type Metrics<RT> = openraft::RaftMetrics<Types<RT>>;

/// A snapshot that is read in chunks. It may take seconds to create, so that happens at the first
/// read.
pub trait SnapshotChunks: Send {
    /// Creates the snapshot if that was not done before, and returns its position in the log. This
    /// call blocks.
    ///
    /// # Errors
    /// If the snapshot cannot be created or read. It is useless then.
    fn prepare(&mut self) -> std::io::Result<AppliedMark>;

    /// Returns the next chunk, or `None` after the last one. This call blocks.
    ///
    /// # Errors
    /// If the snapshot cannot be read. It is useless then.
    fn next_chunk(&mut self) -> std::io::Result<Option<Bytes>>;
}

/// The position of a state machine. It is encoded by this crate, and stores keep it without
/// decoding it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AppliedMark {
    /// The last applied entry.
    pub position: Option<Vec<u8>>,
    /// The last applied membership.
    pub membership: Option<Vec<u8>>,
}

/// The encoded content of a log entry. The leader creates it once, and the members decode it when
/// they apply it.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct EncodedBatch(pub(crate) Bytes);

impl fmt::Debug for EncodedBatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "EncodedBatch({} bytes)", self.0.len())
    }
}

impl fmt::Display for EncodedBatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.0.len())
    }
}

// openraft requires serde for its data types. This crate does not use it, but its own `codec`.
impl Serialize for EncodedBatch {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(&self.0)
    }
}

impl<'de> Deserialize<'de> for EncodedBatch {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::<u8>::deserialize(deserializer).map(|bytes| EncodedBatch(bytes.into()))
    }
}

/// The address, the name and the role of a member. Every membership entry contains them for all
/// members.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct MemberAddress {
    /// The address at which other members reach it, as `host:port`.
    pub(crate) address: String,
    /// The member's name, for people.
    pub(crate) name: String,
    /// True for a witness: it votes and may lead, but serves no DHCP.
    pub(crate) witness: bool,
}

// These impls are written by hand: derived ones would require the same traits of `RT`.
impl<RT> Clone for Types<RT> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<RT> Copy for Types<RT> {}

impl<RT> Default for Types<RT> {
    fn default() -> Self {
        Types(PhantomData)
    }
}

impl<RT> fmt::Debug for Types<RT> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Types")
    }
}

impl<RT> PartialEq for Types<RT> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<RT> Eq for Types<RT> {}

impl<RT> PartialOrd for Types<RT> {
    fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
        Some(self.cmp(other))
    }
}

impl<RT> Ord for Types<RT> {
    fn cmp(&self, _: &Self) -> std::cmp::Ordering {
        std::cmp::Ordering::Equal
    }
}
