//! TLS between members.
//!
//! Both sides show a certificate, and prove in the handshake that they have its key. The handshake
//! accepts every certificate, because a new member has none of this cluster. Then this file decides
//! what the certificate is worth. The hello says who the peer claims to be, and `identity.rs`
//! compares the two.
//!
//! Sessions are never resumed, so each connection proves the key again. Between members no
//! certificate ends: a renewal that was forgotten must not separate them. `cluster remove` is what
//! shuts a member out.

use crate::error::{HandshakeRefusal, TransportError};
use crate::peers::credentials::{ANY_MEMBER, Credentials, is_named, member_name};
use replication_ledger::{Fingerprint, MemberId};
use rustls::client::Resumption;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{NoServerSessionStorage, ParsedCertificate, WebPkiClientVerifier};
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, DistinguishedName, Error, RootCertStore,
    ServerConfig, SignatureScheme,
};
use sha2::{Digest, Sha256};
use std::sync::Arc;
use tokio_rustls::{TlsAcceptor, TlsConnector};

/// The peer that a connection must reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expected {
    /// This member.
    Member(MemberId),
    /// The member that has this key. It may have no certificate of the cluster yet.
    Key(Fingerprint),
    /// Any member of the cluster whose authority has this fingerprint.
    Cluster(Option<Fingerprint>),
    /// Anybody. The caller authenticates the peer within the session.
    Anybody,
}

/// The certificate that the other side of a connection has shown.
#[derive(Clone, Debug)]
pub struct ShownCertificate {
    leaf: CertificateDer<'static>,
    /// The authority that this member trusts has signed it.
    is_certified: bool,
    /// It came with the certificate of a cluster's authority. Anybody can claim that.
    claims_cluster: bool,
    /// It came with the certificate of any authority. Every member of a cluster sends one.
    has_issuer: bool,
    key: Option<Fingerprint>,
}

impl ShownCertificate {
    /// True if the certificate makes the other side this member.
    pub fn is_for(&self, member: MemberId) -> bool {
        self.is_certified && is_named(&self.leaf, &member_name(member))
    }

    /// The fingerprint of the key. `None` if the operator's own authority issues the certificates:
    /// it may use a new key each time.
    pub fn key(&self) -> Option<Fingerprint> {
        self.key
    }

    pub(crate) fn claims_cluster(&self) -> bool {
        self.claims_cluster
    }

    pub(crate) fn claims_other_cluster(&self) -> bool {
        self.claims_cluster && !self.is_certified
    }

    pub(crate) fn certificate(&self) -> &CertificateDer<'static> {
        &self.leaf
    }
}

/// The certificates of this member, and the authority that it trusts.
pub(crate) struct Tls {
    pub(crate) connector: TlsConnector,
    pub(crate) acceptor: TlsAcceptor,
    /// `None` before this member belongs to a cluster.
    trusted: Option<Arc<dyn ClientCertVerifier>>,
    authority: Option<Fingerprint>,
    own_key: Fingerprint,
    /// The operator's own authority issues the certificates.
    is_own_authority: bool,
}

impl Tls {
    pub(crate) fn new(credentials: &Credentials) -> Result<Tls, TransportError> {
        let Credentials { key, certificate, authority } = credentials;
        let authority = authority.as_ref().map(|authority| authority.certificate.as_str());
        Tls::build(certificate, key, authority, false)
    }

    /// With the certificate, the key and the authority of the operator.
    pub(crate) fn with_own_authority(
        certificate: &str,
        key: &str,
        authority: &str,
    ) -> Result<Tls, TransportError> {
        Tls::build(certificate, key, Some(authority), true)
    }

