//! `leasehold host list`: the reservations of the host database and of network.toml.

use super::{KeyArguments, PAGE_LEN, is_not_found, pages, printable};
use crate::client::{AdminClient, AdminTarget, escape};
use crate::terminal::output::{Listing, Output, OutputFormat, Row};
use anyhow::{Result, bail};
use clap::{Args, ValueEnum};
use ops_api::reservations::{
    ListedReservation, RESERVATIONS_PATH, ReservationPage, ReservationSource,
};
use ops_config::HostEntry;
use std::io::{self, BufWriter};

#[derive(Debug, Args)]
pub(crate) struct ListArguments {
    #[command(flatten)]
    keys: KeyArguments,
    /// Show only host reservations with this label
    #[arg(long)]
    label: Option<String>,
    /// The reservations to list, each with its source. Default: `all` in a table; JSON and CSV
    /// contain only the host database, without a source
    #[arg(long, value_enum)]
    source: Option<Source>,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Source {
    /// The host database, network.toml and RADIUS.
    All,
    /// The host database.
    Database,
    /// network.toml.
    #[value(alias = "network.toml")]
    File,
    /// The subscribers that RADIUS has accepted.
    Radius,
}

pub(super) fn run(arguments: ListArguments) -> Result<()> {
    let ListArguments { keys, label, source, output: Output { output }, target } = arguments;
    let api = AdminClient::new(&target)?;
    let mut listing = Listing::new(BufWriter::new(io::stdout().lock()), output);
    let label = label.map(|label| format!("&label={}", escape(&label)));
    let query = keys.query() + &label.unwrap_or_default();
    match (source, output) {
        (Some(_), _) | (None, OutputFormat::Table) => {
            with_sources(&api, source, &query, |rows| Ok(listing.page(&rows)?))?;
        }
        (None, _) => pages(&api, &query, |page| Ok(listing.page(&page.items)?))?,
    }
    Ok(listing.finish()?)
}

/// Lists the reservations of a source. Version 0.3.0 and earlier can list only the host database.
fn with_sources(
    api: &AdminClient,
    source: Option<Source>,
    query: &str,
    mut each: impl FnMut(Vec<ListedReservation>) -> Result<()>,
) -> Result<()> {
    let selection = match source {
        None | Some(Source::All) => "",
        Some(Source::Database) => "&source=database",
        Some(Source::File) => "&source=file",
        Some(Source::Radius) => "&source=radius",
    };
    match reservation_pages(api, &format!("{query}{selection}"), &mut each) {
        Err(error) if is_not_found(&error) => {}
        listed => return listed,
    }
    let limitation = format!(
        "{} runs an older version that cannot list the reservations in network.toml; to see them, \
         run `leasehold config show`",
        api.base()
    );
    match source {
        Some(Source::All | Source::File) => bail!(limitation),
        Some(Source::Database) => {}
        Some(Source::Radius) => return Ok(()),
        None => eprintln!("note: {limitation}"),
    }
    let listed =
        |host| ListedReservation { source: ReservationSource::Database, host, expression: None };
    pages(api, query, |page| each(page.items.into_iter().map(listed).collect()))
}

pub(super) fn reservation_pages(
    api: &AdminClient,
    query: &str,
    mut each: impl FnMut(Vec<ListedReservation>) -> Result<()>,
) -> Result<()> {
    let first = format!("{RESERVATIONS_PATH}?limit={PAGE_LEN}{query}");
    let mut path = first.clone();
    loop {
        let ReservationPage { items, next, .. } = api.get(&path)?;
        each(items)?;
        let Some(next) = next else { return Ok(()) };
        path = format!("{first}&after={}", escape(&next));
    }
}

/// Returns the reserved addresses and prefixes of both families.
pub(super) fn addresses(host: &HostEntry) -> impl Iterator<Item = &str> {
    let ipv6 = host.ipv6().into_iter().flat_map(|part| part.address.iter().chain(&part.prefix));
    host.address.iter().chain(ipv6).map(String::as_str)
}

/// Returns the subnets of both families to which a reservation is restricted.
pub(super) fn subnets(host: &HostEntry) -> String {
    let ipv6 = host.ipv6().and_then(|part| part.subnet.as_deref());
    Vec::from_iter(host.subnet.as_deref().into_iter().chain(ipv6)).join(" ")
}

impl Row for ListedReservation {
    const COLUMNS: &'static [&'static str] = &[
        "name",
        "source",
        "mac",
        "vpn",
        "subnet",
        "duid",
        "client_id",
        "circuit_id",
        "remote_id",
        "subscriber_id",
        "relay_id",
        "key",
        "match",
        "address",
        "hostname",
        "file",
        "classes",
        "blocked",
        "transfer",
        "note",
    ];
    const RARE: &'static [&'static str] = Self::COLUMNS.split_at(3).1;

    fn cells(&self) -> Vec<String> {
        let host = &self.host;
        vec![
            host.name.clone(),
            self.source.to_string(),
            host.mac.join(" "),
            host.vpn.clone().unwrap_or_default(),
            subnets(host),
            host.ipv6().map(|part| part.duid.join(" ")).unwrap_or_default(),
            host.client_id.join(" "),
            host.circuit_id.join(" "),
            host.remote_id.join(" "),
            host.subscriber_id.join(" "),
            host.relay_id.join(" "),
            host.key.join(" "),
            self.expression.clone().unwrap_or_default(),
            Vec::from_iter(addresses(host)).join(" "),
            host.hostname.clone().unwrap_or_default(),
            host.boot.file.clone().unwrap_or_default(),
            host.classes.join(" "),
            if host.blocked { "yes" } else { "" }.to_owned(),
            if host.transfer { "yes" } else { "" }.to_owned(),
            host.note.clone().unwrap_or_default(),
        ]
    }

    /// An expression or a note may have several lines.
    fn for_people(&self) -> impl IntoIterator<Item = (&'static str, String)> {
        let cells = Self::COLUMNS.iter().copied().zip(self.cells());
        let unprintable = cells.filter(|(_, text)| text.contains(char::is_control));
        let one_line = |text: String| printable(&Vec::from_iter(text.split_whitespace()).join(" "));
        let is_in_file = self.source == ReservationSource::File;
        let source = is_in_file.then(|| ("source", "network.toml".to_owned()));
        unprintable.map(move |(column, text)| (column, one_line(text))).chain(source)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;

    /// Returns a client of a member that has one host, and no `/v1/reservations`.
    fn older_member() -> AdminClient {
        #[derive(clap::Parser)]
        struct Arguments {
            #[command(flatten)]
            target: AdminTarget,
        }
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        std::thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let lines = BufReader::new(&stream).lines().map_while(io::Result::ok);
                let head = Vec::from_iter(lines.take_while(|line| !line.is_empty()));
                let (status, body) = match head[0].starts_with("GET /v1/hosts?limit=5000&label=a ")
                {
                    true => (200, r#"{"items":[{"name":"printer"}],"next":null,"total":1}"#),
                    false => (404, r#"{"type":"","title":"","status":404,"detail":"no route"}"#),
                };
                let head = format!("HTTP/1.1 {status} -\r\nconnection: close");
                write!(stream, "{head}\r\ncontent-length: {}\r\n\r\n{body}", body.len()).unwrap();
            }
        });
        let words = ["list", "--admin", &url];
        AdminClient::new(&<Arguments as clap::Parser>::parse_from(words).target).unwrap()
    }

    #[test]
    fn an_older_member_lists_only_its_host_database() {
        let api = older_member();
        let list = |source| {
            let mut cells = Vec::new();
            let each = |rows: Vec<ListedReservation>| {
                cells.extend(rows.iter().map(|row| row.cells()[..2].join(" ")));
                Ok(())
            };
            with_sources(&api, source, "&label=a", each).map(|()| cells)
        };
        for source in [None, Some(Source::Database)] {
            assert_eq!(list(source).unwrap(), ["printer database"]);
        }
        for source in [Source::All, Source::File] {
            assert!(list(Some(source)).unwrap_err().to_string().contains("older version"));
        }
    }
}
