//! The certificates of this member's ports, and their ends. Callers and requestors refuse ended
//! certificates, so operators are warned weeks before.

use super::pem;
use crate::process::{events, targets};
use metrics::gauge;
use ops_config::{MemberConfig, TlsFiles};
use ops_status::findings::{Issuer, Uncovered};
use replication_raft::AdminCertificate;
use rustls::client::verify_server_name;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use rustls::server::ParsedCertificate;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use x509_parser::certificate::X509Certificate;
use x509_parser::parse_x509_certificate;

/// The time before the end at which the warnings start. Programs that renew certificates have done
/// it by then.
const WARNING_SECONDS: i64 = 14 * 24 * 3600;
/// The interval of the warnings in the log.
const WARNING_INTERVAL: Duration = Duration::from_secs(24 * 3600);

/// The certificate of one port.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PortCertificate {
    /// `peer`, `admin` or `leasequery`.
    pub(crate) port: &'static str,
    /// The file with the certificate. `None`: the member has issued it and renews it.
    pub(crate) file: Option<PathBuf>,
    /// The common name of the authority that has signed it.
    pub(crate) issuer: String,
    /// The end of its validity, in seconds since 1970.
    pub(crate) end: i64,
}

/// Returns true if a certificate with this end has ended, or ends soon.
pub fn is_near(end: i64, now: i64) -> bool {
    end - now < WARNING_SECONDS
}

/// The certificates of a member. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Certificates(Arc<Mutex<InForce>>);

#[derive(Debug, Default)]
struct InForce {
    /// The certificates in the files that member.toml names.
    configured: Vec<PortCertificate>,
    /// The certificate of the admin port, if the member has issued it.
    issued: Option<PortCertificate>,
    /// The authority that has signed `issued`, as a PEM text.
    authority: Option<String>,
    /// The names and addresses of `issued` that the member has left out.
    left_out: Vec<String>,
    /// The address because of which a server has signed `issued` with its own CA.
    outside: Option<IpAddr>,
    /// The admin certificate that member.toml names, without its chain.
    configured_admin: Option<CertificateDer<'static>>,
    /// The DNS name and the addresses at which other machines reach the admin port.
    own_name: Option<String>,
    own_addresses: BTreeSet<IpAddr>,
}

impl Certificates {
    /// Reads the certificate files that the member uses now.
    pub(crate) fn read(&self, config: &MemberConfig) {
        let MemberConfig { peer, admin, leasequery, .. } = config;
        let ports = [("peer", &peer.tls), ("admin", &admin.tls), ("leasequery", &leasequery.tls)];
        let certificates = ports.into_iter().filter_map(|(port, files)| {
            let TlsFiles { certificate, .. } = files.as_ref()?;
            // The file was checked when it was put to use.
            let pem = pem::certificate_in_use(certificate)?;
            PortCertificate::from_pem(port, Some(certificate.clone()), pem.as_bytes())
        });
        let configured: Vec<PortCertificate> = certificates.collect();
        configured.iter().for_each(PortCertificate::show_end);
        let admin =
            admin.tls.as_ref().and_then(|files| pem::certificate_in_use(&files.certificate));
        let mut in_force = self.lock();
        in_force.configured = configured;
        in_force.configured_admin =
            admin.and_then(|pem| CertificateDer::from_pem_slice(pem.as_bytes()).ok());
    }

    /// Records the result of a lookup. If it has failed, the previous addresses are kept.
    pub(super) fn set_reached_at(&self, name: Option<String>, addresses: BTreeSet<IpAddr>) {
        let mut in_force = self.lock();
        in_force.own_name = name;
        if !addresses.is_empty() {
            in_force.own_addresses = addresses;
        }
    }

    /// Returns the member's DNS name if [`Self::uncovered`] needs addresses that are unknown.
    pub(crate) fn unresolved_name(&self) -> Option<String> {
        let in_force = self.lock();
        let name = in_force.own_name.as_ref().filter(|_| in_force.own_addresses.is_empty())?;
        let suffices = in_force.configured_admin.as_ref().is_some_and(|admin| covers(admin, name));
        (!suffices).then(|| name.clone())
    }

    pub(super) fn own_addresses(&self) -> BTreeSet<IpAddr> {
        self.lock().own_addresses.clone()
    }

    /// Returns the member's own name and addresses that are not covered, and the reason.
    pub(crate) fn uncovered(&self) -> Option<Uncovered> {
        let in_force = self.lock();
        let addresses = in_force.own_addresses.iter().map(IpAddr::to_string);
        let own = in_force.own_name.iter().cloned().chain(addresses);
        let (names, issuer): (Vec<String>, _) = match (&in_force.configured_admin, in_force.outside)
        {
            (None, Some(address)) => (vec![address.to_string()], Issuer::Member),
            (None, None) => {
                (own.filter(|name| in_force.left_out.contains(name)).collect(), Issuer::Cluster)
            }
            // Public CAs rarely certify addresses, so the member's DNS name is enough.
            (Some(admin), _) if in_force.own_name.iter().any(|name| covers(admin, name)) => {
                return None;
            }
            (Some(admin), _) => {
                (own.filter(|name| !covers(admin, name)).collect(), Issuer::Operator)
            }
        };
        (!names.is_empty()).then_some(Uncovered { names, issuer })
    }

    /// Records a certificate that the member has issued.
    pub(crate) fn set_issued(
        &self,
        issued: &AdminCertificate,
        left_out: &[String],
        outside: Option<IpAddr>,
    ) {
        let certificate = PortCertificate::from_pem("admin", None, issued.certificate.as_bytes());
        certificate.iter().for_each(PortCertificate::show_end);
        let mut in_force = self.lock();
        in_force.issued = certificate;
        (in_force.left_out, in_force.outside) = (left_out.to_vec(), outside);
        in_force.authority = Some(issued.authority.clone());
    }

