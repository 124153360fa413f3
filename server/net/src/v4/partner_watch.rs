//! Asks the partner's DHCP address whether both servers are still a pair [AV-I7].

use crate::backend::LeaseBackend;
use crate::limits::{PAIR_QUERY_EVERY, STOP_CHECK_EVERY};
use crate::targets;
use crate::v4::dispatch::with_context;
use crate::v4::service::Service;
use crate::v4::udp::join_vrf;
use replication_member::{Observation, Sign};
use server_rules::ask_partner;
use server_wire::{PairQuery, PairWord};
use socket2::{Domain, Socket, Type};
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::net::{SocketAddrV4, UdpSocket};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

/// Asks while the member is unconfirmed, until it stops. The partner listens on the same `port`.
pub(crate) fn watch<P: LeaseBackend>(
    service: &Service<P>,
    (port, vrf): (u16, Option<&str>),
    stop: &AtomicBool,
) {
    let mut due = Instant::now();
    while !stop.load(Ordering::Acquire) {
        if !service.backend.is_unconfirmed() || Instant::now() < due {
            std::thread::sleep(STOP_CHECK_EVERY);
            continue;
        }
        due = Instant::now() + PAIR_QUERY_EVERY;
        let nonce = RandomState::new().hash_one(());
        let (_, question) = with_context(service, |context, _| ask_partner(nonce, context));
        let Some((query, partner)) = question else { continue };
        match ask(query, SocketAddrV4::new(partner, port), vrf) {
            Ok(Some(PairWord::Paired)) => service.backend.observe(Observation::Paired),
            Ok(Some(PairWord::WentOn)) => {
                service.backend.observe(Observation::Sign(Sign::DhcpAddress));
            }
            Ok(_) => {}
            Err(error) => tracing::trace!(target: targets::UDP, %error, "dhcp.partner_silent"),
        }
    }
}

/// Returns `None` for a datagram that does not answer the question.
fn ask(query: PairQuery, partner: SocketAddrV4, vrf: Option<&str>) -> io::Result<Option<PairWord>> {
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, None)?;
    join_vrf(&socket, vrf)?;
    let socket = UdpSocket::from(socket);
    socket.connect(partner)?;
    socket.set_read_timeout(Some(PAIR_QUERY_EVERY))?;
    let mut octets = Vec::new();
    query.encode(&mut octets);
    socket.send(&octets)?;
    let len = socket.recv(&mut octets)?;
    let answer = PairQuery::decode(&octets[..len]);
    Ok(answer.filter(|it| *it == PairQuery { word: it.word, ..query }).map(|it| it.word))
}
