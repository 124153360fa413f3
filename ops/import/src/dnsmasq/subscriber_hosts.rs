//! Turns subscribers into keys and hosts.

use super::Importer;
use super::host_tags::Comparison;
use super::identities::{Identifier, Identity, Subscriber, Subscribers};
use super::levels::Subnets;
use super::ranges::{Range, RangeUse, for_other_addresses};
use super::subscriber_access::Access;
use crate::condition::Condition;
use crate::hosts::{Host, KeyKind};
use crate::keys::Key;
use crate::options::encode_sub_options;
use crate::parameters::Parameters;
use crate::report::FileLine;
use crate::term::Term;
use server_wire::options::format::hexadecimal;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

const FURTHER_DEVICES: &str = "A device of this subscriber that gets an address from another range \
    on the link now has the lease time and options of the subscriber's own range. If the subscriber \
    has several devices, check its entry in hosts.jsonl.";
const CONDITIONAL: &str = "Some settings of this subscriber depend on a further tag, and became \
    classes. If a client's `dhcp-host` or another of its identifiers selects a value for the same \
    option, the order of the lines no longer decides between them. Remove one of the two values.";
const NO_KEY: &str = "This subscriber was left out, because the configuration combines identifiers \
    in more ways than there can be keys. Add a [[class]] for it.";

/// Separates the identifiers in the value of a key.
const SEPARATOR: u8 = b'|';

