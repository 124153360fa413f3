//! The task that keeps this member and the cluster in agreement about tokens.

use super::callers::Callers;
use crate::http::state::blocking;
use replication_ledger::{Command, LedgerView, SecretHash};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::time::sleep;

const INTERVAL: Duration = Duration::from_millis(200);

/// Runs until it is aborted. What fails is tried again in the next turn.
pub(crate) async fn run(callers: Arc<Callers>) {
    let mut saved = (0, 0);
    loop {
        sleep(INTERVAL).await;
        let present = {
            let view = callers.member.member.view();
            (view.globals().tokens.removed_index, view.globals().tokens.by_hash.len())
        };
        if present != saved && save_and_tidy(&callers).await {
            saved = present;
        }
        if callers.member.mode().commits() {
            let removed = Vec::from_iter(callers.files.in_force().removed.iter().copied());
            if !removed.is_empty() {
                let _ = callers.commit_removal(removed).await;
            }
            report_uses(&callers).await;
        }
    }
}

/// Writes the cluster's tokens to disk, and takes them out of this member's file.
async fn save_and_tidy(callers: &Callers) -> bool {
    let (files, in_force) = (Arc::clone(&callers.files), callers.files.in_force());
    let adopted: Vec<SecretHash> = {
        let (view, mut uses) = (callers.member.member.view(), callers.uses());
        let tokens = &view.globals().tokens;
        let in_file: Vec<SecretHash> = in_force.others.iter().map(|(hash, _)| hash).collect();
        uses.retain(|hash| tokens.by_hash.contains_key(hash) || in_file.contains(hash));
        in_file.into_iter().filter(|hash| tokens.knows(hash)).collect()
    };
    let is_saved = callers.save().await.is_ok();
    if is_saved && !adopted.is_empty() {
        // The file may be read-only. These entries do not count any more in any case.
        let _ = blocking(move || files.remove(&adopted)).await;
    }
    is_saved
}

async fn report_uses(callers: &Callers) {
    let (member, now) = (&callers.member.member, Instant::now());
    let mut due = callers.uses().due(now);
    due.retain(|(hash, _)| member.view().globals().tokens.by_hash.contains_key(hash));
    if !due.is_empty() && member.propose(Command::RecordTokenUses(due.clone())).await.is_ok() {
        callers.uses().reported(&due, now);
    }
}
