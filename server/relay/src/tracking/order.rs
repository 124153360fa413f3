//! Compares transaction times, which servers report in whole seconds.

use crate::boot_time::BootTime;
use std::time::Duration;

/// Times with a smaller difference count as equal.
pub(crate) const SAME_TIME: Duration = Duration::from_secs(2);

/// The position of the second time relative to the first.
#[derive(PartialEq, Eq)]
pub(crate) enum Order {
    Earlier,
    Same,
    Later,
    Unknown,
}

pub(crate) fn order(first: Option<BootTime>, second: Option<BootTime>) -> Order {
    let (Some(first), Some(second)) = (first, second) else { return Order::Unknown };
    if second.since(first) >= SAME_TIME {
        Order::Later
    } else if first.since(second) >= SAME_TIME {
        Order::Earlier
    } else {
        Order::Same
    }
}
