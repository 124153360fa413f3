//! Stories of failures that once left all clients without service, lost a promise, or gave one
//! address to two clients. Disks hang, refuse writes or are set back. Clocks are wrong or stop.
//! Packet threads are late. Both sides assert partner-down.

use crate::world::MCLT_SECONDS;
use crate::world::{World, trace};
use replication_ledger::{LedgerView, Role};
use replication_member::{Mode, VotingPosition};

/// Seconds after which clients must be served again, whatever one disk does. The rules promise 4 s.
/// The simulation measures time only roughly.
const SERVED_AGAIN_SECONDS: usize = 6;

/// Seconds after which all servers are in service, if nothing is wrong. A quorum that failed must
/// prove itself for up to 60 s.
const IN_SERVICE_SECONDS: usize = 90;

/// Position of the member that `auto_partner_down` names.
pub(crate) const ORDERED: usize = 0;
/// The time after which that member asserts partner-down.
pub(crate) const ORDERED_SECONDS: u32 = 240;

impl World {
    fn servers_now(&self) -> Vec<usize> {
        let serves = |me: &usize| {
            let node = &self.nodes[*me];
            node.role == Role::Server && !node.is_replaced()
        };
        self.awake().into_iter().filter(serves).collect()
    }

    /// Gives the members a network that works, and waits until all servers serve with a quorum.
    /// Then clients have leases, and addresses are free.
    fn all_serve(&mut self) -> Option<()> {
        self.loss_one_in = 1000;
        for _ in 0..IN_SERVICE_SECONDS {
            self.serve_clients_everywhere();
            // A wrong plan of unknown outcome would bar all addresses from an isolated member.
            let is_in_service = |me: usize| {
                let node = &self.nodes[me];
                node.standing_now(self.now).1 == Mode::Quorum
                    && node.proposals.unknown_commands_len() == 0
            };
            if self.servers_now().into_iter().all(is_in_service) {
                return Some(());
            }
        }
        None
    }

    /// Lets clients send requests to all servers for a while. They must never be without service
    /// for more than a few seconds.
    fn must_serve_soon(&mut self) {
        let (mut promises, mut seconds_without) = (self.oracle.promises, 0);
        for _ in 0..3 * SERVED_AGAIN_SECONDS {
            self.serve_clients_everywhere();
            seconds_without = if self.oracle.promises > promises { 0 } else { seconds_without + 1 };
            promises = self.oracle.promises;
            if seconds_without > SERVED_AGAIN_SECONDS {
                return self.fail(format!("nobody was served for {seconds_without} s"));
            }
        }
    }

    /// Lets each client send requests to each server, in each VPN: few clients have a lease in all
    /// of them, and one VPN may have no free address.
    fn serve_clients_everywhere(&mut self) {
        for me in self.servers_now() {
            for client in 0..self.clients.len() {
                self.clients[client].prefers = me;
                (0..self.positions_len()).for_each(|vpn| self.client_requests_in(me, client, vpn));
            }
        }
        self.quiet_second();
    }

    // proves [AV-D1] [AV-D2] [AV-D4]
    /// A disk hangs for a while, mostly that of the leader.
    pub(crate) fn leader_disk_hangs(&mut self) -> Option<()> {
        let leader = self.leader_now()?;
        let other = self.server_besides(leader)?;
        if self.nodes.iter().any(|node| node.disk.hangs_until > self.now) {
            return None;
        }
        let me = if self.draws.one_in(4) { other } else { leader };
        self.all_serve()?;
        let millis = [1_000, 3_000, 10_000, 60_000][self.draws.below(4)];
        self.hang_disk(me, millis);
        self.must_serve_soon();
        self.busy_up_to(70);
        Some(())
    }

    // proves [AV-T1]
    /// Machines start with wrong wall clocks, which are set later.
    pub(crate) fn clock_wrong_at_start(&mut self) -> Option<()> {
        let me = self.any_server()?;
        self.serve_clients(me, 3);
        let everybody = self.draws.one_in(3);
        let rebooted = if everybody { self.awake() } else { vec![me] };
        for node in &rebooted {
            self.crash(*node, true);
        }
        self.busy_up_to(5);
        for node in &rebooted {
            self.restart(*node);
            let wrong = [0, 3_600_000, 31_536_000_000, -86_400_000][self.draws.below(4)];
            self.set_wall_clock(*node, wrong);
        }
        for _ in 0..5 + self.draws.below(30) {
            self.serve_clients(me, 1);
        }
        rebooted.iter().for_each(|node| self.set_wall_clock(*node, 0));
        for _ in 0..5 + self.draws.below(30) {
            self.serve_clients(me, 1);
        }
        Some(())
    }

