//! Compares the options, boot fields and times of two DHCPv4 replies by their meaning.

use super::type_name;
use crate::cause::{ABSENT, Cause, Difference};
use crate::dns_name;
use crate::lease_times::{self, Circumstances};
use ops_config::value::client_text;
use server_wire::options::format::hexadecimal;
use server_wire::{Format, Message, MessageType, OptionCode, VendorOption, without_nul};
use std::collections::BTreeSet;

/// Options that belong to the protocol, or that have their own comparison.
const NOT_CONFIGURATION: [OptionCode; 14] = [
    OptionCode::REQUESTED_IP_ADDRESS,
    OptionCode::IP_ADDRESS_LEASE_TIME,
    OptionCode::OPTION_OVERLOAD,
    OptionCode::DHCP_MESSAGE_TYPE,
    OptionCode::SERVER_IDENTIFIER,
    OptionCode::PARAMETER_REQUEST_LIST,
    OptionCode::MESSAGE,
    OptionCode::MAXIMUM_DHCP_MESSAGE_SIZE,
    OptionCode::RENEWAL_TIME,
    OptionCode::REBINDING_TIME,
    OptionCode::CLIENT_IDENTIFIER,
    OptionCode::RAPID_COMMIT,
    OptionCode::CLIENT_FQDN,
    OptionCode::RELAY_AGENT_INFORMATION,
];

/// Options whose sub-options may come in any order.
const CONTAINERS: [OptionCode; 3] = [
    OptionCode::VENDOR_SPECIFIC_INFORMATION,
    OptionCode::CABLELABS_CONFIGURATION,
    OptionCode::ETHERBOOT,
];

pub(crate) fn name(code: OptionCode) -> String {
    code.name().map_or_else(|| code.0.to_string(), |name| format!("{name} ({})", code.0))
}

pub(super) fn text(code: OptionCode, value: Option<&[u8]>) -> String {
    match (value, code.definition()) {
        (None, _) => ABSENT.to_owned(),
        (Some(value), Some(definition)) => definition.format.print_text(value).join(", "),
        (Some(value), None) => hexadecimal(value),
    }
}

/// Returns the sub-options sorted by code. `None` if the value has another format.
fn sub_options(mut value: &[u8]) -> Option<Vec<(u8, &[u8])>> {
    let mut found = Vec::new();
    while !matches!(value, [] | [255]) {
        let (&[code, len], rest) = value.split_first_chunk()?;
        let (data, rest) = rest.split_at_checked(len.into())?;
        found.push((code, data));
        value = rest;
    }
    found.sort_by_key(|(code, _)| *code);
    Some(found)
}

pub(super) fn is_equivalent(code: OptionCode, old: &[u8], new: &[u8]) -> bool {
    let vendor_blocks = |value| {
        let mut blocks = VendorOption::V4.decode(value)?;
        blocks.sort();
        Some(blocks)
    };
    old == new
        || match code.definition().map(|definition| definition.format) {
            _ if CONTAINERS.contains(&code) => {
                sub_options(old).is_some_and(|old| Some(old) == sub_options(new))
            }
            _ if code == OptionCode::VI_VENDOR_SPECIFIC => {
                vendor_blocks(old).is_some_and(|old| Some(old) == vendor_blocks(new))
            }
            Some(Format::Text) => without_nul(old) == without_nul(new),
            // Servers compress names differently.
            Some(format @ Format::DomainList) => format.print_text(old) == format.print_text(new),
            _ => false,
        }
}

/// Returns the header field that can carry this option's value.
fn header_field<'a>(reply: &'a Message<'_>, code: OptionCode) -> Option<&'a [u8]> {
    match code {
        OptionCode::TFTP_SERVER_NAME => Some(reply.sname()),
        OptionCode::BOOTFILE_NAME => Some(reply.file()),
        _ => None,
    }
}

