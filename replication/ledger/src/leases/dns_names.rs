//! Records for each address which DNS records it should have, and which it may have.
//!
//! DNS records follow promises: they are added for a client with a name, and removed when its
//! promise ends. The member that updates DNS may stop before, during or after an update, and the
//! next one has only the committed state. No addition and no removal may be forgotten.
//!
//! So an address has a [`NameEntry`] beside its binding if it has DNS records or needs an update.
//! `requested` are the records that DNS *should* have, and `maybe_in_dns` are all records that DNS
//! *may* have. Requested names are in `maybe_in_dns` as soon as they are committed, because a
//! member may send them to DNS from then on. Only a [`crate::Command::RecordDnsResult`] removes
//! names from there. It contains the `serial` of the entry for which the update was made, and has
//! no effect on a newer one. So no member needs to record that an update begins, and a new leader
//! continues from the committed entry alone.
//!
//! A lost update is repeated. This is harmless, because each update depends on the client's DHCID
//! (RFC 4703 section 5). A renewal that changes no names changes no entry, unless it requests
//! them [again](RequestedNames::Again). Only `apply` changes
//! entries.
//!
//! Two cases need care:
//!
//! - *A client changes its name often while the DNS server is unreachable.* So `maybe_in_dns` has
//!   at most [`MAYBE_IN_DNS_LEN_MAX`] elements, and a new name is not sent to DNS before there is
//!   room for it.
//! - *A member loses the lead during an update.* The executor in `server/dns` ends such updates in
//!   time.

use crate::{ClientKey, LeaseKey, Octets, Timestamp, VpnNumber, stable_hash_64};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, Ipv6Addr};
use std::sync::Arc;

/// The most names that DNS may have for one address at once, including old ones that are still to
/// be removed.
pub const MAYBE_IN_DNS_LEN_MAX: usize = 4;

/// The DNS records for one address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DnsNames {
    /// The fully qualified name in canonical wire format (RFC 4034 section 6.2): lower case, with
    /// the root label.
    pub name: Octets,
    /// Time to live of the records, in seconds.
    pub ttl_seconds: u32,
    /// True if the name has records with the address (A or AAAA, and DHCID).
    pub forward: bool,
    /// True if the address has a record with the name (PTR).
    pub reverse: bool,
}

impl DnsNames {
    /// True if both need the same records. A different time to live alone is not worth an update
    /// (RFC 4702 section 5).
    fn has_same_records(&self, other: &DnsNames) -> bool {
        self.name == other.name && (self.forward, self.reverse) == (other.forward, other.reverse)
    }
}

/// DNS records and their client. Another client has another DHCID, so its records differ even with
/// the same name (RFC 4701 section 3.5).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClientDnsNames {
    /// The client.
    pub client: ClientKey,
    /// The records.
    pub records: DnsNames,
    /// The address and the DUID, if the client is one of DHCPv6.
    pub ipv6: Option<Box<NamedAddress6>>,
}

/// The parts of an IPv6 lease that its records are made of. They outlast the binding.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NamedAddress6 {
    /// The VPN.
    pub vpn: VpnNumber,
    /// The address.
    pub address: Ipv6Addr,
    /// The client's DUID.
    pub duid: Octets,
    /// The keys with which the same machine has requested this name by IPv4, oldest first. The name
    /// may have the DHCID of one of them.
    pub ipv4_clients: Vec<ClientKey>,
}

impl NamedAddress6 {
    /// A machine may have one key each for its firmware, its installer and its system.
    const IPV4_CLIENTS_LEN_MAX: usize = 4;

    /// Adds a key. If there is no room, the oldest one goes.
    pub(crate) fn add_ipv4_client(&mut self, client: &ClientKey) {
        if !self.ipv4_clients.contains(client) {
            if self.ipv4_clients.len() >= Self::IPV4_CLIENTS_LEN_MAX {
                self.ipv4_clients.remove(0);
            }
            self.ipv4_clients.push(client.clone());
        }
    }
}

