//! The UDP sockets, and the start and stop of all threads of the packet path.

use crate::backend::LeaseBackend;
use crate::error::ListenError;
use crate::limits::{BATCH_LEN_MAX, SOCKET_BUFFER_LEN, STOP_CHECK_EVERY};
use crate::metrics::ThreadCounters;
use crate::targets;
use crate::v4::direct_link::DirectLink;
use crate::v4::outbox::Outbox;
use crate::v4::prober::probe;
use crate::v4::receive::{Buffer, Dispatcher, ReceivedDatagram, receive};
use crate::v4::reply_address::Ports;
use crate::v4::send::send;
use crate::v4::send_buffer::SendBuffer;
use crate::v4::service::Service;
use crate::v4::sockets::Sockets;
use crate::v4::transmit::{Transmitter, send_overflow};
use crate::v4::{link_watch, offload_watch, partner_watch};
use nix::errno::Errno;
use nix::libc::{INADDR_BROADCAST, in_pktinfo};
use nix::sys::socket::{
    ControlMessageOwned, MsgFlags, MultiHeaders, SockaddrIn, recvmmsg, setsockopt, sockopt,
};
use parking_lot::Mutex;
use server_link::InterfaceChanges;
use server_link::{PacketSocket, Queue};
use server_rules::DropReason;
use server_wire::DecodeReason;
use socket2::{Domain, Socket, Type};
use std::io::{self, IoSliceMut};
use std::net::{SocketAddrV4, UdpSocket};
use std::os::fd::{AsFd, AsRawFd};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::channel;
use std::thread::{self, JoinHandle};
use std::time::Instant;

/// The sockets and ports of the packet path.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NetConfig {
    /// Unicast addresses of this host, or 0.0.0.0 for all, with their ports. Only tests and demonstrations use another
    /// port than 67.
    pub listen: Vec<SocketAddrV4>,
    /// The Linux VRF that has these addresses.
    pub vrf: Option<String>,
    /// The port of relay agents and requestors. Default: the listening port.
    pub relay_port: Option<u16>,
    /// The port of clients. Default: the port after the listening port.
    pub client_port: Option<u16>,
    /// Names of interfaces with direct clients. They always use the ports 67 and 68.
    pub interfaces: Vec<String>,
    /// Names of those of these interfaces on whose links a switch adds option 82.
    pub trust_option_82: Vec<String>,
}

/// Sockets that are bound, but not served yet.
#[derive(Debug)]
pub struct Listeners {
    sockets: Sockets,
    /// `None` without direct clients.
    interface_changes: Option<InterfaceChanges>,
}

/// The kernel's data about the datagrams of a batch.
pub(crate) type DatagramHeaders = MultiHeaders<SockaddrIn>;

/// Makes the headers for `len` datagrams.
pub(crate) fn headers(len: usize) -> DatagramHeaders {
    MultiHeaders::preallocate(len, None)
}

/// A UDP socket on which the server listens.
#[derive(Debug)]
pub(crate) struct UdpEndpoint {
    socket: UdpSocket,
    send_buffer: SendBuffer,
    pub(crate) local: SocketAddrV4,
    pub(crate) ports: Ports,
}

/// The threads of a packet path.
#[derive(Debug)]
pub struct PacketThreads {
    stop: Arc<AtomicBool>,
    handles: Vec<JoinHandle<()>>,
}

impl Listeners {
    /// Binds every address and opens every interface that exists. Other interfaces are opened when
    /// they appear.
    ///
    /// # Errors
    /// An address is in use, not permitted, or not unicast. Or packet sockets are
    /// not permitted.
    pub fn bind(config: &NetConfig) -> Result<Listeners, ListenError> {
        let sockets = config.listen.iter().map(|address| {
            let address = *address;
            let ip = address.ip();
            if ip.is_broadcast() || ip.is_multicast() {
                return Err(ListenError::NotUnicast { address });
            }
            UdpEndpoint::bind(address, config)
                .map_err(|source| ListenError::Bind { address, source })
        });
        let sockets = sockets.collect::<Result<_, _>>()?;
        let open =
            |name: &String| DirectLink::new(name.clone(), config.trust_option_82.contains(name));
        let links: Vec<DirectLink> = config.interfaces.iter().map(open).collect();
        let interface_changes = match links.is_empty() {
            true => None,
            false => {
                PacketSocket::probe().map_err(|source| ListenError::PacketSocket { source })?;
                // Opened before the interfaces are read, so that no change in between is missed.
                let opened = InterfaceChanges::open(STOP_CHECK_EVERY);
                let interface_changes =
                    opened.map_err(|source| ListenError::Interfaces { source })?;
                link_watch::update_links(&links)
                    .map_err(|source| ListenError::Interfaces { source })?;
                Some(interface_changes)
            }
        };
        let (vrf, may_join) = (config.vrf.clone(), AtomicBool::new(false));
        let sockets = Sockets { udp: sockets, links, vrf, may_join };
        Ok(Listeners { sockets, interface_changes })
    }

