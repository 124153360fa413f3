//! A requestor that asks all servers throughout the soak, also in the middle of a fault.
//!
//! Its subscribers take turns. Each renews at one server from a line that it never had, so the line in
//! a record shows which transaction the record describes. `leasehold leasequery` asks over UDP and in
//! bulk, in both families, and reconciles the replies. A server may fail to answer, but:
//!
//! - Each age is the real time since its transaction.
//! - The record of the newest renewal wins.
//! - No server denies an IPv4 lease. All servers had these leases before the first fault, except
//!   those that are added for a restore.

use std::net::{Ipv4Addr, SocketAddrV4, SocketAddrV6};
use std::process::Command;
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use tests::client::{Client, Relay};
use tests::client6::{Client6, Relay6};
use tests::lab::relay;
use tests::load::remote_id_of;
use tests::member::binary;
use tests::netns::Namespace;
use tests::packet::kind;
use tests::packet6::{Packet6, option};
use tests::random::Random;
use tests::requestor::{REMOTE_ID, sub_option};
use tests::task::Task;
use tests::wait;

use crate::stage::{Stage, wall_us};

const SUBSCRIBERS: u32 = 4;
const FIRST_SUBSCRIBER: u32 = 0x0700_0000;
const CIRCUIT_ID: u8 = 1;
/// The pause between two turns.
const PAUSE: Duration = Duration::from_millis(500);
/// How long a subscriber waits for its reply.
const PATIENCE: Duration = Duration::from_millis(500);
/// Whole seconds and a busy machine may shift a reported time by so much.
const TOLERANCE_SECONDS: i64 = 3;
/// The time between two renewals of one lease. It lets a requestor order them.
const RENEWAL_SECONDS: i64 = 2 * TOLERANCE_SECONDS + 1;
const DAY_SECONDS: i64 = 86_400;

pub(super) struct Requestor {
    state: Arc<Mutex<State>>,
    clients: Namespace,
    _task: Task<()>,
}

struct State {
    servers: Vec<SocketAddrV4>,
    servers6: Vec<SocketAddrV6>,
    subscribers: Vec<Subscriber>,
    random: Random,
    is_resting: bool,
    /// The number of checked records of subscribers that have moved, in DHCPv4 and DHCPv6.
    checked: [u64; 2],
    failure: Option<anyhow::Error>,
}

struct Subscriber {
    number: u32,
    is_after_backup: bool,
    lease: Lease,
    /// Its requests. The position of each is the name of its line.
    requests: Vec<Request>,
}

enum Lease {
    V4(Ipv4Addr),
    /// The last Reply, unless the subscriber must solicit.
    V6(Option<Packet6>),
}

/// The times of a request, in seconds since 1970.
#[derive(Debug)]
struct Request {
    sent: i64,
    /// A server may record an unanswered request at any later time, for example after a hang.
    answered: Option<i64>,
}

/// A line of the output of `leasehold leasequery --show-all`.
#[derive(Debug, Deserialize)]
struct Record {
    state: String,
    #[serde(alias = "interface_id")]
    circuit_id: Option<String>,
    last_transaction: Option<String>,
    server: String,
}

impl Record {
    fn line(&self) -> Option<usize> {
        self.circuit_id.as_ref()?.strip_prefix("line-")?.parse().ok()
    }
}

impl Requestor {
    pub(super) fn start(stage: &Stage, seed: u64) -> Result<Requestor> {
        let state = Arc::new(Mutex::new(State {
            servers: stage.cluster.servers(),
            servers6: stage.cluster.servers6(),
            subscribers: Vec::new(),
            random: Random::new(seed),
            is_resting: true,
            checked: [0; 2],
            failure: None,
        }));
        let shared = Arc::clone(&state);
        let _task = Task::start(Some(stage.lab.clients()), move |stop| {
            while !stop.load(Ordering::Relaxed) {
                wait::hold(PAUSE);
                let mut state = lock(&shared);
                if !state.is_resting && state.failure.is_none() {
                    state.failure = state.turn().err();
                }
            }
            Ok(())
        });
        let requestor = Requestor { state, clients: stage.lab.clients(), _task };
        (0..SUBSCRIBERS).try_for_each(|_| requestor.add_subscriber(stage))?;
        Ok(requestor)
    }

