//! DNS updates: `dhcp-ddns`, and the configuration of kea-dhcp-ddns.

use super::Importer;
use super::object::KeaObject;
use super::parameters::name_rules;
use crate::dns_keys::{NEW_KEY, algorithm};
use crate::network::{DnsKey, DnsZone};

impl Importer<'_> {
    /// Reads `dhcp-ddns` of the DHCP server.
    pub(super) fn ddns_client(&mut self, section: &mut KeaObject<'_>) {
        let mut sections = section.sections("dhcp-ddns", &mut self.report).into_iter();
        let Some(mut client) = sections.next() else { return };
        if client.boolean("enable-updates") == Some(true) {
            self.updates_dns = Some(client.place.clone());
        } else {
            let advice = "DNS updates were disabled in Kea, so this setting had no effect.";
            self.report.unneeded(&client.place, "\"dhcp-ddns\"", advice);
        }
        name_rules(&mut client, "", &mut self.network.parameters);
        client.finish(&mut self.report);
    }

    /// Reads the section `DhcpDdns`.
    pub(super) fn ddns_server(&mut self, mut section: KeaObject<'_>) {
        for mut key in section.sections("tsig-keys", &mut self.report) {
            let name = key.text("name").unwrap_or_default().to_owned();
            let known = key.text("algorithm").and_then(algorithm);
            match (known, key.text("secret")) {
                (Some(algorithm), Some(secret)) => self.network.dns.keys.push(DnsKey {
                    name,
                    algorithm: algorithm.to_owned(),
                    secret: secret.to_owned(),
                    place: key.place.clone(),
                }),
                _ => self.report.missing(&key.place, &format!("the key {name}"), NEW_KEY),
            }
        }
        for direction in ["forward-ddns", "reverse-ddns"] {
            for mut part in section.sections(direction, &mut self.report) {
                for zone in part.sections("ddns-domains", &mut self.report) {
                    self.zone(zone);
                }
                part.finish(&mut self.report);
            }
        }
        section.finish(&mut self.report);
    }

    fn zone(&mut self, mut zone: KeaObject<'_>) {
        let name = zone.text("name").unwrap_or_default().trim_end_matches('.').to_owned();
        let key = zone.text("key-name").map(str::to_owned);
        let mut servers = Vec::new();
        for mut server in zone.sections("dns-servers", &mut self.report) {
            let address = server.text("ip-address").unwrap_or_default();
            servers.push(match (server.number("port"), address.contains(':')) {
                (None | Some(53), _) => address.to_owned(),
                (Some(port), true) => format!("[{address}]:{port}"),
                (Some(port), false) => format!("{address}:{port}"),
            });
        }
        let place = zone.place.clone();
        zone.finish(&mut self.report);
        if servers.is_empty() || name.is_empty() {
            let advice = "The zone has no DNS server. Add this [[dns.zone]] manually.";
            self.report.missing(&place, &format!("the zone {name}"), advice);
        } else {
            self.network.dns.zones.push(DnsZone { name, servers, key, place });
        }
    }

    /// Removes zones and keys that cannot work.
    pub(super) fn finish_dns(&mut self) {
        let dns = &mut self.network.dns;
        let keys = &dns.keys;
        dns.zones.retain(|zone| {
            let has_key =
                zone.key.as_ref().is_none_or(|key| keys.iter().any(|known| known.name == *key));
            if !has_key {
                self.report.missing(&zone.place, &format!("the zone {}", zone.name), NEW_KEY);
            }
            has_key
        });
        match self.updates_dns.take() {
            Some(place) if dns.zones.is_empty() => self.report.missing(
                &place,
                "\"enable-updates\": true",
                "Kea stores its TSIG keys and DNS zones in kea-dhcp-ddns.conf. Pass that file to \
                 the import command as well.",
            ),
            None if !dns.zones.is_empty() => {
                for zone in dns.zones.drain(..) {
                    let advice = "`enable-updates` is off, so this zone was never updated.";
                    self.report.unneeded(&zone.place, &format!("the zone {}", zone.name), advice);
                }
            }
            _ => {}
        }
    }
}
