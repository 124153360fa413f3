//! Decides how the clients of subclasses, and of classes per subscriber, are recognized: by lists
//! in expressions while they are few, and otherwise by hosts.

use super::Importer;
use super::classes::{ClassDraft, Subclass};
use super::hosts::{HostDraft, Origin};
use super::operand::{among, is_nonempty, mac_address};
use super::scope::{GLOBAL, Step};
use crate::condition::Condition;
use crate::hosts::{Host, HostKey, KeyKind};
use crate::keys::{Key, KeyId};
use crate::limits::{CASES_MAX, CLASS_ADDRESSES_MAX, KEPT_CLASSES_MAX, SUBCLASS_CLASSES_MAX};
use crate::network::Class;
use crate::options::OptionSetting;
use crate::parameters::Parameters;
use crate::report::FileLine;
use crate::subscribers::differences::{Moved, report_precedence};
use crate::term::Term;

const OTHER_IDENTIFIERS: &str = "The MAC addresses of this class became hosts in hosts.jsonl. A \
    client uses only its first matching host: one with a client identifier, then one with a MAC \
    address, then one with a relay agent option. Merge any hosts that belong to one client.";
const ONLY_PARENT: &str = "The subclasses were imported with only the settings of their class. \
    Add host reservations for the clients that need different settings.";

/// The subclasses of a class, and the way in which their clients are recognized.
pub(super) struct Members {
    pub(super) value: Term,
    pub(super) subclasses: Vec<Subclass>,
    /// The host of each subclass. Empty if they are listed in expressions.
    pub(super) hosts: Vec<HostDraft>,
    /// The key of these hosts, unless they have MAC addresses.
    pub(super) key: Option<KeyId>,
}

