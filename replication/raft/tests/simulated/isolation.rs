//! Members without a quorum: their promises are kept, get into the log later, and no other client
//! gets their addresses.

use crate::support::runtime::SimRuntime;
use crate::support::simulated::*;
use crate::support::*;
use openraft::AsyncRuntime;
use replication_ledger::{
    AutoPartnerDown, Bind, Command, LeaseKey, LedgerView, MemberId, Outcome, Refusal, Role,
    Settings,
};
use replication_member::Mode;
use replication_raft::ProposeError;
use replication_raft::transport::memory::MemoryNetwork;
use std::sync::Arc;
use std::time::Duration;
use storage::LogStore;

/// With the default MCLT, a test that waits for its end would simulate an hour of heartbeats.
const SHORT_MCLT: Duration = Duration::from_secs(180);

/// Configures [`SHORT_MCLT`] and these other settings, and waits until the waits use it.
async fn shorten_mclt(member: &SimMember, settings: Settings) {
    let seconds = SHORT_MCLT.as_secs() as u32;
    let replaces_revision = settings.revision;
    let settings = Box::new(Settings {
        revision: replaces_revision + 1,
        mclt_seconds: seconds,
        mclt_max_seconds: seconds,
        ..settings
    });
    let configure = Command::Configure { replaces_revision, settings };
    member.propose(configure).await.expect("a quorum takes it");
    let has_fallen = || member.view().globals().settings.mclt_max_seconds == seconds;
    until::<SimRuntime>("every server has settled the MCLT", has_fallen).await;
}

fn settings_of(member: &SimMember) -> Settings {
    member.view().globals().settings.clone()
}

fn in_simulation(seed: u64, test: impl Future<Output = ()>) {
    SimRuntime::with_seed(seed).block_on(test);
}

fn cut_off(network: &MemoryNetwork, one: u64, others: &[u64]) {
    for other in others {
        network.cut(&address(one), &address(*other));
        network.cut(&address(*other), &address(one));
    }
}

async fn in_mode(member: &SimMember, expected: Mode) {
    let mode = member.wait_for_mode(|mode| mode == expected, TIMEOUT).await;
    assert_eq!(mode, expected, "{:#?}", member.status());
}

/// Returns a bind as the packet path of a member without a quorum creates it. Its lease is no
/// longer than the member's view allows.
fn short(member: &SimMember, client: u32, at: LeaseKey) -> Command {
    let limit = member.with_view(|view| view.lease_limit_seconds());
    let Command::Bind(long) = bind(client, at) else { unreachable!("bind makes binds") };
    let lease_seconds = limit.map_or(long.lease_seconds, |limit| limit.min(long.lease_seconds));
    Command::Bind(Box::new(Bind { lease_seconds, ..*long }))
}

/// Requests an address for a client. Returns true if the client would get it.
async fn ask(member: &SimMember, client: u32, at: LeaseKey) -> Result<bool, ProposeError> {
    let outcome = member.propose(short(member, client, at)).await?;
    if let Outcome::Refused(refusal) = outcome {
        assert_eq!(refusal, Refusal::NotWhileIsolated, "no client may get a reason");
    }
    Ok(matches!(outcome, Outcome::Bound { .. }))
}

fn client_of(member: &SimMember, at: LeaseKey) -> Option<replication_ledger::ClientKey> {
    member.with_view(|view| view.binding(at).map(|binding| binding.client.clone()))
}

fn key(client: u32) -> replication_ledger::ClientKey {
    let Command::Bind(bind) = bind(client, LeaseKey::FIRST) else {
        unreachable!("bind makes binds")
    };
    bind.client
}

/// Returns a release as the packet path creates it.
fn release(member: &SimMember, address: LeaseKey, client: u32) -> Command {
    let base_index =
        member.with_view(|view| view.binding(address).map_or(0, |binding| binding.changed_index));
    Command::Release { address, client: key(client), base_index }
}

