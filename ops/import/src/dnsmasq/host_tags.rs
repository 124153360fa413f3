//! Tags that only `dhcp-host` lines set, and only options and boot files depend on.
//!
//! Provisioning tools write one such tag for each host. A cluster cannot have that many classes, so
//! each host gets the resulting options itself.

use super::Importer;
use super::levels::Subnets;
use super::ranges::{Range, for_other_addresses};
use super::tags::{Filter, matching};
use crate::hosts::Host;
use crate::limits::{COMPARED_RANGES_MAX, HOST_TAG_CLASSES_MAX};
use crate::parameters::Parameters;
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

impl Importer<'_> {
    /// Completes the tags, and returns those that get no class.
    pub(super) fn finish_tags(&mut self, hosts: &[Host]) -> BTreeSet<String> {
        let mut private = self.private_tags(hosts);
        self.add_classes(hosts, &private);
        let dependent = self.range_dependent_tags(hosts, &private);
        if (1..=HOST_TAG_CLASSES_MAX).contains(&dependent.len()) {
            private = &private - &dependent;
            self.add_classes(hosts, &private);
        }
        private
    }

    /// Returns the tags that this module describes, if they are many.
    fn private_tags(&self, hosts: &[Host]) -> BTreeSet<String> {
        let mut private = BTreeSet::from_iter(hosts.iter().flat_map(|host| host.classes.clone()));
        let filters = self.ranges.iter().map(|range| &range.filter);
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
        private
    }

    /// Makes a class of each host tag that is not private.
    fn add_classes(&mut self, hosts: &[Host], private: &BTreeSet<String>) {
        for host in hosts {
            host.classes.difference(private).for_each(|tag| self.tags.set(tag, &host.place, None));
        }
        self.tags.finish(private);
        self.options.finish(&self.tags);
    }

    /// Returns the private tags of hosts that have no address, and whose options may differ between
    /// ranges. Only a class can express that.
    fn range_dependent_tags(
        &mut self,
        hosts: &[Host],
        private: &BTreeSet<String>,
    ) -> BTreeSet<String> {
        // This is a trial, so its findings are not reported.
        let report = std::mem::take(&mut self.report);
        let ranges = std::mem::take(&mut self.ranges);
        let mut dependent = BTreeSet::new();
        for host in hosts.iter().filter(|host| host.addresses.is_empty()) {
            let shared = &host.classes - private;
            let had = [&shared, &host.classes].map(with_known);
            let had = had.each_ref().map(Vec::as_slice);
            if shared != host.classes && self.in_every_range(host, had, ranges.iter()).is_none() {
                dependent.extend(&host.classes & private);
            }
        }
        (self.report, self.ranges) = (report, ranges);
        dependent
    }

    /// Gives each host its lease time and the settings of its private tags.
    pub(super) fn settle_hosts(
        &mut self,
        hosts: &mut [Host],
        private: &BTreeSet<String>,
        subnets: &Subnets<'_>,
    ) {
        let indexes =
            BTreeMap::from_iter(subnets.iter().map(|(it, own)| (*it, HostRanges::new(own))));
        for host in hosts {
            let index = host.subnet.and_then(|prefix| indexes.get(&prefix));
            let own = self.resolve_tags(host, private, index, subnets).within(&host.parameters);
            self.generated.for_host(host, own, &mut self.report);
        }
    }

    /// Removes the private tags of a host, and returns the settings that replace them.
    fn resolve_tags(
        &mut self,
        host: &mut Host,
        private: &BTreeSet<String>,
        ranges: Option<&HostRanges<'_>>,
        subnets: &Subnets<'_>,
    ) -> Parameters {
        if host.classes.is_disjoint(private) {
            return Parameters::default();
        }
        let all = host.classes.clone();
        host.classes.retain(|tag| !private.contains(tag));
        let had = [&host.classes, &all].map(with_known);
        let had = had.each_ref().map(Vec::as_slice);
        let mut own = match ranges.zip(host.addresses.first()) {
            Some((ranges, address)) => self.of_host_tags(&ranges.of(*address), had, &host.place),
            None => self.in_any_range(host, had, subnets),
        };
        own.leave_out_timers(&host.place, &mut self.report);
        own
    }

    /// A host without an address has the same options on every link.
    fn in_any_range(
        &mut self,
        host: &Host,
        had: [&[&str]; 2],
        subnets: &Subnets<'_>,
    ) -> Parameters {
        if let Some(same) = self.in_every_range(host, had, subnets.values().flatten().copied()) {
            return same;
        }
        let advice = "This host has no address, so it now gets the same options on every \
            link. Options that need both its tag and a range or interface tag were not imported. \
            If there are any, add one entry for each `subnet` to hosts.jsonl.";
        self.report.changed(&host.place, &format!("host {}", host.name), advice);
        self.of_host_tags(&[], had, &host.place)
    }

    /// Returns the settings of a host's tags, unless they differ or the ranges are too many to compare.
    fn in_every_range<'r>(
        &mut self,
        host: &Host,
        had: [&[&str]; 2],
        ranges: impl Iterator<Item = &'r Range>,
    ) -> Option<Parameters> {
        let ranges = Vec::from_iter(ranges.take(COMPARED_RANGES_MAX + 1));
        if ranges.len() > COMPARED_RANGES_MAX {
            return None;
        }
        let mut each = ranges.iter().map(|range| self.of_host_tags(&[range], had, &host.place));
        let first = each.next().unwrap_or_default();
        each.all(|other| other == first).then_some(first)
    }
}

/// Adds the tag that dnsmasq gives to every host.
fn with_known(tags: &BTreeSet<String>) -> Vec<&str> {
    tags.iter().map(String::as_str).chain(["known"]).collect()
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
        for range in ranges.iter().filter(|range| range.last.is_some()) {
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
