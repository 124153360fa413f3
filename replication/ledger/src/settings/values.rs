//! Byte strings that are computed from a client's message (docs/reference/values.md).
//!
//! A [`Value`] is a list of operations in postfix order. Evaluation runs each operation once, on a
//! stack of fixed size, so its time and memory are bounded whatever the client sends. A damaged list
//! has no result.

use crate::{Field, Octets};
use std::ops::Deref;

/// Storage for a field that is not a byte string in the message, such as an address.
pub type FieldBuffer = [u8; 16];

/// The source of the fields that a value uses. This crate does not parse messages.
pub trait Fields {
    /// Returns a field, or `None` if it is absent.
    fn get<'s>(&'s self, field: Field, buffer: &'s mut FieldBuffer) -> Option<&'s [u8]>;

    /// Reports that a result was discarded because it exceeded [`Value::LEN_MAX`].
    fn note_too_long(&self) {}
}

/// A range of octets. Negative offsets count from the end.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Slice {
    /// The offset of the first octet.
    pub start: i32,
    /// The offset after the last octet. `None` is the end of the value.
    pub end: Option<i32>,
}

impl Slice {
    /// Returns the octets of `value` that are within the range.
    pub fn of(self, value: &[u8]) -> &[u8] {
        let position = |offset: i32| {
            let distance = (offset.unsigned_abs() as usize).min(value.len());
            if offset < 0 { value.len() - distance } else { distance }
        };
        value.get(position(self.start)..self.end.map_or(value.len(), position)).unwrap_or_default()
    }
}

/// One step in the computation of a value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Operation {
    /// Pushes a part of a field. The field itself may be longer than [`Value::LEN_MAX`].
    Field(Field, Slice),
    /// Pushes a constant.
    Constant(Octets),
    /// Replaces the top result with a part of it.
    Slice(Slice),
    /// Replaces the top two results with their concatenation.
    Concatenate,
    /// Replaces the top two results with the first one that is present.
    First,
    /// Formats each octet as two hexadecimal digits.
    Hex {
        /// The text between two octets.
        separator: Octets,
    },
    /// Formats big-endian numbers without leading zeros.
    Digits {
        /// The base, from 2 to 16.
        base: u8,
        /// The octets in each number: 1, 2 or 4.
        width: u8,
        /// The text between two numbers.
        separator: Octets,
    },
    /// Converts ASCII letters to lowercase.
    Lower,
    /// Converts ASCII letters to uppercase.
    Upper,
}

/// A compiled value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Value {
    /// The operations in postfix order.
    pub operations: Vec<Operation>,
}

impl Value {
    /// The maximum length of a result, including an intermediate one.
    pub const LEN_MAX: usize = 255;
    /// The maximum number of operations.
    pub const OPERATIONS_MAX: usize = 64;
    /// The maximum number of results that wait for a later operation.
    pub const DEPTH_MAX: usize = 8;

    /// Computes the value. Returns `None` if it is absent.
    pub fn evaluate(&self, fields: &impl Fields) -> Option<ValueBuffer> {
        if self.operations.len() > Self::OPERATIONS_MAX {
            return None;
        }
        let mut stack: [Option<ValueBuffer>; Self::DEPTH_MAX] = [const { None }; Self::DEPTH_MAX];
        let mut depth = 0_usize;
        for operation in &self.operations {
            let base = depth.checked_sub(operation.argument_count())?;
            let result = operation.run(&stack[base..depth], fields);
            *stack.get_mut(base)? = result.unwrap_or_else(|TooLong| {
                fields.note_too_long();
                None
            });
            depth = base + 1;
        }
        stack[0].take().filter(|_| depth == 1)
    }

    /// Returns the fields that the value uses.
    pub fn fields(&self) -> impl Iterator<Item = Field> {
        self.operations.iter().filter_map(|operation| match operation {
            Operation::Field(field, _) => Some(*field),
            _ => None,
        })
    }
}

struct TooLong;

impl Operation {
    /// Returns the number of results that the operation takes from the stack. It always pushes one.
    pub fn argument_count(&self) -> usize {
        match self {
            Self::Field(..) | Self::Constant(_) => 0,
            Self::Slice(_) | Self::Hex { .. } | Self::Digits { .. } | Self::Lower | Self::Upper => {
                1
            }
            Self::Concatenate | Self::First => 2,
        }
    }

