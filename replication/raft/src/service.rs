//! Answers the requests of other members.
//!
//! The hello decides whether a connection is accepted, and which lane it serves. Entries go to
//! openraft in the order in which they arrive. Control requests do not wait for each other, so a
//! vote that needs the disk does not delay a heartbeat.

use crate::consensus::codec::{self, Reader};
use crate::consensus::messages::{self, AppendResponse};
use crate::consensus::plausible::{check_entries, check_sender};
use crate::consensus::state_machine::{SnapshotSpool, StateMachineStore};
use crate::consensus::types::{Snapshot, Types};
use crate::context::Context;
use crate::error::{HandshakeRefusal, ProposalFault, TransportError};
use crate::limits;
use crate::metrics;
use crate::peers::rpc::Introduce;
use crate::peers::transport::{Connection, Frame, Hello, Lane, Listener, kind, refuse, welcome};
use crate::proposals::encoded_proposal::{self, ReceivedProposal};
use crate::recovery::second_cluster::UNKNOWN_MEMBER;
use bytes::{Buf, Bytes};
use futures_util::{StreamExt, stream};
use openraft::raft::{AppendEntriesRequest, VoteRequest};
use openraft::{AsyncRuntime, Instant};
use replication_ledger::{LedgerView, MemberId, Version};
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use tokio::sync::{mpsc, oneshot};

