//! Resolves the blocks of dhcpd.conf into the levels of network.toml.
//!
//! For a lease, dhcpd runs the blocks around its subnet from the outermost, then its pool, then the
//! client's classes from the last one, then its host. A class or a host brings along the blocks
//! around it that have not run yet. So a class that is declared in a subnet gives the options of
//! that subnet to its clients everywhere.

use super::Importer;
use super::composition::{Composition, Target};
use super::scope::{BlockIndex, Blocks, GLOBAL, Guarded, Level, Step, StepIndex, Values, guarded};
use crate::condition::Condition;
use crate::network::Subnet;
use crate::parameters::{Parameters, When};
use crate::report::{FileLine, ImportReport};
use ops_config::limits::EXPRESSION_QUESTIONS_MAX;
use std::collections::{BTreeMap, BTreeSet};

const TOO_MANY_CASES: &str = "This setting could not be imported, because it has too many \
    different values for different clients, or a value that is too complex. Set its complete value \
    in each [[class]] that needs it.";
pub(super) const INHERITED: &str = "This class or host is declared inside a subnet or pool, or \
    in a block that contains subnets. In dhcpd, matching clients inherited the options of the \
    enclosing block, and its lease times, even if their address came from a different one. They also \
    inherited its `deny` rules. These clients now receive the settings of the subnet and pool that \
    contain their address. Set any other values that they need in the class or host reservation.";

/// What all levels are resolved with.
pub(super) struct Resolver<'i> {
    pub(super) blocks: &'i Blocks,
    names: &'i super::options::OptionNames,
    composition: &'i Composition,
    /// The settings that are put together, each with the steps that contribute to it.
    composed: BTreeMap<Target, StepIndex<'i>>,
    /// The result of [`Resolver::for_any_lease`] for each of them.
    pub(super) of_any_lease: BTreeMap<Target, Option<Vec<Guarded<'i>>>>,
    /// For each block with subnets inside, the condition that a lease is in none of them.
    outside: BTreeMap<BlockIndex, Condition>,
    /// The blocks that have only a part of a link inside.
    within_link: BTreeSet<BlockIndex>,
    /// The composed settings in which a pool or a part of a link has a say.
    partial_targets: Vec<Target>,
    ping_steps: StepIndex<'i>,
    pub(super) name_steps: StepIndex<'i>,
    /// The steps of all classes, in the order in which they run.
    pub(super) of_classes: Vec<Guarded<'i>>,
}

impl<'i> Resolver<'i> {
    pub(super) fn new(
        blocks: &'i Blocks,
        (names, composition): (&'i super::options::OptionNames, &'i Composition),
        subnets: impl Iterator<Item = (&'i Subnet, BlockIndex)>,
    ) -> Resolver<'i> {
        let mut inside: BTreeMap<BlockIndex, Vec<&Subnet>> = BTreeMap::new();
        let mut within_link = BTreeSet::new();
        for (subnet, block) in subnets {
            let chain = blocks.chain(block);
            let from_network = chain.iter().skip_while(|at| blocks.0[**at].level != Level::Network);
            within_link.extend(from_network.skip(1).filter(|_| subnet.network.is_some()));
            chain.into_iter().for_each(|at| inside.entry(at).or_default().push(subnet));
        }
        let all_len = inside.get(&GLOBAL).map_or(0, Vec::len);
        let outside = inside.into_iter().map(|(block, subnets)| match subnets.len() == all_len {
            true => (block, Condition::NEVER),
            false => (block, Condition::on_links(subnets.into_iter().map(Subnet::link)).not()),
        });
        let outside = outside.chain([(GLOBAL, Condition::NEVER)]).collect();
        let index =
            |target| StepIndex::new(blocks, |values| composition.depends_on(target, values));
        let composed: BTreeMap<_, _> =
            composition.targets().into_iter().map(|target| (target, index(target))).collect();
        let pools = (0..blocks.0.len()).filter(|at| blocks.0[*at].level == Level::Pool);
        let partial: Vec<BlockIndex> = within_link.iter().copied().chain(pools).collect();
        let partial_targets = composed.iter().filter(|(_, steps)| steps.count(&partial) > 0);
        Resolver {
            partial_targets: partial_targets.map(|(target, _)| *target).collect(),
            composition,
            of_any_lease: BTreeMap::new(),
            ping_steps: StepIndex::new(blocks, Values::sets_ping),
            name_steps: StepIndex::new(blocks, Values::sets_name),
            blocks,
            names,
            composed,
            outside,
            within_link,
            of_classes: Vec::new(),
        }
    }

