//! Finds the lifetimes and the options for one client. The nearest level that has a value counts:
//! reservation, host, classes, pool, subnet, the whole cluster. The conditional settings of a level
//! come before its others.

use super::allocation::Choice;
use super::classes::Inputs;
use super::http_boot::missing_vendor_class;
use super::request::Request;
use crate::allocation::contested::uncontested;
use crate::context::DecisionContext;
use crate::policy::computed;
use crate::policy::vendor_options::{self, VendorValue};
use replication_ledger::{
    ClientKey, Conditional6, LedgerView, LifetimeOverrides, Lifetimes, OptionValue6, Sending,
};
use server_wire::VendorOption;
use server_wire::v6::OptionCode;
use std::borrow::Cow;

/// Returns the lifetimes that the client is told.
// [AV-S6] Without a quorum, the limit bounds the valid lifetime, however long the committed one is.
pub(super) fn lifetimes<V: LedgerView>(
    request: &Request<'_>,
    client: &ClientKey,
    choice: &Choice<'_>,
    context: &DecisionContext<'_, V>,
) -> Lifetimes {
    let of_classes = request.classes.of(request.settings).map(|class| class.ipv6.lifetimes);
    let valid_seconds = request.host.and_then(|host| host.ipv6.as_ref()?.valid_seconds);
    let preferred_seconds = valid_seconds.map(|seconds| seconds.div_ceil(2));
    let of_host = LifetimeOverrides { valid_seconds, preferred_seconds };
    let of_some = |level| fulfilled(request, level).map(|when| when.lifetimes);
    let of_pool = choice
        .pool
        .into_iter()
        .flat_map(|pool| of_some(&pool.rules.conditionals).chain([pool.rules.lifetimes]));
    let levels = of_classes.chain(of_pool).chain(of_some(&choice.subnet.conditionals));
    let configured = levels.fold(of_host, LifetimeOverrides::or).within(choice.subnet.lifetimes);
    let valid_seconds = match choice.reservation {
        Some(_) => configured.valid_seconds,
        None => uncontested(configured.valid_seconds, choice.key, client, context),
    };
    let valid_seconds = valid_seconds.min(request.admission.lease_seconds_max(request.host));
    at_most(configured, valid_seconds.min(context.view.valid_limit_seconds().unwrap_or(u32::MAX)))
}

fn fulfilled<'m>(
    request: &Request<'_>,
    level: &'m [Conditional6],
) -> impl Iterator<Item = &'m Conditional6> {
    level.iter().filter(|when| super::classes::holds(&when.condition, request, request.classes))
}

/// Cuts both lifetimes.
// [V-39] The preferred lifetime is at most the valid one.
pub(super) fn at_most(lifetimes: Lifetimes, seconds: u32) -> Lifetimes {
    let valid_seconds = Some(lifetimes.valid_seconds.min(seconds));
    LifetimeOverrides { valid_seconds, preferred_seconds: None }.within(lifetimes)
}

