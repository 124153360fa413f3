//! Writes a message with a limit in octets, which the client sets for its replies.
//!
//! Options are written into the options field while there is room, then into `file`, then into
//! `sname`, if these have no text of their own. The room for option 82 is reserved from the start,
//! and that for option 52 as long as it may be needed. [`MessageWriter::finish`] writes both, and
//! End. The rules are H-01, H-03, H-04, O-02 to O-04, O-32 and O-34.
//!
//! The caller chooses the options of a reply and their order. For each option:
//! - One that does not fit is left out completely, and `finish` returns its code. Only
//!   [`MessageWriter::address_list`] shortens a value, or splits a short one.
//! - A value of up to 255 octets is never split, because older clients read the parts as
//!   repetitions. A longer one is split as in RFC 3396.
//! - Option 82 is returned completely or not at all.

use std::borrow::Cow;
use std::net::Ipv4Addr;

use crate::error::NotWritten;
use crate::v4::message::{
    COOKIE, FILE_LEN, FILE_OFFSET, HEADER_LEN, Header, MESSAGE_LEN_MAX, MESSAGE_LEN_MIN_BOOTP, Op,
    SNAME_LEN, SNAME_OFFSET,
};
use crate::v4::options::registry::OptionCode;
use crate::v4::options::{OVERLOAD_FILE, OVERLOAD_SNAME, OptionSet, PART_LEN_MAX};

/// The octets that an option needs beside its value.
const PART_OVERHEAD: usize = 2;
/// The length of option 52 in octets.
const OVERLOAD_LEN: usize = 3;
/// The length of End in octets.
const END_LEN: usize = 1;
const ADDRESS_LEN: usize = 4;
/// The most free octets after a shortened list. They are fewer than an address, the start of
/// another part and option 52 need.
pub(crate) const FREE_AFTER_LIST_MAX: usize = ADDRESS_LEN - 1 + PART_OVERHEAD + OVERLOAD_LEN;

/// Writes one message to the end of a buffer, which the caller can use again.
///
/// Call [`header`](Self::header), then the header texts and
/// [`relay_agent_information`](Self::relay_agent_information) if there are any, then the options in
/// their order, then [`finish`](Self::finish).
#[derive(Debug)]
pub struct MessageWriter<'b> {
    buffer: &'b mut Vec<u8>,
    /// The position in the buffer at which the message starts.
    base: usize,
    /// The position at which the options field must end.
    end_max: usize,
    padded: bool,
    overload: Overload,
    file: HeaderField,
    sname: HeaderField,
    /// Option 82, which is written last.
    relay_agent: Option<Cow<'b, [u8]>>,
    /// The octets that are kept free for it.
    relay_agent_len: usize,
    /// True if a vendor area without a cookie was written, so that options have no place.
    without_options: bool,
    present: OptionSet,
    left_out: OptionSet,
}

/// A complete message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Written<'b> {
    /// The message.
    pub octets: &'b [u8],
    /// The options for which there was no room.
    pub left_out: OptionSet,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Overload {
    /// The overload is not used so far. The room for option 52 is reserved.
    Possible,
    /// There are options in `file` or `sname`.
    Used,
    /// The overload is forbidden, or the room for option 52 is used.
    Impossible,
}

/// `file` or `sname` as a field for options.
#[derive(Debug)]
struct HeaderField {
    at: usize,
    len: usize,
    used: usize,
    /// True if it has its own text.
    taken: bool,
}

impl HeaderField {
    const fn new(at: usize, len: usize) -> Self {
        Self { at, len, used: 0, taken: false }
    }

    /// Returns the octets that are free for options, without End.
    #[inline]
    fn room(&self) -> usize {
        if self.taken { 0 } else { self.len - self.used - END_LEN }
    }
}

