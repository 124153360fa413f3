//! Tests of what moves because a server needs it: the last address of a pool, and client buckets.

use super::*;
use replication_member::plan_last_addresses;

const THIRD: MemberId = MemberId(9);

// proves [AV-Q5]
#[test]
fn the_last_address_goes_to_the_server_that_has_a_client_for_it() {
    let mut cluster = Cluster::new();
    for host in 1..=7 {
        cluster.bind(if host <= 4 { A } else { B }, &format!("10.0.0.{host}"), host);
    }
    let last = ip("10.0.0.8");
    for (owner, needy) in [(B, A), (A, B)] {
        let plan = |starved: &[MemberId], held: &[LeaseKey]| {
            let starved = starved.iter().map(|server| (*server, ip("10.0.0.1")));
            plan_last_addresses(&cluster.table, owner, starved, |_| held.to_vec())
        };
        assert_eq!(plan(&[], &[]), [], "nobody needs it");
        assert_eq!(plan(&[needy], &[last]), [], "it is on offer");
        for command in plan(&[needy], &[]) {
            cluster.done(owner, command);
        }
        cluster.settle(&[A, B]);
        cluster.housekeeping();
        assert_eq!(cluster.owner("10.0.0.8"), Some(Ownership::Owned(needy)));
    }
}

// proves [AV-Q5]
#[test]
fn an_unfinished_move_of_a_lost_server_does_not_block_other_moves() {
    let mut cluster = Cluster::new();
    for host in 1..=3 {
        cluster.bind(A, &format!("10.0.0.{host}"), host);
    }
    cluster.done(B, Command::Disown { range: range("10.0.0.5", "10.0.0.8") });
    let plan = |cluster: &Cluster| {
        let starved = [(THIRD, ip("10.0.0.1"))].into_iter();
        plan_last_addresses(&cluster.table, A, starved, |_| Vec::new())
    };
    let (name, role) = ("third".to_owned(), Role::Server);
    cluster
        .done(A, Command::Enroll { member: THIRD, name, role, server_identifier: None, key: None });
    cluster.done(THIRD, Command::ContactRestored { member: THIRD, session: Session(1) });
    assert_eq!(plan(&cluster), [], "the move may bring addresses");
    cluster.done(A, Command::ContactLost { member: B });
    assert_eq!(plan(&cluster), [Command::Disown { range: range("10.0.0.4", "10.0.0.4") }]);
}

// proves [AV-Q5]
#[test]
fn a_single_address_does_not_go_to_a_stopping_server() {
    let mut cluster = Cluster::new();
    let range = range("10.0.0.8", "10.0.0.8");
    cluster.done(B, Command::Disown { range });
    cluster.settle(&[A, B]);
    for (leaving, owner) in [(&[][..], B), (&[B], A), (&[A, B], B)] {
        let grant = Command::Grant { range, owner: Some(owner) };
        assert_eq!(plan_grants(&cluster.table, leaving), [grant], "{leaving:?}");
    }
}

// proves [AV-Q7]
#[test]
fn a_server_without_client_links_has_no_buckets_while_another_one_has_links() {
    let mut cluster = Cluster::new();
    for (deaf, buckets_of_a) in [(&[A][..], 0), (&[A, B], 128), (&[B], 256), (&[], 128)] {
        if let Some(command) = plan_buckets(cluster.table.globals(), deaf) {
            cluster.done(W, command);
        }
        let owners = cluster.table.globals().buckets.owners();
        assert_eq!(owners.iter().filter(|owner| **owner == A).count(), buckets_of_a, "{deaf:?}");
    }
}
