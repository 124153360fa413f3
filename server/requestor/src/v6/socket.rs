//! The socket for DHCPv6 queries over UDP.

use crate::RequestorError;
use server_wire::v6::PORT_CLIENT;
use std::net::{Ipv6Addr, SocketAddr};
use tokio::net::UdpSocket;

/// Binds this port. By default it is 546, to which some servers send all answers. If that needs
/// privileges or a DHCPv6 client has it, any port will do for the other servers.
pub(super) async fn bind(port: Option<u16>) -> Result<UdpSocket, RequestorError> {
    if port.is_none()
        && let Ok(socket) = UdpSocket::bind((Ipv6Addr::UNSPECIFIED, PORT_CLIENT)).await
    {
        return Ok(socket);
    }
    let address = SocketAddr::from((Ipv6Addr::UNSPECIFIED, port.unwrap_or(0)));
    let advice = "choose another --source-port, or query over TCP";
    UdpSocket::bind(address).await.map_err(|source| RequestorError::Listen {
        address,
        advice,
        source,
    })
}
