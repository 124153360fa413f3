//! Sends the replies of a batch through a UDP socket.
//!
//! Most replies of a busy server go to a few relay agents and have the same length. The kernel
//! takes several of them as one long datagram and divides it when it leaves (`UDP_SEGMENT`,
//! `udp(7)`). That costs much less than as many datagrams. A virtual device may hand it on
//! undivided, so `offload_watch` decides whether replies are joined.

use crate::health::RefusedReply;
use crate::limits::BATCH_LEN_MAX;
use crate::metrics::ThreadCounters;
use crate::packets::family::Family;
use crate::packets::local_address::{LocalAddress, PacketInfo};
use crate::packets::outbox::{Outbox, OutgoingReply};
use crate::packets::send_buffer::SendBuffer;
use crate::packets::sockets::ReplyRoute;
use crate::targets;
use nix::errno::Errno;
use nix::sys::socket::{ControlMessage, MsgFlags, MultiHeaders, sendmmsg, sendmsg};
use std::io::{ErrorKind, IoSlice};
use std::net::UdpSocket;
use std::os::fd::{AsFd, AsRawFd};
use std::time::Instant;

/// Fewer equal replies are sent one by one. A capture on this host shows joined replies as one
/// datagram, which is confusing where there is little load.
const JOINED_MIN: usize = 4;
/// The kernel divides a datagram into at most so many.
const JOINED_MAX: usize = 64;
/// The longest payload of a UDP datagram.
const PAYLOAD_LEN_MAX: usize = 65_507;

type Reply<F> = OutgoingReply<F, <F as Family>::Address>;

/// Sends the replies in the outbox. If the system refuses one, it is dropped and counted. Unless
/// `may_join` is true, only those that stay on this machine are joined.
pub(crate) fn send<F: Family>(
    (socket, buffer): (&UdpSocket, &SendBuffer),
    outbox: &Outbox<F>,
    may_join: bool,
    received_at: Instant,
    counters: &mut ThreadCounters<F>,
    unsent: Option<&mut Outbox<F>>,
) {
    let mut replies: Vec<&Reply<F>> = outbox.replies.iter().collect();
    if let Some(neighbours) = buffer.admit::<F>(socket.as_fd(), replies.len()) {
        for reply in replies.extract_if(.., |reply| neighbours.is_unresolved(reply.to.into().ip()))
        {
            let (to, error) = (reply.to.into(), ErrorKind::HostUnreachable);
            counters.not_sent(RefusedReply { at: received_at, to, error });
        }
    }
    if replies.len() >= JOINED_MIN {
        replies.sort_by_key(|reply| (reply.from, reply.to, reply.octets.len()));
        let is_equal = |one: &&Reply<F>, other: &&Reply<F>| {
            (one.from, one.to, one.octets.len()) == (other.from, other.to, other.octets.len())
        };
        let mut others = Vec::new();
        for equal in replies.chunk_by(is_equal) {
            let joined_max = JOINED_MAX.min(PAYLOAD_LEN_MAX / equal[0].octets.len().max(1));
            let may_join = may_join || equal[0].to.into().ip().is_loopback();
            for part in equal.chunks(joined_max.max(1)) {
                match may_join && part.len() >= JOINED_MIN && send_joined(socket, outbox, part) {
                    true => count_sent(part, received_at, counters),
                    false => others.extend(part),
                }
            }
        }
        replies = others;
    }
    send_each(socket, outbox, &replies, received_at, counters, unsent);
}

/// Sends replies of one length to one recipient. Returns false if the system cannot do that, for
/// example because a reply is longer than the MTU. Then none was sent.
fn send_joined<F: Family>(socket: &UdpSocket, outbox: &Outbox<F>, replies: &[&Reply<F>]) -> bool {
    let slices: Vec<IoSlice<'_>> =
        replies.iter().map(|reply| IoSlice::new(&outbox.octets[reply.octets.clone()])).collect();
    let Ok(reply_len) = u16::try_from(replies[0].octets.len()) else { return false };
    let source = replies[0].from.map(LocalAddress::packet_info);
    let mut control = vec![ControlMessage::UdpGsoSegments(&reply_len)];
    control.extend(source.as_ref().map(PacketInfo::message));
    let to = F::Sockaddr::from(replies[0].to);
    sendmsg(socket.as_raw_fd(), &slices, &control, MsgFlags::MSG_DONTWAIT, Some(&to)).is_ok()
}