/// The answer to a request. The peer gets an error as text.
type AnswerResult = Result<Bytes, String>;

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Task: accepts connections until the member stops.
    pub(crate) async fn serve(self: Arc<Self>, mut listener: Listener) {
        // [AV-R1] A hello is checked only once, so a wrongly accepted peer would stay connected.
        let ready = async { Some(self.identity.ready().wait().await) };
        self.lifecycle.unless_stopped::<RT, _>(ready).await;
        while let Some(connection) =
            self.lifecycle.unless_stopped::<RT, _>(listener.connections.recv()).await
        {
            drop(RT::spawn(Arc::clone(&self).serve_connection(connection)));
        }
    }

    async fn serve_connection(self: Arc<Self>, mut connection: Connection) {
        if self.answers_nobody() {
            return;
        }
        // A member with the cluster's own authority closes the connection before its hello.
        if connection.certificate.as_ref().is_some_and(|shown| shown.claims_cluster()) {
            self.called_by_cluster(&connection);
        }
        // After a restore without the keys, replaced members keep calling although they are silent.
        if connection.certificate.as_ref().is_some_and(|shown| shown.claims_other_cluster())
            && self.identity.lineage().is_some_and(|lineage| lineage.epoch == 0)
        {
            self.met_other_lineage(UNKNOWN_MEMBER);
        }
        let welcomed = RT::timeout(
            limits::CONNECT_DEADLINE,
            welcome(&mut connection, self.identity.version()),
        )
        .await;
        let hello = match welcomed {
            Ok(Ok(hello)) => hello,
            Ok(Err(TransportError::Refused(refusal))) => return self.refused(refusal, None),
            // The other side is not a member, or it closed the connection.
            Ok(Err(error)) => return tracing::debug!(event = "peer_hello_failed", %error),
            Err(_) => return,
        };
        if hello.lineage.is_some() {
            self.called_by_cluster(&connection);
        }
        // [AV-F2] It talks only to members that are repairing their logs, too.
        let may_ask = hello.lane == Lane::Control && hello.is_repairing();
        if self.identity.guard.is_unknown() && !may_ask {
            return;
        }
        let may_bootstrap = hello.lane == Lane::Join && self.bootstrap.lock().is_some();
        if !may_bootstrap
            && let Err(refusal) = self.identity.judge(&hello, connection.certificate.as_ref())
        {
            self.refused(refusal, Some(&hello));
            let is_told_to_stop = refusal == HandshakeRefusal::Replaced;
            if !is_told_to_stop
                && self.identity.is_other_lineage(&hello, connection.certificate.as_ref())
            {
                self.met_other_lineage(hello.member);
            }
            // Sending fails if the peer has closed the connection.
            return drop(refuse(&connection, refusal).await);
        }
        let ours = self.identity.hello(hello.lane, Some(hello.member));
        if connection.accept(&ours).await.is_err() {
            return;
        }
        if hello.lane == Lane::Join {
            return self.serve_newcomer(connection).await;
        }
        connection.trust(hello.lane);
        let sender = hello.member;
        let replaced = self.lanes.lock().enter(sender, hello.lane);
        let serving = async {
            match hello.lane {
                Lane::Replication => self.serve_entries(sender, connection).await,
                Lane::Bulk => self.serve_snapshots(sender, connection).await,
                _ => self.serve_requests(sender, connection).await,
            }
        };
        // Both ends are the same here: the connection is closed.
        RT::select2(Box::pin(serving), replaced).await;
    }

    // [AV-R1] A rolled-back member still answers others that have lost data, which wait for it.
    fn answers_nobody(&self) -> bool {
        self.is_out() && !self.identity.guard.is_rolled_back()
    }

    fn refused(&self, refusal: HandshakeRefusal, hello: Option<&Hello>) {
        metrics::peer_refused(refusal);
        let member = hello.map(|hello| hello.member.0);
        // A new member tries to connect before this one has applied its enrollment.
        if refusal == HandshakeRefusal::NotEnrolled || !self.is_news(member, refusal.as_str()) {
            return;
        }
        // The cluster also calls a new member before that has stored the result of its join.
        if refusal != HandshakeRefusal::NotInitialized {
            tracing::warn!(event = "peer_refused", member, reason = %refusal);
        } else {
            tracing::debug!(event = "peer_refused", member, reason = %refusal);
        }
    }

    /// False if the same refusal of the same member was logged within the last minute.
    fn is_news(&self, member: Option<u64>, reason: &'static str) -> bool {
        let now = self.clocks.boot();
        let mut last = self.last_refusal.lock();
        let is_known = last.is_some_and(|(known, before, at)| {
            (known, before) == (member, reason) && now.millis_since(at) < limits::REFUSAL_LOG_MILLIS
        });
        if !is_known {
            *last = Some((member, reason, now));
        }
        !is_known
    }

    /// Returns the next frame. Returns `None` if the connection ends, this member stops, or it must
    /// not answer any more.
    async fn next_frame(&self, connection: &mut Connection) -> Option<Frame> {
        let next = self.lifecycle.unless_stopped::<RT, _>(connection.incoming.recv()).await;
        next.filter(|_| !self.answers_nobody())
    }

    /// As [`Context::next_frame`], on a lane with large messages. It warns of a slow link.
    async fn next_timed_frame(
        &self,
        sender: MemberId,
        connection: &mut Connection,
    ) -> Option<Frame> {
        let frame = self.next_frame(connection).await?;
        if let Some(bits_per_second) = connection.take_pace()
            && self.slow_links.lock().note(sender, bits_per_second, self.clocks.boot())
        {
            tracing::warn!(event = "peer_link_slow", member = sender.0, bits_per_second);
        }
        Some(frame)
    }

    /// Serves a new member, or one that was replaced. It may send one request at a time.
    async fn serve_newcomer(self: Arc<Self>, mut connection: Connection) {
        let mut frame_bytes_max = limits::JOIN_FRAME_BYTES_MAX;
        loop {
            connection.allowance.allow_one(frame_bytes_max);
            let Some(frame) = self.next_frame(&mut connection).await else { return };
            let header = RequestHeader::of(&frame);
            let answer = match frame.kind {
                kind::BOOTSTRAP => {
                    let answerer = self.bootstrap.lock().clone();
                    let Some((answerer, binding)) = answerer.zip(connection.binding) else {
                        return;
                    };
                    Ok(answerer(frame.body.to_vec(), binding).await.into())
                }
                _ if self.identity.lineage().is_none() => return,
                kind::JOIN => {
                    self.admit_with_token(frame.body, connection.certificate.as_ref()).await
                }
                kind::RETURN => {
                    let shown = connection.certificate.as_ref();
                    let (answer, has_token) = self.receive_hand_over(frame.body, shown).await;
                    if has_token {
                        frame_bytes_max = limits::RETURN_FRAME_BYTES_MAX;
                    }
                    Ok(answer)
                }
                kind::FREE_ID => Ok(self.answer_free_id(frame.body)),
                kind::NOTICE => self.receive_notice(frame.body),
                _ => return,
            };
            if connection.outgoing.send(header.answer(answer)).await.is_err() {
                return;
            }
        }
    }

    async fn serve_requests(self: Arc<Self>, sender: MemberId, mut connection: Connection) {
        let mut last_heartbeat: Option<RT::Instant> = None;
        while let Some(frame) = self.next_timed_frame(sender, &mut connection).await {
            // [AV-F2]
            if self.identity.guard.is_unknown()
                && !matches!(frame.kind, kind::REPAIR | kind::ROLLBACK)
            {
                continue;
            }
            if frame.kind == kind::FORWARD_ONE_WAY {
                let Ok(proposals) = encoded_proposal::decode_forwarded(frame.body) else { return };
                self.take_proposals(sender, proposals);
                continue;
            }
            if frame.kind == kind::APPEND {
                let now = RT::Instant::now();
                if let Some(last) = last_heartbeat.replace(now) {
                    metrics::heartbeat_after(now - last);
                }
            }
            let outgoing = connection.outgoing.clone();
            let member = Arc::clone(&self);
            drop(RT::spawn(async move {
                let header = RequestHeader::of(&frame);
                let answer = member.answer(sender, frame).await;
                // Sending fails if the peer has closed the connection.
                drop(outgoing.send(header.answer(answer)).await);
            }));
        }
    }

    async fn answer(self: Arc<Self>, sender: MemberId, frame: Frame) -> AnswerResult {
        let body = frame.body;
        match frame.kind {
            kind::APPEND => {
                let request = messages::read_append(Reader::new("append request", body));
                let request = request.map_err(text)?;
                check_sender(&request.vote, sender, self.term()).map_err(text)?;
                check_entries(&request).map_err(text)?;
                self.heard_leader(sender, &request.vote);
                let answer = self.raft.append_entries(request).await;
                Ok(AppendResponse::of(answer.map_err(text)?).encode())
            }
            kind::REACH => self.answer_reach(sender, body).await,
            kind::REPAIR => self.answer_repair().await.map_err(text),
            kind::ROLLBACK => self.answer_rollback(sender, body).map_err(text),
            kind::QUESTION => self.answer_question(body).await,
            kind::VOTE => {
                let request = messages::decode_vote_request(body).map_err(text)?;
                self.check_candidate(&request, sender)?;
                let answer = self.answer_vote(request).await.map_err(text)?;
                Ok(messages::encode_vote_response(&answer))
            }
            kind::PRE_VOTE => {
                let request = messages::decode_vote_request(body).map_err(text)?;
                self.check_candidate(&request, sender)?;
                let answer = self.answer_pre_vote(request).await.map_err(text)?;
                Ok(messages::encode_vote_response(&answer))
            }
            kind::TRANSFER => {
                let request = messages::decode_transfer(body).map_err(text)?;
                check_sender(request.from_leader(), sender, self.term()).map_err(text)?;
                let answer = self.raft.handle_transfer_leader(request).await.map_err(text)?;
                Ok(messages::encode_transfer_response(&answer))
            }
            kind::PING => self.answer_report(sender, body),
            kind::FORWARD => {
                let proposals = encoded_proposal::decode_forwarded(body).map_err(text)?;
                let taken = self.take_proposals(sender, proposals);
                Ok(Bytes::from_static(if taken { &[1] } else { &[0] }))
            }
            kind::OPERATE => self.perform_for_peer(sender, body).await,
            _ => Err("unknown request".to_owned()),
        }
    }

    fn check_candidate(
        &self,
        request: &VoteRequest<Types<RT>>,
        sender: MemberId,
    ) -> Result<(), String> {
        check_sender(&request.vote, sender, self.term()).map_err(text)?;
        match self.identity.guard.admits(request.last_log_id) {
            true => Ok(()),
            false => Err(
                "vote refused: this member has lost log entries, and the candidate might also be \
                 missing those entries"
                    .to_owned(),
            ),
        }
    }

    /// Takes the proposals of another member, as the leader. Returns false if they were not taken
    /// and must be sent again. A proposal that no honest member sends is dropped.
    fn take_proposals(&self, sender: MemberId, received: Vec<ReceivedProposal>) -> bool {
        let (role, in_force) = {
            let view = self.ledger.view();
            let globals = view.globals();
            // A member that is not enrolled yet has nothing to propose.
            let Some(sender) = globals.members.get(&sender) else { return false };
            (sender.role, globals.version)
        };
        let mut proposals = Vec::with_capacity(received.len());
        for proposal in received {
            match encoded_proposal::check_received(proposal, sender, role, in_force) {
                Ok(proposal) => proposals.push(proposal),
                // This leader has not applied the entry yet that puts the version in force.
                Err(ProposalFault::Version) => return false,
                // A member sends this after it has lost the lead. This leader plans it again.
                Err(ProposalFault::LeadersOwn) => {}
                Err(fault) => {
                    metrics::proposal_refused(fault);
                    if self.is_news(Some(sender.0), fault.as_str()) {
                        let member = sender.0;
                        tracing::warn!(event = "proposal_refused", member, reason = %fault);
                    }
                }
            }
        }
        self.sending.take_forwarded(proposals)
    }

    /// Serves the entries of a leader. They come in numbered streams. The leader begins a new
    /// stream after a conflict or an error.
    async fn serve_entries(self: Arc<Self>, sender: MemberId, mut connection: Connection) {
        let mut current: Option<EntryStream<RT>> = None;
        while let Some(mut frame) = self.next_timed_frame(sender, &mut connection).await {
            if frame.kind != kind::APPEND_STREAM || frame.body.len() < 8 {
                return;
            }
            let header = RequestHeader::of(&frame);
            let id = frame.body.get_u64();
            let request = messages::read_append(Reader::new("append request", frame.body));
            let request = request.and_then(|request| {
                check_sender(&request.vote, sender, self.term())?;
                check_entries(&request).map(|()| request)
            });
            let request = match request {
                Ok(request) => request,
                Err(error) => return tracing::warn!(event = "peer_entries_malformed", %error),
            };
            self.heard_leader(sender, &request.vote);
            if let Some(before) = current.take_if(|entries| entries.id != id) {
                before.end().await;
            }
            // The first request of a stream may test where the logs match, and the leader waits for
            // that.
            let is_commit_notice = request.entries.is_empty() && current.is_some();
            let entries = current
                .get_or_insert_with(|| self.start_entry_stream(id, connection.outgoing.clone()));
            let is_noted = entries.headers.send((header, is_commit_notice)).await.is_ok();
            if is_noted {
                // Sending fails if the stream has ended with a conflict. The peer gets the answer
                // that says so.
                drop(entries.requests.send(request).await);
            }
        }
    }

    fn start_entry_stream(&self, id: u64, outgoing: mpsc::Sender<Frame>) -> EntryStream<RT> {
        let (requests, to_append) = mpsc::channel(limits::APPENDS_IN_FLIGHT_MAX * 2);
        let (headers, mut to_answer) =
            mpsc::channel::<(RequestHeader, bool)>(limits::APPENDS_IN_FLIGHT_MAX * 4);
        let input = stream::unfold(to_append, async |mut requests: mpsc::Receiver<_>| {
            requests.recv().await.map(|request| (request, requests))
        });
        let raft = self.raft.clone();
        let answering = RT::spawn(async move {
            let results = raft.stream_append(Box::pin(input));
            let mut results = std::pin::pin!(results);
            let mut early = None;
            loop {
                let next = match early.take() {
                    Some(next) => next,
                    None => results.next().await,
                };
                let Some(result) = next else { return };
                let Some((header, is_commit_notice)) = to_answer.recv().await else { return };
                if is_commit_notice && matches!(result, Ok(Ok(_))) {
                    // This answer tells the leader nothing new, so it need not wake the leader.
                    early = RT::timeout(limits::COMMIT_ANSWER_DELAY, results.next()).await.ok();
                }
                let answer = result.map_err(text);
                let answer = answer.map(|result| messages::encode_stream_result(&result));
                if outgoing.send(header.answer(answer)).await.is_err() {
                    return;
                }
            }
        });
        EntryStream { id, requests, headers, answering }
    }

    async fn serve_snapshots(self: Arc<Self>, sender: MemberId, mut connection: Connection) {
        let mut spool: Option<Box<dyn SnapshotSpool>> = None;
        while let Some(frame) = self.next_timed_frame(sender, &mut connection).await {
            let header = RequestHeader::of(&frame);
            let answer = match frame.kind {
                kind::SNAPSHOT_BEGIN => match self.ledger.spool() {
                    // This drops the spool of an interrupted transfer. Every transfer starts from
                    // the beginning.
                    Ok(new) => {
                        spool = Some(new);
                        Ok(Bytes::new())
                    }
                    Err(error) => Err(text(error)),
                },
                kind::SNAPSHOT_CHUNK => match &mut spool {
                    Some(spool) => spool.write(frame.body).map(|()| Bytes::new()).map_err(text),
                    None => Err("no snapshot transfer is in progress".to_owned()),
                },
                kind::SNAPSHOT_END => self.install(sender, spool.take(), frame.body).await,
                _ => Err("unknown request".to_owned()),
            };
            if let Err(reason) = &answer {
                tracing::warn!(event = "snapshot_refused", reason);
            }
            let answer = header.answer(answer);
            if connection.outgoing.send(answer).await.is_err() {
                return;
            }
        }
    }

    async fn install(
        &self,
        sender: MemberId,
        spool: Option<Box<dyn SnapshotSpool>>,
        body: Bytes,
    ) -> AnswerResult {
        let mut reader = Reader::new("snapshot end", body);
        let vote = reader.vote().map_err(text)?;
        reader.finish(()).map_err(text)?;
        check_sender(&vote, sender, self.term()).map_err(text)?;
        let spool = spool.ok_or("no snapshot transfer is in progress")?;
        let mut snapshot = spool.finish().map_err(text)?;
        let mark = snapshot.prepare().map_err(text)?;
        let meta = codec::decode_mark(mark).map_err(text)?;
        tracing::info!(event = "snapshot_arrived", index = meta.last_log_id.map(|id| id.index));
        let snapshot = Snapshot { meta, snapshot };
        let answer = self.raft.install_full_snapshot(vote, snapshot).await.map_err(text)?;
        Ok(codec::encode(|writer| {
            writer.vote(&answer.vote);
        }))
    }
}