    // proves [AV-G3]
    /// A survivor that lacks the newest pools gets them configured again. Clients may have their
    /// addresses.
    pub(crate) fn pool_after_backup(&mut self) -> Option<()> {
        let (survivor, leader) = self.outvotable_follower()?;
        // This configuration has fewer addresses than configuration 0.
        self.configure(leader, 2);
        (0..3).for_each(|_| self.quiet_second());
        self.cut_off(survivor);
        self.quiet_second();
        self.others_elect(survivor);
        let leader = self.leader_now()?;
        self.configure(leader, 0);
        for _ in 0..20 + self.draws.below(30) {
            let other = self.server_besides(survivor)?;
            self.serve_clients(other, 1);
        }
        self.others_die(survivor);
        self.assert_at(survivor, false);
        (0..3).for_each(|_| self.quiet_second());
        self.configure(survivor, 0);
        for _ in 0..10 + self.draws.below(60) {
            self.serve_clients(survivor, 1);
        }
        Some(())
    }

    // proves [AV-T3]
    /// A virtual machine is paused with its boot clock, and continues without contact.
    pub(crate) fn paused_machine(&mut self) -> Option<()> {
        let me = self.any_server()?;
        self.serve_clients(me, 2);
        let millis = self.draws.between(20_000, 200_000);
        self.put_to_sleep(me, millis, true);
        self.cut_off(me);
        let seconds = 1 + millis as usize / 1000;
        for _ in 0..seconds {
            match self.server_besides(me) {
                Some(other) => self.serve_clients(other, 1),
                None => self.busy(1),
            }
        }
        for _ in 0..5 + self.draws.below(40) {
            self.serve_clients(me, 1);
        }
        Some(())
    }

    // proves [AV-G1] [AV-G2] [AV-G3]
    /// Packet threads propose promises that they decided while the member was isolated.
    pub(crate) fn promise_while_returning(&mut self) -> Option<()> {
        let me = self.any_server()?;
        self.cut_off(me);
        self.busy(3);
        self.packets_are_slow = true;
        for _ in 0..4 {
            let clients = self.some_clients(4);
            self.all_request(me, &clients);
        }
        self.packets_are_slow = false;
        self.mend_all();
        for _ in 0..30 {
            self.now += self.draws.between(10, 60);
            self.turn(me);
            if self.draws.one_in(3) {
                self.promise_late();
            }
            self.sync(me);
            self.report(me);
            for leader in self.leaders() {
                self.heartbeat(leader);
            }
            self.deliver_all();
        }
        let seconds = 3 + self.draws.below(10);
        self.serve_clients(me, seconds);
        Some(())
    }

    // proves [AV-J1]
    /// A member is isolated for many times the MCLT.
    pub(crate) fn days_isolated(&mut self) -> Option<()> {
        let me = self.any_server()?;
        self.cut_off(me);
        let seconds = 300 + self.draws.below(900);
        for _ in 0..seconds {
            let client = self.draws.below(self.clients.len());
            self.client_requests(me, client);
            self.quiet_second();
        }
        let len = self.nodes[me].disk.durable.journal.len();
        if len > self.positions_len() * crate::oracle::HOSTS_LEN {
            self.fail(format!("member {me} has {len} records in its journal"));
        }
        Some(())
    }

    // proves [AV-E1]
    /// Both sides of a cut assert partner-down. In the end there must be one cluster.
    pub(crate) fn both_assert(&mut self) -> Option<()> {
        let me = self.any_server()?;
        let other = self.server_besides(me)?;
        self.cut_off(me);
        self.cut_off(other);
        self.busy(3);
        self.assert_at(me, true);
        self.busy_up_to(10);
        self.assert_at(other, true);
        for _ in 0..10 + self.draws.below(90) {
            self.serve_clients(me, 1);
            self.serve_clients(other, 1);
        }
        Some(())
    }

    // proves [AV-R1]
    /// The disk of a member is replaced by an older copy.
    pub(crate) fn older_disk(&mut self) -> Option<()> {
        let me = self.any_server()?;
        // Only another server can recognize that the disk is older.
        self.server_besides(me)?;
        let copy = self.nodes[me].copy_disk();
        for _ in 0..5 + self.draws.below(60) {
            self.serve_clients(me, 1);
        }
        if self.draws.one_in(2) {
            // After this restart, the log has a newer session than the copy.
            self.crash(me, true);
            self.restart(me);
            self.busy(8);
        }
        self.crash(me, true);
        self.busy_up_to(10);
        self.nodes[me].set_back(&copy);
        self.oracle.journal_is_lost(me, self.nodes[me].disk.durable.journal_last);
        trace!(self, "the disk of member {me} is set back");
        if let Some(requestor) = &mut self.requestor {
            requestor.truth.note_reverted_disk(me);
        }
        self.restart(me);
        for _ in 0..5 + self.draws.below(30) {
            self.serve_clients(me, 1);
        }
        Some(())
    }