/// Returns the options for a client that gets these leases.
// [V-42] It gets those that it requests, and those that the operator forces.
pub(super) fn options<'c, 'm: 'c>(
    request: &Request<'m>,
    leases: impl Iterator<Item = &'c Choice<'m>> + Clone,
) -> Vec<Cow<'m, OptionValue6>> {
    let (link, requested) = (request.link, request.message.requested());
    let subnet =
        leases.clone().min_by_key(|it| !it.prefix.is_address()).map_or(link.named, |it| it.subnet);
    let address = leases.clone().map(|lease| lease.prefix).find(|prefix| prefix.is_address());
    let inputs = Inputs::for_reply(request, address.map(|prefix| prefix.address));
    let of_some = |level| fulfilled(request, level).map(|when| &when.options[..]);
    let pools = leases.filter_map(|choice| Some(choice.pool?.rules));
    let levels = (request.reservations.iter().map(|&it| &it.options[..]))
        .chain(request.host.and_then(|host| Some(&host.ipv6.as_ref()?.options[..])))
        .chain(request.classes.of(request.settings).map(|class| &class.ipv6.options[..]))
        .chain(pools.flat_map(|rules| of_some(&rules.conditionals).chain([&rules.options[..]])))
        .chain(of_some(&subnet.conditionals))
        .chain([&subnet.options[..], &link.settings.options[..]]);
    let mut found: Vec<Cow<'m, OptionValue6>> = Vec::new();
    let mut merging_levels = Vec::new();
    for level in levels {
        if request.settings.merges_vendor_options && level.iter().any(is_vendor_option) {
            merging_levels.push(level);
        }
        let nearer_len = found.len();
        for option in level {
            let (nearer, same_level) = found.split_at(nearer_len);
            let inheriting = same_level.last().filter(|it| it.merges);
            if !nearer.iter().chain(inheriting).any(|nearer| replaces(nearer, option)) {
                found.push(Cow::Borrowed(option));
            }
        }
    }
    let is_sent = |option: &OptionValue6| match option.sending {
        Sending::Usual => requested.clone().any(|code| code.0 == option.code),
        Sending::Always => true,
        Sending::Never => false,
    };
    for option in &mut found {
        let vendor = is_vendor_option(option).then_some(VendorOption::V6);
        if vendor.is_none() && option.computed.is_empty() || !is_sent(option) {
            continue;
        }
        let merged =
            vendor.and_then(|_| merged_vendor_option(request, option, &merging_levels, &inputs));
        if let Some(data) = merged {
            option.to_mut().data = data.into();
        } else if !option.computed.is_empty() {
            *option = Cow::Owned(with_results(option, vendor, &inputs));
        }
    }
    let vendor_class = missing_vendor_class(request.message, found.iter().map(|option| &**option));
    found.extend(vendor_class.map(Cow::Borrowed));
    found.retain(|option| is_sent(option));
    found
}

/// Returns the option with its computed parts. Without a result, it is not sent.
fn with_results(
    option: &OptionValue6,
    vendor: Option<VendorOption>,
    inputs: &Inputs<'_, '_>,
) -> OptionValue6 {
    let data = computed::option(&option.data, &option.computed, vendor, inputs);
    let sending = if data.is_some() { option.sending } else { Sending::Never };
    OptionValue6 { sending, ..OptionValue6::new(option.code, data.unwrap_or_default()) }
}

fn is_vendor_option(option: &OptionValue6) -> bool {
    OptionCode(option.code) == OptionCode::VENDOR_OPTS
}

/// Merges the values that these levels have for the enterprise of `nearest`.
fn merged_vendor_option(
    request: &Request<'_>,
    nearest: &OptionValue6,
    levels: &[&[OptionValue6]],
    inputs: &Inputs<'_, '_>,
) -> Option<Vec<u8>> {
    let host = request.host.and_then(|host| host.ipv6.as_ref());
    let values = levels.iter().flat_map(|&level| {
        let host = host.filter(|host| std::ptr::eq(&host.options[..], level));
        let host_source = host.map(|host| &*host.options_source);
        let of_enterprise = level.iter().filter(|it| replaces(nearest, it));
        // A shared network's `send = "never"` is sorted before the values of its subnet.
        let never = level.iter().filter(|it| is_vendor_option(it) && it.sending == Sending::Never);
        let options = of_enterprise.chain(never);
        options.map(move |OptionValue6 { data, computed, merges, .. }| VendorValue {
            data,
            computed,
            merges: *merges,
            host_source,
        })
    });
    vendor_options::merged(VendorOption::V6, values, Some(inputs))
}

// [V-43] Vendor-specific Information is replaced for each enterprise number. Every other
// option comes from one level.
fn replaces(nearer: &OptionValue6, other: &OptionValue6) -> bool {
    let is_of_another_vendor = is_vendor_option(nearer)
        && nearer.sending != Sending::Never
        && nearer.data.first_chunk::<4>() != other.data.first_chunk();
    nearer.code == other.code && !is_of_another_vendor
}
