//! Finds the waits that concern many addresses, and those that concern one client.

use ops_api::waits::{RESUME_COMMAND, Wait, WaitKind};
use replication_ledger::{
    Globals, HostKey, LedgerView, MemberId, ReservationKey, Role, Subnet, VpnAddress, cluster_waits,
};
use replication_member::{Mode, Repair, SilentReason};
use replication_raft::ClusterStatus;
use server_rules::{ClientFacts, Exchange, IdentifierKind};

/// The reasons that a client gets if a wait for many addresses keeps one from it.
const OF_WAITS: [&str; 7] = [
    "addresses_elsewhere",
    "addresses_wait",
    "no_authority",
    "not_while_isolated",
    "silent_no_quorum",
    "silent_starting",
    "unseen_promises",
];

/// Returns the waits of this member, and then those of the ledger that concern many addresses.
pub(crate) fn of_cluster(status: &ClusterStatus, globals: &Globals) -> Vec<Wait> {
    let of_ledger = cluster_waits(globals).map(|wait| Wait::of_cluster(wait, globals));
    of_member(status, globals).into_iter().chain(of_ledger).collect()
}

fn of_member(status: &ClusterStatus, globals: &Globals) -> Option<Wait> {
    let me = globals.members.get(&status.me).filter(|me| me.role == Role::Server)?;
    let name = &me.name;
    let (kind, scope) = match (status.mode, status.repair) {
        (Mode::Isolated, _) => {
            (WaitKind::Isolation, format!("at {name}, ended leases and addresses of other servers"))
        }
        (Mode::Silent(SilentReason::NoQuorum | SilentReason::Starting), _) => {
            (WaitKind::NoAuthority, format!("at {name}, all addresses"))
        }
        (_, Some(Repair::KeepsBack { until })) => {
            return Some(Wait {
                until: Some(globals.log_time.to_wall(until).seconds()),
                command: RESUME_COMMAND.to_owned(),
                statement: "a rare conflict is better than no service".to_owned(),
                ..without_quorum(
                    WaitKind::LostJournal,
                    format!("the free addresses of {name}, and all whose leases end"),
                    status.me,
                )
            });
        }
        _ => return None,
    };
    Some(without_quorum(kind, scope, status.me))
}

fn without_quorum(kind: WaitKind, scope: String, member: MemberId) -> Wait {
    Wait {
        kind,
        scope,
        ip: None,
        vpn: None,
        member: Some(member.0),
        until: None,
        command: "leasehold cluster partner-down".to_owned(),
        statement: "the other members are switched off".to_owned(),
    }
}

/// Returns the wait for the address that is reserved for a client or that it was refused, or else
/// the one that explains the reason of its exchange.
pub(crate) fn of_client(
    facts: &ClientFacts,
    exchange: &Exchange,
    status: &ClusterStatus,
    view: &impl LedgerView,
) -> Option<Wait> {
    let settings = &view.globals().settings;
    let place = facts.subnet().map(|(vpn, prefix)| VpnAddress { vpn, ip: prefix.address });
    let subnet = place.and_then(|place| settings.subnet_of(place));
    let of_address = subnet.and_then(|subnet| {
        let refused = (!exchange.reason.is_empty()).then(|| subnet.at(exchange.address));
        let mut addresses = reserved(facts, subnet, view).into_iter().chain(refused);
        addresses.find_map(|address| Wait::of_address(view, address))
    });
    let explains = || of_cluster(status, view.globals()).into_iter().next();
    of_address.or_else(|| OF_WAITS.contains(&exchange.reason).then(explains).flatten())
}

/// Returns the addresses that are reserved for a client on the link of this subnet.
fn reserved(facts: &ClientFacts, subnet: &Subnet, view: &impl LedgerView) -> Vec<VpnAddress> {
    let whole = |kind| facts.identifier(kind).filter(|it| it.is_whole).map(|it| it.octets);
    let keys = [
        whole(IdentifierKind::ClientId).map(HostKey::ClientIdentifier),
        Some(HostKey::Hardware(&facts.hardware)),
        whole(IdentifierKind::CircuitId).map(HostKey::CircuitId),
        whole(IdentifierKind::RemoteId).map(HostKey::RemoteId),
        whole(IdentifierKind::SubscriberId).map(HostKey::SubscriberId),
    ];
    let is_on_link = |other: &&Subnet| {
        let shares = other.network.is_some() && other.network == subnet.network;
        other.vpn == subnet.vpn && (shares || other.prefix == subnet.prefix)
    };
    let link: Vec<&Subnet> = view.globals().settings.subnets.iter().filter(is_on_link).collect();
    let host = view.hosts().find(subnet.vpn.number(), &keys, link.iter().map(|it| it.prefix));
    let of_host = host.into_iter().flat_map(|host| host.vpn_addresses());
    let is_meant =
        |key: &ReservationKey| HostKey::of(key).is_some_and(|key| keys.contains(&Some(key)));
    let reservations = link.iter().flat_map(|subnet| &subnet.reservations);
    let of_file = reservations.filter(|it| is_meant(&it.key)).map(|it| subnet.at(it.address));
    let is_here = |address: &VpnAddress| link.iter().any(|it| it.prefix.contains(address.ip));
    of_file.chain(of_host.filter(is_here)).collect()
}
