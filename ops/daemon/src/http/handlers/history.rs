//! `/v1/history`: the clients that had an address, and the times.

use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::{Api, blocking};
use crate::running_member::{RelaySubOption, RunningMember};
use axum::Json;
use axum::extract::State;
use ops_api::history::{HISTORY_PATH, HeldLease, History};
use ops_api::tokens::Permission::Read;
use ops_config::{number_of_vpn, value};
use replication_ledger::{
    Binding, BindingState, ClientKey, Holding, LedgerView, Timestamp, VpnAddress, VpnNumber,
};
use serde::Deserialize;
use std::net::Ipv4Addr;
use storage::HistoryKey;
use utoipa::IntoParams;

/// The default number of holdings in one answer.
const LEN: usize = 1_000;
/// The most holdings in one answer.
const LEN_MAX: usize = 10_000;
/// The difference between the clocks of members and callers that is ignored.
const CLOCK_ERROR_MILLIS: i64 = 5_000;
const SECONDS_PER_DAY: u64 = 86_400;

/// The query of the URL: one key, and a time.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
struct HistoryQuery {
    /// The VPN of the address. The default is the global one.
    vpn: Option<String>,
    /// The address.
    #[param(value_type = Option<String>, format = Ipv4)]
    #[serde(alias = "address")]
    ip: Option<Ipv4Addr>,
    /// The hardware address, in any usual spelling.
    mac: Option<String>,
    /// The client identifier in hexadecimal.
    #[serde(alias = "client-id")]
    client_id: Option<String>,
    /// The circuit-id: text, or hexadecimal after `0x`.
    #[serde(alias = "circuit-id")]
    circuit_id: Option<String>,
    /// The remote-id, in the same form.
    #[serde(alias = "remote-id")]
    remote_id: Option<String>,
    /// The name that the client sent.
    hostname: Option<String>,
    /// Only the client that had it at this time, in seconds since 1970.
    at: Option<u64>,
    /// `next` of the page before.
    after: Option<String>,
    /// The most holdings on the page: 1000 if absent, at most 10 000.
    limit: Option<usize>,
}

/// The start of a page. The holdings are in the order of the days on which they ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct HistoryCursor {
    /// The day of the last holding on the page before, counted from 1970.
    day: u64,
    /// The number of holdings of that day that were on earlier pages.
    shown: usize,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(
            HISTORY_PATH,
            "Lists who had an address, or what a client had, oldest end first",
        )
        .query::<HistoryQuery>()
        .returns::<History>()
        .refuses(&[404])
        .route(Read, list),
    ]
}

async fn list(
    State(api): State<Api>,
    Query(query): Query<HistoryQuery>,
) -> Result<Json<History>, ApiError> {
    let bad_request = |reason| ApiError::BadRequest { reason };
    let vpn = query.vpn.clone().unwrap_or_default();
    let vpn = api.backend.read(|view| number_of_vpn(view.globals(), &vpn));
    let vpn = vpn.map_err(|unknown| ApiError::NotFound { what: unknown.to_string() })?;
    let key = key(&query, vpn).map_err(bad_request)?;
    let at = query.at.map(Timestamp::from_seconds);
    let cursor =
        query.after.as_deref().map(HistoryCursor::parse).transpose().map_err(bad_request)?;
    let cursor = cursor.unwrap_or_default();
    let limit = query.limit.unwrap_or(LEN).clamp(1, LEN_MAX);
    let backend = api.backend.clone();
    blocking(move || find(&backend, &key, at, cursor, limit)).await.map(Json)
}

impl HistoryCursor {
    fn parse(text: &str) -> Result<HistoryCursor, String> {
        let parts = text.split_once('-').and_then(|(day, shown)| {
            Some(HistoryCursor { day: day.parse().ok()?, shown: shown.parse().ok()? })
        });
        parts.ok_or_else(|| format!("after: `{text}` is not the `next` of a page"))
    }

