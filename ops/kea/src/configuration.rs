//! `config-get`, and the commands that read subnets and shared networks.
//!
//! Only the fields that are named here are copied from the settings, so no secret can appear.

use crate::commands::Call;
use crate::options::show::{option_data4, option_data6};
use crate::reservations::{self, boot_fields};
use crate::subnets::AnySubnet;
use crate::{Reply, Result, Server};
use ops_config::edit::Family;
use ops_config::{value, vpn_text};
use replication_ledger::{Globals, HostScope, LedgerView, Subnet, Subnet6};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// Some clients refuse to send a command unless its library is listed.
const HOOKS: [&str; 4] = ["lease_cmds", "stat_cmds", "host_cmds", "subnet_cmds"];

/// A copy of the settings, so that formatting thousands of subnets holds no lock.
struct Configuration {
    globals: Globals,
    family: Family,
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
        Configuration { globals, family: call.family }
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
            AnySubnet::V4(subnet) => (subnet4(subnet), &subnet.description),
            AnySubnet::V6(subnet) => (subnet6(subnet, &self.globals), &subnet.description),
        };
        shown["id"] = subnet.id(&self.globals).into();
        shown["subnet"] = subnet.prefix().to_string().into();
        let reservations = reservations::configured(subnet, &self.globals, None);
        shown["reservations"] = reservations.iter().map(|it| it.fields()).collect();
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
}

fn subnet4(subnet: &Subnet) -> Value {
    let pools = subnet.pools.iter().map(|pool| {
        let options = subnet.pool_rules_of(pool.first).map_or(&[][..], |rules| &rules.options);
        json!({ "pool": pool.to_string(), "option-data": option_data4(options) })
    });
    let mut shown = json!({
        "pools": Value::from_iter(pools),
        "option-data": option_data4(&subnet.options),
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

fn subnet6(subnet: &Subnet6, globals: &Globals) -> Value {
    let pools = subnet.pools.iter().map(|pool| {
        let range = format!("{}-{}", pool.range.first, pool.range.last);
        json!({ "pool": range, "option-data": option_data6(&pool.rules.options) })
    });
    let prefix_pools = globals.settings.ipv6.prefix_pools_of(subnet).map(|pool| {
        json!({
            "prefix": pool.prefix.address,
            "prefix-len": pool.prefix.len,
            "delegated-len": pool.length,
            "option-data": option_data6(&pool.rules.options),
        })
    });
    json!({
        "pools": Value::from_iter(pools),
        "pd-pools": Value::from_iter(prefix_pools),
        "option-data": option_data6(&subnet.options),
        "relay": { "ip-addresses": subnet.relays },
        "preferred-lifetime": subnet.lifetimes.preferred_seconds,
        "valid-lifetime": subnet.lifetimes.valid_seconds,
    })
}

pub(crate) fn get(call: &mut Call<impl Server>) -> Result<Reply> {
    let (configuration, family) = (Configuration::of(call), call.family);
    let (settings, mut networks) = (&configuration.globals.settings, configuration.by_network());
    let classes = settings
        .classes
        .iter()
        .filter(|it| family.pick(it.family.has_ipv4(), it.family.has_ipv6()));
    let global = json!({
        "hooks-libraries": HOOKS.map(|name| json!({ "library": format!("libdhcp_{name}.so") })),
        "host-reservation-identifiers": reservations::identifier::writable_kinds(family, settings),
        "option-data": family.pick(option_data4(&settings.options), option_data6(&settings.ipv6.options)),
        "client-classes": Value::from_iter(classes.map(|class| json!({ "name": class.name }))),
        "reservations-global": true,
        "reservations-in-subnet": true,
        "reservations-out-of-pool": false,
    });
    let mut global =
        configuration.with_subnets(global, &networks.remove(&None).unwrap_or_default());
    global["shared-networks"] =
        networks.iter().map(|(name, it)| configuration.network(*name, it)).collect();
    Ok(Reply::success("", Value::from_iter([(family.pick("Dhcp4", "Dhcp6"), global)])))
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
        [] => return Ok(Reply::not_found("No such subnet found")),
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
