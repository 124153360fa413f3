//! `/v1/cluster/backup`: the whole ledger as a file. With `?keys=true` it also has the keys of the
//! cluster, for a caller that encrypts the file. So only administrators may call it.

use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::openapi::{CHANGE, Operation};
use crate::http::request::{self, Query};
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::last_backup;
use crate::process::{events, targets};
use crate::runtime::{self, blocking};
use axum::Extension;
use axum::body::{Body, Bytes};
use axum::extract::State;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures_util::stream;
use ops_api::cluster::{BACKUP_PATH, BACKUP_REPORT_PATH, BackupReport};
use ops_api::tokens::Permission::Admin;
use replication_raft::ReplicationError;
use serde::Deserialize;
use std::fs::File;
use std::io::{self, Read};
use tokio::sync::mpsc;
use utoipa::IntoParams;

/// Number of bytes that are read from the file at once.
const CHUNK_LEN: usize = 64 << 10;
/// Number of chunks that are read ahead of the caller.
const CHUNKS_AHEAD: usize = 4;

/// The query of a call: the parts of the backup.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
struct BackupQuery {
    /// Include the cluster's secret keys in the backup. Store such a backup encrypted.
    #[serde(default)]
    keys: bool,
    /// Set to false to omit the lease history from the backup.
    history: Option<bool>,
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::get(BACKUP_PATH, "Downloads a backup of the lease database")
            .query::<BackupQuery>()
            .returns_text(200, "application/octet-stream", "The backup file")
            .refuses(CHANGE)
            .route(Admin, send),
        Operation::post(
            BACKUP_REPORT_PATH,
            "Reports a successful backup, which updates the \
                                             metric for the time of the last backup",
        )
        .body::<BackupReport>()
        .returns_nothing()
        .route(Admin, record),
    ]
}

/// Only the caller knows whether the file has arrived intact.
async fn record(
    State(api): State<Api>,
    request::Body(BackupReport { kind }): request::Body<BackupReport>,
) -> Result<StatusCode, ApiError> {
    let (data_dir, seconds) = (api.data_dir.clone(), runtime::now().seconds());
    let recorded = blocking(move || last_backup::record(&data_dir, kind, seconds)).await;
    recorded.map_err(|source| ApiError::NotRecorded { source })?;
    api.shared.record_backup(seconds);
    Ok(StatusCode::NO_CONTENT)
}

async fn send(
    State(api): State<Api>,
    Extension(caller): Extension<CallerName>,
    Query(query): Query<BackupQuery>,
) -> Result<Response, ApiError> {
    let backend = api.backend.clone();
    let made = tokio::task::spawn_blocking(move || {
        backend.backup(query.keys, query.history.unwrap_or(true))
    })
    .await;
    let file = made.map_err(|error| ReplicationError::Stopped { reason: error.to_string() })??;
    tracing::info!(
        target: targets::API_BACKUP, event = events::ADMIN_CHANGE, caller = caller.0,
        what = "cluster backup"
    );
    let (sender, receiver) = mpsc::channel(CHUNKS_AHEAD);
    drop(tokio::task::spawn_blocking(move || read_all(file, &sender)));
    let chunks = stream::unfold(receiver, async |mut receiver: mpsc::Receiver<_>| {
        receiver.recv().await.map(|chunk| (chunk, receiver))
    });
    let kind = [(header::CONTENT_TYPE, "application/octet-stream")];
    Ok((kind, Body::from_stream(chunks)).into_response())
}

/// Sends the file in chunks, until it ends or the caller closes the connection.
fn read_all(mut file: File, sender: &mpsc::Sender<io::Result<Bytes>>) {
    loop {
        let mut chunk = Vec::with_capacity(CHUNK_LEN);
        let read = (&mut file).take(CHUNK_LEN as u64).read_to_end(&mut chunk);
        let over = !matches!(read, Ok(1..));
        let sent = match read {
            Ok(0) => return,
            Ok(_) => sender.blocking_send(Ok(chunk.into())),
            // The connection breaks, so the caller knows that its file is incomplete.
            Err(error) => sender.blocking_send(Err(error)),
        };
        if over || sent.is_err() {
            return;
        }
    }
}
