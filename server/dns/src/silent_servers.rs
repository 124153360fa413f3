//! Remembers the name servers that do not answer, so that not every update waits for them.

use crate::limits::SILENT_RETRY_EVERY;
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::time::Instant;

/// The silent servers, each with the time of its next attempt. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct SilentServers(Arc<Mutex<BTreeMap<SocketAddr, Instant>>>);

impl SilentServers {
    /// Returns the servers with the silent ones last. Once in [`SILENT_RETRY_EVERY`], a silent one
    /// keeps its place for one request.
    pub(crate) fn in_order(&self, servers: &[SocketAddr], now: Instant) -> Vec<SocketAddr> {
        let mut silent = self.lock();
        let keeps_place = |server: &SocketAddr| match silent.get_mut(server) {
            Some(retry_at) if now >= *retry_at => {
                *retry_at = now + SILENT_RETRY_EVERY;
                true
            }
            found => found.is_none(),
        };
        let (first, last): (Vec<_>, Vec<_>) = servers.iter().copied().partition(keeps_place);
        [first, last].concat()
    }

    /// Records that a server has not answered.
    pub(crate) fn add(&self, server: SocketAddr, now: Instant) {
        if self.lock().insert(server, now + SILENT_RETRY_EVERY).is_none() {
            tracing::warn!(event = "dns_server_silent", %server);
        }
    }

    /// Records that a server has answered.
    pub(crate) fn remove(&self, server: SocketAddr) {
        if self.lock().remove(&server).is_some() {
            tracing::info!(event = "dns_server_answers_again", %server);
        }
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<SocketAddr, Instant>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_request_at_a_time_waits_for_a_silent_server() {
        let [first, second] = [1, 2].map(|host| SocketAddr::from(([192, 0, 2, host], 53)));
        let (silent, now) = (SilentServers::default(), Instant::now());
        let order = |at| silent.in_order(&[first, second], at);
        silent.add(first, now);
        assert_eq!(order(now), [second, first]);
        let later = now + SILENT_RETRY_EVERY;
        assert_eq!([order(later), order(later)], [[first, second], [second, first]]);
        silent.remove(first);
        assert_eq!(order(later), [first, second]);
    }
}
