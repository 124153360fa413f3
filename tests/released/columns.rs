//! Every CSV column of a release keeps its name and position. New columns go at the end.

use std::fs::{self, File};
use std::process::Stdio;

use anyhow::Result;
use serde_json::Value;
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::Cluster;
use tests::{process, wait};

use crate::recording::{self, Results};

/// Commands that take `--output csv`.
const LISTINGS: &[&str] = &[
    "class list",
    "cluster certificates",
    "cluster status",
    "config history",
    "dns list",
    "dns list --family ipv6",
    "host history desk",
    "host list",
    "lease conflicts",
    "lease conflicts --family ipv6",
    "lease history --ip ADDRESS4",
    "lease history --ip ADDRESS6",
    "lease list",
    "lease list --family ipv6",
    "lease show ADDRESS4",
    "lease show ADDRESS6",
    "lease watch --after 0-0-0",
    "leasequery --tcp --server SERVER4 --mac MAC",
    "leasequery --tcp --server SERVER6 --ip ADDRESS6",
    "option list",
    "option list --family ipv6",
    "pool list 10.16.0.0/12",
    "prefix-pool list",
    "status",
    "subnet list",
    "subnet list --family ipv6",
    "token adopt --check",
    "token list",
    "wait list",
    "wait list --family ipv6",
    "why --ip ADDRESS4",
    "why --ip ADDRESS6",
];
/// Commands that take `--format csv`.
const EXPORTS: &[&str] = &["host export", "lease export", "lease export --family ipv6"];

/// Returns the first line of output. Does not wait for the exit, because `lease watch` has none.
fn header(cluster: &Cluster, arguments: &str) -> Result<Value> {
    let path = cluster.folder().join("output.csv");
    let output = File::create(&path)?;
    let mut child = process::spawn(&cluster.folder().join("launcher"), |command| {
        command.args(arguments.split(' ')).env("LEASEHOLD_DATA", cluster.members[0].data_dir());
        command.stdin(Stdio::null()).stdout(output).stderr(Stdio::null());
    })?;
    let header = wait::until(&format!("output of `{arguments}`"), wait::TIMEOUT, || {
        let has_exited = child.try_wait().ok()?.is_some();
        let line = fs::read_to_string(&path).ok()?.split_once('\n').map(|(line, _)| line.into());
        line.or(has_exited.then_some(Value::Null))
    });
    child.kill()?;
    child.wait()?;
    header
}

#[test]
fn csv_columns_match_the_releases() -> Result<()> {
    let cluster = recording::start_server()?;
    let (member, client) = (&cluster.members[0], Client::new(1));
    member.succeed(&["host", "add", "desk", "--mac", "00:00:5e:00:53:01"])?;
    let mut placeholders = vec![
        ("ADDRESS4", client.obtain(&cluster.relay(1, 0)?)?.yiaddr.to_string()),
        ("MAC", client.mac.map(|octet| format!("{octet:02x}")).join(":")),
        ("SERVER4", member.addresses.leasequery.to_string()),
    ];
    if let Some(server) = member.dhcp6 {
        let address = Client6::new(2).obtain(&cluster.relay6(0)?)?.addresses()[0];
        placeholders.extend([("ADDRESS6", address.to_string()), ("SERVER6", server.to_string())]);
    }
    let mut results = Results::new();
    for (commands, flag) in [(LISTINGS, "--output"), (EXPORTS, "--format")] {
        for command in commands.iter().filter(|it| member.dhcp6.is_some() || !it.ends_with('6')) {
            let mut arguments = format!("{command} {flag} csv");
            for (name, value) in &placeholders {
                arguments = arguments.replace(name, value);
            }
            results.insert((*command).to_owned(), header(&cluster, &arguments)?);
        }
    }
    if member.dhcp6.is_some() {
        member.succeed(&["host", "set", "desk", "--address", "2001:db8:1::7"])?;
        let header = header(&cluster, "host export --format csv")?;
        results.insert("host export, with an IPv6 host".to_owned(), header);
    }
    recording::compare("columns", &results, |_, _, new, old| {
        let new = format!("{},", new.as_str().unwrap_or_default());
        old.as_str().is_none_or(|old| new.starts_with(&format!("{old},")))
    })
}
