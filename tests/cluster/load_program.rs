//! `leasehold-load` in the pipelines of the shell suites.

use std::process::Command;

use anyhow::{Result, ensure};
use tests::cluster::Cluster;

#[test]
fn ask_succeeds_if_its_output_pipe_is_closed() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let (server, relay) = (cluster.servers()[0].to_string(), cluster.relay_address(1).to_string());
    let (reader, writer) = std::io::pipe()?;
    drop(reader);
    let output = Command::new(env!("CARGO_BIN_EXE_leasehold-load"))
        .args(["ask", "--server", &server, "--relay", &relay, "--remote-id", "1"])
        .stdout(writer)
        .output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}
