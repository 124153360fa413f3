//! Writes option 45, which describes one client (RFC 5007 section 4.4.2).

use super::client::Lease;
use crate::leasequery::binding_options::PermittedOptions;
use crate::leasequery::times::ReportedTimes;
use replication_ledger::{
    Binding, BindingState, Globals, LeaseKey, LedgerView, Present, REPLY_SECONDS, Sending,
    Settings6, Timestamp, VpnNumber,
};
use server_wire::OptionCode as OptionCode4;
use server_wire::options::o119_domain_search::encode_name;
use server_wire::v6::{IaLease, OptionCode, Writer};

/// Options of relay agents that a requestor may ask for without the whole relay data.
const OF_THE_LINE: [OptionCode; 5] = [
    OptionCode::INTERFACE_ID,
    OptionCode::REMOTE_ID,
    OptionCode::SUBSCRIBER_ID,
    OptionCode::RELAY_ID,
    OptionCode::CLIENT_LINKLAYER_ADDRESS,
];

/// [Y-08] Each of these is returned if the operator permits its DHCPv4 counterpart. All other
/// configured options count as sensitive.
const COUNTERPARTS: [(OptionCode, OptionCode4); 4] = [
    (OptionCode::CLIENT_FQDN, OptionCode4::HOST_NAME),
    (OptionCode::DNS_SERVERS, OptionCode4::DOMAIN_NAME_SERVERS),
    (OptionCode::DOMAIN_LIST, OptionCode4::DOMAIN_NAME),
    (OptionCode::NTP_SERVER, OptionCode4::NTP_SERVERS),
];

/// The configuration and the times for one message.
#[derive(Clone, Debug)]
pub(super) struct Moment<'v> {
    globals: &'v Globals,
    permitted: PermittedOptions,
    now: Present,
    /// The newest transaction of the leases.
    last_transaction: Timestamp,
    /// The leases that end later than their bindings say, with these ends.
    later_ends: Vec<(LeaseKey, Timestamp)>,
}

impl<'v> Moment<'v> {
    pub(super) fn new(view: &'v impl LedgerView, now: Present, leases: &[Lease<'_>]) -> Moment<'v> {
        let globals = view.globals();
        let (mut last_transaction, mut later_ends) = (None, Vec::new());
        for Lease { binding, .. } in leases {
            let times = ReportedTimes::of(binding, view, now);
            last_transaction = last_transaction.max(Some(times.last_transaction));
            if times.until > binding.until {
                later_ends.push((binding.address, times.until));
            }
        }
        Moment {
            globals,
            permitted: PermittedOptions::from_settings(&globals.settings.leasequery),
            now,
            last_transaction: last_transaction.unwrap_or(now.wall),
            later_ends,
        }
    }

    fn end_of(&self, binding: &Binding) -> Timestamp {
        let later = self.later_ends.iter().find(|(address, _)| *address == binding.address);
        later.map_or(binding.until, |(_, until)| *until)
    }

    fn permits(&self, code: OptionCode) -> bool {
        COUNTERPARTS.iter().any(|(own, other)| *own == code && self.permitted.contains(*other))
    }

    /// Returns the value of the VSS option for a lease outside the global VPN.
    pub(super) fn vss(&self, lease: Lease<'v>) -> Option<&'v [u8]> {
        let vpn = Some(lease.details.vpn()).filter(|vpn| *vpn != VpnNumber::GLOBAL)?;
        self.globals.vpns.get(&vpn).map(|identifier| &identifier[..])
    }
}

