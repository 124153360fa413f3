//! The sub-options of DHCPv4 option 125 (RFC 3925) and DHCPv6 option 17 (RFC 9915 section 21.17).

use crate::VendorBlocks;
use crate::reader::Reader;
use std::collections::BTreeMap;

/// An option that carries sub-options by enterprise number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum VendorOption {
    /// Option 125, which has a block for each enterprise.
    V4,
    /// Option 17, which is repeated for each enterprise.
    V6,
}

/// Encoded sub-options, including code and length, by their codes.
type SubOptions<'a> = BTreeMap<u16, &'a [u8]>;

impl VendorOption {
    /// Returns the option code.
    pub const fn code(self) -> u16 {
        match self {
            Self::V4 => 125,
            Self::V6 => 17,
        }
    }

    /// Returns each enterprise number in a value with its sub-options. `None` if it is malformed.
    pub fn decode(self, value: &[u8]) -> Option<Vec<(u32, SubOptions<'_>)>> {
        let block = |(enterprise, data)| Some((enterprise, self.sub_options(data)?));
        match self {
            Self::V4 => VendorBlocks::decode(value).ok()?.map(block).collect(),
            Self::V6 => {
                let (enterprise, data) = value.split_first_chunk()?;
                Some(vec![block((u32::from_be_bytes(*enterprise), data))?])
            }
        }
    }

    fn sub_options(self, mut data: &[u8]) -> Option<SubOptions<'_>> {
        let mut found = SubOptions::new();
        while !data.is_empty() {
            let mut reader = Reader::new(data);
            let (code, len) = match self {
                Self::V4 => (reader.u8()?.into(), reader.u8()?.into()),
                Self::V6 => (reader.u16()?, reader.u16()?),
            };
            reader.take(len.into())?;
            found.insert(code, data.split_off(..data.len() - reader.remaining())?);
        }
        Some(found)
    }

    /// Combines values into one. The first value that has a sub-option supplies it. A sub-option
    /// that would overflow its block is omitted. All values of option 17 must have the same
    /// enterprise number. `None` if a value is malformed.
    pub fn merge<'a>(self, values: impl IntoIterator<Item = &'a [u8]>) -> Option<Vec<u8>> {
        let mut blocks: Vec<Block<'a>> = Vec::new();
        for value in values {
            for (enterprise, sub_options) in self.decode(value)? {
                match blocks.iter_mut().find(|block| block.enterprise == enterprise) {
                    Some(block) => block.add_missing(sub_options, self.block_len_max()),
                    None => blocks.push(Block { enterprise, sub_options }),
                }
            }
        }
        let mut merged = Vec::new();
        for block in blocks {
            merged.extend(block.enterprise.to_be_bytes());
            if self == Self::V4 {
                merged.push(block.len().try_into().ok()?);
            }
            merged.extend(block.sub_options.into_values().flatten());
        }
        Some(merged)
    }

    fn block_len_max(self) -> usize {
        match self {
            Self::V4 => u8::MAX.into(),
            Self::V6 => usize::from(u16::MAX) - size_of::<u32>(),
        }
    }
}

struct Block<'a> {
    enterprise: u32,
    sub_options: SubOptions<'a>,
}

impl<'a> Block<'a> {
    fn len(&self) -> usize {
        self.sub_options.values().map(|encoded| encoded.len()).sum()
    }

    fn add_missing(&mut self, others: SubOptions<'a>, len_max: usize) {
        for (code, encoded) in others {
            // An empty entry keeps a later, overridden value from replacing one that is too long.
            let fitting = if self.len() + encoded.len() <= len_max { encoded } else { &[] };
            self.sub_options.entry(code).or_insert(fitting);
        }
    }
}