impl ClientDnsNames {
    /// The address in these records. `key` is that of their entry.
    pub fn ip(&self, key: LeaseKey) -> IpAddr {
        self.ipv6.as_ref().map_or(key.ip.into(), |own| own.address.into())
    }

    /// The address and the DUID of an IPv6 client. Its key does not tell them.
    pub(crate) fn lease6(&self) -> Option<(Ipv6Addr, &[u8])> {
        self.ipv6.as_ref().map(|own| (own.address, &own.duid[..]))
    }

    fn has_same_records(&self, other: &ClientDnsNames) -> bool {
        self.client == other.client
            && self.lease6() == other.lease6()
            && self.records.has_same_records(&other.records)
    }
}

/// The DNS names that a promise requests.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum RequestedNames {
    /// The message does not mention names, so a renewal leaves them as they are.
    #[default]
    Unsaid,
    /// DNS should have no records for this client.
    Nothing,
    /// DNS should have these records.
    Names(Box<DnsNames>),
    /// The same, and they are written even if they were before: DNS may have lost them, or the name
    /// may lead to another address of the client.
    Again(Box<DnsNames>),
}

/// The result of the newest attempt to update DNS.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum DnsResult {
    /// DNS has the requested records, and no others for this address.
    Done,
    /// The name belongs to another client, or was not added by a DHCP server (RFC 4703 section
    /// 5.3.3). Old records of the address are removed.
    Conflict,
    /// No zone is configured for the records.
    NoZone,
    /// The DNS server refuses the update.
    Denied,
}

impl DnsResult {
    /// Every result, for tables and metrics.
    pub const ALL: [DnsResult; 4] =
        [DnsResult::Done, DnsResult::Conflict, DnsResult::NoZone, DnsResult::Denied];

    /// The lower-case name used in listings, metrics and JSON.
    pub fn as_str(self) -> &'static str {
        match self {
            DnsResult::Done => "done",
            DnsResult::Conflict => "conflict",
            DnsResult::NoZone => "no_zone",
            DnsResult::Denied => "denied",
        }
    }
}

/// The DNS names of one address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NameEntry {
    /// The address.
    pub address: LeaseKey,
    /// The records that DNS should have.
    pub requested: Option<ClientDnsNames>,
    /// All records that DNS may have, oldest first. If `requested` is not among them, it has not
    /// been sent to DNS yet.
    pub maybe_in_dns: Vec<ClientDnsNames>,
    /// Log index of the newest change that requires an update.
    pub serial: u64,
    /// The time from which an update is due, by the log's time. None if no update is needed.
    pub due: Option<Timestamp>,
    /// The number of results since that change that left something to do.
    pub tries: u32,
    /// The newest result.
    pub result: Option<DnsResult>,
    /// When an update last succeeded, by the wall clock. `None` if none has since
    /// [`NameEntry::REFRESH_SINCE`]. It is stored after the other fields.
    #[serde(skip)]
    pub written: Option<Timestamp>,
}

/// The update is due at once.
const AT_ONCE: Timestamp = Timestamp(0);

impl NameEntry {
    /// The newest IPv6 address that has had names under this key. None for IPv4.
    pub fn ipv6(&self) -> Option<&NamedAddress6> {
        self.requested.as_ref().or(self.maybe_in_dns.last())?.ipv6.as_deref()
    }

    /// The VPN of the address.
    pub fn vpn(&self) -> VpnNumber {
        self.ipv6().map_or(self.address.vpn, |own| own.vpn)
    }

    /// The records that DNS should have, if they may be sent: `maybe_in_dns` must have room for
    /// them.
    pub fn to_add(&self) -> Option<&ClientDnsNames> {
        self.requested.as_ref().filter(|requested| self.may_be_in_dns(requested))
    }

