//! Divides the file descriptors of the process among its parts.
//!
//! Without a descriptor, the storage cannot open its next file, and the member stops serving
//! clients. So connections must never use the descriptors of the storage.

use super::{events, targets};
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The descriptors of the three databases, including those that RocksDB does not count in
/// `max_open_files`.
const STORAGE: u64 = 3 * (storage::OPEN_FILES_MAX as u64 + 32);
/// The connections of other members.
const PEERS: u64 = 128;
/// Sockets, log files and everything else.
const REST: u64 = 64;
/// The connections to the admin port over loopback, and one that is closed for a new one.
const ADMIN_LOOPBACK: u64 = 33;
/// The most connections to the admin port from other machines.
const ADMIN_NETWORK: u64 = 224;
/// The fewest connections from other machines. An operator can always connect.
const ADMIN_NETWORK_MIN: u64 = 4;
/// The most connections beyond the limit that are open to be told so. A new one replaces the oldest.
pub(crate) const REFUSED_CONNECTIONS_MAX: usize = 16;

/// Raises the limit of the process as far as the system permits. Returns the most connections to
/// the admin port from other machines.
pub fn reserve() -> usize {
    let limit = getrlimit(Resource::Nofile);
    // This fails only if the system forbids it in another way. Then the old limit stays.
    let raised = setrlimit(Resource::Nofile, Rlimit { current: limit.maximum, ..limit });
    // Without a number, there is no limit.
    let available = if raised.is_ok() { limit.maximum } else { limit.current }.unwrap_or(u64::MAX);
    let (network_places, missing) = divide(available);
    if missing > 0 {
        let needed = available + missing;
        tracing::warn!(
            target: targets::DESCRIPTORS,
            event = events::FEW_DESCRIPTORS,
            available,
            needed,
            admin_connections = network_places
        );
    }
    network_places as usize
}

/// Returns the most connections to the admin port from other machines, and the number of
/// descriptors that are missing.
fn divide(available: u64) -> (u64, u64) {
    let others = STORAGE + PEERS + REST + ADMIN_LOOPBACK + REFUSED_CONNECTIONS_MAX as u64;
    let network_places = available.saturating_sub(others).clamp(ADMIN_NETWORK_MIN, ADMIN_NETWORK);
    (network_places, (others + ADMIN_NETWORK).saturating_sub(available))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_admin_port_gets_what_the_others_leave() {
        assert_eq!(divide(u64::MAX), (ADMIN_NETWORK, 0));
        assert_eq!(divide(1024), (ADMIN_NETWORK, 0), "the usual limit suffices");
        assert_eq!(divide(800), (79, 145));
        assert_eq!(divide(100), (ADMIN_NETWORK_MIN, 845));
    }
}
