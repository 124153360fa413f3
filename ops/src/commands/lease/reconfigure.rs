//! `leasehold lease reconfigure`: tells DHCPv6 clients to renew now.

use super::leased::Leased;
use crate::client::{AdminClient, AdminTarget};
use crate::commands::pages;
use crate::terminal::plural::counted;
use anyhow::{Error, Result, ensure};
use clap::Args;
use ops_api::leases6::{LEASES6_PATH, Lease6, RECONFIGURE6_PATH};
use std::collections::BTreeMap;

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    /// The client's IPv6 address or delegated prefix
    #[arg(required_unless_present = "subnet", conflicts_with = "subnet")]
    ip: Option<Leased>,
    /// Send a Reconfigure message to every client that has a lease within this IPv6 prefix and
    /// supports Reconfigure
    #[arg(long, value_name = "PREFIX")]
    subnet: Option<String>,
    /// The VPN (VRF) that the leases belong to. Default: the global address space (no VPN)
    #[arg(long, value_name = "NAME", default_value = "", hide_default_value = true)]
    vpn: String,
    #[command(flatten)]
    target: AdminTarget,
}

pub(super) fn run(Arguments { ip, subnet, vpn, target }: &Arguments) -> Result<()> {
    let api = AdminClient::new(target)?;
    let start = |lease: Leased| api.post_for_nothing(&lease.fill(RECONFIGURE6_PATH, vpn), &());
    if let Some(ip) = ip {
        ensure!(
            ip.is_ipv6(),
            "{ip} is an IPv4 address, but Reconfigure is available only in DHCPv6"
        );
        start(*ip)?;
        println!(
            "Sending a Reconfigure message. Run `leasehold why --ip ADDRESS` to check whether the \
             client has renewed."
        );
        return Ok(());
    }
    let mut clients = BTreeMap::new();
    // A new configuration resets leases whose clients still use them.
    for state in ["reset", "active"] {
        let query = pages::query(&[
            ("subnet", subnet),
            ("vpn", &Some(vpn.clone())),
            ("state", &Some(state.into())),
        ]);
        pages::for_each::<Lease6>(&api, LEASES6_PATH, &query, |page| {
            for Lease6 { assignment, accepts_reconfigure, .. } in page.items {
                let lease = accepts_reconfigure.then_some(assignment.prefix);
                clients.insert((assignment.duid, assignment.link_address), lease);
            }
            Ok(())
        })?;
    }
    let (mut started, mut failure) = (0, None);
    for lease in clients.values().flatten() {
        match start(lease.parse().map_err(Error::msg)?) {
            Ok(()) => started += 1,
            Err(error) => failure = failure.or(Some(error)),
        }
    }
    println!(
        "Sending Reconfigure messages to {started} of {}. Any clients that are not \
         notified will renew at their normal renewal time (T1).",
        counted(clients.len(), "client")
    );
    failure.map_or(Ok(()), Err)
}
