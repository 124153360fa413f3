//! `leasehold status`: whether all clients are served, and what needs an operator.

use super::cluster::backup::date;
use crate::client::{AdminClient, AdminTarget};
use crate::terminal::output::{Listing, Output, OutputFormat, Row};
use anyhow::{Result, ensure};
use clap::Args;
use ops_api::verdict::{PROBLEMS_PATH, ProblemKind, ServiceProblem, Verdict};
use std::io;

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    /// Exit with status 1 unless all clients are known to be served
    #[arg(long)]
    check: bool,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    let verdict: Verdict = AdminClient::new(&arguments.target)?.get(PROBLEMS_PATH)?;
    match arguments.output.output {
        OutputFormat::Table => print!("{}", text(&verdict)),
        OutputFormat::Json => println!("{}", serde_json::to_string_pretty(&verdict)?),
        format => {
            let mut listing = Listing::new(io::stdout().lock(), format);
            listing.page(&verdict.items)?;
            listing.finish()?;
        }
    }
    ensure!(verdict.all_served || !arguments.check, "some clients cannot be served");
    Ok(())
}

/// Prints a warning for each server that lacks an address family of the configuration.
pub(super) fn warn_of_missing_families(api: &AdminClient) {
    // A member of an earlier release has no verdict, and no IPv6 either.
    let Ok(Verdict { items, .. }) = api.get(PROBLEMS_PATH) else { return };
    for problem in items.iter().filter(|it| it.kind == ProblemKind::MissingFamily) {
        let ServiceProblem { title, detail, advice, .. } = problem;
        println!("WARNING    {}. {detail} {advice}", title.replace(char::is_control, "\u{fffd}"));
    }
}

fn text(verdict: &Verdict) -> String {
    let mut lines = vec![format!("{}.", verdict.headline)];
    lines.extend(verdict.redundancy.iter().map(|headline| format!("{headline}.")));
    for ServiceProblem { severity, title, detail, advice, deadline, until, .. } in &verdict.items {
        lines.extend([String::new(), format!("{}: {title}", severity.to_string().to_uppercase())]);
        lines.push(format!("  {detail}"));
        lines.extend(deadline.map(|at| format!("  Act before {}.", date(at))));
        lines.extend(
            until.map(|at| format!("  This condition will clear automatically at {}.", date(at))),
        );
        lines.push(format!("  What to do: {advice}"));
    }
    // Names of members and networks are the text of users.
    let shown = |line: &String| line.replace(char::is_control, "\u{fffd}") + "\n";
    lines.iter().map(shown).collect()
}

impl Row for ServiceProblem {
    const COLUMNS: &'static [&'static str] = &["severity", "kind", "title", "advice"];

    fn cells(&self) -> Vec<String> {
        let ServiceProblem { severity, kind, title, advice, .. } = self;
        vec![severity.to_string(), kind.to_string(), title.clone(), advice.clone()]
    }
}
