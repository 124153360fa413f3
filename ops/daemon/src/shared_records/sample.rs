//! Turns a server's running totals into samples of a few seconds each.

use ops_console::latency::Latencies;
use ops_console::replies::{ReplyCounters, ReplyTotals};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// All servers end their samples at multiples of this, so that the samples can be added up.
pub(super) const SAMPLE_SECONDS: u64 = 5;

pub(super) fn round_down(time: u64, step: u64) -> u64 {
    time - time % step
}

/// The traffic between two Unix timestamps. This format is stored and sent to other members.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Sample {
    pub(super) from: u64,
    pub(super) until: u64,
    pub(super) granted4: u64,
    pub(super) granted6: u64,
    pub(super) refused: u64,
    pub(super) unserved: u64,
    /// The number and count of each latency bucket that is not empty.
    pub(super) buckets: Vec<(u8, u64)>,
}

impl Sample {
    /// Adds the counts of the sample that follows this one.
    pub(super) fn append(&mut self, next: &Sample) {
        self.until = next.until;
        self.granted4 += next.granted4;
        self.granted6 += next.granted6;
        self.refused += next.refused;
        self.unserved += next.unserved;
        self.buckets = sparse(merged_latencies(&[self, next]).0);
    }
}

pub(super) fn merged_latencies(samples: &[&Sample]) -> Latencies {
    let mut merged = Latencies::default();
    for (bucket, count) in samples.iter().flat_map(|sample| &sample.buckets) {
        if let Some(total) = merged.0.get_mut(usize::from(*bucket)) {
            *total += *count;
        }
    }
    merged
}

fn sparse(counts: impl IntoIterator<Item = u64>) -> Vec<(u8, u64)> {
    (0..).zip(counts).filter(|(_, count)| *count > 0).collect()
}

/// The start of the current sample, and the totals of both families at that time.
pub(super) struct Sampler {
    replies: Arc<ReplyCounters>,
    from: u64,
    ipv4: ReplyTotals,
    ipv6: ReplyTotals,
}

impl Sampler {
    pub(super) fn new(replies: Arc<ReplyCounters>, from: u64) -> Sampler {
        Sampler { from, ipv4: replies.totals(), ipv6: replies.totals6(), replies }
    }

    /// Ends the current sample and starts the next. After a clock step or a suspension there is no
    /// sample, because the time of the traffic is unknown.
    pub(super) fn take(&mut self, until: u64) -> Option<Sample> {
        if until == self.from {
            return None;
        }
        let next = Sampler::new(Arc::clone(&self.replies), until);
        let (ipv4, ipv6) = (next.ipv4.since(&self.ipv4), next.ipv6.since(&self.ipv6));
        let from = std::mem::replace(self, next).from;
        let latest = round_down(from, SAMPLE_SECONDS) + SAMPLE_SECONDS;
        (from..=latest).contains(&until).then(|| Sample {
            from,
            until,
            granted4: ipv4.served,
            granted6: ipv6.served,
            refused: ipv4.refused + ipv6.refused,
            unserved: ipv4.unserved + ipv6.unserved,
            buckets: sparse(ipv4.times.0.iter().zip(ipv6.times.0).map(|(v4, v6)| v4 + v6)),
        })
    }
}
