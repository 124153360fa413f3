//! Decides when devices arrive, renew and leave.

use super::sites::Site;
use std::collections::VecDeque;
use std::f64::consts::TAU;
use std::time::Duration;

/// The share of a site's devices that act each second, on average.
const MEAN_ACTIVITY: f64 = 0.009;
/// The relative amplitudes, and the periods in seconds, of the variation in activity.
const WAVES: [(f64, f64); 3] = [(0.18, 610.0), (0.1, 170.0), (0.05, 47.0)];
/// Extra initial activity, which fills the pools within a minute without dwarfing later traffic.
const WARM_UP_BOOST: f64 = 1.6;
const WARM_UP_DECAY_SECONDS: f64 = 50.0;

/// Returns the number of events per second at a site.
pub(super) fn rate(site: &Site, uptime: Duration) -> f64 {
    let seconds = uptime.as_secs_f64();
    let waves: f64 = WAVES.iter().map(|(size, period)| size * (TAU * seconds / period).sin()).sum();
    let warm_up = WARM_UP_BOOST * (-seconds / WARM_UP_DECAY_SECONDS).exp();
    site.online as f64 * MEAN_ACTIVITY * (1.0 + waves + warm_up)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Event {
    /// The device obtains its leases, or renews the ones that it has.
    Connect,
    Leave,
}

/// The devices of a site, which take turns so that no lease expires.
pub(super) struct Population {
    site: Site,
    online: VecDeque<usize>,
    offline: VecDeque<usize>,
}

impl Population {
    pub(super) fn new(site: Site) -> Population {
        Population { site, online: VecDeque::new(), offline: (0..site.devices()).collect() }
    }

    /// Returns the number of the next device, and what it does.
    pub(super) fn next_event(&mut self, may_leave: bool) -> Option<(usize, Event)> {
        let is_full = self.online.len() >= self.site.online;
        let number = if is_full { self.online.pop_front() } else { self.offline.pop_front() }?;
        if is_full && may_leave && number >= self.site.reserved.len() {
            self.offline.push_back(number);
            return Some((number, Event::Leave));
        }
        self.online.push_back(number);
        Some((number, Event::Connect))
    }
}

#[cfg(test)]
mod tests {
    use super::super::sites::SITES;
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn occupancy_stays_at_the_target_while_devices_come_and_go() {
        let site = &SITES[0];
        let (mut population, mut online, mut left) = (Population::new(*site), BTreeSet::new(), 0);
        for turn in 0..10_000 {
            let (number, event) = population.next_event(turn % 7 == 0).unwrap();
            if event == Event::Leave {
                assert!(online.remove(&number) && number >= site.reserved.len());
                left += 1;
            } else {
                online.insert(number);
            }
            assert!(turn < site.online || (site.online - 1..=site.online).contains(&online.len()));
        }
        assert!(left > 0);
    }

    #[test]
    fn sites_fill_within_a_minute_without_a_spike() {
        let site = &SITES[0];
        let rates = || (0..3600).map(|second| rate(site, Duration::from_secs(second)));
        assert!(rates().take(60).sum::<f64>() > site.online as f64);
        assert!(rates().fold(0.0, f64::max) < 3.0 * rates().sum::<f64>() / 3600.0);
    }
}
