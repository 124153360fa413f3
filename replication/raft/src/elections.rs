//! The timers of Raft: heartbeats, elections, and the time for which a voter stays with its leader.
//!
//! openraft's own timers are fixed at its start, and it uses the same numbers as timeouts of its
//! calls. Short ones elect nobody at a distance, and long ones would slow every failover on a LAN. So
//! they are off, and these follow the measured round trip (AV-N1). openraft still counts the votes,
//! and decides on terms and logs. Safety depends on no timer.

use crate::consensus::state_machine::StateMachineStore;
use crate::consensus::types::{Types, Vote};
use crate::context::{Context, stopped};
use crate::error::ReplicationError;
use crate::limits::{self, ELECTION_TIMEOUT_MAX_MS, ELECTION_TIMEOUT_MIN_MS};
use openraft::async_runtime::Select2;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::{TransferLeaderRequest, VoteRequest, VoteResponse};
use openraft::vote::RaftLeaderId;
use openraft::{AsyncRuntime, Instant, ServerState};
use replication_ledger::{MemberId, Role};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;
use std::time::Duration;

const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(limits::HEARTBEAT_INTERVAL_MS);
/// On a LAN, a leader that is silent for this long has lost its voters.
const LOYALTY: Duration = Duration::from_millis(ELECTION_TIMEOUT_MAX_MS);
/// An id that no member has.
const NOBODY: u64 = u64::MAX;

/// A heartbeat or entries of a leader.
pub(crate) struct Heard<RT: AsyncRuntime> {
    at: RT::Instant,
    term: u64,
    leader: MemberId,
}

