//! Runs the failover example of the README, and compares its output with that of a real cluster.
//!
//! The cluster is on loopback, so the README's addresses are translated. Only times and column
//! widths are ignored.

use anyhow::{Context, Result, ensure};
use std::collections::BTreeMap;
use tests::client::Client;
use tests::cluster::{Cluster, has_its_share, wait_until_redundant};
use tests::member::MemberProcess;
use tests::pages::root;
use tests::requestor::sub_option;
use tests::wait;

const CIRCUIT_ID: u8 = 1;
const REMOTE_ID: u8 = 2;

/// Returns the contents of the code blocks with this info string.
fn blocks<'a>(page: &'a str, info: &str) -> Vec<&'a str> {
    page.split("```").filter_map(|block| block.strip_prefix(info)?.strip_prefix('\n')).collect()
}

/// Masks timestamps and the length of the outage, and collapses the padding of table columns.
fn normalize(output: &str) -> String {
    let mask_timestamp = |word| {
        let shape = str::replace(word, |c: char| c.is_ascii_digit(), "0");
        if shape.starts_with("0000-00-00T00:00:00Z") { "TIME" } else { word }
    };
    let normalize_line = |line| {
        let words: Vec<&str> = str::split_whitespace(line).map(mask_timestamp).collect();
        let line = words.join(" ");
        match line.split_once(" unreachable for ") {
            Some((subject, _)) => format!("{subject} unreachable for DURATION"),
            None => line,
        }
    };
    output.lines().map(normalize_line).collect::<Vec<_>>().join("\n")
}

/// Replaces each word of the README that names an address.
fn translate(text: &str, addresses: &BTreeMap<&str, String>) -> String {
    let translate_word = |piece: &str| {
        let word = piece.trim_end();
        addresses.get(word).map_or(piece.to_owned(), |address| piece.replace(word, address))
    };
    text.split_inclusive(char::is_whitespace).map(translate_word).collect()
}

/// Runs the command in the first line of a session. The other lines must be its standard output,
/// followed by its standard error.
fn check_session(member: &MemberProcess, session: &str) -> Result<()> {
    let (command, expected) = session.split_once('\n').context("a session has no output")?;
    let (_, arguments) = command.split_once(" leasehold ").context("not a leasehold command")?;
    let output = member.command(&arguments.split(' ').collect::<Vec<_>>())?;
    let printed = String::from_utf8([output.stdout, output.stderr].concat())?;
    ensure!(
        output.status.success() && normalize(&printed) == normalize(expected),
        "README.md has:\n{session}\nbut the command ({}) printed:\n{printed}",
        output.status
    );
    Ok(())
}

#[test]
fn the_failover_example_has_real_output() -> Result<()> {
    let readme = std::fs::read_to_string(root().join("README.md"))?;
    let sessions = blocks(&readme, "shell-session");
    ensure!(sessions.len() == 2, "README.md must show the status and a leasequery");
    // On loopback, the relay agent cannot have an address in the subnet that it serves.
    let network = blocks(&readme, "toml network")
        .concat()
        .replace("[[subnet]]", "[[subnet]]\nrelays = ['127.0.1.1']")
        .replace("192.0.2.20/32", "127.0.0.1/32");

    let mut cluster = Cluster::unformed(2, true)?;
    for (member, name) in cluster.members.iter_mut().zip(["dhcp-a", "dhcp-b", "witness"]) {
        member.name = name.to_owned();
        member.configure("")?;
    }
    let mut cluster = cluster.started(&network)?;
    for id in [1, 2] {
        has_its_share(&cluster.members[0], id)?;
    }
    wait_until_redundant(&cluster)?;

    let line = [sub_option(CIRCUIT_ID, b"eth/7"), sub_option(REMOTE_ID, b"modem-7")].concat();
    let client = Client { mac: [0, 0x16, 0x3e, 0, 0, 7], client_id: None, relay_agent: Some(line) };
    let ack = client.obtain(&cluster.relay(1, 0)?)?;
    cluster.members[0].kill()?;

    let servers = cluster.servers();
    let addresses = BTreeMap::from([
        ("192.0.2.1", servers[0].to_string()),
        ("192.0.2.1:67", servers[0].to_string()),
        ("192.0.2.2", servers[1].to_string()),
        ("192.0.2.2:67", servers[1].to_string()),
        // The address depends on how the pool was divided between the servers.
        ("10.16.1.0", ack.yiaddr.to_string()),
    ]);
    for session in sessions {
        let session = translate(session, &addresses);
        // The survivors need a few seconds to record the failure.
        wait::success(|| check_session(&cluster.members[1], &session))?;
    }
    Ok(())
}

#[test]
fn only_times_and_padding_are_masked() {
    let output = "a is unreachable for 1m 7s\n\n10.16.1.0   active  2027-01-03T11:30:33Z  eth/7";
    assert_eq!(normalize(output), "a is unreachable for DURATION\n\n10.16.1.0 active TIME eth/7");
}