    /// Adds a subscriber in each family. The requestor must rest, and the cluster must be healthy.
    pub(super) fn add_subscriber(&self, stage: &Stage) -> Result<()> {
        let mut state = lock(&self.state);
        let number = FIRST_SUBSCRIBER + state.subscribers.len() as u32;
        let (server, sent) = (state.servers[0], seconds());
        let obtain = || client(number, 0).obtain_oddly(&Relay::bind(relay(5), server)?);
        let lease = Lease::V4(self.clients.run(obtain)?.yiaddr);
        let requests = vec![Request { sent, answered: Some(seconds()) }];
        let is_after_backup = state.subscribers.len() >= 2 * SUBSCRIBERS as usize;
        for (lease, requests) in [(lease, requests), (Lease::V6(None), Vec::new())] {
            state.subscribers.push(Subscriber { number, is_after_backup, lease, requests });
        }
        stage.merged()?;
        stage.cluster.wait_level()
    }

    /// Starts or stops the turns. The members cannot become level while subscribers renew.
    pub(super) fn set_resting(&self, is_resting: bool) {
        lock(&self.state).is_resting = is_resting;
    }

    /// Asks for the leases of the newest subscribers now.
    pub(super) fn ask_now(&self) -> Result<()> {
        let state = &mut *lock(&self.state);
        let mut places = (0..state.subscribers.len()).rev().take(SUBSCRIBERS as usize);
        self.clients.run(|| places.try_for_each(|place| state.ask(place)))
    }

    /// Returns the first wrong answer, or the number of checked records in DHCPv4 and DHCPv6.
    pub(super) fn check(&self) -> Result<[u64; 2]> {
        let mut state = lock(&self.state);
        state.failure.take().map_or(Ok(state.checked), Err)
    }
}

impl State {
    fn turn(&mut self) -> Result<()> {
        let server = self.random.below(self.servers.len());
        let is_due = |subscriber: &&mut Subscriber| {
            let last = subscriber.requests.last();
            last.is_none_or(|last| seconds() > last.answered.unwrap_or(last.sent) + RENEWAL_SECONDS)
        };
        for subscriber in self.subscribers.iter_mut().filter(is_due) {
            subscriber.move_on(self.servers[server], self.servers6[server])?;
        }
        let place = self.random.below(self.subscribers.len());
        self.ask(place)
    }

    /// Asks all servers for the lease of one subscriber.
    fn ask(&mut self, place: usize) -> Result<()> {
        let (subscriber, is_bulk) = (&self.subscribers[place], self.random.below(2) == 0);
        let mac = Client::new(subscriber.number).mac.map(|octet| format!("{octet:02x}")).join(":");
        let key = match &subscriber.lease {
            // RFC 6926 has no query by address.
            Lease::V4(_) if is_bulk => format!("--mac={mac}"),
            Lease::V4(address) => format!("--ip={address}"),
            Lease::V6(Some(reply)) => format!("--ip={}", reply.addresses()[0].address),
            Lease::V6(None) => return Ok(()),
        };
        let is_ipv6 = matches!(subscriber.lease, Lease::V6(_));
        let servers: Vec<String> = match is_ipv6 {
            true => self.servers6.iter().map(|server| format!("--server={server}")).collect(),
            false => self.servers.iter().map(|server| format!("--server={server}")).collect(),
        };
        let transport = match (is_bulk, is_ipv6) {
            (true, _) => ["--tcp", "--attempts=1"].as_slice(),
            (false, true) => &["--udp"],
            (false, false) => &["--udp", "--source-port=0"],
        };
        let mut command = Command::new(binary()?);
        command.args(["leasequery", "--show-all", "--output=json", "--timeout=1s", &key]);
        let began = seconds();
        // It fails if a server does not answer, and still prints the other records.
        let output = command.args(servers).args(transport).output()?;
        let records: Vec<Record> = match output.stdout.is_empty() {
            true => Vec::new(),
            false => serde_json::from_slice(&output.stdout).context("leasequery output")?,
        };
        let moved = records.iter().filter(|record| record.line() > Some(0));
        self.checked[usize::from(is_ipv6)] += moved.count() as u64;
        let judged = subscriber.judge(&records, self.servers.len(), seconds() - began);
        judged.with_context(|| format!("leasequery {key} {transport:?}: {records:?}"))
    }
}

