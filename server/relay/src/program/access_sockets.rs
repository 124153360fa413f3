//! The sockets on the clients' links.

use crate::program::access_socket::AccessSocket;
use crate::settings::InterfaceIndex;
use crate::v4::agent::ClientAddress;
use server_link::frame;
use server_wire::{BOOTP_PORT_CLIENT, BOOTP_PORT_SERVER};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::{Arc, RwLock};

/// All of them, by interface. Clones share them.
#[derive(Clone, Debug)]
pub(crate) struct AccessSockets<A = Ipv4Addr> {
    open: Arc<[RwLock<Option<OpenSocket<A>>>]>,
}

/// The socket of an interface that is up.
#[derive(Clone, Debug)]
pub(crate) struct OpenSocket<A = Ipv4Addr> {
    pub(crate) socket: Arc<AccessSocket>,
    /// The source address of replies.
    pub(crate) gateway: A,
}

impl<A: Clone> AccessSockets<A> {
    /// Starts without open sockets.
    pub(crate) fn new(interfaces_len: usize) -> Self {
        AccessSockets { open: (0..interfaces_len).map(|_| RwLock::new(None)).collect() }
    }

    /// Returns the socket of an interface.
    pub(crate) fn get(&self, interface: InterfaceIndex) -> Option<OpenSocket<A>> {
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

impl AccessSockets {
    /// Sends a reply to a client. If the kernel refuses it, the reply is lost, and the client sends
    /// its message again.
    pub(crate) fn send(&self, to: ClientAddress, octets: &[u8]) {
        let Some(open) = self.get(to.interface) else { return };
        let from = SocketAddrV4::new(open.gateway, BOOTP_PORT_SERVER);
        let destination = SocketAddrV4::new(to.ip, BOOTP_PORT_CLIENT);
        let mut packet = Vec::with_capacity(octets.len() + 28);
        let is_written = frame::write(&mut packet, from, destination, octets);
        if let Some(Err(error)) = is_written.then(|| open.socket.send(&packet, to.hardware)) {
            tracing::debug!(event = "reply_not_sent", client = %to.ip, %error);
        }
    }
}
