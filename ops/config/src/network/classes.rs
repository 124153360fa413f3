//! `[[class]]`: classes of clients by expression.

use super::boot::BootKeys;
use super::layer::Layer;
use super::{clients, keys, lease, options, v6};
use crate::expression::{self, Names};
use crate::limits::{CLASS_QUESTIONS_MAX, CLASSES_MAX};
use crate::value;
use ops_config_file::{ConfigValue, Section};
use replication_ledger::{Class, Class6, ClassFamily, ClassLimits6, Condition};

pub(super) const FAMILIES: &[(&str, ClassFamily)] =
    &[("ipv4", ClassFamily::Ipv4), ("ipv6", ClassFamily::Ipv6), ("all", ClassFamily::All)];

/// Reads every class, in the order of the file. A class with a wrong expression is reported and
/// matches no client, so that other sections can still name it.
pub(super) fn read(root: &mut Section<'_>, cluster: &Layer<'_>) -> Vec<Class> {
    let mut classes: Vec<Class> = Vec::new();
    let mut names: Vec<String> = Vec::new();
    let mut questions = 0;
    for item in root.take("class").map(|item| item.items()).unwrap_or_default() {
        let known = Names { classes: &names, ..cluster.names() };
        let Some(class) = read_one(&item, known, cluster.lease.fits_default()) else { continue };
        questions += class.condition.steps.iter().map(|step| step.question.cost()).sum::<usize>();
        if names.contains(&class.name) {
            item.fail(format!(
                "another class is already named {}; choose a different name",
                class.name
            ));
        } else if let Some(twin) = classes.iter().find(|known| {
            known.limit_numbers().any(|it| class.limit_numbers().any(|own| own == it))
        }) {
            item.fail(format!(
                "the class names {} and {} hash to the same internal ID; rename one of them",
                class.name, twin.name
            ));
        } else if classes.len() >= CLASSES_MAX {
            item.fail(format!("too many classes; the limit is {CLASSES_MAX}"));
            break;
        } else if questions > CLASS_QUESTIONS_MAX {
            item.fail(format!(
                "the class expressions contain more than {CLASS_QUESTIONS_MAX} comparisons in \
                 total; combine comparisons of the same field into one `in` list, which counts as \
                 a single comparison"
            ));
            break;
        } else {
            names.push(class.name.clone());
            classes.push(class);
        }
    }
    classes
}

fn read_one(item: &ConfigValue<'_>, names: Names<'_>, fits_default: bool) -> Option<Class> {
    let mut section = item.section()?;
    let name = section
        .need("name", "specify the name by which pools and other classes refer to this class")
        .and_then(|item| item.text().map(str::to_owned));
    let family = take_family(&mut section);
    let names = Names { family, ..names };
    let ipv6 = Class6 {
        options: v6::options::read(section.section("options6"), names.definitions),
        lifetimes: v6::lifetimes::overrides(section.section("lease6")),
        addresses: limits6(&mut section, "addresses6", "addresses_per_line"),
        prefixes: limits6(&mut section, "prefixes", "prefixes_per_line"),
    };
    // Without an expression, only hosts that name the class are in it.
    let condition = section.take("match").and_then(|item| condition(&item, names));
    let own = section.section("options").map(|keys| options::read(&keys, names.definitions));
    let boot = section.section("boot").map(|keys| BootKeys::read(keys, names.definitions).values);
    let lease = section.section("lease").map(|keys| lease::span(keys, fits_default));
    let addresses_per_remote_id_max = clients::addresses(&mut section, "addresses_per_remote_id");
    let addresses_per_circuit_id_max = clients::addresses(&mut section, "addresses_per_circuit_id");
    let addresses_max = total(&mut section, "addresses");
    let key_limit = section.take("limit").and_then(|item| keys::limit(&item, names));
    let is_ignored = section.take("ignore").and_then(|item| item.boolean()).unwrap_or(false);
    section.finish();
    Some(Class {
        is_ignored,
        family,
        ipv6,
        options: own.unwrap_or_default(),
        boot: boot.unwrap_or_default(),
        lease: lease.unwrap_or_default(),
        addresses_per_remote_id_max,
        addresses_per_circuit_id_max,
        addresses_max,
        key_limit,
        ..Class::new(&name?, condition.unwrap_or_default())
    })
}

fn total(section: &mut Section<'_>, key: &'static str) -> Option<u32> {
    section.take(key)?.integer(1..=u64::from(u32::MAX))?.try_into().ok()
}

fn limits6(section: &mut Section<'_>, of_all: &'static str, of_line: &'static str) -> ClassLimits6 {
    ClassLimits6 { total: total(section, of_all), per_line: clients::addresses(section, of_line) }
}

/// Reads the family of a class, and reports the keys that would have no effect with it.
fn take_family(section: &mut Section<'_>) -> ClassFamily {
    let family = section.take("family").map_or(ClassFamily::Ipv4, |item| {
        item.parse(|text| value::choice(text, FAMILIES)).unwrap_or(ClassFamily::All)
    });
    for (key, item) in section.entries() {
        let advice = match key {
            "options6" | "lease6" | "addresses6" | "prefixes" | "addresses_per_line"
            | "prefixes_per_line"
                if !family.has_ipv6() =>
            {
                "applies only to DHCPv6 clients; set the class's `family` to \"all\" or \"ipv6\""
            }
            _ if family.has_ipv4() => continue,
            "options" | "boot" => "applies only to DHCPv4 clients; for DHCPv6, use `options6`",
            "lease" => "applies only to DHCPv4 clients; for DHCPv6, use `lease6`",
            "addresses" => {
                "applies only to DHCPv4 clients; for DHCPv6, use `addresses6` or \
                `prefixes`"
            }
            "addresses_per_remote_id" | "addresses_per_circuit_id" => {
                "applies only to DHCPv4 clients; for DHCPv6, use `addresses_per_line` or \
                 `prefixes_per_line`"
            }
            _ => continue,
        };
        item.fail(format!("this key {advice}"));
    }
    family
}

/// Parses an expression. Its problems are reported at their position.
pub(super) fn condition(item: &ConfigValue<'_>, names: Names<'_>) -> Option<Condition> {
    match expression::parse(item.text()?, names) {
        Ok(condition) => Some(condition),
        Err(fault) => {
            item.fail_within(fault.at, &fault.reason);
            None
        }
    }
}

#[cfg(test)]
mod tests;
