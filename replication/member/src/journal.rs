//! The journal in memory: promises, releases and declines of this member that are not merged yet.
//!
//! A survivor may serve a million clients for days. Its journal must not grow with every renewal,
//! and must be searchable by the same keys as the ledger. The time of its merge may depend only on
//! the number of addresses.
//!
//! So each address has one record: the newest, with the latest end that was promised to its client
//! (AV-J1). The disk holds the same record under its number, and replaces the older one in the same
//! write. Only if the client has moved to another line, the older one stays on the disk for the
//! history. In memory, a record is kept as the [`Binding`] that results from it. So packet threads
//! and leasequeries see the journal and the applied state together
//! ([`MemberView`](crate::MemberView)).
//!
//! A record counts until the ledger has merged its number. It is newer than the applied binding if
//! that binding was already applied when the record was made. Otherwise the later CLTT decides.
//!
//! Most records are renewals, which the indexes of the applied state already find. Only the other
//! records are indexed here. If the applied binding of a renewed address gets another client later,
//! the record is found only by its address. That takes a false partner-down.

pub(crate) mod index;

use crate::authority::BootTime;
use index::{AddressIndex, ShardedMap};
use replication_ledger::{
    Binding, BindingState, Claim, ClassNumber, ClientKey, Command, FirstTransaction,
    HardwareAddress, HeldSince, JournalKind, JournalOffsets, JournalRecord, KeyRange, LeaseKey,
    LedgerView, Line, LineCounts, MemberId, Merge, Ownership, OwnershipMap, PastTime, Prefix6,
    RecentEnds, RunningTime, Timestamp, VpnNumber, merged_sequence,
};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hash, Hasher};

/// Sub-option Agent Remote ID (RFC 3046 §3.2).
const AGENT_REMOTE_ID: u8 = 2;
/// Sub-option Relay-ID (RFC 6925).
const RELAY_ID: u8 = 12;
/// The most records of former holdings that one address keeps. Otherwise a client that changes its
/// line with each message would fill the disk.
const FORMER_HOLDINGS_MAX: u8 = 8;

/// The clocks of a member at one moment, as promises need them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PromiseTime {
    /// The boot clock.
    pub boot: BootTime,
    /// The lease clock.
    pub lease: Timestamp,
    /// The cluster's wall time.
    pub wall: Timestamp,
    /// The running time: for how long this machine has run, over all its boots.
    pub running: RunningTime,
    /// For how many milliseconds this machine has been off.
    pub off_millis: u64,
    /// The same value at the member's last contact with a quorum.
    pub contact_off_millis: u64,
}

impl PromiseTime {
    /// Converts a moment of the running time into one of the lease clock.
    fn lease_of(&self, moment: RunningTime) -> Timestamp {
        match moment {
            RunningTime::NEVER => Timestamp::NEVER,
            moment => self.lease.plus_millis(moment.millis_since(self.running)),
        }
    }

    /// Returns the cluster's wall time at the last transaction of a record.
    // [AV-T4] The time counts for which the machine has run since, and for which it was off.
    fn wall_of(&self, record: &JournalRecord) -> Timestamp {
        let off = self.off_millis.saturating_sub(record.off_millis_at_cltt());
        self.wall.plus_millis(record.cltt.millis_since(self.running).saturating_sub_unsigned(off))
    }

    /// Converts a moment of the lease clock into one of the running time.
    pub fn running_of(&self, moment: Timestamp) -> RunningTime {
        match moment {
            Timestamp::NEVER => RunningTime::NEVER,
            moment => self.running.plus_millis(moment.millis_since(self.lease)),
        }
    }
}

/// The records of one member that are not merged yet.
#[derive(Clone, Debug, Default)]
pub struct Journal {
    /// Boxed, because ascending addresses leave the nodes of a tree half empty.
    records: BTreeMap<LeaseKey, Box<Kept>>,
    /// The addresses of records that were free in the applied state. They are joined into ranges,
    /// because each change of the log reads all of them.
    allocated: OwnershipMap,
    /// Keys by which the applied state does not find a record: the hash of the key, with the
    /// address.
    by_key: AddressIndex,
    /// The keys of IPv6 records whose space the applied state lacked at the start. A repair keeps
    /// the journal, but may take back the entry that made the space.
    without_space: BTreeMap<(VpnNumber, Prefix6), LeaseKey>,
    /// The prefix lengths of these records.
    lengths_without_space: BTreeSet<u8>,
    /// For each class with a limit: how many more promises run than in the applied state.
    in_classes: BTreeMap<ClassNumber, i64>,
    /// For each line, by its hash: how many more promises and quarantines it has than in the
    /// applied state.
    on_lines: ShardedMap<(i32, i32)>,
    /// The newest record number that was ever used.
    last_sequence: u64,
    /// The DHCPv6 exchanges that have ended leases in this journal. They are not on the disk.
    pub(crate) recent_ends: RecentEnds,
}

