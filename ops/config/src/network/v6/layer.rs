//! The DHCPv6 settings of the whole cluster, a network or a subnet. For each key, the innermost
//! level that has it counts.

use super::clients::ClientKeys6;
use super::lifetimes::LifetimeKeys;
use super::{conditionals, options};
use crate::expression::Names;
use crate::network::clients::ClientKeys;
use crate::network::definitions::Definitions;
use crate::value;
use ops_config_file::{ConfigValue, Section};
use replication_ledger::{ClientRules6, Conditional6, OptionValue6, Prefix6, Settings6, Subnet6};
use std::net::Ipv6Addr;

#[derive(Clone, Default)]
pub(in crate::network) struct Layer6 {
    pub(super) lifetimes: LifetimeKeys,
    clients: ClientKeys6,
    /// Options of the whole cluster are kept in [`Settings6`] instead.
    pub(super) options: Vec<OptionValue6>,
    pub(super) conditionals: Vec<Conditional6>,
    answers_unknown_links: bool,
}

impl Layer6 {
    /// Reads `[lease6]` and `[clients6]` of the file.
    pub(in crate::network) fn of_cluster(
        root: &mut Section<'_>,
        definitions: &Definitions,
        settings: &mut Settings6,
    ) -> Layer6 {
        let mut clients = root.section("clients6");
        if let Some(relays) = clients.as_mut().and_then(|keys| keys.take("permitted_relays")) {
            settings.permitted_relays = relays.parse_each(value::prefix6);
        }
        let item = clients.as_mut().and_then(|keys| keys.take("answer_unknown_links"));
        let answers_unknown_links = item.and_then(|item| item.boolean()).unwrap_or(false);
        Layer6 { answers_unknown_links, ..Layer6::default() }.with(
            root.section("lease6"),
            clients,
            Vec::new(),
            definitions,
        )
    }

    /// Returns [`Settings6::unknown_link`], with the settings of the cluster's level.
    pub(super) fn unknown_link(&self, ipv4: &ClientKeys) -> Option<Box<Subnet6>> {
        self.answers_unknown_links.then(|| {
            Box::new(Subnet6 {
                // A registration could not be checked against the link's prefixes.
                clients: ClientRules6 { address_registration: false, ..self.client_rules(ipv4) },
                conditionals: self.conditionals.clone(),
                ..Subnet6::new(Prefix6::new(Ipv6Addr::UNSPECIFIED, 0))
            })
        })
    }

    /// Adds the conditional settings of this level, which may name classes.
    pub(in crate::network) fn with_conditionals(
        self,
        list: Option<ConfigValue<'_>>,
        names: Names<'_>,
    ) -> Layer6 {
        Layer6 { conditionals: conditionals::read(list, names, self.conditionals), ..self }
    }

    /// Returns the settings of a `[[network]]`, whose keys without a 6 are for IPv4.
    pub(in crate::network) fn of_network(
        &self,
        section: &mut Section<'_>,
        names: Names<'_>,
    ) -> Layer6 {
        let options = options::read(section.section("options6"), names.definitions);
        self.with(
            section.section("lease6"),
            section.section("clients6"),
            options,
            names.definitions,
        )
        .with_conditionals(section.take("when6"), names)
    }

    pub(super) fn of_subnet(&self, section: &mut Section<'_>, names: Names<'_>) -> Layer6 {
        let options = options::read(section.section("options"), names.definitions);
        self.with(section.section("lease"), section.section("clients"), options, names.definitions)
            .with_conditionals(section.take("when"), names)
    }

    fn with(
        &self,
        lease: Option<Section<'_>>,
        clients: Option<Section<'_>>,
        options: Vec<OptionValue6>,
        definitions: &Definitions,
    ) -> Layer6 {
        let lifetimes = lease.map(|keys| self.lifetimes.with(keys));
        Layer6 {
            conditionals: conditionals::beside(
                &self.conditionals,
                &options,
                lifetimes.unwrap_or_default().own,
            ),
            lifetimes: lifetimes.unwrap_or(self.lifetimes),
            clients: clients
                .map_or_else(|| self.clients.clone(), |keys| self.clients.with(keys, definitions)),
            options: options::within(options, &self.options),
            answers_unknown_links: self.answers_unknown_links,
        }
    }

    /// Returns the active rules. `ipv4` has the defaults for the keys that both families share.
    pub(super) fn client_rules(&self, ipv4: &ClientKeys) -> ClientRules6 {
        self.clients.rules(ipv4, self.lifetimes.quarantine_seconds)
    }
}
