//! Keeps hosts that do not answer ARP from filling the send buffer of a socket.
//!
//! A datagram that waits for ARP is charged to its socket for 3 s. One host can ask for replies to
//! many absent addresses, and then no other reply would have room. So such datagrams may take only
//! half of the buffer. The same holds for neighbour discovery.

use crate::limits::{NEIGHBOURS_READ_EVERY, SEND_BUFFER_CHECK_EVERY};
use crate::packets::family::Family;
use parking_lot::Mutex;
use server_link::{Neighbours, is_send_buffer_filling};
use std::os::fd::BorrowedFd;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

/// What is known about the send buffer of one socket.
#[derive(Debug, Default)]
pub(crate) struct SendBuffer {
    /// The replies since the buffer was last found to have room.
    unchecked: AtomicUsize,
    neighbours: Mutex<Option<(Instant, Arc<Neighbours>)>>,
}

impl SendBuffer {
    /// Announces so many replies. Returns the neighbour table if those that would wait for ARP must
    /// be dropped.
    pub(crate) fn admit<F: Family>(
        &self,
        socket: BorrowedFd<'_>,
        replies: usize,
    ) -> Option<Arc<Neighbours>> {
        if self.unchecked.fetch_add(replies, Ordering::Relaxed) < SEND_BUFFER_CHECK_EVERY {
            return None;
        }
        if !is_send_buffer_filling(socket) {
            self.unchecked.store(replies, Ordering::Relaxed);
            return None;
        }
        let mut known = self.neighbours.lock();
        known.take_if(|(read_at, _)| read_at.elapsed() >= NEIGHBOURS_READ_EVERY);
        // Without the table, no reply is dropped.
        let read = || (Instant::now(), Arc::new(F::neighbours().unwrap_or_default()));
        Some(Arc::clone(&known.get_or_insert_with(read).1))
    }
}
