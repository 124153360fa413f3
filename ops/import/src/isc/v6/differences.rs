//! Reports the cases in which `dhcpd -6` combines its scopes differently from Leasehold.

use crate::condition::Condition;
use crate::isc::Importer;
use crate::isc::classes::ClassDraft;
use crate::isc::scope::{GLOBAL, Step};
use crate::report::ImportReport;
use crate::v6::parameters::Parameters6;
use std::collections::{BTreeMap, BTreeSet};

const SUBNET_OF_NETWORK: &str = "In a shared network, dhcpd applied a subnet's settings only to \
    its leases and to the hosts declared in it, and merged them if a client had two subnets. \
    Leasehold takes a client's options from the subnet of its address. For stateless clients, \
    reserved prefixes and `preference`, it uses the subnet of the relay agent or interface. \
    Lifetimes, T1 and T2 can also come from a different subnet than before. Give the subnets the \
    same settings if this matters.";
const STRAY_RANGE: &str = "Because of a bug, dhcpd gave this range the settings of the first \
    subnet in the shared network that has a range outside a `pool6` block. The range now has the \
    settings of its own subnet.";
const BOTH_LEASES: &str = "If a client requests both an address and a prefix, this address pool's \
    options now take precedence over those of the prefix's pool and subnet, and its lifetimes \
    apply only to the address. Set lifetimes for prefixes in the [[prefix_pool]].";
const DERIVED_PREFERRED: &str = "This scope sets only the valid lifetime, so its preferred \
    lifetime is now always 5/8 of the valid lifetime. In dhcpd, a `preferred-lifetime` in any \
    other scope of the client took precedence. To inherit that value, remove `preferred` here.";

impl Importer<'_> {
    pub(super) fn report_differences(&mut self) {
        self.report_shared_networks();
        self.report_address_pools();
    }

    fn report_shared_networks(&mut self) {
        // For each network, whether the first subnet with a range outside pools has settings.
        let mut firsts = BTreeMap::new();
        for (subnet, (block, pools)) in self.ipv6.subnets.iter().zip(&self.subnet_blocks) {
            let Some(network) = &subnet.network else { continue };
            let first_step = self.blocks.0[*block].steps.first();
            if first_step.is_some() {
                self.report.changed(
                    &subnet.place,
                    &format!("subnet {}", subnet.prefix),
                    SUBNET_OF_NETWORK,
                );
            }
            for (range, _) in subnet.pools.iter().zip(pools).filter(|(_, pool)| pool.is_none()) {
                let (first, has_settings) =
                    *firsts.entry(network).or_insert((block, first_step.is_some()));
                // A statement before the range avoids the bug.
                let is_affected = first_step.map_or(has_settings, |step| step.place >= range.place);
                if first != block && is_affected {
                    self.report.changed(&range.place, &range.text(), STRAY_RANGE);
                }
            }
        }
    }

    /// dhcpd runs the scopes of a prefix after those of the address, and keeps the earlier values.
    fn report_address_pools(&mut self) {
        let subnets = &self.ipv6.subnets;
        let mut reserved = self.hosts.iter().flat_map(|it| &it.host.ipv6).flat_map(|it| &it.leases);
        let has_reserved = reserved.any(|lease| !lease.is_address());
        let delegating =
            subnets.iter().filter(|it| it.pools.iter().any(|pool| pool.length.is_some()));
        let links: BTreeSet<_> = delegating.map(|subnet| subnet.link()).collect();
        let affected = subnets.iter().filter(|it| has_reserved || links.contains(&it.link()));
        for pool in affected.flat_map(|subnet| &subnet.pools) {
            if pool.length.is_none() && pool.parameters != Parameters6::default() {
                self.report.changed(&pool.place, &pool.text(), BOTH_LEASES);
            }
        }
    }

    pub(super) fn report_preferred_lifetimes(&mut self) {
        let is_set_anywhere = self.all_steps().any(sets_preferred);
        // For each block and those around it: whether some clients get the setting, and whether all do.
        let mut reach: Vec<(bool, bool)> = Vec::new();
        for (position, block) in self.blocks.0.iter().enumerate() {
            let (some, all) = block.outer.map_or((false, false), |outer| reach[outer]);
            let (some, all) = (
                some || block.steps.iter().any(sets_preferred),
                all || is_set_for_all(&block.steps),
            );
            reach.push((some, all));
            if !all && (some || is_set_anywhere && block.level.has_only_hosts()) {
                let overrides =
                    |step: &&Step| position != GLOBAL || step.condition != Condition::ALWAYS;
                report_derived(block.steps.iter().filter(overrides), &mut self.report);
            }
        }
        if is_set_anywhere && !reach[GLOBAL].1 {
            let classes = self.classes.iter().filter(|class| !is_set_for_all(&class.steps));
            report_derived(classes.flat_map(ClassDraft::all_steps), &mut self.report);
        }
    }
}

fn sets_preferred(step: &Step) -> bool {
    step.values.ipv6.as_ref().is_some_and(|own| own.preferred.is_some())
}

fn is_set_for_all(steps: &[Step]) -> bool {
    steps.iter().any(|step| step.condition == Condition::ALWAYS && sets_preferred(step))
}

fn report_derived<'s>(steps: impl Iterator<Item = &'s Step>, report: &mut ImportReport) {
    for step in steps.filter(|step| !sets_preferred(step)) {
        if let Some(seconds) = step.values.parameters.lease.default {
            report.changed(
                &step.place,
                &format!("default-lease-time {seconds}"),
                DERIVED_PREFERRED,
            );
        }
    }
}
