//! The first member.toml and network.toml of a new server, from the settings of the machine.

use super::links::ClientLinks;
use clap::Args;
use ops_config::value::socket;
use replication_ledger::{AddressRange, Prefix, Role};
use server_wire::BOOTP_PORT_SERVER;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::Path;
use std::str::FromStr;

/// The port at which members reach each other.
const PEER_PORT: u16 = 6747;
/// The largest first pool. The upper half of a large subnet would have more addresses than are
/// needed.
const POOL_LEN_MAX: u32 = 1 << 16;

/// The link on which a new server serves clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ClientLink {
    /// The name of the interface.
    pub(crate) interface: String,
    /// The address of this machine on the link.
    pub(crate) address: Ipv4Addr,
    /// Its network.
    pub(crate) prefix: Prefix,
}

/// The settings that clients of the link need beside an address.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ClientSettings {
    /// The router of the link.
    pub(crate) router: Option<Ipv4Addr>,
    /// Servers that answer DNS queries.
    pub(crate) name_servers: Vec<Ipv4Addr>,
    /// The domain of the link.
    pub(crate) domain: Option<String>,
}

/// The settings of the admin port.
#[derive(Clone, Debug, Default, Args)]
pub(crate) struct AdminSettings {
    /// Allow other machines to access the web console and the API over HTTPS on port 6780
    #[arg(long)]
    pub(crate) open_console: bool,
    /// A DNS name or IP network that the new cluster's CA may issue certificates for. Repeat this
    /// option to cover all members that will join. Default: this machine's host name, its IP
    /// network and the private address ranges
    #[arg(long, value_name = "NAME", value_parser = ops_config::ca_name, conflicts_with_all = ["join", "restore"])]
    pub(crate) ca_name: Vec<String>,
}

/// Returns member.toml.
pub(crate) fn member_toml(
    id: Option<u32>,
    name: &str,
    data_dir: &Path,
    peer: IpAddr,
    links: &ClientLinks,
    admin: &AdminSettings,
) -> String {
    let role = if links.interface().is_some() { Role::Server } else { Role::Witness }.as_str();
    let line = |setting: String, comment: &str| format!("{setting:<33} # {comment}\n");
    let mut text = format!(
        "# Settings for this member, created by `leasehold setup`. For all available settings, \
         see {SAMPLES}/member.toml\n\
         # After editing this file, run `leasehold config check --member FILE`, then `systemctl \
         restart leasehold`\n\
         \n[member]\n"
    );
    if let Some(id) = id {
        text += &line(
            format!("id = {id}"),
            "must be unique in the cluster; do not reuse a former member's ID",
        );
    }
    if !name.is_empty() {
        text += &format!("name = {name:?}\n");
    }
    text += &format!("data_dir = {data_dir:?}\nrole = \"{role}\"\n\n");
    if let Some(ClientLink { interface, address, .. }) = &links.ipv4 {
        text += "[dhcp]\n";
        let interfaces = format!("interfaces = [\"{interface}\"]");
        text += &line(interfaces, "serve directly attached clients on these interfaces");
        let listen = format!("listen = [\"{address}:{BOOTP_PORT_SERVER}\"]");
        text += &line(listen, "receives relayed requests and unicast renewals");
        text += &format!("server_id = \"{address}\"\n\n");
    }
    text.extend(links.ipv6.iter().map(|link| link.member_section()));
    let peer = SocketAddr::new(peer, PEER_PORT);
    text += &format!(
        "[peer]\n{}\n",
        line(format!("listen = \"{peer}\""), "accepts connections from the other members")
    );
    let (address, comment) = match (admin.open_console, peer.is_ipv4()) {
        (false, _) => ("127.0.0.1", "use \"0.0.0.0:6780\" to allow remote access"),
        (true, true) => ("0.0.0.0", "serves the web console and the API over HTTPS"),
        (true, false) => ("[::]", "serves the web console and the API over HTTPS"),
    };
    text += &format!("[admin]\n{}", line(format!("listen = \"{address}:6780\""), comment));
    if !admin.ca_name.is_empty() {
        text += &line(
            format!("ca_names = {:?}", admin.ca_name),
            "used only when the cluster is created",
        );
    }
    text
}

/// The folder in which the packages install the sample files.
const SAMPLES: &str = "/usr/share/doc/leasehold/examples";

/// Returns network.toml for the clients of a link, and its pools. `None` if the link has no room
/// for clients.
pub(crate) fn network_toml(
    link: &ClientLink,
    settings: &ClientSettings,
) -> Option<(String, Vec<AddressRange>)> {
    let pools = pools(link, settings.router);
    if pools.is_empty() {
        return None;
    }
    let pool_list: Vec<String> = pools.iter().map(|pool| format!("\"{pool}\"")).collect();
    let mut text = String::new();
    if !settings.name_servers.is_empty() || settings.domain.is_some() {
        text.push_str("[options]                         # sent to all clients\n");
    }
    if !settings.name_servers.is_empty() {
        let servers: Vec<String> =
            settings.name_servers.iter().map(|server| format!("\"{server}\"")).collect();
        text.push_str(&format!("domain-name-servers = [{}]\n", servers.join(", ")));
    }
    if let Some(domain) = &settings.domain {
        text.push_str(&format!("domain-name = {domain:?}\n"));
    }
    if !text.is_empty() {
        text.push('\n');
    }
    text.push_str(&format!(
        "[[subnet]]\nprefix = \"{}\"\npools = [{}]\n",
        link.prefix,
        pool_list.join(", ")
    ));
    if let Some(router) = settings.router {
        text.push_str(&format!("options = {{ routers = [\"{router}\"] }}\n"));
    }
    Some((text, pools))
}

