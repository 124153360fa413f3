//! The form of records that grow: structs with tagged fields, and enums with numbered variants.
//!
//! A struct is a sequence of `tag, value` by ascending tags, and ends with the tag 0. A field whose
//! bytes are all zero is left out: 0, false, none, an empty list or text, the variant 0. That is
//! not the `Default` of the field, which a later release may change. An enum is the number of its
//! variant, followed by the values in it.
//!
//! Each field and variant has the version that introduced it. In an earlier version, a field is
//! read as zero and can be written only if it is zero, and a variant does not exist. So all
//! programs that read a version accept the same bytes in it, and none has to skip anything.

use super::stored::{Reader, Stored, TooNew, Unreadable, Writer};
use super::v6;
use replication_ledger::Version;

/// The bytes of a field that is left out. A longer value is always written.
const ZEROS: [u8; 64] = [0; 64];
const END: u32 = 0;

/// A field or a variant.
#[derive(Clone, Copy, Debug)]
pub(super) struct Row {
    /// The type and the name, such as `Subnet.pools`.
    pub(super) name: &'static str,
    /// The tag of a field, or the number of a variant.
    pub(super) number: u32,
    pub(super) since: Version,
}

impl Row {
    fn too_new(self) -> TooNew {
        TooNew { what: self.name, since: self.since }
    }
}

fn is_zero(bytes: &[u8]) -> bool {
    ZEROS.starts_with(bytes)
}

impl Writer {
    pub(super) fn field(&mut self, row: Row, value: &impl Stored) -> Result<(), TooNew> {
        if row.since > self.version {
            let mut later = Writer { version: row.since, bytes: Vec::new() };
            value.write(&mut later)?;
            return if is_zero(&later.bytes) { Ok(()) } else { Err(row.too_new()) };
        }
        if v6::is_positional(self.version) {
            return value.write(self);
        }
        let before_tag = self.bytes.len();
        self.plain(&row.number);
        let before_value = self.bytes.len();
        value.write(self)?;
        if is_zero(&self.bytes[before_value..]) {
            self.bytes.truncate(before_tag);
        }
        Ok(())
    }

    pub(super) fn end_fields(&mut self) {
        if !v6::is_positional(self.version) {
            self.plain(&END);
        }
    }

    pub(super) fn variant(&mut self, row: Row) -> Result<(), TooNew> {
        if row.since > self.version {
            return Err(row.too_new());
        }
        self.plain(&row.number);
        Ok(())
    }
}

/// Reads the fields of one struct, which must be asked for by ascending tags.
pub(super) struct Fields<'r, 'a> {
    reader: &'r mut Reader<'a>,
    next_tag: u32,
}

impl<'r, 'a> Fields<'r, 'a> {
    pub(super) fn begin(reader: &'r mut Reader<'a>) -> Result<Fields<'r, 'a>, Unreadable> {
        let next_tag = if v6::is_positional(reader.version) { END } else { reader.plain()? };
        Ok(Fields { reader, next_tag })
    }

    pub(super) fn field<T: Stored>(&mut self, row: Row) -> Result<T, Unreadable> {
        let version = self.reader.version;
        if row.since <= version && v6::is_positional(version) {
            return T::read(self.reader);
        }
        if row.since > version || row.number != self.next_tag {
            return T::read(&mut Reader::new(version.max(row.since), &ZEROS));
        }
        let value = T::read(self.reader)?;
        self.next_tag = self.reader.plain()?;
        Ok(value)
    }

    pub(super) fn end(self, of: &'static str) -> Result<(), Unreadable> {
        match self.next_tag {
            END => Ok(()),
            number => Err(Unreadable::Unknown { of, number }),
        }
    }
}

macro_rules! row {
    ($type:ident, $name:ident, $number:literal, $since:literal) => {
        Row {
            name: concat!(stringify!($type), ".", stringify!($name)),
            number: $number,
            since: Version($since),
        }
    };
}

/// Gives structs their form: `Type { since VERSION: TAG field, TAG field; }`. It does not compile
/// if a field is missing.
macro_rules! fields {
    ($($type:ident { $(since $since:literal: $($tag:literal $field:ident),+;)+ })+) => {
        $(impl Stored for $type {
            fn write(&self, writer: &mut Writer) -> Result<(), TooNew> {
                $($(writer.field(row!($type, $field, $tag, $since), &self.$field)?;)+)+
                writer.end_fields();
                Ok(())
            }

            fn read(reader: &mut Reader<'_>) -> Result<Self, Unreadable> {
                let mut fields = Fields::begin(reader)?;
                let value = $type {
                    $($($field: fields.field(row!($type, $field, $tag, $since))?,)+)+
                };
                fields.end(stringify!($type))?;
                Ok(value)
            }
        })+

        /// The fields of each struct.
        #[cfg(test)]
        pub(super) const FIELDS: &[&[Row]] =
            &[$(&[$($(row!($type, $field, $tag, $since),)+)+],)+];
    };
}

