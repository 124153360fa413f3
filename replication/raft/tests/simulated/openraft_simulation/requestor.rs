//! A requestor that asks every running server for leases at random moments, also during a fault. It
//! compares the replies with what clients were told, in true time (invariant 6).
//!
//! - Each age is the real time since a transaction.
//! - A server that may lack a lease does not deny it. Any other server that serves clients answers.
//! - The reconciled answer names the client and the line of the newest promise.
//!
//! Queries have their own random numbers and take no time, so they do not change a run.

use super::machine::{Machine, STARTS_PER_DISK};
use super::network::Leased;
use super::oracle::{Promise, Transaction, true_millis};
use super::queries::{self, Replies, Reply, Report};
use super::world::{AHEAD_MILLIS_MAX, Clocks, World};
use crate::support::simulated::Draws;
use replication_ledger::{LedgerView, Role};
use replication_member::Mode;

/// The average number of steps between two rounds of queries, unless `SIMULATE_QUERY_STEPS` is set.
const STEPS_PER_ROUND: u64 = 8;
const QUERIES_PER_ROUND: usize = 4;
/// Replies count whole seconds, and servers ignore a lag of less than a second.
const TOLERANCE_MILLIS: u64 = 2_000;
/// For so long after it has served, a member may answer as if it still did.
const PHASE_CHANGE_MILLIS: u64 = 1_000;
/// A member notices the loss of its quorum within this time.
const QUORUM_LOSS_MILLIS: u64 = 2_000;
/// Every gap ends within this much uninterrupted service with a quorum.
const GAP_MILLIS_MAX: u64 = 150_000;

/// The inherent limits of docs/operate/failover.md, within which a wrong answer is no failure. The
/// sixth does not occur, because no two clients share a MAC address.
#[derive(Clone, Copy, Debug)]
enum Excuse {
    /// Limit 1: the reply of a server that has missed a release wins.
    ReleaseHasNoTime,
    /// Limit 2: the server that granted the lease has not told this one, or any other that runs.
    ServerNotAsked,
    /// Limit 3: two transactions are too close for whole seconds.
    TooClose,
    /// Limit 4: an age is wrong by no more than the wall clocks.
    AgeByWrongClock,
    /// Limit 4: such an age lets an older record win.
    OrderByWrongClock,
    /// Limit 5: the lease is later than the data from which its server was recovered.
    LostInRecovery,
    /// No limit of leasequery: both sides have granted the address, so no answer is right.
    FalsePartnerDown,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct QueryCounts {
    sent: u64,
    /// Replies with a true age.
    pub(crate) ages: u64,
    /// Reconciled answers with the client and the line of a running promise.
    pub(crate) right: u64,
    /// Replies that a server withheld instead of denying a running lease.
    withheld: u64,
    release_has_no_time: u64,
    server_not_asked: u64,
    too_close: u64,
    age_by_wrong_clock: u64,
    order_by_wrong_clock: u64,
    lost_in_recovery: u64,
    false_partner_down: u64,
}

impl QueryCounts {
    fn excused(&mut self, excuse: Excuse) -> &mut u64 {
        match excuse {
            Excuse::ReleaseHasNoTime => &mut self.release_has_no_time,
            Excuse::ServerNotAsked => &mut self.server_not_asked,
            Excuse::TooClose => &mut self.too_close,
            Excuse::AgeByWrongClock => &mut self.age_by_wrong_clock,
            Excuse::OrderByWrongClock => &mut self.order_by_wrong_clock,
            Excuse::LostInRecovery => &mut self.lost_in_recovery,
            Excuse::FalsePartnerDown => &mut self.false_partner_down,
        }
    }
}

pub(crate) struct Requestor {
    draws: Draws,
    steps_per_round: u64,
}

impl Requestor {
    pub(crate) fn new(seed: u64) -> Requestor {
        Requestor {
            draws: Draws((!seed).wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1),
            steps_per_round: super::number("SIMULATE_QUERY_STEPS", STEPS_PER_ROUND),
        }
    }
}

impl World {
    pub(crate) fn query_if_due(&mut self) {
        if self.requestor.draws.below(self.requestor.steps_per_round) > 0 {
            return;
        }
        for _ in 0..QUERIES_PER_ROUND {
            if let Some(lease) = self.oracle.pick_lease(self.requestor.draws.below(u64::MAX)) {
                self.query(lease);
            }
        }
    }

