//! Gives RADIUS accounting access to the stored events.

use crate::running_member::RunningMember;
use replication_raft::DiskLedger;
use server_radius::{Accounting, EventBatch};
use std::sync::Arc;
use storage::EventPage;

/// Creates the accounting of this member.
pub(crate) fn of(running: &RunningMember) -> Accounting<DiskLedger> {
    let reader = running.clone();
    let read = move |after, len| {
        // The member stops after a failure of its disk.
        let EventPage { events, last, missing, may_come } =
            reader.events_after(after, len, true).ok()?;
        Some(EventBatch { events, last, missing, may_come })
    };
    Accounting::new(running.member.clone(), Arc::new(read))
}
