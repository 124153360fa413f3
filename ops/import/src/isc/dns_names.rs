//! The DNS names of clients: `ddns-hostname`, and the default of `ddns-domainname`.
//!
//! In dhcpd, an expression decides the name. Leasehold has a fixed order: the reservation, option
//! 81, option 12, and then a name generated from the address.

use super::Importer;
use super::classes::ClassDraft;
use super::expression::{Data, ExpressionReader};
use super::parameter::client_rules;
use super::scope::{Level, Step, Values};
use super::statement::Statement;
use crate::condition::{Condition, Field, Kind};
use crate::hosts::Host;
use crate::options::OptionData;
use crate::parameters::Parameters;
use crate::report::FileLine;
use crate::v6::Network6;
use serde_json::json;

const DOMAIN_NAME: u8 = 15;

const CLIENT_NAME_WINS: &str = "This `ddns-hostname` expression was not imported, except for its \
    name from the IP address (`generated`). A client that sends a name in option 81 or 12 is now \
    registered under that name. To fix a client's name, set `hostname` in its host reservation.";
const NAME_WITH_DOTS: &str = "dhcpd appended `ddns-domainname` to this `ddns-hostname`, but \
    Leasehold treats a name with dots as fully qualified, so the host may get no DNS records. \
    Append the domain to `hostname` in hosts.jsonl.";
const DOMAIN_NOT_IMPORTED: &str = "Without `ddns-domainname`, dhcpd used this option as the domain \
    of DNS names. That could not be imported, so these clients get DNS records in another domain, \
    or none. Set `name_suffix` in the `clients` section of their subnets.";
const RESERVED_NAME_WINS: &str = "For this host and any others with a host name but no \
    `ddns-hostname`, dhcpd registered the name that the client sent. Leasehold registers the \
    reserved `hostname` instead. To let a client choose, remove its `hostname` in hosts.jsonl.";
const STATIC_LEASES: &str = "Without `update-static-leases on`, dhcpd did not update DNS for this \
    host or any other with a fixed address. Leasehold does, as for dynamic addresses.";

/// Statements that matter only if DNS is updated, which is known after the last statement.
#[derive(Default)]
pub(super) struct NameFindings {
    /// The place, statement and advice of each inexact `ddns-hostname`.
    host_names: Vec<(FileLine, String, &'static str)>,
    /// Each `option domain-name` in the configuration of `dhcpd -6`.
    pub(super) domains6: Vec<FileLine>,
    /// True if there is a global `update-static-leases`, which is reported by itself.
    pub(super) sets_static_leases: bool,
    /// The advice that has been given for a host. It is not repeated for the others.
    host_advice: Vec<&'static str>,
}

impl Importer<'_> {
    /// Imports `ddns-hostname = EXPRESSION` outside a host.
    pub(super) fn computed_dns_name(
        &mut self,
        statement: &Statement<'_>,
        scope: &mut Values,
        level: Level,
    ) -> Result<(), String> {
        let tokens = statement.tokens.get(2..).unwrap_or_default();
        let value = ExpressionReader::new(tokens, &self.names, &self.network.definitions).data();
        let choices = value.as_ref().map(choices).unwrap_or_default();
        // dhcpd writes an IPv6 address as 16 decimal numbers, which `generated` does not.
        let prefix = choices.last().and_then(|last| generated_prefix(last));
        let Some(prefix) = prefix.filter(|_| !self.names.is_ipv6) else {
            self.without_key(statement);
            return Ok(());
        };
        client_rules(scope, level)?.set_dns("generated", prefix);
        let host_name = Data::Part(Field::new("option.host-name", Kind::Any).whole());
        let is_exact = matches!(
            choices[..],
            [Data::Unknown(first), second, _]
                if first.eq_ignore_ascii_case("option fqdn.hostname") && *second == host_name
        );
        if !is_exact {
            self.note_host_name(statement, CLIENT_NAME_WINS);
        }
        Ok(())
    }

    pub(super) fn check_host_dns_name(&mut self, statement: &Statement<'_>, name: &str) {
        if name.contains('.') {
            self.note_host_name(statement, NAME_WITH_DOTS);
        }
    }

    /// Reports how the DNS records of a DHCPv4 host differ from those that dhcpd made.
    pub(super) fn check_host_records(&mut self, host: &Host, has_dns_name: bool) {
        let findings = &mut self.name_findings;
        let differences = [
            (host.host_name.is_some() && !has_dns_name, RESERVED_NAME_WINS),
            (!host.addresses.is_empty() && !findings.sets_static_leases, STATIC_LEASES),
        ];
        for (differs, advice) in differences {
            if differs && self.updates_dns.is_some() && !findings.host_advice.contains(&advice) {
                findings.host_advice.push(advice);
                self.report.changed(&host.place, &format!("host {}", host.name), advice);
            }
        }
    }

