//! openraft's network traits, on the lanes to the other members.
//!
//! Entries use the replication lane. Up to 8 messages are under way, and they are confirmed in
//! order. Heartbeats, votes and transfers of the lead use the control lane, snapshots the bulk
//! lane. So none of them waits behind another.
//!
//! Only one stream at a time may use the replication lane. A follower ends a stream when the next
//! one begins. If two streams alternated, their entries would be handled out of order.

use crate::consensus::codec;
use crate::consensus::messages::{self, AppendResponse};
use crate::consensus::plausible::{check_confirmed, check_term};
use crate::consensus::types::{MemberAddress, Snapshot, SnapshotData, Types, Vote};
use crate::error::TransportError;
use crate::limits;
use crate::peers::rpc::{Introduce, LaneClient, Pending};
use crate::peers::transport::{Expected, Lane, Transport, kind};
use bytes::Bytes;
use futures_util::{Stream, StreamExt, stream};
use openraft::async_runtime::Select2;
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{
    NetworkError, RPCError, ReplicationClosed, StreamingError, Timeout, Unreachable,
};
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2, stream_append_sequential};
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft::vote::RaftLeaderId;
use openraft::{AsyncRuntime, Instant, OptionalSend, RPCTypes};
use parking_lot::Mutex;
use replication_ledger::MemberId;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

/// The lanes to every peer. Clones share them.
pub(crate) struct Peers<RT: AsyncRuntime> {
    inner: Arc<PeersInner<RT>>,
}

struct PeersInner<RT: AsyncRuntime> {
    transport: Arc<dyn Transport>,
    introduce: Arc<dyn Introduce>,
    peers: Mutex<BTreeMap<u64, Arc<Peer<RT>>>>,
    moved: Mutex<BTreeMap<u64, Moved>>,
}

/// A member that has another address than the membership says.
struct Moved {
    from: String,
    to: String,
}

/// The lanes to one peer.
pub(crate) struct Peer<RT: AsyncRuntime> {
    lanes: [(Lane, LaneClient<RT>); 4],
    next_stream: AtomicU64,
}

impl<RT: AsyncRuntime> Clone for Peers<RT> {
    fn clone(&self) -> Self {
        Peers { inner: Arc::clone(&self.inner) }
    }
}

impl<RT: AsyncRuntime> Peers<RT> {
    pub(crate) fn new(transport: Arc<dyn Transport>, introduce: Arc<dyn Introduce>) -> Peers<RT> {
        Peers {
            inner: Arc::new(PeersInner {
                transport,
                introduce,
                peers: Mutex::default(),
                moved: Mutex::default(),
            }),
        }
    }

    /// Uses another address of a peer until the membership no longer says `from`.
    pub(crate) fn redirect(&self, id: u64, from: &str, to: &str) {
        let moved = Moved { from: from.to_owned(), to: to.to_owned() };
        self.inner.moved.lock().insert(id, moved);
    }

    /// Returns the lanes to a peer, and sets the address for its connections. `address` is the one
    /// in the membership.
    pub(crate) fn peer(&self, id: u64, address: &str) -> Arc<Peer<RT>> {
        let mut moved = self.inner.moved.lock();
        if moved.get(&id).is_some_and(|moved| moved.from != address) {
            moved.remove(&id);
        }
        let address = moved.get(&id).map_or(address, |moved| &moved.to);
        let mut peers = self.inner.peers.lock();
        let peer = peers.entry(id).or_insert_with(|| {
            let client_of = |lane| {
                let (transport, introduce) =
                    (Arc::clone(&self.inner.transport), Arc::clone(&self.inner.introduce));
                (
                    lane,
                    LaneClient::new(
                        transport,
                        introduce,
                        lane,
                        Expected::Member(MemberId(id)),
                        address,
                    ),
                )
            };
            let lanes = Lane::BETWEEN_MEMBERS.map(client_of);
            Arc::new(Peer { lanes, next_stream: AtomicU64::new(1) })
        });
        for (_, client) in &peer.lanes {
            client.set_address(address);
        }
        Arc::clone(peer)
    }

    pub(crate) fn transport(&self) -> Arc<dyn Transport> {
        Arc::clone(&self.inner.transport)
    }

