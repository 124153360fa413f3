//! Determines the hosts of each subscriber, with their addresses and settings.

use super::Importer;
use super::host_tags::Comparison;
use super::identities::{Identifier, Identity, Subscriber, Subscribers};
use super::levels::Subnets;
use super::ranges::{Range, RangeUse, for_other_addresses};
use super::subscriber_access::Access;
use super::subscriber_keys::{shape, shapes_for_classes};
use super::tags::{Filter, matching};
use crate::condition::Condition;
use crate::hosts::{Host, KeyKind};
use crate::options::encode_sub_options;
use crate::parameters::Parameters;
use crate::report::FileLine;
use std::collections::{BTreeMap, BTreeSet};

const FURTHER_DEVICES: &str = "A device of this subscriber that gets an address from another range \
    on the link now has the lease time and options of the subscriber's own range. If the subscriber \
    has several devices, check its entry in hosts.jsonl.";

impl Subscribers {
    /// Gives each host the tags that `dhcp-mac` sets for all its addresses.
    pub(super) fn add_tags_to(&self, hosts: &mut [Host]) {
        let by_mac = self.all.iter().filter(|subscriber| subscriber.identity.len() == 1);
        let by_mac = BTreeMap::from_iter(by_mac.filter_map(|subscriber| {
            let tags = subscriber.tags.keys().filter(|tag| self.own_tags.contains(*tag));
            let mac = subscriber.identity.get(&Identifier::Mac)?;
            Some(((KeyKind::Mac, mac.clone()), Vec::from_iter(tags)))
        }));
        for host in hosts {
            let tags = BTreeSet::from_iter(host.keys.iter().map(|key| by_mac.get(key)));
            if let [Some(tags)] = Vec::from_iter(tags)[..] {
                host.classes.extend(tags.iter().copied().cloned());
            }
        }
    }
}

