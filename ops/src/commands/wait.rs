//! `leasehold wait`: the times in which addresses are kept back.

use super::cluster::backup::date;
use super::family::{FamilyArgument, Ipv6Items};
use super::pages;
use crate::client::{AdminClient, AdminTarget};
use crate::terminal::output::{Listing, Output, OutputFormat, Row};
use anyhow::Result;
use clap::{Args, Subcommand};
use ops_api::waits::{WAITS_PATH, WAITS6_PATH, Wait};
use std::cell::RefCell;
use std::collections::BTreeSet;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// List the addresses that are temporarily withheld from clients. Each entry shows when the
    /// waiting period ends and which command ends it early
    List(ListArguments),
}

#[derive(Debug, Args)]
pub(crate) struct ListArguments {
    #[command(flatten)]
    family: FamilyArgument,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

pub(crate) fn run(Command::List(arguments): Command) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    let ipv6 = Ipv6Items { api: &api, noun: "IPv6 entry", path: WAITS6_PATH, query: "" };
    let format = arguments.output.output;
    // The wait for a server concerns both families, and needs only one row in a table.
    let shown = RefCell::new(BTreeSet::new());
    let is_new = |wait: &Wait| {
        let server = wait.member.filter(|_| wait.ip.is_none() && wait.prefix.is_none());
        format != OutputFormat::Table
            || server.is_none_or(|id| shown.borrow_mut().insert((wait.kind.to_string(), id)))
    };
    let list = |path, out: &mut Listing<_>| {
        pages::for_each::<Wait>(&api, path, "", |mut page| {
            page.items.retain(is_new);
            out.page(&page.items)
        })
    };
    let selection = arguments.family.select(format, false, false, &ipv6)?;
    selection.list(|out| list(WAITS_PATH, out), |out| list(WAITS6_PATH, out))
}

/// Returns a wait as a sentence, with its end and its command.
pub(crate) fn text(wait: &Wait) -> String {
    let Wait { kind, scope, command, statement, .. } = wait;
    let until = wait.until.map(|until| format!(" until {}", date(until))).unwrap_or_default();
    format!(
        "{kind}: the following cannot be assigned{until}: {scope}. If {statement}, you can lift \
         this restriction by running `{command}`"
    )
}

impl Row for Wait {
    const COLUMNS: &'static [&'static str] = &["kind", "scope", "until", "command"];

    fn cells(&self) -> Vec<String> {
        let until = self.until.map(date).unwrap_or_default();
        vec![self.kind.to_string(), self.scope.clone(), until, self.command.clone()]
    }
}
