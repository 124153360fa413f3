//! Works out the settings of IPv6 subnets, classes and hosts from the blocks around them.
//!
//! A condition becomes a class.

use super::Importer6;
use crate::condition::Condition;
use crate::hosts::{Host, KeyKind};
use crate::isc::DEFAULT_SECONDS;
use crate::isc::hosts::HostDraft;
use crate::isc::scope::{BlockIndex, GLOBAL, Step};
use crate::network::Class;
use crate::v6::on_links;
use crate::v6::parameters::{Parameters6, SECONDS_MAX};
use ops_config_file::value::display_duration;

const NO_CONDITION: &str = "These conditional settings were not imported. Add them to a `when` \
    entry in the pool, or to a [[class]] with `family = \"ipv6\"`.";

/// Returns what these steps set for all clients. The first one counts most.
pub(super) fn for_all<'s>(steps: impl Iterator<Item = &'s Step>) -> Parameters6 {
    steps.filter(is_for_all).fold(Parameters6::default(), |all, step| all.within(&settings(step)))
}

fn is_for_all(step: &&Step) -> bool {
    step.condition == Condition::ALWAYS
}

fn settings(step: &Step) -> Parameters6 {
    let mut own = step.values.ipv6.as_deref().cloned().unwrap_or_default();
    own.common = step.values.parameters.clone();
    own
}

impl Importer6<'_, '_> {
    /// Returns the steps of a block and of the pools and groups of hosts around it, the last one first.
    pub(super) fn steps_below_subnets(
        &self,
        block: BlockIndex,
    ) -> impl Iterator<Item = &Step> + Clone {
        let all = &self.common.blocks.0;
        let chain = std::iter::successors(all.get(block), |block| all.get(block.outer?));
        chain
            .take_while(|block| !block.level.has_subnets())
            .flat_map(|block| block.steps.iter().rev())
    }

    pub(super) fn resolve(&mut self) {
        self.resolve_classes();
        let drafts = [&mut self.common.hosts, &mut self.common.members].map(std::mem::take);
        let drafts = drafts.into_iter().flatten().filter(|draft| !draft.host.keys.is_empty());
        drafts.for_each(|draft| self.resolve_host(draft));
        for (block, positions) in std::mem::take(&mut self.subnets_in) {
            let steps = std::mem::take(&mut self.common.blocks.0[block].steps);
            let (own, subnets) =
                (for_all(steps.iter().rev()), &mut self.network.subnets[positions]);
            if block == GLOBAL {
                self.network.parameters = own;
                self.add_cases(&steps, &Condition::ALWAYS);
            } else if subnets.is_empty() {
                self.report_conditions(&steps);
            } else {
                subnets.iter_mut().for_each(|it| it.parameters = it.parameters.within(&own));
                let here = on_links(subnets);
                self.add_cases(&steps, &here);
            }
        }
        self.network.classes.append(&mut self.common.generated.last);
        let global = &mut self.network.parameters.common;
        global.lease.default.get_or_insert(DEFAULT_SECONDS);
        // dhcpd looks for `hardware ethernet` in option 79 and in the DUID.
        global.set_client("mac_from", vec!["relay", "duid"]);
    }

    fn resolve_classes(&mut self) {
        for mut draft in std::mem::take(&mut self.common.classes) {
            let condition = self.common.membership(&mut draft);
            if !self.common.limits(&draft).is_empty() {
                let advice = "To limit DHCPv6 leases per subscriber line, set \
                    `addresses_per_line` and `prefixes_per_line` in the [[class]] section.";
                self.common.report.missing(&draft.place, "lease limit", advice);
            }
            let member = Condition::Member(draft.name.clone());
            let position = self.network.classes.len();
            self.network.classes.push(Class::new(draft.name.clone(), &draft.place, condition));
            self.add_cases(&draft.steps, &member);
            // The first class counts most, so the settings for all members follow those for some.
            if self.network.classes.len() > position + 1 {
                let name = self.common.generated.free_name(&format!("{}-else", draft.name));
                self.network.classes.push(Class::new(name, &draft.place, member));
            }
            if let Some(class) = self.network.classes.last_mut() {
                class.ipv6 = Some(for_all(draft.steps.iter().rev()).into());
            }
        }
    }

