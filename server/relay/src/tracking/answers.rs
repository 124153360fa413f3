//! Draws conclusions from the servers' answers, and decides when to query again.

use super::order::{Order, SAME_TIME, order};
use super::queries::{NOT_LEASED_KEPT, UNANSWERED_KEPT, UNKNOWN_KEPT};
use super::sweep::Sweep;
use super::{Action, Family, JointAnswer, Report, SubscriberState, Table, Tracker};
use crate::boot_time::BootTime;
use crate::settings::ServerSet;
use std::collections::HashSet;
use std::time::Duration;

/// The time between two queries about doubtful leases after a start.
pub(crate) const ASK_DOUBTFUL_EVERY: Duration = Duration::from_millis(5);
/// The time between two queries about leases that not all servers named.
const QUERY_NAMED_BY_SOME_EVERY: Duration = Duration::from_millis(1);
/// The time until the next query about a doubtful lease, until all servers have answered.
pub(crate) const ASK_DOUBTFUL_AFTER: Duration = Duration::from_secs(300);
/// A record whose lease ends this much earlier lacks a renewal. Rounding explains less.
const MISSED_RENEWAL: Duration = Duration::from_secs(10);

impl<F: Family> Tracker<F> {
    pub(super) fn take_records(
        &mut self,
        now: BootTime,
        records: Vec<F::Record>,
        asked: Option<F::Key>,
    ) {
        self.recovery.server_answered(now);
        records.into_iter().for_each(|record| F::merge(self, now, record, asked));
    }

    /// Checks the record of an active lease against the known endings. Returns false if it must be
    /// ignored; if the times do not decide, the servers are queried.
    pub(crate) fn check_not_ended(
        &mut self,
        now: BootTime,
        key: F::Key,
        last_transaction: Option<BootTime>,
    ) -> bool {
        if self.endings.has_since(key, last_transaction) {
            return false;
        }
        if !self.endings.may_be_of(key, last_transaction) {
            return true;
        }
        match self.queries.asked_at(key) {
            // The answer to a bulk query may be older than an end that arrived before it.
            None => self.recheck(now, key),
            // The server may have answered before it had committed the release.
            Some(asked_at) if self.endings.is_recent(key, asked_at) => {
                self.queries.plan(key, now.plus(SAME_TIME));
            }
            Some(_) => return true,
        }
        false
    }

    /// Notes that a server reports an active lease that is older than the one in the table. If it
    /// knew the newer one, it has lost data, as in a restore, and its denial no longer counts.
    /// A record of the same client must also end earlier, because some servers do not store a
    /// renewal that leaves the end unchanged.
    pub(crate) fn note_outdated(
        &mut self,
        key: F::Key,
        server: ServerSet,
        is_same_client: bool,
        (last_transaction, ends): (Option<BootTime>, BootTime),
    ) {
        let is_outdated = self.leases.covering(key).is_some_and(|held| {
            order(held.last_transaction, last_transaction) == Order::Earlier
                && (!is_same_client || held.ends.since(ends) >= MISSED_RENEWAL)
        });
        if is_outdated {
            self.leases.remove_known_to(key, server);
        }
    }

    pub(super) fn query_ended(
        &mut self,
        now: BootTime,
        key: F::Key,
        answer: JointAnswer<F::Record>,
    ) {
        let Some(asked_at) = self.queries.asked_at(key) else { return };
        let kept = match (answer.is_complete, answer.managed_by.is_empty()) {
            (false, _) => UNANSWERED_KEPT,
            (true, false) => NOT_LEASED_KEPT,
            (true, true) => UNKNOWN_KEPT,
        };
        if F::denies(self, now, key, &answer) {
            self.lease_denied(now, key, asked_at, answer);
        }
        self.queries.finish(key);
        // [L-16] [Y-11]
        if !self.has_certain_lease(key) {
            self.queries.set_negative(key, now, kept);
        }
    }

    /// Removes a lease that no answer has confirmed, or plans another query if it may still exist.
    fn lease_denied(
        &mut self,
        now: BootTime,
        key: F::Key,
        asked_at: BootTime,
        answer: JointAnswer<F::Record>,
    ) {
        let held = self.leases.covering(key).filter(|held| held.state != SubscriberState::Static);
        let Some(held) = held else { return };
        // [Z-19] A server that had a lease, and lacks it before its expiry, has ended it. Any server
        // may have renewed a lease that has expired or is from an earlier run.
        let is_running = held.state == SubscriberState::Leased && held.ends > now.plus(SAME_TIME);
        let has_ended = match answer.is_complete {
            true => !is_running || !held.known_to.is_empty(),
            false => is_running && held.known_to.overlaps(answer.managed_by),
        };
        if held.last_transaction > Some(asked_at.minus(SAME_TIME)) {
            // The servers may have answered before they had the lease.
            self.queries.plan(key, now.plus(SAME_TIME));
        } else if has_ended {
            self.leases.remove(key);
            // The record of another client may have lost against the removed lease.
            self.take_records(now, answer.records, Some(key));
        } else {
            // The servers that deny the lease may never have heard of it, or may have lost it.
            self.queries.plan(key, now.plus(ASK_DOUBTFUL_AFTER));
        }
    }

    pub(crate) fn has_certain_lease(&self, key: F::Key) -> bool {
        self.leases.covering(key).is_some_and(|held| !held.state.is_doubtful())
    }

    /// A server has sent all its records. Older leases that were not among them are queried.
    pub(super) fn all_records_received(&mut self, now: BootTime) {
        self.sweep = Sweep::STOPPED;
        let change = self.recovery.close();
        self.change_filter(change);
        if self.recovery.all_received() {
            self.ask_about_doubtful(now);
            self.ask_about_held(now);
            self.actions.push(Action::Report(Report::Recovered { leases_len: self.leases.len() }));
        }
    }

    /// Queries the sources of the refused packets that waited in vain for a bulk leasequery.
    pub(super) fn ask_about_held(&mut self, now: BootTime) {
        for (key, sender) in self.recovery.take_held(now) {
            if !self.has_certain_lease(key) {
                self.ask(now, key, Some(sender));
            }
        }
    }

    /// Plans a query about each lease that no server has confirmed since the start.
    pub(super) fn ask_about_doubtful(&mut self, now: BootTime) {
        let doubtful = self.leases.after(None).filter(|(_, held)| held.state.is_doubtful());
        self.queries.plan_each(doubtful.map(|(key, _)| key), now, ASK_DOUBTFUL_EVERY);
    }

    /// Plans a query about each of these leases. A server does not name a lease that was released
    /// there, but a server that was partitioned from it still does.
    pub(super) fn ask_about_each(&mut self, now: BootTime, keys: Vec<F::Key>) {
        let held = keys.into_iter().filter(|key| self.leases.covering(*key).is_some());
        self.queries.plan_each(held, now, QUERY_NAMED_BY_SOME_EVERY);
    }

    /// Returns the leases that a server should have `named`, but did not: those that it named
    /// `before`, at the time `since`, and newer ones. Others may have another relay-id.
    pub(crate) fn missing(
        &self,
        named: &HashSet<F::Key>,
        before: &HashSet<F::Key>,
        since: BootTime,
    ) -> Vec<F::Key> {
        let missing = self.leases.after(None).filter(|(key, held)| {
            held.state == SubscriberState::Leased
                && !named.contains(key)
                && (before.contains(key) || held.last_transaction >= Some(since))
        });
        missing.map(|(key, _)| key).collect()
    }
}
