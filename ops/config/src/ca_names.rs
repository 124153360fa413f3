//! `admin.ca_names` of member.toml: the names for which a new cluster's authority may sign.

use ipnet::IpNet;
use std::net::IpAddr;

/// The longest domain name and its longest label, in characters (RFC 1035 section 2.3.4).
const NAME_LEN_MAX: usize = 253;
const LABEL_LEN_MAX: usize = 63;

/// The names and networks that the operator has listed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CaNames {
    /// DNS names in lower case, each with all names below it.
    pub domains: Vec<String>,
    /// Networks and single addresses.
    pub networks: Vec<IpNet>,
}

impl CaNames {
    /// Sorts texts that [`ca_name`] has returned.
    pub fn of(names: Vec<String>) -> CaNames {
        let networks = names.iter().filter_map(|name| network(name)).collect();
        let domains = names.into_iter().filter(|name| network(name).is_none()).collect();
        CaNames { domains, networks }
    }
}

fn network(text: &str) -> Option<IpNet> {
    text.parse().ok().or_else(|| text.parse::<IpAddr>().ok().map(IpNet::from))
}

/// Checks a DNS name, an address or a network, and returns it in lower case.
///
/// # Errors
/// The problem, as a text for the operator.
pub fn ca_name(text: &str) -> Result<String, String> {
    let is_label = |label: &str| {
        (1..=LABEL_LEN_MAX).contains(&label.len())
            && label.trim_matches('-') == label
            && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    let is_number = |label: &str| label.bytes().all(|byte| byte.is_ascii_digit());
    let is_domain = text.len() <= NAME_LEN_MAX
        && text.split('.').all(is_label)
        && !text.rsplit('.').take(1).all(is_number);
    match is_domain || network(text).is_some() {
        true => Ok(text.to_ascii_lowercase()),
        false => Err(format!(
            "`{text}` is neither a DNS name nor a network; use a name such as dhcp.example.net \
             (which includes its subdomains) or a network such as 198.51.100.0/24"
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_networks_are_told_apart() {
        let texts = ["DHCP.example.net", "198.51.100.0/24", "2001:db8::1", "dhcp-b"];
        let names = CaNames::of(texts.into_iter().flat_map(ca_name).collect());
        assert_eq!(names.domains, ["dhcp.example.net", "dhcp-b"]);
        assert_eq!(format!("{:?}", names.networks), "[198.51.100.0/24, 2001:db8::1/128]");
        for text in ["", "*.example.net", ".net", "a..b", "-a", "10.0.0.0/33", "10.0.0", "bü.de"] {
            assert!(ca_name(text).is_err(), "{text}");
        }
    }
}
