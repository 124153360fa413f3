//! The packet socket of one access interface, registered with the event loop.

use server_link::{ChangedInterfaces, EthernetAddress, PacketSocket, Wanted};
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
    /// Without unsafe code, tokio can wait for it only as a UDP socket. `None` only during the drop.
    socket: Option<PacketSocket<UdpSocket>>,
    retired: Notify,
    runtime: Handle,
}

impl AccessSocket {
    pub(crate) fn open(index: u32, wanted: Wanted) -> io::Result<AccessSocket> {
        let socket = PacketSocket::open(index, wanted, SOCKET_BUFFER_LEN, Duration::ZERO)?;
        let socket = Some(socket.register(|descriptor| UdpSocket::from_std(descriptor.into()))?);
        Ok(AccessSocket { socket, retired: Notify::new(), runtime: Handle::current() })
    }

    fn socket(&self) -> io::Result<&PacketSocket<UdpSocket>> {
        self.socket.as_ref().ok_or_else(|| io::ErrorKind::NotConnected.into())
    }

    /// See [`PacketSocket::resume`].
    pub(crate) fn resume(&self, index: u32, changed: &ChangedInterfaces) -> bool {
        self.socket().is_ok_and(|open| open.resume(index, changed))
    }

    /// Waits for a packet. Returns false once the socket is retired.
    pub(crate) async fn readable(&self) -> io::Result<bool> {
        tokio::select! {
            biased;
            () = self.retired.notified() => Ok(false),
            ready = self.socket()?.owner().readable() => ready.map(|()| true),
        }
    }

    /// Returns the length and the sender of the next packet, or `WouldBlock`.
    pub(crate) fn receive(&self, buffer: &mut [u8]) -> io::Result<(usize, EthernetAddress)> {
        let socket = self.socket()?;
        socket.owner().try_io(Interest::READABLE, || Ok(socket.receive_from(buffer)?))
    }

    /// Sends an IP packet without blocking. See [`PacketSocket::send`].
    pub(crate) fn send(&self, packet: &[u8], to: Option<EthernetAddress>) -> io::Result<()> {
        self.socket()?.send(packet, to, false)
    }

    /// Ends the receiving task, which would otherwise keep the socket open: an interface that is
    /// deleted does not make its socket readable.
    pub(crate) fn retire(&self) {
        self.socket.iter().for_each(PacketSocket::leave_groups);
        self.retired.notify_one();
    }
}

impl Drop for AccessSocket {
    fn drop(&mut self) {
        // Closing a packet socket blocks for an RCU grace period. On the event loop, deleting a
        // trunk with many VLANs would stall all other interfaces for seconds.
        let socket = self.socket.take();
        self.runtime.spawn_blocking(move || drop(socket));
    }
}