/// Waits until all members are in quorum mode, hold equal ledgers, and have merged their journals.
/// Then stops them.
async fn settled(machines: &[Machine]) {
    for machine in machines {
        in_quorum(&machine.member).await;
    }
    until::<SimRuntime>("journals are empty and ledgers equal", || {
        let views: Vec<_> = machines.iter().map(|machine| machine.member.view()).collect();
        let equal = views.windows(2).all(|pair| {
            let first = LeaseKey::FIRST;
            pair[0].bindings_from(first).eq(pair[1].bindings_from(first))
        });
        equal && machines.iter().all(|machine| machine.log.journal_bounds().first.is_none())
    })
    .await;
    for machine in machines {
        assert_eq!(machine.member.view().globals().conflicts, 0);
        drop(machine.member.abandon().await);
    }
}

const PAIR: [Role; 2] = [Role::Server, Role::Server];

// proves [AV-I1] [AV-I2] [AV-I3] [AV-I5] [AV-I6]
#[test]
fn both_members_of_a_cut_pair_serve_and_merge_when_it_is_healed() {
    in_simulation(1, async {
        let network = Arc::new(MemoryNetwork::default());
        let machines = group(&network, &PAIR).await;
        let (one, two) = (&machines[0].member, &machines[1].member);
        let (mine, theirs) = (owned(one, 3), owned(two, 3));
        assert_eq!(ask(one, 1, mine[0]).await, Ok(true));
        until::<SimRuntime>("it is at both", || client_of(two, mine[0]).is_some()).await;

        cut_off(&network, 1, &[2]);
        in_mode(one, Mode::Isolated).await;
        in_mode(two, Mode::Isolated).await;
        assert_eq!(ask(one, 2, mine[1]).await, Ok(true), "free and its own");
        assert_eq!(ask(one, 3, theirs[1]).await, Ok(false), "the other one's");
        assert_eq!(ask(two, 4, theirs[1]).await, Ok(true));
        assert_eq!(ask(two, 1, mine[0]).await, Ok(true), "a renewal at whichever is reached");
        assert_eq!(ask(two, 5, mine[0]).await, Ok(false), "another client's");
        let release = release(two, mine[0], 1);
        assert!(matches!(two.propose(release).await, Ok(Outcome::Done { .. })));
        assert_eq!(ask(two, 6, mine[0]).await, Ok(false), "a release frees nothing");
        let unknown = |member: &SimMember| member.view().binding(mine[1]).is_none();
        assert!(unknown(one) && unknown(two), "nothing of it is in the log");
        assert_eq!(client_of(one, mine[1]), Some(key(2)), "but leasequeries are answered with it");
        let long = one.propose(bind(7, mine[2])).await.map(|outcome| match outcome {
            Outcome::Bound { .. } => bind(7, mine[2]) == short(one, 7, mine[2]),
            refused => matches!(refused, Outcome::Refused(Refusal::NotWhileIsolated)),
        });
        assert_eq!(long, Ok(true), "what was decided for longer than is allowed is not promised");

        network.heal_all();
        for machine in &machines {
            in_quorum(&machine.member).await;
        }
        for machine in &machines {
            let known = |at| client_of(&machine.member, at);
            assert_eq!(known(mine[1]), Some(key(2)));
            assert_eq!(known(theirs[1]), Some(key(4)));
        }
        settled(&machines).await;
    });
}

