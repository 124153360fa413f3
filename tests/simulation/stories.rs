//! Stories: scripted runs, each with an order of events that only the complete rules survive.
//!
//! Some rules matter only after a few events in one order. For example, a proposal waits in a queue
//! while its server is isolated, or a leader's own log holds it as lost. Random steps cause such an
//! order once in thousands of runs, so a broken rule could stay unnoticed.
//!
//! A story causes the important faults in that order. The seed draws the rest: the members, the
//! times, and the requests of clients. A story must end like any other run: no invariant fails, and
//! the cluster recovers. It does not know which rule a mutation breaks.

use crate::devices::DeviceStory;
use crate::ipv6::stories::Story6;
use crate::leasequery::stories::QueryStory;
use crate::oracle::{ADDRESSES_LEN, HOSTS_LEN, address_of};
use crate::ports::PortStory;
use crate::raft::Message;
use crate::world::{World, trace};
use replication_ledger::{Command, LedgerView, MemberId, Role};

/// A scripted run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Story {
    /// A server proposes, is cut off, crashes before it gets the outcome, and starts isolated.
    CrashBeforeOutcome,
    /// A server is lost for longer than the others wait. It has contact for a moment, with its log
    /// far behind, and is cut off again.
    ReturnFarBehind,
    /// An operator resets leases, and the leader tries to free the addresses too early.
    HastyFree,
    /// While a server is cut off, the leader tries to end promises, free addresses and grant them
    /// at once.
    HastyLeader,
    /// A server disowns its addresses, forgets that in a crash, and starts isolated.
    DisownForgotten,
    /// The power of an isolated server fails.
    PowerLossIsolated,
    /// The power of a server fails just after its journal was merged.
    PowerLossAfterMerge,
    /// A server that is committed as lost catches up, perhaps leads, and is cut off before its
    /// return is complete.
    LostLeads,
    /// Proposals of a server stay in the leader's queue while the server is isolated, returns, and
    /// is isolated again.
    QueuedOverIsolation,
    /// A leader with uncommitted entries is cut off, and the others continue without it. Then they
    /// fail, and it survives.
    TailSurvives,
    /// A client releases its address and requests it again, and the release arrives last.
    LateRelease,
    /// A server is rebooted, gets an echo from before the reboot, and is cut off.
    EchoAfterReboot,
    /// A server starts isolated, from an old image.
    RestartIsolated,
    /// Both members of a pair are isolated, have contact for a moment, and are isolated again.
    PairMeets,
    /// A server crashes while it receives an image, and starts isolated.
    ImageInterrupted,
    /// A server is down, an operator asserts that, and the server starts without contact.
    DownThenIsolated,
    /// An isolated server promises and fails, and the survivor asserts partner-down.
    AssertedOverJournal,
    /// An operator asserts that members are down although they are running.
    FalselyAsserted,
    /// Members that were asserted to be down return together, without contact to the survivor.
    LostMajorityReturns,
    /// An isolated server promises, and the others remove it and take its addresses.
    RemovedIsolated,
    /// An address is reserved while the server that owns it is cut off.
    ReservedWhileAway,
    /// A survivor that lacks committed entries asserts partner-down.
    LossyRecovery,
    /// A disk hangs for a while, mostly that of the leader.
    LeaderDiskHangs,
    /// Machines start with wrong wall clocks, which are set later.
    ClockWrongAtStart,
    /// A survivor gets pools configured that it has never seen. Clients may have their addresses.
    PoolAfterBackup,
    /// A virtual machine is paused, and continues without contact.
    PausedMachine,
    /// Packet threads propose promises of the isolated mode while the member returns.
    PromiseWhileReturning,
    /// A server is isolated for many times the MCLT.
    DaysIsolated,
    /// Operators assert partner-down on both sides of a cut.
    BothAssert,
    /// The disk of a member is replaced by an older copy.
    OlderDisk,
    /// Two clients of one circuit send requests on both sides of a cut.
    SharedCircuit,
    /// The disk of an isolated server refuses writes.
    IsolatedDiskFails,
    /// The configuration lets one member of a pair assert partner-down by itself.
    OrderedPartnerDown,
    /// The power of a pair fails just after a member leads that was off for long.
    PowerFlickers,
    /// Clients exceed their rate while their leases wait for the disk. Then the power fails.
    RushBeforePowerLoss,
    /// Clients release at one server, and exceed their rate at another.
    ReleaseThenRush,
    /// A server is cut off before or during an import of its addresses.
    ImportBesideCut,
    /// A server misses an import, and survives the others.
    ImportThenLossy,
    /// Hosts change while a server is cut off.
    HostsChangeWhileAway,
    /// A server settles a smaller MCLT, and starts isolated from an image that has the larger one.
    SmallerMcltForgotten,
    /// Only one server of a pair boots after a long power failure.
    OneOfPairBoots,
    /// An operator ends the wait for a server that is switched off.
    ResumedWithoutServer,
    /// Clients move to other lines while a server with a journal is switched off.
    ClientsMoveWhileOff,
    /// The configuration changes twice under running leases.
    PoolsChange,
    /// A story that needs IPv6. These are not in [`Story::ALL`].
    Ipv6(Story6),
    /// A story with its own configuration, which is never part of a random run.
    Device(DeviceStory),
    /// A story for the requestors, which is never part of a random run.
    Query(QueryStory),
    /// A story in which addresses belong to ports, which is never part of a random run.
    Port(PortStory),
}

