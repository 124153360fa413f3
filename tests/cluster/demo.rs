//! `leasehold demo`, which most people run first.

use std::net::UdpSocket;
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use tests::member::binary;
use tests::process;

use crate::machine_alone;

#[test]
fn the_demonstration_shows_what_it_promises() -> Result<()> {
    let _machine = machine_alone();
    let child = process::spawn(&binary()?, |command| {
        command.args(["demo", "--clients", "200", "--kill-leader", "--exit-after", "20s"]);
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    })?;
    let output = child.wait_with_output().context("cannot wait")?;
    let said = String::from_utf8_lossy(&output.stdout);
    ensure!(output.status.success(), "{said}{}", String::from_utf8_lossy(&output.stderr));
    // The concentrator needs root. Without it, the test queries the servers over loopback.
    let is_alone = said.contains("left out    the access concentrator: this needs root");
    let shown = match is_alone {
        true => ["by dhcp-a: LeaseActive", "by dhcp-b: LeaseActive"],
        false => ["refused     10.77.255.253", "the servers sent it 200 leases"],
    };
    let with_ipv6 = ["200 got an address and a prefix", "and its IPv6 address and prefix"];
    let shown6: &[&str] = match (UdpSocket::bind("[::1]:0").is_ok(), is_alone) {
        (false, _) => &["left out    IPv6"],
        (true, true) => &with_ipv6,
        (true, false) => &[with_ipv6[1], "the routes of 200 prefixes were back"],
    };
    for words in shown.into_iter().chain(shown6.iter().copied()).chain([
        "of a pair and a witness",
        "200 served",
        "(SIGKILL), which led",
        "every client kept its address",
        "leasehold lease list",
    ]) {
        ensure!(said.contains(words), "{words:?} is not in:\n{said}");
    }
    Ok(())
}
