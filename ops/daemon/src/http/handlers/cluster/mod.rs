//! `/v1/cluster`: shows and changes the members.

mod authority;
mod backup;
mod partner_down;
mod redundancy;
mod rejoin;
mod timeline;

use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::handlers::freshness::Freshness;
use crate::http::openapi::{CHANGE, MEMBERSHIP, Operation};
use crate::http::request::{Body, Query};
use crate::http::routes::Route;
use crate::http::state::{Api, commit, version_in_force};
use crate::process::{events, targets};
use axum::extract::State;
use axum::{Extension, Json};
use ops_api::cluster::{
    ADDRESS_PATH, CLUSTER_PATH, Cluster, DRAIN_PATH, DrainRequest, HandedOver, INIT_PATH,
    JOIN_PATH, JOIN_TOKEN_PATH, Join, JoinToken, Joined, LEGACY_OUTPUT_PATH, LegacyOutput,
    NewAddress, REMOVE_PATH, TRANSFER_PATH, TargetMember, Transferred, UNDRAIN_PATH,
};
use ops_api::tokens::Permission::{Admin, Operate, Read};
use replication_ledger::{Command, DrainPlan, MemberId, Outcome};
use replication_member::Mode;
use replication_raft::ReplicationError;
use replication_raft::limits::JOIN_TOKEN_LIFETIME;
use serde::Deserialize;
use std::net::ToSocketAddrs;
use utoipa::IntoParams;

/// The query parameters.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct InitQuery {
    /// Create the cluster even if members of an existing cluster are connecting to this member.
    force: bool,
}

/// The query parameters.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
struct TokenQuery {
    /// The name of a removed member to readmit. That member can then join automatically, using its
    /// `[bootstrap]` settings instead of the join token. The invitation can be used only once.
    invite: Option<String>,
}

pub(super) fn routes() -> Vec<Route> {
    let own = vec![
        Operation::get(CLUSTER_PATH, "Shows the status of the cluster and its members")
            .added_query::<Freshness>()
            .returns::<Cluster>()
            .route(Read, show),
        Operation::post(
            ADDRESS_PATH,
            "Sets the address that this member uses to reach another member",
        )
        .body::<NewAddress>()
        .returns::<Cluster>()
        .refuses(MEMBERSHIP)
        .route(Admin, address),
        Operation::post(INIT_PATH, "Creates a new single-member cluster on this server")
            .added_query::<InitQuery>()
            .returns::<Cluster>()
            .refuses(MEMBERSHIP)
            .route(Admin, init),
        Operation::post(JOIN_TOKEN_PATH, "Creates a one-time join token")
            .added_query::<TokenQuery>()
            .returns::<JoinToken>()
            .refuses(MEMBERSHIP)
            .route(Admin, token),
        Operation::post(JOIN_PATH, "Adds this member to an existing cluster")
            .body::<Join>()
            .returns::<Joined>()
            .refuses(MEMBERSHIP)
            .route(Admin, join),
        Operation::post(TRANSFER_PATH, "Transfers leadership to another member")
            .body::<TargetMember>()
            .returns::<Transferred>()
            .refuses(MEMBERSHIP)
            .route(Operate, transfer),
        Operation::post(DRAIN_PATH, "Drains a server before maintenance")
            .body::<DrainRequest>()
            .returns::<Cluster>()
            .refuses(MEMBERSHIP)
            .route(Operate, drain),
        Operation::post(UNDRAIN_PATH, "Returns a drained server to service")
            .body::<TargetMember>()
            .returns::<Cluster>()
            .refuses(MEMBERSHIP)
            .route(Operate, undrain),
        Operation::post(REMOVE_PATH, "Removes a member permanently")
            .body::<TargetMember>()
            .returns::<Cluster>()
            .refuses(MEMBERSHIP)
            .route(Admin, remove),
        Operation::post(
            LEGACY_OUTPUT_PATH,
            "Enables or disables backward-compatible API and CLI output for scripts written \
             before release 0.1.0",
        )
        .body::<LegacyOutput>()
        .returns::<Cluster>()
        .refuses(CHANGE)
        .route(Admin, legacy_output),
    ];
    [
        own,
        authority::routes(),
        partner_down::routes(),
        redundancy::routes(),
        rejoin::routes(),
        backup::routes(),
        timeline::routes(),
    ]
    .into_iter()
    .flatten()
    .collect()
}

