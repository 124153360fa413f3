//! The text of the file `subscribers6`: one JSON object for each lease. `list --json` prints the same.

use crate::boot_time::BootTime;
use crate::program::clock::Clocks;
use crate::program::state_dir::{mac_text, octets_of};
use crate::settings::InterfaceIndex;
use crate::tracking::SubscriberState;
use crate::v6::concentrator::Concentrator6;
use crate::v6::leases::{Attachment, Lease6};
use serde::{Deserialize, Serialize};
use server_guard::Ipv6Prefix;
use server_requestor::UnixSeconds;
use std::collections::HashMap;
use std::net::Ipv6Addr;

/// One lease.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct LeaseLine {
    pub(super) prefix: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    vpn: Option<String>,
    pub(super) next_hop: Option<Ipv6Addr>,
    pub(super) mac: Option<String>,
    pub(super) interface: String,
    pub(super) state: String,
    /// Seconds since 1970. `None`: the lease does not end, or its end is not known.
    pub(super) ends: Option<u32>,
    pub(super) duid: Option<String>,
}

/// Returns all leases, by VPN and prefix.
pub(super) fn lines(
    concentrator: &Concentrator6,
    clocks: Clocks,
) -> impl Iterator<Item = LeaseLine> {
    concentrator.leases.iter().map(move |(key, lease)| LeaseLine {
        prefix: key.prefix.to_string(),
        vpn: concentrator.vpns.name(key.vpn).map(str::to_owned),
        next_hop: lease.at.next_hop,
        mac: lease.at.hardware.map(|hardware| mac_text(&hardware)),
        interface: concentrator.settings.interface(lease.at.interface).name.clone(),
        state: lease.state.as_str().to_owned(),
        ends: (lease.ends != BootTime::NEVER).then(|| clocks.unix_of(lease.ends).unix()),
        duid: (!lease.duid.is_empty()).then(|| mac_text(&lease.duid)),
    })
}

/// Returns the text of the file.
pub(crate) fn text(concentrator: &Concentrator6, clocks: Clocks) -> String {
    // These values always have a JSON form.
    lines(concentrator, clocks)
        .map(|line| serde_json::to_string(&line).unwrap_or_default() + "\n")
        .collect()
}

/// Returns the leases in the file, static hosts included. A line that cannot be read is left out,
/// because the servers have its lease.
pub(crate) fn parse(
    text: &str,
    interfaces: &HashMap<String, InterfaceIndex>,
    clocks: Clocks,
) -> Vec<(Ipv6Prefix, Lease6)> {
    let octets = |text: Option<String>| octets_of(&text?.replace(':', ""));
    let lease = |line: &str| {
        let line: LeaseLine = serde_json::from_str(line).ok()?;
        let mut lease = Lease6::at(Attachment {
            interface: *interfaces.get(&line.interface)?,
            next_hop: line.next_hop,
            hardware: octets(line.mac).and_then(|octets| octets.try_into().ok()),
        });
        lease.duid = octets(line.duid).unwrap_or_default().into();
        if let Some(ends) = line.ends {
            lease.ends = clocks.boot_time_of(UnixSeconds::from_unix(ends.into()));
        }
        if line.state == SubscriberState::Static.as_str() {
            lease.state = SubscriberState::Static;
        }
        Some((line.prefix.parse().ok()?, lease))
    };
    text.lines().filter_map(lease).collect()
}
