//! `GET /v1/search/hosts`: hosts with some words, in any order.

use crate::http::error::ApiError;
use crate::http::handlers::hosts::HostKind;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::runtime::blocking;
use crate::scan::SCAN_LEN;
use axum::Json;
use axum::extract::State;
use ops_api::search::{FoundHostPage, SEARCH_HOSTS_PATH};
use ops_api::tokens::Permission::Read;
use ops_config::host_entry;
use ops_console::makers::Makers;
use ops_console::ranking::push_text;
use ops_console::terms::Term;
use ops_status::cidr::Cidr;
use replication_ledger::{Host, LedgerView, ReservationKey};
use serde::Deserialize;
use std::sync::Arc;
use utoipa::{IntoParams, ToSchema};

/// The query parameters.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
struct HostSearch {
    /// Search terms, each of which must occur in the host's name, identifiers, vendor, addresses,
    /// host name, boot file, classes, labels or note.
    text: String,
    /// Return only hosts that have an address within this prefix or are restricted to a subnet
    /// within it. The prefix may be IPv4 or IPv6.
    subnet: Option<String>,
    /// Return only hosts in this VPN. An empty value selects the global address space. By default,
    /// all VPNs are included.
    vpn: Option<String>,
    /// Return only host reservations of this type.
    #[param(inline)]
    kind: Option<HostKind>,
    /// The field to sort by. By default, hosts are sorted by name.
    #[param(inline)]
    sort: Option<HostOrder>,
    /// Sort in descending order.
    descending: bool,
    /// To get the next page, pass the `next` value from the previous response.
    after: Option<String>,
    /// The number of items per page. The default is 100, and the maximum is 10,000.
    limit: Option<usize>,
}

/// The field by which hosts are sorted. If a host has several values in that field, the first value
/// is used.
#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum HostOrder {
    Name,
    Key,
    Address,
    BootFile,
    Class,
    Note,
}

pub(super) fn route() -> Route {
    Operation::get(SEARCH_HOSTS_PATH, "Searches and sorts host reservations")
        .query::<HostSearch>()
        .returns::<FoundHostPage>()
        .refuses(&[404])
        .route(Read, async |State(api): State<Api>, Query(query): Query<HostSearch>| {
            blocking(move || search(&api, &query)).await.map(Json)
        })
}

fn search(api: &Api, query: &HostSearch) -> Result<FoundHostPage, ApiError> {
    let makers = crate::makers::installed();
    let terms = super::words(&query.text, &makers)?;
    let subnet = super::cidr("subnet", query.subnet.as_deref())?;
    let vpn = super::vpn(api, query.vpn.as_deref())?;
    let mut ranking = super::ranking(query.after.as_deref(), query.descending, query.limit)?;
    let is_wanted = |host: &&Arc<Host>| {
        vpn.is_none_or(|vpn| vpn == host.vpn)
            && subnet.is_none_or(|subnet| is_in(host, subnet))
            && query.kind.is_none_or(|kind| kind.has(host))
            && terms.iter().all(|term| has(host, term, &makers))
    };
    let (mut key, mut last) = (Vec::new(), None::<Arc<Host>>);
    loop {
        let after = last.as_ref().map(|host| &*host.name);
        let mut portion: Vec<Arc<Host>> =
            api.backend.read(|view| view.hosts().after(after).take(SCAN_LEN).cloned().collect());
        for host in portion.iter().filter(is_wanted) {
            write_key(&mut key, query.sort.unwrap_or(HostOrder::Name), host);
            ranking.offer(&key, || host.clone());
        }
        last = portion.pop();
        if last.is_none() {
            break;
        }
    }
    let page = ranking.finish();
    let mut items = Vec::new();
    for hosts in page.rows.chunks(SCAN_LEN) {
        api.backend
            .read(|view| items.extend(hosts.iter().map(|it| host_entry(it, view.globals()))));
    }
    Ok(FoundHostPage { items, next: super::cursor(page.next), total: page.total })
}

fn is_in(host: &Host, prefix: Cidr) -> bool {
    match prefix {
        Cidr::V4(prefix) => {
            host.subnet.is_some_and(|own| own.len >= prefix.len && prefix.contains(own.address))
                || host.addresses.iter().any(|address| prefix.contains(*address))
        }
        Cidr::V6(prefix) => host.leases6().chain(host.subnet6()).any(|own| prefix.covers(&own)),
    }
}

fn octets_of(key: &ReservationKey) -> &[u8] {
    match key {
        ReservationKey::Hardware(hardware) => hardware.octets(),
        ReservationKey::ClientIdentifier(octets)
        | ReservationKey::CircuitId(octets)
        | ReservationKey::RemoteId(octets)
        | ReservationKey::SubscriberId(octets)
        | ReservationKey::Duid(octets)
        | ReservationKey::RelayId(octets) => octets,
        ReservationKey::Matching(_) => &[],
    }
}

fn has(host: &Host, term: &Term, makers: &Makers) -> bool {
    let has_key = |key: &ReservationKey| match key {
        ReservationKey::Hardware(hardware) => term.is_in_hardware(hardware.octets(), makers),
        key => term.is_in_identifier(octets_of(key)),
    };
    let own = [&*host.name, host.host_name.as_deref().unwrap_or_default()];
    own.into_iter().chain([&*host.boot.file, &*host.note]).any(|text| term.is_in_text(text))
        || host.classes.iter().any(|class| term.is_in_text(class.as_bytes()))
        || host.labels.iter().any(|label| term.is_in_text(label.as_bytes()))
        || host.addresses.iter().any(|address| term.is_in_address(*address))
        || host.leases6().any(|lease| term.is_in_text(lease.to_string().as_bytes()))
        || host.leases6().any(|lease| term.overlaps(lease.address.into(), lease.len))
        || host.keys.iter().any(has_key)
}

fn write_key(key: &mut Vec<u8>, order: HostOrder, host: &Host) {
    /// A longer note would make the cursor too long for a URL.
    const NOTE_LEN_MAX: usize = 100;
    key.clear();
    match order {
        HostOrder::Name => push_text(key, host.name.as_bytes()),
        HostOrder::Key => key.extend(host.keys.first().map(octets_of).unwrap_or_default()),
        HostOrder::Address => {
            key.extend(host.addresses.first().map_or([0xff; 4], |a| a.octets()));
            key.extend(host.leases6().next().map_or([0xff; 16], |it| it.address.octets()));
        }
        HostOrder::BootFile => push_text(key, host.boot.file.as_bytes()),
        HostOrder::Class => push_text(key, host.classes.first().map_or(&[], |it| it.as_bytes())),
        HostOrder::Note => {
            push_text(key, &host.note.as_bytes()[..host.note.len().min(NOTE_LEN_MAX)])
        }
    }
    // No name has a zero, so no two hosts have the same key.
    key.push(0);
    key.extend(host.name.as_bytes());
}
