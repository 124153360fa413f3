//! Builds Access-Requests, and interprets the replies.

use crate::identity;
use crate::limits::VALUES_PER_ATTRIBUTE_MAX;
use crate::packet::{Attributes, Reply, Request, attribute};
use radius_tokio::Code;
use replication_ledger::{Globals, Octets, Prefix6, RadiusSettings};
use server_rules::radius::Subscriber;
use std::net::{Ipv4Addr, Ipv6Addr};

/// The values of Service-Type that we provide: Framed, Outbound and Call Check.
const SERVICE_TYPES: [u32; 3] = [2, 5, 10];
/// This Framed-IP-Address and the one above leave the choice to us (RFC 2865 section 5.8).
const ADDRESS_FROM_POOL: Ipv4Addr = Ipv4Addr::new(255, 255, 255, 254);

/// Returns the Access-Request for a subscriber, or `None` if its user name is too long.
pub(super) fn request(
    subscriber: &Subscriber,
    globals: &Globals,
    settings: &RadiusSettings,
) -> Option<Request> {
    let mut attributes = identity::attributes(subscriber, globals, settings)?;
    let password = match settings.password.is_empty() {
        true => attributes.all(attribute::USER_NAME).next()?.to_vec(),
        false => settings.password.to_vec(),
    };
    attributes.add(attribute::USER_PASSWORD, password);
    Some(Request { code: Code::ACCESS_REQUEST, attributes })
}

/// The parts of an Access-Accept that concern one address family.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Accept {
    pub(super) address: Option<Ipv4Addr>,
    /// IPv6 addresses, each as a /128, and delegated prefixes.
    pub(super) leases6: Vec<Prefix6>,
    /// The names of pools, which are the names of classes for us.
    pub(super) pools: Vec<String>,
    /// For DHCPv6: Framed-Pool, which may be meant only for DHCPv4.
    pub(super) shared_pools: Vec<String>,
    pub(super) session_seconds: Option<u32>,
    pub(super) class_attributes: Vec<Octets>,
    /// The names of attributes with an invalid value.
    pub(super) malformed: Vec<&'static str>,
}

/// Returns what the reply grants, or `None` if it rejects the subscriber. A challenge and a service
/// that we do not provide count as rejections (RFC 2865 sections 1.1 and 4.4).
pub(super) fn read(reply: &Reply, is_ipv6: bool) -> Option<Accept> {
    let attributes = &reply.attributes;
    let is_provided = |value| integer(value).is_some_and(|kind| SERVICE_TYPES.contains(&kind));
    if reply.code != Code::ACCESS_ACCEPT
        || !attributes.all(attribute::SERVICE_TYPE).all(is_provided)
    {
        return None;
    }
    let mut reader = Reader { attributes, malformed: Vec::new() };
    let mut accept = Accept::default();
    let framed_pools = reader.names(attribute::FRAMED_POOL);
    if is_ipv6 {
        accept.leases6 =
            reader.values(attribute::FRAMED_IPV6_ADDRESS, "Framed-IPv6-Address", address6);
        let prefixes =
            reader.values(attribute::DELEGATED_IPV6_PREFIX, "Delegated-IPv6-Prefix", prefix);
        accept.leases6.extend(prefixes);
        accept.pools = reader.names(attribute::STATEFUL_IPV6_ADDRESS_POOL);
        accept.pools.extend(reader.names(attribute::DELEGATED_IPV6_PREFIX_POOL));
        accept.shared_pools = framed_pools;
    } else {
        let addresses = reader.values(attribute::FRAMED_IP_ADDRESS, "Framed-IP-Address", integer);
        let address = addresses.first().copied().map(Ipv4Addr::from);
        accept.address = address.filter(|address| *address < ADDRESS_FROM_POOL);
        accept.pools = framed_pools;
    }
    let timeouts = reader.values(attribute::SESSION_TIMEOUT, "Session-Timeout", integer);
    // Subscriber databases use 0 for "no limit".
    accept.session_seconds = timeouts.first().copied().filter(|seconds| *seconds > 0);
    accept.class_attributes = reader.values(attribute::CLASS, "Class", |value| Some(value.into()));
    Some(Accept { malformed: reader.malformed, ..accept })
}

struct Reader<'a> {
    attributes: &'a Attributes,
    malformed: Vec<&'static str>,
}

