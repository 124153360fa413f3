//! Asks the partner's DHCP address whether both servers are still a pair [AV-I7].

use crate::backend::LeaseBackend;
use crate::limits::{PAIR_QUERY_EVERY, STOP_CHECK_EVERY};
use crate::packets::service::{Service, with_context};
use crate::packets::stop::Stop;
use crate::packets::threads::AllSockets;
use crate::packets::udp::join_vrf;
use crate::targets;
use replication_member::{Observation, Sign};
use server_rules::{Partner, ask_partner};
use server_wire::{BOOTP_PORT_SERVER, PairQuery, PairWord, v6};
use socket2::{Domain, Socket, Type};
use std::hash::{BuildHasher, RandomState};
use std::io;
use std::net::{SocketAddr, UdpSocket};
use std::time::Instant;

/// Asks while the member is unconfirmed, until it stops. The partner listens on the same port.
pub(crate) fn watch<P: LeaseBackend>(service: &Service<P>, sockets: &AllSockets, stop: &Stop) {
    let mut due = Instant::now();
    while !stop.is_requested() {
        if !service.backend.is_unconfirmed() || Instant::now() < due {
            std::thread::sleep(STOP_CHECK_EVERY);
            continue;
        }
        due = Instant::now() + PAIR_QUERY_EVERY;
        let nonce = RandomState::new().hash_one(());
        let (_, question) = with_context(service, |context, _| ask_partner(nonce, context));
        let Some((query, partner)) = question else { continue };
        let Some((address, vrf)) = place_of(partner, service, sockets) else { continue };
        let run = service.backend.run();
        match ask(query, address, vrf) {
            Ok(Some(PairWord::Paired)) => service.backend.observe(Observation::Paired { run }),
            Ok(Some(PairWord::WentOn)) => {
                service.backend.observe(Observation::Sign(Sign::DhcpAddress));
            }
            Ok(_) => {}
            Err(error) => tracing::trace!(target: targets::UDP, %error, "dhcp.partner_silent"),
        }
    }
}

/// Returns the address to ask, and its VRF.
fn place_of<'s, P: LeaseBackend>(
    partner: Partner,
    service: &Service<P>,
    sockets: &'s AllSockets,
) -> Option<(SocketAddr, Option<&'s str>)> {
    match partner {
        Partner::Ipv4(ip) => {
            let port = sockets.v4.udp.first().map_or(BOOTP_PORT_SERVER, |it| it.local.port());
            Some(((ip, port).into(), sockets.v4.vrf.as_deref()))
        }
        // The ledger has no DHCPv6 addresses, so that of the peer port must do.
        Partner::Ipv6(id) => {
            let peers = service.backend.peer_addresses6();
            let ip = peers.get(&id).filter(|ip| peers.get(&service.me.id) != Some(ip))?;
            let port = sockets.v6.udp.first().map_or(v6::PORT_SERVER, |it| it.local.port());
            Some(((*ip, port).into(), sockets.v6.vrf.as_deref()))
        }
    }
}

/// Returns `None` for a datagram that does not answer the question.
fn ask(query: PairQuery, partner: SocketAddr, vrf: Option<&str>) -> io::Result<Option<PairWord>> {
    let socket = Socket::new(Domain::for_address(partner), Type::DGRAM, None)?;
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
