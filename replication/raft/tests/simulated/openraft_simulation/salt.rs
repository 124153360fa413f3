//! A hand-over of IPv6 leases to a cluster whose backup is older than its first IPv6 subnet.

use super::machine::{Machine, Surroundings};
use super::network::{Kind, Network};
use super::oracle::Oracle;
use super::requests::Request;
use crate::support::runtime::SimRuntime;
use crate::support::{TIMEOUT, configure, in_quorum, until};
use openraft::AsyncRuntime;
use replication_ledger::{Command, LedgerView, Role, Version};
use replication_member::Mode;
use std::sync::Arc;

// proves [AV-S1]
#[test]
fn a_hand_over_draws_the_salt_that_a_restored_cluster_lacks() {
    SimRuntime::with_seed(1).block_on(async {
        let around = Surroundings { network: Arc::default(), entropy: Arc::default() };
        let mut old = Machine::new(1, Role::Server, 0, &around).await;
        let cluster = old.member.init().await.expect("founds a cluster");
        in_quorum(&old.member).await;
        configure(&old.member).await;
        let is_raised = || old.member.view().globals().version > Version::FIRST;
        until::<SimRuntime>("the version is raised", is_raised).await;
        let backup = old.copy_of_ledger();
        let duid = old.member.view().globals().server_duid();
        assert_eq!(duid[..2], [0, 3], "a new cluster has a DUID-LL");

        // The old cluster has no salt, so its keys are those that the new one must not have.
        let (network, oracle) = (Network { len: 12 }, Oracle::default());
        let settings = Box::new(network.settings(0));
        let configure = Command::Configure { replaces_revision: 1, settings };
        old.member.propose(configure).await.expect("a quorum takes it");
        let lease = network.leases(Kind::Address6)[0];
        Request { client: 1, line: 0, lease_seconds: 60, sent_at: 0 }.propose(&old, lease, &oracle);
        until::<SimRuntime>("it is leased", || oracle.held_by(1, Kind::Address6).is_some()).await;
        let unsalted = lease.key(&*old.member.view()).expect("it has a key");
        old.lose_power().await;

        let restored = Machine::restored(2, cluster, &backup, &around).await.member;
        restored.wait_for_mode(Mode::commits, TIMEOUT).await;
        old.start().await;
        let token = restored.mint_join_token().expect("belongs to a cluster");
        old.member.hand_over(restored.peer_address(), &token).await.expect("hands over");
        let key = lease.binding(&*restored.view()).expect("it was handed over").address;
        assert_ne!(key.ip, unsalted.ip);
        assert_eq!(restored.view().globals().server_duid(), duid);
        old.end_process().await;
        drop(restored.abandon().await);
    });
}
