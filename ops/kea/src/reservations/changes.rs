//! The commands that change reservations.
//!
//! A change must leave the host's other reservations exactly as they are, or it is refused.

use super::identifier::Identifier;
use super::note::{Extras, Note};
use super::search::{Search, Selector};
use super::written::Written;
use super::{Reservation, queries};
use crate::commands::Call;
use crate::subnets::{AnySubnet, NO_SUBNET, SubnetFinder};
use crate::{Answer, Change, Reply, Result, Server};
use ops_config::edit::Family;
use ops_config::{HostBoot, HostEntry, HostEntry6, KeaVersion, host_entry};
use replication_ledger::{Globals, Host, HostScope, LedgerView, VpnNumber};
use serde_json::Value;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The most characters of an identifier in the name of a host.
const NAMED_LEN_MAX: usize = 80;

/// The IP version and the subnet ID of a reservation.
type Place = (u8, u32);

pub(crate) fn add(call: &mut Call<impl Server>) -> Result<Answer> {
    let written = Written::parse(call)?;
    call.server.read(|view| {
        let (globals, subnet) = (view.globals(), subnet_of(&written, view.globals())?);
        if !namesakes(&written, view).is_empty() {
            let (kind, text, id) =
                (written.identifier.kind, written.identifier.text(), written.subnet_id);
            return Err(format!("Host already exists: duplicate {kind} {text} in subnet {id}."));
        }
        let edit = match twin(&written, subnet, view) {
            Some(host) => Edit::of(host, written.family, written.subnet_id, globals),
            None => Edit::of_new_host(&written, subnet, view)?,
        };
        edit.write(&written, subnet, "added")
    })
}

pub(crate) fn update(call: &mut Call<impl Server>) -> Result<Answer> {
    let written = Written::parse(call)?;
    call.server.read(|view| {
        let subnet = subnet_of(&written, view.globals())?;
        let old = changeable(namesakes(&written, view))?.ok_or("Host not updated (not found).")?;
        Edit::without(&old, view.globals()).write(&written, subnet, "updated")
    })
}

pub(crate) fn delete(call: &mut Call<impl Server>) -> Result<Answer> {
    let (search, selector) = queries::single(call)?;
    call.server.read(|view| {
        let Some(old) = changeable(search.find_single(&selector, view))? else {
            return Ok(Answer::Reply(Reply::not_found("Host not deleted (not found).")));
        };
        if let Selector::Identifier(identifier, family) = &selector {
            let mut own = old.host.keys.iter().filter_map(|key| Identifier::of(key, *family, &view.globals().settings));
            if own.any(|other| other.kind == identifier.kind && other != *identifier) {
                return Err(format!(
                    "host {} has more than one {}; delete the reservation by 'ip-address', or use `leasehold host set`",
                    old.host.name, identifier.kind
                ));
            }
        }
        Edit::without(&old, view.globals()).delete(old.family)
    })
}

/// `None` for a global reservation.
fn subnet_of<'g>(written: &Written, globals: &'g Globals) -> Result<Option<AnySubnet<'g>>> {
    let id = Some(written.subnet_id).filter(|id| *id != NO_SUBNET);
    id.map(|id| AnySubnet::with_id(globals, written.family, id)).transpose()
}

fn vpn_of(subnet: Option<AnySubnet<'_>>) -> VpnNumber {
    subnet.map_or(VpnNumber::GLOBAL, |it| it.vpn().number())
}

/// Returns the reservations with the same subnet and identifier.
fn namesakes(written: &Written, view: &impl LedgerView) -> Vec<Reservation> {
    let search = Search { family: written.family, subnet_id: Some(written.subnet_id) };
    search.find_single(&Selector::of(&written.identifier, written.family), view)
}

fn changeable(mut found: Vec<Reservation>) -> Result<Option<Reservation>> {
    match &found[..] {
        all if all.iter().any(|it| it.host.name.is_empty()) => {
            Err("this reservation is defined in network.toml; change it there, and run `leasehold config apply`".into())
        }
        [one, other, ..] => Err(format!("both host {} and host {} match; use `leasehold host`", one.host.name, other.host.name)),
        _ => Ok(found.pop()),
    }
}

/// Returns the host without a subnet that a new reservation must become part of. Two such hosts
/// cannot share an identifier, and a host of an IPv4 subnet would hide it from DHCPv6 on that link.
fn twin<'v>(
    written: &Written,
    subnet: Option<AnySubnet<'_>>,
    view: &'v impl LedgerView,
) -> Option<&'v Arc<Host>> {
    let mut hosts = Selector::of(&written.identifier, written.family).hosts(view).into_iter();
    let host = hosts.find(|it| it.vpn == vpn_of(subnet) && it.scopes().eq([HostScope::Vpn]))?;
    let would_hide = |subnet: AnySubnet<'_>| {
        let mut subnets6 = AnySubnet::all(view.globals(), Family::Ipv6);
        written.family == Family::Ipv4
            && host.ipv6.is_some()
            && subnet.network().is_some()
            && subnets6.any(|it| it.network() == subnet.network())
    };
    subnet.is_none_or(would_hide).then_some(host)
}

