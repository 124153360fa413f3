//! Two tasks. One sends this member's proposals to the leader. The other packs proposals into log
//! entries while this member leads.
//!
//! The leader answers whether it has taken proposals. Under load each answer would wake a thread,
//! so most proposals of clients are sent one way. If such a proposal is refused or
//! lost, the gate sends it again after 500 ms, or at once to a new leader.

use super::encoded_proposal::{self, EncodedProposal};
use super::entry_builder::{BuiltEntry, EntryBuilder, Next};
use super::gate::ProposalGate;
use crate::clock::Clocks;
use crate::consensus::RaftHandle;
use crate::consensus::entry_responder::{EntryProgress, EntryResponder};
use crate::consensus::leadership::LeadershipChanges;
use crate::consensus::state_machine::StateMachineStore;
use crate::consensus::types::{EncodedBatch, Types};
use crate::lifecycle::Lifecycle;
use crate::limits;
use crate::peers::network::{Peer, Peers};
use crate::peers::transport::{Lane, kind};
use crate::published::Publication;
use bytes::Bytes;
use openraft::async_runtime::Select3;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::errors::ClientWriteError;
use openraft::raft::ClientWriteResult;
use openraft::{AsyncRuntime, Instant, ServerState};
use parking_lot::Mutex;
use replication_ledger::{LedgerView, LogTime};
use replication_member::BootTime;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

/// The parts that both tasks need.
pub(crate) struct Sending<RT: AsyncRuntime, S: StateMachineStore> {
    pub(crate) me: u64,
    pub(crate) raft: RaftHandle<RT, S>,
    pub(crate) peers: Peers<RT>,
    pub(crate) ledger: Arc<S>,
    pub(crate) clocks: Clocks,
    pub(crate) gate: Arc<ProposalGate>,
    pub(crate) builder: Arc<EntryBuilder>,
    pub(crate) publication: Arc<Publication>,
    pub(crate) lifecycle: Arc<Lifecycle>,
}

/// The destination of proposals.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Route {
    Nowhere,
    Here { term: u64 },
    To { term: u64, leader: u64, address: String },
}

/// The messages with proposals on one route.
#[derive(Default)]
struct Forwards {
    unanswered: AtomicUsize,
    /// The time of the leader's last answer, if it took the proposals.
    taken_at: Mutex<Option<BootTime>>,
}

impl<RT: AsyncRuntime, S: StateMachineStore> Sending<RT, S> {
    fn leads(&self) -> bool {
        self.raft.server_metrics().borrow_watched().state == ServerState::Leader
    }

    fn route(&self) -> Route {
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        let term = metrics.vote.leader_id.term;
        match metrics.current_leader {
            Some(leader) if leader == self.me => match metrics.state {
                ServerState::Leader => Route::Here { term },
                _ => Route::Nowhere,
            },
            Some(leader) => match metrics.membership_config.get_node(&leader) {
                Some(node) => Route::To { term, leader, address: node.address.clone() },
                None => Route::Nowhere,
            },
            None => Route::Nowhere,
        }
    }

    /// Task: sends this member's proposals to the leader.
    pub(crate) async fn send_proposals(self: Arc<Self>, mut leadership: LeadershipChanges<RT>) {
        const INTERVAL: Duration = Duration::from_millis(25);
        let mut forwards: Arc<Forwards> = Arc::default();
        let mut last = Route::Nowhere;
        while !self.lifecycle.is_stopping() {
            let route = self.route();
            if route != last {
                self.gate.resend_all();
                (last, forwards) = (route.clone(), Arc::default());
            }
            self.send_to(&route, &forwards);
            let pause = self.pause(self.gate.has_pending().then_some(INTERVAL));
            let waited = RT::select3(self.gate.unsent.notified(), leadership.changed(), pause);
            if let Select3::Second(Err(_)) = waited.await {
                // openraft has stopped, so `changed` returns at once. Without this pause the loop
                // would spin.
                RT::sleep(INTERVAL).await;
            }
            self.gate.expire();
        }
    }

    /// Waits for this time. Without one, waits until the member stops.
    async fn pause(&self, time: Option<Duration>) {
        match time {
            Some(time) => RT::sleep(time).await,
            None => {
                self.lifecycle.unless_stopped::<RT, ()>(std::future::pending()).await;
            }
        }
    }

    fn send_to(self: &Arc<Self>, route: &Route, forwards: &Arc<Forwards>) {
        loop {
            let has_room =
                forwards.unanswered.load(Ordering::Acquire) < limits::FORWARDS_IN_FLIGHT_MAX;
            if *route == Route::Nowhere || !has_room {
                return;
            }
            let taken = self.gate.take_unsent();
            if taken.is_empty() {
                return;
            }
            let (sequences, proposals): (Vec<u64>, Vec<EncodedProposal>) =
                taken.into_iter().unzip();
            if let Route::To { leader, address, .. } = route {
                let peer = self.peers.peer(*leader, address);
                let body = encoded_proposal::encode_forwarded(&proposals);
                if self.needs_no_answer(&proposals, forwards)
                    && peer
                        .lane(Lane::Proposals)
                        .try_send_one_way(kind::FORWARD_ONE_WAY, body.clone())
                {
                    continue;
                }
                forwards.unanswered.fetch_add(1, Ordering::AcqRel);
                let (this, forwards) = (Arc::clone(self), Arc::clone(forwards));
                drop(RT::spawn(async move {
                    let taken = forward(&peer, body).await;
                    *forwards.taken_at.lock() = taken.then(|| this.clocks.boot());
                    forwards.unanswered.fetch_sub(1, Ordering::AcqRel);
                    this.resend_unless(taken, sequences).await;
                }));
            } else if self.take_forwarded(proposals) {
                self.gate.confirmed(sequences);
            } else {
                let this = Arc::clone(self);
                drop(RT::spawn(async move { this.resend_unless(false, sequences).await }));
                return;
            }
        }
    }

