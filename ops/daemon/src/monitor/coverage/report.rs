//! What a server tells the other members for the redundancy check.

use crate::questions::Cursor;
use crate::running_member::RunningMember;
use ops_status::report::Abilities;
use replication_ledger::Timestamp;
use serde::{Deserialize, Serialize};
use server_net::SharedPathLog;
use server_rules::coverage::{PathChanges, PathCursor};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// An answer stays below 16 KiB, so that it does not delay heartbeats on a slow link.
const PATHS_PER_ANSWER: usize = 128;

/// One answer of a server.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ServerReport {
    pub(super) process: u64,
    pub(super) abilities: Abilities,
    /// Since when it has had a quorum; `None` without one. Before, its network may have been down.
    pub(super) connected_since: Option<Timestamp>,
    pub(super) changes: PathChanges,
}

/// The source of this server's reports.
#[derive(Clone, Default)]
pub(crate) struct OwnPaths {
    pub(crate) log: SharedPathLog,
    /// `member.relay_coverage` is false.
    pub(super) is_off: bool,
    /// See [`ServerReport::connected_since`]; 0 for none.
    connected_since: Arc<AtomicU64>,
}

impl OwnPaths {
    /// Follows the mode of the member from now on.
    pub(crate) fn follow(&self, running: &RunningMember) {
        let (since, clock) = (Arc::clone(&self.connected_since), running.member.shared_clock());
        running.member.on_mode(Arc::new(move |mode| {
            since.store(if mode.commits() { clock().0 } else { 0 }, Ordering::Relaxed);
        }));
    }

    /// Answers the question of a member.
    pub(crate) fn answer(
        &self,
        cursor: Cursor,
        [has_ipv4, has_ipv6]: [bool; 2],
        running: &RunningMember,
    ) -> Vec<u8> {
        let member = &running.member;
        let process = member.process_of(member.member_id()).unwrap_or_default();
        let after = if cursor.process == process { cursor.paths } else { PathCursor::default() };
        let since = self.connected_since.load(Ordering::Relaxed);
        let (is_stopping, tracks_paths) = (member.is_leaving(), !self.is_off);
        storage::encoding::encode(&ServerReport {
            process,
            abilities: Abilities { has_ipv4, has_ipv6, tracks_paths, is_stopping },
            connected_since: (since > 0).then_some(Timestamp(since)),
            changes: self.log.lock().changes_after(after, PATHS_PER_ANSWER),
        })
    }
}