    // proves [AV-I6]
    fn query(&self, lease: Leased) {
        let is_running = |machine: &&Machine| machine.up && machine.role == Role::Server;
        let servers: Vec<&Machine> = self.machines.iter().filter(is_running).collect();
        let replies = queries::ask(&servers, lease);
        let promise = self.oracle.newest_promise(lease);
        self.oracle.count(|counts| counts.queries.sent += 1);
        for (server, reply) in servers.iter().zip(&replies.by_server) {
            match (reply, &promise) {
                (Some(Reply::Leased(report)), _) => self.judge_age(server, report),
                (Some(Reply::Denied), Some(promise)) => self.judge_denial(server, promise),
                (Some(Reply::Denied), None) => {}
                (None, _) => {
                    self.oracle
                        .count(|counts| counts.queries.withheld += u64::from(promise.is_some()));
                    self.judge_missing_reply(server, lease);
                }
            }
        }
        match promise {
            Some(promise) => self.judge_winner(&servers, &replies, &promise),
            None => self.count_missed_release(&replies),
        }
    }

    /// Counts a wrong answer if it has an excuse. Otherwise the run fails.
    fn wrong(&self, lease: Leased, why: String, excuse: Option<Excuse>) {
        if let Some(excuse) = excuse {
            self.oracle.note(|| format!("{excuse:?} excuses that {why}"));
            return self.oracle.count(|counts| *counts.queries.excused(excuse) += 1);
        }
        for Machine { id, member, .. } in self.machines.iter().filter(|machine| machine.up) {
            let state = member.with_view(|view| {
                let globals = view.globals();
                let binding = lease.binding(view.for_queries());
                format!("{binding:?}, {:?}, {:?}", member.knowledge(globals), globals.wall_clock)
            });
            self.oracle.note(|| format!("{id} is {} and has {state}", member.mode()));
        }
        self.oracle.fail(why);
    }

    /// The most by which the wall clocks of this run can move the stored time of a transaction.
    fn clock_error_millis(&self) -> u64 {
        if self.clocks == Clocks::Right { 0 } else { AHEAD_MILLIS_MAX }
    }

    /// The most by which they can change an age.
    fn age_error_millis(&self) -> u64 {
        match self.clocks {
            Clocks::Right => 0,
            Clocks::Skewed => AHEAD_MILLIS_MAX,
            // A step at the granting server moves the stored time, and one at the answering server
            // or its leader moves the present. The two errors add up [AV-T4].
            Clocks::Stepped => 2 * AHEAD_MILLIS_MAX,
        }
    }

    // proves [AV-T4]
    fn judge_age(&self, server: &Machine, report: &Report) {
        let reported = true_millis().saturating_add_signed(-1000 * report.age_seconds);
        let is_within = |millis: u64| {
            let matches = |known: &Transaction| {
                describes(report, known) && distance(known, reported, reported) <= millis
            };
            self.oracle.find_transaction(matches).is_some()
        };
        if is_within(TOLERANCE_MILLIS) {
            return self.oracle.count(|counts| counts.queries.ages += 1);
        }
        let is_by_clock = is_within(TOLERANCE_MILLIS + self.age_error_millis());
        let newest = self.oracle.find_transaction(|known| describes(report, known));
        let why = format!("{} reports a wrong age: {report:?}, but {newest:?}", server.id);
        self.wrong(report.lease, why, is_by_clock.then_some(Excuse::AgeByWrongClock));
    }

    /// Ordinary failover must not cost answers. Only lost data lets a server that serves clients
    /// withhold one, and only for a limited time.
    fn judge_missing_reply(&self, server: &Machine, lease: Leased) {
        let has_lost_data =
            server.start > STARTS_PER_DISK || self.oracle.lossy_recovery_at().is_some();
        let commits_since = server.mode_times.lock().commits_since;
        let has_gap =
            has_lost_data && commits_since.is_none_or(|at| true_millis() < at + GAP_MILLIS_MAX);
        // An early restart may take back the configuration that permits the requestor.
        let is_configured = server.member.view().globals().settings.revision > 0;
        if server.serves() && is_configured && !has_gap {
            self.wrong(
                lease,
                format!("{} serves clients, but gives no answer for {lease}", server.id),
                None,
            );
        }
    }

    /// A server that serves clients may deny the lease of another one while it lags or is cut off,
    /// because the requestor also asks the other one.
    // proves [AV-S7]
    fn judge_denial(&self, server: &Machine, promise: &Promise) {
        let (now, mode) = (true_millis(), server.member.mode());
        let stopped_at = server.mode_times.lock().stopped_serving_at;
        let is_silent =
            !mode.serves() && stopped_at.is_none_or(|at| now > at + PHASE_CHANGE_MILLIS);
        let is_own = server.id == promise.promised_by && server.start >= promise.start;
        let recovered_at = self.oracle.lossy_recovery_at().filter(|at| promise.acked_at <= *at);
        // The other side of a false partner-down has not recovered from anything.
        let epoch = |machine: &Machine| machine.member.status().epoch;
        let has_recovered = mode.commits()
            && recovered_at.is_some_and(|at| now > at + QUORUM_LOSS_MILLIS)
            && self.machines.iter().all(|other| epoch(other) <= epoch(server));
        if !is_silent && !is_own && !has_recovered {
            return;
        }
        let is_journaled_release = |known: &Transaction| {
            known.lease.overlaps(promise.lease)
                && known.server == server.id
                && known.is_isolated
                && known.line.is_none()
        };
        let excuse = if self.oracle.is_disputed(promise.lease) {
            Some(Excuse::FalsePartnerDown)
        } else if is_own && mode == Mode::Isolated && !has_disk_of(server, promise) {
            // Nobody has told it of its rollback yet.
            Some(Excuse::LostInRecovery)
        } else if !is_own
            && !server.journal_is_empty()
            && self.oracle.find_transaction(is_journaled_release).is_some()
        {
            Some(Excuse::ServerNotAsked)
        } else {
            self.excuse_order(promise, Reply::Denied).filter(|_| !is_silent)
        };
        self.wrong(
            promise.lease,
            format!("{} denies in mode {mode}: {promise:?}", server.id),
            excuse,
        );
    }

