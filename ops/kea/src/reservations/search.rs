//! Finds reservations among the hosts and in network.toml.

use super::Reservation;
use super::identifier::Identifier;
use crate::arguments::Arguments;
use crate::limits::SCAN_LEN;
use crate::subnets::{AnySubnet, NO_SUBNET, SubnetFinder, vpns};
use crate::{Result, Server};
use ops_config::edit::Family;
use replication_ledger::{
    Globals, Host, Host6, HostKey, LedgerView, Reservation6, ReservationKey, VpnAddress, label_hash,
};
use std::net::IpAddr;
use std::sync::Arc;

/// A property for which the hosts have an index.
pub(crate) enum Selector {
    /// An address, or the start of a delegated prefix.
    Address(IpAddr),
    Identifier(Identifier, Family),
    Hostname(String),
}

impl Selector {
    pub(super) fn of(identifier: &Identifier, family: Family) -> Selector {
        Selector::Identifier(identifier.clone(), family)
    }

    /// Reads an address or an identifier. As in Kea, an address takes precedence.
    pub(super) fn parse(arguments: &mut Arguments, family: Family) -> Result<Selector> {
        let identifier = arguments.text("identifier-type")?.zip(arguments.text("identifier")?);
        match (arguments.address("ip-address", family)?, identifier) {
            (Some(address), _) => Ok(Selector::Address(address)),
            (None, Some((kind, text))) => {
                Ok(Selector::of(&Identifier::parse(&kind, &text)?, family))
            }
            (None, None) => {
                Err("specify 'ip-address', or 'identifier-type' and 'identifier'".into())
            }
        }
    }

    fn matches(
        &self,
        keys: &[ReservationKey],
        addresses: impl IntoIterator<Item = IpAddr>,
        hostname: Option<&str>,
    ) -> bool {
        match self {
            Selector::Address(wanted) => addresses.into_iter().any(|ip| ip == *wanted),
            Selector::Identifier(wanted, family) => {
                keys.iter().any(|key| Identifier::shown(key, *family).as_ref() == Some(wanted))
            }
            Selector::Hostname(wanted) => {
                hostname.is_some_and(|it| it.eq_ignore_ascii_case(wanted))
            }
        }
    }

    /// Returns the hosts that may match.
    pub(super) fn hosts<'v>(&self, view: &'v impl LedgerView) -> Vec<&'v Arc<Host>> {
        let (table, globals) = (view.hosts(), view.globals());
        let mut hosts: Vec<_> = match self {
            Selector::Address(IpAddr::V4(ip)) => vpns(globals)
                .filter_map(|vpn| table.with_address(VpnAddress { vpn, ip: *ip }))
                .collect(),
            Selector::Address(IpAddr::V6(ip)) => {
                let keys = vpns(globals).flat_map(|vpn| globals.spaces.keys_around(vpn, *ip));
                keys.filter_map(|(_, key)| table.with_lease_key(key)).collect()
            }
            Selector::Identifier(identifier, family) => {
                let keys = identifier.keys(*family, &globals.settings);
                keys.iter().filter_map(HostKey::of).flat_map(|key| table.with_key(key)).collect()
            }
            Selector::Hostname(name) => table.with_label(label_hash(name.as_bytes())).collect(),
        };
        hosts.sort_by(|one, other| one.name.cmp(&other.name));
        hosts.dedup_by(|one, other| one.name == other.name);
        hosts
    }
}

/// Returns the reservations that network.toml has in a subnet.
pub(crate) fn configured(
    subnet: AnySubnet<'_>,
    globals: &Globals,
    selector: Option<&Selector>,
) -> Vec<Reservation> {
    let keys = std::slice::from_ref;
    let (family, hosts): (_, Vec<Host>) = match subnet {
        AnySubnet::V4(subnet) => {
            let found = subnet.reservations.iter().filter(|it| {
                selector.is_none_or(|by| {
                    by.matches(keys(&it.key), [it.address.into()], it.host_name.as_deref())
                })
            });
            (Family::Ipv4, found.map(as_host4).collect())
        }
        AnySubnet::V6(subnet) => {
            let found = subnet.reservations.iter().filter(|it| {
                let addresses = it.leases().map(|lease| lease.address.into());
                selector
                    .is_none_or(|by| by.matches(keys(&it.key), addresses, it.host_name.as_deref()))
            });
            (Family::Ipv6, found.map(as_host6).collect())
        }
    };
    let whole = |host| Reservation::whole(&Arc::new(host), family, subnet.id(globals), globals);
    hosts.into_iter().filter_map(whole).collect()
}

