//! Tests of what moves because a server needs it: the last address of a pool, and client buckets.

use super::*;
use replication_member::plan_last_addresses;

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
