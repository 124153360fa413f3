//! The parts of the packet path that are specific to DHCPv6.

mod dhcpd_line;
mod dispatch;
mod family;
pub(crate) mod member_watch;
mod outcomes;
pub(crate) mod reconfigure;
pub(crate) mod relay_targets;
mod routes;
#[cfg(test)]
mod tests;

pub(crate) use family::Dhcp6;
