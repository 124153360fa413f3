//! `leasehold demo`, which most people run first.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tests::member::binary;
use tests::{process, wait};

use crate::own_host::Host;

/// Rules for [`firewalled_host`]. Most firewalls accept all traffic on the loopback interface.
const ALL_LOOPBACK: &str = "meta iiftype loopback accept; meta oiftype loopback accept;";
const NO_TRAFFIC: &str = "";
/// With these words before it, root gets the same demo as other users.
const WITHOUT_TOOLS: [&str; 2] = ["env", "PATH=/nonexistent"];

/// Waits until the surviving server has granted each kind of lease to the continuous traffic.
fn await_traffic(said: &str) -> Result<()> {
    let data = said.lines().find_map(|line| line.split_once("lease list --data "));
    let (_, data) = data.context("the demo did not print a data directory")?;
    wait::success(|| {
        let mut list = Command::new(binary()?);
        list.args(["lease", "list", "--family", "all", "--output", "json", "--data", data]);
        let leases = String::from_utf8(list.output()?.stdout)?;
        let ipv4 = ["\"10.20.0.10\"", "10.21.", "10.22.", "10.23.", "10.30.", "iphone-"];
        let ipv6 = ["2001:db8:20:", "2001:db8:21:", "2001:db8:30:", "2001:db8:100:"];
        for text in ipv4.into_iter().chain(ipv6) {
            ensure!(leases.contains(text), "no lease contains {text}");
        }
        Ok(())
    })
}

/// Checks the output of a demo. Without `exit_after`, it is interrupted once its traffic arrives.
fn demo_shows(environment: &[&str], exit_after: Option<&str>, expected: &[&str]) -> Result<()> {
    let (program, (output, writer)) = (binary()?, std::io::pipe()?);
    let errors = writer.try_clone()?;
    let mut child = process::spawn(Path::new("env"), |command| {
        command.args(environment).arg(program).args(["demo", "--clients", "200", "--kill-leader"]);
        command.args(exit_after.map(|time| format!("--exit-after={time}")));
        command.stdin(Stdio::null()).stdout(writer).stderr(errors);
    })?;
    let mut said = String::new();
    let mut traffic = Ok(());
    for line in BufReader::new(output).lines() {
        let line = line?;
        if exit_after.is_none() && line.starts_with("up ") {
            traffic = await_traffic(&said);
            kill(Pid::from_raw(child.id().try_into()?), Signal::SIGINT)?;
        }
        said += &format!("{line}\n");
    }
    ensure!(child.wait().context("cannot wait")?.success(), "{said}");
    for words in expected.iter().chain(&[
        "with two servers and a witness",
        "200 served",
        "killed      the leader, ",
        "every client kept its address",
        "every client kept its IPv6 address and prefix",
        "leasehold lease list",
    ]) {
        ensure!(said.contains(words), "{words:?} is not in:\n{said}");
    }
    // `LEASEHOLD_BIN` may name a program that was built with another profile than this test.
    let test = std::env::current_exe()?;
    if binary()?.canonicalize()?.parent().is_some_and(|profile| test.starts_with(profile)) {
        ensure!(said.contains("this is a debug build") == cfg!(debug_assertions), "{said}");
    }
    traffic
}

#[test]
fn the_demo_serves_both_families_on_loopback() -> Result<()> {
    let expected = [
        "skipped     the IP source guard demonstration",
        "by dhcp-a: leaseactive",
        "by dhcp-b: leaseactive",
        "200 clients got an address and a prefix",
    ];
    // Without `unshare` and `ip`, root gets the same demo as other users.
    demo_shows(&["PATH=/nonexistent"], None, &expected)
}

#[test]
fn the_demo_cleans_up_and_exits_if_its_output_is_closed() -> Result<()> {
    let (program, folder, (_, writer)) = (binary()?, tempfile::tempdir()?, std::io::pipe()?);
    let mut child = process::spawn(Path::new("env"), |command| {
        command.arg("PATH=/nonexistent").arg(program).arg("demo").env("TMPDIR", folder.path());
        command.stdin(Stdio::null()).stdout(writer).stderr(Stdio::piped());
    })?;
    wait::until("the end of the demo", wait::TIMEOUT, || child.try_wait().ok().flatten())?;
    let errors = std::io::read_to_string(child.stderr.take().context("no pipe")?)?;
    ensure!(!errors.contains("panicked"), "{errors}");
    ensure!(folder.path().read_dir()?.next().is_none(), "the demo left files behind");
    Ok(())
}

#[test]
#[ignore = "test-system: needs root"]
fn the_demo_serves_both_families_behind_a_concentrator() -> Result<()> {
    let expected = [
        "blocked     traffic from 10.77.255.253",
        "recovered 200 leases from the servers",
        "the routes to 200 delegated prefixes were restored",
    ];
    demo_shows(&[], Some("30s"), &expected)
}

/// Returns a host that drops all input, output and forwarded traffic, except what `rules` accept.
fn firewalled_host(name: &str, rules: &str) -> Result<Host> {
    let host = Host::new(name)?;
    let chains = ["input", "output", "forward"].map(|hook| {
        format!("chain {hook} {{ type filter hook {hook} priority 0; policy drop; {rules} }};")
    });
    output_on(&host, &["nft", &format!("table inet host {{ {} }}", chains.join(" "))])?;
    Ok(host)
}

