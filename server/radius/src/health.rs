//! What this member knows about one RADIUS server, from its own requests.

use crate::limits::{DOWN_AFTER, NEXT_SERVER_AFTER};
use std::collections::BTreeSet;
use std::fmt;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::time::Instant;

/// The reason why a server has sent no valid reply.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Fault {
    /// Nothing came back. Servers also discard requests with a wrong secret, or from an unknown
    /// address.
    #[default]
    NoReply,
    /// The operating system reported this error.
    Network(String),
    /// Its replies are signed with another secret.
    WrongSecret,
    /// Its replies lack Message-Authenticator.
    Unsigned,
}

impl Fault {
    /// True if the server is running, but its replies cannot be trusted.
    pub fn is_misconfiguration(&self) -> bool {
        matches!(self, Fault::WrongSecret | Fault::Unsigned)
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Fault::NoReply => "no reply",
            Fault::Network(error) => error,
            Fault::WrongSecret => "its replies are signed with another secret",
            Fault::Unsigned => "its replies lack Message-Authenticator",
        })
    }
}

/// The state of a server at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerReport {
    /// Its address.
    pub address: SocketAddr,
    /// The age of its last valid reply. `None` if there was none yet.
    pub last_reply_age: Option<Duration>,
    /// True if it has been sent a request since then.
    pub is_awaited: bool,
    /// If it is down: for how long, and why.
    pub down: Option<(Duration, Fault)>,
}

impl ServerReport {
    /// True if it is not down, and its last valid reply is at most this old.
    pub fn has_replied_within(&self, age_max: Duration) -> bool {
        self.down.is_none() && self.last_reply_age.is_some_and(|age| age <= age_max)
    }
}

/// Logs the servers that have failed or recovered. `down` has those that were down before.
pub(crate) fn log_changes(servers: &[ServerReport], down: &mut BTreeSet<SocketAddr>) {
    down.retain(|address| servers.iter().any(|server| server.address == *address));
    for ServerReport { address, down: failure, last_reply_age, .. } in servers {
        match failure {
            Some((_, fault)) if down.insert(*address) => {
                tracing::warn!(event = "radius_server_down", server = %address, reason = %fault);
            }
            // After a change of `[radius]`, nothing is known about the server yet.
            None if last_reply_age.is_some() && down.remove(address) => {
                tracing::info!(event = "radius_server_back", server = %address);
            }
            _ => {}
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Health {
    last_reply: Option<Instant>,
    /// The time of the first transmission after the last valid reply.
    silent_since: Option<Instant>,
    /// The time of the first transmission after the last fault or valid reply.
    unanswered_since: Option<Instant>,
    fault: Fault,
}

impl Health {
    pub(crate) fn sent(&mut self, now: Instant) {
        self.silent_since.get_or_insert(now);
        self.unanswered_since.get_or_insert(now);
    }

    pub(crate) fn failed(&mut self, fault: Fault) {
        self.fault = fault;
        self.unanswered_since = None;
    }

    /// Records a valid reply. Returns true if the server was down.
    pub(crate) fn replied(&mut self, now: Instant) -> bool {
        let was_down = self.silence(now) >= DOWN_AFTER;
        *self = Health { last_reply: Some(now), ..Health::default() };
        was_down
    }

    /// True if other servers are preferred to this one.
    pub(crate) fn is_suspect(&self, now: Instant) -> bool {
        self.silence(now) >= NEXT_SERVER_AFTER
    }

    pub(crate) fn report(&self, address: SocketAddr, now: Instant) -> ServerReport {
        let silence = self.silence(now);
        ServerReport {
            address,
            last_reply_age: self.last_reply.map(|at| now - at),
            is_awaited: self.silent_since.is_some(),
            down: (silence >= DOWN_AFTER).then(|| (silence, self.current_fault(now))),
        }
    }

    /// Returns the last fault, unless the server has since stopped answering altogether.
    fn current_fault(&self, now: Instant) -> Fault {
        let is_outdated = self.unanswered_since.is_some_and(|since| now - since >= DOWN_AFTER);
        if is_outdated { Fault::NoReply } else { self.fault.clone() }
    }

    fn silence(&self, now: Instant) -> Duration {
        self.silent_since.map_or(Duration::ZERO, |since| now - since)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn server_is_back_only_after_a_reply() {
        let address = "192.0.2.30:1812".parse().unwrap();
        let mut down = BTreeSet::from([address]);
        let mut health = Health::default();
        let now = Instant::now();
        log_changes(&[health.report(address, now)], &mut down);
        assert!(down.contains(&address));
        health.replied(now);
        log_changes(&[health.report(address, now)], &mut down);
        assert!(down.is_empty());
    }

    #[test]
    fn server_is_down_only_after_unanswered_requests() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let address = "192.0.2.30:1812".parse().unwrap();
        let mut health = Health::default();
        assert_eq!(health.report(address, at(100)).down, None, "nothing was sent");
        health.sent(at(100));
        health.sent(at(102));
        health.failed(Fault::Unsigned);
        assert!(health.is_suspect(at(102)));
        assert_eq!(health.report(address, at(105)).down, None);
        assert_eq!(health.report(address, at(106)).down, Some((DOWN_AFTER, Fault::Unsigned)));
        assert!(health.replied(at(107)));
        assert!(!health.is_suspect(at(200)));
    }

    #[test]
    fn a_fault_is_reported_only_while_the_server_repeats_it() {
        for fault in [Fault::Unsigned, Fault::WrongSecret, Fault::Network("refused".into())] {
            let (address, start) = (SocketAddr::from(([192, 0, 2, 1], 1812)), Instant::now());
            let cause = |health: &Health, periods: u32| {
                health.report(address, start + DOWN_AFTER * periods).down.map(|(_, cause)| cause)
            };
            let mut health = Health::default();
            health.sent(start);
            health.failed(fault.clone());
            assert_eq!(cause(&health, 2), Some(fault.clone()));
            health.sent(start + DOWN_AFTER * 2);
            assert_eq!(cause(&health, 2), Some(fault.clone()));
            assert_eq!(cause(&health, 3), Some(Fault::NoReply));
            health.failed(fault.clone());
            assert_eq!(cause(&health, 3), Some(fault));
        }
    }
}
