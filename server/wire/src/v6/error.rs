//! The errors of the DHCPv6 codec.

use super::OptionCode;
use thiserror::Error;

/// The reason why a datagram was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
#[error("{reason}{}", option.map(|code| format!(" (option {})", code.0)).unwrap_or_default())]
pub struct DecodeError {
    /// The fault.
    pub reason: DecodeReason,
    /// The option with the fault, if it is in one.
    pub option: Option<OptionCode>,
}

impl From<DecodeReason> for DecodeError {
    fn from(reason: DecodeReason) -> Self {
        Self { reason, option: None }
    }
}

/// The reason why a datagram cannot be decoded. [`DecodeReason::as_str`] is a metric label.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Error)]
pub enum DecodeReason {
    /// A message has less than 4 octets, or a relay layer less than 34.
    #[error("message is too short to contain a DHCPv6 header")]
    Truncated,
    /// The length of an option exceeds the message or the option around it.
    #[error("option extends past the end of the message")]
    OptionTruncated,
    /// An essential option has a length or a value that its definition does not permit.
    #[error("option is malformed")]
    OptionMalformed,
    /// An identifier or the Relay Message option occurs twice.
    #[error("option appears more than once")]
    OptionRepeated,
    /// A relay layer has no Relay Message option.
    #[error("Relay Message option is missing")]
    NoRelayMessage,
    /// There are more layers than relay agents may add.
    #[error("too many nested relay messages")]
    TooManyLayers,
    /// Relay-forward and Relay-reply are mixed, or a layer and a message are confused.
    #[error("message type is not valid at this level of relay encapsulation")]
    MisplacedType,
}

impl DecodeReason {
    /// Every reason, in the order of declaration.
    pub const ALL: [Self; 7] = [
        Self::Truncated,
        Self::OptionTruncated,
        Self::OptionMalformed,
        Self::OptionRepeated,
        Self::NoRelayMessage,
        Self::TooManyLayers,
        Self::MisplacedType,
    ];

    /// Returns the metric label.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Truncated => "truncated",
            Self::OptionTruncated => "option_truncated",
            Self::OptionMalformed => "option_malformed",
            Self::OptionRepeated => "option_repeated",
            Self::NoRelayMessage => "no_relay_message",
            Self::TooManyLayers => "too_many_layers",
            Self::MisplacedType => "misplaced_type",
        }
    }

    /// Returns this fault in the option `code`.
    pub const fn within(self, code: OptionCode) -> DecodeError {
        DecodeError { reason: self, option: Some(code) }
    }
}

/// What was to be written is longer than a UDP datagram can be.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Error)]
#[error("message is too long for a UDP datagram")]
pub struct TooLong;
