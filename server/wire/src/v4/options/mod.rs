//! The options of one message: finds them in the datagram, joins split ones, and returns them by
//! code.
//!
//! Options are in up to three fields of a message: the options field, `file` and `sname`. RFC 3396
//! section 5 reads them in this order. An option of more than 255 octets is split into parts with
//! the same code, which may be far from each other (H-05, H-06, O-33).
//!
//! A first pass indexes the options by code. Only if a code is repeated, a second pass joins the
//! parts in a separate buffer. Everything else borrows the datagram. Known options are checked
//! here, once, against the registry, and the typed accessors of [`Message`](crate::Message) depend
//! on that. `tolerance.rs` says what becomes of a malformed one.
//!
//! A datagram of 65535 octets may have 32767 options with one code. So both passes must stay
//! linear, and the datagram limits the memory for joining.

pub mod format;
pub mod o061_client_id;
pub(crate) mod o078_slp;
pub mod o081_client_fqdn;
pub mod o082_relay_agent;
pub(crate) mod o083_isns;
pub mod o090_authentication;
pub(crate) mod o099_geoconf_civic;
pub mod o119_domain_search;
pub mod o121_classless_routes;
pub(crate) mod o122_cablelabs;
pub(crate) mod o123_geoconf;
pub mod o124_vendor_class;
pub(crate) mod o139_mos;
pub(crate) mod o143_sztp_redirect;
pub(crate) mod o146_rdnss_selection;
pub mod o151_status_code;
pub mod o156_dhcp_state;
pub(crate) mod o158_pcp_servers;
pub(crate) mod o159_port_parameters;
pub(crate) mod o162_encrypted_dns;
pub(crate) mod o212_ipv6_rapid_deployment;
pub mod o221_vss;
pub mod registry;
pub(crate) mod structure;
mod tolerance;

use crate::error::{DecodeError, DecodeReason};
use crate::v4::message::{FILE_LEN, FILE_OFFSET, FIXED_LEN, Op, SNAME_LEN, SNAME_OFFSET};
use registry::OptionCode;
use std::ops::Range;
use tolerance::{Malformed, Tolerance};

/// The number of different options that are indexed without allocating memory. Real messages have 5
/// to 25.
const INLINE_LEN: usize = 40;

/// The longest value in octets of an option that is not split.
pub const PART_LEN_MAX: usize = 255;

/// The value of option 52 if `file` has options.
pub(crate) const OVERLOAD_FILE: u8 = 1;
/// The value of option 52 if `sname` has options.
pub(crate) const OVERLOAD_SNAME: u8 = 2;

/// The options of one message, joined, in the order of their first appearance. Pad, End, Option
/// Overload and malformed options are left out.
#[derive(Debug, Clone)]
pub struct OptionList<'a> {
    octets: &'a [u8],
    /// For each code, the index of its entry plus one. 0 if the option is missing.
    slots: [u8; 256],
    inline: [Entry; INLINE_LEN],
    spilled: Vec<Entry>,
    count: usize,
    /// The values of the options that were split.
    joined: Vec<u8>,
    overload: u8,
    /// The fault of the first option that reaches past the end of its field.
    cut: Option<DecodeError>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Entry {
    code: u8,
    /// True if the value is in `joined`, and not in the datagram.
    joined: bool,
    /// The offset of the code octet in the datagram, for a split option that of its first part.
    option_at: u16,
    value_at: u16,
    value_len: u16,
}

impl<'a> OptionList<'a> {
    pub(crate) fn empty() -> Self {
        Self {
            octets: &[],
            slots: [0; 256],
            inline: [Entry::default(); INLINE_LEN],
            spilled: Vec::new(),
            count: 0,
            joined: Vec::new(),
            overload: 0,
            cut: None,
        }
    }

    /// Indexes the options of a whole message with at most 65535 octets. The list must be empty.
    /// It is filled in place, because it is large.
    pub(crate) fn index(&mut self, octets: &'a [u8]) -> Result<(), DecodeError> {
        self.octets = octets;
        let mut repeated = self.index_field(FIXED_LEN, octets.len(), true)?;
        // [H-05] The aggregate order is: options, then file, then sname.
        if self.overload & OVERLOAD_FILE != 0 {
            repeated |= self.index_field(FILE_OFFSET, FILE_OFFSET + FILE_LEN, false)?;
        }
        if self.overload & OVERLOAD_SNAME != 0 {
            repeated |= self.index_field(SNAME_OFFSET, SNAME_OFFSET + SNAME_LEN, false)?;
        }
        if repeated {
            self.join();
            self.drop_repetitions();
        }
        let message_type = self.get(OptionCode::DHCP_MESSAGE_TYPE).and_then(<[u8]>::first).copied();
        let tolerance = Tolerance { message_type, is_reply: octets[0] == Op::BootReply as u8 };
        if let Some(cut) = self.cut
            && !cut.option.is_some_and(|code| tolerance.permits_cut(code))
        {
            return Err(cut);
        }
        let mut malformed = OptionSet::default();
        for entry in self.entries() {
            let (code, value) = (OptionCode(entry.code), self.value(entry));
            let Err(reason) = registry::check_received(code, value) else { continue };
            match tolerance.of_value(code, value) {
                Malformed::RefusesMessage => {
                    return Err(DecodeError::within(entry.option_at.into(), reason, code));
                }
                Malformed::IsAbsent => _ = malformed.insert(code),
                Malformed::IsOpaque => {}
            }
        }
        if !malformed.is_empty() {
            malformed.iter().for_each(|code| self.remove(code));
        }
        Ok(())
    }

