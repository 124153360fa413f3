//! Classes that the new configuration needs, although the old one does not have them.

use crate::condition::{Condition, Field, Kind};
use crate::hosts::Host;
use crate::limits::GENERATED_CLASSES_MAX;
use crate::network::Class;
use crate::parameters::{Boot, LeaseTimes, Parameters};
use crate::report::{FileLine, ImportReport};
use std::collections::{BTreeMap, BTreeSet};

/// Generated classes, and the names of all classes.
#[derive(Default)]
pub(crate) struct GeneratedClasses {
    /// Classes with the settings of hosts. They count before all others.
    pub(crate) first: Vec<Class>,
    /// Classes that use the others.
    pub(crate) last: Vec<Class>,
    /// The settings of hosts, each with the class that they name for them.
    of_hosts: Vec<(Parameters, String)>,
    names: BTreeSet<String>,
    /// The number that was last added to a name.
    numbers: BTreeMap<String, u32>,
}

impl GeneratedClasses {
    /// Reserves the name of a class of the old configuration.
    pub(crate) fn reserve_name(&mut self, name: &str) {
        self.names.insert(name.to_owned());
    }

    /// Returns a name that no other class has.
    pub(crate) fn free_name(&mut self, wanted: &str) -> String {
        let mut name = wanted.to_owned();
        while !self.names.insert(name.clone()) {
            let number = self.numbers.entry(wanted.to_owned()).or_insert(1);
            *number += 1;
            name = format!("{wanted}-{number}");
        }
        name
    }

    /// Returns the classes whose clients get an address of a pool. Empty if all clients do.
    pub(crate) fn for_pool(&mut self, condition: Condition, place: &FileLine) -> Vec<String> {
        let members = || condition.members().into_iter().map(str::to_owned).collect();
        let is_member = |part: &Condition| matches!(part, Condition::Member(_));
        let wanted = match &condition {
            Condition::All(row) if row.is_empty() => return Vec::new(),
            Condition::Member(_) => return members(),
            Condition::Any(row) if !row.is_empty() && row.iter().all(is_member) => {
                return members();
            }
            Condition::Known => "known-clients".to_owned(),
            Condition::Not(inner) if **inner == Condition::Known => "unknown-clients".to_owned(),
            Condition::Not(inner) if is_member(inner) => format!("not-{}", members().concat()),
            _ => format!("pool-{}", place.line),
        };
        let is_same = |class: &&Class| class.condition == condition && class.rules.is_empty();
        if let Some(known) = self.last.iter().take(GENERATED_CLASSES_MAX).find(is_same) {
            return vec![known.name.clone()];
        }
        let name = self.free_name(&wanted);
        self.last.push(Class::new(name.clone(), place, condition));
        vec![name]
    }

    /// Adds a class whose clients get no answer.
    pub(crate) fn ignore(&mut self, condition: Condition, place: &FileLine) {
        if condition != Condition::NEVER {
            let name = self.free_name(&format!("ignored-{}", place.line));
            let rules = vec![("ignore", true.into())];
            self.last.push(Class { rules, ..Class::new(name, place, condition) });
        }
    }

    /// Gives a host its settings. Conditional ones, lease times and computed boot fields need a
    /// class. If none is left, the host keeps the lease times itself.
    pub(crate) fn for_host(&mut self, host: &mut Host, all: Parameters, report: &mut ImportReport) {
        let all = with_script(all);
        let (fixed, _) = all.split();
        host.parameters = Parameters { lease: LeaseTimes::default(), ..fixed };
        host.parameters.boot.computed.clear();
        let rest = Parameters { when: all.when.clone(), ..all.beside(&host.parameters) };
        if rest == Parameters::default() {
            return;
        }
        if let Some((_, name)) = self.of_hosts.iter().find(|(known, _)| *known == rest) {
            host.classes.insert(name.clone());
        } else if self.first.len() + rest.when.len() < GENERATED_CLASSES_MAX {
            let table = rest.lease.table();
            let mut times: Vec<&str> = table.values().filter_map(|time| time.as_str()).collect();
            times.dedup();
            let name = self.free_name(&match rest.when.first() {
                Some(when) => format!("hosts-{}", when.place.line),
                None if times.is_empty() => format!("hosts-{}", host.place.line),
                None => format!("lease-{}", times.join("-")),
            });
            host.classes.insert(name.clone());
            let class = Class::new(name.clone(), &host.place, Condition::Nobody);
            let classes = self.with_cases(class, &rest);
            self.first.extend(classes);
            self.of_hosts.push((rest, name));
        } else {
            host.parameters = Parameters { when: Vec::new(), ..all };
            host.parameters.boot.computed.clear();
            if rest != (Parameters { lease: rest.lease.clone(), ..Parameters::default() }) {
                let advice = "This host's conditional settings and computed boot fields were not \
                    imported, because each such host needs a class and the number of classes is \
                    limited. If needed, set the host's boot script (`boot.script`) in hosts.jsonl.";
                report.missing(&host.place, &format!("host {}", host.name), advice);
            }
        }
    }

    /// Returns a class with these settings, and after it the classes for its conditional ones.
    pub(crate) fn with_cases(&mut self, class: Class, all: &Parameters) -> Vec<Class> {
        let (fixed, others) = all.split();
        let (name, place) = (class.name.clone(), class.place.clone());
        let member = Condition::Member(name.clone());
        let mut classes = vec![Class { parameters: fixed, ..class }];
        for when in &all.when {
            let name = self.free_name(&format!("{name}-{}", when.place.line));
            let class = Class::new(name, &when.place, member.clone().and(when.condition.clone()));
            classes.push(Class { parameters: when.parameters.clone(), ..class });
        }
        if others != Parameters::default() {
            let class = Class::new(self.free_name(&format!("{name}-else")), &place, member);
            classes.push(Class { parameters: others, ..class });
        }
        classes
    }
}

/// Replaces another boot file for iPXE by `script`, which needs no class.
fn with_script(mut all: Parameters) -> Parameters {
    let user_class = Field::new("option.user-class", Kind::Any);
    let is_ipxe = user_class.clone().is("iPXE");
    let forms = [is_ipxe.clone(), Condition::Exists(user_class).and(is_ipxe)];
    if let [when] = &all.when[..]
        && let Some(file) = when.parameters.boot.file.clone().filter(|file| !file.is_empty())
        && forms.contains(&when.condition)
    {
        let boot = Boot { file: Some(file.clone()), ..Boot::default() };
        if when.parameters == (Parameters { boot, ..Parameters::default() }) {
            (all.boot.script, all.when) = (Some(file), Vec::new());
        }
    }
    all
}
