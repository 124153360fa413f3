//! Writes and reads values in a given version.
//!
//! Only this file and `v5` use bincode. A value that has the same bytes in all versions is
//! *plain*, and serde derives its form. The others are listed in `records.rs`, and have no form
//! without a version.

use bincode::serde::{decode_from_slice, encode_into_std_write};
use replication_ledger::Version;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::{BTreeMap, BTreeSet};

/// Largest size of a short record, in bytes. Before bincode reads a text, it reserves memory for
/// the length that the text claims. The process ends if there is not so much memory. A limit
/// prevents that. It counts each integer with its full size, up to 16 bytes for one, so it is 16
/// times this size.
const SHORT_RECORD_LEN_MAX: usize = 1 << 20;
/// The same limit for longer records. Those have at most 256 MiB (see `snapshot`), mostly text.
const LONG_RECORD_LIMIT: usize = 1 << 30;
/// The lists of a record may take this many times its size in memory. Without a limit, each byte
/// could become a subnet whose fields are all left out.
const GROWTH_MAX: usize = 64;
/// The same for a very short record, in bytes.
const ROOM_MIN: usize = 1 << 20;

/// A value whose bytes may depend on the version.
pub trait Stored: Sized {
    /// Appends the value.
    ///
    /// # Errors
    /// If the writer's version lacks a part of the value.
    fn write(&self, writer: &mut Writer) -> Result<(), TooNew>;

    /// Reads the next value.
    ///
    /// # Errors
    /// If the bytes are no such value in the reader's version.
    fn read(reader: &mut Reader<'_>) -> Result<Self, Unreadable>;
}

/// A value has a part that came with a later version than the one in which it is to be written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, thiserror::Error)]
#[error("{what} needs format {since}")]
pub struct TooNew {
    /// The field or the variant, such as `Command.Drain`.
    pub what: &'static str,
    /// The first version that has it.
    pub since: Version,
}

/// The reason why bytes are no value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unreadable {
    /// Bytes are damaged or missing.
    Damaged,
    /// The version has no such field or variant.
    Unknown {
        /// The type, such as `Command`.
        of: &'static str,
        /// The tag of the field, or the number of the variant.
        number: u32,
    },
}

/// A buffer to which values are appended in one version.
pub struct Writer {
    pub(super) version: Version,
    pub(super) bytes: Vec<u8>,
}

impl Writer {
    pub(super) fn plain<T: Serialize + ?Sized>(&mut self, value: &T) {
        append_plain(value, &mut self.bytes);
    }
}

pub(super) fn append_plain<T: Serialize + ?Sized>(value: &T, bytes: &mut Vec<u8>) {
    // Writing to memory cannot fail, and bincode accepts every value of our types.
    encode_into_std_write(value, bytes, bincode::config::standard())
        .expect("our own types always encode");
}

/// The bytes of a record that are not read yet.
pub struct Reader<'a> {
    pub(super) version: Version,
    pub(super) rest: &'a [u8],
    /// The memory that further lists may take, in bytes.
    room: usize,
}

impl Reader<'_> {
    pub(super) fn new(version: Version, bytes: &[u8]) -> Reader<'_> {
        Reader { version, rest: bytes, room: bytes.len().saturating_mul(GROWTH_MAX).max(ROOM_MIN) }
    }

    pub(super) fn plain<T: DeserializeOwned>(&mut self) -> Result<T, Unreadable> {
        let config = bincode::config::standard();
        let decoded = match self.rest.len() {
            0..=SHORT_RECORD_LEN_MAX => {
                decode_from_slice(self.rest, config.with_limit::<{ 16 * SHORT_RECORD_LEN_MAX }>())
            }
            _ => decode_from_slice(self.rest, config.with_limit::<LONG_RECORD_LIMIT>()),
        };
        let (value, used) = decoded.map_err(|_| Unreadable::Damaged)?;
        self.rest = self.rest.get(used..).ok_or(Unreadable::Damaged)?;
        Ok(value)
    }

    fn reserve<T>(&mut self, count: usize) -> Result<(), Unreadable> {
        let left = self.room.checked_sub(count.saturating_mul(size_of::<T>()));
        self.room = left.ok_or(Unreadable::Damaged)?;
        Ok(())
    }
}

