//! The source guard for IPv6, and routes for delegated prefixes (RFC 8987).

mod prefix;
pub(crate) mod route_message;
mod routes;
mod rules;
mod table;
mod transaction;

pub use prefix::Ipv6Prefix;
pub use routes::{PrefixRoutes, RouteEntry};
pub use rules::{COUNTERS6, Ruleset6};
pub use table::GuardTable6;