/// Gives enums their form: `Type { since VERSION: NUMBER Unit, NUMBER Tuple(a), NUMBER Named { a };
/// }`. It does not compile if a variant is missing. The values of a variant never change.
macro_rules! variants {
    ($($type:ident { $(since $since:literal: $(
        $number:literal $variant:ident $(($($item:ident),+))? $({ $($field:ident),+ })?
    ),+;)+ })+) => {
        $(impl Stored for $type {
            fn write(&self, writer: &mut Writer) -> Result<(), TooNew> {
                match self {
                    $($($type::$variant $(($($item),+))? $({ $($field),+ })? => {
                        writer.variant(row!($type, $variant, $number, $since))?;
                        $($($item.write(writer)?;)+)?
                        $($($field.write(writer)?;)+)?
                    })+)+
                }
                Ok(())
            }

            fn read(reader: &mut Reader<'_>) -> Result<Self, Unreadable> {
                match reader.plain::<u32>()? {
                    $($($number if Version($since) <= reader.version => {
                        $($(let $item = Stored::read(reader)?;)+)?
                        $($(let $field = Stored::read(reader)?;)+)?
                        Ok($type::$variant $(($($item),+))? $({ $($field),+ })?)
                    })+)+
                    number => Err(Unreadable::Unknown { of: stringify!($type), number }),
                }
            }
        })+

        /// The variants of each enum.
        #[cfg(test)]
        pub(super) const VARIANTS: &[&[Row]] =
            &[$(&[$($(row!($type, $variant, $number, $since),)+)+],)+];
    };
}

pub(super) use {fields, row, variants};

#[cfg(test)]
mod tests {
    use super::*;

    /// A record of a future release, which has versions 8 and 9.
    #[derive(Clone, Debug, Default, PartialEq)]
    struct Lamp {
        watts: u32,
        label: String,
        colour: Option<Colour>,
    }

    #[derive(Clone, Debug, PartialEq)]
    enum Colour {
        White,
        Mixed(u8, u8),
    }

    fields! { Lamp { since 6: 1 watts, 2 label; since 8: 3 colour; } }
    variants! { Colour { since 8: 0 White; since 9: 1 Mixed(red, blue); } }

    fn written(version: u8, lamp: &Lamp) -> Result<Vec<u8>, TooNew> {
        let mut writer = Writer { version: Version(version), bytes: Vec::new() };
        lamp.write(&mut writer).map(|()| writer.bytes)
    }

    fn read(version: u8, bytes: &[u8]) -> Result<Lamp, Unreadable> {
        Lamp::read(&mut Reader::new(Version(version), bytes))
    }

    #[test]
    fn a_new_field_changes_no_bytes_until_it_is_used() {
        let check = |version, lamp: &Lamp, bytes: &[u8]| {
            assert_eq!(written(version, lamp).as_deref(), Ok(bytes));
            assert_eq!(read(version, bytes).as_ref(), Ok(lamp));
        };
        let lamp = Lamp { watts: 40, ..Lamp::default() };
        check(6, &lamp, &[40, 0]);
        check(7, &lamp, &[1, 40, 0]);
        check(8, &lamp, &[1, 40, 0]);
        check(8, &Lamp::default(), &[0]);
        check(8, &Lamp { colour: Some(Colour::White), ..lamp }, &[1, 40, 3, 1, 0, 0]);
    }

    #[test]
    fn nothing_is_written_before_its_version() {
        let lamp = |colour| Lamp { colour: Some(colour), ..Lamp::default() };
        let too_new = |row: Row| Err(row.too_new());
        assert_eq!(written(6, &lamp(Colour::White)), too_new(FIELDS[0][2]));
        assert_eq!(written(7, &lamp(Colour::White)), too_new(FIELDS[0][2]));
        assert_eq!(written(8, &lamp(Colour::Mixed(1, 2))), too_new(VARIANTS[0][1]));
        assert_eq!(written(9, &lamp(Colour::Mixed(1, 2))), Ok(vec![3, 1, 1, 1, 2, 0]));
    }

    #[test]
    fn nothing_unknown_is_skipped() {
        let unknown = |of, number| Err(Unreadable::Unknown { of, number });
        assert_eq!(read(7, &[3, 1, 0, 0]), unknown("Lamp", 3));
        assert_eq!(read(9, &[4, 1, 0]), unknown("Lamp", 4));
        assert_eq!(read(8, &[3, 1, 1, 1, 2, 0]), unknown("Colour", 1));
        assert_eq!(read(7, &[1, 40, 1, 40, 0]), unknown("Lamp", 1), "a field comes twice");
        assert_eq!(read(7, &[1, 40]), Err(Unreadable::Damaged));
    }
}
