//! Converts an event to program calls, by the convention that the program expects.
//!
//! Clients choose their names, so no style passes one on unchecked. In particular, a NUL would keep
//! the program from starting, and thereby stop the watcher.

mod dnsmasq;
mod kea;
mod lease;
#[cfg(test)]
mod tests;

use anyhow::Result;
use clap::ValueEnum;
use lease::Lease;
use ops_api::events::EventEntry;
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Style {
    /// One line of JSON on standard input
    Json,
    /// The arguments and variables of dnsmasq's --dhcp-script
    Dnsmasq,
    /// The argument and variables of Kea's run_script hook
    Kea,
}

/// One invocation of the program.
#[derive(Debug, Default)]
pub(super) struct Call {
    pub(super) arguments: Vec<String>,
    pub(super) variables: BTreeMap<String, String>,
    pub(super) input: String,
}

impl Call {
    /// Sets the variables `PREFIX_NAME` that have a value.
    fn set<const N: usize>(&mut self, prefix: &str, values: [(&str, Option<String>); N]) {
        for (name, value) in values {
            self.variables.extend(value.map(|value| (format!("{prefix}_{name}"), value)));
        }
    }
}

impl Style {
    /// Returns no calls if the convention cannot express the event. `now` is a Unix timestamp.
    pub(super) fn calls(self, event: &EventEntry, now: u64) -> Result<Vec<Call>> {
        let lease = Lease::of(event);
        let mut calls = match (self, &lease) {
            (Style::Json, _) => {
                vec![Call { input: serde_json::to_string(event)? + "\n", ..Call::default() }]
            }
            (Style::Dnsmasq, Some(lease)) => dnsmasq::calls(lease, now),
            (Style::Kea, Some(lease)) => kea::calls(lease),
            (_, None) => Vec::new(),
        };
        let vpn = lease.and_then(|lease| lease.vpn).map(|name| name.replace('\0', ""));
        for call in &mut calls {
            call.set("LEASE", [("EVENT_ID", Some(event.id.clone())), ("VPN", vpn.clone())]);
        }
        Ok(calls)
    }
}