/// The identifiers from which one key is built.
type Shape = Vec<Identifier>;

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
    /// Returns the hosts of the subscribers. The flag is true if other hosts have their own options.
    pub(super) fn subscriber_hosts(
        &mut self,
        (subscribers, access): (&Subscribers, Vec<Access>),
        (ranges, subnets): (&[Range], &Subnets<'_>),
        comparison: &mut Comparison<'_>,
        has_host_settings: bool,
    ) -> Vec<Host> {
        let fallbacks = BTreeMap::from_iter(
            subnets.iter().map(|(prefix, own)| (*prefix, for_other_addresses(own))),
        );
        let is_pool = |range: &&Range| range.is_shared() && range.last.is_some();
        let with_pools = BTreeSet::from_iter(
            ranges.iter().filter(is_pool).map(|range| self.link_of(range.prefix)),
        );
        let (mut entries, lacking) = (Vec::new(), self.lacking_tags(subscribers));
        for (subscriber, access) in subscribers.all.iter().zip(access) {
            let (mut host, had) = self.bare_host(subscriber, subscribers, access.classes);
            let had = had.map(|tags| {
                Vec::from_iter(tags.into_iter().chain(lacking.iter().map(String::as_str)))
            });
            let had = had.each_ref().map(Vec::as_slice);
            let (usual, exceptions) = self.in_any_range(&host, had, comparison);
            let mut by_link = BTreeMap::from_iter(exceptions.into_iter().map(|(prefix, own)| {
                (self.link_of(prefix), (Host { subnet: Some(prefix), ..host.clone() }, own))
            }));
            for (link, own) in access.links {
                let range = &ranges[own.range];
                let mut entry = Host { subnet: Some(range.prefix), ..host.clone() };
                entry.classes.extend(own.classes);
                let mut outer = &[range][..];
                if range.usage == RangeUse::Reserved {
                    entry.addresses.insert(range.first);
                    self.reserved_lines
                        .insert(range.first, relay_information(&subscriber.identity));
                    outer = &fallbacks[&range.prefix];
                }
                let settings = self.of_own_range(range, outer, had, &host.place);
                let general = by_link.get(&link).map_or(&usual, |(_, general)| general);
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
        self.report_precedence(&entries, has_host_settings);
        self.with_keys(entries)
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

    /// Conditional settings are classes, which add up with the settings of a client's other host.
    fn report_precedence(
        &mut self,
        entries: &[(&Identity, Host, Parameters)],
        has_host_settings: bool,
    ) {
        let with_settings = entries.iter().filter(|(.., own)| *own != Parameters::default());
        let shapes = BTreeSet::from_iter(
            with_settings.map(|(identity, ..)| Vec::from_iter(identity.keys())),
        );
        let conditional = entries.iter().filter(|(.., own)| !own.when.is_empty());
        for (_, host, _) in conditional.filter(|_| has_host_settings || shapes.len() > 1) {
            self.report.changed(&host.place, &format!("host {}", host.name), CONDITIONAL);
        }
    }

    /// Returns the tags of `dhcp-host`, each after a `!`. A client that uses a subscriber's host has
    /// none of them, so its settings need no class to test them. If a line combines them with a
    /// subscriber's tag, only such a class can carry it over.
    fn lacking_tags(&self, subscribers: &Subscribers) -> Vec<String> {
        let own = self.tags.of_hosts().filter(|tag| !subscribers.groups.contains_key(*tag));
        let own = BTreeSet::from_iter(own.map(str::to_owned));
        let derived = self.tags.with_derived(own.clone());
        let mut filters =
            self.options.filters().map(|(_, filter)| filter).chain(self.tags.rule_filters());
        match filters
            .any(|filter| filter.mentions(&derived) && filter.mentions(&subscribers.dependent))
        {
            true => Vec::new(),
            false => own.iter().map(|tag| format!("!{tag}")).collect(),
        }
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

    /// Defines a key for each kind of subscriber, and completes the hosts.
    fn with_keys(&mut self, entries: Vec<(&Identity, Host, Parameters)>) -> Vec<Host> {
        // The most specific key comes first. The flag is true if a value contains the separator.
        let mut shapes: BTreeMap<(Reverse<usize>, Shape), (FileLine, bool)> = BTreeMap::new();
        let rank =
            |identity: &Identity| (Reverse(identity.len()), identity.keys().copied().collect());
        for (identity, host, _) in &entries {
            let (_, is_ambiguous) =
                shapes.entry(rank(identity)).or_insert((host.place.clone(), false));
            *is_ambiguous |=
                identity.len() > 1 && identity.values().flatten().any(|octet| *octet == SEPARATOR);
        }
        let keys =
            BTreeMap::from_iter(shapes.into_iter().filter_map(|(rank, (place, is_ambiguous))| {
                let kind = self.define_key(&rank.1, is_ambiguous, &place)?;
                Some((rank, (kind, is_ambiguous)))
            }));
        let mut hosts = Vec::new();
        for (identity, mut host, own) in entries {
            let Some((kind, is_ambiguous)) = keys.get(&rank(identity)) else {
                self.report.missing(&host.place, &format!("host {}", host.name), NO_KEY);
                continue;
            };
            host.keys.insert((*kind, key_value(identity, *is_ambiguous)));
            self.settle_host(&mut host, own);
            hosts.push(host);
        }
        hosts
    }

    /// Adds the key whose values [`key_value`] returns. `None` if there are too many keys.
    fn define_key(
        &mut self,
        shape: &Shape,
        is_ambiguous: bool,
        place: &FileLine,
    ) -> Option<KeyKind> {
        let parts = shape.iter().flat_map(|kind| {
            let field = Term::Field(kind.field());
            [vec![SEPARATOR].into(), if is_ambiguous { field.hex(b":") } else { field }]
        });
        let name = Vec::from_iter(shape.iter().map(|kind| kind.name())).join("-");
        let (value, place) = (Term::concat(parts.skip(1)), place.clone());
        let key = Key { name, place, value, condition: Condition::ALWAYS, is_ipv6: false };
        self.network.keys.add(key).ok().map(KeyKind::Named)
    }
}

/// Joins the identifiers. If any of a key's values contains the separator, they are in hexadecimal.
fn key_value(identity: &Identity, is_ambiguous: bool) -> Vec<u8> {
    let part = |value: &Vec<u8>| match is_ambiguous {
        true => hexadecimal(value).into_bytes(),
        false => value.clone(),
    };
    Vec::from_iter(identity.values().map(part)).join(&SEPARATOR)
}

/// Returns the part of option 82 that all clients of a subscriber have.
fn relay_information(identity: &Identity) -> Vec<u8> {
    let parts = identity
        .iter()
        .filter_map(|(kind, value)| Some((kind.sub_option()?, value.clone().into())));
    encode_sub_options(&parts.collect())
}
