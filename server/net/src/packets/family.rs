//! The parts of the packet path in which DHCPv4 and DHCPv6 differ.

use crate::backend::LeaseBackend;
use crate::metrics::{FamilyMetrics, ThreadCounters};
use crate::packets::origin::{Origin, Purpose};
use crate::packets::outbox::Datagram;
use crate::packets::receive::{BatchOutput, Dispatcher};
use crate::packets::service::Service;
use crate::packets::sockets::SocketId;
use crate::packets::transmit::{Completed, Replies};
use nix::sys::socket::SockaddrLike;
use server_link::frame::UdpDatagram;
use server_link::{Interface, Neighbours, Wanted};
use std::fmt::{Debug, Display};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// DHCPv4 or DHCPv6. The packet path is compiled once for each.
pub(crate) trait Family: Copy + Debug + Default + Send + Sync + 'static {
    /// An IP address with a port.
    type Address: Copy
        + Ord
        + Debug
        + Display
        + Send
        + Sync
        + Into<SocketAddr>
        + From<Self::Sockaddr>;
    /// The same, as the kernel takes it.
    type Sockaddr: SockaddrLike + Copy + From<Self::Address>;
    /// An address of an interface.
    type LinkAddress: Copy + PartialEq + Debug + Send + Sync;
    /// The type of a message, by which it is counted.
    type MessageType: Copy + PartialEq + Send;
    /// The replies of a batch that wait for the outcomes of its commands.
    type Pending: Default + Send;
    /// A message for the table of recent clients.
    type Recent: Send;

    /// Its section in member.toml, with which the names of its threads begin.
    const NAME: &str;
    /// The packets that a direct link receives.
    const WANTED: Wanted;
    /// True if it serves point-to-point links, and so patterns of interface names.
    const SERVES_POINT_TO_POINT: bool;
    const METRICS: FamilyMetrics;
    /// The age at which a deferred DHCPDISCOVER or Solicit is dropped.
    const SEARCH_AGE_MAX: Duration;

    fn type_label(message_type: Self::MessageType) -> &'static str;

    /// Returns the addresses by which the clients of an interface are served, if it has all that
    /// this needs.
    fn addresses_of(interface: &Interface) -> Vec<Self::LinkAddress>;

    fn neighbours() -> io::Result<Neighbours>;

    fn ip_of(address: Self::LinkAddress) -> IpAddr;

    /// Records in a sender's address the index of its interface, if the family has a field for it.
    fn with_scope(address: Self::Address, _interface: u32) -> Self::Address {
        address
    }

    /// Returns the index that [`Family::with_scope`] has recorded.
    fn scope_of(_address: Self::Address) -> Option<u32> {
        None
    }

    /// Returns the datagram in a packet of a direct link.
    fn read_frame(packet: &[u8]) -> Option<UdpDatagram<'_, Self::Address>>;

    /// Writes the packet of a reply from one of the `own` addresses. False if it is too long.
    fn write_frame(
        packet: &mut Vec<u8>,
        own: &[Self::LinkAddress],
        to: Self::Address,
        reply: &[u8],
    ) -> bool;

    /// The type of a DHCPDISCOVER or a Solicit.
    fn search_type() -> Self::MessageType;

    /// True if the datagram is a DHCPDISCOVER or a Solicit.
    fn is_search(datagram: &[u8]) -> bool;

    /// Calls `body` with the facts of a datagram, unless it is no valid DHCP message.
    fn with_origin<R>(datagram: &[u8], body: impl FnOnce(Purpose, Origin<'_>) -> R) -> Option<R>;

    /// Decides about a batch of datagrams.
    fn dispatch<'b, P: LeaseBackend>(
        dispatcher: &Dispatcher<P, Self>,
        socket_id: SocketId,
        datagrams: impl ExactSizeIterator<Item = Datagram<'b, Self>> + Clone,
        output: &mut BatchOutput<Self>,
        counters: &mut ThreadCounters<Self>,
    );

    /// Moves the replies out. The lists keep their memory, so that they need not grow in every batch.
    fn take(pending: &mut Self::Pending) -> Self::Pending;

    /// Checks every outcome of a batch, and adds the replies that may be sent.
    fn add_replies<P: LeaseBackend>(
        dispatcher: &Dispatcher<P, Self>,
        batch: &mut Completed<P::Error, Self>,
        replies: &mut Replies<Self>,
    );

    /// Moves messages into the table of recent clients, unless another thread uses it.
    fn remember<P>(service: &Service<P>, recent: &mut Vec<Self::Recent>);
}
