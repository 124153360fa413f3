//! `leasehold lease release`: ends a lease or a quarantine, with or without a wait.

use super::path_of;
use crate::client::{AdminClient, AdminTarget, escape, fill};
use crate::commands::wait;
use crate::terminal::confirmation::confirm;
use anyhow::{Context, Result};
use clap::Args;
use ops_api::leases::{LEASES_PATH, Lease, LeasePage, LeaseState};
use ops_api::waits::{VACATE_PATH, Vacate};
use std::net::Ipv4Addr;
use std::time::{Duration, Instant};

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    /// The address
    ip: Ipv4Addr,
    /// The VPN of the address. Default: the global one
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true)]
    vpn: String,
    /// Free the address at once, because the device no longer uses it
    #[arg(long)]
    now: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    target: AdminTarget,
}

pub(crate) fn run(Arguments { ip, vpn, now, yes, target }: &Arguments) -> Result<()> {
    let api = AdminClient::new(target)?;
    let of = if vpn.is_empty() { ip.to_string() } else { format!("{ip} in VPN {vpn}") };
    let lease = find(&api, *ip, vpn)?;
    match &lease {
        Some(lease) if lease.state == LeaseState::Declined => {
            confirm(*yes, &format!("You state that no host without a lease uses {of} any more."))?;
            api.delete(&path_of(*ip, vpn))?;
            println!("the quarantine of {of} is over");
            return report_free(&api, lease);
        }
        Some(lease) if *now => {
            let mac = &lease.mac;
            let risk = "If it does, two clients may have the address.";
            confirm(*yes, &format!("You state that {mac} no longer uses {of}. {risk}"))?;
            return vacate(&api, lease);
        }
        _ => {}
    }
    let risk = "It uses the address until it renews.";
    confirm(*yes, &format!("The client of {of} gets no message. {risk}"))?;
    let deleted = api.delete(&path_of(*ip, vpn));
    match lease.and_then(|lease| lease.wait) {
        Some(wait) if wait.ip.is_some() => deleted.context(wait::text(&wait))?,
        _ => deleted?,
    }
    println!("{of} is released");
    let wait = find(&api, *ip, vpn)?.and_then(|lease| lease.wait);
    wait.iter().for_each(|wait| eprintln!("{}", wait::text(wait)));
    Ok(())
}

/// Returns the record of an address, if there is one.
pub(crate) fn find(api: &AdminClient, ip: Ipv4Addr, vpn: &str) -> Result<Option<Lease>> {
    let page: LeasePage = api.get(&format!("{LEASES_PATH}?ip={ip}&vpn={}", escape(vpn)))?;
    Ok(page.items.into_iter().next())
}

/// Frees the address of this lease, unless the lease has changed.
pub(crate) fn vacate(api: &AdminClient, lease: &Lease) -> Result<()> {
    let vpn = escape(lease.vpn.as_deref().unwrap_or_default());
    let shown =
        Vacate { mac: lease.mac.clone(), client_id: lease.client_id.clone(), cltt: lease.cltt };
    api.post_for_nothing(
        &format!("{}?vpn={vpn}", fill(VACATE_PATH, &lease.ip.to_string())),
        &shown,
    )?;
    report_free(api, lease)
}

/// Waits a moment until all servers know of the end, and says whether the address is free.
fn report_free(api: &AdminClient, ended: &Lease) -> Result<()> {
    const TIMEOUT: Duration = Duration::from_secs(5);
    const LOOK_EVERY: Duration = Duration::from_millis(100);
    let (ip, until) = (ended.ip, Instant::now() + TIMEOUT);
    loop {
        let lease = find(api, ip, ended.vpn.as_deref().unwrap_or_default())?;
        match lease.filter(|lease| !matches!(lease.state, LeaseState::Free | LeaseState::Active)) {
            None => println!("{ip} is free"),
            Some(Lease { wait: Some(wait), .. }) => println!("{ip} waits; {}", wait::text(&wait)),
            Some(_) if Instant::now() >= until => println!("{ip} is free once every server knows"),
            Some(_) => {
                std::thread::sleep(LOOK_EVERY);
                continue;
            }
        }
        return Ok(());
    }
}
