//! The JSON shapes of client names in DNS.

use ops_config::vpn_of_number;
use replication_ledger::{ClientDnsNames, Freshness, Globals, NameEntry, Octets, Timestamp};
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

/// The response to `POST /v1/dns/sync`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NameSync {
    /// The number of addresses for which DNS updates have been queued.
    pub addresses: u64,
    /// The cursor to pass as the `after` parameter to continue the synchronization; null once all
    /// addresses have been processed.
    pub next: Option<String>,
}

/// Declares the shapes of one family. They differ only in the type of `ip`.
macro_rules! shapes {
    ($page:ident, $name:ident, $address:ident, $format:ident) => {
        /// One page of dynamic DNS (DDNS) entries.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        pub struct $page {
            /// The DDNS entries on this page.
            pub items: Vec<$name>,
            /// The cursor to pass as the `after` parameter to fetch the next page; null on the last
            /// page.
            pub next: Option<String>,
            /// The number of addresses whose DNS records this cluster manages.
            pub total: u64,
            /// The number of addresses with pending DNS updates, not counting refreshes.
            pub waiting: u64,
        }

        /// The dynamic DNS (DDNS) status of one address.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        pub struct $name {
            /// The IP address that the DNS records refer to.
            #[schema(value_type = String, format = $format)]
            pub ip: $address,
            /// The VPN (VRF) name, as defined in network.toml; null for the global address space.
            pub vpn: Option<String>,
            /// The DNS name to register for the address; null if no name is to be registered.
            pub name: Option<String>,
            /// True if the server is responsible for registering a forward (A or AAAA) record for
            /// the name.
            pub forward: bool,
            /// True if the server is responsible for registering a reverse (PTR) record for the
            /// address.
            pub reverse: bool,
            /// The TTL of the DNS records, in seconds; null if no name is to be registered.
            pub ttl: Option<u32>,
            /// The names that are waiting to be deleted from DNS.
            pub removing: Vec<String>,
            /// True if DNS updates are pending.
            pub waiting: bool,
            /// The result of the last DNS update attempt: `done`, `conflict`, `no_zone` or
            /// `denied`; null if no update has been attempted yet. It is `stale` instead of `done` if
            /// the zone's `refresh` is overdue, so that the DNS server may have deleted the records.
            pub result: Option<String>,
            /// When the next DNS update will be attempted, as a Unix timestamp. Null if no update
            /// is pending or if the update can be sent immediately.
            pub retry: Option<u64>,
            /// When the records were last written, as a Unix timestamp; null if that is unknown.
            #[serde(default)]
            pub written: Option<u64>,
        }

        impl $name {
            /// Converts an entry of the ledger. `now` is the time of the wall clock.
            pub fn from_entry(
                ip: $address,
                entry: &NameEntry,
                globals: &Globals,
                now: Timestamp,
            ) -> $name {
                let is_stale = entry.freshness(globals, now) == Freshness::Stale;
                let result =
                    entry.result.map(|result| if is_stale { "stale" } else { result.as_str() });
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
                    waiting: is_waiting(entry, globals, now),
                    result: result.map(str::to_owned),
                    written: entry.written.map(Timestamp::seconds),
                    retry: entry.due.map(|due| due.seconds()).filter(|due| *due > 0),
                }
            }
        }
    };
}

shapes!(NamePage, Name, Ipv4Addr, Ipv4);
shapes!(NamePage6, Name6, Ipv6Addr, Ipv6);

/// True if an update is pending, or a refresh is overdue.
pub fn is_waiting(entry: &NameEntry, globals: &Globals, now: Timestamp) -> bool {
    entry.due.is_some() || entry.freshness(globals, now) == Freshness::Stale
}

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
