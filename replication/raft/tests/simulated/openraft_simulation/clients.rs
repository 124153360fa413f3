//! The clients of the simulation. They use any server that they reach, move between lines, and
//! restart in loops. A DHCPv6 message reaches every server, each after its own delay.

use super::machine::Machine;
use super::network::{Kind, LEASE_SECONDS, Leased, Network};
use super::oracle::{Oracle, is_shown, true_millis};
use super::requests::{End, Request};
use crate::support::runtime::SimRuntime;
use crate::support::simulated::Draws;
use openraft::AsyncRuntime;
use parking_lot::Mutex;
use replication_ledger::{Command, LedgerView, Outcome, Refusal};
use std::sync::Arc;
use std::time::Duration;

/// Number of clients.
const CLIENTS_LEN: u64 = 30;
/// The longest way of a message from its relay agent to a server, in milliseconds.
const DELAY_MILLIS_MAX: u64 = 1_500;
/// The time after which a client repeats its request.
const RETRANSMISSION: Duration = Duration::from_secs(8);
/// How often a client restarts in one loop.
const RESTARTS: u32 = 6;

#[derive(Clone, Copy)]
enum Message {
    /// Asks for this lease.
    For(Request, Leased),
    /// Asks for any lease of a kind. The number decides where the search begins.
    ForAny(Request, Kind, u64),
    /// The client, its lease, and the number of the exchange.
    End(End, u32, Leased, u64),
}

/// A message on its way: the time of its arrival, and the id of its server.
type Delayed = (u64, u64, Message);

pub(crate) struct Clients {
    oracle: Oracle,
    pub(crate) network: Network,
    copies: Arc<Mutex<Vec<Delayed>>>,
    /// The client that restarts in a loop, the kind of its lease, and its remaining turns.
    restarting: Option<(u32, Kind, u32)>,
}

impl Clients {
    pub(crate) fn new(oracle: Oracle, network: Network) -> Clients {
        Clients { oracle, network, copies: Arc::default(), restarting: None }
    }

    pub(crate) fn request(&self, client: u32, lease_seconds: u32) -> Request {
        Request { client, line: self.oracle.line_of(client), lease_seconds, sent_at: true_millis() }
    }

    /// Delivers the messages that are due, and lets some clients act.
    pub(crate) fn step(&mut self, draws: &mut Draws, machines: &[Machine]) {
        let servers: Vec<&Machine> = machines.iter().filter(|machine| machine.serves()).collect();
        let now = true_millis();
        let due: Vec<Delayed> =
            self.copies.lock().extract_if(.., |(due, ..)| *due <= now).collect();
        // A copy that has missed its time by far is lost.
        for (_, id, message) in due.into_iter().filter(|(due, ..)| now - due < DELAY_MILLIS_MAX) {
            let at = servers.iter().filter(|server| server.id == id);
            at.for_each(|at| self.deliver(at, message, Vec::new()));
        }
        if servers.is_empty() {
            return;
        }
        if let Some((client, kind, turns)) = self.restarting.take() {
            let message =
                self.oracle.held_by(client, kind).map_or(
                    Message::ForAny(self.request(client, LEASE_SECONDS.1), kind, 0),
                    |held| self.give_up(End::Release, client, held, draws),
                );
            self.send(message, kind, draws, &servers);
            self.restarting = (turns > 1).then_some((client, kind, turns - 1));
        }
        for _ in 0..draws.below(6) {
            self.act(draws, &servers);
        }
    }

    fn act(&mut self, draws: &mut Draws, servers: &[&Machine]) {
        let client = 1 + draws.below(CLIENTS_LEN) as u32;
        let kind = Kind::ALL[draws.below(4) as usize];
        let longer = draws.below(u64::from(LEASE_SECONDS.1 - LEASE_SECONDS.0) + 1) as u32;
        let request = self.request(client, LEASE_SECONDS.0 + longer);
        let message = match (draws.below(64), self.oracle.held_by(client, kind)) {
            (0..=1, _) => return self.oracle.moved(client),
            (2, _) => return self.restarting = Some((client, kind, 2 * RESTARTS)),
            // Any lease, without the usual choice. Safety must not depend on that choice.
            (3..=6, _) => {
                let leases = self.network.leases(kind);
                Message::For(request, leases[draws.below(leases.len() as u64) as usize])
            }
            (7, Some(held)) => self.give_up(End::Decline, client, held, draws),
            (8..=17, Some(held)) => self.give_up(End::Release, client, held, draws),
            (18..=45, Some(held)) => Message::For(request, held),
            _ => Message::ForAny(request, kind, draws.below(u64::MAX)),
        };
        self.send(message, kind, draws, servers);
    }

    fn give_up(&self, end: End, client: u32, lease: Leased, draws: &mut Draws) -> Message {
        self.oracle.given_up(client, lease);
        Message::End(end, client, lease, draws.below(u64::MAX))
    }

