//! The JSON shapes of client names in DNS.

use ops_config::vpn_of_number;
use replication_ledger::{ClientDnsNames, Globals, NameEntry, Octets};
use serde::{Deserialize, Serialize};
use std::net::{Ipv4Addr, Ipv6Addr};
use utoipa::ToSchema;

/// The names of clients in DNS.
pub const DNS_PATH: &str = "/v1/dns";
/// Writes all names again.
pub const DNS_SYNC_PATH: &str = "/v1/dns/sync";
/// The names of IPv6 addresses in DNS.
pub const DNS6_PATH: &str = "/v1/dns6";
/// Writes all names of IPv6 addresses again.
pub const DNS6_SYNC_PATH: &str = "/v1/dns6/sync";

/// Response of `POST /v1/dns/sync`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NameSync {
    /// The number of addresses whose updates are pending now.
    pub addresses: u64,
    /// The value of `after` for the next call; null after the last address.
    pub next: Option<String>,
}

/// Declares the shapes of one family. They differ only in the type of `ip`.
macro_rules! shapes {
    ($page:ident, $name:ident, $address:ident, $format:ident) => {
        /// One page of names in DNS.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        pub struct $page {
            /// The names.
            pub items: Vec<$name>,
            /// The value of `after` for the next page; null on the last page.
            pub next: Option<String>,
            /// The number of addresses whose names this cluster manages in DNS.
            pub total: u64,
            /// The number of addresses with pending DNS updates.
            pub waiting: u64,
        }

        /// The DDNS names of one address.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        pub struct $name {
            /// The address.
            #[schema(value_type = String, format = $format)]
            pub ip: $address,
            /// The VPN, as in a lease; null for the global address space.
            pub vpn: Option<String>,
            /// The requested name; null if the address gets none.
            pub name: Option<String>,
            /// True if the name gets an address record.
            pub forward: bool,
            /// True if the address gets a PTR record.
            pub reverse: bool,
            /// Time to live of the records, in seconds; null without a name.
            pub ttl: Option<u32>,
            /// Names that must still be deleted.
            pub removing: Vec<String>,
            /// True if DNS updates are pending.
            pub waiting: bool,
            /// The result of the last attempt: done, conflict, no_zone or denied; null
            /// before the first.
            pub result: Option<String>,
            /// The time of the next attempt, in seconds since 1970; null if it is due now, or if
            /// there is none.
            pub retry: Option<u64>,
        }

        impl $name {
            /// Converts an entry of the ledger.
            pub fn from_entry(ip: $address, entry: &NameEntry, globals: &Globals) -> $name {
                let requested = entry.requested.as_ref().map(|names| &names.records);
                let removing: Vec<String> = entry.to_remove().map(name_of).collect();
                $name {
                    ip,
                    vpn: vpn_of_number(globals, entry.vpn()),
                    name: requested.map(|requested| text(&requested.name)),
                    forward: requested.is_some_and(|requested| requested.forward),
                    reverse: requested.is_some_and(|requested| requested.reverse),
                    ttl: requested.map(|requested| requested.ttl_seconds),
                    removing,
                    waiting: entry.due.is_some(),
                    result: entry.result.map(|result| result.as_str().to_owned()),
                    retry: entry.due.map(|due| due.seconds()).filter(|due| *due > 0),
                }
            }
        }
    };
}

shapes!(NamePage, Name, Ipv4Addr, Ipv4);
shapes!(NamePage6, Name6, Ipv6Addr, Ipv6);

fn name_of(names: &ClientDnsNames) -> String {
    text(&names.records.name)
}

/// Returns a name in wire format as text. Names in the ledger have only letters, digits and
/// hyphens.
fn text(wire: &Octets) -> String {
    let (mut rest, mut labels) = (&wire[..], Vec::new());
    while let [len @ 1..=63, tail @ ..] = rest {
        let Some((label, after)) = tail.split_at_checked(usize::from(*len)) else { break };
        labels.push(String::from_utf8_lossy(label));
        rest = after;
    }
    labels.join(".")
}
