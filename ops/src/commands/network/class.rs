//! `leasehold class`: the classes of network.toml.

use super::change::{ChangeArguments, parameter};
use super::values::{ReplyArguments, set_number, set_options, set_text, set_text_key};
use crate::client::{AdminClient, AdminTarget, fill};
use crate::terminal::output::{Listing, Output, Row};
use anyhow::{Context, Result};
use clap::{Args, Subcommand};
use ops_api::network::{CLASS_PATH, CLASSES_PATH, ClassPage};
use ops_config::edit::{ClassEntry, Family, Keys};
use serde_json::Value;
use std::io;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Add a client class
    Add(ValueArguments),
    /// Change a class. Settings that you do not specify are unchanged; pass `""` to clear a setting
    Set(ValueArguments),
    /// Show a client class as JSON
    Show(ShowArguments),
    /// List client classes in order of precedence
    List(ListArguments),
    /// Remove a client class
    Remove(RemoveArguments),
}

#[derive(Debug, Args)]
pub(crate) struct ValueArguments {
    /// The name of the class
    name: String,
    /// The expression that determines which clients belong to the class, in network.toml syntax
    #[arg(long = "match", value_name = "EXPRESSION")]
    expression: Option<String>,
    #[command(flatten)]
    reply: ReplyArguments,
    /// The address family that the class applies to. Specify `all` for a dual-stack class; --lease,
    /// --dns, --boot-file and --option then apply only to its DHCPv4 clients. Default: ipv4
    #[arg(long, value_parser = ["ipv4", "ipv6", "all"])]
    family: Option<String>,
    /// A DHCPv6 option for a dual-stack class (--family all). Can be repeated
    #[arg(long = "option6", value_name = "NAME=VALUE")]
    options6: Vec<String>,
    /// The DHCPv6 valid lifetime for a dual-stack class (--family all)
    #[arg(long, value_name = "TIME")]
    lease6: Option<String>,
    /// Whether to ignore requests from clients in the class
    #[arg(long, value_name = "true|false", num_args = 0..=1, default_missing_value = "true")]
    ignore: Option<bool>,
    /// Limit on the total number of addresses leased to clients in the class
    #[arg(long, value_name = "NUMBER")]
    addresses: Option<String>,
    /// Limit on the total number of IPv6 addresses leased to clients in the class
    #[arg(long, value_name = "NUMBER")]
    addresses6: Option<String>,
    /// Limit on the total number of prefixes delegated to clients in the class
    #[arg(long, value_name = "NUMBER")]
    prefixes: Option<String>,
    /// Limit on the leases of clients with the same value of a key, such as per=modem,addresses=4.
    /// The other maximums are addresses6 and prefixes. Replaces the whole limit
    #[arg(long, value_name = "SETTINGS")]
    limit: Option<String>,
    /// Place this class before the named class in the order of precedence. By default, an existing
    /// class keeps its position and a new class is added last
    #[arg(long, value_name = "NAME")]
    before: Option<String>,
    #[command(flatten)]
    change: ChangeArguments,
}

#[derive(Debug, Args)]
pub(crate) struct ShowArguments {
    /// The name of the class
    name: String,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct ListArguments {
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct RemoveArguments {
    /// The name of the class
    name: String,
    #[command(flatten)]
    change: ChangeArguments,
}

pub(crate) fn run(command: Command) -> Result<()> {
    match command {
        Command::Add(values) => {
            let entry = ClassEntry { name: values.name.clone(), ..ClassEntry::default() };
            let entry = values.changed(entry)?;
            values
                .change
                .make(&entry.name, |api, query| api.post(&values.url(CLASSES_PATH, query), &entry))
        }
        Command::Set(values) => {
            let path = fill(CLASS_PATH, &values.name);
            let entry = values.changed(AdminClient::new(&values.change.target)?.get(&path)?)?;
            values.change.make(&entry.name, |api, query| api.put(&values.url(&path, query), &entry))
        }
        Command::Show(ShowArguments { name, target }) => {
            let entry: ClassEntry = AdminClient::new(&target)?.get(&fill(CLASS_PATH, &name))?;
            println!("{}", serde_json::to_string_pretty(&entry)?);
            Ok(())
        }
        Command::List(ListArguments { output, target }) => {
            let page: ClassPage = AdminClient::new(&target)?.get(CLASSES_PATH)?;
            let mut listing = Listing::new(io::stdout().lock(), output.output);
            listing.page(&page.items)?;
            Ok(listing.finish()?)
        }
        Command::Remove(RemoveArguments { name, change }) => {
            change.make(&name, |api, query| api.delete_for(&(fill(CLASS_PATH, &name) + query)))
        }
    }
}

impl ValueArguments {
    fn changed(&self, mut entry: ClassEntry) -> Result<ClassEntry> {
        set_text(&mut entry.expression, self.expression.as_deref());
        set_number(&mut entry.addresses, self.addresses.as_deref(), "--addresses")?;
        set_number(&mut entry.addresses6, self.addresses6.as_deref(), "--addresses6")?;
        set_number(&mut entry.prefixes, self.prefixes.as_deref(), "--prefixes")?;
        if let Some(text) = &self.limit {
            entry.limit = parse_limit(text)?;
        }
        set_text_key(&mut entry.lease6, "valid", self.lease6.as_deref());
        entry.ignore = self.ignore.or(entry.ignore);
        set_text(&mut entry.family, self.family.as_deref());
        set_options(&mut entry.options6, &self.options6)?;
        let (family, options, lease) = match entry.family.as_deref() {
            Some("ipv6") => (Family::Ipv6, &mut entry.options6, &mut entry.lease6),
            _ => (Family::Ipv4, &mut entry.options, &mut entry.lease),
        };
        self.reply.change(family, options, lease, &mut entry.boot)?;
        Ok(entry)
    }

    fn url(&self, path: &str, query: &str) -> String {
        format!("{path}{query}{}", parameter("before", self.before.as_deref()))
    }
}

/// Parses `--limit`. The server validates the names and values.
fn parse_limit(text: &str) -> Result<Keys> {
    let settings = text.split(',').filter(|setting| !setting.is_empty()).map(|setting| {
        let (name, value) = setting.split_once('=').with_context(|| {
            format!("--limit: `{setting}` has no value; use a form such as per=modem,addresses=4")
        })?;
        let (name, value) = (name.trim(), value.trim());
        let number = value.parse::<u64>().ok().filter(|_| name != "per");
        Ok((name.to_owned(), number.map_or_else(|| value.into(), Value::from)))
    });
    settings.collect()
}

/// Formats a limit as `--limit` takes it.
fn format_limit(limit: &Keys) -> String {
    let settings = limit.iter().map(|(name, value)| match value.as_str() {
        Some(text) => format!("{name}={text}"),
        None => format!("{name}={value}"),
    });
    settings.collect::<Vec<_>>().join(",")
}

impl Row for ClassEntry {
    const COLUMNS: &'static [&'static str] =
        &["name", "match", "ignore", "addresses", "options", "limit"];
    const RARE: &'static [&'static str] = &["ignore", "addresses", "options", "limit"];

    fn cells(&self) -> Vec<String> {
        vec![
            self.name.clone(),
            self.expression.clone().unwrap_or_default(),
            if self.ignore == Some(true) { "yes" } else { "" }.to_owned(),
            self.addresses.map(|count| count.to_string()).unwrap_or_default(),
            self.options
                .keys()
                .chain(self.options6.keys())
                .map(String::as_str)
                .collect::<Vec<_>>()
                .join(" "),
            format_limit(&self.limit),
        ]
    }
}
