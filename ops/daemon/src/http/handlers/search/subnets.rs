//! `GET /v1/search/subnets`: subnets with some words, and their free addresses.

use crate::http::error::ApiError;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::runtime::blocking;
use axum::Json;
use axum::extract::State;
use ops_api::console::PoolTrend;
use ops_api::search::{FoundSubnet, FoundSubnetPage, SEARCH_SUBNETS_PATH};
use ops_api::tokens::Permission::Read;
use ops_config::{value, vpn_text};
use ops_console::makers::Makers;
use ops_console::terms::Term;
use replication_ledger::{LedgerView, Subnet, VpnAddress};
use serde::Deserialize;
use std::collections::BTreeMap;
use utoipa::IntoParams;

/// The most subnets that are read under one lock.
const PORTION_LEN: usize = 256;

/// The query parameters.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default)]
struct SubnetSearch {
    /// Search terms, each of which must occur in the subnet's prefix, name, note, VLAN, labels,
    /// shared network or VPN.
    text: String,
    /// Return only subnets that overlap this prefix.
    prefix: Option<String>,
    /// Return only subnets in this VPN. An empty value selects the global address space. By
    /// default, all VPNs are included.
    vpn: Option<String>,
}

pub(super) fn route() -> Route {
    Operation::get(
        SEARCH_SUBNETS_PATH,
        "Searches the subnets, and returns the pool usage totals for each match",
    )
    .query::<SubnetSearch>()
    .returns::<FoundSubnetPage>()
    .refuses(&[404])
    .route(Read, async |State(api): State<Api>, Query(query): Query<SubnetSearch>| {
        blocking(move || search(&api, &query)).await.map(Json)
    })
}

fn search(api: &Api, query: &SubnetSearch) -> Result<FoundSubnetPage, ApiError> {
    let terms = super::words(&query.text, &Makers::default())?;
    let range = super::prefix("prefix", query.prefix.as_deref())?.map(|prefix| prefix.range());
    let vpn = super::vpn(api, query.vpn.as_deref())?;
    let is_wanted = |subnet: &&Subnet| {
        vpn.is_none_or(|vpn| vpn == subnet.vpn.number())
            && range.is_none_or(|range| range.intersection(&subnet.prefix.range()).is_some())
            && terms.iter().all(|term| has(subnet, term))
    };
    let mut pools: BTreeMap<_, Vec<PoolTrend>> = BTreeMap::new();
    let capacity = api.monitor.capacity();
    for pool in capacity.pool_trends(&api.monitor.trends()) {
        pools.entry((pool.vpn.clone(), pool.subnet.clone())).or_default().push(pool);
    }
    let found = |subnet: &Subnet| {
        let own = pools.get(&(vpn_text(&subnet.vpn), subnet.prefix.to_string()));
        found(subnet, own.map_or(&[], Vec::as_slice), range.is_some())
    };
    let (mut items, mut next) = (Vec::new(), Some(VpnAddress::FIRST));
    while let Some(from) = next {
        next = api.backend.read(|view| {
            let all = &view.globals().settings.subnets;
            let rest = &all[all.partition_point(|subnet| subnet.first_address() < from)..];
            let wanted = rest.iter().take(PORTION_LEN).filter(is_wanted);
            items.extend(wanted.map(found));
            rest.get(PORTION_LEN).map(Subnet::first_address)
        });
    }
    Ok(FoundSubnetPage { items, next: None })
}

fn has(subnet: &Subnet, term: &Term) -> bool {
    let about = &subnet.description;
    let vlan = about.vlan.map(|vlan| format!("vlan{vlan}"));
    let texts = [&about.name, &about.note, &subnet.network, &vlan, &vpn_text(&subnet.vpn)];
    term.is_in_address(subnet.prefix.address)
        || texts.into_iter().flatten().chain(&about.labels).any(|text| term.is_in_text(text))
}

fn found(subnet: &Subnet, pools: &[PoolTrend], with_day: bool) -> FoundSubnet {
    let about = &subnet.description;
    let total = |count: fn(&PoolTrend) -> u64| pools.iter().map(count).sum();
    // A sum exists only for the hours in which all pools were there.
    let hours = pools.iter().map(|pool| pool.day.len()).min().filter(|_| with_day).unwrap_or(0);
    let free_at = |ago| pools.iter().map(|pool| u64::from(pool.day[pool.day.len() - ago])).sum();
    FoundSubnet {
        prefix: subnet.prefix.to_string(),
        vpn: vpn_text(&subnet.vpn),
        name: about.name.clone(),
        note: about.note.clone(),
        vlan: about.vlan,
        labels: about.labels.clone(),
        network: subnet.network.clone(),
        lease: value::display_lease_time(subnet.lease.default_seconds),
        size: total(|pool| pool.size),
        free: total(|pool| pool.free),
        available: total(|pool| pool.available),
        held: total(|pool| pool.held),
        growth: pools.iter().map(|pool| pool.growth).sum(),
        day: (1..=hours).rev().map(free_at).collect(),
    }
}
