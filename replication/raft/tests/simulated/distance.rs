//! Members at the limits of distance: a round trip of 200 ms, 1 % loss and 1 Mbit/s.

use crate::support::runtime::SimRuntime;
use crate::support::simulated::*;
use crate::support::*;
use openraft::AsyncRuntime;
use parking_lot::Mutex;
use replication_ledger::{Bind, Command, LedgerView, MemberId, Outcome, Role, Settings};
use replication_member::Mode;
use replication_raft::Clock;
use replication_raft::transport::memory::{Link, MemoryNetwork};
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

const FAR: Link =
    Link { latency: Duration::from_millis(100), bytes_per_second: 125_000, loses_one_of: 100 };
const PAIR: &[Role] = &[Role::Server, Role::Server];
const WITH_WITNESS: &[Role] = &[Role::Server, Role::Server, Role::Witness];
/// The roles of a cluster, and the ids of its distant members.
const SHAPES: [(&[Role], &[u64]); 3] =
    [(PAIR, &[2]), (WITH_WITNESS, &[3]), (WITH_WITNESS, &[2, 3])];

fn now() -> Duration {
    Duration::from_nanos(SimClock { skew_millis: 0 }.boot_nanos())
}

/// Runs a story in each shape, after the members have measured their distance.
fn at_a_distance(seeds: u64, story: impl AsyncFn(&Arc<MemoryNetwork>, &[Machine], &str)) {
    for (seed, (roles, distant)) in (1..=seeds).flat_map(|seed| SHAPES.map(|shape| (seed, shape))) {
        SimRuntime::with_seed(seed).block_on(async {
            let network = Arc::new(MemoryNetwork::default());
            let machines = group(&network, roles).await;
            distant.iter().for_each(|id| network.set_link(&address(*id), FAR));
            SimRuntime::sleep(Duration::from_millis(20_000 + seed * 1_137)).await;
            for machine in &machines {
                in_quorum(&machine.member).await;
            }
            story(&network, &machines, &format!("seed {seed}, {roles:?}, {distant:?} far")).await;
            for machine in &machines {
                drop(machine.member.abandon().await);
            }
        });
    }
}

/// Lets a new client ask every 100 ms, and returns the longest time without a lease.
async fn longest_gap(member: &SimMember, time: Duration) -> Duration {
    let (acked_at, end) = (Arc::new(Mutex::new(now())), now() + time);
    let (mut clients, mut longest) = ((1..).zip(owned(member, 1_000)), Duration::ZERO);
    while now() < end {
        let (client, address) = clients.next().expect("it has enough");
        let Command::Bind(bind) = bind(client, address) else { unreachable!() };
        // Without a quorum, a lease must be shorter than the MCLT.
        let bind = Command::Bind(Box::new(Bind { lease_seconds: 600, ..*bind }));
        let noted = Arc::clone(&acked_at);
        let on_outcome = move |outcomes: Vec<_>| {
            if let [Ok(Outcome::Bound { .. })] = outcomes[..] {
                *noted.lock() = now();
            }
        };
        member.propose_many(vec![bind], Box::new(on_outcome));
        SimRuntime::sleep(Duration::from_millis(100)).await;
        longest = longest.max(now() - *acked_at.lock());
    }
    longest
}

// proves [AV-N1]
#[test]
fn the_leader_and_the_modes_stay() {
    at_a_distance(1, async |_, machines, case| {
        let (term, changes) = (machines[0].member.status().term, Arc::new(AtomicU32::new(0)));
        for machine in machines {
            let changes = Arc::clone(&changes);
            machine.member.on_mode(Arc::new(move |mode| {
                changes.fetch_add(u32::from(mode != Mode::Quorum), Ordering::Relaxed);
            }));
        }
        let gap = longest_gap(&machines[1].member, Duration::from_secs(30)).await;
        SimRuntime::sleep(Duration::from_secs(60)).await;
        let found = (machines[0].member.status().term, changes.load(Ordering::Relaxed));
        assert_eq!(found, (term, 0), "{case}");
        assert!(gap < Duration::from_secs(2), "{case}: {gap:?}");
    });
}

// proves [AV-N1]
#[test]
fn the_other_server_serves_within_five_seconds() {
    for lost in [0, 1] {
        at_a_distance(3, async |network, machines, case| {
            for other in machines {
                network.cut(&address(machines[lost].id), &address(other.id));
                network.cut(&address(other.id), &address(machines[lost].id));
            }
            let survivor = &machines[1 - lost].member;
            let gap = longest_gap(survivor, Duration::from_secs(20)).await;
            assert!(gap < Duration::from_secs(5), "{case}, {lost} is lost: {gap:?}");
            let mode = if machines.len() == 2 { Mode::Isolated } else { Mode::Quorum };
            assert_eq!(survivor.mode(), mode, "{case}, {lost} is lost");
        });
    }
}

// proves [AV-N2]
#[test]
fn a_configuration_of_five_megabytes_arrives_from_either_server() {
    for at in [1, 2] {
        at_a_distance(1, async |_, machines, case| {
            let member = &machines.iter().find(|it| it.member.member_id() == MemberId(at));
            let member = &member.expect("it is there").member;
            let before = member.view().globals().settings.clone();
            let replaces_revision = before.revision;
            let settings = Box::new(Settings { source: vec![7; 5_000_000].into(), ..before });
            member.propose_many(
                vec![Command::Configure { replaces_revision, settings }],
                Box::new(drop),
            );
            let has_arrived = |machine: &Machine| {
                let revision = machine.member.view().globals().settings.revision;
                (revision, machine.member.mode()) == (replaces_revision + 1, Mode::Quorum)
            };
            let begun = now();
            while !machines.iter().all(has_arrived) {
                // It needs 40 s to the leader, and as long from there. Then the log must prove itself.
                assert!(now() - begun < Duration::from_secs(110), "{case}, at {at}");
                SimRuntime::sleep(Duration::from_secs(1)).await;
            }
        });
    }
}
