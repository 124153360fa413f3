//! What keeps messages of clients from reaching this member, and its replies from leaving. The admin API reads it.

use crate::limits::SOCKET_BUFFER_LEN;
use parking_lot::Mutex;
use std::io;
use std::net::IpAddr;
use std::time::Instant;

/// The state of the sockets of a packet path.
#[derive(Debug, Default)]
pub struct SocketHealth {
    unserved_links: Mutex<Vec<(String, &'static str)>>,
    unserved_links6: Mutex<Vec<(String, &'static str)>>,
    overflow: Mutex<Option<SocketOverflow>>,
    refused: Mutex<Option<RefusedReply>>,
}

/// Messages were dropped unread, by the kernel or by admission control.
#[derive(Clone, Copy, Debug)]
pub struct SocketOverflow {
    /// The time at which that was noticed.
    pub at: Instant,
    /// True if the system has given the socket a smaller buffer than was requested.
    pub is_buffer_small: bool,
}

/// A reply that the system has refused to send.
#[derive(Clone, Copy, Debug)]
pub struct RefusedReply {
    /// The arrival of the message that it answers.
    pub at: Instant,
    /// Its destination.
    pub to: IpAddr,
    /// The reason.
    pub error: io::ErrorKind,
}

impl SocketHealth {
    /// The interfaces whose clients are not served, each with the reason.
    pub fn unserved_links(&self) -> Vec<(String, &'static str)> {
        self.unserved_links.lock().clone()
    }

    /// The same for DHCPv6.
    pub fn unserved_links6(&self) -> Vec<(String, &'static str)> {
        self.unserved_links6.lock().clone()
    }

    /// The newest overflow of any socket.
    pub fn overflow(&self) -> Option<SocketOverflow> {
        *self.overflow.lock()
    }

    /// The newest reply that was not sent.
    pub fn refused_reply(&self) -> Option<RefusedReply> {
        *self.refused.lock()
    }

    pub(crate) fn set_unserved_links(
        &self,
        links: Vec<(String, &'static str)>,
        links6: Vec<(String, &'static str)>,
    ) {
        *self.unserved_links.lock() = links;
        *self.unserved_links6.lock() = links6;
    }

    /// `capacity` is that of the socket, which is twice the size that it was given (`socket(7)`).
    pub(crate) fn overflowed(&self, capacity: u32, at: Instant) {
        let is_buffer_small = capacity as usize / 2 < SOCKET_BUFFER_LEN;
        *self.overflow.lock() = Some(SocketOverflow { at, is_buffer_small });
    }

    /// Records drops by admission control. A buffer that was found to be small stays reported.
    pub(crate) fn overloaded(&self, at: Instant) {
        self.overflow.lock().get_or_insert(SocketOverflow { at, is_buffer_small: false }).at = at;
    }

    pub(crate) fn note_refused(&self, reply: Option<RefusedReply>) {
        if reply.is_some() {
            *self.refused.lock() = reply;
        }
    }
}
