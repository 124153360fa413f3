//! Wakes tasks when the vote, the leader or the membership changes.
//!
//! openraft's server metrics also change with every message from the leader. Waiting for them
//! directly would wake each task of a follower, and the driver's thread, once per log entry.

use super::RaftHandle;
use super::state_machine::StateMachineStore;
use openraft::AsyncRuntime;
use openraft::async_runtime::watch::{Watch, WatchReceiver, WatchSender};
use openraft::metrics::RaftServerMetrics;

/// Signals each change. It is closed when openraft stops.
pub(crate) type LeadershipChanges<RT> = <<RT as AsyncRuntime>::Watch as Watch>::Receiver<()>;

/// Starts the task that filters openraft's server metrics.
pub(crate) fn watch<RT: AsyncRuntime, S: StateMachineStore>(
    raft: &RaftHandle<RT, S>,
) -> LeadershipChanges<RT> {
    let (sender, receiver) = RT::Watch::channel(());
    let mut metrics = raft.server_metrics();
    drop(RT::spawn(async move {
        let mut known = None;
        loop {
            let all = metrics.borrow_and_update().clone();
            let current = Some(RaftServerMetrics { last_leader_contact: None, ..all });
            if current != known {
                known = current;
                sender.send_if_modified(|()| true);
            }
            if metrics.changed().await.is_err() {
                return;
            }
        }
    }));
    receiver
}