    fn judge_winner(&self, servers: &[&Machine], replies: &Replies, promise: &Promise) {
        let is_right = |reply: &Reply| {
            let Reply::Leased(report) = reply else { return false };
            // The answer to a later request may have been lost.
            let is_newest = |known: &Transaction| {
                describes(report, known)
                    && known.line == report.line
                    && known.latest >= promise.requested_at
            };
            (report.lease, report.client) == (promise.lease, promise.client)
                && (report.line == Some(promise.line)
                    || self.oracle.find_transaction(is_newest).is_some())
        };
        if is_right(&replies.reconciled) {
            return self.oracle.count(|counts| counts.queries.right += 1);
        }
        let is_known =
            servers.iter().any(|server| has_disk_of(server, promise) && is_whole(server))
                || replies.by_server.iter().flatten().any(is_right);
        let is_lost = self.oracle.lossy_recovery_at() >= Some(promise.acked_at)
            || servers.iter().any(|server| server.id == promise.promised_by);
        let excuse = if self.oracle.is_disputed(promise.lease) {
            Some(Excuse::FalsePartnerDown)
        } else if is_known {
            self.excuse_order(promise, replies.reconciled)
        } else if is_lost {
            Some(Excuse::LostInRecovery)
        } else {
            Some(Excuse::ServerNotAsked)
        };
        self.wrong(
            promise.lease,
            format!("the requestor has {replies:?}, but {promise:?}"),
            excuse,
        );
    }

    /// Returns an excuse if the transaction behind a reply cannot be ordered against a promise.
    fn excuse_order(&self, promise: &Promise, reply: Reply) -> Option<Excuse> {
        let is_rival = |known: &Transaction| match &reply {
            Reply::Leased(report) => {
                describes(report, known) && (known.line == report.line || known.line.is_none())
            }
            Reply::Denied => known.lease == promise.lease && known.line.is_none(),
        };
        let is_within = |millis: u64| {
            let is_close = |known: &Transaction| {
                distance(known, promise.requested_at, promise.acked_at) <= millis
            };
            self.oracle.find_transaction(|known| is_rival(known) && is_close(known)).is_some()
        };
        if is_within(TOLERANCE_MILLIS) {
            return Some(Excuse::TooClose);
        }
        is_within(TOLERANCE_MILLIS + self.clock_error_millis()).then_some(Excuse::OrderByWrongClock)
    }

    fn count_missed_release(&self, replies: &Replies) {
        let Reply::Leased(winner) = replies.reconciled else { return };
        let newest = self.oracle.find_transaction(|known| known.lease == winner.lease);
        let is_denied = replies.by_server.iter().any(|reply| matches!(reply, Some(Reply::Denied)));
        if is_denied && newest.is_some_and(|newest| newest.line.is_none()) {
            let why = format!("{winner:?} wins after its release");
            self.wrong(winner.lease, why, Some(Excuse::ReleaseHasNoTime));
        }
    }
}

/// True if this server has made the promise, and still has the same disk.
fn has_disk_of(server: &Machine, promise: &Promise) -> bool {
    server.id == promise.promised_by
        && server.start / STARTS_PER_DISK == promise.start / STARTS_PER_DISK
}

/// False while a server discards its data, because it has learned of a rollback or a clone.
fn is_whole(server: &Machine) -> bool {
    server.member.with_view(|view| server.member.incomplete(view.globals()).is_none())
}

/// True if a report may have the time of this transaction. A DHCPv6 reply has one time for all
/// leases of its client.
fn describes(report: &Report, transaction: &Transaction) -> bool {
    transaction.client == report.client
        && match (report.lease, transaction.lease) {
            (Leased::V6(_), Leased::V6(_)) => true,
            (reported, recorded) => reported == recorded,
        }
}

/// Returns the least time between a transaction and a period, in milliseconds.
fn distance(transaction: &Transaction, begin: u64, end: u64) -> u64 {
    transaction.earliest.saturating_sub(end).max(begin.saturating_sub(transaction.latest))
}
