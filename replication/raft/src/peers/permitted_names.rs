//! The name constraints of a certificate authority (RFC 5280 section 4.2.1.10).
//!
//! Operators import the cluster's authority into their browsers, and every server has its key. The
//! constraints keep root on a server from impersonating other websites to these browsers.

use ipnet::IpNet;
use rcgen::{CidrSubnet, GeneralSubtree, NameConstraints};
use std::net::IpAddr;

/// The names for which an authority may issue certificates. A kind of name without any entry would
/// be unconstrained, so there must be a domain and a network.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PermittedNames {
    /// DNS names in lower case, each with all names below it.
    pub domains: Vec<String>,
    /// Exceptions, which begin with a dot: `.dev` excludes the names below `dev`, but not `dev`.
    pub excluded: Vec<String>,
    /// IP addresses.
    pub networks: Vec<IpNet>,
}

impl PermittedNames {
    /// True if a certificate may have this host name or address.
    pub fn permits(&self, name: &str) -> bool {
        if let Ok(address) = name.parse::<IpAddr>() {
            return self.networks.iter().any(|network| network.contains(&address));
        }
        let name = format!(".{}", name.to_ascii_lowercase());
        self.domains.iter().any(|domain| name.ends_with(&format!(".{domain}")))
            && !self.excluded.iter().any(|suffix| name[1..].ends_with(suffix))
    }

    pub(super) fn constraints(&self) -> NameConstraints {
        let networks = self.networks.iter().map(|network| {
            let subnet = CidrSubnet::from_addr_prefix(network.network(), network.prefix_len());
            GeneralSubtree::IpAddress(subnet)
        });
        let domains = self.domains.iter().cloned().map(GeneralSubtree::DnsName);
        NameConstraints {
            permitted_subtrees: domains.chain(networks).collect(),
            excluded_subtrees: self.excluded.iter().cloned().map(GeneralSubtree::DnsName).collect(),
        }
    }
}
