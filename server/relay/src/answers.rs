//! The concentrator adds the records of the servers to its table, and decides when it queries
//! again.

use crate::address_queries::{
    AddressQueries, NOT_LEASED_KEPT, Sender, UNANSWERED_KEPT, UNKNOWN_KEPT,
};
use crate::boot_time::BootTime;
use crate::concentrator::Concentrator;
use crate::event::{ConcentratorAction, ConcentratorOutput, JointAnswer, OperatorReport};
use crate::merging::{SAME_TIME, ServerRecord, Verdict, judge};
use crate::settings::ServerSet;
use crate::subscribers::{Subscriber, SubscriberAddress, SubscriberState};
use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

/// If servers contradict each other, they are queried again after this time.
const ASK_AGAIN: Duration = Duration::from_secs(60);
/// The most conflicts that are remembered, so that each is reported once.
const CONFLICTS_MAX: usize = 4096;
/// The time between two queries about doubtful leases after a start.
pub(crate) const ASK_DOUBTFUL_EVERY: Duration = Duration::from_millis(5);
/// The time between two queries about leases that not all servers named.
pub(crate) const QUERY_NAMED_BY_SOME_EVERY: Duration = Duration::from_millis(1);
/// The time until the next query about a doubtful lease, until all servers have answered.
pub(crate) const ASK_DOUBTFUL_AFTER: Duration = Duration::from_secs(300);
/// The time for which a lease without a length counts.
const LEASE_USUAL: Duration = Duration::from_secs(3600);

impl Concentrator {
    /// Adds a server's record to the table.
    pub(crate) fn merge(
        &mut self,
        now: BootTime,
        record: ServerRecord,
        output: &mut ConcentratorOutput,
    ) {
        let address = record.address;
        let sender = self.queries.sender(address);
        if !self.is_attached(address) {
            return;
        }
        // A server that lacks the newest data may send a lease that has ended.
        let record = ServerRecord { is_leased: record.is_leased && record.ends > now, ..record };
        let holder = self.subscribers.get(address);
        let verdict = holder.map_or(Verdict::Record, |holder| judge(holder, &record));
        let is_of_holder = holder.is_some_and(|holder| {
            holder.state == SubscriberState::Leased && record.hardware == Some(holder.hardware)
        });
        if let (Some(holder), Some(other)) = (holder, record.hardware)
            && record.is_leased
            && other != holder.hardware
            && holder.ends > now
            && holder.last_transaction.is_some()
        {
            let (passes, refused) = match verdict {
                Verdict::Record => (other, holder.hardware),
                _ => (holder.hardware, other),
            };
            self.counters.conflicts += 1;
            if self.conflicts.insert((address, passes, refused)) {
                let report = OperatorReport::AddressConflict { address, passes, refused };
                output.actions.push(ConcentratorAction::Report(report));
            }
            if self.conflicts.len() > CONFLICTS_MAX {
                self.conflicts.clear();
            }
        }
        match verdict {
            Verdict::Record if self.endings.has_since(address, record.last_transaction) => {}
            // The answer to a bulk query may be older than an end that arrived before it.
            Verdict::Record
                if record.is_leased
                    && self.endings.may_be_of(address, record.last_transaction)
                    && !self.queries.is_open(address) =>
            {
                self.queries.clear_negative(address);
                self.ask(now, address, None, output);
            }
            Verdict::Record if record.is_leased => self.take_lease(now, record, sender),
            Verdict::Record => {
                if let Some(ended_at) = record.transaction_time() {
                    self.endings.add(address, ended_at);
                }
                self.subscribers.set(address, None);
            }
            Verdict::Undecided => self.queries.plan(address, now.plus(ASK_AGAIN)),
            // Times in whole seconds can make the end of this very lease seem older than the lease.
            Verdict::Table if !record.is_leased && is_of_holder => {
                self.ask(now, address, None, output);
            }
            Verdict::Table => {}
        }
    }

    fn take_lease(&mut self, now: BootTime, record: ServerRecord, sender: Option<Sender>) {
        let address = record.address;
        // Only Ethernet packets are filtered.
        let Some(hardware) = record.hardware else { return };
        let by_circuit = record.circuit_id.as_deref();
        let by_circuit = by_circuit.and_then(|id| self.agent.interface_of(id, &hardware));
        let by_circuit = by_circuit.filter(|found| self.vpn_of(*found) == address.vpn);
        let before = self.subscribers.get(address).filter(|before| before.hardware == hardware);
        let before = before.and_then(|before| before.interface);
        let by_packet = sender.filter(|sender| sender.hardware == hardware);
        let by_packet = by_packet.map(|sender| sender.interface);
        let holder = Subscriber {
            state: SubscriberState::Leased,
            hardware,
            interface: by_circuit.or(before).or(by_packet).or(self.queries.route(address)),
            client_id: record.client_id,
            remote_id: record.remote_id,
            ends: record.ends,
            last_transaction: record.last_transaction,
        };
        self.endings.remove(address);
        self.queries.clear_negative(address);
        self.hold(now, address, holder, record.server);
    }

    /// A server has sent all its records. The leases that were not among them are queried one by
    /// one.
    pub(crate) fn all_records_received(&mut self, now: BootTime, output: &mut ConcentratorOutput) {
        self.sweep.stop();
        let change = self.recovery.close();
        self.change_filter(change, output);
        if !self.recovery.all_received() {
            return;
        }
        self.ask_about_doubtful(now);
        for (address, sender) in self.recovery.take_held(now) {
            if self.subscribers.get(address).is_none() {
                self.ask(now, address, Some(sender), output);
            }
        }
        let subscribers_len = self.subscribers.len();
        output
            .actions
            .push(ConcentratorAction::Report(OperatorReport::Recovered { subscribers_len }));
    }

