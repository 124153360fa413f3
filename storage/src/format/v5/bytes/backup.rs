//! The file of a backup in format 5: a line of text, and then frames with checksums.

use super::records::{self, Binding, Globals, Head};
use super::settings::Settings;
use super::{VERSION, decode};
use crate::BackupOrigin;
use crate::ledger::snapshot::read_frame;
use replication_ledger::{BindingKey, NameEntry};
use serde::de::DeserializeOwned;
use std::io::Read;

const MAGIC: &[u8] = b"leasehold backup 1\n";
/// Length, checksum and kind of a frame, in bytes.
const FRAME_HEADER_LEN: usize = 9;
/// The bytes that [`has_format_5`] needs.
pub(in crate::format::v5) const BEGINNING_LEN: usize = MAGIC.len() + FRAME_HEADER_LEN + 1;

const HEAD: u8 = 1;
const GLOBALS: u8 = 2;
const BINDINGS: u8 = 3;
const END: u8 = 4;
const IDENTIFIERS: u8 = 5;
const SETTINGS: u8 = 6;
const ORIGIN: u8 = 7;
const NAMES: u8 = 8;

/// The frames before the records.
pub(in crate::format::v5) struct Beginning {
    pub(in crate::format::v5) origin: BackupOrigin,
    pub(in crate::format::v5) head: Head,
    pub(in crate::format::v5) globals: Globals,
    pub(in crate::format::v5) settings: Settings,
}

/// A record of a backup or of an image.
pub(in crate::format::v5) enum Record {
    Binding(Binding),
    Identifier(BindingKey),
    Names(NameEntry),
}

impl Record {
    pub(in crate::format::v5) fn binding(bytes: &[u8]) -> Option<Record> {
        decode(bytes).map(Record::Binding)
    }

    pub(in crate::format::v5) fn identifier(bytes: &[u8]) -> Option<Record> {
        records::identifier(bytes).map(Record::Identifier)
    }

    pub(in crate::format::v5) fn names(bytes: &[u8]) -> Option<Record> {
        decode(bytes).map(Record::Names)
    }
}

/// True if a file with this beginning is a backup of format 5. Later formats have the same line of
/// text, and another version in their first record.
pub(in crate::format::v5) fn has_format_5(beginning: &[u8]) -> bool {
    beginning.starts_with(MAGIC) && beginning.get(BEGINNING_LEN - 1) == Some(&VERSION)
}

/// Reads up to the first record. `None` if the file is damaged.
pub(in crate::format::v5) fn read_beginning(file: &mut impl Read) -> Option<Beginning> {
    let mut magic = [0; MAGIC.len()];
    file.read_exact(&mut magic).ok().filter(|()| magic == MAGIC)?;
    let (cluster, member, taken_at_seconds, program) = read_value(file, ORIGIN)?;
    Some(Beginning {
        origin: BackupOrigin { cluster, member, taken_at_seconds, program, keys: None },
        head: read_value(file, HEAD)?,
        globals: read_value(file, GLOBALS)?,
        settings: read_value(file, SETTINGS)?,
    })
}

fn read_value<T: DeserializeOwned>(file: &mut impl Read, kind: u8) -> Option<T> {
    let (_, payload) = read_frame(file).ok().filter(|(found, _)| *found == kind)?;
    decode(&payload)
}

/// Reads the rest of the file. `None` if it is damaged, truncated or longer than its last frame.
pub(in crate::format::v5) fn read_records(
    file: &mut impl Read,
    mut take: impl FnMut(Record),
) -> Option<()> {
    let mut count = 0_u64;
    loop {
        let (kind, payload) = read_frame(file).ok()?;
        let decode = match kind {
            BINDINGS => Record::binding,
            IDENTIFIERS => Record::identifier,
            NAMES => Record::names,
            END if payload == count.to_be_bytes() => {
                return matches!(file.read(&mut [0]), Ok(0)).then_some(());
            }
            _ => return None,
        };
        let mut rest = &payload[..];
        while !rest.is_empty() {
            let (len, after) = rest.split_first_chunk()?;
            let (record, after) = after.split_at_checked(u32::from_be_bytes(*len) as usize)?;
            take(decode(record)?);
            (rest, count) = (after, count + 1);
        }
    }
}
