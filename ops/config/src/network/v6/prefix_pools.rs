//! `[[prefix_pool]]`: the prefixes that are delegated to routers.

use super::{Placed, listed, placed, pools};
use crate::network::description;
use crate::network::layer::Layer;
use crate::network::span::overlaps;
use crate::value;
use ops_config_file::ConfigValue;
use replication_ledger::{Prefix6, PrefixPool, Range6, Settings6, Vpn};
use std::collections::{BTreeMap, BTreeSet};

/// All prefix pools of the file.
pub(super) struct PrefixPools<'a> {
    /// In the order of [`Settings6::prefix_pools`].
    pub(super) sorted: Placed<'a, PrefixPool>,
    /// The position of each. A pool with a mistake has none, and is not reported again for each
    /// subnet.
    by_name: BTreeMap<String, Option<u32>>,
}

impl<'a> PrefixPools<'a> {
    pub(super) fn read(list: Option<ConfigValue<'a>>, cluster: &Layer<'a>) -> PrefixPools<'a> {
        let mut pools = PrefixPools { sorted: Vec::new(), by_name: BTreeMap::new() };
        for item in listed(list) {
            pools.add(item, cluster);
        }
        pools.sorted.sort_by_key(|(pool, _)| (pool.vpn.number(), pool.prefix));
        let positions = (0..).zip(&pools.sorted);
        pools.by_name.extend(positions.map(|(at, (pool, _))| (pool.name.clone(), Some(at))));
        pools
    }

    fn add(&mut self, item: ConfigValue<'a>, cluster: &Layer<'a>) -> Option<()> {
        let mut section = item.section()?;
        let name = section
            .need(
                "name",
                "specify a name for the pool, so that subnets can list it in `prefix_pools`",
            )
            .and_then(|item| item.parse(description::name));
        let prefix = section
            .need("prefix", "add a setting such as prefix = \"2001:db8:100::/40\"")
            .and_then(|item| item.parse(whole_pool));
        let length = section.need("length", "specify the delegated prefix length, such as 56");
        let vpn = section.take("vpn").and_then(|item| cluster.vpns.read(&item));
        let excluded = placed(section.take("exclude"), value::range6);
        let link_subnet = section.take("link_subnet");
        let rules = pools::take_rules(&mut section, cluster);
        let labels = description::take_labels(&mut section);
        section.finish();
        let name = name?;
        if self.by_name.insert(name.clone(), None).is_some() {
            item.fail(format!(
                "another prefix pool is already named {name}; choose a different name"
            ));
            return None;
        }
        let prefix = prefix?;
        let length = delegated_length(&length?, prefix)?;
        let pool = PrefixPool {
            name,
            vpn: vpn.unwrap_or_default(),
            prefix,
            length,
            ranges: delegated_ranges(prefix, length, &excluded),
            link_subnet: link_subnet.and_then(|item| subnet_number(&item, length)),
            rules,
            labels,
        };
        self.sorted.push((pool, item));
        Some(())
    }

    /// Reads the `prefix_pools` of a subnet in this VPN.
    pub(super) fn positions(&self, list: Option<ConfigValue<'_>>, vpn: &Vpn) -> Vec<u32> {
        let mut seen = BTreeSet::new();
        let position = |item: ConfigValue<'_>| {
            let name = item.text()?;
            let Some(&position) = self.by_name.get(name) else {
                let suggestion = item.suggestion(name, self.by_name.keys().map(String::as_str));
                item.fail(format!(
                    "there is no prefix pool named {name}; {suggestion}add a [[prefix_pool]] for \
                     it"
                ));
                return None;
            };
            let (pool, _) = &self.sorted[position? as usize];
            if pool.vpn != *vpn {
                item.fail(format!(
                    "{name} is in a different VPN from this subnet; put the prefix pool and the \
                     subnet in the same VPN"
                ));
            } else if !seen.insert(position) {
                item.fail(format!("{name} is listed twice; remove the duplicate"));
            }
            position
        };
        listed(list).filter_map(position).collect()
    }

    /// Reports conflicts between pools, and with subnets.
    pub(super) fn check(&self, settings: &Settings6) {
        let all =
            self.sorted.iter().map(|(pool, item)| (pool.vpn.number(), pool.prefix.range(), item));
        overlaps(all, "prefix pools must not overlap");
        let used: BTreeSet<&u32> =
            settings.subnets.iter().flat_map(|it| &it.prefix_pools).collect();
        for (position, (pool, item)) in (0..).zip(&self.sorted) {
            let mut links = settings.on_link(pool.vpn.number(), pool.prefix);
            if let Some(link) = links.find(|link| pool.overlaps(link.range())) {
                item.fail(format!(
                    "this pool would delegate {link}, which is already used by a subnet; add \
                     exclude = [\"{link}\"]"
                ));
            }
            if !used.contains(&position) {
                item.warn(format!(
                    "this pool delegates no new prefixes until a subnet lists {} in `prefix_pools`",
                    pool.name
                ));
            }
        }
    }
}

fn whole_pool(text: &str) -> Result<Prefix6, String> {
    match value::routable_prefix6(text)? {
        prefix if prefix.len <= *PrefixPool::LENGTHS.end() => Ok(prefix),
        prefix => Err(format!(
            "{prefix} is too small; the smallest prefix that can be delegated \
            is a /64"
        )),
    }
}

fn delegated_length(item: &ConfigValue<'_>, pool: Prefix6) -> Option<u8> {
    let shortest = pool.len.max(*PrefixPool::LENGTHS.start());
    let longest = (pool.len + PrefixPool::BITS_MAX).min(*PrefixPool::LENGTHS.end());
    item.integer(shortest.into()..=longest.into())?.try_into().ok()
}

/// Leaves out every delegated prefix that has an excluded address.
fn delegated_ranges(pool: Prefix6, length: u8, excluded: &Placed<'_, Range6>) -> Vec<Range6> {
    let mut cuts = Vec::new();
    for (range, item) in excluded {
        if !pool.range().covers(range) {
            item.fail(format!("{range} is not inside {pool}; remove it from `exclude`"));
        }
        let [first, last] = [range.first, range.last].map(|end| Prefix6::new(end, length));
        cuts.push(Range6 { first: first.address, last: last.last() });
    }
    cuts.sort_unstable();
    pool.range().without(cuts)
}

fn subnet_number(item: &ConfigValue<'_>, length: u8) -> Option<u64> {
    if length == 64 {
        item.fail(
            "cannot exclude a /64 when the delegated prefix is itself a /64; remove this key, or \
             delegate a shorter prefix such as a /56",
        );
        return None;
    }
    item.integer(0..=u64::MAX >> length)
}
