//! Compares the options and timers of two DHCPv6 replies by their meaning.

use super::{Case, summary};
use crate::cause::{ABSENT, Cause, Difference};
use crate::{dns_name, lease_times};
use replication_ledger::Prefix6;
use server_wire::VendorOption;
use server_wire::options::format::hexadecimal;
use server_wire::v6::{Ia, Message, MessageType, OptionCode, Options};
use std::collections::{BTreeMap, BTreeSet};

/// Options that belong to the protocol, or that have their own comparison.
const NOT_CONFIGURATION: [OptionCode; 10] = [
    OptionCode::CLIENT_ID,
    OptionCode::SERVER_ID,
    OptionCode::IA_NA,
    OptionCode::IA_TA,
    OptionCode::IA_PD,
    OptionCode::STATUS_CODE,
    OptionCode::RAPID_COMMIT,
    OptionCode::AUTHENTICATION,
    OptionCode::RECONFIGURE_ACCEPT,
    OptionCode::CLIENT_FQDN,
];

/// IRT_DEFAULT of RFC 9915 section 7.6.
const DEFAULT_REFRESH_SECONDS: u32 = 86_400;

pub(crate) fn name(code: OptionCode) -> String {
    code.definition().map_or_else(|| code.0.to_string(), |row| format!("{} ({})", row.name, code.0))
}

fn text(code: OptionCode, values: &[&[u8]]) -> String {
    let print = |value: &&[u8]| match code.definition() {
        Some(definition) => definition.format.print_text(value).join(", "),
        None => hexadecimal(value),
    };
    match values {
        [] => ABSENT.to_owned(),
        _ => Vec::from_iter(values.iter().map(print)).join("; "),
    }
}

/// Returns the options that configure the client, without those that it ignores or assumes.
fn configuration<'a>(
    request: &Message<'_>,
    reply: &Message<'a>,
) -> BTreeMap<OptionCode, Vec<&'a [u8]>> {
    let counts = |(code, value): &(OptionCode, &[u8])| match *code {
        OptionCode::PREFERENCE => reply.message_type == MessageType::ADVERTISE && **value != [0],
        OptionCode::INFORMATION_REFRESH_TIME => {
            request.message_type == MessageType::INFORMATION_REQUEST
                && **value != DEFAULT_REFRESH_SECONDS.to_be_bytes()
        }
        // Leasehold assigns no temporary addresses. The options follow the IAID.
        OptionCode::IA_TA => Options::decode(value.get(4..).unwrap_or_default())
            .is_ok_and(|options| options.leases().next().is_some()),
        code => !NOT_CONFIGURATION.contains(&code),
    };
    let mut options: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for (code, value) in reply.options.iter().filter(counts) {
        options.entry(code).or_default().push(value);
    }
    options
}

/// Returns the sub-options of all enterprises. `None` if a value is malformed.
fn vendor_options<'a>(values: &[&'a [u8]]) -> Option<BTreeSet<(u32, &'a [u8])>> {
    let mut found = BTreeSet::new();
    for value in values {
        for (enterprise, sub_options) in VendorOption::V6.decode(value)? {
            found.extend(sub_options.into_values().map(|sub_option| (enterprise, sub_option)));
        }
    }
    Some(found)
}

pub(super) fn compare(
    request: &Message<'_>,
    old: &Message<'_>,
    new: &Message<'_>,
) -> Vec<Difference> {
    let mut differences = Vec::new();
    if old.message_type != new.message_type {
        let name = name(OptionCode::RAPID_COMMIT);
        differences.push(Difference::new(Cause::Option, name, old.message_type, new.message_type));
    }
    let [before, after] = [old, new].map(|reply| reply.client_fqdn().map(|fqdn| fqdn.to_v4()));
    differences.extend(dns_name::compare(before, after));
    let (old, new) = (configuration(request, old), configuration(request, new));
    for &code in BTreeSet::from_iter(old.keys().chain(new.keys())) {
        let [old, new] =
            [&old, &new].map(|options| options.get(&code).map_or(&[][..], Vec::as_slice));
        let is_reordered = code == OptionCode::VENDOR_OPTS
            && vendor_options(old).is_some_and(|old| Some(old) == vendor_options(new));
        if old == new || is_reordered {
            continue;
        }
        let needs_no_request =
            [OptionCode::PREFERENCE, OptionCode::UNICAST, OptionCode::IA_TA].contains(&code);
        let is_used =
            needs_no_request || request.requests(code) || !old.is_empty() && !new.is_empty();
        let cause = if is_used { Cause::Option } else { Cause::UnrequestedOption };
        differences.push(Difference::new(cause, name(code), text(code, old), text(code, new)));
    }
    differences
}

/// Compares the earliest T1 and T2, at which a client renews all its IAs.
pub(super) fn compare_timers(old: &Message<'_>, new: &Message<'_>) -> Vec<Difference> {
    let compare = |name, timer: fn(Ia<'_>) -> u32| {
        // With 0, the old server left the time to the client.
        let [old, new] =
            [old, new].map(|reply| reply.ias().map(timer).filter(|seconds| *seconds > 0).min());
        lease_times::compare_timer(name, old?, new?)
    };
    [compare("T1", |ia| ia.t1), compare("T2", |ia| ia.t2)].into_iter().flatten().collect()
}

pub(super) fn excluded_prefix(old: Option<Prefix6>, new: Option<Prefix6>) -> Difference {
    let [old, new] =
        [old, new].map(|prefix| prefix.map_or(ABSENT.to_owned(), |prefix| prefix.to_string()));
    Difference::new(Cause::Option, name(OptionCode::PREFIX_EXCLUDE), old, new)
}

/// Compares the replies to a message that asks for no lease.
pub(super) fn compare_stateless(
    case: &Case<'_>,
    old: &Message<'_>,
    new: Option<&Message<'_>>,
    reason: &'static str,
) -> Vec<Difference> {
    let request = &case.request.message;
    let whole =
        |cause, subject| vec![Difference::new(cause, subject, summary(Some(old)), summary(new))];
    let is_accepted = |reply: &Message<'_>| reply.options.status().code.0 == 0;
    match (request.message_type, new) {
        (MessageType::INFORMATION_REQUEST, Some(new)) => compare(request, old, new),
        (MessageType::INFORMATION_REQUEST, None) if configuration(request, old).is_empty() => {
            whole(Cause::BothRefuse, "")
        }
        (MessageType::CONFIRM, Some(new)) => match (is_accepted(old), is_accepted(new)) {
            (true, false) => whole(Cause::Unserved, reason),
            (false, true) => whole(Cause::Refused, ""),
            _ => Vec::new(),
        },
        (MessageType::CONFIRM, None) if !is_accepted(old) => whole(Cause::NoNak, reason),
        (MessageType::RELEASE | MessageType::DECLINE, None) => whole(Cause::IgnoredRelease, reason),
        (_, None) => whole(Cause::Unserved, reason),
        (_, Some(_)) => Vec::new(),
    }
}