impl Story {
    pub(crate) const ALL: [Story; 44] = [
        Story::CrashBeforeOutcome,
        Story::ReturnFarBehind,
        Story::HastyFree,
        Story::HastyLeader,
        Story::DisownForgotten,
        Story::PowerLossIsolated,
        Story::PowerLossAfterMerge,
        Story::LostLeads,
        Story::QueuedOverIsolation,
        Story::TailSurvives,
        Story::LateRelease,
        Story::EchoAfterReboot,
        Story::RestartIsolated,
        Story::PairMeets,
        Story::ImageInterrupted,
        Story::DownThenIsolated,
        Story::AssertedOverJournal,
        Story::FalselyAsserted,
        Story::LostMajorityReturns,
        Story::RemovedIsolated,
        Story::ReservedWhileAway,
        Story::LossyRecovery,
        Story::LeaderDiskHangs,
        Story::ClockWrongAtStart,
        Story::PoolAfterBackup,
        Story::PausedMachine,
        Story::PromiseWhileReturning,
        Story::DaysIsolated,
        Story::BothAssert,
        Story::OlderDisk,
        Story::SharedCircuit,
        Story::IsolatedDiskFails,
        Story::OrderedPartnerDown,
        Story::PowerFlickers,
        Story::RushBeforePowerLoss,
        Story::ReleaseThenRush,
        Story::ImportBesideCut,
        Story::ImportThenLossy,
        Story::HostsChangeWhileAway,
        Story::SmallerMcltForgotten,
        Story::OneOfPairBoots,
        Story::ResumedWithoutServer,
        Story::ClientsMoveWhileOff,
        Story::PoolsChange,
    ];

    /// The stories of both families.
    pub(crate) fn with_ipv6() -> impl Iterator<Item = Story> {
        let ipv6 = Story6::ALL.into_iter().map(Story::Ipv6);
        let queries = QueryStory::ALL.map(Story::Query);
        Story::ALL.into_iter().chain(ipv6).chain(DeviceStory::ALL.map(Story::Device)).chain(queries)
    }

    /// The name in `SIMULATE_STORY` and in seeds.txt.
    pub(crate) fn name(self) -> String {
        match self {
            Story::Ipv6(story) => format!("{story:?}"),
            Story::Device(story) => format!("{story:?}"),
            Story::Query(story) => format!("{story:?}"),
            Story::Port(story) => format!("{story:?}"),
            _ => format!("{self:?}"),
        }
    }

    pub(crate) fn named(name: &str) -> Option<Story> {
        Story::with_ipv6().chain(PortStory::ALL.map(Story::Port)).find(|story| story.name() == name)
    }
}