// proves [AV-E2]
#[test]
fn a_survivor_of_a_pair_asserts_by_itself_only_if_it_is_the_one_that_may_and_after_that_time() {
    const WAIT: Duration = Duration::from_secs(600);
    let check = |named: u64| {
        let may_assert = named == 1;
        in_simulation(3, async move {
            let network = Arc::new(MemoryNetwork::default());
            let mut machines = group(&network, &PAIR).await;
            let one = machines[0].member.clone();
            let mut settings = one.view().globals().settings.clone();
            let replaces_revision = settings.revision;
            settings.revision += 1;
            settings.auto_partner_down =
                Some(AutoPartnerDown { member: MemberId(named), seconds: 600 });
            let settings = Box::new(settings);
            let configure = Command::Configure { replaces_revision, settings };
            one.propose(configure).await.expect("a quorum takes it");
            drop(machines[1].member.abandon().await);
            in_mode(&one, Mode::Isolated).await;
            SimRuntime::sleep(WAIT - Duration::from_secs(5)).await;
            assert_eq!(one.mode(), Mode::Isolated, "too early");
            let restart = SimRuntime::timeout(Duration::from_secs(60), one.wants_restart());
            assert_eq!(restart.await.is_ok(), may_assert);
            if may_assert {
                machines[0].lose_power().await;
                in_mode(&machines[0].member, Mode::Sole).await;
            }
            drop(machines[0].member.abandon().await);
        });
    };
    check(1);
    check(2);
}

// proves [AV-I4] [AV-I5]
#[test]
fn isolated_promises_survive_a_loss_of_power_and_stay_bounded() {
    in_simulation(2, async {
        let network = Arc::new(MemoryNetwork::default());
        let mut machines = group(&network, &PAIR).await;
        let settings = Settings { waits_after_restart: true, ..settings_of(&machines[0].member) };
        shorten_mclt(&machines[0].member, settings).await;
        cut_off(&network, 1, &[2]);
        let mine = owned(&machines[0].member, 2);
        in_mode(&machines[0].member, Mode::Isolated).await;
        assert_eq!(ask(&machines[0].member, 1, mine[0]).await, Ok(true));
        machines[0].lose_power().await;
        let one = machines[0].member.clone();
        in_mode(&one, Mode::Isolated).await;
        assert_eq!(client_of(&one, mine[0]), Some(key(1)));
        assert_eq!(ask(&one, 1, mine[0]).await, Ok(true), "its client renews");
        // A member of a pair that waits after a restart may promise for one MCLT more. That is counted from
        // the last moment at which it was running.
        SimRuntime::sleep(SHORT_MCLT).await;
        in_mode(&one, Mode::Silent(replication_member::SilentReason::Starting)).await;
        assert_eq!(
            client_of(&one, mine[0]),
            Some(key(1)),
            "leasequeries are answered all the same"
        );
        in_mode(&machines[1].member, Mode::Isolated).await;
        network.heal_all();
        settled(&machines).await;
    });
}

// proves [AV-I7]
#[test]
fn only_a_partner_with_a_cluster_stops_a_restarted_server() {
    for (has_cluster, expected) in
        [(false, Mode::Isolated), (true, Mode::Silent(replication_member::SilentReason::Starting))]
    {
        in_simulation(2, async {
            let network = Arc::new(MemoryNetwork::default());
            let mut machines = group(&network, &PAIR).await;
            shorten_mclt(&machines[0].member, settings_of(&machines[0].member)).await;
            let mine = owned(&machines[0].member, 1)[0];
            assert_eq!(ask(&machines[0].member, 1, mine).await, Ok(true));
            SimRuntime::sleep(Duration::from_secs(2)).await;
            cut_off(&network, 1, &[2]);
            machines[1].reinstall().await;
            if has_cluster {
                machines[1].member.init().await.expect("founds another cluster");
            }
            network.heal_all();
            machines[0].lose_power().await;
            SimRuntime::sleep(SHORT_MCLT + Duration::from_secs(5)).await;
            assert_eq!(machines[0].member.mode(), expected);
            if !has_cluster {
                assert_eq!(ask(&machines[0].member, 1, mine).await, Ok(true), "its client renews");
                assert_partner_down(&mut machines[0], false).await;
                in_mode(&machines[0].member, Mode::Sole).await;
            }
        });
    }
}

