//! RFC 4703 section 5 as a table: the requests to a zone's server, and the next step after each
//! answer.
//!
//! Every request can be repeated without harm, because its prerequisites describe the expected
//! state. So a transaction that was interrupted at any point starts again.

use crate::dhcid::owner_record;
use crate::update::{Prerequisite, RecordType, Update, ZoneChange};
use domain::base::iana::Rcode;
use replication_ledger::{ClientKey, DnsNames, DnsZone, NameOwnership, ip6_arpa_name};
use std::net::IpAddr;

/// The records that a request is about.
#[derive(Clone, Copy)]
pub(crate) struct Subject<'a> {
    pub(crate) records: &'a DnsNames,
    pub(crate) address: IpAddr,
    /// The client whose DHCID they have.
    pub(crate) client: &'a ClientKey,
    /// Addresses of other clients in the other family. They go if the name is replaced.
    pub(crate) displaced: &'a [IpAddr],
    /// The other address of the client's IA_NA, which has the same name.
    pub(crate) companion: Option<IpAddr>,
    /// The same machine has a lease in the other family, which maintains that family's record.
    pub(crate) has_twin: bool,
}

/// One UPDATE request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum UpdateRequest<'a> {
    /// Section 5.3.1: add the name, if no client has it.
    Claim,
    /// Section 5.3.2: set the name again, if it belongs to this client.
    Renew,
    /// Section 5.5: delete the client's address.
    RemoveAddress,
    /// Section 5.5: delete the name, if it has no address left.
    RemoveName,
    /// Section 5.4: set the pointer.
    SetPointer,
    /// Section 5.5: delete the pointer, if it leads to this name.
    RemovePointer,
    /// Add the first A record to the name that this machine has by IPv6, and replace that DHCID.
    Join(&'a ClientKey),
    /// Replace the name, if it belongs to this other client.
    TakeFrom(&'a ClientKey),
    /// Replace the name, if it has no DHCID, and delete this TXT record.
    TakeMarked(&'a [u8]),
    /// Replace the name, if it has no DHCID.
    TakeUnowned,
    /// Replace the name, whoever has it.
    TakeAny,
}

/// The next step after an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NextStep {
    /// Send another request.
    Ask(UpdateRequest<'static>),
    /// DNS has the expected records.
    Done,
    /// The name belongs to another client.
    Taken,
    /// The server refuses the update.
    Denied,
}

impl UpdateRequest<'_> {
    /// Returns the next step after this answer.
    // [O-69] Any other answer ends the attempt. No other request is tried.
    pub(crate) fn next(self, answer: Rcode) -> NextStep {
        use UpdateRequest::{Claim, RemoveAddress, RemoveName, RemovePointer, Renew, SetPointer};
        use UpdateRequest::{Join, TakeAny, TakeFrom, TakeMarked, TakeUnowned};
        match (self, answer) {
            (Join(_) | TakeFrom(_) | TakeMarked(_) | TakeUnowned | TakeAny, answer) => match answer
            {
                Rcode::NOERROR => NextStep::Done,
                Rcode::NXRRSET | Rcode::YXRRSET => NextStep::Taken,
                _ => NextStep::Denied,
            },
            (Claim | Renew | SetPointer, Rcode::NOERROR) => NextStep::Done,
            (Claim, Rcode::YXDOMAIN) => NextStep::Ask(Renew),
            // The name was deleted in between.
            (Renew, Rcode::NXDOMAIN) => NextStep::Ask(Claim),
            // [O-65] The name has no DHCID, or that of another client. It belongs to somebody else.
            (Renew, Rcode::NXRRSET) => NextStep::Taken,
            (RemoveAddress, Rcode::NOERROR) => NextStep::Ask(RemoveName),
            (RemoveName | RemovePointer, Rcode::NOERROR) => NextStep::Done,
            // [O-67] The name no longer belongs to this client, or has another address. It stays.
            (RemoveAddress | RemovePointer, Rcode::NXRRSET | Rcode::NXDOMAIN) => NextStep::Done,
            (RemoveName, Rcode::YXRRSET | Rcode::NXRRSET | Rcode::NXDOMAIN) => NextStep::Done,
            _ => NextStep::Denied,
        }
    }

    /// True for the requests that only a zone's `take_over` permits.
    fn is_takeover(self) -> bool {
        matches!(self, Self::TakeMarked(_) | Self::TakeUnowned | Self::TakeAny)
    }

    /// Returns the request about these names of an address, for a server of this zone.
    pub(crate) fn update(self, zone: &DnsZone, subject: Subject<'_>) -> Update {
        let Subject { records, address, client, displaced, companion, has_twin } = subject;
        let (name, ttl) = (&records.name[..], records.ttl_seconds);
        let a = || address_record(address);
        let owned_by = |client| owner_record(zone.ownership, client, name);
        let owned = || owned_by(client);
        let is_txt = zone.ownership == NameOwnership::Txt;
        // Samba does not implement the deletion of all types at a name.
        let remove_last = |record| match is_txt || zone.uses_kerberos() {
            true => ZoneChange::Remove(record),
            false => ZoneChange::RemoveAll(RecordType::Any),
        };
        let pointer = || (RecordType::Ptr, name.to_vec());
        let reverse = reverse_name(address, zone);
        let mut update = Update::new(&zone.name);
        let mut replace = |prerequisite: Option<Prerequisite>| {
            // An alias or a delegation is no name of a client.
            let others = [RecordType::Cname, RecordType::Ns].map(Prerequisite::HasNo);
            others.into_iter().chain(prerequisite).for_each(|it| update.requires(name, it));
            update.changes(name, ZoneChange::RemoveAll(a().0));
            // The ledger does not know the previous owner's address in the other family.
            if self.is_takeover() && !has_twin {
                let other = if address.is_ipv4() { RecordType::Aaaa } else { RecordType::A };
                update.changes(name, ZoneChange::RemoveAll(other));
            }
            for other in displaced {
                update.changes(name, ZoneChange::Remove(address_record(*other)));
            }
            update.changes(name, ZoneChange::RemoveAll(owned().0));
            update.changes(name, ZoneChange::Add(ttl, a()));
            update.changes(name, ZoneChange::Add(ttl, owned()));
        };
        match self {
            UpdateRequest::Join(twin) => {
                replace(Some(Prerequisite::Has(owned_by(twin))));
                update.requires(name, Prerequisite::HasNo(RecordType::A));
            }
            UpdateRequest::TakeFrom(holder) => {
                replace(Some(Prerequisite::Has(owned_by(holder))));
            }
            UpdateRequest::TakeMarked(mark) => {
                replace(Some(Prerequisite::HasNo(RecordType::Dhcid)));
                let mark = (RecordType::Txt, mark.to_vec());
                // With TXT ownership, another client may have taken the name since the query. With
                // Kerberos, the reply to the query may not be authentic.
                if is_txt || zone.uses_kerberos() {
                    update.requires(name, Prerequisite::Has(mark.clone()));
                }
                if !is_txt {
                    update.changes(name, ZoneChange::Remove(mark));
                }
            }
            UpdateRequest::TakeUnowned => {
                replace(Some(Prerequisite::HasNo(RecordType::Dhcid)));
                if is_txt {
                    update.requires(name, Prerequisite::HasNo(RecordType::Txt));
                }
            }
            UpdateRequest::TakeAny => replace(None),
            // [O-63] The prerequisite is that the name does not exist. The address and the DHCID
            // are added together.
            UpdateRequest::Claim => {
                update.requires(name, Prerequisite::NotInUse);
                update.changes(name, ZoneChange::Add(ttl, a()));
                update.changes(name, ZoneChange::Add(ttl, owned()));
            }
            // [O-64] The prerequisite is that the name exists and belongs to this client. Its
            // address replaces all others of its family.
            UpdateRequest::Renew => {
                update.requires(name, Prerequisite::InUse);
                update.requires(name, Prerequisite::Has(owned()));
                update.changes(name, ZoneChange::RemoveAll(a().0));
                update.changes(name, ZoneChange::Add(ttl, a()));
                // Each record has its own age. Without this one, the name would become a conflict.
                if zone.refresh_interval_seconds().is_some() {
                    update.changes(name, ZoneChange::Add(ttl, owned()));
                }
            }
            UpdateRequest::RemoveAddress => {
                update.requires(name, Prerequisite::Has(owned()));
                update.changes(name, ZoneChange::Remove(a()));
            }
            UpdateRequest::RemoveName => {
                update.requires(name, Prerequisite::Has(owned()));
                update.requires(name, Prerequisite::HasNo(RecordType::A));
                update.requires(name, Prerequisite::HasNo(RecordType::Aaaa));
                update.changes(name, remove_last(owned()));
            }
            // [O-66] An address has one client at a time, so earlier pointers are deleted.
            UpdateRequest::SetPointer => {
                update.changes(&reverse, ZoneChange::RemoveAll(RecordType::Ptr));
                update.changes(&reverse, ZoneChange::Add(ttl, pointer()));
            }
            // [O-68] The prerequisite is that the pointer leads to the name that is deleted.
            UpdateRequest::RemovePointer => {
                update.requires(&reverse, Prerequisite::Has(pointer()));
                update.changes(&reverse, remove_last(pointer()));
            }
        }
        if let (UpdateRequest::Claim | UpdateRequest::Renew, Some(other)) = (self, companion) {
            update.changes(name, ZoneChange::Add(ttl, address_record(other)));
        }
        update
    }
}

fn address_record(address: IpAddr) -> (RecordType, Vec<u8>) {
    match address {
        IpAddr::V4(address) => (RecordType::A, address.octets().to_vec()),
        IpAddr::V6(address) => (RecordType::Aaaa, address.octets().to_vec()),
    }
}

/// True for the data of a TXT record with which ISC dhcpd marks a name in its interim style: the
/// kind of the client's identifier and an MD5 hash, as 34 hexadecimal digits.
pub(crate) fn is_mark_of_dhcpd(data: &[u8]) -> bool {
    matches!(data, [34, digits @ ..] if digits.len() == 34 && digits.iter().all(u8::is_ascii_hexdigit))
}

/// Returns the name of an address in wire format: in in-addr.arpa (RFC 1035 section 3.5), in a zone
/// of RFC 2317, or in ip6.arpa.
pub(crate) fn reverse_name(address: IpAddr, zone: &DnsZone) -> Vec<u8> {
    let address = match address {
        IpAddr::V4(address) => address,
        IpAddr::V6(address) => return ip6_arpa_name(address).to_vec(),
    };
    let (octets_len, above) = match zone.is_classless {
        true => (1, &zone.name[..]),
        false => (4, &b"\x07in-addr\x04arpa\0"[..]),
    };
    let mut name = Vec::with_capacity(30);
    for octet in address.octets().iter().rev().take(octets_len) {
        let label = octet.to_string();
        // The label has at most three digits.
        name.push(label.len() as u8);
        name.extend_from_slice(label.as_bytes());
    }
    name.extend_from_slice(above);
    name
}

#[cfg(test)]
#[path = "procedure_tests.rs"]
mod tests;
