//! `[lease]`: the lease times. Each level of the file can have them.

use crate::value;
use ops_config_file::{ConfigValue, Section};
use replication_ledger::{LeasePart, LeaseTimeOverrides, LeaseTimes};

/// Parts of the lease time are stored in thousandths.
const WHOLE_PERMILLE: f64 = 1000.0;
/// The default of `lease.min`, in seconds.
const LEASE_SECONDS_MIN: u32 = 60;
/// The default of `lease.max`, in seconds.
const LEASE_SECONDS_MAX: u32 = 24 * 3600;

/// The lease times that a section sets.
#[derive(Clone, Default)]
pub(super) struct LeaseKeys<'a> {
    default: Option<(u32, ConfigValue<'a>)>,
    min: Option<(u32, ConfigValue<'a>)>,
    max: Option<(u32, ConfigValue<'a>)>,
    renew: Option<(LeasePart, ConfigValue<'a>)>,
    rebind: Option<(LeasePart, ConfigValue<'a>)>,
    quarantine: Option<u32>,
    fit_default: Option<bool>,
}

/// Reads the lease times of a class or a pool. T1 and T2 are those of the subnet.
pub(super) fn span(mut section: Section<'_>, fits_default: bool) -> LeaseTimeOverrides {
    let (default, min, max) = bounds(&mut section);
    section.finish();
    let fit_default = Some(fits_default);
    let keys = LeaseKeys { default, min, max, fit_default, ..LeaseKeys::default() };
    keys.check();
    keys.written()
}

/// A time in a section, with its position.
type Given<'a> = Option<(u32, ConfigValue<'a>)>;

/// Reads the default, the shortest and the longest time.
fn bounds<'a>(section: &mut Section<'a>) -> (Given<'a>, Given<'a>, Given<'a>) {
    let mut seconds = |key| {
        let item = section.take(key)?;
        Some((item.parse(value::lease_time)?, item))
    };
    (seconds("default"), seconds("min"), seconds("max"))
}

/// Parses T1 or T2: a duration, or a part of the lease time.
pub(super) fn part(item: &ConfigValue<'_>) -> Option<LeasePart> {
    if item.is_text() {
        return item.parse(value::duration).map(LeasePart::Seconds);
    }
    // Between 0 and 1, so the product fits.
    Some(LeasePart::Permille((item.fraction()? * WHOLE_PERMILLE).round() as u16))
}

impl<'a> LeaseKeys<'a> {
    /// Reads a section `lease`.
    pub(super) fn read(mut section: Section<'a>) -> LeaseKeys<'a> {
        let (default, min, max) = bounds(&mut section);
        let renew = section.take("renew").and_then(|item| Some((part(&item)?, item)));
        let rebind = section.take("rebind").and_then(|item| Some((part(&item)?, item)));
        let quarantine = section.take("quarantine").and_then(|item| item.parse(value::duration));
        let fit_default = section.take("fit_default").and_then(|item| item.boolean());
        section.finish();
        LeaseKeys { default, min, max, renew, rebind, quarantine, fit_default }
    }

    /// Returns the times that are set.
    pub(super) fn written(&self) -> LeaseTimeOverrides {
        let given = |key: &Given<'_>| key.as_ref().map(|(seconds, _)| *seconds);
        LeaseTimeOverrides {
            default_seconds: given(&self.default),
            min_seconds: given(&self.min),
            max_seconds: given(&self.max),
        }
    }

    pub(super) fn fits_default(&self) -> bool {
        self.fit_default.unwrap_or_default()
    }

    /// Returns these keys. Missing ones come from `outer`.
    pub(super) fn within(self, outer: &LeaseKeys<'a>) -> LeaseKeys<'a> {
        LeaseKeys {
            default: self.default.or_else(|| outer.default.clone()),
            min: self.min.or_else(|| outer.min.clone()),
            max: self.max.or_else(|| outer.max.clone()),
            renew: self.renew.or_else(|| outer.renew.clone()),
            rebind: self.rebind.or_else(|| outer.rebind.clone()),
            quarantine: self.quarantine.or(outer.quarantine),
            fit_default: self.fit_default.or(outer.fit_default),
        }
    }

    /// Returns the time for which a declined address is not used, in seconds, if it is set.
    pub(super) fn quarantine_seconds(&self) -> Option<u32> {
        self.quarantine
    }

    /// Returns the times in force, with the defaults for missing ones.
    pub(super) fn times(&self) -> LeaseTimes {
        let usual = LeaseTimes::default();
        let given =
            |key: &Option<(u32, ConfigValue<'a>)>| key.as_ref().map(|(seconds, _)| *seconds);
        let (min, max) = (given(&self.min), given(&self.max));
        let default = given(&self.default).unwrap_or_else(|| {
            let lowest = min.unwrap_or(1);
            usual.default_seconds.clamp(lowest, max.unwrap_or(u32::MAX).max(lowest))
        });
        LeaseTimes {
            default_seconds: default,
            min_seconds: min.unwrap_or(LEASE_SECONDS_MIN.min(default)),
            max_seconds: max.unwrap_or(LEASE_SECONDS_MAX.max(default)),
            renew: self.renew.as_ref().map_or(usual.renew, |(part, _)| *part),
            rebind: self.rebind.as_ref().map_or(usual.rebind, |(part, _)| *part),
            fits_default: self.fits_default(),
        }
    }

    /// Reports contradictions at the key that is most likely wrong.
    pub(super) fn check(&self) -> LeaseTimes {
        let times = self.times();
        let shown = value::display_lease_time;
        if times.min_seconds > times.default_seconds
            && !times.fits_default
            && let Some((_, item)) = self.default.as_ref().or(self.min.as_ref())
        {
            let (default, min) = (shown(times.default_seconds), shown(times.min_seconds));
            item.fail(format!(
                "the default lease time ({default}) is below the minimum ({min}); raise \
                 `default` or lower `min`"
            ));
        }
        if times.max_seconds < times.default_seconds
            && !times.fits_default
            && let Some((_, item)) = self.default.as_ref().or(self.max.as_ref())
        {
            let (default, max) = (shown(times.default_seconds), shown(times.max_seconds));
            item.fail(format!(
                "the default lease time ({default}) is above the maximum ({max}); lower \
                 `default` or raise `max`"
            ));
        }
        let wrong = misordered(times.renew, times.rebind);
        if let (Some(reason), Some((_, item))) =
            (wrong, self.renew.as_ref().or(self.rebind.as_ref()))
        {
            item.fail(reason);
        }
        times
    }
}

/// Returns the problem if T1 may not come before T2.
pub(super) fn misordered(renew: LeasePart, rebind: LeasePart) -> Option<&'static str> {
    match (renew, rebind) {
        (LeasePart::Permille(renew), LeasePart::Permille(rebind)) if renew >= rebind => Some(
            "renew must be less than rebind; typical values are renew = 0.5 and rebind = \
                0.875",
        ),
        (LeasePart::Seconds(renew), LeasePart::Seconds(rebind)) if renew >= rebind => {
            Some("renew must be less than rebind; typical values are 1/2 and 7/8 of the lease time")
        }
        (LeasePart::Permille(_), LeasePart::Seconds(_)) => Some(
            "`rebind` is a duration rather than a fraction of the lease time, so `renew` must \
             also be a duration, such as \"30m\"",
        ),
        _ => None,
    }
}
