//! Test with a fixed log: every release must produce the same state from it.

use super::*;
use replication_ledger::Checksum;

/// Pseudo-random numbers, the same in every run.
struct Draws(u64);

impl Draws {
    fn below(&mut self, end: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (self.0 >> 33) % end
    }
}

/// Expires, frees and grants every address for which that is possible.
fn sweep(cluster: &mut Cluster, owner: MemberId) {
    let addresses: Vec<LeaseKey> = (1..=8).map(|host| ip(&format!("10.0.0.{host}"))).collect();
    cluster.command(W, Command::Expire { addresses: addresses.clone() });
    cluster.command(W, Command::Free { addresses });
    let range = range("10.0.0.1", "10.0.0.8");
    cluster.command(W, Command::Grant { range, owner: Some(owner) });
}

/// Commits commands of clients, servers and operators in a random order.
fn play(cluster: &mut Cluster) {
    let mut draws = Draws(1);
    for step in 0..2_000 {
        cluster.now += draws.below(40);
        let sender = [A, B][draws.below(2) as usize];
        let address = format!("10.0.0.{}", 1 + draws.below(8));
        let number = draws.below(6) as u8;
        let known = cluster.table.binding(ip(&address)).map_or(0, |known| known.changed_index);
        let (client, base_index) = (client(number), known);
        match draws.below(12) {
            0..=5 => {
                cluster.bind(sender, &address, number);
            }
            6 => {
                let address = ip(&address);
                cluster.command(sender, Command::Release { address, client, base_index });
            }
            7 => {
                let (address, quarantine_seconds) = (ip(&address), 300);
                let decline = Command::Decline { address, client, base_index, quarantine_seconds };
                cluster.command(sender, decline);
            }
            8 => {
                cluster.command(W, Command::Reset { address: ip(&address) });
            }
            9 => cluster.settle(&[A, B]),
            10 if step % 200 == 0 => {
                cluster.command(W, Command::ContactLost { member: B });
                cluster.now += 5_000;
                cluster.command(W, Command::Disown { range: range("10.0.0.5", "10.0.0.8") });
                sweep(cluster, A);
                cluster.command(B, Command::ContactRestored { member: B, session: Session(1) });
            }
            _ => sweep(cluster, sender),
        }
    }
}

/// If this test fails, this program applies some command differently from the release before.
/// Members of both releases would then have different states. Keep the old behaviour for entries
/// before the version rises, and add a test like this one for the new behaviour.
#[test]
fn a_stored_log_makes_the_state_that_it_always_made() {
    let mut cluster = Cluster::new();
    play(&mut cluster);
    let expected = Checksum { index: 2560, value: 0xfd2f_034c_cb95_9ed3 };
    assert_eq!(cluster.table.globals().published_checksum, expected);
}
