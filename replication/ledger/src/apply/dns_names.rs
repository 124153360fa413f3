//! Updates the DNS names of an address after promises, their ends, and results of DNS updates.

use super::Applying;
use super::dual_stack::Machine;
use crate::leases::dns_names::{due_again, with_request, with_result};
use crate::view::LedgerTable;
use crate::{
    ClientDnsNames, DnsResult, LeaseKey, NameEntry, NamedAddress6, Outcome, RequestedNames,
};

impl<T: LedgerTable> Applying<'_, T> {
    /// Stores the names that a promise to this client requests.
    pub(super) fn request_names(
        &mut self,
        address: LeaseKey,
        machine: Machine<'_>,
        names: RequestedNames,
    ) {
        let known = self.table.names().get(address);
        let is_again = matches!(names, RequestedNames::Again(_));
        let requested = match names {
            RequestedNames::Unsaid => {
                let earlier = known.and_then(|known| known.requested.as_ref());
                let Some(earlier) = earlier else { return };
                let own = machine.lease6.map(|lease| (lease.prefix.address, lease.duid()));
                match (earlier.client == *machine.client, earlier.lease6() == own) {
                    (true, true) => return,
                    // [AV-S2] `identify_by` has changed.
                    (false, true) if own.is_some() => Some(earlier.records.clone()),
                    // The names are those of another client, which had this address before.
                    _ => None,
                }
            }
            RequestedNames::Nothing => None,
            RequestedNames::Names(records) | RequestedNames::Again(records) => Some(*records),
        };
        let requested = requested.map(|records| {
            let ipv6 = machine.lease6.map(|lease| {
                let (address, duid) = (lease.prefix.address, lease.duid().into());
                Box::new(NamedAddress6 {
                    vpn: lease.vpn(),
                    address,
                    duid,
                    ipv4_clients: Vec::new(),
                })
            });
            ClientDnsNames { client: machine.client.clone(), records, ipv6 }
        });
        let entry = with_request(known.map(|known| &**known), address, requested, self.index);
        // An update that waits is not begun again, or a client could keep it from ever ending.
        let idle = known.filter(|known| is_again && known.due.is_none_or(|due| due > self.now));
        let entry = entry.or_else(|| idle.map(|known| due_again(known, self.index)));
        if let Some(mut entry) = entry {
            self.share_name(&mut entry, machine);
            self.table.set_names(address, Some(entry));
        }
    }

    /// Makes updates of these addresses due, and counts those that have names.
    pub(super) fn update_names(&mut self, addresses: &[LeaseKey]) -> Outcome {
        let mut count = 0;
        for address in addresses {
            if let Some(known) = self.table.names().get(*address) {
                let entry = due_again(known, self.index);
                self.table.set_names(*address, Some(entry));
                count += 1;
            }
        }
        Outcome::Done { count }
    }

    /// Requests the removal of the DNS records of an address whose promise has ended.
    // [O-58] Records are removed however the promise ended. A DHCPDISCOVER proposes no command, so
    // it adds no records. The same holds for DHCPv6 and its Solicit.
    pub(super) fn end_names(&mut self, address: LeaseKey) {
        let known = self.table.names().get(address).map(|known| &**known);
        let entry = with_request(known, address, None, self.index);
        if entry.is_some() {
            self.table.set_names(address, entry);
        }
    }

    /// Stores the result of a DNS update. Nothing changes if a newer promise or end has changed the
    /// names since: the entry still lists the names that the update may have added.
    pub(super) fn record_dns_result(
        &mut self,
        address: LeaseKey,
        serial: u64,
        result: DnsResult,
        again_seconds: u32,
    ) -> Outcome {
        let known = self.table.names().get(address);
        let globals = self.table.globals();
        // A refresh is an update that no entry of the log has made due.
        let has_refreshes = globals.version >= NameEntry::REFRESH_SINCE;
        let known =
            known.filter(|known| known.serial == serial && (known.due.is_some() || has_refreshes));
        let Some(known) = known else { return Outcome::Done { count: 0 } };
        let again = self.now.plus_seconds(again_seconds);
        let mut entry = with_result(known, result, again, self.index);
        if let Some(entry) = entry.as_mut().filter(|entry| has_refreshes && entry.due.is_none()) {
            entry.written = Some(globals.log_time.wall);
        }
        self.table.set_names(address, entry);
        Outcome::Done { count: 1 }
    }
}
