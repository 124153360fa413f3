//! Tests access servers that clients' requests do not reach: a standby server, or all of them while
//! there are no clients. Their failure would otherwise be noticed only when they are needed.
//!
//! A test repeats an earlier Access-Request, because not all servers know Status-Server (RFC 5997).
//! Its answer changes no host.

use super::{Access, Session};
use crate::health::ServerReport;
use crate::limits::{IDLE_TEST_INTERVAL, PROBE_DURATION_MAX, TEST_DURATION_MAX};
use crate::packet::Request;
use futures_util::future::join_all;
use replication_ledger::LedgerView;
use replication_raft::StateMachineStore;
use server_rules::radius::Subscriber;
use std::net::SocketAddr;
use std::time::Duration;

/// The number of hosts that are read to find one whose link still uses RADIUS.
const SCAN_LEN_MAX: usize = 64;

impl<S: StateMachineStore> Access<S> {
    /// Tests the servers that are not known to be down, unless one has just replied. Afterwards,
    /// [`Access::report`] has a reply younger than twice [`PROBE_DURATION_MAX`] if one works.
    pub async fn probe(&self) {
        let Some(session) = self.session() else { return };
        let servers = session.client.report();
        if !servers.iter().any(|server| server.has_replied_within(PROBE_DURATION_MAX / 2)) {
            let candidates = servers.iter().filter(|server| server.down.is_none());
            let addresses = candidates.map(|server| server.address).collect();
            self.test(&session, addresses, PROBE_DURATION_MAX).await;
        }
    }

    /// Tests the servers that have failed to reply, or have not been asked for a long time.
    pub(super) async fn test_silent_servers(&self, session: &Session) {
        let is_idle = |server: &ServerReport| {
            !server.is_awaited && !server.has_replied_within(IDLE_TEST_INTERVAL)
        };
        let idle = session.client.report().into_iter().filter(is_idle).map(|server| server.address);
        let addresses = idle.chain(session.client.suspects()).collect();
        self.test(session, addresses, TEST_DURATION_MAX).await;
    }

    async fn test(&self, session: &Session, servers: Vec<SocketAddr>, limit: Duration) {
        if servers.is_empty() {
            return;
        }
        let Some(request) = self.test_request(session) else { return };
        let test = |server| session.client.send_to(server, &request, limit);
        join_all(servers.into_iter().map(test)).await;
    }

    /// Prefers a known subscriber. Servers discard some malformed names, and anybody can send those.
    fn test_request(&self, session: &Session) -> Option<Request> {
        let known = {
            let view = self.member.view();
            let mut hosts = view.hosts().radius().starting_at(rand::random()).take(SCAN_LEN_MAX);
            hosts.find_map(|host| Subscriber::of_host(host, &view.globals().settings))
        };
        let request = known.and_then(|subscriber| self.request(session, &subscriber));
        request.or_else(|| session.last_request.lock().clone())
    }
}
