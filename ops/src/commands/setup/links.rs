//! Finds the link of a new server's clients, and the settings that the machine itself uses there.

use super::first_config::{self, ClientLink, ClientSettings};
use super::ipv6::ClientLink6;
use crate::commands::family::Family;
use anyhow::{Context, Result, bail};
use ops_config::MemberConfig;
use replication_ledger::Prefix;
use server_link::Interface;
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::str::FromStr;

/// The link for each family that is served. A witness has neither.
#[derive(Clone, Debug, Default)]
pub(crate) struct ClientLinks {
    pub(crate) ipv4: Option<ClientLink>,
    pub(crate) ipv6: Option<ClientLink6>,
}

impl ClientLinks {
    /// Chooses the named interface, or the only one that can have clients. Without a family, IPv6 is
    /// served only where there is no IPv4.
    pub(super) fn choose(
        interfaces: &BTreeMap<String, Interface>,
        named: Option<&str>,
        family: Option<Family>,
    ) -> Result<ClientLinks> {
        let mut candidates =
            interfaces.iter().filter(|(name, _)| named.is_none_or(|it| it == *name));
        let mut links6: Vec<_> =
            candidates.clone().filter_map(|(name, it)| link6_of(name, it)).collect();
        let has_ipv4 = candidates.any(|(name, interface)| link_of(name, interface).is_some());
        let family = family.unwrap_or(if has_ipv4 || links6.is_empty() {
            Family::Ipv4
        } else {
            Family::Ipv6
        });
        let ipv4 = (family != Family::Ipv6).then(|| choose_link(interfaces, named)).transpose()?;
        if family == Family::Ipv4 {
            return Ok(ClientLinks { ipv4, ipv6: None });
        }
        let named = ipv4.as_ref().map(|link| &*link.interface).or(named);
        links6.retain(|link| named.is_none_or(|name| name == link.interface));
        let list: Vec<_> =
            links6.iter().map(|it| format!("{} ({})", it.interface, it.address)).collect();
        match (links6.len(), named) {
            (1, _) => Ok(ClientLinks { ipv4, ipv6: links6.pop() }),
            (0, Some(name)) if !interfaces.contains_key(name) => {
                bail!("there is no interface {name}")
            }
            (0, Some(name)) => bail!(
                "{name} is down, or has no IPv6 address in a /64. The server needs an address in \
                 the clients' subnet; for example, run `ip link set {name} up; ip address add \
                 fd00:5::1/64 dev {name}`"
            ),
            (0, None) => bail!(
                "no active interface has a global or unique local IPv6 address with a /64 prefix"
            ),
            _ => bail!("specify the interface that faces your clients: {}", list.join(", ")),
        }
    }

    /// Returns the first links of member.toml that can have clients.
    pub(super) fn of_member(
        config: &MemberConfig,
        interfaces: &BTreeMap<String, Interface>,
    ) -> ClientLinks {
        let mut names = config.dhcp.iter().flat_map(|dhcp| &dhcp.interfaces);
        let mut names6 = config.dhcp6.iter().flat_map(|dhcp| &dhcp.interfaces);
        ClientLinks {
            ipv4: names.find_map(|name| link_of(name, interfaces.get(name)?)),
            ipv6: names6.find_map(|name| link6_of(name, interfaces.get(name)?)),
        }
    }

    pub(super) fn interface(&self) -> Option<&str> {
        self.ipv4.as_ref().map(|it| &*it.interface).or(self.ipv6.as_ref().map(|it| &*it.interface))
    }

    /// Returns an address of this machine on the link.
    pub(super) fn address(&self) -> Option<IpAddr> {
        self.ipv4
            .as_ref()
            .map(|it| it.address.into())
            .or(self.ipv6.as_ref().map(|it| it.address.into()))
    }
}

