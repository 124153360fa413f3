//! Host declarations.

use super::Importer;
use super::lexer::Token;
use super::omapi;
use super::options::{AGENT, given};
use super::scope::{BlockIndex, Level, Step, Values};
use super::statement::Statement;
use super::variables::{FIXED_HOST, HOST, HOST_NAME};
use crate::condition::Condition;
use crate::hosts::{Host, KeyKind};
use crate::option_type::{Given, hexadecimal};
use crate::prefix::Prefix;
use replication_ledger::Prefix6;
use std::net::Ipv4Addr;

/// A host whose settings are not resolved yet, because they depend on all subnets.
pub(super) struct HostDraft {
    pub(super) host: Host,
    /// The block around it.
    pub(super) outer: BlockIndex,
    pub(super) steps: Vec<Step>,
    pub(super) origin: Origin,
}

pub(super) enum Origin {
    Declared,
    /// `dhcpd -6` applies it on no link, because its address is an IPv4 address.
    Ipv4Only,
    /// It stands for a subclass, or for a class with these pools.
    Class(Vec<OwnPool>),
}

/// A pool of one lease for one subscriber.
pub(super) enum OwnPool {
    Ipv4 { subnet: (Prefix, BlockIndex), address: Ipv4Addr, steps: Vec<Step> },
    Ipv6 { subnet: Prefix6, lease: Prefix6 },
}

impl Importer<'_> {
    pub(super) fn host(
        &mut self,
        statement: &Statement<'_>,
        body: &[Statement<'_>],
        mut outer: BlockIndex,
    ) {
        let name = statement.name(1).unwrap_or_default();
        let mut host = Host::new(&name, &statement.place);
        // dhcpd records no lease for a fixed address.
        host.ignores_leases = true;
        host.note = statement.comment.as_deref().map(str::to_owned);
        let (is_deleted, mut others) = (omapi::is_deleted(body), Vec::new());
        for part in body {
            match &part.word(0)[..] {
                "hardware" => self.hardware(part, &mut host),
                "fixed-address" if self.names.is_ipv6 => {
                    self.fixed_address_in_ipv6(part, &mut host)
                }
                "fixed-address6" | "fixed-prefix6" | "host-identifier" if self.names.is_ipv6 => {
                    self.host_part6(part, &mut host)
                }
                "fixed-address" => self.fixed_address(part, &mut host),
                "host-identifier" => self.host_identifier(part, &mut host),
                "uid" => self.client_identifier(part, &mut host),
                "group" => outer = self.named_group(part).unwrap_or(outer),
                _ => others.push(part),
            }
        }
        let mut steps = self.steps(others.into_iter(), Level::Host);
        for Step { condition, values, .. } in &mut steps {
            if *condition == Condition::ALWAYS && values.parameters.options.contains_key(&12) {
                host.host_name = None;
            }
            host.keys.extend(std::mem::take(&mut values.keys));
            host.host_name = values.host_name.take().or(host.host_name);
        }
        steps.retain(|step| step.values != Values::default());
        steps.extend(self.name_step(&host));
        steps.shrink_to_fit();
        if host.keys.is_empty() && !is_deleted {
            let advice = "This host has no MAC address and no client identifier. Add it manually.";
            self.report.missing(&statement.place, &statement.shown(), advice);
        }
        // A later declaration replaces one of the same name. Without a key, it matches no client.
        if is_deleted {
            host.keys.clear();
        }
        let is_ipv4_only = self.names.is_ipv6
            && body.iter().any(|part| part.word(0) == "fixed-address")
            && !host.ipv6.iter().flat_map(|it| &it.leases).any(|lease| lease.is_address());
        let origin = if is_ipv4_only { Origin::Ipv4Only } else { Origin::Declared };
        let draft = HostDraft { host, outer, steps, origin };
        match self.host_of.get(&name) {
            Some(position) => self.hosts[*position] = draft,
            None => {
                self.host_of.insert(name, self.hosts.len());
                self.hosts.push(draft);
            }
        }
    }

    /// Returns a step that provides `host-decl-name`, if a reply may depend on it.
    fn name_step(&self, host: &Host) -> Option<Step> {
        let reads_option =
            self.variables.config_options.iter().any(|name| HOST_NAME.ends_with(name));
        if self.names.is_ipv6 || !self.variables.uses_host && !reads_option {
            return None;
        }
        let names = [HOST].into_iter().chain((!host.addresses.is_empty()).then_some(FIXED_HOST));
        let variables = names.map(|name| (name.to_owned(), host.name[..].into())).collect();
        let values = Values { variables, ..Values::default() };
        Some(Step { place: host.place.clone(), condition: Condition::ALWAYS, values })
    }

    fn client_identifier(&mut self, part: &Statement<'_>, host: &mut Host) {
        match part.octets(1) {
            Some(octets) => _ = host.keys.insert((KeyKind::ClientId, octets)),
            None => self.without_key(part),
        }
    }

    /// Reads `group "NAME"`, which puts a host into a group that is declared elsewhere.
    fn named_group(&mut self, part: &Statement<'_>) -> Option<BlockIndex> {
        let block = part.name(1).and_then(|name| self.group_of.get(&name).copied());
        if block.is_none() {
            let advice = "This group is not declared before the host. Add the group's settings \
                to the host in hosts.jsonl.";
            self.report.missing(&part.place, &part.shown(), advice);
        }
        block
    }

    /// Reads `host-identifier option NAME VALUE`.
    fn host_identifier(&mut self, part: &Statement<'_>, host: &mut Host) {
        let known = self.names.find(&part.word(2)).filter(|known| known.space == AGENT);
        let kind = known.and_then(|known| match known.code {
            1 => Some(KeyKind::CircuitId),
            2 => Some(KeyKind::RemoteId),
            6 => Some(KeyKind::SubscriberId),
            12 => Some(KeyKind::RelayId),
            _ => None,
        });
        match kind.zip(part.octets(3)) {
            Some(key) => drop(host.keys.insert(key)),
            None => self.without_key(part),
        }
    }

    fn hardware(&mut self, part: &Statement<'_>, host: &mut Host) {
        let octets = match &given(part.tokens.get(2..).unwrap_or_default())[..] {
            [Given::Word(word)] => hexadecimal(word),
            _ => None,
        };
        match octets.filter(|octets| octets.len() == 6 && part.word(1) == "ethernet") {
            Some(octets) => {
                host.keys.insert((KeyKind::Mac, octets));
            }
            None => {
                let advice = "Only Ethernet hardware addresses are supported in host \
                    reservations. Identify this host by its client identifier instead.";
                self.report.missing(&part.place, &part.shown(), advice);
            }
        }
    }

    fn fixed_address(&mut self, part: &Statement<'_>, host: &mut Host) {
        let names = part.tokens.iter().skip(1).filter(|token| **token != Token::Sign(','));
        for name in names.filter_map(Token::name) {
            let addresses = self.addresses(&name);
            if addresses.is_empty() {
                let advice = "Cannot resolve this name. Enter the address in hosts.jsonl.";
                self.report.missing(&part.place, &part.shown(), advice);
                self.sources.has_asked = false;
            }
            host.addresses.extend(addresses);
            self.report_names(part);
        }
    }
}