    /// Returns the value of an option. `None` if the message does not have it.
    pub fn get(&self, code: OptionCode) -> Option<&[u8]> {
        let index = usize::from(self.slots[usize::from(code.0)]).checked_sub(1)?;
        Some(self.value(self.entry(index)))
    }

    /// True if the message has the option.
    pub fn contains(&self, code: OptionCode) -> bool {
        self.slots[usize::from(code.0)] != 0
    }

    /// Removes an option, as if the message never had it. [`OptionList::parts`] still finds it.
    pub(crate) fn remove(&mut self, code: OptionCode) {
        self.slots[usize::from(code.0)] = 0;
    }

    /// Returns the value of an option even if it was removed.
    pub(crate) fn received(&self, code: OptionCode) -> Option<&[u8]> {
        self.entries().find(|entry| entry.code == code.0).map(|entry| self.value(entry))
    }

    /// Returns codes and values in the order of their first appearance.
    pub fn iter(&self) -> impl Iterator<Item = (OptionCode, &[u8])> {
        let present = self.entries().filter(|entry| self.contains(OptionCode(entry.code)));
        present.map(|entry| (OptionCode(entry.code), self.value(entry)))
    }

    /// Returns the whole message with these options.
    pub fn message_octets(&self) -> &'a [u8] {
        self.octets
    }

    /// Returns the positions of the parts of an option in the message, including code and length,
    /// in the order in which they are joined.
    pub fn parts(&self, code: OptionCode) -> impl Iterator<Item = Range<usize>> {
        self.fields().into_iter().flat_map(move |(at, end)| {
            let mut scan = FieldScan { octets: &self.octets[..end], at };
            // The field ends at an option that is cut, as in `index`.
            std::iter::from_fn(move || scan.next_part().ok().flatten())
                .filter(move |part| part.code == code.0)
                .map(|part| part.option_at()..part.at + part.len)
        })
    }

    /// Returns the number of different options.
    pub fn len(&self) -> usize {
        self.iter().count()
    }

    /// True if there are none.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// True if `file` had options, so that it is no file name.
    pub fn overloads_file(&self) -> bool {
        self.overload & OVERLOAD_FILE != 0
    }

    /// True if `sname` had options, so that it is no server name.
    pub fn overloads_sname(&self) -> bool {
        self.overload & OVERLOAD_SNAME != 0
    }

    /// Indexes one field. Returns true if a code was repeated.
    fn index_field(&mut self, at: usize, end: usize, main: bool) -> Result<bool, DecodeError> {
        let mut repeated = false;
        let mut scan = FieldScan { octets: &self.octets[..end], at };
        loop {
            let part = match scan.next_part() {
                Ok(Some(part)) => part,
                Ok(None) => break,
                Err(cut) => {
                    self.cut.get_or_insert(cut);
                    break;
                }
            };
            if part.code == OptionCode::OPTION_OVERLOAD.0 {
                self.set_overload(&part, main)?;
                continue;
            }
            let slot = usize::from(self.slots[usize::from(part.code)]);
            if let Some(index) = slot.checked_sub(1) {
                let entry = self.entry_mut(index);
                entry.joined = true;
                // The sum is at most the length of the datagram, which is 65535.
                entry.value_len += part.len as u16;
                repeated = true;
            } else {
                self.push(&part);
            }
        }
        Ok(repeated)
    }

    /// Reads option 52. Of a malformed one, each bit counts that any server might act on. Otherwise
    /// a client could hide a forged option 82 from a relay agent.
    fn set_overload(&mut self, part: &Part, main: bool) -> Result<(), DecodeError> {
        // In one of the fields that it names, it would change what was read before.
        if !main {
            let (reason, code) = (DecodeReason::OptionOverload, OptionCode::OPTION_OVERLOAD);
            return Err(DecodeError::within(part.option_at(), reason, code));
        }
        for octet in &self.octets[part.at..part.at + part.len] {
            self.overload |= octet & (OVERLOAD_FILE | OVERLOAD_SNAME);
        }
        Ok(())
    }

    /// Keeps one value of a number or an address that was sent several times, always the same.
    fn drop_repetitions(&mut self) {
        for index in 0..self.count {
            let entry = *self.entry(index);
            let (value, len) = (self.value(&entry), self.octets[usize::from(entry.option_at) + 1]);
            let is_repeated = (1..=4).contains(&len)
                && registry::check_received(OptionCode(entry.code), value).is_err()
                && value.chunks(len.into()).all(|part| part == &value[..len.into()]);
            if is_repeated {
                self.entry_mut(index).value_len = len.into();
            }
        }
    }

    /// Copies the parts of repeated options together. `value_len` has the sums already.
    fn join(&mut self) {
        let mut filled = [0u16; 256];
        let mut total = 0u16;
        for index in 0..self.count {
            let entry = self.entry_mut(index);
            if entry.joined {
                entry.value_at = total;
                total += entry.value_len;
            }
        }
        self.joined = vec![0; usize::from(total)];
        for (at, end) in self.fields() {
            let mut scan = FieldScan { octets: &self.octets[..end], at };
            // The field ends at an option that is cut, as in the first pass.
            while let Ok(Some(part)) = scan.next_part() {
                let slot = usize::from(self.slots[usize::from(part.code)]);
                let Some(index) = slot.checked_sub(1) else { continue };
                let entry = *self.entry(index);
                if !entry.joined {
                    continue;
                }
                // [H-06] [O-33] The parts are joined to one value in their order.
                let fill = &mut filled[usize::from(part.code)];
                let to = usize::from(entry.value_at) + usize::from(*fill);
                self.joined[to..to + part.len]
                    .copy_from_slice(&self.octets[part.at..part.at + part.len]);
                *fill += part.len as u16;
            }
        }
    }

    /// Returns the start and the end of each field for options, in the aggregate order. A field
    /// without options is empty.
    fn fields(&self) -> [(usize, usize); 3] {
        let end_of = |used: bool, at, len| if used { at + len } else { at };
        [
            (FIXED_LEN, self.octets.len()),
            (FILE_OFFSET, end_of(self.overloads_file(), FILE_OFFSET, FILE_LEN)),
            (SNAME_OFFSET, end_of(self.overloads_sname(), SNAME_OFFSET, SNAME_LEN)),
        ]
        .map(|(at, end)| (at.min(self.octets.len()), end.min(self.octets.len())))
    }

    fn push(&mut self, part: &Part) {
        let entry = Entry {
            code: part.code,
            joined: false,
            option_at: part.option_at() as u16,
            value_at: part.at as u16,
            value_len: part.len as u16,
        };
        match self.inline.get_mut(self.count) {
            Some(free) => *free = entry,
            None => self.spilled.push(entry),
        }
        self.count += 1;
        // At most 253 codes are indexed, because Pad, End and Option Overload are not.
        self.slots[usize::from(part.code)] = self.count as u8;
    }

    fn value(&self, entry: &Entry) -> &[u8] {
        let from = if entry.joined { &self.joined } else { self.octets };
        let at = usize::from(entry.value_at);
        &from[at..at + usize::from(entry.value_len)]
    }

    fn entries(&self) -> impl Iterator<Item = &Entry> {
        self.inline[..self.count.min(INLINE_LEN)].iter().chain(&self.spilled)
    }

    fn entry(&self, index: usize) -> &Entry {
        if index < INLINE_LEN { &self.inline[index] } else { &self.spilled[index - INLINE_LEN] }
    }

    fn entry_mut(&mut self, index: usize) -> &mut Entry {
        if index < INLINE_LEN {
            &mut self.inline[index]
        } else {
            &mut self.spilled[index - INLINE_LEN]
        }
    }
}

