//! Reservations of kea-dhcp6.

use super::{Layout, Level};
use crate::hosts::{KeyKind, key_text};
use crate::kea::Importer;
use crate::kea::hosts::{NOW_EVERYWHERE, identifier};
use crate::kea::object::KeaObject;
use crate::report::Weight::Missing;
use crate::v6::hosts::{Host6, key_of_option};
use crate::v6::parse_prefix;
use replication_ledger::Prefix6;
use server_wire::v6::OptionCode;

impl Importer<'_> {
    pub(super) fn hosts6(&mut self, layout: &Layout<'_>) {
        for subnet in &layout.subnets {
            for object in &subnet.reservations {
                self.host6(*object, &subnet.level, Some(subnet.prefix));
            }
        }
        let global = self.global_hosts(layout);
        for object in global.objects {
            if global.only_in.is_some() {
                self.report.changed(object.place, "a global reservation", NOW_EVERYWHERE);
            }
            self.host6(object, &layout.global, None);
        }
    }

    fn host6(&mut self, object: KeaObject<'_>, level: &Level<'_>, subnet: Option<Prefix6>) {
        let mut host = self.host(object, level);
        let keys = [
            identifier(object, "hw-address", |mac| (mac.len() == 6).then_some((KeyKind::Mac, mac))),
            identifier(object, "duid", |duid| key_of_option(OptionCode::CLIENT_ID.0, &duid)),
        ];
        host.keys.extend(keys.into_iter().flatten());
        self.add_flex_id(object, &mut host);
        let Some((kind, octets)) = host.keys.first() else {
            let advice = "This host has no supported identifier. Add it with `leasehold host add`.";
            return object.skip(self.report, Missing, "a reservation", advice);
        };
        if host.name.is_empty() {
            host.name = key_text(*kind, octets);
        }
        let values = self.host_options(object);
        host.ipv6 = Some(Box::new(Host6 {
            subnet,
            is_of_one_link: subnet.is_some(),
            leases: ["ip-addresses", "prefixes"].map(|key| object.list(key, parse_prefix)).concat(),
            options: self.options6(values),
            ..Host6::default()
        }));
        self.out.hosts.push(host);
    }
}
