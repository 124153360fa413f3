//! Unicast renewals. They bypass the relay agent, so only a server that has stored giaddr and option
//! 82 with the lease can use them.

use super::Case;
use super::leases::lease_of;
use crate::cause::{Cause, Difference, Severity};
use crate::dependence::is_of_relay;
use crate::findings::Step;
use crate::placement::Place;
use crate::replay::Replay;
use crate::server::Decision;
use replication_ledger::{Bind, Details, LedgerTable, Reserved, VpnAddress};
use server_wire::Message;

impl Case<'_> {
    pub(super) fn is_unicast(&self) -> bool {
        self.request.header.giaddr.is_unspecified() && self.delivery.arrival.link.is_none()
    }
}

fn is_fault(difference: &Difference) -> bool {
    difference.cause.severity() == Severity::Fault
}

impl<T: LedgerTable> Replay<T> {
    /// Compares the replies to a client. A fault in a unicast renewal that disappears without the
    /// stored relay data shows only that the old server does not store it.
    pub(super) fn compare_client4(
        &mut self,
        case: &Case<'_>,
        old: &Message<'_>,
    ) -> (Decision, Vec<Difference>) {
        if case.step != Step::Renew || !case.is_unicast() {
            return self.compare_leases4(case, old);
        }
        let address = VpnAddress { vpn: self.vpn4(case), ip: case.request.header.ciaddr };
        let ledger = &self.server.ledger;
        let before = ledger.old_leases.get(&address).copied();
        let relayed = ledger.active(address).filter(|lease| !lease.giaddr.is_unspecified());
        let stored = relayed.map(|lease| (lease.giaddr, lease.details.clone()));
        let (decision, mut differences) = self.compare_leases4(case, old);
        let faulty = decision.binds.first().filter(|_| differences.iter().any(is_fault));
        let Some((bind, (giaddr, details))) = faulty.zip(stored) else {
            return (decision, differences);
        };

        let ledger = &mut self.server.ledger;
        let after = ledger.active(address).and(ledger.old_leases.get(&address).copied());
        ledger.free(address);
        let bare = Bind {
            details: Details::default(),
            ..lease_of(case.request, address, bind.lease_seconds)
        };
        ledger.impose(Bind { client: bind.client.clone(), ..bare });
        ledger.old_leases.extend(before.map(|lease| (address, lease)));
        let (_, remaining) = self.compare_leases4(case, old);
        let ledger = &mut self.server.ledger;
        ledger.free(address);
        if let Some(lease) = after {
            ledger.impose(Bind { giaddr, details, reservation: None, ..bind.clone() });
            ledger.old_leases.insert(address, lease);
        }

        for difference in differences.iter_mut().filter(|difference| is_fault(difference)) {
            // Without a lease, the second reply has no options to compare.
            let remains = remaining.iter().any(|other| {
                (other.cause, &other.subject) == (difference.cause, &difference.subject)
                    || other.cause.denies_lease() && !self.dependence.on_relay.contain(difference)
            });
            if !remains {
                difference.cause = Cause::StoredRelayData;
            }
        }
        (decision, differences)
    }

    /// Reclassifies the faults that the unknown relay data of a renewal could explain.
    pub(super) fn excuse_unknown_relay_data(&self, place: &Place, differences: &mut [Difference]) {
        let (table, settings) = (&self.server.ledger.table, self.server.ledger.settings());
        let decides_service = match place.key.and_then(|key| Reserved::of(table, key)) {
            Some(reserved) => reserved.keys().iter().any(|key| is_of_relay(key, settings)),
            None => self.dependence.relay_selects_clients && !place.is_unconfigured(),
        };
        for difference in differences.iter_mut().filter(|difference| is_fault(difference)) {
            // Option 82 may also have named the client's VPN.
            if !table.globals().vpns.is_empty()
                || self.dependence.on_relay.contain(difference)
                || decides_service && difference.cause.denies_lease()
            {
                difference.cause = Cause::NoRelayData;
            }
        }
    }
}
