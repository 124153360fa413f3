//! Decides once more about a message that has waited for RADIUS, or whose promise has failed for a
//! passing reason.
//!
//! Either the member has changed its phase while the promise was in flight, or the ledger has refused
//! an IA because another member was faster. To the rules, the second decision is a duplicate of the
//! message. The thread that learns the outcome serves replication and may hold the ledger, so a
//! thread of its own decides.

use crate::backend::LeaseBackend;
use crate::limits::{
    BATCH_LEN_MAX, HOLD_CHECK_EVERY, INTERRUPTED_AGE_MAX, NEXT_STANDING_WAIT_MAX,
    SECOND_DECISIONS_MAX,
};
use crate::metrics::ThreadCounters;
use crate::packets::family::Family;
use crate::packets::local_address::LocalAddress;
use crate::packets::outbox::Datagram;
use crate::packets::receive::{BatchOutput, Dispatcher, hold, serve_batch};
use crate::packets::sockets::SocketId;
use crate::packets::stop::Stop;
use crate::packets::transmit::Completed;
use parking_lot::{Condvar, Mutex};
use replication_ledger::{Outcome, Refusal};
use replication_member::GatedOutcome;
use server_link::EthernetAddress;
use std::ops::Range;
use std::sync::Arc;
use std::time::Instant;

/// A datagram whose promise is in flight.
pub(crate) struct KeptDatagram<F: Family> {
    /// Its position in the buffer of its batch.
    position: Range<usize>,
    source: F::Address,
    local: Option<LocalAddress>,
    hardware: Option<EthernetAddress>,
    is_overdue: bool,
}

impl<F: Family> KeptDatagram<F> {
    /// Copies a datagram to the end of `buffer`. `None` if it was decided before.
    pub(crate) fn new(datagram: &Datagram<'_, F>, buffer: &mut Vec<u8>) -> Option<Self> {
        let Datagram { octets, source, local, hardware, passes, is_overdue } = *datagram;
        (passes == 0).then(|| {
            buffer.extend_from_slice(octets);
            let position = buffer.len() - octets.len()..buffer.len();
            KeptDatagram { position, source, local, hardware, is_overdue }
        })
    }
}

/// True if a promise has failed because the member has left the phase in which it was decided.
pub(crate) fn is_interruption<E>(outcome: &Result<GatedOutcome, E>) -> bool {
    outcome.as_ref().ok().is_none_or(|it| {
        matches!(it.outcome, Outcome::Refused(Refusal::NoAuthority | Refusal::StaleSession))
    })
}

/// The circumstances in which the promises of a batch have failed.
#[derive(Clone, Copy)]
pub(crate) struct FirstAttempt {
    socket_id: SocketId,
    received_at: Instant,
    /// The number of the standing that has ended, and the end of the wait for the next one.
    ended: Option<(u64, Instant)>,
}

impl FirstAttempt {
    pub(crate) fn of<E, F: Family>(batch: &Completed<E, F>) -> FirstAttempt {
        let Completed { socket_id, received_at, standing, .. } = *batch;
        let is_interrupted = batch.outcomes.iter().any(is_interruption)
            && received_at.elapsed() < INTERRUPTED_AGE_MAX;
        let ended = is_interrupted.then(|| (standing, Instant::now() + NEXT_STANDING_WAIT_MAX));
        FirstAttempt { socket_id, received_at, ended }
    }

    /// True if a change of the phase was the cause, and the clients have not retransmitted yet.
    pub(crate) fn is_interrupted(&self) -> bool {
        self.ended.is_some()
    }

    /// The gates close before the next standing is published [AV-G2].
    fn awaits_standing(&self, present: u64) -> bool {
        self.ended.is_some_and(|(ended, until)| ended == present && Instant::now() < until)
    }
}

struct WaitingMessage<F: Family> {
    octets: Box<[u8]>,
    datagram: KeptDatagram<F>,
    attempt: FirstAttempt,
}

/// The messages that wait for their second decision.
#[derive(Default)]
pub(crate) struct SecondDecisions<F: Family> {
    waiting: Mutex<Vec<WaitingMessage<F>>>,
    added: Condvar,
}

impl<F: Family> SecondDecisions<F> {
    /// Takes a datagram that was kept in `buffer`. Returns false if there is none, or if
    /// [`SECOND_DECISIONS_MAX`] messages wait already.
    pub(crate) fn add(
        &self,
        datagram: Option<KeptDatagram<F>>,
        buffer: &[u8],
        attempt: FirstAttempt,
    ) -> bool {
        let mut waiting = self.waiting.lock();
        let Some(datagram) = datagram.filter(|_| waiting.len() < SECOND_DECISIONS_MAX) else {
            return false;
        };
        let octets = buffer[datagram.position.clone()].into();
        waiting.push(WaitingMessage { octets, datagram, attempt });
        self.added.notify_one();
        true
    }

    /// Takes a message that has waited for RADIUS. Returns false if there is no room.
    pub(crate) fn resume(
        &self,
        datagram: &Datagram<'_, F>,
        socket_id: SocketId,
        now: Instant,
    ) -> bool {
        let Datagram { octets, source, local, hardware, is_overdue, .. } = *datagram;
        let kept = KeptDatagram { position: 0..octets.len(), source, local, hardware, is_overdue };
        self.add(Some(kept), octets, FirstAttempt { socket_id, received_at: now, ended: None })
    }

    /// Waits for a message or the stop. Returns all waiting messages.
    fn take(&self, stop: &Stop) -> Vec<WaitingMessage<F>> {
        let mut waiting = self.waiting.lock();
        self.added.wait_while(&mut waiting, |waiting| waiting.is_empty() && !stop.is_requested());
        std::mem::take(&mut waiting)
    }

    /// Makes the waiting thread check for the stop.
    pub(crate) fn wake(&self) {
        let _waiting = self.waiting.lock();
        self.added.notify_all();
    }
}

/// Decides until the packet path stops.
pub(crate) fn run<P: LeaseBackend, F: Family>(dispatcher: &Arc<Dispatcher<P, F>>, stop: &Stop) {
    let (mut output, mut counters) = (BatchOutput::default(), ThreadCounters::default());
    // This member has taken these messages, so the others have dropped them.
    output.is_late = true;
    let backend = &dispatcher.service.backend;
    while !stop.is_requested() {
        let messages = dispatcher.second_decisions.take(stop);
        let by_socket =
            messages.chunk_by(|one, next| one.attempt.socket_id == next.attempt.socket_id);
        for batch in by_socket.flat_map(|messages| messages.chunks(BATCH_LEN_MAX)) {
            while batch.iter().any(|it| it.attempt.awaits_standing(backend.standing().0)) {
                std::thread::sleep(HOLD_CHECK_EVERY);
            }
            hold(backend, stop);
            let datagrams = batch.iter().map(|WaitingMessage { octets, datagram, .. }| {
                let KeptDatagram { source, local, hardware, is_overdue, .. } = *datagram;
                Datagram { octets, source, local, hardware, passes: 1, is_overdue }
            });
            let FirstAttempt { socket_id, received_at, .. } = batch[0].attempt;
            serve_batch(dispatcher, socket_id, datagrams, received_at, &mut output, &mut counters);
        }
    }
}
