//! Decides when DNS records are written again, so that a zone with scavenging keeps them.
//!
//! The DNS server ages records by its wall clock, also while this cluster is off. So these times are
//! not those of the log.

use crate::{DnsResult, DnsSettings, DnsZone, Globals, NameEntry, Timestamp, Version};

/// The default for zones with GSS-TSIG. Active Directory's default is to scavenge after 14 days.
const KERBEROS_REFRESH_SECONDS: u32 = 24 * 3600;

/// The age of records that were written successfully.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Freshness {
    /// They need no refresh.
    Fresh,
    /// They should be written again.
    Due,
    /// The refresh is a whole interval late, or their age is unknown. DNS may have deleted them.
    Stale,
}

impl DnsZone {
    /// The interval at which its records are written again. `None` if they are not.
    pub fn refresh_interval_seconds(&self) -> Option<u32> {
        let default = self.uses_kerberos().then_some(KERBEROS_REFRESH_SECONDS);
        self.refresh_seconds.or(default).filter(|seconds| *seconds > 0)
    }
}

impl DnsSettings {
    /// The shortest refresh interval of all zones.
    pub fn shortest_refresh_seconds(&self) -> Option<u32> {
        let zones = self.forward.iter().chain(self.reverse.iter().map(|(_, zone)| zone));
        zones.filter_map(DnsZone::refresh_interval_seconds).min()
    }
}

impl NameEntry {
    /// The first version that records [`NameEntry::written`], and refreshes records.
    pub const REFRESH_SINCE: Version = Version(9);

    /// Returns the age of the records at this time of the wall clock. Entries with another result than
    /// [`DnsResult::Done`] count as fresh, because they are retried anyway.
    pub fn freshness(&self, globals: &Globals, now: Timestamp) -> Freshness {
        let applies =
            globals.version >= Self::REFRESH_SINCE && self.result == Some(DnsResult::Done);
        let settings = globals.settings.dns.as_deref().filter(|_| applies);
        let Some(seconds) = settings.and_then(|settings| self.refresh_seconds(settings)) else {
            return Freshness::Fresh;
        };
        let Some(written) = self.written else { return Freshness::Stale };
        // A time far in the future is that of a wrong clock, and must not suspend refreshes.
        match now.0.abs_diff(written.0) / (u64::from(seconds) * 1000) {
            0 => Freshness::Fresh,
            1 => Freshness::Due,
            _ => Freshness::Stale,
        }
    }

    /// The shorter interval of the forward and the reverse zone.
    fn refresh_seconds(&self, settings: &DnsSettings) -> Option<u32> {
        let names = self.requested.as_ref()?;
        let records = &names.records;
        let forward = settings.forward_zone(self.vpn(), &records.name).filter(|_| records.forward);
        let reverse =
            settings.pointer_zone(self.vpn(), names.ip(self.address)).filter(|_| records.reverse);
        forward.into_iter().chain(reverse).filter_map(DnsZone::refresh_interval_seconds).min()
    }
}
