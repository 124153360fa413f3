//! Merges the records of DHCPv4 servers into the table, and checks leases before they expire.

use super::concentrator::Concentrator;
use super::merging::{ServerRecord, Verdict, judge};
use super::subscribers::{Subscriber, SubscriberAddress};
use crate::boot_time::BootTime;
use crate::tracking::{ASK_DOUBTFUL_AFTER, Sender, SubscriberState};
use std::time::Duration;

/// If servers contradict each other, they are queried again after this time.
const ASK_AGAIN: Duration = Duration::from_secs(60);
/// The time for which a lease without a length counts.
const LEASE_USUAL: Duration = Duration::from_secs(3600);

impl Concentrator {
    /// Adds a server's record to the table.
    pub(crate) fn merge(&mut self, now: BootTime, record: ServerRecord) {
        let address = record.address;
        let sender = self.queries.sender(address);
        if !self.is_attached(address) {
            return;
        }
        // A server that lacks the newest data may send a lease that has ended.
        let record = ServerRecord { is_leased: record.is_leased && record.ends > now, ..record };
        let holder = self.leases.get(address);
        let verdict = holder.map_or(Verdict::Record, |holder| judge(holder, &record));
        let is_of_holder = holder.is_some_and(|holder| {
            holder.state == SubscriberState::Leased && record.hardware == Some(holder.hardware)
        });
        if let Some((holder, rival)) = holder.map(|it| it.hardware).zip(record.hardware)
            && record.is_leased
            && rival != holder
        {
            self.note_rival(now, address, &holder, &rival, verdict == Verdict::Record);
        }
        if record.is_leased {
            let times = (record.last_transaction, record.ends);
            self.note_outdated(address, record.server, is_of_holder, times);
        }
        match verdict {
            Verdict::Record if record.is_leased => {
                if self.check_not_ended(now, address, record.last_transaction) {
                    self.take_lease(now, record, sender);
                }
            }
            Verdict::Record if self.endings.has_since(address, record.last_transaction) => {}
            Verdict::Record => {
                if let Some(ended_at) = record.transaction_time() {
                    self.endings.add(address, ended_at);
                }
                self.leases.set(address, None);
            }
            Verdict::Undecided => self.queries.plan(address, now.plus(ASK_AGAIN)),
            // Times in whole seconds can make the end of this very lease seem older than the lease.
            Verdict::Table if !record.is_leased && is_of_holder => {
                self.recheck(now, address);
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
        let by_circuit = by_circuit.filter(|found| self.vpns.of_interface(*found) == address.vpn);
        let before = self.leases.get(address).filter(|before| before.hardware == hardware);
        let path = record.path.or(before.and_then(|before| before.path));
        let before = before.filter(|it| !self.has_moved(it, &record)).and_then(|it| it.interface);
        let by_packet = sender.filter(|sender| sender.hardware == hardware);
        let by_packet = by_packet.map(|sender| sender.interface);
        // A redundant relay agent has circuit-ids of its own, which may equal ours for other links.
        let on_link = by_circuit.filter(|found| self.is_attached_to(*found, address.ip));
        let holder = Subscriber {
            state: SubscriberState::Leased,
            hardware,
            interface: on_link.or(before).or(by_packet).or(self.route_of(address)).or(by_circuit),
            client_id: record.client_id,
            remote_id: record.remote_id,
            path,
            ends: record.ends,
            last_transaction: record.last_transaction,
        };
        self.mark_leased(address);
        self.hold(now, address, holder, record.server);
    }

    /// The time of a lease has come: either its renewal was not seen, or it has ended.
    pub(crate) fn lease_due(&mut self, now: BootTime, address: SubscriberAddress) {
        let Some(holder) = self.leases.get(address).cloned() else { return };
        let (holder, wake_at) = match holder.state {
            SubscriberState::Static => (holder, BootTime::NEVER),
            SubscriberState::Leased if now < holder.ends => {
                if !self.is_followed {
                    self.recheck(now, address);
                }
                let wake_at = holder.ends;
                (holder, wake_at)
            }
            SubscriberState::Doubtful(until) if now >= until => {
                return self.leases.set(address, None);
            }
            SubscriberState::Leased | SubscriberState::Doubtful(_) => {
                let lease = holder.last_transaction.map(|last| holder.ends.since(last));
                let until = match holder.state {
                    SubscriberState::Doubtful(until) => until,
                    _ => now.plus(lease.unwrap_or(LEASE_USUAL)),
                };
                self.recheck(now, address);
                let wake_at = now.plus(ASK_DOUBTFUL_AFTER).min(until);
                (Subscriber { state: SubscriberState::Doubtful(until), ..holder }, wake_at)
            }
        };
        self.leases.set(address, Some((holder, wake_at)));
    }
}