/// True if the client loses or learns nothing by an option that only one server sends.
fn is_redundant(
    code: OptionCode,
    value: &[u8],
    request: &Message<'_>,
    other: &Message<'_>,
) -> bool {
    let (value, sent) = (without_nul(value), request.option(code).map(without_nul));
    match code {
        // dnsmasq's offer lacks the reserved name if the client has sent another one.
        OptionCode::HOST_NAME if other.message_type() == Some(MessageType::Offer) => sent.is_some(),
        OptionCode::HOST_NAME | OptionCode::VENDOR_CLASS_IDENTIFIER => {
            sent.is_some_and(|sent| sent.eq_ignore_ascii_case(value))
        }
        // The client has configured its address itself. Kea then omits the mask.
        OptionCode::SUBNET_MASK => request.message_type() == Some(MessageType::Inform),
        _ => header_field(other, code) == Some(value),
    }
}

/// Without a list, a client requests everything.
pub(super) fn is_requested(request: &Message<'_>, code: OptionCode) -> bool {
    let mut list = request.parameter_request_list().peekable();
    list.peek().is_none() || list.any(|requested| requested == code)
}

pub(super) fn compare(
    request: &Message<'_>,
    old: &Message<'_>,
    new: &Message<'_>,
) -> Vec<Difference> {
    let mut differences = compare_boot(old, new);
    if old.message_type() != new.message_type() {
        let name = name(OptionCode::RAPID_COMMIT);
        differences.push(Difference::new(Cause::Option, name, type_name(old), type_name(new)));
    }
    differences.extend(dns_name::compare(old.client_fqdn(), new.client_fqdn()));
    let codes = old.options().iter().chain(new.options().iter()).map(|(code, _)| code);
    for code in BTreeSet::from_iter(codes.filter(|code| !NOT_CONFIGURATION.contains(code))) {
        let values = (old.option(code), new.option(code));
        let cause = match values {
            (Some(old), Some(new)) if is_equivalent(code, old, new) => continue,
            (Some(_), Some(_)) => Cause::Option,
            (Some(value), None) if is_redundant(code, value, request, new) => continue,
            (None, Some(value)) if is_redundant(code, value, request, old) => continue,
            _ if is_requested(request, code) => Cause::Option,
            _ => Cause::UnrequestedOption,
        };
        let (old, new) = (text(code, values.0), text(code, values.1));
        differences.push(Difference::new(cause, name(code), old, new));
    }
    differences
}

fn compare_boot(old: &Message<'_>, new: &Message<'_>) -> Vec<Difference> {
    let mut differences = Vec::new();
    let fields = [("file", OptionCode::BOOTFILE_NAME), ("sname", OptionCode::TFTP_SERVER_NAME)];
    for (name, code) in fields {
        let [before, after] = [old, new].map(|reply| header_field(reply, code).unwrap_or_default());
        // dnsmasq moves the field into the option if the client requests that.
        let has_moved = before.is_empty() && old.option(code).map(without_nul) == Some(after);
        if before != after && !has_moved {
            let text = |value| client_text(value).unwrap_or_else(|| ABSENT.to_owned());
            differences.push(Difference::new(Cause::Boot, name, text(before), text(after)));
        }
    }
    let (before, after) = (old.header.siaddr, new.header.siaddr);
    // Some servers put their own address there, even if there is nothing to boot.
    let is_unused = after.is_unspecified()
        && old.server_identifier() == Some(before)
        && old.file().is_empty()
        && old.option(OptionCode::BOOTFILE_NAME).is_none();
    if before != after && !is_unused {
        differences.push(Difference::new(Cause::Boot, "next server", before, after));
    }
    differences
}

pub(super) fn compare_times(
    old: &Message<'_>,
    new: &Message<'_>,
    circumstances: Circumstances,
) -> Vec<Difference> {
    let [before, after] = [old, new].map(|reply| reply.lease_time_seconds().unwrap_or(u32::MAX));
    if let Some(difference) = lease_times::compare("lease time", before, after, circumstances) {
        return vec![difference];
    }
    // The defaults are those of RFC 2131 section 4.4.5.
    let timers = [
        ("T1", OptionCode::RENEWAL_TIME, before / 2),
        ("T2", OptionCode::REBINDING_TIME, before - before / 8),
    ];
    let compare = |(name, code, default)| {
        let [old, new] = [old, new].map(|reply| {
            reply
                .u32_option(code)
                .filter(|seconds| (1..before).contains(seconds))
                .unwrap_or(default)
        });
        lease_times::compare_timer(name, old, new)
    };
    timers.into_iter().filter(|_| before != u32::MAX).filter_map(compare).collect()
}
