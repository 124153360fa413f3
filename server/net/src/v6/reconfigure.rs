//! Sends Reconfigure messages, and repeats them until their clients renew.

use crate::backend::LeaseBackend;
use crate::limits::{RECONFIGURES_PER_ROUND, STOP_CHECK_EVERY};
use crate::metrics::ThreadCounters;
use crate::packets::direct_link::DirectLink;
use crate::packets::outbox::{Datagram, Outbox};
use crate::packets::receive::Dispatcher;
use crate::packets::service::with_context;
use crate::packets::sockets::{ReplyRoute, SocketId};
use crate::packets::stop::Stop;
use crate::v6::Dhcp6;
use replication_ledger::LeaseKey;
use server_rules::v6::{NoReconfigure, Reconfigure};
use server_wire::v6::{MessageType, Packet};
use std::fmt;
use std::net::Ipv6Addr;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender};
use std::time::Instant;

/// The access of the admin API to the packet path.
#[derive(Clone)]
pub struct Reconfigurer(Arc<dyn Fn(LeaseKey) -> Result<(), NoReconfigure> + Send + Sync>);

impl Reconfigurer {
    /// `wake` wakes [`run`].
    pub(crate) fn new<P: LeaseBackend>(
        dispatcher: &Arc<Dispatcher<P, Dhcp6>>,
        wake: SyncSender<()>,
    ) -> Reconfigurer {
        // The sockets must close when the packet path stops.
        let dispatcher = Arc::downgrade(dispatcher);
        Reconfigurer(Arc::new(move |key| {
            let dispatcher = dispatcher.upgrade().ok_or(NoReconfigure::NoPath)?;
            let (_, started) = with_context(&dispatcher.service, |context, offers| {
                let message = Reconfigure::new(key, context)?;
                route(&dispatcher, &message, 0).ok_or(NoReconfigure::NoPath)?;
                offers.reconfigures.start(key, context)
            });
            // If the channel is full, a wake-up is pending already.
            let _ = wake.try_send(());
            started
        }))
    }

    /// Begins to tell the client of this lease to renew.
    ///
    /// # Errors
    /// The reason why this member cannot.
    pub fn start(&self, key: LeaseKey) -> Result<(), NoReconfigure> {
        self.0(key)
    }
}

/// That of a member without DHCPv6.
impl Default for Reconfigurer {
    fn default() -> Self {
        Reconfigurer(Arc::new(|_| Err(NoReconfigure::NoPath)))
    }
}

impl fmt::Debug for Reconfigurer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Reconfigurer")
    }
}

/// Sends the messages that are due, until the packet path stops.
pub(crate) fn run<P: LeaseBackend>(
    dispatcher: &Dispatcher<P, Dhcp6>,
    wake_ups: &Receiver<()>,
    stop: &Stop,
) {
    let Dispatcher { service, sockets, .. } = dispatcher;
    let (mut outbox, mut counters) = (Outbox::default(), ThreadCounters::default());
    while !stop.is_requested() {
        let is_idle = service.offers.lock().reconfigures.is_empty();
        if is_idle && wake_ups.recv().is_err() {
            return;
        }
        stop.sleep(STOP_CHECK_EVERY);
        let (_, due) = with_context(service, |context, offers| {
            offers.reconfigures.due(RECONFIGURES_PER_ROUND, context)
        });
        for (message, attempt) in due {
            let Some((socket_id, route)) = route(dispatcher, &message, attempt) else { continue };
            outbox.put(route, MessageType::RECONFIGURE.as_str(), |buffer| {
                buffer.extend(&message.octets)
            });
            sockets.send(socket_id, &outbox, Instant::now(), &mut counters, None);
            outbox.clear();
        }
        counters.flush();
    }
}

/// Returns the way that a reply to the client's last message would take.
fn route<P: LeaseBackend>(
    Dispatcher { service, sockets, .. }: &Dispatcher<P, Dhcp6>,
    message: &Reconfigure,
    attempt: u32,
) -> Option<(SocketId, ReplyRoute<Dhcp6>)> {
    let Reconfigure { octets, hardware, link, .. } = message;
    let mut sender = message.sender;
    let packet = Packet::decode(octets).ok()?;
    let is_direct = packet.layers.is_empty();
    let socket_id = if is_direct || sender.ip().is_unicast_link_local() {
        let is_on_link = |address| link.iter().any(|subnet| subnet.contains(address));
        let (position, index) = interface_with(&sockets.links, is_on_link)?;
        sender.set_scope_id(index);
        SocketId::Link(position)
    } else {
        // The lease does not say which of our addresses the relay agent accepts, so each has its turn.
        SocketId::Udp((attempt as usize).checked_rem(sockets.udp.len())?)
    };
    let hardware = hardware.octets().try_into().ok().filter(|_| is_direct);
    let local = service.relay_targets.get(*sender.ip());
    let last = Datagram { octets, source: sender, local, hardware, passes: 0, is_overdue: false };
    Some((socket_id, sockets.received_on(socket_id).route(&last, &packet)))
}

/// Returns the position of the direct link and the index of the interface that has such an address.
/// A lease does not record its interface, so point-to-point links that share a subnet yield `None`:
/// the message could reach another subscriber.
fn interface_with(
    links: &[DirectLink<Dhcp6>],
    is_on_link: impl Fn(Ipv6Addr) -> bool,
) -> Option<(usize, u32)> {
    let mut found = Vec::new();
    for (position, served) in links.iter().map(DirectLink::interfaces).enumerate() {
        let on_link =
            served.addresses.iter().filter(|(_, own)| own.iter().copied().any(&is_on_link));
        found.extend(on_link.map(|(index, _)| (position, *index, served.are_point_to_point)));
    }
    let &(position, index, is_point_to_point) = found.first()?;
    (!is_point_to_point || found.len() == 1).then_some((position, index))
}
