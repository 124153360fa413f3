//! Commands and flags of 9961a72 that today's command line does not have. Only the parser of the
//! arguments knows them, so help, manual pages and completions do not show them.
//! docs/reference/format-5.md lists them.

use super::{cluster, dns};
use crate::client::AdminTarget;
use anyhow::Result;
use clap::{Arg, ArgMatches, Command, FromArgMatches, Subcommand};

/// Adds `names list --waiting` and `cluster join --token`.
pub(super) fn add_to(program: Command) -> Command {
    let names = dns::Command::augment_subcommands(Command::new("names"))
        .mut_subcommand("list", |list| list.mut_arg("pending", |flag| flag.long("waiting")))
        .subcommand_required(true)
        .hide(true);
    let token = Arg::new("token").long("token").hide(true);
    program
        .subcommand(names)
        .mut_subcommand("cluster", |cluster| cluster.mut_subcommand("join", |join| join.arg(token)))
}

/// Runs the command if it uses an old name.
pub(super) fn run(matches: &ArgMatches) -> Option<Result<()>> {
    if let Some(names) = matches.subcommand_matches("names") {
        super::end_with_closed_pipe();
        return Some(dns::Command::from_arg_matches(names).map_err(Into::into).and_then(dns::run));
    }
    let join = matches.subcommand_matches("cluster")?.subcommand_matches("join")?;
    let (peer, token) = (join.get_one::<String>("peer")?, join.get_one::<String>("token")?);
    let target = AdminTarget::from_arg_matches(join).map_err(Into::into);
    Some(
        target
            .and_then(|target| cluster::formation::join_once(&target, peer.clone(), token.clone())),
    )
}
