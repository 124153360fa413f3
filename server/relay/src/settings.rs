//! The settings of a concentrator, from relay.toml.

use crate::template::Template;
use rustls::pki_types::ServerName;
use server_guard::Ipv6Prefix;
use server_requestor::Dialect;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV4, SocketAddrV6};
use std::path::PathBuf;

/// All settings in relay.toml.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConcentratorSettings {
    /// The DHCP servers. Each client message goes to all of them.
    pub servers: Vec<SocketAddrV4>,
    /// The DHCPv6 servers. Without any, IPv6 is neither relayed nor filtered.
    pub servers6: Vec<SocketAddrV6>,
    /// The folder that keeps the relay-id and the table of subscribers.
    pub state_dir: PathBuf,
    /// The address of the relay agent for all interfaces. `None`: that of each interface.
    pub address: Option<Ipv4Addr>,
    /// The UDP port from which messages to servers are sent, and to which they answer (RFC 8357).
    pub source_port: Option<u16>,
    /// Clients send renewals to the relay agent instead of the server (RFC 5107).
    pub overrides_server_id: bool,
    /// Messages that passed more relay agents than this are dropped (RFC 1542 section 4.1.1).
    pub hops_max: u8,
    /// The interfaces with clients.
    pub interfaces: Vec<AccessInterface>,
    /// Hosts without DHCP.
    pub static_hosts: Vec<StaticHost>,
    /// Hosts without DHCPv6.
    pub static_hosts6: Vec<StaticHost<Ipv6Prefix>>,
    /// The filter for the packets of subscribers.
    pub guard: GuardSettings,
    /// The leasequeries to the servers.
    pub leasequery: ServerQuerySettings,
    /// The address for Prometheus. `None`: no metrics.
    pub metrics: Option<SocketAddr>,
    /// The text log.
    pub log: LogSettings,
}

/// Some of the servers, by their positions in relay.toml, which has at most 16.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ServerSet(u16);

impl ServerSet {
    /// Returns the set with the server at this position.
    pub fn of(position: usize) -> ServerSet {
        ServerSet(1 << position)
    }

    /// Adds these servers.
    pub fn add(&mut self, others: ServerSet) {
        self.0 |= others.0;
    }

    /// Returns the set without these servers.
    pub fn without(self, others: ServerSet) -> ServerSet {
        ServerSet(self.0 & !others.0)
    }

    /// True if the set has no server.
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }

    /// True if a server is in both sets.
    pub fn overlaps(self, others: ServerSet) -> bool {
        self.0 & others.0 != 0
    }
}

/// An interface with clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccessInterface {
    /// Its name.
    pub name: String,
    /// The clients' router, which is also giaddr. `None`: the first address of the interface.
    pub gateway: Option<Ipv4Addr>,
    /// The attached networks. Empty: those of the interface's addresses.
    pub networks: Vec<AttachedNetwork>,
    /// The circuit-id of clients here.
    pub circuit_id: Template,
    /// The remote-id of clients here.
    pub remote_id: Option<Template>,
    /// Whether packets are filtered.
    pub guard: GuardMode,
    /// Switches and relay agents behind this interface may set giaddr and option 82.
    pub trusts_option_82: bool,
    /// The name of the VPN that its clients belong to (RFC 6607). `None`: the global one.
    pub vpn: Option<String>,
    /// Its settings for IPv6.
    pub ipv6: AccessInterface6,
}

impl AccessInterface {
    /// Returns a warning if the name looks like a pattern. Linux permits such a name.
    pub fn name_problem(&self) -> Option<&'static str> {
        self.name.contains('*').then_some("patterns are not supported; list each interface by name")
    }
}

/// The settings of an interface for IPv6.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AccessInterface6 {
    /// Whether packets are filtered.
    pub guard: GuardMode,
    /// The link-address for the servers. `None`: a global address of the interface.
    pub link_address: Option<Ipv6Addr>,
    /// The prefixes that delegations come from. Only their addresses and those of the link are
    /// queried. Empty: all are.
    pub networks: Vec<Ipv6Prefix>,
    /// Addresses in the /64s of the link pass without a lease.
    pub slaac: bool,
    /// The most delegated prefixes on the interface.
    pub prefixes_max: u32,
    /// The most delegated prefixes of one DUID on the interface.
    pub prefixes_per_client: u32,
}

