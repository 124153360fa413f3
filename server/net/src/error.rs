//! Errors of sockets and threads.

use std::io;
use std::net::SocketAddr;

/// The reasons for which the sockets of a member cannot be served.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ListenError {
    /// The address is not unicast. Replies are sent from it, so it must belong to one host.
    #[error("cannot listen on {address}: it is not a unicast address")]
    NotUnicast {
        /// The configured address.
        address: SocketAddr,
    },
    /// The port is in use or privileged, or this machine does not have the address.
    #[error("cannot listen on {address}")]
    Bind {
        /// The configured address.
        address: SocketAddr,
        /// The error of the system.
        #[source]
        source: io::Error,
    },
    /// The system permits no packet sockets, which direct clients need.
    #[error(
        "cannot open a packet socket to serve directly attached clients: run as root, or grant the \
         CAP_NET_RAW and CAP_NET_BIND_SERVICE capabilities with setcap or with \
         AmbientCapabilities= in the systemd unit"
    )]
    PacketSocket {
        /// The error of the system.
        #[source]
        source: io::Error,
    },
    /// The interfaces cannot be read.
    #[error("cannot list the network interfaces")]
    Interfaces {
        /// The error of the system.
        #[source]
        source: io::Error,
    },
    /// A thread could not be started.
    #[error("cannot start the {name} thread")]
    Thread {
        /// The name of the thread.
        name: String,
        /// The error of the system.
        #[source]
        source: io::Error,
    },
}
