//! Log lines in the form of `dhcpd -6`.

use replication_ledger::Prefix6;
use server_rules::v6::Intent;
use server_wire::v6::{Message, MessageType};

/// Returns a line for each lease that a decision offers, grants or ends.
pub(super) fn of(intent: &Intent<'_>, message: &Message<'_>) -> Vec<String> {
    let octets = message.client_id.unwrap_or_default().iter().map(|octet| format!("{octet:02x}"));
    let duid = &Vec::from_iter(octets).join(":");
    match intent {
        Intent::Drop(_) => Vec::new(),
        Intent::Reply(plan) => {
            let reply = if plan.summary().has_lease { "Reply" } else { "Advertise" };
            plan.leases().map(|lease| of_lease(reply, duid, lease)).collect()
        }
        Intent::Promise { reply, .. } => {
            let ends = reply.ended().iter().map(|lease| of_end(message.message_type, duid, *lease));
            reply.leases().map(|lease| of_lease("Reply", duid, lease)).chain(ends).collect()
        }
    }
}

fn of_lease(reply: &str, duid: &str, (lease, iaid, seconds): (Prefix6, u32, u32)) -> String {
    let lease = match lease.is_address() {
        true => format!("NA: address {}", lease.address),
        false => format!("PD: address {lease}"),
    };
    // dhcpd prints it with a sign.
    let iaid = iaid.cast_signed();
    format!("{reply} {lease} to client with duid {duid} iaid = {iaid} valid for {seconds} seconds")
}

fn of_end(message_type: MessageType, duid: &str, lease: Prefix6) -> String {
    let address = lease.address;
    match message_type {
        MessageType::DECLINE => {
            format!("Client {duid} reports address {address} is already in use by another host!")
        }
        _ if lease.is_address() => format!("Client {duid} releases address {address}"),
        _ => format!("Client {duid} releases prefix {lease}"),
    }
}
