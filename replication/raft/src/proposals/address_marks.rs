//! The encoding of the marked addresses (AV-Q8).
//!
//! Version 6 has a set of block numbers. From version 7 on, the set is empty and a list of ranges
//! follows it.

use crate::marks::{self, BLOCKS};
use bytes::Bytes;
use replication_ledger::{KeyRange, LeaseKey, Version};
use std::collections::BTreeSet;
use storage::StorageError;

/// A block has two to this power addresses. Its number consists of their upper bits.
const BLOCK_BITS: u32 = 8;

type Blocks = BTreeSet<u64>;
/// The first and the last address of each range, with the number of its VPN.
type Ranges = Vec<(u64, u64)>;

pub(crate) fn encode(ranges: &[KeyRange], version: Version) -> Bytes {
    let ends = ranges.iter().map(|it| (it.first_address().to_bits(), it.last_address().to_bits()));
    if version > Version::FIRST {
        return marks::encode(&(Blocks::new(), ends.collect::<Ranges>()));
    }
    let blocks = ends.flat_map(|(first, last)| first >> BLOCK_BITS..=last >> BLOCK_BITS);
    marks::encode(&blocks.collect::<Blocks>())
}

/// # Errors
/// If the mark cannot be decoded.
pub(crate) fn decode(value: Option<&Bytes>) -> Result<Vec<KeyRange>, StorageError> {
    let of_version_6 = |_| marks::decode(value, BLOCKS).map(|it| it.map(|it| (it, Ranges::new())));
    let stored: Option<(Blocks, Ranges)> = marks::decode(value, BLOCKS).or_else(of_version_6)?;
    let (blocks, ranges) = stored.unwrap_or_default();
    let firsts = blocks.into_iter().map(|block| block << BLOCK_BITS);
    let ends = firsts.map(|first| (first, first | !(u64::MAX << BLOCK_BITS))).chain(ranges);
    let range = |(first, last)| {
        let LeaseKey { vpn, ip: first } = LeaseKey::from_bits(first);
        KeyRange { vpn, first, last: LeaseKey::from_bits(last).ip.max(first) }
    };
    Ok(ends.map(range).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::VpnNumber;

    // proves [AV-Q8]
    #[test]
    fn version_6_stores_the_blocks_that_contain_the_marks() {
        let range = |first: [u8; 4], last: [u8; 4]| KeyRange {
            vpn: VpnNumber(7),
            first: first.into(),
            last: last.into(),
        };
        let marked = [range([10, 0, 0, 250], [10, 0, 1, 3])];
        let stored = |version| decode(Some(&encode(&marked, version))).expect("it is decoded");
        assert_eq!(stored(Version(7)), marked);
        let blocks = [range([10, 0, 0, 0], [10, 0, 0, 255]), range([10, 0, 1, 0], [10, 0, 1, 255])];
        assert_eq!(stored(Version::FIRST), blocks);
        let numbers = Blocks::from([7 << 24 | 10 << 16, 7 << 24 | 10 << 16 | 1]);
        assert_eq!(encode(&marked, Version::FIRST), marks::encode(&numbers));
        assert_eq!(decode(None).expect("there is no mark"), []);
    }
}
