//! Remembers on the disk from which free addresses a member may have proposed promises.
//!
//! A member proposes promises from its own free addresses, and may crash before it learns their
//! outcome. The others may commit some of them, although they are not in its log. If it then served
//! without a quorum, it could promise the same addresses to other clients.
//!
//! So an address is *marked* on the disk before it is proposed. Addresses that are marked when the
//! process starts are *barred*: none that is free is given out until this member has returned
//! (AV-Q8). By then its log holds everything that was committed, and commands of its earlier
//! sessions are refused. So all marks are deleted.
//!
//! Each mark costs a sync, and each marked address is one fewer to serve from after a crash. So a
//! mark is a *window* of the next free addresses, and old windows are dropped. Each write replaces
//! all marks. It has the windows, and every address whose proposal is not decided.
//!
//! With thousands of small pools, some window is used up by nearly every proposal. So a write also
//! adds the next window of each pool that was used since the last write. After a start, each pool's
//! first client would need a write too, so such a write also adds windows in unused pools.

mod windows;

use replication_ledger::{Command, KeyRange, Layout, LeaseKey, LedgerView, MemberId};
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use windows::{Opening, Windows};

/// The maximum number of pools with windows. It limits the size of a write.
const POOLS_MAX: usize = 16_384;
/// With fewer pools in use, an unused pool gets no window.
const POOLS_BEFORE_DOUBLING: usize = 16;
/// The average number of pools that one write compares with the configuration.
const POOLS_CHECKED_PER_WRITE: usize = 256;

/// The addresses from which a member may have proposed promises.
#[derive(Clone, Debug)]
pub struct Marks {
    me: MemberId,
    /// The marks that the disk had when the process started.
    barred: Vec<KeyRange>,
    /// The windows of each pool. Each is in every write from its first one until it is dropped.
    pools: BTreeMap<KeyRange, Windows>,
    /// The number of pools with windows at which unused pools get windows again.
    next_doubling: usize,
    /// The number of writes since `pools` was compared with the configuration.
    unchecked_writes: usize,
    /// The newest proposed address of each pool that was used since the last write.
    used: BTreeMap<KeyRange, LeaseKey>,
    /// The free addresses of each proposal without an outcome.
    undecided: BTreeMap<Undecided, Vec<LeaseKey>>,
    /// The number of the newest proposal. A write has that of its proposal.
    number: u64,
    /// The number of the newest write that is durable.
    durable: u64,
    /// The number of the newest proposal before the last return.
    returned: u64,
}

/// Identifies a proposal of free addresses until [`Marks::decided`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Undecided(u64);

/// What must happen for a proposal of free addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Marking {
    /// The proposal.
    pub proposal: Undecided,
    /// The marks that must replace those on the disk before it is sent; `None` if it is marked.
    /// Writes must be queued in the order of the calls of [`Marks::mark`].
    pub write: Option<Vec<KeyRange>>,
}

impl Marks {
    /// Creates the marks from those that the disk holds.
    pub fn load(me: MemberId, barred: Vec<KeyRange>) -> Marks {
        Marks {
            me,
            barred,
            pools: BTreeMap::new(),
            next_doubling: POOLS_BEFORE_DOUBLING,
            unchecked_writes: 0,
            used: BTreeMap::new(),
            undecided: BTreeMap::new(),
            number: 0,
            durable: 0,
            returned: 0,
        }
    }

