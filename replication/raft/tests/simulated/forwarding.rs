//! Proposals on their way from a follower to the leader.

use crate::support::runtime::SimRuntime;
use crate::support::simulated::{address, group};
use crate::support::*;
use futures_util::future::join;
use openraft::AsyncRuntime;
use replication_ledger::{MemberId, Outcome, Role};
use replication_raft::transport::memory::MemoryNetwork;
use std::sync::Arc;
use std::time::Duration;

#[test]
fn a_proposal_that_was_sent_one_way_and_lost_is_sent_again() {
    SimRuntime::with_seed(3).block_on(async {
        let network = Arc::new(MemoryNetwork::default());
        let pair = group(&network, &[Role::Server, Role::Server]).await;
        let follower = &pair[1].member;
        assert_eq!(follower.status().leader, Some(MemberId(1)));
        let addresses = owned(follower, 2);
        // The leader answers the first proposal, so the second one is sent one way.
        follower.propose(bind(1, addresses[0])).await.expect("an outcome");
        SimRuntime::sleep(Duration::from_millis(3)).await;

        network.cut(&address(2), &address(1));
        let heal = async {
            SimRuntime::sleep(Duration::from_micros(10)).await;
            network.heal_all();
        };
        let (outcome, ()) = join(follower.propose(bind(2, addresses[1])), heal).await;
        assert!(matches!(outcome, Ok(Outcome::Bound { .. })), "{outcome:?}");
        for machine in &pair {
            drop(machine.member.abandon().await);
        }
    });
}
