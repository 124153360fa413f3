//! Pools: lists of ranges, tables with rules of their own, and excluded ranges.

use super::boot::BootKeys;
use super::layer::Layer;
use super::placed::placed;
use super::{classes, conditionals, lease, options};
use crate::expression::Names;
use crate::value;
use ops_config_file::{ConfigValue, Section};
use replication_ledger::{AddressRange, Allocation, ClassFamily, Condition, PoolRules, Range6};

/// The pools of one subnet, with their positions in the file.
#[derive(Default)]
pub(super) struct Pools<'a> {
    /// Every pool with its excluded ranges.
    pub(super) ranges: Vec<(AddressRange, ConfigValue<'a>)>,
    /// The rules of pools, if they have any.
    pub(super) rules: Vec<PoolRules>,
    /// The ranges that are excluded from the pools.
    pub(super) excluded: Vec<(AddressRange, ConfigValue<'a>)>,
}

impl<'a> Pools<'a> {
    /// Reads `pools`, `exclude` and every `[[subnet.pool]]`. `layer` is the subnet's.
    pub(super) fn read(section: &mut Section<'a>, layer: &Layer<'a>) -> Pools<'a> {
        let mut pools = Pools {
            ranges: placed(section.take("pools"), value::range),
            rules: Vec::new(),
            excluded: placed(section.take("exclude"), value::range),
        };
        for item in section.take("pool").map(|item| item.items()).unwrap_or_default() {
            let Some(table) = item.section() else { continue };
            pools.add(table, layer);
        }
        pools.ranges.sort_by_key(|(range, _)| *range);
        pools.excluded.sort_by_key(|(range, _)| *range);
        pools.rules.sort_by_key(|rules| rules.range);
        pools
    }

    fn add(&mut self, mut table: Section<'a>, layer: &Layer<'a>) {
        let range = table
            .need("range", "add a setting such as range = \"10.20.1.0-10.20.1.99\"")
            .and_then(|item| Some((item.parse(value::range)?, item)));
        self.excluded.append(&mut placed(table.take("exclude"), value::range));
        let id = id_of(&mut table);
        let classes = classes_of(&mut table, layer, ClassFamily::Ipv4);
        let condition = condition_of(&mut table, layer, ClassFamily::Ipv4);
        let own = table.section("options").map(|keys| options::read(&keys, &layer.definitions));
        let fits_default = layer.lease.fits_default();
        let lease = table.section("lease").map(|keys| lease::span(keys, fits_default));
        let boot = table.section("boot").map(|keys| BootKeys::read(keys, &layer.definitions));
        let boot = boot.unwrap_or_default();
        let conditionals = conditionals::read(&mut table, layer.names(), fits_default, Vec::new());
        let allocation = table.take("allocation").and_then(|item| item.parse(allocation));
        table.finish();
        let Some((range, item)) = range else { return };
        self.ranges.push((range, item));
        self.rules.push(PoolRules {
            range,
            id,
            classes,
            condition,
            options: own.unwrap_or_default(),
            lease: lease.unwrap_or_default(),
            boot: boot.values,
            conditionals,
            allocation: allocation.or(layer.allocation).unwrap_or_default(),
        });
    }

    /// Returns the pools without the excluded ranges, ascending.
    pub(super) fn left(&self) -> Vec<AddressRange> {
        // IPv4-mapped addresses let both families use one subtraction.
        let mapped = |(it, _): &(AddressRange, _)| Range6 {
            first: it.first.to_ipv6_mapped(),
            last: it.last.to_ipv6_mapped(),
        };
        let pools = self.ranges.iter().map(mapped);
        let left = pools.flat_map(|pool| pool.without(self.excluded.iter().map(mapped)));
        left.filter_map(|it| {
            Some(AddressRange { first: it.first.to_ipv4()?, last: it.last.to_ipv4()? })
        })
        .collect()
    }
}

/// Reads the `id` of a pool of any kind. As in Kea, several pools may have the same one.
pub(super) fn id_of(table: &mut Section<'_>) -> Option<u32> {
    table.take("id")?.integer(0..=u32::MAX.into())?.try_into().ok()
}

/// Reads the `classes` of a pool of this family.
pub(super) fn classes_of(
    table: &mut Section<'_>,
    layer: &Layer<'_>,
    family: ClassFamily,
) -> Vec<u16> {
    let place_of = |item: &ConfigValue<'_>| {
        let name = item.text()?;
        let Some(place) = layer.class_names.iter().position(|known| known == name) else {
            item.fail(format!("there is no [[class]] named {name}"));
            return None;
        };
        if ![family, ClassFamily::All].contains(&layer.class_families[place]) {
            item.fail(format!(
                "class {name} does not apply to this pool's address family; set family = \"all\" \
                 in the class"
            ));
        }
        u16::try_from(place).ok()
    };
    let names = table.take("classes").map(|item| item.items()).unwrap_or_default();
    names.iter().filter_map(place_of).collect()
}

/// Reads the `match` of a pool of this family.
pub(super) fn condition_of(
    table: &mut Section<'_>,
    layer: &Layer<'_>,
    family: ClassFamily,
) -> Option<Box<Condition>> {
    classes::condition(&table.take("match")?, Names { family, ..layer.names() }).map(Box::new)
}

/// Parses the method to choose a new address.
pub(super) fn allocation(text: &str) -> Result<Allocation, String> {
    match text {
        "rotating" => Ok(Allocation::Rotating),
        "sequential" => Ok(Allocation::Sequential),
        "random" => Ok(Allocation::Random),
        "least-recently-used" => Ok(Allocation::LeastRecentlyUsed),
        _ => Err(format!(
            "`{text}` is not a valid value; use \"rotating\", \"sequential\", \"random\" or \
             \"least-recently-used\""
        )),
    }
}