impl<'b> MessageWriter<'b> {
    /// Starts a message of at most `len_max` octets (of UDP payload or of frame contents) after the
    /// contents of `buffer`. The limit is at least 300 octets: RFC 1542 section 2.1 permits readers
    /// to discard shorter messages, and RFC 2131 section 2 requires every client to accept longer
    /// ones. Until [`header`](Self::header) is called, the fields are those of a reply with zeros.
    #[inline(always)]
    pub fn new(buffer: &'b mut Vec<u8>, len_max: usize) -> Self {
        let base = buffer.len();
        buffer.resize(base + HEADER_LEN, 0);
        buffer.extend_from_slice(&COOKIE);
        buffer[base] = Op::BootReply as u8;
        Self {
            buffer,
            base,
            end_max: base + len_max.clamp(MESSAGE_LEN_MIN_BOOTP, MESSAGE_LEN_MAX),
            padded: true,
            overload: Overload::Possible,
            file: HeaderField::new(FILE_OFFSET, FILE_LEN),
            sname: HeaderField::new(SNAME_OFFSET, SNAME_LEN),
            relay_agent: None,
            relay_agent_len: 0,
            without_options: false,
            present: OptionSet::default(),
            left_out: OptionSet::default(),
        }
    }

    /// Writes no options into `file` and `sname`, because a DHCPNAK must not have option 52 (RFC
    /// 2131 table 3). Must be called before any option.
    pub fn without_overload(mut self) -> Self {
        self.overload = Overload::Impossible;
        self
    }

    /// Leaves out the padding to 300 octets, which a TCP connection does not need.
    pub fn without_padding(mut self) -> Self {
        self.padded = false;
        self
    }

    /// Leaves out options and their cookie. The client gets a vendor area of zeros (RFC 951 section
    /// 3).
    pub fn without_options(mut self) -> Self {
        self.vendor_area(&[]);
        self
    }

    /// Writes the fixed fields.
    #[inline(always)]
    pub fn header(&mut self, header: &Header) {
        let chaddr_len = header.chaddr().len() as u8;
        let out = &mut self.buffer[self.base..self.base + SNAME_OFFSET];
        out[..4].copy_from_slice(&[header.op as u8, header.htype, chaddr_len, header.hops]);
        out[4..8].copy_from_slice(&header.xid.to_be_bytes());
        out[8..10].copy_from_slice(&header.secs.to_be_bytes());
        out[10..12].copy_from_slice(&header.flags.to_be_bytes());
        out[12..16].copy_from_slice(&header.ciaddr.octets());
        out[16..20].copy_from_slice(&header.yiaddr.octets());
        out[20..24].copy_from_slice(&header.siaddr.octets());
        out[24..28].copy_from_slice(&header.giaddr.octets());
        out[28..44].copy_from_slice(&header.chaddr_field);
    }

    /// Writes the server name, at most 63 octets. An empty name leaves the field to options.
    ///
    /// # Errors
    /// The name is too long, or the field has options already.
    pub fn sname(&mut self, name: &[u8]) -> Result<(), NotWritten> {
        Self::header_text(self.buffer, self.base, &mut self.sname, name)
    }

    /// Writes the boot file name, at most 127 octets. An empty name leaves the field to options.
    ///
    /// # Errors
    /// The name is too long, or the field has options already.
    pub fn file(&mut self, name: &[u8]) -> Result<(), NotWritten> {
        Self::header_text(self.buffer, self.base, &mut self.file, name)
    }

    /// Sets option 82 for the end of the message, with its whole value. It is written unchanged, in
    /// parts if it is longer than 255 octets, or not at all. Must be called before the options, so
    /// that they do not use its room.
    ///
    /// # Errors
    /// There is no room for all of it, or it was set already.
    pub fn relay_agent_information(
        &mut self,
        raw: impl Into<Cow<'b, [u8]>>,
    ) -> Result<(), NotWritten> {
        let raw = raw.into();
        let code = OptionCode::RELAY_AGENT_INFORMATION;
        if self.present.contains(code) {
            return Err(NotWritten::Duplicate);
        }
        let room = self.room().max(self.room_without_overload());
        if self.without_options || encoded_len(raw.len()) > room {
            // [O-04] An option that does not fit is left out completely. The caller counts it.
            self.left_out.insert(code);
            return Err(NotWritten::NoRoom);
        }
        if encoded_len(raw.len()) > self.room() {
            self.overload = Overload::Impossible;
        }
        self.present.insert(code);
        // [O-03] It belongs into the options field, and never into file or sname.
        self.relay_agent_len = encoded_len(raw.len());
        self.relay_agent = Some(raw);
        Ok(())
    }