impl World {
    /// Plays a story once, if the present members fit it.
    pub(crate) fn play_story(&mut self, story: Story) {
        if self.failure.is_some() {
            return;
        }
        self.prologue();
        trace!(self, "story {story:?}");
        let played = match story {
            Story::CrashBeforeOutcome => self.crash_before_outcome(),
            Story::ReturnFarBehind => self.return_far_behind(),
            Story::HastyFree => self.hasty_free(),
            Story::HastyLeader => self.hasty_leader(),
            Story::DisownForgotten => self.disown_forgotten(),
            Story::PowerLossIsolated => self.power_loss_isolated(),
            Story::PowerLossAfterMerge => self.power_loss_after_merge(),
            Story::LostLeads => self.lost_leads(),
            Story::QueuedOverIsolation => self.queued_over_isolation(),
            Story::TailSurvives => self.tail_survives(),
            Story::LateRelease => self.late_release(),
            Story::EchoAfterReboot => self.echo_after_reboot(),
            Story::RestartIsolated => self.restart_isolated(),
            Story::PairMeets => self.pair_meets(),
            Story::ImageInterrupted => self.image_interrupted(),
            Story::DownThenIsolated => self.down_then_isolated(),
            Story::AssertedOverJournal => self.asserted_over_journal(),
            Story::FalselyAsserted => self.falsely_asserted(),
            Story::LostMajorityReturns => self.lost_majority_returns(),
            Story::RemovedIsolated => self.removed_isolated(),
            Story::ReservedWhileAway => self.reserved_while_away(),
            Story::LossyRecovery => self.lossy_recovery(),
            Story::LeaderDiskHangs => self.leader_disk_hangs(),
            Story::ClockWrongAtStart => self.clock_wrong_at_start(),
            Story::PoolAfterBackup => self.pool_after_backup(),
            Story::PausedMachine => self.paused_machine(),
            Story::PromiseWhileReturning => self.promise_while_returning(),
            Story::DaysIsolated => self.days_isolated(),
            Story::BothAssert => self.both_assert(),
            Story::OlderDisk => self.older_disk(),
            Story::SharedCircuit => self.shared_circuit(),
            Story::IsolatedDiskFails => self.isolated_disk_fails(),
            Story::OrderedPartnerDown => self.ordered_partner_down(),
            Story::PowerFlickers => self.power_flickers(),
            Story::RushBeforePowerLoss => self.rush_before_power_loss(),
            Story::ReleaseThenRush => self.release_then_rush(),
            Story::ImportBesideCut => self.import_beside_cut(),
            Story::ImportThenLossy => self.import_then_lossy(),
            Story::HostsChangeWhileAway => self.hosts_change_while_away(),
            Story::SmallerMcltForgotten => self.smaller_mclt_forgotten(),
            Story::OneOfPairBoots => self.one_of_pair_boots(),
            Story::ResumedWithoutServer => self.resumed_without_server(),
            Story::ClientsMoveWhileOff => self.clients_move_while_off(),
            Story::PoolsChange => self.pools_change(),
            Story::Ipv6(story) => self.play_story6(story),
            Story::Device(story) => self.play_device_story(story),
            Story::Query(story) => self.play_query_story(story),
            Story::Port(story) => self.play_port_story(story),
        };
        trace!(
            self,
            "story {story:?} ends, {}",
            if played.is_some() { "played" } else { "not played" }
        );
        self.mend_all();
    }

    // Choosing members.

    pub(crate) fn leader_now(&self) -> Option<usize> {
        self.leaders().into_iter().find(|me| self.nodes[*me].lineage == self.lineages)
    }

    /// Draws a server that does not lead. Returns it with the leader, if the others are a majority
    /// without it.
    pub(crate) fn outvotable_follower(&mut self) -> Option<(usize, usize)> {
        let leader = self.leader_now()?;
        let voters = self.voters_now();
        let follows = |me: &usize| *me != leader && self.nodes[*me].role == Role::Server;
        let followers: Vec<usize> = voters.iter().copied().filter(follows).collect();
        if voters.len() < 3 {
            return None;
        }
        Some((self.draws.pick(&followers).copied()?, leader))
    }

