//! Chooses the name constraints of a new cluster's authority, and the names that a member can have
//! under them.
//!
//! Callers refuse a whole certificate if one of its names is not permitted. So a member leaves such
//! names out.

use ipnet::IpNet;
use ops_config::CaNames;
use replication_raft::PermittedNames;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, DnsName};
use std::collections::BTreeSet;
use std::net::IpAddr;
use x509_parser::extensions::{GeneralName, GeneralSubtree};

/// Commands on the member's machine call these.
const LOOPBACK: [&str; 2] = ["127.0.0.0/8", "::1/128"];
/// No public website has such an address (RFC 1918, RFC 6598, RFC 4193).
const PRIVATE: [&str; 5] =
    ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7"];

/// Returns the constraints for a founder with these names and addresses. Later members probably are
/// on the networks of `links`, the addresses of the interfaces through which it reaches them.
pub(super) fn of_founder(
    own: &BTreeSet<String>,
    links: &BTreeSet<IpAddr>,
    listed: &CaNames,
) -> PermittedNames {
    let parse = |networks: &[&str]| networks.iter().flat_map(|text| text.parse()).collect();
    let mut networks: Vec<IpNet> = parse(&LOOPBACK);
    networks.extend(&listed.networks);
    if listed.networks.is_empty() {
        networks.extend(parse(&PRIVATE));
        let around = |ip: &IpAddr| IpNet::new(*ip, if ip.is_ipv4() { 24 } else { 64 });
        networks.extend(links.iter().flat_map(around));
    }
    networks.extend(own.iter().flat_map(|name| name.parse::<IpAddr>()).map(IpNet::from));
    // One malformed constraint would make callers refuse every certificate.
    let hosts = own.iter().filter(|name| DnsName::try_from(name.as_str()).is_ok());
    let hosts = hosts.map(|name| name.trim_end_matches('.').to_ascii_lowercase());
    let domains: BTreeSet<String> = hosts.chain(listed.domains.iter().cloned()).collect();
    // A constraint includes the names below it, and a host may be called `dev` or `example.com`.
    let is_wanted = |below: &String| {
        listed.domains.iter().any(|domain| below.ends_with(&format!(".{domain}")))
            || domains.iter().any(|other| other.ends_with(below))
    };
    let excluded = domains.iter().map(|name| format!(".{name}")).filter(|it| !is_wanted(it));
    PermittedNames {
        excluded: excluded.collect(),
        domains: domains.into_iter().collect(),
        networks: IpNet::aggregate(&networks),
    }
}

/// Returns the constraints with more DNS names and networks. A name with a dot includes the names
/// below it. One without does not, because it may also be a top-level domain.
pub(super) fn widened(mut permitted: PermittedNames, added: &CaNames) -> PermittedNames {
    permitted.networks.extend(added.networks.iter().map(IpNet::trunc));
    let added = &added.domains;
    for name in added {
        permitted.excluded.retain(|suffix| !name.ends_with(suffix));
        if !permitted.permits(name) {
            permitted.domains.push(name.clone());
            let below = format!(".{name}");
            let is_wanted = permitted.domains.iter().chain(added).any(|it| it.ends_with(&below));
            permitted.excluded.extend((!name.contains('.') && !is_wanted).then_some(below));
        }
    }
    permitted
}

/// Returns the constraints in the certificate of an authority. Those of release 0.1.0 have none.
pub(super) fn of_authority(pem: &str) -> Option<PermittedNames> {
    let der = CertificateDer::from_pem_slice(pem.as_bytes()).ok()?;
    let (_, certificate) = x509_parser::parse_x509_certificate(&der).ok()?;
    let constraints = certificate.name_constraints().ok()??.value;
    let permitted = constraints.permitted_subtrees.iter().flatten();
    Some(PermittedNames {
        domains: permitted.clone().filter_map(domain).collect(),
        excluded: constraints.excluded_subtrees.iter().flatten().filter_map(domain).collect(),
        networks: permitted.filter_map(network).collect(),
    })
}

fn domain(subtree: &GeneralSubtree<'_>) -> Option<String> {
    let GeneralName::DNSName(name) = subtree.base else { return None };
    Some(name.to_owned())
}

