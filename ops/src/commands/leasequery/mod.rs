//! `leasehold leasequery`: queries one or several servers, reconciles the answers and prints them.
//!
//! It has one more exit status: 3 if all servers have answered and none has data.

mod arguments;

pub(crate) use arguments::Arguments;

use crate::terminal::output::{Listing, Row};
use crate::terminal::plural::counted;
use crate::terminal::progress::CommandProgress;
use anyhow::{Context, Result};
use ops_daemon::error::chain;
use server_requestor::{
    Collected, ConnectionNotice, Plan, Print, PrintedRecord, PrintedRecord6, Protocol, Query,
    Query6, QueryEvent, QueryFormat, QueryFormat6, QueryKey, QueryMode, QueryOutcome, QueryStatus,
    Reconciler, ServerIndex, ServerReport, collect, follow,
};
use std::io;
use std::process::ExitCode;

/// All servers have answered, and none has data.
const NOBODY_KNOWS: u8 = 3;

/// The output for one address family.
trait Family: Protocol {
    type Line: Row + Print<Record = Self::Record, Server = Self::Server>;

    /// Returns the meaning of [`QueryOutcome::Unknown`].
    fn unknown(query: &Self::Query) -> String;
}

const NO_LEASE: &str = "has no lease that matches this query";

impl Family for QueryFormat {
    type Line = PrintedRecord;

    fn unknown(query: &Query) -> String {
        match query.key {
            QueryKey::Address(address) => {
                format!(
                    "has no data about {address}; the address may be outside the subnets and \
                     pools that the server manages"
                )
            }
            _ => NO_LEASE.to_owned(),
        }
    }
}

impl Family for QueryFormat6 {
    type Line = PrintedRecord6;

    fn unknown(_: &Query6) -> String {
        NO_LEASE.to_owned()
    }
}

pub(crate) fn run(arguments: Arguments) -> Result<ExitCode> {
    match arguments.is_ipv6() {
        true => run_plan(arguments::plan6(&arguments)?, arguments),
        false => run_plan(arguments::plan(&arguments)?, arguments),
    }
}

fn run_plan<F: Family>(plan: Plan<F>, arguments: Arguments) -> Result<ExitCode> {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .context("cannot start threads")?;
    match plan.mode {
        QueryMode::Active => runtime.block_on(show_changes(&plan, &arguments)),
        QueryMode::Udp | QueryMode::Bulk => {
            let mut progress = CommandProgress::unknown_count("receiving leases");
            let see = |event: &QueryEvent<F::Record>| show_event(&plan, &mut progress, event);
            let collected = runtime.block_on(collect(&plan, see))?;
            drop(progress);
            // This comes after the queries. Before, a server that closes a connection would end the
            // command, too.
            super::end_with_closed_pipe();
            show(&plan, &collected, &arguments)
        }
    }
}

fn show_event<F: Family>(
    plan: &Plan<F>,
    progress: &mut CommandProgress,
    event: &QueryEvent<F::Record>,
) {
    match event {
        QueryEvent::Records(records) => progress.add(records.len() as u64),
        QueryEvent::Notice(server, ConnectionNotice::Retrying { error, wait }) => {
            let server = plan.servers[usize::from(server.0)];
            let (error, wait) = (chain(error), wait.as_secs_f32());
            progress.print(&format!("leasehold: {error}; retrying {server} in {wait:.1} s"));
        }
        QueryEvent::Notice(..) => {}
    }
}

impl Row for PrintedRecord {
    const COLUMNS: &'static [&'static str] = PrintedRecord::COLUMNS;

    fn cells(&self) -> Vec<String> {
        PrintedRecord::cells(self)
    }
}

impl Row for PrintedRecord6 {
    const COLUMNS: &'static [&'static str] = PrintedRecord6::COLUMNS;

    fn cells(&self) -> Vec<String> {
        PrintedRecord6::cells(self)
    }
}

/// The number of lines that are printed together.
const PAGE_LEN: usize = 5000;

fn show<F: Family>(
    plan: &Plan<F>,
    collected: &Collected<F::Record>,
    arguments: &Arguments,
) -> Result<ExitCode> {
    let out = io::BufWriter::new(io::stdout().lock());
    let mut listing = Listing::new(out, arguments.output.output);
    let lines = collected.known.iter().flat_map(|known| {
        let losers = known.losers().iter().map(|loser| F::Line::from_loser(loser, &plan.servers));
        std::iter::once(F::Line::from_best(known, &plan.servers)).chain(losers)
    });
    let superseded: Vec<_> = collected.known.superseded().collect();
    let shown = superseded.iter().filter(|_| arguments.show_all);
    let mut page = Vec::new();
    for line in lines.chain(shown.map(|loser| F::Line::from_loser(loser, &plan.servers))) {
        page.push(line);
        if page.len() == PAGE_LEN {
            listing.page(&page)?;
            page.clear();
        }
    }
    listing.page(&page)?;
    listing.finish()?;
    let disputed =
        collected.known.iter().filter(|known| known.is_disputed()).count() + superseded.len();
    if disputed > 0 {
        let hint =
            if arguments.show_all { "" } else { "; add --show-all to see every server's answer" };
        eprintln!(
            "leasehold: the servers disagree about {}; showing the most recent answer{hint}",
            counted(disputed, "address")
        );
    }
    Ok(verdict::<F>(&plan.queries, &collected.reports, collected.known.len()))
}

