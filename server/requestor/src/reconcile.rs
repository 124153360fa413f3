//! Reconciles the records of several servers: decides which of two records of one address is newer.
//!
//! Several servers answer at the same time, and may differ, because one of them does not have the
//! latest transaction of a client yet. Each record is compared with the best one so far of the same
//! address and VPN. The better one stays, with the reason. The other one is kept beside it if the
//! caller needs that. An address that only one server reports is taken as it is.
//!
//! The first rule that applies decides. These are the rules of RFC 6926 section 7.6 (B-47), which
//! includes those of the earlier documents:
//!
//! 1. The later client-last-transaction-time.
//! 2. If only one record has it: its client-last-transaction-time against the start-time-of-state
//!    of the other.
//! 3. If none has it: the later start-time-of-state.
//! 4. The record that does not come from another server.
//!
//! A record that has a time at all wins before rule 4. If no rule applies, these follow: the later
//! start-time-of-state, an active lease, the order of the servers.
//!
//! Consider before a change:
//! - All times were converted to the requestor's clock before. Without a base-time, or with one that
//!   needed a correction, they may be wrong by a second, so that difference decides nothing.
//! - A later record of the same server replaces its earlier one, whatever times they have.
//! - Overlapping IPv6 prefixes are all stored, and compared when they are read. So the result does
//!   not depend on the order of arrival. `v6/reconcile.rs` has the rules for DHCPv6.

use super::answer::{Record, ServerIndex};
use super::protocol::Reconcile;
use super::unix_seconds::UnixSeconds;
use server_wire::Vss;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

/// The reason why one record is better than another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reason {
    /// Its client-last-transaction-time is later.
    LastTransaction,
    /// Its client-last-transaction-time is later than the other's start-time-of-state, or the
    /// reverse.
    LastTransactionOrState,
    /// Its start-time-of-state is later.
    StartOfState,
    /// Only this record has a time.
    HasTime,
    /// Its server saw the transaction itself.
    Local,
    /// Its state began later. Both have the same last transaction.
    LaterState,
    /// It has a lease, and the other does not.
    Active,
    /// No other rule applies. Its server comes first in the list.
    Order,
    /// The same server sent it later.
    SentLater,
}

impl Reason {
    /// Returns the reason as text in lower case.
    pub const fn as_str(self) -> &'static str {
        match self {
            Reason::LastTransaction => "later last transaction",
            Reason::LastTransactionOrState => "last transaction against start of state",
            Reason::StartOfState => "later start of state",
            Reason::Local => "seen by the server itself",
            Reason::HasTime => "tells a time",
            Reason::LaterState => "same transaction, later state",
            Reason::Active => "active against not active",
            Reason::Order => "undecided, server named first",
            Reason::SentLater => "sent later by the same server",
        }
    }
}

/// A record that is not the best of its address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Loser<R = Record> {
    /// The record.
    pub record: R,
    /// The reason why the best one is better. `None` if both report the same.
    pub reason: Option<Reason>,
}

/// The newest record of one address, and how it compares with the others.
#[derive(Clone, Debug)]
pub struct BestRecord<R = Record> {
    /// The newest record.
    pub best: R,
    /// The reason why it is better than a different record. The strongest one if there are several.
    pub reason: Option<Reason>,
    /// True if a server has contradicted another.
    is_disputed: bool,
    /// One bit for each server that reports the same as the best record.
    agreeing: u64,
    /// The other records, if they are kept.
    losers: Vec<Loser<R>>,
}

impl<R: Reconcile> BestRecord<R> {
    /// Returns the number of servers that report the same. It is at least one.
    pub fn agreeing_len(&self) -> u32 {
        self.agreeing.count_ones().max(1)
    }

    /// Returns the other records, if they are kept.
    pub fn losers(&self) -> &[Loser<R>] {
        &self.losers
    }

    /// True if servers reported things that cannot both be true.
    pub fn is_disputed(&self) -> bool {
        self.is_disputed
    }
}