    /// Sends a message to one server now. Every DHCPv6 message, and some DHCPv4 requests, also go
    /// to the other servers, and perhaps to that one again.
    fn send(&self, message: Message, kind: Kind, draws: &mut Draws, servers: &[&Machine]) {
        let first = servers[draws.below(servers.len() as u64) as usize];
        let is_copied =
            kind.is_ipv6() || matches!(message, Message::For(..)) && draws.below(6) == 0;
        let mut copies = Vec::new();
        for server in servers.iter().filter(|_| is_copied) {
            if server.id != first.id || draws.below(4) == 0 {
                copies.push((true_millis() + draws.below(DELAY_MILLIS_MAX), server.id, message));
            }
        }
        // Another lineage cannot know that the first copy of a release was committed.
        let epoch = |id| servers.iter().find(|it| it.id == id).map(|it| it.member.status().epoch);
        if matches!(message, Message::End(..)) {
            copies.retain(|(_, id, _)| epoch(*id) == epoch(first.id));
        }
        self.oracle.count(|counts| counts.copies += copies.len() as u64);
        self.deliver(first, message, copies);
    }

    fn deliver(&self, at: &Machine, message: Message, copies: Vec<Delayed>) {
        match message {
            Message::For(request, lease) => self.answer(at, request, lease),
            Message::ForAny(request, kind, start) => {
                let mut leases = self.network.leases(kind);
                let start = start % leases.len() as u64;
                leases.rotate_left(start as usize);
                if let Some(lease) = request.choose(at, &leases) {
                    request.propose(at, lease, &self.oracle);
                }
            }
            Message::End(end, client, lease, exchange) => {
                return self.end(at, end, (client, lease), exchange, copies);
            }
        }
        self.copies.lock().extend(copies);
    }

    fn answer(&self, at: &Machine, request: Request, lease: Leased) {
        if !at.member.mode().commits() || !request.is_withdrawn(at, lease) {
            return request.propose(at, lease, &self.oracle);
        }
        if let Some(revoke) = End::Revoke.command(at, request.client, lease) {
            self.oracle.given_up(request.client, lease);
            self.oracle.count(|counts| counts.revoked += 1);
            at.member.propose_many(vec![revoke], Box::new(drop));
        }
    }

    /// Ends a lease. The copies of the message are sent only if this one is committed: section 9 of
    /// docs/develop/promises.md excludes other late copies.
    fn end(&self, at: &Machine, end: End, of: (u32, Leased), exchange: u64, copies: Vec<Delayed>) {
        let Some(command) = end.command(at, of.0, of.1) else { return };
        if !of.1.kind().is_ipv6() {
            self.oracle.proposed(at, of.0, of.1, None);
            return at.member.propose_many(vec![command], Box::new(drop));
        }
        let now = at.member.lease_time();
        if at.member.with_view(|view| view.globals().recent_ends.contains(exchange, now)) {
            return;
        }
        // Section 9: a server that is cut off cannot know that another one has answered a copy.
        if !at.member.mode().commits() && self.oracle.held_by(of.0, of.1.kind()) == Some(of.1) {
            return;
        }
        self.oracle.proposed(at, of.0, of.1, None);
        let on_their_way = Arc::clone(&self.copies);
        let on_outcome = move |outcomes: Vec<_>| {
            if outcomes.iter().all(|outcome| matches!(outcome, Ok(Outcome::Done { .. }))) {
                on_their_way.lock().extend(copies);
            }
        };
        at.member.propose_many(vec![command, Command::RecordEnd(exchange)], Box::new(on_outcome));
    }

    /// Renews every promise that still runs, at every server. All renewals must succeed, except
    /// those of withdrawn leases, and of promises that a false partner-down has made a conflict.
    pub(crate) async fn renew_all(&self, machines: &[Machine]) {
        for promise in self.oracle.running(3_000) {
            let request = self.request(promise.client, LEASE_SECONDS.0);
            for at in machines.iter().filter(|machine| machine.serves()) {
                let is_conflict = at.member.with_view(|view| is_shown(view.globals(), &promise));
                if is_conflict && self.oracle.was_asserted_falsely()
                    || request.is_withdrawn(at, promise.lease)
                {
                    continue;
                }
                let bind = at.member.with_view(|view| request.bind(view, promise.lease));
                let bind = Box::new(bind.expect("a running lease has a key"));
                let mut outcome = at.member.propose(Command::Bind(bind.clone())).await;
                if matches!(outcome, Err(_) | Ok(Outcome::Refused(Refusal::StaleSession))) {
                    // A server may lose the quorum again right after its return.
                    SimRuntime::sleep(RETRANSMISSION).await;
                    outcome = at.member.propose(Command::Bind(bind)).await;
                }
                let declined = matches!(outcome, Ok(Outcome::Refused(Refusal::Declined)));
                // It may have expired during a retransmission.
                let is_over = promise.over <= true_millis() + 1_000;
                if !declined && !is_over && !matches!(outcome, Ok(Outcome::Bound { .. })) {
                    self.oracle.fail(format!(
                        "after everything is mended {promise:?} is not renewed at {}: {outcome:?}",
                        at.id
                    ));
                }
            }
        }
    }
}
