//! A [`StateMachineStore`] in memory, for tests and simulation. Its "disk" is a copy that only
//! `flush` and `restore` change.

use crate::consensus::state_machine::{SnapshotSpool, StateMachineStore};
use crate::consensus::types::{AppliedMark, SnapshotChunks, SnapshotData};
use bytes::Bytes;
use parking_lot::{MappedRwLockReadGuard, RwLock, RwLockReadGuard};
use replication_ledger::{
    Binding, BindingKey, ConfigRevision, Globals, LeaseKey, LedgerTable, LedgerView, NameEntry,
    Octets, ReferencePast, ReferenceTable,
};
use std::io;
use std::ops::Deref;
use std::sync::Arc;
use storage::encoding::{CommittedBatch, Plain};
use storage::{CommittedEntry, EntryContent, ProposalOutcome, StorageError, encoding};

/// Bytes of one chunk of a snapshot.
const CHUNK_BYTES: usize = 64 << 10;

/// The reference table of the ledger, with the position of the last applied entry. Clones share it.
#[derive(Clone, Default)]
pub struct MemoryLedger {
    inner: Arc<Inner>,
}

#[derive(Default)]
struct Inner {
    state: RwLock<State>,
    image: RwLock<Bytes>,
}

#[derive(Default)]
struct State {
    table: ReferenceTable,
    mark: AppliedMark,
}

type Encoded = (AppliedState, Vec<Identifier>, Vec<NameEntry>, Vec<ConfigRevision>);
/// Position, membership and bindings.
type AppliedState = (Option<Vec<u8>>, Option<Vec<u8>>, Vec<Binding>);
/// A remote-id (true) or a relay-id (false).
type Identifier = (bool, Octets);

impl MemoryLedger {
    /// Simulates a power failure: returns the ledger as it was last flushed.
    ///
    /// # Errors
    /// If the copy cannot be decoded, which would be a bug.
    pub fn crash(&self) -> Result<MemoryLedger, StorageError> {
        let image = self.inner.image.read().clone();
        let recovered = MemoryLedger::default();
        if !image.is_empty() {
            *recovered.inner.state.write() = State::decode(&image)?;
            *recovered.inner.image.write() = image;
        }
        Ok(recovered)
    }

    fn encoded(&self) -> Bytes {
        self.inner.state.read().encode()
    }
}

impl State {
    fn encode(&self) -> Bytes {
        let bindings: Vec<Binding> = self.table.bindings_from(LeaseKey::FIRST).cloned().collect();
        let (position, membership) = (self.mark.position.clone(), self.mark.membership.clone());
        let globals = self.table.globals().clone();
        let remembered = self.table.remembered().filter_map(|key| match key {
            BindingKey::RemoteId(value) => Some((true, value.clone())),
            BindingKey::RelayId(value) => Some((false, value.clone())),
            BindingKey::Hardware(_) | BindingKey::ClientIdentifier(_) => None,
        });
        let names = self.table.names().from(LeaseKey::FIRST);
        let names = names.map(|entry| NameEntry::clone(entry)).collect();
        let revisions = self.table.revisions().cloned().collect();
        let state = (position, membership, bindings);
        let encoded: Encoded = (state, remembered.collect(), names, revisions);
        let encoded = encoding::encode_record(globals.version, &(globals, Plain(encoded)));
        encoded.expect("a ledger holds only what its version has").into()
    }

    fn decode(bytes: &[u8]) -> Result<State, StorageError> {
        let (globals, Plain((state, remembered, names, revisions))): (Globals, Plain<Encoded>) =
            encoding::decode_record(bytes, "ledger snapshot")?;
        let (position, membership, bindings) = state;
        let mut table = ReferenceTable::default();
        for binding in bindings {
            table.put(binding);
        }
        *table.globals_mut() = globals;
        revisions.into_iter().for_each(|revision| table.keep_revision(revision));
        for entry in names {
            table.set_names(entry.address, Some(entry));
        }
        table.remember(remembered.into_iter().map(|(is_remote_id, value)| match is_remote_id {
            true => BindingKey::RemoteId(value),
            false => BindingKey::RelayId(value),
        }));
        Ok(State { table, mark: AppliedMark { position, membership } })
    }

