//! Direct clients: those on the link of an interface of this machine.
//!
//! A client without an address broadcasts its requests, and is answered at its hardware address
//! (RFC 2131 section 4.1). For that, each configured interface has a packet socket. It receives
//! broadcasts to port 67 only: the UDP sockets receive unicasts. So no datagram is received twice.
//! For DHCPv6 it receives multicasts to port 547, with the hardware address of their sender.
//!
//! Interfaces appear, go down and get other addresses while the member runs.
//! [`DirectLink::update`] opens and closes the packet socket accordingly. An interface that was
//! deleted and created again has a new index, and needs a new socket. All interfaces of a pattern
//! share one socket and one thread, so a PPP session costs neither.
//!
//! Any host on the link can send messages with false addresses. So replies leave on this link only,
//! to `chaddr` or as a broadcast.

use crate::health::RefusedReply;
use crate::limits::{SOCKET_BUFFER_LEN, STOP_CHECK_EVERY};
use crate::metrics::{ThreadCounters, show_interface};
use crate::packets::family::Family;
use crate::packets::outbox::{Outbox, OutgoingReply, Recipient};
use crate::packets::receive::{Buffer, ReceivedDatagram};
use crate::packets::served_interfaces::{LinkState, Selection, ServedInterfaces, is_pattern};
use crate::targets;
use nix::errno::Errno;
use parking_lot::{Mutex, RwLock};
use server_link::{ChangedInterfaces, PacketSocket, Queue, Wanted};
use server_rules::DropReason;
use server_wire::DecodeReason;
use std::cell::LazyCell;
use std::io;
use std::sync::Arc;
use std::thread;
use std::time::Instant;

/// A configured interface, or pattern of interfaces.
#[derive(Debug)]
pub(crate) struct DirectLink<F: Family> {
    name: String,
    pub(crate) trusts_option_82: bool,
    open: RwLock<Option<Arc<OpenLink<F>>>>,
    /// The last logged state, and the interface that it describes.
    state: Mutex<(String, LinkState)>,
}

/// The socket and the interfaces of a link whose clients are served.
#[derive(Debug)]
struct OpenLink<F: Family> {
    socket: Arc<PacketSocket>,
    served: Arc<ServedInterfaces<F>>,
}

impl<F: Family> DirectLink<F> {
    /// The clients are served after the first [`DirectLink::update`].
    pub(crate) fn new(name: String, trusts_option_82: bool) -> DirectLink<F> {
        let state = Mutex::new((name.clone(), LinkState::Unknown));
        DirectLink { name, trusts_option_82, open: RwLock::new(None), state }
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    /// Returns the addresses of a named interface. `None` if its clients are not served.
    pub(crate) fn addresses(&self) -> Option<Arc<[F::LinkAddress]>> {
        self.open.read().as_ref()?.served.addresses.values().next().cloned()
    }

    pub(crate) fn interfaces(&self) -> Arc<ServedInterfaces<F>> {
        self.open.read().as_ref().map(|open| Arc::clone(&open.served)).unwrap_or_default()
    }

    pub(crate) fn queue(&self) -> Queue {
        self.open.read().as_ref().map(|open| open.socket.queue()).unwrap_or_default()
    }

    /// Returns the name of an interface whose clients are not served, and the reason.
    pub(crate) fn fault(&self) -> Option<(String, &'static str)> {
        let (name, state) = &*self.state.lock();
        (*state != LinkState::Serving).then(|| (name.clone(), state.as_str()))
    }

    /// Opens or closes the socket and updates the addresses.
    pub(crate) fn update(&self, selection: Selection<'_, F>, changed: &ChangedInterfaces) {
        let Selection { socket, served, mut name, mut state } = selection;
        let kept = self.keep_or_retire(socket, changed);
        let open = socket.map(|index| self.reopen(kept, index, served)).transpose();
        if let Err(error) = &open {
            (name, state) = (&self.name, LinkState::Refused(error.kind()));
        }
        *self.open.write() = open.ok().flatten().map(Arc::new);
        self.log_change(name, state);
    }

    /// Returns the open link if its socket still serves this index. Otherwise the socket leaves its
    /// multicast groups now, because the receiving thread may close it after a new one has joined.
    fn keep_or_retire(
        &self,
        index: Option<u32>,
        changed: &ChangedInterfaces,
    ) -> Option<Arc<OpenLink<F>>> {
        let open = self.open.read().clone()?;
        let is_usable = index.is_some_and(|index| open.socket.resume(index, changed));
        if !is_usable {
            open.socket.leave_groups();
        }
        is_usable.then_some(open)
    }

    /// Opens a socket unless one was `kept`.
    fn reopen(
        &self,
        kept: Option<Arc<OpenLink<F>>>,
        index: u32,
        served: ServedInterfaces<F>,
    ) -> io::Result<OpenLink<F>> {
        let socket = match kept {
            Some(open) => {
                if !is_pattern(&self.name) && open.served.addresses != served.addresses {
                    tracing::info!(
                        target: targets::DIRECT_LINK,
                        event = "interface_addresses_changed",
                        interface = self.name
                    );
                }
                Arc::clone(&open.socket)
            }
            None => {
                Arc::new(PacketSocket::open(index, F::WANTED, SOCKET_BUFFER_LEN, STOP_CHECK_EVERY)?)
            }
        };
        Ok(OpenLink { socket, served: Arc::new(served) })
    }

    fn log_change(&self, name: &str, state: LinkState) {
        let (_, before) = std::mem::replace(&mut *self.state.lock(), (name.to_owned(), state));
        if before == state {
            return;
        }
        show_interface::<F>(&self.name, state == LinkState::Serving);
        let served = self.interfaces();
        let named = served.addresses.first_key_value().filter(|_| !is_pattern(name));
        match state {
            LinkState::Serving => tracing::info!(
                target: targets::DIRECT_LINK,
                event = "interface_serving",
                interface = name,
                index = named.map(|(index, _)| *index),
                address = named.map(|(_, own)| tracing::field::display(F::ip_of(own[0]))),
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
                    interface = name,
                    family = (F::WANTED == Wanted::Multicasts6).then_some("ipv6"),
                    reason,
                    cause
                );
            }
        }
    }

