//! Tags that only `dhcp-host` lines set, and only options and boot files depend on.
//!
//! Provisioning tools write one such tag for each host. A cluster cannot have that many classes, so
//! each host gets the resulting options itself.

use super::Importer;
use super::hosts::HostLine;
use super::levels::Subnets;
use super::ranges::{Range, for_other_addresses};
use super::tags::{Filter, matching};
use crate::hosts::Host;
use crate::limits::{COMPARED_RANGES_MAX, HOST_TAG_CLASSES_MAX};
use crate::parameters::Parameters;
use crate::prefix::Prefix;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// The shared ranges, in groups within which a private tag has the same effect.
pub(super) struct Comparison<'r> {
    groups: Vec<Vec<&'r Range>>,
    /// The private tags whose effect could not be determined for each link.
    unplaced: BTreeSet<String>,
}

/// The links on which a host has other settings, each named by one of its subnets.
type Exceptions = Vec<(Prefix, Parameters)>;

impl Importer<'_> {
    /// Applies a `tag-if` for each host to that host, so that its own tag needs no class.
    pub(super) fn inline_host_rules(&mut self) {
        let mut own = BTreeSet::from_iter(self.host_lines.iter().flat_map(HostLine::tags).cloned());
        let of_links = self.link_tags(self.ranges.iter());
        self.tags
            .set_by_lines()
            .chain(of_links.iter().map(String::as_str))
            .for_each(|tag| _ = own.remove(tag));
        if own.len() <= HOST_TAG_CLASSES_MAX {
            return;
        }
        let aliases = self.tags.take_aliases(&own);
        for line in &mut self.host_lines {
            let implied = line.tags().iter().filter_map(|tag| aliases.get(tag)).flatten();
            line.add_tags(Vec::from_iter(implied.cloned()));
        }
    }

    /// Returns these tags if they are many. All other tags of hosts become classes.
    /// `of_subscribers` are private to other hosts, so a line cannot have both kinds.
    pub(super) fn private_tags(
        &mut self,
        hosts: &[Host],
        of_subscribers: &BTreeSet<String>,
    ) -> BTreeSet<String> {
        let mut private = BTreeSet::from_iter(hosts.iter().flat_map(|host| host.classes.clone()));
        let options = self.options.filters().map(|(_, filter)| filter);
        let options = options.filter(|filter| filter.mentions(of_subscribers));
        let filters = self.ranges.iter().map(|range| &range.filter).chain(options);
        let filters =
            filters.chain(self.ignored.iter().map(|it| &it.1)).chain(self.tags.rule_filters());
        for tag in filters.flat_map(Filter::names).chain(self.tags.set_by_lines()) {
            for shared in Vec::from_iter(matching(&private, tag).cloned()) {
                private.remove(&shared);
            }
        }
        if private.len() <= HOST_TAG_CLASSES_MAX {
            private.clear();
        }
        for host in hosts {
            host.classes.difference(&private).for_each(|tag| self.tags.set(tag, &host.place, None));
        }
        private
    }

    /// Gives each host its lease time and the settings of its private tags. A host without an
    /// address gets another entry for each link on which these settings differ.
    pub(super) fn settle_hosts(
        &mut self,
        hosts: &mut Vec<Host>,
        private: &BTreeSet<String>,
        subnets: &Subnets<'_>,
        comparison: &mut Comparison<'_>,
    ) {
        let indexes =
            BTreeMap::from_iter(subnets.iter().map(|(it, own)| (*it, HostRanges::new(own))));
        let mut entries = Vec::new();
        for host in hosts.iter_mut() {
            let index = host.subnet.and_then(|prefix| indexes.get(&prefix));
            let (own, exceptions) = self.resolve_tags(host, private, index, comparison);
            for (prefix, own) in exceptions {
                entries.push((Host { subnet: Some(prefix), ..host.clone() }, own));
            }
            self.settle_host(host, own);
        }
        // The added entries come last, so that they use only the classes that are left.
        let mut taken = BTreeSet::new();
        for host in hosts.iter().filter(|_| !entries.is_empty()) {
            let link = host.subnet.map(|prefix| self.link_of(prefix));
            taken.extend(host.keys.iter().map(|key| (key.clone(), link.clone())));
        }
        for (mut entry, own) in entries {
            let link = entry.subnet.map(|prefix| self.link_of(prefix));
            entry.keys.retain(|key| !taken.contains(&(key.clone(), link.clone())));
            if !entry.keys.is_empty() {
                self.settle_host(&mut entry, own);
                hosts.push(entry);
            }
        }
    }

    pub(super) fn settle_host(&mut self, host: &mut Host, mut own: Parameters) {
        own.leave_out_timers(&host.place, &mut self.report);
        self.generated.for_host(host, own.within(&host.parameters), &mut self.report);
    }

    /// Returns the name of a subnet's shared network, or else the subnet.
    pub(super) fn link_of(&self, prefix: Prefix) -> Result<String, Prefix> {
        self.links.get(&prefix).cloned().ok_or(prefix)
    }

    /// Removes the private tags of a host, and returns the settings that replace them.
    fn resolve_tags(
        &mut self,
        host: &mut Host,
        private: &BTreeSet<String>,
        ranges: Option<&HostRanges<'_>>,
        comparison: &mut Comparison<'_>,
    ) -> (Parameters, Exceptions) {
        if host.classes.is_disjoint(private) {
            return Default::default();
        }
        let all = host.classes.clone();
        host.classes.retain(|tag| !private.contains(tag));
        let had = [&host.classes, &all]
            .map(|tags| Vec::from_iter(tags.iter().map(String::as_str).chain(["known"])));
        let had = had.each_ref().map(Vec::as_slice);
        match ranges.zip(host.addresses.first()) {
            Some((ranges, address)) => {
                (self.of_host_tags(&ranges.of(*address), had, &host.place), Vec::new())
            }
            None => self.in_any_range(host, had, comparison),
        }
    }

    /// Returns the settings of a host without an address. If they cannot be determined for each
    /// link, records its private tags as unplaced.
    pub(super) fn in_any_range(
        &mut self,
        host: &Host,
        had: [&[&str]; 2],
        comparison: &mut Comparison<'_>,
    ) -> (Parameters, Exceptions) {
        if had[0] == had[1] {
            return Default::default();
        }
        if let Some(mut links) = self.on_each_link(host, had, &comparison.groups) {
            let count = |own: &&Parameters| links.iter().filter(|it| it.1 == **own).count();
            let usual =
                links.iter().rev().map(|it| &it.1).max_by_key(count).cloned().unwrap_or_default();
            links.retain(|(_, own)| *own != usual);
            return (usual, links);
        }
        let advice = "This host has no address, so it now gets the same options on every link. \
            Its options were evaluated as if no range or interface tag were set. Check them in \
            hosts.jsonl.";
        self.report.changed(&host.place, &format!("host {}", host.name), advice);
        let [shared, all] = had;
        comparison
            .unplaced
            .extend(all.iter().filter(|tag| !shared.contains(tag)).map(|tag| tag.to_string()));
        (self.of_host_tags(&[], had, &host.place), Vec::new())
    }

    /// Reports each line that combines one of these host tags with a tag of a range or interface.
    pub(super) fn report_unplaced(&mut self, comparison: Comparison<'_>, subnets: &Subnets<'_>) {
        let unplaced = self.tags.with_derived(comparison.unplaced);
        let of_links = self.tags.with_derived(self.link_tags(subnets.values().flatten().copied()));
        let advice = "This line depends on both a host without an address and a range or \
            interface. For that host, the line was dropped if it requires the range or interface \
            tag, and always applies if it excludes the tag. If the host stays on one link, give it \
            an address and import again. If its options differ only between links, add one entry \
            for each `subnet` to hosts.jsonl.";
        for (place, filter) in self.options.filters() {
            if filter.mentions(&unplaced) && filter.mentions(&of_links) {
                self.report.missing(place, &filter.shown(), advice);
            }
        }
    }

    /// Groups the ranges by everything that can change the effect of these tags.
    pub(super) fn comparison<'r>(
        &self,
        private: &BTreeSet<String>,
        ranges: &'r [Range],
    ) -> Comparison<'r> {
        let (codes, filters) = self.options.affected_by(&self.tags.with_derived(private.clone()));
        let of_ranges = BTreeSet::from_iter(ranges.iter().filter_map(|range| range.tag.clone()));
        let names = filters.into_iter().chain(self.tags.rule_filters()).flat_map(Filter::names);
        let names = BTreeSet::from_iter(names);
        let relevant =
            BTreeSet::from_iter(names.into_iter().flat_map(|name| matching(&of_ranges, name)));
        let mut groups: BTreeMap<_, Vec<&Range>> = BTreeMap::new();
        for range in ranges.iter().filter(|range| range.is_shared()) {
            let mut setting = self.setting(Some(range), Some(range.first), &[]);
            setting.defaults.retain(|code, _| codes.contains(code));
            let tag = range.tag.as_ref().filter(|tag| relevant.contains(tag));
            groups.entry((tag, setting.server, setting.defaults)).or_default().push(range);
        }
        Comparison { groups: groups.into_values().collect(), unplaced: BTreeSet::new() }
    }

    /// Returns the settings on each link, or on one if they are the same on all. `None` if they
    /// differ within a link, or the ranges are too many to compare.
    fn on_each_link(
        &mut self,
        host: &Host,
        had: [&[&str]; 2],
        groups: &[Vec<&Range>],
    ) -> Option<Vec<(Prefix, Parameters)>> {
        if groups.len() > COMPARED_RANGES_MAX {
            return None;
        }
        let results = Vec::from_iter(
            groups.iter().map(|same| self.of_host_tags(&same[..1], had, &host.place)),
        );
        if results.windows(2).all(|pair| pair[0] == pair[1]) {
            return Some(groups.iter().map(|same| same[0].prefix).zip(results).take(1).collect());
        }
        if groups.iter().map(Vec::len).sum::<usize>() > COMPARED_RANGES_MAX {
            return None;
        }
        let mut links = BTreeMap::new();
        for (same, own) in groups.iter().zip(&results) {
            for range in same {
                let link = links.entry(self.link_of(range.prefix));
                if link.or_insert_with(|| (range.prefix, own.clone())).1 != *own {
                    return None;
                }
            }
        }
        Some(links.into_values().collect())
    }
}

/// The ranges of one subnet.
struct HostRanges<'r> {
    by_start: BTreeMap<Ipv4Addr, Vec<&'r Range>>,
    /// Those for an address outside all ranges.
    fallback: Vec<&'r Range>,
}

impl<'r> HostRanges<'r> {
    fn new(ranges: &[&'r Range]) -> HostRanges<'r> {
        let mut by_start: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for range in ranges.iter().filter(|range| range.pool_end().is_some()) {
            by_start.entry(range.first).or_default().push(*range);
        }
        HostRanges { by_start, fallback: for_other_addresses(ranges) }
    }

    /// Returns them in the order in which dnsmasq tries them for a host's address.
    fn of(&self, address: Ipv4Addr) -> Vec<&'r Range> {
        let nearest = self.by_start.range(..=address).next_back().into_iter().flat_map(|it| it.1);
        nearest.filter(|it| Some(address) <= it.last).chain(&self.fallback).copied().collect()
    }
}