impl Importer<'_> {
    /// Returns the hosts of the subscribers. `devices` are those of `dhcp-host`.
    pub(super) fn subscriber_hosts(
        &mut self,
        (subscribers, access): (&Subscribers, Vec<Access>),
        (ranges, subnets): (&[Range], &Subnets<'_>),
        comparison: &mut Comparison<'_>,
        devices: &[Host],
    ) -> Vec<Host> {
        let fallbacks = BTreeMap::from_iter(
            subnets.iter().map(|(prefix, own)| (*prefix, for_other_addresses(own))),
        );
        let is_pool = |range: &&Range| range.is_shared() && range.last.is_some();
        let with_pools = BTreeSet::from_iter(
            ranges.iter().filter(is_pool).map(|range| self.link_of(range.prefix)),
        );
        let (mut entries, (lacking, combined)) = (Vec::new(), self.lacking_tags(subscribers));
        let in_classes = shapes_for_classes(subscribers, !devices.is_empty());
        for (subscriber, access) in subscribers.all.iter().zip(access) {
            let (mut host, had) = self.bare_host(subscriber, subscribers, access.classes);
            let is_own = !in_classes.contains(&shape(&subscriber.identity))
                && !self
                    .tags
                    .view(had[1].iter().copied())
                    .local()
                    .any(|tag| combined.contains(tag));
            let lacking = if is_own { &lacking[..] } else { &[] };
            let had = had.map(|tags| {
                Vec::from_iter(tags.into_iter().chain(lacking.iter().map(String::as_str)))
            });
            let had = had.each_ref().map(Vec::as_slice);
            let (usual, exceptions) = self.in_any_range(&host, had, comparison);
            let mut by_link = BTreeMap::from_iter(exceptions.into_iter().map(|(prefix, own)| {
                (self.link_of(prefix), (Host { subnet: Some(prefix), ..host.clone() }, own))
            }));
            for (link, position) in access.links {
                let range = &ranges[position];
                let mut entry = Host { subnet: Some(range.prefix), ..host.clone() };
                let mut outer = &[range][..];
                if range.usage == RangeUse::Reserved {
                    entry.addresses.insert(range.first);
                    self.reserved_lines
                        .insert(range.first, relay_information(&subscriber.identity));
                    outer = &fallbacks[&range.prefix];
                }
                let settings = self.of_own_range(range, outer, had, &host.place);
                let general = by_link.get(&link).map_or(&usual, |(_, general)| general);
                if settings == *general && entry.addresses.is_empty() {
                    continue;
                }
                if settings != *general && with_pools.contains(&link) {
                    self.report.changed(
                        &range.place,
                        &format!("host {}", host.name),
                        FURTHER_DEVICES,
                    );
                }
                by_link.insert(link, (entry, settings));
            }
            let mut own = Vec::from_iter(by_link.into_values());
            let has_settings = usual != Parameters::default();
            match &mut own[..] {
                [(only, settings)] if *settings == usual && only.classes == host.classes => {
                    only.subnet = None;
                }
                // A combination also overrides the hosts of its parts.
                _ if has_settings || !host.classes.is_empty() || subscriber.identity.len() > 1 => {
                    host.name += if own.is_empty() { "" } else { "-elsewhere" };
                    own.push((host, usual));
                }
                _ => {}
            }
            entries.extend(own.into_iter().map(|(host, own)| (&subscriber.identity, host, own)));
        }
        self.with_keys(entries, in_classes, devices)
    }

    /// Without `bootp-dynamic`, dnsmasq gives a BOOTP client only the address of a `dhcp-host`.
    pub(super) fn refuse_bootp_of_subscribers(&mut self, config: &FileLine) {
        let global = &mut self.network.parameters;
        if self.reserved_lines.is_empty() || global.clients["bootp"] != "reserved" {
            return;
        }
        match self.with_hosts.is_empty() {
            true => global.set_client("bootp", "no"),
            false => self.generated.ignore(Condition::bootp().and(self.tags.known().not()), config),
        }
    }

    /// Returns the tags of `dhcp-host`, each after a `!`. A client that uses a subscriber's host has
    /// none of them, so its settings need no class to test them. The second set has the subscribers'
    /// tags that a line combines with these; only such a class can carry that line over.
    fn lacking_tags(&self, subscribers: &Subscribers) -> (Vec<String>, BTreeSet<String>) {
        let own = self.tags.of_hosts().filter(|tag| !subscribers.groups.contains_key(*tag));
        let own = BTreeSet::from_iter(own.map(str::to_owned));
        let derived = self.tags.with_derived(own.clone());
        let filters =
            self.options.filters().map(|(_, filter)| filter).chain(self.tags.rule_filters());
        let names = BTreeSet::from_iter(
            filters.filter(|filter| filter.mentions(&derived)).flat_map(Filter::names),
        );
        let combined = names.into_iter().flat_map(|name| matching(&subscribers.dependent, name));
        (own.iter().map(|tag| format!("!{tag}")).collect(), combined.cloned().collect())
    }

    /// Returns a subscriber's host with only its classes, and its tags without and with its own.
    fn bare_host<'s>(
        &self,
        subscriber: &'s Subscriber,
        subscribers: &'s Subscribers,
        classes: BTreeSet<String>,
    ) -> (Host, [Vec<&'s str>; 2]) {
        let view = self.tags.view(subscriber.tags.keys().map(String::as_str));
        let groups =
            Vec::from_iter(subscribers.groups.keys().filter(|tag| view.has_for_certain(tag)));
        let all = BTreeSet::from_iter(subscriber.tags.keys().chain(groups.iter().copied()));
        let shared = all.iter().filter(|tag| !subscribers.own_tags.contains(**tag));
        let had = [
            shared.map(|tag| tag.as_str()).collect(),
            all.iter().map(|tag| tag.as_str()).collect(),
        ];
        let name = Vec::from_iter(subscriber.tags.keys().map(String::as_str)).join("-");
        let place = subscriber.tags.values().max().expect("an identifier sets a tag");
        let classes = classes.into_iter().chain(groups.into_iter().cloned()).collect();
        (Host { classes, is_known: false, ..Host::new(&name, place) }, had)
    }
}

/// Returns the part of option 82 that all clients of a subscriber have.
fn relay_information(identity: &Identity) -> Vec<u8> {
    let parts = identity
        .iter()
        .filter_map(|(kind, value)| Some((kind.sub_option()?, value.clone().into())));
    encode_sub_options(&parts.collect())
}