    /// Receives the frames that have arrived. It may wait [`STOP_CHECK_EVERY`] for the first.
    pub(crate) fn receive(
        &self,
        may_wait: bool,
        buffers: &mut [Buffer],
        received: &mut Vec<ReceivedDatagram<F>>,
        counters: &mut ThreadCounters<F>,
    ) {
        received.clear();
        let open = self.open.read().clone();
        let Some(open) = open else {
            if may_wait {
                thread::sleep(STOP_CHECK_EVERY);
            }
            return;
        };
        // Read after the wait, during which an interface may have appeared.
        let served = LazyCell::new(|| self.interfaces());
        for (number, buffer) in buffers.iter_mut().enumerate() {
            match open.socket.receive_frame(buffer, may_wait && number == 0) {
                // A pattern's socket also receives from interfaces that do not match it.
                Ok((_, sender)) if !served.addresses.contains_key(&sender.interface) => {}
                Ok((len, _)) if len > buffer.len() => {
                    counters.dropped(DropReason::Undecodable(DecodeReason::TooLong));
                }
                Ok((len, sender)) => match F::read_frame(&buffer[..len]) {
                    Some(datagram) => {
                        let start = datagram.octets.as_ptr().addr() - buffer.as_ptr().addr();
                        let octets = start..start + datagram.octets.len();
                        let source = F::with_scope(datagram.source, sender.interface);
                        received.push(ReceivedDatagram {
                            buffer: number,
                            octets,
                            source,
                            local: None,
                            hardware: sender.hardware,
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
        let Recipient { to, hardware } = reply.to;
        let path = open.as_ref().and_then(|open| Some((&open.socket, open.served.towards(to)?)));
        let Some((socket, (index, own))) = path else {
            counters.dropped(DropReason::NoPath);
            return true;
        };
        let mut packet = Vec::new();
        let written = F::write_frame(&mut packet, own, to, &outbox.octets[reply.octets.clone()]);
        let sent = match written {
            true => socket.send_on(index, &packet, hardware, may_wait),
            false => Err(io::ErrorKind::InvalidInput.into()),
        };
        match sent {
            Err(error) if !may_wait && error.kind() == io::ErrorKind::WouldBlock => return false,
            Ok(()) => {
                counters.sent(reply.message_type, (received_at + reply.received_later).elapsed());
                counters.revocations.extend(reply.revocation);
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
                    to: to.into(),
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
    use std::net::Ipv4Addr;

    #[test]
    fn a_link_that_is_not_served_has_no_addresses_and_sends_nothing() {
        let link = DirectLink::<Dhcp4>::new("nowhere0".to_owned(), false);
        link.update(Selection::of(link.name(), &[], &[].into()), &ChangedInterfaces::default());
        assert_eq!(link.fault(), Some(("nowhere0".to_owned(), "absent")));
        assert!(link.addresses().is_none() && !link.has_beside(Ipv4Addr::LOCALHOST));
    }
}
