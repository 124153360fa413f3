//! Finds the RADIUS user name and host of a recent client.

use ops_api::why::RadiusClient;
use replication_ledger::{
    HostScope, LedgerView, Octets, RadiusSettings, ReservationKey, UserNameSource,
};
use server_rules::radius::Subscriber;
use server_rules::{ClientFacts, Family, IdentifierKind, RecentClient};

/// The number of leases of one MAC address that are searched for the client's key.
const LEASES_MAX: usize = 16;

/// Returns `None` if RADIUS does not authorize the client, or if its user name is not known.
pub(super) fn of_client<F: Family<Subnet: Into<HostScope>>>(
    client: &RecentClient<F>,
    view: &impl LedgerView,
) -> Option<RadiusClient> {
    let settings = &view.globals().settings;
    let radius = settings.radius.as_deref().filter(|radius| !radius.servers.is_empty())?;
    let (vpn, subnet) = client.facts.subnet()?;
    let link = subnet.into();
    let key = key_of(&client.facts, matches!(link, HostScope::Subnet6(_)), radius, view)?;
    let (hardware, circuit_id) = (client.facts.hardware, Octets::default());
    let subscriber = Subscriber { vpn, link, key, hardware, circuit_id };
    let host = subscriber.host(view.hosts(), settings);
    // Clients with a reservation of the operator's skip RADIUS.
    let was_affected =
        client.exchanges.iter().any(|exchange| exchange.reason.starts_with("radius_"));
    let ignored = host.iter().flat_map(|host| &host.radius).flat_map(|record| &record.ignored);
    (host.is_some() || was_affected).then(|| RadiusClient {
        user_name: server_radius::user_name(&subscriber.key, radius),
        host: host.map(|host| host.name.to_string()),
        blocked: host.is_some_and(|host| host.is_blocked),
        ignored: ignored.map(ToString::to_string).collect(),
    })
}

/// The table of recent clients lacks long identifiers and `[[key]]` values, but leases have them.
fn key_of<F: Family>(
    facts: &ClientFacts<F>,
    is_ipv6: bool,
    radius: &RadiusSettings,
    view: &impl LedgerView,
) -> Option<ReservationKey> {
    let source = radius.user_name_source(is_ipv6);
    let from_leases = |is_own: &dyn Fn(&ReservationKey) -> bool| {
        let leases = view.bindings_of_hardware(&facts.hardware).take(LEASES_MAX);
        let leases = leases.filter(|lease| lease.ipv6().is_some() == is_ipv6);
        let keys = leases.filter_map(|lease| source.key_of_lease(lease, &view.globals().settings));
        let mut keys = keys.filter(is_own);
        // The leases of a device that has moved do not show which key it has now.
        let first = keys.next()?;
        keys.all(|key| key == first).then_some(first)
    };
    let has_hardware = !facts.hardware.octets().is_empty();
    let (kind, key): (_, fn(Octets) -> ReservationKey) = match source {
        UserNameSource::Mac => {
            return has_hardware.then_some(ReservationKey::Hardware(facts.hardware));
        }
        UserNameSource::Key(_) => return has_hardware.then(|| from_leases(&|_| true))?,
        UserNameSource::ClientId if is_ipv6 => (IdentifierKind::ClientId, ReservationKey::Duid),
        UserNameSource::ClientId => (IdentifierKind::ClientId, ReservationKey::ClientIdentifier),
        UserNameSource::CircuitId => (IdentifierKind::CircuitId, ReservationKey::CircuitId),
        UserNameSource::RemoteId => (IdentifierKind::RemoteId, ReservationKey::RemoteId),
        UserNameSource::SubscriberId => {
            (IdentifierKind::SubscriberId, ReservationKey::SubscriberId)
        }
    };
    let identifier = facts.identifier(kind)?;
    if identifier.is_whole {
        return Some(key(identifier.octets.into()));
    }
    from_leases(&|key| match key {
        ReservationKey::Duid(value)
        | ReservationKey::ClientIdentifier(value)
        | ReservationKey::CircuitId(value)
        | ReservationKey::RemoteId(value)
        | ReservationKey::SubscriberId(value) => facts.has_identifier(kind, value),
        _ => false,
    })
}
