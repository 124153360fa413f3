//! Restricts allocations after clients have indicated that the partner serves without this server.
//!
//! Any client can forge such a sign, or cause one with an outdated lease. So a sign bars only the
//! address that it names, signs from several lines suspend new allocations, and leases are always
//! renewed [AV-I7].

use replication_ledger::{LeaseKey, Line, Timestamp};
use replication_member::limits::PAIRED_MILLIS;
use std::collections::BTreeSet;
use std::hash::{DefaultHasher, Hash, Hasher};

/// Signs from so many lines suspend new allocations.
const SUSPENDING_LINES: usize = 3;
/// The most addresses that are barred.
const BARRED_LEN_MAX: usize = 4096;

/// The signs from clients since the last contact with the partner.
#[derive(Debug, Default)]
pub struct Doubts {
    barred: BTreeSet<LeaseKey>,
    /// Hashes of the lines that have given a sign.
    lines: BTreeSet<u64>,
    /// Until then, the partner is known to be isolated too, which explains the signs.
    explained_until: Timestamp,
}

impl Doubts {
    /// Notes a sign. A client whose relay agent names no line counts as a line of its own.
    pub(crate) fn note(
        &mut self,
        named: impl IntoIterator<Item = LeaseKey>,
        (line, client): (Line<'_>, &[u8]),
        now: Timestamp,
    ) {
        if now < self.explained_until {
            return;
        }
        self.barred.extend(named.into_iter().take(BARRED_LEN_MAX - self.barred.len()));
        if !self.suspends_allocations() {
            let mut hasher = DefaultHasher::new();
            let is_unnamed = matches!(line, Line::Unnamed(_) | Line::Unnamed6(_));
            (line, is_unnamed.then_some(client)).hash(&mut hasher);
            self.lines.insert(hasher.finish());
        }
    }

    /// Forgets all signs, because the partner has said that both are still a pair.
    pub fn explain(&mut self, now: Timestamp) {
        *self = Doubts { explained_until: now.plus_millis(PAIRED_MILLIS), ..Doubts::default() };
    }

    /// Forgets all signs, because this server has contact again.
    pub fn clear(&mut self) {
        self.barred.clear();
        self.lines.clear();
    }

    /// True if no client gets a free address of a pool.
    pub(crate) fn suspends_allocations(&self) -> bool {
        self.lines.len() >= SUSPENDING_LINES
    }

    /// True if a sign has named this address.
    pub(crate) fn bars(&self, address: LeaseKey) -> bool {
        self.barred.contains(&address)
    }
}
