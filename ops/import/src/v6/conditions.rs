//! Fits the conditions of classes and conditional settings to DHCPv6.

use super::parameters::Parameters6;
use super::{Network6, Subnet6, vendor};
use crate::condition::{Condition, Field};
use crate::generated_classes::GeneratedClasses;
use crate::report::ImportReport;
use crate::subscribers::Classified;
use crate::subscribers::differences::replace_known;
use crate::term::Term;
use ops_config::limits::CONDITIONALS_MAX;
use std::mem::take;

const NO_SUCH_FIELD: &str = "Leasehold expressions do not support this field for DHCPv6.";

impl Network6 {
    /// Returns the global settings, and those of all subnets and pools.
    pub(super) fn levels(&mut self) -> impl Iterator<Item = &mut Parameters6> {
        self.subnets.iter_mut().flat_map(Subnet6::levels).chain([&mut self.parameters])
    }

    /// Keeps the clients of hosts that replace classes unknown.
    pub(super) fn keep_subscribers_unknown(&mut self) {
        let (mut hosts, mut names) = (take(&mut self.hosts), GeneratedClasses::default());
        self.classes.iter().for_each(|class| names.reserve_name(&class.name));
        let declared = replace_known(self.uses().into_conditions(), &mut hosts, &mut names);
        self.known_class = declared.as_ref().map(|class| class.name.clone());
        self.classes.splice(..0, declared);
        self.hosts = hosts;
    }

    /// True if a class, a pool or a conditional setting depends on whether a client is known.
    pub(super) fn uses_known(&mut self) -> bool {
        self.uses().into_conditions().iter().any(|condition| condition.uses_known())
    }

    /// Removes the conditional settings that network.toml cannot have.
    pub(super) fn settle_conditionals(&mut self, report: &mut ImportReport) {
        settle_level(&mut self.parameters, CONDITIONALS_MAX, report);
        for subnet in &mut self.subnets {
            settle_level(
                &mut subnet.parameters,
                CONDITIONALS_MAX - self.parameters.when.len(),
                report,
            );
            subnet
                .pools
                .iter_mut()
                .for_each(|it| settle_level(&mut it.parameters, CONDITIONALS_MAX, report));
        }
    }
}

fn settle_level(level: &mut Parameters6, room: usize, report: &mut ImportReport) {
    for mut when in take(&mut level.when) {
        let translated = translate(&mut when.condition).and_then(|()| when.condition.text());
        let is_full = level.when.len() == room;
        match translated
            .err()
            .or(is_full.then(|| "This scope has too many conditional settings to import.".into()))
        {
            Some(reason) => {
                let advice = format!("{reason} Add a [[class]] for these clients.");
                report.missing(&when.place, &when.shown(), advice);
            }
            None => level.when.push(when),
        }
    }
}

/// Replaces the fields of vendors by those of DHCPv6.
///
/// # Errors
/// A field has no equivalent. The text is for the operator.
pub(crate) fn translate(condition: &mut Condition) -> Result<(), String> {
    *condition = vendor::rewrite(condition, vendor::by_enterprise);
    condition.reads_only(&is_for_ipv6).then_some(()).ok_or_else(|| NO_SUCH_FIELD.to_owned())
}

/// # Errors
/// DHCPv6 lacks a field of the value. The text is for the operator.
pub(crate) fn check_value(value: &Term) -> Result<(), String> {
    value.reads_only(&is_for_ipv6).then_some(()).ok_or_else(|| NO_SUCH_FIELD.to_owned())
}

fn is_for_ipv6(field: &Field) -> bool {
    let prefixes = ["option6.", "relay6.", "link-address", "network", "subnet", "duid", "fqdn."];
    prefixes.iter().any(|prefix| field.name.starts_with(prefix))
}