    pub(crate) fn server_besides(&mut self, me: usize) -> Option<usize> {
        let servers: Vec<usize> = self
            .voters_now()
            .into_iter()
            .filter(|other| *other != me && self.nodes[*other].role == Role::Server)
            .collect();
        self.draws.pick(&servers).copied()
    }

    /// Draws a few clients, mostly without an address.
    pub(crate) fn some_clients(&mut self, count_max: usize) -> Vec<usize> {
        let count = 1 + self.draws.below(count_max);
        let start = self.draws.below(self.clients.len());
        let len = self.clients.len();
        let mut all: Vec<usize> = (0..len).map(|step| (start + step) % len).collect();
        if !self.draws.one_in(4) {
            let now = self.now;
            let holds =
                |c: &usize, vpn| self.oracle.held_by(&self.clients[*c].key, vpn, now).is_some();
            all.sort_by_key(|c| (0..self.positions_len()).any(|vpn| holds(c, vpn)));
        }
        all.truncate(count);
        all
    }

    // Common steps.

    pub(crate) fn all_request(&mut self, me: usize, clients: &[usize]) {
        for client in clients {
            self.clients[*client].prefers = me;
            self.client_requests(me, *client);
            self.now += self.draws.between(0, 20);
        }
    }

    /// Lets clients send requests to this member for some seconds.
    pub(crate) fn serve_clients(&mut self, me: usize, seconds: usize) {
        for _ in 0..seconds {
            let clients = self.some_clients(4);
            self.all_request(me, &clients);
            self.busy(1);
        }
    }

    /// Delivers the proposals that are under way from one member to another.
    fn hand_over_proposals(&mut self, from: usize, to: usize) {
        for envelope in self.take_proposals(from, to) {
            self.deliver(envelope);
        }
    }

    fn take_proposals(&mut self, from: usize, to: usize) -> Vec<crate::world::Envelope> {
        let (proposals, rest) =
            std::mem::take(&mut self.under_way).into_iter().partition(|envelope| {
                let between = envelope.from == from && envelope.to == to;
                between && matches!(envelope.message, Message::Proposal(_))
            });
        self.under_way = rest;
        proposals
    }

    /// Lets the others elect a leader, if the one that is cut off has led until now.
    pub(crate) fn others_elect(&mut self, without: usize) {
        for _ in 0..4 {
            let leads = |me: &usize| *me != without;
            if self.leaders().iter().any(leads) {
                return;
            }
            let voters = self.voters_now_or_known(without);
            if let Some(other) = self.draws.pick(&voters).copied() {
                self.start_election(other);
                self.deliver_all();
            }
            self.quiet_second();
        }
    }

    fn voters_now_or_known(&self, without: usize) -> Vec<usize> {
        let voters = self.nodes[without].voters().map(|voters| voters.all()).unwrap_or_default();
        let up = |position: &usize| *position != without && self.nodes[*position].awake(self.now);
        voters.iter().map(|id| id.0 as usize - 1).filter(up).collect()
    }

    /// Sends heartbeats in several rounds. The disks of `syncs` sync after each one. No driver
    /// takes a turn.
    fn heartbeat_rounds(&mut self, leader: usize, rounds: usize, syncs: &[usize]) {
        for _ in 0..rounds {
            self.now += self.draws.between(5, 60);
            self.heartbeat(leader);
            self.deliver_all();
            for me in syncs {
                self.sync(*me);
            }
        }
    }

    /// Lets a leader propose commands that it would not plan. `apply` must refuse the wrong ones.
    pub(crate) fn propose_hastily(&mut self, leader: usize) {
        let addresses: Vec<_> = (1..ADDRESSES_LEN)
            .filter_map(|it| address_of(it).key(&self.nodes[leader].table))
            .collect();
        let mut commands = vec![
            Command::Expire { addresses: addresses.clone() },
            Command::Free { addresses: addresses.clone() },
        ];
        let servers = self.nodes[leader].table.globals().serving();
        for (range, _) in self.nodes[leader].table.globals().ownership.iter() {
            let owner = self.draws.pick(&servers).copied();
            commands.push(Command::Grant { range, owner });
        }
        self.propose(leader, commands);
    }