// proves [AV-I4] [AV-Q9]
#[test]
fn a_server_that_can_be_outvoted_serves_until_its_anchor_is_an_mclt_old() {
    in_simulation(3, async {
        let network = Arc::new(MemoryNetwork::default());
        let machines = group(&network, &[Role::Server, Role::Server, Role::Witness]).await;
        let two = &machines[1].member;
        shorten_mclt(two, settings_of(two)).await;
        let seconds = SHORT_MCLT.as_secs();
        SimRuntime::sleep(Duration::from_secs(5)).await;
        let theirs = owned(two, 3);
        cut_off(&network, 2, &[1, 3]);
        in_mode(two, Mode::Isolated).await;
        assert_eq!(ask(two, 1, theirs[0]).await, Ok(true));
        in_mode(&machines[0].member, Mode::Quorum).await;
        SimRuntime::sleep(Duration::from_secs(seconds - 60)).await;
        in_mode(two, Mode::Isolated).await;
        let limit = two.with_view(|view| view.lease_limit_seconds());
        assert!(limit.is_some_and(|limit| limit <= 60), "{limit:?}");
        assert_eq!(ask(two, 1, theirs[0]).await, Ok(true));
        SimRuntime::sleep(Duration::from_secs(60)).await;
        in_mode(two, Mode::Silent(replication_member::SilentReason::NoQuorum)).await;
        assert!(ask(two, 2, theirs[1]).await.is_err());
        network.heal_all();
        settled(&machines).await;
    });
}

#[test]
fn a_pair_does_not_wait_for_a_process_whose_machine_says_that_it_is_gone() {
    let check = |seed: u64, survivor: usize| {
        in_simulation(seed, async {
            let network = Arc::new(MemoryNetwork::default());
            let machines = group(&network, &PAIR).await;
            let (survivor, other) = (&machines[survivor].member, &machines[1 - survivor]);
            drop(other.member.abandon().await);
            let now = || replication_raft::Clock::boot_nanos(&SimClock { skew_millis: 0 });
            let stopped_at = now();
            in_mode(survivor, Mode::Isolated).await;
            let took = Duration::from_nanos(now() - stopped_at);
            assert!(took < Duration::from_millis(300), "{took:?}");
        });
    };
    check(4, 0);
    check(5, 1);
}

#[test]
fn what_waited_at_a_leader_when_it_lost_its_quorum_is_not_done_when_that_is_back() {
    in_simulation(10, async {
        let network = Arc::new(MemoryNetwork::default());
        let machines = group(&network, &PAIR).await;
        let one = &machines[0].member;
        assert_eq!(one.leader(), Some(one.member_id()));
        let mine = owned(one, 2 * replication_raft::limits::ENTRIES_IN_FLIGHT_MAX);
        cut_off(&network, 1, &[2]);
        // The commands are proposed one after the other. The first ones are in log entries, the
        // last one waits at the leader.
        for (client, address) in (1..).zip(&mine) {
            one.propose_many(vec![bind(client, *address)], Box::new(drop));
            SimRuntime::sleep(Duration::from_millis(2)).await;
        }
        in_mode(one, Mode::Isolated).await;
        network.heal_all();
        in_quorum(one).await;
        assert_eq!(client_of(one, mine[0]), Some(key(1)), "what was in the log is committed");
        assert_eq!(client_of(one, mine[mine.len() - 1]), None);
        settled(&machines).await;
    });
}

/// Asserts partner-down at this machine, and starts the member again as its process would.
async fn assert_partner_down(machine: &mut Machine, lossy: bool) {
    until::<SimRuntime>("the others are out of contact", || {
        machine.member.partner_down_case().is_ok()
    })
    .await;
    let case = machine.member.partner_down_case().expect("nobody answers");
    assert_eq!((case.lossy, case.authority_over), (lossy, false), "{case:?}");
    let other = machine.member.assert_partner_down(case.epoch + 1, lossy, 0, false).await;
    assert!(other.is_err(), "only exactly what was shown can be confirmed");
    let asserted =
        machine.member.assert_partner_down(case.epoch, lossy, case.entries_behind, false);
    asserted.await.expect("asserts");
    machine.lose_power().await;
}

