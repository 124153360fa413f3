//! `leasehold pool`: the pools of a subnet, one by one.

use super::change::ChangeArguments;
use super::subnet::{SubnetArguments, is_accepted, note_if_without_pool};
use super::values::{ReplyArguments, set_list};
use crate::client::{AdminClient, AdminTarget, escape};
use crate::terminal::output::{Listing, Output, Row};
use anyhow::Result;
use clap::{Args, Subcommand};
use ops_api::network::{POOL_PATH, POOLS_PATH, PoolPage};
use ops_api::subnets6::{ADDRESS_POOL6_PATH, ADDRESS_POOLS6_PATH};
use ops_config::edit::PoolEntry;
use std::io;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Add a pool to a subnet
    Add(AddArguments),
    /// Change a pool. Settings that you do not specify are unchanged; pass `""` to clear a setting
    Set(SetArguments),
    /// Show a pool as JSON
    Show(ShowArguments),
    /// List the pools of a subnet
    List(ListArguments),
    /// Remove a pool. Its existing leases will not be renewed
    Remove(RemoveArguments),
}

#[derive(Debug, Args)]
struct PoolArguments {
    #[command(flatten)]
    subnet: SubnetArguments,
    /// The pool's address range, such as 10.30.0.50-10.30.0.250
    range: String,
}

#[derive(Debug, Args)]
pub(crate) struct AddArguments {
    #[command(flatten)]
    pool: PoolArguments,
    /// Restrict the pool to clients in this class. Can be repeated
    #[arg(long = "class", value_name = "NAME")]
    classes: Vec<String>,
    /// Addresses to exclude from the pool. Can be repeated
    #[arg(long, value_name = "RANGE")]
    exclude: Vec<String>,
    #[command(flatten)]
    reply: ReplyArguments,
    #[command(flatten)]
    change: ChangeArguments,
}

#[derive(Debug, Args)]
pub(crate) struct SetArguments {
    /// The pool's new address range
    #[arg(long = "range", value_name = "RANGE")]
    new_range: Option<String>,
    #[command(flatten)]
    values: AddArguments,
}

#[derive(Debug, Args)]
pub(crate) struct ShowArguments {
    #[command(flatten)]
    pool: PoolArguments,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct ListArguments {
    #[command(flatten)]
    subnet: SubnetArguments,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct RemoveArguments {
    #[command(flatten)]
    pool: PoolArguments,
    #[command(flatten)]
    change: ChangeArguments,
}

pub(crate) fn run(command: Command) -> Result<()> {
    match command {
        Command::Add(values) => {
            let AddArguments { pool: PoolArguments { subnet, range }, change, .. } = &values;
            let entry =
                values.changed(PoolEntry { range: range.clone(), ..PoolEntry::default() })?;
            change.make(&subnet.subnet, |api, query| api.post(&pools_url(subnet, query), &entry))
        }
        Command::Set(SetArguments { new_range, values }) => {
            let AddArguments { pool, change, .. } = &values;
            let mut entry =
                values.changed(AdminClient::new(&change.target)?.get(&pool.url("?"))?)?;
            entry.range = new_range.unwrap_or(entry.range);
            change.make(&pool.subnet.subnet, |api, query| api.put(&pool.url(query), &entry))
        }
        Command::Show(ShowArguments { pool, target }) => {
            let entry: PoolEntry = AdminClient::new(&target)?.get(&pool.url("?"))?;
            println!("{}", serde_json::to_string_pretty(&entry)?);
            Ok(())
        }
        Command::List(ListArguments { subnet, output, target }) => {
            let page: PoolPage = AdminClient::new(&target)?.get(&pools_url(&subnet, "?"))?;
            let mut listing = Listing::new(io::stdout().lock(), output.output);
            listing.page(&page.items)?;
            Ok(listing.finish()?)
        }
        Command::Remove(RemoveArguments { pool, change }) => {
            let made =
                change.make(&pool.subnet.subnet, |api, query| api.delete_for(&pool.url(query)));
            // The note is optional, so it must not fail the command.
            let subnet = || AdminClient::new(&change.target)?.get(&pool.subnet.own_url("?"));
            if is_accepted(&made)
                && let Ok(entry) = subnet()
            {
                note_if_without_pool(&entry);
            }
            made
        }
    }
}

fn pools_url(subnet: &SubnetArguments, query: &str) -> String {
    subnet.url(subnet.family().pick(POOLS_PATH, ADDRESS_POOLS6_PATH), query)
}

impl PoolArguments {
    fn url(&self, query: &str) -> String {
        let path = self.subnet.family().pick(POOL_PATH, ADDRESS_POOL6_PATH);
        self.subnet.url(&path.replace("{range}", &escape(&self.range)), query)
    }
}

impl AddArguments {
    fn changed(&self, mut entry: PoolEntry) -> Result<PoolEntry> {
        set_list(&mut entry.classes, &self.classes);
        set_list(&mut entry.exclude, &self.exclude);
        let family = self.pool.subnet.family();
        self.reply.change(family, &mut entry.options, &mut entry.lease, &mut entry.boot)?;
        Ok(entry)
    }
}

impl Row for PoolEntry {
    const COLUMNS: &'static [&'static str] = &["range", "classes", "exclude", "options", "match"];
    const RARE: &'static [&'static str] = &["classes", "exclude", "options", "match"];

    fn cells(&self) -> Vec<String> {
        let options: Vec<&str> = self.options.keys().map(String::as_str).collect();
        vec![
            self.range.clone(),
            self.classes.join(" "),
            self.exclude.join(" "),
            options.join(" "),
            self.expression.clone().unwrap_or_default(),
        ]
    }
}
