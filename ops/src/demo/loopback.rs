//! Checks that the host's firewall lets the demo's traffic pass on the loopback interface.

use anyhow::{Context, Result};
use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr, TcpListener, TcpStream, UdpSocket};
use std::time::Duration;

/// The kernel delivers a packet on loopback at once, even on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(2);

/// Fails unless a TCP connection to 127.0.0.1 succeeds.
pub(super) fn check_tcp() -> Result<()> {
    let connect = || {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        TcpStream::connect_timeout(&listener.local_addr()?, TIMEOUT).map(drop)
    };
    connect().with_context(|| blocked("TCP connections to 127.0.0.1"))
}

/// Fails unless datagrams pass between two local addresses in both directions.
pub(super) fn check_udp(relay: IpAddr, server: IpAddr) -> Result<()> {
    send(relay, server)
        .and_then(|()| send(server, relay))
        .with_context(|| blocked(&format!("UDP between {relay} and {server}")))
}

fn send(from: IpAddr, to: IpAddr) -> io::Result<()> {
    let receiver = UdpSocket::bind((to, 0))?;
    receiver.set_read_timeout(Some(TIMEOUT))?;
    UdpSocket::bind((from, 0))?.send_to(b"probe", receiver.local_addr()?)?;
    match receiver.recv(&mut [0; 8]) {
        Err(error) if error.kind() == ErrorKind::WouldBlock => Err(ErrorKind::TimedOut.into()),
        received => received.map(drop),
    }
}

fn blocked(traffic: &str) -> String {
    format!(
        "this machine blocks {traffic}; check that the interface `lo` is up and that the firewall \
         accepts its traffic"
    )
}
