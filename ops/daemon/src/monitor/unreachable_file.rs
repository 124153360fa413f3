//! Stores the relay agents that this server cannot reach.
//!
//! A restarted server knows no DHCPv6 relay agents, and none of its failed replies. Without this file,
//! a rolling restart would make it look like a substitute for its partner.

use super::Monitor;
use crate::runtime::{self, blocking};
use crate::state_file::StateFile;
use ops_status::findings::UnreachableRelay;
use server_net::SocketHealth;
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;
use storage::encoding;

const FILE: &str = "unreachable-relays";
const CHECK_INTERVAL: Duration = Duration::from_millis(400);
/// The stored time of a relay agent's last client may be this much too early, in seconds.
const TIME_ERROR_MAX: u64 = 600;

/// Each address with the Unix time of its last client.
type Relays = Vec<(IpAddr, u64)>;

/// The file, and its content.
pub(crate) struct UnreachableFile {
    file: StateFile,
    stored: Relays,
}

impl UnreachableFile {
    /// Reads the file, so that the next route check tests its relay agents again.
    pub(crate) fn restore(data_dir: &Path, health: &SocketHealth) -> UnreachableFile {
        let (file, stored) = StateFile::open(data_dir, FILE, |bytes| encoding::decode(bytes, FILE));
        let stored: Relays = stored.unwrap_or_default();
        let wall = runtime::now().seconds();
        for (address, last_client) in &stored {
            let idle = Duration::from_secs(wall.saturating_sub(*last_client));
            health.note_refusal(*address, idle);
        }
        UnreachableFile { file, stored }
    }

    /// A failed write is repeated at the next call. The member reports a failing disk itself.
    fn update(&mut self, relays: &[UnreachableRelay], wall: u64) {
        let entry =
            |relay: &UnreachableRelay| (relay.address, wall.saturating_sub(relay.idle_seconds));
        let current: Relays = relays.iter().map(entry).collect();
        let is_same = current.len() == self.stored.len()
            && current.iter().zip(&self.stored).all(|((address, at), (stored, stored_at))| {
                address == stored && at.abs_diff(*stored_at) < TIME_ERROR_MAX
            });
        if !is_same && self.file.write(&encoding::encode(&current)).is_ok() {
            self.stored = current;
        }
    }
}

/// Keeps the file current. Runs until it is aborted.
pub(super) async fn persist(monitor: &Monitor) {
    let Some(routes) = monitor.path.get().map(|path| &path.sockets.routes) else { return };
    let Some(mut file) = routes.take_file() else { return };
    loop {
        tokio::time::sleep(CHECK_INTERVAL).await;
        let Some(failures) = routes.last_valid_failures() else { continue };
        file = blocking(move || {
            file.update(&failures.own, runtime::now().seconds());
            file
        })
        .await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Instant;

    #[test]
    fn relay_agents_are_remembered_until_they_can_be_reached() {
        let directory = tempfile::tempdir().unwrap();
        let restart = || {
            let health = SocketHealth::default();
            let file = UnreachableFile::restore(directory.path(), &health);
            let refused = health.relay_agents(Instant::now()).into_iter();
            let refused = refused.filter(|(_, seen)| seen.has_refusal && seen.is_confirmed());
            (file, Vec::from_iter(refused.map(|(address, _)| address)))
        };
        let address: IpAddr = "2001:db8::1".parse().unwrap();
        let relay = UnreachableRelay { address, error: String::new(), idle_seconds: 5 };
        restart().0.update(&[relay], runtime::now().seconds());
        let (mut file, refused) = restart();
        assert_eq!(refused, [address]);
        file.update(&[], runtime::now().seconds());
        assert!(restart().1.is_empty());
    }
}
