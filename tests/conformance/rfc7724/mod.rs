//! RFC 7724: Active DHCPv4 Lease Query.

mod section_7_4;
mod section_8_1;
mod section_8_2;
mod section_8_4;
pub(crate) mod tls;

use std::net::Ipv4Addr;
use std::sync::LazyLock;
use std::time::Instant;

use anyhow::{Result, bail, ensure};
use tests::packet::{Packet, kind, option};
use tests::requestor::active_query;
use tests::site::{Shared, Site, status};
use tests::stream::{Connection, Framing};
use tests::wait::TIMEOUT;

/// Status codes of RFC 6926 §6.2.2 and RFC 7724 §5.2.2.
const QUERY_TERMINATED: u8 = 2;
const MALFORMED_QUERY: u8 = 3;
const DATA_MISSING: u8 = 5;
const CONNECTION_ACTIVE: u8 = 6;
const CATCH_UP_COMPLETE: u8 = 7;
const TLS_CONNECTION_REFUSED: u8 = 8;

/// The server of most tests. It permits connections without TLS, sends keep-alives at the shortest
/// interval, and has a history of a minute.
static SITE: Shared = LazyLock::new(|| {
    Site::start(
        r#"max_connections = 500
max_connections_per_requestor = 500

[leasequery.active]
enabled = true
insecure = true
idle_timeout = "1s"
history = "1m"
"#,
    )
});

fn site() -> Result<&'static Site> {
    tests::site::of(&SITE)
}

/// Returns the next message for which `wanted` is true. Other messages may be about the clients of
/// other tests.
fn until<S: std::io::Read + std::io::Write>(
    connection: &mut Connection<S>,
    what: &str,
    wanted: impl Fn(&Packet) -> bool,
) -> Result<Packet> {
    let start = Instant::now();
    while start.elapsed() < TIMEOUT {
        let message = connection.expect_message()?;
        if wanted(&message) {
            return Ok(message);
        }
    }
    bail!("after {TIMEOUT:?}: still no {what}")
}

/// Waits for a status with this code.
fn until_status<S: std::io::Read + std::io::Write>(
    connection: &mut Connection<S>,
    code: u8,
) -> Result<Packet> {
    until(connection, &format!("status {code}"), |message| {
        message.kind() == kind::LEASEQUERYSTATUS
            && status(message).is_some_and(|(it, _)| it == code)
    })
}

/// Waits for a message of this type about this address.
fn until_told<S: std::io::Read + std::io::Write>(
    connection: &mut Connection<S>,
    message_type: u8,
    address: Ipv4Addr,
) -> Result<Packet> {
    until(connection, &format!("type {message_type} about {address}"), |message| {
        message.kind() == message_type && message.ciaddr == address
    })
}

/// Returns a connection with an active query. The query runs, because a keep-alive has arrived.
fn active() -> Result<Connection> {
    let mut connection = site()?.open(Framing::Two)?;
    connection.ask(&active_query())?;
    until_status(&mut connection, CONNECTION_ACTIVE)?;
    Ok(connection)
}

/// Returns a query for all changes since this time.
fn since(start: u32) -> Packet {
    active_query().with(option::QUERY_START_TIME, start.to_be_bytes())
}

/// Checks that a query is refused: the server sends no binding, and closes the connection.
fn ends_without_data<S: std::io::Read + std::io::Write>(
    connection: &mut Connection<S>,
) -> Result<()> {
    while let Some(message) = connection.message()? {
        ensure!(message.kind() == kind::LEASEQUERYSTATUS, "{message:?}");
        ensure!(status(&message).is_some_and(|(code, _)| code != 0), "{message:?}");
    }
    Ok(())
}
