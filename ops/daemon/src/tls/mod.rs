//! The certificates of a member: PEM files, the certificate of the admin port, and their expiry.

pub(crate) mod admin_certificate;
pub mod certificates;
mod founder;
mod host_names;
pub(crate) mod member_addresses;
mod name_constraints;
pub mod pem;
pub mod port_tls;
