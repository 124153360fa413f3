//! `[[when6]]`: DHCPv6 settings of a level that count only for some of its clients.

use super::{lifetimes, options};
use crate::expression::Names;
use crate::network::conditionals::read_list;
use ops_config_file::ConfigValue;
use replication_ledger::{ClassFamily, Conditional6, LifetimeOverrides, OptionValue6};

/// Reads the conditional settings of a level. Those of outer levels follow them.
pub(super) fn read(
    list: Option<ConfigValue<'_>>,
    names: Names<'_>,
    outer: Vec<Conditional6>,
) -> Vec<Conditional6> {
    let names = Names { family: ClassFamily::Ipv6, ..names };
    read_list(list, names, outer, |condition, when| Conditional6 {
        condition,
        options: options::read(when.section("options"), names.definitions),
        lifetimes: lifetimes::overrides(when.section("lease")),
    })
}

/// Returns what is left of an outer level's conditional settings inside a level with these values.
pub(super) fn beside(
    outer: &[Conditional6],
    options: &[OptionValue6],
    lifetimes: LifetimeOverrides,
) -> Vec<Conditional6> {
    let mut left = outer.to_vec();
    left.retain_mut(|when| {
        when.options = options::beside(&when.options, options);
        when.lifetimes.valid_seconds.take_if(|_| lifetimes.valid_seconds.is_some());
        when.lifetimes.preferred_seconds.take_if(|_| lifetimes.preferred_seconds.is_some());
        !when.options.is_empty() || when.lifetimes != LifetimeOverrides::default()
    });
    left
}
