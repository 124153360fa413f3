//! The timer wheel: a list of slots for each second in which promises end.
//!
//! A renewal does not change the wheel. When the old end comes, the slot moves to the second of the
//! new end.

use super::slab::TimerSet;
use super::{NONE, Table};
use replication_ledger::{Binding, BindingState, LeaseKey, LedgerView, Timestamp};

impl Table {
    /// Puts a slot into the wheel, or into `near_due`, `near_over` or `ended` if its time has come
    /// or comes within the present second.
    pub(super) fn reschedule(&mut self, slot: u32, now: Timestamp) {
        let binding = &self.slot(slot).binding;
        let (until, is_ended) = (binding.until, binding.state.is_ended());
        if is_ended && until <= now {
            return self.move_to_set(slot, TimerSet::Ended);
        }
        let waits = binding_waits(binding, now);
        let due_second = if waits { wheel_second_of(until) } else { NONE };
        let set = match due_second > wheel_second_of(now) {
            true => TimerSet::None,
            false if is_ended => TimerSet::Over,
            false => TimerSet::Due,
        };
        self.move_to_set(slot, set);
        let slot_now = self.slot_mut(slot);
        if set != TimerSet::None {
            slot_now.wheel_second = NONE;
        } else if due_second < slot_now.wheel_second {
            slot_now.wheel_second = due_second;
            self.wheel.entry(due_second).or_default().push(slot);
        }
    }

    /// Moves a slot into this set. It must leave `ended` before the `end_index` of its record
    /// changes.
    pub(super) fn move_to_set(&mut self, slot: u32, set: TimerSet) {
        let slot = self.slot_mut(slot);
        let Binding { address, end_index, .. } = slot.binding;
        let family = usize::from(!slot.binding.is_ipv4());
        let before = std::mem::replace(&mut slot.timer_set, set);
        if before == set {
            return;
        }
        match before {
            TimerSet::None => false,
            TimerSet::Due => self.near_due.remove(&address),
            TimerSet::Over => self.near_over.remove(&address),
            TimerSet::Ended => self.ended[family].remove(&(end_index, address)),
        };
        match set {
            TimerSet::None => false,
            TimerSet::Due => self.near_due.insert(address),
            TimerSet::Over => self.near_over.insert(address),
            TimerSet::Ended => self.ended[family].insert((end_index, address)),
        };
    }

    /// Reschedules every slot whose second has come.
    pub(super) fn turn_wheel(&mut self) {
        let now = self.globals.log_time.at;
        while let Some(entry) = self.wheel.first_entry() {
            let second = *entry.key();
            if second > wheel_second_of(now) {
                break;
            }
            for number in entry.remove() {
                let slot = self.slot_mut(number);
                // This entry is outdated: the slot is in another second or set now.
                if slot.wheel_second != second {
                    continue;
                }
                slot.wheel_second = NONE;
                self.reschedule(number, now);
            }
        }
        let is_over = |address: &&LeaseKey| {
            self.binding(**address).is_none_or(|binding| binding.until <= now)
        };
        let over: Vec<LeaseKey> = self.near_over.iter().filter(is_over).copied().collect();
        for slot in over.into_iter().filter_map(|address| self.slot_of(address)).collect::<Vec<_>>()
        {
            self.reschedule(slot, now);
        }
    }
}

/// Returns true if something must happen when the record's `until` comes.
fn binding_waits(binding: &Binding, now: Timestamp) -> bool {
    match binding.state {
        BindingState::Active | BindingState::Declined => true,
        state => state.is_ended() && binding.until > now,
    }
}

/// Returns the second in which a promise ends; [`NONE`] stands for a promise that never ends.
fn wheel_second_of(until: Timestamp) -> u32 {
    u32::try_from(until.seconds()).unwrap_or(NONE)
}