    /// True if the leader has just taken other proposals, and commits quickly. A slow leader must
    /// answer, because copies of unanswered proposals would fill its queue.
    fn needs_no_answer(&self, proposals: &[EncodedProposal], forwards: &Forwards) -> bool {
        let is_recent = |at| self.clocks.boot().millis_since(at) < limits::ONE_WAY_MILLIS;
        proposals.iter().all(|proposal| proposal.is_of_clients)
            && forwards.taken_at.lock().is_some_and(is_recent)
            && self.gate.oldest_promise_millis() < limits::ONE_WAY_MILLIS
    }

    async fn resend_unless(&self, taken: bool, sequences: Vec<u64>) {
        /// A member refuses proposals if it is overloaded or does not lead. To send them again at
        /// once would not help.
        const PAUSE: Duration = Duration::from_millis(20);
        if taken {
            self.gate.confirmed(sequences);
            self.gate.unsent.notify_one();
        } else {
            RT::sleep(PAUSE).await;
            self.gate.resend(sequences);
        }
    }

    /// True if this member leads and may write entries now. Without a quorum, entries would get
    /// their time long before they are committed.
    pub(crate) fn may_write(&self) -> bool {
        let published = self.publication.load();
        let is_valid = published.standing.is_valid(self.clocks.boot(), self.clocks.wall());
        self.leads() && published.standing.writes_log_time && is_valid
    }

    /// Task: packs proposals into log entries while this member leads.
    pub(crate) async fn write_entries(self: Arc<Self>) {
        const INTERVAL: Duration = Duration::from_millis(50);
        let start = RT::Instant::now();
        while !self.lifecycle.is_stopping() {
            let pause = if self.may_write() {
                loop {
                    match self.builder.build(start.elapsed(), || self.log_time()) {
                        Next::Write(entry) => self.write_entry(entry).await,
                        Next::Delay(delay) => break Some(delay),
                        Next::Wait => break self.builder.has_waiting().then_some(INTERVAL),
                    }
                }
            } else {
                self.builder.clear();
                None
            };
            RT::select2(self.builder.ready.notified(), self.pause(pause)).await;
        }
    }

    // [AV-T1] The time of an entry is that of its leader's lease clock.
    fn log_time(&self) -> LogTime {
        let published = self.publication.load();
        let applied = self.ledger.view().globals().log_time;
        let at = published.standing.clock.lease(self.clocks.boot(), applied);
        LogTime { at, wall: self.clocks.wall() }
    }

    async fn write_entry(self: &Arc<Self>, entry: BuiltEntry) {
        let BuiltEntry { batch, proposals, has_loss } = entry;
        let written =
            EntryInFlight { sending: Arc::clone(self), proposals, has_loss, is_committed: false };
        // An error means that openraft has stopped. The gate fails the callers that wait for these
        // proposals.
        let responder = EntryResponder(Box::new(written));
        drop(self.raft.client_write_ff(EncodedBatch(batch), Some(responder)).await);
    }

    /// Takes proposals of any member, as the leader. Returns false if they were not taken.
    pub(crate) fn take_forwarded(&self, proposals: Vec<EncodedProposal>) -> bool {
        self.may_write() && self.builder.push(proposals)
    }
}

/// An entry that this leader writes.
struct EntryInFlight<RT: AsyncRuntime, S: StateMachineStore> {
    sending: Arc<Sending<RT, S>>,
    proposals: Vec<EncodedProposal>,
    has_loss: bool,
    is_committed: bool,
}

impl<RT: AsyncRuntime, S: StateMachineStore> EntryProgress<ClientWriteResult<Types<RT>>>
    for EntryInFlight<RT, S>
{
    fn committed(&mut self) {
        self.is_committed = true;
        self.sending.builder.committed();
    }

    fn completed(mut self: Box<Self>, result: ClientWriteResult<Types<RT>>) {
        /// openraft refuses entries of a new leader until a quorum has confirmed it. That takes one
        /// heartbeat at most.
        const NOT_YET: Duration = Duration::from_millis(5);
        if let Err(ClientWriteError::ForwardToLeader(_)) = result
            && self.sending.leads()
        {
            drop(RT::spawn(async move {
                RT::sleep(NOT_YET).await;
                self.sending.builder.put_back(std::mem::take(&mut self.proposals));
            }));
        }
    }
}

impl<RT: AsyncRuntime, S: StateMachineStore> Drop for EntryInFlight<RT, S> {
    fn drop(&mut self) {
        self.sending.builder.finished(self.has_loss, self.is_committed);
    }
}

async fn forward<RT: AsyncRuntime>(peer: &Peer<RT>, body: Bytes) -> bool {
    let lane = peer.lane(Lane::Proposals);
    let answer = lane.call(kind::FORWARD, body, limits::FORWARD_TIMEOUT).await;
    answer.is_ok_and(|answer| answer[..] == [1])
}