    // The stories.

    fn crash_before_outcome(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        let other = self.server_besides(me)?;
        let clients = self.some_clients(5);
        self.all_request(me, &clients);
        self.hand_over_proposals(me, leader);
        self.cut_off(me);
        self.quiet_second();
        if !self.draws.one_in(4) {
            let power = self.draws.one_in(3);
            self.crash(me, power);
            self.busy_up_to(4);
            self.restart(me);
        }
        self.all_request(other, &clients);
        self.quiet_second();
        let seconds = 5 + self.draws.below(25);
        self.serve_clients(me, seconds);
        Some(())
    }

    fn return_far_behind(&mut self) -> Option<()> {
        let (me, _) = self.outvotable_follower()?;
        self.crash(me, false);
        let seconds = 75 + self.draws.below(50);
        self.busy(seconds);
        self.restart(me);
        match self.draws.one_in(2) {
            true => {
                let seconds = 1 + self.draws.below(3);
                (0..seconds).for_each(|_| self.quiet_second());
            }
            false => {
                let steps = 30 + self.draws.below(160);
                self.plain_steps(steps);
            }
        }
        self.cut_off(me);
        let seconds = 5 + self.draws.below(30);
        self.serve_clients(me, seconds);
        Some(())
    }

    fn hasty_free(&mut self) -> Option<()> {
        let leader = self.leader_now()?;
        self.busy_up_to(10);
        for _ in 0..1 + self.draws.below(4) {
            let vpn = self.any_vpn();
            let address = address_of(vpn * HOSTS_LEN + 1 + self.draws.below(8))
                .key(&self.nodes[leader].table)?;
            self.propose(leader, vec![Command::Reset { address }]);
        }
        for _ in 0..3 {
            self.quiet_second();
            self.propose_hastily(leader);
        }
        self.busy_up_to(30);
        Some(())
    }

    fn hasty_leader(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        self.busy_up_to(10);
        self.cut_off(me);
        for _ in 0..4 + self.draws.below(8) {
            let client = self.draws.below(self.clients.len());
            let other = self.server_besides(me)?;
            self.client_gives_up(other, client, false);
            self.clients[client].prefers = me;
            self.propose_hastily(leader);
            self.busy_up_to(6);
        }
        Some(())
    }

    fn disown_forgotten(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        let member = MemberId(me as u64 + 1);
        self.propose(leader, vec![Command::Drain { member, draining: true }]);
        for _ in 0..self.draws.below(3) {
            self.quiet_second();
        }
        self.turn(me);
        self.hand_over_proposals(me, leader);
        if self.draws.one_in(4) {
            self.heartbeat_rounds(leader, 1, &[me]);
        }
        self.cut_off(me);
        self.crash(me, false);
        self.quiet_second();
        self.restart(me);
        self.propose_hastily(leader);
        for _ in 0..6 + self.draws.below(20) {
            let other = self.server_besides(me)?;
            let clients = self.some_clients(3);
            self.all_request(other, &clients);
            self.serve_clients(me, 1);
        }
        self.propose(leader, vec![Command::Drain { member, draining: false }]);
        Some(())
    }

    fn power_loss_isolated(&mut self) -> Option<()> {
        let me = self.any_server()?;
        self.cut_off(me);
        self.quiet_second();
        self.quiet_second();
        let clients = self.some_clients(5);
        self.all_request(me, &clients);
        if self.draws.one_in(3) {
            self.sync(me);
            let clients = self.some_clients(3);
            self.all_request(me, &clients);
        }
        self.crash(me, true);
        self.busy_up_to(3);
        self.restart(me);
        let seconds = 3 + self.draws.below(25);
        self.serve_clients(me, seconds);
        Some(())
    }

