//! Option 13, Status Code (RFC 9915 section 21.13; codes of leasequery: RFC 5007, 5460, 7653).

use std::fmt;

/// The code of a status.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct StatusCode(pub u16);

macro_rules! codes {
    ($($code:literal $constant:ident $name:literal)*) => {
        impl StatusCode {
            $(#[doc = concat!("`", $name, "`.")]
            pub const $constant: Self = Self($code);)*
        }

        impl fmt::Display for StatusCode {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                match self.0 {
                    $($code => f.write_str($name),)*
                    code => write!(f, "status {code}"),
                }
            }
        }
    };
}

codes! {
    0  SUCCESS                "Success"
    1  UNSPEC_FAIL            "UnspecFail"
    2  NO_ADDRS_AVAIL         "NoAddrsAvail"
    3  NO_BINDING             "NoBinding"
    4  NOT_ON_LINK            "NotOnLink"
    5  USE_MULTICAST          "UseMulticast"
    6  NO_PREFIX_AVAIL        "NoPrefixAvail"
    7  UNKNOWN_QUERY_TYPE     "UnknownQueryType"
    8  MALFORMED_QUERY        "MalformedQuery"
    9  NOT_CONFIGURED         "NotConfigured"
    10 NOT_ALLOWED            "NotAllowed"
    11 QUERY_TERMINATED       "QueryTerminated"
    12 DATA_MISSING           "DataMissing"
    13 CATCH_UP_COMPLETE      "CatchUpComplete"
    14 NOT_SUPPORTED          "NotSupported"
    15 TLS_CONNECTION_REFUSED "TLSConnectionRefused"
}

/// The value of option 13.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Status<'a> {
    /// The code.
    pub code: StatusCode,
    /// A text for people. It should be UTF-8, which is not checked.
    pub text: &'a [u8],
}

impl<'a> Status<'a> {
    /// What the absence of the option means.
    pub const SUCCESS: Self = Self { code: StatusCode::SUCCESS, text: &[] };

    /// Decodes the value. One without a code reads as UnspecFail, so it never passes for success.
    pub fn decode(value: &'a [u8]) -> Self {
        match value.split_first_chunk() {
            Some((code, text)) => Self { code: StatusCode(u16::from_be_bytes(*code)), text },
            None => Self { code: StatusCode::UNSPEC_FAIL, text: &[] },
        }
    }
}
