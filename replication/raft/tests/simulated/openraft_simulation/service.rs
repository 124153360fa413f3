//! Checks invariant 7: a client that reaches a running server has an address within 10 s.

use super::machine::Machine;
use super::network::Kind;
use super::oracle::true_millis;
use super::world::World;
use crate::support::runtime::SimRuntime;
use openraft::AsyncRuntime;
use replication_ledger::Role;
use replication_member::{Mode, Repair, SilentReason};
use std::time::Duration;

/// The waits between the attempts of a client, in milliseconds.
const WAITS_MILLIS: [u64; 4] = [3_000, 3_000, 3_000, 1_000];
/// Such clients have numbers from this one on.
const FIRST_CLIENT: u32 = 1_000;
const LEASE_SECONDS: u32 = 20;
/// All leases, holds and waits of a run end within this time, even one after the other.
const WAITS_SECONDS_MAX: u32 = 400;

fn is_returning(machine: &Machine) -> bool {
    machine.up && machine.member.mode() == Mode::Silent(SilentReason::Returning)
}

fn has_authority(machine: &Machine) -> bool {
    let status = machine.member.status();
    machine.role == Role::Server
        && !status.repair.is_some_and(Repair::is_unproven)
        && status.isolated_service_left.is_none_or(|left| left.as_secs() > 1)
}

impl World {
    /// Checks that no server stays silent for a return while it could serve without a quorum.
    // proves [AV-N2]
    pub(crate) fn check_returns(&mut self) {
        let now = true_millis();
        for machine in &mut self.machines {
            let waits = is_returning(machine) && has_authority(machine);
            machine.returning_since = waits.then(|| machine.returning_since.unwrap_or(now));
            if machine.returning_since.is_some_and(|at| now - at > WAITS_MILLIS.iter().sum()) {
                self.oracle.fail(format!("{} has been returning for 10 s", machine.id));
            }
        }
    }

    /// Lets a new client ask one server, and no other. The present faults stay.
    pub(crate) async fn check_service(&mut self, number: u64) {
        let (client, kind) =
            (FIRST_CLIENT + number as u32, Kind::ALL[self.draws.below(4) as usize]);
        let leases = self.clients.network.leases(kind);
        let position = self.draws.below(self.machines.len() as u64) as usize;
        for millis in WAITS_MILLIS {
            let at = &self.machines[position];
            // A return ends by itself, unless a firewall blocks it and the server has no authority.
            // Every other silence is a wait, or a server that does not run.
            let returns = is_returning(at) && (!self.has_firewall || has_authority(at));
            let request = self.clients.request(client, LEASE_SECONDS);
            match at.serves().then(|| request.choose(at, &leases)).flatten() {
                Some(lease) => request.propose(at, lease, &self.oracle),
                None if returns => {}
                None => return,
            }
            self.live(millis).await;
            if self.oracle.held_by(client, kind).is_some() {
                return;
            }
        }
        let id = self.machines[position].id;
        self.oracle.fail(format!("{id} leaves client {client} without an address for 10 s"));
    }

    /// Checks that no wait lasts for ever: without other clients, a new one gets a lease of each kind.
    pub(crate) async fn check_waits_end(&self) {
        let client = FIRST_CLIENT - 1;
        let lacks = |kind: &Kind| self.oracle.held_by(client, *kind).is_none();
        let mut lacking = Kind::ALL.to_vec();
        for _ in 0..WAITS_SECONDS_MAX {
            let request = self.clients.request(client, LEASE_SECONDS);
            for leases in lacking.iter().map(|kind| self.clients.network.leases(*kind)) {
                let servers = self.machines.iter().filter(|machine| machine.serves());
                let mut offers = servers.filter_map(|at| Some((at, request.choose(at, &leases)?)));
                if let Some((at, lease)) = offers.next() {
                    request.propose(at, lease, &self.oracle);
                }
            }
            SimRuntime::sleep(Duration::from_secs(1)).await;
            lacking.retain(lacks);
            if lacking.is_empty() {
                return;
            }
        }
        self.oracle.fail(format!("a healthy cluster gives no new lease of the kinds {lacking:?}"));
    }
}
