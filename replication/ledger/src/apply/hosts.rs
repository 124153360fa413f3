//! Applies changes of hosts.

use super::configure::{end_reservation, set_aside};
use super::{Applied, Applying};
use crate::hosts::reserved::{reserved_for, rival_of_hosts};
use crate::view::LedgerTable;
use crate::{
    BindingState, ConfigChange, Event, Host, HostChange, HostRevision, HostTable, Outcome, Refusal,
    ReplacedHost, Reserved, Settings, VpnAddress,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Hosts by name, before or after a change. None if there is no host with this name.
type HostsByName = BTreeMap<Box<str>, Option<Arc<Host>>>;

fn table_of(hosts: &HostsByName) -> HostTable {
    let mut table = HostTable::default();
    hosts.iter().for_each(|(name, host)| table.set(name, host.clone()));
    table
}

impl<T: LedgerTable> Applying<'_, T> {
    /// Makes all changes or none. The outcome has the number of hosts that differ now. A host that
    /// is already as requested does not count, so a request can be repeated.
    pub(super) fn change_hosts(
        &mut self,
        change: ConfigChange,
        changes: Vec<HostChange>,
    ) -> Applied {
        let mut before = HostsByName::new();
        if let Err(refusal) = self.replace_hosts(changes, &mut before) {
            before.keys().for_each(|name| self.table.set_host(name, None));
            before.into_iter().for_each(|(name, host)| self.table.set_host(&name, host));
            return Err(refusal);
        }
        self.follow_hosts(&before);
        let times = before.keys().filter_map(|name| self.table.hosts().get(name)?.lease_seconds);
        if let Some(longest) = times.filter(|seconds| *seconds < u32::MAX).max() {
            let known = &mut self.table.globals_mut().host_lease_seconds_max;
            *known = longest.max(*known);
        }
        let (count, change) = (before.len() as u64, Arc::new(change));
        for (name, before) in before {
            let event = match self.table.hosts().get(&name) {
                Some(_) => Event::HostChanged(name.clone()),
                None => Event::HostRemoved(name.clone()),
            };
            self.table.record_event(event);
            let (index, change) = (self.index, Arc::clone(&change));
            self.table.keep_host_revision(HostRevision { name, index, change, before });
        }
        Ok(Outcome::Done { count })
    }

    /// Replaces the hosts that differ. All old ones go first, because two hosts may exchange a key
    /// or an address.
    fn replace_hosts(
        &mut self,
        changes: Vec<HostChange>,
        before: &mut HostsByName,
    ) -> Result<(), Refusal> {
        let mut wanted = HostsByName::new();
        for HostChange { name, replaces, host } in changes {
            // A name may come twice. The second change then replaces the first.
            let known = match wanted.get(&name) {
                Some(known) => known.clone(),
                None => self.table.hosts().get(&name).cloned(),
            };
            let changed_index = known.as_ref().map_or(0, |known| known.changed_index);
            let host = host.map(|host| Host { changed_index, name: name.clone(), ..*host });
            if known.as_deref() == host.as_ref() {
                continue;
            }
            is_replaced(replaces, known.as_deref())?;
            if !before.contains_key(&name) {
                self.table.set_host(&name, None);
                before.insert(name.clone(), known);
            }
            wanted.insert(name, host.map(Arc::new));
        }
        has_no_reservation(&self.table.globals().settings, &table_of(&wanted))?;
        for (name, host) in wanted {
            let Some(host) = host else { continue };
            has_room(&self.table.globals().settings, self.table.hosts(), &host)?;
            let host = Host { changed_index: self.index, ..Arc::unwrap_or_clone(host) };
            self.table.set_host(&name, Some(Arc::new(host)));
        }
        Ok(())
    }

    /// Updates the owners of all addresses that these hosts had or have now.
    fn follow_hosts(&mut self, before: &HostsByName) {
        let hosts = table_of(before);
        let mut addresses = BTreeSet::new();
        for (name, host) in before {
            let now = self.table.hosts().get(name);
            addresses.extend(host.iter().chain(now).flat_map(|host| host.vpn_addresses()));
        }
        for address in addresses {
            let settings = &self.table.globals().settings;
            let old = reserved_for(settings, &hosts, address);
            match (old, Reserved::of(&*self.table, address)) {
                (None, None) => {}
                (None, Some(_)) => set_aside(self, address),
                (Some(old), Some(new)) if self.keeps_client(address, old, new) => {}
                // [AV-Q5] An isolated member may still give the address to its old client.
                (Some(_), _) => end_reservation(self, address),
            }
        }
    }

    /// True if nobody loses the address: the new host has all keys of the old one, or it has the
    /// client that holds the address.
    // [AV-I2] An isolated member may give the address of a single device to it. So another device
    // gets the address only when every server knows that.
    fn keeps_client(&self, address: VpnAddress, old: Reserved<'_>, new: Reserved<'_>) -> bool {
        let stays_safe = new.is_one_device() || !old.is_one_device();
        let has_all = match old {
            Reserved::Host(old) => old.keys.iter().all(|key| new.has_key(Some(key))),
            Reserved::Reservation(old) => new.has_key(Some(&old.key)),
        };
        let held = self.table.binding(address).filter(|b| b.state == BindingState::Active);
        has_all && stays_safe || held.is_some_and(|binding| new.names_holder(binding))
    }
}

/// Checks that the operator changed the version that is there.
fn is_replaced(replaces: ReplacedHost, known: Option<&Host>) -> Result<(), Refusal> {
    match (replaces, known) {
        (ReplacedHost::Any, _) | (ReplacedHost::None, None) => Ok(()),
        (ReplacedHost::None, Some(_)) => Err(Refusal::HostExists),
        (ReplacedHost::Version(version), Some(known)) if known.changed_index == version => Ok(()),
        (ReplacedHost::Version(_), _) => Err(Refusal::HostChanged),
    }
}

/// Checks that no host has the address or the key of a reservation.
pub(super) fn leaves_room(settings: &Settings, hosts: &HostTable) -> Result<(), Refusal> {
    if settings.reservations().any(|(address, _)| hosts.with_address(address).is_some()) {
        return Err(Refusal::HostAddressTaken);
    }
    has_no_reservation(settings, hosts)
}

/// Checks that no host has the key of a reservation for the same clients.
fn has_no_reservation(settings: &Settings, hosts: &HostTable) -> Result<(), Refusal> {
    match rival_of_hosts(settings, hosts) {
        Some(_) => Err(Refusal::HostKeyTaken),
        None => Ok(()),
    }
}

/// Checks that nobody else has a key or an address of the host.
fn has_room(settings: &Settings, hosts: &HostTable, host: &Host) -> Result<(), Refusal> {
    if hosts.rival(host).is_some() {
        return Err(Refusal::HostKeyTaken);
    }
    let is_taken = |address: VpnAddress| {
        hosts.with_address(address).is_some() || settings.reservation_of(address).is_some()
    };
    match host.vpn_addresses().any(is_taken) {
        true => Err(Refusal::HostAddressTaken),
        false => Ok(()),
    }
}
