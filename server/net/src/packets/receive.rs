//! The loop of a receiving thread.

use crate::backend::LeaseBackend;
use crate::leasequery::flood::FloodGuard;
use crate::limits::{
    BATCH_LEN_MAX, DEFERRED_CHECK_EVERY, HOLD_CHECK_EVERY, LATE_PERIOD, PROMISES_BACKLOG,
    REQUEST_LEN_MAX, STOP_CHECK_EVERY, STOP_WAIT_MAX,
};
use crate::metrics::ThreadCounters;
use crate::packets::authorization::Queries;
use crate::packets::backlog::{Share, serve_released};
use crate::packets::family::Family;
use crate::packets::limit_events::LimitEvents;
use crate::packets::local_address::LocalAddress;
use crate::packets::observations::Observations;
use crate::packets::outbox::{Datagram, Outbox};
use crate::packets::overload::{Admission, Load, Shedding};
use crate::packets::rate::RateGuard;
use crate::packets::revocations;
use crate::packets::second_decision::SecondDecisions;
use crate::packets::service::Service;
use crate::packets::sockets::{SocketId, Sockets};
use crate::packets::stop::Stop;
use crate::packets::transmit::{Completed, Overflow, Transmitter, transmit};
use crate::targets;
use parking_lot::Mutex;
use replication_ledger::Command;
use replication_member::Observation;
use server_link::{EthernetAddress, Queue};
use server_rules::DropReason;
use server_rules::coverage::PathMessage;
use std::hash::RandomState;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Instant;

/// The buffer for one datagram.
pub(crate) type Buffer = [u8; REQUEST_LEN_MAX];

/// A datagram in one of the buffers.
pub(crate) struct ReceivedDatagram<F: Family> {
    /// The index of the buffer.
    pub(crate) buffer: usize,
    /// The position of the datagram in the buffer.
    pub(crate) octets: Range<usize>,
    pub(crate) source: F::Address,
    /// The address to which it was sent, if its socket has all addresses.
    pub(crate) local: Option<LocalAddress>,
    /// The sender of its frame, on a direct link.
    pub(crate) hardware: Option<EthernetAddress>,
}

impl<F: Family> ReceivedDatagram<F> {
    fn within<'b>(&self, buffers: &'b [Buffer]) -> Datagram<'b, F> {
        let ReceivedDatagram { buffer, ref octets, source, local, hardware } = *self;
        let octets = &buffers[buffer][octets.clone()];
        Datagram { octets, source, local, hardware, passes: 0, is_overdue: false }
    }
}

/// The replies and commands that follow from a batch of datagrams.
pub(crate) struct BatchOutput<F: Family> {
    /// Replies that are sent now.
    pub(crate) outbox: Outbox<F>,
    /// Commands that are proposed now.
    pub(crate) commands: Vec<Command>,
    /// The number of the standing under which the commands were decided.
    pub(crate) standing: u64,
    /// The replies that wait for `commands`.
    pub(crate) pending: F::Pending,
    /// The messages whose reply is known. They are kept until the table of recent clients has them.
    pub(crate) recent: Vec<F::Recent>,
    /// The evidence of relay coverage.
    pub(crate) paths: Vec<PathMessage>,
    /// The queries for RADIUS.
    pub(crate) queries: Queries<F>,
    /// See [`server_rules::DecisionContext::is_late`]. It is set before each batch.
    pub(crate) is_late: bool,
    /// Keeps its state from batch to batch.
    pub(crate) flood: FloodGuard,
    /// Keeps its state from batch to batch.
    pub(crate) rates: RateGuard,
    /// Keeps its state from batch to batch.
    pub(crate) limit_events: LimitEvents,
    /// Keeps its state from batch to batch.
    pub(crate) observations: Observations,
    /// It is set before each batch.
    pub(crate) shedding: Shedding,
}

impl<F: Family> Default for BatchOutput<F> {
    fn default() -> Self {
        let (outbox, commands, standing, pending, recent) = Default::default();
        let (flood, rates, limit_events, observations, shedding) = Default::default();
        BatchOutput {
            outbox,
            commands,
            standing,
            pending,
            recent,
            paths: Vec::new(),
            queries: Queries::default(),
            is_late: false,
            flood,
            rates,
            limit_events,
            observations,
            shedding,
        }
    }
}

