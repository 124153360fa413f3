//! Decides which connections to the admin port may stay open.
//!
//! Anybody who reaches the port can open connections and send nothing. These must not use the file
//! descriptors of the storage, or block probes and operators. So the number of connections is
//! limited, in total and for each address. If the limit is reached, a new connection replaces the
//! one that has waited longest without a valid token. Loopback has a limit of its own, which other
//! machines cannot exhaust.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The most connections from one address.
pub(super) const PLACES_PER_ADDRESS: usize = 32;

/// The state of an open connection.
pub(super) trait AdminConnection {
    /// The address of the caller.
    fn address(&self) -> IpAddr;
    /// True if its last call had a valid token.
    fn has_valid_token(&self) -> bool;
    /// True if it has ended.
    fn is_over(&self) -> bool;
}

/// The open connections, the oldest first.
pub(super) struct AdminConnections<C> {
    network_places: usize,
    open: Vec<C>,
}

/// The decision about a new connection.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Admission<C> {
    /// It gets a free place.
    Free,
    /// It gets the place of this connection, which must be closed.
    InPlaceOf(C),
    /// All places are taken by callers with valid tokens.
    Refused,
}

impl<C: AdminConnection> AdminConnections<C> {
    /// Returns an empty list. `network_places` is the most connections from other machines, of all
    /// addresses together.
    pub(super) fn new(network_places: usize) -> AdminConnections<C> {
        AdminConnections { network_places, open: Vec::new() }
    }

    /// Finds a place for a connection from this address.
    pub(super) fn admit(&mut self, address: IpAddr) -> Admission<C> {
        self.open.retain(|connection| !connection.is_over());
        let sender = sender(address);
        let from_sender = |connection: &C| self::sender(connection.address()) == sender;
        let is_remote = |connection: &C| !self::sender(connection.address()).is_loopback();
        let count = |matches: &dyn Fn(&C) -> bool| {
            self.open.iter().filter(|connection| matches(connection)).count()
        };
        let matches: &dyn Fn(&C) -> bool = if count(&from_sender) >= PLACES_PER_ADDRESS {
            &from_sender
        } else if !sender.is_loopback() && count(&is_remote) >= self.network_places {
            &is_remote
        } else {
            return Admission::Free;
        };
        let oldest = self.open.iter().position(|open| !open.has_valid_token() && matches(open));
        oldest.map_or(Admission::Refused, |at| Admission::InPlaceOf(self.open.remove(at)))
    }

    /// Adds a connection that was admitted.
    pub(super) fn add(&mut self, connection: C) {
        self.open.push(connection);
    }

    /// Returns all connections whose last call had no valid token.
    pub(super) fn without_valid_token(&self) -> impl Iterator<Item = &C> {
        self.open.iter().filter(|connection| !connection.has_valid_token())
    }
}

/// Returns the address under which a sender is counted. All addresses of loopback count as one, and
/// so do the 2^64 addresses of an IPv6 network.
pub(super) fn sender(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        address if address.is_loopback() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(address) => Ipv6Addr::from_bits(address.to_bits() >> 64 << 64).into(),
        address => address,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    struct Open {
        number: u32,
        address: IpAddr,
        has_valid_token: bool,
        is_over: bool,
    }

    impl AdminConnection for Open {
        fn address(&self) -> IpAddr {
            self.address
        }
        fn has_valid_token(&self) -> bool {
            self.has_valid_token
        }
        fn is_over(&self) -> bool {
            self.is_over
        }
    }

    /// Opens connections from one address. Returns the numbers of those that were closed for them,
    /// and how many were refused.
    struct Port {
        connections: AdminConnections<Open>,
        next: u32,
    }

    impl Port {
        fn new(network_places: usize) -> Port {
            Port { connections: AdminConnections::new(network_places), next: 0 }
        }

        fn open(&mut self, count: u32, address: &str, has_valid_token: bool) -> (Vec<u32>, u32) {
            let address = address.parse().expect("an address");
            let (mut closed, mut refused) = (Vec::new(), 0);
            for _ in 0..count {
                let number = self.next;
                self.next += 1;
                match self.connections.admit(address) {
                    Admission::Free => {}
                    Admission::InPlaceOf(open) => closed.push(open.number),
                    Admission::Refused => {
                        refused += 1;
                        continue;
                    }
                }
                self.connections.add(Open { number, address, has_valid_token, is_over: false });
            }
            (closed, refused)
        }
    }

    #[test]
    fn one_address_takes_only_its_own_places() {
        let mut port = Port::new(100);
        assert_eq!(port.open(1, "192.0.2.1", false), (vec![], 0));
        assert_eq!(port.open(33, "192.0.2.2", false), (vec![1], 0));
        assert_eq!(port.open(1, "::ffff:192.0.2.2", false), (vec![2], 0));
        assert_eq!(port.open(32, "2001:db8::1", false), (vec![], 0));
        assert_eq!(port.open(1, "2001:db8::2", false), (vec![35], 0));
        assert_eq!(port.open(1, "2001:db8:0:1::2", false), (vec![], 0));
    }

    #[test]
    fn the_network_takes_no_place_of_loopback() {
        let mut port = Port::new(3);
        assert_eq!(port.open(1, "127.0.0.1", false), (vec![], 0));
        for last in 1..=3 {
            assert_eq!(port.open(1, &format!("192.0.2.{last}"), false), (vec![], 0));
        }
        assert_eq!(port.open(2, "192.0.2.4", false), (vec![1, 2], 0));
        assert_eq!(port.open(31, "127.0.0.2", false), (vec![], 0));
        assert_eq!(port.open(1, "::1", false), (vec![0], 0));
    }

    #[test]
    fn callers_with_a_valid_token_keep_their_places() {
        let mut port = Port::new(3);
        assert_eq!(port.open(2, "192.0.2.1", true), (vec![], 0));
        assert_eq!(port.open(3, "192.0.2.2", false), (vec![2, 3], 0));
        assert_eq!(port.open(1, "192.0.2.1", true), (vec![4], 0));
        assert_eq!(port.open(1, "192.0.2.2", false), (vec![], 1));
        port.connections.open[0].is_over = true;
        assert_eq!(port.open(1, "192.0.2.2", false), (vec![], 0));
        assert_eq!(port.connections.without_valid_token().count(), 1);
    }
}
