//! `/v1/why6`: the recent messages of a DHCPv6 client.

use super::{WhyQuery, answer_with, ask, search_by};
use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::questions::ServerQuestion;
use crate::running_member::RunningMember;
use crate::waits;
use axum::Json;
use axum::extract::State;
use ops_api::tokens::Permission::Read;
use ops_api::why6::{ClientExchange6, WHY6_PATH, Why6};
use replication_ledger::LedgerView;
use serde::Deserialize;
use server_net::RecentClientTable;
use server_rules::{ClientSearch, V6};
use utoipa::IntoParams;

/// The query parameters: one key of the client, or `unserved`.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
struct Why6Query {
    /// The MAC address, in any common notation.
    mac: Option<String>,
    /// The DUID in hexadecimal.
    duid: Option<String>,
    /// The interface ID, as text or as hexadecimal with a `0x` prefix.
    #[serde(alias = "circuit-id")]
    circuit_id: Option<String>,
    /// The remote ID without its enterprise number, as text or as hexadecimal with a `0x` prefix.
    #[serde(alias = "remote-id")]
    remote_id: Option<String>,
    /// The subscriber ID, as text or as hexadecimal with a `0x` prefix.
    #[serde(alias = "subscriber-id")]
    subscriber_id: Option<String>,
    /// An address that the client holds or has requested, or an address within its delegated
    /// prefix.
    #[serde(alias = "address")]
    ip: Option<String>,
    /// If true, return all clients that were refused a lease in response to their most recent
    /// message. Add `ip` with a relay agent's address to return only the clients behind it.
    unserved: Option<bool>,
}

pub(super) fn route() -> Route {
    let summary = "Shows a DHCPv6 client's recent messages, and explains how each was handled";
    Operation::get(WHY6_PATH, summary).query::<Why6Query>().returns::<Why6>().route(Read, show)
}

async fn show(
    State(api): State<Api>,
    Query(query): Query<Why6Query>,
) -> Result<Json<Why6>, ApiError> {
    let Why6Query { mac, duid: client_id, circuit_id, remote_id, subscriber_id, ip, unserved } =
        query;
    let query = WhyQuery { mac, client_id, circuit_id, remote_id, subscriber_id, ip, unserved };
    api.backend
        .read(|view| search(&query, view))
        .map_err(|reason| ApiError::BadRequest { reason })?;
    let (mut items, servers) = ask::<ClientExchange6>(&api, ServerQuestion::Why6, &query).await;
    items.sort_by(|one, other| one.seconds_ago.total_cmp(&other.seconds_ago));
    Ok(Json(Why6 { items, next: None, servers }))
}

/// Answers the question of a member. `recent` is `None` at a server without DHCPv6.
pub(crate) fn answer(
    question: &[u8],
    recent: Option<&RecentClientTable<V6>>,
    backend: &RunningMember,
) -> Vec<u8> {
    let search = || {
        let recent = recent.ok_or("the server's member.toml has no [dhcp6] section")?;
        let query = serde_json::from_slice(question).map_err(|error| error.to_string())?;
        Ok((backend.read(|view| search(&query, view))?, recent))
    };
    let status = backend.status();
    answer_with(search(), backend, |client, position, shared| {
        let exchange = &client.exchanges[position];
        let wait =
            || backend.read(|view| waits::of_client6(&client.facts, exchange, &status, view));
        ClientExchange6 {
            relay: Some(exchange.relay).filter(|relay| !relay.is_unspecified()),
            address: exchange.address.address,
            second_address: exchange.address.second_address,
            prefix: exchange.address.prefix.map(|prefix| prefix.to_string()),
            wait: (position == 0).then(wait).flatten(),
            ..shared.into()
        }
    })
}

fn search(query: &WhyQuery, view: &impl LedgerView) -> Result<ClientSearch<V6>, String> {
    search_by(query, "duid", &|text| {
        let ip = text.parse().map_err(|_| "expected an IPv6 address, such as 2001:db8:1::7")?;
        let holder = super::holder(view, |vpn| view.bindings_around(vpn, ip));
        Ok(ClientSearch::Address(ip, holder))
    })
}
