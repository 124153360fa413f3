//! What relay agents said about a client, as Kea keeps it with `store-extended-info`.

use crate::reply::plain_hex;
use replication_ledger::{Binding, PathHop};
use serde_json::{Value, json};
use server_wire::v6::OptionCode;

/// The sub-options of option 82 that Kea also lists by name (RFC 3046, RFC 6925).
const NAMED_SUB_OPTIONS: [(&str, u8); 2] = [("remote-id", 2), ("relay-id", 12)];
const NAMED_OPTIONS6: [(&str, OptionCode); 2] =
    [("remote-id", OptionCode::REMOTE_ID), ("relay-id", OptionCode::RELAY_ID)];

/// Returns the `user-context` of a lease. `None` if no relay agent added anything.
pub(super) fn user_context(binding: &Binding) -> Option<Value> {
    let stored = match binding.ipv6() {
        None => json!({ "relay-agent-info": option_82(binding)? }),
        Some(lease) => {
            let hops = Vec::from_iter(lease.path().hops().map(hop));
            (!hops.is_empty()).then(|| json!({ "relay-info": hops }))?
        }
    };
    Some(json!({ "ISC": stored }))
}

fn option_82(binding: &Binding) -> Option<Value> {
    let octets = Some(binding.details.relay_agent_information()).filter(|all| !all.is_empty())?;
    let mut shown = json!({ "sub-options": format!("0x{}", plain_hex(octets)) });
    for (name, code) in NAMED_SUB_OPTIONS {
        add_identifier(&mut shown, name, binding.relay_sub_option(code));
    }
    Some(shown)
}

fn hop(hop: PathHop<'_>) -> Value {
    let mut shown =
        json!({ "hop": hop.hop_count, "link": hop.link_address, "peer": hop.peer_address });
    let mut options =
        Vec::from_iter(hop.options().filter(|(code, _)| *code != OptionCode::RELAY_MESSAGE.0));
    options.sort_by_key(|(code, _)| *code);
    if !options.is_empty() {
        let encoded = options
            .iter()
            .map(|(code, value)| format!("{code:04X}{:04X}{}", value.len(), plain_hex(value)));
        shown["options"] = format!("0x{}", String::from_iter(encoded)).into();
    }
    for (name, code) in NAMED_OPTIONS6 {
        add_identifier(&mut shown, name, hop.option(code.0));
    }
    shown
}

fn add_identifier(shown: &mut Value, name: &str, octets: Option<&[u8]>) {
    if let Some(octets) = octets.filter(|octets| !octets.is_empty()) {
        shown[name] = plain_hex(octets).into();
    }
}
