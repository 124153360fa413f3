//! The state of addresses: bindings, ownership, reuse, lease history and DNS names.

pub(crate) mod announced_import;
pub(crate) mod binding;
pub(crate) mod claim;
pub(crate) mod details;
pub(crate) mod details4;
pub(crate) mod details6;
pub(crate) mod device;
pub(crate) mod device6;
pub(crate) mod dns_names;
pub(crate) mod dns_refresh;
pub(crate) mod held_since;
pub(crate) mod holding;
pub(crate) mod hostnames;
pub(crate) mod layout;
pub(crate) mod limited_classes;
pub(crate) mod line;
pub(crate) mod line_address;
pub(crate) mod ownership;
pub(crate) mod past;
pub(crate) mod recent_ends;
pub(crate) mod reconfigured;
pub(crate) mod registration;
pub(crate) mod reuse;
mod stored_form;
pub(crate) mod waits;
