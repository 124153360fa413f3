//! The ordered places of the records that share one key of an index.
//!
//! A dual-stack subscriber has three records: an IPv4 address, an IPv6 address and a prefix. They
//! share up to five keys. A tree for each key would take more memory than the records, so three
//! records are only listed by their slots.

use super::NONE;
use super::slab::Slab;
use super::slots_by_key::Place;
use std::collections::BTreeSet;
use std::ops::Bound::{Excluded, Unbounded};

/// The most records without a tree.
pub(super) const FEW: usize = 3;

/// The slots of a few records in the order of their places. [`NONE`] fills the rest.
#[derive(Clone, Copy)]
pub(super) struct FewSlots([u32; FEW]);

impl FewSlots {
    pub(super) const EMPTY: FewSlots = FewSlots([NONE; FEW]);

    pub(super) fn one(slot: u32) -> FewSlots {
        FewSlots([slot, NONE, NONE])
    }

    pub(super) fn slots(self) -> impl Iterator<Item = u32> {
        self.0.into_iter().take_while(|slot| *slot != NONE)
    }
}

/// A set of places.
pub(super) enum Places {
    Few(FewSlots),
    /// More than [`FEW`].
    #[allow(clippy::box_collection)] // It halves the size of all others.
    Many(Box<BTreeSet<Place>>),
}

const _: () = assert!(size_of::<Places>() <= 16);

impl Places {
    /// Returns all slots, unless there are many.
    pub(super) fn few(&self) -> Option<FewSlots> {
        match self {
            Places::Few(few) => Some(*few),
            Places::Many(_) => None,
        }
    }

    /// Adds a record. The others must still have the ages that they were added with.
    pub(super) fn insert(&mut self, slot: u32, slab: &Slab) {
        let place = |slot| Place::of(slot, slab);
        match self {
            Places::Few(FewSlots(few @ [.., NONE])) => {
                let position = few.partition_point(|it| *it != NONE && place(*it) < place(slot));
                few[position..].rotate_right(1);
                few[position] = slot;
            }
            Places::Few(few) => {
                *self = Places::Many(Box::new(few.slots().chain([slot]).map(place).collect()));
            }
            Places::Many(many) => {
                many.insert(place(slot));
            }
        }
    }

    pub(super) fn remove(&mut self, place: Place) {
        match self {
            Places::Few(FewSlots(few)) => {
                if let Some(position) = few.iter().position(|slot| *slot == place.slot()) {
                    few[position] = NONE;
                    few[position..].rotate_left(1);
                }
            }
            Places::Many(many) => {
                many.remove(&place);
                if many.len() <= FEW {
                    let few = std::array::from_fn(|_| many.pop_first().map_or(NONE, Place::slot));
                    *self = Places::Few(FewSlots(few));
                }
            }
        }
    }

    /// Returns the slot of a set with exactly one.
    pub(super) fn only(&self) -> Option<u32> {
        let FewSlots([first, second, ..]) = self.few()?;
        (first != NONE && second == NONE).then_some(first)
    }

    /// Returns the places after this one if there are many, ascending.
    pub(super) fn many_after(&self, after: Option<Place>) -> impl Iterator<Item = Place> + '_ {
        let many = match self {
            Places::Few(_) => Default::default(),
            Places::Many(many) => many.range((after.map_or(Unbounded, Excluded), Unbounded)),
        };
        many.copied()
    }
}