/// Writes these leases of one client, with the requested options. Without leases, writes nothing.
// [Y-06]
pub(super) fn write(
    writer: &mut Writer<'_>,
    leases: &[Lease<'_>],
    requested: &[OptionCode],
    moment: &Moment<'_>,
) {
    let Some(&newest) = leases.iter().max_by_key(|lease| lease.binding.cltt) else { return };
    // Only the answer to a single query by DUID can have several lines. It then names none.
    let has_line = leases.iter().all(|lease| lease.shares_line(newest));
    writer.nested(OptionCode::CLIENT_DATA, |writer| {
        writer.option(OptionCode::CLIENT_ID, newest.details.duid());
        for &lease in leases {
            let is_deprecated = lease.is_deprecated(leases, &moment.globals.settings.ipv6);
            write_lease(writer, lease, is_deprecated, requested, moment);
        }
        writer.option(
            OptionCode::CLT_TIME,
            &seconds_between(moment.last_transaction, moment.now.wall).to_be_bytes(),
        );
        for &code in requested {
            match code {
                OptionCode::LQ_RELAY_DATA if has_line => write_relay_data(writer, newest),
                _ if OF_THE_LINE.contains(&code) && has_line => newest
                    .relay_option(code)
                    .into_iter()
                    .for_each(|value| writer.option(code, value)),
                _ if !moment.permits(code) => {}
                OptionCode::CLIENT_FQDN => write_name(writer, leases),
                _ => write_configured(writer, code, newest, &moment.globals.settings.ipv6),
            }
        }
    });
}

/// Writes a lease with the lifetimes that are left. They are zero if it has ended.
fn write_lease(
    writer: &mut Writer<'_>,
    lease: Lease<'_>,
    is_deprecated: bool,
    requested: &[OptionCode],
    moment: &Moment<'_>,
) {
    let (Lease { binding, details }, now) = (lease, moment.now);
    // Lifetimes run with the lease clock.
    let granted = binding.cltt.log_time();
    let elapsed = seconds_between(now.deadline(granted), now.wall);
    // [AV-S5] The promise lasts longer than the client was told.
    let until = moment.end_of(binding);
    let told = until.lease_seconds_left(granted).saturating_sub(REPLY_SECONDS);
    let runs = binding.state == BindingState::Active && until > now.lease;
    let valid = if runs { told.saturating_sub(elapsed).max(1) } else { 0 };
    let preferred = if is_deprecated { 0 } else { details.preferred_seconds };
    let preferred = preferred.saturating_sub(elapsed).min(valid);
    let prefix = details.prefix;
    let option = match prefix.is_address() {
        true => IaLease::address(prefix.address),
        false => IaLease::prefix(prefix.address, prefix.len),
    };
    let excluded = || {
        let link = moment
            .globals
            .settings
            .ipv6
            .prefix_pool_of(details.vpn(), prefix)?
            .link_prefix(prefix)?;
        Some((link.address, link.len))
    };
    let excluded = requested.contains(&OptionCode::PREFIX_EXCLUDE).then(excluded).flatten();
    writer.lease_excluding(&option.lasting(preferred, valid), excluded);
}

// [Y-07] A direct client has none.
fn write_relay_data(writer: &mut Writer<'_>, lease: Lease<'_>) {
    let (sender, path) = (lease.details.path().sender(), lease.details.path().to_path());
    if let Some(sender) = sender.filter(|_| !path.relay_message().is_empty()) {
        writer.relay_data(*sender.ip(), path.relay_message());
    }
}

fn write_name(writer: &mut Writer<'_>, leases: &[Lease<'_>]) {
    let mut names =
        leases.iter().filter_map(|lease| str::from_utf8(lease.details.host_name()).ok());
    let Some(name) = names.find(|name| !name.is_empty()) else { return };
    // The first octet has the flags, which are not stored.
    let mut value = vec![0];
    if encode_name(name, &mut value).is_some() {
        writer.option(OptionCode::CLIENT_FQDN, &value);
    }
}

/// Writes the value that the lease's reservation, pool or subnet has, or that for all clients.
fn write_configured(
    writer: &mut Writer<'_>,
    code: OptionCode,
    lease: Lease<'_>,
    settings: &Settings6,
) {
    let (subnet, prefix) = (lease.subnet(settings), lease.details.prefix);
    let levels = [
        subnet.and_then(|subnet| subnet.reservation_of(prefix.address)).map(|it| &it.options),
        subnet.and_then(|subnet| subnet.pool_of(prefix.address)).map(|it| &it.rules.options),
        settings.prefix_pool_of(lease.details.vpn(), prefix).map(|it| &it.rules.options),
        subnet.map(|it| &it.options),
        Some(&settings.options),
    ];
    let mut values = levels.into_iter().flatten().flatten().filter(|value| value.code == code.0);
    let is_sent = values.clone().all(|value| value.sending != Sending::Never);
    // A computed value needs the client's message, which the lease does not store.
    if let Some(value) = values.next().filter(|value| is_sent && value.computed.is_empty()) {
        writer.option(code, &value.data);
    }
}

/// Counts in whole seconds, as the base time does. So all members report the same times.
fn seconds_between(earlier: Timestamp, later: Timestamp) -> u32 {
    u32::try_from(later.seconds().saturating_sub(earlier.seconds())).unwrap_or(u32::MAX)
}
