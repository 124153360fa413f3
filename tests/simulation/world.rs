//! The state of one run: members, links, the true time, and the messages that are under way.

use crate::churn::Churn;
use crate::clients::Asker;
use crate::devices::Identity;
use crate::draws::Draws;
use crate::imports::PendingImport;
use crate::ipv6::POSITIONS_LEN;
use crate::leased::{Leased, mac_of};
use crate::leasequery::{QueryCounts, Requestor};
use crate::members::{Clocks, MEMBERS_LEN_MAX, Node};
use crate::oracle::{HOSTS_LEN, Oracle};
use crate::packets::Packets;
use crate::raft::Message;
use replication_ledger::{ClientKey, Command, HardwareAddress, MemberId, Role, Version};
use replication_member::{Event, limits};
use std::collections::{BTreeMap, BTreeSet};

pub(crate) const PROPOSAL_TIMEOUT_MILLIS: i64 = limits::PROPOSAL_TIMEOUT_MILLIS;
pub(crate) const MCLT_SECONDS: u32 = 60;
pub(crate) const MARGIN_SECONDS: u32 = 10;
pub(crate) const LEASE_SECONDS: u32 = 150;
/// True time at the start, in milliseconds since 1970. DHCPv6 has no times before the year 2000.
pub(crate) const START_MILLIS: i64 = 1_681_000_000_000;
const UNDER_WAY_LEN_MAX: usize = 48;

/// A message between two members.
pub(crate) struct Envelope {
    pub(crate) from: usize,
    pub(crate) to: usize,
    pub(crate) lineage: u64,
    pub(crate) message: Message,
}

/// A DHCP client. It has the same identifier in every VPN.
pub(crate) struct Client {
    pub(crate) key: ClientKey,
    pub(crate) hardware: HardwareAddress,
    /// The identifiers in its messages.
    pub(crate) identity: Identity,
    /// Its circuit. Two clients share one.
    pub(crate) circuit: u8,
    /// The client sends no request before this time.
    pub(crate) quiet_until: i64,
    /// The time at which it last gave up an address, by VPN. It ignores replies to earlier
    /// requests.
    pub(crate) gave_up_at: [i64; POSITIONS_LEN],
    /// The member to which it sends most requests.
    pub(crate) prefers: usize,
}

pub(crate) struct World {
    pub(crate) draws: Draws,
    pub(crate) now: i64,
    pub(crate) nodes: Vec<Node>,
    pub(crate) clients: Vec<Client>,
    pub(crate) under_way: Vec<Envelope>,
    /// Results of members' requests that have not arrived yet, with the position of the member.
    pub(crate) late_events: Vec<(usize, Event)>,
    /// Promises that a slow packet thread has decided but not proposed: member, number of the
    /// standing, request and commands.
    pub(crate) late_promises: Vec<(usize, u64, Asker, Vec<Command>)>,
    /// `None` if the clients go to the gates without DHCP messages.
    pub(crate) packets: Option<Packets>,
    /// Set if messages are copied, and clients move and restart.
    pub(crate) churn: Option<Churn>,
    /// Set in runs in which addresses belong to ports.
    pub(crate) ports: Option<crate::ports::Declaration>,
    /// True in runs in which every link uses RADIUS.
    pub(crate) has_radius: bool,
    /// Proposals that a connection delays for longer than any timeout, each with the time at which it
    /// was sent.
    pub(crate) held_back: Vec<(i64, Envelope)>,
    /// For each address, the longest such delay of a merge, in milliseconds.
    pub(crate) merge_delays: BTreeMap<Leased, i64>,
    /// Proposals that were applied once.
    pub(crate) applied_proposals: BTreeSet<(MemberId, u64)>,
    /// True if no message gets from the first member to the second.
    pub(crate) cut: [[bool; MEMBERS_LEN_MAX]; MEMBERS_LEN_MAX],
    pub(crate) loss_one_in: usize,
    /// The lease time that clients request, in seconds. It may be longer or shorter than the MCLT.
    pub(crate) lease_seconds: u32,
    /// Number of faults per 1,000 steps.
    pub(crate) trouble: usize,
    /// The VPN of most requests.
    pub(crate) busy_vpn: usize,
    /// The version to which an upgrade raises the cluster.
    pub(crate) version: Version,
    /// True if the cluster also serves IPv6.
    pub(crate) has_ipv6: bool,
    /// The number of pauses, of ten, that are too short to interrupt contact.
    pub(crate) calm: usize,
    /// True if packet threads propose a promise long after they have decided it.
    pub(crate) packets_are_slow: bool,
    /// One in so many requests is beyond a rate limit.
    pub(crate) beyond_rate_one_in: Option<usize>,
    /// Imports that are announced, and wait for the servers.
    pub(crate) imports: Vec<PendingImport>,
    /// True if members purge log entries that their images have.
    pub(crate) purges: bool,
    pub(crate) oracle: Oracle,
    /// `None` if the format of the cluster is too old for true times in leasequeries.
    pub(crate) requestor: Option<Box<Requestor>>,
    pub(crate) failure: Option<String>,
    pub(crate) steps: u64,
    pub(crate) healed: bool,
    /// True while invariant 7 is checked.
    pub(crate) checks_service: bool,
    pub(crate) lineages: u64,
    pub(crate) trace: Option<Vec<String>>,
    pub(crate) counts: Counts,
}