    /// Adds a class for each step with a condition. `among` are the clients of their block.
    fn add_cases(&mut self, steps: &[Step], among: &Condition) {
        for step in steps.iter().rev().filter(|step| !is_for_all(step)) {
            let name = self.common.generated.free_name(&format!("if-{}", step.place.line));
            let advice = "This condition was imported as a class. The class's settings take \
                precedence over those of all subnets and pools.";
            self.common.report.changed(&step.place, &format!("class {name}"), advice);
            let class = Class::new(name, &step.place, among.clone().and(step.condition.clone()));
            self.network.classes.push(Class { ipv6: Some(settings(step).into()), ..class });
        }
    }

    fn report_conditions(&mut self, steps: &[Step]) {
        for step in steps.iter().filter(|step| !is_for_all(step)) {
            self.common.report.missing(&step.place, "conditional settings", NO_CONDITION);
        }
    }

    fn resolve_host(&mut self, HostDraft { mut host, outer, steps }: HostDraft) {
        self.report_conditions(&steps);
        let all = steps.iter().rev().chain(self.steps_below_subnets(outer));
        let all: Vec<&Step> = all.filter(is_for_all).collect();
        host.host_name = all.iter().find_map(|step| step.values.dns_name.clone());
        let own = for_all(all.into_iter());
        let valid = self.lifetime_of_host(&host, &own);
        let part = host.ipv6.get_or_insert_default();
        part.valid = valid;
        part.options = own.options;
        // dhcpd knows a host with addresses only on their links.
        part.is_of_one_link = part.leases.iter().filter(|lease| lease.is_address()).count() == 1;
        self.place_on_link(&mut host, outer);
        self.network.hosts.push(host);
    }

    /// Returns the valid lifetime, and reports the times that a host cannot have.
    fn lifetime_of_host(&mut self, host: &Host, own: &Parameters6) -> Option<u32> {
        let (times, report) = (&own.common.lease, &mut self.common.report);
        let valid = times.default.map(|seconds| seconds.clamp(1, SECONDS_MAX));
        let shown = format!("host {}", host.name);
        if times.renew.or(times.rebind).is_some() || valid.is_none() && own.preferred.is_some() {
            let advice = "Only the valid lifetime can be set per host; the preferred lifetime, T1 \
                and T2 are derived from the valid lifetime. Set the valid lifetime with \
                `leasehold host set NAME --lease6 TIME`.";
            report.missing(&host.place, &shown, advice);
        }
        if let Some(valid) = valid
            && (times.default, own.preferred) != (Some(valid), Some(valid.div_ceil(2)))
        {
            let advice = format!(
                "This host's leases now have a valid lifetime of {}. The preferred lifetime is \
                 half the valid lifetime.",
                display_duration(valid.into())
            );
            report.changed(&host.place, &shown, advice);
        }
        valid
    }

    /// An Interface-Id counts on one link, which a prefix does not name. Such a host gets the link
    /// of the block around it, if that has only one, or only one with pools.
    fn place_on_link(&mut self, host: &mut Host, outer: BlockIndex) {
        let own = host.ipv6.get_or_insert_default();
        let needs_link = host.keys.iter().any(|(kind, _)| *kind == KeyKind::CircuitId);
        if !needs_link || own.leases.is_empty() || own.leases.iter().any(|it| it.is_address()) {
            return;
        }
        let chain = self.common.blocks.chain(outer);
        let mut blocks = self.subnets_in.iter().filter(|(block, _)| chain.contains(block));
        let Some((_, positions)) = blocks.find(|(_, it)| !it.is_empty()) else { return };
        let subnets = &self.network.subnets[positions.clone()];
        let has_pools = subnets.iter().any(|subnet| !subnet.pools.is_empty());
        let mut served = subnets.iter().filter(|subnet| !has_pools || !subnet.pools.is_empty());
        if let Some(first) = served.next()
            && served.all(|other| other.network.is_some() && other.network == first.network)
        {
            own.subnet = Some(first.prefix);
            let advice = format!(
                "This host is identified by Interface-Id, so its reservation now applies only on \
                 the link that contains subnet {}.",
                first.prefix
            );
            self.common.report.changed(&host.place, &format!("host {}", host.name), advice);
        }
    }
}
