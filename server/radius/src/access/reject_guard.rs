//! Keeps a RADIUS server with a broken database from ending everybody's service.
//!
//! Before a known subscriber is blocked, the server that rejected it is asked about a random sample
//! of the known subscribers. The sample is taken after the rejection, so the first rejection by a
//! broken server is already caught. The answers to a sample change no host.

use crate::limits::{SAMPLE_INTERVAL_MIN, UNUSUAL_REJECTS_MIN, UNUSUAL_SAMPLE_INTERVAL};
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use tokio::time::{Instant, sleep_until};

/// The answers of one server to a sample.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Tally {
    pub(super) asked: usize,
    pub(super) accepted: usize,
    pub(super) rejected: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    Usual,
    Unusual,
    /// Most requests were not answered.
    Unknown,
}

impl Tally {
    fn verdict(self, limit_percent: u8) -> Verdict {
        let answered = self.accepted + self.rejected;
        let exceeds_limit = self.rejected * 100 > answered * usize::from(limit_percent);
        if exceeds_limit && self.rejected >= UNUSUAL_REJECTS_MIN {
            Verdict::Unusual
        } else if answered * 2 < self.asked {
            Verdict::Unknown
        } else {
            Verdict::Usual
        }
    }
}

/// A server that rejects an unusual share of the known subscribers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UnusualRejects {
    /// Its address.
    pub server: SocketAddr,
    /// The number of subscribers that it rejected in the last sample.
    pub rejected: usize,
    /// The number of its answers in that sample.
    pub answered: usize,
}

#[derive(Default)]
pub(super) struct RejectGuard {
    /// The start and the verdict of the last sample of each server. It is locked during a sample.
    samples: tokio::sync::Mutex<BTreeMap<SocketAddr, (Instant, Verdict)>>,
    unusual: Mutex<BTreeMap<SocketAddr, UnusualRejects>>,
}

impl RejectGuard {
    /// Returns true if a rejection that `server` has just sent is credible. Calls at about the same
    /// time share one call of `sample`.
    pub(super) async fn is_credible(
        &self,
        server: SocketAddr,
        limit_percent: u8,
        sample: impl Future<Output = Tally>,
    ) -> bool {
        let rejected_at = Instant::now();
        let mut samples = self.samples.lock().await;
        if let Some(&(started_at, verdict)) = samples.get(&server) {
            let is_current = match verdict {
                Verdict::Unusual => started_at.elapsed() < UNUSUAL_SAMPLE_INTERVAL,
                Verdict::Usual | Verdict::Unknown => started_at > rejected_at,
            };
            if is_current {
                return verdict == Verdict::Usual;
            }
            sleep_until(started_at + SAMPLE_INTERVAL_MIN).await;
        }
        let started_at = Instant::now();
        let tally = sample.await;
        let verdict = tally.verdict(limit_percent);
        samples.insert(server, (started_at, verdict));
        self.record(server, tally, verdict);
        verdict == Verdict::Usual
    }

    fn record(&self, server: SocketAddr, tally: Tally, verdict: Verdict) {
        let Tally { accepted, rejected, .. } = tally;
        let answered = accepted + rejected;
        let mut unusual = self.unusual.lock();
        match verdict {
            Verdict::Unusual => {
                if unusual.insert(server, UnusualRejects { server, rejected, answered }).is_none() {
                    tracing::error!(event = "radius_rejects_unusual", %server, rejected, answered);
                }
            }
            Verdict::Usual => {
                if unusual.remove(&server).is_some() {
                    tracing::info!(event = "radius_rejects_usual", %server);
                }
            }
            Verdict::Unknown => {}
        }
    }

    /// Returns the servers whose rejections are not believed now.
    pub(super) fn unusual(&self) -> Vec<UnusualRejects> {
        self.unusual.lock().values().copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    fn tally(accepted: usize, rejected: usize) -> Tally {
        Tally { asked: 20, accepted, rejected }
    }

    #[test]
    fn share_and_number_of_rejections_decide() {
        assert_eq!(tally(14, 6).verdict(30), Verdict::Usual);
        assert_eq!(tally(13, 7).verdict(30), Verdict::Unusual);
        assert_eq!(tally(0, 20).verdict(100), Verdict::Usual);
        assert_eq!(tally(0, 5).verdict(30), Verdict::Unusual);
        assert_eq!(tally(8, 1).verdict(30), Verdict::Unknown);
        assert_eq!(Tally { asked: 4, accepted: 0, rejected: 4 }.verdict(30), Verdict::Usual);
    }

    #[tokio::test(start_paused = true)]
    async fn an_earlier_sample_never_justifies_a_block() {
        let server = "192.0.2.30:1812".parse().unwrap();
        let guard = RejectGuard::default();
        let samples = Cell::new(0);
        let is_credible = async |result: Tally| {
            let sample = async {
                samples.set(samples.get() + 1);
                result
            };
            guard.is_credible(server, 30, sample).await
        };
        assert!(is_credible(tally(19, 1)).await);
        assert!(!is_credible(tally(0, 20)).await);
        assert_eq!(guard.unusual(), [UnusualRejects { server, rejected: 20, answered: 20 }]);
        assert!(!is_credible(tally(20, 0)).await);
        assert_eq!(samples.get(), 2, "a broken server is not sampled for each rejection");
        tokio::time::advance(UNUSUAL_SAMPLE_INTERVAL).await;
        assert!(is_credible(tally(20, 0)).await);
        assert_eq!(guard.unusual(), []);
    }
}