    // proves [AV-I2]
    /// An address is reserved for a circuit. Its two clients send requests on both sides of a cut.
    pub(crate) fn shared_circuit(&mut self) -> Option<()> {
        let leader = self.leader_now()?;
        let other = self.server_besides(leader)?;
        // This configuration reserves an address for the circuit of clients 2 and 3.
        self.configure(leader, 2);
        (0..3).for_each(|_| self.quiet_second());
        self.cut_off(other);
        self.busy(3);
        for _ in 0..3 + self.draws.below(10) {
            self.all_request(leader, &[2]);
            self.all_request(other, &[3]);
            self.quiet_second();
        }
        Some(())
    }

    // proves [AV-D2]
    /// An isolated member whose disk refuses writes must become silent.
    pub(crate) fn isolated_disk_fails(&mut self) -> Option<()> {
        let me = self.any_server()?;
        self.cut_off(me);
        self.busy(3);
        self.serve_clients(me, 3);
        self.nodes[me].disk.is_full = true;
        (0..3).for_each(|_| self.quiet_second());
        let mode = self.nodes[me].standing_now(self.now).1;
        if self.nodes[me].awake(self.now) && mode.serves() {
            self.fail(format!("member {me} is in mode {mode} on a disk that refuses writes"));
        }
        self.crash(me, false);
        self.nodes[me].disk.is_full = false;
        self.restart(me);
        let seconds = 3 + self.draws.below(10);
        self.serve_clients(me, seconds);
        Some(())
    }

    // proves [AV-E2]
    /// A member asserts partner-down by itself after the configured time, but not if its partner is
    /// stopped for a shorter time.
    pub(crate) fn ordered_partner_down(&mut self) -> Option<()> {
        let leader = self.leader_now()?;
        let voters = self.voters_now();
        let partner = voters.iter().copied().find(|me| *me != ORDERED)?;
        let are_servers = voters.iter().all(|me| self.nodes[*me].role == Role::Server);
        if voters.len() != 2 || !voters.contains(&ORDERED) || !are_servers {
            return None;
        }
        self.configure(leader, 3);
        // The members have contact for longer than the configured time.
        (0..ORDERED_SECONDS + 10).for_each(|_| self.quiet_second());
        self.crash(partner, false);
        let seconds = 5 + self.draws.below(60);
        self.serve_clients(ORDERED, seconds);
        if self.draws.one_in(4) {
            // When the member starts again, its authority has run out.
            self.crash(ORDERED, true);
            (0..MCLT_SECONDS + 60).for_each(|_| self.quiet_second());
            self.restart(ORDERED);
            self.set_wall_clock(ORDERED, 0);
        } else if self.draws.one_in(2) {
            self.restart(partner);
            self.serve_clients(partner, 10);
            return Some(());
        }
        let before = self.lineages;
        (0..ORDERED_SECONDS + 10).for_each(|_| self.quiet_second());
        let node = &self.nodes[ORDERED];
        // The configuration may be lost, if only the partner had it. The partner may have been
        // drained, and then no partner is down.
        let (raft, disk) = (node.raft_facts(self.now), node.disk_facts(self.now));
        let position = node.member.voting_position(&node.facts(&raft, disk, self.now));
        let is_ordered = node.table.globals().settings.auto_partner_down.is_some()
            && position == VotingPosition::PlainPair
            && node.standing_now(self.now).1 != Mode::Quorum;
        if self.lineages == before && is_ordered && node.awake(self.now) {
            self.fail(format!("member {ORDERED} does not assert partner-down"));
        }
        Some(())
    }

    // proves [AV-T1]
    /// A member that was off for long leads and promises. Then the power fails everywhere, before
    /// the other member has stored a clock that follows the new leader's.
    pub(crate) fn power_flickers(&mut self) -> Option<()> {
        let leader = self.leader_now()?;
        let other = self.server_besides(leader)?;
        if self.voters_now().len() != 2 || self.nodes[leader].role != Role::Server {
            return None;
        }
        (0..3).for_each(|_| self.quiet_second());
        self.crash(leader, true);
        let seconds = 200 + self.draws.below(200);
        self.serve_clients(other, seconds);
        self.restart(leader);
        self.set_wall_clock(leader, 0);
        self.start_election(leader);
        self.deliver_all();
        let clients = self.some_clients(4);
        for _ in 0..4 + self.draws.below(10) {
            self.now += 60;
            for me in [leader, other] {
                self.turn(me);
                self.sync(me);
                self.report(me);
            }
            self.deliver_all();
            if self.nodes[leader].leading.is_some() {
                self.heartbeat(leader);
            }
            self.deliver_all();
            self.all_request(leader, &clients);
        }
        for me in [leader, other] {
            self.crash(me, true);
        }
        for me in [leader, other] {
            self.restart(me);
            self.set_wall_clock(me, 0);
        }
        self.start_election(other);
        self.deliver_all();
        self.serve_clients(other, 30);
        Some(())
    }
}
