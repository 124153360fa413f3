//! A UDP socket that receives and sends in batches.

use crate::error::ListenError;
use crate::limits::{BATCH_LEN_MAX, SOCKET_BUFFER_LEN, STOP_CHECK_EVERY};
use crate::metrics::ThreadCounters;
use crate::packets::family::Family;
use crate::packets::local_address::LocalAddress;
use crate::packets::outbox::Outbox;
use crate::packets::receive::{Buffer, ReceivedDatagram};
use crate::packets::send::send;
use crate::packets::send_buffer::SendBuffer;
use crate::packets::stop::Stop;
use crate::targets;
use nix::errno::Errno;
use nix::libc::{INADDR_BROADCAST, in6_pktinfo};
use nix::sys::socket::{
    ControlMessageOwned, MsgFlags, MultiHeaders, getsockname, recvmmsg, setsockopt, sockopt,
};
use server_link::Queue;
use server_rules::DropReason;
use server_wire::DecodeReason;
use socket2::{Domain, Socket, Type};
use std::io::{self, IoSliceMut};
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::os::fd::{AsFd, AsRawFd};
use std::thread;
use std::time::{Duration, Instant};

/// The kernel's data about the datagrams of a batch.
pub(crate) type DatagramHeaders<F> = MultiHeaders<<F as Family>::Sockaddr>;

/// A UDP socket on which the server listens.
#[derive(Debug)]
pub(crate) struct UdpEndpoint<F: Family> {
    pub(super) socket: UdpSocket,
    send_buffer: SendBuffer,
    pub(crate) local: F::Address,
}

/// Lets a socket send and receive in this Linux VRF, if there is one.
pub(crate) fn join_vrf(socket: &Socket, vrf: Option<&str>) -> io::Result<()> {
    let Some(vrf) = vrf else { return Ok(()) };
    let named = |error: io::Error| io::Error::new(error.kind(), format!("VRF {vrf}: {error}"));
    socket.bind_device(Some(vrf.as_bytes())).map_err(named)
}

impl<F: Family> UdpEndpoint<F> {
    pub(crate) fn bind(address: F::Address, vrf: Option<&str>) -> Result<Self, ListenError> {
        let address: SocketAddr = address.into();
        if address.ip() == Ipv4Addr::BROADCAST || address.ip().is_multicast() {
            return Err(ListenError::NotUnicast { address });
        }
        Self::open(address, vrf).map_err(|source| ListenError::Bind { address, source })
    }

    fn open(address: SocketAddr, vrf: Option<&str>) -> io::Result<Self> {
        // Without SO_REUSEADDR: it would permit a second process to receive our datagrams.
        let socket = Socket::new(Domain::for_address(address), Type::DGRAM, None)?;
        join_vrf(&socket, vrf)?;
        if address.is_ipv4() {
            setsockopt(&socket, sockopt::Ipv4PacketInfo, &address.ip().is_unspecified())?;
            socket.set_broadcast(true)?;
        } else {
            socket.set_only_v6(true)?;
            setsockopt(&socket, sockopt::Ipv6RecvPacketInfo, &address.ip().is_unspecified())?;
            // A multicast is for the packet socket of its link. Before Linux 4.20 this fails, and
            // the second copy of a client's message is dropped like a unicast.
            let _ = socket.set_multicast_all_v6(false);
        }
        server_link::bind_even_if_absent(&socket, address)?;
        let socket = UdpSocket::from(socket);
        // Only root may exceed the limit of the system. For others, the limit applies.
        if setsockopt(&socket, sockopt::RcvBufForce, &SOCKET_BUFFER_LEN).is_err() {
            setsockopt(&socket, sockopt::RcvBuf, &SOCKET_BUFFER_LEN)?;
        }
        setsockopt(&socket, sockopt::SndBuf, &SOCKET_BUFFER_LEN)?;
        socket.set_read_timeout(Some(STOP_CHECK_EVERY))?;
        let local = getsockname::<F::Sockaddr>(socket.as_raw_fd())?.into();
        Ok(UdpEndpoint { socket, send_buffer: SendBuffer::default(), local })
    }

    /// Makes the headers for a batch.
    pub(crate) fn headers(&self) -> DatagramHeaders<F> {
        let has_all = self.local.into().ip().is_unspecified();
        // This is also large enough for `in_pktinfo`.
        let control = has_all.then(|| nix::cmsg_space!(in6_pktinfo));
        MultiHeaders::preallocate(BATCH_LEN_MAX, control)
    }

    pub(crate) fn queue(&self) -> Queue {
        Queue::of(self.socket.as_fd())
    }

    pub(crate) fn wait_while_idle(&self, stop: &Stop) {
        stop.wait_for_input(self.socket.as_fd(), Duration::MAX);
    }

    /// Receives the datagrams that have arrived. It may wait [`STOP_CHECK_EVERY`] for the first.
    pub(crate) fn receive(
        &self,
        headers: &mut DatagramHeaders<F>,
        may_wait: bool,
        buffers: &mut [Buffer],
        received: &mut Vec<ReceivedDatagram<F>>,
        counters: &mut ThreadCounters<F>,
    ) {
        received.clear();
        let mut slices: Vec<[IoSliceMut<'_>; 1]> =
            buffers.iter_mut().map(|buffer| [IoSliceMut::new(buffer)]).collect();
        let flags = if may_wait { MsgFlags::MSG_WAITFORONE } else { MsgFlags::MSG_DONTWAIT };
        let results = match recvmmsg(self.socket.as_raw_fd(), headers, &mut slices, flags, None) {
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
            } else if let Some(source) = message.address.map(F::Address::from) {
                // The packet info is the only control message that the socket requests.
                let control = message.cmsgs().into_iter().flatten().next();
                // A broadcast is for the packet socket of its link, if that link is served.
                if let Some(ControlMessageOwned::Ipv4PacketInfo(info)) = &control
                    && info.ipi_addr.s_addr == INADDR_BROADCAST
                {
                    continue;
                }
                let local = control.as_ref().and_then(LocalAddress::of);
                let octets = 0..message.bytes;
                received.push(ReceivedDatagram { buffer, octets, source, local, hardware: None });
            }
        }
    }

    /// Sends the replies in the outbox. If the system refuses one, it is dropped and counted.
    pub(crate) fn send(
        &self,
        outbox: &Outbox<F>,
        may_join: bool,
        received_at: Instant,
        counters: &mut ThreadCounters<F>,
        unsent: Option<&mut Outbox<F>>,
    ) {
        send((&self.socket, &self.send_buffer), outbox, may_join, received_at, counters, unsent);
    }
}