#[test]
fn nobody_who_answers_is_asserted_to_be_down() {
    in_simulation(6, async {
        let network = Arc::new(MemoryNetwork::default());
        let machines = group(&network, &PAIR).await;
        assert!(machines[0].member.partner_down_case().is_err());
        // Member 1 receives nothing from member 2, but member 2 is running.
        network.cut(&address(2), &address(1));
        in_mode(&machines[0].member, Mode::Isolated).await;
        network.heal_all();
        let refused = machines[0].member.assert_partner_down(1, false, 0, false).await;
        assert!(refused.is_err(), "{refused:?}");
    });
}

#[test]
fn a_survivor_serves_in_full_after_an_assertion_and_takes_over_what_the_other_promised() {
    in_simulation(7, async {
        let network = Arc::new(MemoryNetwork::default());
        let mut machines = group(&network, &PAIR).await;
        shorten_mclt(&machines[0].member, settings_of(&machines[0].member)).await;
        let (mine, theirs) = (owned(&machines[0].member, 3), owned(&machines[1].member, 3));
        assert_eq!(ask(&machines[1].member, 1, theirs[0]).await, Ok(true));
        cut_off(&network, 1, &[2]);
        in_mode(&machines[0].member, Mode::Isolated).await;
        in_mode(&machines[1].member, Mode::Isolated).await;
        assert_eq!(ask(&machines[0].member, 2, mine[0]).await, Ok(true));
        assert_eq!(ask(&machines[1].member, 3, theirs[1]).await, Ok(true));
        drop(machines[1].member.abandon().await);

        assert_partner_down(&mut machines[0], false).await;
        let survivor = machines[0].member.clone();
        in_mode(&survivor, Mode::Sole).await;
        assert_eq!(client_of(&survivor, theirs[0]), Some(key(1)), "what was committed is there");
        assert_eq!(client_of(&survivor, mine[0]), Some(key(2)), "and its own journal");
        assert_eq!(ask(&survivor, 1, theirs[0]).await, Ok(true), "its client renews");
        assert_eq!(ask(&survivor, 4, mine[1]).await, Ok(true));
        let early = survivor.propose(bind(5, theirs[1])).await;
        assert!(matches!(early, Ok(Outcome::Refused(_))), "{early:?}");
        SimRuntime::sleep(SHORT_MCLT + Duration::from_secs(120)).await;
        until::<SimRuntime>("their space is given to the survivor", || {
            owned(&survivor, usize::MAX).contains(&theirs[2])
        })
        .await;

        network.heal_all();
        machines[1].lose_power().await;
        let returned = machines[1].member.clone();
        until::<SimRuntime>("it learns of the newer epoch", || returned.is_replaced()).await;
        in_mode(&returned, Mode::Silent(replication_member::SilentReason::Replaced)).await;
        let token = survivor.mint_join_token().expect("belongs to a cluster");
        let handed = returned.hand_over(survivor.peer_address(), &token).await.expect("hands over");
        assert_eq!((handed.records, handed.conflicts), (1, 0));
        let again = returned.hand_over(survivor.peer_address(), &token).await.expect("again");
        assert_eq!((again.records, again.conflicts), (1, 0));

        let newcomer = Machine::new(3, Role::Server, &network, &machines[0].entropy).await;
        newcomer.member.join(survivor.peer_address(), &token).await.expect("joins");
        in_quorum(&newcomer.member).await;
        in_mode(&survivor, Mode::Quorum).await;
        until::<SimRuntime>("space moves to it", || !owned(&newcomer.member, 1).is_empty()).await;
        drop(machines[1].member.abandon().await);
        settled(&[machines.swap_remove(0), newcomer]).await;
    });
}