    /// Closes every connection.
    pub(crate) fn close(&self) {
        for (_, peer) in std::mem::take(&mut *self.inner.peers.lock()) {
            peer.lanes.iter().for_each(|(_, client)| client.give_up());
        }
    }
}

impl<RT: AsyncRuntime> Peer<RT> {
    /// See [`LaneClient::set_patience`].
    pub(crate) fn set_patience(&self, patience: Duration) {
        self.lanes.iter().for_each(|(_, client)| client.set_patience(patience));
    }

    pub(crate) fn lane(&self, lane: Lane) -> &LaneClient<RT> {
        let found = self.lanes.iter().find(|(own, _)| *own == lane);
        // `lanes` has every lane between members. Only the join lane is missing, and uses the
        // control lane instead.
        found.map_or(&self.lanes[1].1, |(_, client)| client)
    }
}

/// The connection of one openraft task to one peer.
pub(crate) struct Network<RT: AsyncRuntime> {
    peer: Arc<Peer<RT>>,
    target: u64,
    /// True for the task that sends entries. Heartbeats and snapshots have their own `Network`.
    replicates: bool,
}

impl<RT: AsyncRuntime> RaftNetworkFactory<Types<RT>> for Peers<RT> {
    type Network = Network<RT>;

    async fn new_client(&mut self, target: u64, node: &MemberAddress) -> Network<RT> {
        Network { peer: self.peer(target, &node.address), target, replicates: true }
    }

    async fn new_heartbeat_client(&mut self, target: u64, node: &MemberAddress) -> Network<RT> {
        Network { replicates: false, ..self.new_client(target, node).await }
    }

    async fn new_snapshot_client(&mut self, target: u64, node: &MemberAddress) -> Network<RT> {
        Network { replicates: false, ..self.new_client(target, node).await }
    }
}

type RpcError<RT> = RPCError<Types<RT>>;
type StreamItem<RT> = Result<AppendResult<Types<RT>>, RpcError<RT>>;

impl<RT: AsyncRuntime> Network<RT> {
    async fn control(
        &self,
        kind: u8,
        action: RPCTypes,
        body: Bytes,
        deadline: Duration,
    ) -> Result<Bytes, RpcError<RT>> {
        let answer = self.peer.lane(Lane::Control).call(kind, body, deadline).await;
        answer.map_err(|error| self.rpc_error(action, deadline, &error))
    }

    fn rpc_error(
        &self,
        action: RPCTypes,
        timeout: Duration,
        error: &TransportError,
    ) -> RpcError<RT> {
        match error {
            TransportError::Timeout => {
                let target = self.target;
                RPCError::Timeout(Timeout { action, id: target, target, timeout })
            }
            TransportError::Closed => RPCError::Network(NetworkError::new(error)),
            _ => RPCError::Unreachable(Unreachable::new(error)),
        }
    }

    async fn send_snapshot(
        &self,
        vote: Vote,
        mut snapshot: SnapshotData,
    ) -> Result<SnapshotResponse<Types<RT>>, StreamingError<Types<RT>>> {
        let lane = self.peer.lane(Lane::Bulk);
        let deadline = limits::SNAPSHOT_CHUNK_DEADLINE;
        let call = async |kind: u8, body: Bytes| {
            let answer = lane.call(kind, body, deadline).await;
            answer.map_err(|error| {
                StreamingError::from(self.rpc_error(RPCTypes::InstallSnapshot, deadline, &error))
            })
        };
        let unreadable =
            |error: std::io::Error| StreamingError::Unreachable(Unreachable::new(&error));
        call(kind::SNAPSHOT_BEGIN, Bytes::new()).await?;
        let mut prepared = false;
        loop {
            let read = RT::spawn_blocking(move || {
                let prepare = if prepared { Ok(()) } else { snapshot.prepare().map(drop) };
                let chunk = prepare.and_then(|()| snapshot.next_chunk());
                (snapshot, chunk)
            });
            let (again, chunk) = read.await.map_err(unreadable)?;
            (snapshot, prepared) = (again, true);
            match chunk.map_err(unreadable)? {
                Some(chunk) => drop(call(kind::SNAPSHOT_CHUNK, chunk).await?),
                None => break,
            }
        }
        let end = codec::encode(|writer| {
            writer.vote(&vote);
        });
        let answer = call(kind::SNAPSHOT_END, end).await?;
        let mut reader = codec::Reader::new("snapshot response", answer);
        let malformed = |error| StreamingError::Network(NetworkError::new(&error));
        let own_term = term_of(&vote);
        let vote = reader.vote().map_err(malformed)?;
        check_term(&vote, own_term).map_err(malformed)?;
        reader.finish(SnapshotResponse::new(vote)).map_err(malformed)
    }
}

