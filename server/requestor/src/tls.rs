//! TLS on the connections to servers (RFC 7724 section 7.2).

use super::error::RequestorError;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::{ClientConfig, RootCertStore};
use std::fs::File;
use std::io::Read;
use std::net::IpAddr;
use std::path::Path;
use std::sync::Arc;

/// Far more than a bundle of all public CAs.
const PEM_LEN_MAX: u64 = 32 << 20;

/// When TLS starts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TlsStart {
    /// After a DHCPTLS from each end, in the first messages of the connection (RFC 7724).
    #[default]
    Upgrade,
    /// Immediately, on a port that is used only with TLS.
    Immediate,
}

/// The settings of TLS.
#[derive(Clone, Debug)]
pub struct TlsSettings {
    /// The trusted certificate authority, and the certificate of this requestor.
    pub config: Arc<ClientConfig>,
    /// When TLS starts.
    pub start: TlsStart,
    /// The name that the certificate of a server must have. By default its address.
    pub server_name: Option<ServerName<'static>>,
}

impl TlsSettings {
    /// Returns the name that the certificate of this server must have.
    pub(super) fn name_of(&self, server: IpAddr) -> ServerName<'static> {
        let address = || ServerName::IpAddress(server.into());
        self.server_name.clone().unwrap_or_else(address)
    }
}

/// Returns the settings of a client that trusts the authority in the file `ca`. `identity` has the
/// files of its certificate and key.
///
/// # Errors
/// A file cannot be read or used. The error names the argument.
pub fn client_config(
    ca: &Path,
    identity: Option<(&Path, &Path)>,
) -> Result<Arc<ClientConfig>, RequestorError> {
    let mut roots = RootCertStore::empty();
    for certificate in certificates("--ca", ca)? {
        roots.add(certificate).map_err(|error| unusable("--ca", ca, error.to_string()))?;
    }
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let builder = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(|error| unusable("--ca", ca, error.to_string()))?
        .with_root_certificates(roots);
    let config = match identity {
        None => builder.with_no_client_auth(),
        Some((certificate, key)) => {
            let chain = certificates("--certificate", certificate)?;
            let private = PrivateKeyDer::from_pem_slice(&read_pem("--key", key)?)
                .map_err(|error| unusable("--key", key, error.to_string()))?;
            builder
                .with_client_auth_cert(chain, private)
                .map_err(|error| unusable("--certificate", certificate, error.to_string()))?
        }
    };
    Ok(Arc::new(config))
}

fn certificates(
    flag: &'static str,
    path: &Path,
) -> Result<Vec<CertificateDer<'static>>, RequestorError> {
    let read: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&read_pem(flag, path)?).collect();
    let read = read.map_err(|error| unusable(flag, path, error.to_string()))?;
    match read.is_empty() {
        true => Err(unusable(flag, path, "no certificate found".to_owned())),
        false => Ok(read),
    }
}

/// Reads a PEM file. The parser would miss a first line that follows a byte order mark.
fn read_pem(flag: &'static str, path: &Path) -> Result<Vec<u8>, RequestorError> {
    let mut text = Vec::new();
    File::open(path)
        .and_then(|file| file.take(PEM_LEN_MAX).read_to_end(&mut text))
        .map_err(|error| unusable(flag, path, error.to_string()))?;
    Ok(text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&text).to_vec())
}

fn unusable(flag: &'static str, path: &Path, reason: String) -> RequestorError {
    RequestorError::File { flag, path: path.to_owned(), reason }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pem_files_may_begin_with_a_byte_order_mark() {
        let folder = tempfile::tempdir().unwrap();
        let issued = rcgen::generate_simple_self_signed(["relay".to_owned()]).unwrap();
        let certificate = folder.path().join("relay.pem");
        let key = folder.path().join("relay.key");
        std::fs::write(&certificate, format!("\u{feff}{}", issued.cert.pem())).unwrap();
        std::fs::write(&key, format!("\u{feff}{}", issued.signing_key.serialize_pem())).unwrap();
        let config = client_config(&certificate, Some((&certificate, &key))).unwrap();
        assert!(config.client_auth_cert_resolver.has_certs());
    }
}