/// The open connections of each member. A member needs one on each lane, and a second one while it
/// replaces the first or asks whether this member is there. A third one closes the first.
#[derive(Default)]
pub(crate) struct OpenLanes {
    open: BTreeMap<(MemberId, Lane), VecDeque<oneshot::Sender<()>>>,
}

impl OpenLanes {
    /// Notes a new connection. The receiver is ready when the connection must close.
    fn enter(&mut self, member: MemberId, lane: Lane) -> oneshot::Receiver<()> {
        const CONNECTIONS_MAX: usize = 2;
        let (keep, replaced) = oneshot::channel();
        let open = self.open.entry((member, lane)).or_default();
        open.retain(|connection| !connection.is_closed());
        if open.len() >= CONNECTIONS_MAX {
            open.pop_front();
        }
        open.push_back(keep);
        replaced
    }
}

/// A stream of entries into openraft, and the requests that it has to answer.
struct EntryStream<RT: AsyncRuntime> {
    id: u64,
    requests: mpsc::Sender<AppendEntriesRequest<Types<RT>>>,
    /// The flag is true if the request only announces a commit.
    headers: mpsc::Sender<(RequestHeader, bool)>,
    answering: RT::JoinHandle<()>,
}

impl<RT: AsyncRuntime> EntryStream<RT> {
    /// Waits until openraft has handled all entries of this stream. The next stream must not
    /// overtake them.
    async fn end(self) {
        let EntryStream { requests, headers, answering, .. } = self;
        drop((requests, headers));
        if let Err(error) = answering.await {
            tracing::error!(event = "peer_entries_failed", %error);
        }
    }
}

/// The version and the number of a request. The answer has the same version, which the peer can
/// read, and the same number.
#[derive(Clone, Copy)]
struct RequestHeader {
    version: Version,
    sequence: u64,
}

impl RequestHeader {
    fn of(frame: &Frame) -> RequestHeader {
        RequestHeader { version: frame.version, sequence: frame.sequence }
    }

    fn answer(self, answer: AnswerResult) -> Frame {
        let RequestHeader { version, sequence } = self;
        match answer {
            Ok(body) => Frame { kind: kind::ANSWER, version, sequence, body },
            Err(reason) => Frame { kind: kind::FAILURE, version, sequence, body: reason.into() },
        }
    }
}

fn text(error: impl std::fmt::Display) -> String {
    error.to_string()
}