/// A plain value beside others that depend on the version.
#[derive(Debug, PartialEq)]
pub struct Plain<T>(pub T);

impl<T: Serialize + DeserializeOwned> Stored for Plain<T> {
    fn write(&self, writer: &mut Writer) -> Result<(), TooNew> {
        writer.plain(&self.0);
        Ok(())
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Unreadable> {
        reader.plain().map(Plain)
    }
}

/// Declares types as plain.
macro_rules! plain {
    ($($type:ty),* $(,)?) => {$(
        impl Stored for $type {
            fn write(&self, writer: &mut Writer) -> Result<(), TooNew> {
                writer.plain(self);
                Ok(())
            }

            fn read(reader: &mut Reader<'_>) -> Result<Self, Unreadable> {
                reader.plain()
            }
        }
    )*};
}
pub(super) use plain;

plain!(bool, u8, u16, u32, u64, String, Box<str>, std::net::Ipv4Addr, std::net::SocketAddr);
plain!(i32, std::net::Ipv6Addr, std::net::IpAddr);

// The containers have the bytes that bincode gives them.

impl<T: Stored> Stored for Box<T> {
    fn write(&self, writer: &mut Writer) -> Result<(), TooNew> {
        T::write(self, writer)
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Unreadable> {
        reader.reserve::<T>(1)?;
        T::read(reader).map(Box::new)
    }
}

impl<T: Stored> Stored for Option<T> {
    fn write(&self, writer: &mut Writer) -> Result<(), TooNew> {
        write_option(self.as_ref(), writer)
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Unreadable> {
        reader.plain::<bool>()?.then(|| T::read(reader)).transpose()
    }
}

pub(super) fn write_option(value: Option<&impl Stored>, writer: &mut Writer) -> Result<(), TooNew> {
    writer.plain(&value.is_some());
    value.map_or(Ok(()), |value| value.write(writer))
}

impl<A: Stored, B: Stored> Stored for (A, B) {
    fn write(&self, writer: &mut Writer) -> Result<(), TooNew> {
        self.0.write(writer)?;
        self.1.write(writer)
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Unreadable> {
        Ok((A::read(reader)?, B::read(reader)?))
    }
}

fn write_list<'a, T: Stored + 'a>(
    mut items: impl ExactSizeIterator<Item = &'a T>,
    writer: &mut Writer,
) -> Result<(), TooNew> {
    writer.plain(&items.len());
    items.try_for_each(|item| item.write(writer))
}

impl<T: Stored> Stored for Vec<T> {
    fn write(&self, writer: &mut Writer) -> Result<(), TooNew> {
        write_list(self.iter(), writer)
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Unreadable> {
        let len: usize = reader.plain()?;
        reader.reserve::<T>(len)?;
        let mut items = Vec::with_capacity(len);
        for _ in 0..len {
            items.push(T::read(reader)?);
        }
        Ok(items)
    }
}

impl<T: Stored> Stored for Box<[T]> {
    fn write(&self, writer: &mut Writer) -> Result<(), TooNew> {
        write_list(self.iter(), writer)
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Unreadable> {
        Vec::read(reader).map(Vec::into_boxed_slice)
    }
}

impl<T: Stored + Ord> Stored for BTreeSet<T> {
    fn write(&self, writer: &mut Writer) -> Result<(), TooNew> {
        write_list(self.iter(), writer)
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Unreadable> {
        Vec::read(reader).map(BTreeSet::from_iter)
    }
}

impl<K: Stored + Ord, V: Stored> Stored for BTreeMap<K, V> {
    fn write(&self, writer: &mut Writer) -> Result<(), TooNew> {
        writer.plain(&self.len());
        self.iter().try_for_each(|(key, value)| {
            key.write(writer)?;
            value.write(writer)
        })
    }

    fn read(reader: &mut Reader<'_>) -> Result<Self, Unreadable> {
        Vec::<(K, V)>::read(reader).map(BTreeMap::from_iter)
    }
}