impl Reader<'_> {
    fn values<T>(&mut self, kind: u8, name: &'static str, parse: fn(&[u8]) -> Option<T>) -> Vec<T> {
        let values = self.attributes.all(kind).take(VALUES_PER_ATTRIBUTE_MAX);
        let values: Vec<Option<T>> = values.map(parse).collect();
        if values.iter().any(Option::is_none) {
            self.malformed.push(name);
        }
        values.into_iter().flatten().collect()
    }

    fn names(&self, kind: u8) -> Vec<String> {
        let values = self.attributes.all(kind).take(VALUES_PER_ATTRIBUTE_MAX);
        values.map(identity::text_or_hexadecimal).collect()
    }
}

fn integer(value: &[u8]) -> Option<u32> {
    value.try_into().ok().map(u32::from_be_bytes)
}

fn address6(value: &[u8]) -> Option<Prefix6> {
    <[u8; 16]>::try_from(value).ok().map(|bytes| Prefix6::single(bytes.into()))
}

/// Parses a reserved byte, the length, and as many bytes of the prefix as that needs (RFC 4818).
fn prefix(value: &[u8]) -> Option<Prefix6> {
    let [_, len, significant @ ..] = value else { return None };
    let mut bytes = [0; 16];
    bytes.get_mut(..significant.len())?.copy_from_slice(significant);
    let is_complete = significant.len() * 8 >= usize::from(*len);
    let prefix = Prefix6::try_from((Ipv6Addr::from(bytes), *len)).ok()?;
    (is_complete && !prefix.is_address()).then_some(prefix)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reply(code: Code, values: &[(u8, &[u8])]) -> Reply {
        let mut attributes = Attributes::default();
        values.iter().for_each(|(kind, value)| attributes.add(*kind, value));
        Reply { code, attributes }
    }

    fn accepted(values: &[(u8, &[u8])], is_ipv6: bool) -> Accept {
        read(&reply(Code::ACCESS_ACCEPT, values), is_ipv6).unwrap()
    }

    #[test]
    fn challenge_and_unsupported_service_are_rejections() {
        assert_eq!(read(&reply(Code::ACCESS_REJECT, &[]), false), None);
        assert_eq!(read(&reply(Code::ACCESS_CHALLENGE, &[]), false), None);
        let service = |kind: u8| reply(Code::ACCESS_ACCEPT, &[(6, &[0, 0, 0, kind])]);
        assert_eq!(read(&service(1), false), None);
        assert_eq!(read(&service(2), false), Some(Accept::default()));
    }

    #[test]
    fn each_family_reads_its_own_attributes() {
        let values: [(u8, &[u8]); 4] = [
            (attribute::FRAMED_IP_ADDRESS, &[10, 0, 0, 9]),
            (attribute::DELEGATED_IPV6_PREFIX, &[0, 32, 0x20, 1, 0x0d, 0xb8]),
            (attribute::FRAMED_POOL, b"gold"),
            (attribute::SESSION_TIMEOUT, &[0, 0, 0, 90]),
        ];
        let ipv4 = accepted(&values, false);
        assert_eq!(ipv4.address, Some([10, 0, 0, 9].into()));
        assert_eq!(ipv4.pools, ["gold"]);
        assert_eq!(ipv4.leases6, []);
        let ipv6 = accepted(&values, true);
        assert_eq!(ipv6.address, None);
        assert_eq!(ipv6.leases6, [Prefix6::new("2001:db8::".parse().unwrap(), 32)]);
        assert_eq!(ipv6.shared_pools, ["gold"]);
        assert_eq!(ipv6.session_seconds, Some(90));
    }

    #[test]
    fn special_addresses_mean_a_pool() {
        for last in [254, 255] {
            assert_eq!(accepted(&[(8, &[255, 255, 255, last])], false), Accept::default());
        }
    }

    #[test]
    fn malformed_values_are_reported() {
        assert_eq!(accepted(&[(8, &[10, 0, 0])], false).malformed, ["Framed-IP-Address"]);
        let prefixes: [&[u8]; 4] = [&[0], &[0, 32, 0x20], &[0, 8, 0x20, 1], &[0; 19]];
        for prefix in prefixes {
            let accept = accepted(&[(attribute::DELEGATED_IPV6_PREFIX, prefix)], true);
            assert_eq!(accept.malformed, ["Delegated-IPv6-Prefix"], "{prefix:?}");
            assert_eq!(accept.leases6, []);
        }
    }
}
