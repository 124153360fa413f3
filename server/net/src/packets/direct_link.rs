//! Direct clients: those on the link of an interface of this machine.
//!
//! A client without an address broadcasts its requests, and is answered at its hardware address
//! (RFC 2131 section 4.1). For that, each configured interface has a packet socket. It receives
//! broadcasts to port 67 only: the UDP sockets receive unicasts. So no datagram is received twice.
//! For DHCPv6 it receives multicasts to port 547, with the hardware address of their sender.
//!
//! Interfaces appear, go down and get other addresses while the member runs.
//! [`DirectLink::update`] opens and closes the packet socket accordingly. An interface that was
//! deleted and created again has a new index, and needs a new socket.
//!
//! Any host on the link can send messages with false addresses. So replies leave on this link only,
//! to `chaddr` or as a broadcast.

use crate::health::RefusedReply;
use crate::limits::{SOCKET_BUFFER_LEN, STOP_CHECK_EVERY};
use crate::metrics::{ThreadCounters, show_interface};
use crate::packets::family::Family;
use crate::packets::outbox::{Outbox, OutgoingReply, Recipient};
use crate::packets::receive::{Buffer, ReceivedDatagram};
use crate::targets;
use nix::errno::Errno;
use parking_lot::{Mutex, RwLock};
use server_link::{Interface, PacketSocket, Queue, Wanted};
use server_rules::DropReason;
use server_wire::DecodeReason;
use std::io;
use std::sync::Arc;
use std::thread;
use std::time::Instant;

/// A configured interface.
#[derive(Debug)]
pub(crate) struct DirectLink<F: Family> {
    name: String,
    pub(crate) trusts_option_82: bool,
    open: RwLock<Option<Arc<OpenLink<F>>>>,
    /// The last logged state.
    state: Mutex<LinkState>,
}

/// The socket and the addresses of an interface whose clients are served.
#[derive(Debug)]
struct OpenLink<F: Family> {
    socket: Arc<PacketSocket>,
    /// Never empty.
    addresses: Arc<[F::LinkAddress]>,
}

/// States whether the clients of an interface are served, or why not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LinkState {
    /// The interface was not checked yet.
    Unknown,
    /// The clients are served.
    Serving,
    /// There is no interface of this name.
    Absent,
    /// The interface is not up.
    Down,
    /// The interface has no carrier. Its socket stays open.
    NoCarrier,
    /// The interface is not Ethernet.
    NotEthernet,
    /// The interface has no address of this family, so the subnet is unknown.
    NoAddress,
    /// The system refused to open a packet socket.
    Refused(io::ErrorKind),
}

impl LinkState {
    fn from_interface<F: Family>(found: Option<&Interface>) -> LinkState {
        match found {
            None => LinkState::Absent,
            Some(interface) if !interface.is_ethernet => LinkState::NotEthernet,
            Some(interface) if !interface.is_up => LinkState::Down,
            Some(interface) if F::addresses_of(interface).is_empty() => LinkState::NoAddress,
            Some(interface) if interface.lacks_carrier => LinkState::NoCarrier,
            Some(_) => LinkState::Serving,
        }
    }

    /// Returns the value of `reason` in events.
    fn as_str(self) -> &'static str {
        match self {
            LinkState::Unknown => "unknown",
            LinkState::Serving => "serving",
            LinkState::Absent => "absent",
            LinkState::Down => "down",
            LinkState::NoCarrier => "no_carrier",
            LinkState::NotEthernet => "not_ethernet",
            LinkState::NoAddress => "no_address",
            LinkState::Refused(_) => "refused",
        }
    }
}

