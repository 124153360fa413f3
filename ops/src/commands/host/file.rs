//! `leasehold host import` and `export`.

use super::{pages, warn_of};
use crate::client::{AdminClient, AdminTarget, RequestRefused};
use crate::commands::record_file::{FileFormat, InputFile, OutputFile};
use crate::terminal::progress::CommandProgress;
use anyhow::{Result, ensure};
use clap::{Args, ValueEnum};
use ops_api::hosts::{CHANGES_LEN_MAX, HOSTS_PATH, HostOutcome, HostPage};
use ops_config::HostEntry;
use ops_tables::{CircuitIdSpaces, IPV4_HOST_COLUMNS_LEN, Record};
use std::io::{self, BufWriter};

#[derive(Debug, Args)]
pub(crate) struct ImportArguments {
    #[command(flatten)]
    input: InputFile,
    /// Overwrite existing host reservations that differ from those in the file
    #[arg(long)]
    replace: bool,
    /// How to interpret spaces in the circuit-id column of a CSV file. `split` treats them as
    /// separators between IDs, and `keep` treats them as part of a single ID. By default, the mode
    /// is detected for each cell, and ambiguous cells cause a warning
    #[arg(long, value_enum, value_name = "MODE")]
    circuit_id_spaces: Option<Spaces>,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Spaces {
    /// Treat spaces as separators between circuit IDs.
    Split,
    /// Treat each cell as a single circuit ID, including any spaces.
    Keep,
}

#[derive(Debug, Args)]
pub(crate) struct ExportArguments {
    /// The file format
    #[arg(long, value_enum, default_value_t)]
    format: FileFormat,
    #[command(flatten)]
    target: AdminTarget,
}

pub(super) fn import(arguments: &ImportArguments) -> Result<()> {
    let path = arguments.input.file.display();
    let spaces = match arguments.circuit_id_spaces {
        None => CircuitIdSpaces::Guess,
        Some(Spaces::Split) => CircuitIdSpaces::Split,
        Some(Spaces::Keep) => CircuitIdSpaces::Keep,
    };
    let entries = arguments.input.records("importing hosts", spaces)?;
    let api = AdminClient::new(&arguments.target)?;
    let target = format!("{HOSTS_PATH}?replace={}", arguments.replace);
    let (mut read, mut changed) = (0u64, 0u64);
    let mut waiting: Vec<HostEntry> = Vec::new();
    let mut first_line = 0;
    let mut send = |waiting: &mut Vec<HostEntry>, first_line: u64| -> Result<()> {
        let outcome: HostOutcome = api.post(&target, waiting).map_err(|error| {
            let advice = advice_after(&error, first_line);
            error.context(format!("{path}: {advice}"))
        })?;
        changed += outcome.changed;
        warn_of(&outcome);
        waiting.clear();
        Ok(())
    };
    for entry in entries {
        let (line, entry) = entry?;
        if waiting.is_empty() {
            first_line = line;
        }
        waiting.push(entry);
        read += 1;
        if waiting.len() == CHANGES_LEN_MAX {
            send(&mut waiting, first_line)?;
        }
    }
    if !waiting.is_empty() {
        send(&mut waiting, first_line)?;
    }
    println!("{read} hosts read, {changed} added or changed");
    Ok(())
}

/// Says what a failed call has imported, and what to do.
fn advice_after(error: &anyhow::Error, first_line: u64) -> String {
    match error.is::<RequestRefused>() {
        true => format!(
            "the hosts before line {first_line} were imported, but the rest were not; fix the \
             error and import the file again"
        ),
        false => format!(
            "the hosts before line {first_line} were imported, but the rest may not have been; \
             import the file again (hosts that were already imported will be skipped)"
        ),
    }
}

pub(super) fn export(arguments: &ExportArguments) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    // Members of a release without IPv6 refuse the question.
    let with_ipv6 = || api.get::<HostPage>(&format!("{HOSTS_PATH}?limit=1&kind=ipv6"));
    let has_ipv6 = arguments.format == FileFormat::Jsonl
        || with_ipv6().is_ok_and(|page| !page.items.is_empty());
    let len = if has_ipv6 { HostEntry::COLUMNS.len() } else { IPV4_HOST_COLUMNS_LEN };
    let out = BufWriter::new(io::stdout().lock());
    let mut file = OutputFile::new(out, arguments.format, &HostEntry::COLUMNS[..len])?;
    let mut progress = None;
    pages(&api, "", |page| {
        let new = || CommandProgress::count("exporting hosts", page.total);
        progress.get_or_insert_with(new).add(page.items.len() as u64);
        for host in page.items {
            ensure!(
                has_ipv6 || host.ipv6().is_none(),
                "the export is incomplete because IPv6 settings were added to a host reservation \
                 during the export; run the export again"
            );
            // Only this cluster knows the version.
            file.write(&HostEntry { version: None, ..host })?;
        }
        Ok(())
    })?;
    Ok(file.finish()?)
}
