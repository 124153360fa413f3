//! The tasks that wait for sockets and timers, and call the device of one address family.

use crate::boot_time::BootTime;
use crate::program::access_socket::AccessSocket;
use crate::program::access_sockets::AccessSockets;
use crate::program::clock::boot_time;
use crate::program::server_socket::{ReceiveBuffers, ServerSocket};
use crate::settings::InterfaceIndex;
use server_link::EthernetAddress;
use std::cell::RefCell;
use std::io;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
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

/// Receives from one socket until it is retired or fails.
pub(crate) async fn receive(
    device: Rc<RefCell<impl Relay>>,
    (interface, name): (InterfaceIndex, String),
    socket: Arc<AccessSocket>,
) {
    let mut buffer = vec![0; PACKET_LEN_MAX];
    let receiving = async {
        while socket.readable().await? {
            let received =
                receive_batch(&mut *device.borrow_mut(), interface, &socket, &mut buffer);
            device.borrow_mut().carry_out();
            received?;
            tokio::task::yield_now().await;
        }
        io::Result::Ok(())
    };
    if let Err(error) = receiving.await {
        tracing::error!(event = "interface_receive_failed", interface = name, %error);
        device.borrow().sockets().set(interface, None);
    }
}

/// Handles one batch of received packets.
fn receive_batch(
    device: &mut impl Relay,
    interface: InterfaceIndex,
    socket: &AccessSocket,
    buffer: &mut [u8],
) -> io::Result<()> {
    for _ in 0..BATCH_LEN {
        match socket.receive(buffer) {
            Ok((len, sender)) => {
                if let Some(packet) = buffer.get(..len) {
                    device.take_packet(interface, sender, packet);
                }
            }
            Err(error) => match error.kind() {
                // `links::update` reports an interface that went down, and retires its socket.
                io::ErrorKind::WouldBlock | io::ErrorKind::NetworkDown => break,
                io::ErrorKind::Interrupted => {}
                _ => return Err(error),
            },
        }
    }
    Ok(())
}

/// Reports a failed `accept`, and pauses because the next one would fail at once.
pub(crate) async fn pause_after_failed_accept(listener: &str, error: io::Error) {
    tracing::warn!(event = "connection_not_accepted", listener, %error);
    sleep(Duration::from_secs(1)).await;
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
