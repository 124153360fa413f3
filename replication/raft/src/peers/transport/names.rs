//! Resolves peer addresses that are written as DNS names.
//!
//! After a power failure, DNS may itself depend on DHCP. So the address at which a member last
//! proved its identity is stored, and a slow lookup does not delay a connection.

use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::io;
use std::net::{SocketAddr, ToSocketAddrs};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::watch;

/// A connection waits this long for a lookup if an earlier address is known.
const LOOKUP_PATIENCE: Duration = Duration::from_millis(150);
/// Connections to a lost member are attempted ten times a second. They share one lookup.
const LOOKUP_INTERVAL: Duration = Duration::from_secs(1);
/// The most names that are kept in addition to authenticated ones.
const NAMES_MAX: usize = 256;

type Found = Result<Vec<SocketAddr>, String>;
type Resolver = fn(&str) -> Found;

#[derive(Clone)]
struct Lookup {
    begun: Instant,
    result: watch::Receiver<Option<Found>>,
}

#[derive(Default)]
struct Known {
    lookup: Option<Lookup>,
    /// The result of the last lookup that succeeded.
    resolved: Vec<SocketAddr>,
    authenticated: Option<SocketAddr>,
}

/// The addresses of peers by name and port.
pub(super) struct PeerNames {
    known: Mutex<BTreeMap<String, Known>>,
    /// The file with the authenticated addresses. It is locked while it is written.
    file: Mutex<Option<PathBuf>>,
    resolver: Resolver,
}

impl PeerNames {
    /// Reads the stored addresses. A missing or damaged file has none.
    pub(super) fn open(file: Option<PathBuf>) -> Arc<PeerNames> {
        PeerNames::with_resolver(file, |name| {
            name.to_socket_addrs().map(Vec::from_iter).map_err(|error| error.to_string())
        })
    }

    fn with_resolver(file: Option<PathBuf>, resolver: Resolver) -> Arc<PeerNames> {
        let text = file.as_ref().and_then(|file| std::fs::read_to_string(file).ok());
        let known = text.iter().flat_map(|text| text.lines()).filter_map(|line| {
            let (name, address) = line.split_once(' ')?;
            let authenticated = Some(address.parse().ok()?);
            Some((name.to_owned(), Known { authenticated, ..Known::default() }))
        });
        Arc::new(PeerNames { known: Mutex::new(known.collect()), file: Mutex::new(file), resolver })
    }

    /// Returns the addresses to try, in order.
    ///
    /// # Errors
    /// The name cannot be resolved, and no earlier address is known.
    pub(super) async fn addresses(self: &Arc<Self>, name: &str) -> io::Result<Vec<SocketAddr>> {
        if let Ok(address) = name.parse() {
            return Ok(vec![address]);
        }
        let Lookup { begun, mut result } = self.lookup(name);
        let has_earlier = !self.candidates(name).is_empty();
        let done = async { result.wait_for(Option::is_some).await.ok().and_then(|it| it.clone()) };
        let found = match has_earlier {
            true => {
                tokio::time::timeout_at((begun + LOOKUP_PATIENCE).into(), done).await.ok().flatten()
            }
            false => done.await,
        };
        match (self.candidates(name), found) {
            (none, Some(Err(reason))) if none.is_empty() => Err(io::Error::other(reason)),
            (candidates, _) => Ok(candidates),
        }
    }

    fn candidates(&self, name: &str) -> Vec<SocketAddr> {
        let known = self.known.lock();
        let Some(Known { resolved, authenticated, .. }) = known.get(name) else {
            return Vec::new();
        };
        let mut candidates = resolved.clone();
        candidates.sort_by_key(|address| Some(*address) != *authenticated);
        candidates.extend(authenticated.filter(|address| !resolved.contains(address)));
        candidates
    }

    /// Returns the lookup that is running or recent, or starts one.
    fn lookup(self: &Arc<Self>, name: &str) -> Lookup {
        let mut all = self.known.lock();
        if all.len() > NAMES_MAX {
            all.retain(|_, known| known.authenticated.is_some());
        }
        let known = all.entry(name.to_owned()).or_default();
        let is_current =
            |it: &&Lookup| it.result.borrow().is_none() || it.begun.elapsed() < LOOKUP_INTERVAL;
        if let Some(current) = known.lookup.as_ref().filter(is_current) {
            return current.clone();
        }
        let (sender, result) = watch::channel(None);
        let (this, name) = (Arc::clone(self), name.to_owned());
        tokio::task::spawn_blocking(move || {
            let found = (this.resolver)(&name);
            if let Ok(resolved) = &found {
                this.known.lock().entry(name).or_default().resolved.clone_from(resolved);
            }
            sender.send_replace(Some(found));
        });
        known.lookup.insert(Lookup { begun: Instant::now(), result }).clone()
    }

    /// Notes the address at which the member with this name has proved its identity.
    pub(super) fn authenticated(self: &Arc<Self>, name: &str, address: SocketAddr) {
        let is_new = self
            .known
            .lock()
            .get_mut(name)
            .is_some_and(|known| known.authenticated.replace(address) != Some(address));
        if is_new {
            let this = Arc::clone(self);
            tokio::task::spawn_blocking(move || this.store());
        }
    }

    /// True if the name no longer resolves to the address at which its member was authenticated.
    pub(super) fn has_moved(&self, name: &str) -> bool {
        self.known.lock().get(name).is_some_and(|Known { resolved, authenticated, .. }| {
            authenticated.is_some_and(|it| !resolved.is_empty() && !resolved.contains(&it))
        })
    }

    fn store(&self) {
        let file = self.file.lock();
        let Some(file) = &*file else { return };
        let line = |(name, known): (&String, &Known)| {
            known.authenticated.map(|address| format!("{name} {address}\n"))
        };
        let text: String = self.known.lock().iter().filter_map(line).collect();
        if let Err(error) = storage::private_file::write(file, text) {
            tracing::warn!(event = "peer_addresses_not_stored", %error);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAME: &str = "dhcp-b.example.net:6747";

    fn address(host: u8) -> SocketAddr {
        ([192, 0, 2, host], 6747).into()
    }

    #[tokio::test]
    async fn the_last_authenticated_address_survives_a_restart_and_a_dns_failure() {
        let folder = tempfile::tempdir().unwrap();
        let open = |resolver| PeerNames::with_resolver(Some(folder.path().join("peers")), resolver);
        let failing: Resolver = |_| Err("no DNS".to_owned());
        assert_eq!(open(failing).addresses(NAME).await.unwrap_err().to_string(), "no DNS");

        let names = open(|_| Ok(vec![address(1), address(2)]));
        assert_eq!(names.addresses(NAME).await.unwrap(), [address(1), address(2)]);
        names.authenticated(NAME, address(2));
        names.store();
        assert_eq!(names.addresses(NAME).await.unwrap(), [address(2), address(1)]);
        assert!(!names.has_moved(NAME));

        assert_eq!(open(failing).addresses(NAME).await.unwrap(), [address(2)]);
        let hanging = open(|_| {
            std::thread::sleep(4 * LOOKUP_PATIENCE);
            Err("timeout".to_owned())
        });
        assert_eq!(hanging.addresses(NAME).await.unwrap(), [address(2)]);

        let moved = open(|_| Ok(vec![address(3)]));
        moved.lookup(NAME).result.wait_for(Option::is_some).await.unwrap();
        assert_eq!(moved.addresses(NAME).await.unwrap(), [address(3), address(2)]);
        assert!(moved.has_moved(NAME));
    }
}