    /// Returns the steps of a class or a host that may be anywhere, with those of the blocks around it.
    pub(super) fn brought_along(
        &self,
        outer: BlockIndex,
        own: &'i [Step],
        (place, shown): (&FileLine, &str),
        report: &mut ImportReport,
    ) -> Vec<Guarded<'i>> {
        let mut chain = self.blocks.chain(outer);
        chain.retain(|at| !self.blocks.0[*at].steps.is_empty());
        if chain.iter().any(|at| self.is_partial(*at)) {
            report.changed(place, shown, INHERITED);
        }
        let around =
            chain.iter().filter(|at| self.blocks.0[**at].level != Level::Pool).flat_map(|at| {
                let guard = self.outside.get(at).cloned().unwrap_or(Condition::ALWAYS);
                guarded(&self.blocks.0[*at].steps, guard)
            });
        around.chain(guarded(own, Condition::ALWAYS)).collect()
    }

    /// Returns the settings of these steps, without the options that are put together.
    pub(super) fn plain(&self, steps: &[Guarded<'_>]) -> Parameters {
        Parameters::of_steps(steps.iter().map(|step| {
            let mut when = step.when();
            for target in self.composed.keys() {
                match target {
                    Target::Option(code) => _ = when.parameters.options.remove(code),
                    Target::Boot(_) => {
                        when.parameters.boot = when.parameters.boot.beside(&target.alone(None).boot)
                    }
                }
            }
            when
        }))
    }

    /// Adds the options that are put together, if the steps `own` bear on them. `all` returns every
    /// step for the clients of this level, or `None` if there are too many.
    pub(super) fn compose<'s>(
        &self,
        level: &mut Parameters,
        own: &[Guarded<'_>],
        (all, has_outer): (&dyn Fn(Target) -> Option<Vec<Guarded<'s>>>, bool),
        report: &mut ImportReport,
    ) {
        for target in self.composed.keys().copied() {
            let bears = |step: &Guarded<'_>| self.composition.depends_on(target, &step.1.values);
            let Some(Guarded(_, Step { place, .. })) = own.iter().find(|step| bears(step)) else {
                continue;
            };
            let compose =
                |steps: &[Guarded<'_>]| self.composition.compose(target, self.names, steps);
            let mut all = all(target);
            all.iter_mut().for_each(|all| all.retain(bears));
            let Some((cases, mut others)) = all.as_deref().and_then(compose).zip(all) else {
                report.missing(place, &target.to_string(), TOO_MANY_CASES);
                continue;
            };
            // These steps may be about another setting.
            others.retain(|step| !own.iter().any(|mine| std::ptr::eq(mine.1, step.1)));
            if compose(&others).as_ref() == Some(&cases) {
                continue;
            }
            for (condition, value) in cases {
                if condition != Condition::ALWAYS {
                    level.when.push(When {
                        place: place.clone(),
                        condition,
                        parameters: target.alone(value),
                    });
                } else if has_outer || value.is_some() {
                    *level = level.within(&target.alone(value));
                }
            }
        }
    }

    /// Returns the steps that decide a composed setting for a lease of this subnet and pool, up to
    /// those of its host. `None` if there are more than one expression can distinguish.
    pub(super) fn for_lease(
        &self,
        target: Target,
        subnet: BlockIndex,
        pool: Option<BlockIndex>,
    ) -> Option<Vec<Guarded<'i>>> {
        let (mut chain, index) = (self.blocks.chain(subnet), self.composed.get(&target)?);
        chain.extend(pool);
        let steps =
            (index.count(&chain) <= EXPRESSION_QUESTIONS_MAX).then(|| index.steps(&chain))?;
        self.with_classes(target, steps)
    }

    /// Like [`Resolver::for_lease`] for a lease of any subnet. The steps of a block run on the links
    /// inside it.
    fn for_any_lease(&self, target: Target) -> Option<Vec<Guarded<'i>>> {
        let (index, mut steps) = (self.composed.get(&target)?, Vec::new());
        for (block, outside) in &self.outside {
            let within = |Guarded(own, step)| Guarded(outside.clone().not().and(own), step);
            steps.extend(index.steps(&[*block]).into_iter().map(within));
        }
        self.with_classes(target, steps)
    }

    fn with_classes(
        &self,
        target: Target,
        mut steps: Vec<Guarded<'i>>,
    ) -> Option<Vec<Guarded<'i>>> {
        let bears = |step: &&Guarded<'_>| self.composition.depends_on(target, &step.1.values);
        steps.extend(
            self.of_classes.iter().filter(bears).take(EXPRESSION_QUESTIONS_MAX + 1).cloned(),
        );
        (steps.len() <= EXPRESSION_QUESTIONS_MAX).then_some(steps)
    }

    /// Returns the composed settings to which these steps contribute, and so does a pool or a part of
    /// a link. Each comes with true if the steps only add it to the request list.
    pub(super) fn varying_within_links(&self, steps: &[Guarded<'_>]) -> BTreeMap<Target, bool> {
        let each = |target: &Target| {
            let mut own = steps
                .iter()
                .map(|step| &step.1.values)
                .filter(|values| self.composition.depends_on(*target, values))
                .peekable();
            own.peek()?;
            let only_forces = |values: &Values| {
                !self.composition.depends_on(*target, &Values { forced: None, ..values.clone() })
            };
            Some((*target, own.all(only_forces)))
        };
        self.partial_targets.iter().filter_map(each).collect()
    }

    /// True if these values have a say in an option that is put together.
    pub(super) fn is_composed(&self, values: &Values) -> bool {
        self.composed.keys().any(|target| self.composition.depends_on(*target, values))
    }

    fn is_partial(&self, block: BlockIndex) -> bool {
        self.within_link.contains(&block) || self.blocks.0[block].level == Level::Pool
    }

    /// Returns the settings of the level that has these blocks. `subnet` and `pool` are the innermost
    /// blocks of its leases.
    fn level(
        &self,
        own: &[BlockIndex],
        (subnet, pool): (BlockIndex, Option<BlockIndex>),
        report: &mut ImportReport,
    ) -> Parameters {
        let mut steps = self.blocks.steps(own);
        let mut level = self.plain(&steps);
        if steps.iter().any(|it| it.1.values.sets_ping()) {
            level.set_client("ping_check", self.ping_check(subnet));
        }
        if subnet == GLOBAL {
            steps.extend(self.of_classes.iter().cloned());
        }
        self.compose(
            &mut level,
            &steps,
            (&|target| self.for_lease(target, subnet, pool), subnet != GLOBAL),
            report,
        );
        level
    }

    /// Returns `ping_check` for the subnets in a block.
    fn ping_check(&self, block: BlockIndex) -> String {
        let steps = self.ping_steps.steps(&self.blocks.chain(block));
        let last = || steps.iter().rev().map(|step| &step.1.values);
        match (last().find_map(|it| it.pings), last().find_map(|it| it.ping_millis)) {
            (Some(false), _) => "0s".to_owned(),
            (_, Some(millis)) => format!("{millis}ms"),
            (_, None) => "1s".to_owned(),
        }
    }
}

