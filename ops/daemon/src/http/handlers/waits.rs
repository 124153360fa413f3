//! `/v1/waits`, `/v1/waits6` and `/v1/cluster/resume`: lists the waits, and ends those that concern
//! all pools.

use super::leases::listing::parameter;
use super::leases::v6::{cursor, parse_cursor};
use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::{CHANGE, Operation};
use crate::http::request::{Body, Query};
use crate::http::routes::Route;
use crate::http::state::{Api, commit, version_in_force};
use crate::process::{events, targets};
use crate::running_member::RunningMember;
use crate::runtime::blocking;
use crate::scan::{SCAN_LEN, following, next_space};
use crate::waits::of_cluster;
use axum::extract::State;
use axum::{Extension, Json};
use ops_api::tokens::Permission::{Admin, Read};
use ops_api::waits::{RESUME_PATH, Resume, WAITS_PATH, WAITS6_PATH, Wait, WaitKind, WaitPage};
use ops_config::vpn_address;
use replication_ledger::{BindingState, Command, LedgerView, Outcome, VpnAddress};
use serde::Deserialize;
use utoipa::IntoParams;

/// The default number of single addresses on one page.
const PAGE_LEN: usize = 100;
/// The most single addresses on one page.
const PAGE_LEN_MAX: usize = 10_000;

/// The query parameters.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
struct WaitQuery {
    /// To get the next page, pass the `next` value from the previous response.
    after: Option<String>,
    /// The number of items per page. The default is 100, and the maximum is 10,000.
    limit: Option<usize>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(
            WAITS_PATH,
            "Lists the IPv4 addresses that are temporarily withheld from clients",
        )
        .query::<WaitQuery>()
        .returns::<WaitPage>()
        .route(Read, list::<false>),
        Operation::get(
            WAITS6_PATH,
            "Lists the IPv6 addresses and prefixes that are temporarily withheld from clients",
        )
        .query::<WaitQuery>()
        .returns::<WaitPage>()
        .route(Read, list::<true>),
        Operation::post(
            RESUME_PATH,
            "Resumes assigning addresses that were withheld after a server failure or a restore \
             from backup",
        )
        .body::<Resume>()
        .returns::<WaitPage>()
        .refuses(CHANGE)
        .route(Admin, resume),
    ]
}

async fn list<const IPV6: bool>(
    State(api): State<Api>,
    Query(query): Query<WaitQuery>,
) -> Result<Json<WaitPage>, ApiError> {
    let limit = query.limit.unwrap_or(PAGE_LEN).clamp(1, PAGE_LEN_MAX);
    let after = parameter("after", query.after, if IPV6 { parse_cursor } else { vpn_address })?;
    let backend = api.backend.clone();
    // This may read all bindings.
    let mut singles = blocking(move || of_addresses(&backend, IPV6, after, limit + 1)).await;
    let has_more = singles.len() > limit;
    singles.truncate(limit);
    let last = singles.last().filter(|_| has_more);
    let next = last.map(|(key, _)| if IPV6 { cursor(*key) } else { key.to_string() });
    let mut items = if after.is_none() { for_many(&api) } else { Vec::new() };
    items.retain(|wait| wait.kind != WaitKind::UnseenLeases6);
    if IPV6 && after.is_none() {
        items.retain(|wait| wait.kind != WaitKind::UnseenLeases);
        items.extend(api.backend.read(|view| Wait::for_unseen6(view.globals())));
    }
    items.extend(singles.into_iter().map(|(_, wait)| wait));
    Ok(Json(WaitPage { items, next }))
}

fn for_many(api: &Api) -> Vec<Wait> {
    let status = api.backend.status();
    api.backend.read(|view| of_cluster(&status, view.globals()))
}

/// Returns at least `limit` waits of single addresses, if there are so many.
fn of_addresses(
    backend: &RunningMember,
    is_ipv6: bool,
    after: Option<VpnAddress>,
    limit: usize,
) -> Vec<(VpnAddress, Wait)> {
    let mut waits = Vec::new();
    let mut next = after.map_or(Some(VpnAddress::FIRST), following);
    while let Some(first) = next.filter(|_| waits.len() < limit) {
        next = backend.read(|view| {
            let mut last = None;
            for binding in view.bindings_from(first).take(SCAN_LEN) {
                if binding.is_ipv4() == is_ipv6 {
                    return next_space(binding.address);
                }
                last = Some(binding.address);
                if matches!(binding.state, BindingState::Reset | BindingState::Declined)
                    || is_ipv6 && binding.state.is_ended()
                {
                    let wait = Wait::of_address(view, binding.address);
                    waits.extend(last.zip(wait.filter(Wait::is_of_one_lease)));
                }
            }
            last.and_then(following)
        });
    }
    waits
}

/// Returns the waits that are left.
async fn resume(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Body(Resume { applied_index }): Body<Resume>,
) -> Result<Json<WaitPage>, ApiError> {
    let status = api.backend.status();
    if !status.mode.commits() {
        let reason = format!(
            "the member has no quorum (mode: {}); start another member, or run `leasehold cluster \
             partner-down` first",
            status.mode
        );
        return Err(ApiError::NotNow { reason });
    }
    let lost: Vec<u64> = for_many(&api).iter().filter_map(|wait| wait.member).collect();
    let mut others = status.members.iter().filter(|member| member.id != status.me);
    if let Some(member) = others.find(|member| member.in_contact && lost.contains(&member.id.0)) {
        let reason = format!(
            "{} is still reachable; either power it off or wait for it to return to service",
            member.name
        );
        return Err(ApiError::NotNow { reason });
    }
    version_in_force(&api).await;
    if let Outcome::Refused(refusal) =
        commit(&api, Command::Resume { base_index: applied_index }).await?
    {
        return Err(ApiError::Refused(refusal));
    }
    tracing::warn!(
        target: targets::API_CLUSTER, event = events::ADMIN_CHANGE, caller = caller.0,
        what = "cluster resume"
    );
    let mut items = for_many(&api);
    // This member notices the end of its own wait a moment later.
    items.retain(|wait| wait.member != Some(status.me.0));
    Ok(Json(WaitPage { items, next: None }))
}
