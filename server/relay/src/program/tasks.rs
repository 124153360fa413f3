//! The tasks that wait for sockets and timers, and call the device of one address family.

use crate::boot_time::BootTime;
use crate::drop_reason::RelayDropReason;
use crate::program::access_socket::AccessSocket;
use crate::program::clock::boot_time;
use crate::program::device::{Device, Relaying, SharedDevice};
use crate::program::kernel_watch::ThreadNotice;
use crate::program::server_socket::ReceiveBuffers;
use crate::settings::InterfaceIndex;
use crate::tracking::Sender;
use std::io::{self, ErrorKind};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::mpsc::UnboundedReceiver;
use tokio::task::yield_now;
use tokio::time::{interval, sleep};

/// The most packets in one batch.
const BATCH_LEN: usize = 64;
/// The longest packet in octets, which is that of a jumbo frame.
const PACKET_LEN_MAX: usize = 9216;
const CHECK_SERVERS_EVERY: Duration = Duration::from_secs(5);

/// Receives from one socket until it is retired or fails. The next survey replaces a failed socket.
pub(crate) async fn receive<F: Relaying>(
    device: SharedDevice<F>,
    interface: InterfaceIndex,
    socket: Arc<AccessSocket>,
) {
    let receiving = async {
        while socket.readable().await? {
            let received = receive_batch(&mut device.borrow_mut(), interface, &socket);
            device.borrow_mut().carry_out();
            received?;
            yield_now().await;
        }
        io::Result::Ok(())
    };
    if let Err(error) = receiving.await {
        let device = device.borrow();
        let name = &device.tracker.settings.interface(interface).name;
        tracing::error!(event = "interface_receive_failed", interface = name, %error);
        device.sockets.access.set(interface, None);
    }
}

fn receive_batch<F: Relaying>(
    device: &mut Device<F>,
    interface: InterfaceIndex,
    socket: &AccessSocket,
) -> io::Result<()> {
    // On the stack, so that idle interfaces hold no buffer.
    let mut buffer = [0; PACKET_LEN_MAX];
    let served = device.sockets.access.get(interface);
    for _ in 0..BATCH_LEN {
        match socket.receive(&mut buffer) {
            Ok((len, hardware)) => {
                // A suspended socket is drained.
                let Some(open) = &served else { continue };
                let sender = Sender { interface, hardware };
                if open.is_ethernet && sender.is_point_to_point() {
                    device.tracker.counters.count(Err(RelayDropReason::ForgedHardwareAddress));
                } else if let Some(packet) = buffer.get(..len) {
                    F::take_packet(device, sender, packet);
                }
            }
            Err(error) => match error.kind() {
                // `links::update` reports an interface that went down, and suspends its socket.
                ErrorKind::WouldBlock | ErrorKind::NetworkDown => break,
                ErrorKind::Interrupted => {}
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

pub(crate) async fn receive_from_servers<F: Relaying>(device: SharedDevice<F>) {
    let (sockets, mut room) = (Arc::clone(&device.borrow().sockets), ReceiveBuffers::default());
    while sockets.servers.readable().await.is_ok() {
        let received = sockets.servers.receive(&mut room, |interface, source, octets| {
            device.borrow_mut().take_from_server(interface, source, octets);
        });
        device.borrow_mut().carry_out();
        match received {
            Err(error)
                if !matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) =>
            {
                tracing::error!(event = "server_receive_failed", protocol = F::NAME, %error);
                sleep(Duration::from_millis(100)).await;
            }
            _ => yield_now().await,
        }
    }
}

/// Calls the device whenever something is due.
pub(crate) async fn wake_in_time<F: Relaying>(device: SharedDevice<F>) {
    let earlier = Rc::clone(&device.borrow().earlier);
    let mut check_servers = interval(CHECK_SERVERS_EVERY);
    loop {
        let wait = match device.borrow().next_wake() {
            BootTime::NEVER => Duration::from_secs(3600),
            next => next.since(boot_time()),
        };
        tokio::select! {
            () = sleep(wait) => device.borrow_mut().wake(),
            () = earlier.notified() => {}
            _ = check_servers.tick() => device.borrow_mut().check_servers(),
        }
    }
}

pub(crate) async fn receive_notices<F: Relaying>(
    device: SharedDevice<F>,
    mut notices: UnboundedReceiver<ThreadNotice>,
) {
    while let Some(notice) = notices.recv().await {
        device.borrow_mut().take_notice(notice);
    }
}
