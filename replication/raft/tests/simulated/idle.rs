//! The work of members without clients.

use crate::support::runtime::{SimRuntime, elapsed};
use crate::support::simulated::{Machine, address, group};
use openraft::AsyncRuntime;
use replication_ledger::{MemberId, Role};
use replication_raft::transport::memory::MemoryNetwork;
use std::sync::Arc;
use std::time::Duration;
use storage::LogStore;

/// Checks for five seconds that the clock mark changes every second. Returns how often it was written
/// without an entry.
async fn separate_marks(Machine { log, .. }: &Machine) -> u32 {
    let read = || (log.mark("clocks").expect("readable"), log.bounds().last);
    let (mut separate, mut written_at) = (0, elapsed());
    for _ in 0..500 {
        let (mark, last) = read();
        SimRuntime::sleep(Duration::from_millis(10)).await;
        if read().0 != mark {
            separate += u32::from(read().1 == last);
            written_at = elapsed();
        }
        assert!(elapsed() - written_at <= Duration::from_millis(1_050));
    }
    separate
}

// proves [AV-D2]
#[test]
fn the_clocks_need_their_own_sync_only_while_the_log_stands_still() {
    SimRuntime::with_seed(3).block_on(async {
        let network = Arc::new(MemoryNetwork::default());
        let pair = group(&network, &[Role::Server, Role::Server]).await;
        SimRuntime::sleep(Duration::from_secs(5)).await;
        for machine in &pair {
            assert_eq!(separate_marks(machine).await, 0);
        }
        network.cut(&address(1), &address(2));
        assert!(separate_marks(&pair[1]).await >= 4);
        for machine in &pair {
            drop(machine.member.abandon().await);
        }
    });
}

#[test]
fn tasks_that_start_at_different_times_wake_together() {
    SimRuntime::with_seed(3).block_on(async {
        let pair = group(&Arc::default(), &[Role::Server, Role::Server]).await;
        let (member, period) = (&pair[0].member, Duration::from_millis(200));
        member.tick(5 * period).await;
        let start = elapsed();
        for (round, work_millis) in [(1, 0), (2, 30), (3, 199)] {
            SimRuntime::sleep(Duration::from_millis(work_millis)).await;
            member.tick(period).await;
            assert_eq!((elapsed() - start).as_millis(), round * period.as_millis());
        }
        for machine in &pair {
            drop(machine.member.abandon().await);
        }
    });
}

#[test]
fn an_idle_leader_is_replaced_before_the_other_server_becomes_isolated() {
    let fail_over = async |seed: u64| {
        let network = Arc::new(MemoryNetwork::default());
        let machines = group(&network, &[Role::Server, Role::Server, Role::Witness]).await;
        SimRuntime::sleep(Duration::from_millis(3_000 + seed * 37 % 500)).await;
        for other in [2, 3] {
            network.cut(&address(1), &address(other));
            network.cut(&address(other), &address(1));
        }
        assert_eq!(machines[1].member.status().leader, Some(MemberId(1)));
        let (before, _) = machines[1].member.standing();
        SimRuntime::sleep(Duration::from_millis(1_500)).await;
        let (after, _) = machines[1].member.standing();
        for machine in &machines {
            drop(machine.member.abandon().await);
        }
        assert_eq!(before, after, "seed {seed}");
    };
    (0..8).for_each(|seed| SimRuntime::with_seed(seed).block_on(fail_over(seed)));
}
