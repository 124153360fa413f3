//! The socket for DHCPv4 queries over UDP, and the address to which each server answers.

use crate::error::{RequestorError, Unaskable};
use crate::querier::UdpServer;
use crate::query::{Query, QueryFormat, QueryKey};
use crate::udp::UdpSettings;
use server_wire::BOOTP_PORT_SERVER;
use std::io;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use tokio::net::UdpSocket;

pub(super) fn server(
    address: SocketAddrV4,
    queries: &[Query],
    format: QueryFormat,
    settings: &UdpSettings,
) -> Result<UdpServer, RequestorError> {
    let giaddr = match settings.giaddr {
        Some(giaddr) => giaddr,
        None => local_address_toward(address)?,
    };
    let answer_to_source_port =
        !giaddr.is_unspecified() && settings.port.is_some_and(|port| port != BOOTP_PORT_SERVER);
    // RFC 6148 section 4.1 permits no sub-option for the port of the answer.
    let by_remote_id = |query: &Query| matches!(query.key, QueryKey::RemoteId(_));
    if settings.port == Some(0) && answer_to_source_port && queries.iter().any(by_remote_id) {
        return Err(Unaskable::SourcePortWithRemoteId.into());
    }
    Ok(UdpServer { address, format: QueryFormat { giaddr, answer_to_source_port, ..format } })
}

/// Returns the source address of the route to the server, to which it can answer.
fn local_address_toward(server: SocketAddrV4) -> Result<Ipv4Addr, RequestorError> {
    let probe = || -> io::Result<SocketAddr> {
        let socket = std::net::UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0))?;
        // This sends nothing. The system only chooses the route.
        socket.connect(server)?;
        socket.local_addr()
    };
    match probe().map_err(|source| RequestorError::Send { server: server.into(), source })? {
        SocketAddr::V4(address) => Ok(*address.ip()),
        // An IPv4 socket has an IPv4 address.
        SocketAddr::V6(_) => Ok(Ipv4Addr::UNSPECIFIED),
    }
}

pub(super) async fn bind(
    servers: &[UdpServer],
    settings: &UdpSettings,
) -> Result<UdpSocket, RequestorError> {
    let mut giaddrs = servers.iter().map(|server| server.format.giaddr);
    let first = giaddrs.next().unwrap_or(Ipv4Addr::UNSPECIFIED);
    let address = if giaddrs.all(|other| other == first) { first } else { Ipv4Addr::UNSPECIFIED };
    let port = settings.port.unwrap_or(match settings.giaddr {
        Some(Ipv4Addr::UNSPECIFIED) => 0,
        _ => BOOTP_PORT_SERVER,
    });
    let address = SocketAddr::from((address, port));
    UdpSocket::bind(address).await.map_err(|source| RequestorError::Listen {
        address,
        advice: match source.kind() {
            io::ErrorKind::PermissionDenied => {
                "listening on this port requires root privileges. Run as root, or query over TCP. \
                 If the server can reply to a port other than 67, you can set --source-port \
                 instead"
            }
            io::ErrorKind::AddrInUse => {
                "a DHCP server or relay agent is using the port; query over TCP, or set \
                 --source-port if the server can reply to a port other than 67"
            }
            _ => "set --giaddr to one of this host's addresses",
        },
        source,
    })
}
