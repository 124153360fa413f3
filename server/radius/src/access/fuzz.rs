//! The fuzz target of this crate. It panics if a check fails.

use super::answer;
use crate::limits::VALUES_PER_ATTRIBUTE_MAX;
use crate::packet::{Attributes, Request};
use radius_tokio::{Code, PacketBuffer};

/// A name, and a check that returns false if the bytes are refused.
pub type Target = (&'static str, fn(&[u8]) -> bool);

/// The targets, by the name of their corpus in `tests/fuzz/corpus`.
pub const TARGETS: &[Target] = &[("radius_reply", radius_reply)];

/// The identifier of the request that the seeds answer.
const IDENTIFIER: u8 = 7;
const AUTHENTICATOR: [u8; 16] = [1; 16];
const SECRET: &[u8] = b"leasehold";

/// Reads a reply as it is, which must fail, and then with a valid signature. Returns true if it
/// accepts the subscriber.
fn radius_reply(bytes: &[u8]) -> bool {
    let request = Request { code: Code::ACCESS_REQUEST, attributes: Attributes::default() };
    let request = request.encode(IDENTIFIER, AUTHENTICATOR, SECRET).expect("a request");
    assert!(request.read_reply(bytes, SECRET).is_err(), "a reply without the secret");

    let Some(reply) = sign(bytes).and_then(|signed| request.read_reply(&signed, SECRET).ok())
    else {
        return false;
    };
    let (Some(ipv4), Some(ipv6)) = (answer::read(&reply, false), answer::read(&reply, true)) else {
        return false;
    };
    assert!(ipv4.leases6.is_empty() && ipv6.address.is_none());
    assert!(ipv6.leases6.len() <= 2 * VALUES_PER_ATTRIBUTE_MAX);
    assert!(ipv4.pools.iter().chain(&ipv6.pools).all(|name| !name.contains(char::is_control)));
    true
}

/// Returns the packet as a server that knows the secret would send it.
fn sign(bytes: &[u8]) -> Option<Vec<u8>> {
    let packet = PacketBuffer::from_bytes(bytes).ok()?;
    let mut reply = radius_tokio::Reply::new(packet.header().code, packet.header().identifier);
    for attribute in packet.attributes_iter() {
        let attribute = attribute.ok()?;
        reply.add_attribute(attribute.attribute_type(), attribute.value()).ok()?;
    }
    Some(reply.seal_for(&AUTHENTICATOR, SECRET).as_bytes().to_vec())
}

#[cfg(test)]
#[path = "../../../../tests/fuzz/replay.rs"]
mod replay;
