//! `GET /v1/search/hosts`: hosts with some words, in any order.

use crate::http::error::ApiError;
use crate::http::handlers::hosts::HostKind;
use crate::http::handlers::hosts::matching::{has_term, is_within, key_octets, push_addresses};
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
use ops_console::ranking::push_text;
use replication_ledger::{Host, LedgerView};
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
        host.radius.is_none()
            && vpn.is_none_or(|vpn| vpn == host.vpn)
            && subnet.is_none_or(|subnet| is_within(host, subnet))
            && query.kind.is_none_or(|kind| kind.has(host))
            && terms.iter().all(|term| has_term(host, term, &makers))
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

fn write_key(key: &mut Vec<u8>, order: HostOrder, host: &Host) {
    /// A longer note would make the cursor too long for a URL.
    const NOTE_LEN_MAX: usize = 100;
    key.clear();
    match order {
        HostOrder::Name => push_text(key, host.name.as_bytes()),
        HostOrder::Key => key.extend(host.keys.first().map(key_octets).unwrap_or_default()),
        HostOrder::Address => push_addresses(key, host),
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
