//! The answers to `status`, `list` and `ask` for one address family [Z-21].

use crate::program::clock::Clocks;
use crate::program::control::Command;
use crate::program::device::{Device, Relaying, SharedDevice};
use crate::program::kernel::Job;
use crate::program::links::unsupported;
use crate::program::querying::Answer;
use crate::program::server_health::ServerHealth;
use crate::program::state_dir::mac_text;
use crate::settings::{GuardMode, InterfaceIndex};
use crate::tracking::Tracker;
use crate::tracking::counters::Counters;
use crate::tracking::recovery::Recovery;
use serde::Serialize;
use std::fmt::{Display, Write};
use std::net::IpAddr;

const TOO_MANY_QUERIES: &str = "too many queries are pending; try again in a minute\n";
pub(crate) const NO_ANSWER: &str = "no answer; check that the server permits leasequeries from this relay agent, and that its \
     lease data is complete";

/// The texts that differ by address family.
pub(crate) trait Describing: Relaying {
    /// The label of the first line of `status`.
    const LEASES_LABEL: &str;
    /// The ending of the other labels, and of the key `guard`.
    const SUFFIX: &str;
    /// What an interface needs to be served.
    const NEEDED_ADDRESS: &str;
    /// The meaning of each counter of the source guard.
    const REFUSED: [&str; 5];

    fn lease_count(tracker: &Tracker<Self>) -> String;
    /// Describes an interface that has a socket.
    fn link_state(tracker: &Tracker<Self>, interface: InterfaceIndex) -> String;
    fn leases(tracker: &Tracker<Self>, json: bool) -> String;
    fn address_of(key: Self::Key) -> IpAddr;
    /// Returns the keys that an address may stand for, with the VPN name to print for each.
    fn keys_of(tracker: &Tracker<Self>, address: IpAddr) -> Vec<(Self::Key, Option<String>)>;
    fn answer(key: Self::Key, answer: Answer<Self>) -> String;
}

/// Returns this family's part of the answer to a command. `None` if it has no part.
pub(crate) async fn answer<F: Describing>(
    device: Option<&SharedDevice<F>>,
    command: &Command,
) -> Option<String> {
    let device = device?;
    match *command {
        Command::Status => Some(status(refused_packets(device).await, &device.borrow())),
        Command::Problems => {
            // The first load of the table may still be running.
            let loaded = device.borrow().ask_kernel(Job::Confirm);
            let _ = loaded.await;
            Some(problems(&device.borrow()))
        }
        Command::List { refused: true, json, .. } => Some(refusals(&device.borrow().tracker, json)),
        Command::List { json, .. } => Some(F::leases(&device.borrow().tracker, json)),
        Command::Ask(address) => Some(ask(device, address).await),
        Command::Clear(_) | Command::Families => None,
    }
}

/// Returns the kernel's counters. They are zero if no interface is guarded.
pub(crate) async fn refused_packets<F: Relaying>(device: &SharedDevice<F>) -> [u64; 5] {
    let counters = device.borrow().ask_kernel(Job::Count);
    counters.await.unwrap_or_default()
}

fn status<F: Describing>(refused: [u64; 5], device: &Device<F>) -> String {
    let tracker @ Tracker { settings, recovery, counters, .. } = &device.tracker;
    let mut text = format!(
        "{:<13}{}; {}\n",
        F::LEASES_LABEL,
        F::lease_count(tracker),
        recovery_state(recovery)
    );
    let mut line = |label: &str, value: String| {
        // Writing to a `String` cannot fail.
        let _ = writeln!(text, "{:<13}{value}", format!("{label}{}", F::SUFFIX));
    };
    line("guard", guard_state(device));
    let refused = refused.iter().zip(F::REFUSED).map(|(count, what)| format!("{count} {what}"));
    line("refused", Vec::from_iter(refused).join(", "));
    line("relayed", message_counts::<F>(counters));
    for (index, interface) in settings.all_interfaces() {
        let (state, guard) =
            (interface_state(device, index), guard_note(effective_mode(device, index)));
        line("interface", format!("{}: {state}{guard}", interface.name));
    }
    for health in &device.servers {
        line(
            "server",
            format!("{}: {}", health.server, server_state(health, device.queries.requestor())),
        );
    }
    text
}

fn problems<F: Describing>(device: &Device<F>) -> String {
    let settings = &device.access.settings;
    let open =
        (must_filter(device) && device.is_open()).then(|| ("source guard", guard_state(device)));
    let unsupported = settings.all_interfaces().filter_map(|(index, interface)| {
        Some((
            &interface.name[..],
            unsupported(settings, index, device.survey.get(index))?.to_owned(),
        ))
    });
    let lines = open.into_iter().chain(unsupported);
    lines.map(|(subject, problem)| format!("{} {subject}: {problem}\n", F::NAME)).collect()
}

/// The released format of this line has drop reasons only for IPv6.
fn message_counts<F: Relaying>(Counters { relayed, dropped, .. }: &Counters) -> String {
    let total: u64 = dropped.values().sum();
    let reasons = dropped.iter().map(|(why, count)| format!("; {count} {}", why.as_str()));
    let reasons = if F::IS_IPV6 { reasons.collect() } else { String::new() };
    format!("{relayed} messages, {total} dropped{reasons}")
}

fn interface_state<F: Describing>(device: &Device<F>, interface: InterfaceIndex) -> String {
    if device.sockets.access.get(interface).is_some() {
        return F::link_state(&device.tracker, interface);
    }
    let (settings, state) = (&device.access.settings, device.survey.get(interface));
    let is_usable =
        state.is_some_and(|it| it.is_up && F::reply_source(settings, interface, it).is_some());
    let cause = match unsupported(settings, interface, state) {
        Some(reason) => format!("UNSUPPORTED ({reason})"),
        None if is_usable => "NO PACKET SOCKET (see the log)".to_owned(),
        None => format!("DOWN or without {}", F::NEEDED_ADDRESS),
    };
    cause + ": clients on this interface are not being served"
}

