//! `leasehold lease import` and `export`: leases as a file.

use crate::client::{AdminClient, AdminTarget, RequestRefused, escape};
use crate::commands::family::Ipv6Items;
use crate::commands::pages;
use crate::commands::record_file::{FileFormat, InputFile, OutputFile, Rereadable, next_batch};
use crate::terminal::plural::counted;
use crate::terminal::progress::CommandProgress;
use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};
use ops_api::hosts::CHANGES_LEN_MAX as LEN_MAX;
use ops_api::lease_file6::{LeaseImport6, LeaseRecord6};
use ops_api::leases::{LEASES_PATH, Lease, LeaseImport, LeaseRecord, LeaseState};
use ops_api::leases6::{Assignment6, LEASES6_PATH, Lease6};
use ops_api::subnets::{Pool, SUBNETS_PATH, SubnetPage};
use ops_tables::{Checked, CircuitIdSpaces, Problem, Problems, Record};
use serde::de::DeserializeOwned;
use std::fmt::Display;
use std::io::{self, BufWriter};
use std::time::{Duration, Instant};

/// Leases imported with the first call. They cross a link of 1 Mbit/s twice within a second.
const FIRST_PART_LEN: usize = 500;
/// The most leases that are named when they are left out.
const NAMED_LEN_MAX: usize = 20;

/// The states of the leases in a file.
const STATES: [&str; 2] = ["active", "declined"];

#[derive(Debug, Args)]
pub(crate) struct ImportArguments {
    #[command(flatten)]
    input: InputFile,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
pub(crate) struct ExportArguments {
    /// The file format
    #[arg(long, value_enum, default_value_t)]
    format: FileFormat,
    /// The address family to export. IPv4 and IPv6 leases must be exported to separate files.
    /// Default: ipv4
    #[arg(long, value_enum)]
    family: Option<FileFamily>,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Clone, Copy, Debug, Default, ValueEnum)]
enum FileFamily {
    #[default]
    Ipv4,
    Ipv6,
}

pub(crate) fn import(arguments: &ImportArguments) -> Result<()> {
    let mut file = arguments.input.open()?;
    if ops_tables::has_ipv6_leases(&mut file) {
        return import_parts(arguments, file, |api, part: &[LeaseRecord6]| {
            let LeaseImport6 { imported, left_out, uncounted } = api.post(LEASES6_PATH, &part)?;
            let lines =
                left_out.into_iter().map(|lease| named(&lease.prefix, lease.vpn, &lease.reason));
            Ok(ImportResult { imported, left_out: lines.collect(), uncounted })
        });
    }
    import_parts(arguments, file, |api, part: &[LeaseRecord]| {
        let LeaseImport { imported, left_out, uncounted } = api.post(LEASES_PATH, &part)?;
        let lines = left_out.into_iter().map(|lease| named(&lease.ip, lease.vpn, &lease.reason));
        Ok(ImportResult { imported, left_out: lines.collect(), uncounted })
    })
}

/// The result of importing a part of a file, in either family.
struct ImportResult {
    imported: u64,
    /// A line for each lease that was left out.
    left_out: Vec<String>,
    uncounted: u64,
}

/// Returns the line for a lease that was left out.
fn named(lease: &dyn Display, vpn: Option<String>, reason: &str) -> String {
    let vpn = vpn.map_or(String::new(), |vpn| format!(" in VPN {vpn}"));
    format!("left out {lease}{vpn}: {reason}")
}

/// `post` sends one part.
fn import_parts<T: Record + Send>(
    arguments: &ImportArguments,
    file: Box<dyn Rereadable>,
    post: impl Fn(&AdminClient, &[T]) -> Result<ImportResult>,
) -> Result<()> {
    let path = arguments.input.file.display();
    let mut file = arguments.input.check(file, CircuitIdSpaces::default())?;
    let api = AdminClient::new(&arguments.target)?;
    let problems = unknown_vpns(&api, &file.checked)?;
    ensure!(problems.is_empty(), arguments.input.refusal(&problems));
    let (read, mut imported, mut left_out) = (file.checked.records_len, 0, Vec::new());
    let mut uncounted = 0;
    file.read("importing leases", |records| {
        let mut part_len = FIRST_PART_LEN;
        while let Some((lines, part)) = next_batch(records, part_len)? {
            let begun = Instant::now();
            let result = post(&api, &part).with_context(|| {
                format!("{path}: the leases from line {} onward were not imported", lines[0])
            })?;
            imported += result.imported;
            uncounted += result.uncounted;
            left_out.extend(result.left_out);
            part_len = next_part_len(part_len, begun.elapsed());
        }
        Ok(())
    })?;
    left_out.iter().take(NAMED_LEN_MAX).for_each(|line| println!("{line}"));
    if left_out.len() > NAMED_LEN_MAX {
        println!("and {} more", left_out.len() - NAMED_LEN_MAX);
    }
    println!("{} read, {imported} imported, {} left out", counted(read, "lease"), left_out.len());
    if uncounted > 0 {
        eprintln!(
            "Warning: the file does not show the class or key of {}. Such leases count toward a \
             class's limit only from their next renewal, so clients can exceed it until then.",
            counted(uncounted, "lease")
        );
    }
    ensure!(
        !arguments.input.strict || left_out.is_empty(),
        "--strict: some leases were left out of the import"
    );
    Ok(())
}

