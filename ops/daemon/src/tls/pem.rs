//! Reads certificates and keys. Errors name the file and its key in member.toml.

use super::{certificates, founder};
use crate::error::ServeError;
use ops_config::{MemberConfig, OidcConfig, TlsFiles};
use ops_oidc::ProviderFiles;
use replication_raft::TransportError;
use replication_raft::transport::tcp::TcpTransport;
use rustls::ServerConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use server_net::{LeasequeryTls, TlsFileError};
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The file in the data directory with the keys and certificates of this member.
pub const PEER_KEY: &str = "peer.key";
/// The folder for the operator's keys and certificates, which only root can read.
const TLS_FOLDER: &str = "/etc/leasehold/tls";

/// Returns the transport to the other members. Their certificates come from the cluster's own
/// authority, unless files are configured.
///
/// # Errors
/// A file cannot be read or used.
pub(crate) fn peer_transport(
    config: &MemberConfig,
    data_dir: &Path,
) -> Result<TcpTransport, ServeError> {
    let addresses = data_dir.join("peer-addresses");
    if let Some(files) = &config.peer.tls {
        return Ok(peer_transport_of(files)?.storing_addresses_in(addresses));
    }
    let path = data_dir.join(PEER_KEY);
    let opened = TcpTransport::open(&path, config.id);
    let opened = opened
        .map_err(|source| ServeError::PeerKey { path, source })?
        .storing_addresses_in(addresses);
    let config = config.clone();
    Ok(opened.permitting(move || founder::constraints(&config)))
}

/// Returns the transport with certificates of the operator's own authority.
///
/// # Errors
/// A file cannot be read or used.
pub(crate) fn peer_transport_of(files: &TlsFiles) -> Result<TcpTransport, ServeError> {
    let certificate = read_certificate("peer.tls.certificate", files)?;
    let key = read_key("peer.tls.key", &files.key)?;
    let authority = match &files.authority {
        Some(path) => read("peer.tls.ca", path)?,
        None => String::new(),
    };
    TcpTransport::with_own_authority(&certificate, &key, &authority).map_err(|error| {
        let reason = match error {
            TransportError::Tls { reason } => reason,
            other => other.to_string(),
        };
        unusable("peer.tls", &files.certificate, reason)
    })
}

/// Returns the TLS settings of the admin port.
///
/// # Errors
/// A file cannot be read or used.
pub fn admin_server(files: &TlsFiles) -> Result<Arc<ServerConfig>, ServeError> {
    let (certificate_key, key_key) = ("admin.tls.certificate", "admin.tls.key");
    let certificate = read_certificate(certificate_key, files)?;
    let key = read_key(key_key, &files.key)?;
    admin_server_of(&certificate, &key).map_err(|error| match error {
        AdminTlsError::Certificate(reason) => unusable(certificate_key, &files.certificate, reason),
        AdminTlsError::Key(reason) => unusable(key_key, &files.key, reason),
    })
}

/// The reason why the TLS settings of the admin port cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum AdminTlsError {
    #[error("{0}")]
    Certificate(String),
    #[error("{0}")]
    Key(String),
}

/// Returns the TLS settings of the admin port from PEM texts.
///
/// # Errors
/// One of them cannot be used.
pub(crate) fn admin_server_of(
    certificate: &str,
    key: &str,
) -> Result<Arc<ServerConfig>, AdminTlsError> {
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(certificate.as_bytes()).collect();
    let chain = chain.map_err(|error| AdminTlsError::Certificate(error.to_string()))?;
    let private = PrivateKeyDer::from_pem_slice(key.as_bytes())
        .map_err(|error| AdminTlsError::Key(error.to_string()))?;
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    ServerConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .and_then(|builder| builder.with_no_client_auth().with_single_cert(chain, private))
        .map(Arc::new)
        .map_err(|error| AdminTlsError::Certificate(error.to_string()))
}

