//! # server-wire: datagram ↔ message
//!
//! Decodes DHCP messages of clients, relay agents and requestors, and writes the replies. The
//! names at the top of the crate are those of DHCPv4; DHCPv6 is in [`v6`].
//!
//! [`Message::decode`] borrows the datagram and indexes its options. Only this function joins
//! repeated options and handles the option overload. A message is either refused completely or can
//! be read completely. A [`DecodeError`] has the offset of the fault and one of a closed set of
//! reasons. A malformed option is left out, unless the message cannot be understood without it
//! (decision 16).
//!
//! [`MessageWriter`] writes a message with a limit in octets. It leaves out the options that do not
//! fit, and returns their codes. Only a list of addresses may be shortened.
//!
//! A short message, an unknown message type or a missing one is no fault here. `server-rules`
//! decides about such messages.
//!
//! A change must keep these properties:
//! - Messages are exact to the octet, because other implementations decode them. For example,
//!   option 82 is returned unchanged.
//! - Every length in a datagram may be hostile. So every index is checked, and the work is linear
//!   in the length of the datagram.
//! - Memory is allocated only to join a repeated option, or for more different options than real
//!   messages have.

pub mod error;
pub mod framing;
#[cfg(any(test, fuzzing))]
pub mod fuzz;
mod option_table;
mod pair_query;
pub mod reader;
mod v4;
pub mod v6;
mod vendor_options;

pub use error::{DecodeError, DecodeReason, FrameError, NotWritten, TextError};
pub use framing::{Framer, Framing};
pub use pair_query::{PairQuery, PairWord};
pub use v4::authentication_code;
pub use v4::codepoints;
pub use v4::codepoints::CodePoints;
pub use v4::message;
pub use v4::message::{
    BOOTP_PORT_CLIENT, BOOTP_PORT_SERVER, FLAG_BROADCAST, Header, MESSAGE_LEN_MAX,
    MESSAGE_LEN_MIN_BOOTP, MINIMUM_DATAGRAM_LEN, Message, Op, without_nul,
};
pub use v4::message_type;
pub use v4::message_type::MessageType;
pub use v4::options;
pub use v4::options::format::Format;
pub use v4::options::o061_client_id::ClientIdentifier;
pub use v4::options::o081_client_fqdn::{ClientFqdn, FLAG_E, FLAG_N, FLAG_O, FLAG_S};
pub use v4::options::o082_relay_agent::{RelayAgentInformation, SubOptionCode, SubOptionWriter};
pub use v4::options::o090_authentication::Authentication;
pub use v4::options::o121_classless_routes::{ClasslessRoute, ClasslessRoutes};
pub use v4::options::o124_vendor_class::VendorBlocks;
pub use v4::options::o151_status_code::{DraftStatus, DraftStatusCode, Status, StatusCode};
pub use v4::options::o156_dhcp_state::DhcpState;
pub use v4::options::o221_vss::Vss;
pub use v4::options::registry::{OptionCode, OptionDefinition};
pub use v4::options::{OptionList, OptionSet, PART_LEN_MAX};
pub use v4::relaying;
pub use v4::writer;
pub use v4::writer::{MessageWriter, Written};
pub use vendor_options::VendorOption;