impl<RT: AsyncRuntime> RaftNetworkV2<Types<RT>> for Network<RT> {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        rpc: AppendEntriesRequest<Types<RT>>,
        _option: RPCOption,
    ) -> Result<AppendResult<Types<RT>>, RpcError<RT>> {
        let body = codec::encode(|writer| messages::write_append(writer, &rpc));
        // The next heartbeat waits for this one. A follower with a slow disk must get it all the same.
        let deadline = Duration::from_millis(limits::HEARTBEAT_INTERVAL_MS);
        let answer = self.control(kind::APPEND, RPCTypes::AppendEntries, body, deadline).await?;
        let answer = AppendResponse::decode(answer).and_then(|answer| answer.into_result(&rpc));
        answer.map_err(|error| RPCError::Network(NetworkError::new(&error)))
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, StreamItem<RT>>, RpcError<RT>>>
    where
        S: Stream<Item = AppendEntriesRequest<Types<RT>>> + OptionalSend + Unpin + 'static,
    {
        if !self.replicates {
            // A heartbeat is a stream with one request. `append_entries` sends it over the control
            // lane.
            return stream_append_sequential(self, input, option);
        }
        let stream_id = self.peer.next_stream.fetch_add(1, Ordering::Relaxed);
        let appending = Appending {
            network: self,
            input: Some(input),
            stream_id,
            sent: (0, 0),
            in_flight: VecDeque::new(),
        };
        let results = stream::unfold(Some(appending), |state| async {
            let mut appending = state?;
            let item = appending.next().await?;
            let goes_on = matches!(item, Ok(Ok(_)));
            Some((item, goes_on.then_some(appending)))
        });
        let results: BoxStream<'s, StreamItem<RT>> = Box::pin(results);
        Box::pin(async move { Ok(results) })
    }

    async fn vote(
        &mut self,
        rpc: VoteRequest<Types<RT>>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types<RT>>, RpcError<RT>> {
        let body = messages::encode_vote_request(&rpc);
        let answer = self.control(kind::VOTE, RPCTypes::Vote, body, option.hard_ttl()).await?;
        vote_response(&rpc, answer)
    }

    async fn pre_vote(
        &mut self,
        rpc: VoteRequest<Types<RT>>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types<RT>>, RpcError<RT>> {
        let body = messages::encode_vote_request(&rpc);
        let answer = self.control(kind::PRE_VOTE, RPCTypes::Vote, body, option.hard_ttl()).await?;
        vote_response(&rpc, answer)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: Snapshot,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types<RT>>, StreamingError<Types<RT>>> {
        let sending = self.send_snapshot(vote, snapshot.snapshot);
        match RT::select2(cancel, sending).await {
            Select2::First(closed) => Err(closed.into()),
            Select2::Second(sent) => sent,
        }
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types<RT>>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types<RT>>, RpcError<RT>> {
        let body = messages::encode_transfer(&request);
        let answer =
            self.control(kind::TRANSFER, RPCTypes::TransferLeader, body, option.hard_ttl()).await?;
        messages::decode_transfer_response::<RT>(answer)
            .map_err(|error| RPCError::Network(NetworkError::new(&error)))
    }
}

fn term_of(vote: &Vote) -> u64 {
    vote.leader_id.term()
}

/// Index of the last entry that the follower has once it has taken the request.
fn last_index<RT: AsyncRuntime>(request: &AppendEntriesRequest<Types<RT>>) -> u64 {
    let last = request.entries.last().map(|entry| entry.log_id.index);
    last.or(request.prev_log_id.as_ref().map(|before| before.index)).unwrap_or(0)
}

fn vote_response<RT: AsyncRuntime>(
    request: &VoteRequest<Types<RT>>,
    answer: Bytes,
) -> Result<VoteResponse<Types<RT>>, RpcError<RT>> {
    let answer = messages::decode_vote_response::<RT>(answer)
        .and_then(|answer| check_term(&answer.vote, term_of(&request.vote)).map(|()| answer));
    answer.map_err(|error| RPCError::Network(NetworkError::new(&error)))
}

/// A stream of entries to a follower. One task sends the requests and waits for the confirmations.
/// openraft must be able to drop both at once, because its request stream holds a lock while it
/// waits.
struct Appending<'s, RT: AsyncRuntime, S> {
    network: &'s Network<RT>,
    /// `None` when openraft has nothing more to send.
    input: Option<S>,
    stream_id: u64,
    /// The term of the requests, and the index of the last entry that was sent.
    sent: (u64, u64),
    in_flight: VecDeque<(RT::Instant, Pending<RT>)>,
}

impl<RT, S> Appending<'_, RT, S>
where
    RT: AsyncRuntime,
    S: Stream<Item = AppendEntriesRequest<Types<RT>>> + OptionalSend + Unpin,
{
    /// Returns the next confirmation, and sends requests while it waits. Returns `None` at the end.
    async fn next(&mut self) -> Option<StreamItem<RT>> {
        loop {
            let may_send = self.in_flight.len() < limits::APPENDS_IN_FLIGHT_MAX;
            let input = self.input.as_mut().filter(|_| may_send);
            let waits = !self.in_flight.is_empty();
            if !waits && input.is_none() {
                return None;
            }
            let confirmation = async {
                match self.in_flight.front_mut() {
                    Some((sent_at, pending)) => {
                        let until = *sent_at + limits::APPEND_DEADLINE + pending.patience;
                        RT::timeout_at(until, pending.wait()).await
                    }
                    None => std::future::pending().await,
                }
            };
            let request = async {
                match input {
                    Some(input) => input.next().await,
                    None => std::future::pending().await,
                }
            };
            match RT::select2(confirmation, request).await {
                Select2::First(answer) => {
                    self.in_flight.pop_front();
                    return Some(self.result(answer.unwrap_or(Err(TransportError::Timeout))));
                }
                Select2::Second(None) => self.input = None,
                Select2::Second(Some(request)) => {
                    if let Err(error) = self.send(request).await {
                        return Some(Err(error));
                    }
                }
            }
        }
    }

    async fn send(&mut self, request: AppendEntriesRequest<Types<RT>>) -> Result<(), RpcError<RT>> {
        let body = codec::encode(|writer| {
            writer.u64(self.stream_id);
            messages::write_append(writer, &request);
        });
        self.sent = (term_of(&request.vote), last_index(&request).max(self.sent.1));
        let lane = self.network.peer.lane(Lane::Replication);
        match lane.send(kind::APPEND_STREAM, body).await {
            Ok(pending) => {
                self.in_flight.push_back((RT::Instant::now(), pending));
                Ok(())
            }
            Err(error) => Err(self.failed(&error)),
        }
    }

    fn result(&self, answer: Result<Bytes, TransportError>) -> StreamItem<RT> {
        let answer = answer.map_err(|error| self.failed(&error))?;
        let (term, last_index) = self.sent;
        let result = messages::decode_stream_result::<RT>(answer).and_then(|result| {
            match &result {
                Ok(confirmed) => check_confirmed(confirmed.as_ref(), last_index)?,
                Err(AppendError::HigherVote(vote)) => check_term(vote, term)?,
                Err(AppendError::Conflict { .. }) => {}
            }
            Ok(result)
        });
        result.map_err(|error| self.failed(&error.into()))
    }

    fn failed(&self, error: &TransportError) -> RpcError<RT> {
        if matches!(error, TransportError::Timeout) {
            self.network.peer.lane(Lane::Replication).give_up();
        }
        self.network.rpc_error(RPCTypes::AppendEntries, limits::APPEND_DEADLINE, error)
    }
}