/// Returns the upper half of a subnet without the addresses of this machine and the router. Fixed
/// addresses are usually in the lower half.
fn pools(link: &ClientLink, router: Option<Ipv4Addr>) -> Vec<AddressRange> {
    let AddressRange { first, last } = link.prefix.range();
    let (network, broadcast) = (u32::from(first), u32::from(last));
    // The first and the last address belong to no host.
    let len = broadcast - network;
    if len < 3 {
        return Vec::new();
    }
    let mut start = (network + len / 2 + 1).max(broadcast.saturating_sub(POOL_LEN_MAX - 1));
    let mut taken = vec![u32::from(link.address), broadcast];
    // The router is another machine on the link.
    taken.extend(router.map(u32::from).filter(|router| *router < broadcast));
    taken.sort_unstable();
    let mut pools = Vec::new();
    for taken in taken {
        if start < taken {
            pools.push(AddressRange { first: start.into(), last: (taken - 1).into() });
        }
        start = start.max(taken + 1);
    }
    pools
}

/// Returns the router of the default route through an interface. `routes` is `/proc/net/route`. If
/// that route uses another interface, this machine can be the router of the link, and the result is
/// its address `own`.
pub(crate) fn router(routes: &str, interface: &str, own: Option<Ipv4Addr>) -> Option<Ipv4Addr> {
    const HAS_GATEWAY: u32 = 2;
    let number = |text: &str| u32::from_str_radix(text, 16).ok();
    let defaults = routes.lines().skip(1).filter_map(|line| {
        let fields: Vec<&str> = line.split_whitespace().collect();
        let [name, destination, gateway, flags, ..] = fields[..] else { return None };
        let has_gateway = number(flags)? & HAS_GATEWAY != 0;
        // The kernel prints an address as a number in the byte order of this machine.
        let gateway = Ipv4Addr::from(number(gateway)?.to_ne_bytes());
        (number(destination)? == 0).then_some((name, has_gateway.then_some(gateway)))
    });
    let defaults: Vec<(&str, Option<Ipv4Addr>)> = defaults.collect();
    match defaults.iter().find(|(name, _)| *name == interface) {
        Some((_, gateway)) => *gateway,
        None => own.filter(|_| !defaults.is_empty()),
    }
}

/// Returns the name servers and the domain in `resolv.conf`. Servers on loopback are left out,
/// because clients cannot reach them.
pub(crate) fn resolver<A: FromStr>(resolv_conf: &str) -> (Vec<A>, Option<String>) {
    let (mut servers, mut domain) = (Vec::new(), None);
    for line in resolv_conf.lines() {
        let mut words = line.split_whitespace();
        match (words.next(), words.next()) {
            (Some("nameserver"), Some(server)) => {
                let is_loopback = server.parse().is_ok_and(|it: IpAddr| it.is_loopback());
                servers.extend(server.parse::<A>().ok().filter(|_| !is_loopback));
            }
            (Some("domain" | "search"), Some(name)) if name != "." => {
                domain = Some(name.trim_end_matches('.').to_owned());
            }
            _ => {}
        }
    }
    (servers, domain)
}