fn as_host4(reservation: &replication_ledger::Reservation) -> Host {
    Host {
        addresses: [reservation.address].into(),
        host_name: reservation.host_name.as_deref().map(Into::into),
        options: reservation.options.clone().into(),
        boot: reservation.boot.clone(),
        ..Host::new("", [reservation.key.clone()])
    }
}

fn as_host6(reservation: &Reservation6) -> Host {
    let part = Host6 {
        addresses: reservation.address.into_iter().collect(),
        prefixes: reservation.prefix.into_iter().collect(),
        options: reservation.options.clone().into(),
        ..Host6::default()
    };
    let host_name = reservation.host_name.as_deref().map(Into::into);
    Host { host_name, ipv6: Some(part.into()), ..Host::new("", [reservation.key.clone()]) }
}

/// The reservations of one family, in one subnet or in all.
#[derive(Clone, Copy)]
pub(super) struct Search {
    pub(super) family: Family,
    pub(super) subnet_id: Option<u32>,
}

impl Search {
    pub(super) fn covers(self, subnet_id: u32) -> bool {
        self.subnet_id.is_none_or(|id| id == subnet_id)
    }

    fn subnets(self, globals: &Globals) -> impl Iterator<Item = AnySubnet<'_>> {
        AnySubnet::all(globals, self.family).filter(move |it| self.covers(it.id(globals)))
    }

    fn among(
        self,
        hosts: &[&Arc<Host>],
        globals: &Globals,
        finder: &SubnetFinder,
    ) -> Vec<Reservation> {
        let all =
            hosts.iter().flat_map(|host| Reservation::all_of(host, self.family, globals, finder));
        all.filter(|it| self.covers(it.subnet_id)).collect()
    }

    pub(super) fn find(self, selector: &Selector, view: &impl LedgerView) -> Vec<Reservation> {
        let globals = view.globals();
        let mut found = self.among(&selector.hosts(view), globals, &SubnetFinder::new(globals));
        found.retain(|it| {
            let prefixes = it.prefixes.iter().map(|prefix| prefix.address.into());
            selector.matches(
                &it.host.keys,
                prefixes.chain(it.addresses.clone()),
                it.host.host_name.as_deref(),
            )
        });
        if let Selector::Identifier(identifier, _) = selector {
            found.iter_mut().for_each(|it| it.identifier = identifier.clone());
        }
        found.extend(self.subnets(globals).flat_map(|it| configured(it, globals, Some(selector))));
        found
    }

    /// Finds what a command for a single reservation refers to. An imported global reservation is
    /// listed in the subnet of its address, but tools still know it by the subnet ID 0.
    pub(super) fn find_single(
        self,
        selector: &Selector,
        view: &impl LedgerView,
    ) -> Vec<Reservation> {
        let mut found = self.find(selector, view);
        if found.is_empty() && self.subnet_id == Some(NO_SUBNET) {
            found = Search { subnet_id: None, ..self }.find(selector, view);
            found.retain(Reservation::applies_everywhere);
            if found.len() > 1 {
                found.clear();
            }
        }
        found
    }

    /// Lists all of them, and releases the lock after each subnet and each batch of hosts.
    pub(super) fn all<S: Server>(self, server: S) -> impl Iterator<Item = Reservation> + Send {
        let (finder, mut subnets) = server.read(|view| {
            let places = self.subnets(view.globals()).map(|it| (it.vpn().number(), it.address()));
            (SubnetFinder::new(view.globals()), Vec::from_iter(places).into_iter())
        });
        let mut after: Option<Box<str>> = None;
        let batches = std::iter::from_fn(move || {
            server.read(|view| {
                let globals = view.globals();
                if let Some(subnet) =
                    subnets.find_map(|(vpn, ip)| AnySubnet::around(globals, vpn, ip))
                {
                    return Some(configured(subnet, globals, None));
                }
                let from = after.clone();
                let hosts = Vec::from_iter(view.hosts().after(from.as_deref()).take(SCAN_LEN));
                after = Some(hosts.last()?.name.clone());
                Some(self.among(&hosts, globals, &finder))
            })
        });
        batches.flatten()
    }
}

/// Accepts every valid `operation-target`: there is only one place for hosts.
pub(super) fn check_target(arguments: &mut Arguments) -> Result<()> {
    match arguments.text("operation-target")?.as_deref() {
        None | Some("memory" | "database" | "all" | "default") => Ok(()),
        Some(_) => Err("'operation-target' must be memory, database, all or default".to_owned()),
    }
}
