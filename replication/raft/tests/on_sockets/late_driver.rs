//! A member whose driver thread gets its first turn late, as on a busy machine.

use crate::support::*;
use replication_ledger::{MemberId, Role};
use replication_raft::{Clock, ProductionMember, SystemClock, TokioRuntime};
use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Once};
use std::time::Duration;
use tempfile::TempDir;

/// The system's clock. The driver's first reading takes longer than several attempts to connect.
struct LateForDriver(Once);

impl Clock for LateForDriver {
    fn wall_nanos(&self) -> u64 {
        SystemClock.wall_nanos()
    }

    fn boot_nanos(&self) -> u64 {
        if std::thread::current().name() == Some("driver") {
            self.0.call_once(|| std::thread::sleep(Duration::from_secs(2)));
        }
        SystemClock.boot_nanos()
    }

    fn boot_id(&self) -> u128 {
        SystemClock.boot_id()
    }
}

/// Stops a member without a hand-over of the lead, and returns its address.
async fn abandon(member: ProductionMember) -> String {
    member.abandon().await.expect("stops");
    member.peer_address().to_owned()
}

/// Copies the data directory of a stopped member, once that has closed its files.
async fn copy(data_dir: &Path) -> TempDir {
    drop(open_log(&data_dir.join("log")).await);
    let copy = tempfile::tempdir().expect("a temporary directory");
    let status = Command::new("cp").arg("-aT").args([data_dir, copy.path()]).status();
    assert!(status.expect("cp runs").success());
    copy
}

// proves [AV-R1]
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_starting_leader_exchanges_nothing_with_a_rolled_back_partner() {
    let _machine = crate::ONE_AT_A_TIME.lock().await;
    let (mut members, directories) = crate::cluster(&[Role::Server, Role::Server]).await;
    let (second, first) = (members.remove(1), members.remove(0));
    let second_address = abandon(second).await;
    let older = copy(directories[1].path()).await;

    // Each start takes a new session, which the leader's ledger records. The older disk takes one
    // too, so a single restart would not show the rollback.
    for _ in 0..3 {
        let second = start_on_disk(2, Role::Server, &second_address, directories[1].path()).await;
        in_quorum(&second).await;
        first.transfer_leader(MemberId(1)).await.expect("leads");
        abandon(second).await;
    }
    let first_address = abandon(first).await;

    let second = start_on_disk(2, Role::Server, &second_address, older.path()).await;
    let log_end = second.status().last_log_index;
    let clock = Arc::new(LateForDriver(Once::new()));
    let _first =
        start_with_clock(1, Role::Server, &first_address, directories[0].path(), clock).await;
    let has_entries = || second.status().last_log_index > log_end;
    until::<TokioRuntime>("it is refused", || second.is_replaced() || has_entries()).await;
    assert!(!has_entries(), "the rolled-back member has received entries");
}
