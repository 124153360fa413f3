//! The objects of the revision in force, which are read from its text only once.

use super::change::refusal;
use crate::http::error::ApiError;
use crate::http::handlers::config::stored_text;
use crate::http::state::{Api, blocking};
use ops_config::edit::NetworkObjects;
use replication_ledger::{LedgerView, Octets};
use std::sync::Arc;
use tokio::sync::Mutex;

/// What the handlers of these resources share.
#[derive(Default)]
pub(crate) struct NetworkState {
    /// A stored text with its objects.
    read: Mutex<Option<(Octets, Arc<NetworkObjects>)>>,
    /// Held during a change, so that the callers of one member do not overtake each other.
    pub(super) turn: Mutex<()>,
}

/// Returns the objects in force.
pub(crate) async fn objects(api: &Api) -> Result<Arc<NetworkObjects>, ApiError> {
    let mut read = api.network.read.lock().await;
    let source = api.backend.read(|view| view.globals().settings.source.clone());
    if let Some((_, objects)) = read.as_ref().filter(|(known, _)| *known == source) {
        return Ok(objects.clone());
    }
    let text = stored_text(&source)?;
    let objects = blocking(move || NetworkObjects::read(&text)).await;
    let objects = Arc::new(objects.map_err(|error| refusal(error, None))?);
    *read = Some((source, objects.clone()));
    Ok(objects)
}
