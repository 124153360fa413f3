//! `leasehold demo`, which most people run first.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tests::member::binary;
use tests::{process, wait};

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
    if binary()?.canonicalize()?.parent() == test.ancestors().nth(2) {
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
