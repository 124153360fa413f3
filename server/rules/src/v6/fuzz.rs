//! The fuzz target for DHCPv6 decisions.

use super::fixture::{Ask, FROM_LINK, FROM_RELAY, Fixture6, Reply, lease};
use crate::limits::REPLY6_LEN_MAX;
use crate::{ClientMessage, DropReason};
use replication_ledger::{BindingState, IdentifyBy, LedgerView, VpnNumber};
use server_wire::v6::{MessageType, Packet};
use std::hash::RandomState;

/// Handles any datagram three times, between two usual clients. The ledger must accept all commands,
/// and the second client must be served as always. Returns true if the datagram is answered.
pub(crate) fn datagram6(octets: &[u8]) -> bool {
    let (source, keys) = (FROM_RELAY.source, RandomState::new());
    ClientMessage::unreadable_of_client6(octets, source, DropReason::TooShort, 0, &keys);
    let Ok(packet) = Packet::decode(octets) else { return false };
    let mut fixture = Fixture6::with(|settings| {
        settings.ipv6.prefix_pools[0].link_subnet = Some(0);
        settings.ipv6.subnets[0].clients.rapid_commit = true;
        settings.ipv6.subnets[0].clients.address_registration = true;
        settings.ipv6.subnets[1].clients.reconfigure = true;
        settings.ipv6.subnets[1].clients.identify_by = IdentifyBy::RemoteId;
    });
    let known = [lease("2001:db8:2::2"), lease("2001:db8:100::/56")];
    fixture.reply(&Ask::solicit(1).on("2001:db8:2::1").then(MessageType::REQUEST, &known));
    let mut is_served = false;
    for arrival in [FROM_RELAY, FROM_LINK, FROM_RELAY] {
        fixture.arrival = arrival;
        if let Ok(reply) = fixture.serve_octets(octets) {
            check(&packet, &reply, &fixture);
            is_served = true;
        }
    }
    fixture.obtain(&Ask::solicit(77));
    is_served
}

fn check(request: &Packet<'_>, reply: &Reply, fixture: &Fixture6) {
    let Packet { layers, message } = reply.packet();
    assert!(reply.octets.len() <= REPLY6_LEN_MAX);
    assert_eq!(layers.outwards().count(), request.layers.outwards().count());
    assert_eq!(message.client_id, request.message.client_id);
    assert!(message.ias().all(|ia| ia.t1 <= ia.t2));
    let leases = reply.leases();
    for (position, lease) in leases.iter().enumerate() {
        assert!(!leases[..position].iter().any(|other| other.overlaps(lease)));
        if message.message_type == MessageType::REPLY {
            let binding = fixture.cluster.table.binding6(VpnNumber::GLOBAL, *lease);
            let running = binding.filter(|it| it.state == BindingState::Active);
            assert_eq!(running.and_then(|it| it.ipv6()).map(|it| it.duid()), message.client_id);
        }
    }
}