    /// The records to remove from DNS.
    pub fn to_remove(&self) -> impl Iterator<Item = &ClientDnsNames> {
        let requested = self.requested.as_ref();
        let is_old = move |known: &&ClientDnsNames| {
            requested.is_none_or(|requested| !requested.has_same_records(known))
        };
        self.maybe_in_dns.iter().filter(is_old)
    }

    fn may_be_in_dns(&self, names: &ClientDnsNames) -> bool {
        self.maybe_in_dns.iter().any(|known| known.has_same_records(names))
    }

    /// Makes an update due, because of the log entry at `index`.
    fn begin(&mut self, index: u64) {
        if let Some(requested) = &self.requested
            && !self.may_be_in_dns(requested)
            && self.maybe_in_dns.len() < MAYBE_IN_DNS_LEN_MAX
        {
            self.maybe_in_dns.push(requested.clone());
        }
        self.serial = index;
        self.due = Some(AT_ONCE);
        self.tries = 0;
    }
}

/// Returns the entry with new requested names, or none if they do not change it.
pub(crate) fn with_request(
    known: Option<&NameEntry>,
    address: LeaseKey,
    requested: Option<ClientDnsNames>,
    index: u64,
) -> Option<NameEntry> {
    let same = match (known.and_then(|known| known.requested.as_ref()), &requested) {
        (None, None) => true,
        (Some(known), Some(requested)) => known.has_same_records(requested),
        _ => false,
    };
    if same {
        return None;
    }
    let mut entry = known.cloned().unwrap_or(NameEntry {
        address,
        requested: None,
        maybe_in_dns: Vec::new(),
        serial: index,
        due: None,
        tries: 0,
        result: None,
        written: None,
    });
    entry.requested = requested;
    entry.begin(index);
    Some(entry)
}

/// Returns the entry with an update due at once.
pub(crate) fn due_again(known: &NameEntry, index: u64) -> NameEntry {
    let mut entry = known.clone();
    entry.begin(index);
    entry
}

/// Returns the entry after an update that was made for its present state, or none if DNS has no
/// records left. `again` is the time of the next attempt, if one is needed.
pub(crate) fn with_result(
    known: &NameEntry,
    result: DnsResult,
    again: Timestamp,
    index: u64,
) -> Option<NameEntry> {
    let mut entry = known.clone();
    entry.result = Some(result);
    entry.tries = entry.tries.saturating_add(1);
    match result {
        DnsResult::Done | DnsResult::Conflict => {
            let added = entry.to_add().cloned();
            let was_added = added.is_some();
            entry.maybe_in_dns = added.into_iter().collect();
            match (&entry.requested, was_added) {
                (None, _) => return None,
                // Old records took all the room. They are removed now, so the requested ones can be
                // sent.
                (Some(_), false) => entry.begin(index),
                (Some(_), true) if result == DnsResult::Done => {
                    (entry.due, entry.tries) = (None, 0);
                }
                (Some(_), true) => entry.due = Some(again),
            }
        }
        DnsResult::NoZone | DnsResult::Denied => entry.due = Some(again),
    }
    Some(entry)
}

/// The DNS names of all addresses. Entries are in an `Arc`, so that they can be written to disk
/// without a copy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NameTable {
    entries: BTreeMap<LeaseKey, Arc<NameEntry>>,
    due: BTreeSet<(Timestamp, u64, LeaseKey)>,
    by_name: BTreeSet<NamePlace>,
    /// For IPv4 and for IPv6.
    counts: [NameCounts; 2],
}

/// The numbers of entries of one family.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NameCounts {
    /// All entries.
    pub all: usize,
    /// Those that need an update, now or later.
    pub waiting: usize,
}

/// The position of an entry that requests an address record: the hash of its name, its VPN, whether
/// its result is a conflict, whether it is of IPv6, and its key. Thousands of clients may want one
/// name, but few have it.
type NamePlace = (u64, VpnNumber, bool, bool, LeaseKey);

