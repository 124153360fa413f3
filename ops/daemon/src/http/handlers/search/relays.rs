//! `GET /v1/cluster/relays`: relay agents with their coverage, subnets and clients.

use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::monitor::inventory::AGE_MAX;
use crate::runtime::blocking;
use axum::Json;
use axum::extract::State;
use ops_api::cluster::Cluster;
use ops_api::redundancy::{
    RELAYS_PATH, RelayAgent, RelayAgents, RelayCounts, RelayCoverage, RelaySubnet,
};
use ops_api::tokens::Permission::Read;
use ops_console::makers::Makers;
use ops_console::ranking::Ranking;
use ops_console::terms::Term;
use ops_status::links::{self, LinkedRelay};
use serde::Deserialize;
use server_rules::coverage::Reach;
use utoipa::{IntoParams, ToSchema};

/// The query parameters.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
struct RelaySearch {
    /// Search terms, each of which must match the address, the VPN, or a subnet's prefix or name.
    text: String,
    /// Use the servers' periodic reports, which may be about 10 seconds old, instead of querying
    /// every server. Recommended for polling.
    cached: bool,
    /// The field to sort by. The default is `address`; `coverage` lists problems first.
    #[param(inline)]
    sort: Option<RelayOrder>,
    /// Sort in descending order.
    descending: bool,
    /// To get the next page, pass the `next` value from the previous response.
    after: Option<String>,
    /// The number of items per page. By default, all items are returned.
    limit: Option<usize>,
}

/// The field by which relay agents are sorted.
#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum RelayOrder {
    Address,
    Coverage,
    Clients,
    LastClient,
}

pub(super) fn route() -> Route {
    Operation::get(RELAYS_PATH, "Lists the relay agents and the servers that each one forwards to")
        .query::<RelaySearch>()
        .returns::<RelayAgents>()
        .route(Read, async |State(api): State<Api>, Query(query): Query<RelaySearch>| {
            if !query.cached {
                api.monitor.coverage.refresh(&api.backend).await;
            }
            blocking(move || search(&api, &query)).await.map(Json)
        })
}

fn search(api: &Api, query: &RelaySearch) -> Result<RelayAgents, ApiError> {
    let terms = super::words(&query.text, &Makers::default())?;
    let after = super::parse_cursor(query.after.as_deref())?;
    let cluster = api.monitor.cluster();
    let relays =
        api.monitor.inventory.relays.get(AGE_MAX, |_| query.cached, || read(api, &cluster));
    let mut ranking =
        Ranking::new(after, query.descending, query.limit.unwrap_or(usize::MAX).max(1));
    let mut key = Vec::new();
    for relay in relays.iter().filter(|relay| terms.iter().all(|term| has(relay, term))) {
        write_key(&mut key, query.sort.unwrap_or(RelayOrder::Address), relay);
        ranking.offer(&key, || relay);
    }
    let page = ranking.finish();
    let items = page.rows.into_iter().map(|relay| row(relay, &cluster)).collect();
    Ok(RelayAgents {
        items,
        next: super::cursor(page.next),
        total: page.total,
        counts: count(&relays),
    })
}

fn read(api: &Api, cluster: &Cluster) -> Vec<LinkedRelay> {
    let relays = api.monitor.coverage.relays(cluster, &api.backend, true);
    let subnets = api.monitor.utilization();
    links::attach(relays, &subnets, &api.monitor.lease_counts())
}

fn count(relays: &[LinkedRelay]) -> RelayCounts {
    let mut counts = RelayCounts::default();
    for LinkedRelay { relay, .. } in relays {
        match relay.coverage() {
            RelayCoverage::Covered => counts.covered += 1,
            RelayCoverage::NotCovered => counts.not_covered += 1,
            RelayCoverage::Unconfirmed => counts.unconfirmed += 1,
            RelayCoverage::Exempt => counts.exempt += 1,
            RelayCoverage::Unknown | RelayCoverage::Other(_) => counts.unknown += 1,
        }
    }
    counts
}

fn has(LinkedRelay { relay, link }: &LinkedRelay, term: &Term) -> bool {
    let address = relay.path.address;
    let names = link.subnets.iter().flat_map(|(_, name)| name);
    term.matches_prefix(address, if address.is_ipv4() { 32 } else { 128 })
        || names.chain(&relay.vpn).any(|text| term.is_in_text(text))
        || link.subnets.iter().any(|(it, _)| term.matches_prefix(it.address(), it.length()))
}

fn write_key(key: &mut Vec<u8>, order: RelayOrder, LinkedRelay { relay, link }: &LinkedRelay) {
    key.clear();
    match order {
        RelayOrder::Address => {}
        RelayOrder::Coverage => key.push(match relay.coverage() {
            RelayCoverage::NotCovered => 0,
            RelayCoverage::Unconfirmed => 1,
            RelayCoverage::Unknown | RelayCoverage::Other(_) => 2,
            RelayCoverage::Covered => 3,
            RelayCoverage::Exempt => 4,
        }),
        RelayOrder::Clients => key.extend(link.active_leases.to_be_bytes()),
        RelayOrder::LastClient => key.extend(relay.last_client.to_be_bytes()),
    }
    super::push_address(key, relay.path.vpn, relay.path.address);
    key.push(relay.path.is_direct.into());
}

fn row(LinkedRelay { relay, link }: &LinkedRelay, cluster: &Cluster) -> RelayAgent {
    let name = |id| Some(cluster.members.iter().find(|member| member.id == id)?.name.clone());
    let subnets = link.subnets.iter().cloned();
    RelayAgent {
        address: relay.path.address,
        vpn: relay.vpn.clone(),
        direct: relay.path.is_direct,
        coverage: relay.coverage(),
        reaches: relay.names(Reach::Receives, cluster),
        misses: relay.names(Reach::Misses, cluster),
        replies_lost: relay.names(Reach::RepliesLost, cluster),
        last_client: relay.last_client,
        last_seen: relay.last_seen.iter().filter_map(|(id, at)| Some((name(*id)?, *at))).collect(),
        subnets: subnets.map(|(it, name)| RelaySubnet { prefix: it.to_string(), name }).collect(),
        clients: link.active_leases,
    }
}