async fn show(State(api): State<Api>, Query(freshness): Query<Freshness>) -> Json<Cluster> {
    Json(match freshness.cached() {
        Some(currency) => api.monitor.overview(currency).await.cluster.clone(),
        None => api.monitor.cluster(),
    })
}

async fn address(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Body(NewAddress { member, address }): Body<NewAddress>,
) -> Result<Json<Cluster>, ApiError> {
    if api.backend.status().me == MemberId(member) {
        let reason = format!(
            "`cluster address` sets the address of another member, but this request was sent to \
             member {member} itself; to change its address, edit `peer.advertise` in its \
             member.toml"
        );
        return Err(ApiError::BadRequest { reason });
    }
    api.backend.redirect(MemberId(member), address.clone()).await?;
    let what = "cluster address";
    tracing::info!(
        target: targets::API_CLUSTER, event = events::ADMIN_CHANGE, caller = caller.0, what,
        member, address
    );
    Ok(Json(api.monitor.cluster()))
}

async fn init(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Query(InitQuery { force }): Query<InitQuery>,
) -> Result<Json<Cluster>, ApiError> {
    if !force && let Some(caller) = api.backend.member.existing_cluster().await {
        return Err(ApiError::ClusterExists { caller });
    }
    if !force && api.bootstrap.is_some() && api.backend.member.cluster_id().is_none() {
        let reason = "this member creates or joins its cluster automatically, because member.toml \
                      has a `[bootstrap]` section; `leasehold status` shows what it is waiting for";
        return Err(ApiError::NotNow { reason: reason.to_owned() });
    }
    api.backend.init().await?;
    tracing::info!(
        target: targets::API_CLUSTER, event = events::ADMIN_CHANGE, caller = caller.0,
        what = "cluster init"
    );
    Ok(Json(api.monitor.cluster()))
}

async fn token(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Query(TokenQuery { invite }): Query<TokenQuery>,
) -> Result<Json<JoinToken>, ApiError> {
    let token = api.backend.token().await?;
    if let Some(name) = invite {
        // If this fails, the token still admits the member.
        api.backend.member.invite(&name, JOIN_TOKEN_LIFETIME).await;
    }
    tracing::info!(
        target: targets::API_CLUSTER, event = events::ADMIN_CHANGE, caller = caller.0,
        what = "cluster token"
    );
    Ok(Json(JoinToken { token }))
}

async fn join(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Body(join): Body<Join>,
) -> Result<Json<Joined>, ApiError> {
    if has_joined_automatically(&api, &join.peer).await {
        return Ok(Json(Joined { cluster: api.monitor.cluster(), handed_over: None }));
    }
    let handed_over = api.backend.join(join.peer.clone(), join.token).await?;
    let peer = join.peer;
    tracing::info!(
        target: targets::API_CLUSTER, event = events::ADMIN_CHANGE, caller = caller.0,
        what = "cluster join", peer
    );
    let cluster = api.monitor.cluster();
    let handed_over = handed_over
        .map(|handed| HandedOver { records: handed.records, conflicts: handed.conflicts });
    Ok(Json(Joined { cluster, handed_over }))
}

