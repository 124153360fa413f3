//! The counts of each line, by a hash of the line.
//!
//! A line may be a single client, so there may be a million lines, and every message asks for the
//! counts of one. A single hash table would stop the member for tens of milliseconds whenever it
//! grows. So there are 1,024 small hash tables, which grow one at a time. The keys are random
//! already and are not hashed again. Lines without addresses have no entry, and those with one
//! active address, which are most, have no counts. `relay_indexes` says which lines are counted.

use replication_ledger::{KeyAsHash, LineCounts};
use std::collections::{HashMap, HashSet};
use std::hash::BuildHasherDefault;

/// Number of small tables; a power of two.
const SHARDS_LEN: usize = 1024;
/// The counts of most lines.
const ONE: LineCounts = LineCounts { active: 1, declined: 0 };

/// Counts by the random hash of a line.
pub(super) struct CountsByLine {
    shards: Vec<Shard>,
}

#[derive(Clone, Default)]
struct Shard {
    /// Lines with the counts [`ONE`].
    ones: HashSet<u64, BuildHasherDefault<KeyAsHash>>,
    others: HashMap<u64, LineCounts, BuildHasherDefault<KeyAsHash>>,
}

impl Default for CountsByLine {
    fn default() -> CountsByLine {
        CountsByLine { shards: vec![Shard::default(); SHARDS_LEN] }
    }
}

impl CountsByLine {
    pub(super) fn get(&self, line: u64) -> LineCounts {
        self.shards[shard_of(line)].get(line)
    }

    pub(super) fn change(&mut self, line: u64, change: impl FnOnce(&mut LineCounts)) {
        let shard = &mut self.shards[shard_of(line)];
        let before = shard.get(line);
        let mut counts = before;
        change(&mut counts);
        if counts == before {
            return;
        }
        if before == ONE {
            shard.ones.remove(&line);
        }
        if counts == ONE {
            shard.ones.insert(line);
        }
        if counts == ONE || counts == LineCounts::default() {
            shard.others.remove(&line);
        } else {
            shard.others.insert(line, counts);
        }
    }
}

impl Shard {
    fn get(&self, line: u64) -> LineCounts {
        match self.ones.contains(&line) {
            true => ONE,
            false => self.others.get(&line).copied().unwrap_or_default(),
        }
    }
}

/// Selects a table by bits in the middle. The tables use the highest and the lowest ones.
fn shard_of(line: u64) -> usize {
    (line >> 32) as usize % SHARDS_LEN
}
