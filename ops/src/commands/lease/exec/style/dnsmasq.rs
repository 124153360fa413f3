//! The calling convention of dnsmasq's `--dhcp-script`.

use super::Call;
use super::lease::{ETHERNET, Lease};
use ops_config::value::identifier_text;

const LABEL_LEN_MAX: usize = 63;

pub(super) fn calls(lease: &Lease<'_>, now: u64) -> Vec<Call> {
    let first_label = |name| hostname(name, b".\0");
    let name = first_label(lease.name());
    let Some(previous) = &lease.previous_name else {
        let action = if lease.reason.is_none() { "add" } else { "del" };
        return vec![call(lease, action, name, now)];
    };
    let previous = first_label(previous);
    if previous == name {
        return Vec::new();
    }
    // dnsmasq withdraws the former name in a call of its own.
    let withdrawal = previous.map(|previous| {
        let mut call = call(lease, "old", None, now);
        call.set("DNSMASQ", [("OLD_HOSTNAME", Some(previous))]);
        call
    });
    withdrawal.into_iter().chain([call(lease, "old", name, now)]).collect()
}

fn call(lease: &Lease<'_>, action: &str, name: Option<String>, now: u64) -> Call {
    let mac = lease.hardware.map(|hardware| match hardware {
        (ETHERNET, address) if !address.is_empty() => address.to_owned(),
        (kind, address) => format!("{kind:02x}-{address}"),
    });
    let (client, other_identifier) = match lease.is_ipv6() {
        true => (lease.client_id.clone(), ("MAC", mac)),
        false => (mac, ("CLIENT_ID", lease.client_id.clone())),
    };
    let mut arguments = vec![action.to_owned(), client.unwrap_or_default(), lease.address.clone()];
    arguments.extend(name);
    let expires = match lease.details.lease_seconds {
        u32::MAX => 0,
        seconds => lease.begin + u64::from(seconds),
    };
    let remaining = expires.checked_sub(now).filter(|_| lease.reason.is_none());
    let sub_option = |code| lease.relay_sub_option(code).map(identifier_text);
    let mut call = Call { arguments, ..Call::default() };
    let variables = [
        other_identifier,
        ("IAID", lease.iaid.map(|iaid| iaid.to_string())),
        ("LEASE_EXPIRES", Some(expires.to_string())),
        ("TIME_REMAINING", remaining.map(|seconds| seconds.to_string())),
        ("SUPPLIED_HOSTNAME", hostname(&lease.supplied_name, b"\0")),
        ("RELAY_ADDRESS", lease.relay.clone()),
        ("CIRCUIT_ID", sub_option(1)),
        ("REMOTE_ID", sub_option(2)),
        ("SUBSCRIBER_ID", sub_option(6)),
    ];
    call.set("DNSMASQ", variables);
    call
}

/// Returns the name up to one of the `terminators`, if that is a valid hostname.
fn hostname(name: &[u8], terminators: &[u8]) -> Option<String> {
    let name = name.split(|octet| terminators.contains(octet)).next()?;
    let is_valid = name.first()?.is_ascii_alphanumeric()
        && name.split(|octet| *octet == b'.').all(|label| label.len() <= LABEL_LEN_MAX)
        && name.iter().all(|octet| octet.is_ascii_alphanumeric() || b"-_.".contains(octet));
    is_valid.then(|| String::from_utf8_lossy(name).into_owned())
}