// proves [AV-E1]
#[test]
fn of_two_members_that_both_asserted_partner_down_one_stops_and_hands_over() {
    in_simulation(12, async {
        let network = Arc::new(MemoryNetwork::default());
        let mut machines = group(&network, &PAIR).await;
        cut_off(&network, 1, &[2]);
        for machine in &mut machines {
            in_mode(&machine.member, Mode::Isolated).await;
            assert_partner_down(machine, false).await;
            in_mode(&machine.member, Mode::Sole).await;
        }
        let promised: Vec<_> = machines.iter().map(|m| owned(&m.member, 1)[0]).collect();
        for (client, (machine, address)) in (1..).zip(machines.iter().zip(&promised)) {
            assert_eq!(ask(&machine.member, client, *address).await, Ok(true));
        }
        network.heal_all();
        let replaced = || machines.iter().filter(|machine| machine.member.is_replaced()).count();
        until::<SimRuntime>("one of them stops", || replaced() == 1).await;
        SimRuntime::sleep(Duration::from_secs(10)).await;
        assert_eq!(replaced(), 1, "the other one goes on");
        let (loser, winner) = match machines[0].member.is_replaced() {
            true => (&machines[0].member, &machines[1].member),
            false => (&machines[1].member, &machines[0].member),
        };
        let token = winner.mint_join_token().expect("belongs to a cluster");
        let handed = loser.hand_over(winner.peer_address(), &token).await.expect("hands over");
        assert!(handed.records >= 1 && handed.conflicts == 0, "{handed:?}");
        for (client, address) in (1..).zip(&promised) {
            assert_eq!(client_of(winner, *address), Some(key(client)), "{address}");
        }
    });
}

/// The survivor is lost, and the member that it replaced is the last copy.
#[test]
fn a_replaced_member_can_begin_an_epoch_when_nobody_else_is_left() {
    in_simulation(13, async {
        let network = Arc::new(MemoryNetwork::default());
        let mut machines = group(&network, &PAIR).await;
        let mine = owned(&machines[0].member, 2);
        assert_eq!(ask(&machines[0].member, 1, mine[0]).await, Ok(true));
        // By then its disk shows that this is committed.
        SimRuntime::sleep(Duration::from_secs(3)).await;
        drop(machines[1].member.abandon().await);
        in_mode(&machines[0].member, Mode::Isolated).await;
        assert_partner_down(&mut machines[0], false).await;
        in_mode(&machines[0].member, Mode::Sole).await;
        machines[1].lose_power().await;
        let replaced = machines[1].member.clone();
        until::<SimRuntime>("it learns of the newer epoch", || replaced.is_replaced()).await;
        drop(machines[0].member.abandon().await);
        until::<SimRuntime>("the others are out of contact", || {
            replaced.partner_down_case().is_ok()
        })
        .await;
        let case = replaced.partner_down_case().expect("nobody answers");
        assert!(case.lossy, "the other one may have promised more: {case:?}");
        let asserted =
            replaced.assert_partner_down(case.epoch, case.lossy, case.entries_behind, true);
        asserted.await.expect("asserts");
        machines[1].lose_power().await;
        let last = machines[1].member.clone();
        in_mode(&last, Mode::Sole).await;
        assert_eq!(ask(&last, 1, mine[0]).await, Ok(true), "its client renews");
    });
}

