//! The rules of format 5 for the DNS names of addresses.

use super::Ledger;
use replication_ledger::{
    ClientDnsNames, ClientKey, DnsResult, NameEntry, RequestedNames, Timestamp, VpnAddress,
};

/// The most names of one address that may be in DNS at a time.
const MAYBE_IN_DNS_LEN_MAX: usize = 4;

impl Ledger {
    pub(super) fn request_names(
        &mut self,
        address: VpnAddress,
        client: &ClientKey,
        names: RequestedNames,
    ) {
        match names {
            RequestedNames::Unsaid
                if self.requested(address).is_some_and(|r| r.client == *client) => {}
            RequestedNames::Unsaid | RequestedNames::Nothing => self.set_requested(address, None),
            RequestedNames::Names(records) | RequestedNames::Again(records) => {
                let names =
                    ClientDnsNames { client: client.clone(), records: *records, ipv6: None };
                self.set_requested(address, Some(names));
            }
        }
    }

    fn requested(&self, address: VpnAddress) -> Option<&ClientDnsNames> {
        self.names.get(&address)?.requested.as_ref()
    }

    pub(super) fn set_requested(&mut self, address: VpnAddress, names: Option<ClientDnsNames>) {
        if self.requested(address).map(identity) == names.as_ref().map(identity) {
            return;
        }
        let serial = self.index();
        let entry = self.names.entry(address).or_insert(NameEntry {
            address,
            requested: None,
            maybe_in_dns: Vec::new(),
            serial,
            due: None,
            tries: 0,
            result: None,
            written: None,
        });
        entry.requested = names;
        begin_update(entry, serial);
    }

    pub(super) fn record_dns_result(
        &mut self,
        address: VpnAddress,
        serial: u64,
        result: DnsResult,
        again_seconds: u32,
    ) {
        let (index, again) = (self.index(), self.stamp.latest.plus_seconds(again_seconds));
        let entry = self.names.get_mut(&address);
        let Some(entry) = entry.filter(|entry| entry.serial == serial && entry.due.is_some())
        else {
            return;
        };
        (entry.result, entry.due) = (Some(result), Some(again));
        entry.tries = entry.tries.saturating_add(1);
        if matches!(result, DnsResult::NoZone | DnsResult::Denied) {
            return;
        }
        let Some(requested) = entry.requested.clone() else {
            self.names.remove(&address);
            return;
        };
        if may_be_in_dns(entry, &requested) {
            entry.maybe_in_dns = vec![requested];
            if result == DnsResult::Done {
                (entry.due, entry.tries) = (None, 0);
            }
        } else {
            // The update only removed older names, to make room for this one.
            entry.maybe_in_dns.clear();
            begin_update(entry, index);
        }
    }
}

fn begin_update(entry: &mut NameEntry, serial: u64) {
    let has_room = entry.maybe_in_dns.len() < MAYBE_IN_DNS_LEN_MAX;
    let added = entry.requested.clone().filter(|names| has_room && !may_be_in_dns(entry, names));
    entry.maybe_in_dns.extend(added);
    (entry.serial, entry.due, entry.tries) = (serial, Some(Timestamp(0)), 0);
}

fn may_be_in_dns(entry: &NameEntry, names: &ClientDnsNames) -> bool {
    entry.maybe_in_dns.iter().any(|known| identity(known) == identity(names))
}

/// Everything but the TTL, which alone is not worth an update.
fn identity(names: &ClientDnsNames) -> (&ClientKey, &[u8], bool, bool) {
    (&names.client, &names.records.name[..], names.records.forward, names.records.reverse)
}
