//! Notices that the members of an existing cluster call a member without data.
//!
//! That happens after a reinstallation. A second cluster would then assign addresses that are in
//! use. Such calls cannot be authenticated, so they stop nothing but a `cluster init`
//! without `--force`.

use crate::consensus::state_machine::StateMachineStore;
use crate::context::Context;
use crate::limits::{CONNECT_DEADLINE, REPORT_INTERVAL};
use crate::peers::transport::Connection;
use openraft::AsyncRuntime;
use replication_member::BootTime;
use std::net::IpAddr;
use std::time::Duration;

/// A member begins a new connection to a lost peer at least this often.
const RECONNECT_INTERVAL: Duration = CONNECT_DEADLINE.saturating_add(REPORT_INTERVAL);
/// A call counts for this long, which bridges a few lost ones.
const CALL_COUNTS_MILLIS: i64 = 5_000;

/// The calls since the peer port was opened.
pub(crate) struct ClusterCalls {
    listening_since: BootTime,
    last: Option<(IpAddr, BootTime)>,
}

impl ClusterCalls {
    pub(crate) fn new(listening_since: BootTime) -> ClusterCalls {
        ClusterCalls { listening_since, last: None }
    }
}

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Notes a connection whose caller claims to belong to a cluster.
    pub(crate) fn called_by_cluster(&self, connection: &Connection) {
        if let Some(caller) = connection.caller {
            self.cluster_calls.lock().last = Some((caller, self.clocks.boot()));
        }
    }

    /// Returns the address of a cluster member that keeps calling this one, if this one belongs to
    /// no cluster. Shortly after the start, it first waits for such a call.
    pub(crate) async fn existing_cluster(&self) -> Option<IpAddr> {
        if self.identity.lineage().is_some() {
            return None;
        }
        let listened = self.clocks.boot().millis_since(self.cluster_calls.lock().listening_since);
        let listened = Duration::from_millis(listened.unsigned_abs());
        RT::sleep(RECONNECT_INTERVAL.saturating_sub(listened)).await;
        let (caller, at) = self.cluster_calls.lock().last?;
        (self.clocks.boot().millis_since(at) < CALL_COUNTS_MILLIS).then_some(caller)
    }
}