    /// A server has answered, so the filter need not stay open.
    pub(crate) fn server_answered(&mut self, now: BootTime) {
        self.recovery.server_answered(now);
    }

    /// A server has answered a client. It may have been down, so it gets a chance to send the table
    /// before the filter closes.
    pub(crate) fn server_serves(&mut self, now: BootTime, output: &mut ConcentratorOutput) {
        if self.recovery.server_serves(now) {
            self.queries = AddressQueries::default();
            output.actions.push(ConcentratorAction::RestartQueries);
            self.ask_about_gateway(now, output);
        }
    }

    /// Queries an address that no client has. Any answer shows that the servers answer
    /// leasequeries.
    pub(crate) fn ask_about_gateway(&mut self, now: BootTime, output: &mut ConcentratorOutput) {
        let settings = Arc::clone(&self.settings);
        let gateway = settings.all_interfaces().find_map(|(interface, _)| {
            let ip = self.agent.link(interface).gateway?;
            Some(SubscriberAddress { vpn: self.vpn_of(interface), ip })
        });
        if let Some(gateway) = gateway {
            self.ask(now, gateway, None, output);
        }
    }

    /// Plans a query about each of these addresses, if it is attached. A server that sends only
    /// leases does not name one that was released there, but a server that was cut off from it
    /// still has that lease.
    pub(crate) fn ask_about_each(&mut self, now: BootTime, addresses: Vec<SubscriberAddress>) {
        let mut at = now;
        for address in addresses {
            if !self.is_attached(address) {
                continue;
            }
            self.queries.plan(address, at);
            at = at.plus(QUERY_NAMED_BY_SOME_EVERY);
        }
    }

    /// Returns the leases that a server should have `named`, but did not: those that it named
    /// `before`, at the time `since`, and newer ones. Others may have another relay-id.
    pub(crate) fn missing(
        &self,
        named: &HashSet<SubscriberAddress>,
        before: &HashSet<SubscriberAddress>,
        since: BootTime,
    ) -> Vec<SubscriberAddress> {
        let missing = self.subscribers.iter().filter(|(address, holder)| {
            holder.state == SubscriberState::Leased
                && !named.contains(address)
                && (before.contains(address) || holder.last_transaction >= Some(since))
        });
        missing.map(|(address, _)| address).collect()
    }

    /// Plans a query about each lease that no server has confirmed since the start.
    pub(crate) fn ask_about_doubtful(&mut self, now: BootTime) {
        let mut at = now;
        for (address, holder) in self.subscribers.iter() {
            if matches!(holder.state, SubscriberState::Doubtful(_)) {
                self.queries.plan(address, at);
                at = at.plus(ASK_DOUBTFUL_EVERY);
            }
        }
    }

    /// The query about an address has ended: each server has answered or is silent. Their records
    /// are in the table already.
    pub(crate) fn answered(
        &mut self,
        now: BootTime,
        address: SubscriberAddress,
        answer: JointAnswer,
    ) {
        let query = self.queries.finish(address);
        if answer.silent_len < self.settings.servers.len() {
            self.server_answered(now);
        }
        if answer.is_leased {
            return;
        }
        // A silent server may have given a lease that the others have not heard of. But a server
        // that had the lease, and lacks it before its end, has ended it.
        let has_ended = self.subscribers.is_running_at(now, address, answer.managed_by);
        if answer.silent_len > 0 && !has_ended {
            self.queries.set_negative(address, now, UNANSWERED_KEPT);
            return;
        }
        let Some(query) = query else { return };
        let holder = self.subscribers.get(address);
        // A client may have got the address during the query.
        let is_newer = holder.is_some_and(|holder| {
            holder.state == SubscriberState::Static
                || holder.last_transaction >= Some(query.asked_at)
        });
        if is_newer && holder.is_some_and(|holder| holder.state == SubscriberState::Leased) {
            self.queries.plan(address, now.plus(SAME_TIME));
        } else if !is_newer {
            self.subscribers.set(address, None);
            let kept = match (answer.silent_len, answer.managed_by == ServerSet::default()) {
                (1.., _) => UNANSWERED_KEPT,
                (0, false) => NOT_LEASED_KEPT,
                (0, true) => UNKNOWN_KEPT,
            };
            self.queries.set_negative(address, now, kept);
        }
    }

    /// The time of a lease has come: either its renewal was not seen, or it has ended.
    pub(crate) fn lease_due(
        &mut self,
        now: BootTime,
        address: SubscriberAddress,
        output: &mut ConcentratorOutput,
    ) {
        let Some(holder) = self.subscribers.get(address).cloned() else { return };
        let (holder, wake_at) = match holder.state {
            SubscriberState::Static => (holder, BootTime::NEVER),
            SubscriberState::Leased if now < holder.ends => {
                if !self.is_followed {
                    self.ask(now, address, None, output);
                }
                let wake_at = holder.ends;
                (holder, wake_at)
            }
            SubscriberState::Doubtful(until) if now >= until => {
                return self.subscribers.set(address, None);
            }
            SubscriberState::Leased | SubscriberState::Doubtful(_) => {
                let lease = holder.last_transaction.map(|last| holder.ends.since(last));
                let until = match holder.state {
                    SubscriberState::Doubtful(until) => until,
                    _ => now.plus(lease.unwrap_or(LEASE_USUAL)),
                };
                self.ask(now, address, None, output);
                let wake_at = now.plus(ASK_DOUBTFUL_AFTER).min(until);
                (Subscriber { state: SubscriberState::Doubtful(until), ..holder }, wake_at)
            }
        };
        self.subscribers.set(address, Some((holder, wake_at)));
    }
}
