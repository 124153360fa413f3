//! Follows whether replies may be joined, which depends on the interfaces of this machine.

use crate::limits::{INTERFACES_CHECK_EVERY, STOP_CHECK_EVERY};
use crate::targets;
use crate::v4::sockets::Sockets;
use server_link::{InterfaceChanges, undividing_interface};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

/// Checks after each change that the kernel reports, and every [`INTERFACES_CHECK_EVERY`], until
/// the member stops. While in doubt, replies are not joined.
pub(crate) fn watch(sockets: &Sockets, stop: &AtomicBool) {
    let Ok(changes) = InterfaceChanges::open(STOP_CHECK_EVERY) else { return };
    let mut checked_at: Option<Instant> = None;
    while !stop.load(Ordering::Acquire) {
        if checked_at.is_some_and(|at| !changes.wait() && at.elapsed() < INTERFACES_CHECK_EVERY) {
            continue;
        }
        checked_at = Some(Instant::now());
        let found = undividing_interface();
        let may_join = matches!(found, Ok(None));
        if sockets.may_join.swap(may_join, Ordering::Relaxed) != may_join {
            tracing::debug!(target: targets::SEND, may_join, interface = ?found, "dhcp.joining");
        }
    }
}
