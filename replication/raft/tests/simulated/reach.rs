//! Only a member to which the others can connect becomes a voter.

use crate::support::runtime::SimRuntime;
use crate::support::simulated::{Machine, SimMember, address, group};
use crate::support::*;
use openraft::AsyncRuntime;
use replication_ledger::{MemberId, Outcome, Role};
use replication_raft::transport::memory::{Firewall, MemoryNetwork};
use replication_raft::{MemberStatus, ReplicationError};
use std::sync::Arc;
use std::time::Duration;

fn seen(at: &SimMember, member: u64) -> Option<MemberStatus> {
    at.status().members.into_iter().find(|seen| seen.id == MemberId(member))
}

async fn serves(machine: &Machine, client: u32) {
    let outcome = machine.member.propose(bind(client, owned(&machine.member, 1)[0])).await;
    assert!(matches!(outcome, Ok(Outcome::Bound { .. })), "{outcome:?}");
}

// proves [AV-Q9]
#[test]
fn a_member_that_one_voter_cannot_reach_gets_no_vote_and_the_pair_goes_on() {
    SimRuntime::with_seed(11).block_on(async {
        let network = Arc::new(MemoryNetwork::default());
        let pair = group(&network, &[Role::Server, Role::Server]).await;
        let third = Machine::new(3, Role::Server, &network, &pair[0].entropy).await;
        let token = pair[0].member.mint_join_token().expect("belongs to a cluster");
        let join = || third.member.join(pair[0].member.peer_address(), &token);

        network.block(&address(2), &address(3), Firewall::DropsNew);
        let refused = join().await.err();
        let names_both = matches!(
            &refused,
            Some(ReplicationError::NotReached { from: MemberId(2), member: MemberId(3), address: at, .. })
                if *at == address(3)
        );
        assert!(names_both, "{refused:?}");
        assert!(seen(&pair[0].member, 3).is_none(), "it was not taken in");

        network.heal_all();
        join().await.expect("its id and the token are as good as before");
        // From now on, member 2 cannot reach it again.
        network.block(&address(2), &address(3), Firewall::DropsNew);
        SimRuntime::sleep(Duration::from_secs(20)).await;
        for (client, machine) in (1..).zip(&pair) {
            let third = seen(&machine.member, 3).expect("is a member");
            assert_eq!((third.voter, third.unreached_from), (false, vec![MemberId(2)]));
            serves(machine, client).await;
        }
        let status = pair[1].member.status();
        let reaches = |from, to| status.reaches(MemberId(from), MemberId(to));
        assert!(seen(&pair[1].member, 3).is_some_and(|third| third.in_contact));
        assert_eq!([reaches(2, 3), reaches(3, 2)], [false, true], "contact in one direction");

        network.heal_all();
        in_quorum(&third.member).await;
        assert!(seen(&pair[0].member, 3).is_some_and(|third| third.voter));
        for machine in pair.iter().chain([&third]) {
            drop(machine.member.abandon().await);
        }
    });
}

#[test]
fn members_that_have_just_met_are_not_called_unreachable() {
    for seed in 1..=5 {
        SimRuntime::with_seed(seed).block_on(async {
            let network = Arc::new(MemoryNetwork::default());
            let pair = group(&network, &[Role::Server, Role::Server]).await;
            SimRuntime::sleep(Duration::from_secs(5)).await;
            let third = Machine::new(3, Role::Witness, &network, &pair[0].entropy).await;
            let token = pair[0].member.mint_join_token().expect("belongs to a cluster");
            third.member.join(pair[0].member.peer_address(), &token).await.expect("it joins");
            for millis in (0..4000).step_by(10) {
                for status in pair.iter().chain([&third]).map(|machine| machine.member.status()) {
                    for member in status.members.iter().filter(|member| member.in_contact) {
                        let (at, from) = (status.me, &member.unreached_from);
                        assert!(from.is_empty(), "{millis} ms, at {at}: {from:?} to {}", member.id);
                    }
                }
                SimRuntime::sleep(Duration::from_millis(10)).await;
            }
            for machine in pair.iter().chain([&third]) {
                drop(machine.member.abandon().await);
            }
        });
    }
}

#[test]
fn a_join_continues_if_the_leader_changes_during_the_connectivity_check() {
    SimRuntime::with_seed(11).block_on(async {
        let network = Arc::new(MemoryNetwork::default());
        let pair = group(&network, &[Role::Server, Role::Server]).await;
        let third = Machine::new(3, Role::Server, &network, &pair[0].entropy).await;
        let first = &pair[0].member;
        let token = first.mint_join_token().expect("belongs to a cluster");
        assert_eq!(first.leader(), Some(MemberId(1)));

        network.block(&address(2), &address(3), Firewall::DropsNew);
        let transfer = async {
            SimRuntime::sleep(Duration::from_millis(500)).await;
            first.transfer_leader(MemberId(2)).await.expect("both servers are running");
            network.heal_all();
        };
        let (joined, ()) = tokio::join!(third.member.join(first.peer_address(), &token), transfer);
        joined.expect("the new leader repeats the check");
    });
}
