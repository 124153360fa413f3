//! Frees the addresses that a change of a host has taken from its old device.

use crate::client::AdminClient;
use crate::commands::lease::leased::Leased;
use crate::commands::lease::release::{self, Shown};
use crate::commands::wait;
use crate::terminal::confirmation::ask;
use anyhow::Result;
use ops_api::waits::WaitKind;
use ops_config::HostEntry;

/// Returns the records of a host's addresses.
pub(super) fn leases(api: &AdminClient, host: &HostEntry) -> Result<Vec<Shown>> {
    let vpn = host.vpn.as_deref().unwrap_or_default();
    let addresses = super::list::addresses(host).filter_map(|address| address.parse().ok());
    addresses.filter_map(|ip| release::find(api, ip, vpn).transpose()).collect()
}

/// Frees the addresses of those leases that have ended early, if their device is gone. Otherwise
/// says until when they wait. Returns these addresses.
pub(super) fn settle(api: &AdminClient, before: &[Shown], is_gone: bool) -> Result<Vec<Leased>> {
    let mut settled = Vec::new();
    for lease in before {
        let now = release::find(api, lease.ip, &lease.vpn)?;
        let wait = now.and_then(|now| now.wait).filter(|wait| wait.kind == WaitKind::EndedLease);
        let Some(wait) = wait else { continue };
        let Shown { ip, client, .. } = lease;
        match is_gone
            || ask(&format!("{ip} is leased to {client}. Has that device left the network?"))?
        {
            true => release::vacate(api, lease)?,
            false => eprintln!("warning: not yet in effect: {}", wait::text(&wait)),
        }
        settled.push(*ip);
    }
    Ok(settled)
}
