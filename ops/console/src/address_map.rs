//! Counts the addresses of a prefix by their use, in cells of equal size.

use std::ops::RangeInclusive;

/// Up to so many addresses, each is a cell of its own.
const SINGLES_MAX: u64 = 1024;
/// More addresses are in at most so many cells, of at least so many addresses.
const BLOCKS_MAX: u64 = 256;

/// The use of an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AddressUse {
    /// A client has it, and it is not reserved.
    Leased,
    /// It is reserved, and a client has it.
    ReservedLeased,
    /// It is reserved, and no client has it.
    Reserved,
    /// It is in quarantine.
    Declined,
    /// Its lease has ended, and no other client may have it yet.
    Ended,
    /// It is in a pool, and none of the above.
    Unused,
    /// It is in no pool, and none of the above.
    Outside,
}

/// The addresses of a cell in each use, by `AddressUse as usize`.
pub type Counts = [u64; AddressUse::Outside as usize + 1];

/// The cells of a prefix.
#[derive(Debug)]
pub struct AddressMap {
    first: u64,
    cell_size: u64,
    cells: Vec<Counts>,
}

impl AddressMap {
    /// Returns the map of a prefix in which no address is used. Pools must not overlap.
    pub fn new(prefix: RangeInclusive<u32>, pools: &[RangeInclusive<u32>]) -> AddressMap {
        let first = u64::from(*prefix.start());
        let size = u64::from(*prefix.end()) + 1 - first;
        let cell_size = if size <= SINGLES_MAX {
            1
        } else {
            (size.next_power_of_two() / BLOCKS_MAX).max(BLOCKS_MAX)
        };
        let cell = |position: u64| {
            let start = first + position * cell_size;
            let len = cell_size.min(first + size - start);
            let common = |pool: &RangeInclusive<u32>| {
                let end = (u64::from(*pool.end()) + 1).min(start + len);
                end.saturating_sub(u64::from(*pool.start()).max(start))
            };
            let pooled: u64 = pools.iter().map(common).sum();
            let mut counts = Counts::default();
            counts[AddressUse::Unused as usize] = pooled;
            counts[AddressUse::Outside as usize] = len.saturating_sub(pooled);
            counts
        };
        AddressMap { first, cell_size, cells: (0..size.div_ceil(cell_size)).map(cell).collect() }
    }

    /// Counts an address of the prefix as used. Each may be marked once.
    pub fn mark(&mut self, address: u32, is_in_pool: bool, used: AddressUse) {
        let counts = &mut self.cells[((u64::from(address) - self.first) / self.cell_size) as usize];
        let before = if is_in_pool { AddressUse::Unused } else { AddressUse::Outside };
        counts[before as usize] = counts[before as usize].saturating_sub(1);
        counts[used as usize] += 1;
    }

    /// Returns the number of addresses in each cell.
    pub fn cell_size(&self) -> u64 {
        self.cell_size
    }

    /// Returns the cells with their first addresses, ascending.
    pub fn cells(&self) -> impl Iterator<Item = (u32, &Counts)> {
        // All cells are inside the prefix.
        (0..)
            .zip(&self.cells)
            .map(|(at, counts)| ((self.first + at * self.cell_size) as u32, counts))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prefixes_of_any_size_have_few_cells() {
        let shape = |last: u32| {
            let map = AddressMap::new(0..=last, &[]);
            (map.cells().count(), map.cell_size())
        };
        let shapes = [0, 1023, 2047, 65_535, u32::MAX].map(shape);
        assert_eq!(shapes, [(1, 1), (1024, 1), (8, 256), (256, 256), (256, 1 << 24)]);
    }

    #[test]
    fn the_last_cell_of_a_range_may_be_smaller() {
        let mut map = AddressMap::new(0..=1029, &[0..=9, 10..=1029]);
        map.mark(1029, true, AddressUse::Leased);
        assert_eq!(map.cells().last(), Some((1024, &[1, 0, 0, 0, 0, 5, 0])));
    }

    #[test]
    fn each_address_counts_once() {
        let mut map = AddressMap::new(2048..=4095, &[2058..=2313, 2400..=2400]);
        map.mark(2303, true, AddressUse::Leased);
        map.mark(2050, false, AddressUse::Reserved);
        let cells: Vec<_> = map.cells().take(2).collect();
        assert_eq!(cells, [(2048, &[1, 0, 1, 0, 0, 245, 9]), (2304, &[0, 0, 0, 0, 0, 11, 245])]);
    }
}
