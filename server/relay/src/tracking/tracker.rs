//! The tracker's state, its event dispatch and its timer.

use super::conflicts::Conflicts;
use super::counters::Counters;
use super::endings::Endings;
use super::queries::AddressQueries;
use super::recovery::{FilterChange, Recovery};
use super::refusals::{PacketRefusal, PacketRefusals, RefusalReason};
use super::sweep::Sweep;
use super::{Action, Event, Family, Sender, Table};
use crate::boot_time::BootTime;
use crate::drop_reason::RelayDropReason;
use crate::networks::Networks;
use crate::settings::ConcentratorSettings;
use crate::vpns::Vpns;
use std::sync::Arc;
use std::time::Duration;

/// If no server answers, a subscriber of an earlier run is permitted for this time.
pub(crate) const FOUND_KEPT: Duration = Duration::from_secs(24 * 3600);

/// A refused subscriber may show that the kernel's table has a fault. Then the kernel gets the
/// whole table again, but at most once in this time.
pub(crate) const LOAD_GUARD_EVERY: Duration = Duration::from_secs(5);

/// The access concentrator for one address family, without its sockets.
pub(crate) struct Tracker<F: Family> {
    pub(crate) settings: Arc<ConcentratorSettings>,
    pub(crate) vpns: Vpns,
    pub(crate) networks: Networks,
    pub(crate) family: F,
    pub(crate) agent: F::Agent,
    pub(crate) leases: F::Table,
    pub(crate) endings: Endings<F::Key>,
    pub(crate) queries: AddressQueries<F::Key>,
    pub(crate) recovery: Recovery<F::Key>,
    pub(crate) sweep: Sweep<F::Key>,
    pub(crate) refusals: PacketRefusals<F::Key>,
    pub(super) conflicts: Conflicts<F::Key>,
    pub(crate) counters: Counters,
    /// True if a server reports every change.
    pub(crate) is_followed: bool,
    /// The earliest time of the next [`Action::LoadGuard`].
    pub(crate) guard_load_from: BootTime,
    /// The actions that the program has not taken yet.
    pub(crate) actions: Vec<Action<F>>,
}

impl<F: Family> Tracker<F> {
    /// Returns a tracker without leases. `lacks_table` is true if the source guard needs a table
    /// and no earlier run has left one.
    pub(crate) fn empty(
        settings: Arc<ConcentratorSettings>,
        agent: F::Agent,
        now: BootTime,
        lacks_table: bool,
    ) -> Self {
        Tracker {
            vpns: Vpns::of(&settings),
            networks: Networks::default(),
            family: F::default(),
            agent,
            leases: F::Table::default(),
            endings: Endings::default(),
            queries: AddressQueries::default(),
            recovery: Recovery::new(now, lacks_table && settings.guard.opens_without_server),
            sweep: Sweep::STOPPED,
            refusals: PacketRefusals::default(),
            conflicts: Conflicts::new(),
            counters: Counters::default(),
            is_followed: false,
            guard_load_from: now,
            actions: Vec::new(),
            settings,
        }
    }

    /// Handles one event. If it is a DHCP message that is dropped, returns the reason.
    pub(crate) fn handle(&mut self, now: BootTime, event: Event<'_, F>) -> Option<RelayDropReason> {
        let mut relayed = None;
        match event {
            Event::ClientMessage(request) => relayed = Some(F::client_message(self, now, &request)),
            Event::ServerMessage { source, octets } => {
                relayed = Some(F::server_message(self, now, source, octets));
            }
            Event::RefusedSource { sender, address } => {
                F::refused_source(self, now, sender, address)
            }
            Event::LinksChanged(links) => F::set_links(self, links),
            Event::Records(records) if records.is_empty() => {}
            Event::Records(records) => self.take_records(now, records, None),
            Event::Answer { key, records } => self.take_records(now, records, Some(key)),
            Event::QueryEnded { key, answer } => self.query_ended(now, key, answer),
            Event::ServerAnswered => self.recovery.server_answered(now),
            Event::AllRecordsReceived => self.all_records_received(now),
            Event::IncompleteRecordsReceived => self.recovery.incomplete_received(now),
            Event::NamedBySome(keys) => self.ask_about_each(now, keys),
            Event::NoBulkLeasequery => {
                self.sweep.start(now);
                self.ask_about_doubtful(now);
                self.probe(now);
            }
            Event::Followed(is_followed) => self.is_followed = is_followed,
            Event::Timer => self.timer(now),
        }
        let relayed = relayed?;
        self.counters.count(relayed);
        relayed.err()
    }