/// Returns the address of a member with the usual port if it has none.
pub(crate) fn peer_address(text: &str) -> String {
    if let Ok(address) = text.parse::<IpAddr>() {
        return SocketAddr::new(address, PEER_PORT).to_string();
    }
    let has_port = socket(text).is_ok()
        || text.rsplit_once(':').is_some_and(|(host, port)| {
            !host.contains(':') && !host.is_empty() && port.parse::<u16>().is_ok()
        });
    if has_port { text.to_owned() } else { format!("{text}:{PEER_PORT}") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ops_config::value::prefix;

    fn link(address: &str, network: &str) -> ClientLink {
        let address = address.parse().expect("an address");
        let prefix = prefix(network).expect("a prefix");
        ClientLink { interface: "eth1".to_owned(), address, prefix }
    }

    #[test]
    fn the_first_files_are_good() {
        let link = link("192.168.5.1", "192.168.5.0/24");
        let settings = ClientSettings {
            router: Some([192, 168, 5, 200].into()),
            name_servers: vec![[9, 9, 9, 9].into(), [192, 168, 5, 1].into()],
            domain: Some("example.net".to_owned()),
        };
        for settings in [settings, ClientSettings::default()] {
            let (text, _) = network_toml(&link, &settings).expect("there is room");
            let read = ops_config::network("network.toml", &text).expect("it is good");
            assert_eq!(read.subnets.len(), 1, "{text}");
        }
        for link in [Some(&link), None] {
            let data = Path::new("/var/lib/leasehold");
            let text = member_toml(
                Some(7),
                "dhcp-a",
                data,
                link_address(),
                &ClientLinks { ipv4: link.cloned(), ipv6: None },
                &AdminSettings::default(),
            );
            let read = ops_config::member("member.toml", &text).expect("it is good");
            assert_eq!((read.id.0, read.dhcp.is_some()), (7, link.is_some()), "{text}");
        }
    }

    #[test]
    fn the_console_is_open_only_if_that_is_asked_for() {
        let check = |open_console, peer: &str, expected: &str| {
            let admin = AdminSettings { open_console, ca_name: vec!["dhcp-b".to_owned()] };
            let peer = peer.parse().expect("an address");
            let text =
                member_toml(None, "dhcp-a", Path::new("/d"), peer, &ClientLinks::default(), &admin);
            let read = ops_config::member("member.toml", &text).expect("it is good");
            assert_eq!(read.console_url(), expected);
            assert_eq!(read.admin.listen.is_ipv6(), expected.contains('['));
            assert_eq!(read.admin.ca_names.domains, ["dhcp-b"]);
        };
        check(false, "192.0.2.1", "http://127.0.0.1:6780");
        check(true, "192.0.2.1", "https://192.0.2.1:6780");
        check(true, "2001:db8::1", "https://[2001:db8::1]:6780");
    }

    fn link_address() -> IpAddr {
        [192, 168, 5, 1].into()
    }

    #[test]
    fn pools_are_the_upper_half_without_known_hosts() {
        let check = |address: &str, network: &str, router: Option<[u8; 4]>, expected: &[&str]| {
            let pools = pools(&link(address, network), router.map(Ipv4Addr::from));
            let pools: Vec<String> = pools.iter().map(|pool| pool.to_string()).collect();
            assert_eq!(pools, expected, "{address} {network}");
        };
        check("10.0.0.1", "10.0.0.0/24", None, &["10.0.0.128-10.0.0.254"]);
        check("10.0.0.254", "10.0.0.0/24", None, &["10.0.0.128-10.0.0.253"]);
        let around = ["10.0.0.128-10.0.0.199", "10.0.0.201-10.0.0.253"];
        check("10.0.0.254", "10.0.0.0/24", Some([10, 0, 0, 200]), &around);
        check("10.0.0.128", "10.0.0.0/24", None, &["10.0.0.129-10.0.0.254"]);
        check("10.0.0.1", "10.0.0.0/30", None, &["10.0.0.2-10.0.0.2"]);
        check("10.0.0.2", "10.0.0.0/30", None, &[]);
        check("10.0.0.1", "10.0.0.0/31", None, &[]);
        check("10.0.0.1", "10.0.0.1/32", None, &[]);
        check("10.0.0.1", "10.0.0.0/8", None, &["10.255.0.0-10.255.255.254"]);
    }

    #[test]
    fn the_router_is_that_of_the_default_route_on_the_link() {
        let routes = "Iface\tDestination\tGateway \tFlags\tRefCnt\tUse\tMetric\tMask\n\
                      eth0\t00000000\t0100000A\t0003\t0\t0\t0\t00000000\n\
                      ppp0\t00000000\t00000000\t0001\t0\t0\t0\t00000000\n\
                      eth1\t0005A8C0\t00000000\t0001\t0\t0\t0\t00FFFFFF\n";
        if cfg!(target_endian = "little") {
            assert_eq!(router(routes, "eth0", None), Some([10, 0, 0, 1].into()));
        }
        assert_eq!(router(routes, "eth1", None), None);
        assert_eq!(router(routes, "ppp0", None), None);
        let own = Some([192, 168, 5, 1].into());
        assert_eq!(router(routes, "eth1", own), own);
        assert_eq!(router("", "eth0", own), None, "this machine reaches no other network");
    }

    #[test]
    fn clients_get_the_name_servers_that_they_can_reach() {
        let text = "# by hand\nsearch example.net example.org\nnameserver 127.0.0.53\n\
                    nameserver 192.0.2.53\nnameserver 2001:db8::53\n";
        let found = resolver::<Ipv4Addr>(text);
        assert_eq!(found, (vec![[192, 0, 2, 53].into()], Some("example.net".to_owned())));
        assert_eq!(resolver::<Ipv4Addr>("search .\n"), (Vec::new(), None));
    }

    #[test]
    fn the_port_of_members_need_not_be_written() {
        let check = |text: &str, expected: &str| assert_eq!(peer_address(text), expected);
        check("dhcp-a", "dhcp-a:6747");
        check("dhcp-a:1", "dhcp-a:1");
        check("192.0.2.1", "192.0.2.1:6747");
        check("2001:db8::1", "[2001:db8::1]:6747");
        check("[2001:db8::1]", "[2001:db8::1]:6747");
        check("[2001:db8::1]:7", "[2001:db8::1]:7");
    }
}
