//! Committed log entries on their way into the ledger, and the outcomes of their proposals.

use crate::format::encoding::CommittedBatch;
use bytes::Bytes;
use replication_ledger::{MemberId, Outcome};

/// A committed log entry for the ledger.
#[derive(Clone, Debug)]
pub struct CommittedEntry {
    /// Log index of the entry.
    pub index: u64,
    /// Encoded log id, opaque here. `LedgerStore::position` returns it after a restart.
    pub position: Vec<u8>,
    /// Content of the entry.
    pub content: EntryContent,
}

impl CommittedEntry {
    /// Returns the size of the content.
    pub fn bytes_len(&self) -> usize {
        match &self.content {
            EntryContent::Batch(batch) => batch.len(),
            EntryContent::Membership(membership) => membership.len(),
            EntryContent::Blank => 0,
        }
    }
}

/// Content of a log entry.
#[derive(Clone, Debug)]
pub enum EntryContent {
    /// An encoded [`replication_ledger::Batch`].
    Batch(Bytes),
    /// An encoded cluster membership, opaque here.
    Membership(Vec<u8>),
    /// No content.
    Blank,
}

/// Outcomes of one proposal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ProposalOutcome {
    /// Member that sent the proposal.
    pub member: MemberId,
    /// Number that the sender gave to the proposal.
    pub sequence: u64,
    /// One outcome for each command.
    pub outcomes: Vec<Outcome>,
}

/// A committed entry after its decoding.
pub(crate) struct Decoded {
    pub(crate) index: u64,
    pub(crate) position: Vec<u8>,
    pub(crate) content: DecodedContent,
}

pub(crate) enum DecodedContent {
    Batch(CommittedBatch),
    Membership(Vec<u8>),
    Blank,
}

impl Decoded {
    /// Decodes an entry. If it cannot be read, the version in force decides later whether this is
    /// an error.
    pub(crate) fn of(entry: CommittedEntry) -> Decoded {
        let content = match entry.content {
            EntryContent::Batch(bytes) => DecodedContent::Batch(CommittedBatch::decode(&bytes)),
            EntryContent::Membership(membership) => DecodedContent::Membership(membership),
            EntryContent::Blank => DecodedContent::Blank,
        };
        Decoded { index: entry.index, position: entry.position, content }
    }
}
