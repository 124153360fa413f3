//! Required (additional) classes, which Kea evaluates for the subnet and pool of the lease.
//!
//! If all subnets of a link require the same classes, these remain classes that test the link.
//! Otherwise they depend on the address, and become `when` sections of each subnet and pool.

use super::layers::{Case, Layer};
use super::object::{KeaObject, Setting};
use crate::condition::Condition;
use crate::network::Class;
use crate::report::ImportReport;
use ops_config::limits::EXPRESSION_QUESTIONS_MAX;
use std::collections::{BTreeMap, BTreeSet};

const MEMBERSHIP: &str = "This class is required by only some subnets or pools of a link, so its \
    settings were copied there, and their clients are no longer members. Expressions and options that \
    refer to the class do not match these clients. Move those settings into the subnets or pools.";
const NOT_FORCED: &str = "In Kea, `always-send` in this required class also forced the value of the \
    subnet or pool that overrides the option. To keep that, add `send = \"always\"` to that value.";
const WHOLE_OPTION: &str = "A subnet or pool that requires this class also sets option 125, so the \
    class's sub-options were left out there. Add them to that subnet or pool.";

/// The position of a subnet, and that of a pool in it.
pub(super) type Position = (usize, Option<usize>);

#[derive(Default)]
pub(super) struct AdditionalClasses {
    /// For each required class, the links that require it as a whole.
    pub(super) links: BTreeMap<String, Vec<Condition>>,
    /// The classes that are required with the key of Kea 3.
    pub(super) evaluated: BTreeSet<String>,
    /// The classes of the subnets and pools on other links, in the order of their evaluation.
    local: BTreeMap<Position, Vec<String>>,
    /// The tests of the classes that Kea evaluates only if they are required.
    pub(super) tests: BTreeMap<String, Condition>,
}

/// The required classes of single subnets and pools.
pub(super) struct LocalClasses<L> {
    lists: BTreeMap<Position, Vec<String>>,
    classes: BTreeMap<String, Case<L>>,
    /// Those that are not in network.toml.
    gone: BTreeSet<String>,
}

impl AdditionalClasses {
    /// Records a list, and returns its names. `link` is given if the whole link has this list.
    pub(super) fn add<'n>(
        &mut self,
        list: &[Setting<'n>],
        at: Position,
        link: Option<&Condition>,
    ) -> Vec<&'n str> {
        let mut names = Vec::new();
        for (key, name) in list.iter().filter_map(|item| Some((item.key, item.node.text()?))) {
            self.links.entry(name.to_owned()).or_default().extend(link.cloned());
            self.evaluated.extend((key == "evaluate-additional-classes").then(|| name.to_owned()));
            names.push(name);
        }
        if link.is_none() && !names.is_empty() {
            self.local.insert(at, names.iter().map(|name| (*name).to_owned()).collect());
        }
        names
    }

    /// Takes the settings of the local classes, and removes those that have no other use. `named`
    /// are the classes of hosts and pools, and `tested` those in the conditions of options.
    pub(super) fn extract<L: Layer>(
        self,
        classes: &mut Vec<Class>,
        settings: fn(&mut Class) -> &mut L,
        [named, tested]: [BTreeSet<String>; 2],
        report: &mut ImportReport,
    ) -> LocalClasses<L> {
        let local = BTreeSet::from_iter(self.local.values().flatten());
        let members = classes.iter().flat_map(|class| class.condition.members());
        let tested = BTreeSet::from_iter(members.map(str::to_owned).chain(tested));
        let mut found = BTreeMap::new();
        classes.retain_mut(|class| {
            let Some(test) = self.tests.get(&class.name).filter(|_| local.contains(&class.name))
            else {
                return true;
            };
            let (place, condition) = (class.place.clone(), test.clone());
            found.insert(
                class.name.clone(),
                Case { place, condition, settings: settings(class).clone() },
            );
            let is_tested = tested.contains(&class.name);
            if is_tested || !class.rules.is_empty() {
                report.missing(&class.place, &class.name, MEMBERSHIP);
            }
            is_tested || named.contains(&class.name) || class.condition != Condition::NEVER
        });
        let kept = BTreeSet::from_iter(classes.iter().map(|class| &class.name[..]));
        let gone =
            BTreeSet::from_iter(found.keys().filter(|name| !kept.contains(&name[..])).cloned());
        LocalClasses { lists: self.local, classes: found, gone }
    }
}

