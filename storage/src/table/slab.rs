//! The records with what the table keeps beside each.

use super::NONE;
use super::slots_by_key::Age;
use super::unsaved_records::SaveState;
use replication_ledger::Binding;

/// Records in one block.
const BLOCK_LEN: usize = 4096;

/// All records, by the number of their slot.
#[derive(Default)]
pub(super) struct Slab {
    /// Blocks of equal capacity. They never grow, so records never move.
    blocks: Vec<Vec<Slot>>,
}

pub(super) struct Slot {
    pub(super) binding: Binding,
    /// Second in which the wheel has the slot; [`NONE`] if the wheel does not have it.
    pub(super) wheel_second: u32,
    pub(super) save_state: SaveState,
    pub(super) timer_set: TimerSet,
}

// Each further octet takes a megabyte for a million subscribers.
const _: () = assert!(size_of::<Slot>() <= 168);

/// The set that has a slot: `near_due`, `near_over`, `ended` or none of them.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TimerSet {
    None,
    Due,
    Over,
    Ended,
}

impl Slab {
    pub(super) fn len(&self) -> usize {
        self.blocks.len().saturating_sub(1) * BLOCK_LEN + self.blocks.last().map_or(0, Vec::len)
    }

    pub(super) fn get(&self, slot: u32) -> &Slot {
        &self.blocks[slot as usize / BLOCK_LEN][slot as usize % BLOCK_LEN]
    }

    pub(super) fn get_mut(&mut self, slot: u32) -> &mut Slot {
        &mut self.blocks[slot as usize / BLOCK_LEN][slot as usize % BLOCK_LEN]
    }

    /// Returns all records with their slots.
    pub(super) fn all(&self) -> impl Iterator<Item = (u32, &Slot)> {
        (0..).zip(self.blocks.iter().flatten())
    }

    /// Returns the age under which the indexes have a record.
    pub(super) fn age(&self, slot: u32) -> Age {
        Age::of(&self.get(slot).binding)
    }

    /// Adds a record, and returns its slot.
    pub(super) fn push(&mut self, binding: Binding) -> u32 {
        if self.blocks.last().is_none_or(|block| block.len() == BLOCK_LEN) {
            self.blocks.push(Vec::with_capacity(BLOCK_LEN));
        }
        let slot = u32::try_from(self.len()).expect("2^32 records are more than any memory holds");
        let block = self.blocks.last_mut().expect("a block was pushed above");
        block.push(Slot {
            binding,
            wheel_second: NONE,
            save_state: SaveState::NEW,
            timer_set: TimerSet::None,
        });
        slot
    }
}
