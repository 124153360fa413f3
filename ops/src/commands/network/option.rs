//! `leasehold option`: the options for all subnets.

use super::change::ChangeArguments;
use super::values::{one_family, option_value};
use crate::client::{AdminClient, AdminTarget, fill};
use crate::terminal::output::{Listing, Output, Row};
use anyhow::Result;
use clap::{Args, Subcommand};
use ops_api::network::{GlobalOption, OPTION_PATH, OPTIONS_PATH, OptionPage};
use ops_api::subnets6::{OPTION6_PATH, OPTIONS6_PATH};
use ops_config::edit::Family;
use std::io;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Set a global option
    Set(SetArguments),
    /// Show a global option as JSON
    Show(ShowArguments),
    /// List the global options
    List(ListArguments),
    /// Remove a global option
    Remove(RemoveArguments),
}

#[derive(Debug, Args)]
pub(crate) struct SetArguments {
    /// The option name as used in network.toml, such as domain-name-servers
    name: String,
    /// The option value. Specify several values if the option takes a list
    #[arg(required = true, value_name = "VALUE", allow_negative_numbers = true)]
    values: Vec<String>,
    #[command(flatten)]
    table: TableArgument,
    #[command(flatten)]
    change: ChangeArguments,
}

#[derive(Debug, Args)]
pub(crate) struct ShowArguments {
    /// The option name as used in network.toml
    name: String,
    #[command(flatten)]
    table: TableArgument,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct ListArguments {
    #[command(flatten)]
    table: TableArgument,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct RemoveArguments {
    /// The option name as used in network.toml
    name: String,
    #[command(flatten)]
    table: TableArgument,
    #[command(flatten)]
    change: ChangeArguments,
}

#[derive(Debug, Args)]
struct TableArgument {
    /// Select DHCPv4 or DHCPv6 options
    #[arg(long, value_name = "ipv4|ipv6", value_parser = one_family, default_value = "ipv4")]
    family: Family,
}

impl TableArgument {
    fn path_of(&self, name: &str) -> String {
        fill(self.family.pick(OPTION_PATH, OPTION6_PATH), name)
    }
}

pub(crate) fn run(command: Command) -> Result<()> {
    match command {
        Command::Set(SetArguments { table, name, values, change }) => {
            let value = match &values[..] {
                [one] => option_value(one)?,
                _ => values.iter().map(|text| option_value(text)).collect::<Result<_>>()?,
            };
            let (path, option) = (table.path_of(&name), GlobalOption { name, value });
            change.make(&option.name, |api, query| api.put(&format!("{path}{query}"), &option))
        }
        Command::Show(ShowArguments { table, name, target }) => {
            let option: GlobalOption = AdminClient::new(&target)?.get(&table.path_of(&name))?;
            println!("{}", serde_json::to_string_pretty(&option)?);
            Ok(())
        }
        Command::List(ListArguments { table, output, target }) => {
            let page: OptionPage =
                AdminClient::new(&target)?.get(table.family.pick(OPTIONS_PATH, OPTIONS6_PATH))?;
            let mut listing = Listing::new(io::stdout().lock(), output.output);
            listing.page(&page.items)?;
            Ok(listing.finish()?)
        }
        Command::Remove(RemoveArguments { table, name, change }) => {
            change.make(&name, |api, query| api.delete_for(&(table.path_of(&name) + query)))
        }
    }
}

impl Row for GlobalOption {
    const COLUMNS: &'static [&'static str] = &["name", "value"];

    fn cells(&self) -> Vec<String> {
        vec![
            self.name.clone(),
            self.value.as_str().map_or_else(|| self.value.to_string(), str::to_owned),
        ]
    }
}
