//! Policy tests. Each runs for IPv4 addresses, IPv6 addresses and delegated prefixes.

mod conflicts;
mod keys;
mod limits;
mod site;
mod transfers;
