//! Checks invariant 7: a client that reaches a running server has an address within 10 s.

use super::clients::choose;
use super::world::World;
use replication_member::{Mode, SilentReason};

/// The waits between the attempts of a client, in milliseconds.
const WAITS_MILLIS: [u64; 4] = [3_000, 3_000, 3_000, 1_000];
/// Such clients have numbers from this one on.
const FIRST_CLIENT: u32 = 1_000;
const LEASE_SECONDS: u32 = 20;

impl World {
    /// Lets a new client ask one server, and no other. The present faults stay.
    pub(crate) async fn check_service(&mut self, number: u64) {
        let (client, pool) = (FIRST_CLIENT + number as u32, self.clients.pools[0]);
        let position = self.draws.below(self.machines.len() as u64) as usize;
        for millis in WAITS_MILLIS {
            let at = &self.machines[position];
            // A return ends by itself. Every other silence is a wait, or a server that does not run.
            let returns = at.up && at.member.mode() == Mode::Silent(SilentReason::Returning);
            let address = at.serves().then(|| choose(at, client, pool.first_address(), pool));
            match address.flatten() {
                Some(address) => self.clients.bind(at, client, address, LEASE_SECONDS),
                None if returns => {}
                None => return,
            }
            self.live(millis).await;
            if self.oracle.held_by(client, pool.vpn).is_some() {
                return;
            }
        }
        let id = self.machines[position].id;
        self.oracle.fail(format!("{id} leaves client {client} without an address for 10 s"));
    }
}