    /// Returns the actions of all events since the last call.
    pub(crate) fn take_actions(&mut self) -> Vec<Action<F>> {
        std::mem::take(&mut self.actions)
    }

    /// Returns the time at which [`Event::Timer`] is due.
    pub(crate) fn next_wake(&self) -> Option<BootTime> {
        let wakes = [
            self.leases.next_wake(),
            self.queries.next_wake(),
            self.recovery.next_wake(),
            self.sweep.next_wake(),
        ];
        wakes.into_iter().flatten().min()
    }

    fn timer(&mut self, now: BootTime) {
        F::leases_due(self, now);
        let change = self.recovery.change_if_due(now);
        self.change_filter(change);
        self.ask_about_held(now);
        while let Some(key) = self.queries.pop_planned(now) {
            self.recheck(now, key);
        }
        self.sweep_if_due(now);
    }

    pub(super) fn change_filter(&mut self, change: Option<FilterChange>) {
        self.actions.extend(change.map(|change| Action::SetOpen(change == FilterChange::Open)));
    }

    /// Queries all servers, unless a query is open or a negative answer is cached.
    pub(crate) fn ask(&mut self, now: BootTime, key: F::Key, sender: Option<Sender>) {
        if self.queries.begin(key, sender, now) {
            self.counters.asked += 1;
            self.actions.push(Action::Ask(key));
        }
    }

    /// Queries all servers despite a cached negative answer. That cache limits only the queries
    /// that packets cause.
    pub(crate) fn recheck(&mut self, now: BootTime, key: F::Key) {
        self.queries.clear_negative(key);
        self.ask(now, key, None);
    }

    fn probe(&mut self, now: BootTime) {
        if let Some(key) = F::probe_key(self) {
            self.recheck(now, key);
        }
    }

    /// A server has answered a client. It may have been down, so it gets a chance to send the table
    /// before the filter closes.
    pub(crate) fn server_serves(&mut self, now: BootTime) {
        if self.recovery.server_serves(now) {
            self.queries = AddressQueries::default();
            self.actions.push(Action::RestartQueries);
            self.probe(now);
        }
    }

    /// Records a refused packet, and asks about `query` if its source has no known lease.
    pub(crate) fn refuse(&mut self, refusal: PacketRefusal<F::Key>, query: Option<F::Key>) {
        let PacketRefusal { at: now, sender, reason, .. } = refusal;
        self.refusals.add(refusal);
        match query.filter(|_| reason == RefusalReason::NoLease) {
            Some(key) if self.recovery.holds(now) => self.recovery.hold(key, sender),
            Some(key) => self.ask(now, key, Some(sender)),
            None => {}
        }
    }

    /// Usually the packet arrived before the kernel had its lease. Otherwise its table has a fault.
    pub(crate) fn holder_refused(&mut self, now: BootTime) {
        if now >= self.guard_load_from {
            self.guard_load_from = now.plus(LOAD_GUARD_EVERY);
            self.actions.push(Action::LoadGuard);
        }
    }

    /// Forgets that this key was free, because a client has leased it.
    pub(crate) fn mark_leased(&mut self, key: F::Key) {
        self.endings.remove(key);
        self.queries.clear_negative(key);
    }

    /// Ends a lease, so that no older record of a server restores it.
    pub(crate) fn end(&mut self, at: BootTime, key: F::Key) {
        self.endings.add(key, at);
        self.leases.remove(key);
    }
}
