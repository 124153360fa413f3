//! The searches that wait for capacity: the newest one of each client.
//!
//! Clients back off for minutes when they get no answer, but most of them accept a late one. So a
//! search is kept until it is served, or its client sends something else.
//!
//! Searches are spread over [`DEFERRED_QUEUES`] queues, which are served in turn. A line can reach
//! only two of them, and a source address only 2 × [`DEFERRED_QUEUES_PER_SOURCE`]. A search enters
//! the shorter of its two, and the longest queue pays when memory runs out. So a flood displaces
//! itself, and delays others by one turn. A search that was in a queue before the flood filled it
//! may be lost, but its retransmission enters the other queue.
//!
//! Within a queue, the search whose client had waited longest when it sent it goes first. Under
//! overload, that answers a retransmission when it arrives, which even impatient clients accept.
//! Among equals the newest goes first, because its client is the most likely to be waiting still.

use crate::limits::{
    BATCH_LEN_MAX, DEFERRED_QUEUE_LEN_MAX, DEFERRED_QUEUES, DEFERRED_QUEUES_PER_SOURCE,
    MESSAGE_AGE_MAX,
};
use replication_ledger::KeyAsHash;
use std::collections::{BTreeMap, HashMap, VecDeque};
use std::hash::BuildHasherDefault;
use std::time::{Duration, Instant};

/// The memory of a search in both maps, with their unused capacity and the allocator's rounding.
const INDEX_OCTETS: usize = 96;
/// The queues that one call checks for expired searches.
const QUEUES_PER_SWEEP: usize = 8;

/// A value that counts towards the limits of memory.
pub(crate) trait Footprint {
    /// Returns the octets of memory that it takes.
    fn footprint(&self) -> usize;
}

/// The origin of a message, as hashes that a sender cannot predict.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sender {
    /// The source address.
    pub(crate) source: u64,
    /// The relay agent and the circuit.
    pub(crate) line: u64,
    /// The client on that line, behind that source address.
    pub(crate) client: u64,
}

impl Sender {
    fn queues(self) -> [usize; 2] {
        [0, 32].map(|shift| {
            let [source, line] = [self.source, self.line].map(|hash| (hash >> shift) as u16);
            (usize::from(source) + usize::from(line) % DEFERRED_QUEUES_PER_SOURCE) % DEFERRED_QUEUES
        })
    }
}

/// A deferred DHCPDISCOVER or Solicit.
pub(crate) struct Search<T> {
    pub(crate) message: T,
    pub(crate) arrived_at: Instant,
    /// The arrival of the first search of this client that is still unanswered.
    waiting_since: Instant,
    client: u64,
}

impl<T> Search<T> {
    /// True if the client may have stopped waiting for this answer.
    pub(crate) fn is_overdue(&self, now: Instant) -> bool {
        now - self.arrived_at > MESSAGE_AGE_MAX
    }
}

impl<T: Footprint> Footprint for Search<T> {
    fn footprint(&self) -> usize {
        size_of::<Self>() - size_of::<T>() + self.message.footprint() + INDEX_OCTETS
    }
}

/// The searches that have left without being served.
pub(crate) struct Dropped<T> {
    /// Those whose clients have remained unanswered for too long, or for which there is no room.
    pub(crate) shed: Vec<Search<T>>,
    /// The number of those that a newer message has made unnecessary.
    pub(crate) superseded: usize,
}

impl<T> Default for Dropped<T> {
    fn default() -> Self {
        Dropped { shed: Vec::new(), superseded: 0 }
    }
}

/// The order within a queue. The highest is served first, and the lowest dropped first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank(u64);

impl Rank {
    /// A thread would need years to defer 2^48 searches, and the order of equals is all that suffers.
    fn new(waited: Duration, serial: u64) -> Rank {
        Rank(waited.as_secs().min(u16::MAX.into()) << 48 | serial & ((1 << 48) - 1))
    }
}

struct FairQueue<T> {
    searches: BTreeMap<Rank, Box<Search<T>>>,
    octets: usize,
    /// True if it is in [`Deferred::turns`].
    has_turn: bool,
}

pub(super) struct Deferred<T> {
    /// Empty until the first search.
    queues: Vec<FairQueue<T>>,
    /// The queue and the rank of each client's search.
    places: HashMap<u64, (usize, Rank), BuildHasherDefault<KeyAsHash>>,
    /// The queues in the order of their turns. Some may have become empty.
    turns: VecDeque<usize>,
    octets: usize,
    /// The number of searches that were ever deferred.
    serial: u64,
    /// The queue that was last checked for expired searches.
    swept: usize,
    /// A search expires at this age.
    age_max: Duration,
}

impl<T: Footprint> Deferred<T> {
    pub(super) fn new(age_max: Duration) -> Self {
        let (queues, places, turns) = Default::default();
        Deferred { queues, places, turns, octets: 0, serial: 0, swept: 0, age_max }
    }

    pub(super) fn len(&self) -> usize {
        self.places.len()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.places.is_empty()
    }

