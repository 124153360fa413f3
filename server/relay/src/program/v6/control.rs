//! The answers to commands about IPv6 [Z-21].

use super::device::Device6;
use super::{metrics, state_file};
use crate::program::clock::{Clocks, boot_time};
use crate::program::control::{
    Cleared, Command, NO_ANSWER, TOO_MANY_QUERIES, guard_note, guard_state, recovery_state,
    refusals, server_state,
};
use crate::program::device::mac_text;
use crate::program::tasks::Relay;
use crate::tracking::Table;
use crate::v6::leases::VpnPrefix;
use server_guard::Ipv6Prefix;
use server_requestor::{Record6, ServerAnswer6, UnixSeconds};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};

/// Returns the answer to a command, or its part about IPv6.
pub(crate) async fn answer(device: &RefCell<Device6>, command: &Command) -> String {
    match *command {
        Command::Status => status(metrics::counters(device).await, &device.borrow()),
        Command::List { refused: true, json, .. } => {
            let device = device.borrow();
            refusals(
                &device.settings,
                &device.concentrator.refusals,
                |it| it.prefix.address().into(),
                json,
            )
        }
        Command::List { json: true, .. } => {
            state_file::text(&device.borrow().concentrator, Clocks::now())
        }
        Command::List { .. } => leases(&device.borrow()),
        Command::Ask(IpAddr::V6(address)) => ask(device, address).await,
        Command::Ask(IpAddr::V4(_)) => String::new(),
        Command::Clear(ref cleared) => clear(&mut device.borrow_mut(), cleared),
    }
}

fn status([no_lease, dhcp, discovery, looped, frames]: [u64; 5], device: &Device6) -> String {
    let (concentrator, settings) = (&device.concentrator, &device.settings);
    let (leases, counters, recovery) =
        (&concentrator.leases, &concentrator.counters, &concentrator.recovery);
    let addresses = leases.iter().filter(|(key, _)| key.prefix.is_address()).count();
    let prefixes = leases.len() - addresses;
    let modes = settings.interfaces.iter().map(|it| it.ipv6.guard);
    let dropped: u64 = counters.dropped.values().sum();
    let reasons: String = counters
        .dropped
        .iter()
        .map(|(reason, count)| format!("; {count} {}", reason.as_str()))
        .collect();
    let mut lines = vec![
        format!(
            "leases6      {addresses} addresses, {prefixes} prefixes; {}",
            recovery_state(recovery)
        ),
        format!(
            "guard6       {}",
            guard_state("guard6", modes, device.kernel_fault.as_deref(), recovery, "")
        ),
        format!(
            "refused6     {no_lease} packets from hosts without a lease, {dhcp} forged DHCPv6 \
             messages, {discovery} forged neighbor discovery messages, {looped} packets to the \
             sender's own prefix, {frames} frames from other VLANs"
        ),
        format!("relayed6     {} messages, {dropped} dropped{reasons}", counters.relayed),
    ];
    for (index, interface) in settings.all_interfaces() {
        let state = match (device.sockets.get(index), concentrator.agent.link_address(index)) {
            (Some(_), Some(address)) => &format!("up, link-address {address}"),
            (Some(_), None) => {
                "up, no global address: servers must identify this link by its Interface-Id"
            }
            (None, _) => {
                "DOWN or without a link-local address: clients on this interface are not being \
                 served"
            }
        };
        lines.push(format!(
            "interface6   {}: {state}{}",
            interface.name,
            guard_note(interface.ipv6.guard)
        ));
    }
    for health in &device.servers {
        lines.push(format!(
            "server6      {}: {}",
            health.server,
            server_state(health, "this machine")
        ));
    }
    lines.join("\n") + "\n"
}

fn leases(device: &Device6) -> String {
    let mut rows = vec![
        ["prefix", "next hop", "mac", "interface", "state", "lease ends", "duid"]
            .map(str::to_owned),
    ];
    rows.extend(state_file::lines(&device.concentrator, Clocks::now()).map(|line| {
        let next_hop = line.next_hop.map(|address| address.to_string());
        let ends = line.ends.map(|ends| UnixSeconds::from_unix(ends.into()).to_string());
        let [next_hop, mac, ends, duid] =
            [next_hop, line.mac, ends, line.duid].map(|cell| cell.unwrap_or("-".to_owned()));
        [line.prefix, next_hop, mac, line.interface, line.state, ends, duid]
    }));
    let widths: [usize; 7] =
        std::array::from_fn(|at| rows.iter().map(|row| row[at].len()).max().unwrap_or(0));
    let line = |row: &[String; 7]| {
        let cells = row.iter().zip(widths).map(|(cell, width)| format!("{cell:<width$}  "));
        cells.collect::<String>().trim_end().to_owned() + "\n"
    };
    rows.iter().map(line).collect()
}

/// Queries all servers in each VPN that has an interface.
async fn ask(device: &RefCell<Device6>, address: Ipv6Addr) -> String {
    let settings = device.borrow().settings.clone();
    let keys = settings.all_interfaces().map(|(index, it)| {
        (device.borrow().concentrator.key(index, address.into()), it.vpn.as_deref())
    });
    let keys: BTreeMap<VpnPrefix, _> = keys.collect();
    let queries: Vec<_> = keys
        .into_iter()
        .map(|(key, vpn)| (vpn, device.borrow_mut().ask_for_command(key)))
        .collect();
    let mut text = String::new();
    for (vpn, answers) in queries {
        let Ok(answers) = answers.await else { return TOO_MANY_QUERIES.to_owned() };
        let vpn = vpn.map(|name| format!(", VPN {name}")).unwrap_or_default();
        for (server, answer) in settings.servers6.iter().zip(answers) {
            let lease = |record: &Record6| {
                let (prefix, ends) = (Ipv6Prefix::new(record.address, record.len), record.expires?);
                let duid = mac_text(record.duid());
                prefix
                    .covers(address.into())
                    .then(|| format!("{prefix} is leased to {duid} until {ends}"))
            };
            let answer = match answer {
                ServerAnswer6::Known(records) => records.iter().find_map(lease),
                ServerAnswer6::Unknown | ServerAnswer6::NotConfigured | ServerAnswer6::Links(_) => {
                    None
                }
                ServerAnswer6::Refused(status) => {
                    Some(format!("the server refused the query: {status}"))
                }
                ServerAnswer6::Missing(_) => Some(NO_ANSWER.to_owned()),
            };
            text += &format!("{server}{vpn}: {}\n", answer.as_deref().unwrap_or("not leased"));
        }
    }
    text
}

fn clear(device: &mut Device6, cleared: &Cleared) -> String {
    let count = device.concentrator.clear(boot_time(), |prefix, lease| match cleared {
        Cleared::Prefix(given) => given.covers(prefix) || prefix.covers(*given),
        Cleared::Client(duid) => *lease.duid == **duid,
        Cleared::Interface(name) => device.settings.interface(lease.at.interface).name == *name,
    });
    device.carry_out();
    format!("leases cleared: {count}\n")
}
