//! `/v1/search`, `/v1/address-map` and `/v1/option-names`: lists as people look through them.
//!
//! They may read all leases or hosts. So they run on threads of their own, and read in portions.

mod address_map;
mod hosts;
mod leases;
mod subnets;

use crate::http::error::ApiError;
use crate::http::handlers::network::option_names;
use crate::http::openapi::Operation;
use crate::http::routes::Route;
use crate::http::state::Api;
use axum::Json;
use axum::extract::State;
use ops_api::search::{OPTION_NAMES_PATH, OptionNamePage};
use ops_api::tokens::Permission::Read;
use ops_config::{number_of_vpn, value};
use ops_console::makers::Makers;
use ops_console::ranking::Ranking;
use ops_console::terms::{TERMS_MAX, Term, terms};
use replication_ledger::{LedgerView, Octets, Prefix, VpnNumber};

/// The default number of rows on one page.
const PAGE_LEN: usize = 100;
/// The most rows on one page.
const PAGE_LEN_MAX: usize = 10_000;

pub(super) fn routes() -> Vec<Route> {
    let names = Operation::get(OPTION_NAMES_PATH, "Lists the DHCP options that can be set by name")
        .returns::<OptionNamePage>()
        .route(Read, names);
    vec![address_map::route(), hosts::route(), leases::route(), subnets::route(), names]
}

async fn names(State(api): State<Api>) -> Result<Json<OptionNamePage>, ApiError> {
    Ok(Json(OptionNamePage { items: option_names(&api).await?.to_vec(), next: None }))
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

fn vpn(api: &Api, text: Option<&str>) -> Result<Option<VpnNumber>, ApiError> {
    let number = text.map(|text| api.backend.read(|view| number_of_vpn(view.globals(), text)));
    number.transpose().map_err(|unknown| ApiError::NotFound { what: unknown.to_string() })
}

fn ranking<T>(
    after: Option<&str>,
    is_descending: bool,
    limit: Option<usize>,
) -> Result<Ranking<T>, ApiError> {
    let after = after.map(|text| value::hex(text).map(|key| key.to_vec())).transpose();
    let after =
        after.map_err(|_| bad_parameter("after", "use the `next` value from the previous page"))?;
    Ok(Ranking::new(after, is_descending, limit.unwrap_or(PAGE_LEN).clamp(1, PAGE_LEN_MAX)))
}

fn cursor(key: Option<Vec<u8>>) -> Option<String> {
    key.map(|key| Octets::from(key).to_string())
}
