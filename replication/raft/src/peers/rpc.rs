//! Requests and answers over a lane.
//!
//! A [`LaneClient`] is one lane to one peer. It connects at the first request, numbers the
//! requests, and returns each answer to the caller of its request. A request fails if its answer
//! does not come in time. If the peer has then been silent for more than 1 s, the connection is
//! closed, and the next request opens a new one.
//!
//! Each of these times grows with the distance of the peer, and with the bytes that are under way.

use crate::error::{HandshakeRefusal, Malformed, TransportError};
use crate::limits;
use crate::peers::transport::{
    Connection, Expected, Frame, Hello, Lane, ShownCertificate, Transport, greet, kind,
};
use bytes::Bytes;
use openraft::{AsyncRuntime, Instant};
use parking_lot::Mutex;
use replication_ledger::{MemberId, Version};
use replication_member::limits::PATIENCE_MILLIS_MAX;
use replication_member::transfer_millis;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::{SetOnce, mpsc, oneshot};

/// Creates the hellos of this member, and checks those of its peers.
pub(crate) trait Introduce: Send + Sync + 'static {
    /// Is set once this member knows enough about its peers to check their hellos.
    fn ready(&self) -> &SetOnce<()>;

    /// Returns the hello for this lane to this peer.
    fn hello(&self, lane: Lane, target: Option<MemberId>) -> Hello;

    /// Returns the version in which this member writes.
    fn version(&self) -> Version;

    /// Checks the hello of the peer that answered, and its certificate.
    fn check(
        &self,
        theirs: &Hello,
        target: Option<MemberId>,
        certificate: Option<&ShownCertificate>,
    ) -> Result<(), HandshakeRefusal>;
}

/// One lane to one peer.
pub(crate) struct LaneClient<RT: AsyncRuntime> {
    inner: Arc<Inner<RT>>,
}

impl<RT: AsyncRuntime> Clone for LaneClient<RT> {
    fn clone(&self) -> Self {
        LaneClient { inner: Arc::clone(&self.inner) }
    }
}

struct Inner<RT: AsyncRuntime> {
    transport: Arc<dyn Transport>,
    introduce: Arc<dyn Introduce>,
    lane: Lane,
    expected: Expected,
    patience_millis: AtomicU64,
    state: Mutex<State<RT>>,
}

impl<RT: AsyncRuntime> Inner<RT> {
    fn patience(&self) -> Duration {
        Duration::from_millis(self.patience_millis.load(Ordering::Relaxed))
    }
}

type ConnectionWaiter<RT> = oneshot::Sender<Result<Arc<Channel<RT>>, TransportError>>;

struct State<RT: AsyncRuntime> {
    address: String,
    channel: Option<Arc<Channel<RT>>>,
    /// The callers that wait for a new connection. `None` if none is being opened.
    waiters: Option<Vec<ConnectionWaiter<RT>>>,
}

/// An open connection.
struct Channel<RT: AsyncRuntime> {
    outgoing: mpsc::Sender<Frame>,
    next_sequence: AtomicU64,
    answers: Mutex<Answers<RT>>,
}

struct Answers<RT: AsyncRuntime> {
    waiting: BTreeMap<u64, oneshot::Sender<Frame>>,
    /// The bytes of all requests whose callers wait.
    waiting_bytes: usize,
    closed: bool,
    received_at: RT::Instant,
}

impl<RT: AsyncRuntime> Answers<RT> {
    /// The time that the waiting requests may need on a slow link.
    // [AV-N2]
    fn transfer_time(&self) -> Duration {
        Duration::from_millis(transfer_millis(self.waiting_bytes).unsigned_abs())
    }
}

/// The answer to a request that was sent. It may never come.
pub(crate) struct Pending<RT: AsyncRuntime> {
    channel: Arc<Channel<RT>>,
    sequence: u64,
    bytes: usize,
    answer: oneshot::Receiver<Frame>,
    /// The time by which the answer may be later than that to a short request on a LAN.
    pub(crate) patience: Duration,
}

impl<RT: AsyncRuntime> LaneClient<RT> {
    pub(crate) fn new(
        transport: Arc<dyn Transport>,
        introduce: Arc<dyn Introduce>,
        lane: Lane,
        expected: Expected,
        address: &str,
    ) -> LaneClient<RT> {
        let state = State { address: address.to_owned(), channel: None, waiters: None };
        let state = Mutex::new(state);
        // The distance to a member of another lineage is never measured.
        let patience = if lane == Lane::Join { PATIENCE_MILLIS_MAX.unsigned_abs() } else { 0 };
        let patience_millis = AtomicU64::new(patience);
        let inner = Inner { transport, introduce, lane, expected, patience_millis, state };
        LaneClient { inner: Arc::new(inner) }
    }