    /// Writes an option into a field that has room.
    ///
    /// # Errors
    /// Nothing is written: there is no room, the option was written already, or it is Pad, End or
    /// Option Overload. Option 82 needs [`relay_agent_information`](Self::relay_agent_information).
    #[inline(always)]
    pub fn option(&mut self, code: OptionCode, value: &[u8]) -> Result<(), NotWritten> {
        self.check_code(code)?;
        if self.without_options || !self.place(code, value) {
            self.left_out.insert(code);
            return Err(NotWritten::NoRoom);
        }
        self.left_out.remove(code);
        self.present.insert(code);
        Ok(())
    }

    /// [`option`](Self::option) with one octet.
    ///
    /// # Errors
    /// Those of [`option`](Self::option).
    #[inline]
    pub fn option_u8(&mut self, code: OptionCode, value: u8) -> Result<(), NotWritten> {
        self.option(code, &[value])
    }

    /// [`option`](Self::option) with two octets.
    ///
    /// # Errors
    /// Those of [`option`](Self::option).
    pub fn option_u16(&mut self, code: OptionCode, value: u16) -> Result<(), NotWritten> {
        self.option(code, &value.to_be_bytes())
    }

    /// [`option`](Self::option) with four octets.
    ///
    /// # Errors
    /// Those of [`option`](Self::option).
    #[inline]
    pub fn option_u32(&mut self, code: OptionCode, value: u32) -> Result<(), NotWritten> {
        self.option(code, &value.to_be_bytes())
    }

    /// [`option`](Self::option) with an address.
    ///
    /// # Errors
    /// Those of [`option`](Self::option).
    #[inline]
    pub fn option_address(&mut self, code: OptionCode, value: Ipv4Addr) -> Result<(), NotWritten> {
        self.option(code, &value.octets())
    }

    /// Writes a list of addresses, given as octets. If there is no room for all of them, as many
    /// are written as fit. The reader can detect that with [`Message::may_be_shortened`].
    ///
    /// # Errors
    /// Those of [`option`](Self::option). `NoRoom` also if only a part is written.
    // Each part has whole addresses, because a requestor may be unable to join parts.
    pub fn address_list(&mut self, code: OptionCode, octets: &[u8]) -> Result<(), NotWritten> {
        if octets.len() <= PART_LEN_MAX {
            match self.option(code, octets) {
                Err(NotWritten::NoRoom) => {}
                written => return written,
            }
        }
        self.check_code(code)?;
        let written_len = if self.without_options { 0 } else { self.place_list(code, octets) };
        if written_len > 0 {
            self.present.insert(code);
        }
        if written_len < octets.len() || self.without_options {
            self.left_out.insert(code);
            return Err(NotWritten::NoRoom);
        }
        self.left_out.remove(code);
        Ok(())
    }

