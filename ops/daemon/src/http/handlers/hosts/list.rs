//! `GET /v1/hosts`: lists hosts, also those with a text or of a kind.

mod reservations;

use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::running_member::RunningMember;
use crate::runtime::blocking;
use axum::Json;
use axum::extract::State;
use ops_api::hosts::{HOSTS_PATH, HostPage};
use ops_api::tokens::Permission::Read;
use ops_config::{HostEntry, HostEntry6, value};
use replication_ledger::{Host, HostKey, LedgerView, Octets, ReservationKey};
use serde::Deserialize;
use std::sync::Arc;
use utoipa::{IntoParams, ToSchema};

/// The default number of hosts on one page.
const PAGE_LEN: usize = 100;
/// The most hosts on one page.
const PAGE_LEN_MAX: usize = 10_000;
/// The most hosts that are read under one lock. A search reads all of them.
const PORTION_LEN: usize = 1_000;

/// The parameters of a listing. With a key, only its hosts are listed.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
struct HostQuery {
    /// To get the next page, pass the `next` value from the previous response.
    after: Option<String>,
    /// The number of items per page. The default is 100, and the maximum is 10,000.
    limit: Option<usize>,
    /// Return only hosts whose name starts with this text.
    name: Option<String>,
    /// The MAC address, in any common notation.
    mac: Option<String>,
    /// The client identifier in hexadecimal.
    #[serde(alias = "client_id")]
    client_id: Option<String>,
    /// The circuit ID (option 82), as text or as hexadecimal with a `0x` prefix.
    #[serde(alias = "circuit_id")]
    circuit_id: Option<String>,
    /// The remote ID (option 82), as text or as hexadecimal with a `0x` prefix.
    #[serde(alias = "remote_id")]
    remote_id: Option<String>,
    /// The subscriber ID (option 82), as text or as hexadecimal with a `0x` prefix.
    #[serde(alias = "subscriber_id")]
    subscriber_id: Option<String>,
    /// The relay ID (option 82), as text or as hexadecimal with a `0x` prefix.
    #[serde(alias = "relay_id")]
    relay_id: Option<String>,
    /// A named key, such as `switch-port=REMOTE-ID,CIRCUIT-ID`.
    key: Option<String>,
    /// The DUID in hexadecimal.
    duid: Option<String>,
    /// Return only hosts whose name, identifiers, addresses, host name, boot file, classes or note
    /// contain this text. The match is case-insensitive.
    search: String,
    /// Return only hosts with this label.
    label: Option<String>,
    /// Return only host reservations of this type.
    #[param(inline)]
    kind: Option<HostKind>,
}

/// The type of a host reservation.
#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum HostKind {
    /// An address or a prefix is reserved for the host.
    Address,
    /// The host has its own boot file.
    BootFile,
    /// The host is denied an address.
    Blocked,
    /// The host has DHCPv6 settings (an `ipv6` field).
    Ipv6,
    /// The host has a named key, or its lease passes to a new device (`key` or `transfer`).
    Port,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(
            HOSTS_PATH,
            "Lists the host reservations except those from RADIUS, sorted by name",
        )
        .query::<HostQuery>()
        .returns::<HostPage>()
        .route(Read, list),
        reservations::route(),
    ]
}

async fn list(
    State(api): State<Api>,
    Query(query): Query<HostQuery>,
) -> Result<Json<HostPage>, ApiError> {
    let HostQuery {
        mac, client_id, circuit_id, remote_id, subscriber_id, relay_id, key, duid, ..
    } = &query;
    let key =
        self::key([mac, client_id, circuit_id, remote_id, subscriber_id, relay_id, key, duid])?;
    let limit = page_len(query.limit);
    let backend = api.backend.clone();
    let mut hosts = blocking(move || find(&backend, &query, key.as_ref(), limit + 1)).await;
    let next = (hosts.len() > limit).then(|| hosts[limit - 1].name.to_string());
    hosts.truncate(limit);
    Ok(Json(api.backend.read(|view| {
        let items = hosts.iter().map(|host| ops_config::host_entry(host, view.globals()));
        let total = view.hosts().len() - view.hosts().radius().len();
        HostPage { items: items.collect(), next, total: total as u64 }
    })))
}

fn page_len(limit: Option<usize>) -> usize {
    limit.unwrap_or(PAGE_LEN).clamp(1, PAGE_LEN_MAX)
}

/// Returns the key in a query, if it has one.
fn key(
    [mac, client_id, circuit_id, remote_id, subscriber_id, relay_id, key, duid]: [&Option<String>;
        8],
) -> Result<Option<ReservationKey>, ApiError> {
    let bad_request = |reason| ApiError::BadRequest { reason };
    let list = |text: &Option<String>| text.clone().into_iter().collect();
    let entry = HostEntry {
        mac: list(mac),
        client_id: list(client_id),
        circuit_id: list(circuit_id),
        remote_id: list(remote_id),
        subscriber_id: list(subscriber_id),
        relay_id: list(relay_id),
        key: list(key),
        ipv6: Some(Some(Box::new(HostEntry6 { duid: list(duid), ..HostEntry6::default() }))),
        ..HostEntry::default()
    };
    let mut keys = ops_config::host_keys(&entry).map_err(bad_request)?;
    match keys.len() {
        0 | 1 => Ok(keys.pop()),
        _ => Err(bad_request("specify only one host identifier".to_owned())),
    }
}

