//! The address pools of a `[[subnet6]]`, and what prefix pools have in common with them.

use super::{Placed, conditionals, lifetimes, listed, options, placed};
use crate::network::layer::Layer;
use crate::network::pools::{classes_of, condition_of, id_of};
use crate::value;
use ops_config_file::Section;
use replication_ledger::{AddressPool6, ClassFamily, PoolRules6, Prefix6, Range6};

/// Reads `pools`, `exclude` and every `[[subnet6.pool]]`. Returns the pools, ascending, and the
/// excluded ranges.
pub(super) fn read<'a>(
    section: &mut Section<'a>,
    layer: &Layer<'a>,
) -> (Placed<'a, AddressPool6>, Placed<'a, Range6>) {
    let mut pools = placed(section.take("pools"), |text| range(text).map(AddressPool6::new));
    let mut excluded = placed(section.take("exclude"), value::range6);
    for mut table in listed(section.take("pool")).filter_map(|item| item.section()) {
        let item = table.need("range", "add a setting such as range = \"2001:db8:1::/80\"");
        excluded.append(&mut placed(table.take("exclude"), value::range6));
        let rules = take_rules(&mut table, layer);
        table.finish();
        pools.extend(
            item.and_then(|item| Some((AddressPool6 { range: item.parse(range)?, rules }, item))),
        );
    }
    pools.sort_by_key(|(pool, _)| pool.range);
    (pools, excluded)
}

/// Returns the parts of the pools that lie in none of the `cuts`.
pub(super) fn without(
    pools: &Placed<'_, AddressPool6>,
    mut cuts: Vec<Range6>,
) -> Vec<AddressPool6> {
    cuts.sort_unstable();
    let parts = pools.iter().flat_map(|(pool, _)| {
        let left = pool.range.without(cuts.iter().copied()).into_iter();
        left.map(|range| AddressPool6 { range, rules: pool.rules.clone() })
    });
    parts.collect()
}

fn range(text: &str) -> Result<Range6, String> {
    let range = value::range6(text)?;
    let link = Prefix6::new(range.first, 64);
    match link.contains(range.last) {
        true => Ok(range),
        false => Err(format!(
            "{range} is not inside one /64; use a range such as \"{link}\" (to delegate \
             prefixes, add a [[prefix_pool]] instead)"
        )),
    }
}

pub(super) fn take_rules(table: &mut Section<'_>, layer: &Layer<'_>) -> PoolRules6 {
    PoolRules6 {
        id: id_of(table),
        classes: classes_of(table, layer, ClassFamily::Ipv6),
        condition: condition_of(table, layer, ClassFamily::Ipv6),
        options: options::read(table.section("options"), &layer.definitions),
        lifetimes: lifetimes::overrides(table.section("lease")),
        conditionals: conditionals::read(table.take("when"), layer.names(), Vec::new()),
    }
}
