//! Members that have lost their log and their ledger, and come back under their old id.

use crate::support::runtime::SimRuntime;
use crate::support::simulated::*;
use crate::support::*;
use openraft::AsyncRuntime;
use replication_ledger::{LedgerView, MemberId, Outcome, Refusal, Role, waits_for_unseen};
use replication_member::Mode;
use replication_raft::transport::memory::{Firewall, MemoryNetwork};
use std::sync::Arc;
use std::time::Duration;

const THREE: [Role; 3] = [Role::Server; 3];

fn cut(network: &MemoryNetwork, one: u64, other: u64) {
    network.cut(&address(one), &address(other));
    network.cut(&address(other), &address(one));
}

/// Promises some free addresses of a member to new clients.
async fn promise(member: &SimMember, acked: &AckedPromises, count: usize) {
    let before = acked.count();
    for (client, address) in (before as u32..).zip(owned(member, count)) {
        acked.propose(member, client, address, drop);
    }
    until::<SimRuntime>("all are promised", || acked.count() == before + count).await;
}

async fn all_have(machines: &[Machine], acked: &AckedPromises) {
    for machine in machines {
        in_quorum(&machine.member).await;
        acked.all_at(&machine.member).await;
        assert_eq!(machine.member.view().globals().conflicts, 0);
    }
}

async fn stop(machines: &[Machine]) {
    for machine in machines {
        drop(machine.member.abandon().await);
    }
}

#[test]
fn each_member_of_each_shape_comes_back_after_the_loss_of_its_stores() {
    let shapes: [&[Role]; 2] = [&THREE[..2], &[Role::Server, Role::Server, Role::Witness]];
    for (seed, roles) in (1..).zip(shapes) {
        SimRuntime::with_seed(seed).block_on(async {
            let network = Arc::new(MemoryNetwork::default());
            let (mut machines, acked) = (group(&network, roles).await, AckedPromises::default());
            // The first one is damaged twice, so that its session must rise twice.
            for victim in (0..roles.len()).chain([0]) {
                promise(&machines[victim % 2].member, &acked, 10).await;
                machines[victim].lose_stores().await;
                all_have(&machines, &acked).await;
            }
            stop(&machines).await;
        });
    }
}

// proves [AV-F2]
#[test]
fn a_damaged_member_makes_no_quorum_with_one_that_lacks_entries() {
    for has_asked in [false, true] {
        SimRuntime::with_seed(3).block_on(async {
            let network = Arc::new(MemoryNetwork::default());
            let (mut machines, acked) = (group(&network, &THREE).await, AckedPromises::default());
            let leader = machines[0].member.leader().expect("a leader").0;
            let (damaged, behind) = (leader % 3 + 1, (leader + 1) % 3 + 1);
            let place = |id: u64| id as usize - 1;
            let intact = &machines[place(leader)].member;
            until::<SimRuntime>("it owns addresses", || !owned(intact, 1).is_empty()).await;
            cut(&network, behind, leader);
            cut(&network, behind, damaged);
            promise(intact, &acked, 20).await;

            // The leader can answer the question of the damaged member, but send it nothing.
            cut(&network, leader, damaged);
            machines[place(damaged)].lose_stores().await;
            network.heal(&address(behind), &address(damaged));
            network.heal(&address(damaged), &address(behind));
            if has_asked {
                network.heal_all();
                cut(&network, behind, leader);
                network.block(&address(leader), &address(damaged), Firewall::DropsNew);
            }
            SimRuntime::sleep(Duration::from_secs(10)).await;
            assert_ne!(machines[place(behind)].member.leader(), Some(MemberId(behind)));
            assert!(!machines[place(damaged)].member.mode().serves());

            network.heal_all();
            all_have(&machines, &acked).await;
            stop(&machines).await;
        });
    }
}

// proves [AV-F4]
#[test]
fn a_damaged_majority_repairs_itself_and_waits_for_what_it_may_have_lost() {
    for (seed, victims) in (1..).zip([[0, 1], [1, 2], [2, 0]]) {
        SimRuntime::with_seed(seed).block_on(async {
            let network = Arc::new(MemoryNetwork::default());
            let roles = [Role::Server, Role::Server, Role::Witness];
            let (mut machines, acked) = (group(&network, &roles).await, AckedPromises::default());
            promise(&machines[0].member, &acked, 10).await;
            all_have(&machines, &acked).await;
            let free = owned(&machines[1].member, 1)[0];
            [(1, 2), (1, 3), (2, 3)].into_iter().for_each(|(one, other)| cut(&network, one, other));
            for victim in victims {
                machines[victim].lose_stores().await;
            }
            network.heal_all();
            all_have(&machines, &acked).await;
            for machine in &machines[..2] {
                assert!(waits_for_unseen(machine.member.view().globals()), "{victims:?}");
                let outcome = machine.member.propose(bind(99, free)).await;
                assert_eq!(outcome, Ok(Outcome::Refused(Refusal::Disowned)));
            }
            stop(&machines).await;
        });
    }
}

// proves [AV-F2]
#[test]
fn a_repair_does_not_wait_for_a_voter_that_was_removed_meanwhile() {
    SimRuntime::with_seed(5).block_on(async {
        let network = Arc::new(MemoryNetwork::default());
        let roles = [Role::Server, Role::Server, Role::Witness, Role::Server];
        let (mut machines, acked) = (group(&network, &roles).await, AckedPromises::default());
        all_have(&machines, &acked).await;
        [1, 3, 4].into_iter().for_each(|other| cut(&network, 2, other));
        SimRuntime::sleep(Duration::from_secs(5)).await;
        machines[0].member.remove(MemberId(3)).await.expect("the others are a majority");
        drop(machines.remove(2).member.abandon().await);
        machines[1].lose_stores().await;
        network.heal_all();
        all_have(&machines, &acked).await;
        assert!(!waits_for_unseen(machines[1].member.view().globals()));
        stop(&machines).await;
    });
}

// proves [AV-F3]
#[test]
fn an_address_of_a_lost_journal_goes_to_no_other_client() {
    SimRuntime::with_seed(4).block_on(async {
        let network = Arc::new(MemoryNetwork::default());
        let mut machines = group(&network, &THREE[..2]).await;
        let lost = owned(&machines[0].member, 1)[0];
        cut(&network, 1, 2);
        let member = &machines[0].member;
        member.wait_for_mode(|mode| mode == Mode::Isolated, TIMEOUT).await;
        let promised = member.propose(bind(1, lost)).await;
        assert!(matches!(promised, Ok(Outcome::Bound { .. })), "{promised:?}");

        machines[0].lose_stores().await;
        network.heal_all();
        all_have(&machines, &AckedPromises::default()).await;
        SimRuntime::sleep(Duration::from_secs(5)).await;
        for machine in &machines {
            let outcome = machine.member.propose(bind(2, lost)).await;
            assert!(matches!(outcome, Ok(Outcome::Refused(_))), "{outcome:?}");
        }
        stop(&machines).await;
    });
}
