//! The nftables tables of one address family: one for each VPN with a guarded interface.

use crate::hash::stable_hash;
use crate::program::access::Access;
use crate::program::kernel::{Forwarding, Reload};
use crate::program::removal::{remove_tables_but, report_removal};
use crate::program::survey::Survey;
use crate::settings::{GuardMode, InterfaceIndex};
use crate::vpns::VpnIndex;
use server_guard::{
    GuardError, GuardTable, GuardedInterface, KernelTable, PacketSource, SourceChange, Vlan,
};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The addresses in the table of a family.
pub(crate) type Guarded<F> = <<F as Forwarding>::Guard as GuardTable>::Address;

/// The facts from which the rules of one VPN are made.
pub(crate) struct Site<'a> {
    pub(crate) access: &'a Access,
    pub(crate) survey: &'a Survey,
    /// All interfaces of the VPN.
    pub(crate) members: &'a [InterfaceIndex],
    pub(crate) guarded: Vec<GuardedInterface>,
    /// The VLANs whose parent is in the VPN.
    pub(crate) vlans: Vec<Vlan>,
}

pub(crate) struct Filters<F: Forwarding> {
    access: Arc<Access>,
    by_vpn: BTreeMap<VpnIndex, Filter<F::Guard>>,
    /// The kernel's index of each interface at the last load.
    indexes: Vec<Option<u32>>,
    /// The reason why a table could not be opened.
    pub(crate) unavailable: Option<GuardError>,
}

struct Filter<G: GuardTable> {
    table: G,
    members: Vec<InterfaceIndex>,
    /// `None` if the table must be recreated.
    loaded: Option<G::Ruleset>,
}

impl<G: GuardTable> Filter<G> {
    fn load(
        &mut self,
        ruleset: G::Ruleset,
        sources: &[PacketSource<G::Address>],
    ) -> Result<(), GuardError> {
        let is_updated = self.loaded.take().is_some_and(|loaded| {
            let changes = self.table.shared().changes_to(sources);
            (loaded == ruleset || self.table.set_links(&ruleset).is_ok())
                && self.table.change(&changes).is_ok()
        });
        if !is_updated {
            self.table.load(&ruleset, sources)?;
        }
        self.loaded = Some(ruleset);
        Ok(())
    }
}

impl<F: Forwarding> Filters<F> {
    /// Opens the tables, and removes those of an earlier relay.toml, which would refuse packets.
    pub(crate) fn open(access: Arc<Access>) -> Self {
        let Access { settings, vpns, .. } = &*access;
        let mut guarded =
            group(settings.all_interfaces().map(|(it, _)| (vpns.of_interface(it), it)));
        guarded.retain(|_, members| {
            members.iter().any(|it| F::mode(settings.interface(*it)) != GuardMode::Off)
        });
        let name = |vpn: &VpnIndex| table_name(F::TABLE, vpns.name(*vpn));
        report_removal(remove_tables_but(F::TABLE, &guarded.keys().map(name).collect()));
        let mut unavailable = None;
        let open = |(vpn, members)| {
            let table =
                F::Guard::open(&name(&vpn)).map_err(|error| unavailable = Some(error)).ok()?;
            Some((vpn, Filter { table, members, loaded: None }))
        };
        let by_vpn: BTreeMap<_, _> = guarded.into_iter().filter_map(open).collect();
        Filters { unavailable, by_vpn, indexes: vec![None; settings.interfaces.len()], access }
    }

    pub(crate) fn tables(&mut self) -> Vec<&KernelTable<Guarded<F>>> {
        self.by_vpn.values_mut().map(|filter| &*filter.table.shared()).collect()
    }

    /// Returns the sources that an earlier run has permitted, unless their interface has left the
    /// VPN. Errors show when the tables are loaded.
    pub(crate) fn read(&mut self) -> Vec<(InterfaceIndex, PacketSource<Guarded<F>>)> {
        let mut found = Vec::new();
        for (vpn, filter) in &mut self.by_vpn {
            let sources = filter.table.read().into_iter().flatten();
            let sources = sources.filter_map(|it| Some((self.access.find(it.interface)?, it)));
            found.extend(sources.filter(|(it, _)| self.access.vpns.of_interface(*it) == *vpn));
        }
        found
    }

