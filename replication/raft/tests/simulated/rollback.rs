//! Members that are reverted to a snapshot of their disk, and clones that start from one.

use crate::support::runtime::{SimRuntime, elapsed};
use crate::support::simulated::*;
use crate::support::*;
use openraft::AsyncRuntime;
use replication_ledger::{
    Bind, Command, LeaseKey, LedgerView, MemberId, Outcome, Role, waits_for_unseen,
};
use replication_member::{Mode, Repair, SilentReason};
use replication_raft::Incomplete;
use replication_raft::transport::memory::MemoryNetwork;
use std::sync::Arc;
use std::time::Duration;

const WITH_WITNESS: [Role; 3] = [Role::Server, Role::Server, Role::Witness];
const REPLACED: Mode = Mode::Silent(SilentReason::Replaced);

/// A cluster that has made promises since the snapshots of its machines were taken.
struct Story {
    network: Arc<MemoryNetwork>,
    machines: Vec<Machine>,
    images: Vec<DiskImage>,
    acked: AckedPromises,
}

impl Story {
    async fn begin(roles: &[Role]) -> Story {
        let network = Arc::new(MemoryNetwork::default());
        let machines = group(&network, roles).await;
        SimRuntime::sleep(Duration::from_secs(3)).await;
        let (images, acked) = (machines.iter().map(Machine::image).collect(), Default::default());
        let story = Story { network, machines, images, acked };
        for (client, address) in (100..).zip(owned(&story.machines[0].member, 10)) {
            story.acked.propose(&story.machines[0].member, client, address, drop);
        }
        // The others compare a disk with what they knew up to 20 s ago.
        SimRuntime::sleep(Duration::from_secs(22)).await;
        assert_eq!(story.acked.count(), 10);
        story
    }

    fn member(&self, place: usize) -> &SimMember {
        &self.machines[place].member
    }

    fn cut(&self, one: usize, others: &[usize]) {
        for other in others {
            let [one, other] = [one, *other].map(|place| &self.machines[place].place.host);
            self.network.cut(one, other);
            self.network.cut(other, one);
        }
    }

    async fn revert(&mut self, place: usize) {
        self.machines[place].revert(&self.images[place]).await;
    }

    /// Starts a clone of the second server, as the last machine.
    async fn start_clone(&mut self, takes_over_address: bool) {
        let original = &mut self.machines[1];
        let place = original.place.of_clone(takes_over_address);
        if takes_over_address {
            original.place.listen = "nowhere".to_owned();
        }
        let clone = original.start_copy(&self.images[1], place).await;
        self.machines.push(clone);
    }

    /// Lets time pass, and restarts the members that ask for it.
    async fn run(&mut self, seconds: u64) {
        let end = elapsed() + Duration::from_secs(seconds);
        while elapsed() < end {
            for machine in &mut self.machines {
                if wants_restart(&machine.member).await {
                    machine.lose_power().await;
                }
            }
            SimRuntime::sleep(Duration::from_millis(100)).await;
        }
    }

    /// Returns the address that an isolated server has given to a new client.
    async fn promise_alone(&self, place: usize, client: u32, skipped: usize) -> LeaseKey {
        let member = self.member(place);
        assert_eq!(
            member.wait_for_mode(|mode| mode == Mode::Isolated, TIMEOUT).await,
            Mode::Isolated
        );
        let address = owned(member, 2 * skipped + 1)[skipped];
        assert!(is_granted(member, client, address).await);
        address
    }

    fn assert_recovered(&self, place: usize) {
        let member = self.member(place);
        assert_eq!(member.mode(), Mode::Quorum, "{:#?}", member.status());
        assert_eq!(self.acked.missing_at(member), []);
        assert_eq!(self.incomplete(place), None);
        assert!(matches!(member.status().repair, Some(Repair::KeepsBack { .. })));
    }

    fn incomplete(&self, place: usize) -> Option<Incomplete> {
        self.member(place).incomplete(self.member(place).view().globals())
    }

    fn is_lossy(&self) -> bool {
        waits_for_unseen(self.member(0).view().globals())
    }
}

async fn is_granted(member: &SimMember, client: u32, address: LeaseKey) -> bool {
    let Command::Bind(bind) = bind(client, address) else { unreachable!("bind makes binds") };
    let short = Command::Bind(Box::new(Bind { lease_seconds: 600, ..*bind }));
    matches!(member.propose(short).await, Ok(Outcome::Bound { .. }))
}

fn in_simulation(roles: &[Role], test: impl AsyncFnOnce(&mut Story)) {
    SimRuntime::with_seed(1).block_on(async {
        let mut story = Story::begin(roles).await;
        test(&mut story).await;
        for machine in &story.machines {
            drop(machine.member.abandon().await);
        }
    });
}

// proves [AV-R1] [AV-F2]
#[test]
fn each_member_recovers_from_a_rollback_also_twice_from_one_snapshot() {
    in_simulation(&WITH_WITNESS, async |story| {
        let mut session = 0;
        for victim in [0, 2, 1, 1] {
            story.revert(victim).await;
            // A rebuilt member needs 20 s until it knows the disks of the others again.
            story.run(25).await;
            story.assert_recovered(victim);
            assert!(!story.is_lossy());
            let before = session;
            session = story.member(0).view().globals().members[&MemberId(2)].session.0;
            assert!(victim != 1 || session > before + 1_000, "{before} {session}");
        }
    });
}

