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

use replication_ledger::{Command, KeyRange, Layout, LeaseKey, LedgerView, MemberId};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// The windows of a pool have at most one in so many of the member's free addresses there. A new
/// window has half as many.
const FREE_PER_MARKED: u64 = 8;
/// The most addresses of a window, free or not.
const WINDOW_LEN_MAX: u64 = 1 << 14;
/// The most windows of all pools.
const WINDOWS_MAX: usize = 256;

/// The addresses from which a member may have proposed promises.
#[derive(Clone, Debug)]
pub struct Marks {
    me: MemberId,
    /// The marks that the disk had when the process started.
    barred: Vec<KeyRange>,
    /// Oldest first. Each is in every write from its first one on.
    windows: VecDeque<Window>,
    /// The free addresses of each proposal without an outcome.
    undecided: BTreeMap<Undecided, Vec<LeaseKey>>,
    /// The number of the newest proposal. A write has that of its proposal.
    number: u64,
    /// The number of the newest write that is durable.
    durable: u64,
    /// The number of the newest proposal before the last return.
    returned: u64,
}

#[derive(Clone, Copy, Debug)]
struct Window {
    range: KeyRange,
    first_write: u64,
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
        let (windows, undecided) = (VecDeque::new(), BTreeMap::new());
        Marks { me, barred, windows, undecided, number: 0, durable: 0, returned: 0 }
    }

    /// Marks the free addresses that these commands promise. Returns `None` if there are none.
    pub fn mark(&mut self, commands: &[Command], view: &impl LedgerView) -> Option<Marking> {
        let addresses = commands.iter().filter_map(Command::bind).map(|bind| bind.address);
        let free: Vec<LeaseKey> = addresses.filter(|address| view.is_free(*address)).collect();
        if free.is_empty() {
            return None;
        }
        self.number += 1;
        let (mut must_write, mut opened) = (false, BTreeSet::new());
        for address in &free {
            let window = self.windows.iter().rev().find(|it| it.range.contains(*address));
            must_write |= window.is_none_or(|window| window.first_write > self.durable);
            if window.is_none()
                && let Some(pool) = Layout::of(view).pool_of(*address)
                // Addresses that are drawn at random would each push out the window before.
                && opened.insert(pool)
            {
                self.open_window(*address, pool, view);
            }
        }
        let proposal = Undecided(self.number);
        self.undecided.insert(proposal, free);
        Some(Marking { proposal, write: must_write.then(|| self.all()) })
    }

    /// Adds a window that begins with this address, and drops those that are too many then.
    fn open_window(&mut self, address: LeaseKey, pool: KeyRange, view: &impl LedgerView) {
        let free_in = |range| view.free_count(self.me, range);
        let marked_max = free_in(pool) / FREE_PER_MARKED;
        let rest = pool.part(address.ip, pool.last);
        let len_max = rest.size().min(WINDOW_LEN_MAX);
        // The length is at most that of `rest`, so the sum fits.
        let first =
            |len: u64| rest.part(address.ip, (u32::from(address.ip) + (len - 1) as u32).into());
        let mut len = (marked_max / 2).clamp(1, len_max);
        while len < len_max && free_in(first((2 * len).min(len_max))) <= marked_max / 2 {
            len = (2 * len).min(len_max);
        }
        let mut marked = free_in(first(len));
        let mut kept = VecDeque::from([Window { range: first(len), first_write: self.number }]);
        for window in self.windows.iter().rev().take(WINDOWS_MAX - 1) {
            let free = window.range.intersection(&pool).map(free_in);
            marked += free.unwrap_or(0);
            // A window that is used up would bar its addresses once they are free again.
            if free.is_none_or(|free| free > 0 && marked <= marked_max) {
                kept.push_front(*window);
            }
        }
        self.windows = kept;
    }

    /// Returns all marks, ascending and apart from each other.
    fn all(&self) -> Vec<KeyRange> {
        let undecided = self.undecided.values().flatten().map(|it| KeyRange::one(*it));
        let windows = self.windows.iter().map(|window| window.range);
        KeyRange::union(self.barred.iter().copied().chain(windows).chain(undecided).collect())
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
