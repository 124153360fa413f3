//! The fixed fields of replies: RFC 2131 table 3.

use crate::v4::reply::ReplyPlan;
use server_wire::{FLAG_BROADCAST, Header, MessageType, Op};
use std::net::Ipv4Addr;

/// Returns the header of the reply.
pub(crate) fn header(plan: &ReplyPlan<'_>) -> Header {
    let request = &plan.message.header;
    if plan.message_type == Some(MessageType::Nak) {
        return nak_header(request);
    }
    Header {
        // [H-22] 0 in an offer. In a DHCPACK, the value of the request.
        ciaddr: match plan.message_type {
            Some(MessageType::Offer) => Ipv4Addr::UNSPECIFIED,
            _ => request.ciaddr,
        },
        // [H-23] The assigned address.
        yiaddr: plan.yiaddr,
        // [H-24] The next server of this client, or else of its subnet.
        siaddr: plan.parameters.map_or(Ipv4Addr::UNSPECIFIED, |from| from.next_server()),
        flags: request.flags | if plan.is_always_broadcast() { FLAG_BROADCAST } else { 0 },
        ..copied(request)
    }
}

/// Returns the header of a DHCPNAK to this request, or in the place of this DHCPACK. It has no
/// addresses.
// [H-17] Through a relay agent it has the BROADCAST bit, because the client may have no usable
// address.
pub(crate) fn nak_header(request: &Header) -> Header {
    let relayed = !request.giaddr.is_unspecified();
    let flags = request.flags | if relayed { FLAG_BROADCAST } else { 0 };
    Header { flags, ..copied(request) }
}

// [H-21] xid, flags, giaddr, htype, hlen and chaddr are those of the request. hops and secs are 0.
fn copied(request: &Header) -> Header {
    Header {
        htype: request.htype,
        hlen: request.hlen,
        xid: request.xid,
        flags: request.flags,
        giaddr: request.giaddr,
        chaddr_field: request.chaddr_field,
        ..Header::new(Op::BootReply)
    }
}