    /// Returns the bound addresses. The system has replaced port 0 by a free one.
    pub fn addresses(&self) -> Vec<SocketAddrV4> {
        self.sockets.udp.iter().map(|socket| socket.local).collect()
    }
}

/// Serves the sockets until [`PacketThreads::stop`]. Starts one thread for each socket, one that
/// waits for full sockets, one that probes addresses, one that asks the partner, one that
/// follows the offloads of all interfaces, and one that follows the direct links if there are any.
///
/// # Errors
/// A thread cannot be started. Then all others are stopped.
pub fn run<P: LeaseBackend>(
    listeners: Listeners,
    service: Arc<Service<P>>,
) -> Result<PacketThreads, ListenError> {
    let Listeners { sockets, interface_changes } = listeners;
    let (sockets, stop) = (Arc::new(sockets), Arc::new(AtomicBool::new(false)));
    let mut threads = PacketThreads { stop: Arc::clone(&stop), handles: Vec::new() };
    let (overflow, waiting) = channel();
    let (shared, all, stopping) = (Arc::clone(&service), Arc::clone(&sockets), Arc::clone(&stop));
    let body = move || send_overflow(&shared, &all, &waiting, &stopping);
    threads.handles.push(spawn("dhcp-overflow", body)?);
    let port = sockets.udp.first().map_or(Ports::DHCP.relay, |socket| socket.local.port());
    let (shared, vrf, stopping) = (Arc::clone(&service), sockets.vrf.clone(), Arc::clone(&stop));
    let body = move || partner_watch::watch(&shared, (port, vrf.as_deref()), &stopping);
    threads.handles.push(spawn("dhcp-partner", body)?);
    let (all, stopping) = (Arc::clone(&sockets), Arc::clone(&stop));
    threads.handles.push(spawn("dhcp-offloads", move || offload_watch::watch(&all, &stopping))?);
    let watching = Arc::clone(&service);
    let transmitter = Mutex::new(Transmitter::new(overflow));
    let dispatcher = Arc::new(Dispatcher { service, sockets: Arc::clone(&sockets), transmitter });
    for socket_id in sockets.all() {
        let (dispatcher, stop) = (Arc::clone(&dispatcher), Arc::clone(&stop));
        let body = move || receive(&dispatcher, socket_id, &stop);
        threads.handles.push(spawn(&sockets.name(socket_id), body)?);
    }
    let stopping = Arc::clone(&stop);
    threads.handles.push(spawn("dhcp-probe", move || probe(&dispatcher, &stopping))?);
    if let Some(interface_changes) = interface_changes {
        let body = move || link_watch::watch(&watching, &sockets, &interface_changes, &stop);
        threads.handles.push(spawn("dhcp-interfaces", body)?);
    }
    Ok(threads)
}

impl PacketThreads {
    /// Stops receiving, then waits for pending outcomes and sends their replies. That takes at most
    /// [`STOP_WAIT_MAX`](crate::limits::STOP_WAIT_MAX), unless a socket stays full.
    pub fn stop(mut self) {
        self.join();
    }

    fn join(&mut self) {
        self.stop.store(true, Ordering::Release);
        for thread in self.handles.drain(..) {
            if thread.join().is_err() {
                tracing::error!(target: targets::UDP, "dhcp.thread_panicked");
            }
        }
    }
}

impl Drop for PacketThreads {
    fn drop(&mut self) {
        self.join();
    }
}

fn spawn(name: &str, body: impl FnOnce() + Send + 'static) -> Result<JoinHandle<()>, ListenError> {
    let failed = |source| ListenError::Thread { name: name.to_owned(), source };
    thread::Builder::new().name(name.to_owned()).spawn(body).map_err(failed)
}

/// Lets a socket send and receive in this Linux VRF, if there is one.
pub(crate) fn join_vrf(socket: &Socket, vrf: Option<&str>) -> io::Result<()> {
    let Some(vrf) = vrf else { return Ok(()) };
    let named = |error: io::Error| io::Error::new(error.kind(), format!("VRF {vrf}: {error}"));
    socket.bind_device(Some(vrf.as_bytes())).map_err(named)
}