    /// Returns the cursor after the last of these holdings.
    fn after(holdings: &[Holding]) -> Option<HistoryCursor> {
        let day_of = |holding: &Holding| holding.end.seconds() / SECONDS_PER_DAY;
        let day = holdings.last().map(day_of)?;
        let shown = holdings.iter().rev().take_while(|holding| day_of(holding) == day).count();
        Some(HistoryCursor { day, shown })
    }
}

fn key(query: &HistoryQuery, vpn: VpnNumber) -> Result<HistoryKey, String> {
    let octets = |text: &str| value::identifier(text).map(|octets| octets.to_vec());
    let keys = [
        query.ip.map(|ip| Ok(HistoryKey::Address(VpnAddress { vpn, ip }))),
        query.mac.as_deref().map(|text| value::mac(text).map(HistoryKey::Hardware)),
        query.client_id.as_deref().map(|text| {
            value::hex(text).map(|id| HistoryKey::Client(ClientKey::from_identifier(&id)))
        }),
        query.circuit_id.as_deref().map(|text| octets(text).map(HistoryKey::CircuitId)),
        query.remote_id.as_deref().map(|text| octets(text).map(HistoryKey::RemoteId)),
        query
            .hostname
            .as_deref()
            .map(|name| Ok(HistoryKey::HostName(value::client_octets(name).to_vec()))),
    ];
    let mut given = keys.into_iter().flatten();
    match (given.next(), given.next()) {
        (Some(key), None) => key,
        _ => Err("name one of ip, mac, client_id, circuit_id, remote_id, hostname".to_owned()),
    }
}

fn find(
    backend: &RunningMember,
    key: &HistoryKey,
    at: Option<Timestamp>,
    cursor: HistoryCursor,
    limit: usize,
) -> Result<History, ApiError> {
    let from = at.map_or(Timestamp(0), |at| at.plus_millis(-CLOCK_ERROR_MILLIS));
    let from = from.max(Timestamp::from_seconds(cursor.day.saturating_mul(SECONDS_PER_DAY)));
    let end = cursor.shown.saturating_add(limit);
    let (mut holdings, complete_since) = backend.holdings(key, from, end.saturating_add(1))?;
    if holdings.len() <= end {
        holdings.extend(present(backend, key)?);
    }
    let has_next = holdings.len() > end;
    holdings.truncate(end);
    let next = HistoryCursor::after(&holdings).filter(|_| has_next);
    let begins_before = |holding: &&Holding| {
        at.is_none_or(|at| holding.begin <= at.plus_millis(CLOCK_ERROR_MILLIS))
    };
    let page = holdings.iter().skip(cursor.shown).filter(begins_before);
    let items = backend.read(|view| {
        page.map(|holding| HeldLease::from_holding(holding, view.globals())).collect()
    });
    let next = next.map(|HistoryCursor { day, shown }| format!("{day}-{shown}"));
    Ok(History { items, next, complete_since: complete_since.seconds() })
}

/// Returns the holdings that have not ended.
fn present(backend: &RunningMember, key: &HistoryKey) -> Result<Vec<Holding>, ApiError> {
    let by_relay = match key {
        HistoryKey::CircuitId(value) => {
            Some(backend.addresses_by(RelaySubOption::CircuitId, value)?)
        }
        HistoryKey::RemoteId(value) => Some(backend.addresses_by(RelaySubOption::RemoteId, value)?),
        _ => None,
    };
    Ok(backend.read(|view| {
        let bindings: Vec<&Binding> = match key {
            HistoryKey::Address(address) => view.binding(*address).into_iter().collect(),
            HistoryKey::Hardware(hardware) => view.bindings_of_hardware(hardware).collect(),
            HistoryKey::Client(client) => view.bindings_of_client(client).collect(),
            _ => {
                let addresses = by_relay.iter().flatten();
                addresses.filter_map(|address| view.binding(*address)).collect()
            }
        };
        let held = bindings.into_iter().filter(|binding| binding.has_open_holding());
        // The expiry of a lease that a lost server may be renewing is not in the history yet.
        let end = |it: &Binding| match it.state {
            BindingState::Active => Timestamp::NEVER,
            _ => it.until,
        };
        let clock = &view.globals().wall_clock;
        held.map(|binding| Holding::of(binding, end(binding), clock)).collect()
    }))
}
