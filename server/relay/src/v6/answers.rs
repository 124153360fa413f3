//! Merges the records of DHCPv6 servers into the table [Z-19].
//!
//! Of overlapping leases, the one with the later transaction wins. If the times do not decide, the
//! table stays and all servers are queried.

use super::concentrator::Concentrator6;
use super::leases::{Attachment, Lease6, VpnPrefix};
use super::moves::RelayedClient;
use crate::boot_time::BootTime;
use crate::settings::ServerSet;
use crate::tracking::SubscriberState;
use crate::tracking::order::{Order, SAME_TIME, order};
use std::sync::Arc;

/// The place of a client, by the relay data of its record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Location {
    Here(Attachment),
    /// Behind another relay agent.
    Elsewhere,
    /// The record has no relay data, as after an import, or its Interface-Id is a former one of ours.
    Unknown,
}

/// A server's record of one lease.
#[derive(Clone, Debug)]
pub(crate) struct ServerRecord6 {
    pub(crate) server: ServerSet,
    pub(crate) key: VpnPrefix,
    pub(crate) duid: Arc<[u8]>,
    pub(crate) location: Location,
    pub(crate) client: RelayedClient,
    /// `None` if the lease has ended.
    pub(crate) ends: Option<BootTime>,
    pub(crate) last_transaction: BootTime,
}

impl ServerRecord6 {
    /// True if it has the prefix, the client and the place of this lease.
    fn is_about(&self, key: VpnPrefix, lease: &Lease6) -> bool {
        let is_there = match self.location {
            Location::Here(at) => lease.at.may_be(at),
            Location::Elsewhere => false,
            Location::Unknown => true,
        };
        self.key == key && lease.may_be_of(&self.duid) && is_there
    }
}

impl Concentrator6 {
    /// Adds a server's record to the table.
    pub(crate) fn merge(&mut self, now: BootTime, record: &ServerRecord6) {
        let (key, time) = (record.key, Some(record.last_transaction));
        let Some(ends) = record.ends.filter(|ends| *ends > now) else {
            return self.merge_ended(now, record);
        };
        let overlapping = self.leases.overlapping(key);
        let clients = overlapping.map(|(held_key, held)| (held_key, held.may_be_of(&record.duid)));
        // A client may renew its address and the prefix around it separately.
        let clients =
            clients.filter(|&(held_key, is_same_client)| held_key == key || !is_same_client);
        for (held_key, is_same_client) in clients.collect::<Vec<_>>() {
            self.note_outdated(held_key, record.server, is_same_client, (time, ends));
        }
        if !self.check_not_ended(now, key, time) {
            return;
        }
        self.note_rivals(now, record);
        let (mut same, mut replaced) = (None, Vec::new());
        for (held_key, held) in self.leases.overlapping(key) {
            match order(held.last_transaction, time) {
                _ if held.state == SubscriberState::Static => return,
                // A router's address and the prefix around it are no rivals (RFC 6603).
                _ if held_key.prefix.is_address() != key.prefix.is_address()
                    && held.may_be_of(&record.duid) => {}
                Order::Earlier => return,
                order if record.is_about(held_key, held) => same = Some((held.clone(), order)),
                Order::Later | Order::Unknown => replaced.push(held_key),
                // A second router on the link has relayed the same message, the client has just
                // moved, or servers disagree.
                Order::Same => {
                    let is_same_lease = held_key == key
                        && held.may_be_of(&record.duid)
                        && !self.may_have_moved(held, record);
                    if !is_same_lease && !self.queries.is_open(held_key) {
                        self.queries.plan(held_key, now.plus(SAME_TIME));
                    }
                    return;
                }
            }
        }
        replaced.into_iter().for_each(|old| self.end(record.last_transaction, old));
        let at = match (same, record.location) {
            // The table has seen this transaction, with a more exact time.
            (Some((mut held, Order::Same)), _) => {
                held.confirm(record.server, ends);
                return self.leases.insert(key, held);
            }
            (same, Location::Here(at)) => Attachment {
                hardware: at.hardware.or(same.and_then(|(held, _)| held.at.hardware)),
                ..at
            },
            (Some((held, _)), _) => held.at,
            (None, _) => return,
        };
        let (duid, known_to) = (Arc::clone(&record.duid), record.server);
        self.hold(
            now,
            key,
            Lease6 { duid, ends, last_transaction: time, known_to, ..Lease6::at(at) },
        );
    }

    fn merge_ended(&mut self, now: BootTime, record: &ServerRecord6) {
        let (key, time) = (record.key, record.last_transaction);
        let Some(held) = self.leases.get(key) else {
            if record.location != Location::Elsewhere {
                self.endings.add(key, time);
            }
            return;
        };
        // A client that releases a lease and requests it again is faster than this record.
        let settled_at = held.last_transaction.map_or(now, |last| last.plus(SAME_TIME));
        let is_current =
            matches!(order(held.last_transaction, Some(time)), Order::Same | Order::Later);
        if is_current && settled_at <= now && held.may_be_of(&record.duid) {
            self.end(time, key);
        } else if !self.queries.is_open(key) {
            self.queries.plan(key, settled_at.max(now));
        }
    }

    /// True if a record in the answer about `key` is merged. The client's other leases count only
    /// if they are new here. Otherwise two of them could cause each other's queries forever.
    pub(super) fn counts_in_answer(&self, key: VpnPrefix, record: &ServerRecord6) -> bool {
        let is_new = self.leases.overlapping(record.key).next().is_none()
            && !self.endings.may_be_of(record.key, Some(record.last_transaction));
        is_new || record.key.covers(key) || key.covers(record.key)
    }

    /// Reports the leases of other clients that overlap an active record. A device that has changed
    /// its DUID is not another client, even if it has also moved.
    fn note_rivals(&mut self, now: BootTime, record: &ServerRecord6) {
        let is_same_device = |held: &Lease6| {
            record.client.is(held.at)
                || matches!(record.location, Location::Here(at) if held.at.may_be(at))
        };
        let others = self
            .leases
            .overlapping(record.key)
            .filter(|(_, held)| !held.may_be_of(&record.duid) && !is_same_device(held));
        for (key, held) in others.map(|(key, held)| (key, held.clone())).collect::<Vec<_>>() {
            let wins = order(held.last_transaction, Some(record.last_transaction)) == Order::Later;
            self.note_rival(now, key, &held.duid, &record.duid, wins);
        }
    }
}