impl UdpEndpoint {
    fn bind(address: SocketAddrV4, config: &NetConfig) -> io::Result<UdpEndpoint> {
        // Without SO_REUSEADDR: it would permit a second process to receive our datagrams.
        let socket = Socket::new(Domain::IPV4, Type::DGRAM, None)?;
        join_vrf(&socket, config.vrf.as_deref())?;
        setsockopt(&socket, sockopt::Ipv4PacketInfo, &address.ip().is_unspecified())?;
        server_link::bind_even_if_absent(&socket, address.into())?;
        let socket = UdpSocket::from(socket);
        // Only root may exceed the limit of the system. For others, the limit applies.
        if setsockopt(&socket, sockopt::RcvBufForce, &SOCKET_BUFFER_LEN).is_err() {
            setsockopt(&socket, sockopt::RcvBuf, &SOCKET_BUFFER_LEN)?;
        }
        setsockopt(&socket, sockopt::SndBuf, &SOCKET_BUFFER_LEN)?;
        socket.set_broadcast(true)?;
        socket.set_read_timeout(Some(STOP_CHECK_EVERY))?;
        let port = socket.local_addr()?.port();
        let beside = Ports::beside(port);
        let ports = Ports {
            relay: config.relay_port.unwrap_or(beside.relay),
            client: config.client_port.unwrap_or(beside.client),
        };
        let local = SocketAddrV4::new(*address.ip(), port);
        Ok(UdpEndpoint { socket, send_buffer: SendBuffer::default(), local, ports })
    }

    /// Makes the headers for a batch.
    pub(crate) fn headers(&self) -> DatagramHeaders {
        let control = self.local.ip().is_unspecified().then(|| nix::cmsg_space!(in_pktinfo));
        MultiHeaders::preallocate(BATCH_LEN_MAX, control)
    }

    pub(crate) fn queue(&self) -> Queue {
        Queue::of(self.socket.as_fd())
    }

    /// Waits for a datagram, at most [`STOP_CHECK_EVERY`]. Then receives all that have arrived.
    pub(crate) fn receive(
        &self,
        headers: &mut DatagramHeaders,
        buffers: &mut [Buffer],
        received: &mut Vec<ReceivedDatagram>,
        counters: &mut ThreadCounters,
    ) {
        received.clear();
        let mut slices: Vec<[IoSliceMut<'_>; 1]> =
            buffers.iter_mut().map(|buffer| [IoSliceMut::new(buffer)]).collect();
        let (fd, flags) = (self.socket.as_raw_fd(), MsgFlags::MSG_WAITFORONE);
        let results = match recvmmsg(fd, headers, &mut slices, flags, None) {
            Ok(results) => results,
            Err(Errno::EAGAIN | Errno::EINTR) => return,
            Err(error) => {
                tracing::warn!(
                    target: targets::UDP,
                    local = %self.local,
                    %error,
                    "dhcp.receive_failed"
                );
                // The next call may fail immediately, too. Let other threads run before it.
                thread::yield_now();
                return;
            }
        };
        for (buffer, message) in results.enumerate() {
            if message.flags.contains(MsgFlags::MSG_TRUNC) {
                counters.dropped(DropReason::Undecodable(DecodeReason::TooLong));
            } else if let Some(source) = message.address {
                let source = SocketAddrV4::new(source.ip(), source.port());
                let info =
                    message.cmsgs().into_iter().flatten().find_map(|control| match control {
                        ControlMessageOwned::Ipv4PacketInfo(info) => Some(info),
                        _ => None,
                    });
                // A broadcast is for the packet socket of its link, if that link is served.
                if info.is_some_and(|info| info.ipi_addr.s_addr == INADDR_BROADCAST) {
                    continue;
                }
                let local = info.map(|info| u32::from_be(info.ipi_spec_dst.s_addr).into());
                received.push(ReceivedDatagram { buffer, octets: 0..message.bytes, source, local });
            }
        }
    }

    /// Sends the replies in the outbox. If the system refuses one, it is dropped and counted.
    pub(crate) fn send(
        &self,
        outbox: &Outbox,
        may_join: bool,
        received_at: Instant,
        counters: &mut ThreadCounters,
        unsent: Option<&mut Outbox>,
    ) {
        send((&self.socket, &self.send_buffer), outbox, may_join, received_at, counters, unsent);
    }
}

#[cfg(test)]
mod tests;