    /// Ends the message and pads it to 300 octets.
    #[inline(always)]
    pub fn finish(mut self) -> Written<'b> {
        if !self.without_options {
            self.finish_options();
        }
        let len_min = if self.padded { MESSAGE_LEN_MIN_BOOTP } else { 0 };
        if self.buffer.len() < self.base + len_min {
            self.buffer.resize(self.base + len_min, 0);
        }
        Written { octets: &self.buffer[self.base..], left_out: self.left_out }
    }

    /// Writes the whole field, as received.
    pub(crate) fn sname_field(&mut self, field: &[u8; SNAME_LEN]) {
        self.sname.taken = field.iter().any(|octet| *octet != 0);
        let at = self.base + SNAME_OFFSET;
        self.buffer[at..at + SNAME_LEN].copy_from_slice(field);
    }

    /// Writes the whole field, as received.
    pub(crate) fn file_field(&mut self, field: &[u8; FILE_LEN]) {
        self.file.taken = field.iter().any(|octet| *octet != 0);
        let at = self.base + FILE_OFFSET;
        self.buffer[at..at + FILE_LEN].copy_from_slice(field);
    }

    /// Writes a vendor area without a cookie instead of options.
    pub(crate) fn vendor_area(&mut self, area: &[u8]) {
        self.buffer.truncate(self.base + HEADER_LEN);
        let len = area.len().min(self.end_max - self.buffer.len());
        self.buffer.extend_from_slice(&area[..len]);
        self.without_options = true;
    }

    #[inline(always)]
    fn finish_options(&mut self) {
        let fields = [(&self.file, OVERLOAD_FILE), (&self.sname, OVERLOAD_SNAME)];
        let mut overload = 0;
        for (field, flag) in fields.into_iter().filter(|(field, _)| field.used > 0) {
            overload |= flag;
            // [H-04] Each field ends with End. The rest of it is Pad already.
            self.buffer[self.base + field.at + field.used] = OptionCode::END.0;
        }
        if overload != 0 {
            // [H-03] Option 52 is in the options field, and never in the fields that it names.
            let option = [OptionCode::OPTION_OVERLOAD.0, 1, overload];
            self.buffer.extend_from_slice(&option);
        }
        if let Some(raw) = self.relay_agent.take() {
            // [O-02] It is the last option before End.
            self.append(OptionCode::RELAY_AGENT_INFORMATION, &raw);
        }
        self.buffer.push(OptionCode::END.0);
    }

    fn header_text(
        buffer: &mut [u8],
        base: usize,
        field: &mut HeaderField,
        text: &[u8],
    ) -> Result<(), NotWritten> {
        if field.used > 0 {
            return Err(NotWritten::FieldTaken);
        }
        if text.len() >= field.len {
            return Err(NotWritten::FieldTooLong);
        }
        let at = base + field.at;
        buffer[at..at + field.len].fill(0);
        buffer[at..at + text.len()].copy_from_slice(text);
        field.taken = !text.is_empty();
        Ok(())
    }

    /// Returns the free octets in the options field, without the room for option 52.
    #[inline]
    fn room(&self) -> usize {
        let kept = if self.overload == Overload::Impossible { 0 } else { OVERLOAD_LEN };
        self.room_for_all().saturating_sub(kept)
    }

    /// Returns the free octets in the options field if option 52 is given up. `None` if it is used.
    fn room_without_overload(&self) -> usize {
        if self.overload == Overload::Used { 0 } else { self.room_for_all() }
    }

    fn room_for_all(&self) -> usize {
        (self.end_max - self.buffer.len()).saturating_sub(END_LEN + self.relay_agent_len)
    }

    #[inline(always)]
    fn check_code(&self, code: OptionCode) -> Result<(), NotWritten> {
        match code {
            OptionCode::PAD
            | OptionCode::END
            | OptionCode::OPTION_OVERLOAD
            | OptionCode::RELAY_AGENT_INFORMATION => Err(NotWritten::Reserved),
            _ if self.present.contains(code) => Err(NotWritten::Duplicate),
            _ => Ok(()),
        }
    }

    /// Fills the fields with parts of a list, in the aggregate order. Returns the octets written.
    fn place_list(&mut self, code: OptionCode, list: &[u8]) -> usize {
        let mut rest = list;
        while let Some(part) = take_addresses(&mut rest, self.room()) {
            self.append(code, part);
        }
        if self.overload != Overload::Impossible {
            for field in [&mut self.file, &mut self.sname] {
                if let Some(part) = take_addresses(&mut rest, field.room()) {
                    put_in_field(self.buffer, self.base, field, code, part);
                    self.overload = Overload::Used;
                }
            }
        }
        list.len() - rest.len()
    }

    /// Writes a whole option into the first field that has room. Returns false if none has.
    #[inline(always)]
    fn place(&mut self, code: OptionCode, value: &[u8]) -> bool {
        let len = encoded_len(value.len());
        if len <= self.room() {
            self.append(code, value);
            return true;
        }
        self.place_in_full_message(code, value)
    }

    #[cold]
    fn place_in_full_message(&mut self, code: OptionCode, value: &[u8]) -> bool {
        let len = encoded_len(value.len());
        if self.overload != Overload::Impossible {
            // [O-34] Up to 255 octets stay in one piece, because the client may be unable to join
            // parts.
            let spilled = if value.len() <= PART_LEN_MAX {
                self.spill_whole(code, value)
            } else {
                self.spill_parts(code, value)
            };
            if spilled {
                self.overload = Overload::Used;
                return true;
            }
        }
        if len <= self.room_without_overload() {
            self.overload = Overload::Impossible;
            self.append(code, value);
            return true;
        }
        false
    }

    fn spill_whole(&mut self, code: OptionCode, value: &[u8]) -> bool {
        let len = encoded_len(value.len());
        for field in [&mut self.file, &mut self.sname] {
            if len <= field.room() {
                put_in_field(self.buffer, self.base, field, code, value);
                return true;
            }
        }
        false
    }

    /// [O-32] Writes the parts of a long value in the aggregate order: options, file, sname.
    fn spill_parts(&mut self, code: OptionCode, value: &[u8]) -> bool {
        let in_options = value_capacity(self.room());
        let in_file = value_capacity(self.file.room());
        let in_sname = value_capacity(self.sname.room());
        if value.len() > in_options + in_file + in_sname {
            return false;
        }
        let (first, rest) = value.split_at(in_options.min(value.len()));
        let (second, third) = rest.split_at(in_file.min(rest.len()));
        if !first.is_empty() {
            self.append(code, first);
        }
        for (field, part) in [(&mut self.file, second), (&mut self.sname, third)] {
            if !part.is_empty() {
                put_in_field(self.buffer, self.base, field, code, part);
            }
        }
        true
    }

    /// Writes to the options field, in parts of at most 255 octets.
    #[inline(always)]
    fn append(&mut self, code: OptionCode, value: &[u8]) {
        let Ok(len) = u8::try_from(value.len()) else { return self.append_parts(code, value) };
        self.buffer.extend_from_slice(&[code.0, len]);
        self.buffer.extend_from_slice(value);
    }

    #[cold]
    fn append_parts(&mut self, code: OptionCode, value: &[u8]) {
        for part in value.chunks(PART_LEN_MAX) {
            self.buffer.extend_from_slice(&[code.0, part.len() as u8]);
            self.buffer.extend_from_slice(part);
        }
    }
}

