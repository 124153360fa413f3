//! The names and addresses of this machine for callers.

use nix::ifaddrs::getifaddrs;
use std::collections::BTreeSet;
use std::fs;
use std::net::IpAddr;

/// The most addresses. A machine may have thousands, and callers would refuse a certificate with
/// all of them.
const ADDRESSES_MAX: usize = 100;

/// Returns them for a port that listens on `listen`. `advertised` is the address of this machine
/// for the other members.
pub(crate) fn of_port(listen: IpAddr, advertised: IpAddr) -> BTreeSet<String> {
    let read = |path| fs::read_to_string(path).unwrap_or_default();
    let mut names = host_names(read("/proc/sys/kernel/hostname").trim(), &read("/etc/hosts"));
    names.extend(["localhost", "127.0.0.1", "::1"].map(str::to_owned));
    let addresses = match listen.is_unspecified() {
        true => [advertised].into_iter().chain(interface_addresses()).collect(),
        false => vec![listen.to_canonical()],
    };
    names.extend(addresses.iter().map(IpAddr::to_string));
    names
}

/// Returns the name of the host, also without its domain, and its other names in the file
/// `/etc/hosts`.
fn host_names(host: &str, hosts: &str) -> BTreeSet<String> {
    let short = host.split('.').next().unwrap_or_default();
    let is_own = |name: &&str| *name == host || *name == short;
    let lines = hosts.lines().map(|line| line.split('#').next().unwrap_or_default());
    // Each line has an address, then names.
    let names = lines.map(|line| line.split_whitespace().skip(1).collect::<Vec<_>>());
    let others = names.filter(|names| names.iter().any(is_own)).flatten();
    let all = [host, short].into_iter().chain(others);
    all.filter(|name| !name.is_empty() && name.is_ascii()).map(str::to_owned).collect()
}

pub(super) fn interface_addresses() -> impl Iterator<Item = IpAddr> {
    interfaces().map(|(_, address)| address).take(ADDRESSES_MAX)
}

/// Returns the addresses of the interfaces that have one of these addresses.
pub(super) fn addresses_beside(known: &BTreeSet<IpAddr>) -> BTreeSet<IpAddr> {
    let all = Vec::from_iter(interfaces());
    let has_known = all.iter().filter(|(_, address)| known.contains(address));
    let names = BTreeSet::from_iter(has_known.map(|(name, _)| name));
    let beside = all.iter().filter(|(name, _)| names.contains(name));
    beside.map(|(_, address)| *address).take(ADDRESSES_MAX).collect()
}

/// Returns each address of this machine after the name of its interface.
fn interfaces() -> impl Iterator<Item = (String, IpAddr)> {
    let addresses = getifaddrs().into_iter().flatten().filter_map(|line| {
        let address = line.address?;
        let v4 = address.as_sockaddr_in().map(|v4| IpAddr::V4(v4.ip()));
        let ip = v4.or_else(|| address.as_sockaddr_in6().map(|v6| IpAddr::V6(v6.ip())))?;
        Some((line.interface_name, ip))
    });
    // Callers cannot use a link-local address without the name of an interface.
    let is_link_local =
        |address: &IpAddr| matches!(address, IpAddr::V6(v6) if v6.is_unicast_link_local());
    addresses.filter(move |(_, address)| !is_link_local(address))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_has_the_names_of_its_lines() {
        let hosts = "127.0.0.1 localhost\n127.0.1.1\tdhcp-a.example.net dhcp-a # by the installer\n\
                     192.0.2.2 dhcp-b.example.net dhcp-b\n192.0.2.1 ns1 dhcp-a\n";
        let check = |host: &str, expected: &[&str]| {
            let names = host_names(host, hosts);
            assert_eq!(names.iter().map(String::as_str).collect::<Vec<_>>(), expected, "{host}");
        };
        check("dhcp-a", &["dhcp-a", "dhcp-a.example.net", "ns1"]);
        check("dhcp-b.example.net", &["dhcp-b", "dhcp-b.example.net"]);
        check("dhcp-c", &["dhcp-c"]);
        check("", &[]);
    }

    #[test]
    fn a_port_of_one_address_names_no_other() {
        let (listen, advertised) = ([192, 0, 2, 1].into(), [192, 0, 2, 2].into());
        let names = of_port(listen, advertised);
        assert!(names.contains("192.0.2.1") && !names.contains("192.0.2.2"), "{names:?}");
        assert!(names.contains("127.0.0.1") && names.contains("localhost"), "{names:?}");
        let names = of_port([0, 0, 0, 0].into(), advertised);
        assert!(names.contains("192.0.2.2") && !names.contains("0.0.0.0"), "{names:?}");
    }
}
