//! Decides about which addresses the servers are queried, and when.
//!
//! A packet from an unknown address may be from a subscriber after a restart, or it may be one of a
//! million forged ones. So there is one query for each address at a time, and the number of open
//! queries is limited. The answer that nobody has the address counts for a while ([L-16], [Q-06],
//! [M-12]).

use crate::boot_time::BootTime;
use crate::settings::InterfaceIndex;
use server_link::EthernetAddress;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The time without queries about an address that has no lease.
pub(crate) const NOT_LEASED_KEPT: Duration = Duration::from_secs(60);
/// The time without queries about an address that no server manages (RFC 4388 section 6.5).
pub(crate) const UNKNOWN_KEPT: Duration = Duration::from_secs(300);
/// The time without queries about an address for which not all servers have answered.
pub(crate) const UNANSWERED_KEPT: Duration = Duration::from_secs(10);
/// The most queries that wait for an answer.
const ASKED_MAX: usize = 16_384;
/// The most addresses whose negative answer is remembered. Beyond that, the oldest one is dropped.
const NEGATIVE_MAX: usize = 262_144;

/// The host whose packet led to a query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Sender {
    /// Its interface.
    pub(crate) interface: InterfaceIndex,
    /// Its Ethernet address.
    pub(crate) hardware: EthernetAddress,
}

impl Sender {
    /// True on a link without MAC addresses. The program drops Ethernet frames from this address.
    pub(crate) fn is_point_to_point(self) -> bool {
        self.hardware == [0; 6]
    }

    /// False if the frame shows that this `chaddr` is not the sender's.
    pub(crate) fn may_use(self, chaddr: &[u8]) -> bool {
        chaddr == self.hardware || self.is_point_to_point()
    }
}

/// A query that waits for its answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct OpenQuery {
    /// The time of the query.
    pub(crate) asked_at: BootTime,
    /// The host that led to it.
    pub(crate) sender: Option<Sender>,
}

/// The open and the planned queries.
#[derive(Debug)]
pub(crate) struct AddressQueries<K> {
    asked: BTreeMap<K, OpenQuery>,
    negative: BTreeMap<K, BootTime>,
    negative_by_end: BTreeSet<(BootTime, K)>,
    /// The planned queries by their time.
    later: BTreeSet<(BootTime, K)>,
    planned: BTreeMap<K, BootTime>,
}

impl<K> Default for AddressQueries<K> {
    fn default() -> Self {
        AddressQueries {
            asked: BTreeMap::new(),
            negative: BTreeMap::new(),
            negative_by_end: BTreeSet::new(),
            later: BTreeSet::new(),
            planned: BTreeMap::new(),
        }
    }
}

impl<K: Copy + Ord> AddressQueries<K> {
    /// Returns true if the servers must be queried about this address now.
    pub(crate) fn begin(&mut self, address: K, sender: Option<Sender>, now: BootTime) -> bool {
        self.forget_old(now);
        let is_new = !self.negative.contains_key(&address) && !self.asked.contains_key(&address);
        let may_ask = is_new && self.asked.len() < ASKED_MAX;
        if may_ask {
            self.asked.insert(address, OpenQuery { asked_at: now, sender });
        }
        may_ask
    }

    /// Plans a query about an address at this time. An earlier plan stays.
    pub(crate) fn plan(&mut self, address: K, at: BootTime) {
        let planned = self.planned.entry(address).or_insert(at);
        if *planned > at {
            self.later.remove(&(*planned, address));
            *planned = at;
        }
        self.later.insert((*planned, address));
    }

    /// Plans one query per `interval`, starting at `first`.
    pub(super) fn plan_each(
        &mut self,
        addresses: impl Iterator<Item = K>,
        first: BootTime,
        interval: Duration,
    ) {
        for (number, address) in (0..).zip(addresses) {
            self.plan(address, first.plus(interval * number));
        }
    }

    /// Returns an address whose planned time has come.
    pub(crate) fn pop_planned(&mut self, now: BootTime) -> Option<K> {
        let first = self.later.first().copied().filter(|(at, _)| *at <= now)?;
        self.later.remove(&first);
        self.planned.remove(&first.1);
        Some(first.1)
    }

    /// Returns the next planned time.
    pub(crate) fn next_wake(&self) -> Option<BootTime> {
        self.later.first().map(|(at, _)| *at)
    }

    /// True if a query about an address waits for its answer.
    pub(crate) fn is_open(&self, address: K) -> bool {
        self.asked.contains_key(&address)
    }

    /// Returns the time of the open query about an address.
    pub(crate) fn asked_at(&self, address: K) -> Option<BootTime> {
        self.asked.get(&address).map(|query| query.asked_at)
    }

    /// Returns the host that led to the query about an address.
    pub(crate) fn sender(&self, address: K) -> Option<Sender> {
        self.asked.get(&address)?.sender
    }

    /// Ends a query and returns it.
    pub(crate) fn finish(&mut self, address: K) -> Option<OpenQuery> {
        self.asked.remove(&address)
    }

    /// Records that nobody has this address. It is not queried again for this time.
    pub(crate) fn set_negative(&mut self, address: K, now: BootTime, kept: Duration) {
        self.clear_negative(address);
        if self.negative.len() >= NEGATIVE_MAX
            && let Some((_, oldest)) = self.negative_by_end.pop_first()
        {
            self.negative.remove(&oldest);
        }
        let until = now.plus(kept);
        self.negative.insert(address, until);
        self.negative_by_end.insert((until, address));
    }

    /// Removes the negative answer, because a client may have this address now.
    pub(crate) fn clear_negative(&mut self, address: K) {
        if let Some(until) = self.negative.remove(&address) {
            self.negative_by_end.remove(&(until, address));
        }
    }

    /// Returns the number of queries that wait for an answer.
    pub(crate) fn waiting_len(&self) -> usize {
        self.asked.len()
    }

    fn forget_old(&mut self, now: BootTime) {
        while let Some((until, address)) = self.negative_by_end.first().copied()
            && until <= now
        {
            self.negative_by_end.pop_first();
            self.negative.remove(&address);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // proves [L-16] [Q-06] [M-12]
    #[test]
    fn an_address_is_asked_about_once_until_its_answer_is_old() {
        let mut queries = AddressQueries::default();
        let now = BootTime(0);
        assert!(queries.begin(1, None, now));
        assert!(!queries.begin(1, None, now), "the answer is awaited");
        queries.finish(1);
        queries.set_negative(1, now, UNKNOWN_KEPT);
        let end = now.plus(UNKNOWN_KEPT);
        assert!(!queries.begin(1, None, BootTime(end.0 - 1)));
        assert!(queries.begin(1, None, end));
    }

    #[test]
    fn a_flood_of_addresses_takes_bounded_memory() {
        let mut queries = AddressQueries::default();
        let now = BootTime(0);
        let asked = (0..100_000).filter(|number| queries.begin(*number, None, now));
        assert_eq!(asked.count(), ASKED_MAX);
        for number in 0..300_000_u32 {
            queries.set_negative(number, BootTime(number.into()), UNKNOWN_KEPT);
        }
        assert_eq!(queries.negative.len(), NEGATIVE_MAX);
        assert_eq!(queries.negative_by_end.len(), NEGATIVE_MAX);
        assert!(!queries.negative.contains_key(&0));
    }
}
