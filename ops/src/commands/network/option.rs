//! `leasehold option`: the options for all subnets.

use super::change::ChangeArguments;
use super::values::option_value;
use crate::client::{AdminClient, AdminTarget, fill};
use crate::terminal::output::{Listing, Output, Row};
use anyhow::Result;
use clap::{Args, Subcommand};
use ops_api::network::{GlobalOption, OPTION_PATH, OPTIONS_PATH, OptionPage};
use std::io;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Set an option for all subnets
    Set(SetArguments),
    /// Show an option for all subnets as JSON
    Show(ShowArguments),
    /// List the options for all subnets
    List(ListArguments),
    /// Remove an option for all subnets
    Remove(RemoveArguments),
}

#[derive(Debug, Args)]
pub(crate) struct SetArguments {
    /// Its name in network.toml, such as domain-name-servers
    name: String,
    /// Its value, or the values of a list
    #[arg(required = true, value_name = "VALUE", allow_negative_numbers = true)]
    values: Vec<String>,
    #[command(flatten)]
    change: ChangeArguments,
}

#[derive(Debug, Args)]
pub(crate) struct ShowArguments {
    /// Its name in network.toml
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
    /// Its name in network.toml
    name: String,
    #[command(flatten)]
    change: ChangeArguments,
}

pub(crate) fn run(command: Command) -> Result<()> {
    match command {
        Command::Set(SetArguments { name, values, change }) => {
            let value = match &values[..] {
                [one] => option_value(one)?,
                _ => values.iter().map(|text| option_value(text)).collect::<Result<_>>()?,
            };
            let (path, option) = (fill(OPTION_PATH, &name), GlobalOption { name, value });
            change.make(&option.name, |api, query| api.put(&format!("{path}{query}"), &option))
        }
        Command::Show(ShowArguments { name, target }) => {
            let option: GlobalOption = AdminClient::new(&target)?.get(&fill(OPTION_PATH, &name))?;
            println!("{}", serde_json::to_string_pretty(&option)?);
            Ok(())
        }
        Command::List(ListArguments { output, target }) => {
            let page: OptionPage = AdminClient::new(&target)?.get(OPTIONS_PATH)?;
            let mut listing = Listing::new(io::stdout().lock(), output.output);
            listing.page(&page.items)?;
            Ok(listing.finish()?)
        }
        Command::Remove(RemoveArguments { name, change }) => {
            change.make(&name, |api, query| api.delete_for(&(fill(OPTION_PATH, &name) + query)))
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
