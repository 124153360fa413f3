//! The leasequeries to DHCPv6 servers.

use crate::program::clock::Clocks;
use crate::program::querying::{Origin, Querying, Scope, all_vpns, query_vpn};
use crate::settings::{ConcentratorSettings, ServerSet};
use crate::v6::answers::{Location, ServerRecord6};
use crate::v6::concentrator::{Concentrator6, V6};
use crate::v6::leases::VpnPrefix;
use crate::v6::moves::RelayedClient;
use server_guard::Ipv6Prefix;
use server_requestor::{Query6, QueryFormat6, QueryKey6, QueryStatus, Record6, ServerAnswer6};
use std::net::SocketAddrV6;

/// A device with more links asks for all leases of a server, instead of those of each link.
const LINK_QUERIES_MAX: usize = 64;

impl Querying for V6 {
    type Format = QueryFormat6;

    fn affects_queries(old: &Self::Link, new: &Self::Link) -> bool {
        old.global().ne(new.global())
    }

    fn servers(settings: &ConcentratorSettings) -> &[SocketAddrV6] {
        &settings.servers6
    }

    fn udp_format(tracker: &Concentrator6) -> QueryFormat6 {
        QueryFormat6 { duid: tracker.agent.relay_id.clone() }
    }

    fn requestor(_: &QueryFormat6) -> String {
        "this machine".to_owned()
    }

    fn single_query(tracker: &Concentrator6, key: VpnPrefix) -> Query6 {
        let vpn = query_vpn(tracker.vpns.name(key.vpn));
        Query6 { vpn, ..Query6::from(QueryKey6::Address(key.prefix.address())) }
    }

    fn records_in(answer: &ServerAnswer6) -> Option<&[Record6]> {
        match answer {
            ServerAnswer6::Known(records) => Some(records),
            ServerAnswer6::Unknown | ServerAnswer6::NotConfigured => Some(&[]),
            ServerAnswer6::Links(_) | ServerAnswer6::Refused(_) | ServerAnswer6::Missing(_) => None,
        }
    }

    fn is_inconclusive(answer: &ServerAnswer6) -> bool {
        matches!(answer, ServerAnswer6::Refused(report) if report.status == QueryStatus::UnspecFail)
    }

    fn is_authoritative(answer: &ServerAnswer6) -> bool {
        matches!(answer, ServerAnswer6::Known(_) | ServerAnswer6::Unknown)
    }

    fn over_tcp(tracker: &Concentrator6, mut server: SocketAddrV6) -> (SocketAddrV6, QueryFormat6) {
        server.set_port(tracker.settings.leasequery.tcp_port6);
        (server, Self::udp_format(tracker))
    }

    fn tcp_queries(tracker: &Concentrator6, scope: Scope, is_new: bool) -> Vec<Query6> {
        let everything = Query6 { vpn: all_vpns(&tracker.vpns), ..Query6::from(QueryKey6::Link) };
        // A server closes the connection if it does not know a link, so each has its own.
        let by_link = || match link_queries(tracker) {
            links if links.len() > LINK_QUERIES_MAX => vec![everything.clone()],
            links => links,
        };
        let own = Query6 {
            key: QueryKey6::RelayId(tracker.agent.relay_id.clone()),
            ..everything.clone()
        };
        match (scope, is_new) {
            // A prefix that moves to another relay agent must lose its route here.
            (Scope::Changes, _) => vec![everything],
            (Scope::Own, true) => [vec![own], by_link()].concat(),
            (Scope::Own, false) => vec![own],
            (Scope::Predecessor, true) => Vec::new(),
            // A lease that a redundant relay agent relayed last has that agent's Relay-ID.
            (Scope::Predecessor, false) => by_link(),
        }
    }

    fn convert(
        tracker: &Concentrator6,
        origin: Origin<VpnPrefix>,
        records: &[Record6],
    ) -> Vec<ServerRecord6> {
        let (vpns, clocks) = (&tracker.vpns, Clocks::now());
        let convert = |record: &Record6| {
            let (vpn, layers) = (vpns.of_option(record.vss())?, record.relays());
            let location = tracker.locate(vpn, &layers);
            Some(ServerRecord6 {
                server: ServerSet::of(origin.server),
                key: VpnPrefix { vpn, prefix: Ipv6Prefix::new(record.address, record.len) },
                duid: record.duid().into(),
                location,
                client: RelayedClient::of(&layers),
                ends: record.expires.map(|ends| clocks.boot_time_of(ends)),
                last_transaction: clocks.boot_time_of(record.last_transaction),
            })
        };
        records.iter().filter_map(convert).collect()
    }

    fn local_key(record: &ServerRecord6) -> Option<VpnPrefix> {
        (record.location != Location::Elsewhere).then_some(record.key)
    }
}

/// Returns a query for each link that has a prefix of its own.
fn link_queries(Concentrator6 { settings, vpns, agent, .. }: &Concentrator6) -> Vec<Query6> {
    let query = |(interface, _)| {
        let link = agent
            .link_address(interface)
            .filter(|it| agent.link(interface).has_on_link((*it).into()))?;
        let vpn = query_vpn(vpns.name(vpns.of_interface(interface)));
        Some(Query6 { link, vpn, ..Query6::from(QueryKey6::Link) })
    };
    settings.all_interfaces().filter_map(query).collect()
}
