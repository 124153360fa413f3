//! Tests of balancing a network with more pools than one plan checks.

use super::*;
use replication_member::PoolRotation;
use replication_member::limits::POOLS_PER_PLAN;

/// Returns a cluster in which A owns every address, and its pools.
fn unbalanced() -> (Cluster, Vec<KeyRange>) {
    let mut cluster = Cluster::new();
    let pools = marks::configure_pools(&mut cluster, 2 * POOLS_PER_PLAN + 1);
    for (range, ownership) in Vec::from_iter(cluster.table.globals().ownership.iter()) {
        if ownership == Ownership::Owned(B) {
            cluster.apply_unchecked(B, Session(1), Command::Disown { range });
        }
    }
    cluster.settle(&[A, B]);
    cluster.done(W, Command::Grant { range: range("10.0.0.0", "10.255.255.255"), owner: Some(A) });
    (cluster, pools)
}

/// Returns the pools of which the next plan gives addresses away.
fn next_plan(
    rotation: &mut PoolRotation,
    cluster: &Cluster,
    starved: &[KeyRange],
) -> Vec<KeyRange> {
    let starved = starved.iter().map(KeyRange::first_address);
    let pool_of = |command| match command {
        Command::Disown { range } => {
            replication_ledger::Layout::of(&cluster.table).pool_of(range.first_address())
        }
        _ => None,
    };
    let plan = rotation.plan_disowns(&cluster.table, A, starved, |_| Vec::new());
    plan.into_iter().map(|command| pool_of(command).expect("it disowns part of a pool")).collect()
}

#[test]
fn every_pool_is_balanced_in_turn() {
    let (cluster, pools) = unbalanced();
    let mut rotation = PoolRotation::default();
    for expected in pools.chunks(POOLS_PER_PLAN).cycle().take(4) {
        assert_eq!(next_plan(&mut rotation, &cluster, &[]), expected);
    }
}

// proves [AV-Q5]
#[test]
fn a_pool_with_a_waiting_client_goes_first_in_any_turn() {
    let (cluster, pools) = unbalanced();
    let last = pools[pools.len() - 1];
    let plan = next_plan(&mut PoolRotation::default(), &cluster, &[last, pools[0], last]);
    assert_eq!(plan, [&[pools[0], last], &pools[1..POOLS_PER_PLAN]].concat());
}