/// The state of the election timer.
struct Timer<RT: AsyncRuntime> {
    vote: Option<Vote>,
    /// The last change of the vote, or the last attempt at an election.
    since: RT::Instant,
    /// It changes with each attempt, and decides the random part of the delay.
    draw: u128,
    /// This member is the only voter, and has begun an election.
    has_tried_alone: bool,
}

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Task: sends heartbeats while this member leads, and begins an election when no leader does.
    pub(crate) async fn keep_a_leader(self: Arc<Self>, seed: u128) {
        let (metrics, mut changes) = (self.raft.server_metrics(), self.leadership.clone());
        let mut timer: Timer<RT> =
            Timer { vote: None, since: RT::Instant::now(), draw: seed, has_tried_alone: false };
        while !self.lifecycle.is_stopping() {
            let (state, vote, voters) = {
                let metrics = metrics.borrow_watched();
                let voters: Vec<u64> = metrics.membership_config.voter_ids().collect();
                (metrics.state, metrics.vote, voters)
            };
            let now = RT::Instant::now();
            if timer.vote.replace(vote) != Some(vote) {
                timer.since = now;
            }
            let is_alone = voters == [self.me().0];
            timer.has_tried_alone &= is_alone && state != ServerState::Leader;
            let patience = self.patience_with(voters);
            let next = if state == ServerState::Leader {
                self.send_heartbeat(timer.since, patience, is_alone).await;
                self.next_heartbeat(timer.since, now)
            } else {
                let due = match (is_alone, timer.has_tried_alone) {
                    (true, true) => timer.since + limits::OWN_ELECTION_TIMEOUT,
                    (true, false) if state != ServerState::Candidate => now,
                    _ => {
                        let silent_since =
                            self.loyal_until().map_or(timer.since, |it| it.max(timer.since));
                        silent_since + self.election_delay(timer.draw, patience)
                    }
                };
                if due <= now {
                    self.stand(vote).await;
                    (timer.since, timer.has_tried_alone) = (RT::Instant::now(), is_alone);
                    timer.draw = timer.draw.wrapping_add(1 << 64);
                    continue;
                }
                due
            };
            if let Select2::First(Err(_)) =
                RT::select2(changes.changed(), RT::sleep_until(next)).await
            {
                return;
            }
        }
    }

    /// An established leader sends its heartbeats together with its reports. A new or unconfirmed one
    /// sends them more often, because clients may be waiting for the confirmation.
    fn next_heartbeat(&self, leads_since: RT::Instant, now: RT::Instant) -> RT::Instant {
        let is_confirmed = self.confirmed_at().is_some_and(|at| now < at + 2 * HEARTBEAT_INTERVAL);
        match is_confirmed && now - leads_since >= limits::ESTABLISHED_AFTER {
            true => self.ticks.after(now, limits::REPORT_INTERVAL),
            false => now + HEARTBEAT_INTERVAL,
        }
    }

    /// Sends a heartbeat. A leader that has lost its quorum pauses again and again instead, so that
    /// followers that it can still reach elect another one.
    async fn send_heartbeat(&self, leads_since: RT::Instant, patience: Duration, is_alone: bool) {
        let loyalty = LOYALTY + 2 * patience;
        let unconfirmed = self.confirmed_at().unwrap_or(leads_since).elapsed().checked_sub(loyalty);
        let turn = |time: Duration| time.as_millis() / (2 * loyalty).as_millis();
        if is_alone || unconfirmed.is_none_or(|time| turn(time) % 2 == 1) {
            // This fails only if openraft has stopped, which its metrics show.
            drop(self.raft.trigger().heartbeat().await);
        }
    }

    /// Returns the time between the loss of a leader and an election. Two members seldom begin within
    /// one round trip of each other. At a distance a witness goes last, because it would hand over.
    fn election_delay(&self, draw: u128, patience: Duration) -> Duration {
        let mut hasher = DefaultHasher::new();
        draw.hash(&mut hasher);
        let permille = (hasher.finish() % 1000) as u32;
        let least = Duration::from_millis(ELECTION_TIMEOUT_MIN_MS);
        let spread = Duration::from_millis(ELECTION_TIMEOUT_MAX_MS) - least + patience / 4;
        let waits = if self.role() == Role::Witness { patience * 3 / 4 } else { patience / 4 };
        least + waits + spread * permille / 1000
    }

    /// Begins an election with a pre-vote. openraft ignores that unless this member is a voter.
    async fn stand(&self, vote: Vote) {
        // [AV-F2] This also waits for openraft, so the leader may have been heard meanwhile.
        if !self.may_lead().await || self.is_loyal() {
            return;
        }
        // openraft would wait for its own, longer lease of the leader. A transfer ends that.
        let transfer = TransferLeaderRequest::new(vote, NOBODY, None);
        // Both fail only if openraft has stopped.
        drop(self.raft.handle_transfer_leader(transfer).await);
        drop(self.raft.trigger().elect(true).await);
    }

    /// Notes a heartbeat or entries of a leader.
    pub(crate) fn heard_leader(&self, leader: MemberId, vote: &Vote) {
        let term = vote.leader_id.term();
        if term >= self.term() {
            *self.heard.lock() = Some(Heard { at: RT::Instant::now(), term, leader });
        }
    }

    /// The moment until which this follower votes for no other leader, if it has one in its term.
    fn loyal_until(&self) -> Option<RT::Instant> {
        let (at, term, leader) =
            self.heard.lock().as_ref().map(|it| (it.at, it.term, it.leader))?;
        (term >= self.term()).then(|| at + LOYALTY + self.patience_with([leader.0]))
    }

    /// The time of this leader's newest heartbeat that a quorum has confirmed.
    fn confirmed_at(&self) -> Option<RT::Instant> {
        self.raft.metrics().borrow_watched().last_quorum_acked.as_ref().map(|at| **at)
    }

    /// True while this member has a leader that lives, or is one.
    fn is_loyal(&self) -> bool {
        if !self.leads() {
            return self.loyal_until().is_some_and(|until| RT::Instant::now() < until);
        }
        let others = self.others().into_iter().map(|(member, _)| member.0);
        let loyalty = LOYALTY + 2 * self.patience_with(others);
        self.confirmed_at().is_some_and(|at| at.elapsed() < loyalty)
    }

    /// Answers whether this member would vote for a candidate. That changes nothing.
    pub(crate) async fn answer_pre_vote(
        &self,
        request: VoteRequest<Types<RT>>,
    ) -> Result<VoteResponse<Types<RT>>, ReplicationError> {
        let (vote, last_log_id) = (request.vote, request.last_log_id);
        let own = self.raft.pre_vote(request).await.map_err(stopped)?;
        let vote_granted = !self.is_loyal() && last_log_id >= own.last_log_id && vote >= own.vote;
        Ok(VoteResponse { vote_granted, ..own })
    }

    /// Answers a candidate. Only the heir of a leader gets a vote while that leader lives.
    pub(crate) async fn answer_vote(
        &self,
        request: VoteRequest<Types<RT>>,
    ) -> Result<VoteResponse<Types<RT>>, ReplicationError> {
        let own = self.raft.pre_vote(request.clone()).await.map_err(stopped)?;
        if request.leadership_transfer_from.is_none() && self.is_loyal() {
            return Ok(VoteResponse { vote_granted: false, ..own });
        }
        // For a transfer from its present leader, openraft ignores its own lease of that leader.
        let request = VoteRequest { leadership_transfer_from: Some(own.vote), ..request };
        self.raft.vote(request).await.map_err(stopped)
    }
}
