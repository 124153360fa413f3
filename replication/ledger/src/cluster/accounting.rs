//! What RADIUS accounting covers and how far it has come, so that the next leader can continue.

use crate::leases::reuse;
use crate::{
    Binding, Details, EventId, Globals, HostScope, Prefix, Prefix6, Settings, Timestamp,
    UserNameSource, VpnAddress, VpnNumber,
};
use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

/// The shortest time for which a subnet that no longer uses RADIUS still gets its Stops.
const FORMER_SUBNET_SECONDS: u32 = 30 * 86_400;

/// The state of RADIUS accounting. It exists while accounting is configured. Times are the log's.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccountingState {
    /// When accounting was enabled. No earlier time is accounted.
    pub since: Timestamp,
    /// The subnets that have enabled RADIUS later while they were in use, or no longer use it.
    pub subnets: BTreeMap<(VpnNumber, HostScope), AccountedPeriod>,
    /// The part that the leader advances.
    pub progress: AccountingProgress,
    /// How often events were deleted before they had been accounted.
    pub losses: u64,
    /// When events or records were last lost.
    pub last_loss_at: Option<Timestamp>,
}

/// The time during which a subnet is accounted, by the log's time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AccountedPeriod {
    /// The sessions of older leases start at this time.
    pub since: Timestamp,
    /// Leases that begin later have no session.
    pub until: Option<Timestamp>,
}

/// The records that need not be sent again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct AccountingProgress {
    /// The records of all events up to this one.
    pub acknowledged: EventId,
    /// The records of running leases that were due until this time. `None` until the leases that
    /// are older than the accounting have their Starts.
    pub scanned_until: Option<Timestamp>,
    /// The newest event that was deleted before it was read.
    pub lost_until: EventId,
    /// The number of records that were given up, because the servers ignored them.
    pub abandoned: u64,
}

impl AccountingState {
    /// Returns the time at which accounting was last enabled for a subnet.
    pub fn latest_since(&self) -> Timestamp {
        self.subnets.values().map(|period| period.since).fold(self.since, Timestamp::max)
    }

    fn period(&self, subnet: (VpnNumber, HostScope)) -> AccountedPeriod {
        let whole = AccountedPeriod { since: self.since, until: None };
        self.subnets.get(&subnet).copied().unwrap_or(whole)
    }

    fn change_subnets(&mut self, old: &Settings, new: &Settings, now: Timestamp) {
        let (before, after) = (old.radius_subnets(), new.radius_subnets());
        self.subnets.retain(|subnet, period| {
            period.until.is_none_or(|until| {
                now < until.plus_seconds(FORMER_SUBNET_SECONDS) && !after.contains(subnet)
            })
        });
        for subnet in before.difference(&after) {
            let period = AccountedPeriod { until: Some(now), ..self.period(*subnet) };
            self.subnets.insert(*subnet, period);
        }
        // A new subnet has no leases, and those of a resized one already have their sessions.
        for subnet in after.difference(&before).filter(|subnet| old.lacks_radius_at(**subnet)) {
            self.subnets.insert(*subnet, AccountedPeriod { since: now, until: None });
        }
    }
}

impl Globals {
    /// True while a server that is out of contact may be granting leases that the ledger lacks.
    pub fn may_lack_leases(&self) -> bool {
        reuse::lost_server_may_renew(self)
    }

    /// Returns since when the subnet of a lease is accounted, if it is now.
    pub fn accounted_since(&self, lease: &Binding) -> Option<Timestamp> {
        let state = self.accounting.as_ref()?;
        Some(state.period(self.settings.radius_subnet_of(lease)?).since)
    }

    /// Like [`Globals::accounted_since`], but also for a lease that began before its subnet was
    /// removed or stopped using RADIUS. Its session would otherwise stay open.
    pub fn session_since(&self, lease: &Binding, wall_begin: Timestamp) -> Option<Timestamp> {
        let state = self.accounting.as_ref()?;
        let former = |scope| {
            let period = state.subnets.get(&(lease.vpn(), scope))?;
            (wall_begin <= self.wall_clock.wall_of(period.until?)).then_some(period.since)
        };
        self.accounted_since(lease).or_else(|| match lease.ipv6() {
            _ if state.subnets.is_empty() => None,
            Some(lease) => (0..=128).find_map(|len| former(Prefix6::new(lease.link(), len).into())),
            None => (0..=32).find_map(|len| {
                let address = lease.address.ip & Prefix { address: lease.address.ip, len }.mask();
                former(Prefix { address, len }.into())
            }),
        })
    }

    /// Follows the settings that are about to replace the present ones. `now` is their position.
    pub(crate) fn configure_accounting(&mut self, settings: &Settings, now: EventId) {
        if settings.radius.as_ref().is_none_or(|radius| radius.accounting_servers.is_empty()) {
            self.accounting = None;
        } else if let Some(state) = &mut self.accounting {
            state.change_subnets(&self.settings, settings, now.at);
        } else {
            let progress = AccountingProgress { acknowledged: now, ..Default::default() };
            self.accounting =
                Some(AccountingState { since: now.at, progress, ..Default::default() });
        }
    }