impl Importer<'_> {
    /// Gives all levels, classes and hosts their settings.
    pub(super) fn resolve(&mut self) -> Vec<crate::hosts::Host> {
        let (drafts, classes): (Vec<_>, Vec<_>) = self.resolve_classes().into_iter().unzip();
        let (blocks, names) = (
            std::mem::replace(&mut self.blocks, Blocks(Vec::new())),
            std::mem::take(&mut self.names),
        );
        let shapes: Vec<Subnet> = self.network.subnets.iter().map(Subnet::shape).collect();
        let subnet_blocks = self.subnet_blocks.iter().map(|(block, _)| *block);
        let composition = std::mem::take(&mut self.composition);
        let mut resolver =
            Resolver::new(&blocks, (&names, &composition), shapes.iter().zip(subnet_blocks));
        let mut of_classes = Vec::new();
        for (class, draft) in classes.into_iter().zip(&drafts) {
            let named = (&draft.place, &draft.shown[..]);
            let steps = resolver.brought_along(draft.outer, &draft.steps, named, &mut self.report);
            self.network
                .classes
                .append(&mut self.generated.with_cases(class, &resolver.plain(&steps)));
            let member = Condition::Member(draft.name.clone());
            let steps =
                steps.into_iter().map(|Guarded(own, step)| Guarded(member.clone().and(own), step));
            of_classes.push(steps.collect::<Vec<_>>());
        }
        resolver.of_classes = of_classes
            .into_iter()
            .rev()
            .flatten()
            .filter(|Guarded(_, step)| {
                step.values.sets_access() || resolver.is_composed(&step.values)
            })
            .collect();
        let targets = resolver.composed.keys();
        resolver.of_any_lease =
            targets.map(|target| (*target, resolver.for_any_lease(*target))).collect();
        self.resolve_levels(&resolver);
        self.resolve_hosts(&resolver)
    }

    fn resolve_levels(&mut self, resolver: &Resolver<'_>) {
        let (network, report, blocks) = (&mut self.network, &mut self.report, resolver.blocks);
        network.parameters = resolver.level(&[GLOBAL], (GLOBAL, None), report);
        for (shared, block) in network.shared.iter_mut().zip(&self.network_blocks) {
            shared.parameters = resolver.level(&blocks.chain(*block)[1..], (*block, None), report);
        }
        for (subnet, (block, pools)) in network.subnets.iter_mut().zip(&self.subnet_blocks) {
            let chain = blocks.chain(*block);
            let outer = chain.iter().rposition(|at| blocks.0[*at].level == Level::Network);
            let outer = outer.filter(|_| subnet.network.is_some());
            let own = resolver.level(&chain[outer.unwrap_or(0) + 1..], (*block, None), report);
            // A range may have permitted BOOTP.
            subnet.parameters = own.within(&subnet.parameters);
            for (pool, own) in subnet.pools.iter_mut().zip(pools) {
                pool.parameters = resolver.level(own.as_slice(), (*block, *own), report);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::scope::Block;
    use super::*;

    #[test]
    fn hosts_and_subnets_do_not_visit_unrelated_global_steps() {
        let place = FileLine { file: "dhcpd.conf".into(), line: 1 };
        let mut steps =
            vec![Step { place, condition: Condition::Known, values: Values::default() }; 9];
        steps[1].values.denies_booting = Some(true);
        steps[2].values.gives_host_names = Some(true);
        let blocks = Blocks(vec![Block { level: Level::Global, outer: None, steps }]);
        let (names, mut composition) = (Default::default(), Composition::default());
        composition.forced.insert(26);
        let resolver = Resolver::new(&blocks, (&names, &composition), std::iter::empty());
        assert_eq!(
            resolver.for_lease(Target::Option(26), GLOBAL, None).map(|steps| steps.len()),
            Some(0)
        );
        assert_eq!(resolver.name_steps.steps(&[GLOBAL]).len(), 1);
    }
}