fn recovery_state(recovery: &Recovery<impl Copy + Ord>) -> &'static str {
    match recovery.is_complete() {
        true => "lease table recovered from a server",
        false => "lease table not yet recovered from any server",
    }
}

/// The rules match only Ethernet frames, on interfaces that are listed by name.
fn effective_mode<F: Relaying>(device: &Device<F>, interface: InterfaceIndex) -> GuardMode {
    let configured = device.access.settings.interface(interface);
    let applies = device
        .survey
        .get(interface)
        .map_or(configured.name_problem().is_none(), |it| it.is_ethernet);
    if applies { F::mode(configured) } else { GuardMode::Off }
}

fn guard_note(mode: GuardMode) -> &'static str {
    match mode {
        GuardMode::Filter => "",
        GuardMode::Learn => ", learn mode: unauthorized packets are counted but not dropped",
        GuardMode::Off => ", not guarded",
    }
}

fn server_state<A>(health: &ServerHealth<A>, requestor: impl Display) -> String {
    match (health.is_silent, health.answered_at.is_some()) {
        (true, _) => "NOT RESPONDING".to_owned(),
        _ if health.may_lack_leases => {
            "answers, but its lease data may be INCOMPLETE: check the server's status".to_owned()
        }
        _ if health.ignores_queries() => {
            format!(
                "answers DHCP requests, but NOT LEASEQUERIES: configure the server to permit \
                 queries from {requestor}"
            )
        }
        (false, true) => "answers".to_owned(),
        (false, false) => "has not answered yet".to_owned(),
    }
}

fn must_filter<F: Relaying>(device: &Device<F>) -> bool {
    device.access.settings.interfaces.iter().any(|it| F::mode(it) == GuardMode::Filter)
}

/// Says who passes, and why.
fn guard_state<F: Describing>(device: &Device<F>) -> String {
    let Tracker { settings, recovery, .. } = &device.tracker;
    let key = format!("guard{}", F::SUFFIX);
    let modes = settings.all_interfaces().map(|(it, _)| effective_mode(device, it));
    let note = if settings.servers6.is_empty() { " (IPv6 is not filtered)" } else { "" };
    let (all, filtered) =
        (settings.interfaces.len(), modes.filter(|mode| *mode == GuardMode::Filter).count());
    let cause: &str = match device.kernel_fault() {
        _ if !must_filter(device) => &format!("no interface is configured with {key} = \"filter\""),
        Some(reason) => reason,
        None if recovery.is_closing() => {
            "the lease table is still being recovered from the servers"
        }
        None if recovery.is_open() => "no server is responding",
        None if filtered < all => {
            return format!(
                "on {filtered} of {all} interfaces, only subscriber traffic is permitted{note}"
            );
        }
        None => return format!("only subscriber traffic is permitted{note}"),
    };
    format!("OPEN, all packets pass: {cause}")
}

#[derive(Serialize)]
struct RefusalLine<'a> {
    address: IpAddr,
    mac: String,
    interface: &'a str,
    seconds_ago: u64,
    reason: &'static str,
}

fn refusals<F: Describing>(Tracker { settings, refusals, .. }: &Tracker<F>, json: bool) -> String {
    let now = Clocks::now().boot;
    let mut text = String::new();
    for refusal in refusals.iter() {
        let line = RefusalLine {
            address: F::address_of(refusal.address),
            mac: mac_text(&refusal.sender.hardware),
            interface: &settings.interface(refusal.sender.interface).name,
            seconds_ago: now.since(refusal.at).as_secs(),
            reason: refusal.reason.as_str(),
        };
        let _ = match json {
            true => writeln!(text, "{}", serde_json::to_string(&line).unwrap_or_default()),
            false => {
                let RefusalLine { address, mac, interface, seconds_ago, reason } = line;
                writeln!(text, "{address} from {mac} on {interface}, {seconds_ago} s ago: {reason}")
            }
        };
    }
    text
}

/// Queries all servers, even if the table has the address.
async fn ask<F: Describing>(device: &SharedDevice<F>, address: IpAddr) -> String {
    let keys = F::keys_of(&device.borrow().tracker, address);
    let queries: Vec<_> =
        keys.iter().map(|(key, _)| device.borrow_mut().ask_for_command(*key)).collect();
    let mut text = String::new();
    for ((key, vpn), answers) in keys.into_iter().zip(queries) {
        let Ok(answers) = answers.await else { return TOO_MANY_QUERIES.to_owned() };
        let vpn = vpn.map(|name| format!(", VPN {name}")).unwrap_or_default();
        for (health, answer) in device.borrow().servers.iter().zip(answers) {
            let _ = writeln!(text, "{}{vpn}: {}", health.server, F::answer(key, answer));
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drop_reason::RelayDropReason;
    use crate::v4::concentrator::V4;
    use crate::v6::concentrator::V6;

    #[test]
    fn a_server_that_may_lack_leases_is_shown() {
        let mut health = ServerHealth::new(());
        health.may_lack_leases = true;
        assert!(server_state(&health, "10.9.0.1").contains("INCOMPLETE"));
    }

    #[test]
    fn message_counts_keep_their_released_format() {
        let mut counters = Counters::default();
        counters.count(Err(RelayDropReason::UnknownServer));
        assert_eq!(message_counts::<V4>(&counters), "0 messages, 1 dropped");
        assert_eq!(message_counts::<V6>(&counters), "0 messages, 1 dropped; 1 unknown_server");
    }
}