fn network(subtree: &GeneralSubtree<'_>) -> Option<IpNet> {
    let GeneralName::IPAddress(bytes) = subtree.base else { return None };
    let parse = |bytes: &[u8]| {
        let v4 = <[u8; 4]>::try_from(bytes).map(IpAddr::from);
        v4.or_else(|_| <[u8; 16]>::try_from(bytes).map(IpAddr::from)).ok()
    };
    let (address, mask) = bytes.split_at(bytes.len() / 2);
    IpNet::with_netmask(parse(address)?, parse(mask)?).ok()
}

/// The certificate that a member can have in a cluster with name constraints.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Fitted {
    pub(super) names: Vec<String>,
    pub(super) left_out: Vec<String>,
    /// The constraints of the member's own authority, if the cluster's cannot sign.
    pub(super) own_authority: Option<PermittedNames>,
    /// True if the cluster's authority excludes the address that callers use.
    pub(super) is_outside: bool,
}

/// Fits the names of a member to the constraints of its cluster. `address` is never left out.
pub(super) fn fit(
    names: &BTreeSet<String>,
    address: IpAddr,
    is_witness: bool,
    mut permitted: PermittedNames,
) -> Fitted {
    let is_outside = !permitted.permits(&address.to_string());
    // Only this address is added. Names that come and go would outdate the callers' copy.
    permitted.networks.extend(is_outside.then(|| IpNet::from(address)));
    let (names, left_out) = names.iter().cloned().partition(|name| permitted.permits(name));
    let own_authority = (is_outside || is_witness).then_some(permitted);
    Fitted { names, left_out, own_authority, is_outside }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(names: &str) -> BTreeSet<String> {
        names.split(' ').map(str::to_owned).collect()
    }

    fn founder(listed: &CaNames) -> PermittedNames {
        let own = set("localhost Dev dev.example.net (none) 192.0.2.1 2001:db8::1");
        of_founder(&own, &[[192, 0, 2, 1].into()].into(), listed)
    }

    fn check(permitted: &PermittedNames, inside: &str, outside: &str) {
        let all = set(inside).into_iter().chain(set(outside));
        assert_eq!(all.filter(|it| permitted.permits(it)).collect::<BTreeSet<_>>(), set(inside));
    }

    #[test]
    fn by_default_no_other_website_is_permitted() {
        check(
            &founder(&CaNames::default()),
            "localhost dev DEV.example.net 192.0.2.77 10.9.8.7 127.0.0.1 ::1 2001:db8::1 fd00::1",
            "web.dev www.example.net xdev.example.net (none) 192.0.3.1 2001:db8::2",
        );
    }

    #[test]
    fn listed_domains_are_added_and_listed_networks_replace_the_default() {
        let networks = vec!["10.1.0.0/16".parse().expect("a network")];
        check(
            &founder(&CaNames { domains: vec!["example.net".to_owned()], networks }),
            "dev b.example.net a.dev.example.net 10.1.2.3 192.0.2.1 127.0.0.1",
            "web.dev example.com badexample.net 10.2.0.1 192.0.2.2",
        );
    }

    #[test]
    fn added_names_permit_no_top_level_domain() {
        check(
            &widened(
                founder(&CaNames::default()),
                &CaNames::of(set("app b.example.net").into_iter().collect()),
            ),
            "dev app b.example.net www.b.example.net",
            "web.dev web.app c.example.net",
        );
    }

    #[test]
    fn a_member_keeps_its_address_and_loses_only_other_names() {
        let permitted = founder(&CaNames::default());
        let names = set("dhcp-b localhost 10.0.0.2 198.51.100.2");
        let inside = fit(&names, [10, 0, 0, 2].into(), false, permitted.clone());
        assert_eq!(inside.left_out, ["198.51.100.2", "dhcp-b"]);
        assert_eq!(inside.own_authority, None);
        let witness = fit(&names, [10, 0, 0, 2].into(), true, permitted.clone());
        assert_eq!(witness.own_authority.as_ref(), Some(&permitted));
        let outside = fit(&names, [198, 51, 100, 2].into(), false, permitted);
        assert_eq!(outside.left_out, ["dhcp-b"]);
        check(&outside.own_authority.expect("it signs itself"), "198.51.100.2", "198.51.100.3");
    }
}
