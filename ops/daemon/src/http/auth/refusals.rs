//! Counts refused calls, and decides which of them are written to the log.
//!
//! A hostile sender must not fill the disk with log lines. So there is at most one line a minute
//! for each address, with the number of refusals since the last one.

use crate::http::connections::sender;
use std::collections::HashMap;
use std::net::{IpAddr, Ipv4Addr};
use std::time::{Duration, Instant};

const LINE_INTERVAL: Duration = Duration::from_secs(60);
/// The most addresses that are counted separately. All others share the line of 0.0.0.0.
const ADDRESSES_MAX: usize = 64;

/// The refusals of the last minute.
#[derive(Default)]
pub(crate) struct RefusedCalls {
    by_sender: HashMap<IpAddr, Unreported>,
}

struct Unreported {
    last_line: Instant,
    count: u64,
}

impl RefusedCalls {
    /// Counts a refusal. Returns the number to write to the log, if it is time for a line.
    pub(crate) fn add(&mut self, address: IpAddr, now: Instant) -> Option<u64> {
        let is_recent = |seen: &Unreported| now.duration_since(seen.last_line) < LINE_INTERVAL;
        let mut sender = sender(address);
        if !self.by_sender.contains_key(&sender) && self.by_sender.len() >= ADDRESSES_MAX {
            self.by_sender.retain(|_, seen| is_recent(seen));
            if self.by_sender.len() >= ADDRESSES_MAX {
                sender = Ipv4Addr::UNSPECIFIED.into();
            }
        }
        match self.by_sender.get_mut(&sender) {
            Some(seen) if is_recent(seen) => {
                seen.count += 1;
                None
            }
            seen => {
                let count = 1 + seen.map_or(0, |seen| seen.count);
                self.by_sender.insert(sender, Unreported { last_line: now, count: 0 });
                Some(count)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_of_refusals_is_a_few_lines() {
        let mut refusals = RefusedCalls::default();
        let start = Instant::now();
        let mut add = |address: [u8; 4], seconds: u64| {
            refusals.add(address.into(), start + Duration::from_secs(seconds))
        };
        assert_eq!(add([192, 0, 2, 1], 0), Some(1));
        assert_eq!(add([192, 0, 2, 1], 1), None);
        assert_eq!(add([192, 0, 2, 1], 59), None);
        assert_eq!(add([192, 0, 2, 2], 59), Some(1));
        assert_eq!(add([192, 0, 2, 1], 60), Some(3));
        let lines = (0..=u16::MAX).filter(|number| {
            let [high, low] = number.to_be_bytes();
            add([10, 0, high, low], 61).is_some()
        });
        assert_eq!(lines.count(), ADDRESSES_MAX - 2 + 1);
        assert_eq!(add([10, 1, 0, 0], 122), Some(1), "there is room again");
    }
}
