//! Works out the settings of IPv6 subnets, pools and classes from the blocks around them. dhcpd
//! runs them in the same order as for IPv4, which [`crate::isc::levels`] describes.

use crate::condition::Condition;
use crate::isc::classes::ClassDraft;
use crate::isc::levels::INHERITED;
use crate::isc::scope::{BlockIndex, Blocks, GLOBAL, Level, Step};
use crate::isc::{DEFAULT_SECONDS, Importer};
use crate::network::Class;
use crate::report::FileLine;
use crate::v6::parameters::{Parameters6, When6};
use crate::v6::{Network6, vendor};

/// Returns what these steps set. The last one takes precedence.
pub(super) fn settings<'s>(steps: impl DoubleEndedIterator<Item = &'s Step>) -> Parameters6 {
    let mut all = Parameters6::default();
    for Step { place, condition, values } in
        steps.rev().filter(|it| it.condition != Condition::NEVER)
    {
        let mut own = values.ipv6.as_deref().cloned().unwrap_or_default();
        own.common = values.parameters.clone();
        if *condition == Condition::ALWAYS {
            all.inherit(&own);
        } else {
            all.inherit_case(When6 {
                place: place.clone(),
                condition: condition.clone(),
                parameters: own,
            });
        }
    }
    all
}

impl Blocks {
    /// Returns the steps of these blocks in their order.
    pub(in crate::isc) fn steps_of(
        &self,
        blocks: &[BlockIndex],
    ) -> impl DoubleEndedIterator<Item = &Step> + Clone {
        blocks.iter().flat_map(|at| &self.0[*at].steps)
    }
}

impl Importer<'_> {
    /// Returns the DHCPv6 configuration. Its comments, zones and keys stay in `self.network`.
    pub(in crate::isc) fn finish6(&mut self, config: &str) -> Network6 {
        let mut network = Network6::new(&FileLine { file: config.into(), line: 1 });
        self.finish_dns_names();
        network.parameters = self.global_settings();
        self.report_preferred_lifetimes();
        let classes = self.resolve_classes();
        for (subnet, (block, pools)) in self.ipv6.subnets.iter_mut().zip(&self.subnet_blocks) {
            subnet.parameters = settings(self.blocks.steps_of(&self.blocks.chain(*block)[1..]));
            for (pool, block) in subnet.pools.iter_mut().zip(pools) {
                pool.parameters = settings(self.blocks.steps_of(block.as_slice()));
            }
        }
        self.report_differences();
        network.classes.append(&mut self.generated.first);
        for (draft, class) in classes {
            network.classes.append(&mut self.resolve_class(draft, class.condition));
        }
        network.classes.append(&mut self.generated.last);
        network.hosts = self.resolve_hosts6();
        network.knows_hosts_everywhere = true;
        network.subnets = std::mem::take(&mut self.ipv6.subnets);
        network.server_duids = std::mem::take(&mut self.ipv6.server_duids);
        self.finish_dns();
        network
    }

    /// `answer_unknown_links` stays off, because dhcpd ignores every message from such a link.
    fn global_settings(&mut self) -> Parameters6 {
        // dhcpd runs these statements before it looks for a host.
        for Step { condition, .. } in &mut self.blocks.0[GLOBAL].steps {
            *condition = vendor::rewrite(condition, |it| {
                (*it == Condition::Known).then_some(Condition::NEVER)
            });
        }
        let mut global = settings(self.blocks.steps_of(&[GLOBAL]));
        global.common.lease.default.get_or_insert(DEFAULT_SECONDS);
        // dhcpd looks for `hardware ethernet` in option 79 and in the DUID.
        global.common.set_client("mac_from", vec!["relay", "duid"]);
        global
    }

    /// Returns the groups whose settings a class or host takes to every link. Reports the other
    /// blocks around it.
    pub(super) fn groups_around(
        &mut self,
        outer: BlockIndex,
        place: &FileLine,
        shown: &str,
    ) -> Vec<BlockIndex> {
        let (groups, others): (Vec<_>, Vec<_>) = (self.blocks.chain(outer).into_iter().skip(1))
            .partition(|at| self.blocks.0[*at].level.has_only_hosts());
        if self.gives_settings_elsewhere(&others) {
            self.report.changed(place, shown, INHERITED);
        }
        groups
    }

    /// True if a class or host inside these blocks could take their settings to another lease.
    pub(in crate::isc) fn gives_settings_elsewhere(&self, blocks: &[BlockIndex]) -> bool {
        let mut blocks =
            blocks.iter().map(|at| &self.blocks.0[*at]).filter(|block| !block.steps.is_empty());
        blocks.any(|block| self.subnet_blocks.len() > 1 || block.level == Level::Pool)
    }

    /// Returns a class, followed by one for each of its conditional settings.
    fn resolve_class(&mut self, draft: ClassDraft, condition: Condition) -> Vec<Class> {
        let ClassDraft { name, place, shown, outer, steps, .. } = draft;
        let groups = self.groups_around(outer, &place, &shown);
        let mut own = settings(self.blocks.steps_of(&groups).chain(&steps));
        let member = Condition::Member(name.clone());
        let mut classes = vec![Class::new(name.clone(), &place, condition)];
        for When6 { place, condition, mut parameters } in std::mem::take(&mut own.when) {
            parameters.preferred =
                parameters.preferred.or(parameters.common.lease.default.and(own.preferred));
            let name = self.generated.free_name(&format!("{name}-{}", place.line));
            let class = Class::new(name, &place, member.clone().and(condition));
            classes.push(Class { ipv6: Some(parameters.into()), ..class });
        }
        // The first class takes precedence, so the settings for all members come last.
        if classes.len() == 1 {
            classes[0].ipv6 = Some(own.into());
        } else if own != Parameters6::default() {
            let class =
                Class::new(self.generated.free_name(&format!("{name}-else")), &place, member);
            classes.push(Class { ipv6: Some(own.into()), ..class });
        }
        classes
    }
}
