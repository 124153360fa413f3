//! A proxy that the environment names never sees the administrator's token.

use std::io::ErrorKind;
use std::net::TcpListener;
use std::process::{Command, Stdio};

use anyhow::{Result, ensure};
use tests::cluster::Cluster;
use tests::member::{binary, clear_environment};
use tests::wait;

const VARIABLES: [&str; 6] =
    ["ALL_PROXY", "all_proxy", "HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy"];

#[test]
fn commands_call_their_member_directly_whatever_proxy_is_named() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let proxy = TcpListener::bind("127.0.0.1:0")?;
    proxy.set_nonblocking(true)?;
    for variable in VARIABLES {
        let mut command = Command::new(binary()?);
        clear_environment(command.args(["lease", "list"])).stdout(Stdio::null());
        command.env("LEASEHOLD_DATA", cluster.members[0].data_dir());
        let mut child = command.env(variable, format!("http://{}", proxy.local_addr()?)).spawn()?;
        let mut was_called = false;
        let status = wait::until("end of the command", wait::TIMEOUT, || {
            let status = child.try_wait().ok().flatten();
            was_called |= !proxy.accept().is_err_and(|error| error.kind() == ErrorKind::WouldBlock);
            status
        })?;
        ensure!(!was_called, "the proxy in {variable} was called");
        ensure!(status.success(), "with {variable}: {status}");
    }
    Ok(())
}