    pub(super) fn octets(&self) -> usize {
        self.octets
    }

    /// Adds a search in place of the client's earlier one.
    pub(super) fn push(
        &mut self,
        sender: Sender,
        message: T,
        arrived_at: Instant,
        dropped: &mut Dropped<T>,
    ) {
        let (client, earlier) = (sender.client, self.remove_client(sender.client));
        let waiting_since = earlier.as_ref().map_or(arrived_at, |search| search.waiting_since);
        let waited = arrived_at - waiting_since;
        match earlier {
            // `leasehold status` must learn that this client is not being served.
            Some(earlier) if waited > MESSAGE_AGE_MAX => dropped.shed.push(earlier),
            Some(_) => dropped.superseded += 1,
            None => {}
        }
        self.queues.resize_with(DEFERRED_QUEUES, || FairQueue {
            searches: BTreeMap::new(),
            octets: 0,
            has_turn: false,
        });
        let [one, other] = sender.queues();
        let number = if self.queues[other].octets < self.queues[one].octets { other } else { one };
        let (queue, rank) = (&mut self.queues[number], Rank::new(waited, self.serial));
        let search = Search { message, arrived_at, waiting_since, client };
        self.serial += 1;
        self.octets += search.footprint();
        queue.octets += search.footprint();
        queue.searches.insert(rank, Box::new(search));
        self.places.insert(client, (number, rank));
        if !std::mem::replace(&mut queue.has_turn, true) {
            self.turns.push_back(number);
        }
        while self.queues[number].octets > DEFERRED_QUEUE_LEN_MAX {
            dropped.shed.extend(self.pop_lowest(number));
        }
    }

    /// Forgets the search of a client that has moved on.
    pub(super) fn cancel(&mut self, sender: Sender, dropped: &mut Dropped<T>) {
        dropped.superseded += usize::from(self.remove_client(sender.client).is_some());
    }

    /// Drops searches until the rest fits into `octets_max`, and some that have expired.
    pub(super) fn shed(&mut self, octets_max: usize, now: Instant, dropped: &mut Dropped<T>) {
        while self.octets > octets_max {
            let longest = self.turns.iter().max_by_key(|number| self.queues[**number].octets);
            let Some(&number) = longest else { break };
            // Finding the longest queue is too slow for every search.
            let count = self.queues[number].searches.len().div_ceil(2).min(BATCH_LEN_MAX);
            dropped.shed.extend((0..count).map_while(|_| self.pop_lowest(number)));
        }
        // Not all at once, because the socket is not read meanwhile.
        let (mut queues_left, mut drops_left) = (QUEUES_PER_SWEEP, 2 * BATCH_LEN_MAX);
        while queues_left > 0 && drops_left > 0 && !self.is_empty() {
            let lowest = self.queues[self.swept].searches.first_key_value();
            if lowest.is_some_and(|(_, search)| self.has_expired(search, now)) {
                dropped.shed.extend(self.pop_lowest(self.swept));
                drops_left -= 1;
            } else {
                self.swept = (self.swept + 1) % DEFERRED_QUEUES;
                queues_left -= 1;
            }
        }
    }

    /// Removes up to `count` searches, and returns those that have not expired.
    pub(super) fn take(
        &mut self,
        count: usize,
        now: Instant,
        dropped: &mut Dropped<T>,
    ) -> Vec<Search<T>> {
        let mut taken: Vec<_> = (0..count).map_while(|_| self.pop_next()).collect();
        dropped.shed.extend(taken.extract_if(.., |search| self.has_expired(search, now)));
        taken
    }

    /// Returns the memory of a large backlog that has ended.
    pub(super) fn shrink(&mut self) {
        if self.is_empty() {
            self.places.shrink_to(BATCH_LEN_MAX);
        }
    }

    fn has_expired(&self, search: &Search<T>, now: Instant) -> bool {
        now - search.arrived_at > self.age_max
    }

    fn pop_next(&mut self) -> Option<Search<T>> {
        loop {
            let number = self.turns.pop_front()?;
            let queue = &mut self.queues[number];
            let highest = queue.searches.pop_last();
            queue.has_turn = !queue.searches.is_empty();
            self.turns.extend(queue.has_turn.then_some(number));
            if let Some((_, search)) = highest {
                return Some(self.forget(number, *search));
            }
        }
    }

    fn pop_lowest(&mut self, number: usize) -> Option<Search<T>> {
        let (_, search) = self.queues[number].searches.pop_first()?;
        Some(self.forget(number, *search))
    }

    fn remove_client(&mut self, client: u64) -> Option<Search<T>> {
        let (number, rank) = *self.places.get(&client)?;
        let search = self.queues[number].searches.remove(&rank)?;
        Some(self.forget(number, *search))
    }

    /// Updates the index and the sums for a search that has left this queue.
    fn forget(&mut self, number: usize, search: Search<T>) -> Search<T> {
        self.places.remove(&search.client);
        self.queues[number].octets -= search.footprint();
        self.octets -= search.footprint();
        search
    }
}

#[cfg(test)]
mod tests;