/// Counts of the events in a run. They show that every kind of event occurs.
#[derive(Clone, Debug, Default)]
pub(crate) struct Counts {
    pub(crate) entries: u64,
    pub(crate) elections: u64,
    pub(crate) crashes: u64,
    pub(crate) isolations: u64,
    pub(crate) returns: u64,
    pub(crate) merges: u64,
    pub(crate) assertions: u64,
    pub(crate) lossy: u64,
    pub(crate) false_ones: u64,
    pub(crate) memberships: u64,
    pub(crate) rejoined: u64,
    pub(crate) images: u64,
    pub(crate) drains: u64,
    pub(crate) imports: u64,
    pub(crate) repeats: u64,
    pub(crate) encoded_acks: u64,
    pub(crate) encoded_replies: u64,
    /// Replies with an address and a prefix.
    pub(crate) double_replies: u64,
    pub(crate) second_decisions: u64,
    /// Copies of DHCPv6 messages that a server decided.
    pub(crate) copies: u64,
    /// Leases of moved clients whose line was checked.
    pub(crate) lines: u64,
    pub(crate) leases6: u64,
    /// Proposed transfers of a lease to a new identity.
    pub(crate) transfers: u64,
    /// Proposed ends of leases whose devices have moved.
    pub(crate) vacated_ports: u64,
    /// Conflicts that a story with ports has caused on purpose.
    pub(crate) port_conflicts: u64,
    /// Replies with the address of a RADIUS host, for IPv4 and IPv6.
    pub(crate) radius_leases: [u64; 2],
    pub(crate) converged: u64,
    pub(crate) histories: u64,
    /// Checks of invariant 7 in which the client was served.
    pub(crate) served: u64,
    /// Requests at members in quorum, sole, isolated and silent mode.
    pub(crate) requests: [u64; 4],
    pub(crate) chosen: u64,
    pub(crate) reinstalls: u64,
    pub(crate) queries: QueryCounts,
}

/// Adds a line to the trace, if the run has one.
macro_rules! trace {
    ($world:expr, $($text:tt)*) => {
        if $world.trace.is_some() && $world.failure.is_none() {
            let line = format!("{:>9} {}", $world.now - crate::world::START_MILLIS, format!($($text)*));
            if let Some(trace) = &mut $world.trace {
                trace.push(line);
            }
        }
    };
}
pub(crate) use trace;

impl World {
    pub(crate) fn new(seed: u64, tracing: bool) -> World {
        let mut draws = Draws::new(seed);
        let clients = 4 + draws.below(10);
        let clients = (0..clients as u8).map(|number| {
            let hardware = mac_of(number);
            let key = ClientKey::from_hardware(&hardware);
            Client {
                key,
                hardware,
                identity: Identity::of(number.into()),
                circuit: number / 2,
                quiet_until: 0,
                gave_up_at: [0; POSITIONS_LEN],
                prefers: usize::from(number % 2),
            }
        });
        let mut world = World {
            now: START_MILLIS,
            nodes: Vec::new(),
            late_events: Vec::new(),
            late_promises: Vec::new(),
            packets: None,
            churn: None,
            ports: None,
            has_radius: false,
            clients: clients.collect(),
            under_way: Vec::new(),
            held_back: Vec::new(),
            merge_delays: BTreeMap::new(),
            applied_proposals: BTreeSet::new(),
            cut: [[false; MEMBERS_LEN_MAX]; MEMBERS_LEN_MAX],
            loss_one_in: [5, 40, 1000, 1000][draws.below(4)],
            lease_seconds: [LEASE_SECONDS, LEASE_SECONDS, MCLT_SECONDS / 2][draws.below(3)],
            trouble: [2, 4, 8, 14][draws.below(4)],
            busy_vpn: [0, 0, 1, 2][draws.below(4)],
            calm: [6, 9, 10, 10][draws.below(4)],
            packets_are_slow: false,
            // Clusters keep the rules of an earlier version during a rolling upgrade.
            version: Version([7, 8, 9, 9, 9, 9, 9][(seed % 7) as usize]),
            has_ipv6: false,
            beyond_rate_one_in: None,
            imports: Vec::new(),
            purges: draws.one_in(2),
            oracle: Oracle::new(),
            requestor: None,
            failure: None,
            steps: 0,
            healed: false,
            checks_service: false,
            lineages: 0,
            trace: tracing.then(Vec::new),
            counts: Counts::default(),
            draws,
        };
        world.found();
        if seed % 2 == 1 {
            world.begin_history();
        }
        world
    }