    /// Permits exactly the sources in `all`. If `is_open`, all packets pass.
    pub(crate) fn load(
        &mut self,
        survey: &Survey,
        all: &[F::Change],
        reload: Reload,
        is_open: bool,
    ) -> Result<(), GuardError> {
        let access = &*self.access;
        let indexes = access.settings.all_interfaces().map(|(it, _)| Some(survey.get(it)?.index));
        let before = std::mem::replace(&mut self.indexes, indexes.collect());
        let sources = all.iter().filter_map(|change| F::source(access, change));
        let mut sources = group(sources.map(|(vpn, source, _)| (vpn, source)));
        let in_vpn =
            |vlan: &Vlan| Some((access.vpns.of_interface(access.find(vlan.parent)?), *vlan));
        let mut vlans = group(survey.vlans.iter().filter_map(in_vpn));
        let is_new = |it: &InterfaceIndex| {
            let [old, new] = [&before, &self.indexes].map(|all| all[usize::from(it.0)]);
            new.is_some() && new != old && F::mode(access.settings.interface(*it)) != GuardMode::Off
        };
        let mut result = Ok(());
        for (vpn, filter) in &mut self.by_vpn {
            let (members, vlans) = (&filter.members, vlans.remove(vpn).unwrap_or_default());
            if reload == Reload::Everything {
                filter.loaded = None;
            } else if reload == Reload::InterfaceReturned || members.iter().any(is_new) {
                filter.loaded.take_if(|_| !filter.table.shared().guards_new_interfaces());
            }
            let guarded = guarded::<F>(access, members, is_open).collect();
            let ruleset = F::ruleset(Site { access, survey, members, guarded, vlans });
            result = result.and(filter.load(ruleset, &sources.remove(vpn).unwrap_or_default()));
        }
        result
    }

    pub(crate) fn change(&mut self, changes: &[F::Change]) -> Result<(), GuardError> {
        let changes = changes.iter().filter_map(|change| F::source(&self.access, change));
        let mut result = Ok(());
        for (vpn, changes) in
            group(changes.map(|(vpn, source, adds)| (vpn, source_change(source, adds))))
        {
            if let Some(filter) = self.by_vpn.get_mut(&vpn) {
                result = result.and(filter.table.change(&changes));
            }
        }
        result
    }

    /// Permits all packets, or filters them again.
    pub(crate) fn set_open(&mut self, is_open: bool) {
        for filter in self.by_vpn.values_mut() {
            let enforced =
                guarded::<F>(&self.access, &filter.members, false).filter(|it| !it.learns);
            let names: Vec<_> = enforced.map(|it| it.name).collect();
            // This fails if the table is gone, and then all packets pass anyway.
            let _ = filter.table.shared().set_learning(&names, is_open);
        }
    }

    pub(crate) fn refused(&mut self) -> [u64; 5] {
        let all = self.by_vpn.values_mut().filter_map(|filter| filter.table.refused().ok());
        all.fold([0; 5], |sum, found| std::array::from_fn(|at| sum[at] + found[at]))
    }
}

pub(crate) fn source_change<A>(source: PacketSource<A>, adds: bool) -> SourceChange<A> {
    if adds { SourceChange::Add(source) } else { SourceChange::Remove(source) }
}

fn guarded<F: Forwarding>(
    access: &Access,
    members: &[InterfaceIndex],
    is_open: bool,
) -> impl Iterator<Item = GuardedInterface> {
    members.iter().filter_map(move |&interface| {
        let configured = access.settings.interface(interface);
        (F::mode(configured) != GuardMode::Off).then(|| GuardedInterface {
            name: access.name(interface),
            may_set_giaddr: configured.trusts_option_82,
            learns: F::mode(configured) == GuardMode::Learn || is_open,
        })
    })
}

fn group<T>(items: impl Iterator<Item = (VpnIndex, T)>) -> BTreeMap<VpnIndex, Vec<T>> {
    let mut groups: BTreeMap<_, Vec<T>> = BTreeMap::new();
    items.for_each(|(vpn, item)| groups.entry(vpn).or_default().push(item));
    groups
}

/// Returns the name of the nftables table for a VPN. It does not depend on the other VPNs.
fn table_name(global: &str, vpn: Option<&str>) -> String {
    let Some(vpn) = vpn else { return global.to_owned() };
    let is_plain = vpn.len() <= 64 && vpn.bytes().all(|octet| octet.is_ascii_alphanumeric());
    match is_plain {
        true => format!("{global}_{vpn}"),
        // The kernel accepts only few characters and 255 octets in a name.
        false => format!("{global}__{:x}", stable_hash(vpn.as_bytes())),
    }
}