    fn run(
        &self,
        arguments: &[Option<ValueBuffer>],
        fields: &impl Fields,
    ) -> Result<Option<ValueBuffer>, TooLong> {
        let mut result = ValueBuffer::EMPTY;
        match (self, arguments) {
            (Self::Field(field, slice), []) => {
                let mut buffer = FieldBuffer::default();
                let Some(octets) = fields.get(*field, &mut buffer) else { return Ok(None) };
                result.push(slice.of(octets))?;
            }
            (Self::Constant(octets), []) => result.push(octets)?,
            (Self::Slice(slice), [Some(value)]) => result.push(slice.of(value))?,
            (Self::Concatenate, [Some(left), Some(right)]) => {
                result.push(left)?;
                result.push(right)?;
            }
            (Self::First, [Some(value), _] | [None, Some(value)]) => result.push(value)?,
            (Self::Hex { separator }, [Some(value)]) => {
                result.push_numbers(value.chunks(1), 16, 2, separator)?;
            }
            (
                Self::Digits { base: base @ 2..=16, width: width @ 1..=4, separator },
                [Some(value)],
            ) if value.len().is_multiple_of(usize::from(*width)) => {
                let numbers = value.chunks(usize::from(*width));
                result.push_numbers(numbers, u32::from(*base), 1, separator)?;
            }
            (Self::Lower, [Some(value)]) => {
                result.push(value)?;
                result.octets[..value.len()].make_ascii_lowercase();
            }
            (Self::Upper, [Some(value)]) => {
                result.push(value)?;
                result.octets[..value.len()].make_ascii_uppercase();
            }
            _ => return Ok(None),
        }
        Ok(Some(result))
    }
}

/// The result of a value, without heap allocation.
#[derive(Clone, Debug)]
pub struct ValueBuffer {
    octets: [u8; Value::LEN_MAX],
    len: u8,
}

impl ValueBuffer {
    const EMPTY: ValueBuffer = ValueBuffer { octets: [0; Value::LEN_MAX], len: 0 };

    fn push(&mut self, octets: &[u8]) -> Result<(), TooLong> {
        let start = usize::from(self.len);
        self.len = u8::try_from(start + octets.len()).map_err(|_| TooLong)?;
        self.octets[start..start + octets.len()].copy_from_slice(octets);
        Ok(())
    }

    /// Appends big-endian numbers of up to four octets, each with at least `digits_min` digits.
    fn push_numbers<'n>(
        &mut self,
        numbers: impl Iterator<Item = &'n [u8]>,
        base: u32,
        digits_min: usize,
        separator: &[u8],
    ) -> Result<(), TooLong> {
        const DIGITS: &[u8; 16] = b"0123456789abcdef";
        for (position, octets) in numbers.enumerate() {
            if position > 0 {
                self.push(separator)?;
            }
            let mut number = octets.iter().fold(0, |number, octet| number << 8 | u32::from(*octet));
            let mut digits = [b'0'; u32::BITS as usize];
            let mut start = digits.len();
            while number > 0 {
                start -= 1;
                digits[start] = DIGITS[(number % base) as usize];
                number /= base;
            }
            self.push(&digits[start.min(digits.len() - digits_min)..])?;
        }
        Ok(())
    }
}

impl Deref for ValueBuffer {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.octets[..usize::from(self.len)]
    }
}

/// A comparison of two values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Relation {
    /// The values are equal.
    Equals,
    /// The left value starts with the right one.
    StartsWith,
    /// The left value ends with the right one.
    EndsWith,
    /// The left value contains the right one.
    Contains,
}

impl Relation {
    /// True if the relation holds between these values.
    pub fn holds(self, left: &[u8], right: &[u8]) -> bool {
        match self {
            Relation::Equals => left == right,
            Relation::StartsWith => left.starts_with(right),
            Relation::EndsWith => left.ends_with(right),
            // Every value contains the empty string, but `windows` panics for a length of 0.
            Relation::Contains => {
                right.is_empty() || left.windows(right.len()).any(|part| part == right)
            }
        }
    }
}

/// An option's value, or one of its sub-options, that is computed for each reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ComputedPart {
    /// The code of the sub-option. `None` for the whole option.
    pub sub_option: Option<u16>,
    /// The enterprise number of a sub-option of option 125 or DHCPv6 option 17.
    pub enterprise: Option<u32>,
    /// The value.
    pub value: Value,
    /// The format that a result must have to be sent.
    pub shape: Shape,
}

/// The wire formats that a computed option can have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shape {
    /// Any octets.
    Opaque,
    /// Printable ASCII characters.
    Text,
    /// A DNS name in text form.
    HostName,
    /// One octet that is 0 or 1.
    Boolean,
    /// Exactly this many octets.
    Fixed(u8),
    /// One or more items with this many octets each.
    List(u8),
    /// Classless static routes (RFC 3442).
    Routes,
}

#[cfg(test)]
mod tests;