/// Asks the cluster about each VPN of a file. Nothing else makes it refuse a valid record.
fn unknown_vpns(api: &AdminClient, file: &Checked) -> Result<Problems> {
    let mut problems = Problems::default();
    for (vpn, line) in &file.vpns {
        match api.probe(&format!("{LEASES_PATH}?ip=0.0.0.0&vpn={}", escape(vpn))) {
            Err(error) if error.downcast_ref().is_some_and(RequestRefused::is_not_found) => {
                let cause = format!("vpn: there is no VPN `{vpn}` in network.toml");
                problems.add(Problem::new(*line, cause));
            }
            result => result?,
        }
        if problems.is_full() {
            break;
        }
    }
    Ok(problems)
}

/// Returns the number of leases for the next call. It grows only while the calls are quick: a log
/// entry that needs 2 s on a slow link costs the cluster its quorum (AV-D1).
fn next_part_len(len: usize, took: Duration) -> usize {
    if took < Duration::from_millis(500) { LEN_MAX.min(2 * len) } else { len }
}

pub(crate) fn export(arguments: &ExportArguments) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    let (what, format) = ("exporting leases", arguments.format);
    match arguments.family.unwrap_or_default() {
        FileFamily::Ipv4 => write_all(
            &api,
            LEASES_PATH,
            record,
            format,
            CommandProgress::count(what, lease_count(&api)?),
        ),
        FileFamily::Ipv6 => {
            write_all(&api, LEASES6_PATH, record6, format, CommandProgress::unknown_count(what))
        }
    }?;
    if arguments.family.is_none() {
        for state in STATES {
            let (noun, query) = (&format!("{state} IPv6 lease"), &format!("state={state}"));
            if let Some(count) = (Ipv6Items { api: &api, noun, path: LEASES6_PATH, query }).count()
            {
                eprintln!("Not exported: {count}; export IPv6 leases with --family ipv6");
            }
        }
    }
    Ok(())
}

fn write_all<L: DeserializeOwned, R: Record + serde::Serialize>(
    api: &AdminClient,
    path: &str,
    record: fn(L) -> R,
    format: FileFormat,
    mut progress: CommandProgress,
) -> Result<()> {
    let mut file = OutputFile::new(BufWriter::new(io::stdout().lock()), format, R::COLUMNS)?;
    for state in STATES {
        pages::for_each::<L>(api, path, &format!("&state={state}"), |page| {
            progress.add(page.items.len() as u64);
            page.items.into_iter().try_for_each(|lease| file.write(&record(lease)))
        })?;
    }
    Ok(file.finish()?)
}

/// Returns the number of leases in all pools. Reserved addresses outside of them are not counted.
fn lease_count(api: &AdminClient) -> Result<u64> {
    let page: SubnetPage = api.get(SUBNETS_PATH)?;
    let pools = page.items.iter().flat_map(|subnet| &subnet.pools);
    let exported = |pool: &Pool| {
        let states = pool.states.iter().filter(|(state, _)| STATES.contains(&&state[..]));
        states.map(|(_, count)| count).sum::<u64>()
    };
    Ok(pools.map(exported).sum())
}

fn record(lease: Lease) -> LeaseRecord {
    LeaseRecord {
        ip: lease.ip,
        vpn: lease.vpn,
        mac: Some(lease.mac),
        client_id: lease.client_id,
        hostname: lease.hostname,
        expires: lease.expires,
        cltt: Some(lease.cltt),
        giaddr: lease.giaddr,
        relay_agent_information: lease.relay_agent_information,
        state: (lease.state != LeaseState::Active).then(|| lease.state.to_string()),
        billing_class: None,
        billing_subclass: None,
    }
}

fn record6(lease: Lease6) -> LeaseRecord6 {
    let Assignment6 { prefix, vpn, duid, iaid, mac, hostname, .. } = lease.assignment;
    LeaseRecord6 {
        prefix,
        vpn,
        duid: Some(duid),
        iaid: Some(iaid),
        mac,
        hostname,
        expires: Some(lease.expires),
        preferred_until: Some(lease.preferred_until),
        cltt: Some(lease.cltt),
        relay_path: lease.relay_path,
        state: (lease.state != LeaseState::Active).then(|| lease.state.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parts_of_an_import_grow_only_on_a_quick_link() {
        let after = |len, millis| next_part_len(len, Duration::from_millis(millis));
        assert_eq!([after(500, 200), after(LEN_MAX, 200), after(500, 700)], [1000, LEN_MAX, 500]);
    }
}
