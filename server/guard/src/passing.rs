//! The permitted sources, and the differences between two states of them.

use crate::source::{InterfaceName, PacketSource, SourceChange};
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// The sources that the kernel permits.
#[derive(Debug)]
pub(crate) struct PassingSources<A> {
    sources: BTreeSet<PacketSource<A>>,
    max: usize,
}

/// The changes of one transaction.
#[derive(Debug)]
pub(crate) struct Difference<A = Ipv4Addr> {
    pub(crate) removed: Vec<PacketSource<A>>,
    pub(crate) added: Vec<PacketSource<A>>,
    /// The addresses that have no permitted source afterwards.
    pub(crate) freed: Vec<A>,
    /// The addresses that had no permitted source before.
    pub(crate) taken: Vec<A>,
}

impl<A> Default for Difference<A> {
    fn default() -> Self {
        Difference { removed: Vec::new(), added: Vec::new(), freed: Vec::new(), taken: Vec::new() }
    }
}

/// The sources that one transaction removes, and those that it adds.
type Step<A> = [Vec<PacketSource<A>>; 2];

impl<A: Copy + Ord> PassingSources<A> {
    /// Stores sources up to this number. Returns how many had no room.
    pub(crate) fn new(sources: &[PacketSource<A>], max: usize) -> (Self, usize) {
        let mut passing = BTreeSet::new();
        let mut refused = 0;
        for source in sources {
            if passing.len() < max {
                passing.insert(*source);
            } else if !passing.contains(source) {
                refused += 1;
            }
        }
        (PassingSources { sources: passing, max }, refused)
    }

    /// Returns the most sources that may be permitted.
    pub(crate) fn max(&self) -> usize {
        self.max
    }

    /// Returns the difference to an empty table.
    pub(crate) fn all(&self) -> Difference<A> {
        let added: Vec<_> = self.sources.iter().copied().collect();
        // Sources are sorted by address.
        let mut taken: Vec<_> = added.iter().map(|source| source.address).collect();
        taken.dedup();
        Difference { added, taken, ..Difference::default() }
    }

    /// Returns the sources to remove and to add in each transaction, and how many have no room. Of
    /// several changes of one source, the last counts.
    pub(crate) fn plan(&self, changes: &[SourceChange<A>]) -> (Vec<Step<A>>, usize) {
        let mut wanted: BTreeMap<PacketSource<A>, bool> = BTreeMap::new();
        for change in changes {
            match change {
                SourceChange::Add(source) => wanted.insert(*source, true),
                SourceChange::Remove(source) => wanted.insert(*source, false),
            };
        }
        wanted.retain(|source, passes| self.sources.contains(source) != *passes);
        let changed = |passes: bool| {
            let changed = wanted.iter().filter(|(_, wanted)| **wanted == passes);
            changed.map(|(source, _)| *source).collect::<Vec<_>>()
        };
        let (removed, mut added) = (changed(false), changed(true));
        let room = self.max.saturating_sub(self.sources.len() - removed.len());
        let refused = added.len().saturating_sub(room);
        added.truncate(room);
        // The kernel counts a removed element until the end of the transaction.
        let mut steps = if self.sources.len() + added.len() > self.max {
            vec![[removed, Vec::new()], [Vec::new(), added]]
        } else {
            vec![[removed, added]]
        };
        steps.retain(|step| step.iter().any(|sources| !sources.is_empty()));
        (steps, refused)
    }

    /// Removes sources that exist, and adds others that do not.
    pub(crate) fn replace(&mut self, [removed, added]: Step<A>) -> Difference<A> {
        let addresses: BTreeSet<_> = removed.iter().chain(&added).map(|s| s.address).collect();
        let before: Vec<_> = addresses.iter().map(|address| self.is_taken(*address)).collect();
        let mut difference = Difference { removed, added, ..Difference::default() };
        self.apply(&difference.removed, &difference.added);
        for (address, was_taken) in addresses.into_iter().zip(before) {
            match (was_taken, self.is_taken(address)) {
                (true, false) => difference.freed.push(address),
                (false, true) => difference.taken.push(address),
                _ => {}
            }
        }
        difference
    }

