//! Draining a member and bringing it back, over real sockets and real disks, in one process.

use crate::support::*;
use replication_ledger::{LeaseKey, LedgerView, MemberId, Outcome, Refusal, Role};
use replication_member::Mode;
use replication_raft::{ProductionMember, ReplicationError, TokioRuntime};
use tempfile::TempDir;

async fn sharing_cluster(roles: &[Role]) -> (Vec<ProductionMember>, Vec<TempDir>) {
    let (members, directories) = crate::cluster(roles).await;
    let second = &members[1];
    let shared = || !owned(second, 1).is_empty() && buckets_of(second, 2) > 0;
    until::<TokioRuntime>("space and clients are shared", shared).await;
    (members, directories)
}

fn buckets_of(at: &ProductionMember, member: u64) -> usize {
    let view = at.view();
    view.globals().buckets.owners().iter().filter(|owner| **owner == MemberId(member)).count()
}

fn voters(at: &ProductionMember) -> Vec<u64> {
    let members = at.status().members;
    members.iter().filter(|member| member.voter).map(|member| member.id.0).collect()
}

/// True if `at` reports the drain of this member as done.
fn is_drained(at: &ProductionMember, member: u64) -> bool {
    let members = at.status().members;
    let drain = members.iter().find(|seen| seen.id == MemberId(member)).and_then(|seen| seen.drain);
    drain.is_some_and(|progress| progress.is_done())
}

async fn bound(at: &ProductionMember, client: u32, address: LeaseKey) {
    let outcome = at.propose(bind(client, address)).await.expect("a quorum takes it");
    assert!(matches!(outcome, Outcome::Bound { .. }), "{outcome:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn either_member_of_a_pair_is_drained_stopped_and_brought_back() {
    let _machine = crate::ONE_AT_A_TIME.lock().await;
    let (mut members, directories) = sharing_cluster(&[Role::Server, Role::Server]).await;
    for leaves in [0, 1, 0] {
        let stays = 1 - leaves;
        let (leaving, staying) = (leaves as u64 + 1, stays as u64 + 1);
        // The member that leaves has the lead first, and the drain is requested at the other one.
        members[stays].transfer_leader(MemberId(leaving)).await.expect("hands over");
        let mine = owned(&members[leaves], 1)[0];
        bound(&members[leaves], leaving as u32, mine).await;
        members[stays].drain(MemberId(leaving)).await.expect("begins");
        members[leaves].drain(MemberId(leaving)).await.expect("a second request succeeds, too");
        let last = members[stays].drain(MemberId(staying)).await.err();
        let refused =
            matches!(last, Some(ReplicationError::Refused { refusal: Refusal::LastServer }));
        assert!(refused, "{last:?}");
        for member in &members {
            until::<TokioRuntime>("it is drained", || is_drained(member, leaving)).await;
            assert_eq!(voters(member), [staying]);
        }
        assert!(owned(&members[leaves], 1).is_empty());
        assert_eq!(buckets_of(&members[stays], leaving), 0);
        let refused = members[stays].transfer_leader(MemberId(leaving)).await.err();
        assert!(matches!(refused, Some(ReplicationError::Drained { .. })), "{refused:?}");
        // A drained member serves the clients that still reach it, until it stops.
        assert_eq!(members[leaves].mode(), Mode::Quorum);
        bound(&members[leaves], leaving as u32, mine).await;

        let stopped = members.remove(leaves);
        let listen = stopped.peer_address().to_owned();
        stopped.stop().await.expect("stops");
        drop(stopped);
        let left = &members[0];
        for client in 100..110 {
            bound(left, client, owned(left, 1)[0]).await;
        }
        let away = left.undrain(MemberId(leaving)).await.err();
        assert!(matches!(away, Some(ReplicationError::NotInContact { .. })), "{away:?}");
        let path = directories[leaves].path();
        members.insert(leaves, start_on_disk(leaving, Role::Server, &listen, path).await);
        in_quorum(&members[leaves]).await;
        bound(&members[leaves], leaving as u32, mine).await;
        assert_eq!(voters(&members[stays]), [staying], "its drain has not ended yet");

        members[leaves].undrain(MemberId(leaving)).await.expect("comes back");
        members[stays].undrain(MemberId(leaving)).await.expect("a second request succeeds, too");
        for member in &members {
            until::<TokioRuntime>("both vote", || voters(member) == [1, 2]).await;
            until::<TokioRuntime>("it has clients", || buckets_of(member, leaving) == 128).await;
        }
        let has_space = || !owned(&members[leaves], 1).is_empty();
        until::<TokioRuntime>("it has space", has_space).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn with_a_witness_a_drained_member_goes_on_voting() {
    let _machine = crate::ONE_AT_A_TIME.lock().await;
    let roles = [Role::Server, Role::Server, Role::Witness];
    let (members, _directories) = sharing_cluster(&roles).await;
    let nothing = members[0].drain(MemberId(3)).await.err();
    assert!(matches!(nothing, Some(ReplicationError::DrainedWitness { .. })), "{nothing:?}");
    let nobody = members[1].undrain(MemberId(7)).await.err();
    assert!(matches!(nobody, Some(ReplicationError::NoSuchMember { .. })), "{nobody:?}");
    members[1].transfer_leader(MemberId(1)).await.expect("hands over");
    members[1].drain(MemberId(1)).await.expect("begins");
    until::<TokioRuntime>("it is drained", || is_drained(&members[2], 1)).await;
    assert_eq!(voters(&members[2]), [1, 2, 3]);
    assert_eq!(members[2].leader(), Some(MemberId(2)), "a server before a witness");
    members[0].stop().await.expect("stops");
    let address = owned(&members[1], 1)[0];
    bound(&members[1], 1, address).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drain_is_given_up_when_nobody_else_is_left_to_serve() {
    let _machine = crate::ONE_AT_A_TIME.lock().await;
    let roles = [Role::Server, Role::Server, Role::Witness];
    let (members, _directories) = sharing_cluster(&roles).await;
    members[0].drain(MemberId(1)).await.expect("begins");
    until::<TokioRuntime>("it is drained", || is_drained(&members[0], 1)).await;
    members[1].abandon().await.expect("stops");
    let serves_again = || {
        let view = members[0].view();
        view.globals().draining.is_empty()
    };
    until::<TokioRuntime>("the drain is given up", serves_again).await;
    until::<TokioRuntime>("it has all clients", || buckets_of(&members[0], 1) == 256).await;
}