/// The newest record of one address.
#[derive(Clone, Debug)]
pub(crate) struct Kept {
    binding: Binding,
    sequence: u64,
    base_index: u64,
    pub(crate) until: RunningTime,
    pub(crate) since: RunningTime,
    pub(crate) off_millis: u64,
    first: Option<FirstTransaction>,
    offsets: JournalOffsets,
    /// The number of older records of the address that stay on the disk.
    former_holdings: u8,
}

impl Kept {
    /// The cluster's wall time at the last transaction.
    fn recorded_at(&self) -> Timestamp {
        self.binding.cltt.log_time().plus_millis(self.offsets.wall_millis)
    }

    fn is_continued_by(&self, record: &JournalRecord) -> bool {
        self.binding.has_holder(&record.client, &record.hardware, &record.details)
    }
}

/// A key by which records are found, besides their address.
#[derive(Clone, Copy, Hash)]
pub(crate) enum Key<'a> {
    Client(&'a ClientKey),
    Hardware(&'a HardwareAddress),
    RemoteId(&'a [u8]),
    RelayId(&'a [u8]),
    Duid(&'a [u8]),
}

impl Key<'_> {
    pub(crate) fn matches(&self, binding: &Binding) -> bool {
        match self {
            Key::Client(client) => binding.client == **client,
            Key::Hardware(hardware) => binding.hardware == **hardware,
            Key::Duid(duid) => binding.ipv6().is_some_and(|lease| *lease.duid() == **duid),
            Key::RemoteId(remote_id) => {
                binding.relay_sub_option(AGENT_REMOTE_ID) == Some(*remote_id)
            }
            Key::RelayId(relay_id) => binding.relay_sub_option(RELAY_ID) == Some(*relay_id),
        }
    }

    pub(crate) fn hashed(self) -> u64 {
        hash_of(self)
    }

    pub(crate) fn of(binding: &Binding) -> impl Iterator<Item = Key<'_>> {
        let remote_id = binding.relay_sub_option(AGENT_REMOTE_ID).map(Key::RemoteId);
        let always = [Key::Client(&binding.client), Key::Hardware(&binding.hardware)];
        always
            .into_iter()
            .chain(remote_id)
            .chain(binding.relay_sub_option(RELAY_ID).map(Key::RelayId))
            .chain(binding.ipv6().map(|lease| Key::Duid(lease.duid())))
    }
}

fn hash_of(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

impl Journal {
    /// Loads the records from the disk, in order. `last_sequence` is the newest number that the disk
    /// counts as used. `applied` must have all entries that are known to be committed, because each
    /// record takes over what it lacks from the applied binding.
    pub fn load(
        applied: &impl LedgerView,
        records: impl Iterator<Item = JournalRecord>,
        last_sequence: u64,
        now: PromiseTime,
    ) -> Journal {
        let mut journal = Journal { last_sequence, ..Journal::default() };
        for record in records {
            journal.take(applied, &record, now);
            if let Some(lease) = record.details.v6()
                && applied.globals().spaces.key_of(lease.vpn(), lease.prefix).is_none()
            {
                journal.without_space.insert((lease.vpn(), lease.prefix), record.address);
                journal.lengths_without_space.insert(lease.prefix.len);
            }
        }
        journal
    }

    /// The number for the next record.
    pub(crate) fn next_sequence(&self) -> u64 {
        self.last_sequence + 1
    }

    /// The newest record number that was ever used.
    pub fn last_sequence(&self) -> u64 {
        self.last_sequence
    }

    /// Never uses numbers up to this one again, because they are merged. After the loss of a disk,
    /// the journal may not contain them.
    pub(crate) fn skip_to(&mut self, merged: u64) {
        self.last_sequence = self.last_sequence.max(merged);
    }

    /// The number of addresses that have a record.
    pub fn len(&self) -> usize {
        self.records.len()
    }

    /// True if no address has a record.
    pub fn is_empty(&self) -> bool {
        self.records.is_empty()
    }

    /// Removes all records, because they are merged, and returns them.
    pub fn clear(&mut self) -> Journal {
        let empty = Journal { last_sequence: self.last_sequence, ..Journal::default() };
        std::mem::replace(self, empty)
    }

    /// Adds a record. Returns the number of the record that it replaces.
    pub(crate) fn take(
        &mut self,
        applied: &impl LedgerView,
        record: &JournalRecord,
        now: PromiseTime,
    ) -> Option<u64> {
        let address = record.address;
        let committed = applied.binding(address);
        let binding = bound_by(self.newest(applied, address), record, now);
        let before = self.records.remove(&address);
        if let Some(before) = &before {
            self.unindex(before);
        }
        if let Some(counted) = before.as_ref().map(|before| &before.binding).or(committed) {
            self.count(counted, -1);
        }
        self.count(&binding, 1);
        // A Relay-ID is always indexed, because another server may commit a different one later.
        let needs_index = |key: &Key<'_>| {
            matches!(key, Key::RelayId(_)) || !committed.is_some_and(|known| key.matches(known))
        };
        for key in Key::of(&binding).filter(needs_index) {
            self.by_key.insert(key.hashed(), address);
        }
        let former_holdings = before.as_ref().map_or(0, |before| before.former_holdings);
        let stays = former_holdings < FORMER_HOLDINGS_MAX
            && before.as_ref().is_some_and(|before| !before.is_continued_by(record));
        let before = before.filter(|_| !stays);
        // [AV-I6] The record is newer than the binding that it replaces, whatever the clocks show.
        let clock = &applied.globals().wall_clock;
        let replaced = committed.filter(|known| known.changed_index <= record.base_index);
        let replaced = replaced.map_or(Timestamp(0), |known| clock.time_of(known.cltt.next()));
        let logged = binding.cltt.log_time();
        let offsets = JournalOffsets {
            wall_millis: now.wall_of(record).max(replaced).millis_since(logged),
            running_millis: record.cltt.millis_since(RunningTime(logged.0)),
            running_until: record.until,
            logged_until: Timestamp(0),
        };
        let kept = Kept {
            binding,
            offsets,
            sequence: record.sequence,
            base_index: record.base_index,
            until: record.until,
            since: record.since,
            off_millis: record.off_millis,
            first: record.first,
            former_holdings: former_holdings + u8::from(stays),
        };
        self.records.insert(address, Box::new(kept));
        let owner = applied.is_free(address).then_some(Ownership::Owned(record.member));
        self.allocated.set(KeyRange::one(address), owner);
        self.last_sequence = self.last_sequence.max(record.sequence);
        before.map(|before| before.sequence)
    }

    /// Adds `change` to the counts of the classes and lines of a binding.
    fn count(&mut self, binding: &Binding, change: i32) {
        let is_active = binding.state == BindingState::Active;
        for class in binding.classes.numbers().iter().filter(|_| is_active) {
            *self.in_classes.entry(*class).or_default() += i64::from(change);
        }
        for line in binding.counted_lines() {
            let (active, declined) =
                self.on_lines.entry(hash_of((binding.address.vpn, line))).or_default();
            *(if is_active { active } else { declined }) += change;
        }
    }

    fn unindex(&mut self, kept: &Kept) {
        for key in Key::of(&kept.binding) {
            self.by_key.remove(key.hashed(), kept.binding.address);
        }
    }

    /// The record of a promise that this client has already. A new promise must not end earlier.
    pub(crate) fn promised_before(&self, claim: Claim<'_>) -> Option<&Kept> {
        let kept = self.records.get(&claim.address)?;
        let theirs = claim.continues(&kept.binding) && kept.binding.state == BindingState::Active;
        theirs.then_some(kept)
    }

    /// Returns the first transaction of the holding that a new record belongs to.
    // [AV-J2] A record that replaces others keeps the time of the first.
    pub(crate) fn first_of(
        &self,
        record: &JournalRecord,
        is_renewal: bool,
    ) -> Option<FirstTransaction> {
        let before = self.records.get(&record.address);
        let JournalRecord { cltt: at, off_millis, .. } = *record;
        let first = match before.filter(|before| before.is_continued_by(record)) {
            Some(before) => before.first?,
            None => FirstTransaction { at, off_millis, has_restarted: Some(false) },
        };
        // [AV-Q13] Later renewals must not hide that the client has restarted.
        Some(if is_renewal {
            first
        } else {
            FirstTransaction { has_restarted: Some(true), ..first }
        })
    }

    /// The binding that results from the record of an address, if it is newer than the applied one.
    // [AV-I6]
    pub(crate) fn shown(
        &self,
        applied: &impl LedgerView,
        me: MemberId,
        address: LeaseKey,
    ) -> Option<&Binding> {
        let kept = self.records.get(&address)?;
        let is_newer = |known: &Binding| {
            known.changed_index <= kept.base_index || known.cltt <= kept.binding.cltt
        };
        let counts = kept.sequence > merged_sequence(applied.globals(), me)
            && applied.binding(address).is_none_or(is_newer);
        counts.then_some(&kept.binding)
    }

    /// The same for leasequeries. They compare the cluster's wall time, as the merge will, because
    /// the lease clocks of isolated members omit different outages.
    // [AV-T4]
    pub(crate) fn reported(
        &self,
        applied: &impl LedgerView,
        me: MemberId,
        address: LeaseKey,
    ) -> Option<&Binding> {
        let kept = self.records.get(&address)?;
        let is_newer = |known: &Binding| {
            known.changed_index <= kept.base_index
                || applied.globals().wall_clock.time_of(known.cltt) <= kept.recorded_at()
        };
        let counts = kept.sequence > merged_sequence(applied.globals(), me)
            && applied.binding(address).is_none_or(is_newer);
        counts.then_some(&kept.binding)
    }

    /// The cluster's wall time at the last transaction of an address's record.
    pub(crate) fn recorded_at(&self, address: LeaseKey) -> Option<Timestamp> {
        self.records.get(&address).map(|kept| kept.recorded_at())
    }

    /// See [`LedgerView::journal_offsets`]. `binding` may be a copy.
    pub(crate) fn offsets(&self, binding: &Binding) -> Option<JournalOffsets> {
        let kept = self.records.get(&binding.address)?;
        let is_same = (kept.binding.cltt, kept.binding.changed_index)
            == (binding.cltt, binding.changed_index);
        is_same.then_some(kept.offsets)
    }

    fn newest<'a>(
        &'a self,
        applied: &'a impl LedgerView,
        address: LeaseKey,
    ) -> Option<&'a Binding> {
        let committed = applied.binding(address);
        match self.records.get(&address) {
            Some(kept)
                if committed.is_none_or(|known| {
                    known.changed_index <= kept.base_index || known.cltt <= kept.binding.cltt
                }) =>
            {
                Some(&kept.binding)
            }
            _ => committed,
        }
    }

    /// Addresses of records that have this key, if the applied state does not find them by it,
    /// ascending from `first`. Equal hashes may add other addresses.
    pub(crate) fn addresses_by(
        &self,
        key: Key<'_>,
        first: LeaseKey,
    ) -> impl Iterator<Item = LeaseKey> + use<'_> {
        self.by_key.range(key.hashed(), first)
    }

    /// The key of an IPv6 record whose space was missing at the start.
    pub(crate) fn key_without_space(&self, vpn: VpnNumber, prefix: Prefix6) -> Option<LeaseKey> {
        self.without_space.get(&(vpn, prefix)).copied()
    }

    /// The prefix lengths of all such records.
    pub(crate) fn lengths_without_space(&self) -> impl Iterator<Item = u8> + '_ {
        self.lengths_without_space.iter().copied()
    }

    /// Addresses from `first` on that have a record, ascending.
    pub(crate) fn addresses_from(&self, first: LeaseKey) -> impl Iterator<Item = LeaseKey> + '_ {
        self.records.range(first..).map(|(address, _)| *address)
    }

    /// Addresses from `first` on that have a record, but no committed binding, ascending.
    pub(crate) fn new_addresses(&self, first: LeaseKey) -> impl Iterator<Item = LeaseKey> + '_ {
        let new = self.records.range(first..).filter(|(_, kept)| kept.binding.changed_index == 0);
        new.map(|(address, _)| *address)
    }

    /// Addresses that have a record, and are free in the applied state. This includes those that
    /// have had a client before.
    pub(crate) fn allocated_ranges(&self) -> impl Iterator<Item = KeyRange> + '_ {
        self.allocated.iter().map(|(range, _)| range)
    }

    /// The parts of [`Journal::allocated_ranges`] that are in this range.
    pub(crate) fn allocated_within(&self, range: KeyRange) -> impl Iterator<Item = KeyRange> + '_ {
        self.allocated.within(range).map(|(part, _)| part)
    }

    /// How many more promises run for this class than in the applied state; negative if fewer.
    pub(crate) fn held_in_class(&self, class: ClassNumber) -> i64 {
        self.in_classes.get(&class).copied().unwrap_or(0)
    }

    /// The counts of a line with the promises and quarantines of this journal. `applied` are those
    /// of the applied state.
    pub(crate) fn counts_of_line(
        &self,
        applied: LineCounts,
        vpn: VpnNumber,
        line: Line<'_>,
    ) -> LineCounts {
        let (active, declined) = self.on_lines.get(hash_of((vpn, line))).copied().unwrap_or((0, 0));
        LineCounts {
            active: applied.active.saturating_add_signed(active),
            declined: applied.declined.saturating_add_signed(declined),
        }
    }
}

