//! `leasehold lease release`: ends a lease or a quarantine, with or without a wait.

use super::leased::Leased;
use crate::client::{AdminClient, AdminTarget, escape};
use crate::commands::wait;
use crate::terminal::confirmation::confirm;
use anyhow::{Result, anyhow};
use clap::Args;
use ops_api::leases::{LEASES_PATH, LeasePage, LeaseState};
use ops_api::leases6::{LEASES6_PATH, Lease6Page, VACATE6_PATH, Vacate6};
use ops_api::waits::{VACATE_PATH, Vacate, Wait};
use std::time::{Duration, Instant};

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    /// A leased address, a delegated prefix, or any address within a delegated prefix
    ip: Leased,
    /// The VPN (VRF) that the address belongs to. Default: the global address space (no VPN)
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true)]
    vpn: String,
    /// Free the address immediately. Use this only if the device is no longer using the address
    #[arg(long)]
    now: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    target: AdminTarget,
}

/// A lease of either family, as the member has shown it.
pub(crate) struct Shown {
    pub(crate) ip: Leased,
    /// Empty for the global one.
    pub(crate) vpn: String,
    /// The hardware address, or else the DUID.
    pub(crate) client: String,
    pub(crate) wait: Option<Wait>,
    state: LeaseState,
    vacating: Vacating,
}

/// The body of the call that frees a lease.
enum Vacating {
    V4(Vacate),
    V6(Vacate6),
}

pub(crate) fn run(Arguments { ip, vpn, now, yes, target }: &Arguments) -> Result<()> {
    let api = AdminClient::new(target)?;
    let lease = find(&api, *ip, vpn)?;
    let ip = lease.as_ref().map_or(*ip, |lease| lease.ip);
    let of = if vpn.is_empty() { ip.to_string() } else { format!("{ip} in VPN {vpn}") };
    match &lease {
        Some(lease) if lease.state == LeaseState::Declined => {
            confirm(
                *yes,
                &format!(
                    "By continuing, you confirm that the conflicting device no longer uses {of}."
                ),
            )?;
            api.delete(&ip.path(vpn))?;
            println!("{of} is no longer quarantined");
            return report_free(&api, lease);
        }
        Some(lease) if *now => {
            let client = &lease.client;
            let risk = "If the device is still using the address, an address conflict may result.";
            confirm(
                *yes,
                &format!("By continuing, you confirm that {client} no longer uses {of}. {risk}"),
            )?;
            return vacate(&api, lease);
        }
        _ => {}
    }
    let risk = "The client will keep using the address until it tries to renew.";
    confirm(*yes, &format!("The client that holds {of} will not be notified. {risk}"))?;
    let deleted = api.delete(&ip.path(vpn));
    match lease.and_then(|lease| lease.wait) {
        Some(wait) if wait.is_of_one_lease() => {
            deleted.map_err(|error| anyhow!("{error:#}\n{}", wait::text(&wait)))?;
        }
        _ => deleted?,
    }
    println!("{of} was released");
    let wait = find(&api, ip, vpn)?.and_then(|lease| lease.wait);
    wait.iter().for_each(|wait| eprintln!("{}", wait::text(wait)));
    Ok(())
}

/// Returns the record of an address, if there is one.
pub(crate) fn find(api: &AdminClient, ip: Leased, vpn: &str) -> Result<Option<Shown>> {
    let (query, vpn) =
        (format!("ip={}&vpn={}", escape(&ip.to_string()), escape(vpn)), vpn.to_owned());
    if ip.is_ipv4() {
        let page: LeasePage = api.get(&format!("{LEASES_PATH}?{query}"))?;
        return Ok(page.items.into_iter().next().map(|it| Shown {
            ip,
            vpn,
            client: it.mac.clone(),
            wait: it.wait,
            state: it.state,
            vacating: Vacating::V4(Vacate { mac: it.mac, client_id: it.client_id, cltt: it.cltt }),
        }));
    }
    let page: Lease6Page = api.get(&format!("{LEASES6_PATH}?{query}"))?;
    // Free prefixes of former lengths may lie around the one that is in use.
    let newest = page.items.into_iter().max_by_key(|it| (it.state != LeaseState::Free, it.starts));
    Ok(newest.map(|it| Shown {
        ip: it.assignment.prefix.parse().unwrap_or(ip),
        vpn,
        client: it.assignment.mac.unwrap_or_else(|| it.assignment.duid.clone()),
        wait: it.wait,
        state: it.state,
        vacating: Vacating::V6(Vacate6 { duid: it.assignment.duid, cltt: it.cltt }),
    }))
}

/// Frees the address of this lease, unless the lease has changed.
pub(crate) fn vacate(api: &AdminClient, lease: &Shown) -> Result<()> {
    let path = |path| lease.ip.fill(path, &lease.vpn);
    match &lease.vacating {
        Vacating::V4(body) => api.post_for_nothing(&path(VACATE_PATH), body)?,
        Vacating::V6(body) => api.post_for_nothing(&path(VACATE6_PATH), body)?,
    }
    report_free(api, lease)
}

/// Waits a moment until all servers know of the end, and says whether the address is free.
fn report_free(api: &AdminClient, ended: &Shown) -> Result<()> {
    const TIMEOUT: Duration = Duration::from_secs(5);
    const LOOK_EVERY: Duration = Duration::from_millis(100);
    let (ip, until) = (ended.ip, Instant::now() + TIMEOUT);
    loop {
        let lease = find(api, ip, &ended.vpn)?;
        match lease.filter(|lease| !matches!(lease.state, LeaseState::Free | LeaseState::Active)) {
            None => println!("{ip} is free"),
            Some(Shown { wait: Some(wait), .. }) => {
                println!("{ip} is not free yet; {}", wait::text(&wait))
            }
            Some(_) if Instant::now() >= until => {
                println!("{ip} will be free once all servers have acknowledged the release")
            }
            Some(_) => {
                std::thread::sleep(LOOK_EVERY);
                continue;
            }
        }
        return Ok(());
    }
}
