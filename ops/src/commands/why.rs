//! `leasehold why`: the reasons why a client has no address, or an unexpected one.

use super::wait;
use crate::client::{AdminClient, AdminTarget, escape};
use crate::terminal::output::{Listing, Output, OutputFormat, Row};
use anyhow::Result;
use clap::Args;
use ops_api::why::{AskedServer, ClientExchange, WHY_PATH, Why};
use ops_config::value::display_duration;
use serde::Serialize;
use std::io::{self, Write};
use std::net::Ipv4Addr;

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    client: ClientArguments,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
struct ClientArguments {
    /// The client with this hardware address, in any usual spelling
    #[arg(long)]
    mac: Option<String>,
    /// The client with this client identifier
    #[arg(long, value_name = "HEX")]
    client_id: Option<String>,
    /// The clients with this circuit-id
    #[arg(long, value_name = "TEXT|0xHEX")]
    circuit_id: Option<String>,
    /// The clients with this remote-id, such as that of a modem
    #[arg(long, value_name = "TEXT|0xHEX")]
    remote_id: Option<String>,
    /// The clients with this subscriber-id
    #[arg(long, value_name = "TEXT|0xHEX")]
    subscriber_id: Option<String>,
    /// The client that has or requests this address. With the address of a relay agent: its
    /// messages that could not be decoded
    #[arg(long)]
    ip: Option<Ipv4Addr>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    let why: Why = api.get(&format!("{WHY_PATH}?{}", arguments.client.query()))?;
    for server in &why.servers {
        if let Some(problem) = &server.problem {
            let name = &server.name;
            eprintln!("{name} did not answer, so what it received is missing here: {problem}");
        }
    }
    let mut out = io::BufWriter::new(io::stdout().lock());
    match arguments.output.output {
        OutputFormat::Table => explain(&why, &mut out)?,
        format => {
            let mut listing = Listing::new(&mut out, format);
            listing.page(&why.items)?;
            listing.finish()?;
        }
    }
    Ok(out.flush()?)
}

impl ClientArguments {
    fn query(&self) -> String {
        let ip = self.ip.map(|ip| ip.to_string());
        let keys = [
            ("mac", &self.mac),
            ("client_id", &self.client_id),
            ("circuit_id", &self.circuit_id),
            ("remote_id", &self.remote_id),
            ("subscriber_id", &self.subscriber_id),
            ("ip", &ip),
        ];
        let given = keys.iter().find_map(|(key, text)| Some((key, text.as_ref()?)));
        given.map(|(key, text)| format!("{key}={}", escape(text))).unwrap_or_default()
    }
}

/// Prints each client with its exchanges, and then the meaning of the reasons.
fn explain(why: &Why, out: &mut impl Write) -> io::Result<()> {
    if why.items.is_empty() {
        return nothing_received(&why.servers, out);
    }
    let mut rest: Vec<&ClientExchange> = why.items.iter().collect();
    while let Some(first) = rest.first().copied() {
        let is_same = |item: &&ClientExchange| identity(item) == identity(first);
        let (of_client, others) = rest.into_iter().partition::<Vec<_>, _>(is_same);
        rest = others;
        writeln!(out, "{}", heading(&of_client))?;
        let rows: Vec<TableRow<'_>> =
            of_client.into_iter().map(|item| TableRow(item, name_of(item, &why.servers))).collect();
        let mut listing = Listing::new(&mut *out, OutputFormat::Table);
        listing.page(&rows)?;
        listing.finish()?;
        let mut waits: Vec<String> =
            rows.iter().flat_map(|row| &row.0.wait).map(wait::text).collect();
        waits.dedup();
        waits.iter().try_for_each(|wait| writeln!(out, "{wait}"))?;
        writeln!(out)?;
    }
    let mut explained: Vec<&str> = Vec::new();
    for item in &why.items {
        if let (Some(reason), Some(advice)) = (&item.reason, &item.advice)
            && !explained.contains(&reason.as_str())
        {
            writeln!(out, "{reason}: {advice}")?;
            explained.push(reason);
        }
    }
    Ok(())
}

fn nothing_received(servers: &[AskedServer], out: &mut impl Write) -> io::Result<()> {
    let since = servers.iter().filter_map(|server| {
        let seconds = server.started_seconds_ago?;
        Some(format!("{} (started {} ago)", server.name, display_duration(seconds)))
    });
    let since: Vec<String> = since.collect();
    if since.is_empty() {
        return writeln!(out, "no server answered; see `leasehold cluster status`");
    }
    writeln!(
        out,
        "No message of this client is known to {}. Either it sent none for a long time, or its \
         messages do not arrive: check the client and its line, then whether the relay agent sends \
         to all servers (`tcpdump port 67`).",
        since.join(" and ")
    )
}

fn identity(item: &ClientExchange) -> (&Option<String>, &Option<String>) {
    (&item.mac, &item.client_id)
}

/// Returns the heading of a client, with all its known identifiers.
fn heading(items: &[&ClientExchange]) -> String {
    let known = |field: fn(&ClientExchange) -> Option<String>| items.iter().find_map(|i| field(i));
    let parts = [
        ("client-id ", known(|item| item.client_id.clone())),
        ("circuit-id ", known(|item| item.circuit_id.clone())),
        ("remote-id ", known(|item| item.remote_id.clone())),
        ("subscriber-id ", known(|item| item.subscriber_id.clone())),
        ("VPN ", known(|item| item.vpn.clone())),
        ("subnet ", known(|item| item.subnet.clone())),
        ("classes ", known(|item| item.classes.as_ref().map(|classes| classes.join(" ")))),
    ];
    let parts = parts.into_iter().filter_map(|(name, text)| {
        let text = text.filter(|text| !text.is_empty())?;
        Some(format!(", {name}{text}"))
    });
    let who = known(|item| item.mac.clone()).unwrap_or_else(|| "unknown client".to_owned());
    who + &parts.collect::<String>()
}

