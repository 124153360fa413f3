//! Hosts whose addresses, routes and interfaces a test may change. They need root.

use std::process::Command;

use anyhow::{Context, Result, ensure};
use tests::netns::Namespace;

fn ip(arguments: &str) -> Result<()> {
    let status = Command::new("ip").args(arguments.split(' ')).status().context("no `ip`")?;
    ensure!(status.success(), "ip {arguments}: {status}");
    Ok(())
}

/// A network namespace with nothing but loopback. Dropping it deletes it.
pub(crate) struct Host {
    pub(crate) name: String,
    pub(crate) namespace: Namespace,
}

impl Host {
    pub(crate) fn new(name: &str) -> Result<Host> {
        let name = format!("{name}-{}", std::process::id());
        ip(&format!("netns add {name}"))?;
        let host = Host { namespace: Namespace::named(&name), name };
        host.ip("link set lo up")?;
        Ok(host)
    }

    pub(crate) fn ip(&self, arguments: &str) -> Result<()> {
        ip(&format!("-n {} {arguments}", self.name))
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        let _ = ip(&format!("netns delete {}", self.name));
    }
}
