//! Issues the certificates of admin ports.
//!
//! A server signs the certificate of its admin port with the key of the cluster's authority. A
//! witness does not have that key, and neither has a member outside of a cluster. Such a member
//! signs with its own key, under the name in its own certificate. So the file with its keys also
//! has what its callers must trust. A server does the same if the name constraints of the cluster's
//! authority exclude its address.
//!
//! These certificates are good only for a server of TLS. Both sides of a connection between members
//! must show one that is good for clients too, so nobody becomes a member with them.

use super::credentials::{
    Credentials, authority_certificate, common_name, draw_key, member_common_name, unusable,
};
use super::permitted_names::PermittedNames;
use crate::error::TransportError;
use rcgen::{
    CertificateParams, ExtendedKeyUsagePurpose, Issuer, KeyPair, KeyUsagePurpose, SerialNumber,
    date_time_ymd,
};
use replication_ledger::MemberId;
use std::ops::Range;
use std::time::Duration;

/// A certificate for the admin port of a member, as PEM texts.
pub struct AdminCertificate {
    /// The certificate.
    pub certificate: String,
    /// Its private key.
    pub key: String,
    /// The certificate of the authority that has signed it.
    pub authority: String,
}

impl Credentials {
    /// Issues a certificate with a new key. `names` are host names and addresses, `valid` is in
    /// seconds since 1970. With `own_authority` the member signs with its own key, as an authority
    /// for those names.
    pub(crate) fn issue_for_admin_port(
        &self,
        member: MemberId,
        names: Vec<String>,
        valid: Range<u64>,
        own_authority: Option<&PermittedNames>,
    ) -> Result<AdminCertificate, TransportError> {
        let cluster = self.authority.as_ref().and_then(|authority| {
            let key = authority.key.as_ref()?;
            Some((&authority.certificate, key))
        });
        let mut parameters = authority_certificate();
        let (authority, issuer_key) = match cluster.filter(|_| own_authority.is_none()) {
            Some((certificate, key)) => {
                (certificate.clone(), KeyPair::from_pem(key).map_err(unusable)?)
            }
            None => {
                parameters.distinguished_name = common_name(&member_common_name(member));
                parameters.name_constraints = own_authority.map(PermittedNames::constraints);
                parameters.serial_number = Some(random_serial_number()?);
                let key = KeyPair::from_pem(&self.key).map_err(unusable)?;
                (parameters.self_signed(&key).map_err(unusable)?.pem(), key)
            }
        };
        let key = draw_key()?;
        let issuer = Issuer::new(parameters, &issuer_key);
        let signed = port_certificate(names, valid)?.signed_by(&key, &issuer).map_err(unusable)?;
        Ok(AdminCertificate { certificate: signed.pem(), key: key.serialize_pem(), authority })
    }

    /// Returns another certificate of the cluster's authority, with the same name and key and with
    /// these constraints. It validates all that the authority has signed.
    pub(crate) fn reissue_authority(
        &self,
        permitted: &PermittedNames,
    ) -> Result<String, TransportError> {
        let key = self.authority.as_ref().and_then(|authority| authority.key.as_ref());
        let reason = "only servers hold the private key of the cluster's CA".to_owned();
        let key =
            KeyPair::from_pem(key.ok_or(TransportError::Tls { reason })?).map_err(unusable)?;
        let mut parameters = authority_certificate();
        parameters.name_constraints = Some(permitted.constraints());
        parameters.serial_number = Some(random_serial_number()?);
        Ok(parameters.self_signed(&key).map_err(unusable)?.pem())
    }
}

/// The default depends only on the key, and Firefox refuses two certificates with the same issuer
/// and serial number.
fn random_serial_number() -> Result<SerialNumber, TransportError> {
    let mut octets = [0; 16];
    let reason = "cannot get random numbers from the operating system".to_owned();
    aws_lc_rs::rand::fill(&mut octets).map_err(|_| TransportError::Tls { reason })?;
    Ok(SerialNumber::from_slice(&octets))
}