fn output_on(host: &Host, words: &[&str]) -> Result<String> {
    let output = host.namespace.command().args(words).output()?;
    ensure!(output.status.success(), "{words:?}: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?)
}

/// Runs a small demo on `host`, with the command `prefix` before it, and interrupts it once it is
/// up and `check` has seen its output. Returns whether it succeeded, and all of its output.
fn run_on(
    host: &Host,
    prefix: &[&str],
    check: impl Fn(&str) -> Result<()>,
) -> Result<(bool, String)> {
    let program = binary()?;
    let (output, writer) = std::io::pipe()?;
    let errors = writer.try_clone()?;
    let mut child = process::spawn(Path::new("env"), |command| {
        command.args(host.namespace.prefix()).args(prefix);
        command.arg(program).args(["demo", "--clients", "20"]);
        command.stdin(Stdio::null()).stdout(writer).stderr(errors);
    })?;
    let mut said = String::new();
    let mut checked = Ok(());
    for line in BufReader::new(output).lines() {
        let line = line?;
        said += &format!("{line}\n");
        if line.starts_with("up ") {
            checked = check(&said);
            kill(Pid::from_raw(child.id().try_into()?), Signal::SIGINT)?;
        }
    }
    let status = child.wait()?;
    checked.with_context(|| said.clone())?;
    Ok((status.success(), said))
}

/// Checks that the demo succeeds, and that its `skipped` lines contain exactly these texts.
fn demo_skips(host: &Host, prefix: &[&str], expected: &[&str]) -> Result<()> {
    let (succeeded, said) = run_on(host, prefix, |_| Ok(()))?;
    ensure!(succeeded && said.contains("20 served"), "{said}");
    let skipped: Vec<&str> = said.lines().filter(|line| line.starts_with("skipped ")).collect();
    let all_match = skipped.iter().zip(expected).all(|(line, text)| line.contains(text));
    ensure!(skipped.len() == expected.len() && all_match, "expected {expected:?} in:\n{said}");
    Ok(())
}

#[test]
#[ignore = "test-system: needs root"]
fn the_whole_demo_runs_behind_a_default_deny_firewall_and_leaves_the_host_alone() -> Result<()> {
    let host = firewalled_host("demo-firewall", ALL_LOOPBACK)?;
    // The first member has to use another admin port.
    let _busy = host.namespace.run(|| Ok(std::net::TcpListener::bind("127.0.0.1:6780")?))?;
    let network = || output_on(&host, &["sh", "-ec", "nft list ruleset; ip address; ip route"]);
    let before = network()?;
    let (succeeded, said) = run_on(&host, &[], |said| {
        ensure!(network()? == before, "the demo changed the host's network");
        host.namespace.run(|| await_traffic(said))
    })?;
    ensure!(succeeded && !said.contains("skipped"), "{said}");
    ensure!(said.contains("recovered 20 leases from the servers"), "{said}");
    Ok(())
}

#[test]
#[ignore = "test-system: needs root"]
fn if_loopback_is_blocked_root_loses_only_the_console_and_others_get_an_error() -> Result<()> {
    let host = firewalled_host("demo-no-loopback", NO_TRAFFIC)?;
    let reason = "this machine blocks TCP connections to 127.0.0.1";
    demo_skips(&host, &[], &[&format!("the console and the API: {reason}")])?;

    let tcp_only = firewalled_host("demo-no-udp", "meta l4proto tcp accept;")?;
    for (host, reason) in [(&host, reason), (&tcp_only, "blocks UDP between 127.0.0.1 and")] {
        let (succeeded, said) = run_on(host, &WITHOUT_TOOLS, |_| Ok(()))?;
        ensure!(!succeeded && said.contains(reason) && !said.contains("started"), "{said}");
    }
    Ok(())
}

#[test]
#[ignore = "test-system: needs root"]
fn the_demo_names_each_part_that_a_firewall_blocks_on_loopback() -> Result<()> {
    let rule = "ip saddr 127.0.0.0/24 ip daddr 127.0.0.0/24 accept;";
    let expected = [
        "source guard demonstration: cannot find the program `ip`",
        "IPv6: this machine blocks UDP between ::1 and ::1",
        "continuous traffic: this machine blocks UDP between 127.20.0.1 and",
    ];
    demo_skips(&firewalled_host("demo-narrow", rule)?, &WITHOUT_TOOLS, &expected)
}

#[test]
#[ignore = "test-system: needs root"]
fn the_demo_names_the_capability_that_it_lacks() -> Result<()> {
    let host = firewalled_host("demo-capabilities", ALL_LOOPBACK)?;
    for capability in ["sys_admin", "net_admin", "net_raw", "net_bind_service"] {
        let prefix = ["setpriv", &format!("--bounding-set=-{capability}")];
        demo_skips(&host, &prefix, &[&format!("CAP_{}", capability.to_uppercase())])?;
    }
    Ok(())
}

#[test]
#[ignore = "test-system: needs root"]
fn the_demo_continues_if_the_relay_agent_cannot_start_or_filter() -> Result<()> {
    // In a private mount namespace, the script `$0/wrapper` replaces the relay agent beside the
    // program `$1`.
    const REPLACE_RELAY: &str = r#"touch "$0/relay"; mount --bind "$1-relay" "$0/relay"
        chmod +x "$0/wrapper"; mount --bind "$0/wrapper" "$1-relay"; exec "$@""#;
    let host = firewalled_host("demo-no-relay", ALL_LOOPBACK)?;
    let directory = tempfile::tempdir()?;
    let path = directory.path().display().to_string();
    let without_nftables = format!(r#"exec setpriv --bounding-set=-net_admin {path}/relay "$@""#);
    for (wrapper, reason) in [
        ("exit 1", "leasehold-relay failed to start"),
        (&without_nftables, "the relay agent cannot use nftables"),
    ] {
        std::fs::write(directory.path().join("wrapper"), format!("#!/bin/sh\n{wrapper}\n"))?;
        demo_skips(&host, &["unshare", "--mount", "sh", "-ec", REPLACE_RELAY, &path], &[reason])?;
    }
    Ok(())
}