/// A set of option codes.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub struct OptionSet([u64; 4]);

impl OptionSet {
    /// Adds a code. Returns true if it is new.
    pub fn insert(&mut self, code: OptionCode) -> bool {
        let new = !self.contains(code);
        self.0[usize::from(code.0 >> 6)] |= 1 << (code.0 & 63);
        new
    }

    /// Removes a code.
    pub fn remove(&mut self, code: OptionCode) {
        self.0[usize::from(code.0 >> 6)] &= !(1 << (code.0 & 63));
    }

    /// True if the set has the code.
    pub const fn contains(&self, code: OptionCode) -> bool {
        self.0[(code.0 >> 6) as usize] & (1 << (code.0 & 63)) != 0
    }

    /// True if the set is empty.
    pub fn is_empty(&self) -> bool {
        self.0 == [0; 4]
    }

    /// Returns the codes in ascending order.
    pub fn iter(&self) -> impl Iterator<Item = OptionCode> + use<> {
        let set = *self;
        (0..=u8::MAX).map(OptionCode).filter(move |code| set.contains(*code))
    }
}

impl FromIterator<OptionCode> for OptionSet {
    fn from_iter<I: IntoIterator<Item = OptionCode>>(codes: I) -> Self {
        let mut set = Self::default();
        for code in codes {
            set.insert(code);
        }
        set
    }
}

