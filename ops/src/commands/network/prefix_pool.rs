//! `leasehold prefix-pool`: the pools of delegated IPv6 prefixes.

use super::change::ChangeArguments;
use super::values::{set_list, set_number, set_options, set_text, set_text_key};
use crate::client::{AdminClient, AdminTarget, fill};
use crate::terminal::output::{Listing, Output, Row};
use anyhow::Result;
use clap::{Args, Subcommand};
use ops_api::subnets6::{PREFIX_POOL_PATH, PREFIX_POOLS_PATH, PrefixPool, PrefixPoolPage};
use ops_config::edit::PrefixPoolEntry;
use std::io;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Add a prefix pool. Attach it to a subnet with `subnet set --prefix-pool`
    Add {
        /// The name of the pool
        name: String,
        /// The prefix to delegate from, such as 2001:db8:100::/40
        prefix: String,
        /// The prefix length to delegate to each client, such as 56
        #[arg(long)]
        length: u8,
        #[command(flatten)]
        values: ValueArguments,
    },
    /// Change a prefix pool. Settings that you do not specify are unchanged; pass `""` to clear a
    /// setting
    Set {
        /// The name of the pool
        name: String,
        /// The new prefix to delegate from
        #[arg(long)]
        prefix: Option<String>,
        /// The new prefix length to delegate to each client. If the length changes, the pool's
        /// existing leases will not be renewed
        #[arg(long)]
        length: Option<u8>,
        #[command(flatten)]
        values: ValueArguments,
    },
    /// Show a prefix pool as JSON
    Show {
        /// The name of the pool
        name: String,
        #[command(flatten)]
        target: AdminTarget,
    },
    /// List prefix pools and their utilization
    List {
        #[command(flatten)]
        output: Output,
        #[command(flatten)]
        target: AdminTarget,
    },
    /// Remove a prefix pool. Its existing leases will not be renewed
    Remove {
        /// The name of the pool
        name: String,
        #[command(flatten)]
        change: ChangeArguments,
    },
}

#[derive(Debug, Args)]
pub(crate) struct ValueArguments {
    /// The VPN (VRF) that the pool belongs to
    #[arg(long)]
    vpn: Option<String>,
    /// A prefix within the pool to exclude from dynamic delegation. Host reservations can still use
    /// it. Can be repeated
    #[arg(long, value_name = "PREFIX")]
    exclude: Vec<String>,
    /// Reserve one /64 in each delegated prefix for the client's upstream link (Prefix Exclude
    /// option, RFC 6603). The number selects which /64 is reserved; 0 is the first
    #[arg(long, value_name = "NUMBER")]
    link_subnet: Option<String>,
    /// Restrict the pool to clients in this class. Can be repeated
    #[arg(long = "class", value_name = "NAME")]
    classes: Vec<String>,
    /// The valid lifetime, such as 30d
    #[arg(long, value_name = "TIME")]
    lease: Option<String>,
    /// A DHCPv6 option, such as aftr-name=aftr.example.net. Can be repeated
    #[arg(long = "option", value_name = "NAME=VALUE")]
    options: Vec<String>,
    /// A label to attach to the pool. API tokens restricted to this label can use the pool. Can be
    /// repeated
    #[arg(long = "label", value_name = "LABEL")]
    labels: Vec<String>,
    #[command(flatten)]
    change: ChangeArguments,
}

pub(crate) fn run(command: Command) -> Result<()> {
    match command {
        Command::Add { name, prefix, length, values } => {
            let entry =
                values.changed(PrefixPoolEntry { name, prefix, length, ..Default::default() })?;
            values.change.make(&entry.name, |api, query| {
                api.post(&format!("{PREFIX_POOLS_PATH}{query}"), &entry)
            })
        }
        Command::Set { name, prefix, length, values } => {
            let path = fill(PREFIX_POOL_PATH, &name);
            let mut entry = values.changed(AdminClient::new(&values.change.target)?.get(&path)?)?;
            entry.prefix = prefix.unwrap_or(entry.prefix);
            entry.length = length.unwrap_or(entry.length);
            values.change.make(&name, |api, query| api.put(&format!("{path}{query}"), &entry))
        }
        Command::Show { name, target } => {
            let entry: PrefixPoolEntry =
                AdminClient::new(&target)?.get(&fill(PREFIX_POOL_PATH, &name))?;
            println!("{}", serde_json::to_string_pretty(&entry)?);
            Ok(())
        }
        Command::List { output, target } => {
            let page: PrefixPoolPage = AdminClient::new(&target)?.get(PREFIX_POOLS_PATH)?;
            let mut listing = Listing::new(io::stdout().lock(), output.output);
            listing.page(&page.items)?;
            Ok(listing.finish()?)
        }
        Command::Remove { name, change } => change
            .make(&name, |api, query| api.delete_for(&(fill(PREFIX_POOL_PATH, &name) + query))),
    }
}

impl ValueArguments {
    fn changed(&self, mut entry: PrefixPoolEntry) -> Result<PrefixPoolEntry> {
        set_text(&mut entry.vpn, self.vpn.as_deref());
        set_list(&mut entry.exclude, &self.exclude);
        set_list(&mut entry.classes, &self.classes);
        set_list(&mut entry.labels, &self.labels);
        set_number(&mut entry.link_subnet, self.link_subnet.as_deref(), "--link-subnet")?;
        set_text_key(&mut entry.lease, "valid", self.lease.as_deref());
        set_options(&mut entry.options, &self.options)?;
        Ok(entry)
    }
}

impl Row for PrefixPool {
    const COLUMNS: &'static [&'static str] = &[
        "name", "vpn", "prefix", "length", "size", "leases", "free", "waiting", "subnets",
        "labels", "held",
    ];
    const RARE: &'static [&'static str] = &["vpn", "labels", "held"];

    fn cells(&self) -> Vec<String> {
        let PrefixPool { settings, subnets, usage, waiting } = self;
        vec![
            settings.name.clone(),
            settings.vpn.clone().unwrap_or_default(),
            settings.prefix.clone(),
            settings.length.to_string(),
            usage.size.to_string(),
            usage.states.get("active").copied().unwrap_or_default().to_string(),
            usage.available_or_free().to_string(),
            waiting.to_string(),
            subnets.len().to_string(),
            settings.labels.join(" "),
            if usage.held > 0 { usage.held.to_string() } else { String::new() },
        ]
    }
}