    fn build(
        certificate: &str,
        key: &str,
        authority: Option<&str>,
        is_own_authority: bool,
    ) -> Result<Tls, TransportError> {
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let mut chain = certificates("peer certificate", certificate)?;
        let own_key = fingerprint_of_key(&chain[0])?;
        let roots = authority.map(|text| certificates("peer authority", text)).transpose()?;
        let trusted = roots.as_ref().map(|roots| verifier(roots, &provider, is_own_authority));
        let trusted = trusted.transpose()?;
        let authority = roots.as_ref().map(|roots| fingerprint(&roots[0]));
        // A new member knows the fingerprint of the authority, but not its certificate.
        chain.extend(roots.into_iter().flatten());
        let private = || {
            PrivateKeyDer::from_pem_slice(key.as_bytes())
                .map_err(|error| unusable("peer key", error.to_string()))
        };
        let any = Arc::new(AnyCertificate(Arc::clone(&provider)));
        let mut client = ClientConfig::builder_with_provider(Arc::clone(&provider))
            .with_protocol_versions(&[&rustls::version::TLS13])
            .map_err(|error| unusable("TLS", error.to_string()))?
            .dangerous()
            .with_custom_certificate_verifier(Arc::clone(&any) as Arc<dyn ServerCertVerifier>)
            .with_client_auth_cert(chain.clone(), private()?)
            .map_err(|error| unusable("peer certificate and key", error.to_string()))?;
        client.resumption = Resumption::disabled();
        client.enable_sni = false;
        let mut server = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&rustls::version::TLS13])
            .map_err(|error| unusable("TLS", error.to_string()))?
            .with_client_cert_verifier(any)
            .with_single_cert(chain, private()?)
            .map_err(|error| unusable("peer certificate and key", error.to_string()))?;
        server.session_storage = Arc::new(NoServerSessionStorage {});
        server.send_tls13_tickets = 0;
        Ok(Tls {
            connector: TlsConnector::from(Arc::new(client)),
            acceptor: TlsAcceptor::from(Arc::new(server)),
            trusted,
            authority,
            own_key,
            is_own_authority,
        })
    }

    /// The fingerprint of the authority's certificate, for join tokens.
    pub(crate) fn authority(&self) -> Option<Fingerprint> {
        self.authority
    }

    /// The fingerprint of this member's key, for the ledger.
    pub(crate) fn own_key(&self) -> Option<Fingerprint> {
        (!self.is_own_authority).then_some(self.own_key)
    }

    /// Judges the certificates that the other side has shown.
    pub(crate) fn judge(
        &self,
        shown: Option<&[CertificateDer<'_>]>,
    ) -> Result<ShownCertificate, TransportError> {
        let Some((leaf, issuers)) = shown.and_then(<[_]>::split_first) else {
            return Err(unusable(
                "the peer's certificate",
                "no certificate was presented".to_owned(),
            ));
        };
        let trusted = self.trusted.as_ref();
        let is_certified = trusted.is_some_and(|trusted| has_signed(&**trusted, leaf, issuers));
        let key = match self.is_own_authority {
            true => None,
            false => Some(fingerprint_of_key(leaf)?),
        };
        // The operator's own authority also certifies machines that have not joined yet.
        let claims_cluster =
            !self.is_own_authority && !issuers.is_empty() && is_named(leaf, ANY_MEMBER);
        let (leaf, has_issuer) = (leaf.clone().into_owned(), !issuers.is_empty());
        Ok(ShownCertificate { leaf, is_certified, claims_cluster, has_issuer, key })
    }

    /// Returns why a certificate is not that of the expected peer.
    pub(crate) fn refusal_of(
        &self,
        expected: Expected,
        shown: &ShownCertificate,
    ) -> HandshakeRefusal {
        let expects_member = matches!(expected, Expected::Member(_)) && self.trusted.is_some();
        if !expects_member || self.is_own_authority && shown.has_issuer || shown.is_certified {
            HandshakeRefusal::WrongCertificate
        } else if shown.claims_cluster {
            HandshakeRefusal::WrongCluster
        } else {
            HandshakeRefusal::NotInitialized
        }
    }

    /// True if these certificates belong to the peer that the connection must reach.
    pub(crate) fn is_expected(
        &self,
        expected: Expected,
        shown: &ShownCertificate,
        chain: Option<&[CertificateDer<'_>]>,
    ) -> bool {
        match expected {
            Expected::Member(member) => shown.is_for(member),
            Expected::Anybody => true,
            Expected::Key(key) => shown.key() == Some(key),
            Expected::Cluster(_) if shown.is_certified => is_named(&shown.leaf, ANY_MEMBER),
            // A new member trusts the authority that its join token names.
            Expected::Cluster(authority) => {
                let Some((leaf, issuers)) = chain.and_then(<[_]>::split_first) else {
                    return false;
                };
                let named = issuers.iter().find(|issuer| Some(fingerprint(issuer)) == authority);
                let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
                let trusted = named.map(|root| {
                    verifier(&[root.clone().into_owned()], &provider, self.is_own_authority)
                });
                let is_certified = trusted.and_then(Result::ok).is_some_and(|trusted| {
                    trusted.verify_client_cert(leaf, &[], UnixTime::now()).is_ok()
                });
                is_certified && is_named(&shown.leaf, ANY_MEMBER)
            }
        }
    }
}

fn unusable(what: &str, reason: String) -> TransportError {
    TransportError::Tls { reason: format!("{what}: {reason}") }
}

fn certificates(what: &str, pem: &str) -> Result<Vec<CertificateDer<'static>>, TransportError> {
    let parsed: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem.as_bytes()).collect();
    match parsed {
        Ok(list) if !list.is_empty() => Ok(list),
        Ok(_) => Err(unusable(what, "no certificate found".into())),
        Err(error) => Err(unusable(what, error.to_string())),
    }
}