impl std::fmt::Debug for OptionSet {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.iter().map(|code| code.0)).finish()
    }
}

/// An option in a field: its whole value, or a part of it.
struct Part {
    code: u8,
    /// The offset of the first octet of the value.
    at: usize,
    len: usize,
}

impl Part {
    /// Returns the offset of the code octet.
    fn option_at(&self) -> usize {
        self.at - 2
    }
}

/// Reads one field. `octets` ends with the field. Offsets are those of the datagram.
struct FieldScan<'a> {
    octets: &'a [u8],
    at: usize,
}

impl FieldScan<'_> {
    /// Returns the next option, or `None` at End. A field without an End is read up to its last
    /// octet, because the vendor field of RFC 1497 needs none when it is full.
    fn next_part(&mut self) -> Result<Option<Part>, DecodeError> {
        loop {
            let Some(&code) = self.octets.get(self.at) else { return Ok(None) };
            match OptionCode(code) {
                OptionCode::PAD => self.at += 1,
                OptionCode::END => return Ok(None),
                _ => break self.part(code).map(Some),
            }
        }
    }

    fn part(&mut self, code: u8) -> Result<Part, DecodeError> {
        let fault = DecodeError::within(self.at, DecodeReason::OptionTruncated, OptionCode(code));
        let len = usize::from(*self.octets.get(self.at + 1).ok_or(fault)?);
        let part = Part { code, at: self.at + 2, len };
        if self.octets.len() - part.at < len {
            return Err(fault);
        }
        self.at = part.at + len;
        Ok(part)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn memory_is_taken_only_for_parts_and_for_more_codes_than_real_messages_carry() {
        let check = |options: &[u8], joined: bool, spilled: bool| {
            let octets = crate::v4::message::tests::datagram(options);
            let mut list = OptionList::empty();
            list.index(&octets).expect("valid");
            assert_eq!(
                (list.joined.capacity() > 0, list.spilled.capacity() > 0),
                (joined, spilled)
            );
        };
        let codes: Vec<u8> = (160..=254).filter(|code| registry_has_none(*code)).collect();
        let each: Vec<u8> = codes.iter().flat_map(|code| [*code, 1, 7]).collect();
        check(&each[..3 * INLINE_LEN], false, false);
        check(&each[..3 * (INLINE_LEN + 1)], false, true);
        check(&[200, 1, 7, 201, 1, 7, 200, 1, 7], true, false);
    }

    #[test]
    fn parts_are_found_in_the_order_in_which_they_are_joined() {
        let mut octets =
            crate::v4::message::tests::datagram(&[52, 1, 3, 230, 2, 7, 7, 200, 1, 9, 230, 0]);
        octets[SNAME_OFFSET..SNAME_OFFSET + 4].copy_from_slice(&[230, 1, 8, 255]);
        octets[FILE_OFFSET..FILE_OFFSET + 5].copy_from_slice(&[230, 2, 5, 6, 255]);
        let mut list = OptionList::empty();
        list.index(&octets).expect("valid");
        let parts: Vec<_> = list.parts(OptionCode(230)).collect();
        let (at, file, sname) = (FIXED_LEN + 3, FILE_OFFSET, SNAME_OFFSET);
        assert_eq!(parts, [at..at + 4, at + 7..at + 9, file..file + 4, sname..sname + 3]);
        let joined: Vec<u8> =
            parts.iter().flat_map(|part| octets[part.start + 2..part.end].to_vec()).collect();
        assert_eq!(list.get(OptionCode(230)), Some(&joined[..]));
        assert_eq!(list.message_octets(), octets);
        assert_eq!(list.parts(OptionCode(231)).count(), 0);
        assert_eq!(OptionList::empty().parts(OptionCode(230)).count(), 0);
    }

    fn registry_has_none(code: u8) -> bool {
        OptionCode(code).definition().is_none()
    }

    #[test]
    fn a_set_holds_exactly_what_was_put_in() {
        let codes = [0, 1, 63, 64, 127, 128, 254, 255].map(OptionCode);
        let mut set: OptionSet = codes.into_iter().collect();
        assert_eq!(set.iter().collect::<Vec<_>>(), codes);
        assert!(!set.insert(OptionCode(64)) && !set.contains(OptionCode(65)));
        for code in codes {
            set.remove(code);
        }
        assert!(set.is_empty());
    }
}
