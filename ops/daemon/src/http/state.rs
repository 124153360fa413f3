//! The state that all handlers share.

use super::auth::callers::Callers;
use super::error::ApiError;
use super::handlers::network::NetworkState;
use crate::bootstrap_state::BootstrapState;
use crate::feed::console_records::ConsoleRecords;
use crate::metrics::member_gauges::MemberGauges;
use crate::metrics::pool_gauges::PoolGauges;
use crate::metrics::radius_gauges::RadiusGauges;
use crate::monitor::Monitor;
use crate::rejoin::Rejoin;
use crate::running_member::RunningMember;
use crate::shared_records::SharedRecords;
use crate::tls::certificates::Certificates;
use metrics_exporter_prometheus::PrometheusHandle;
use replication_ledger::{Command, LedgerView, Outcome, Salt, Version};
use replication_raft::{Entropy, ProposeError, ReplicationError, SystemClock};
use server_net::Reconfigurer;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// The state that all handlers share.
#[derive(Clone)]
pub(crate) struct Api {
    /// The member.
    pub(crate) backend: RunningMember,
    /// The recorded metrics.
    pub(crate) metrics: PrometheusHandle,
    /// The records that the member keeps for the console.
    pub(crate) records: Arc<ConsoleRecords>,
    /// The records that all members copy from each other.
    pub(crate) shared: Arc<SharedRecords>,
    /// The evidence about the service, and its assessment.
    pub(crate) monitor: Arc<Monitor>,
    /// The gauges of the pools.
    pub(crate) pools: PoolGauges,
    pub(crate) members: MemberGauges,
    /// The gauges of RADIUS.
    pub(crate) radius: RadiusGauges,
    /// The objects of network.toml.
    pub(crate) network: Arc<NetworkState>,
    /// Everybody who may call.
    pub(crate) callers: Arc<Callers>,
    /// The certificates of this member.
    pub(crate) certificates: Certificates,
    /// The URL of the console for other machines, if the port listens on all addresses.
    pub(crate) console_url: Option<String>,
    /// True when the member stops. Then answers without an end are ended, too.
    pub(crate) stopping: watch::Receiver<bool>,
    pub(crate) data_dir: PathBuf,
    /// `None` without `[bootstrap]`.
    pub(crate) bootstrap: Option<Arc<BootstrapState>>,
    /// The steps by which this member gets a new id.
    pub(crate) rejoin: Rejoin,
    /// The longest wait until a change of hosts or of the configuration is in effect.
    pub(crate) activation_limit: Duration,
    /// Tells DHCPv6 clients to renew.
    pub(crate) reconfigurer: Reconfigurer,
}

/// Returns the version in force. If all members read a newer one, as in a new cluster, this waits a
/// moment for the leader to raise it.
pub(crate) async fn version_in_force(api: &Api) -> Version {
    const TIMEOUT: Duration = Duration::from_secs(1);
    const LOOK_EVERY: Duration = Duration::from_millis(20);
    let until = Instant::now() + TIMEOUT;
    loop {
        let version = api.backend.read(|view| view.globals().version);
        let members = api.backend.status().members;
        let common = members.iter().map(|member| member.newest).min().flatten();
        if common <= Some(version) || Instant::now() >= until {
            return version;
        }
        tokio::time::sleep(LOOK_EVERY).await;
    }
}

/// Commits one command.
pub(crate) async fn commit(api: &Api, command: Command) -> Result<Outcome, ApiError> {
    if api.backend.status().cluster.is_none() {
        return Err(ApiError::Replication(ReplicationError::NotInitialized));
    }
    let mut commands = Vec::new();
    if command.configures_ipv6() && api.backend.read(|view| view.globals().spaces.needs_salt()) {
        let random = SystemClock.draw().map_err(|error| {
            ApiError::Replication(ReplicationError::Stopped { reason: error.to_string() })
        })?;
        commands.push(Command::SetSalt(Salt(random)));
    }
    commands.push(command);
    let outcomes = api.backend.propose(commands).await;
    let mut outcomes =
        outcomes.map_err(|error| ApiError::not_proposed(error, &api.backend.status()))?;
    // `propose` returns one outcome for each command.
    outcomes.pop().ok_or(ApiError::Propose(ProposeError::Stopping))
}
