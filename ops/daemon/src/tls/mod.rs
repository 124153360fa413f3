//! The certificates of a member: PEM files, the certificate of the admin port, and their expiry.

pub(crate) mod admin_certificate;
mod by_name;
pub mod certificates;
mod host_names;
mod name_constraints;
pub mod pem;