    fn note_host_name(&mut self, statement: &Statement<'_>, advice: &'static str) {
        self.name_findings.host_names.push((statement.place.clone(), statement.shown(), advice));
    }

    /// Reports inexact names, and uses `option domain-name` where no `ddns-domainname` applies.
    pub(super) fn finish_dns_names(&mut self) {
        let host_names = std::mem::take(&mut self.name_findings.host_names);
        let domains6 = std::mem::take(&mut self.name_findings.domains6);
        if self.updates_dns.is_none() {
            return;
        }
        for (place, shown, advice) in host_names {
            self.report.missing(&place, &shown, advice);
        }
        let mut has_suffix: Vec<bool> = Vec::new();
        for block in &self.blocks.0 {
            let sets_suffix =
                |step: &Step| step.values.parameters.clients.contains_key("name_suffix");
            let is_inherited = block.outer.is_some_and(|outer| has_suffix[outer]);
            has_suffix.push(is_inherited || block.steps.iter().any(sets_suffix));
        }
        if self.subnet_blocks.iter().all(|(block, _)| has_suffix[*block]) {
            return;
        }
        let mut unconverted = domains6;
        for (block, has_suffix) in self.blocks.0.iter_mut().zip(has_suffix) {
            if has_suffix && (block.level.has_subnets() || block.level == Level::Pool) {
                continue;
            }
            for step in block.steps.iter_mut().filter(|step| sets_domain(step)) {
                let is_for_subnets =
                    block.level.has_subnets() && step.condition == Condition::ALWAYS;
                match suffix(&step.values.parameters).filter(|_| is_for_subnets) {
                    Some(suffix) => step.values.parameters.set_client("name_suffix", suffix),
                    None => unconverted.push(step.place.clone()),
                }
            }
        }
        let of_hosts = self.hosts.iter().flat_map(|host| &host.steps);
        let steps = of_hosts.chain(self.classes.iter().flat_map(ClassDraft::all_steps));
        unconverted.extend(steps.filter(|step| sets_domain(step)).map(|step| step.place.clone()));
        for place in unconverted {
            self.report.missing(&place, "option domain-name", DOMAIN_NOT_IMPORTED);
        }
    }
}

/// Keeps DHCPv6 from inheriting the name rules of DHCPv4, as it would in network.toml.
pub(super) fn separate_families(ipv4: &Parameters, ipv6: &mut Network6) {
    let own = &mut ipv6.parameters.common;
    let has_key = |level: &Parameters, key: &str| {
        level.clients.get("dns").is_some_and(|dns| dns.get(key).is_some())
    };
    let defaults =
        [("generated", json!("")), ("client_domain", json!(true)), ("client_updates", json!(true))];
    for (key, default) in defaults {
        if has_key(ipv4, key) && !has_key(own, key) {
            own.set_dns(key, default);
        }
    }
}

/// Returns the alternatives of a value in their order, also those of nested `pick-first-value`s.
fn choices(value: &Data) -> Vec<&Data> {
    match value {
        Data::First(alternatives) => alternatives.iter().flat_map(choices).collect(),
        other => vec![other],
    }
}

/// Parses `concat("dhcp-", binary-to-ascii(10, 8, "-", leased-address))`.
fn generated_prefix(value: &Data) -> Option<String> {
    let Data::Concat(parts) = value else { return None };
    let [prefix, Data::Ascii { radix: 10, separator, inner }] = &parts[..] else { return None };
    let prefix = String::from_utf8(prefix.octets()?).ok()?.to_ascii_lowercase();
    (**inner == Data::LeasedAddress && separator == b"-" && is_label(&prefix)).then_some(prefix)
}

fn sets_domain(step: &Step) -> bool {
    step.values.parameters.options.contains_key(&DOMAIN_NAME)
}

/// Returns the value of `option domain-name`, if it is a single domain.
fn suffix(parameters: &Parameters) -> Option<String> {
    let OptionData::Octets(octets) = &parameters.options.get(&DOMAIN_NAME)?.data else {
        return None;
    };
    let name = std::str::from_utf8(octets).ok()?.trim_end_matches('.');
    name.split('.').all(is_label).then(|| name.to_owned())
}

fn is_label(text: &str) -> bool {
    text.starts_with(|first: char| first.is_ascii_alphanumeric())
        && text.chars().all(|character| character.is_ascii_alphanumeric() || character == '-')
}