/// Returns the TLS settings of leasequery. Requestors must show certificates of the authority.
///
/// # Errors
/// A file cannot be read or used.
pub(crate) fn leasequery_server(files: &TlsFiles) -> Result<LeasequeryTls, ServeError> {
    let (certificate_key, key_key) = ("leasequery.tls.certificate", "leasequery.tls.key");
    let authority_key = "leasequery.tls.client_ca";
    let certificate = read_certificate(certificate_key, files)?;
    let key = read_key(key_key, &files.key)?;
    let (authority, authority_file) = match &files.authority {
        Some(path) => (read(authority_key, path)?, path),
        None => (String::new(), &files.certificate),
    };
    LeasequeryTls::from_pem(&certificate, &key, &authority).map_err(|error| {
        let (key, path) = match &error {
            TlsFileError::Key { .. } => (key_key, &files.key),
            TlsFileError::ClientAuthority { .. } => (authority_key, authority_file),
            _ => (certificate_key, &files.certificate),
        };
        unusable(key, path, error.to_string())
    })
}

/// Reads the client secret and the authority of the OpenID Connect provider.
///
/// # Errors
/// A file cannot be read or used.
pub(crate) fn provider_files(config: &OidcConfig) -> Result<ProviderFiles, ServeError> {
    let secret = config.client_secret_file.as_deref();
    let secret = secret.map(|path| read("admin.oidc.client_secret_file", path)).transpose()?;
    let authority = config.authority.as_deref().map(|path| {
        let (key, reason) = ("admin.oidc.ca", "the file contains no PEM certificate");
        let text = read(key, path)?;
        match CertificateDer::from_pem_slice(text.as_bytes()) {
            Ok(_) => Ok(text),
            Err(_) => Err(unusable(key, path, reason.to_owned())),
        }
    });
    Ok(ProviderFiles { secret, authority: authority.transpose()? })
}

/// Returns the text of a certificate that the member has read before, if it still can.
pub(crate) fn certificate_in_use(path: &Path) -> Option<String> {
    read("certificate", path).ok()
}

/// Reads all certificate and key files that a member.toml names, like a member at its start.
/// Returns their problems.
pub fn problems(config: &MemberConfig) -> Vec<ServeError> {
    let checks = [
        config.admin.tls.as_ref().map(|files| admin_server(files).map(drop)),
        config.admin.oidc.as_ref().map(|oidc| provider_files(oidc).map(drop)),
        config.peer.tls.as_ref().map(|files| peer_transport_of(files).map(drop)),
        config.leasequery.tls.as_ref().map(|files| leasequery_server(files).map(drop)),
    ];
    checks.into_iter().flatten().filter_map(Result::err).collect()
}

/// Reads a certificate that this side will show. `key` is the key or argument that names it.
///
/// # Errors
/// The file cannot be read, or has the certificate of an authority. The other side would refuse
/// that in each handshake.
pub fn read_certificate(key: &'static str, files: &TlsFiles) -> Result<String, ServeError> {
    let text = read(key, &files.certificate)?;
    let chain = CertificateDer::pem_slice_iter(text.as_bytes()).flatten();
    let authorities: Vec<bool> = chain.map(|each| certificates::is_authority(&each)).collect();
    if let [true, rest @ ..] = &authorities[..] {
        if rest.contains(&false) {
            let reason = "the chain is in the wrong order; put the server's certificate first";
            return Err(unusable(key, &files.certificate, reason.to_owned()));
        }
        return Err(ServeError::AuthorityCertificate {
            key,
            certificate: files.certificate.clone(),
            private_key: files.key.clone(),
        });
    }
    Ok(text)
}

fn read_key(key: &'static str, path: &Path) -> Result<String, ServeError> {
    let text = read(key, path)?;
    if text.contains("BEGIN ENCRYPTED PRIVATE KEY") || text.contains("Proc-Type: 4,ENCRYPTED") {
        let reason = format!(
            "the key is protected by a passphrase; remove the passphrase with `openssl pkey -in {} \
             -out FILE`",
            path.display()
        );
        return Err(unusable(key, path, reason));
    }
    Ok(text)
}