impl Importer<'_> {
    /// Removes all classes, and returns each with its condition and limit. The blocks of subclasses
    /// have become steps of their class, or of hosts.
    pub(super) fn resolve_classes(&mut self) -> Vec<(ClassDraft, Class)> {
        let mut drafts = self.take_classes();
        let mut moved = self.fold_classes(&mut drafts);
        let limited = self.exclusive_limits(&drafts);
        let mut classes = Vec::new();
        for mut draft in drafts {
            let mut class = Class::new(draft.name.clone(), &draft.place, Condition::Nobody);
            let mut members =
                draft.compared().cloned().map(|value| self.members(&mut draft, value, &mut moved));
            class.condition = match &members {
                Some(members) => draft.membership(members),
                None => draft.condition.clone().unwrap_or(Condition::Nobody),
            };
            if limited.contains(&draft.name) {
                self.add_limits(&draft, members.as_mut(), &mut class);
            }
            let hosts = members.into_iter().flat_map(|members| members.hosts);
            let is_needed = |host: &HostDraft| {
                !draft.spawns || host.host.classes.len() > 1 || !host.steps.is_empty()
            };
            self.members.extend(hosts.filter(is_needed));
            classes.push((draft, class));
        }
        let summaries = Vec::from_iter(classes.iter().map(|(draft, _)| {
            let mut groups = self.blocks.chain(draft.outer).split_off(1);
            groups.retain(|at| self.blocks.0[*at].level.has_only_hosts());
            let inherited = groups.iter().map(|at| summary(&self.blocks.0[*at].steps));
            inherited.fold(summary(&draft.steps), |all, outer| all.within(&outer))
        }));
        let kept = classes.iter().zip(&summaries).filter(|((draft, _), _)| !draft.is_generated);
        let kept = kept.map(|((draft, _), settings)| {
            (
                draft.position,
                draft.condition.as_ref().unwrap_or(const { &Condition::ALWAYS }),
                settings,
            )
        });
        report_precedence(&moved, &Vec::from_iter(kept), &mut self.report);
        classes
    }

    fn members(&mut self, draft: &mut ClassDraft, value: Term, moved: &mut Vec<Moved>) -> Members {
        let subclasses = std::mem::take(&mut draft.subclasses);
        let mut members = Members { value, subclasses, hosts: Vec::new(), key: None };
        let blocks: Vec<&[Step]> = members.subclasses.iter().map(|one| &one.steps[..]).collect();
        let is_short =
            blocks.len() <= CLASS_ADDRESSES_MAX && members.listed(0..blocks.len()).text().is_ok();
        let groups = self.alike(&blocks, if is_short { 1 } else { 2 });
        if (!is_short || groups.is_none())
            && let Err(reason) = self.add_hosts(draft, &mut members)
            && groups.is_none()
        {
            self.report.missing(&draft.place, &draft.shown, format!("{reason} {ONLY_PARENT}"));
        }
        let Some(groups) = groups else {
            let mut own = Moved::new(&draft.name, &draft.place, draft.condition.as_ref());
            for (host, subclass) in members.hosts.iter_mut().zip(&mut members.subclasses) {
                host.steps = std::mem::take(&mut subclass.steps);
                own.add(&summary(&host.steps), draft.position, None);
            }
            moved.push(own);
            return members;
        };
        for group in groups {
            let Subclass { place, steps, .. } = &members.subclasses[group[0]];
            let (place, steps) = (place.clone(), steps.clone());
            let guard = self.select(
                &mut members,
                &group,
                &format!("{}-subclass-{}", draft.name, place.line),
                &place,
            );
            draft.steps.extend(steps.into_iter().map(|step| step.within(&guard)));
        }
        members
    }

    fn add_hosts(&mut self, draft: &ClassDraft, members: &mut Members) -> Result<(), String> {
        let condition = draft.condition.clone().unwrap_or(Condition::ALWAYS);
        let mac = |one: &Subclass| {
            Some((KeyKind::Mac, mac_address(&members.value, &one.value)?.to_vec()))
        };
        let macs: Option<Vec<HostKey>> = members.subclasses.iter().map(mac).collect();
        let keys = match macs.filter(|_| condition == Condition::ALWAYS && !self.names.is_ipv6) {
            Some(macs) => {
                if self
                    .hosts
                    .iter()
                    .flat_map(|draft| &draft.host.keys)
                    .any(|key| key.0 != KeyKind::Mac)
                {
                    self.report.changed(&draft.place, &draft.shown, OTHER_IDENTIFIERS);
                }
                macs
            }
            None => {
                let key = *members.key.insert(self.add_key(draft, &members.value, condition)?);
                members
                    .subclasses
                    .iter()
                    .map(|one| (KeyKind::Named(key), one.value.clone()))
                    .collect()
            }
        };
        for (key, subclass) in keys.into_iter().zip(&members.subclasses) {
            let (keys, classes) = ([key].into(), [draft.name.clone()].into());
            let host = Host { keys, classes, is_known: false, ..Host::new("", &subclass.place) };
            members.hosts.push(HostDraft {
                host,
                outer: GLOBAL,
                steps: Vec::new(),
                origin: Origin::Class(Vec::new()),
            });
        }
        Ok(())
    }

    pub(super) fn add_key(
        &mut self,
        draft: &ClassDraft,
        value: &Term,
        condition: Condition,
    ) -> Result<KeyId, String> {
        let (name, place, is_ipv6) = (draft.name.clone(), draft.place.clone(), self.names.is_ipv6);
        self.network.keys.add(Key { name, place, value: value.clone(), condition, is_ipv6 })
    }

    /// Returns a condition that distinguishes some subclasses from the others of their class.
    pub(super) fn select(
        &mut self,
        members: &mut Members,
        group: &[usize],
        name: &str,
        place: &FileLine,
    ) -> Condition {
        if members.hosts.is_empty() {
            return members.listed(group.iter().copied());
        }
        self.mark(&mut members.hosts, group, name, place)
    }

    /// Puts some hosts into a new class, and returns the test for it.
    pub(super) fn mark(
        &mut self,
        hosts: &mut [HostDraft],
        group: &[usize],
        name: &str,
        place: &FileLine,
    ) -> Condition {
        let name = self.generated.free_name(name);
        self.generated.first.push(Class::new(name.clone(), place, Condition::Nobody));
        group.iter().for_each(|position| _ = hosts[*position].host.classes.insert(name.clone()));
        Condition::Member(name)
    }

    /// Returns the positions of the blocks that set something, in groups with the same steps. `None`
    /// if there is no room for so many classes per group.
    pub(super) fn alike(
        &mut self,
        blocks: &[&[Step]],
        classes_per_group: usize,
    ) -> Option<Vec<Vec<usize>>> {
        let room = (SUBCLASS_CLASSES_MAX - self.subclass_classes) / classes_per_group;
        let mut groups: Vec<Vec<usize>> = Vec::new();
        for (position, steps) in blocks.iter().enumerate().filter(|(_, steps)| !steps.is_empty()) {
            match groups.iter().position(|group| blocks[group[0]] == *steps) {
                Some(group) => groups[group].push(position),
                None if groups.len() < room.min(KEPT_CLASSES_MAX) => groups.push(vec![position]),
                None => return None,
            }
        }
        // Each group adds a case to the options that are put together from its values.
        let is_composed =
            |step: &Step| !step.values.in_spaces.is_empty() || !step.values.variables.is_empty();
        if groups.iter().filter(|group| blocks[group[0]].iter().any(is_composed)).count()
            >= CASES_MAX / 2
        {
            return None;
        }
        self.subclass_classes += groups.len() * classes_per_group;
        Some(groups)
    }
}

impl Members {
    fn listed(&self, positions: impl Iterator<Item = usize>) -> Condition {
        among(&self.value, positions.map(|at| self.subclasses[at].value.clone()).collect())
    }
}

impl ClassDraft {
    /// Returns the condition for the clients of a class with a `match` or `spawn with` value.
    fn membership(&self, members: &Members) -> Condition {
        let own = self.condition.clone().unwrap_or(Condition::ALWAYS);
        match (self.spawns, &members.hosts[..]) {
            (true, _) => own.and(is_nonempty(&members.value)),
            (false, []) => own.and(members.listed(0..members.subclasses.len())),
            (false, _) => Condition::Nobody,
        }
    }
}

/// Returns settings that have a value wherever one of the steps has. DHCPv6 options and sub-options
/// are represented by option codes that they may share with others.
pub(super) fn summary(steps: &[Step]) -> Parameters {
    let mut all = Parameters::default();
    for values in steps.iter().map(|step| &step.values) {
        all = all.within(&values.parameters);
        let of_ipv6 =
            values.ipv6.iter().flat_map(|own| own.options.keys()).map(|(_, code)| code as u8);
        let of_spaces = (!values.in_spaces.is_empty()).then_some(43);
        let of_access = values.sets_access().then_some(0);
        all.options.extend(
            of_ipv6.chain(of_spaces).chain(of_access).map(|code| (code, OptionSetting::NEVER)),
        );
    }
    all
}