/// Returns the named link, or the only one that can have clients.
fn choose_link(
    interfaces: &BTreeMap<String, Interface>,
    named: Option<&str>,
) -> Result<ClientLink> {
    let links: Vec<ClientLink> =
        interfaces.iter().filter_map(|(name, interface)| link_of(name, interface)).collect();
    let list: Vec<String> =
        links.iter().map(|link| format!("{} ({})", link.interface, link.address)).collect();
    let list = list.join(", ");
    match (named, &links[..]) {
        (Some(name), _) => {
            let link = links.iter().find(|link| link.interface == name).cloned();
            link.with_context(|| match interfaces.contains_key(name) {
                true => format!(
                    "{name} is down, or has no IPv4 address. The server needs an address in the \
                     clients' subnet; for example, run `ip link set {name} up; ip address add \
                     192.168.5.1/24 dev {name}`"
                ),
                false => format!("there is no interface {name}; usable interfaces: {list}"),
            })
        }
        (None, [link]) => Ok(link.clone()),
        (None, []) => bail!(
            "no active interface has an IPv4 address; the server needs an address in the clients' \
             subnet"
        ),
        (None, _) => bail!("specify the interface that faces your clients: {list}"),
    }
}

fn link_of(name: &str, interface: &Interface) -> Option<ClientLink> {
    let mut addresses = interface.addresses.iter();
    let own = addresses.find(|own| !own.address.is_link_local())?;
    let len = u32::from(own.mask).leading_ones() as u8;
    let address = Ipv4Addr::from(u32::from(own.address) & u32::from(own.mask));
    let (interface_name, prefix) = (name.to_owned(), Prefix { address, len });
    (interface.is_up && interface.is_ethernet).then_some(ClientLink {
        interface: interface_name,
        address: own.address,
        prefix,
    })
}

fn link6_of(name: &str, interface: &Interface) -> Option<ClientLink6> {
    ClientLink6::of(name, &read("/proc/net/if_inet6"))
        .filter(|_| interface.is_up && interface.is_ethernet)
}

/// Returns the settings that this machine uses itself on the link.
pub(super) fn client_settings(link: &ClientLink) -> ClientSettings {
    let (name_servers, domain) = resolver();
    let routes = read("/proc/net/route");
    let is_router = read("/proc/sys/net/ipv4/ip_forward").trim() == "1";
    let router = first_config::router(&routes, &link.interface, is_router.then_some(link.address));
    ClientSettings { router, name_servers, domain }
}

/// Returns this machine's name servers of one family, and its domain.
pub(super) fn resolver<A: FromStr>() -> (Vec<A>, Option<String>) {
    // With systemd-resolved, the other file names only loopback.
    let files = ["/run/systemd/resolve/resolv.conf", "/etc/resolv.conf"];
    let resolvers = files.map(|path| first_config::resolver(&read(path)));
    resolvers.into_iter().find(|(servers, _)| !servers.is_empty()).unwrap_or_default()
}

fn read(path: &str) -> String {
    std::fs::read_to_string(path).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use server_link::LinkAddress;

    fn interface(address: [u8; 4], is_up: bool) -> Interface {
        let mask = Ipv4Addr::new(255, 255, 255, 0);
        let addresses = vec![LinkAddress { address: address.into(), mask }];
        Interface { is_up, is_ethernet: true, addresses, ..Interface::default() }
    }

    #[test]
    fn the_link_is_the_named_one_or_the_only_one() {
        let all = [
            ("eth0", interface([192, 0, 2, 7], true)),
            ("eth1", interface([10, 0, 0, 1], true)),
            ("eth2", interface([10, 0, 1, 1], false)),
            ("eth3", interface([169, 254, 0, 1], true)),
            ("lo", Interface { is_ethernet: false, ..interface([127, 0, 0, 1], true) }),
        ];
        let check = |count: usize, named: Option<&str>, expected: Result<&str, &str>| {
            let some = all.iter().rev().take(count);
            let some = some.map(|(name, interface)| ((*name).to_owned(), interface.clone()));
            let found = choose_link(&some.collect(), named);
            match (found, expected) {
                (Ok(link), Ok(expected)) => {
                    assert_eq!(format!("{} {}", link.interface, link.prefix), expected);
                }
                (Err(error), Err(words)) => {
                    let error = error.to_string();
                    assert!(error.contains(words), "{error}");
                }
                (found, _) => panic!("{named:?} of {count}: {found:?}"),
            }
        };
        check(5, Some("eth0"), Ok("eth0 192.0.2.0/24"));
        check(4, None, Ok("eth1 10.0.0.0/24"));
        check(5, None, Err("eth0 (192.0.2.7), eth1 (10.0.0.1)"));
        check(3, None, Err("no active interface"));
        check(5, Some("eth2"), Err("eth2 is down"));
        check(5, Some("eth9"), Err("there is no interface eth9"));
    }
}
