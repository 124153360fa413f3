//! A requestor that follows every server by active leasequery (RFC 7724, RFC 7653).
//!
//! It reconnects with the last base-time of each server, also when its clock has shifted, and fills a
//! gap by a bulk query, as `server_requestor::follow` does on sockets. When all faults are repaired,
//! its table must be right.

use super::family::{Family, Report, ask_bulk, connect, decode_stream};
use super::server::Connection;
use super::truth::Truth;
use crate::draws::Draws;
use crate::members::Node;
use crate::oracle::CLOCK_ERROR_MILLIS;
use crate::world::{World, trace};
use server_requestor::{ActiveStep, QueryMode, Reconciler, Resume, ServerClock};
use std::collections::BTreeMap;

pub(super) struct Follower<F: Family> {
    table: Reconciler<F::Record>,
    servers: BTreeMap<usize, Followed>,
}

/// The state for one server.
#[derive(Default)]
struct Followed {
    resume: Resume,
    stream: Option<Stream>,
    /// The time of the last query for the whole table.
    loaded_at: i64,
    /// The start and end times of bulk queries that have no complete answer yet.
    gaps: Vec<(Option<u32>, Option<u32>)>,
}

struct Stream {
    connection: Connection,
    clock: ServerClock,
    /// The start of the server's process.
    started_at: i64,
}

impl<F: Family> Default for Follower<F> {
    fn default() -> Follower<F> {
        Follower { table: Reconciler::new(false), servers: BTreeMap::new() }
    }
}

impl<F: Family> Follower<F> {
    /// Reads from every running server. Some connections break afterwards.
    pub(super) fn follow(&mut self, world: &mut World, draws: &mut Draws) {
        self.read_all(world, false);
        for followed in self.servers.values_mut().filter(|_| draws.one_in(2)) {
            followed.stream = None;
        }
    }

    pub(super) fn read_all(&mut self, world: &mut World, reconnects: bool) {
        for me in world.running_servers() {
            let followed = self.servers.entry(me).or_default();
            let started_at = world.nodes[me].started_at;
            followed.stream.take_if(|stream| reconnects || stream.started_at != started_at);
            // A server that ends a stream may accept a new one at once.
            for _ in 0..2 {
                for record in followed.read::<F>(world, me) {
                    trace!(world, "the active requestor gets {:?}", F::report(&record));
                    self.table.add(record);
                }
                if followed.stream.is_some() {
                    break;
                }
            }
        }
    }

    /// Checks that the table has every lease that the leader has, and none that was released.
    // proves [A-25] [A-27] [Y-28]
    pub(super) fn check(&self, world: &mut World, truth: &Truth, leader: usize) {
        let table: Vec<Report> = self.table.iter().map(|known| F::report(&known.best)).collect();
        let loaded_at = self.servers.values().map(|followed| followed.loaded_at).max();
        for lease in world.leases_in_use(truth, F::REQUESTOR.is_ipv6()) {
            let entry = table.iter().find(|entry| entry.lease == lease);
            let entry = entry.map(|entry| Report {
                is_active: entry.is_active && entry.expires > Some(world.now - CLOCK_ERROR_MILLIS),
                ..*entry
            });
            let last = truth.of(lease).next();
            let judged = match (world.running_promise(lease), &entry) {
                (Some(promise), _) if !world.knows_promise(leader, lease, promise) => continue,
                (Some(promise), _) => world.judge_winner(truth, lease, promise, entry.as_ref()),
                // A stream has no journal records, and those of a removed server are never merged.
                (None, _) if last.is_some_and(|last| !world.nodes[leader].knows(last.proof)) => {
                    continue;
                }
                (None, Some(entry)) => {
                    // A DHCPv6 table lacks earlier ends, and a recovered server withholds expiries.
                    let is_streamed = last.map(|last| last.at) > loaded_at
                        && truth.lossy_recovery(world.lineages).is_none();
                    world.judge_end(truth, entry, F::REQUESTOR.is_ipv4() || is_streamed)
                }
                (None, None) => continue,
            };
            world.counts.queries.followed += u64::from(judged.is_ok());
            let in_table = |(why, excuse)| (format!("after active leasequery, {why}"), excuse);
            world.conclude(judged.map_err(in_table));
        }
    }
}

impl Followed {
    /// Returns the records that have arrived since the last call, and those of gaps.
    fn read<F: Family>(&mut self, world: &mut World, me: usize) -> Vec<F::Record> {
        let (node, now, mut records) = (&world.nodes[me], world.now, Vec::new());
        let mut stream = self.stream.take().unwrap_or_else(|| self.connect::<F>(node, now));
        let (octets, is_open) = stream.connection.read(node, now);
        // proves
        if is_open && !stream.connection.read(node, now).0.is_empty() {
            world.fail(format!("member {me} repeats changes in its active leasequery"));
            return records;
        }
        let mut steps = Vec::new();
        let replies = decode_stream::<F>(&octets, &mut stream.clock, node, now);
        if stream.clock.has_shifted() {
            return records;
        }
        for reply in replies {
            F::receive_active(&mut self.resume, reply, &mut steps).expect("the reply is in order");
        }
        self.stream = is_open.then_some(stream);
        for step in steps {
            match step {
                ActiveStep::Record(record) => records.push(record),
                ActiveStep::Alive => {}
                ActiveStep::CaughtUp => world.counts.queries.catch_ups += 1,
                ActiveStep::Gap { start_time, end_time } => {
                    world.counts.queries.gaps += 1;
                    self.gaps.push((Some(start_time), end_time));
                }
                ActiveStep::Ended(_) => self.stream = None,
            }
        }
        self.gaps.retain(|(start, end)| {
            let answer = ask_bulk::<F>(node, now, *start, *end);
            records.extend(answer.records);
            !answer.is_complete
        });
        records
    }

    fn connect<F: Family>(&mut self, node: &Node, now: i64) -> Stream {
        let start = self.resume.begin();
        if start.is_none() {
            (self.gaps, self.loaded_at) = (vec![(None, None)], now);
        }
        let connection = connect::<F>(node, now, QueryMode::Active, start, None);
        Stream { connection, clock: ServerClock::default(), started_at: node.started_at }
    }
}
