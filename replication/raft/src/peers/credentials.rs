//! The keys and certificates of members.
//!
//! Only members of a cluster may talk to its members, and nobody should have to make certificates
//! for that by hand. So a member draws its key at its first start. `cluster init` also draws the
//! key of the cluster's own certificate authority. When a new member joins, the member that made
//! its token issues a certificate for the new member's key. Servers get the key of the authority as
//! well, because each of them must be able to take in a new member.
//!
//! A certificate names one member id, and an id is never used twice. It never ends, because clocks
//! may be wrong. The ledger decides who is a member: it keeps the fingerprint of each member's key
//! (`identity.rs`).
//!
//! `transport/tls.rs` uses the credentials for TLS, and `key_file.rs` keeps them on the disk.

use crate::consensus::codec::{self, Reader};
use crate::error::{Malformed, TransportError};
use crate::peers::permitted_names::PermittedNames;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_ASN1, UnparsedPublicKey};
use bytes::Bytes;
use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa,
    Issuer, KeyPair, KeyUsagePurpose, PKCS_ECDSA_P256_SHA256, PublicKeyData, SignatureAlgorithm,
    SigningKey, date_time_ymd,
};
use replication_ledger::{MemberId, Role};
use rustls::client::verify_server_name;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::ParsedCertificate;

/// The common name of the authority of every cluster.
pub const CLUSTER_AUTHORITY: &str = "leasehold cluster authority";
/// The DNS name that the certificates of all members have in common.
pub(crate) const ANY_MEMBER: &str = "leasehold-peer";

/// The first octets of a P-256 key in a certificate (RFC 5480). The point follows.
const P256_KEY_PREFIX: [u8; 26] = [
    0x30, 0x59, 0x30, 0x13, 0x06, 0x07, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x02, 0x01, 0x06, 0x08, 0x2a,
    0x86, 0x48, 0xce, 0x3d, 0x03, 0x01, 0x07, 0x03, 0x42, 0x00,
];

/// The keys and certificates of one member, as PEM texts.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Credentials {
    /// The private key of this member.
    pub(crate) key: String,
    /// The certificate of this member. Before it joins, it has signed the certificate itself.
    pub(crate) certificate: String,
    /// The authority of the cluster, once the member belongs to one.
    pub(crate) authority: Option<Authority>,
}

/// The certificate authority of a cluster.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Authority {
    pub(crate) certificate: String,
    /// The private key. A witness does not have it.
    pub(crate) key: Option<String>,
}

/// The certificate of a new member, with the authority that has signed it.
pub(crate) struct Issued {
    certificate: String,
    authority: Authority,
}

/// Returns the DNS name in the certificate of a member.
pub(crate) fn member_name(member: MemberId) -> String {
    format!("member-{member}")
}

/// True if a certificate has this DNS name.
pub(super) fn is_named(certificate: &CertificateDer<'_>, name: &str) -> bool {
    let parsed = ParsedCertificate::try_from(certificate);
    let name = ServerName::try_from(name);
    matches!((parsed, name), (Ok(parsed), Ok(name)) if verify_server_name(&parsed, &name).is_ok())
}

/// Draws a key. Members take only P-256 keys from one another, whatever the default of rcgen is.
pub(crate) fn draw_key() -> Result<KeyPair, TransportError> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(unusable)
}

impl Credentials {
    /// Draws a key for a member that belongs to no cluster yet.
    pub(crate) fn draw(member: MemberId) -> Result<Credentials, TransportError> {
        let key = draw_key()?;
        let certificate = member_certificate(member)?.self_signed(&key).map_err(unusable)?.pem();
        Ok(Credentials { key: key.serialize_pem(), certificate, authority: None })
    }

