//! The texts in the answers to commands about IPv6, and the command `clear` [Z-21].

use super::state_file;
use crate::program::clock::{Clocks, boot_time};
use crate::program::control::Cleared;
use crate::program::device::Device;
use crate::program::state_dir::mac_text;
use crate::program::status::{Describing, NO_ANSWER};
use crate::settings::InterfaceIndex;
use crate::tracking::Table;
use crate::v6::concentrator::{Concentrator6, V6};
use crate::v6::leases::VpnPrefix;
use server_guard::Ipv6Prefix;
use server_requestor::{QueryStatus, Record6, ServerAnswer6, UnixSeconds};
use std::collections::BTreeMap;
use std::net::IpAddr;

impl Describing for V6 {
    const LEASES_LABEL: &str = "leases6";
    const SUFFIX: &str = "6";
    const NEEDED_ADDRESS: &str = "a link-local address";
    const REFUSED: [&str; 5] = [
        "packets from hosts without a lease",
        "forged DHCPv6 messages",
        "forged neighbor discovery messages",
        "packets to the sender's own prefix",
        "frames from other VLANs",
    ];

    fn lease_count(Concentrator6 { leases, .. }: &Concentrator6) -> String {
        let addresses = leases.iter().filter(|(key, _)| key.prefix.is_address()).count();
        format!("{addresses} addresses, {} prefixes", leases.len() - addresses)
    }

    fn link_state(tracker: &Concentrator6, interface: InterfaceIndex) -> String {
        match tracker.agent.link_address(interface) {
            Some(address) => format!("up, link-address {address}"),
            None => "up, no global address: servers must identify this link by its Interface-Id"
                .to_owned(),
        }
    }

    fn leases(tracker: &Concentrator6, json: bool) -> String {
        if json { state_file::text(tracker, Clocks::now()) } else { table(tracker) }
    }

    fn address_of(key: VpnPrefix) -> IpAddr {
        key.prefix.address().into()
    }

    /// A delegated prefix can be in any VPN that has an interface.
    fn keys_of(tracker: &Concentrator6, address: IpAddr) -> Vec<(VpnPrefix, Option<String>)> {
        let IpAddr::V6(address) = address else { return Vec::new() };
        let interfaces = tracker.settings.all_interfaces();
        let keys =
            interfaces.map(|(index, it)| (tracker.key(index, address.into()), it.vpn.clone()));
        BTreeMap::from_iter(keys).into_iter().collect()
    }

    fn answer(key: VpnPrefix, answer: ServerAnswer6) -> String {
        let lease = |record: &Record6| {
            let (prefix, ends) = (Ipv6Prefix::new(record.address, record.len), record.expires?);
            let duid = mac_text(record.duid());
            prefix.covers(key.prefix).then(|| format!("{prefix} is leased to {duid} until {ends}"))
        };
        let answer = match answer {
            ServerAnswer6::Known(records) => records.iter().find_map(lease),
            ServerAnswer6::Unknown | ServerAnswer6::NotConfigured | ServerAnswer6::Links(_) => None,
            ServerAnswer6::Refused(status) if status.status == QueryStatus::UnspecFail => {
                Some(format!("the server cannot tell whether the address is leased: {status}"))
            }
            ServerAnswer6::Refused(status) => {
                Some(format!("the server refused the query: {status}"))
            }
            ServerAnswer6::Missing(_) => Some(NO_ANSWER.to_owned()),
        };
        answer.unwrap_or("not leased".to_owned())
    }
}

fn table(tracker: &Concentrator6) -> String {
    let mut rows = vec![
        ["prefix", "next hop", "mac", "interface", "state", "lease ends", "duid"]
            .map(str::to_owned),
    ];
    rows.extend(state_file::lines(tracker, Clocks::now()).map(|line| {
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

pub(crate) fn clear(device: &mut Device<V6>, cleared: &Cleared) -> String {
    let count = device.tracker.clear(boot_time(), |prefix, lease| match cleared {
        Cleared::Prefix(given) => given.covers(prefix) || prefix.covers(*given),
        Cleared::Client(duid) => *lease.duid == **duid,
        Cleared::Interface(name) => {
            device.access.settings.interface(lease.at.interface).name == *name
        }
    });
    device.carry_out();
    format!("leases cleared: {count}\n")
}