fn reservations_of(host: &Arc<Host>, globals: &Globals) -> BTreeMap<Place, Value> {
    let finder = SubnetFinder::new(globals);
    let all =
        Family::ALL.into_iter().flat_map(|it| Reservation::all_of(host, it, globals, &finder));
    all.map(|it| ((it.family.pick(4, 6), it.subnet_id), it.fields(KeaVersion::V3_2))).collect()
}

/// A host in which the reservation at one place is being changed.
struct Edit<'g> {
    globals: &'g Globals,
    entry: HostEntry,
    place: Place,
    others: BTreeMap<Place, Value>,
}

impl<'g> Edit<'g> {
    fn of(host: &Arc<Host>, family: Family, subnet_id: u32, globals: &'g Globals) -> Self {
        let (place, mut others) = ((family.pick(4, 6), subnet_id), reservations_of(host, globals));
        others.remove(&place);
        Edit { globals, entry: host_entry(host, globals), place, others }
    }

    fn of_new_host(
        written: &Written,
        subnet: Option<AnySubnet<'_>>,
        view: &'g impl LedgerView,
    ) -> Result<Self> {
        let (place, globals) = ((written.family.pick(4, 6), written.subnet_id), view.globals());
        let digits = written.identifier.text().replace(':', "").to_lowercase();
        let base = format!("kea{}-{}-{digits:.NAMED_LEN_MAX$}", place.0, place.1);
        let mut names =
            [base.clone()].into_iter().chain((2..u32::MAX).map(|it| format!("{base}-{it}")));
        let name = names.find(|name| view.hosts().get(name).is_none()).unwrap_or_default();
        let host = Host {
            vpn: vpn_of(subnet),
            ..Host::new(&name, written.identifier.new_keys(written.family, &globals.settings)?)
        };
        let entry = HostEntry { version: None, ..host_entry(&host, globals) };
        Ok(Edit { globals, entry, place, others: BTreeMap::new() })
    }

    /// Starts with the host of a reservation, less the reserved addresses and prefixes.
    fn without(old: &Reservation, globals: &'g Globals) -> Self {
        let mut edit = Edit::of(&old.host, old.family, old.subnet_id, globals);
        let addresses = old.addresses.iter().map(ToString::to_string);
        let gone = Vec::from_iter(addresses.chain(old.prefixes.iter().map(ToString::to_string)));
        let mut part = edit.entry.ipv6().cloned().unwrap_or_default();
        for texts in [&mut edit.entry.address, &mut part.address, &mut part.prefix] {
            texts.retain(|text| !gone.contains(text));
        }
        edit.entry.set_ipv6(part);
        edit
    }

    fn limit_to(&mut self, subnet: AnySubnet<'_>) {
        let prefix = Some(subnet.prefix().to_string());
        match subnet {
            AnySubnet::V4(_) => self.entry.subnet = prefix,
            AnySubnet::V6(_) => {
                self.entry.ipv6.get_or_insert_default().get_or_insert_default().subnet = prefix
            }
        }
    }

    fn write(
        mut self,
        written: &Written,
        subnet: Option<AnySubnet<'_>>,
        verb: &'static str,
    ) -> Result<Answer> {
        if let Some(subnet) = subnet.filter(|_| self.others.is_empty()) {
            self.limit_to(subnet);
        }
        self.place.1 = written.subnet_id;
        written.write_to(&mut self.entry, !self.others.is_empty(), self.globals)?;
        self.finish(true, verb)
    }

    fn delete(mut self, family: Family) -> Result<Answer> {
        let Some(&(_, other_id)) = self.others.keys().next() else {
            return Ok(Answer::Change(Change::RemoveHost(self.entry.into())));
        };
        if self.others.keys().all(|(version, _)| *version != self.place.0) {
            // The IPv4 subnet may have been all that limited the IPv6 part to one link.
            if family == Family::Ipv4 && self.entry.subnet.take().is_some() {
                let subnet = AnySubnet::with_id(self.globals, Family::Ipv6, other_id);
                self.limit_to(subnet.map_err(|_| self.refusal())?);
            }
            remove_family(&mut self.entry, family);
        }
        self.finish(false, "deleted")
    }

    /// Checks that the reservation now exists or not, and that nothing else has changed.
    fn finish(self, exists: bool, verb: &'static str) -> Result<Answer> {
        let host = Arc::new(ops_config::host(&self.entry, self.globals)?);
        let mut after = reservations_of(&host, self.globals);
        if after.remove(&self.place).is_some() != exists || after != self.others {
            return Err(self.refusal());
        }
        Ok(Answer::Change(Change::SetHost { host: self.entry.into(), verb }))
    }

    fn refusal(&self) -> String {
        format!(
            "host {} also holds a reservation for another subnet or address family, which this \
             change would affect; use `leasehold host set`",
            self.entry.name
        )
    }
}

fn remove_family(entry: &mut HostEntry, family: Family) {
    if family == Family::Ipv4 {
        entry.client_id.clear();
        entry.options.clear();
        (entry.boot, entry.lease) = (HostBoot::default(), None);
    } else {
        entry.set_ipv6(HostEntry6::default());
    }
    let mut note = Note::parse(entry.note.as_deref().unwrap_or_default());
    *note.extras_mut(family) = Extras::default();
    entry.note = Some(note.text());
}
