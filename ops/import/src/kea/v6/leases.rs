//! The records of kea-leases6.csv.

use crate::kea::leases::{lease, user_context};
use crate::leases::Lease;
use crate::option_type::hexadecimal;
use crate::report::FileLine;
use crate::v6::leases::{Lease6, LeaseKind};
use replication_ledger::{Prefix6, RelayPath};
use serde_json::Value;
use server_wire::v6::{HOP_COUNT_LIMIT, MessageType, OptionCode, PORT_SERVER, RelayHeader, Writer};
use std::net::{Ipv6Addr, SocketAddrV6};

/// Reads a record. `None` if a column is missing or wrong.
pub(in crate::kea) fn lease6<'r>(
    column: &impl Fn(&str) -> Option<&'r str>,
    place: FileLine,
) -> Option<(Prefix6, Lease6)> {
    let address: Ipv6Addr = column("address")?.parse().ok()?;
    let (kind, len) = match column("lease_type")? {
        "0" => (LeaseKind::Address, 128),
        "1" => (LeaseKind::Temporary, 128),
        "2" => (LeaseKind::Prefix, column("prefix_len")?.parse().ok()?),
        _ => return None,
    };
    let lease = Lease6 {
        common: Lease { client_id: Some(hexadecimal(column("duid")?)?.into()), ..lease(column)? },
        kind,
        iaid: column("iaid")?.parse().ok()?,
        preferred_seconds: column("pref_lifetime")?.parse().ok()?,
        path: column("user_context").and_then(relay_path),
        place,
    };
    Some((Prefix6::try_from((address, len)).ok()?, lease))
}

/// Returns the relay agents that `store-extended-info` keeps. Kea does not store the sender, so the
/// outermost link-address stands for it.
fn relay_path(context: &str) -> Option<RelayPath> {
    let context = user_context(context)?;
    let hops = ["relay-info", "relays"].iter().find_map(|key| context["ISC"][key].as_array())?;
    let mut message = Vec::new();
    (hops.len() <= usize::from(HOP_COUNT_LIMIT) + 1).then_some(())?;
    Writer::append(&mut message, |writer| write_hops(writer, hops)).ok()??;
    let sender = hops.first()?["link"].as_str()?.parse().ok()?;
    RelayPath::new(SocketAddrV6::new(sender, PORT_SERVER, 0, 0), &message)
}

fn write_hops(writer: &mut Writer<'_>, hops: &[Value]) -> Option<()> {
    let (hop, inner) = hops.split_first()?;
    writer.relay_header(&RelayHeader {
        message_type: MessageType::RELAY_FORWARD,
        hop_count: hop["hop"].as_u64()?.try_into().ok()?,
        link_address: hop["link"].as_str()?.parse().ok()?,
        peer_address: hop["peer"].as_str()?.parse().ok()?,
    });
    writer.octets(&hop["options"].as_str().and_then(hexadecimal).unwrap_or_default());
    match inner {
        [] => Some(()),
        _ => writer.nested(OptionCode::RELAY_MESSAGE, |writer| write_hops(writer, inner)),
    }
}