/// Returns the first hosts of a query, by name.
fn find(
    backend: &RunningMember,
    query: &HostQuery,
    key: Option<&ReservationKey>,
    limit: usize,
) -> Vec<Arc<Host>> {
    let texts = spellings(&query.search);
    let is_wanted = |host: &Arc<Host>| {
        // Callers export these hosts, and remove those that they do not know.
        host.radius.is_none()
            && query.kind.is_none_or(|kind| kind.has(host))
            && query.label.as_ref().is_none_or(|label| host.has_label(label))
            && (texts.is_empty() || has_text(host, &texts))
    };
    let mut after = query.after.clone();
    let mut found = Vec::new();
    if let Some(key) = key.and_then(HostKey::of) {
        found = backend.read(|view| view.hosts().with_key(key).cloned().collect());
        found.retain(|host| after.as_ref().is_none_or(|after| *host.name > **after));
        found.retain(is_wanted);
        found.sort_by(|one, other| one.name.cmp(&other.name));
    } else {
        let start = query.name.as_deref().unwrap_or_default();
        while found.len() < limit {
            let portion = named(backend, start, after.as_deref());
            let Some(last) = portion.last() else { break };
            after = Some(last.name.to_string());
            found.extend(portion.into_iter().filter(is_wanted));
        }
    }
    found.truncate(limit);
    found
}

/// Returns the next hosts whose names begin with `start`, by name.
fn named(backend: &RunningMember, start: &str, after: Option<&str>) -> Vec<Arc<Host>> {
    backend.read(|view| {
        let table = view.hosts();
        // `after` excludes the host with exactly this name.
        let exact = table.get(start).filter(|_| after.is_none_or(|after| after < start));
        let longer = table.after(Some(after.unwrap_or_default().max(start)));
        let all = exact.into_iter().chain(longer);
        all.take_while(|host| host.name.starts_with(start)).take(PORTION_LEN).cloned().collect()
    })
}

impl HostKind {
    pub(crate) fn has(self, host: &Host) -> bool {
        match self {
            HostKind::Address => !host.addresses.is_empty() || host.leases6().next().is_some(),
            HostKind::BootFile => !host.boot.file.is_empty(),
            HostKind::Blocked => host.is_blocked,
            HostKind::Port => {
                host.allows_transfer
                    || host.keys.iter().any(|key| matches!(key, ReservationKey::Named(_)))
            }
            HostKind::Ipv6 => {
                host.ipv6.is_some()
                    || host.keys.iter().any(|key| matches!(key, ReservationKey::Duid(_)))
            }
        }
    }
}

/// Returns the texts to search for. A hardware address is found in any usual spelling, also if it
/// is the remote-id of a modem. The result is empty if all hosts match.
fn spellings(search: &str) -> Vec<String> {
    let typed = search.trim().to_lowercase();
    let hardware = value::mac(&typed).ok();
    let hardware = hardware
        .iter()
        .flat_map(|hardware| [hardware.to_string(), Octets::from(hardware.octets()).to_string()]);
    let texts = hardware.chain([typed.clone()]);
    texts.filter(|text| !text.is_empty()).collect()
}

fn has_text(host: &Host, texts: &[String]) -> bool {
    let has = |part: &str| {
        let part = part.to_lowercase();
        texts.iter().any(|text| part.contains(text))
    };
    let identifier = |octets: &Octets| has(&value::identifier_text(octets));
    let has_key = |key: &ReservationKey| match key {
        ReservationKey::Hardware(hardware) => has(&hardware.to_string()),
        ReservationKey::ClientIdentifier(octets) | ReservationKey::Duid(octets) => {
            has(&octets.to_string())
        }
        ReservationKey::CircuitId(octets)
        | ReservationKey::RemoteId(octets)
        | ReservationKey::SubscriberId(octets)
        | ReservationKey::RelayId(octets) => identifier(octets),
        ReservationKey::Named(key) => identifier(&key.scope) || identifier(&key.value),
        ReservationKey::Matching(_) => false,
    };
    let own = [&*host.name, host.host_name.as_deref().unwrap_or_default()];
    own.into_iter().chain([&*host.boot.file, &*host.note]).any(has)
        || host.classes.iter().any(|class| has(class))
        || host.addresses.iter().any(|address| has(&address.to_string()))
        || host.leases6().any(|lease| has(&lease.to_string()))
        || host.keys.iter().any(has_key)
}
