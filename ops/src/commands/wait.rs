//! `leasehold wait`: the times in which addresses are kept back.

use super::cluster::backup::date;
use crate::client::{AdminClient, AdminTarget, escape};
use crate::terminal::output::{Listing, Output, Row};
use anyhow::Result;
use clap::{Args, Subcommand};
use ops_api::waits::{WAITS_PATH, Wait, WaitPage};
use std::io;

/// The number of waits in one call.
const PAGE_LEN: usize = 5000;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// List the waits, each with its end and the command that ends it earlier
    List(ListArguments),
}

#[derive(Debug, Args)]
pub(crate) struct ListArguments {
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

pub(crate) fn run(Command::List(arguments): Command) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    let out = io::BufWriter::new(io::stdout().lock());
    let mut listing = Listing::new(out, arguments.output.output);
    let mut after = String::new();
    loop {
        let page: WaitPage = api.get(&format!("{WAITS_PATH}?limit={PAGE_LEN}{after}"))?;
        listing.page(&page.items)?;
        match page.next {
            Some(next) => after = format!("&after={}", escape(&next)),
            None => return Ok(listing.finish()?),
        }
    }
}

/// Returns a wait as a sentence, with its end and its command.
pub(crate) fn text(wait: &Wait) -> String {
    let Wait { kind, scope, command, statement, .. } = wait;
    let until = wait.until.map(|until| format!(" until {}", date(until))).unwrap_or_default();
    format!("{kind}: kept back{until}: {scope}. If {statement}: `{command}`")
}

impl Row for Wait {
    const COLUMNS: &'static [&'static str] = &["kind", "scope", "until", "command"];

    fn cells(&self) -> Vec<String> {
        let until = self.until.map(date).unwrap_or_default();
        vec![self.kind.to_string(), self.scope.clone(), until, self.command.clone()]
    }
}