    /// Returns these credentials with a new authority, which has certified this member.
    pub(crate) fn found_authority(
        &self,
        member: MemberId,
        permitted: Option<&PermittedNames>,
    ) -> Result<Credentials, TransportError> {
        let (own, key) = (KeyPair::from_pem(&self.key).map_err(unusable)?, draw_key()?);
        let mut parameters = authority_certificate();
        parameters.name_constraints = permitted.map(PermittedNames::constraints);
        let certificate = parameters.self_signed(&key).map_err(unusable)?.pem();
        let issuer = Issuer::new(authority_certificate(), &key);
        let signed = member_certificate(member)?.signed_by(&own, &issuer).map_err(unusable)?;
        let authority = Authority { certificate, key: Some(key.serialize_pem()) };
        let key = self.key.clone();
        Ok(Credentials { key, certificate: signed.pem(), authority: Some(authority) })
    }

    /// Issues a certificate for the key that a new member has shown.
    pub(crate) fn issue(
        &self,
        shown: &CertificateDer<'_>,
        member: MemberId,
        role: Role,
    ) -> Result<Issued, TransportError> {
        let authority = self.authority.as_ref();
        let key = authority.and_then(|authority| authority.key.as_ref().zip(Some(authority)));
        let Some((key, authority)) = key else {
            let reason = "only servers that belong to a cluster can issue certificates".to_owned();
            return Err(TransportError::Tls { reason });
        };
        let issuer_key = KeyPair::from_pem(key).map_err(unusable)?;
        let issuer = Issuer::new(authority_certificate(), &issuer_key);
        let public = ShownKey::of(shown)?;
        let signed = member_certificate(member)?.signed_by(&public, &issuer).map_err(unusable)?;
        let key = (role == Role::Server).then(|| key.clone());
        let authority = Authority { certificate: authority.certificate.clone(), key };
        Ok(Issued { certificate: signed.pem(), authority })
    }

    /// Signs a message with the key of this member. Returns the public key and the signature.
    pub(crate) fn sign(&self, message: &[u8]) -> Result<(Vec<u8>, Vec<u8>), TransportError> {
        let key = KeyPair::from_pem(&self.key).map_err(unusable)?;
        let signature = key.sign(message).map_err(unusable)?;
        Ok((key.subject_public_key_info(), signature))
    }

    /// Returns these credentials as part of the cluster to which `other` belongs.
    pub(crate) fn with_authority_of(
        &self,
        other: &Credentials,
        member: MemberId,
    ) -> Result<Credentials, TransportError> {
        let own = CertificateDer::from_pem_slice(self.certificate.as_bytes())
            .map_err(|error| TransportError::Tls { reason: error.to_string() })?;
        Ok(self.with(other.issue(&own, member, Role::Server)?))
    }

    /// Returns these credentials with the certificate and the authority that another member has
    /// issued.
    pub(crate) fn with(&self, issued: Issued) -> Credentials {
        let Issued { certificate, authority } = issued;
        Credentials { key: self.key.clone(), certificate, authority: Some(authority) }
    }

    /// True if these credentials can have replaced `earlier` ones. A damaged or older copy cannot.
    pub(crate) fn succeeds(&self, earlier: &Credentials, member: MemberId) -> bool {
        if !earlier.names(member) {
            return self.names(member);
        }
        // A member keeps its key. A new cluster changes both certificates, and damage only one,
        // unless it hits the lines between them.
        let has_new_authority = self.authority.as_ref().is_some_and(|new| {
            earlier.authority.as_ref().is_none_or(|old| old.certificate != new.certificate)
                && CertificateDer::from_pem_slice(new.certificate.as_bytes()).is_ok()
        });
        self.key == earlier.key && self.certificate != earlier.certificate && has_new_authority
    }

    fn names(&self, member: MemberId) -> bool {
        CertificateDer::from_pem_slice(self.certificate.as_bytes())
            .is_ok_and(|certificate| is_named(&certificate, &member_name(member)))
    }

    /// Returns the text of the file that keeps the credentials.
    pub(crate) fn to_text(&self) -> String {
        let authority = self.authority.as_ref();
        let certificate = authority.map(|authority| authority.certificate.as_str());
        let key = authority.and_then(|authority| authority.key.as_deref());
        [Some(&*self.key), Some(&*self.certificate), certificate, key]
            .into_iter()
            .flatten()
            .collect()
    }

