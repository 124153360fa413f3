//! The `config-*` commands, and those that read subnets and shared networks.
//!
//! Only the fields that are named here are copied from the settings, so no secret can appear.

use crate::commands::Call;
use crate::options::show::{option_data4, option_data6};
use crate::pools::{self, Pool};
use crate::reply::plain_hex;
use crate::reservations::{self, boot_fields};
use crate::subnets::AnySubnet;
use crate::{Reply, Result, Server, options, status};
use ops_config::edit::Family;
use ops_config::{KeaVersion, value, vpn_text};
use replication_ledger::{
    Globals, HostScope, LedgerView, OptionValue, OptionValue6, Subnet, Subnet6,
};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};

/// Some clients refuse to send a command unless its library is listed.
const HOOKS: [&str; 4] = ["lease_cmds", "stat_cmds", "host_cmds", "subnet_cmds"];

/// A copy of the settings, so that formatting thousands of subnets holds no lock.
struct Configuration {
    globals: Globals,
    family: Family,
    version: KeaVersion,
}

impl Configuration {
    fn of(call: &Call<impl Server>) -> Configuration {
        let globals = call.server.read(|view| {
            let Globals { settings, subnet_ids, .. } = view.globals();
            Globals {
                settings: settings.clone(),
                subnet_ids: subnet_ids.clone(),
                ..Globals::default()
            }
        });
        Configuration { globals, family: call.family, version: call.server.version() }
    }

    /// Returns the subnets by ID, each with its shared network. A network that only pairs one
    /// subnet with the other family does not count, because some tools overlook nested subnets.
    fn subnets(&self) -> Vec<(AnySubnet<'_>, Option<&str>)> {
        let all = |family| AnySubnet::all(&self.globals, family);
        let other = all(self.family.pick(Family::Ipv6, Family::Ipv4));
        let of_other = BTreeSet::from_iter(other.filter_map(AnySubnet::network));
        let mut sizes = BTreeMap::<&str, usize>::new();
        for name in all(self.family).filter_map(AnySubnet::network) {
            *sizes.entry(name).or_default() += 1;
        }
        let is_shared = |name: &&str| sizes[name] > 1 || !of_other.contains(name);
        let mut subnets =
            Vec::from_iter(all(self.family).map(|it| (it, it.network().filter(is_shared))));
        subnets.sort_by_cached_key(|(subnet, _)| subnet.id(&self.globals));
        subnets
    }

