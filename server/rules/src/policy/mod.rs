//! The operator's settings for one client: classes, options, lease times and DNS names.

pub(crate) mod classes;
pub(crate) mod computed;
pub(crate) mod given_names;
pub(crate) mod granted_times;
pub(crate) mod hosts;
pub(crate) mod imported_leases;
pub(crate) mod keys;
pub(crate) mod names;
pub(crate) mod parameters;
pub(crate) mod vendor_options;
