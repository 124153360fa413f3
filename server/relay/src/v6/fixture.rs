//! A concentrator for IPv6 with a clock and a model of the kernel, for tests and fuzzing.

use super::agent::{Link6, Request6};
use super::concentrator::{Concentrator6, Reply6};
use super::leases::{KernelEntry, Lease6};
use crate::boot_time::BootTime;
use crate::drop_reason::RelayDropReason;
use crate::fixture::{self, RELAY_ID, mac};
use crate::settings::{ConcentratorSettings, GuardMode, InterfaceIndex};
use crate::tracking::{Action, Event, Sender};
use server_guard::Ipv6Prefix;
use server_wire::v6::{PORT_CLIENT, PORT_SERVER, RelayLayers, Writer};
use std::net::{Ipv6Addr, SocketAddrV6};
use std::sync::Arc;

pub(crate) const SERVER: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 0xff, 0, 0, 0, 0, 1);

pub(crate) fn link_local(host: u8) -> Ipv6Addr {
    Ipv6Addr::new(0xfe80, 0, 0, 0, 0, 0, 0, host.into())
}

/// Returns the multicast of a host. Those from 100 on are on the second interface.
pub(crate) fn from(host: u8, octets: &[u8]) -> Request6<'_> {
    let sender = Sender { interface: InterfaceIndex((host >= 100).into()), hardware: mac(host) };
    let source = SocketAddrV6::new(link_local(host), PORT_CLIENT, 0, 0);
    Request6 { sender, source, is_unicast: false, octets }
}

pub(crate) fn written(write: impl FnOnce(&mut Writer<'_>)) -> Vec<u8> {
    let mut octets = Vec::new();
    // A message that is too long stays empty.
    let _ = Writer::append(&mut octets, write);
    octets
}

/// Returns the relay data for a host from another relay agent, at 2001:db8:`link`::2.
#[cfg(test)]
pub(crate) fn relay_data(host: u8, link: u16, interface_id: &str) -> Vec<u8> {
    use server_wire::v6::{MessageType, OptionCode, RelayHeader};
    written(|writer| {
        writer.relay_header(&RelayHeader {
            message_type: MessageType::RELAY_FORWARD,
            hop_count: 0,
            link_address: [0x2001, 0xdb8, link, 0, 0, 0, 0, 2].into(),
            peer_address: link_local(host),
        });
        writer.option(OptionCode::INTERFACE_ID, interface_id.as_bytes());
        writer.option(OptionCode::CLIENT_LINKLAYER_ADDRESS, &[&[0, 1], &mac(host)[..]].concat());
    })
}

/// Its interfaces have 2001:db8:0::1/64 and 2001:db8:1::1/64. The second one is trusted.
pub(crate) struct TestDevice6 {
    pub(crate) concentrator: Concentrator6,
    pub(crate) now: BootTime,
    kernel: Vec<KernelEntry>,
}

impl TestDevice6 {
    pub(crate) fn start(
        change: impl FnOnce(&mut ConcentratorSettings),
        found: Vec<(Ipv6Prefix, Lease6)>,
    ) -> TestDevice6 {
        let mut settings = fixture::settings();
        settings.servers6 = vec![SocketAddrV6::new(SERVER, PORT_SERVER, 0, 0)];
        settings.interfaces[0].ipv6.guard = GuardMode::Filter;
        settings.interfaces[1].trusts_option_82 = true;
        change(&mut settings);
        let now = BootTime(1_000_000);
        let mut concentrator =
            Concentrator6::new(Arc::new(settings), RELAY_ID.to_vec(), now, found);
        let link = |number| Link6 {
            addresses: vec![
                (link_local(1), 64),
                ([0x2001, 0xdb8, number, 0, 0, 0, 0, 1].into(), 64),
            ],
        };
        let links = [0, 1].map(|number| (InterfaceIndex(number), link(number)));
        concentrator.handle(now, Event::LinksChanged(links.into()));
        TestDevice6 { concentrator, now, kernel: Vec::new() }
    }

    /// Returns the Relay-forward for a request.
    pub(crate) fn forward(&mut self, request: Request6<'_>) -> Result<Vec<u8>, RelayDropReason> {
        self.concentrator.client_message(self.now, &request)?;
        match self.concentrator.actions.pop() {
            Some(Action::SendToServers(octets)) => Ok(octets),
            other => panic!("{other:?}"),
        }
    }

    /// Lets the server answer a Relay-forward with this message.
    pub(crate) fn answer(
        &mut self,
        forward: &[u8],
        message: &[u8],
    ) -> Result<Reply6, RelayDropReason> {
        let (layers, _) = RelayLayers::decode(forward).map_err(|_| RelayDropReason::Undecodable)?;
        let reply =
            written(|writer| layers.write_reply(writer, false, |inner| inner.octets(message)));
        self.concentrator.server_message(self.now, SERVER, &reply)?;
        match self.concentrator.actions.pop() {
            Some(Action::SendToClient(reply)) => Ok(reply),
            other => panic!("{other:?}"),
        }
    }

    /// Returns the leases in the kernel. Panics if they overlap, or if the changes so far do not
    /// lead to the same entries as a load of the whole table.
    pub(crate) fn routes(&mut self) -> Vec<String> {
        let leases = &mut self.concentrator.leases;
        for (entry, adds) in leases.take_changes() {
            if let KernelEntry::Renewed(key, at) = entry {
                assert!(self.kernel.contains(&KernelEntry::Lease(key, at)), "{entry:?}");
                continue;
            }
            assert_ne!(self.kernel.contains(&entry), adds, "{entry:?}");
            self.kernel.retain(|old| match (*old, entry) {
                (KernelEntry::NextHop(a, b, _), KernelEntry::NextHop(c, d, _)) => (a, b) != (c, d),
                _ => *old != entry,
            });
            self.kernel.extend(adds.then_some(entry));
        }
        let all = leases.all_entries();
        assert!(all.len() == self.kernel.len() && all.iter().all(|it| self.kernel.contains(&it.0)));
        assert!(leases.iter().zip(leases.iter().skip(1)).all(|(a, b)| !a.0.covers(b.0)));
        let next_hop = |lease: &Lease6| lease.at.next_hop.unwrap_or(Ipv6Addr::UNSPECIFIED);
        leases.iter().map(|(key, lease)| format!("{} {}", key.prefix, next_hop(lease))).collect()
    }
}
