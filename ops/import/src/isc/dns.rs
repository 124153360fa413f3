//! The parameters, keys and zones of DNS updates.

use super::Importer;
use super::parameter::{client_rules, flag, seconds, text};
use super::scope::{Level, Values};
use super::statement::Statement;
use crate::dns_keys::{NEW_KEY, algorithm};
use crate::network::{DnsKey, DnsZone};
use ops_config_file::value::display_duration;
use std::collections::BTreeSet;
use std::net::Ipv6Addr;

impl Importer<'_> {
    pub(super) fn dns_parameter(
        &mut self,
        statement: &Statement<'_>,
        scope: &mut Values,
        level: Level,
    ) -> Result<(), String> {
        match &statement.word(0)[..] {
            "ddns-update-style" if statement.word(1) == "none" => {
                self.updates_dns.take_if(|_| level == Level::Global);
                let advice = "DDNS is disabled by default. Leasehold sends DNS updates only if \
                    network.toml has a `[dns]` section.";
                self.report.unneeded(&statement.place, &statement.shown(), advice);
            }
            "ddns-update-style" => {
                if statement.word(1) == "interim" {
                    self.network.dns.take_over.get_or_insert("dhcpd");
                }
                self.updates_dns = Some((statement.place.clone(), statement.shown()));
            }
            "ddns-updates" => client_rules(scope, level)?.set_dns("updates", flag(statement)?),
            "ddns-domainname" => {
                let name = text(statement, 255)?;
                self.remember_parameter("ddns-domainname", &name[..].into(), scope);
                client_rules(scope, level)?.set_client("name_suffix", name.trim_end_matches('.'));
            }
            "ddns-rev-domainname" if text(statement, 255)?.trim_matches('.') == "in-addr.arpa" => {
                let advice = "Reverse records are always created under in-addr.arpa.";
                self.report.unneeded(&statement.place, &statement.shown(), advice);
            }
            "ddns-ttl" => {
                let time = display_duration(seconds(statement)?.into());
                let rules = client_rules(scope, level)?;
                rules.set_dns("ttl_min", &time[..]);
                rules.set_dns("ttl_max", &time[..]);
            }
            "ddns-hostname" => return self.dns_name(statement, scope, level),
            _ => self.without_key(statement),
        }
        Ok(())
    }

    pub(super) fn dns_key(&mut self, statement: &Statement<'_>, body: &[Statement<'_>]) {
        let find = |word: &str| body.iter().find(|statement| statement.word(0) == word);
        // Base64 has characters that are signs in other statements.
        let secret =
            find("secret").and_then(|secret| secret.source.split_once(char::is_whitespace));
        let secret = secret.map(|(_, secret)| secret.trim().trim_matches('"').to_owned());
        let name = statement.name(1);
        let known = find("algorithm").and_then(|statement| statement.name(1));
        let key = name.clone().zip(secret).zip(known.as_deref().and_then(algorithm));
        match key {
            Some(((name, secret), algorithm)) => self.network.dns.keys.push(DnsKey {
                name,
                algorithm: algorithm.to_owned(),
                secret,
                place: statement.place.clone(),
            }),
            None => self.report.missing(&statement.place, &statement.shown(), NEW_KEY),
        }
    }

    pub(super) fn dns_zone(&mut self, statement: &Statement<'_>, body: &[Statement<'_>]) {
        let mut servers = Vec::new();
        let mut key = None;
        for part in body {
            let value = part.name(1).unwrap_or_default();
            match &part.word(0)[..] {
                "primary" | "secondary" | "primary6" | "secondary6" => {
                    servers.append(&mut self.name_servers(part));
                }
                "key" => key = Some(value),
                _ => self.without_key(part),
            }
            self.report_names(part);
        }
        let name = statement.name(1).unwrap_or_default();
        let name = name.trim_end_matches('.').to_owned();
        if servers.is_empty() || name.is_empty() {
            let advice =
                "The address of the DNS server is unknown. Add this [[dns.zone]] manually.";
            self.report.missing(&statement.place, &statement.shown(), advice);
            return;
        }
        self.network.dns.zones.push(DnsZone { name, servers, key, place: statement.place.clone() });
    }

    /// Reads the list of `primary` or `secondary`.
    fn name_servers(&mut self, part: &Statement<'_>) -> Vec<String> {
        let mut servers = Vec::new();
        for name in part.arguments().split(',').map(|name| name.trim().trim_matches('"')) {
            let mut found = match name.parse::<Ipv6Addr>() {
                Ok(address) => vec![address.to_string()],
                Err(_) => self.addresses(name).iter().map(ToString::to_string).collect(),
            };
            if found.is_empty() {
                let advice = "Cannot resolve the name of this DNS server. Add its address to \
                    `servers` in the [[dns.zone]].";
                self.report.missing(&part.place, &part.shown(), advice);
                self.sources.has_asked = false;
            }
            servers.append(&mut found);
        }
        servers
    }

    /// Removes keys and zones that are unused or cannot work.
    pub(super) fn finish_dns(&mut self) {
        let dns = &mut self.network.dns;
        let updates = self.updates_dns.take();
        if updates.is_none() {
            for zone in dns.zones.drain(..) {
                let advice = "`ddns-update-style` is none, so this zone was never updated.";
                self.report.unneeded(&zone.place, &format!("zone {}", zone.name), advice);
            }
        }
        let keys: BTreeSet<_> = dns.keys.iter().map(|key| &key.name).collect();
        dns.zones.retain(|zone| {
            let has_key = zone.key.as_ref().is_none_or(|key| keys.contains(key));
            if !has_key {
                self.report.missing(&zone.place, &format!("zone {}", zone.name), NEW_KEY);
            }
            has_key
        });
        let used: BTreeSet<_> = dns.zones.iter().flat_map(|zone| &zone.key).collect();
        dns.keys.retain(|key| {
            let is_used = used.contains(&key.name);
            if !is_used {
                let advice =
                    "No zone uses this key. If a program used the key for OMAPI, create an API \
                     token with `leasehold token new`.";
                self.report.unneeded(&key.place, &format!("key {}", key.name), advice);
            }
            is_used
        });
        if let Some((place, shown)) = updates.filter(|_| dns.zones.is_empty()) {
            let advice = "No DNS zones could be imported. Add a [[dns.zone]] for each zone and \
                specify its DNS server.";
            self.report.missing(&place, &shown, advice);
        }
    }
}