    fn power_loss_after_merge(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        self.cut_off(me);
        self.quiet_second();
        let seconds = 2 + self.draws.below(5);
        self.serve_clients(me, seconds);
        self.mend_all();
        let others: Vec<usize> = self.awake().into_iter().filter(|other| *other != me).collect();
        for _ in 0..4 + self.draws.below(10) {
            self.now += 100;
            self.turn(me);
            self.sync(me);
            self.deliver_all();
            self.heartbeat_rounds(leader, 2, &others);
        }
        self.cut_off(me);
        self.crash(me, true);
        self.restart(me);
        let seconds = 3 + self.draws.below(25);
        self.serve_clients(me, seconds);
        Some(())
    }

    fn lost_leads(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        self.cut_off(me);
        let seconds = 12 + self.draws.below(44);
        self.busy(seconds);
        self.mend_all();
        let everybody = self.awake();
        let leader = self.leader_now().unwrap_or(leader);
        let rounds = 3 + self.draws.below(12);
        self.heartbeat_rounds(leader, rounds, &everybody);
        if !self.draws.one_in(3) {
            self.start_election(me);
            self.deliver_all();
            let rounds = 1 + self.draws.below(4);
            self.heartbeat_rounds(me, rounds, &everybody);
        }
        if !self.draws.one_in(3) {
            self.turn(me);
        }
        let steps = [0, 0, 5, 40][self.draws.below(4)];
        self.plain_steps(steps);
        self.cut_off(me);
        self.others_elect(me);
        for _ in 0..8 + self.draws.below(12) {
            self.busy(4);
            self.serve_clients(me, 1);
        }
        Some(())
    }

    fn queued_over_isolation(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        let other = self.server_besides(me)?;
        let clients = self.some_clients(4);
        self.all_request(me, &clients);
        let queued = self.take_proposals(me, leader);
        self.cut_off(me);
        self.busy_up_to(6);
        self.mend_all();
        for _ in 0..6 {
            self.quiet_second();
        }
        if self.draws.one_in(4) {
            self.busy_up_to(5);
        }
        self.cut_off(me);
        for envelope in queued {
            if let Message::Proposal(proposal) = envelope.message
                && self.nodes[leader].leading.is_some()
                && !self.applied_proposals.contains(&(proposal.member, proposal.sequence))
            {
                // The leader has received it before the cut.
                self.append(leader, vec![proposal]);
            }
        }
        self.quiet_second();
        self.all_request(other, &clients);
        self.quiet_second();
        let seconds = 3 + self.draws.below(25);
        self.serve_clients(me, seconds);
        Some(())
    }

    fn tail_survives(&mut self) -> Option<()> {
        let survivor = self.leader_now().filter(|me| self.nodes[*me].role == Role::Server)?;
        let other = self.server_besides(survivor)?;
        let clients = self.some_clients(5);
        self.all_request(other, &clients);
        self.hand_over_proposals(other, survivor);
        let few = self.some_clients(2);
        self.all_request(survivor, &few);
        if self.draws.one_in(3) {
            self.propose_hastily(survivor);
        }
        self.cut_off(survivor);
        self.others_elect(survivor);
        let seconds = 2 + self.draws.below(20);
        self.serve_clients(other, seconds);
        self.others_die(survivor);
        self.assert_at(survivor, false);
        self.all_request(survivor, &clients);
        let seconds = 3 + self.draws.below(60);
        self.serve_clients(survivor, seconds);
        Some(())
    }

    pub(crate) fn others_die(&mut self, survivor: usize) {
        let power = self.draws.one_in(2);
        for other in self.voters_now_or_known(survivor) {
            self.crash(other, power);
        }
        for _ in 0..2 {
            self.quiet_second();
        }
    }

