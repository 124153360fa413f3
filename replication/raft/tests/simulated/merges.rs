//! The order of the transactions that both servers of a pair have journaled.

use crate::support::runtime::SimRuntime;
use crate::support::simulated::*;
use crate::support::*;
use openraft::AsyncRuntime;
use replication_ledger::{Bind, Command, Details, LeaseKey, LedgerView, Outcome, Role};
use replication_member::Mode;
use replication_raft::transport::memory::MemoryNetwork;
use std::sync::Arc;
use std::time::Duration;

async fn renew_on_line(member: &SimMember, address: LeaseKey, line: u8) {
    let Command::Bind(bind) = bind(1, address) else { unreachable!("bind makes binds") };
    let details = Details::relayed(vec![1, 1, line].into());
    let bind = Bind { details, lease_seconds: 600, ..*bind };
    let outcome = member.propose(Command::Bind(Box::new(bind))).await;
    assert!(matches!(outcome, Ok(Outcome::Bound { .. })), "{outcome:?}");
}

// proves [AV-T1] [AV-T2]
#[test]
fn after_a_partition_a_lease_has_its_newest_line_and_its_true_transaction_time() {
    for (seed, newest) in [(1, 0), (2, 1)] {
        SimRuntime::with_seed(seed).block_on(async {
            let network = Arc::new(MemoryNetwork::default());
            let machines = group(&network, &[Role::Server; 2]).await;
            let lease = owned(&machines[0].member, 1)[0];
            renew_on_line(&machines[0].member, lease, 1).await;
            SimRuntime::sleep(Duration::from_secs(2)).await;
            let cut_at = machines[0].member.lease_time();
            network.cut(&address(1), &address(2));
            network.cut(&address(2), &address(1));
            for (place, line) in [(1 - newest, 2), (newest, 3)] {
                let member = &machines[place].member;
                member.wait_for_mode(|mode| mode == Mode::Isolated, TIMEOUT).await;
                renew_on_line(member, lease, line).await;
                SimRuntime::sleep(Duration::from_secs(20)).await;
            }
            network.heal_all();
            for machine in &machines {
                in_quorum(&machine.member).await;
            }
            SimRuntime::sleep(Duration::from_secs(1)).await;
            for member in machines.iter().map(|machine| &machine.member) {
                let binding = member.view().binding(lease).cloned().expect("it is leased");
                assert_eq!(binding.relay_sub_option(1), Some(&[3][..]), "{binding:?}");
                let ago = member.lease_time().seconds_since(binding.cltt.log_time());
                assert!((20..30).contains(&ago), "the last transaction was {ago} s ago");
                let passed = member.lease_time().seconds_since(cut_at);
                assert!(passed >= 40, "the log's time has advanced by only {passed} s");
                drop(member.abandon().await);
            }
        });
    }
}
