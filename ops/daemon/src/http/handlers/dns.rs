//! `/v1/dns` and `/v1/dns6`: the names of clients in DNS, and pending updates.

use super::leases::meant_vpn;
use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::{CHANGE, Operation};
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::{Api, commit};
use crate::process::{events, targets};
use crate::running_member::RunningMember;
use crate::runtime::blocking;
use crate::scan::{SCAN_LEN, following};
use axum::extract::State;
use axum::{Extension, Json};
use ops_api::dns::{
    DNS_PATH, DNS_SYNC_PATH, DNS6_PATH, DNS6_SYNC_PATH, Name, Name6, NamePage, NamePage6, NameSync,
    is_waiting,
};
use ops_api::tokens::Permission::{Operate, Read};
use ops_config::vpn_address;
use replication_ledger::{
    Command, Globals, LedgerView, NameEntry, Prefix6, Timestamp, VpnAddress, VpnNumber,
};
use serde::Deserialize;
use std::net::IpAddr;
use utoipa::IntoParams;

/// The default number of names on one page.
const PAGE_LEN: usize = 100;
/// The most names on one page.
const PAGE_LEN_MAX: usize = 10_000;
/// The most addresses whose names one call writes again. They are one small log entry.
const SYNC_LEN_MAX: usize = 2_000;

/// The query of a call that writes names again.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
struct SyncQuery {
    /// To continue with the next batch, pass the `next` value from the previous response.
    after: Option<String>,
}

/// The query parameters.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
struct NameQuery {
    /// Return only this address. `total` and `waiting` still count all addresses.
    #[param(value_type = Option<String>)]
    #[serde(alias = "address")]
    ip: Option<IpAddr>,
    /// The VPN that `ip` belongs to. The default is the global address space.
    vpn: Option<String>,
    /// Return only addresses with pending DNS updates.
    #[serde(default)]
    waiting: bool,
    /// To get the next page, pass the `next` value from the previous response.
    after: Option<String>,
    /// The number of items per page. The default is 100, and the maximum is 10,000.
    limit: Option<usize>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(DNS_PATH, "Lists the clients' DNS names, sorted by address")
            .query::<NameQuery>()
            .returns::<NamePage>()
            .refuses(&[404])
            .route(Read, list),
        Operation::post(
            DNS_SYNC_PATH,
            "Resends the DNS updates for a batch of up to 2,000 addresses",
        )
        .query::<SyncQuery>()
        .returns::<NameSync>()
        .refuses(CHANGE)
        .route(Operate, sync::<false>),
        Operation::get(DNS6_PATH, "Lists the DNS names of DHCPv6 clients")
            .query::<NameQuery>()
            .returns::<NamePage6>()
            .refuses(&[404])
            .route(Read, list6),
        Operation::post(
            DNS6_SYNC_PATH,
            "Resends the DNS updates for a batch of up to 2,000 IPv6 addresses",
        )
        .query::<SyncQuery>()
        .returns::<NameSync>()
        .refuses(CHANGE)
        .route(Operate, sync::<true>),
    ]
}

/// Returns the first address of a page. `None` if there is none after this one.
fn first_after(after: Option<String>) -> Result<Option<VpnAddress>, ApiError> {
    let after = after.map(|text| vpn_address(&text)).transpose();
    let after = after.map_err(|reason| ApiError::BadRequest { reason })?;
    Ok(after.map_or(Some(VpnAddress::FIRST), following))
}

async fn sync<const IS_IPV6: bool>(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Query(query): Query<SyncQuery>,
) -> Result<Json<NameSync>, ApiError> {
    if query.after.is_none() {
        resume_logins(&api).await?;
    }
    let first = first_after(query.after)?;
    let addresses: Vec<VpnAddress> = api.backend.read(|view| {
        let entries = first.into_iter().flat_map(|first| view.names().of_family(IS_IPV6, first));
        entries.take(SYNC_LEN_MAX).map(|entry| entry.address).collect()
    });
    let count = addresses.len();
    let next = addresses.get(SYNC_LEN_MAX - 1).map(VpnAddress::to_string);
    commit(&api, Command::UpdateNames(addresses)).await?;
    tracing::info!(
        target: targets::API, event = events::ADMIN_CHANGE, caller = caller.0, what = "dns sync",
        count
    );
    Ok(Json(NameSync { addresses: count as u64, next }))
}

/// Lets the leader retry each rejected Kerberos password once, because it may have been reset in
/// the directory.
async fn resume_logins(api: &Api) -> Result<(), ApiError> {
    let suspended = api.backend.read(|view| {
        let keys = view.globals().settings.kerberos_keys();
        Vec::from_iter(keys.filter(|key| view.globals().is_login_suspended(key)).cloned())
    });
    for key in suspended {
        commit(api, Command::SetKerberosFaults { key: key.into(), faults: Vec::new() }).await?;
    }
    Ok(())
}