fn send_each<F: Family>(
    socket: &UdpSocket,
    outbox: &Outbox<F>,
    mut left: &[&Reply<F>],
    received_at: Instant,
    counters: &mut ThreadCounters<F>,
    unsent: Option<&mut Outbox<F>>,
) {
    let mut is_retry = false;
    while let Some(first) = left.first() {
        // All datagrams of one call share its control message.
        let (from, len_max) =
            if std::mem::take(&mut is_retry) { (None, 1) } else { (first.from, BATCH_LEN_MAX) };
        let len = left.iter().take(len_max).take_while(|reply| reply.from == first.from).count();
        let part = &left[..len];
        let slices: Vec<[IoSlice<'_>; 1]> =
            part.iter().map(|reply| [IoSlice::new(&outbox.octets[reply.octets.clone()])]).collect();
        let addresses: Vec<Option<F::Sockaddr>> =
            part.iter().map(|reply| Some(F::Sockaddr::from(reply.to))).collect();
        let source = from.map(LocalAddress::packet_info);
        let control = source.as_ref().map(PacketInfo::message);
        let mut headers = MultiHeaders::preallocate(len, source.as_ref().map(PacketInfo::buffer));
        let flags = if unsent.is_some() { MsgFlags::MSG_DONTWAIT } else { MsgFlags::empty() };
        match sendmmsg(
            socket.as_raw_fd(),
            &mut headers,
            &slices,
            addresses,
            control.as_slice(),
            flags,
        ) {
            Ok(results) => {
                let sent = results.count();
                count_sent(&part[..sent], received_at, counters);
                left = &left[sent..];
            }
            Err(Errno::EINTR) => {}
            Err(Errno::EAGAIN) if unsent.is_some() => break,
            // The address may have been removed since the request. Let the kernel select one.
            Err(_) if from.is_some() => is_retry = true,
            Err(error) => {
                tracing::debug!(
                    target: targets::SEND,
                    to = %part[0].to,
                    %error,
                    "dhcp.send_failed"
                );
                let (to, error) = (part[0].to.into(), std::io::Error::from(error).kind());
                counters.not_sent(RefusedReply { at: received_at, to, error });
                left = &left[1..];
            }
        }
    }
    if let Some(unsent) = unsent {
        left.iter()
            .for_each(|reply| unsent.copy(outbox, reply, ReplyRoute::Ip(reply.to, reply.from)));
    }
}

fn count_sent<F: Family>(
    replies: &[&Reply<F>],
    received_at: Instant,
    counters: &mut ThreadCounters<F>,
) {
    let after = received_at.elapsed();
    for reply in replies {
        counters.sent(reply.message_type, after.saturating_sub(reply.received_later));
        counters.revocations.extend(reply.revocation);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    #[test]
    fn each_reply_of_a_batch_has_its_own_source_address() {
        let agent = UdpSocket::bind("127.0.0.1:0").expect("loopback");
        agent.set_read_timeout(Some(Duration::from_secs(60))).expect("a timeout");
        let Ok(std::net::SocketAddr::V4(to)) = agent.local_addr() else { panic!() };
        let mut outbox = Outbox::<crate::v4::Dhcp4>::default();
        // The replies from 127.0.0.2 are joined. The kernel refuses 224.0.0.1 and selects 127.0.0.1.
        let hosts = [2, 3, 2, 1, 2, 4, 2, 3, 1];
        for host in hosts {
            let from = LocalAddress::V4([if host == 1 { 224 } else { 127 }, 0, 0, host].into());
            outbox.put(ReplyRoute::Ip(to, Some(from)), None, |out| out.push(host));
        }
        let socket = UdpSocket::bind("0.0.0.0:0").expect("a port");
        let sender = (&socket, &SendBuffer::default());
        send(sender, &outbox, true, Instant::now(), &mut ThreadCounters::default(), None);
        for _ in hosts {
            let mut host = [0];
            let (_, source) = agent.recv_from(&mut host).expect("each reply arrives");
            assert_eq!(source.ip(), std::net::Ipv4Addr::new(127, 0, 0, host[0]));
        }
    }

    #[test]
    fn joined_replies_arrive_one_by_one() {
        let relay_agent = || {
            let socket = UdpSocket::bind("127.0.0.1:0").expect("loopback");
            socket.set_read_timeout(Some(Duration::from_secs(20))).expect("a socket has one");
            let Ok(std::net::SocketAddr::V4(address)) = socket.local_addr() else { panic!() };
            (socket, address)
        };
        let agents = [relay_agent(), relay_agent()];
        // Recipient, length and number of replies. The first need two datagrams, the last are too
        // long to be joined.
        let groups = [(0, 300, 70), (1, 300, 5), (0, 301, 5), (0, 302, 2), (1, 17_000, 4)];
        let mut outbox = Outbox::<crate::v4::Dhcp4>::default();
        let mut expected = [Vec::new(), Vec::new()];
        for number in 0..70u8 {
            for (to, len, _) in groups.into_iter().filter(|(.., count)| number < *count) {
                outbox.put(ReplyRoute::Ip(agents[to].1, None), None, |out| {
                    out.extend(vec![number; len])
                });
                expected[to].push((len, number));
            }
        }
        let socket = UdpSocket::bind("127.0.0.1:0").expect("loopback");
        let sender = (&socket, &SendBuffer::default());
        send(sender, &outbox, true, Instant::now(), &mut ThreadCounters::default(), None);
        for ((agent, _), mut expected) in agents.into_iter().zip(expected) {
            let mut buffer = vec![0; PAYLOAD_LEN_MAX];
            let mut received: Vec<(usize, u8)> = (0..expected.len())
                .map(|_| {
                    let len = agent.recv(&mut buffer).expect("each reply arrives");
                    assert!(buffer[..len].iter().all(|octet| *octet == buffer[0]));
                    (len, buffer[0])
                })
                .collect();
            received.sort_unstable();
            expected.sort_unstable();
            assert_eq!(received, expected);
        }
    }
}
