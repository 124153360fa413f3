//! The tasks that wait for sockets and timers, and call the device of one address family.

use crate::boot_time::BootTime;
use crate::program::access_sockets::AccessSockets;
use crate::program::clock::boot_time;
use crate::program::server_socket::{ReceiveBuffers, ServerSocket};
use crate::settings::InterfaceIndex;
use nix::errno::Errno;
use server_link::{EthernetAddress, PacketSocket};
use std::cell::RefCell;
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::Interest;
use tokio::net::UdpSocket;
use tokio::sync::Notify;
use tokio::time::sleep;

/// The most packets in one batch.
const BATCH_LEN: usize = 64;
/// The longest packet in octets, which is that of a jumbo frame.
const PACKET_LEN_MAX: usize = 9216;

/// The running concentrator of one address family.
pub(crate) trait Relay: 'static {
    type Address: Clone;

    fn sockets(&self) -> &AccessSockets<Self::Address>;
    /// Handles an IP packet of an access interface.
    fn take_packet(&mut self, interface: InterfaceIndex, sender: EthernetAddress, packet: &[u8]);
    /// Handles a datagram that arrived on the interface with this number of the system.
    fn take_from_server(&mut self, interface: u32, source: SocketAddr, octets: &[u8]);
    /// Carries out all waiting actions.
    fn carry_out(&mut self);
    /// Returns the time at which [`Relay::wake`] is due.
    fn next_wake(&self) -> BootTime;
    /// Does everything that is due.
    fn wake(&mut self);
}

/// Receives from one socket until it fails because the interface went down, or until another socket
/// replaces it.
pub(crate) async fn receive(
    device: Rc<RefCell<impl Relay>>,
    interface: InterfaceIndex,
    socket: Arc<PacketSocket>,
) {
    // tokio can wait for this socket only as a UDP socket.
    let readable = socket.descriptor().and_then(|fd| UdpSocket::from_std(fd.into()));
    let Ok(readable) = readable else { return };
    let mut buffer = vec![0; PACKET_LEN_MAX];
    loop {
        if readable.readable().await.is_err() {
            return;
        }
        if !receive_batch(&mut *device.borrow_mut(), interface, &socket, &readable, &mut buffer) {
            return;
        }
        tokio::task::yield_now().await;
    }
}

/// Handles one batch of received packets. Returns false if the socket is closed.
fn receive_batch(
    device: &mut impl Relay,
    interface: InterfaceIndex,
    socket: &Arc<PacketSocket>,
    readable: &UdpSocket,
    buffer: &mut [u8],
) -> bool {
    let open = device.sockets().get(interface);
    if !open.is_some_and(|open| Arc::ptr_eq(&open.socket, socket)) {
        return false;
    }
    let mut is_open = true;
    for _ in 0..BATCH_LEN {
        match socket.receive_from(buffer) {
            Ok((len, sender)) => {
                if let Some(packet) = buffer.get(..len) {
                    device.take_packet(interface, sender, packet);
                }
            }
            Err(Errno::EAGAIN) => {
                // This error makes tokio wait again.
                let empty = || Err::<(), _>(io::ErrorKind::WouldBlock.into());
                let _ = readable.try_io(Interest::READABLE, empty);
                break;
            }
            Err(Errno::EINTR) => {}
            // The interface is down. It gets a new socket when it is up again.
            Err(_) => {
                device.sockets().set(interface, None);
                is_open = false;
                break;
            }
        }
    }
    device.carry_out();
    is_open
}

pub(crate) async fn receive_from_servers(
    device: Rc<RefCell<impl Relay>>,
    socket: Arc<ServerSocket>,
) {
    let mut room = ReceiveBuffers::default();
    while socket.readable().await.is_ok() {
        {
            let mut device = device.borrow_mut();
            // An error is about an earlier datagram, or means that no datagram is left.
            let _ = socket.receive(&mut room, |interface, source, octets| {
                device.take_from_server(interface, source, octets);
            });
            device.carry_out();
        }
        tokio::task::yield_now().await;
    }
}

/// Calls the device whenever something is due.
pub(crate) async fn wake_in_time(device: Rc<RefCell<impl Relay>>, earlier: Arc<Notify>) {
    loop {
        let next = device.borrow().next_wake();
        let wait = match next {
            BootTime::NEVER => Duration::from_secs(3600),
            next => next.since(boot_time()),
        };
        tokio::select! {
            () = sleep(wait) => device.borrow_mut().wake(),
            () = earlier.notified() => {}
        }
    }
}
