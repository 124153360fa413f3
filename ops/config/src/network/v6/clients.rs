//! `[clients6]`: the rules for DHCPv6 clients. Each level of the file can have them.

use super::lifetimes::bounded;
use crate::network::clients::{ClientKeys, addresses, addresses_up_to};
use crate::network::definitions::Definitions;
use crate::value;
use ops_config_file::Section;
use replication_ledger::{ClassFamily, ClientRules6, IdentifyBy, MacSource};
use server_rules::limits::{IAS_PER_TYPE_MAX, SAME_HARDWARE_MAX};

const IDENTITIES: &[(&str, IdentifyBy)] = &[
    ("duid", IdentifyBy::Duid),
    ("mac", IdentifyBy::Mac),
    ("remote-id", IdentifyBy::RemoteId),
    ("subscriber-id", IdentifyBy::SubscriberId),
    ("interface-id", IdentifyBy::InterfaceId),
];

const MAC_SOURCES: &[(&str, MacSource)] = &[
    ("relay", MacSource::Relay),
    ("frame", MacSource::Frame),
    ("link-local", MacSource::LinkLocal),
    ("duid", MacSource::Duid),
    ("docsis-cmts", MacSource::DocsisCmts),
    ("docsis-modem", MacSource::DocsisModem),
    ("remote-id", MacSource::RemoteId),
];

/// The keys of a section and of the levels around it.
#[derive(Clone, Default)]
pub(super) struct ClientKeys6 {
    /// The keys whose defaults are those of `[clients]`.
    shared: ClientKeys,
    /// The values of all other keys.
    own: ClientRules6,
}

impl ClientKeys6 {
    /// Reads a section inside this level.
    pub(super) fn with(&self, mut section: Section<'_>, definitions: &Definitions) -> ClientKeys6 {
        let mut own = self.own.clone();
        let mut set = |key, rule: &mut bool| {
            *rule = section.take(key).and_then(|item| item.boolean()).unwrap_or(*rule);
        };
        set("rapid_commit", &mut own.rapid_commit);
        set("reconfigure", &mut own.reconfigure);
        set("address_registration", &mut own.address_registration);
        set("global_and_local", &mut own.global_and_local);
        if let Some(item) = section.take("identify_by") {
            own.identify_by =
                item.parse(|text| value::choice(text, IDENTITIES)).unwrap_or_default();
        }
        if let Some(item) = section.take("mac_from") {
            own.mac_from = item.parse_each(|text| value::choice(text, MAC_SOURCES));
        }
        if let Some(item) = section.take("hold") {
            own.hold_seconds = item.parse(|text| bounded(value::duration(text)?)).unwrap_or(0);
            if own.hold_seconds > 0 && !own.identify_by.is_line() {
                item.fail(
                    "this setting requires clients to be identified by their subscriber line \
                     rather than their DUID; set `identify_by` to \"remote-id\", \
                     \"subscriber-id\" or \"interface-id\"",
                );
            }
        }
        if let Some(number) = section.take("preference").and_then(|item| item.integer(0..=255)) {
            // The upper bound is that of an octet.
            own.preference = number as u8;
        }
        take_limits(&mut section, &mut own);
        let shared = ClientKeys::take_shared(&mut section, definitions, ClassFamily::Ipv6)
            .within(&self.shared);
        section.finish();
        ClientKeys6 { shared, own }
    }

    pub(super) fn rules(&self, ipv4: &ClientKeys, quarantine_seconds: Option<u32>) -> ClientRules6 {
        let shared = self.shared.clone().within(ipv4).rules(quarantine_seconds);
        ClientRules6 {
            // An inner level may have gone back to the DUID.
            hold_seconds: if self.own.identify_by.is_line() { self.own.hold_seconds } else { 0 },
            known_only: shared.known_only,
            quarantine_seconds: shared.quarantine_seconds,
            rates: shared.rates,
            fqdn: shared.fqdn,
            name_suffix: shared.name_suffix,
            names: shared.names,
            ..self.own.clone()
        }
    }
}

/// Replaces the lease limits that this section sets.
fn take_limits(section: &mut Section<'_>, rules: &mut ClientRules6) {
    let mut per_line = |key, max: &mut Option<u32>| *max = addresses(section, key).or(*max);
    per_line("addresses_per_line", &mut rules.addresses_per_line_max);
    per_line("prefixes_per_line", &mut rules.prefixes_per_line_max);
    // The addresses and the prefixes of a MAC address are among the same records.
    let mut per_mac = |key, max: &mut Option<u32>| {
        *max = addresses_up_to(section, key, SAME_HARDWARE_MAX as u64 / 2).or(*max);
    };
    per_mac("addresses_per_mac", &mut rules.addresses_per_mac_max);
    per_mac("prefixes_per_mac", &mut rules.prefixes_per_mac_max);
    let ias = section.take("ias_per_type").and_then(|it| it.integer(1..=IAS_PER_TYPE_MAX.into()));
    // The upper bound is an octet.
    rules.ias_per_type_max = ias.map(|number| number as u8).or(rules.ias_per_type_max);
}