fn port_certificate(
    names: Vec<String>,
    valid: Range<u64>,
) -> Result<CertificateParams, TransportError> {
    /// The year 9999. Later times cannot be written into a certificate.
    const SECONDS_MAX: u64 = 253_370_764_800;
    let time =
        |seconds: u64| date_time_ymd(1970, 1, 1) + Duration::from_secs(seconds.min(SECONDS_MAX));
    let mut parameters = CertificateParams::new(names).map_err(unusable)?;
    parameters.distinguished_name = common_name("leasehold admin port");
    parameters.key_usages = vec![KeyUsagePurpose::DigitalSignature];
    parameters.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
    // Strict callers demand it.
    parameters.use_authority_key_identifier_extension = true;
    (parameters.not_before, parameters.not_after) = (time(valid.start), time(valid.end));
    Ok(parameters)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::peers::transport::Tls;
    use replication_ledger::Role;
    use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
    use rustls::pki_types::pem::PemObject;
    use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
    use rustls::server::ParsedCertificate;
    use rustls::{CertificateError, Error, RootCertStore};

    const DAY: u64 = 24 * 3600;

    /// Verifies a certificate as a caller does who trusts all certificates in `trusted`.
    fn verify(shown: &AdminCertificate, trusted: &str, name: &str, day: u64) -> Result<(), Error> {
        let leaf = CertificateDer::from_pem_slice(shown.certificate.as_bytes());
        let leaf = leaf.expect("a certificate");
        let parsed = ParsedCertificate::try_from(&leaf)?;
        let mut roots = RootCertStore::empty();
        for root in CertificateDer::pem_slice_iter(trusted.as_bytes()) {
            roots.add(root.expect("a certificate"))?;
        }
        let now = UnixTime::since_unix_epoch(Duration::from_secs(day * DAY));
        let provider = rustls::crypto::aws_lc_rs::default_provider();
        let algorithms = provider.signature_verification_algorithms.all;
        verify_server_cert_signed_by_trust_anchor(&parsed, &roots, &[], now, algorithms)?;
        verify_server_name(&parsed, &ServerName::try_from(name).expect("a name"))
    }

    fn issue(credentials: &Credentials, member: u64) -> AdminCertificate {
        let names = ["dhcp-a.example.net", "192.0.2.1", "2001:db8::1"].map(str::to_owned);
        let valid = 1000 * DAY..1090 * DAY;
        let issued =
            credentials.issue_for_admin_port(MemberId(member), names.to_vec(), valid, None);
        issued.expect("issues a certificate")
    }

    #[test]
    fn callers_trust_the_authority_and_the_file_with_the_keys() {
        let alone = Credentials::draw(MemberId(1)).expect("draws a key");
        let server = alone.found_authority(MemberId(1), None).expect("founds an authority");
        let witness = Credentials::draw(MemberId(3)).expect("draws a key");
        let shown = CertificateDer::from_pem_slice(witness.certificate.as_bytes());
        let joined = server.issue(&shown.expect("a certificate"), MemberId(3), Role::Witness);
        let witness = witness.with(joined.expect("issues a certificate"));
        for (credentials, member) in [(&alone, 1), (&server, 1), (&witness, 3)] {
            let issued = issue(credentials, member);
            for trusted in [&issued.authority, &credentials.to_text()] {
                for name in ["dhcp-a.example.net", "192.0.2.1", "2001:db8::1"] {
                    assert_eq!(verify(&issued, trusted, name, 1001), Ok(()), "{member}, {name}");
                }
                assert!(verify(&issued, trusted, "192.0.2.2", 1001).is_err());
            }
        }
        // A certificate from before `cluster init` is still good for commands on that machine.
        assert_eq!(verify(&issue(&alone, 1), &server.to_text(), "192.0.2.1", 1001), Ok(()));
        // One authority is enough for all servers, but not for a witness: it could name any of
        // them.
        let cluster = server.authority.expect("it has one").certificate;
        assert!(verify(&issue(&witness, 3), &cluster, "192.0.2.1", 1001).is_err());
    }

    #[test]
    fn a_certificate_is_valid_for_its_time() {
        let alone = Credentials::draw(MemberId(1)).expect("draws a key");
        let issued = issue(&alone, 1);
        let verify = |day| verify(&issued, &issued.authority, "192.0.2.1", day);
        assert_eq!([verify(1000), verify(1090)], [Ok(()), Ok(())]);
        let is_over = |error| {
            matches!(
                error,
                Err(Error::InvalidCertificate(
                    CertificateError::ExpiredContext { .. }
                        | CertificateError::NotValidYetContext { .. }
                ))
            )
        };
        assert!(is_over(verify(999)) && is_over(verify(1091)));
    }

    #[test]
    fn it_makes_nobody_a_member() {
        let alone = Credentials::draw(MemberId(1)).expect("draws a key");
        let server = alone.found_authority(MemberId(1), None).expect("founds an authority");
        let names = vec!["member-2".to_owned(), "leasehold-peer".to_owned()];
        let issued = server.issue_for_admin_port(MemberId(1), names, 0..u64::MAX, None);
        let issued = issued.expect("issues a certificate");
        let shown = CertificateDer::from_pem_slice(issued.certificate.as_bytes());
        let tls = Tls::new(&server).expect("the keys are good");
        let judged = tls.judge(Some(&[shown.expect("a certificate")])).expect("it has a key");
        assert!(!judged.is_for(MemberId(2)));
    }
}
