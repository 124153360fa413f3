//! The rules of format 5 for the owners of free addresses, and for a new configuration.

use super::Ledger;
use replication_ledger::Ownership::{Disowned, Owned, Reserved};
use replication_ledger::{MemberId, Ownership, Settings, VpnAddress, VpnRange};
use std::mem::replace;

impl Ledger {
    /// `sender` is `None` unless it is a server in its present session.
    pub(super) fn disown(&mut self, sender: Option<MemberId>, range: VpnRange) {
        let index = self.index();
        for (part, ownership) in self.parts_with_owner(range) {
            let Owned(owner) = ownership else { continue };
            let member = self.globals.members.get(&owner);
            if sender == Some(owner) || member.is_none_or(|member| self.is_authority_over(member)) {
                self.globals.ownership.set(part, Some(Disowned { last: Some(owner), index }));
            }
        }
    }

    pub(super) fn grant(&mut self, range: VpnRange, owner: Option<MemberId>) {
        if owner.is_some_and(|owner| !self.globals.serving().contains(&owner)) {
            return;
        }
        for (part, ownership) in self.parts_with_owner(range) {
            if !matches!(ownership, Disowned { last, index } if self.is_settled(last, index)) {
                continue;
            }
            let (settings, map) = (&self.globals.settings, &mut self.globals.ownership);
            if let Some(owner) = owner {
                dynamic(settings, part).for_each(|part| map.set(part, Some(Owned(owner))));
            } else {
                reserved(settings, part).for_each(|part| map.set(part, Some(Reserved)));
                unused(settings, part).for_each(|part| map.set(part, None));
            }
        }
    }

    pub(super) fn configure(&mut self, replaces_revision: u64, mut new: Settings, text: String) {
        let old = &self.globals.settings;
        if old.revision != replaces_revision {
            return;
        }
        new.revision = old.revision.saturating_add(1);
        new.mclt_max_seconds = new.mclt_max_seconds.max(new.mclt_seconds).max(old.mclt_max_seconds);
        for vpn in new.subnets.iter().map(|subnet| &subnet.vpn) {
            self.globals.vpns.extend(vpn.identifier().map(|name| (vpn.number(), name.into())));
        }
        let old = replace(&mut self.globals.settings, new);
        self.text = text;
        let index = self.index();
        let from_owner = |ownership| match ownership {
            Owned(owner) => Some(Disowned { last: Some(owner), index }),
            Disowned { .. } | Reserved => None,
        };
        for (address, reservation) in old.reservations() {
            if !self.is_reserved_for(address, Some(&reservation.key)) {
                self.reset(address);
                let ownership = Disowned { last: None, index };
                self.globals.ownership.set(VpnRange::one(address), Some(ownership));
            }
        }
        let settings = &self.globals.settings;
        let retired: Vec<_> = old.pools().flat_map(|pool| unused(settings, pool)).collect();
        let reserved: Vec<_> = settings.reservations().map(|(address, _)| address).collect();
        for range in retired {
            let known = self.bindings.range(range.first_address()..=range.last_address());
            let known: Vec<VpnAddress> = known.map(|(address, _)| *address).collect();
            known.into_iter().for_each(|address| self.reset(address));
            self.change_ownership(range, from_owner);
        }
        for address in reserved {
            match self.globals.ownership.of(address) {
                None => self.globals.ownership.set(VpnRange::one(address), Some(Reserved)),
                Some(_) => self.change_ownership(VpnRange::one(address), from_owner),
            }
        }
        self.adopt_pools();
    }

    /// Gives the servers in contact equal shares of each range of a pool that has no owner.
    pub(super) fn adopt_pools(&mut self) {
        let servers = self.globals.serving();
        let (settings, map) = (&self.globals.settings, &mut self.globals.ownership);
        let parts = settings.pools().flat_map(|pool| dynamic(settings, pool));
        let orphans: Vec<VpnRange> =
            parts.flat_map(|part| without(part, map.within(part).map(|(held, _)| held))).collect();
        for orphan in orphans {
            let bound =
                |share: u64| first_of(orphan) + orphan.size() * share / servers.len() as u64;
            for (share, server) in (0..).zip(&servers) {
                if let Some(part) = between(orphan, bound(share), bound(share + 1)) {
                    map.set(part, Some(Owned(*server)));
                }
            }
        }
    }

    /// Changes the parts of a range for which `change` returns another ownership.
    pub(super) fn change_ownership(
        &mut self,
        range: VpnRange,
        change: impl Fn(Ownership) -> Option<Ownership>,
    ) {
        for (part, ownership) in self.parts_with_owner(range) {
            if let Some(ownership) = change(ownership) {
                self.globals.ownership.set(part, Some(ownership));
            }
        }
    }

    fn parts_with_owner(&self, range: VpnRange) -> Vec<(VpnRange, Ownership)> {
        self.globals.ownership.within(range).collect()
    }
}

fn reserved(settings: &Settings, range: VpnRange) -> impl Iterator<Item = VpnRange> {
    settings.reserved_in(range).map(VpnRange::one)
}

fn in_pools(settings: &Settings, range: VpnRange) -> impl Iterator<Item = VpnRange> {
    settings.pools_near(range).filter_map(move |pool| pool.intersection(&range))
}

/// The parts of a range that are in a pool and not reserved.
fn dynamic(settings: &Settings, range: VpnRange) -> impl Iterator<Item = VpnRange> {
    in_pools(settings, range).flat_map(|part| without(part, reserved(settings, part)))
}

/// The parts of a range that are neither in a pool nor reserved.
fn unused(settings: &Settings, range: VpnRange) -> impl Iterator<Item = VpnRange> {
    let parts = without(range, in_pools(settings, range)).into_iter();
    parts.flat_map(|part| without(part, reserved(settings, part)))
}

/// The parts of a range between `holes`, which are ascending and inside of it.
fn without(range: VpnRange, holes: impl Iterator<Item = VpnRange>) -> Vec<VpnRange> {
    let (mut parts, mut next) = (Vec::new(), first_of(range));
    for hole in holes {
        parts.extend(between(range, next, first_of(hole)));
        next = first_of(hole) + hole.size();
    }
    parts.extend(between(range, next, first_of(range) + range.size()));
    parts
}

/// The addresses from `first` up to, but without, `end`. `None` if there are none.
fn between(range: VpnRange, first: u64, end: u64) -> Option<VpnRange> {
    // `end` is at most 2^32, so both ends fit in 32 bits.
    (first < end).then(|| range.part((first as u32).into(), ((end - 1) as u32).into()))
}

fn first_of(range: VpnRange) -> u64 {
    u32::from(range.first).into()
}