#[test]
fn the_conflict_that_follows_a_false_assertion_is_kept_and_shown() {
    in_simulation(8, async {
        let network = Arc::new(MemoryNetwork::default());
        let mut machines = group(&network, &PAIR).await;
        shorten_mclt(&machines[0].member, settings_of(&machines[0].member)).await;
        let theirs = owned(&machines[1].member, 3);
        cut_off(&network, 1, &[2]);
        in_mode(&machines[0].member, Mode::Isolated).await;
        in_mode(&machines[1].member, Mode::Isolated).await;
        assert_partner_down(&mut machines[0], false).await;
        let survivor = machines[0].member.clone();
        in_mode(&survivor, Mode::Sole).await;
        SimRuntime::sleep(SHORT_MCLT + Duration::from_secs(120)).await;
        until::<SimRuntime>("their space is given to the survivor", || {
            owned(&survivor, usize::MAX).contains(&theirs[0])
        })
        .await;
        assert_eq!(ask(&survivor, 1, theirs[0]).await, Ok(true));
        // The other member is not down. In a pair, it may serve without a quorum and without a time
        // limit.
        let other = machines[1].member.clone();
        assert_eq!(ask(&other, 2, theirs[0]).await, Ok(true));

        network.heal_all();
        until::<SimRuntime>("it learns of the newer epoch", || other.is_replaced()).await;
        let token = survivor.mint_join_token().expect("belongs to a cluster");
        let handed = other.hand_over(survivor.peer_address(), &token).await.expect("hands over");
        assert_eq!((handed.records, handed.conflicts), (1, 1));
        let view = survivor.view();
        assert_eq!(view.globals().conflicts, 1);
        let conflict = view.globals().conflict_events.iter().next().expect("it is kept");
        assert_eq!((conflict.address, &conflict.client), (theirs[0], &key(2)));
    });
}

#[test]
fn one_of_three_that_asserts_partner_down_gives_no_address_away_that_others_may_have_promised() {
    in_simulation(9, async {
        let network = Arc::new(MemoryNetwork::default());
        let roles = [Role::Server, Role::Server, Role::Witness];
        let mut machines = group(&network, &roles).await;
        let mine = owned(&machines[0].member, 3);
        assert_eq!(ask(&machines[0].member, 1, mine[0]).await, Ok(true));
        let release = release(&machines[0].member, mine[0], 1);
        assert!(matches!(machines[0].member.propose(release).await, Ok(Outcome::Done { .. })));
        for gone in [1, 2] {
            drop(machines[gone].member.abandon().await);
        }
        in_mode(&machines[0].member, Mode::Isolated).await;
        assert_partner_down(&mut machines[0], true).await;
        let survivor = machines[0].member.clone();
        in_mode(&survivor, Mode::Sole).await;
        assert_eq!(ask(&survivor, 2, mine[1]).await, Ok(true), "free and its own");
        let revived = survivor.propose(bind(1, mine[0])).await;
        assert!(matches!(revived, Ok(Outcome::Refused(_))), "ended goes to nobody: {revived:?}");
    });
}

#[test]
fn whoever_hands_the_leadership_over_stays_in_quorum_mode() {
    in_simulation(10, async {
        let network = Arc::new(MemoryNetwork::default());
        let machines = group(&network, &PAIR).await;
        let modes: Arc<parking_lot::Mutex<Vec<Mode>>> = Arc::default();
        for machine in &machines {
            let modes = Arc::clone(&modes);
            machine.member.on_mode(Arc::new(move |mode| modes.lock().push(mode)));
        }
        // The first member has led from the beginning, and has never followed another leader.
        for to in [2, 1, 2] {
            machines[0].member.transfer_leader(MemberId(to)).await.expect("hands over");
            SimRuntime::sleep(Duration::from_secs(3)).await;
        }
        assert_eq!(*modes.lock(), [Mode::Quorum; 2], "only what both were in at first");
    });
}

#[test]
fn a_member_that_was_removed_while_isolated_learns_of_it_and_promises_nothing_more() {
    in_simulation(11, async {
        let network = Arc::new(MemoryNetwork::default());
        let machines = group(&network, &[Role::Server, Role::Server, Role::Witness]).await;
        let two = &machines[1].member;
        let theirs = owned(two, 1)[0];
        cut_off(&network, 2, &[1, 3]);
        in_mode(two, Mode::Isolated).await;
        machines[0].member.remove(MemberId(2)).await.expect("two are a quorum of three");
        assert_eq!(ask(two, 1, theirs).await, Ok(true), "it does not know, and its authority runs");
        network.heal_all();
        in_mode(two, Mode::Silent(replication_member::SilentReason::Replaced)).await;
        assert!(ask(two, 1, theirs).await.is_err());
    });
}