    /// Marks the free addresses that these commands promise. Returns `None` if there are none.
    pub fn mark(&mut self, commands: &[Command], view: &impl LedgerView) -> Option<Marking> {
        let addresses = commands.iter().filter_map(Command::bind).map(|bind| bind.address);
        let free: Vec<LeaseKey> = addresses.filter(|address| view.is_free(*address)).collect();
        if free.is_empty() {
            return None;
        }
        self.number += 1;
        let (mut must_write, mut opened, mut used) = (false, BTreeSet::new(), Vec::new());
        let known_pools = self.pools.len();
        for address in &free {
            let Some(pool) = Layout::of(view).pool_of(*address) else {
                must_write = true;
                continue;
            };
            let opening = Opening { me: self.me, pool, view, write: self.number };
            let windows = self.pools.entry(pool).or_default();
            let first_write = windows.first_write_with(*address);
            must_write |= first_write.is_none_or(|write| write > self.durable);
            // Addresses that are drawn at random would each push out the window before.
            if first_write.is_none() && opened.insert(pool) {
                windows.open(*address, &opening);
            }
            used.push((pool, *address));
        }
        if self.pools.len() > known_pools && known_pools >= self.next_doubling {
            self.double_pools(view);
        }
        if must_write {
            self.prepare_write(&opened, view);
        }
        self.used.extend(used);
        let proposal = Undecided(self.number);
        self.undecided.insert(proposal, free);
        Some(Marking { proposal, write: must_write.then(|| self.all()) })
    }

    /// Adds a first window to as many unused pools as have windows already.
    fn double_pools(&mut self, view: &impl LedgerView) {
        // The search reads all pools, so it is not repeated if it finds too few.
        self.next_doubling = 2 * self.pools.len();
        let count_max = POOLS_MAX.min(self.next_doubling);
        for pool in Layout::of(view).pools() {
            if self.pools.len() >= count_max {
                break;
            }
            if let Entry::Vacant(entry) = self.pools.entry(pool) {
                let opening = Opening { me: self.me, pool, view, write: self.number };
                if let Some(windows) = Windows::at_first_free(&opening) {
                    entry.insert(windows);
                }
            }
        }
    }

    /// Adds the windows that will be needed soon.
    fn prepare_write(&mut self, opened: &BTreeSet<KeyRange>, view: &impl LedgerView) {
        for (pool, last) in std::mem::take(&mut self.used) {
            if let Some(windows) = self.pools.get_mut(&pool).filter(|_| !opened.contains(&pool)) {
                windows.open_next(last, &Opening { me: self.me, pool, view, write: self.number });
            }
        }
        self.unchecked_writes += 1;
        if self.unchecked_writes * POOLS_CHECKED_PER_WRITE >= self.pools.len()
            || self.pools.len() > POOLS_MAX
        {
            self.drop_pools(opened, view);
        }
    }

    /// Drops the windows of pools that have changed. Until then, they only mark more addresses.
    fn drop_pools(&mut self, opened: &BTreeSet<KeyRange>, view: &impl LedgerView) {
        self.unchecked_writes = 0;
        let exists =
            |pool: &KeyRange| Layout::of(view).pool_of(pool.first_address()) == Some(*pool);
        self.pools.retain(|pool, windows| !windows.is_empty() && exists(pool));
        if self.pools.len() > POOLS_MAX {
            self.pools.retain(|pool, _| opened.contains(pool));
        }
    }

    /// Returns all marks, ascending and apart from each other.
    fn all(&self) -> Vec<KeyRange> {
        let mut all = self.barred.clone();
        self.pools.values().for_each(|windows| all.extend(windows.ranges()));
        all.extend(self.undecided.values().flatten().map(|address| KeyRange::one(*address)));
        KeyRange::union(all)
    }

    /// Notes that the write for this proposal is durable. Returns false if the member has returned
    /// meanwhile: the marks may be deleted again, so the commands must not be sent.
    pub fn written(&mut self, Undecided(number): Undecided) -> bool {
        self.durable = self.durable.max(number);
        number > self.returned
    }

    /// Notes that every command of this proposal is refused, or is in this member's log on the disk.
    pub fn decided(&mut self, proposal: Undecided) {
        self.undecided.remove(&proposal);
    }

    /// The addresses that must not be given out without a quorum, even if they are free.
    pub fn barred_ranges(&self) -> Vec<KeyRange> {
        self.barred.clone()
    }

    /// Forgets all marks, because the member has returned: its earlier commands are decided.
    // [AV-Q8] Until now, no barred address was given out.
    pub fn returned(&mut self) {
        let (number, returned) = (self.number, self.number);
        *self = Marks { number, returned, ..Marks::load(self.me, Vec::new()) };
    }
}