impl Default for AccessInterface6 {
    fn default() -> AccessInterface6 {
        AccessInterface6 {
            guard: GuardMode::Learn,
            link_address: None,
            networks: Vec::new(),
            slaac: false,
            prefixes_max: u32::MAX,
            // RFC 8987, G-7.
            prefixes_per_client: 8,
        }
    }
}

/// A network such as 10.9.0.0/24.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct AttachedNetwork {
    /// Its first address.
    pub address: Ipv4Addr,
    /// The length of the prefix, at most 32.
    pub len: u8,
}

impl AttachedNetwork {
    /// The mask of its prefix.
    pub fn mask(self) -> Ipv4Addr {
        let host_len = 32u32.saturating_sub(self.len.into());
        Ipv4Addr::from(u32::MAX.checked_shl(host_len).unwrap_or(0))
    }

    /// True if the address belongs to the network.
    pub fn contains(self, address: Ipv4Addr) -> bool {
        let mask = u32::from(self.mask());
        u32::from(address) & mask == u32::from(self.address) & mask
    }
}

/// The treatment of packets whose sender has no lease for their address.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum GuardMode {
    /// They are dropped.
    #[default]
    Filter,
    /// They are counted and forwarded.
    Learn,
    /// The interface is not filtered.
    Off,
}

/// A host without DHCP. Its packets are permitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct StaticHost<A = Ipv4Addr> {
    /// Its interface.
    pub interface: InterfaceIndex,
    /// Its address, or its IPv6 prefix.
    pub address: A,
    /// Its Ethernet address.
    pub hardware: [u8; 6],
}

/// An interface with clients, by its position in [`ConcentratorSettings::interfaces`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct InterfaceIndex(pub u16);

/// The filter for the packets of subscribers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GuardSettings {
    /// All packets are permitted after a start without any table, until a server has answered.
    pub opens_without_server: bool,
    /// Each subscriber gets a route of its own.
    pub host_routes: bool,
}

/// The leasequeries to the servers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerQuerySettings {
    /// TCP is used if the server supports it.
    pub tcp: bool,
    /// The TCP port of the servers.
    pub tcp_port: u16,
    /// That of the DHCPv6 servers.
    pub tcp_port6: u16,
    /// The documents that the servers follow.
    pub dialect: Dialect,
    /// Authenticates queries over UDP and their answers (RFC 3118).
    pub secret: Option<SecretFile>,
    /// Protects bulk and active leasequery in both families.
    pub tls: Option<TlsFiles>,
}

/// The PEM files for TLS.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsFiles {
    /// The authority that issued the servers' certificates.
    pub ca: PathBuf,
    /// The certificate chain of this relay agent.
    pub certificate: PathBuf,
    /// Its private key.
    pub key: PathBuf,
    /// The name in every server's certificate. `None`: the server's address.
    pub server_name: Option<ServerName<'static>>,
}

/// The place of a secret that the servers have too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SecretFile {
    /// The file.
    pub path: PathBuf,
    /// The secret ID for delayed authentication. `None`: it is a configuration token.
    pub id: Option<u32>,
}

/// The text log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogSettings {
    /// One JSON object for each line.
    pub json: bool,
    /// A filter such as "info".
    pub level: String,
}

impl ConcentratorSettings {
    /// True if DHCPv4 is relayed.
    pub fn has_ipv4(&self) -> bool {
        !self.servers.is_empty()
    }

    /// Returns the set with the server of this address. It is empty if there is none.
    pub fn server_at(&self, address: Ipv4Addr) -> ServerSet {
        let position = self.servers.iter().position(|server| *server.ip() == address);
        position.map(ServerSet::of).unwrap_or_default()
    }

    /// Returns the interface with this index.
    pub fn interface(&self, index: InterfaceIndex) -> &AccessInterface {
        &self.interfaces[usize::from(index.0)]
    }

    /// Returns every interface with its index.
    pub fn all_interfaces(&self) -> impl Iterator<Item = (InterfaceIndex, &AccessInterface)> {
        // `program/config.rs` limits the number of interfaces, so that each has an index of 16
        // bits.
        (0..).map(InterfaceIndex).zip(&self.interfaces)
    }
}