    /// Returns true if anything has advanced. A late report of a former leader takes nothing back.
    pub(crate) fn advance_accounting(&mut self, report: AccountingProgress) -> bool {
        let Some(state) = &mut self.accounting else { return false };
        let known = state.progress;
        let is_gap = report.lost_until > known.lost_until.max(known.acknowledged);
        state.losses += u64::from(is_gap);
        if is_gap || report.abandoned > known.abandoned {
            state.last_loss_at = Some(self.log_time.at);
        }
        let scanned_until = report.scanned_until.filter(|until| *until >= state.since);
        state.progress = AccountingProgress {
            acknowledged: known.acknowledged.max(report.acknowledged),
            scanned_until: known.scanned_until.max(scanned_until),
            lost_until: known.lost_until.max(report.lost_until),
            abandoned: known.abandoned.max(report.abandoned),
        };
        state.progress != known
    }

    /// True if a renewal with these fields gives an accounted lease another User-Name. Only a
    /// `[[key]]` can read fields, such as giaddr, that may change within a holding.
    pub(crate) fn changes_accounted_name(
        &self,
        lease: &Binding,
        giaddr: Ipv4Addr,
        details: &Details,
    ) -> bool {
        let Some(radius) = &self.settings.radius else { return false };
        let source = radius.user_name_source(lease.ipv6().is_some());
        if !matches!(source, UserNameSource::Key(_)) || self.accounted_since(lease).is_none() {
            return false;
        }
        let mut renewed = lease.clone();
        renewed.details.update(details.clone());
        if !giaddr.is_unspecified() {
            renewed.giaddr = giaddr;
        }
        source.key_of_lease(lease, &self.settings) != source.key_of_lease(&renewed, &self.settings)
    }
}

impl Settings {
    fn radius_subnet_of(&self, lease: &Binding) -> Option<(VpnNumber, HostScope)> {
        let (scope, uses_radius) = match lease.ipv6() {
            Some(lease) => (self.ipv6.subnet_of(lease.vpn(), lease.link()))
                .map(|subnet| (subnet.prefix.into(), subnet.clients.uses_radius))?,
            None => (self.subnet_of(lease.address))
                .map(|subnet| (subnet.prefix.into(), subnet.clients.uses_radius))?,
        };
        uses_radius.then_some((lease.vpn(), scope))
    }

    fn radius_subnets(&self) -> BTreeSet<(VpnNumber, HostScope)> {
        let ipv4 = self.subnets.iter().filter(|subnet| subnet.clients.uses_radius);
        let ipv6 = self.ipv6.subnets.iter().filter(|subnet| subnet.clients.uses_radius);
        ipv4.map(|subnet| (subnet.vpn.number(), subnet.prefix.into()))
            .chain(ipv6.map(|subnet| (subnet.vpn.number(), subnet.prefix.into())))
            .collect()
    }

    /// True if the first address of a subnet is in one of these that does not use RADIUS.
    fn lacks_radius_at(&self, (vpn, scope): (VpnNumber, HostScope)) -> bool {
        match scope {
            HostScope::Vpn => false,
            HostScope::Subnet(prefix) => (self.subnet_of(VpnAddress { vpn, ip: prefix.address }))
                .is_some_and(|subnet| !subnet.clients.uses_radius),
            HostScope::Subnet6(prefix) => (self.ipv6.subnet_of(vpn, prefix.address))
                .is_some_and(|subnet| !subnet.clients.uses_radius),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn position(index: u64) -> EventId {
        EventId::after(Timestamp(index * 1000), index)
    }

    #[test]
    fn accounting_progress_never_goes_back_and_each_loss_counts_once() {
        let progress = AccountingProgress { acknowledged: position(5), ..Default::default() };
        let state = AccountingState { since: Timestamp(5000), progress, ..Default::default() };
        let mut globals = Globals { accounting: Some(state), ..Globals::default() };
        let report = |acknowledged, scanned_until, lost_until| AccountingProgress {
            acknowledged: position(acknowledged),
            scanned_until: Some(Timestamp(scanned_until)),
            lost_until: position(lost_until),
            abandoned: 0,
        };
        globals.advance_accounting(report(4, 4000, 3));
        let state = globals.accounting.clone().unwrap();
        assert_eq!(state.progress.scanned_until, None, "a report from before it was enabled");
        assert_eq!((state.progress.acknowledged, state.losses), (position(5), 0));

        assert!(globals.advance_accounting(report(6, 9000, 8)));
        assert!(!globals.advance_accounting(report(5, 7000, 8)));
        let state = globals.accounting.clone().unwrap();
        assert_eq!((state.progress, state.losses), (report(6, 9000, 8), 1));

        globals.log_time.at = Timestamp(9500);
        assert!(globals.advance_accounting(AccountingProgress { abandoned: 2, ..state.progress }));
        let state = globals.accounting.clone().unwrap();
        assert_eq!((state.losses, state.last_loss_at), (1, Some(Timestamp(9500))));

        globals.configure_accounting(&Settings::default(), position(10));
        assert!(!globals.advance_accounting(report(11, 11_000, 8)));
    }
}
