//! The types of DHCPv6 messages.

use std::fmt;

/// The first octet of a message. It is no enum, because relay agents pass on unknown types.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct MessageType(pub u8);

macro_rules! types {
    ($($code:literal $constant:ident $label:literal $source:literal)*) => {
        impl MessageType {
            $(#[doc = concat!("`", $label, "`, ", $source, ".")]
            pub const $constant: Self = Self($code);)*

            /// Every known type, by ascending code.
            pub const ALL: [Self; [$($code),*].len()] = [$(Self($code)),*];

            /// Returns the metric label, which is `unknown` for all other types.
            pub const fn as_str(self) -> &'static str {
                match self.0 {
                    $($code => $label,)*
                    _ => "unknown",
                }
            }
        }
    };
}

types! {
    1  SOLICIT             "solicit"             "RFC 9915"
    2  ADVERTISE           "advertise"           "RFC 9915"
    3  REQUEST             "request"             "RFC 9915"
    4  CONFIRM             "confirm"             "RFC 9915"
    5  RENEW               "renew"               "RFC 9915"
    6  REBIND              "rebind"              "RFC 9915"
    7  REPLY               "reply"               "RFC 9915"
    8  RELEASE             "release"             "RFC 9915"
    9  DECLINE             "decline"             "RFC 9915"
    10 RECONFIGURE         "reconfigure"         "RFC 9915"
    11 INFORMATION_REQUEST "information_request" "RFC 9915"
    12 RELAY_FORWARD       "relay_forward"       "RFC 9915"
    13 RELAY_REPLY         "relay_reply"         "RFC 9915"
    14 LEASEQUERY          "leasequery"          "RFC 5007"
    15 LEASEQUERY_REPLY    "leasequery_reply"    "RFC 5007"
    16 LEASEQUERY_DONE     "leasequery_done"     "RFC 5460"
    17 LEASEQUERY_DATA     "leasequery_data"     "RFC 5460"
    22 ACTIVE_LEASEQUERY   "active_leasequery"   "RFC 7653"
    23 STARTTLS            "starttls"            "RFC 7653"
    36 ADDR_REG_INFORM     "addr_reg_inform"     "RFC 9686"
    37 ADDR_REG_REPLY      "addr_reg_reply"      "RFC 9686"
}

impl MessageType {
    /// True for the two types that have the header of a relay agent.
    pub const fn is_relay_layer(self) -> bool {
        matches!(self, Self::RELAY_FORWARD | Self::RELAY_REPLY)
    }

    /// True for the known types that travel away from servers.
    pub const fn is_from_server(self) -> bool {
        matches!(
            self,
            Self::ADVERTISE
                | Self::REPLY
                | Self::RECONFIGURE
                | Self::RELAY_REPLY
                | Self::LEASEQUERY_REPLY
                | Self::LEASEQUERY_DONE
                | Self::LEASEQUERY_DATA
                | Self::ADDR_REG_REPLY
        )
    }
}

impl fmt::Display for MessageType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
