//! Returns that make no progress because of a one-way firewall, and those that are merely slow.

use crate::support::runtime::{SimRuntime, elapsed};
use crate::support::simulated::*;
use crate::support::*;
use openraft::AsyncRuntime;
use replication_ledger::{Bind, Command, LeaseKey, LedgerView, MemberId, Outcome, Role};
use replication_member::Mode;
use replication_raft::transport::memory::{Firewall, Link, MemoryNetwork};
use std::sync::Arc;
use std::time::Duration;

const WITH_WITNESS: [Role; 3] = [Role::Server, Role::Server, Role::Witness];

/// Returns a bind whose lease is short enough for an isolated server.
fn short_bind(client: u32, address: LeaseKey) -> Command {
    let Command::Bind(bind) = bind(client, address) else { unreachable!("bind makes binds") };
    Command::Bind(Box::new(Bind { lease_seconds: 600, ..*bind }))
}

/// Returns the longest time for which the server does not serve. With `renewed`, a client renews
/// that lease all the time, and only its replies count.
async fn longest_silence(
    member: &SimMember,
    renewed: Option<LeaseKey>,
    time: Duration,
) -> Duration {
    let end = elapsed() + time;
    let (mut served_at, mut longest) = (elapsed(), Duration::ZERO);
    while elapsed() < end {
        let is_served = match renewed {
            Some(address) => {
                matches!(member.propose(short_bind(1, address)).await, Ok(Outcome::Bound { .. }))
            }
            None => member.mode().serves(),
        };
        longest = longest.max(elapsed() - served_at);
        if is_served {
            served_at = elapsed();
        }
        SimRuntime::sleep(Duration::from_millis(250)).await;
    }
    longest
}

// proves [AV-N2] [AV-D3]
#[test]
fn a_server_behind_a_one_way_firewall_keeps_serving() {
    let cases = [
        (&WITH_WITNESS[..], (2, 1), Firewall::DropsAll, true),
        (&WITH_WITNESS[..], (2, 1), Firewall::RefusesNew, false),
        (&WITH_WITNESS[..], (1, 2), Firewall::DropsAll, true),
        (&WITH_WITNESS[..2], (2, 1), Firewall::DropsNew, true),
    ];
    for (seed, case @ (roles, (from, to), firewall, has_journal)) in (1..).zip(cases) {
        SimRuntime::with_seed(seed).block_on(async {
            let network = Arc::new(MemoryNetwork::default());
            let mut machines = group(&network, roles).await;
            assert_eq!(machines[0].member.leader(), Some(MemberId(1)));
            let address_of_client = owned(&machines[1].member, 1)[0];
            let bound = machines[1].member.propose(short_bind(1, address_of_client)).await;
            assert!(matches!(bound, Ok(Outcome::Bound { .. })), "{bound:?}");
            SimRuntime::sleep(Duration::from_secs(2)).await;
            network.block(&address(from), &address(to), firewall);
            if firewall != Firewall::DropsAll {
                // The restart ends the established connections.
                machines[1].lose_power().await;
            }
            let member = &machines[1].member;
            // In a minute, the timeout of a return reaches its upper limit.
            let time = Duration::from_secs(if seed == 1 { 60 } else { 20 });
            let renewed = has_journal.then_some(address_of_client);
            let silence = longest_silence(member, renewed, time).await;
            assert!(silence < Duration::from_secs(5), "{case:?}: {silence:?}");

            network.heal_all();
            let mode = member.wait_for_mode(Mode::commits, Duration::from_secs(70)).await;
            assert_eq!(mode, Mode::Quorum, "{case:?}");
        });
    }
}

