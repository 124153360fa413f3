//! Hands out ports that no other test uses, in this process or in another one.

use std::ops::Range;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::sync::{Mutex, PoisonError};

/// The ports on which tests listen. The system chooses other ports for sockets that name none, such
/// as those of clients. So a port that was found free is still free when it is used.
const PORTS: Range<u16> = 10_000..32_000;
const BLOCK_LEN: u16 = 100;

/// Blocks of ports. Each is reserved by binding an abstract Unix socket, which works across users,
/// and which the kernel releases when the process ends.
struct Reservations {
    locks: Vec<UnixDatagram>,
    unused: Range<u16>,
}

impl Reservations {
    const fn new() -> Self {
        Reservations { locks: Vec::new(), unused: 0..0 }
    }

    fn take(&mut self) -> Option<u16> {
        if self.unused.is_empty() {
            let (first, lock) = PORTS.step_by(BLOCK_LEN.into()).find_map(|first| {
                let name = SocketAddr::from_abstract_name(format!("leasehold-ports-{first}"));
                Some((first, UnixDatagram::bind_addr(&name.ok()?).ok()?))
            })?;
            self.locks.push(lock);
            self.unused = first..first + BLOCK_LEN;
        }
        self.unused.next()
    }
}

/// Returns another port at each call. A program that is not a test may still be using it.
///
/// # Panics
/// Tests have reserved all ports.
pub fn next_port() -> u16 {
    static OWN: Mutex<Reservations> = Mutex::new(Reservations::new());
    OWN.lock().unwrap_or_else(PoisonError::into_inner).take().expect("an unreserved port")
}

/// Returns enough ports to find a free one among them.
pub(crate) fn candidates() -> impl Iterator<Item = u16> {
    std::iter::repeat_with(next_port).take(BLOCK_LEN.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn independent_holders_never_get_the_same_port() {
        let mut holders = [Reservations::new(), Reservations::new()];
        let ports: BTreeSet<u16> = (0..500).map(|turn| holders[turn % 2].take().unwrap()).collect();
        assert_eq!(ports.len(), 500);
    }
}
