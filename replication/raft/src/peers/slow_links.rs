//! Links over which large messages arrive too slowly.
//!
//! A test message would itself hold up a slow link, so only real ones are measured: a snapshot, a
//! large configuration, or entries that a member has missed. The receiver times them, so no disk counts.

use crate::limits;
use replication_ledger::MemberId;
use replication_member::BootTime;
use std::collections::BTreeMap;
use std::time::Duration;

/// Returns the bits per second at which a part of a message has arrived, if it is long enough to tell.
pub(crate) fn pace(bytes: usize, took: Duration) -> Option<u64> {
    let bits_per_second = (bytes as u128 * 8_000_000).checked_div(took.as_micros())?;
    u64::try_from(bits_per_second).ok().filter(|_| bytes >= limits::PACE_BYTES_MIN)
}

/// The members whose last large message was slow, with its time and its bits per second.
#[derive(Default)]
pub(crate) struct SlowLinks(BTreeMap<MemberId, (BootTime, u64)>);

impl SlowLinks {
    /// Notes the pace of a message. Returns true if it is slow, and the link was not known to be.
    pub(crate) fn note(&mut self, sender: MemberId, bits_per_second: u64, now: BootTime) -> bool {
        if bits_per_second >= limits::PACE_WARNING_BITS_PER_SECOND {
            self.0.remove(&sender);
            return false;
        }
        let is_news = self.bits_per_second(sender, now).is_none();
        self.0.insert(sender, (now, bits_per_second));
        is_news
    }

    /// Returns the pace of a member's last large message, if that was slow and recent.
    pub(crate) fn bits_per_second(&self, sender: MemberId, now: BootTime) -> Option<u64> {
        let (at, bits_per_second) = self.0.get(&sender)?;
        (now.millis_since(*at) < limits::PACE_KEPT_MILLIS).then_some(*bits_per_second)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_large_message_has_a_pace() {
        assert_eq!(pace(250_000, Duration::from_secs(10)), Some(200_000));
        assert_eq!(pace(2_000, Duration::from_secs(10)), None);
        assert_eq!(pace(250_000, Duration::ZERO), None);
    }

    #[test]
    fn a_link_is_slow_until_a_message_is_quick_or_an_hour_is_over() {
        let (mut links, member) = (SlowLinks::default(), MemberId(2));
        assert!(!links.note(member, 1_000_000, BootTime(0)));
        assert!(links.note(member, 100_000, BootTime(0)));
        assert!(!links.note(member, 90_000, BootTime(5)));
        assert_eq!(links.bits_per_second(member, BootTime(limits::PACE_KEPT_MILLIS)), Some(90_000));
        assert_eq!(links.bits_per_second(member, BootTime(limits::PACE_KEPT_MILLIS + 5)), None);
        assert!(!links.note(member, 1_000_000, BootTime(6)));
        assert_eq!(links.bits_per_second(member, BootTime(6)), None);
    }
}