/// The effect of a new record on the known ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordEffect {
    /// It is the first of its address.
    First,
    /// It is better than the best one, and different.
    Better(Reason),
    /// It reports the same as the best one.
    Same,
    /// It is worse than the best one.
    Worse(Reason),
}

/// All received records, reduced to the newest one of each address.
#[derive(Debug)]
pub struct Reconciler<R: Reconcile = Record> {
    keep_losers: bool,
    vpns: BTreeMap<Box<[u8]>, usize>,
    /// The lengths of all prefixes. A network has few, so few keys can lie around another.
    lengths: BTreeSet<u8>,
    known: BTreeMap<(usize, R::Key), BestRecord<R>>,
}

/// The most servers in a plan.
pub const SERVERS_MAX: usize = 64;

/// Times that are not exact may differ by so much although they are the same.
pub(super) const DOUBT_SECONDS: i64 = 1;

impl<R: Reconcile> Reconciler<R> {
    /// Starts without records. With `keep_losers`, older records are kept too.
    pub fn new(keep_losers: bool) -> Self {
        Reconciler {
            keep_losers,
            vpns: BTreeMap::new(),
            lengths: BTreeSet::new(),
            known: BTreeMap::new(),
        }
    }

    /// Adds a record.
    // [D-48] [D-49] [Y-10] Records of the same address are compared. All others are added.
    pub fn add(&mut self, record: R) -> RecordEffect {
        let key = (self.vpn_of(&record), record.key());
        match self.known.get_mut(&key) {
            None => {
                self.lengths.extend(record.prefix_len());
                let agreeing = bit(record.server());
                let known = BestRecord {
                    best: record,
                    reason: None,
                    is_disputed: false,
                    agreeing,
                    losers: Vec::new(),
                };
                self.known.insert(key, known);
                RecordEffect::First
            }
            Some(known) => known.merge(record, self.keep_losers),
        }
    }

    /// Returns the number of known addresses.
    pub fn len(&self) -> usize {
        self.known.len()
    }

    /// True if there is no record.
    pub fn is_empty(&self) -> bool {
        self.known.is_empty()
    }

    /// Returns the newest record of each address, in the order of VPN and address.
    pub fn iter(&self) -> impl Iterator<Item = &BestRecord<R>> {
        let valid =
            self.known.iter().filter(|((vpn, _), known)| self.rival(*vpn, &known.best).is_none());
        valid.map(|(_, known)| known)
    }

    /// Returns the records that [`Reconciler::iter`] leaves out, because a newer lease overlaps
    /// their prefix.
    pub fn superseded(&self) -> impl Iterator<Item = Loser<R>> {
        self.known.iter().filter_map(|((vpn, _), known)| {
            let reason = self.rival(*vpn, &known.best)?;
            Some(Loser { record: known.best.clone(), reason: Some(reason) })
        })
    }

    /// Adds a record. Returns it if it is new or changed, and no newer lease overlaps it.
    pub fn add_change(&mut self, record: R) -> Option<&BestRecord<R>> {
        let (vpn, key) = (self.vpn_of(&record), record.key());
        let is_change = matches!(self.add(record), RecordEffect::First | RecordEffect::Better(_));
        self.valid(vpn, key).filter(|_| is_change)
    }

    fn valid(&self, vpn: usize, key: R::Key) -> Option<&BestRecord<R>> {
        self.known.get(&(vpn, key)).filter(|known| self.rival(vpn, &known.best).is_none())
    }

    /// Returns the reason if the record of an overlapping prefix is better.
    fn rival(&self, vpn: usize, record: &R) -> Option<Reason> {
        record
            .overlapping(&self.lengths)
            .flat_map(|keys| self.known.range((vpn, *keys.start())..=(vpn, *keys.end())))
            .find_map(|(_, other)| other.best.supersedes(record))
    }

    /// Returns the newest record of this address in the global VPN.
    pub fn get(&self, address: R::Key) -> Option<&BestRecord<R>> {
        self.valid(0, address)
    }

    /// Returns the number of the record's VPN. 0 is the global one.
    fn vpn_of(&mut self, record: &R) -> usize {
        let Some(value) = record.vss() else { return 0 };
        if Vss::decode(value) == Ok(Vss::Global) {
            return 0;
        }
        if let Some(number) = self.vpns.get(value) {
            return *number;
        }
        let number = self.vpns.len() + 1;
        self.vpns.insert(value.into(), number);
        number
    }
}

