//! Turns the ranges of prefixes that old subnets have into disjoint `[[prefix_pool]]`s.

use super::leases::LENGTHS;
use super::prefixes::{divide, overlapping};
use super::{Pool6, Subnet6, given};
use crate::network::SectionWriter;
use crate::report::ImportReport;
use replication_ledger::{Prefix6, PrefixPool as Limits, Range6};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

/// A `[[prefix_pool]]`.
pub(super) struct PrefixPool {
    name: String,
    prefix: Prefix6,
    length: u8,
    /// Disjoint parts that nobody gets.
    exclude: BTreeMap<Prefix6, ()>,
    old: Pool6,
}

/// Takes the pools of prefixes out of the subnets, which name them instead. Returns them in order.
pub(super) fn collect(subnets: &mut [Subnet6], report: &mut ImportReport) -> Vec<PrefixPool> {
    // The aligned parts of all ranges, each with its position in `kept`.
    let mut parts: BTreeMap<Prefix6, usize> = BTreeMap::new();
    let (mut kept, mut uses) = (Vec::<(Pool6, u8)>::new(), Vec::new());
    for (at, subnet) in subnets.iter_mut().enumerate() {
        for mut pool in subnet.pools.extract_if(.., |pool| pool.length.is_some()) {
            let Some(length) = fit(&mut pool, report) else { continue };
            let (own, _) = divide(pool.range.enclosing_prefix(), pool.range);
            let rival = own.iter().find_map(|part| overlapping(&parts, *part).next());
            let shape = |pool: &Pool6| (pool.range, pool.length, pool.link_subnet, pool.rules());
            match rival.map(|(_, position)| *position) {
                Some(same) if shape(&kept[same].0) == shape(&pool) => {
                    if kept[same].0.id != pool.id {
                        let advice = "Several subnets share this prefix pool, which can have only \
                            one ID. The Kea API uses the `pool-id` from the first of them.";
                        report.changed(&pool.place, &pool.text(), advice);
                    }
                    uses.push((at, same));
                }
                Some(_) => {
                    let advice = "This prefix pool overlaps another prefix pool, which is not \
                        allowed. To share the other pool, add its name to this subnet's \
                        `prefix_pools` list.";
                    report.missing(&pool.place, &pool.text(), advice);
                }
                None => {
                    parts.extend(own.into_iter().map(|part| (part, kept.len())));
                    uses.push((at, kept.len()));
                    kept.push((pool, length));
                }
            }
        }
    }
    let groups = kept.iter().enumerate().map(|(position, (old, length))| {
        let whole = old.range.enclosing_prefix();
        let (inside, outside) = divide(whole, old.range);
        match overlapping(&parts, whole).all(|(_, owner)| *owner == position) {
            true => vec![PrefixPool::new(whole, *length, &outside, old)],
            false => inside.iter().map(|part| PrefixPool::new(*part, *length, &[], old)).collect(),
        }
    });
    let groups: Vec<Vec<PrefixPool>> = groups.collect();
    let mut seen = BTreeSet::new();
    for (at, position) in uses.into_iter().filter(|pair| seen.insert(*pair)) {
        subnets[at].prefix_pools.extend(groups[position].iter().map(|pool| pool.name.clone()));
    }
    let mut pools: Vec<PrefixPool> = groups.into_iter().flatten().collect();
    pools.sort_by_key(|pool| pool.prefix);
    pools
}

/// Cuts a pool to the largest size. Returns its length, or `None` if it is left out.
fn fit(pool: &mut Pool6, report: &mut ImportReport) -> Option<u8> {
    let Some(length) = pool.length.filter(|length| Limits::LENGTHS.contains(length)) else {
        report.missing(&pool.place, &pool.text(), LENGTHS);
        return None;
    };
    let Range6 { first, last } = pool.range;
    let largest = Prefix6::new(first, length.saturating_sub(Limits::BITS_MAX));
    if !largest.contains(last) {
        let advice = format!(
            "A pool can contain at most 2^32 prefixes, so this pool was reduced to {largest}."
        );
        report.changed(&pool.place, &pool.text(), advice);
    }
    let last = Prefix6::new(last, length).last().min(largest.last());
    pool.range = Range6 { first: Prefix6::new(first, length).address, last };
    Some(length)
}

/// Returns those of the sorted pools that overlap a prefix.
pub(super) fn near(pools: &mut [PrefixPool], prefix: Prefix6) -> &mut [PrefixPool] {
    let start = pools.partition_point(|pool| pool.prefix.last() < prefix.address);
    let end = pools.partition_point(|pool| pool.prefix.address <= prefix.last());
    &mut pools[start..end]
}

impl PrefixPool {
    fn new(prefix: Prefix6, length: u8, exclude: &[Prefix6], old: &Pool6) -> PrefixPool {
        let name = format!("pd-{}", prefix.address.to_string().trim_matches(':').replace(':', "-"));
        let exclude = exclude.iter().map(|part| (*part, ())).collect();
        PrefixPool { name, prefix, length, exclude, old: old.clone() }
    }

    /// True if the pool gives out this prefix, which overlaps it.
    pub(super) fn delegates(&self, prefix: Prefix6) -> bool {
        prefix.len == self.length && overlapping(&self.exclude, prefix).next().is_none()
    }

    /// Excludes all delegated prefixes that overlap this one. Returns false if there were none.
    pub(super) fn exclude(&mut self, prefix: Prefix6) -> bool {
        let len = prefix.len.clamp(self.prefix.len, self.length);
        let part = Prefix6::new(prefix.address.max(self.prefix.address), len);
        let known: Vec<Prefix6> = overlapping(&self.exclude, part).map(|(it, ())| *it).collect();
        if known.iter().any(|known| known.covers(&part)) {
            return false;
        }
        known.iter().for_each(|known| _ = self.exclude.remove(known));
        self.exclude.insert(part, ()).is_none()
    }

    pub(super) fn write(&self, writer: &mut SectionWriter<'_>) {
        let keys = given([
            ("name", json!(self.name)),
            ("prefix", json!(self.prefix.to_string())),
            ("length", json!(self.length)),
            ("id", json!(self.old.id)),
            ("exclude", self.exclude.keys().map(Prefix6::to_string).collect()),
            ("link_subnet", json!(self.old.link_subnet)),
        ]);
        writer.section("[[prefix_pool]]", &self.old.place, &[keys, self.old.rules()].concat());
    }
}
