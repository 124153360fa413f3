//! Finds the single lease that `leaseN-get` and `leaseN-del` refer to.

use super::filter::Client;
use super::record;
use crate::Result;
use crate::arguments::Arguments;
use crate::subnets::{AnySubnet, SubnetFinder, vpns};
use ops_config::edit::Family;
use replication_ledger::{Binding, Globals, LedgerView, VpnAddress, VpnNumber};
use serde_json::Value;
use std::net::IpAddr;

pub(super) struct Lookup {
    family: Family,
    subnet_id: Option<u32>,
    is_prefix: bool,
    iaid: u32,
    by: By,
}

enum By {
    Address(IpAddr),
    Client(Client),
}

impl Lookup {
    pub(super) fn parse(arguments: &mut Arguments, family: Family) -> Result<Lookup> {
        let subnet_id = arguments.optional("subnet-id")?;
        let kind =
            arguments.optional::<Value>("type")?.map(|it| it.to_string()).unwrap_or_default();
        let is_prefix = match kind.trim_matches('"') {
            "" | "IA_NA" | "0" | "V4" | "3" => false,
            "IA_PD" | "2" => true,
            other => return Err(format!("'type' must be IA_NA or IA_PD, not '{other}'")),
        };
        // As in Kea, an address takes precedence.
        let identifier = arguments.text("identifier-type")?.zip(arguments.text("identifier")?);
        let by = match (arguments.address("ip-address", family)?, identifier) {
            (Some(address), _) => By::Address(address),
            (None, Some((kind, _))) if family == Family::Ipv6 && kind != "duid" => {
                return Err(format!("'identifier-type' must be duid, not '{kind}'"));
            }
            (None, Some((kind, text))) if subnet_id.is_some() => {
                By::Client(Client::parse(family, &kind, &text)?)
            }
            _ => {
                return Err(
                    "specify 'ip-address', or 'subnet-id', 'identifier-type' and 'identifier'"
                        .into(),
                );
            }
        };
        Ok(Lookup { family, subnet_id, is_prefix, iaid: arguments.or_default("iaid")?, by })
    }

    pub(super) fn find<'a>(&'a self, view: &'a impl LedgerView) -> Result<Option<&'a Binding>> {
        let globals = view.globals();
        let fits = |it: &&Binding| {
            record::state(it, globals).is_some()
                && record::delegated(it).is_some() == self.is_prefix
        };
        Ok(match self.by {
            By::Address(IpAddr::V4(ip)) => {
                view.binding(VpnAddress { vpn: self.vpn(globals, ip.into())?, ip }).filter(fits)
            }
            By::Address(IpAddr::V6(ip)) => {
                let around = view.bindings_around(self.vpn(globals, ip.into())?, ip);
                around.filter(fits).find(|it| record::address(it) == ip)
            }
            By::Client(ref client) => {
                let finder = SubnetFinder::new(globals);
                client.leases(view).filter(fits).find(|it| {
                    Some(record::subnet_id(it, globals, &finder)) == self.subnet_id
                        && it.ipv6().is_none_or(|lease| lease.iaid == self.iaid)
                })
            }
        })
    }

    /// Kea has no VPNs. Guessing among several could delete the lease of another customer.
    fn vpn(&self, globals: &Globals, ip: IpAddr) -> Result<VpnNumber> {
        if let Some(Ok(subnet)) =
            self.subnet_id.map(|id| AnySubnet::with_id(globals, self.family, id))
        {
            return Ok(subnet.vpn().number());
        }
        let mut candidates = vpns(globals).filter(|vpn| match ip {
            IpAddr::V6(ip) if self.is_prefix => {
                globals.settings.ipv6.prefix_pool_around(*vpn, ip).is_some()
            }
            _ => AnySubnet::around(globals, *vpn, ip).is_some(),
        });
        match (candidates.next(), candidates.next()) {
            (only, None) => Ok(only.unwrap_or(VpnNumber::GLOBAL)),
            _ => Err(format!("{ip} exists in several VPNs; select one with 'subnet-id'")),
        }
    }
}
