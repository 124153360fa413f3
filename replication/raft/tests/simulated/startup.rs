//! The state that a member reports immediately after it starts.

use crate::support::runtime::SimRuntime;
use crate::support::simulated::group;
use openraft::AsyncRuntime;
use replication_ledger::Role;
use std::sync::Arc;
use std::time::Duration;

#[test]
fn a_restarted_member_immediately_reports_its_stored_raft_state() {
    SimRuntime::with_seed(3).block_on(async {
        let roles = [Role::Server, Role::Server, Role::Witness];
        let mut machines = group(&Arc::default(), &roles).await;
        for machine in &mut machines {
            SimRuntime::sleep(Duration::from_secs(5)).await;
            let before = machine.member.status();
            machine.lose_power().await;
            let after = machine.member.status();
            assert_eq!(after.members.iter().filter(|member| member.voter).count(), roles.len());
            assert_eq!(after.term, before.term);
            assert!(after.last_log_index >= before.durable_index);
        }
        for machine in &machines {
            drop(machine.member.abandon().await);
        }
    });
}
