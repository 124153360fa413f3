//! Stories in which a server has old data, and a requestor must not be misled by it.

use super::excuses::Excuse;
use crate::outages::WallClockAtBoot;
use crate::world::{LEASE_SECONDS, World};
use replication_ledger::{Command, LedgerView};

/// Changes a client's circuit to one that no other client has, and back.
const OTHER_LINE: u8 = 0x40;

/// A scripted run that needs both families and DHCP messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum QueryStory {
    /// Clients move or release while a server is off. It boots without contact.
    StaleServerBoots,
    /// The same, and the server's wall clock has been set back.
    StaleServerBootsInThePast,
    /// A server is off for a while, and wins the next election. The others keep running.
    LeaderReturnsAfterPowerOff,
    /// Clients get leases that a silent server lacks.
    SilentServerIsAsked,
    /// Clients get leases that the survivor of a lossy recovery lacks. The operator resumes.
    RecoveredServerIsAsked,
    /// An active requestor follows both sides of a partition, and reconnects after the merge.
    RequestorReconnectsAfterMerge,
    /// A VPN loses its last subnet while its leases run.
    VpnIsRemoved,
}

impl QueryStory {
    pub(crate) const ALL: [QueryStory; 7] = [
        QueryStory::StaleServerBoots,
        QueryStory::StaleServerBootsInThePast,
        QueryStory::LeaderReturnsAfterPowerOff,
        QueryStory::SilentServerIsAsked,
        QueryStory::RecoveredServerIsAsked,
        QueryStory::RequestorReconnectsAfterMerge,
        QueryStory::VpnIsRemoved,
    ];
}

impl World {
    /// Returns `None` if the present members do not fit the story.
    pub(crate) fn play_query_story(&mut self, story: QueryStory) -> Option<()> {
        self.requestor.as_ref()?;
        self.undisturbed(|world| match story {
            QueryStory::StaleServerBoots => world.stale_server_boots(WallClockAtBoot::Kept),
            QueryStory::StaleServerBootsInThePast => {
                world.stale_server_boots(WallClockAtBoot::SetBack)
            }
            QueryStory::LeaderReturnsAfterPowerOff => world.leader_returns_after_power_off(),
            QueryStory::SilentServerIsAsked => world.silent_server_is_asked(),
            QueryStory::RecoveredServerIsAsked => world.recovered_server_is_asked(),
            QueryStory::RequestorReconnectsAfterMerge => world.requestor_reconnects_after_merge(),
            QueryStory::VpnIsRemoved => world.vpn_is_removed(),
        })
    }

    fn wait(&mut self, seconds: usize) {
        (0..seconds).for_each(|_| self.quiet_second());
    }

    /// Lets each client request a lease of each family.
    fn all_request_both_families(&mut self, me: usize) {
        for client in 0..self.clients.len() {
            self.client_requests_in(me, client, 0);
            self.client_requests_in(me, client, self.busy_vpn);
            self.sync(me);
            self.deliver_all();
        }
        self.wait(2);
    }

    // proves [AV-T1] [AV-I6]
    fn stale_server_boots(&mut self, clock: WallClockAtBoot) -> Option<()> {
        let stale = self.any_server()?;
        let other = self.server_besides(stale)?;
        self.all_request_both_families(stale);
        self.nodes[stale].write_image();
        let are_clocks_right = self.nodes.iter().all(|node| !node.clocks.was_wrong);
        self.power_off(stale, clock);
        self.others_elect(stale);
        self.wait(6);
        self.clients.iter_mut().for_each(|client| client.circuit ^= OTHER_LINE);
        self.all_request_both_families(other);
        self.client_gives_up(other, 0, false);
        self.wait(12);
        self.cut_off(stale);
        self.restart(stale);
        let misled =
            |world: &World| world.counts.queries.excused.get(&Excuse::OrderByWrongClock).copied();
        let before = misled(self);
        self.query_everything();
        self.wait(5);
        self.query_everything();
        if are_clocks_right && misled(self) > before {
            self.fail(format!(
                "member {stale} wins with an old record, because its clock was set back"
            ));
        }
        self.mend_all();
        self.wait(10);
        Some(())
    }

    // proves [AV-T1] [AV-T4]
    fn leader_returns_after_power_off(&mut self) -> Option<()> {
        let (leader, server) = (self.leader_now()?, self.any_server()?);
        self.all_request_both_families(server);
        self.power_off(leader, WallClockAtBoot::Kept);
        self.wait(20);
        self.restart(leader);
        self.start_election(leader);
        self.wait(8);
        self.query_everything();
        Some(())
    }

    // proves [AV-I6]
    fn silent_server_is_asked(&mut self) -> Option<()> {
        let silent = self.any_server()?;
        let other = self.server_besides(silent)?;
        self.cut_off(silent);
        self.hang_disk(silent, 15_000);
        self.others_elect(silent);
        self.wait(4);
        self.all_request_both_families(other);
        self.query_everything();
        self.mend_all();
        self.wait(20);
        Some(())
    }

    // proves [AV-I6] [AV-W3]
    fn recovered_server_is_asked(&mut self) -> Option<()> {
        let (survivor, _) = self.outvotable_follower()?;
        let other = self.server_besides(survivor)?;
        self.cut_off(survivor);
        self.wait(4);
        self.all_request_both_families(other);
        let lineage = self.nodes[survivor].lineage;
        self.others_die(survivor);
        self.assert_at(survivor, false);
        (self.nodes[survivor].lineage > lineage).then_some(())?;
        self.wait(3);
        self.query_everything();
        // The statement is false, so no client may ask until the lost leases have ended.
        let base_index = self.nodes[survivor].table.globals().applied_index;
        self.propose(survivor, vec![Command::Resume { base_index }]);
        self.wait(3);
        self.query_everything();
        self.wait(2 * LEASE_SECONDS as usize);
        let incomplete = self.counts.queries.incomplete;
        self.query_everything();
        if self.running_servers() == [survivor] && self.counts.queries.incomplete > incomplete {
            self.fail(format!("member {survivor} withholds answers after the longest lease time"));
        }
        Some(())
    }

    fn vpn_is_removed(&mut self) -> Option<()> {
        let me = self.any_server()?;
        self.configure(me, 0);
        self.wait(2);
        (0..self.clients.len()).for_each(|client| self.client_requests_in(me, client, 1));
        self.wait(1);
        // This configuration has no subnet in the second VPN.
        self.configure(me, 3);
        self.wait(2);
        self.query_everything();
        Some(())
    }

    // proves [A-25] [A-27] [Y-28]
    fn requestor_reconnects_after_merge(&mut self) -> Option<()> {
        let away = self.any_server()?;
        self.follow_servers(false);
        self.cut_off(away);
        self.others_elect(away);
        self.wait(4);
        self.all_request_both_families(away);
        // A catch-up begins one safety margin before its start time.
        self.wait(20);
        self.follow_servers(false);
        self.mend_all();
        self.wait(10);
        self.follow_servers(true);
        // A server whose earlier returns have failed waits longer before it merges its journal.
        let is_merged = |me: &usize| self.nodes[*me].journal.records_len() == 0;
        let leader = self.leader_now().filter(is_merged)?;
        self.check_followers(leader);
        Some(())
    }
}