fn place_of(entry: &NameEntry) -> Option<NamePlace> {
    let records = &entry.requested.as_ref().filter(|names| names.records.forward)?.records;
    let is_conflict = entry.result == Some(DnsResult::Conflict);
    let hash = stable_hash_64(records.name.iter().copied());
    Some((hash, entry.vpn(), is_conflict, entry.ipv6().is_some(), entry.address))
}

impl NameTable {
    /// The entry of an address.
    pub fn get(&self, address: LeaseKey) -> Option<&Arc<NameEntry>> {
        self.entries.get(&address)
    }

    /// Entries in order of address, beginning at `first`.
    pub fn from(&self, first: LeaseKey) -> impl Iterator<Item = &Arc<NameEntry>> {
        self.entries.range(first..).map(|(_, entry)| entry)
    }

    /// The same for one family. A VPN or space of the other one costs one step.
    pub fn of_family(
        &self,
        is_ipv6: bool,
        first: LeaseKey,
    ) -> impl Iterator<Item = &Arc<NameEntry>> {
        let mut rest = self.entries.range(first..);
        std::iter::from_fn(move || {
            loop {
                let (key, entry) = rest.next()?;
                if entry.ipv6().is_some() == is_ipv6 {
                    return Some(entry);
                }
                rest = self.entries.range(LeaseKey::new(VpnNumber(key.vpn.0.checked_add(1)?), 0)..);
            }
        })
    }

    /// Entries whose update is due by `now`, longest due first.
    pub fn due(&self, now: Timestamp) -> impl Iterator<Item = &Arc<NameEntry>> {
        let last = (now, u64::MAX, LeaseKey::LAST);
        self.due.range(..=last).filter_map(|(_, _, address)| self.get(*address))
    }

    /// The entries of a VPN and family that request an address record at this name, and whose
    /// newest result is a conflict or is none.
    pub fn requesting<'t>(
        &'t self,
        (vpn, is_ipv6): (VpnNumber, bool),
        name: &'t [u8],
        is_conflict: bool,
    ) -> impl Iterator<Item = &'t Arc<NameEntry>> {
        let hash = stable_hash_64(name.iter().copied());
        let at = |key| (hash, vpn, is_conflict, is_ipv6, key);
        let places = self.by_name.range(at(LeaseKey::FIRST)..=at(LeaseKey::LAST));
        places.filter_map(|(.., address)| self.get(*address)).filter(move |entry| {
            entry.requested.as_ref().is_some_and(|names| *names.records.name == *name)
        })
    }

    /// The numbers of entries of one family.
    pub fn counts(&self, is_ipv6: bool) -> NameCounts {
        self.counts[usize::from(is_ipv6)]
    }

    /// The number of entries.
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// True if there is no entry.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Replaces the entry of an address, or removes it. Only implementations of
    /// [`crate::LedgerTable`] call this, for `apply`.
    pub fn set(&mut self, address: LeaseKey, entry: Option<NameEntry>) {
        let key = |entry: &NameEntry| entry.due.map(|due| (due, entry.serial, address));
        if let Some(old) = self.entries.get(&address) {
            let counts = &mut self.counts[usize::from(old.ipv6().is_some())];
            counts.all -= 1;
            counts.waiting -= usize::from(old.due.is_some());
            place_of(old).inspect(|place| _ = self.by_name.remove(place));
        }
        self.by_name.extend(entry.as_ref().and_then(place_of));
        let replaced = match entry {
            Some(entry) => {
                let counts = &mut self.counts[usize::from(entry.ipv6().is_some())];
                counts.all += 1;
                counts.waiting += usize::from(entry.due.is_some());
                self.due.extend(key(&entry));
                let new = key(&entry);
                let old = self.entries.insert(address, Arc::new(entry));
                old.filter(|old| key(old) != new)
            }
            None => self.entries.remove(&address),
        };
        if let Some(old) = replaced.as_deref().and_then(key) {
            self.due.remove(&old);
        }
    }
}

#[cfg(test)]
mod tests;