    fn apply(&mut self, entry: CommittedEntry) -> Result<Vec<ProposalOutcome>, StorageError> {
        self.mark.position = Some(entry.position);
        let batch = match entry.content {
            EntryContent::Blank => return Ok(Vec::new()),
            EntryContent::Membership(membership) => {
                self.mark.membership = Some(membership);
                return Ok(Vec::new());
            }
            EntryContent::Batch(bytes) => {
                let in_force = self.table.globals().version;
                match CommittedBatch::decode(&bytes).in_force(in_force)? {
                    Some(batch) => batch,
                    None => return Ok(Vec::new()),
                }
            }
        };
        let senders: Vec<_> = batch.proposals.iter().map(|p| (p.member, p.sequence)).collect();
        let outcomes = replication_ledger::apply(&mut self.table, entry.index, batch);
        let proposals = senders.into_iter().zip(outcomes);
        Ok(proposals
            .map(|((member, sequence), outcomes)| ProposalOutcome { member, sequence, outcomes })
            .collect())
    }
}

impl StateMachineStore for MemoryLedger {
    type Table = ReferenceTable;
    type Past = ReferencePast;

    fn view(&self) -> impl Deref<Target = ReferenceTable> {
        let guard: MappedRwLockReadGuard<'_, ReferenceTable> =
            RwLockReadGuard::map(self.inner.state.read(), |state| &state.table);
        guard
    }

    fn past(&self) -> Result<ReferencePast, StorageError> {
        Ok(self.inner.state.read().table.past())
    }

    fn mark(&self) -> AppliedMark {
        self.inner.state.read().mark.clone()
    }

    fn apply_all(
        &self,
        entries: Vec<CommittedEntry>,
    ) -> Result<Vec<Vec<ProposalOutcome>>, StorageError> {
        let mut state = self.inner.state.write();
        entries.into_iter().map(|entry| state.apply(entry)).collect()
    }

    fn flush(&self) -> Result<(), StorageError> {
        *self.inner.image.write() = self.encoded();
        Ok(())
    }

    fn snapshot(&self) -> SnapshotData {
        Box::new(MemorySnapshot { ledger: Some(self.clone()), bytes: Bytes::new() })
    }

    fn spool(&self) -> io::Result<Box<dyn SnapshotSpool>> {
        Ok(Box::new(MemorySpool(Vec::new())))
    }

    fn restore(&self, mut snapshot: SnapshotData) -> Result<(), StorageError> {
        let read = |error| StorageError::Read {
            database: "ledger",
            what: "snapshot",
            source: Arc::new(error),
        };
        snapshot.prepare().map_err(read)?;
        let mut bytes = Vec::new();
        while let Some(chunk) = snapshot.next_chunk().map_err(read)? {
            bytes.extend_from_slice(&chunk);
        }
        *self.inner.state.write() = State::decode(&bytes)?;
        *self.inner.image.write() = bytes.into();
        Ok(())
    }
}

/// A snapshot in memory. Until the first read, it refers to the ledger.
struct MemorySnapshot {
    ledger: Option<MemoryLedger>,
    bytes: Bytes,
}

impl SnapshotChunks for MemorySnapshot {
    fn prepare(&mut self) -> io::Result<AppliedMark> {
        if let Some(ledger) = self.ledger.take() {
            self.bytes = ledger.encoded();
        }
        let state = State::decode(&self.bytes).map_err(io::Error::other)?;
        Ok(state.mark)
    }

    fn next_chunk(&mut self) -> io::Result<Option<Bytes>> {
        let chunk = self.bytes.split_to(self.bytes.len().min(CHUNK_BYTES));
        Ok((!chunk.is_empty()).then_some(chunk))
    }
}

struct MemorySpool(Vec<u8>);

impl SnapshotSpool for MemorySpool {
    fn write(&mut self, chunk: Bytes) -> io::Result<()> {
        self.0.extend_from_slice(&chunk);
        Ok(())
    }

    fn finish(self: Box<Self>) -> io::Result<SnapshotData> {
        Ok(Box::new(MemorySnapshot { ledger: None, bytes: self.0.into() }))
    }
}