impl Subscriber {
    /// Renews the lease at one server, from a new line.
    fn move_on(&mut self, server: SocketAddrV4, server6: SocketAddrV6) -> Result<()> {
        let (line, sent) = (self.requests.len(), seconds());
        let is_answered = match &mut self.lease {
            Lease::V4(address) => {
                let request = client(self.number, line).request_extension(*address);
                let reply = Relay::bind(relay(5), server)?.exchange(&request, PATIENCE);
                reply.is_ok_and(|reply| reply.kind() == kind::ACK)
            }
            Lease::V6(last) => {
                let (client, relay) = (client6(self.number, line), Relay6::bind(server6)?);
                let request = match last {
                    Some(reply) => Ok(client.renew(reply)),
                    None => {
                        relay.exchange(&client.solicit(), PATIENCE).map(|ad| client.request(&ad))
                    }
                };
                let reply = request.and_then(|request| relay.exchange(&request, PATIENCE)).ok();
                // A change of `identify_by` takes the lease from a client that moves (AV-S2).
                let has_lease =
                    |reply: &Packet6| matches!(reply.addresses()[..], [lease] if lease.valid > 0);
                let is_answered = reply.as_ref().is_some_and(has_lease);
                if reply.is_some() {
                    *last = reply.filter(has_lease);
                }
                is_answered
            }
        };
        self.requests.push(Request { sent, answered: is_answered.then(seconds) });
        Ok(())
    }

    /// True for the record that a restored server has, if this subscriber came after its backup.
    fn is_of_former_client(&self, record: &Record) -> bool {
        let reported = record.last_transaction.as_deref().and_then(parse_time);
        let is_earlier = |(reported, first): (i64, &Request)| reported < first.sent;
        self.is_after_backup
            && record.line().is_none()
            && reported.zip(self.requests.first()).is_some_and(is_earlier)
    }

    /// Judges the records of a query that took `took` seconds. The first one has won.
    // proves [AV-I6] [AV-T1]
    fn judge(&self, records: &[Record], servers: usize, took: i64) -> Result<()> {
        let mut lines = Vec::new();
        for (rank, record) in records.iter().enumerate() {
            if self.is_of_former_client(record) {
                ensure!(rank > 0 || records.len() == 1, "the address's former client wins");
                continue;
            }
            let Record { state, last_transaction, server, .. } = record;
            ensure!(state == "active", "{server} denies the lease");
            let line = record.line().with_context(|| format!("{server} names a wrong line"))?;
            let request = self.requests.get(line).context("no such line")?;
            let reported = last_transaction.as_deref().and_then(parse_time).context("no time")?;
            let latest = request.answered.unwrap_or_else(seconds) + took;
            ensure!(
                (request.sent - TOLERANCE_SECONDS..=latest + TOLERANCE_SECONDS).contains(&reported),
                "{server} reports the time {reported} for {request:?}"
            );
            lines.push(line);
        }
        let newest = self.requests.iter().rposition(|request| request.answered.is_some());
        let is_known = lines.len() == servers || lines.iter().any(|line| Some(*line) == newest);
        if let Some(&winner) = lines.first().filter(|_| is_known) {
            let is_right = Some(winner) == newest || self.requests[winner].answered.is_none();
            ensure!(is_right, "line {winner} wins, but the client has renewed on line {newest:?}");
        }
        Ok(())
    }
}

fn client(number: u32, line: usize) -> Client {
    let circuit = sub_option(CIRCUIT_ID, format!("line-{line}").as_bytes());
    let relay_agent = [circuit, sub_option(REMOTE_ID, &remote_id_of(number))].concat();
    Client { relay_agent: Some(relay_agent), ..Client::new(number) }
}

fn client6(number: u32, line: usize) -> Client6 {
    let mut client = Client6::new(number).only(option::IA_NA);
    client.relay_options.retain(|(code, _)| *code != option::INTERFACE_ID);
    client.relay_options.push((option::INTERFACE_ID, format!("line-{line}").into()));
    client
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().expect("the requestor does not panic")
}

fn seconds() -> i64 {
    (wall_us() / 1_000_000) as i64
}

/// Converts a time such as `2027-01-03T15:04:05Z` to seconds since 1970. It must be within twelve hours
/// of now, because only its time of day is read.
fn parse_time(text: &str) -> Option<i64> {
    let mut parts = text.split_once('T')?.1.strip_suffix('Z')?.split(':');
    let of_day = parts.try_fold(0, |sum, part| Some(sum * 60 + part.parse::<i64>().ok()?))?;
    let earliest = seconds() - DAY_SECONDS / 2;
    Some(earliest + (of_day - earliest).rem_euclid(DAY_SECONDS))
}
