//! `leasehold lease show`: the lease of an address, or the leases of a client.

use super::by_name::{self, Leases};
use super::leased::Leased;
use crate::client::{AdminClient, AdminTarget, escape};
use crate::commands::cluster::legacy_output::lease_form;
use crate::commands::wait;
use crate::terminal::output::{Listing, Output, OutputFormat};
use anyhow::{Result, ensure};
use clap::Args;
use ops_config::value;
use std::io;
use std::str::FromStr;

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    /// A leased address, a delegated prefix, any address within a delegated prefix, or a client's
    /// MAC address, host name or reservation name
    #[arg(value_name = "IP|CLIENT")]
    subject: Subject,
    /// The VPN (VRF) that the lease belongs to. Default: the global address space (no VPN) for an
    /// address, and all VPNs for a client
    #[arg(long, value_name = "NAME")]
    vpn: Option<String>,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Clone, Debug)]
enum Subject {
    Address(Leased),
    Client(String),
}

impl FromStr for Subject {
    type Err = String;

    fn from_str(text: &str) -> Result<Subject, String> {
        match text.parse() {
            Ok(address) => Ok(Subject::Address(address)),
            Err(_) if value::mac(text).is_ok() || Leased::is_name(text) => {
                Ok(Subject::Client(text.to_owned()))
            }
            Err(problem) => Err(problem),
        }
    }
}

pub(super) fn run(arguments: &Arguments) -> Result<()> {
    let (api, format) = (AdminClient::new(&arguments.target)?, arguments.output.output);
    let Leases { mut ipv4, ipv6 } = find(&api, &arguments.subject, arguments.vpn.as_deref())?;
    ensure!(
        format != OutputFormat::Csv || ipv4.is_empty() || ipv6.is_empty(),
        "the client has IPv4 and IPv6 leases, which have different columns; for CSV, use \
         `leasehold lease list` with --family"
    );
    let mut listing = Listing::new(io::stdout().lock(), format);
    if !ipv4.is_empty() {
        ipv4.iter_mut().for_each(lease_form(&api, format)?);
        listing.page(&ipv4)?;
    }
    if !ipv6.is_empty() {
        listing.next_table()?;
        listing.page(&ipv6)?;
    }
    listing.finish()?;
    let waits = ipv4.iter().map(|lease| &lease.wait).chain(ipv6.iter().map(|lease| &lease.wait));
    waits.flatten().for_each(|wait| eprintln!("{}", wait::text(wait)));
    Ok(())
}

fn find(api: &AdminClient, subject: &Subject, vpn: Option<&str>) -> Result<Leases> {
    let mut leases = Leases::default();
    match subject {
        Subject::Address(address) => {
            let path = address.path(vpn.unwrap_or_default());
            match address {
                Leased::V4(_) => leases.ipv4.push(api.get(&path)?),
                Leased::V6(_) => leases.ipv6.push(api.get(&path)?),
            }
        }
        Subject::Client(text) => {
            let filter = vpn.map(|vpn| format!("&vpn={}", escape(vpn))).unwrap_or_default();
            leases = by_name::find(api, text, &filter)?;
            ensure!(
                !leases.is_empty(),
                "no lease was found for `{text}`; run `leasehold why {text}` to see the client's \
                 recent messages, or use `leasehold subscriber` to search by DUID or access line"
            );
        }
    }
    Ok(leases)
}
