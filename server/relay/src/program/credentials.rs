//! Reads the files with which leasequeries are authenticated.

use crate::program::secret;
use crate::settings::{ServerQuerySettings, TlsFiles};
use anyhow::{Result, anyhow};
use server_requestor::{Authenticator, RequestorError, TlsSettings, TlsStart, client_config};

/// The secret for UDP, and the certificates for TCP.
pub struct Credentials {
    pub(crate) authenticator: Option<Authenticator>,
    pub(crate) tls: Option<TlsSettings>,
}

impl Credentials {
    /// Reads the files that `[leasequery]` names.
    ///
    /// # Errors
    /// A file cannot be used. The error names its key.
    pub fn read(settings: &ServerQuerySettings) -> Result<Credentials> {
        Ok(Credentials {
            authenticator: settings.secret.as_ref().map(secret::authenticator).transpose()?,
            tls: settings.tls.as_ref().map(tls).transpose()?,
        })
    }
}

fn tls(TlsFiles { ca, certificate, key, server_name }: &TlsFiles) -> Result<TlsSettings> {
    let config = client_config(ca, Some((certificate, key))).map_err(|error| match error {
        // The keys have the same names as the flags of `leasehold leasequery`.
        RequestorError::File { flag, path, reason } => {
            let key = flag.trim_start_matches('-');
            anyhow!("leasequery.tls.{key}: cannot use {}: {reason}", path.display())
        }
        error => error.into(),
    })?;
    Ok(TlsSettings { config, start: TlsStart::Upgrade, server_name: server_name.clone() })
}