    fn late_release(&mut self) -> Option<()> {
        let leader = self.leader_now()?;
        let me = self.any_server().filter(|me| *me != leader)?;
        let clients = self.some_clients(5);
        self.all_request(me, &clients);
        self.quiet_second();
        for client in &clients {
            let declines = self.draws.one_in(4);
            self.client_gives_up(me, *client, declines);
            self.clients[*client].quiet_until = 0;
        }
        let queued = self.take_proposals(me, leader);
        let server = if self.draws.one_in(2) { me } else { leader };
        self.all_request(server, &clients);
        self.busy_up_to(5);
        for envelope in queued {
            self.deliver(envelope);
        }
        self.busy_up_to(30);
        Some(())
    }

    fn echo_after_reboot(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        self.crash(me, true);
        self.restart(me);
        let everybody = self.awake();
        let rounds = 1 + self.draws.below(3);
        self.heartbeat_rounds(leader, rounds, &everybody);
        self.cut_off(me);
        let seconds = 60 + self.draws.below(20);
        self.busy(seconds);
        let seconds = 5 + self.draws.below(40);
        self.serve_clients(me, seconds);
        Some(())
    }

    fn restart_isolated(&mut self) -> Option<()> {
        let me = self.any_server()?;
        for _ in 0..3 + self.draws.below(10) {
            let client = self.draws.below(self.clients.len());
            let other = self.any_server()?;
            self.client_gives_up(other, client, false);
            self.busy(1);
        }
        if self.draws.one_in(2) {
            self.configure_any();
            self.busy_up_to(10);
        }
        self.crash(me, false);
        self.cut_off(me);
        self.restart(me);
        let seconds = 3 + self.draws.below(45);
        self.serve_clients(me, seconds);
        Some(())
    }

    fn pair_meets(&mut self) -> Option<()> {
        let me = self.any_server()?;
        if self.voters_now().len() != 2 {
            return None;
        }
        self.cut_off(me);
        self.busy_up_to(70);
        self.mend_all();
        let steps = 10 + self.draws.below(150);
        self.plain_steps(steps);
        self.cut_off(me);
        let seconds = 20 + self.draws.below(70);
        self.busy(seconds);
        Some(())
    }

    fn image_interrupted(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        let other = self.server_besides(me)?;
        self.purges = true;
        let down = self.draws.one_in(2);
        match down {
            true => self.crash(me, false),
            false => self.cut_off(me),
        }
        if self.draws.one_in(3) {
            let seconds = 5 + self.draws.below(50);
            self.busy(seconds);
        } else {
            self.space_moves_from(other, leader);
        }
        for present in self.awake() {
            self.nodes[present].write_image();
        }
        if down {
            self.restart(me);
        }
        self.mend_all();
        let leader = self.leader_now()?;
        let everybody = self.awake();
        let rounds = 1 + self.draws.below(5);
        self.heartbeat_rounds(leader, rounds, &everybody);
        if self.draws.one_in(2) {
            self.turn(me);
        }
        self.cut_off(me);
        if !self.draws.one_in(3) {
            let power = self.draws.one_in(2);
            self.crash(me, power);
            self.restart(me);
        }
        let seconds = 5 + self.draws.below(40);
        self.serve_clients(me, seconds);
        Some(())
    }

    /// Clients get addresses from this server. Then its free addresses move to the others, before
    /// any member counts as lost.
    fn space_moves_from(&mut self, owner: usize, leader: usize) {
        let clients = self.some_clients(5);
        self.all_request(owner, &clients);
        let everybody = self.awake();
        let member = MemberId(owner as u64 + 1);
        self.heartbeat_rounds(leader, 2, &everybody);
        self.propose(leader, vec![Command::Drain { member, draining: true }]);
        for _ in 0..8 {
            for me in &everybody {
                self.turn(*me);
                self.turn(*me);
            }
            self.deliver_all();
            self.heartbeat_rounds(leader, 2, &everybody);
        }
        self.propose(leader, vec![Command::Drain { member, draining: false }]);
        self.heartbeat_rounds(leader, 2, &everybody);
    }

