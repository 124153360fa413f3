//! Chooses between two certificates of the admin port by the name that the caller asks for.
//!
//! Callers refuse a whole certificate if their copy of the authority excludes one of its names. So
//! names that were added later have a certificate of their own, and old copies keep working.

use rustls::ServerConfig;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use std::collections::BTreeSet;
use std::sync::Arc;

#[derive(Debug)]
struct ByName {
    usual: Arc<dyn ResolvesServerCert>,
    added: Arc<dyn ResolvesServerCert>,
    added_names: BTreeSet<String>,
}

impl ResolvesServerCert for ByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let name = hello.server_name().map(|name| name.trim_end_matches('.').to_ascii_lowercase());
        match name.is_some_and(|name| self.added_names.contains(&name)) {
            true => self.added.resolve(hello),
            false => self.usual.resolve(hello),
        }
    }
}

/// Returns the settings of `usual`, with the certificate of `added` for these names in lower case.
pub(super) fn combine(
    usual: &ServerConfig,
    added: &ServerConfig,
    added_names: BTreeSet<String>,
) -> Arc<ServerConfig> {
    let mut config = usual.clone();
    let (usual, added) = (Arc::clone(&usual.cert_resolver), Arc::clone(&added.cert_resolver));
    config.cert_resolver = Arc::new(ByName { usual, added, added_names });
    Arc::new(config)
}
