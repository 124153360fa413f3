//! Finds the reserved addresses that other clients still have.

use crate::http::state::Api;
use ops_api::hosts::OccupiedAddress;
use ops_api::leases::{Lease, LeaseState};
use ops_api::waits::WaitKind;
use ops_config::value::display_duration;
use replication_ledger::{HostChange, LedgerView};
use server_rules::{NetworkIndex, host_of_lease};

/// Returns the addresses that the hosts of these committed changes must wait for.
pub(super) fn addresses(api: &Api, changes: &[HostChange]) -> Vec<OccupiedAddress> {
    let now = api.now();
    api.backend.read(|view| {
        let settings = &view.globals().settings;
        let (mut index, mut occupied) = (None, Vec::new());
        for host in changes.iter().filter_map(|change| change.host.as_deref()) {
            for binding in host.vpn_addresses().filter_map(|address| view.binding(address)) {
                let lease = Lease::from_binding(binding, view, now);
                let until = match &lease.wait {
                    Some(wait) if wait.kind == WaitKind::EndedLease => wait.until,
                    _ if lease.state == LeaseState::Active => lease.expires,
                    _ => continue,
                };
                let index = index.get_or_insert_with(|| NetworkIndex::new(settings));
                let holder = host_of_lease(binding, view.hosts(), settings, index);
                if holder.is_none_or(|holder| holder.name != host.name) {
                    let left = until.map(|until| until.saturating_sub(now.seconds()));
                    let (host, detail) = (host.name.to_string(), detail(&lease, left));
                    let Lease { ip: address, mac, .. } = lease;
                    occupied.push(OccupiedAddress { host, address, mac, until, detail });
                }
            }
        }
        occupied
    })
}

fn detail(Lease { ip, mac, vpn, .. }: &Lease, seconds_left: Option<u64>) -> String {
    let end = match seconds_left {
        Some(left) => {
            format!("the host gets it when that lease ends, in {}", display_duration(left))
        }
        None => "that lease never expires".to_owned(),
    };
    let vpn = vpn.as_ref().map(|vpn| format!(" --vpn {vpn}")).unwrap_or_default();
    format!(
        "another client, {mac}, may still use {ip}; {end}. If that device is gone: `leasehold lease \
         release {ip}{vpn} --now`"
    )
}