fn name_of<'a>(item: &ClientExchange, servers: &'a [AskedServer]) -> &'a str {
    let server = servers.iter().find(|server| server.member == item.member);
    server.map_or("", |server| &server.name)
}

/// An exchange below the heading of its client, with the name of the server.
#[derive(Serialize)]
struct TableRow<'a>(&'a ClientExchange, &'a str);

impl Row for TableRow<'_> {
    const COLUMNS: &'static [&'static str] =
        &["last", "times", "server", "message", "relay", "address", "reply", "reason"];

    fn cells(&self) -> Vec<String> {
        let TableRow(item, server) = self;
        let address =
            |address: Option<Ipv4Addr>| address.map(|a| a.to_string()).unwrap_or_default();
        vec![
            // Whole seconds are enough for people.
            format!("{} ago", display_duration(item.seconds_ago as u64)),
            item.count.to_string(),
            (*server).to_owned(),
            item.message.clone(),
            address(item.relay),
            address(item.address),
            item.reply.clone().unwrap_or_default(),
            item.reason.clone().unwrap_or_default(),
        ]
    }
}

impl Row for ClientExchange {
    const COLUMNS: &'static [&'static str] = &[
        "seconds_ago",
        "count",
        "member",
        "mac",
        "client_id",
        "circuit_id",
        "remote_id",
        "subscriber_id",
        "vpn",
        "subnet",
        "classes",
        "message",
        "relay",
        "address",
        "reply",
        "reason",
    ];

    fn cells(&self) -> Vec<String> {
        let or_empty = |text: &Option<String>| text.clone().unwrap_or_default();
        let address =
            |address: Option<Ipv4Addr>| address.map(|a| a.to_string()).unwrap_or_default();
        vec![
            self.seconds_ago.to_string(),
            self.count.to_string(),
            self.member.to_string(),
            or_empty(&self.mac),
            or_empty(&self.client_id),
            or_empty(&self.circuit_id),
            or_empty(&self.remote_id),
            or_empty(&self.subscriber_id),
            or_empty(&self.vpn),
            or_empty(&self.subnet),
            self.classes.as_ref().map(|classes| classes.join(" ")).unwrap_or_default(),
            self.message.clone(),
            address(self.relay),
            address(self.address),
            or_empty(&self.reply),
            or_empty(&self.reason),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn exchange(member: u64, mac: &str, reason: Option<&str>) -> ClientExchange {
        ClientExchange {
            seconds_ago: 61.9,
            count: 3,
            member,
            mac: Some(mac.to_owned()),
            client_id: None,
            circuit_id: None,
            remote_id: Some("modem-7".to_owned()),
            subscriber_id: None,
            vpn: None,
            subnet: (member == 1).then(|| "10.0.0.0/24".to_owned()),
            classes: (member == 1).then(|| vec!["phones".to_owned()]),
            message: "discover".to_owned(),
            relay: Some(Ipv4Addr::new(10, 0, 0, 1)),
            address: None,
            reply: None,
            reason: reason.map(str::to_owned),
            advice: reason.map(|reason| format!("What to do about {reason}.")),
            wait: None,
        }
    }

    fn explained(items: Vec<ClientExchange>) -> String {
        let server = |member, name: &str| AskedServer {
            member,
            name: name.to_owned(),
            started_seconds_ago: Some(3600),
            problem: None,
        };
        let servers = vec![server(1, "a"), server(2, "b")];
        let mut out = Vec::new();
        explain(&Why { items, next: None, servers }, &mut out).expect("memory takes it");
        String::from_utf8(out).expect("it is text")
    }

    #[test]
    fn clients_are_shown_one_by_one_and_each_reason_is_explained_once() {
        let items = vec![
            exchange(2, "02:00:00:00:00:01", Some("not_my_bucket")),
            exchange(1, "02:00:00:00:00:02", Some("no_address")),
            exchange(1, "02:00:00:00:00:01", Some("no_address")),
        ];
        let expected = "\
02:00:00:00:00:01, remote-id modem-7, subnet 10.0.0.0/24, classes phones
LAST      TIMES  SERVER  MESSAGE   RELAY     ADDRESS  REPLY  REASON
1m1s ago  3      b       discover  10.0.0.1  -        -      not_my_bucket
1m1s ago  3      a       discover  10.0.0.1  -        -      no_address

02:00:00:00:00:02, remote-id modem-7, subnet 10.0.0.0/24, classes phones
LAST      TIMES  SERVER  MESSAGE   RELAY     ADDRESS  REPLY  REASON
1m1s ago  3      a       discover  10.0.0.1  -        -      no_address

not_my_bucket: What to do about not_my_bucket.
no_address: What to do about no_address.
";
        assert_eq!(explained(items), expected);
    }

    #[test]
    fn an_unknown_client_is_told_apart_from_a_silent_cluster() {
        let text = explained(Vec::new());
        assert!(text.contains("a (started 1h ago) and b (started 1h ago)"), "{text}");
        let mut out = Vec::new();
        let why = Why { items: Vec::new(), next: None, servers: Vec::new() };
        explain(&why, &mut out).expect("memory takes it");
        assert!(out.starts_with(b"no server answered"));
    }
}