/// Returns the octets that a value needs in one field, split as in RFC 3396.
fn encoded_len(value_len: usize) -> usize {
    value_len + PART_OVERHEAD * value_len.div_ceil(PART_LEN_MAX).max(1)
}

/// Returns the longest value that fits into `room` octets of one field, split as in RFC 3396.
fn value_capacity(room: usize) -> usize {
    let part_len = PART_LEN_MAX + PART_OVERHEAD;
    room / part_len * PART_LEN_MAX + (room % part_len).saturating_sub(PART_OVERHEAD)
}

/// Takes as many addresses as fit into one part of an option in `room` octets. `None` if none does.
fn take_addresses<'l>(list: &mut &'l [u8], room: usize) -> Option<&'l [u8]> {
    let len = room.saturating_sub(PART_OVERHEAD).min(PART_LEN_MAX).min(list.len());
    list.split_off(..len / ADDRESS_LEN * ADDRESS_LEN).filter(|part| !part.is_empty())
}

/// Writes one option with at most 125 octets of value. The caller has checked that there is room.
fn put_in_field(
    buffer: &mut [u8],
    base: usize,
    field: &mut HeaderField,
    code: OptionCode,
    value: &[u8],
) {
    let at = base + field.at + field.used;
    buffer[at] = code.0;
    buffer[at + 1] = value.len() as u8;
    buffer[at + 2..at + 2 + value.len()].copy_from_slice(value);
    field.used += PART_OVERHEAD + value.len();
}

#[cfg(test)]
mod tests;