    /// Founds the cluster: a pair, a pair with a witness, or three servers.
    fn found(&mut self) {
        let roles: &[Role] = match self.draws.below(10) {
            0..=3 => &[Role::Server, Role::Server],
            4..=6 => &[Role::Server, Role::Server, Role::Witness],
            _ => &[Role::Server, Role::Server, Role::Server],
        };
        for role in roles {
            self.new_member(*role, 0);
        }
        // A cluster that an operator has set up works before anything goes wrong.
        self.healed = true;
        self.form(roles.len());
        (0..4).for_each(|_| self.quiet_second());
        self.healed = false;
    }

    pub(crate) fn new_member(&mut self, role: Role, lineage: u64) -> usize {
        let position = self.nodes.len();
        let clocks = Clocks {
            drift_ppm: self.draws.between(-100, 100),
            boot_origin: self.now - self.draws.between(0, 100_000),
            boot_id: u128::from(position as u64) << 64,
            paused_millis: 0,
            wall_offset: self.draws.between(-700, 700),
            was_set_forward: false,
            was_set_back: false,
            was_wrong: false,
            asleep_since: 0,
            asleep_until: 0,
            paused_until: 0,
        };
        trace!(self, "member {position} is made, {role:?} of lineage {lineage}");
        self.nodes.push(Node::new(position, role, lineage, self.now, clocks));
        position
    }

    pub(crate) fn fail(&mut self, why: String) {
        trace!(self, "VIOLATION {why}");
        self.failure.get_or_insert(why);
    }

    pub(crate) fn check(&mut self, checked: Result<(), String>) {
        if let Err(why) = checked {
            self.fail(why);
        }
    }

    pub(crate) fn send(&mut self, from: usize, to: usize, message: Message) {
        let lost = !self.healed && self.draws.one_in(self.loss_one_in);
        if lost || self.cut[from][to] || from == to {
            return;
        }
        let lineage = self.nodes[from].lineage;
        let held_back =
            !self.healed && matches!(&message, Message::Proposal(_)) && self.draws.one_in(40);
        let envelope = Envelope { from, to, lineage, message };
        if held_back && self.held_back.len() < 8 {
            return self.held_back.push((self.now, envelope));
        }
        self.under_way.push(envelope);
        if self.under_way.len() > UNDER_WAY_LEN_MAX && !self.healed {
            let position = self.draws.below(self.under_way.len());
            self.under_way.swap_remove(position);
        }
    }

    /// Draws a VPN, mostly the busy one.
    pub(crate) fn any_vpn(&mut self) -> usize {
        if self.draws.one_in(4) { self.draws.below(self.positions_len()) } else { self.busy_vpn }
    }

    /// Draws the number of an address, mostly of the busy VPN.
    pub(crate) fn any_number(&mut self) -> usize {
        self.any_vpn() * HOSTS_LEN + self.draws.below(HOSTS_LEN)
    }

    /// Returns the members that are running now.
    pub(crate) fn awake(&self) -> Vec<usize> {
        (0..self.nodes.len()).filter(|position| self.nodes[*position].awake(self.now)).collect()
    }

    pub(crate) fn any_awake(&mut self) -> Option<usize> {
        let start = self.draws.below(self.nodes.len());
        let len = self.nodes.len();
        (0..len).map(|step| (start + step) % len).find(|p| self.nodes[*p].awake(self.now))
    }

    pub(crate) fn describe(&self) -> String {
        let mut text = String::new();
        for node in &self.nodes {
            text.push_str(&format!(
                "  member {}: {:?} lineage {} term {} log {} durable {} commit {} {} {:?} journal {} up {} leads {}\n",
                node.position(),
                node.role,
                node.lineage,
                node.term,
                node.log.len(),
                node.durable,
                node.commit,
                node.standing.mode,
                node.standing.phase,
                node.journal.records_len(),
                node.up,
                node.leading.is_some(),
            ));
        }
        text
    }
}

impl Counts {
    pub(crate) fn add(&mut self, other: &Counts) {
        self.entries += other.entries;
        self.elections += other.elections;
        self.crashes += other.crashes;
        self.isolations += other.isolations;
        self.returns += other.returns;
        self.merges += other.merges;
        self.assertions += other.assertions;
        self.lossy += other.lossy;
        self.false_ones += other.false_ones;
        self.memberships += other.memberships;
        self.rejoined += other.rejoined;
        self.images += other.images;
        self.drains += other.drains;
        self.imports += other.imports;
        self.repeats += other.repeats;
        self.encoded_acks += other.encoded_acks;
        self.encoded_replies += other.encoded_replies;
        self.double_replies += other.double_replies;
        self.second_decisions += other.second_decisions;
        self.copies += other.copies;
        self.lines += other.lines;
        self.leases6 += other.leases6;
        self.transfers += other.transfers;
        self.vacated_ports += other.vacated_ports;
        self.radius_leases[0] += other.radius_leases[0];
        self.radius_leases[1] += other.radius_leases[1];
        self.port_conflicts += other.port_conflicts;
        self.converged += other.converged;
        self.histories += other.histories;
        self.served += other.served;
        self.chosen += other.chosen;
        self.reinstalls += other.reinstalls;
        self.queries.add(&other.queries);
        for (sum, more) in self.requests.iter_mut().zip(other.requests) {
            *sum += more;
        }
    }
}
