//! What operators see of RADIUS, with a mock server.

mod configuration;
mod hosts;
mod status;
mod why;

use anyhow::{Result, ensure};
use serde_json::Value;
use tests::client::Client;
use tests::member::MemberProcess;
use tests::radius::{RadiusServer, SECRET};
use tests::wait;

/// Returns a dual-stack configuration with RADIUS. `keys` are further lines of `[radius]`.
fn network(servers: &[&RadiusServer], keys: &str) -> String {
    let servers = Vec::from_iter(servers.iter().map(|server| server.address.to_string()));
    format!(
        r#"
[radius]
servers = {servers:?}
accounting_servers = {servers:?}
secret = "{SECRET}"
nas_address = "192.0.2.1"
{keys}

[[subnet]]
prefix = "10.16.0.0/16"
pools = ["10.16.1.0-10.16.1.255"]
relays = ["127.0.1.1"]
radius = true

[[subnet6]]
prefix = "2001:db8:1::/64"
pools = ["2001:db8:1::1000-2001:db8:1::1fff"]
radius = true
"#
    )
}

/// Sends a JSON body with the method PUT, and returns the response.
fn put(at: &MemberProcess, path: &str, body: &Value) -> Result<String> {
    let request = ureq::put(format!("{}{path}", at.admin_url()));
    let request = request.header("authorization", at.authorization()?);
    let mut response = request.content_type("application/json").send(body.to_string())?;
    Ok(response.body_mut().read_to_string()?)
}

/// Returns the MAC address of the client with this number, which is its default user name.
fn mac(number: u32) -> String {
    Client::new(number).mac.map(|octet| format!("{octet:02x}")).join(":")
}

/// Waits until a command prints all these texts, and returns its output.
fn shows(at: &MemberProcess, command: &[&str], texts: &[&str]) -> Result<String> {
    let mut printed = String::new();
    wait::success(|| {
        let output = at.command(command)?;
        printed = String::from_utf8([output.stdout, output.stderr].concat())?;
        let missing = texts.iter().find(|text| !printed.contains(**text));
        ensure!(missing.is_none(), "{command:?} at {} lacks {missing:?}: {printed}", at.name);
        Ok(())
    })?;
    Ok(printed)
}