// proves [AV-R1] [AV-F4]
#[test]
fn a_rolled_back_majority_recovers_even_if_it_has_formed_a_quorum_meanwhile() {
    for forms_quorum in [false, true] {
        in_simulation(&WITH_WITNESS, async |story| {
            if forms_quorum {
                story.cut(2, &[0, 1]);
            }
            drop(story.member(1).abandon().await);
            story.revert(0).await;
            story.revert(1).await;
            if forms_quorum {
                in_quorum(story.member(0)).await;
                story.network.heal_all();
            }
            story.run(15).await;
            (0..2).for_each(|place| story.assert_recovered(place));
            assert!(story.is_lossy());
            let first = story.member(2).view().bindings_from(LeaseKey::FIRST).next().cloned();
            assert!(is_granted(story.member(1), 100, first.expect("it has leases").address).await);
        });
    }
}

// proves [AV-R1] [AV-F4]
#[test]
fn a_voter_that_does_not_know_of_its_own_rollback_is_not_trusted() {
    in_simulation(&WITH_WITNESS, async |story| {
        story.cut(1, &[0, 2]);
        story.revert(1).await;
        story.revert(0).await;
        story.run(2).await;
        story.network.heal_all();
        story.cut(1, &[2]);
        story.run(10).await;
        assert_eq!(story.member(0).mode(), Mode::Silent(SilentReason::Starting));
        assert_eq!(story.incomplete(0), Some(Incomplete::Rebuilding));
        assert!(story.member(0).is_replaced(), "it has not begun to rebuild");
        story.network.heal_all();
        story.run(15).await;
        (0..2).for_each(|place| story.assert_recovered(place));
        assert!(story.is_lossy());
    });
}

// proves [AV-R2] [AV-F3]
#[test]
fn reused_journal_numbers_are_merged_and_a_lost_journal_is_waited_for() {
    in_simulation(&WITH_WITNESS, async |story| {
        story.cut(1, &[0, 2]);
        story.promise_alone(1, 1, 0).await;
        story.network.heal_all();
        story.run(25).await;
        story.cut(1, &[0, 2]);
        let lost = story.promise_alone(1, 2, 1).await;
        story.revert(1).await;
        let reused = story.promise_alone(1, 3, 5).await;
        story.network.heal_all();
        story.run(15).await;
        story.assert_recovered(1);
        assert!(story.member(0).view().binding(reused).is_some());
        for place in 0..2 {
            assert!(!is_granted(story.member(place), 4, lost).await);
        }
    });
}

// proves [AV-R1]
#[test]
fn a_server_of_a_pair_and_a_removed_member_stay_replaced() {
    for roles in [&WITH_WITNESS[..2], &WITH_WITNESS] {
        in_simulation(roles, async |story| {
            if roles.len() == 3 {
                drop(story.member(1).abandon().await);
                story.run(5).await;
                story.member(0).remove(MemberId(2)).await.expect("the others are a majority");
            }
            story.revert(1).await;
            story.run(10).await;
            assert_eq!(story.member(1).mode(), REPLACED);
            assert!(story.member(0).mode().serves());
        });
    }
}

// proves [AV-R1] [AV-F4]
#[test]
fn while_a_voter_is_missing_the_old_copy_stays_for_a_partner_down() {
    in_simulation(&WITH_WITNESS, async |story| {
        drop(story.member(1).abandon().await);
        story.revert(0).await;
        story.run(10).await;
        story.machines[0].lose_power().await;
        assert_eq!(story.incomplete(0), Some(Incomplete::Rebuilding), "it remembers the rollback");
        drop(story.member(2).abandon().await);
        story.run(2).await;
        let case = story.member(0).partner_down_case().expect("nobody answers");
        assert!(case.lossy);
        let asserted =
            story.member(0).assert_partner_down(case.epoch, true, case.entries_behind, true);
        asserted.await.expect("asserts");
        story.run(5).await;
        assert_eq!(story.member(0).mode(), Mode::Sole);
        assert_eq!(owned(story.member(0), 1), [], "it has forgotten which addresses it gave out");
    });
}

// proves [AV-R1]
#[test]
fn a_clone_stays_replaced_while_its_original_runs() {
    in_simulation(&WITH_WITNESS, async |story| {
        let session =
            |story: &Story| story.member(0).view().globals().members[&MemberId(2)].session;
        let before = session(story);
        story.start_clone(false).await;
        story.run(10).await;
        assert_eq!((story.member(3).mode(), story.member(1).mode()), (REPLACED, Mode::Quorum));
        assert_eq!(session(story), before, "the original was not disturbed");
        assert!(story.member(0).status().reaches(MemberId(3), MemberId(2)));
    });
}

// proves [AV-R1] [AV-F3]
#[test]
fn a_clone_takes_over_from_an_original_that_is_cut_off() {
    in_simulation(&WITH_WITNESS, async |story| {
        story.cut(1, &[0, 2]);
        story.start_clone(true).await;
        story.run(8).await;
        story.assert_recovered(3);
        let of_original = story.promise_alone(1, 1, 0).await;
        for place in [0, 3] {
            assert!(!is_granted(story.member(place), 2, of_original).await);
        }
        story.network.heal_all();
        story.run(2).await;
        assert!(!story.member(1).mode().serves(), "the original is refused at once");
        story.run(8).await;
        assert_eq!((story.member(1).mode(), story.member(3).mode()), (REPLACED, Mode::Quorum));
    });
}
