//! A sequence of DHCPv6 options: those of a message, of a relay layer, or inside another option.

pub mod authentication;
pub(super) mod client_fqdn;
pub mod duid;
pub(super) mod format;
pub(super) mod ia;
pub mod registry;
mod softwire;
pub(super) mod status;
mod structures;

use super::{DecodeError, DecodeReason, IaLease, IaType, OptionCode, Status};
use crate::reader::Reader;

/// Options in the order of their sender. A search is linear, as real sequences have about ten.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Options<'a>(&'a [u8]);

impl<'a> Options<'a> {
    /// Decodes a sequence that must be whole.
    ///
    /// # Errors
    /// `OptionTruncated` if the octets end within an option.
    pub fn decode(octets: &'a [u8]) -> Result<Self, DecodeError> {
        match Self::split_whole(octets) {
            (options, []) => Ok(options),
            (_, rest) => Err(DecodeError {
                reason: DecodeReason::OptionTruncated,
                option: Reader::new(rest).u16().map(OptionCode),
            }),
        }
    }

    /// Decodes a sequence, and leaves out a cut-off option at its end unless that is `essential`.
    pub(super) fn tolerant(
        octets: &'a [u8],
        essential: &[OptionCode],
    ) -> Result<Self, DecodeError> {
        let (options, rest) = Self::split_whole(octets);
        match Reader::new(rest).u16().map(OptionCode) {
            Some(code) if essential.contains(&code) => {
                Err(DecodeReason::OptionTruncated.within(code))
            }
            _ => Ok(options),
        }
    }

    /// Returns the whole options at the start, and the octets after them.
    fn split_whole(octets: &'a [u8]) -> (Self, &'a [u8]) {
        let mut rest = octets;
        while take_option(&mut rest).is_some() {}
        (Self(&octets[..octets.len() - rest.len()]), rest)
    }

    /// Returns the octets of all options.
    pub const fn raw(self) -> &'a [u8] {
        self.0
    }

    /// Returns the code and value of each option. Repeated options are never joined [V-37].
    pub fn iter(self) -> impl Iterator<Item = (OptionCode, &'a [u8])> + Clone {
        let mut rest = self.0;
        std::iter::from_fn(move || take_option(&mut rest))
    }

    /// Returns the values of all options with this code.
    pub fn all(self, wanted: OptionCode) -> impl Iterator<Item = &'a [u8]> + Clone {
        self.iter().filter(move |(code, _)| *code == wanted).map(|(_, value)| value)
    }

    /// Returns the value of the first option with this code.
    pub fn get(self, code: OptionCode) -> Option<&'a [u8]> {
        self.all(code).next()
    }

    /// Returns a sub-option of this enterprise's Vendor-specific Information.
    pub fn vendor_sub_option(self, enterprise: u32, code: u16) -> Option<&'a [u8]> {
        self.all(OptionCode::VENDOR_OPTS)
            .filter_map(|value| value.strip_prefix(&enterprise.to_be_bytes()))
            .find_map(|sub_options| Self(sub_options).get(OptionCode(code)))
    }

    /// True if there is an option with this code.
    pub fn has(self, code: OptionCode) -> bool {
        self.get(code).is_some()
    }

    /// Returns the value of an option that has two octets.
    pub fn u16(self, code: OptionCode) -> Option<u16> {
        Some(u16::from_be_bytes(self.get(code)?.try_into().ok()?))
    }

    /// Returns the value of an option that has four octets.
    pub fn u32(self, code: OptionCode) -> Option<u32> {
        Some(u32::from_be_bytes(self.get(code)?.try_into().ok()?))
    }

    /// Returns the codes that an Option Request or Echo Request option lists.
    pub fn codes(self, list: OptionCode) -> impl Iterator<Item = OptionCode> + Clone + use<'a> {
        let (pairs, _) = self.get(list).unwrap_or_default().as_chunks();
        pairs.iter().map(|pair| OptionCode(u16::from_be_bytes(*pair)))
    }

    /// Returns the status, which is Success if there is none.
    pub fn status(self) -> Status<'a> {
        self.get(OptionCode::STATUS_CODE).map_or(Status::SUCCESS, Status::decode)
    }

    /// Returns the well-formed IA Address and IA Prefix options.
    pub fn leases(self) -> impl Iterator<Item = IaLease<'a>> + Clone {
        self.iter().filter_map(|(code, value)| IaLease::decode(IaType::of_lease(code)?, value))
    }
}

/// Removes the first option from `octets`, if it is whole.
fn take_option<'a>(octets: &mut &'a [u8]) -> Option<(OptionCode, &'a [u8])> {
    let mut reader = Reader::new(octets);
    let (code, len) = (reader.u16()?, reader.u16()?);
    let value = reader.take(len.into())?;
    *octets = reader.rest();
    Some((OptionCode(code), value))
}
