//! Bulk leasequery: RFC 6926 and draft-dtv-dhc-dhcpv4-bulk-leasequery-00.

pub(super) mod dtv;
pub(crate) mod filter;
pub(crate) mod query;
pub(crate) mod request;
pub(super) mod rfc6926;

#[cfg(test)]
mod dtv_tests;
#[cfg(test)]
mod tests;
