//! The address of a peer port: an IP address or a DNS name, with a port.

use crate::{CaNames, ca_name, value};
use std::fmt;
use std::net::{IpAddr, SocketAddr};

/// An address at which other members reach a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PeerAddress {
    /// An IP address and a port.
    Ip(SocketAddr),
    /// A DNS name in lower case, and a port.
    Name(String, u16),
}

impl PeerAddress {
    pub(crate) fn parse(text: &str) -> Result<PeerAddress, String> {
        let named = text.rsplit_once(':').and_then(|(host, port)| {
            let name = CaNames::of(vec![ca_name(host).ok()?]).domains.pop()?;
            Some(PeerAddress::Name(name, port.parse().ok()?))
        });
        let parsed = match named {
            Some(named) => named,
            None => PeerAddress::Ip(value::socket(text).map_err(|problem| {
                format!(
                    "{problem}; you can also use a host name and port, such as \
                    \"dhcp-a.example.net:6747\""
                )
            })?),
        };
        let is_usable = match &parsed {
            PeerAddress::Ip(address) => !address.ip().is_unspecified() && address.port() != 0,
            PeerAddress::Name(_, port) => *port != 0,
        };
        match is_usable {
            true => Ok(parsed),
            false => {
                Err("other members cannot connect to a wildcard address or to port 0".to_owned())
            }
        }
    }

    /// The IP address, unless it is a name.
    pub fn ip(&self) -> Option<IpAddr> {
        match self {
            PeerAddress::Ip(address) => Some(address.ip()),
            PeerAddress::Name(..) => None,
        }
    }

    /// The DNS name, if it is one.
    pub fn name(&self) -> Option<&str> {
        match self {
            PeerAddress::Ip(_) => None,
            PeerAddress::Name(name, _) => Some(name),
        }
    }
}

impl fmt::Display for PeerAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            PeerAddress::Ip(address) => address.fmt(f),
            PeerAddress::Name(name, port) => write!(f, "{name}:{port}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_addresses_need_a_port() {
        for text in ["192.0.2.1:6747", "[2001:db8::1]:6747", "DHCP-a.example.net:1", "b:6747"] {
            assert_eq!(PeerAddress::parse(text).unwrap().to_string(), text.to_lowercase());
        }
        for text in ["b", "b:0", "b:70000", "0.0.0.0:1", "10.0.0:1", "a b:1", ":1", "2001:db8::1:1"]
        {
            assert!(PeerAddress::parse(text).is_err(), "{text}");
        }
    }
}