impl<R: Reconcile> BestRecord<R> {
    fn merge(&mut self, record: R, keep_losers: bool) -> RecordEffect {
        self.losers.retain(|loser| loser.record.server() != record.server());
        let agrees = self.best.agrees_with(&record);
        let contradicts = !agrees && !self.best.complements(&record);
        let (better, reason) = match self.best.compare(&record) {
            (Ordering::Less, reason) => (true, reason),
            (_, reason) => (false, reason),
        };
        let same_server = self.best.server() == record.server();
        let server = bit(record.server());
        let (loser, merged) = match (better, agrees) {
            (true, true) => {
                self.agreeing |= server;
                (std::mem::replace(&mut self.best, record), RecordEffect::Same)
            }
            (true, false) => {
                self.agreeing = server;
                // Servers that agreed with the old record do not agree with the new one.
                self.losers
                    .iter_mut()
                    .for_each(|loser| loser.reason = loser.reason.or(Some(reason)));
                (std::mem::replace(&mut self.best, record), RecordEffect::Better(reason))
            }
            (false, true) => {
                self.agreeing |= server;
                (record, RecordEffect::Same)
            }
            (false, false) => {
                self.agreeing &= !server;
                self.agreeing |= bit(self.best.server());
                (record, RecordEffect::Worse(reason))
            }
        };
        // A server that replaces its own record does not contradict another server.
        if same_server {
            return merged;
        }
        self.is_disputed |= contradicts;
        if !agrees {
            self.reason = Some(self.reason.map_or(reason, |before| before.min(reason)));
        }
        if keep_losers {
            self.losers.push(Loser { record: loser, reason: (!agrees).then_some(reason) });
        }
        merged
    }
}

fn bit(server: ServerIndex) -> u64 {
    1 << (usize::from(server.0) % SERVERS_MAX)
}

/// Compares two records of one address. `Less` if the second is better. Never returns `Equal`.
pub fn better(first: &Record, second: &Record) -> (Ordering, Reason) {
    if first.server == second.server {
        return (first.sent_at.cmp(&second.sent_at).then(Ordering::Less), Reason::SentLater);
    }
    let exact = first.exact && second.exact;
    let clear = |one: Option<UnixSeconds>, other: Option<UnixSeconds>| {
        let apart = one?.seconds_since(other?);
        let doubt = if exact { 0 } else { DOUBT_SECONDS };
        (apart.abs() > doubt).then(|| apart.cmp(&0))
    };
    // [B-47] [Q-09] [L-18] All documents start with this rule.
    let by_time = match (first.last_transaction, second.last_transaction) {
        (Some(one), Some(other)) => (clear(Some(one), Some(other)), Reason::LastTransaction),
        (Some(one), None) => {
            (clear(Some(one), second.start_of_state), Reason::LastTransactionOrState)
        }
        (None, Some(other)) => {
            (clear(first.start_of_state, Some(other)), Reason::LastTransactionOrState)
        }
        (None, None) => (clear(first.start_of_state, second.start_of_state), Reason::StartOfState),
    };
    if let (Some(order), reason) = by_time {
        return (order, reason);
    }
    let tells_time =
        |record: &Record| record.last_transaction.is_some() || record.start_of_state.is_some();
    let steps = [
        // A server that has never heard of a lease reports the address as local and without a time.
        (tells_time(first).cmp(&tells_time(second)), Reason::HasTime),
        (second.remote.cmp(&first.remote), Reason::Local),
        (first.start_of_state.cmp(&second.start_of_state), Reason::LaterState),
        (first.state.is_active().cmp(&second.state.is_active()), Reason::Active),
    ];
    let decided = steps.into_iter().find(|(order, _)| order.is_ne());
    decided.unwrap_or((second.server.cmp(&first.server), Reason::Order))
}

#[cfg(test)]
#[path = "reconcile_tests.rs"]
mod tests;