/// Returns the exit status, and prints the errors.
fn verdict<F: Family>(
    queries: &[F::Query],
    reports: &[ServerReport],
    known_len: usize,
) -> ExitCode {
    let mut known_without_lease = false;
    for report in reports {
        if let Some(error) = &report.error {
            eprintln!("leasehold: {}", chain(error));
        }
        if report.ignored_count > 0 {
            eprintln!(
                "leasehold: {} sent {} that did not match the query and will be ignored",
                report.server,
                counted(report.ignored_count, "record")
            );
        }
        for (query, outcome) in queries.iter().zip(&report.outcomes) {
            if let Some(explanation) = outcome.as_ref().and_then(|it| explain::<F>(query, it)) {
                eprintln!("leasehold: {} {explanation}", report.server);
            }
            known_without_lease |= *outcome == Some(QueryOutcome::NothingLeased);
        }
    }
    if let Some(warning) = incomplete_warning(reports) {
        eprintln!("leasehold: {warning}");
    }
    let complete_len = reports.iter().filter(|report| report.is_complete()).count();
    match (complete_len, known_len > 0 || known_without_lease) {
        (0, _) => ExitCode::FAILURE,
        (_, true) => ExitCode::SUCCESS,
        // The other servers may have data.
        (some, false) if some < reports.len() => ExitCode::FAILURE,
        (_, false) => {
            eprintln!("leasehold: no server has data that matches this query");
            ExitCode::from(NOBODY_KNOWS)
        }
    }
}

/// Names the servers without a complete reply, and says what that means for the result.
fn incomplete_warning(reports: &[ServerReport]) -> Option<String> {
    let incomplete = reports.iter().filter(|report| !report.is_complete());
    let servers: Vec<_> = incomplete.map(|report| report.server.to_string()).collect();
    (!servers.is_empty()).then(|| {
        format!(
            "{} did not answer completely, so leases may be missing or outdated; an address that \
             is not shown as active may still be leased",
            servers.join(" and ")
        )
    })
}

/// Returns the meaning of an answer that has more than records. The server's name precedes it.
fn explain<F: Family>(query: &F::Query, outcome: &QueryOutcome) -> Option<String> {
    Some(match outcome {
        QueryOutcome::Complete => return None,
        QueryOutcome::Refused(status) if status.status == QueryStatus::UnspecFail => {
            format!("cannot tell whether there is a lease: {status}")
        }
        QueryOutcome::Refused(status) => format!("refused the query: {status}"),
        QueryOutcome::NothingLeased => {
            "recognizes the queried client or address, but has no active lease for it".to_owned()
        }
        QueryOutcome::Shortened => {
            "may have more leases for this client than fit in a UDP reply; query over TCP (--tcp) \
             to list them all"
                .to_owned()
        }
        QueryOutcome::Unknown => F::unknown(query),
    })
}

/// Prints changes until the process is interrupted, or every server has failed permanently.
async fn show_changes<F: Family>(plan: &Plan<F>, arguments: &Arguments) -> Result<ExitCode> {
    let mut listing = Listing::new(Prompt(io::stdout()), arguments.output.output);
    let mut known = Reconciler::new(false);
    let mut written = Ok(());
    let following = follow(plan, |event| match event {
        QueryEvent::Notice(server, notice) => print_notice(plan, server, &notice),
        QueryEvent::Records(records) => {
            let lines: Vec<F::Line> = records
                .into_iter()
                .filter_map(|record| {
                    let now = known.add_change(record)?;
                    Some(F::Line::from_best(now, &plan.servers))
                })
                .collect();
            if !lines.is_empty() && written.is_ok() {
                written = listing.page(&lines);
            }
            if written.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::BrokenPipe) {
                // The pipe was closed, as in `… | head`.
                std::process::exit(0);
            }
        }
    });
    let reports = tokio::select! {
        reports = following => reports?,
        _ = tokio::signal::ctrl_c() => Vec::new(),
    };
    written?;
    listing.finish()?;
    match reports.is_empty() {
        true => Ok(ExitCode::SUCCESS),
        false => Ok(verdict::<F>(&plan.queries, &reports, known.len())),
    }
}

/// Writes immediately. A program that reads changes through a pipe needs them when they happen.
struct Prompt<W>(W);

impl<W: io::Write> io::Write for Prompt<W> {
    fn write(&mut self, octets: &[u8]) -> io::Result<usize> {
        let len = self.0.write(octets)?;
        self.0.flush()?;
        Ok(len)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

fn print_notice<F: Family>(plan: &Plan<F>, server: ServerIndex, notice: &ConnectionNotice) {
    let server = plan.servers[usize::from(server.0)];
    match notice {
        ConnectionNotice::Connected { secure: true } => {
            eprintln!("leasehold: {server}: connected with TLS")
        }
        ConnectionNotice::Connected { secure: false } => {
            eprintln!("leasehold: {server}: connected")
        }
        ConnectionNotice::Retrying { error, wait } => {
            eprintln!("leasehold: {}; next attempt in {} s", chain(error), wait.as_secs());
        }
        ConnectionNotice::CaughtUp => eprintln!("leasehold: {server}: caught up on lease updates"),
        ConnectionNotice::Gap { .. } => {
            eprintln!("leasehold: {server}: requesting missed lease updates")
        }
        ConnectionNotice::GapFilled => {
            eprintln!("leasehold: {server}: received the missed lease updates")
        }
        ConnectionNotice::GapLeft { error } => {
            let next = if error.may_pass() { "retrying" } else { "giving up" };
            eprintln!(
                "leasehold: cannot retrieve the missed lease updates: {}; the output may lack \
                 leases or their ends; {next}",
                chain(error)
            );
        }
    }
}

#[cfg(test)]
mod tests;