impl<F: Family> DirectLink<F> {
    /// The clients are served after the first [`DirectLink::update`].
    pub(crate) fn new(name: String, trusts_option_82: bool) -> DirectLink<F> {
        let state = Mutex::new(LinkState::Unknown);
        DirectLink { name, trusts_option_82, open: RwLock::new(None), state }
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Returns the addresses of the interface. `None` if its clients are not served.
    pub(crate) fn addresses(&self) -> Option<Arc<[F::LinkAddress]>> {
        Some(Arc::clone(&self.open.read().as_ref()?.addresses))
    }

    pub(crate) fn queue(&self) -> Queue {
        self.open.read().as_ref().map(|open| open.socket.queue()).unwrap_or_default()
    }

    /// Returns its name and the reason, if its clients are not served.
    pub(crate) fn fault(&self) -> Option<(String, &'static str)> {
        let state = *self.state.lock();
        (state != LinkState::Serving).then(|| (self.name.clone(), state.as_str()))
    }

    /// Opens or closes the socket and updates the addresses, according to the kernel's data about
    /// the interface. Returns the new state.
    pub(crate) fn update(&self, found: Option<&Interface>) -> LinkState {
        let mut state = LinkState::from_interface::<F>(found);
        match found {
            Some(interface) if matches!(state, LinkState::Serving | LinkState::NoCarrier) => {
                if let Err(error) = self.open_or_update(interface) {
                    state = LinkState::Refused(error.kind());
                    *self.open.write() = None;
                }
            }
            _ => *self.open.write() = None,
        }
        self.log_change(state, found);
        state
    }

    fn open_or_update(&self, interface: &Interface) -> io::Result<()> {
        let (known, addresses) = (self.open.read().clone(), F::addresses_of(interface).into());
        let socket = match known {
            Some(open) if open.socket.serves(interface.index) => {
                if open.addresses == addresses {
                    return Ok(());
                }
                tracing::info!(
                    target: targets::DIRECT_LINK,
                    event = "interface_addresses_changed",
                    interface = self.name
                );
                Arc::clone(&open.socket)
            }
            _ => Arc::new(PacketSocket::open(
                interface.index,
                F::WANTED,
                SOCKET_BUFFER_LEN,
                STOP_CHECK_EVERY,
            )?),
        };
        *self.open.write() = Some(Arc::new(OpenLink { socket, addresses }));
        Ok(())
    }

    fn log_change(&self, state: LinkState, found: Option<&Interface>) {
        let before = std::mem::replace(&mut *self.state.lock(), state);
        if before == state {
            return;
        }
        show_interface::<F>(&self.name, state == LinkState::Serving);
        match (state, found) {
            (LinkState::Serving, Some(interface)) => tracing::info!(
                target: targets::DIRECT_LINK,
                event = "interface_serving",
                interface = self.name,
                index = interface.index,
                address = %F::ip_of(F::addresses_of(interface)[0]),
            ),
            _ => {
                let cause = match state {
                    LinkState::Refused(kind) => Some(kind.to_string()),
                    _ => None,
                };
                let reason = state.as_str();
                tracing::warn!(
                    target: targets::DIRECT_LINK,
                    event = "interface_not_serving",
                    interface = self.name,
                    family = (F::WANTED == Wanted::Multicasts6).then_some("ipv6"),
                    reason,
                    cause
                );
            }
        }
    }

    /// Waits for a frame, at most [`STOP_CHECK_EVERY`]. Then receives all that have arrived.
    pub(crate) fn receive(
        &self,
        buffers: &mut [Buffer],
        received: &mut Vec<ReceivedDatagram<F>>,
        counters: &mut ThreadCounters<F>,
    ) {
        received.clear();
        let open = self.open.read().clone();
        let Some(open) = open else {
            thread::sleep(STOP_CHECK_EVERY);
            return;
        };
        for (number, buffer) in buffers.iter_mut().enumerate() {
            match open.socket.receive_frame(buffer, number == 0) {
                Ok((len, _)) if len > buffer.len() => {
                    counters.dropped(DropReason::Undecodable(DecodeReason::TooLong));
                }
                Ok((len, sender)) => match F::read_frame(&buffer[..len]) {
                    Some(datagram) => {
                        let start = datagram.octets.as_ptr().addr() - buffer.as_ptr().addr();
                        let octets = start..start + datagram.octets.len();
                        let source = datagram.source;
                        received.push(ReceivedDatagram {
                            buffer: number,
                            octets,
                            source,
                            local: None,
                            hardware: Some(sender),
                        });
                    }
                    None => counters.dropped(DropReason::DamagedFrame),
                },
                // No more datagrams, or the interface went down: `link_watch` handles that.
                Err(Errno::EAGAIN | Errno::EINTR | Errno::ENETDOWN) => return,
                Err(error) => {
                    tracing::warn!(
                        target: targets::DIRECT_LINK,
                        interface = self.name,
                        %error,
                        "dhcp.receive_failed"
                    );
                    // The next call may fail immediately, too. Let other threads run before it.
                    thread::yield_now();
                    return;
                }
            }
        }
    }

    /// Sends a reply on this link. Returns false if the socket is full and `may_wait` is false.
    pub(crate) fn send(
        &self,
        outbox: &Outbox<F>,
        reply: &OutgoingReply<F, Recipient<F>>,
        received_at: Instant,
        counters: &mut ThreadCounters<F>,
        may_wait: bool,
    ) -> bool {
        let open = self.open.read().clone();
        let Some(open) = open else {
            counters.dropped(DropReason::NoPath);
            return true;
        };
        let Recipient { to, hardware } = reply.to;
        let mut packet = Vec::new();
        let written =
            F::write_frame(&mut packet, &open.addresses, to, &outbox.octets[reply.octets.clone()]);
        let sent = match written {
            true => open.socket.send(&packet, hardware, may_wait),
            false => Err(io::ErrorKind::InvalidInput.into()),
        };
        match sent {
            Err(error) if !may_wait && error.kind() == io::ErrorKind::WouldBlock => return false,
            Ok(()) => {
                counters.sent(reply.message_type, (received_at + reply.received_later).elapsed())
            }
            Err(error) => {
                tracing::debug!(
                    target: targets::DIRECT_LINK,
                    interface = self.name,
                    %to,
                    %error,
                    "dhcp.send_failed"
                );
                counters.not_sent(RefusedReply {
                    at: received_at,
                    to: to.into().ip(),
                    error: error.kind(),
                });
            }
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::v4::Dhcp4;
    use server_link::LinkAddress;
    use std::net::Ipv4Addr;

    #[test]
    fn an_interface_is_served_if_it_is_up_and_has_an_address() {
        let check = |change: fn(&mut Interface), expected| {
            let address = LinkAddress { address: Ipv4Addr::LOCALHOST, mask: Ipv4Addr::UNSPECIFIED };
            let mut interface = Interface {
                index: 7,
                is_up: true,
                is_ethernet: true,
                addresses: vec![address],
                ..Interface::default()
            };
            change(&mut interface);
            assert_eq!(LinkState::from_interface::<Dhcp4>(Some(&interface)), expected);
        };
        check(|_| {}, LinkState::Serving);
        check(|interface| interface.is_up = false, LinkState::Down);
        check(|interface| interface.lacks_carrier = true, LinkState::NoCarrier);
        check(|interface| interface.is_ethernet = false, LinkState::NotEthernet);
        check(|interface| interface.addresses.clear(), LinkState::NoAddress);
        assert_eq!(LinkState::from_interface::<Dhcp4>(None), LinkState::Absent);
    }

    #[test]
    fn a_link_that_is_not_served_has_no_addresses_and_sends_nothing() {
        let link = DirectLink::<Dhcp4>::new("nowhere0".to_owned(), false);
        assert_eq!(link.update(None), LinkState::Absent);
        assert!(link.addresses().is_none() && !link.has_beside(Ipv4Addr::LOCALHOST));
    }
}