    /// Sets the time that is added to each timeout, because the peer is far away.
    // [AV-N1]
    pub(crate) fn set_patience(&self, patience: Duration) {
        let millis = u64::try_from(patience.as_millis()).unwrap_or(u64::MAX);
        self.inner.patience_millis.store(millis, Ordering::Relaxed);
    }

    /// Sets the address of the peer. If it has changed, the connection to the old one is closed.
    pub(crate) fn set_address(&self, address: &str) {
        let mut state = self.inner.state.lock();
        if state.address != address {
            state.address = address.to_owned();
            if let Some(channel) = state.channel.take() {
                channel.close();
            }
        }
    }

    /// Opens the connection, in up to `attempts` tries. The peer closes a connection whose TLS
    /// handshake or hello takes too long. No request has been sent by then, so another try is safe.
    pub(crate) async fn open(&self, attempts: u32) -> Result<(), TransportError> {
        for _ in 1..attempts {
            match self.channel().await {
                Err(error) if error.is_cut_off() => {}
                opened => return opened.map(drop),
            }
        }
        self.channel().await.map(drop)
    }

    /// Sends a request and waits for its answer. If the caller stops waiting, the answer is
    /// dropped.
    pub(crate) async fn call(
        &self,
        kind: u8,
        body: Bytes,
        deadline: Duration,
    ) -> Result<Bytes, TransportError> {
        let until = RT::Instant::now() + deadline;
        let answered =
            match RT::timeout_at(until + self.inner.patience(), self.send(kind, body)).await {
                Ok(pending) => {
                    let pending = pending?;
                    RT::timeout_at(until + pending.patience, pending.answer()).await
                }
                Err(late) => Err(late),
            };
        match answered {
            Ok(answer) => answer,
            Err(_) => {
                self.give_up_if_silent();
                Err(TransportError::Timeout)
            }
        }
    }

    /// Sends a request, and returns a value with which the caller can wait for its answer. Requests
    /// arrive in the order of these calls.
    pub(crate) async fn send(&self, kind: u8, body: Bytes) -> Result<Pending<RT>, TransportError> {
        let channel = self.channel().await?;
        let sequence = channel.next_sequence.fetch_add(1, Ordering::Relaxed);
        let (sender, answer) = oneshot::channel();
        let bytes = body.len();
        let patience = {
            let mut answers = channel.answers.lock();
            if answers.closed {
                return Err(TransportError::Closed);
            }
            answers.waiting.insert(sequence, sender);
            answers.waiting_bytes += bytes;
            self.inner.patience() + answers.transfer_time()
        };
        let pending = Pending { channel: Arc::clone(&channel), sequence, bytes, answer, patience };
        let frame = Frame { kind, version: self.inner.introduce.version(), sequence, body };
        channel.outgoing.send(frame).await.map_err(|_| TransportError::Closed)?;
        Ok(pending)
    }

    /// Queues a message that has no answer. Returns false if no connection is open or its queue is
    /// full.
    pub(crate) fn try_send_one_way(&self, kind: u8, body: Bytes) -> bool {
        let frame = Frame { kind, version: self.inner.introduce.version(), sequence: 0, body };
        self.inner.state.lock().channel.as_ref().is_some_and(|channel| {
            !channel.answers.lock().closed && channel.outgoing.try_send(frame).is_ok()
        })
    }

    /// Closes the connection. The next request opens a new one.
    pub(crate) fn give_up(&self) {
        if let Some(channel) = self.inner.state.lock().channel.take() {
            channel.close();
        }
    }

    fn give_up_if_silent(&self) {
        let mut state = self.inner.state.lock();
        let silent = state.channel.as_ref().is_some_and(|channel| {
            let answers = channel.answers.lock();
            answers.received_at.elapsed() > limits::TCP_USER_TIMEOUT + 2 * self.inner.patience()
                && answers.transfer_time().is_zero()
        });
        if silent && let Some(channel) = state.channel.take() {
            channel.close();
        }
    }