    /// Undoes what the kernel refused.
    pub(crate) fn revert(&mut self, difference: &Difference<A>) {
        self.apply(&difference.added, &difference.removed);
    }

    fn apply(&mut self, removed: &[PacketSource<A>], added: &[PacketSource<A>]) {
        for source in removed {
            self.sources.remove(source);
        }
        self.sources.extend(added);
    }

    /// True if any source with this address is permitted.
    fn is_taken(&self, address: A) -> bool {
        let first = PacketSource { address, interface: InterfaceName::FIRST, hardware: [0; 6] };
        self.sources.range(first..).next().is_some_and(|source| source.address == address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const MAX: usize = 6;

    /// Returns one of few sources, so that they often meet: 4 addresses, 2 interfaces and 2
    /// hardware addresses.
    fn source(number: u8) -> PacketSource {
        PacketSource {
            address: [10, 9, 0, number & 3].into(),
            interface: ["sub0", "sub1"][usize::from(number >> 2 & 1)].parse().expect("a name"),
            hardware: [number >> 3 & 1; 6],
        }
    }

    /// The kernel's sets `bound` and `taken`.
    #[derive(Debug, Default)]
    struct Kernel {
        bound: BTreeSet<PacketSource>,
        taken: BTreeSet<Ipv4Addr>,
    }

    impl Kernel {
        /// Fails if the kernel would refuse the transaction.
        fn commit(&mut self, difference: &Difference) {
            assert!(self.bound.len() + difference.added.len() <= MAX, "the set is full");
            assert!(self.taken.len() + difference.taken.len() <= MAX, "the set is full");
            for source in &difference.removed {
                assert!(self.bound.remove(source), "{source:?} is missing");
            }
            for address in &difference.freed {
                assert!(self.taken.remove(address), "{address} is missing");
            }
            self.bound.extend(&difference.added);
            self.taken.extend(&difference.taken);
        }
    }

    proptest! {
        #[test]
        fn the_kernel_has_what_the_changes_say(
            calls in prop::collection::vec(
                prop::collection::vec((0_u8..16, any::<bool>()), 0..12),
                1..8,
            ),
            failures in any::<u8>(),
        ) {
            let mut kernel = Kernel::default();
            let mut passing = PassingSources::new(&[], MAX).0;
            for (call, changes) in calls.iter().enumerate() {
                let mut expected = kernel.bound.clone();
                for (number, adds) in changes {
                    if *adds {
                        expected.insert(source(*number));
                    } else {
                        expected.remove(&source(*number));
                    }
                }
                let change = |(number, adds): &(u8, bool)| {
                    let source = source(*number);
                    if *adds { SourceChange::Add(source) } else { SourceChange::Remove(source) }
                };
                let changes: Vec<_> = changes.iter().map(change).collect();
                let (steps, refused) = passing.plan(&changes);
                let is_refused = failures >> call & 1 == 1;
                for step in steps {
                    let difference = passing.replace(step);
                    if is_refused {
                        passing.revert(&difference);
                        break;
                    }
                    kernel.commit(&difference);
                }
                prop_assert_eq!(&passing.sources, &kernel.bound);
                let taken: BTreeSet<_> = kernel.bound.iter().map(|s| s.address).collect();
                prop_assert_eq!(&taken, &kernel.taken);
                if !is_refused {
                    prop_assert!(kernel.bound.is_subset(&expected));
                    prop_assert_eq!(kernel.bound.len() + refused, expected.len());
                }
            }
        }
    }

    #[test]
    fn sources_without_room_are_counted_once_each_time() {
        let sources: Vec<_> = (0..8).chain(0..2).map(source).collect();
        let (passing, refused) = PassingSources::new(&sources, MAX);
        assert_eq!((passing.all().added.len(), passing.all().taken.len()), (MAX, 4));
        assert_eq!(refused, 2);
    }
}