    /// Returns all certificates.
    pub(crate) fn list(&self) -> Vec<PortCertificate> {
        let in_force = self.lock();
        in_force.configured.iter().chain(&in_force.issued).cloned().collect()
    }

    /// Returns the authority that callers of the admin port must trust, as a PEM text. `None` if
    /// the member has not issued the certificate of that port.
    pub(crate) fn authority(&self) -> Option<String> {
        self.lock().authority.clone()
    }

    /// Writes a warning about each certificate that ends soon, now and once a day.
    pub(crate) async fn warn(self, now: impl Fn() -> i64) {
        loop {
            for PortCertificate { port, file, end, .. } in self.list() {
                if is_near(end, now()) {
                    let file = file.map(|file| file.display().to_string());
                    tracing::warn!(
                        target: targets::CERTIFICATES, event = events::CERTIFICATE_ENDS, port,
                        file, end = date(end)
                    );
                }
            }
            tokio::time::sleep(WARNING_INTERVAL).await;
        }
    }

    fn lock(&self) -> MutexGuard<'_, InForce> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl PortCertificate {
    /// Returns the issuer of the first certificate of a chain, and the earliest end of all.
    fn from_pem(port: &'static str, file: Option<PathBuf>, pem: &[u8]) -> Option<PortCertificate> {
        let chain: Vec<CertificateDer<'_>> =
            CertificateDer::pem_slice_iter(pem).flatten().collect();
        let chain: Vec<X509Certificate<'_>> = chain.iter().filter_map(parse).collect();
        let end = chain.iter().map(|each| each.validity().not_after.timestamp()).min()?;
        let name = chain.first()?.issuer().iter_common_name().find_map(|name| name.as_str().ok());
        let issuer = name.unwrap_or("unknown").to_owned();
        Some(PortCertificate { port, file, issuer, end })
    }

    fn show_end(&self) {
        gauge!("leasehold_certificate_end_seconds", "port" => self.port).set(self.end as f64);
    }
}

/// Returns true for the certificate of an authority. Clients that use rustls accept it from no
/// server, even if they trust this authority.
pub(crate) fn is_authority(certificate: &CertificateDer<'_>) -> bool {
    parse(certificate).is_some_and(|certificate| certificate.is_ca())
}

/// True if a caller that connects to this name or address accepts the certificate's names.
fn covers(certificate: &CertificateDer<'_>, name: &str) -> bool {
    let parsed = ParsedCertificate::try_from(certificate).ok().zip(ServerName::try_from(name).ok());
    parsed.is_some_and(|(certificate, name)| verify_server_name(&certificate, &name).is_ok())
}

fn parse<'c>(certificate: &'c CertificateDer<'_>) -> Option<X509Certificate<'c>> {
    parse_x509_certificate(certificate).ok().map(|(_, certificate)| certificate)
}

/// Returns a time as text.
pub fn date(seconds: i64) -> String {
    jiff::Timestamp::from_second(seconds).map_or_else(|_| "never".to_owned(), |at| at.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_custom_certificate_needs_the_name_of_its_member_or_else_the_addresses() {
        let uncovered = |certified: &str, own_name: Option<&str>| {
            let issued = rcgen::generate_simple_self_signed([certified.to_owned()]).expect("valid");
            let certificates = Certificates::default();
            certificates.lock().configured_admin = Some(issued.cert.der().clone());
            certificates
                .set_reached_at(own_name.map(str::to_owned), [[192, 0, 2, 1].into()].into());
            certificates.uncovered().map(|found| found.names.join(" ")).unwrap_or_default()
        };
        assert_eq!(uncovered("*.example.net", Some("a.example.net")), "");
        assert_eq!(uncovered("192.0.2.1", None), "");
        assert_eq!(uncovered("a.example.net", None), "192.0.2.1");
        assert_eq!(uncovered("b.example.net", Some("a.example.net")), "a.example.net 192.0.2.1");
    }

    #[test]
    fn a_name_is_reported_as_unresolved_until_a_lookup_has_succeeded() {
        let (certificates, name) = (Certificates::default(), Some("a.example.net".to_owned()));
        assert_eq!(certificates.unresolved_name(), None);
        certificates.set_reached_at(name.clone(), BTreeSet::new());
        assert_eq!(certificates.unresolved_name(), name);
        certificates.set_reached_at(name.clone(), [[192, 0, 2, 1].into()].into());
        certificates.set_reached_at(name, BTreeSet::new());
        assert_eq!((certificates.unresolved_name(), certificates.own_addresses().len()), (None, 1));
    }

    #[test]
    fn the_first_end_of_a_chain_counts() {
        let issue = |year| {
            let mut parameters = rcgen::CertificateParams::new(vec!["a.example".to_owned()]);
            let parameters = parameters.as_mut().expect("a name");
            parameters.not_after = rcgen::date_time_ymd(year, 1, 1);
            parameters.distinguished_name.push(rcgen::DnType::CommonName, format!("of {year}"));
            let key = rcgen::KeyPair::generate().expect("a key can be drawn");
            parameters.self_signed(&key).expect("signs itself").pem()
        };
        let chain = issue(2031) + &issue(2030);
        let found = PortCertificate::from_pem("admin", None, chain.as_bytes());
        let found = found.expect("it has certificates");
        assert_eq!(date(found.end), "2030-01-01T00:00:00Z");
        assert_eq!(found.issuer, "of 2031");
        let (end, day) = (found.end, 24 * 3600);
        assert_eq!([13, 15, -1].map(|days| is_near(end, end - days * day)), [true, false, true]);
    }
}