    fn by_network(&self) -> BTreeMap<Option<&str>, Vec<AnySubnet<'_>>> {
        let mut networks = BTreeMap::<_, Vec<_>>::new();
        for (subnet, name) in self.subnets() {
            networks.entry(name).or_default().push(subnet);
        }
        networks
    }

    /// Adds a list of subnets to an object.
    fn with_subnets(&self, mut object: Value, subnets: &[AnySubnet<'_>]) -> Value {
        object[self.family.pick("subnet4", "subnet6")] =
            subnets.iter().map(|it| self.subnet(*it)).collect();
        object
    }

    /// The network's settings are already part of its subnets.
    fn network(&self, name: Option<&str>, subnets: &[AnySubnet<'_>]) -> Value {
        self.with_subnets(json!({ "name": name, "option-data": [] }), subnets)
    }

    fn subnet(&self, subnet: AnySubnet<'_>) -> Value {
        let (mut shown, description) = match subnet {
            AnySubnet::V4(subnet) => (self.subnet4(subnet), &subnet.description),
            AnySubnet::V6(subnet) => (self.subnet6(subnet), &subnet.description),
        };
        shown["id"] = subnet.id(&self.globals).into();
        shown["subnet"] = subnet.prefix().to_string().into();
        let reservations = reservations::configured(subnet, &self.globals, None);
        shown["reservations"] =
            reservations.iter().map(|reservation| reservation.fields(self.version)).collect();
        let vpn = vpn_text(subnet.vpn());
        for (key, text) in
            [("name", &description.name), ("comment", &description.note), ("vpn", &vpn)]
        {
            if text.is_some() {
                shown["user-context"][key] = json!(text);
            }
        }
        shown
    }

    fn options4(&self, options: &[OptionValue]) -> Value {
        options::shown(&option_data4(options), self.version)
    }

    fn options6(&self, options: &[OptionValue6]) -> Value {
        options::shown(&option_data6(options), self.version)
    }

    /// Adds its ID to each pool. Both lists have the order of the settings.
    fn with_ids(&self, shown: impl Iterator<Item = Value>, pools: Vec<Pool>) -> Value {
        let numbered = shown.zip(pools).map(|(mut shown, pool)| {
            if self.version == KeaVersion::V3_2 {
                shown["pool-id"] = pool.id.into();
            }
            shown
        });
        numbered.collect()
    }

    fn subnet4(&self, subnet: &Subnet) -> Value {
        let pools = subnet.pools.iter().map(|pool| {
            let options = subnet.pool_rules_of(pool.first).map_or(&[][..], |rules| &rules.options);
            json!({ "pool": pool.to_string(), "option-data": self.options4(options) })
        });
        let mut shown = json!({
            "pools": self.with_ids(pools, pools::address_pools(AnySubnet::V4(subnet))),
            "option-data": self.options4(&subnet.options),
            "relay": { "ip-addresses": subnet.relays },
            "valid-lifetime": subnet.lease.default_seconds,
            "min-valid-lifetime": subnet.lease.min_seconds,
            "max-valid-lifetime": subnet.lease.max_seconds,
        });
        for (key, text) in boot_fields(&subnet.boot) {
            if !matches!(&text[..], "" | "0.0.0.0") {
                shown[key] = text.into();
            }
        }
        shown
    }

    fn subnet6(&self, subnet: &Subnet6) -> Value {
        let pools = subnet.pools.iter().map(|pool| {
            let range = format!("{}-{}", pool.range.first, pool.range.last);
            json!({ "pool": range, "option-data": self.options6(&pool.rules.options) })
        });
        let prefix_pools = self.globals.settings.ipv6.prefix_pools_of(subnet).map(|pool| {
            json!({
                "prefix": pool.prefix.address,
                "prefix-len": pool.prefix.len,
                "delegated-len": pool.length,
                "option-data": self.options6(&pool.rules.options),
            })
        });
        let any = AnySubnet::V6(subnet);
        json!({
            "pools": self.with_ids(pools, pools::address_pools(any)),
            "pd-pools": self.with_ids(prefix_pools, pools::prefix_pools(any, &self.globals)),
            "option-data": self.options6(&subnet.options),
            "relay": { "ip-addresses": subnet.relays },
            "preferred-lifetime": subnet.lifetimes.preferred_seconds,
            "valid-lifetime": subnet.lifetimes.valid_seconds,
        })
    }

    /// Returns the object `Dhcp4` or `Dhcp6`.
    fn whole(&self) -> Value {
        let family = self.family;
        let settings = &self.globals.settings;
        let classes = (settings.classes.iter())
            .filter(|class| family.pick(class.family.has_ipv4(), class.family.has_ipv6()));
        let global = json!({
            "hooks-libraries": HOOKS.map(|name| json!({ "library": format!("libdhcp_{name}.so") })),
            "host-reservation-identifiers": reservations::identifier::writable_kinds(family, settings),
            "option-data": family.pick(self.options4(&settings.options), self.options6(&settings.ipv6.options)),
            "client-classes": Value::from_iter(classes.map(|class| json!({ "name": class.name }))),
            "reservations-global": true,
            "reservations-in-subnet": true,
            "reservations-out-of-pool": false,
        });
        let mut networks = self.by_network();
        let mut global = self.with_subnets(global, &networks.remove(&None).unwrap_or_default());
        global["shared-networks"] =
            networks.iter().map(|(name, subnets)| self.network(*name, subnets)).collect();
        global
    }
}

/// Only what `config-get` shows is hashed, so the hash reveals nothing about secrets.
fn hash(configuration: &Value) -> String {
    plain_hex(&Sha256::digest(configuration.to_string()))
}

pub(crate) fn get(call: &mut Call<impl Server>) -> Result<Reply> {
    let whole = Configuration::of(call).whole();
    let mut arguments = json!({});
    if call.server.version() == KeaVersion::V3_2 {
        arguments["hash"] = hash(&whole).into();
    }
    // Tools that were written for the control agent look up its services first.
    if call.is_unnamed {
        arguments[status::AGENT] = status::agent_configuration(&call.server);
    }
    arguments[call.family.pick("Dhcp4", "Dhcp6")] = whole;
    Ok(Reply::success("", arguments))
}

pub(crate) fn get_hash(call: &mut Call<impl Server>) -> Result<Reply> {
    Ok(Reply::success("", json!({ "hash": hash(&Configuration::of(call).whole()) })))
}

/// Tools send this after each change. With a file name, they may be relying on it as a backup.
pub(crate) fn write(call: &mut Call<impl Server>) -> Result<Reply> {
    if call.arguments.text("filename")?.is_some() {
        return Err(
            "Leasehold saves each change immediately, and cannot write a Kea configuration \
                    file; remove 'filename', or use `leasehold cluster backup`"
                .to_owned(),
        );
    }
    let text = "All changes are already saved; no file was written.";
    Ok(Reply::success(text, json!({ "filename": "", "size": 0 })))
}

pub(crate) fn list_subnets(call: &mut Call<impl Server>) -> Result<Reply> {
    let configuration = Configuration::of(call);
    let subnets = configuration.subnets().into_iter().map(|(subnet, network)| {
        let (id, prefix) = (subnet.id(&configuration.globals), subnet.prefix().to_string());
        json!({ "id": id, "subnet": prefix, "shared-network-name": network })
    });
    Ok(list(call.version(), "subnet", "subnets", subnets.collect()))
}

pub(crate) fn list_networks(call: &mut Call<impl Server>) -> Result<Reply> {
    let configuration = Configuration::of(call);
    let names =
        configuration.by_network().into_keys().flatten().map(|name| json!({ "name": name }));
    Ok(list(call.version(), "network", "shared-networks", names.collect()))
}

fn list(version: u8, noun: &str, key: &str, items: Vec<Value>) -> Reply {
    let (count, plural) = (items.len(), if items.len() == 1 { "" } else { "s" });
    Reply::counted(
        count,
        &format!("{count} IPv{version} {noun}{plural} found"),
        json!({ key: items }),
    )
}

pub(crate) fn get_subnet(call: &mut Call<impl Server>) -> Result<Reply> {
    let id: Option<u32> = call.arguments.optional("id")?;
    let prefix: Option<HostScope> = match (id, call.arguments.text("subnet")?, call.family) {
        (Some(_), None, _) => None,
        (None, Some(text), Family::Ipv4) => Some(value::prefix(&text)?.into()),
        (None, Some(text), Family::Ipv6) => Some(value::prefix6(&text)?.into()),
        _ => return Err("specify either 'id' or 'subnet'".to_owned()),
    };
    let configuration = Configuration::of(call);
    let (globals, mut found) = (&configuration.globals, configuration.subnets());
    found.retain(|(it, _)| Some(it.id(globals)) == id || Some(it.prefix()) == prefix);
    let (subnet, network) = match found[..] {
        [] => {
            let wanted = match prefix {
                Some(prefix) => format!("{prefix} subnet"),
                None => format!("subnet with id {}", id.unwrap_or_default()),
            };
            return Ok(Reply::not_found(&format!("No {wanted} found")));
        }
        [one] => one,
        _ => return Err("several VPNs have this subnet; specify 'id' instead".to_owned()),
    };
    let (version, mut shown) = (call.version(), configuration.subnet(subnet));
    shown["shared-network-name"] = network.into();
    let text =
        format!("Info about IPv{version} subnet {} (id {}) returned", subnet.prefix(), shown["id"]);
    Ok(Reply::success(&text, json!({ format!("subnet{version}"): [shown] })))
}

pub(crate) fn get_network(call: &mut Call<impl Server>) -> Result<Reply> {
    let (name, configuration) = (call.arguments.required_text("name")?, Configuration::of(call));
    let Some(subnets) = configuration.by_network().remove(&Some(&name[..])) else {
        return Ok(Reply::not_found(&format!("No '{name}' shared network found")));
    };
    let text = format!("Info about IPv{} shared network '{name}' returned", call.version());
    Ok(Reply::success(
        &text,
        json!({ "shared-networks": [configuration.network(Some(&name), &subnets)] }),
    ))
}
