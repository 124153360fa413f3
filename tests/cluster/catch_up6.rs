//! A DHCPv6 active leasequery (RFC 7653) that is interrupted while a network partition ends.

use std::net::{SocketAddrV6, TcpStream};
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use tests::client6::{Client6, LINK};
use tests::cluster::Cluster;
use tests::packet6::{Packet6, decode_lease, decode_options, option};
use tests::stream::{Connection, Framing};
use tests::wait::{self, TIMEOUT};

use crate::outage_fixture::{
    TOLERANCE, boot_into_isolation, network, unix_now, wait_for_isolation,
    wait_for_stored_authority,
};

const ACTIVELEASEQUERY: u8 = 22;
const QUERY_BY_LINK_ADDRESS: u8 = 4;
const LQ_QUERY: u16 = 44;
const CLIENT_DATA: u16 = 45;
const BASE_TIME: u16 = 100;
const START_TIME: u16 = 101;
const DATA_MISSING: u16 = 12;
const CATCH_UP_COMPLETE: u16 = 13;

/// The Unix time from which DHCPv6 counts base-time.
const YEAR_2000: i64 = 946_684_800;
/// `cluster.margin` in seconds. A catch-up begins this long before its start time.
const MARGIN: i64 = 1;

/// An active leasequery to one server, and what it has received.
struct ActiveQuery {
    connection: Connection,
    leases: Vec<String>,
    base_time: u32,
}

impl ActiveQuery {
    fn open(server: SocketAddrV6, start_time: Option<u32>) -> Result<Self> {
        let mut query = Packet6 { kind: ACTIVELEASEQUERY, xid: 1, ..Packet6::default() }
            .with(option::CLIENT_ID, Client6::new(999).duid)
            .with(LQ_QUERY, [&[QUERY_BY_LINK_ADDRESS][..], &LINK.octets()].concat())
            .with(option::OPTION_REQUEST, BASE_TIME.to_be_bytes());
        if let Some(start_time) = start_time {
            query = query.with(START_TIME, start_time.to_be_bytes());
        }
        let stream = TcpStream::connect(server)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        let mut connection = Connection::over(stream, Framing::Two);
        connection.send(&Framing::Two.frame(&query.encode()))?;
        Ok(ActiveQuery { connection, leases: Vec::new(), base_time: 0 })
    }

    /// Reads one message, and returns its status code.
    fn receive(&mut self) -> Result<Option<u16>> {
        let octets = self.connection.frame()?.context("the server closed the connection")?;
        let message = Packet6::decode(&octets)?;
        let base_time = message.option(BASE_TIME).with_context(|| format!("{message:?}"))?;
        self.base_time = u32::from_be_bytes(base_time.try_into()?);
        for (code, value) in decode_options(message.option(CLIENT_DATA).unwrap_or_default())? {
            let lease = decode_lease(code, &value)?.filter(|lease| lease.valid > 0);
            self.leases.extend(lease.map(|lease| lease.to_string()));
        }
        Ok(message.status())
    }

    /// Reads messages until `is_done` accepts the query and the status code of its last message.
    /// Keepalives would prevent the read timeout, so this has a time limit of its own.
    fn receive_until(
        &mut self,
        is_done: impl Fn(&Self, Option<u16>) -> bool,
    ) -> Result<Option<u16>> {
        let start = Instant::now();
        loop {
            let status = self.receive()?;
            if is_done(self, status) {
                return Ok(status);
            }
            ensure!(status.is_none(), "unexpected status {status:?}");
            ensure!(start.elapsed() < TIMEOUT, "only keepalives after {:?}", self.leases);
        }
    }

    /// Reads the catch-up. Returns false if the server says that data is missing.
    fn catch_up(&mut self) -> Result<bool> {
        let is_end = |_: &Self, status: Option<u16>| {
            matches!(status, Some(DATA_MISSING | CATCH_UP_COMPLETE))
        };
        Ok(self.receive_until(is_end)? == Some(CATCH_UP_COMPLETE))
    }
}

/// What a requestor keeps when its connection to a server ends.
struct Progress {
    leases: Vec<String>,
    base_time: u32,
}

/// Reconnects to a server. Checks that the requestor then has these leases, or has been told that
/// data is missing. Returns the new base-time.
fn misses_nothing(server: SocketAddrV6, before: &Progress, expected: &[String]) -> Result<u32> {
    let mut query = ActiveQuery::open(server, Some(before.base_time))?;
    let is_complete = query.catch_up()?;
    let received = [&before.leases[..], &query.leases].concat();
    ensure!(
        !is_complete || expected.iter().all(|lease| received.contains(lease)),
        "{server} sent CatchUpComplete after {received:?}, but {expected:?} were granted"
    );
    Ok(query.base_time)
}

// proves [AV-I6]
#[test]
#[ignore = "test-system: partitions a pair for several seconds"]
fn a_catch_up_has_the_leases_from_a_partition_or_says_that_data_is_missing() -> Result<()> {
    let settings = format!(
        "\n[cluster]\nmargin = '{MARGIN}s'\n\n\
         [leasequery.active]\nenabled = true\ninsecure = true\nidle_timeout = '1s'\n"
    );
    let mut cluster = Cluster::start6(2, false, &(network() + &settings))?;
    wait_for_stored_authority();
    let servers = cluster.servers6();
    // This succeeds once the second server has its share of the pools.
    wait::success(|| Client6::new(9).obtain(&cluster.relay6(1)?).map(drop))?;
    cluster.wait_level()?;
    cluster.members[1].kill()?;
    boot_into_isolation(&mut cluster, 1)?;
    wait_for_isolation(&cluster.members[0])?;

    let mut queries = Vec::new();
    let mut granted = Vec::new();
    for (server, number) in [(0, 1), (1, 2)] {
        queries.push(ActiveQuery::open(servers[server], None)?);
        granted.push(Client6::new(number).obtain(&cluster.relay6(server)?)?.leases());
    }
    // A catch-up from this base-time cannot find the leases by the time of their transaction.
    let late_enough = unix_now()? - YEAR_2000 + MARGIN + TOLERANCE;
    let mut progress = Vec::new();
    for mut query in queries {
        query.receive_until(|query, _| i64::from(query.base_time) >= late_enough)?;
        progress.push(Progress { leases: query.leases, base_time: query.base_time });
    }
    for server in [0, 1] {
        misses_nothing(servers[server], &progress[server], &granted[server])?;
    }

    // The first server keeps running, and the second one restarts before the merge.
    cluster.members[1].kill()?;
    cluster.members[1].start()?;
    cluster.wait_level()?;
    for server in [0, 1] {
        let base_time = misses_nothing(servers[server], &progress[server], &granted.concat())?;
        let is_complete = ActiveQuery::open(servers[server], Some(base_time))?.catch_up()?;
        ensure!(is_complete, "server {server} still sends DataMissing after the merge");
    }
    Ok(())
}
