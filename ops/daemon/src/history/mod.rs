//! The tasks that keep this member's history whole.

pub(crate) mod copy;
pub(crate) mod repair;

use crate::running_member::RunningMember;
use std::time::Duration;
use storage::{Archive, History, StorageError};

/// The interval at which the tasks look for work.
const INTERVAL: Duration = Duration::from_millis(200);

/// A moment in the life of the history. Take it before a read, to wait for what that may have missed.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Checkpoint(u64);

impl Checkpoint {
    pub(crate) fn now(member: &RunningMember) -> Checkpoint {
        Checkpoint(member.member.ledger().archive().changes())
    }

    /// Waits until the history has new events, or a gap has opened or closed.
    pub(crate) async fn outdated(self, member: &RunningMember) {
        while self == Checkpoint::now(member) {
            member.member.tick(INTERVAL).await;
        }
    }
}

/// Runs `work` on a thread of its own. The admin port has one thread, which must answer while the
/// disk hangs.
async fn with_archive<T: Send + 'static>(
    member: &RunningMember,
    work: impl FnOnce(&Archive) -> Result<T, StorageError> + Send + 'static,
) -> Result<T, String> {
    let member = member.member.clone();
    let done = tokio::task::spawn_blocking(move || work(member.ledger().archive())).await;
    done.map_err(|error| error.to_string())?.map_err(|error| error.to_string())
}

async fn with_history<T: Send + 'static>(
    member: &RunningMember,
    work: impl FnOnce(&History) -> Result<T, StorageError> + Send + 'static,
) -> Result<T, String> {
    with_archive(member, |archive| archive.with(work)).await
}
