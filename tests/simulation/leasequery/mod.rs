//! A requestor that asks every running server at random moments, also in the middle of a fault.
//!
//! `server-rules` answers its encoded queries (server.rs), and `server-requestor` decodes and
//! reconciles the replies (family.rs). judge.rs compares the result with what the clients were told,
//! in true time. A second requestor follows all servers by active leasequery (active.rs).
//!
//! Queries have their own random numbers and change no member, so they do not change a run.

mod active;
mod excuses;
mod family;
mod judge;
mod server;
pub(crate) mod stories;
mod truth;

pub(crate) use excuses::QueryCounts;

use crate::draws::Draws;
use crate::leased::Leased;
use crate::oracle::{ADDRESSES_LEN, address_of};
use crate::world::{World, trace};
use active::Follower;
use family::{Answer, Family};
use replication_ledger::{
    ActiveLeasequerySettings, LeasequerySettings, LedgerView, PastTime, Prefix, Prefix6, Role,
};
use server_requestor::{QueryFormat, QueryFormat6};
use std::net::{Ipv4Addr, Ipv6Addr};
use truth::Truth;

const ADDRESS: Ipv4Addr = Ipv4Addr::new(198, 51, 100, 1);
const ADDRESS6: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 0xffff, 0, 0, 0, 0, 1);
/// The average number of steps between two queries, unless `SIMULATE_QUERY_STEPS` is set.
const STEPS_PER_QUERY: u64 = 800;

pub(crate) struct Requestor {
    draws: Draws,
    steps_per_query: i64,
    /// The step after which the next query is sent.
    due: u64,
    pub(crate) truth: Truth,
    followers: (Follower<QueryFormat>, Follower<QueryFormat6>),
}

/// Returns the settings that permit the requestor.
pub(crate) fn settings(has_ipv6: bool) -> LeasequerySettings {
    LeasequerySettings {
        permitted: vec![Prefix { address: ADDRESS, len: 32 }],
        permitted6: Vec::from_iter(has_ipv6.then(|| Prefix6::single(ADDRESS6))),
        active: ActiveLeasequerySettings {
            enabled: true,
            insecure: true,
            idle_timeout_seconds: 5,
            ..ActiveLeasequerySettings::default()
        },
        ..LeasequerySettings::default()
    }
}

impl World {
    /// Starts the requestor if the cluster's format has true times. No client may have a lease yet.
    pub(crate) fn begin_queries(&mut self, seed: u64) {
        if self.nodes[0].table.globals().version >= PastTime::EXACT_SINCE {
            self.requestor = Some(Box::new(Requestor {
                draws: Draws::new(!seed),
                steps_per_query: crate::number("SIMULATE_QUERY_STEPS", STEPS_PER_QUERY) as i64,
                due: self.steps,
                truth: Truth::default(),
                followers: Default::default(),
            }));
        }
    }

    /// Sends the next query if it is due.
    pub(crate) fn query_if_due(&mut self) {
        if self.requestor.as_ref().is_none_or(|requestor| self.steps < requestor.due) {
            return;
        }
        self.with_requestor(|world, requestor| {
            let draws = &mut requestor.draws;
            requestor.due = world.steps + draws.between(1, 2 * requestor.steps_per_query) as u64;
            let is_ipv6 = world.has_ipv6 && !draws.one_in(3);
            let leases = world.leases_in_use(&requestor.truth, is_ipv6);
            match (draws.below(8), is_ipv6) {
                (0, false) => world.query_all::<QueryFormat>(&requestor.truth),
                (0, true) => world.query_all::<QueryFormat6>(&requestor.truth),
                (1, false) => requestor.followers.0.follow(world, draws),
                (1, true) => requestor.followers.1.follow(world, draws),
                _ => {
                    let lease = draws.pick(&leases).copied();
                    lease.into_iter().for_each(|lease| world.query_one(&requestor.truth, lease));
                }
            }
        });
    }

    /// Asks for every lease in both families, over UDP and in bulk.
    fn query_everything(&mut self) {
        self.with_requestor(|world, requestor| {
            let truth = &requestor.truth;
            for lease in [false, true].map(|is_ipv6| world.leases_in_use(truth, is_ipv6)).concat() {
                world.query_one(truth, lease);
            }
            world.query_all::<QueryFormat>(truth);
            if world.has_ipv6 {
                world.query_all::<QueryFormat6>(truth);
            }
        });
    }

    /// Lets the active requestors read from all servers, after they have reconnected if `reconnects`.
    fn follow_servers(&mut self, reconnects: bool) {
        self.with_requestor(|world, requestor| {
            requestor.followers.0.read_all(world, reconnects);
            if world.has_ipv6 {
                requestor.followers.1.read_all(world, reconnects);
            }
        });
    }

    /// Checks the tables of the active requestors. All faults must be repaired.
    pub(crate) fn check_followers(&mut self, leader: usize) {
        self.follow_servers(false);
        self.with_requestor(|world, requestor| {
            requestor.followers.0.check(world, &requestor.truth, leader);
            requestor.followers.1.check(world, &requestor.truth, leader);
        });
    }

    fn with_requestor(&mut self, act: impl FnOnce(&mut World, &mut Requestor)) {
        let Some(mut requestor) = self.requestor.take() else { return };
        for me in self.running_servers() {
            self.nodes[me].update_journal(self.now);
            requestor.truth.note_turn(&self.nodes[me], self.now);
        }
        act(self, &mut requestor);
        self.requestor = Some(requestor);
    }

    /// Returns the servers that answer. One that has lost its commit index in a repair does not.
    fn running_servers(&self) -> Vec<usize> {
        let answers = |me: &usize| {
            let node = &self.nodes[*me];
            node.role == Role::Server && node.applied >= node.commit_at_start
        };
        self.awake().into_iter().filter(answers).collect()
    }

    /// Returns the leases of one family that a client has ever had.
    fn leases_in_use(&self, truth: &Truth, is_ipv6: bool) -> Vec<Leased> {
        let leases = (0..ADDRESSES_LEN).map(address_of);
        leases.filter(|lease| lease.ipv6().is_some() == is_ipv6 && truth.has(*lease)).collect()
    }

    /// Asks every running server for one lease, over UDP.
    fn query_one(&mut self, truth: &Truth, lease: Leased) {
        trace!(self, "the requestor asks for {lease}");
        match lease {
            Leased::V4(_) => self.query_datagrams::<QueryFormat>(truth, lease),
            Leased::V6(_) => self.query_datagrams::<QueryFormat6>(truth, lease),
        }
    }

    fn query_datagrams<F: Family>(&mut self, truth: &Truth, lease: Leased) {
        let ask = |me: usize| family::ask_datagram::<F>(&self.nodes[me], self.now, lease);
        let answers: Vec<Answer<F>> = self.running_servers().into_iter().map(ask).collect();
        self.counts.queries.datagrams += 1;
        self.judge(truth, &answers, &[lease], false);
    }

    /// Asks every running server for all leases of a family, in bulk.
    fn query_all<F: Family>(&mut self, truth: &Truth) {
        trace!(self, "the requestor asks for all leases");
        let ask = |me: usize| family::ask_bulk::<F>(&self.nodes[me], self.now, None, None);
        let answers: Vec<Answer<F>> = self.running_servers().into_iter().map(ask).collect();
        self.counts.queries.bulks += 1;
        let leases = self.leases_in_use(truth, F::REQUESTOR.is_ipv6());
        self.judge(truth, &answers, &leases, F::REQUESTOR.is_ipv4());
    }
}
