//! Binds addresses that this host may get only later.
//!
//! After a power cut the switch may boot more slowly than the server, and some network managers set
//! an address only when the link has a carrier. A start must not fail for that.

use socket2::{Domain, Socket, Type};
use std::io;
use std::net::{SocketAddr, TcpListener};

/// Connections that wait for `accept`.
const BACKLOG: i32 = 1024;

/// Binds a socket. If the host lacks the address, this logs a warning, and the socket receives as
/// soon as an interface gets it (`IP_FREEBIND`, `ip(7)`).
///
/// # Errors
/// The address is in use, or not permitted.
pub fn bind_even_if_absent(socket: &Socket, address: SocketAddr) -> io::Result<()> {
    match socket.bind(&address.into()) {
        Err(error) if error.kind() == io::ErrorKind::AddrNotAvailable => {
            tracing::warn!(event = "listen_address_absent", %address);
            // Linux takes this option for IPv6 sockets, too.
            socket.set_freebind_v4(true)?;
            socket.bind(&address.into())
        }
        bound => bound,
    }
}

/// Returns a non-blocking TCP listener, bound by [`bind_even_if_absent`].
///
/// # Errors
/// The address is in use, or not permitted.
pub fn listen_even_if_absent(address: SocketAddr) -> io::Result<TcpListener> {
    ReservedPort::bind(address)?.listen()
}

/// A TCP port that is bound, and refuses connections until [`ReservedPort::listen`].
#[derive(Debug)]
pub struct ReservedPort(Socket);

impl ReservedPort {
    /// Binds a port with [`bind_even_if_absent`].
    ///
    /// # Errors
    /// The address is in use, or not permitted.
    pub fn bind(address: SocketAddr) -> io::Result<ReservedPort> {
        let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
        // Connections of an earlier run may still exist, and would block the port.
        socket.set_reuse_address(true)?;
        bind_even_if_absent(&socket, address)?;
        // With this option, another process could take a port that does not listen yet.
        socket.set_reuse_address(false)?;
        Ok(ReservedPort(socket))
    }

    /// Returns the bound address, with the port that the system has chosen for port 0.
    ///
    /// # Errors
    /// The system does not tell it.
    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        self.0.local_addr()?.as_socket().ok_or_else(|| io::ErrorKind::InvalidInput.into())
    }

    /// Returns a non-blocking listener.
    ///
    /// # Errors
    /// The address is in use.
    pub fn listen(self) -> io::Result<TcpListener> {
        // `listen` looks for connections of an earlier run, too.
        self.0.set_reuse_address(true)?;
        self.0.listen(BACKLOG)?;
        self.0.set_nonblocking(true)?;
        Ok(self.0.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::TcpStream;

    #[test]
    fn a_reserved_port_accepts_nobody_and_cannot_be_taken() {
        let port = ReservedPort::bind("127.0.0.1:0".parse().expect("an address")).expect("bound");
        let address = port.local_addr().expect("an address");
        let refused = TcpStream::connect(address).err().map(|error| error.kind());
        assert_eq!(refused, Some(io::ErrorKind::ConnectionRefused));
        let taken = TcpListener::bind(address).err().map(|error| error.kind());
        assert_eq!(taken, Some(io::ErrorKind::AddrInUse));
        let _listener = port.listen().expect("it listens");
        TcpStream::connect(address).expect("it accepts");
    }

    #[test]
    fn an_absent_address_is_bound_and_a_taken_port_is_not() {
        let listen = |text: &str| listen_even_if_absent(text.parse().expect("an address"));
        let absent = listen("192.0.2.1:0").expect("bound");
        let again = listen_even_if_absent(absent.local_addr().expect("an address"));
        assert_eq!(again.err().map(|error| error.kind()), Some(io::ErrorKind::AddrInUse));
        if listen("[::]:0").is_ok() {
            listen("[2001:db8::1]:0").expect("bound");
        }
    }
}
