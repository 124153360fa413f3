//! Requests beyond the rate.

use super::*;
use replication_ledger::{LossyRecovery, PartnerDown};
use replication_member::{BeyondRate, Mode, RepeatFacts, SilentReason, beyond_rate};

/// A cluster in which client 1 got 10.0.0.1 for 600 s, 100 s ago.
fn with_lease() -> Cluster {
    let mut cluster = Cluster::new();
    assert!(is_bound(cluster.bind(A, "10.0.0.1", 1)));
    cluster.now += 100;
    cluster
}

/// The facts of A if nothing is wrong.
fn level(cluster: &Cluster) -> RepeatFacts {
    RepeatFacts {
        me: A,
        mode: Mode::Quorum,
        durable_index: cluster.index,
        peers: vec![(B, cluster.index)],
        is_end_pending: false,
    }
}

fn decide(cluster: &Cluster, client: u8, is_extending: bool, facts: RepeatFacts) -> BeyondRate {
    let Command::Bind(bind) = bind("10.0.0.1", client) else { unreachable!() };
    beyond_rate(&cluster.table, &bind, is_extending, time(cluster.now), || facts)
}

// proves [AV-Q10]
#[test]
fn a_repeat_ends_before_the_committed_lease() {
    let mut cluster = with_lease();
    let repeated = decide(&cluster, 1, true, level(&cluster));
    assert!(matches!(repeated, BeyondRate::Repeat { lease_seconds: 490, .. }), "{repeated:?}");
    assert_eq!(decide(&cluster, 2, true, level(&cluster)), BeyondRate::Drop, "another client");
    cluster.now += 495;
    assert_eq!(decide(&cluster, 1, true, level(&cluster)), BeyondRate::Propose, "in the margin");
    cluster.now += 5;
    assert_eq!(decide(&cluster, 1, true, level(&cluster)), BeyondRate::Drop, "it has expired");
}

// proves [AV-Q10]
#[test]
fn a_lease_that_may_be_lost_or_released_must_pass_a_gate() {
    let cluster = with_lease();
    let index = cluster.index;
    let doubtful = [
        RepeatFacts { mode: Mode::Isolated, ..level(&cluster) },
        RepeatFacts { mode: Mode::Silent(SilentReason::NoQuorum), ..level(&cluster) },
        RepeatFacts { durable_index: index - 1, ..level(&cluster) },
        RepeatFacts { is_end_pending: true, ..level(&cluster) },
        RepeatFacts { peers: Vec::new(), ..level(&cluster) },
        RepeatFacts { peers: vec![(B, index + 1)], ..level(&cluster) },
    ];
    for facts in doubtful {
        assert_eq!(decide(&cluster, 1, true, facts.clone()), BeyondRate::Propose, "{facts:?}");
    }
    assert_eq!(decide(&cluster, 1, false, level(&cluster)), BeyondRate::Propose, "a new start");
}

// proves [AV-Q10]
#[test]
fn a_lease_that_the_log_would_not_renew_is_not_repeated() {
    let mut cluster = with_lease();
    let assertion = PartnerDown {
        epoch: 1,
        survivor: A,
        known_index: cluster.index,
        set_aside: Vec::new(),
        ended: Vec::new(),
        lossy: Some(LossyRecovery { lease_seconds_max: 600, authority_over: true }),
    };
    cluster.done(A, Command::AssertPartnerDown(Box::new(assertion)));
    assert_eq!(decide(&cluster, 1, true, level(&cluster)), BeyondRate::Propose);
    assert_eq!(cluster.bind(A, "10.0.0.1", 1), refused(Refusal::UnseenPromises));
}