    fn removed_isolated(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        self.cut_off(me);
        self.busy_up_to(5);
        let removed = self.draws.one_in(2);
        if removed {
            self.remove_from(leader, MemberId(me as u64 + 1));
        }
        for _ in 0..10 + self.draws.below(30) {
            self.busy(1);
            self.serve_clients(me, 1);
        }
        Some(())
    }

    fn reserved_while_away(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        let other = self.server_besides(me)?;
        self.configure(leader, 0);
        for _ in 0..3 {
            self.quiet_second();
        }
        self.cut_off(me);
        self.quiet_second();
        // This configuration reserves an address for client 1.
        self.configure(leader, 1);
        for _ in 0..5 + self.draws.below(20) {
            self.all_request(other, &[1]);
            self.serve_clients(me, 1);
        }
        Some(())
    }

    fn down_then_isolated(&mut self) -> Option<()> {
        let me = self.any_server()?;
        let survivor = self.server_besides(me)?;
        self.cut_off(me);
        for other in self.voters_now_or_known(survivor) {
            match self.draws.one_in(2) && other == me {
                true => {
                    let millis = self.draws.between(9_000, 30_000);
                    let is_paused = self.draws.one_in(2);
                    self.put_to_sleep(other, millis, is_paused);
                }
                false => self.crash(other, false),
            }
        }
        let seconds = 8 + self.draws.below(4);
        self.busy(seconds);
        self.assert_at(survivor, false);
        self.busy_up_to(10);
        if !self.nodes[me].up {
            self.restart(me);
        }
        for _ in 0..60 {
            self.serve_clients(me, 1);
            self.serve_clients(survivor, 1);
        }
        Some(())
    }

    fn asserted_over_journal(&mut self) -> Option<()> {
        let me = self.any_server()?;
        let survivor = self.server_besides(me)?;
        self.cut_off(me);
        self.quiet_second();
        let seconds = 3 + self.draws.below(15);
        self.serve_clients(me, seconds);
        self.others_die(survivor);
        self.assert_at(survivor, false);
        let seconds = 5 + self.draws.below(40);
        self.serve_clients(survivor, seconds);
        Some(())
    }

    fn falsely_asserted(&mut self) -> Option<()> {
        let survivor = self.any_server()?;
        let other = self.server_besides(survivor)?;
        self.cut_off(survivor);
        self.quiet_second();
        self.serve_clients(other, 3);
        self.assert_at(survivor, true);
        for _ in 0..20 + self.draws.below(80) {
            self.serve_clients(survivor, 1);
            self.serve_clients(other, 1);
        }
        Some(())
    }

    /// The others are a majority without the survivor, as after a false assertion.
    fn lost_majority_returns(&mut self) -> Option<()> {
        let (survivor, _) = self.outvotable_follower()?;
        let others = self.voters_now_or_known(survivor);
        self.cut_off(survivor);
        self.busy_up_to(40);
        self.others_die(survivor);
        self.assert_at(survivor, false);
        self.busy_up_to(90);
        for other in &others {
            if !self.nodes[*other].up && !self.nodes[*other].destroyed {
                self.restart(*other);
            }
        }
        let old = self.nodes[*others.first()?].lineage;
        for _ in 0..20 + self.draws.below(60) {
            let leads = |me: &usize| self.nodes[*me].lineage == old;
            if !self.leaders().iter().any(leads)
                && let Some(other) = self.draws.pick(&others).copied()
            {
                self.start_election(other);
                self.deliver_all();
            }
            self.serve_clients(survivor, 1);
            let other = self.draws.pick(&others).copied()?;
            self.serve_clients(other, 1);
        }
        Some(())
    }

    fn lossy_recovery(&mut self) -> Option<()> {
        let (survivor, _) = self.outvotable_follower()?;
        let other = self.server_besides(survivor)?;
        self.serve_clients(survivor, 5);
        self.cut_off(survivor);
        let seconds = 40 + self.draws.below(70);
        self.busy(seconds);
        self.serve_clients(other, 4);
        self.others_die(survivor);
        self.assert_at(survivor, false);
        let seconds = 5 + self.draws.below(100);
        self.serve_clients(survivor, seconds);
        Some(())
    }
}