/// Reads a secret, a key or a certificate. A byte order mark is not part of it.
fn read(key: &'static str, path: &Path) -> Result<String, ServeError> {
    Ok(ops_config::input::without_byte_order_mark(&read_as_written(key, path)?).to_owned())
}

pub(crate) fn read_as_written(key: &'static str, path: &Path) -> Result<String, ServeError> {
    let mut read = ops_config::input::read_text(path);
    if read.as_ref().is_err_and(|error| error.kind() == ErrorKind::PermissionDenied) {
        let copies = [copy_of_unit(path), credential(path)];
        for copy in copies.into_iter().flatten() {
            read = read.or_else(|_| ops_config::input::read_text(copy));
        }
    }
    read.map_err(|source| ServeError::Unreadable { key, path: path.to_owned(), source })
}

/// Returns the copy of a file in [`TLS_FOLDER`]. The unit makes it before each start and reload.
fn copy_of_unit(path: &Path) -> Option<PathBuf> {
    let copies = PathBuf::from(std::env::var_os("LEASEHOLD_TLS_COPIES")?);
    Some(copies.join(path.strip_prefix(TLS_FOLDER).ok()?))
}

/// Returns the copy that systemd makes if a unit has `LoadCredential=` with the file's folder. It has
/// the names of the folder and of the file.
fn credential(path: &Path) -> Option<PathBuf> {
    let copies = PathBuf::from(std::env::var_os("CREDENTIALS_DIRECTORY")?);
    let folder = path.parent()?.file_name()?.to_str()?;
    Some(copies.join(format!("{folder}_{}", path.file_name()?.to_str()?)))
}

pub(crate) fn unusable(key: &'static str, path: &Path, reason: String) -> ServeError {
    ServeError::Certificate { key, path: path.to_owned(), reason }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reversed_chain_and_an_encrypted_key_are_named() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let (certificate, key) = (folder.path().join("a.pem"), folder.path().join("a.key"));
        let files = TlsFiles { certificate, key, authority: None };
        let issue = |is_ca| {
            let mut parameters = rcgen::CertificateParams::default();
            parameters.is_ca = is_ca;
            let pair = rcgen::KeyPair::generate().expect("a key can be drawn");
            parameters.self_signed(&pair).expect("it signs itself").pem()
        };
        let own = issue(rcgen::IsCa::NoCa);
        let authority = issue(rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained));
        let check = |chain: [&str; 2], expected: &str| {
            std::fs::write(&files.certificate, chain.concat()).expect("writable");
            std::fs::write(&files.key, "-----BEGIN ENCRYPTED PRIVATE KEY-----").expect("writable");
            let error = admin_server(&files).map(drop).expect_err("it is unusable").to_string();
            assert!(error.contains(expected), "{error}");
        };
        check([&authority, &own], "wrong order");
        check([&own, &authority], "is protected by a passphrase");
    }

    #[test]
    fn the_certificate_of_an_authority_is_refused_with_the_command_that_makes_a_right_one() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let (certificate, key) = (folder.path().join("a.pem"), folder.path().join("a.key"));
        let files = TlsFiles { certificate, key, authority: None };
        // A plain `openssl req -x509` makes the certificate of an authority.
        for is_authority in [false, true] {
            let mut parameters =
                rcgen::CertificateParams::new(vec!["a.example".to_owned()]).expect("it is a name");
            if is_authority {
                parameters.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
            }
            let pair = rcgen::KeyPair::generate().expect("a key can be drawn");
            let issued = parameters.self_signed(&pair).expect("it signs itself");
            std::fs::write(&files.certificate, issued.pem()).expect("writable");
            std::fs::write(&files.key, pair.serialize_pem()).expect("writable");
            let server = admin_server(&files).map(drop);
            let expected = format!(
                "-addext basicConstraints=critical,CA:FALSE -keyout {} -out {}`",
                files.key.display(),
                files.certificate.display()
            );
            match server {
                Ok(()) => assert!(!is_authority),
                Err(error) => assert!(is_authority && error.to_string().contains(&expected)),
            }
        }
    }
}