impl<F: Family> BatchOutput<F> {
    pub(crate) fn clear(&mut self) {
        self.outbox.clear();
        self.commands.clear();
        self.pending = F::Pending::default();
    }

    /// Tells the member each observation, unless this thread has done so lately.
    pub(crate) fn observe(
        &mut self,
        service: &Service<impl LeaseBackend>,
        observations: impl IntoIterator<Item = Observation>,
    ) {
        for observation in observations {
            if self.observations.admit(observation, Instant::now()) {
                service.backend.observe(observation);
            }
        }
    }
}

/// The parts of the packet path that all threads need to process messages.
pub(crate) struct Dispatcher<P: LeaseBackend, F: Family> {
    pub(crate) service: Arc<Service<P>>,
    pub(crate) sockets: Arc<Sockets<F>>,
    /// It is locked before the offers.
    pub(crate) transmitter: Mutex<Transmitter<P::Error, F>>,
    pub(crate) second_decisions: SecondDecisions<F>,
}

/// Waits while the member is between two phases that serve clients, because a dropped message would
/// cost its client seconds. Returns true if it has waited.
pub(crate) fn hold(backend: &impl LeaseBackend, stop: &Stop) -> bool {
    let mut has_waited = false;
    while backend.holds_messages() && !stop.is_requested() {
        std::thread::sleep(HOLD_CHECK_EVERY);
        has_waited = true;
    }
    has_waited
}

/// Serves one socket until the packet path stops.
pub(crate) fn receive<P: LeaseBackend, F: Family>(
    dispatcher: &Arc<Dispatcher<P, F>>,
    socket_id: SocketId,
    stop: &Stop,
) {
    let mut buffers = vec![[0; REQUEST_LEN_MAX]; BATCH_LEN_MAX];
    let mut received: Vec<ReceivedDatagram<F>> = Vec::with_capacity(BATCH_LEN_MAX);
    let (mut output, mut counters) = (BatchOutput::<F>::default(), ThreadCounters::<F>::default());
    let mut headers = dispatcher.sockets.headers(socket_id);
    let (mut drops, mut drops_read_at) = (0, Instant::now());
    let mut late_until = Instant::now();
    let mut admission = Admission::new(F::SEARCH_AGE_MAX, RandomState::new(), Instant::now());
    let mut share = Share::default();
    while !stop.is_requested() {
        dispatcher.sockets.receive(
            socket_id,
            &mut headers,
            !admission.has_deferred(),
            &mut buffers,
            &mut received,
            &mut counters,
        );
        let (received_at, is_full) = (Instant::now(), received.len() == BATCH_LEN_MAX);
        let is_due = is_full || received_at - drops_read_at >= STOP_CHECK_EVERY;
        let queue = is_due.then(|| dispatcher.sockets.queue(socket_id));
        if let Some(queue) = queue {
            // A link that was opened again counts from 0.
            let new = queue.drops.checked_sub(drops).unwrap_or(queue.drops);
            if new > 0 {
                counters.dropped_many(DropReason::SocketFull, new.into());
                dispatcher.service.health.overflowed(queue.capacity, received_at);
            }
            (drops, drops_read_at) = (queue.drops, received_at);
        }
        if received.is_empty() && !admission.has_deferred() {
            counters.flush();
            F::remember(&dispatcher.service, &mut output.recent);
            if is_due && output.recent.is_empty() {
                dispatcher.sockets.wait_while_idle(socket_id, stop);
            }
            continue;
        }
        // Later messages wait in the socket, so they are late too.
        if hold(&dispatcher.service.backend, stop) {
            late_until = Instant::now() + LATE_PERIOD;
        }
        output.flood.begin(received.len());
        let load = load(&dispatcher.service, queue.filter(|_| is_full), &share, received_at);
        let view = |datagram: &ReceivedDatagram<F>| datagram.within(&buffers);
        let released = admission.schedule(&mut received, view, load, received_at);
        share.update(&dispatcher.service, &admission);
        if !received.is_empty() {
            (output.is_late, output.shedding) = (received_at < late_until, load.shedding());
            let datagrams = received.iter().map(|datagram| datagram.within(&buffers));
            serve_batch(dispatcher, socket_id, datagrams, received_at, &mut output, &mut counters);
        }
        output.rates.refused = 0;
        let socket = (dispatcher, socket_id);
        serve_released(socket, &released, late_until, &mut buffers, &mut output, &mut counters);
        admission.refund(output.rates.refused);
        // Larger batches cost less per message, here and in the log.
        if admission.has_deferred() && !is_full && !released.has_full_batch() {
            std::thread::sleep(DEFERRED_CHECK_EVERY);
        }
    }
    // The sockets stay open for the replies whose outcomes are pending.
    let give_up_at = Instant::now() + STOP_WAIT_MAX;
    while dispatcher.service.promises_in_flight() > 0 && Instant::now() < give_up_at {
        std::thread::sleep(STOP_CHECK_EVERY);
    }
}

