//! The DHCPv6 parts of the first member.toml and network.toml, from the settings of the machine.

use replication_ledger::Prefix6;
use server_wire::v6::PORT_SERVER;
use std::net::Ipv6Addr;

/// The first 16 bits of the interface identifiers in the pool. Fixed addresses usually have zeros.
const POOL_GROUP: u128 = 0xd;

/// The link on which a new server serves DHCPv6 clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ClientLink6 {
    /// The name of the interface.
    pub(crate) interface: String,
    /// The address of this machine on the link.
    pub(crate) address: Ipv6Addr,
    /// Its network, which is a /64 or larger.
    pub(crate) prefix: Prefix6,
}

impl ClientLink6 {
    /// Chooses an address of the interface that will stay, a configured one if there is one.
    /// `addresses` is `/proc/net/if_inet6`, which has the flags that `getifaddrs` lacks.
    pub(crate) fn of(interface: &str, addresses: &str) -> Option<ClientLink6> {
        /// IFA_F_TEMPORARY, IFA_F_DADFAILED and IFA_F_DEPRECATED.
        const UNFIT: u32 = 0x01 | 0x08 | 0x20;
        const PERMANENT: u32 = 0x80;
        const GLOBAL_SCOPE: &str = "00";
        let fitting = addresses.lines().filter_map(|line| {
            let fields: Vec<&str> = line.split_whitespace().collect();
            let [address, _, len, GLOBAL_SCOPE, flags, name] = fields[..] else { return None };
            let address = Ipv6Addr::from(u128::from_str_radix(address, 16).ok()?);
            let (len, flags) =
                (u8::from_str_radix(len, 16).ok()?, u32::from_str_radix(flags, 16).ok()?);
            let fits = name == interface && len <= 64 && flags & UNFIT == 0;
            fits.then_some((flags & PERMANENT == 0, address, len))
        });
        let (_, address, len) = fitting.min()?;
        Some(ClientLink6 {
            interface: interface.to_owned(),
            address,
            prefix: Prefix6::new(address, len),
        })
    }

    /// Returns a /80 beside the address of this machine.
    fn pool(&self) -> Prefix6 {
        let link = Prefix6::new(self.address, 64).address.to_bits();
        let [pool, next] =
            [POOL_GROUP, POOL_GROUP + 1].map(|it| Prefix6::new((link | it << 48).into(), 80));
        if pool.contains(self.address) { next } else { pool }
    }

    pub(crate) fn member_section(&self) -> String {
        let ClientLink6 { interface, address, .. } = self;
        format!(
            "[dhcp6]\ninterfaces = [{interface:?}]\nlisten = [\"[{address}]:{PORT_SERVER}\"]\n\n"
        )
    }

    pub(crate) fn network_toml(&self, name_servers: &[Ipv6Addr], domain: Option<&str>) -> String {
        let mut options = String::new();
        if !name_servers.is_empty() {
            options += &format!("dns-servers = {:?}\n", texts(name_servers));
        }
        if let Some(domain) = domain {
            options += &format!("domain-list = [{domain:?}]\n");
        }
        let subnet =
            format!("[[subnet6]]\nprefix = \"{}\"\npools = [\"{}\"]\n", self.prefix, self.pool());
        if options.is_empty() { subnet } else { format!("[options6]\n{options}\n{subnet}") }
    }

    /// Returns the settings for clients of the link, as a text for the operator.
    pub(crate) fn plan(&self, name_servers: &[Ipv6Addr]) -> String {
        let name_servers = match name_servers {
            [] => "none".to_owned(),
            some => texts(some).join(", "),
        };
        format!(
            "DHCPv6 clients on {} will get these settings:\n  address pool {}\n  name servers \
             {name_servers}\n\
             The router on the link must advertise {} and set the M (managed) flag. Leasehold \
             does not send router advertisements.",
            self.interface,
            self.pool(),
            self.prefix
        )
    }
}

fn texts(addresses: &[Ipv6Addr]) -> Vec<String> {
    addresses.iter().map(Ipv6Addr::to_string).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const ADDRESSES: &str = "\
        fe800000000000000000000000000001 02 40 20 80 eth0
        20010db8000000000000000000000001 02 40 00 01 eth0
        20010db8000000000000000000000002 02 80 00 80 eth0
        20010db8000100000000000000000001 03 40 00 00 eth1
        20010db800020000000d000000000001 03 40 00 80 eth1";

    #[test]
    fn the_first_files_use_an_address_that_stays() {
        assert_eq!(ClientLink6::of("eth0", ADDRESSES), None);
        let link = ClientLink6::of("eth1", ADDRESSES).expect("two fit");
        for (servers, domain, count) in
            [(&[link.address][..], Some("example.net"), 2), (&[], None, 0)]
        {
            let read = ops_config::network("", &link.network_toml(servers, domain)).unwrap().ipv6;
            assert_eq!(read.subnets[0].pools[0].range.to_string(), "2001:db8:2:0:e::/80");
            assert_eq!(read.options.len(), count);
        }
        let text =
            format!("member.data_dir = 'd'\npeer.listen = '[::1]:1'\n{}", link.member_section());
        let dhcp6 = ops_config::member("", &text).unwrap().dhcp6.unwrap();
        assert_eq!(dhcp6.listen[0].to_string(), "[2001:db8:2:0:d::1]:547");
    }
}
