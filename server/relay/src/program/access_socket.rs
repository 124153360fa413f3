//! The packet socket of one access interface, registered with the event loop.

use server_link::{EthernetAddress, PacketSocket, Wanted};
use std::io;
use std::time::Duration;
use tokio::io::Interest;
use tokio::net::UdpSocket;
use tokio::runtime::Handle;
use tokio::sync::Notify;

/// The receive buffer in bytes. It is enough for the messages of many clients that start together.
const SOCKET_BUFFER_LEN: usize = 8 << 20;

#[derive(Debug)]
pub(crate) struct AccessSocket {
    /// `None` only during the drop.
    descriptors: Option<Descriptors>,
    retired: Notify,
    runtime: Handle,
}

#[derive(Debug)]
struct Descriptors {
    socket: PacketSocket,
    /// A duplicate: without unsafe code, tokio can wait for this socket only as a UDP socket.
    readiness: UdpSocket,
}

impl AccessSocket {
    pub(crate) fn open(index: u32, wanted: Wanted) -> io::Result<AccessSocket> {
        let socket = PacketSocket::open(index, wanted, SOCKET_BUFFER_LEN, Duration::ZERO)?;
        let readiness = UdpSocket::from_std(socket.descriptor()?.into())?;
        let descriptors = Some(Descriptors { socket, readiness });
        Ok(AccessSocket { descriptors, retired: Notify::new(), runtime: Handle::current() })
    }

    fn descriptors(&self) -> io::Result<&Descriptors> {
        self.descriptors.as_ref().ok_or_else(|| io::ErrorKind::NotConnected.into())
    }

    /// See [`PacketSocket::serves`].
    pub(crate) fn serves(&self, index: u32) -> bool {
        self.descriptors().is_ok_and(|open| open.socket.serves(index))
    }

    /// Waits for a packet. Returns false once the socket is retired.
    pub(crate) async fn readable(&self) -> io::Result<bool> {
        tokio::select! {
            biased;
            () = self.retired.notified() => Ok(false),
            ready = self.descriptors()?.readiness.readable() => ready.map(|()| true),
        }
    }

    /// Returns the length and the sender of the next packet, or `WouldBlock`.
    pub(crate) fn receive(&self, buffer: &mut [u8]) -> io::Result<(usize, EthernetAddress)> {
        let Descriptors { socket, readiness } = self.descriptors()?;
        readiness.try_io(Interest::READABLE, || Ok(socket.receive_from(buffer)?))
    }

    /// Sends an IP packet without blocking. See [`PacketSocket::send`].
    pub(crate) fn send(&self, packet: &[u8], to: Option<EthernetAddress>) -> io::Result<()> {
        self.descriptors()?.socket.send(packet, to, false)
    }

    /// Ends the receiving task, which would otherwise keep the socket open: an interface that goes
    /// down does not make its socket readable.
    pub(crate) fn retire(&self) {
        self.retired.notify_one();
    }
}

impl Drop for AccessSocket {
    fn drop(&mut self) {
        // Closing a packet socket blocks for an RCU grace period. On the event loop, a trunk with
        // many VLANs going down would stall all other interfaces for seconds.
        let descriptors = self.descriptors.take();
        self.runtime.spawn_blocking(move || drop(descriptors));
    }
}
