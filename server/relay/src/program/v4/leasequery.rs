//! The leasequeries to DHCPv4 servers.

use super::records::lease_record;
use crate::program::clock::Clocks;
use crate::program::querying::{Origin, Querying, Scope, all_vpns, query_vpn};
use crate::settings::{ConcentratorSettings, ServerSet};
use crate::v4::concentrator::{Concentrator, V4};
use crate::v4::merging::ServerRecord;
use crate::v4::subscribers::SubscriberAddress;
use server_requestor::{Query, QueryFormat, QueryKey, Record, ServerAnswer};
use server_wire::OptionCode;
use std::net::{Ipv4Addr, SocketAddrV4};

impl Querying for V4 {
    type Format = QueryFormat;

    fn affects_queries(_: &Self::Link, _: &Self::Link) -> bool {
        false
    }

    fn servers(settings: &ConcentratorSettings) -> &[SocketAddrV4] {
        &settings.servers
    }

    fn udp_format(Concentrator { settings, agent, .. }: &Concentrator) -> QueryFormat {
        // Answers to the address of a standby would reach the other machine.
        let links = settings.all_interfaces().map(|(interface, _)| agent.link(interface));
        let gateway = links.filter(|link| !link.is_standby).find_map(|link| link.gateway);
        QueryFormat {
            dialect: settings.leasequery.dialect,
            giaddr: settings.address.or(gateway).unwrap_or(Ipv4Addr::UNSPECIFIED),
            answer_to_source_port: settings.source_port.is_some(),
            ..QueryFormat::default()
        }
    }

    fn requestor(format: &QueryFormat) -> String {
        format.giaddr.to_string()
    }

    fn single_query(tracker: &Concentrator, key: SubscriberAddress) -> Query {
        query_about(key.ip, tracker.vpns.name(key.vpn))
    }

    fn records_in(answer: &ServerAnswer) -> Option<&[Record]> {
        match answer {
            ServerAnswer::Known { record, .. } => Some(std::slice::from_ref(record)),
            ServerAnswer::Unknown => Some(&[]),
            ServerAnswer::Missing(_) => None,
        }
    }

    /// DHCPv4 has no such reply. The server sends none.
    fn is_inconclusive(_: &ServerAnswer) -> bool {
        false
    }

    fn is_authoritative(answer: &ServerAnswer) -> bool {
        matches!(answer, ServerAnswer::Known { .. })
    }

    fn over_tcp(tracker: &Concentrator, mut server: SocketAddrV4) -> (SocketAddrV4, QueryFormat) {
        let leasequery = &tracker.settings.leasequery;
        server.set_port(leasequery.tcp_port);
        (server, QueryFormat { dialect: leasequery.dialect, ..QueryFormat::default() })
    }

    fn tcp_queries(tracker: &Concentrator, scope: Scope, is_new: bool) -> Vec<Query> {
        let key = match scope {
            Scope::Changes => QueryKey::Everything,
            Scope::Own => QueryKey::RelayId(tracker.agent.relay_id().to_vec()),
            // No server has leases with a new relay-id.
            Scope::Predecessor if is_new => QueryKey::Everything,
            Scope::Predecessor => return Vec::new(),
        };
        // With a start time, a server leaves out the addresses that were never leased.
        let start_time = (scope == Scope::Predecessor).then_some(1);
        vec![Query { start_time, vpn: all_vpns(&tracker.vpns), ..Query::from(key) }]
    }

    fn convert(
        tracker: &Concentrator,
        origin: Origin<SubscriberAddress>,
        records: &[Record],
    ) -> Vec<ServerRecord> {
        let (server, clocks) = (ServerSet::of(origin.server), Clocks::now());
        let relay_id = (!origin.may_be_inherited).then(|| tracker.agent.relay_id());
        let convert = |record: &Record| {
            let vpn = match origin.asked {
                Some(asked) => asked.vpn,
                None => tracker.vpns.of_option(record.option(OptionCode::VSS))?,
            };
            lease_record(server, record, vpn, relay_id, clocks)
        };
        records.iter().filter_map(convert).collect()
    }

    fn local_key(record: &ServerRecord) -> Option<SubscriberAddress> {
        Some(record.address)
    }
}

/// Returns the query about an address in the VPN of this name.
// [L-11] The query is by address, which costs a server least.
fn query_about(ip: Ipv4Addr, vpn: Option<&str>) -> Query {
    Query { vpn: query_vpn(vpn), ..Query::from(QueryKey::Address(ip)) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use server_requestor::QueryVpn;

    // proves [L-11]
    #[test]
    fn servers_are_asked_by_address() {
        let ip = Ipv4Addr::new(10, 9, 0, 7);
        assert_eq!(query_about(ip, None), Query::from(QueryKey::Address(ip)));
        assert_eq!(query_about(ip, Some("red")).vpn, QueryVpn::Name(b"red".to_vec()));
    }
}
