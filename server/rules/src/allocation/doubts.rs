//! Restricts allocations after clients have indicated that the partner serves without this server.
//!
//! Any client can forge such a sign, or cause one with an outdated lease. So a sign bars only the
//! address that it names, signs from several lines suspend new allocations, and leases are always
//! renewed [AV-I7].

use replication_ledger::{LeaseKey, Line};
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
    /// The member ignores signs from clients.
    are_ignored: bool,
}

impl Doubts {
    /// Notes a sign. A client whose relay agent names no line counts as a line of its own.
    pub(crate) fn note(
        &mut self,
        named: impl IntoIterator<Item = LeaseKey>,
        (line, client): (Line<'_>, &[u8]),
    ) {
        if self.are_ignored {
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

    /// Follows the member's decision whether signs count. If they do not, all are forgotten.
    pub fn set_heeded(&mut self, are_heeded: bool) {
        self.are_ignored = !are_heeded;
        if self.are_ignored {
            self.barred.clear();
            self.lines.clear();
        }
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
