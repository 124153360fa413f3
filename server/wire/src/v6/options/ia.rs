//! Identity associations and their leases: options 3, 5, 25 and 26 (RFC 9915 section 21), and
//! option 67 (RFC 6603).

use super::{OptionCode, Options};
use crate::reader::Reader;
use std::net::Ipv6Addr;

/// The fixed part of an IA Address option, in octets.
const IA_ADDRESS_LEN: usize = 24;
/// The fixed part of an IA Prefix option, in octets.
const IA_PREFIX_LEN: usize = 25;

/// What an IA holds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum IaType {
    /// IA_NA: addresses.
    Address,
    /// IA_PD: delegated prefixes.
    Prefix,
}

impl IaType {
    /// Both types.
    pub const ALL: [Self; 2] = [Self::Address, Self::Prefix];

    /// Returns the code of the IA's option.
    pub const fn code(self) -> OptionCode {
        match self {
            Self::Address => OptionCode::IA_NA,
            Self::Prefix => OptionCode::IA_PD,
        }
    }

    /// Returns the code of the leases inside it.
    pub const fn lease_code(self) -> OptionCode {
        match self {
            Self::Address => OptionCode::IA_ADDRESS,
            Self::Prefix => OptionCode::IA_PREFIX,
        }
    }

    pub(crate) fn of(code: OptionCode) -> Option<Self> {
        Self::ALL.into_iter().find(|ia_type| ia_type.code() == code)
    }

    pub(crate) fn of_lease(code: OptionCode) -> Option<Self> {
        Self::ALL.into_iter().find(|ia_type| ia_type.lease_code() == code)
    }
}

/// An IA_NA or IA_PD.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ia<'a> {
    /// Which of the two it is.
    pub ia_type: IaType,
    /// The number that the client gave it.
    pub iaid: u32,
    /// Seconds until the client renews.
    pub t1: u32,
    /// Seconds until the client rebinds.
    pub t2: u32,
    /// Its leases and its status.
    pub options: Options<'a>,
}

impl<'a> Ia<'a> {
    /// Decodes the value, without looking into the leases.
    pub(crate) fn decode(ia_type: IaType, value: &'a [u8]) -> Option<Self> {
        let mut reader = Reader::new(value);
        let (iaid, t1, t2) = (reader.u32()?, reader.u32()?, reader.u32()?);
        let options = Options::tolerant(reader.rest(), &[ia_type.lease_code()]).ok()?;
        Some(Self { ia_type, iaid, t1, t2, options })
    }

    /// True if none of its leases is too short. A prefix longer than 128 bits names no lease, so
    /// it is only ignored.
    pub(crate) fn is_well_formed(self) -> bool {
        let len_min = match self.ia_type {
            IaType::Address => IA_ADDRESS_LEN,
            IaType::Prefix => IA_PREFIX_LEN,
        };
        self.options.all(self.ia_type.lease_code()).all(|value| value.len() >= len_min)
    }

    /// Returns its leases, but none of the other type.
    pub fn leases(self) -> impl Iterator<Item = IaLease<'a>> + Clone {
        self.options.leases().filter(move |lease| lease.ia_type == self.ia_type)
    }
}

/// An IA Address or IA Prefix.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IaLease<'a> {
    /// Which of the two it is.
    pub ia_type: IaType,
    /// The address, or the prefix as it was sent: bits after `length` may be set.
    pub address: Ipv6Addr,
    /// The length of the prefix, at most 128. An address has 128.
    pub length: u8,
    /// The preferred lifetime.
    pub preferred_seconds: u32,
    /// The valid lifetime.
    pub valid_seconds: u32,
    /// The options inside it.
    pub options: Options<'a>,
}

impl<'a> IaLease<'a> {
    /// Returns an IA Address with lifetimes of 0.
    pub fn address(address: Ipv6Addr) -> Self {
        Self { ia_type: IaType::Address, ..Self::prefix(address, 128) }
    }

    /// Returns an IA Prefix with lifetimes of 0.
    pub fn prefix(address: Ipv6Addr, length: u8) -> Self {
        let (ia_type, options) = (IaType::Prefix, Options::default());
        Self { ia_type, address, length, preferred_seconds: 0, valid_seconds: 0, options }
    }

    /// Returns the same lease with these lifetimes.
    pub fn lasting(self, preferred_seconds: u32, valid_seconds: u32) -> Self {
        Self { preferred_seconds, valid_seconds, ..self }
    }

    /// Decodes the value. `None` if it is too short, or the prefix is too long.
    pub fn decode(ia_type: IaType, value: &'a [u8]) -> Option<Self> {
        let mut reader = Reader::new(value);
        let lease = match ia_type {
            IaType::Address => {
                Self::address(reader.address6()?).lasting(reader.u32()?, reader.u32()?)
            }
            IaType::Prefix => {
                let (preferred, valid) = (reader.u32()?, reader.u32()?);
                let length = reader.u8().filter(|length| *length <= 128)?;
                Self::prefix(reader.address6()?, length).lasting(preferred, valid)
            }
        };
        Some(Self { options: Options::split_whole(reader.rest()).0, ..lease })
    }

    /// Returns the prefix of a well-formed Prefix Exclude option, with its length.
    pub fn excluded(&self) -> Option<(Ipv6Addr, u8)> {
        let (&length, subnet) = self.options.get(OptionCode::PREFIX_EXCLUDE)?.split_first()?;
        if Some(subnet.len()) != self.subnet_len(length) {
            return None;
        }
        let mut octets = [0; 16];
        octets[..subnet.len()].copy_from_slice(subnet);
        let subnet = (u128::from_be_bytes(octets) >> self.length) & mask(length);
        Some((Ipv6Addr::from_bits(self.address.to_bits() & mask(self.length) | subnet), length))
    }

    /// Returns the octets that the subnet bits of a prefix of this length take. `None` unless it is
    /// longer than this one.
    pub(crate) fn subnet_len(&self, length: u8) -> Option<usize> {
        (self.length < length && length <= 128).then(|| (length - self.length).div_ceil(8).into())
    }
}

/// Returns a number whose first `length` bits are set.
pub(crate) fn mask(length: u8) -> u128 {
    !u128::MAX.checked_shr(length.into()).unwrap_or(0)
}
