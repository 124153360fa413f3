//! Authorizes, runs and audits one command.

use super::server::KeaServer;
use crate::http::auth::callers::Caller;
use crate::http::auth::gate::{Gate, audit_failure, refuse};
use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::handlers::hosts;
use crate::http::handlers::leases::release;
use crate::http::port::CallerConnection;
use crate::process::{events, targets};
use crate::runtime::blocking;
use axum::Json;
use ops_api::tokens::Permission;
use ops_kea::{Answer, Change, Reply, Request, Service};
use std::sync::Arc;

/// A request, and who sent it.
pub(super) struct Context {
    pub(super) server: KeaServer,
    pub(super) gate: Gate,
    pub(super) connection: Arc<CallerConnection>,
    pub(super) caller: Caller,
    pub(super) name: CallerName,
    pub(super) request: Request,
}

impl Context {
    /// Returns one reply for each service.
    pub(super) async fn run(self) -> Vec<Reply> {
        let mut replies = Vec::new();
        for service in &self.request.services {
            replies.push(match self.run_for(service.clone()).await {
                Ok(reply) => reply,
                Err(error) => self.fail(error).await,
            });
        }
        replies
    }

    fn is_change(&self) -> bool {
        ops_kea::is_change::<KeaServer>(&self.request.command)
    }

    fn action(&self) -> String {
        format!("kea {}", self.request.command)
    }

    async fn run_for(&self, service: Service) -> Result<Reply, ApiError> {
        self.check()?;
        let (server, request) = (self.server.clone(), self.request.clone());
        match blocking(move || ops_kea::answer(&server, &request, &service)).await {
            Ok(Answer::Reply(reply)) => Ok(reply),
            Ok(Answer::Change(change)) => Ok(change.reply(&self.commit(change.clone()).await?)),
            Err(reason) => Err(ApiError::BadRequest { reason }),
        }
    }

    fn check(&self) -> Result<(), ApiError> {
        let backend = &self.server.api.backend;
        if self.is_change() {
            self.caller.clone().permitted(Permission::Operate)?;
            // Otherwise stale data could report "not found", which tools take for success.
            let mode = backend.mode();
            if !mode.commits() {
                let reason = format!(
                    "changes need a server with a quorum, but this member's mode is {mode}; use \
                     another server, or see `leasehold status`"
                );
                return Err(ApiError::NotNow { reason });
            }
        }
        backend.incomplete().map_or(Ok(()), |reason| Err(ApiError::Incomplete(reason)))
    }

    async fn fail(&self, error: ApiError) -> Reply {
        let attempt = self.is_change().then(|| (self.name.clone(), self.action()));
        if matches!(error, ApiError::Forbidden { .. }) {
            refuse(&self.gate, &self.connection, &self.action(), attempt, &error).await;
        } else {
            audit_failure(&self.gate, attempt, error.kind().0);
        }
        error.log_if_internal();
        Reply::error(&error.document().detail)
    }

    /// Returns the warnings. The handlers check the caller's label.
    async fn commit(&self, change: Change) -> Result<Vec<String>, ApiError> {
        let (api, what) = (&self.server.api, self.action());
        let origin = hosts::origin(&self.name, self.caller.label.clone(), &what);
        let (name, Json(outcome)) = match change {
            Change::SetHost { host, .. } => {
                (host.name.clone(), hosts::change(api, origin, vec![*host], false).await?)
            }
            Change::RemoveHost(host) => {
                (host.name.clone(), hosts::remove_all(api, origin, &[*host]).await?)
            }
            Change::DeleteLease(lease) => {
                let label = self.caller.label.clone();
                return release::delete(api, self.name.clone(), label, &lease).await;
            }
        };
        tracing::info!(
            target: targets::API_HOSTS, event = events::ADMIN_CHANGE, caller = self.name.0, what,
            name
        );
        let occupied = outcome.occupied.into_iter().map(|it| it.detail);
        let occupied6 = outcome.occupied6.into_iter().map(|it| it.detail);
        let pending =
            occupied.chain(occupied6).map(|detail| format!("not yet in effect: {detail}"));
        Ok(pending.chain(outcome.warnings).collect())
    }
}
