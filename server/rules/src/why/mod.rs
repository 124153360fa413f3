//! The data of `leasehold why`: drop reasons, their advice, and recent clients.

pub(crate) mod drop_reason;
pub(crate) mod radius_note;
pub(crate) mod recent;
pub(crate) mod unused_reservation;
