//! Pairs each request with the old server's reply, and removes copies of both.

use crate::capture::Datagram;
use crate::limits::{
    DUPLICATE_MILLIS, REPLY_WAIT_MILLIS, REQUESTS_PER_TRANSACTION_MAX, WAITING_REQUESTS_MAX,
};
use crate::skipped::{Skip, Skipped};
use crate::transaction::Transaction;
use replication_ledger::Timestamp;
use std::collections::hash_map::Entry;
use std::collections::{HashMap, VecDeque};

pub(crate) struct Exchange {
    pub(crate) request: Datagram,
    pub(crate) reply: Option<Datagram>,
}

struct Waiting {
    request: (Transaction, Datagram),
    reply: Option<(Transaction, Datagram)>,
    /// The capture also has this request after a relay agent has forwarded it.
    is_relay_leg: bool,
    /// The number of the previous request with the same key.
    previous: Option<u64>,
}

/// The requests of the last seconds, in the order of the capture.
#[derive(Default)]
pub(crate) struct Exchanges {
    waiting: VecDeque<Waiting>,
    /// The number of the first waiting request.
    first: u64,
    /// The number of the newest waiting request for each key.
    newest: HashMap<u64, u64>,
}

impl Exchanges {
    pub(crate) fn add(&mut self, datagram: Datagram) -> Result<(), Skip> {
        let transaction = Transaction::of(&datagram).ok_or(Skip::Malformed)?;
        match transaction.is_request {
            true => self.add_request(transaction, datagram),
            false => self.add_reply(transaction, datagram),
        }
    }

    /// Returns the oldest request if no further reply to it is expected at this time.
    pub(crate) fn next_due(&mut self, now: Timestamp, skipped: &mut Skipped) -> Option<Exchange> {
        loop {
            let (_, oldest) = &self.waiting.front()?.request;
            let is_due = now.0.abs_diff(oldest.time.0) > REPLY_WAIT_MILLIS;
            if !is_due && self.waiting.len() < WAITING_REQUESTS_MAX {
                return None;
            }
            let Waiting { request: (transaction, request), reply, is_relay_leg, .. } =
                self.waiting.pop_front()?;
            if let Entry::Occupied(newest) = self.newest.entry(transaction.key)
                && *newest.get() == self.first
            {
                newest.remove();
            }
            self.first += 1;
            if !is_relay_leg {
                return Some(Exchange { request, reply: reply.map(|(_, reply)| reply) });
            }
            (0..=usize::from(reply.is_some())).for_each(|_| skipped.add(Skip::RelayLeg));
        }
    }

    /// Returns the positions of the waiting requests with this key, newest first.
    fn positions(&self, key: u64) -> impl Iterator<Item = usize> {
        let position = |number: u64| usize::try_from(number.checked_sub(self.first)?).ok();
        let newest = self.newest.get(&key).copied().and_then(position);
        std::iter::successors(newest, move |newer| position(self.waiting[*newer].previous?))
            .take(REQUESTS_PER_TRANSACTION_MAX)
    }

    fn add_request(&mut self, new: Transaction, datagram: Datagram) -> Result<(), Skip> {
        let mut is_relay_leg = false;
        for position in Vec::from_iter(self.positions(new.key)) {
            let waiting = &mut self.waiting[position];
            let (known, earlier) = &waiting.request;
            if known.message_type != new.message_type
                || earlier.time.0.abs_diff(datagram.time.0) >= DUPLICATE_MILLIS
            {
                continue;
            }
            if known.content == new.content {
                return Err(Skip::Duplicate);
            }
            waiting.is_relay_leg |= known.depth < new.depth;
            is_relay_leg |= new.depth < known.depth;
        }
        let previous = self.newest.insert(new.key, self.first + self.waiting.len() as u64);
        let request = (new, datagram);
        self.waiting.push_back(Waiting { request, reply: None, is_relay_leg, previous });
        Ok(())
    }

    fn add_reply(&mut self, reply: Transaction, datagram: Datagram) -> Result<(), Skip> {
        let is_answered = |position: &usize| {
            let (request, _) = &self.waiting[*position].request;
            request.path == reply.path
                && request.is_discovery.is_none_or(|value| Some(value) == reply.is_discovery)
        };
        let position =
            self.positions(reply.key).chain(self.positions(reply.query_key)).find(is_answered);
        let waiting = &mut self.waiting[position.ok_or(Skip::ReplyWithoutRequest)?];
        let Some((known, _)) = waiting.reply else {
            waiting.reply = Some((reply, datagram));
            return Ok(());
        };
        // The client takes the lease, even if a partner or a PXE proxy has answered first.
        if reply.has_lease && !known.has_lease {
            waiting.reply = Some((reply, datagram));
        }
        Err(if known.server == reply.server { Skip::Duplicate } else { Skip::SecondServer })
    }
}
