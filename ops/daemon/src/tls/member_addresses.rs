//! Finds the IP addresses at which other machines reach a member. This may wait for DNS.

use super::certificates::Certificates;
use ops_config::{MemberConfig, PeerAddress};
use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, ToSocketAddrs, UdpSocket};
use std::time::Duration;

/// The maximum number of addresses that are taken from one DNS name.
const ADDRESSES_PER_NAME_MAX: usize = 8;

/// The interval at which the member resolves its own name, and that after a failure.
const INTERVAL: Duration = Duration::from_secs(300);
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Keeps the addresses up to date that the admin certificate should cover. Runs until it is
/// aborted.
pub(crate) async fn watch(config: MemberConfig, certificates: Certificates) {
    let listen = config.admin.listen.ip().to_canonical();
    if listen.is_loopback() {
        return;
    }
    let name = config.peer.advertise.name().filter(|_| listen.is_unspecified());
    loop {
        // A stop waits for the runtime's blocking threads, but not for this one.
        let (sender, receiver) = tokio::sync::oneshot::channel();
        let config = config.clone();
        drop(std::thread::Builder::new().name("own-address".to_owned()).spawn(move || {
            let own = if listen.is_unspecified() { of_member(&config) } else { [listen].into() };
            drop(sender.send(own));
        }));
        let mut addresses = receiver.await.unwrap_or_default();
        addresses.retain(|address| address.is_ipv4() || listen.is_ipv6());
        let interval = if addresses.is_empty() { RETRY_INTERVAL } else { INTERVAL };
        certificates.set_reached_at(name.map(str::to_owned), addresses);
        tokio::time::sleep(interval).await;
    }
}

/// Returns the addresses of this member, without loopback addresses.
pub(super) fn of_member(config: &MemberConfig) -> BTreeSet<IpAddr> {
    let configured = Some(config.peer.ip().to_canonical()).filter(|ip| !ip.is_loopback());
    let own = BTreeSet::from_iter(resolve(&config.peer.advertise).chain(configured));
    if !own.is_empty() || config.peer.advertise.name().is_none() {
        return own;
    }
    // Debian's /etc/hosts maps the machine's own name to 127.0.1.1.
    let listed = config.bootstrap.iter().flat_map(|bootstrap| &bootstrap.members);
    listed.flat_map(|other| resolve(&other.address)).filter_map(source_toward).collect()
}

/// Returns the IP addresses of a peer address, without loopback addresses.
pub(super) fn resolve(address: &PeerAddress) -> impl Iterator<Item = IpAddr> + use<> {
    let found = address.to_string().to_socket_addrs().into_iter().flatten();
    let addresses = found.map(|socket| socket.ip().to_canonical());
    addresses.filter(|ip| !ip.is_loopback()).take(ADDRESSES_PER_NAME_MAX)
}

/// Returns the source address that the routing table selects. No datagram is sent.
fn source_toward(other: IpAddr) -> Option<IpAddr> {
    let any: IpAddr =
        if other.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0)).ok()?;
    socket.connect((other, 1)).ok()?;
    Some(socket.local_addr().ok()?.ip())
}