async fn list(
    State(api): State<Api>,
    Query(query): Query<NameQuery>,
) -> Result<Json<NamePage>, ApiError> {
    let shown: Shown<_> =
        |entry, globals, now| Some(Name::from_entry(entry.address.ip, entry, globals, now));
    let Page { items, next, total, waiting } = read(&api, query, (false, shown)).await?;
    Ok(Json(NamePage { items, next, total, waiting }))
}

async fn list6(
    State(api): State<Api>,
    Query(query): Query<NameQuery>,
) -> Result<Json<NamePage6>, ApiError> {
    let shown: Shown<_> =
        |entry, globals, now| Some(Name6::from_entry(entry.ipv6()?.address, entry, globals, now));
    let Page { items, next, total, waiting } = read(&api, query, (true, shown)).await?;
    Ok(Json(NamePage6 { items, next, total, waiting }))
}

/// Converts an entry of one family.
type Shown<T> = fn(&NameEntry, &Globals, Timestamp) -> Option<T>;

struct Page<T> {
    items: Vec<T>,
    next: Option<String>,
    total: u64,
    waiting: u64,
}

async fn read<T: Send + 'static>(
    api: &Api,
    query: NameQuery,
    family: (bool, Shown<T>),
) -> Result<Page<T>, ApiError> {
    let limit = query.limit.unwrap_or(PAGE_LEN).clamp(1, PAGE_LEN_MAX);
    let first = first_after(query.after)?;
    let address = match (query.ip, query.vpn) {
        (Some(ip), vpn) => Some((meant_vpn(api, &vpn.unwrap_or_default())?, ip)),
        (None, None) => None,
        (None, Some(_)) => {
            return Err(ApiError::BadRequest { reason: "`vpn` requires `ip`".to_owned() });
        }
    };
    let backend = api.backend.clone();
    // If few updates are pending, this reads the names of all addresses.
    Ok(blocking(move || page(&backend, family, query.waiting, address, first, limit)).await)
}

fn entry_of(view: &impl LedgerView, vpn: VpnNumber, ip: IpAddr) -> Option<&NameEntry> {
    let key = match ip {
        IpAddr::V4(ip) => VpnAddress { vpn, ip },
        IpAddr::V6(ip) => view.globals().spaces.key_of(vpn, Prefix6::new(ip, 128))?,
    };
    let entry: &NameEntry = view.names().get(key)?;
    // Several addresses of a /64 share a key.
    entry.ipv6().is_none_or(|it| ip == it.address).then_some(entry)
}

fn page<T>(
    backend: &RunningMember,
    (is_ipv6, shown): (bool, Shown<T>),
    only_waiting: bool,
    address: Option<(VpnNumber, IpAddr)>,
    first: Option<VpnAddress>,
    limit: usize,
) -> Page<T> {
    let (total, waiting) = backend.read(|view| {
        let counts = view.names().counts(is_ipv6);
        (counts.all as u64, counts.waiting as u64)
    });
    // Unlike the log's time, it advances on a member without a quorum.
    let now = backend.member.wall_time();
    let admits =
        |entry: &NameEntry, globals: &Globals| !only_waiting || is_waiting(entry, globals, now);
    if let Some((vpn, ip)) = address {
        let name = backend.read(|view| {
            let entry = entry_of(view, vpn, ip)
                .filter(|entry| ip.is_ipv6() == is_ipv6 && admits(entry, view.globals()))?;
            shown(entry, view.globals(), now)
        });
        return Page { items: Vec::from_iter(name), next: None, total, waiting };
    }
    // Each name has its address, after which the next page continues.
    let (mut names, mut next) = (Vec::new(), first);
    while let Some(from) = next
        && names.len() <= limit
    {
        next = backend.read(|view| {
            let mut last = None;
            for (position, entry) in
                view.names().of_family(is_ipv6, from).take(SCAN_LEN).enumerate()
            {
                if admits(entry, view.globals()) {
                    names.extend(
                        shown(entry, view.globals(), now).map(|name| (entry.address, name)),
                    );
                }
                last = (position + 1 == SCAN_LEN).then_some(entry.address);
            }
            last.and_then(following)
        });
    }
    // One more than requested shows that there is a next page.
    let more = names.len() > limit;
    names.truncate(limit);
    let next = names.last().filter(|_| more).map(|(address, _)| address.to_string());
    let items = names.into_iter().map(|(_, name)| name).collect();
    Page { items, next, total, waiting }
}