    /// Reads the text of the file.
    pub(crate) fn from_text(text: &str) -> Result<Credentials, Malformed> {
        const END: &str = "-----END ";
        const MALFORMED: Malformed = Malformed { what: "member key file" };
        let mut blocks = Vec::new();
        let mut rest = text;
        while let Some(end) = rest.find(END) {
            let line = rest[end..].find('\n').map_or(rest.len(), |line| end + line + 1);
            blocks.push(rest[..line].to_owned());
            rest = &rest[line..];
        }
        let mut blocks = blocks.into_iter();
        let (key, certificate) = (blocks.next().ok_or(MALFORMED)?, blocks.next().ok_or(MALFORMED)?);
        let authority =
            blocks.next().map(|certificate| Authority { certificate, key: blocks.next() });
        Ok(Credentials { key, certificate, authority })
    }
}

impl Issued {
    pub(crate) fn encode(&self) -> Bytes {
        codec::encode(|writer| {
            writer.text(&self.certificate).text(&self.authority.certificate);
            writer.option(self.authority.key.as_ref(), |writer, key| {
                writer.text(key);
            });
        })
    }

    pub(crate) fn decode(bytes: Bytes) -> Result<Issued, Malformed> {
        let mut reader = Reader::new("certificate", bytes);
        let (certificate, authority) = (reader.text()?, reader.text()?);
        let key = reader.option(Reader::text)?;
        reader.finish(Issued { certificate, authority: Authority { certificate: authority, key } })
    }
}

/// True if the owner of this public key has signed the message.
pub(crate) fn is_signed(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    let point = key.strip_prefix(&P256_KEY_PREFIX[..]).unwrap_or_default();
    let key = UnparsedPublicKey::new(&ECDSA_P256_SHA256_ASN1, point);
    key.verify(message, signature).is_ok()
}

/// The public key in a certificate that a new member has shown.
struct ShownKey(Vec<u8>);

impl ShownKey {
    fn of(certificate: &CertificateDer<'_>) -> Result<ShownKey, TransportError> {
        let parsed = ParsedCertificate::try_from(certificate)
            .map_err(|error| TransportError::Tls { reason: error.to_string() })?;
        let key = parsed.subject_public_key_info();
        let point = key.as_ref().strip_prefix(&P256_KEY_PREFIX[..]);
        let reason = "the new member's key is not a P-256 key".to_owned();
        Ok(ShownKey(point.ok_or(TransportError::Tls { reason })?.to_vec()))
    }
}

impl PublicKeyData for ShownKey {
    fn der_bytes(&self) -> &[u8] {
        &self.0
    }

    fn algorithm(&self) -> &'static SignatureAlgorithm {
        &PKCS_ECDSA_P256_SHA256
    }
}

/// The common name in the certificate of a member.
pub(super) fn member_common_name(member: MemberId) -> String {
    format!("leasehold member {member}")
}

fn member_certificate(member: MemberId) -> Result<CertificateParams, TransportError> {
    let names = vec![member_name(member), ANY_MEMBER.to_owned()];
    let mut parameters = CertificateParams::new(names).map_err(unusable)?;
    parameters.distinguished_name = common_name(&member_common_name(member));
    parameters.extended_key_usages =
        vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
    Ok(always_valid(parameters))
}

pub(super) fn authority_certificate() -> CertificateParams {
    let mut parameters = CertificateParams::default();
    parameters.distinguished_name = common_name(CLUSTER_AUTHORITY);
    parameters.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
    parameters.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::DigitalSignature];
    always_valid(parameters)
}

/// The clock of a machine may be in 1970 until its time service answers.
fn always_valid(mut parameters: CertificateParams) -> CertificateParams {
    parameters.not_before = date_time_ymd(1970, 1, 1);
    parameters.not_after = date_time_ymd(9999, 12, 31);
    parameters
}

pub(super) fn common_name(name: &str) -> DistinguishedName {
    let mut names = DistinguishedName::new();
    names.push(DnType::CommonName, name);
    names
}

pub(super) fn unusable(error: rcgen::Error) -> TransportError {
    TransportError::Tls { reason: error.to_string() }
}
