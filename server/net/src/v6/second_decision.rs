//! Decides once more about a message of which the ledger has refused an IA.
//!
//! Another member was faster, and the ledger now shows its promise. NoPrefixAvail would leave the
//! client without a prefix until T1. The thread that learns the outcome serves replication and may
//! hold the ledger, so a thread of its own decides.

use crate::backend::LeaseBackend;
use crate::limits::{BATCH_LEN_MAX, SECOND_DECISIONS_MAX, STOP_CHECK_EVERY};
use crate::metrics::ThreadCounters;
use crate::packets::local_address::LocalAddress;
use crate::packets::outbox::Datagram;
use crate::packets::receive::{BatchOutput, Dispatcher, serve_batch};
use crate::packets::sockets::SocketId;
use crate::v6::Dhcp6;
use parking_lot::{Condvar, Mutex};
use server_link::EthernetAddress;
use std::net::SocketAddrV6;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

/// A message as it has arrived.
pub(crate) struct RefusedMessage {
    pub(crate) octets: Box<[u8]>,
    pub(crate) source: SocketAddrV6,
    pub(crate) local: Option<LocalAddress>,
    pub(crate) hardware: Option<EthernetAddress>,
    pub(crate) socket_id: SocketId,
    pub(crate) received_at: Instant,
}

/// The messages that wait for their second decision.
#[derive(Default)]
pub(crate) struct SecondDecisions {
    waiting: Mutex<Vec<RefusedMessage>>,
    added: Condvar,
}

impl SecondDecisions {
    /// Returns false if [`SECOND_DECISIONS_MAX`] messages wait already.
    pub(crate) fn add(&self, message: RefusedMessage) -> bool {
        let mut waiting = self.waiting.lock();
        let has_room = waiting.len() < SECOND_DECISIONS_MAX;
        waiting.extend(has_room.then_some(message));
        self.added.notify_one();
        has_room
    }

    /// Waits for a message, at most [`STOP_CHECK_EVERY`]. Returns all that there are.
    fn take(&self) -> Vec<RefusedMessage> {
        let mut waiting = self.waiting.lock();
        self.added.wait_while_for(&mut waiting, |waiting| waiting.is_empty(), STOP_CHECK_EVERY);
        std::mem::take(&mut waiting)
    }
}

/// Decides until the packet path stops.
pub(crate) fn run<P: LeaseBackend>(dispatcher: &Arc<Dispatcher<P, Dhcp6>>, stop: &AtomicBool) {
    let (mut output, mut counters) = (BatchOutput::default(), ThreadCounters::default());
    while !stop.load(Ordering::Acquire) {
        let messages = dispatcher.service.second_decisions.take();
        let by_socket = messages.chunk_by(|one, next| one.socket_id == next.socket_id);
        for batch in by_socket.flat_map(|messages| messages.chunks(BATCH_LEN_MAX)) {
            let datagrams =
                batch.iter().map(|RefusedMessage { octets, source, local, hardware, .. }| {
                    Datagram {
                        octets,
                        source: *source,
                        local: *local,
                        hardware: *hardware,
                        passes: 1,
                    }
                });
            let RefusedMessage { socket_id, received_at, .. } = batch[0];
            serve_batch(dispatcher, socket_id, datagrams, received_at, &mut output, &mut counters);
        }
    }
}
