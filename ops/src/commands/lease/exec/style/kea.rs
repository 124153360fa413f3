//! The calling convention of Kea's `run_script` hook library.

use super::Call;
use super::lease::Lease;
use replication_ledger::Octets;

/// The names of a DHCPv4 message and of its DHCPv6 counterpart.
type Message = (&'static str, &'static str);
const REQUEST: Message = ("DHCPREQUEST", "REQUEST");
const RENEW: Message = ("DHCPREQUEST", "RENEW");
const RELEASE: Message = ("DHCPRELEASE", "RELEASE");
const DECLINE: Message = ("DHCPDECLINE", "DECLINE");

pub(super) fn calls(lease: &Lease<'_>) -> Vec<Call> {
    if let Some(previous) = &lease.previous_name {
        if hostname(lease, previous) == hostname(lease, lease.name()) {
            return Vec::new();
        }
        let calls = [renewed(lease), committed(lease)];
        return calls.map(|call| with_query(call, lease, RENEW)).into();
    }
    match lease.reason {
        None => vec![with_query(committed(lease), lease, REQUEST)],
        Some("expired") => {
            let mut call = single(lease, "expire");
            call.set("REMOVE", [("LEASE", text(false))]);
            vec![call]
        }
        Some("declined") => vec![with_query(single(lease, "decline"), lease, DECLINE)],
        // Kea reports a release at both hook points, and scripts use either.
        Some(_) => [single(lease, "release"), committed(lease)]
            .map(|call| with_query(call, lease, RELEASE))
            .into(),
    }
}

fn version(lease: &Lease<'_>) -> u8 {
    if lease.is_ipv6() { 6 } else { 4 }
}

fn committed(lease: &Lease<'_>) -> Call {
    let version = version(lease);
    let (new, deleted) = (format!("LEASES{version}"), format!("DELETED_LEASES{version}"));
    let (used, empty) = if lease.reason.is_none() { (new, deleted) } else { (deleted, new) };
    let mut call = describe(lease, format!("leases{version}_committed"), &format!("{used}_AT0"));
    call.set(&used, [("SIZE", text(1))]);
    call.set(&empty, [("SIZE", text(0))]);
    call
}

fn renewed(lease: &Lease<'_>) -> Call {
    let mut call = single(lease, "renew");
    match lease.iaid {
        Some(iaid) => call.set("PKT6_IA", [("IAID", text(iaid))]),
        None => {
            call.set("SUBNET4", [("ID", text(lease.details.subnet_id.unwrap_or(0)))]);
            call.set("PKT4", [("CLIENT_ID", or_empty(lease.client_id.as_ref()))]);
            call.set("PKT4", hardware(lease));
        }
    }
    call
}

fn single(lease: &Lease<'_>, verb: &str) -> Call {
    let version = version(lease);
    describe(lease, format!("lease{version}_{verb}"), &format!("LEASE{version}"))
}

fn describe(lease: &Lease<'_>, hook_point: String, prefix: &str) -> Call {
    let mut call = Call { arguments: vec![hook_point], ..Call::default() };
    let (address, length, kind) = match lease.address.split_once('/') {
        Some((address, length)) => (address, length, "IA_PD"),
        None => (lease.address.as_str(), "128", "IA_NA"),
    };
    let common = [
        ("ADDRESS", text(address)),
        ("CLTT", text(lease.begin)),
        ("HOSTNAME", text(hostname(lease, lease.name()))),
        ("STATE", text("default")),
        ("SUBNET_ID", text(lease.details.subnet_id.unwrap_or(0))),
        ("VALID_LIFETIME", text(lease.details.lease_seconds)),
        (if lease.is_ipv6() { "DUID" } else { "CLIENT_ID" }, or_empty(lease.client_id.as_ref())),
    ];
    call.set(prefix, common);
    call.set(prefix, hardware(lease));
    if let Some(iaid) = lease.iaid {
        let ipv6 = [
            ("IAID", text(iaid)),
            ("PREFERRED_LIFETIME", or_empty(lease.details.preferred_seconds)),
            ("PREFIX_LEN", text(length)),
            ("TYPE", text(kind)),
        ];
        call.set(prefix, ipv6);
    }
    call
}

/// Adds what the lease records about the client's message.
fn with_query(mut call: Call, lease: &Lease<'_>, (type4, type6): Message) -> Call {
    if lease.is_ipv6() {
        call.set("QUERY6", [("TYPE", text(type6)), ("CLIENT_ID", lease.client_id.clone())]);
        return call;
    }
    let query = [
        ("TYPE", text(type4)),
        ("GIADDR", text(lease.relay.as_deref().unwrap_or("0.0.0.0"))),
        ("RELAYED", text(lease.relay.is_some())),
        ("OPTION_82", option(Some(&lease.option82))),
        ("OPTION_82_SUB_OPTION_1", option(lease.relay_sub_option(1))),
        ("OPTION_82_SUB_OPTION_2", option(lease.relay_sub_option(2))),
    ];
    call.set("QUERY4", query);
    call.set("QUERY4", hardware(lease));
    call
}

fn hardware(lease: &Lease<'_>) -> [(&'static str, Option<String>); 2] {
    let (kind, address) = lease.hardware.unzip();
    [("HWADDR", or_empty(address)), ("HWADDR_TYPE", or_empty(kind))]
}

/// Applies Kea's default `hostname-char-set`. Unlike Kea, it also removes leading hyphens and dots,
/// with which a name could pass for an option or a parent directory.
fn hostname(lease: &Lease<'_>, name: &[u8]) -> String {
    let kept = name.iter().filter(|it| it.is_ascii_alphanumeric() || b".-".contains(it));
    let kept = kept.skip_while(|it| !it.is_ascii_alphanumeric());
    let mut name: String = kept.map(|it| char::from(it.to_ascii_lowercase())).collect();
    if lease.is_ipv6() && !name.is_empty() && !name.ends_with('.') {
        name.push('.');
    }
    name
}

fn option(value: Option<&[u8]>) -> Option<String> {
    let hex = |value| format!("0x{}", Octets::from(value).to_string().to_uppercase());
    or_empty(value.filter(|value| !value.is_empty()).map(hex))
}

fn text(value: impl ToString) -> Option<String> {
    Some(value.to_string())
}

/// Kea sets a variable without a value to the empty string.
fn or_empty(value: Option<impl ToString>) -> Option<String> {
    value.map_or(text(""), text)
}