fn verifier(
    roots: &[CertificateDer<'static>],
    provider: &Arc<CryptoProvider>,
    is_own_authority: bool,
) -> Result<Arc<dyn ClientCertVerifier>, TransportError> {
    let mut store = RootCertStore::empty();
    for root in roots {
        let added = store.add(root.clone());
        added.map_err(|error| unusable("peer authority", error.to_string()))?;
    }
    // The name constraints of the cluster's authority are for callers of the admin port. They cannot
    // list the names of members, whose ids are not known in advance.
    if !is_own_authority {
        store.roots.iter_mut().for_each(|root| root.name_constraints = None);
    }
    WebPkiClientVerifier::builder_with_provider(Arc::new(store), Arc::clone(provider))
        .build()
        .map_err(|error| unusable("peer authority", error.to_string()))
}

/// True if a trusted authority has signed the certificate. Neither its end nor this machine's clock
/// counts.
fn has_signed(
    trusted: &dyn ClientCertVerifier,
    leaf: &CertificateDer<'_>,
    issuers: &[CertificateDer<'_>],
) -> bool {
    let mut time = UnixTime::now();
    // The certificate and each of its issuers may be valid at another time only.
    for _ in 0..=issuers.len() + 1 {
        time = match trusted.verify_client_cert(leaf, issuers, time) {
            Ok(_) => return true,
            Err(Error::InvalidCertificate(CertificateError::ExpiredContext {
                not_after, ..
            })) => not_after,
            Err(Error::InvalidCertificate(CertificateError::NotValidYetContext {
                not_before,
                ..
            })) => not_before,
            Err(_) => return false,
        };
    }
    false
}

fn fingerprint(certificate: &CertificateDer<'_>) -> Fingerprint {
    Fingerprint(Sha256::digest(certificate).into())
}

fn fingerprint_of_key(certificate: &CertificateDer<'_>) -> Result<Fingerprint, TransportError> {
    let parsed = ParsedCertificate::try_from(certificate)
        .map_err(|error| unusable("a member's certificate", error.to_string()))?;
    Ok(Fingerprint(Sha256::digest(parsed.subject_public_key_info()).into()))
}

/// Accepts every certificate whose key the other side has. [`Tls::judge`] decides the rest.
#[derive(Debug)]
struct AnyCertificate(Arc<CryptoProvider>);

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _leaf: &CertificateDer<'_>,
        _issuers: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let algorithms = &self.0.signature_verification_algorithms;
        verify_tls12_signature(message, certificate, signed, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let algorithms = &self.0.signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signed, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.signature_verification_algorithms.supported_schemes()
    }
}

impl ClientCertVerifier for AnyCertificate {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        _leaf: &CertificateDer<'_>,
        _issuers: &[CertificateDer<'_>],
        _now: UnixTime,
    ) -> Result<ClientCertVerified, rustls::Error> {
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        ServerCertVerifier::verify_tls12_signature(self, message, certificate, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        ServerCertVerifier::verify_tls13_signature(self, message, certificate, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        ServerCertVerifier::supported_verify_schemes(self)
    }
}
