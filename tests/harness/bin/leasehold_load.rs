//! `leasehold-load`: tools for tests and measurements with many DHCP clients.
//! - `run` simulates clients behind relay agents or on one link, and `run6` those of DHCPv6.
//! - `nullserver` answers without any state, and shows the highest rate that `run` can reach.
//! - `lower-bound` only logs, replicates and replies, and shows the least that a lease must cost.
//! - `ask` and `bulk` are leasequery requestors. `bulk` only counts the messages of an answer.
//! - `traffic` sends packets of many subscribers through a concentrator.
//! - `check` compares the promises to clients with the leases that members list.

use std::io::{self, Write};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::atomic::AtomicBool;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::Result;
use clap::{Args, Parser, Subcommand};
use tests::check;
use tests::client::Relay;
use tests::load::{
    self, BulkReadOptions, LoadOptions, LoadOptions6, LowerBoundOptions, NullServerOptions,
    TrafficOptions,
};
use tests::requestor::{Key, draft_query, query};

#[derive(Parser)]
#[command(name = "leasehold-load", version, about, args_override_self = true)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
enum Command {
    /// Load servers and print a summary as JSON
    Run(Box<LoadOptions>),
    /// The same for DHCPv6
    Run6(Box<LoadOptions6>),
    /// Answer every client at once and remember none: the ceiling of the generator
    Nullserver(NullServerOptions),
    /// Only log each lease durably, replicate it and reply: the yardstick for a server's rate
    LowerBound(LowerBoundOptions),
    /// Ask one server about one lease over UDP (RFC 4388, RFC 6148, or the draft before them) and
    /// print the reply's options
    Ask(AskOptions),
    /// Ask one server in bulk (RFC 6926 over TCP), read as fast as it sends, and print a summary as
    /// JSON
    Bulk(BulkReadOptions),
    /// Send packets from all clients of earlier runs, and forged ones, through a concentrator while
    /// it is restarted, and print who passed when as JSON; needs root
    Traffic(Box<TrafficOptions>),
    /// Compare an ACK file with what members list; exit status 1 if a promise was lost
    Check(CheckOptions),
}

#[derive(Args)]
struct CheckOptions {
    /// The generator's ACK file; may be repeated, in the order of the runs
    #[arg(long, required = true, value_name = "FILE")]
    acks: Vec<PathBuf>,
    /// One member's `lease list --output json`; may be repeated
    #[arg(long, required = true, value_name = "FILE")]
    leases: Vec<PathBuf>,
    /// When the listings were taken, seconds since 1970; now if not given
    #[arg(long)]
    at: Option<u64>,
}

#[derive(Args)]
struct AskOptions {
    /// The server, ADDRESS:PORT
    #[arg(long, value_name = "ADDRESS:PORT")]
    server: SocketAddrV4,
    /// The requestor's own address, which is giaddr
    #[arg(long, value_name = "ADDRESS:PORT")]
    relay: SocketAddrV4,
    /// The address asked about
    #[arg(long, required_unless_present = "remote_id")]
    ip: Option<Ipv4Addr>,
    /// The simulated client whose access device is asked about, by its Remote-ID
    #[arg(long, value_name = "CLIENT", conflicts_with = "ip")]
    remote_id: Option<u32>,
    /// In the words of draft-ietf-dhc-leasequery-01, with its default numbers
    #[arg(long)]
    draft: bool,
}

fn main() -> ExitCode {
    match run(Arguments::parse().command) {
        Ok(code) => code,
        Err(error) => {
            eprintln!("leasehold-load: {error:#}");
            ExitCode::from(1)
        }
    }
}

fn run(command: Command) -> Result<ExitCode> {
    static NEVER: AtomicBool = AtomicBool::new(false);
    match command {
        Command::Run(options) => print_json(&load::run(&options, &NEVER)?)?,
        Command::Run6(options) => print_json(&load::run6(&options)?)?,
        Command::Nullserver(options) => load::serve_null(&options, &NEVER)?,
        Command::LowerBound(options) => load::serve_lower_bound(&options, &NEVER)?,
        Command::Ask(options) => ask(&options)?,
        Command::Bulk(options) => print_json(&load::bulk_read(&options)?)?,
        Command::Traffic(options) => print_json(&load::measure_traffic(&options)?)?,
        Command::Check(options) => return check(&options),
    }
    Ok(ExitCode::SUCCESS)
}

/// Ignores a closed pipe, as in `… | grep -q`, so that the exit status still shows the result.
fn print_line(line: &str) -> Result<()> {
    match writeln!(io::stdout(), "{line}") {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => Ok(written?),
    }
}

fn print_json(summary: &impl serde::Serialize) -> Result<()> {
    print_line(&serde_json::to_string(summary)?)
}

fn ask(options: &AskOptions) -> Result<()> {
    let relay = Relay::bind(options.relay, options.server)?;
    let key = match (options.ip, options.remote_id) {
        (Some(address), _) => Key::Ip(address),
        (None, client) => Key::RemoteId(load::remote_id_of(client.unwrap_or_default()).to_vec()),
    };
    let asked = if options.draft { draft_query(&key) } else { query(&key) };
    let reply = relay.exchange(&asked, Duration::from_secs(5))?;
    print_line(&format!("type {} ciaddr {}", reply.kind(), reply.ciaddr))?;
    for (code, value) in &reply.options {
        let octets: String = value.iter().map(|octet| format!("{octet:02x}")).collect();
        print_line(&format!("option {code} {octets}"))?;
    }
    Ok(())
}

fn check(options: &CheckOptions) -> Result<ExitCode> {
    let mut acks = Vec::new();
    for path in &options.acks {
        acks.extend(load::read_acks(path)?);
    }
    let listings = check::read_listings(&options.leases)?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH)?.as_secs();
    let checked = check::check(&acks, &listings, options.at.unwrap_or(now));
    for violation in &checked.violations {
        print_line(&violation.to_string())?;
    }
    let (count, members) = (checked.violations.len(), listings.len());
    print_line(&format!(
        "{} ACKs, {} standing promises on {members} members: {count} violations",
        checked.acks, checked.promises
    ))?;
    Ok(if count == 0 { ExitCode::SUCCESS } else { ExitCode::from(1) })
}
