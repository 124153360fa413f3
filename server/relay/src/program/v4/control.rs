//! The texts in the answers to commands about IPv4.

use super::records::lease_record;
use crate::boot_time::BootTime;
use crate::program::clock::Clocks;
use crate::program::state_dir::{hex, mac_text};
use crate::program::status::{Describing, NO_ANSWER};
use crate::settings::{InterfaceIndex, ServerSet};
use crate::tracking::Table;
use crate::v4::concentrator::{Concentrator, V4};
use crate::v4::subscribers::SubscriberAddress;
use serde::Serialize;
use server_requestor::{IgnoredReply, ServerAnswer};
use std::fmt::Write;
use std::net::{IpAddr, Ipv4Addr};

#[derive(Serialize)]
struct SubscriberLine<'a> {
    address: Ipv4Addr,
    #[serde(skip_serializing_if = "Option::is_none")]
    vpn: Option<&'a str>,
    mac: String,
    interface: Option<&'a str>,
    state: &'static str,
    /// Seconds since 1970.
    ends: Option<u32>,
    client_id: Option<String>,
    remote_id: Option<String>,
}

impl Describing for V4 {
    const LEASES_LABEL: &str = "subscribers";
    const SUFFIX: &str = "";
    const NEEDED_ADDRESS: &str = "an IPv4 address";
    const REFUSED: [&str; 5] = [
        "packets from another client's address",
        "from hosts without a lease",
        "from other networks",
        "forged DHCP messages",
        "frames from other VLANs or protocols",
    ];

    fn lease_count(tracker: &Concentrator) -> String {
        tracker.leases.len().to_string()
    }

    fn link_state(tracker: &Concentrator, interface: InterfaceIndex) -> String {
        let link = tracker.agent.link(interface);
        match link.gateway {
            Some(gateway) if link.is_standby => {
                format!("standby: gateway address {gateway} is active on another machine")
            }
            Some(gateway) => format!("up, giaddr {gateway}"),
            None => "up, no IPv4 address: servers select the subnet by relay.address".to_owned(),
        }
    }

    fn leases(tracker: &Concentrator, json: bool) -> String {
        let clocks = Clocks::now();
        let mut text = String::new();
        if !json {
            let _ = writeln!(
                text,
                "{:<15}  {:<17}  {:<15}  {:<8}  lease ends",
                "address", "mac", "interface", "state"
            );
        }
        for (address, subscriber) in tracker.leases.iter() {
            let state = subscriber.state.as_str();
            let interface =
                subscriber.interface.map(|found| &tracker.settings.interface(found).name[..]);
            let ends =
                (subscriber.ends != BootTime::NEVER).then(|| clocks.unix_of(subscriber.ends));
            let line = SubscriberLine {
                address: address.ip,
                vpn: tracker.vpns.name(address.vpn),
                mac: mac_text(&subscriber.hardware),
                interface,
                state,
                ends: ends.map(|ends| ends.unix()),
                client_id: subscriber.client_id.as_deref().map(readable),
                remote_id: subscriber.remote_id.as_deref().map(readable),
            };
            let _ = match json {
                true => writeln!(text, "{}", serde_json::to_string(&line).unwrap_or_default()),
                false => {
                    let ends = ends.map_or("never".to_owned(), |ends| ends.to_string());
                    let (ip, interface) = (line.address.to_string(), interface.unwrap_or("-"));
                    writeln!(
                        text,
                        "{ip:<15}  {:<17}  {interface:<15}  {state:<8}  {ends}",
                        line.mac
                    )
                }
            };
        }
        text
    }

    fn address_of(key: SubscriberAddress) -> IpAddr {
        key.ip.into()
    }

    /// The attached networks show the VPN.
    fn keys_of(
        tracker: &Concentrator,
        address: IpAddr,
    ) -> Vec<(SubscriberAddress, Option<String>)> {
        let IpAddr::V4(ip) = address else { return Vec::new() };
        let found =
            tracker.settings.all_interfaces().find(|(it, _)| tracker.is_attached_to(*it, ip));
        let vpn = found.map(|(it, _)| tracker.vpns.of_interface(it)).unwrap_or_default();
        vec![(SubscriberAddress { vpn, ip }, None)]
    }

    fn answer(key: SubscriberAddress, answer: ServerAnswer) -> String {
        let clocks = Clocks::now();
        match answer {
            ServerAnswer::Known { record, .. } => {
                match lease_record(ServerSet::default(), &record, key.vpn, None, clocks) {
                    Some(lease) if lease.is_leased => {
                        let client = lease
                            .hardware
                            .map_or("another client".to_owned(), |hardware| mac_text(&hardware));
                        format!("leased to {client} until {}", clocks.unix_of(lease.ends))
                    }
                    _ => "not leased".to_owned(),
                }
            }
            ServerAnswer::Unknown => "this server has no information about the address".to_owned(),
            ServerAnswer::Missing(None) => NO_ANSWER.to_owned(),
            ServerAnswer::Missing(Some(ignored)) => {
                let reason = match ignored {
                    IgnoredReply::NotOutstanding => "does not match a pending query",
                    IgnoredReply::OtherSubject => "is for a different address or client",
                    IgnoredReply::OtherVpn => "is for a different VPN",
                    IgnoredReply::Unproven => "failed authentication; check the shared secret",
                };
                format!("the reply was ignored because it {reason}")
            }
        }
    }
}

/// Returns an identifier as text, or in hexadecimal after "0x".
fn readable(octets: &[u8]) -> String {
    match std::str::from_utf8(octets) {
        Ok(text) if !text.chars().any(char::is_control) => text.to_owned(),
        _ => format!("0x{}", hex(octets)),
    }
}
