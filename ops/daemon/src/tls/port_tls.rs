//! Chooses between two certificates of the admin port by the name or address that a caller uses.
//!
//! Callers refuse a whole certificate if their copy of the authority excludes one of its names. So
//! names and addresses that were added later have a certificate of their own, and old copies keep
//! working.

use rustls::ServerConfig;
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

/// The TLS settings for new connections to the admin port.
#[derive(Clone)]
pub struct PortTls {
    usual: Arc<ServerConfig>,
    /// The local addresses that need the certificate with added addresses, and their settings.
    added: Option<Arc<(BTreeSet<IpAddr>, Arc<ServerConfig>)>>,
}

impl From<Arc<ServerConfig>> for PortTls {
    fn from(usual: Arc<ServerConfig>) -> PortTls {
        PortTls { usual, added: None }
    }
}

impl PortTls {
    /// Uses the certificate of `added` for callers that ask for one of these `names` in lower
    /// case, and for those that name no server and connect to one of these local `addresses`.
    pub(super) fn combine(
        usual: &ServerConfig,
        added: &ServerConfig,
        names: &BTreeSet<String>,
        addresses: BTreeSet<IpAddr>,
    ) -> PortTls {
        let config = |is_added_address| {
            let mut config = usual.clone();
            config.cert_resolver = Arc::new(ByName {
                usual: Arc::clone(&usual.cert_resolver),
                added: Arc::clone(&added.cert_resolver),
                added_names: names.clone(),
                is_added_address,
            });
            Arc::new(config)
        };
        PortTls { usual: config(false), added: Some(Arc::new((addresses, config(true)))) }
    }

    /// Returns the settings for a connection to this local address.
    pub(crate) fn at(&self, local: IpAddr) -> Arc<ServerConfig> {
        let added = self.added.as_deref();
        let added = added.filter(|(addresses, _)| addresses.contains(&local.to_canonical()));
        Arc::clone(added.map_or(&self.usual, |(_, config)| config))
    }
}

#[derive(Debug)]
struct ByName {
    usual: Arc<dyn ResolvesServerCert>,
    added: Arc<dyn ResolvesServerCert>,
    added_names: BTreeSet<String>,
    /// Callers that connect by address send no server name (RFC 6066 section 3).
    is_added_address: bool,
}

impl ResolvesServerCert for ByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let name = hello.server_name().map(|name| name.trim_end_matches('.').to_ascii_lowercase());
        match name.map_or(self.is_added_address, |name| self.added_names.contains(&name)) {
            true => self.added.resolve(hello),
            false => self.usual.resolve(hello),
        }
    }
}