/// True if `[bootstrap]` has already brought this member into the cluster of `peer`. A script that
/// joins members after a restore must still succeed then.
async fn has_joined_automatically(api: &Api, peer: &str) -> bool {
    let status = api.backend.status();
    let is_out = matches!(status.mode, Mode::Silent(reason) if reason.permits_rejoin());
    if api.bootstrap.is_none() || status.cluster.is_none() || is_out {
        return false;
    }
    let peer = peer.to_owned();
    crate::runtime::blocking(move || {
        let resolve = |address: &str| address.to_socket_addrs().into_iter().flatten();
        let wanted = Vec::from_iter(resolve(&peer));
        let others = status.members.iter().filter(|member| member.id != status.me);
        others.flat_map(|member| resolve(&member.address)).any(|known| wanted.contains(&known))
    })
    .await
}

async fn transfer(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Body(target): Body<TargetMember>,
) -> Result<Json<Transferred>, ApiError> {
    let status = api.backend.status();
    let has_others = status.members.iter().any(|member| member.voter && member.id != status.me);
    if target.member.is_none() && status.cluster.is_some() && !has_others {
        let reason = "this member is the only voter, so no other member can become the leader; add \
                      a member first";
        return Err(ApiError::BadRequest { reason: reason.to_owned() });
    }
    let leader = api.backend.transfer(target.member.map(MemberId)).await?;
    let what = "cluster transfer";
    tracing::info!(
        target: targets::API_CLUSTER, event = events::ADMIN_CHANGE, caller = caller.0, what,
        %leader
    );
    Ok(Json(Transferred { leader: leader.0 }))
}

async fn drain(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Body(request): Body<DrainRequest>,
) -> Result<Json<Cluster>, ApiError> {
    let member = target_or_me(&api, &TargetMember { member: request.member })?;
    if request.until_restart && version_in_force(&api).await < DrainPlan::SINCE {
        let reason = "draining a server until its next restart requires release 0.3.0 on all \
                      members; use a normal drain, and undrain the server after the restart";
        return Err(ApiError::NotNow { reason: reason.to_owned() });
    }
    if !request.force {
        redundancy::check_drain(&api, member).await?;
    }
    api.backend.drain(member, request.until_restart).await?;
    let what = "cluster drain";
    tracing::info!(
        target: targets::API_CLUSTER, event = events::ADMIN_CHANGE, caller = caller.0, what,
        %member
    );
    Ok(Json(api.monitor.cluster()))
}

async fn undrain(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Body(target): Body<TargetMember>,
) -> Result<Json<Cluster>, ApiError> {
    let member = target_or_me(&api, &target)?;
    api.backend.undrain(member).await?;
    let what = "cluster undrain";
    tracing::info!(
        target: targets::API_CLUSTER, event = events::ADMIN_CHANGE, caller = caller.0, what,
        %member
    );
    Ok(Json(api.monitor.cluster()))
}

/// Returns the member that the body names, or this member if it names none.
fn target_or_me(api: &Api, target: &TargetMember) -> Result<MemberId, ApiError> {
    let status = api.backend.status();
    if status.cluster.is_none() {
        return Err(ApiError::Replication(ReplicationError::NotInitialized));
    }
    Ok(target.member.map_or(status.me, MemberId))
}

async fn remove(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Body(target): Body<TargetMember>,
) -> Result<Json<Cluster>, ApiError> {
    let member = target.member.map(MemberId).ok_or_else(|| ApiError::BadRequest {
        reason: "the `member` field is missing; specify the member to remove".to_owned(),
    })?;
    api.backend.remove(member).await?;
    let what = "cluster remove";
    tracing::info!(
        target: targets::API_CLUSTER, event = events::ADMIN_CHANGE, caller = caller.0, what,
        %member
    );
    Ok(Json(api.monitor.cluster()))
}

async fn legacy_output(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Body(LegacyOutput { enabled }): Body<LegacyOutput>,
) -> Result<Json<Cluster>, ApiError> {
    if let Outcome::Refused(refusal) = commit(&api, Command::SetLegacyOutput(enabled)).await? {
        return Err(ApiError::Refused(refusal));
    }
    tracing::info!(
        target: targets::API_CLUSTER, event = events::ADMIN_CHANGE, caller = caller.0,
        what = "cluster legacy-output", enabled
    );
    Ok(Json(api.monitor.cluster()))
}