/// Returns the binding of an address after a journal record. `known` is the binding before it.
fn bound_by(known: Option<&Binding>, record: &JournalRecord, now: PromiseTime) -> Binding {
    let same =
        known.filter(|known| known.state != BindingState::Free && record.claim().continues(known));
    let continues = same.filter(|known| known.state == BindingState::Active);
    let until = now.lease_of(record.until);
    let (state, until) = match record.kind {
        JournalKind::Promise => {
            (BindingState::Active, continues.map_or(until, |known| known.until.max(until)))
        }
        JournalKind::Release => (BindingState::Released, until),
        JournalKind::Decline => (BindingState::Declined, until),
    };
    let cltt = PastTime::at(now.lease_of(record.cltt));
    let first = record.first.map_or(record.since, |first| first.at);
    Binding {
        address: record.address,
        state,
        client: record.client.clone(),
        hardware: record.hardware,
        state_since: match state {
            BindingState::Active => continues
                .map_or(PastTime::at(now.lease_of(record.since)), |known| known.state_since),
            _ => cltt,
        },
        held_since: continues
            .filter(|it| {
                it.has_open_holding()
                    && it.has_holder(&record.client, &record.hardware, &record.details)
            })
            .map_or(HeldSince::at(now.lease_of(first)), |known| known.held_since),
        until,
        // [AV-I6] The CLTT is later than that of the binding before, even if a clock went back.
        // Requestors believe the reply with the latest CLTT. After a restart, the binding may be one
        // that was committed after the record.
        cltt: known
            .filter(|known| known.changed_index <= record.base_index)
            .map_or(cltt, |known| cltt.max(known.cltt.next())),
        end_index: known.map_or(0, |known| known.end_index),
        changed_index: known.map_or(0, |known| known.changed_index),
        promised_by: record.member,
        giaddr: match same {
            Some(known) if record.giaddr.is_unspecified() => known.giaddr,
            _ => record.giaddr,
        },
        details: record.details.clone().or(same.map(|known| &known.details)),
        classes: record.classes.clone(),
    }
}

/// Returns the commands that merge records, in the order in which they must be applied. `follows`
/// is the number of the record that was sent or merged last. All records must be durable: after a
/// crash, the number of a lost record is used again for another one.
// [AV-T2] A promise is merged with the time that it has left, by the running time of its member.
pub fn plan_merges(
    records: impl IntoIterator<Item = JournalRecord>,
    mut follows: u64,
    now: PromiseTime,
) -> Vec<Command> {
    let merged = follows;
    let merges = records.into_iter().filter(|record| record.sequence > merged).map(|record| {
        let off = now.off_millis.saturating_sub(record.off_millis);
        let left = record.until.millis_since(now.running);
        let is_over = left <= i64::try_from(off).unwrap_or(i64::MAX);
        let (sent_at, sent_wall) = (now.running, Some(now.wall));
        let merge =
            Merge { follows, sent_at, sent_wall, is_over, off_millis: now.off_millis, record };
        follows = merge.record.sequence;
        Command::Merge(Box::new(merge))
    });
    merges.collect()
}