    async fn channel(&self) -> Result<Arc<Channel<RT>>, TransportError> {
        let (waiter, connected) = oneshot::channel();
        {
            let mut state = self.inner.state.lock();
            if let Some(channel) = &state.channel
                && !channel.answers.lock().closed
            {
                return Ok(Arc::clone(channel));
            }
            match &mut state.waiters {
                Some(waiters) => waiters.push(waiter),
                None => {
                    state.waiters = Some(vec![waiter]);
                    // The connection is opened in its own task, because the caller's timeout may be
                    // shorter than a slow network needs.
                    drop(RT::spawn(connect(Arc::clone(&self.inner), state.address.clone())));
                }
            }
        }
        connected.await.unwrap_or(Err(TransportError::Closed))
    }
}

async fn connect<RT: AsyncRuntime>(inner: Arc<Inner<RT>>, address: String) {
    let deadline = limits::CONNECT_DEADLINE + inner.patience();
    let connecting = async {
        // [AV-R1] A restarted leader wants to replicate before the driver's first turn.
        let ready = RT::timeout(deadline, inner.introduce.ready().wait());
        ready.await.map_err(|_| TransportError::Timeout)?;
        let connecting = RT::timeout(deadline, inner.transport.connect(&address, inner.expected));
        let mut connection = connecting.await.map_err(|_| TransportError::Timeout)??;
        let target = match inner.expected {
            Expected::Member(member) => Some(member),
            Expected::Key(_) | Expected::Cluster(_) | Expected::Anybody => None,
        };
        let hello = inner.introduce.hello(inner.lane, target);
        let greeting = RT::timeout(deadline, greet(&mut connection, &hello));
        let theirs = greeting.await.map_err(|_| TransportError::Timeout)??;
        let checked = inner.introduce.check(&theirs, target, connection.certificate.as_ref());
        checked.map_err(TransportError::Unwelcome)?;
        connection.trust(inner.lane);
        Ok(connection)
    };
    let connected: Result<Arc<Channel<RT>>, TransportError> = connecting.await.map(Channel::start);
    let waiters = {
        let mut state = inner.state.lock();
        state.channel = connected.as_ref().ok().cloned();
        state.waiters.take()
    };
    for waiter in waiters.into_iter().flatten() {
        // Sending fails if the caller has stopped waiting.
        drop(waiter.send(connected.clone()));
    }
}

impl<RT: AsyncRuntime> Channel<RT> {
    fn start(connection: Connection) -> Arc<Channel<RT>> {
        let Connection { outgoing, incoming, .. } = connection;
        let answers = Answers {
            waiting: BTreeMap::new(),
            waiting_bytes: 0,
            closed: false,
            received_at: RT::Instant::now(),
        };
        let channel = Arc::new(Channel {
            outgoing,
            next_sequence: AtomicU64::new(1),
            answers: Mutex::new(answers),
        });
        drop(RT::spawn(receive_answers(Arc::downgrade(&channel), incoming)));
        channel
    }

    /// Closes the connection. All requests without an answer fail at once.
    fn close(&self) {
        let mut answers = self.answers.lock();
        answers.closed = true;
        answers.waiting.clear();
    }
}

async fn receive_answers<RT: AsyncRuntime>(
    channel: std::sync::Weak<Channel<RT>>,
    mut incoming: mpsc::Receiver<Frame>,
) {
    while let Some(frame) = incoming.recv().await {
        let Some(channel) = channel.upgrade() else { return };
        let mut answers = channel.answers.lock();
        if answers.closed {
            return;
        }
        answers.received_at = RT::Instant::now();
        if let Some(waiter) = answers.waiting.remove(&frame.sequence) {
            // Sending fails if the caller has stopped waiting.
            drop(waiter.send(frame));
        }
    }
    if let Some(channel) = channel.upgrade() {
        channel.close();
    }
}

impl<RT: AsyncRuntime> Pending<RT> {
    /// Waits for the answer.
    pub(crate) async fn answer(mut self) -> Result<Bytes, TransportError> {
        self.wait().await
    }

    /// Waits for the answer, which can be taken only once. If the caller stops waiting, it may call
    /// this again.
    pub(crate) async fn wait(&mut self) -> Result<Bytes, TransportError> {
        let frame = (&mut self.answer).await.map_err(|_| TransportError::Closed)?;
        match frame.kind {
            kind::ANSWER => Ok(frame.body),
            kind::FAILURE => {
                Err(TransportError::Peer { reason: String::from_utf8_lossy(&frame.body).into() })
            }
            _ => Err(Malformed { what: "answer" }.into()),
        }
    }
}

impl<RT: AsyncRuntime> Drop for Pending<RT> {
    fn drop(&mut self) {
        let mut answers = self.channel.answers.lock();
        answers.waiting.remove(&self.sequence);
        answers.waiting_bytes -= self.bytes;
    }
}
