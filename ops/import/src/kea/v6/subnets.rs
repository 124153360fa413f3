//! Subnets and pools of kea-dhcp6.

use super::{KeaSubnet, precedence};
use crate::kea::Importer;
use crate::kea::object::{KeaObject, Scope};
use crate::report::Weight::Changed;
use crate::v6::parameters::Parameters6;
use crate::v6::{Pool6, Subnet6, on_links, parse_prefix, parse_range};
use replication_ledger::{Prefix6, Range6};

impl Importer<'_> {
    /// `shared` has the settings of the subnet's shared network.
    pub(super) fn subnet6(
        &mut self,
        old: &KeaSubnet<'_>,
        position: usize,
        shared: Option<&Parameters6>,
    ) -> Subnet6 {
        let level = &old.level;
        let mut subnet = Subnet6::new(old.prefix, level.object.place);
        subnet.id = old.id;
        subnet.network = level.network.map(str::to_owned);
        subnet.relays.clone_from(&level.relays);
        subnet.interface_id = self.interface_id(&level.scope);
        subnet.parameters = self.link_parameters6(level);
        if let Some(shared) = shared {
            precedence::inherit(&mut subnet.parameters, &shared.options);
            subnet.parameters = subnet.parameters.within(shared);
        }
        self.use_classes(level, position, &on_links(std::slice::from_ref(&subnet)));
        if !level.guards.is_empty() {
            let advice = "This subnet's client class now controls access to the subnet's pools, \
                not to the whole subnet. Reservations, options and the other subnets of a shared \
                network are available regardless of class.";
            self.report.changed(&subnet.place, &format!("subnet {}", old.prefix), advice);
        }
        let pools =
            [self.pools(level, "pools", addresses), self.pools(level, "pd-pools", prefixes)];
        for (object, (range, length), classes) in pools.into_iter().flatten() {
            self.use_pool_classes(level, object, (position, Some(subnet.pools.len())));
            subnet.pools.push(Pool6 {
                id: object.parse("pool-id"),
                classes,
                link_subnet: length.and_then(|length| self.link_subnet(object, length)),
                parameters: self.parameters6(object),
                ..Pool6::new(range, length, object.place)
            });
        }
        subnet
    }

    fn interface_id(&mut self, scope: &Scope<'_>) -> Option<String> {
        let read = |level| KeaObject::get(level, "interface-id").zip(level.text("interface-id"));
        let (setting, id) = scope.find(read).or(scope.outer().find(read))?;
        let advice = "Kea selects the subnet by Interface-Id first. Leasehold uses the \
            Interface-Id only if the relay agent's link-address matches no subnet. If it matches \
            another subnet, give both subnets the same `network`, and restrict their pools with \
            classes that match `relay.circuit-id`. Unlike Kea 2.2, Leasehold also uses the \
            Interface-Id if the link-address is zero or link-local.";
        setting.report(self.report, Changed, advice);
        Some(id.to_owned())
    }

    /// Returns the number of the /64 that is excluded from each prefix of this length.
    fn link_subnet(&mut self, pool: KeaObject<'_>, length: u8) -> Option<u64> {
        let excluded = prefix(pool, "excluded-prefix").filter(|prefix| prefix.len > 0)?;
        if excluded.len == 64 && length < 64 {
            return Some((excluded.address.to_bits() >> 64) as u64 & (u64::MAX >> length));
        }
        let advice = "Only a single /64 can be excluded from each delegated prefix. To choose \
            which /64, set `link_subnet` in the [[prefix_pool]] section.";
        self.report.missing(pool.place, &format!("excluded-prefix {excluded}"), advice);
        None
    }
}

fn addresses(pool: KeaObject<'_>) -> Option<(Range6, Option<u8>)> {
    Some((pool.read("pool", parse_range)?, None))
}

fn prefixes(pool: KeaObject<'_>) -> Option<(Range6, Option<u8>)> {
    let (whole, length) = (prefix(pool, "prefix")?, pool.parse("delegated-len")?);
    (whole.len <= length).then(|| (whole.range(), Some(length)))
}

/// Reads a prefix whose length has a key of its own.
fn prefix(pool: KeaObject<'_>, key: &str) -> Option<Prefix6> {
    pool.read(key, |address| {
        parse_prefix(&format!("{address}/{}", pool.text(&format!("{key}-len"))?))
    })
}
