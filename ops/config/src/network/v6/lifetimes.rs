//! `[lease6]`: the lifetimes of addresses and prefixes. Each level of the file can have them.

use crate::limits::LIFETIME_DAYS_MAX;
use crate::network::lease::{misordered, part};
use crate::value;
use ops_config_file::Section;
use replication_ledger::{LeasePart, LifetimeOverrides, Lifetimes};

const SECONDS_MAX: u32 = LIFETIME_DAYS_MAX * 24 * 3600;

/// The keys of a section and of the levels around it.
#[derive(Clone, Copy, Default)]
pub(super) struct LifetimeKeys {
    written: LifetimeOverrides,
    /// Those of the innermost section alone.
    pub(super) own: LifetimeOverrides,
    renew: Option<LeasePart>,
    rebind: Option<LeasePart>,
    pub(super) quarantine_seconds: Option<u32>,
}

impl LifetimeKeys {
    /// Reads a section inside this level.
    pub(super) fn with(self, mut section: Section<'_>) -> LifetimeKeys {
        let own = take_within(&mut section, self.written);
        let (renew, rebind) = (section.take("renew"), section.take("rebind"));
        let quarantine = section.take("quarantine").and_then(|item| item.parse(value::duration));
        section.finish();
        let keys = LifetimeKeys {
            written: own.or(self.written),
            own,
            renew: renew.as_ref().and_then(part).or(self.renew),
            rebind: rebind.as_ref().and_then(part).or(self.rebind),
            quarantine_seconds: quarantine.or(self.quarantine_seconds),
        };
        let active = keys.active();
        if let Some(item) =
            renew.or(rebind).filter(|_| misordered(active.renew, active.rebind).is_some())
        {
            item.fail(
                "renew must be less than rebind (by default, 0.5 and 0.8 times the preferred \
                 lifetime); if `rebind` is a duration rather than a fraction, `renew` must also \
                 be a duration",
            );
        }
        keys
    }

    /// Returns the active lifetimes. If only one is set, the valid one is twice the preferred one.
    pub(super) fn active(self) -> Lifetimes {
        let default = Lifetimes::default();
        let LifetimeOverrides { preferred_seconds, valid_seconds } = self.written;
        let implied = LifetimeOverrides {
            preferred_seconds: valid_seconds.map(|valid| valid.div_ceil(2)),
            valid_seconds: preferred_seconds.map(|preferred| SECONDS_MAX.min(2 * preferred)),
        };
        Lifetimes {
            renew: self.renew.unwrap_or(default.renew),
            rebind: self.rebind.unwrap_or(default.rebind),
            ..self.written.or(implied).within(default)
        }
    }
}

/// Reads the lifetimes of a class or a pool. T1 and T2 are those of the subnet.
pub(in crate::network) fn overrides(section: Option<Section<'_>>) -> LifetimeOverrides {
    let Some(mut section) = section else { return LifetimeOverrides::default() };
    let written = take_within(&mut section, LifetimeOverrides::default());
    section.finish();
    written
}

fn take_within(section: &mut Section<'_>, outer: LifetimeOverrides) -> LifetimeOverrides {
    let mut seconds = |key| section.take(key).and_then(|item| item.parse(lifetime));
    let own = LifetimeOverrides {
        preferred_seconds: seconds("preferred"),
        valid_seconds: seconds("valid"),
    };
    let written = own.or(outer);
    // [V-39] Clients would discard such a lease.
    if let Some(valid) = written.valid_seconds.filter(|valid| own.preferred_seconds > Some(*valid))
    {
        let valid = value::display_lease_time(valid);
        section.fail(
            "preferred",
            format!(
                "the preferred lifetime exceeds the valid lifetime of {valid}; lower `preferred` \
                 or raise `valid`"
            ),
        );
    }
    own
}

pub(crate) fn lifetime(text: &str) -> Result<u32, String> {
    value::lease_time(text).and_then(bounded)
}

pub(super) fn bounded(seconds: u32) -> Result<u32, String> {
    match seconds {
        0..=SECONDS_MAX => Ok(seconds),
        _ => Err(format!("the duration is too long; use at most \"{LIFETIME_DAYS_MAX}d\"")),
    }
}