/// Isolates the second server, and lets it grant this many leases.
async fn fill_journal(
    network: &MemoryNetwork,
    machines: &[Machine],
    records: usize,
) -> Vec<LeaseKey> {
    for other in machines.iter().filter(|machine| machine.id != 2) {
        network.cut(&address(other.id), &address(2));
        network.cut(&address(2), &address(other.id));
    }
    let member = &machines[1].member;
    member.wait_for_mode(|mode| mode == Mode::Isolated, TIMEOUT).await;
    let addresses = owned(member, records);
    let binds = (1..).zip(&addresses).map(|(client, at)| short_bind(client, *at));
    member.propose_many(binds.collect(), Box::new(drop));
    SimRuntime::sleep(Duration::from_secs(3)).await;
    addresses
}

// proves [AV-N2] [AV-J6]
#[test]
fn a_large_journal_is_merged_over_a_slow_link_while_renewals_continue() {
    for (bytes_per_second, records) in [(8_000, 600), (125_000, 6_000)] {
        SimRuntime::with_seed(1).block_on(async {
            let network = Arc::new(MemoryNetwork::default());
            let machines = group(&network, &WITH_WITNESS[..2]).await;
            let member = &machines[1].member;
            let addresses = fill_journal(&network, &machines, records).await;

            let latency = Duration::from_millis(20);
            network.set_link(&address(2), Link { latency, bytes_per_second, loses_one_of: 1_000 });
            network.heal_all();
            for (seconds, mode) in [(5, Mode::Isolated), (55, Mode::Quorum)] {
                let time = Duration::from_secs(seconds);
                let silence = longest_silence(member, Some(addresses[0]), time).await;
                assert!(silence < Duration::from_secs(2), "{bytes_per_second} B/s: {silence:?}");
                assert_eq!(member.mode(), mode, "{bytes_per_second} B/s");
            }
            let view = machines[0].member.view();
            assert!(addresses.iter().all(|address| view.binding(*address).is_some()));
        });
    }
}

// proves [AV-J6]
#[test]
fn a_record_whose_replacement_is_lost_in_a_crash_is_still_merged() {
    SimRuntime::with_seed(1).block_on(async {
        let network = Arc::new(MemoryNetwork::default());
        let mut machines = group(&network, &WITH_WITNESS).await;
        let addresses = fill_journal(&network, &machines, 600).await;
        network.heal_all();
        while machines[0].member.view().binding(addresses[0]).is_none() {
            SimRuntime::sleep(Duration::from_micros(100)).await;
        }

        // The other two members can commit a batch without this disk.
        machines[1].hang_disk();
        let renewal = short_bind(101, addresses[100]);
        machines[1].member.propose_many(vec![renewal], Box::new(drop));
        assert_eq!(machines[1].member.mode(), Mode::Isolated);
        SimRuntime::sleep(Duration::from_millis(500)).await;
        machines[1].lose_power().await;

        in_quorum(&machines[1].member).await;
        let view = machines[1].member.view();
        let lost = Vec::from_iter(addresses.iter().filter(|at| view.binding(**at).is_none()));
        assert!(lost.is_empty(), "{lost:?}");
    });
}

// proves [AV-I6]
#[test]
fn after_a_restart_an_unmerged_record_does_not_hide_a_newer_lease() {
    SimRuntime::with_seed(1).block_on(async {
        let network = Arc::new(MemoryNetwork::default());
        let mut machines = group(&network, &WITH_WITNESS).await;
        let lease = owned(&machines[1].member, 1)[0];
        let renew = async |member: &SimMember| {
            let outcome = member.propose(short_bind(1, lease)).await;
            matches!(outcome, Ok(Outcome::Bound { .. }))
        };
        assert!(renew(&machines[1].member).await);
        network.block(&address(2), &address(1), Firewall::DropsAll);
        while !renew(&machines[1].member).await {
            SimRuntime::sleep(Duration::from_millis(250)).await;
        }
        SimRuntime::sleep(Duration::from_secs(3)).await;
        assert!(renew(&machines[0].member).await);
        SimRuntime::sleep(Duration::from_secs(2)).await;
        machines[1].lose_power().await;
        let shown = machines[1].member.with_view(|view| view.binding(lease).cloned());
        assert_eq!(shown.map(|binding| binding.promised_by), Some(MemberId(1)));
    });
}
