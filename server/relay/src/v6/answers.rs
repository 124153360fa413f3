//! Merges the records of DHCPv6 servers into the table [Z-19].
//!
//! Of overlapping leases, the one with the later transaction wins. If the times do not decide, the
//! table stays and all servers are queried.

use super::concentrator::{Action6, Concentrator6};
use super::leases::{Attachment, Lease6, VpnPrefix};
use crate::address_queries::{NOT_LEASED_KEPT, UNANSWERED_KEPT};
use crate::answers::{ASK_DOUBTFUL_AFTER, ASK_DOUBTFUL_EVERY, QUERY_NAMED_BY_SOME_EVERY};
use crate::boot_time::BootTime;
use crate::merging::{Order, SAME_TIME, order};
use crate::settings::ServerSet;
use crate::subscribers::SubscriberState;
use std::collections::HashSet;
use std::time::Duration;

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
#[derive(Clone, Copy, Debug)]
pub(crate) struct ServerRecord6<'a> {
    pub(crate) server: ServerSet,
    pub(crate) key: VpnPrefix,
    pub(crate) duid: &'a [u8],
    pub(crate) location: Location,
    /// `None` if the lease has ended.
    pub(crate) ends: Option<BootTime>,
    pub(crate) last_transaction: BootTime,
}

impl ServerRecord6<'_> {
    /// True if it has the prefix, the client and the place of this lease.
    fn is_about(&self, key: VpnPrefix, lease: &Lease6) -> bool {
        let is_there = match self.location {
            Location::Here(at) => lease.at.may_be(at),
            Location::Elsewhere => false,
            Location::Unknown => true,
        };
        self.key == key && lease.may_be_of(self.duid) && is_there
    }
}

impl Concentrator6 {
    /// Adds a server's record to the table.
    pub(crate) fn merge(&mut self, now: BootTime, record: &ServerRecord6<'_>) {
        self.recovery.server_answered(now);
        let (key, time) = (record.key, Some(record.last_transaction));
        let Some(ends) = record.ends.filter(|ends| *ends > now) else {
            return self.merge_ended(now, record);
        };
        if self.endings.has_since(key, time) {
            return;
        }
        // The answer to a bulk query may be older than an end that arrived before it.
        if self.endings.may_be_of(key, time) && !self.queries.is_open(key) {
            return self.queries.plan(key, now);
        }
        let (mut same, mut replaced) = (None, Vec::new());
        for (held_key, held) in self.leases.overlapping(key) {
            match order(held.last_transaction, time) {
                _ if held.state == SubscriberState::Static => return,
                // A router's address and the prefix around it are no rivals (RFC 6603).
                _ if held_key.prefix.is_address() != key.prefix.is_address()
                    && held.may_be_of(record.duid) => {}
                Order::Earlier => return,
                order if record.is_about(held_key, held) => same = Some((held.clone(), order)),
                Order::Later | Order::Unknown => replaced.push(held_key),
                // A second router on the link has relayed the same message, or servers disagree.
                Order::Same => {
                    let is_same_lease = held_key == key && held.may_be_of(record.duid);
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
        let (duid, known_to) = (record.duid.into(), record.server);
        self.hold(
            now,
            key,
            Lease6 { duid, ends, last_transaction: time, known_to, ..Lease6::at(at) },
        );
    }

    fn merge_ended(&mut self, now: BootTime, record: &ServerRecord6<'_>) {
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
        if is_current && settled_at <= now && held.may_be_of(record.duid) {
            self.end(time, key);
        } else if !self.queries.is_open(key) {
            self.queries.plan(key, settled_at.max(now));
        }
    }

    /// Adds one server's answer to the open query about `key`. The client's other leases count
    /// only if they are new here. Otherwise two of them could cause each other's queries forever.
    pub(crate) fn merge_answer(
        &mut self,
        now: BootTime,
        key: VpnPrefix,
        records: &[ServerRecord6<'_>],
    ) {
        for record in records {
            let is_new = self.leases.overlapping(record.key).next().is_none()
                && !self.endings.may_be_of(record.key, Some(record.last_transaction));
            if is_new || record.key.covers(key) || key.covers(record.key) {
                self.merge(now, record);
            }
        }
    }

    /// Ends the query about `key`. The servers in `answered_by` have sent `records`, and
    /// `is_complete` is true if these are all servers.
    pub(crate) fn answered(
        &mut self,
        now: BootTime,
        key: VpnPrefix,
        records: &[ServerRecord6<'_>],
        answered_by: ServerSet,
        is_complete: bool,
    ) {
        if answered_by != ServerSet::default() {
            self.recovery.server_answered(now);
        }
        let Some(asked_at) = self.queries.asked_at(key) else { return };
        let is_denied = |held: &&Lease6| {
            let confirms = |it: &ServerRecord6<'_>| {
                it.key == key && it.ends > Some(now) && held.may_be_of(it.duid)
            };
            held.state != SubscriberState::Static && !records.iter().any(confirms)
        };
        if let Some(held) = self.leases.get(key).filter(is_denied) {
            if held.last_transaction > Some(asked_at.minus(SAME_TIME)) {
                // The servers may have answered before they had the lease.
                self.queries.plan(key, now.plus(SAME_TIME));
            } else if is_complete || held.known_to.overlaps(answered_by) {
                self.leases.remove(key);
            } else {
                // A silent server may have given a lease that the others have not heard of.
                self.queries.plan(key, now.plus(ASK_DOUBTFUL_AFTER));
            }
        }
        self.merge_answer(now, key, records);
        self.queries.finish(key);
        // [Y-11]
        self.queries.set_negative(
            key,
            now,
            if is_complete { NOT_LEASED_KEPT } else { UNANSWERED_KEPT },
        );
    }

    /// A server has sent all its records. Older leases that were not among them are queried.
    pub(crate) fn all_records_received(&mut self, now: BootTime) {
        self.actions.extend(self.recovery.close().map(|_| Action6::SetOpen(false)));
        if self.recovery.all_received() {
            self.ask_about_doubtful(now);
            self.actions.push(Action6::ReportRecovered);
        }
    }

    /// Plans a query about each lease that no server has confirmed since the start.
    pub(crate) fn ask_about_doubtful(&mut self, now: BootTime) {
        let doubtful = self
            .leases
            .iter()
            .filter(|(_, lease)| matches!(lease.state, SubscriberState::Doubtful(_)));
        self.plan_each(now, doubtful.map(|(key, _)| key).collect(), ASK_DOUBTFUL_EVERY);
    }

    /// Plans a query about each of these leases, which some server has not named.
    pub(crate) fn ask_about_each(&mut self, now: BootTime, mut keys: Vec<VpnPrefix>) {
        keys.retain(|key| self.leases.get(*key).is_some());
        self.plan_each(now, keys, QUERY_NAMED_BY_SOME_EVERY);
    }

    fn plan_each(&mut self, now: BootTime, keys: Vec<VpnPrefix>, interval: Duration) {
        (0..)
            .zip(keys)
            .for_each(|(number, key)| self.queries.plan(key, now.plus(interval * number)));
    }

    /// Returns the leases that a server has not `named`, although it named them `before`, or they
    /// were renewed `since` then.
    pub(crate) fn missing(
        &self,
        named: &HashSet<VpnPrefix>,
        before: &HashSet<VpnPrefix>,
        since: BootTime,
    ) -> Vec<VpnPrefix> {
        let expected = self
            .leases
            .iter()
            .filter(|(key, lease)| before.contains(key) || lease.last_transaction >= Some(since));
        expected.map(|(key, _)| key).filter(|key| !named.contains(key)).collect()
    }
}
