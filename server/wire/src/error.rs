//! The errors of this crate. Each is a closed set, so that metrics can use it as a label.

use thiserror::Error;

use crate::v4::options::registry::OptionCode;

/// The reason why a datagram was refused, and the position of the fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
#[error("octet {offset}: {reason}{}", OptionSuffix(*option))]
#[non_exhaustive]
pub struct DecodeError {
    /// The offset of the fault in octets from the start. For the value of an option, the offset of
    /// the option, or of its first part.
    pub offset: usize,
    /// The fault.
    pub reason: DecodeReason,
    /// The option with the fault, if it is in one.
    pub option: Option<OptionCode>,
}

impl DecodeError {
    /// Returns an error outside of all options.
    pub const fn new(offset: usize, reason: DecodeReason) -> Self {
        Self { offset, reason, option: None }
    }

    /// Returns an error in the option `code`.
    pub const fn within(offset: usize, reason: DecodeReason, code: OptionCode) -> Self {
        Self { offset, reason, option: Some(code) }
    }
}

/// Writes ` (option 82)` after an error, or nothing.
struct OptionSuffix(Option<OptionCode>);

impl std::fmt::Display for OptionSuffix {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.0 {
            Some(code) => write!(f, " (option {})", code.0),
            None => Ok(()),
        }
    }
}

/// The reason why a datagram cannot be decoded. [`DecodeReason::as_str`] is a metric label.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Error)]
#[error("{}", self.describe())]
pub enum DecodeReason {
    /// The datagram is shorter than the fixed header and the cookie: 240 octets (RFC 2131 section
    /// 2).
    Truncated,
    /// The datagram is longer than a UDP datagram or a frame can be: 65535 octets.
    TooLong,
    /// `op` is neither BOOTREQUEST nor BOOTREPLY (RFC 1542 section 2.1).
    InvalidOp,
    /// `hlen` exceeds the 16 octets of `chaddr` (RFC 2131 section 2).
    HardwareLength,
    /// The cookie is neither 99.130.83.99 (RFC 2131 section 3) nor zero.
    UnknownCookie,
    /// The length of an option exceeds its field.
    OptionTruncated,
    /// A known option has a length that its definition does not permit.
    OptionLength,
    /// A known option has a value that its definition does not permit.
    OptionValue,
    /// Option 52 is in `file` or `sname` (RFC 2132 section 9.3, RFC 3396 section 5).
    OptionOverload,
    /// The length of a sub-option exceeds option 82 (RFC 3046 section 2.0).
    SubOptionTruncated,
    /// A known sub-option of option 82 has a length that its definition does not permit.
    SubOptionLength,
    /// A known sub-option of option 82 has a value that its definition does not permit.
    SubOptionValue,
}

impl DecodeReason {
    /// Every reason, in the order of declaration.
    pub const ALL: [DecodeReason; 12] = [
        Self::Truncated,
        Self::TooLong,
        Self::InvalidOp,
        Self::HardwareLength,
        Self::UnknownCookie,
        Self::OptionTruncated,
        Self::OptionLength,
        Self::OptionValue,
        Self::OptionOverload,
        Self::SubOptionTruncated,
        Self::SubOptionLength,
        Self::SubOptionValue,
    ];

    /// Returns the metric label: lower case, words joined with `_`.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Truncated => "truncated",
            Self::TooLong => "too_long",
            Self::InvalidOp => "invalid_op",
            Self::HardwareLength => "hardware_length",
            Self::UnknownCookie => "unknown_cookie",
            Self::OptionTruncated => "option_truncated",
            Self::OptionLength => "option_length",
            Self::OptionValue => "option_value",
            Self::OptionOverload => "option_overload",
            Self::SubOptionTruncated => "sub_option_truncated",
            Self::SubOptionLength => "sub_option_length",
            Self::SubOptionValue => "sub_option_value",
        }
    }

    const fn describe(self) -> &'static str {
        match self {
            Self::Truncated => "message is too short for the DHCP header and magic cookie",
            Self::TooLong => "message exceeds the maximum size",
            Self::InvalidOp => "op field is neither BOOTREQUEST nor BOOTREPLY",
            Self::HardwareLength => "hardware address length exceeds the size of the chaddr field",
            Self::UnknownCookie => "unknown cookie",
            Self::OptionTruncated => "option extends past the end of the field that contains it",
            Self::OptionLength => "option has an invalid length",
            Self::OptionValue => "option has invalid contents",
            Self::OptionOverload => "Option Overload (option 52) is invalid",
            Self::SubOptionTruncated => "relay agent sub-option extends past the end of option 82",
            Self::SubOptionLength => "relay agent sub-option has an invalid length",
            Self::SubOptionValue => "relay agent sub-option has invalid contents",
        }
    }
}

/// A fault in the framing of a stream. The connection must be closed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum FrameError {
    /// The size in a frame exceeds the limit of this [`Framer`](crate::Framer).
    #[error("frame of {len} octets exceeds the limit of {len_max}")]
    TooLong {
        /// The size in the frame, in octets.
        len: usize,
        /// The limit in octets.
        len_max: usize,
    },
    /// The size in a frame is too short for a message: 240 octets in DHCPv4, and 4 in DHCPv6.
    #[error("frame of {len} octets is too short to contain a DHCP message")]
    TooShort {
        /// The size in the frame, in octets.
        len: usize,
    },
}

/// The reason why a value was not written. The message stays valid without it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Error)]
#[non_exhaustive]
pub enum NotWritten {
    /// No field of the message had room for the whole value.
    #[error("option does not fit in the message")]
    NoRoom,
    /// The message has the option already. Its reader would join the two values.
    #[error("option is already present")]
    Duplicate,
    /// Only the writer itself sets Pad, End and Option Overload.
    #[error("the Pad, End and Option Overload options cannot be set explicitly")]
    Reserved,
    /// The text is longer than `sname` or `file` with its final NUL.
    #[error("text is too long for the DHCP header field")]
    FieldTooLong,
    /// `sname` or `file` has options already.
    #[error("the `sname` or `file` field is already being used to carry options")]
    FieldTaken,
}

impl NotWritten {
    /// Returns the metric label.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::NoRoom => "no_room",
            Self::Duplicate => "duplicate",
            Self::Reserved => "reserved",
            Self::FieldTooLong => "field_too_long",
            Self::FieldTaken => "field_taken",
        }
    }
}

/// The reason why a text cannot be the value of an option.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[non_exhaustive]
pub enum TextError {
    /// The format needs at least one value.
    #[error("a value is required")]
    Missing,
    /// The format has one value, or none for a flag.
    #[error("too many values: {given} given, but the maximum is {most}")]
    TooMany {
        /// The number of given values.
        given: usize,
        /// The number of permitted values.
        most: usize,
    },
    /// The value does not have the form of its format.
    #[error("`{value}` is not {wanted}")]
    Malformed {
        /// The given text.
        value: String,
        /// A description of the expected text, with its article.
        wanted: &'static str,
    },
    /// The whole value is longer than a message can be.
    #[error("value of {len} octets exceeds the limit of {len_max}")]
    TooLong {
        /// The length of the encoded value in octets.
        len: usize,
        /// The limit in octets.
        len_max: usize,
    },
}