fn load<P: LeaseBackend>(
    service: &Service<P>,
    socket: Option<Queue>,
    share: &Share,
    now: Instant,
) -> Load {
    let room = service.commit_window.lock().room(now);
    Load {
        socket: socket.unwrap_or_default(),
        pending: service.promises_in_flight(),
        room,
        is_silent: !service.backend.standing().1.serves(),
        deferred_elsewhere: share.octets_of_others(service),
    }
}

/// Decides about a batch of datagrams from one socket. Sends the replies that are ready, and
/// proposes the commands.
pub(crate) fn serve_batch<'b, P: LeaseBackend, F: Family>(
    dispatcher: &Arc<Dispatcher<P, F>>,
    socket_id: SocketId,
    datagrams: impl ExactSizeIterator<Item = Datagram<'b, F>> + Clone,
    received_at: Instant,
    output: &mut BatchOutput<F>,
    counters: &mut ThreadCounters<F>,
) {
    let Dispatcher { service, sockets, .. } = &**dispatcher;
    let count = datagrams.len();
    output.rates.begin(Instant::now());
    // A message that causes a panic must not end the thread. Its batch is dropped, and the clients
    // repeat their messages.
    let decided = catch_unwind(AssertUnwindSafe(|| {
        F::dispatch(dispatcher, socket_id, datagrams, output, counters);
    }));
    if decided.is_err() {
        tracing::error!(target: targets::RECEIVE, datagrams = count, "dhcp.batch_panicked");
        output.clear();
        return;
    }
    let mut unsent = Overflow::empty(socket_id, received_at);
    sockets.send(socket_id, &output.outbox, received_at, counters, Some(&mut unsent.outbox));
    match unsent.replies_len() {
        0 => {}
        _ if service.promises_in_flight() < PROMISES_BACKLOG => {
            unsent.hand_over(service, &dispatcher.transmitter.lock().overflow);
        }
        len => counters.dropped_many(DropReason::SendFailed, len as u64),
    }
    service.health.note_refused(counters.refused.take());
    output.outbox.clear();
    propose(dispatcher, socket_id, output, received_at);
    output.queries.submit(dispatcher, socket_id, counters);
    revocations::propose(&service.backend, std::mem::take(&mut counters.revocations));
    F::remember(service, &mut output.recent);
    service.note_paths(&mut output.paths);
    counters.flush();
}

/// Proposes all commands of a batch at once.
fn propose<P: LeaseBackend, F: Family>(
    dispatcher: &Arc<Dispatcher<P, F>>,
    socket_id: SocketId,
    output: &mut BatchOutput<F>,
    received_at: Instant,
) {
    if output.commands.is_empty() {
        return;
    }
    let service = &dispatcher.service;
    let (commands, pending) = (output.commands.split_off(0), F::take(&mut output.pending));
    let (commands_len, standing) = (commands.len(), output.standing);
    service.add_pending(commands_len);
    service.commit_window.lock().proposed(commands_len);
    let (dispatcher, proposed_at) = (Arc::downgrade(dispatcher), Instant::now());
    let done = move |outcomes| {
        let batch = Completed { socket_id, standing, pending, commands_len, outcomes, received_at };
        // If the packet path has stopped, the replies are dropped.
        if let Some(dispatcher) = dispatcher.upgrade() {
            let window = &dispatcher.service.commit_window;
            match batch.outcomes.iter().any(Result::is_ok) {
                true => window.lock().committed(commands_len, proposed_at, Instant::now()),
                false => window.lock().failed(commands_len),
            }
            transmit(dispatcher, batch);
        }
    };
    service.backend.propose_many(standing, commands, Box::new(done));
}
