//! Sends the replies that waited for the outcomes of their commands.
//!
//! This runs on the thread that learns the outcomes, because waking another one would cost more
//! than sending. That thread also serves replication, so it must not wait for the network. If a
//! socket is full, the thread `dhcp-overflow` gets the replies and waits. It also proposes the
//! revocations that follow from sent replies.

use crate::backend::LeaseBackend;
use crate::limits::{STOP_CHECK_EVERY, STOP_WAIT_MAX};
use crate::metrics::ThreadCounters;
use crate::packets::family::Family;
use crate::packets::outbox::Outbox;
use crate::packets::receive::Dispatcher;
use crate::packets::revocations;
use crate::packets::service::Service;
use crate::packets::sockets::{SocketId, Sockets};
use crate::packets::stop::Stop;
use crate::targets;
use replication_member::GatedOutcome;
use server_rules::Revocation;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, Sender};
use std::time::{Duration, Instant};

/// A batch whose outcomes are known.
pub(crate) struct Completed<E, F: Family> {
    /// The socket that has received its datagrams.
    pub(crate) socket_id: SocketId,
    /// The number of the standing under which its commands were decided.
    pub(crate) standing: u64,
    pub(crate) pending: F::Pending,
    pub(crate) commands_len: usize,
    pub(crate) outcomes: Vec<Result<GatedOutcome, E>>,
    /// The time at which its datagrams were received.
    pub(crate) received_at: Instant,
}

/// The buffers and counters for replies that are due. They are used again.
pub(crate) struct Replies<F: Family> {
    pub(crate) outbox: Outbox<F>,
    pub(crate) counters: ThreadCounters<F>,
    pub(crate) recent: Vec<F::Recent>,
}

/// The batches whose replies are due.
pub(crate) struct Transmitter<E, F: Family> {
    due: Vec<Completed<E, F>>,
    replies: Replies<F>,
    pub(crate) overflow: Sender<Overflow<F>>,
}

impl<E, F: Family> Transmitter<E, F> {
    pub(crate) fn new(overflow: Sender<Overflow<F>>) -> Self {
        let (due, outbox, counters, recent) = Default::default();
        Transmitter { due, replies: Replies { outbox, counters, recent }, overflow }
    }
}

/// Replies for which a socket had no room. They count as pending, which limits their number.
pub(crate) struct Overflow<F: Family> {
    pub(crate) socket_id: SocketId,
    pub(crate) outbox: Outbox<F>,
    pub(crate) received_at: Instant,
    /// The revocations of replies that have already been sent.
    revocations: Vec<Revocation>,
}

impl<F: Family> Overflow<F> {
    pub(crate) fn empty(socket_id: SocketId, received_at: Instant) -> Self {
        Overflow { socket_id, outbox: Outbox::default(), received_at, revocations: Vec::new() }
    }

    pub(crate) fn replies_len(&self) -> usize {
        self.outbox.replies.len() + self.outbox.frames.len()
    }

    /// Gives the replies to the thread that waits for room.
    pub(crate) fn hand_over<P: LeaseBackend>(self, service: &Service<P>, to: &Sender<Overflow<F>>) {
        service.add_pending(self.replies_len());
        // If the packet path has stopped, the replies are dropped.
        drop(to.send(self));
    }
}

/// Sends replies as soon as their sockets have room, until the packet path has stopped and no
/// outcome is pending. At the stop, the caller must wake it with an empty [`Overflow`].
pub(crate) fn send_overflow<P: LeaseBackend, F: Family>(
    service: &Service<P>,
    sockets: &Sockets<F>,
    waiting: &Receiver<Overflow<F>>,
    stop: &Stop,
) {
    let mut counters = ThreadCounters::default();
    let mut stopped_at = None;
    loop {
        let timeout = if stop.is_requested() { STOP_CHECK_EVERY } else { Duration::MAX };
        match waiting.recv_timeout(timeout) {
            Ok(mut next) => {
                sockets.send(next.socket_id, &next.outbox, next.received_at, &mut counters, None);
                service.health.note_refused(counters.refused.take());
                counters.flush();
                service.remove_pending(next.replies_len());
                next.revocations.append(&mut counters.revocations);
                revocations::propose(&service.backend, next.revocations);
            }
            Err(RecvTimeoutError::Timeout) => {
                let waited = stopped_at.get_or_insert_with(Instant::now).elapsed();
                if service.promises_in_flight() == 0 || waited >= STOP_WAIT_MAX {
                    return;
                }
            }
            Err(RecvTimeoutError::Disconnected) => return,
        }
    }
}

/// Sends the replies of a batch. One log entry has the outcomes of several batches, and replies
/// cost less if they leave together. So if a task calls this, they are sent when that task pauses.
pub(crate) fn transmit<P: LeaseBackend, F: Family>(
    dispatcher: Arc<Dispatcher<P, F>>,
    batch: Completed<P::Error, F>,
) {
    dispatcher.transmitter.lock().due.push(batch);
    match tokio::runtime::Handle::try_current() {
        Ok(runtime) => drop(runtime.spawn(async move { send_due(&dispatcher) })),
        Err(_) => send_due(&dispatcher),
    }
}

fn send_due<P: LeaseBackend, F: Family>(dispatcher: &Dispatcher<P, F>) {
    let Dispatcher { service, sockets, transmitter, .. } = dispatcher;
    let Transmitter { due, replies, overflow } = &mut *transmitter.lock();
    let Some(oldest) = due.iter().map(|batch| batch.received_at).min() else { return };
    for batches in due.chunk_by_mut(|one, next| one.socket_id == next.socket_id) {
        // A reply that causes a panic must not stop later ones.
        let added = catch_unwind(AssertUnwindSafe(|| {
            for batch in batches.iter_mut() {
                replies.outbox.received_later = batch.received_at - oldest;
                F::add_replies(dispatcher, batch, replies);
            }
        }));
        let Replies { outbox, counters, .. } = replies;
        let socket_id = batches[0].socket_id;
        let mut unsent = Overflow::empty(socket_id, oldest);
        match added {
            Ok(()) => sockets.send(socket_id, outbox, oldest, counters, Some(&mut unsent.outbox)),
            Err(_) => tracing::error!(target: targets::TRANSMIT, "dhcp.batch_panicked"),
        }
        outbox.clear();
        unsent.revocations = std::mem::take(&mut counters.revocations);
        if unsent.replies_len() > 0 || !unsent.revocations.is_empty() {
            unsent.hand_over(service, overflow);
        }
    }
    let Replies { counters, recent, .. } = replies;
    F::remember(service, recent);
    service.health.note_refused(counters.refused.take());
    counters.flush();
    service.remove_pending(due.drain(..).map(|batch| batch.commands_len).sum());
}
