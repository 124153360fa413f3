//! The sockets on the clients' links.

use crate::program::access_socket::AccessSocket;
use crate::settings::InterfaceIndex;
use std::sync::{Arc, RwLock};

/// All of them, by interface.
#[derive(Debug)]
pub(crate) struct AccessSockets<A> {
    open: Box<[RwLock<Option<OpenSocket<A>>>]>,
}

/// The socket of an interface.
#[derive(Clone, Debug)]
pub(crate) struct OpenSocket<A> {
    pub(crate) socket: Arc<AccessSocket>,
    /// The source address of replies.
    pub(crate) source: A,
    /// The kernel's index of the interface.
    pub(crate) index: u32,
    pub(crate) is_ethernet: bool,
    /// The interface is down or lacks an address. Its socket and task are kept, because replacing
    /// thousands of them after each outage of a trunk is slow and fragments the heap.
    pub(crate) is_suspended: bool,
}

impl<A: Clone> AccessSockets<A> {
    /// Starts without open sockets.
    pub(crate) fn new(interfaces_len: usize) -> Self {
        AccessSockets { open: (0..interfaces_len).map(|_| RwLock::new(None)).collect() }
    }

    /// Returns the socket of an interface that is being served.
    pub(crate) fn get(&self, interface: InterfaceIndex) -> Option<OpenSocket<A>> {
        self.get_any(interface).filter(|open| !open.is_suspended)
    }

    /// Returns the socket of an interface, even if it is suspended.
    pub(crate) fn get_any(&self, interface: InterfaceIndex) -> Option<OpenSocket<A>> {
        // A thread that panics ends the program.
        self.open[usize::from(interface.0)].read().ok()?.clone()
    }

    /// Sets the socket of an interface, or closes it.
    pub(crate) fn set(&self, interface: InterfaceIndex, socket: Option<OpenSocket<A>>) {
        if let Ok(mut place) = self.open[usize::from(interface.0)].write() {
            if let Some(old) = &*place
                && !socket.as_ref().is_some_and(|new| Arc::ptr_eq(&new.socket, &old.socket))
            {
                old.socket.retire();
            }
            *place = socket;
        }
    }
}