impl<L: Layer> LocalClasses<L> {
    /// Gives a subnet and its pools the settings of their required classes. Their options count
    /// after those of the shared network `outer`, and after `of_classes`, which are the options of
    /// other classes at the global level.
    pub(super) fn place<'l>(
        &self,
        position: usize,
        (subnet, pools): (&mut L, impl Iterator<Item = &'l mut L>),
        outer: &[&L],
        of_classes: &[Case<L>],
        report: &mut ImportReport,
    ) where
        L: 'l,
    {
        let around = [&[&*subnet], outer].concat();
        for (number, pool) in pools.enumerate() {
            self.place_in((position, Some(number)), pool, &around, of_classes, report);
        }
        self.place_in((position, None), subnet, outer, of_classes, report);
    }

    fn place_in(
        &self,
        at: Position,
        level: &mut L,
        outer: &[&L],
        of_classes: &[Case<L>],
        report: &mut ImportReport,
    ) {
        let Some(names) = self.lists.get(&at) else { return };
        let mut required = self.cases(names);
        let hidden =
            BTreeSet::from_iter(outer.iter().flat_map(|level| level.codes()).chain(level.codes()));
        let forced = BTreeSet::from_iter(
            outer.iter().flat_map(|level| level.forced()).chain(level.forced()),
        );
        for case in &mut required {
            let dropped = case.settings.extract(&|code| hidden.contains(code));
            if dropped.codes().contains(&(None, 125)) {
                report.missing(&case.place, "option 125", WHOLE_OPTION);
            }
            for (_, code) in dropped.forced().difference(&forced) {
                report.changed(&case.place, &format!("option {code}"), NOT_FORCED);
            }
        }
        let codes = BTreeSet::from_iter(required.iter().flat_map(|case| case.settings.codes()));
        let stronger =
            outer.iter().flat_map(|level| level.cases()).chain(of_classes.iter().cloned());
        let stronger = stronger.map(|mut case| Case {
            settings: case.settings.extract(&|code| codes.contains(code)),
            ..case
        });
        level.append(stronger.chain(required).collect());
    }

    /// Returns the settings of these classes, each with the condition under which Kea assigns it.
    fn cases(&self, names: &[String]) -> Vec<Case<L>> {
        let (mut cases, mut earlier) = (Vec::new(), BTreeMap::<&String, Condition>::new());
        for (name, class) in names.iter().filter_map(|name| self.classes.get_key_value(name)) {
            let condition = class.condition.rewritten(&|part| {
                let Condition::Member(other) = part else { return None };
                let assigned =
                    if self.gone.contains(other) { Condition::NEVER } else { part.clone() };
                Some(Condition::any(earlier.get(other).cloned().into_iter().chain([assigned])))
            });
            let mut settings = class.settings.clone();
            let tagged = settings.cases().into_iter();
            cases.extend(
                tagged
                    .map(|case| Case { condition: condition.clone().and(case.condition), ..case }),
            );
            settings.set_cases(Vec::new());
            cases.push(Case { place: class.place.clone(), condition: condition.clone(), settings });
            // A larger condition is reported when it is written, and must not grow further.
            if condition.size().1 <= EXPRESSION_QUESTIONS_MAX {
                earlier.insert(name, condition);
            }
        }
        cases
    }
}

pub(super) fn additional_classes(object: KeaObject<'_>) -> impl Iterator<Item = Setting<'_>> {
    let lists =
        ["require-client-classes", "evaluate-additional-classes"].map(|key| object.items(key));
    lists.into_iter().flatten().filter(|name| name.read(Some).is_some())
}

/// Kea 2 evaluates the additional classes of the outer level first, and Kea 3 those of the inner.
pub(super) fn evaluation_order<'n>(
    outer: &[Setting<'n>],
    object: KeaObject<'n>,
) -> Vec<Setting<'n>> {
    let mut names = Vec::from_iter(outer.iter().copied().chain(additional_classes(object)));
    if names.iter().any(|name| name.key == "evaluate-additional-classes") {
        names.rotate_left(outer.len());
    }
    names
}
