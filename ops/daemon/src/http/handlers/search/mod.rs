//! Searchable and sortable lists, address maps and option names.
//!
//! They may read all leases or hosts. So they run on threads of their own, and read in portions.

mod address_map;
mod address_map6;
mod all_leases;
mod hosts;
mod lease_filter;
mod lease_scan;
mod leases;
mod relays;
mod subnets;
mod utilization;

use crate::http::error::ApiError;
use crate::http::handlers::network::{option_names, option_names6};
use crate::http::openapi::Operation;
use crate::http::routes::Route;
use crate::http::state::Api;
use axum::Json;
use axum::extract::State;
use ops_api::search::{OPTION_NAMES_PATH, OPTION_NAMES6_PATH, OptionNamePage};
use ops_api::tokens::Permission::Read;
use ops_config::{number_of_vpn, value};
use ops_console::makers::Makers;
use ops_console::ranking::Ranking;
use ops_console::terms::{TERMS_MAX, Term, terms};
use ops_status::cidr::Cidr;
use replication_ledger::{LedgerView, Octets, Prefix, PrefixPool, VpnNumber};
use std::net::IpAddr;

/// The default number of rows on one page.
const PAGE_LEN: usize = 100;
/// The most rows on one page.
const PAGE_LEN_MAX: usize = 10_000;

pub(super) fn routes() -> Vec<Route> {
    let names = Operation::get(OPTION_NAMES_PATH, "Lists the DHCP options that can be set by name")
        .returns::<OptionNamePage>()
        .route(Read, names);
    let names6 =
        Operation::get(OPTION_NAMES6_PATH, "Lists the DHCPv6 options that can be set by name")
            .returns::<OptionNamePage>()
            .route(Read, names6);
    vec![
        address_map::route(),
        address_map6::route(),
        all_leases::route(),
        hosts::route(),
        leases::route(),
        relays::route(),
        subnets::route(),
        utilization::route(),
        utilization::trend_route(),
        names,
        names6,
    ]
}

async fn names(State(api): State<Api>) -> Result<Json<OptionNamePage>, ApiError> {
    Ok(Json(OptionNamePage { items: option_names(&api).await?.to_vec(), next: None }))
}

async fn names6(State(api): State<Api>) -> Result<Json<OptionNamePage>, ApiError> {
    Ok(Json(OptionNamePage { items: option_names6(&api).await?.to_vec(), next: None }))
}

fn bad_parameter(name: &str, reason: &str) -> ApiError {
    ApiError::BadRequest { reason: format!("{name}: {reason}") }
}

fn words(text: &str, makers: &Makers) -> Result<Vec<Term>, ApiError> {
    if text.split_whitespace().count() > TERMS_MAX {
        return Err(bad_parameter("text", &format!("use at most {TERMS_MAX} search terms")));
    }
    Ok(terms(text, makers))
}

fn prefix(name: &str, text: Option<&str>) -> Result<Option<Prefix>, ApiError> {
    text.map(value::prefix).transpose().map_err(|reason| bad_parameter(name, &reason))
}

fn cidr(name: &str, text: Option<&str>) -> Result<Option<Cidr>, ApiError> {
    text.map(Cidr::parse).transpose().map_err(|reason| bad_parameter(name, &reason))
}

fn prefix_pool(api: &Api, name: &str) -> Result<PrefixPool, ApiError> {
    let pool = api.backend.read(|view| {
        view.globals().settings.ipv6.prefix_pools.iter().find(|pool| pool.name == name).cloned()
    });
    pool.ok_or_else(|| ApiError::NotFound { what: format!("prefix pool named {name}") })
}

fn vpn(api: &Api, text: Option<&str>) -> Result<Option<VpnNumber>, ApiError> {
    let number = text.map(|text| api.backend.read(|view| number_of_vpn(view.globals(), text)));
    number.transpose().map_err(|unknown| ApiError::NotFound { what: unknown.to_string() })
}

fn ranking<T>(
    after: Option<&str>,
    is_descending: bool,
    limit: Option<usize>,
) -> Result<Ranking<T>, ApiError> {
    let after = parse_cursor(after)?;
    Ok(Ranking::new(after, is_descending, limit.unwrap_or(PAGE_LEN).clamp(1, PAGE_LEN_MAX)))
}

fn cursor(key: Option<Vec<u8>>) -> Option<String> {
    key.map(|key| Octets::from(key).to_string())
}

fn parse_cursor(after: Option<&str>) -> Result<Option<Vec<u8>>, ApiError> {
    let after = after.map(|text| value::hex(text).map(|key| key.to_vec())).transpose();
    after.map_err(|_| bad_parameter("after", "use the `next` value from the previous page"))
}

/// Extends a sort key, so that rows are ordered by VPN, address family and address.
fn push_address(key: &mut Vec<u8>, vpn: VpnNumber, address: IpAddr) {
    key.extend(vpn.0.to_be_bytes());
    key.push(address.is_ipv6().into());
    match address {
        IpAddr::V4(address) => key.extend(address.octets()),
        IpAddr::V6(address) => key.extend(address.octets()),
    }
}
