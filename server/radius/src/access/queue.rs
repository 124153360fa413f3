//! The subscribers that wait for a request, and the DHCP messages that wait for an answer.

use crate::limits::{
    ADDRESS_POLL_INTERVAL, MESSAGE_WAIT_MAX, QUERIES_MAX, RECHECKS_MAX, WAITING_MESSAGES_MAX,
    WAITING_PER_SUBSCRIBER_MAX,
};
use server_rules::radius::{Query, QueryKind, SubscriberId};
use std::collections::{BTreeMap, HashMap, VecDeque};
use tokio::time::Instant;

/// The position of a waiting message: the end of its wait, and a serial number.
type Ticket = (Instant, u64);

/// The queries of one member. `M` is a waiting message.
pub(super) struct Queue<M> {
    new: VecDeque<Query>,
    rechecks: VecDeque<Query>,
    /// The subscribers that are queued or being asked about, each with the messages that wait for it.
    open: HashMap<SubscriberId, Vec<Ticket>>,
    messages: BTreeMap<Ticket, M>,
    next_serial: u64,
    /// When a query last found [`QUERIES_MAX`] others.
    full_at: Option<Instant>,
}

impl<M> Queue<M> {
    pub(super) fn new() -> Queue<M> {
        Queue {
            new: VecDeque::new(),
            rechecks: VecDeque::new(),
            open: HashMap::new(),
            messages: BTreeMap::new(),
            next_serial: 0,
            full_at: None,
        }
    }

    /// Adds a query, unless its subscriber already has one. Returns false if there is no room for
    /// the query or its message.
    pub(super) fn add(&mut self, query: Query, message: Option<M>, now: Instant) -> bool {
        let id = query.id;
        let (queue, limit) = match query.kind {
            QueryKind::New => (&mut self.new, QUERIES_MAX),
            QueryKind::Recheck => (&mut self.rechecks, RECHECKS_MAX),
            QueryKind::AwaitAddress => {
                return message.is_none_or(|message| {
                    self.hold(message, now + ADDRESS_POLL_INTERVAL).is_some()
                });
            }
        };
        if !self.open.contains_key(&id) {
            if self.open.len() >= limit {
                self.full_at = (self.open.len() >= QUERIES_MAX).then_some(now).or(self.full_at);
                return false;
            }
            queue.push_back(query);
        }
        let mut tickets = self.open.remove(&id).unwrap_or_default();
        tickets.retain(|ticket| self.messages.contains_key(ticket));
        let has_room = tickets.len() < WAITING_PER_SUBSCRIBER_MAX;
        let is_held = message.is_none_or(|message| {
            let ticket = has_room.then(|| self.hold(message, now + MESSAGE_WAIT_MAX)).flatten();
            tickets.extend(ticket);
            ticket.is_some()
        });
        self.open.insert(id, tickets);
        is_held
    }

    fn hold(&mut self, message: M, until: Instant) -> Option<Ticket> {
        if self.messages.len() >= WAITING_MESSAGES_MAX {
            return None;
        }
        self.next_serial += 1;
        self.messages.insert((until, self.next_serial), message);
        Some((until, self.next_serial))
    }

    /// Returns the next query to work on. New clients come first, because they wait.
    pub(super) fn next(&mut self) -> Option<Query> {
        self.new.pop_front().or_else(|| self.rechecks.pop_front())
    }

    /// Ends the query of a subscriber, and returns the messages that wait for it.
    pub(super) fn finish(&mut self, id: SubscriberId) -> Vec<M> {
        let tickets = self.open.remove(&id).unwrap_or_default();
        tickets.iter().filter_map(|ticket| self.messages.remove(ticket)).collect()
    }

    /// Returns the messages whose wait has ended.
    pub(super) fn take_expired(&mut self, now: Instant) -> Vec<M> {
        let later = self.messages.split_off(&(now, u64::MAX));
        std::mem::replace(&mut self.messages, later).into_values().collect()
    }

    pub(super) fn full_at(&self) -> Option<Instant> {
        self.full_at
    }

    pub(super) fn has_messages(&self) -> bool {
        !self.messages.is_empty()
    }

    /// Returns the number of subscribers that are queued or being asked about.
    pub(super) fn len(&self) -> usize {
        self.open.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::{HardwareAddress, HostKey, HostScope, ReservationKey, VpnNumber};
    use server_rules::radius::{RadiusChecks, Subscriber};

    fn query(number: usize, kind: QueryKind) -> Query {
        let name = number.to_be_bytes();
        let subscriber = Subscriber {
            vpn: VpnNumber::GLOBAL,
            link: HostScope::Vpn,
            key: ReservationKey::RemoteId(name[..].into()),
            hardware: HardwareAddress::default(),
            circuit_id: Default::default(),
        };
        let key = HostKey::RemoteId(&name);
        let id = RadiusChecks::default().id_of(subscriber.vpn, subscriber.link, key);
        Query { id, subscriber, kind }
    }

    #[test]
    fn subscriber_has_one_query_and_few_messages() {
        let now = Instant::now();
        let mut queue = Queue::new();
        let new = query(1, QueryKind::New);
        let held: Vec<bool> = (0..6).map(|n| queue.add(new.clone(), Some(n), now)).collect();
        assert_eq!(held, [true, true, true, true, false, false]);
        assert_eq!(queue.next(), Some(new.clone()));
        assert!(queue.add(new.clone(), None, now));
        assert_eq!(queue.next(), None, "the first query is still open");
        assert_eq!(queue.finish(new.id), [0, 1, 2, 3]);
        assert_eq!(queue.len(), 0);
        assert!(!queue.has_messages());
    }

    #[test]
    fn message_is_returned_once_when_its_wait_ends() {
        let now = Instant::now();
        let mut queue = Queue::new();
        queue.add(query(1, QueryKind::New), Some("answer"), now);
        queue.add(query(2, QueryKind::AwaitAddress), Some("address"), now);
        assert!(queue.take_expired(now).is_empty());
        assert_eq!(queue.take_expired(now + ADDRESS_POLL_INTERVAL), ["address"]);
        assert_eq!(queue.take_expired(now + MESSAGE_WAIT_MAX), ["answer"]);
        assert!(queue.finish(query(1, QueryKind::New).id).is_empty());
    }

    #[test]
    fn rechecks_neither_delay_nor_displace_new_clients() {
        let now = Instant::now();
        let mut queue = Queue::<()>::new();
        let mut add_all = |first: usize, kind| {
            let all = first..first + 2 * QUERIES_MAX;
            (all.filter(|n| queue.add(query(*n, kind), None, now)).count(), queue.full_at())
        };
        assert_eq!(add_all(0, QueryKind::Recheck), (RECHECKS_MAX, None));
        assert_eq!(add_all(1 << 20, QueryKind::New), (QUERIES_MAX - RECHECKS_MAX, Some(now)));
        assert_eq!(queue.next(), Some(query(1 << 20, QueryKind::New)));
    }
}
