//! The steps that need a quorum, which an election or a slow disk can interrupt at any time.
//!
//! Each step is retried, and allows for an earlier attempt that took effect without a response.

use crate::client::{AdminClient, AdminTarget, RequestRefused};
use crate::commands::cluster::{formation, rejoin};
use anyhow::{Result, bail};
use ops_api::config::{CONFIG_PATH, ConfigOutcome};
use ops_api::rejoin::Rejoin;
use std::time::{Duration, Instant};

const RETRY_SECONDS: u64 = 30;

pub(super) fn create(target: &AdminTarget, force: bool) -> Result<()> {
    retry(|| match formation::create(&AdminClient::new(target)?, force) {
        Err(error) if error.is::<RequestRefused>() && has_cluster(target)? => Ok(()),
        created => created.map(drop),
    })
}

pub(super) fn join(target: &AdminTarget, request: &Rejoin) -> Result<()> {
    retry(|| if has_cluster(target)? { Ok(()) } else { rejoin::enter(target, request) })
}

/// Applies the first configuration. Without `If-Match`, the request cannot replace another one.
pub(super) fn configure(api: &AdminClient, text: &str) -> Result<()> {
    let path = format!("{CONFIG_PATH}?message=leasehold%20setup");
    retry(|| match api.put_toml::<ConfigOutcome>(&path, text) {
        // An isolated server refuses with status 409, which must not end the retries.
        Err(error) if error.downcast_ref().is_some_and(RequestRefused::is_temporary) => {
            bail!("cannot apply the configuration: {error}")
        }
        applied => applied.map(drop),
    })
}

fn has_cluster(target: &AdminTarget) -> Result<bool> {
    Ok(formation::status(target)?.cluster.is_some())
}

/// Reports the first failure immediately, because the cause may be a mistyped address.
fn retry(mut attempt: impl FnMut() -> Result<()>) -> Result<()> {
    match attempt() {
        Err(error) if !error.is::<RequestRefused>() => {
            eprintln!("Retrying for up to {RETRY_SECONDS} s after this error: {error:#}");
            formation::retry(Instant::now() + Duration::from_secs(RETRY_SECONDS), attempt)
        }
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use axum::{Json, Router, http::StatusCode, routing::put};
    use clap::{Args, Command, FromArgMatches};
    use ops_api::config::ConfigEffect;
    use std::sync::{Arc, Mutex};

    /// Configures a mock member that responds with each of these statuses in turn.
    fn configure_with(statuses: &'static [u16]) -> Result<()> {
        let statuses = Arc::new(Mutex::new(statuses.iter()));
        let respond = move |_: String| async move {
            let status = *statuses.lock().unwrap().next().unwrap();
            let body = serde_json::json!({
                "type": "", "title": "", "status": status, "detail": "refused",
                "revision": 1, "applied": true, "effect": ConfigEffect::default(),
            });
            (StatusCode::from_u16(status).unwrap(), Json(body))
        };
        let runtime = tokio::runtime::Runtime::new()?;
        let socket = runtime.block_on(tokio::net::TcpListener::bind("127.0.0.1:0"))?;
        let words = ["setup".to_owned(), format!("--admin=http://{}", socket.local_addr()?)];
        let routes = Router::new().route(CONFIG_PATH, put(respond));
        runtime.spawn(axum::serve(socket, routes).into_future());
        let matches = AdminTarget::augment_args(Command::new("setup")).get_matches_from(words);
        configure(&AdminClient::new(&AdminTarget::from_arg_matches(&matches)?)?, "")
    }

    #[test]
    fn the_first_configuration_is_retried_only_after_temporary_errors() {
        configure_with(&[409, 200]).unwrap();
        configure_with(&[503, 200]).unwrap();
        assert!(configure_with(&[428, 200]).unwrap_err().is::<RequestRefused>());
    }
}
