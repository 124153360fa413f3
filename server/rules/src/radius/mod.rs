//! Decides whether a client on a link with RADIUS is served, and whether RADIUS must be asked.
//!
//! An Access-Accept is stored as a host, so a known subscriber is served like any other host and
//! never waits. For a client without one, the decision leaves a [`Query`] in [`RadiusChecks`]. The
//! packet path hands it to `server-radius`, which decides the message again when it has an answer.

mod checks;
mod subscriber;
#[cfg(test)]
mod tests;

pub use checks::{Availability, RadiusChecks};
pub use subscriber::{Subscriber, SubscriberId, radius_host_of_lease};

use crate::allocation::offers::Offers;
use crate::context::DecisionContext;
use crate::limits::{
    RADIUS_ADDRESS_WAIT_SECONDS, RADIUS_PROVISIONAL_SECONDS, RADIUS_RETRY_SECONDS,
};
use crate::why::drop_reason::DropReason;
use crate::why::radius_note::RadiusNote;
use replication_ledger::{
    HardwareAddress, Host, HostKey, HostScope, LedgerView, Ownership, RadiusSettings, Settings,
    VpnNumber,
};

/// Work that a decision leaves for `server-radius`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Query {
    /// The key of the subscriber in [`RadiusChecks`].
    pub id: SubscriberId,
    /// The subscriber.
    pub subscriber: Subscriber,
    /// The reason.
    pub kind: QueryKind,
}

/// The reason for a [`Query`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QueryKind {
    /// The client has no host yet.
    New,
    /// The last answer for its host is too old. The message does not wait.
    Recheck,
    /// The address of its host becomes assignable in a moment. RADIUS is not asked.
    AwaitAddress,
}

/// A client on a link whose subscribers RADIUS authorizes.
pub(crate) struct Applicant<'a> {
    pub(crate) vpn: VpnNumber,
    /// The lowest subnet of the link.
    pub(crate) link: HostScope,
    /// `None` if the message lacks the identifier that `user_name` selects.
    pub(crate) key: Option<HostKey<'a>>,
    pub(crate) hardware: &'a HardwareAddress,
    pub(crate) circuit_id: Option<&'a [u8]>,
    /// Its RADIUS host.
    pub(crate) host: Option<&'a Host>,
}

/// The terms on which a client is served.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Admission {
    /// RADIUS has accepted the client, or is not needed for it.
    #[default]
    Regular,
    /// RADIUS cannot be asked. The lease is short, and the classes of the client are not certain.
    Provisional,
}

impl Admission {
    /// Returns the longest lease for a client with this host, in seconds.
    pub(crate) fn lease_seconds_max(self, host: Option<&Host>) -> u32 {
        match self {
            Admission::Provisional => RADIUS_PROVISIONAL_SECONDS,
            Admission::Regular => {
                host.and_then(|host| host.radius.as_ref()?.session_seconds).unwrap_or(u32::MAX)
            }
        }
    }
}

/// Returns the settings if RADIUS authorizes clients, and does not only account for them.
#[inline]
pub(crate) fn access_settings(settings: &Settings) -> Option<&RadiusSettings> {
    settings.radius.as_deref().filter(|radius| !radius.servers.is_empty())
}

/// Returns the reason why a client with this host gets no lease, if the host is blocked.
pub(crate) fn block_reason(host: Option<&Host>) -> Option<DropReason> {
    let host = host.filter(|host| host.is_blocked)?;
    Some(if host.radius.is_some() { DropReason::RadiusRejected } else { DropReason::Blocked })
}

/// Decides whether the client may ask for a lease. A blocked host passes, because its refusal
/// depends on the message. `has_lease` tells whether the client has an active lease on its link.
///
/// # Errors
/// The reason for no reply. With [`DropReason::RadiusPending`], the message should wait.
pub(crate) fn admit<V: LedgerView>(
    applicant: &Applicant<'_>,
    has_lease: impl FnOnce() -> bool,
    context: &DecisionContext<'_, V>,
    offers: &mut Offers,
) -> Result<Admission, DropReason> {
    let Some(radius) = access_settings(context.settings()) else { return Ok(Admission::Regular) };
    let key = applicant.key.ok_or(DropReason::RadiusNoUserName)?;
    let id = offers.radius.id_of(applicant.vpn, applicant.link, key);
    let query = |kind| Some(Query { id, subscriber: Subscriber::of_message(applicant, key), kind });
    // Without a quorum, no answer could be stored.
    let can_store = context.mode.commits();

    if let Some(host) = applicant.host {
        if can_store && awaits_address(host, context, offers) && !has_lease() {
            offers.radius.query = query(QueryKind::AwaitAddress);
            return Err(DropReason::RadiusPending);
        }
        if can_store && offers.radius.is_due(id, recheck_seconds(host, radius), context.now) {
            offers.radius.query = query(QueryKind::Recheck);
        }
        if host.radius.as_ref().is_some_and(|record| !record.ignored.is_empty()) {
            context.notes_radius(RadiusNote::Incomplete);
        }
        return Ok(Admission::Regular);
    }

    let retry_seconds = radius.recheck_seconds.min(RADIUS_RETRY_SECONDS);
    if offers.radius.was_rejected(id, retry_seconds, context.now) {
        return Err(DropReason::RadiusRejected);
    }
    if can_store {
        offers.radius.query = query(QueryKind::New);
    }
    let availability = offers.radius.availability;
    if can_store && availability == Availability::Available {
        return Err(DropReason::RadiusPending);
    }
    let admits_all = radius.admits_all_if_unreachable && availability != Availability::Untrusted;
    match admits_all || has_lease() {
        true => {
            context.notes_radius(RadiusNote::Provisional);
            Ok(Admission::Provisional)
        }
        false if can_store => Err(DropReason::RadiusUnreachable),
        false => Err(DropReason::RadiusNoQuorum),
    }
}

/// Returns the time for which the last answer for a host is used.
fn recheck_seconds(host: &Host, radius: &RadiusSettings) -> u32 {
    let Some(record) = &host.radius else { return radius.recheck_seconds };
    let seconds = radius.recheck_seconds.min(record.session_seconds.unwrap_or(u32::MAX));
    match host.is_blocked || !record.ignored.is_empty() {
        true => seconds.min(RADIUS_RETRY_SECONDS),
        false => seconds,
    }
}

/// True for a short time while an address of the host is leaving its previous owner [AV-Q5]. The
/// client would otherwise get a pool address until its first renewal.
fn awaits_address<V: LedgerView>(
    host: &Host,
    context: &DecisionContext<'_, V>,
    offers: &mut Offers,
) -> bool {
    let ownership = &context.globals().ownership;
    let is_moving = |key| matches!(ownership.of(key), Some(Ownership::Disowned { .. }));
    if host.is_blocked || !host.vpn_addresses().chain(host.lease_keys()).any(is_moving) {
        return false;
    }
    let since = *offers.waiting.note((&host.name, host.changed_index), context.now);
    context.now < since.plus_seconds(RADIUS_ADDRESS_WAIT_SECONDS)
}
