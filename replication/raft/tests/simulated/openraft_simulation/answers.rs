//! Checks what the members would answer to a leasequery: invariant 6 of docs/develop/promises.md.

use super::machine::Machine;
use super::network::hardware;
use super::oracle::Promise;
use super::world::{Clocks, World};
use replication_ledger::{Binding, BindingState};

/// A message from a client's old line reaches the log or a journal within this time after its move.
const MOVE_MILLIS: u64 = 6_000;
const CIRCUIT_ID: u8 = 1;

impl World {
    /// Checks the newest promise of each address, if the member that made it has been running
    /// since. The newest answer of all running members must name the client.
    pub(crate) fn check_answers(&self) {
        for promise in self.oracle.running(0) {
            let knows = |machine: &&Machine| {
                machine.up && machine.id == promise.promised_by && machine.start == promise.start
            };
            let Some(maker) = self.machines.iter().find(knows) else { continue };
            let (newest, at) = self.newest_answer(&promise);
            if newest.as_ref().is_none_or(|it| it.hardware != hardware(promise.client)) {
                self.oracle
                    .fail(format!("{at} answers {newest:?}, but it was promised: {promise:?}"));
            }
            self.check_line(maker, &promise);
        }
    }

    /// After a false partner-down two logs go on, whose times cannot be compared. Then only the side
    /// of the promise answers.
    fn newest_answer(&self, promise: &Promise) -> (Option<Binding>, u64) {
        let is_split = self.oracle.was_asserted_falsely();
        let running = self.machines.iter().filter(|machine| {
            machine.up && (!is_split || machine.member.status().epoch == promise.epoch)
        });
        let answers = running.map(|machine| {
            (machine.member.with_view(|view| promise.lease.binding(view).cloned()), machine.id)
        });
        answers.max_by_key(|(binding, _)| binding.as_ref().map(|b| b.cltt)).unwrap_or((None, 0))
    }

    /// Checks that no merge has moved a client back to its old line. Merges are ordered by wall
    /// clocks, so these must be right.
    // proves [AV-T2]
    fn check_line(&self, maker: &Machine, promise: &Promise) {
        let moved_at = self.oracle.moved_at(promise.client);
        if self.clocks != Clocks::Right
            || self.oracle.was_asserted_falsely()
            || moved_at.is_none_or(|at| promise.requested_at < at + MOVE_MILLIS)
            || !maker.member.mode().commits()
        {
            return;
        }
        let binding = maker.member.with_view(|view| promise.lease.binding(view).cloned());
        let Some(binding) = binding.filter(|it| it.state == BindingState::Active) else { return };
        self.oracle.count(|counts| counts.lines += 1);
        if binding.relay_sub_option(CIRCUIT_ID) != Some(&[promise.line]) {
            self.oracle.fail(format!("{binding:?} has an older line than {promise:?}"));
        }
    }
}
