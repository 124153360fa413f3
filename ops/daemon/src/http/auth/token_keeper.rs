//! The task that keeps this member and the cluster in agreement about tokens and sessions.

use super::callers::Callers;
use crate::http::error::ApiError;
use crate::runtime::blocking;
use replication_ledger::{Command, LedgerView, SecretHash};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::sleep;

const INTERVAL: Duration = Duration::from_millis(200);
/// The pause after a failure of the disk or of the quorum, which the member reports by itself.
const RETRY: Duration = Duration::from_secs(2);

/// Runs until it is aborted.
pub(crate) async fn run(callers: Arc<Callers>) {
    let mut saved = (0, 0);
    loop {
        match turn(&callers, &mut saved).await {
            Ok(()) => callers.member.member.tick(INTERVAL).await,
            Err(_) => sleep(RETRY).await,
        }
    }
}

/// `saved` has the index of the last removal and the number of tokens, as they are on disk.
async fn turn(callers: &Callers, saved: &mut (u64, usize)) -> Result<(), ApiError> {
    let present = {
        let view = callers.member.member.view();
        (view.globals().tokens.removed_index, view.globals().tokens.by_hash.len())
    };
    if present != *saved {
        save_and_tidy(callers).await?;
        *saved = present;
    }
    if callers.member.mode().commits() {
        callers.publish_sign_outs().await;
        callers.finish_removals().await?;
        report_uses(callers).await?;
    }
    Ok(())
}

/// Writes the cluster's tokens to disk, and takes them out of this member's file.
async fn save_and_tidy(callers: &Callers) -> Result<(), ApiError> {
    let (files, in_force) = (Arc::clone(&callers.files), callers.files.in_force());
    let adopted: Vec<SecretHash> = {
        let (view, mut uses) = (callers.member.member.view(), callers.uses());
        let tokens = &view.globals().tokens;
        let in_file: Vec<SecretHash> = in_force.others.iter().map(|(hash, _)| hash).collect();
        uses.retain(|hash| tokens.by_hash.contains_key(hash) || in_file.contains(hash));
        // Scripts read a plain secret from the file, so it stays there until its token is removed.
        let needless = in_force.others.iter().filter(|(hash, token)| {
            let is_needed = token.plain_secret.is_some() && tokens.by_hash.contains_key(hash);
            tokens.knows(hash) && !is_needed
        });
        needless.map(|(hash, _)| hash).collect()
    };
    callers.save().await?;
    if !adopted.is_empty() {
        // The file may be read-only. These entries do not count any more in any case.
        let _ = blocking(move || files.remove(&adopted)).await;
    }
    Ok(())
}

async fn report_uses(callers: &Callers) -> Result<(), ApiError> {
    let (member, now) = (&callers.member.member, Instant::now());
    let mut due = callers.uses().due(now);
    due.retain(|(hash, _)| member.view().globals().tokens.by_hash.contains_key(hash));
    if !due.is_empty() {
        member.propose(Command::RecordTokenUses(due.clone())).await?;
        callers.uses().reported(&due, now);
    }
    Ok(())
}
