//! Works out on which address and link the old server received a DHCPv4 request.

use super::decision::Delivery;
use crate::exchanges::Exchange;
use crate::placement::link_of;
use crate::replay::Replay;
use replication_ledger::{LedgerTable, VpnAddress, VpnNumber};
use server_rules::Arrival;
use server_wire::Message;
use std::net::{IpAddr, Ipv4Addr, SocketAddrV4};

fn ipv4(address: IpAddr) -> Option<Ipv4Addr> {
    match address {
        IpAddr::V4(address) if !address.is_unspecified() => Some(address),
        _ => None,
    }
}

impl<T: LedgerTable> Replay<T> {
    /// Returns `None` for a broadcast on an unknown link.
    pub(super) fn delivery4(
        &mut self,
        exchange: &Exchange,
        source: SocketAddrV4,
        request: &Message<'_>,
        old: Option<&Message<'_>>,
    ) -> Option<Delivery> {
        let destination = ipv4(exchange.request.destination.ip()).unwrap_or(Ipv4Addr::BROADCAST);
        let is_direct = request.header.giaddr.is_unspecified()
            && (destination.is_broadcast() || source.ip().is_unspecified());
        let link = if is_direct { Some(self.link4(exchange, old)?) } else { None };
        let local = link.unwrap_or(destination);
        // The simulated server stands for all old servers, so it is whichever the client selects.
        let named = request.server_identifier().filter(|named| !named.is_unspecified());
        Some(Delivery {
            arrival: Arrival { source: *source.ip(), source_port: source.port(), local, link },
            server_identifier: named.or(old.and_then(Message::server_identifier)).unwrap_or(local),
            trusts_option_82: is_direct && self.attachment.trusts_option_82,
        })
    }

    /// Returns the server's address on the link of a broadcast.
    fn link4(&mut self, exchange: &Exchange, old: Option<&Message<'_>>) -> Option<Ipv4Addr> {
        let (settings, interface) = (self.server.ledger.settings(), exchange.request.interface);
        let Some((reply, old)) = exchange.reply.as_ref().zip(old) else {
            let specified = self.attachment.addresses.iter().copied();
            return self.links4.address(interface).into_iter().chain(specified).find_map(ipv4);
        };
        let link = |address: Ipv4Addr| link_of(settings, VpnNumber::GLOBAL, address.into());
        let own = ipv4(reply.source.ip()).or(old.server_identifier())?;
        // The old server may send from a service address that is on no link with clients.
        let leased = settings.subnet_of(VpnAddress::global(old.header.yiaddr));
        let address = match (link(own), leased) {
            (None, Some(subnet)) => subnet.prefix.address,
            _ => own,
        };
        self.links4
            .learn(interface, address.into(), |known| ipv4(known).and_then(link) == link(address));
        Some(address)
    }
}
