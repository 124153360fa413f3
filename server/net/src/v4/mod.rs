//! The parts of the packet path that are specific to DHCPv4.

mod dhcpd_line;
mod dispatch;
mod echo;
mod family;
mod outcomes;
mod prefetch;
pub(crate) mod prober;
mod reply_address;
mod routes;
#[cfg(test)]
mod tests;

pub(crate) use family::Dhcp4;
