//! Looks for damage in the history, and salvages one that was set aside.
//!
//! Old records are seldom read. Without this check, their damage would be found when the other members
//! may have lost their copies, too.

use super::{Checkpoint, INTERVAL, with_history};
use crate::process::targets;
use crate::running_member::RunningMember;
use std::time::Duration;
use storage::{CheckPosition, History};
use tokio::time::{Instant, sleep, timeout_at};

/// The time between two checks of the whole history.
const CHECK_PAUSE: Duration = Duration::from_secs(24 * 3600);

/// Checks the history after the start and then daily, at some megabytes per second.
pub(crate) async fn run(member: RunningMember) {
    let (mut position, mut due) = (CheckPosition::default(), Instant::now());
    loop {
        if Instant::now() >= due {
            let from = std::mem::take(&mut position);
            // After damage, the next history is checked from its beginning.
            match with_history(&member, move |history| history.check(&from)).await {
                Ok(Some(next)) => position = next,
                Ok(None) => due = Instant::now() + CHECK_PAUSE,
                Err(_) => {}
            }
        }
        let checkpoint = Checkpoint::now(&member);
        let salvaged = salvage(&member).await;
        sleep(INTERVAL).await;
        if let Err(cause) = salvaged {
            tracing::debug!(target: targets::HISTORY_COPY, event = "history_not_salvaged", cause);
        } else {
            let _ = timeout_at(due, checkpoint.outdated(&member)).await;
        }
    }
}

async fn salvage(member: &RunningMember) -> Result<(), String> {
    let mut rest = with_history(member, History::salvage).await?;
    while let Some(mut salvage) = rest {
        rest = with_history(member, |history| match salvage.next() {
            Some(records) => history.add_records(records).map(|()| Some(salvage)),
            None => history.salvaged().map(|()| None),
        })
        .await?;
    }
    Ok(())
}
