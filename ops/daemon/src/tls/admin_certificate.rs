//! Issues the certificate of the admin port, if member.toml names none.
//!
//! The member issues the certificate at its start, and keeps it and its key in memory. It issues
//! the next one after 30 days, or when the names of the machine or the authority have changed. The
//! old one is valid for 60 days more. So there is time to notice that a member cannot renew it.

use super::certificates::Certificates;
use super::name_constraints::{self, Fitted};
use super::port_tls::PortTls;
use super::{host_names, pem};
use crate::error::{ServeError, chain};
use crate::process::{events, targets};
use ops_config::{CaNames, MemberConfig};
use replication_ledger::{Fingerprint, Role};
use replication_raft::transport::Transport;
use replication_raft::transport::tcp::TcpTransport;
use replication_raft::{AdminCertificate, PermittedNames};
use rustls::ServerConfig;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;
use tokio::sync::watch;

const DAY_SECONDS: u64 = 24 * 3600;
const LIFETIME_SECONDS: u64 = 90 * DAY_SECONDS;
const RENEWAL_SECONDS: u64 = 30 * DAY_SECONDS;
/// The clocks of callers may be slow, so the validity starts earlier.
const BACKDATED_SECONDS: u64 = DAY_SECONDS;
/// The interval at which the member checks whether it needs another certificate.
const CHECK_INTERVAL: Duration = Duration::from_secs(5);

/// Issues the certificates of the admin port, one after the other. Clones share them.
#[derive(Clone)]
pub(crate) struct AdminCertificateRenewal(Arc<Mutex<Renewal>>);

struct Renewal {
    /// False if no port uses TLS, or member.toml names its certificate.
    is_needed: bool,
    transport: TcpTransport,
    /// The address of the first port with TLS.
    listen: IpAddr,
    /// That of the Kea API, if both ports use TLS.
    second_listen: Option<IpAddr>,
    advertised: IpAddr,
    advertised_name: Option<String>,
    is_witness: bool,
    /// The names that were added to the authority. `None` until the ledger is open.
    added: Option<BTreeSet<String>>,
    /// The names of this machine that no certificate has.
    lacking: Vec<String>,
    last: Option<Issue>,
    certificates: Certificates,
    tls: watch::Sender<Option<PortTls>>,
}

/// The names and the authority that a certificate was issued for.
struct Issue {
    names: BTreeSet<String>,
    added: Option<BTreeSet<String>>,
    authority: Option<Fingerprint>,
    /// In seconds since 1970.
    at: u64,
}

impl Issue {
    /// True if this certificate no longer fits. A clock that was set back counts as well, because
    /// the certificate may not be valid yet.
    fn is_outdated(&self, next: &Issue) -> bool {
        let age = next.at.checked_sub(self.at);
        (&self.names, &self.added, self.authority) != (&next.names, &next.added, next.authority)
            || age.is_none_or(|age| age >= RENEWAL_SECONDS)
    }
}

impl AdminCertificateRenewal {
    /// Starts without a certificate. New ones are sent to `tls`.
    pub(crate) fn new(
        config: &MemberConfig,
        transport: &TcpTransport,
        certificates: &Certificates,
        tls: &watch::Sender<Option<PortTls>>,
    ) -> AdminCertificateRenewal {
        let admin = &config.admin;
        let mut secured =
            admin.listeners().filter_map(|(_, at)| admin.uses_tls_at(at).then_some(at.ip()));
        let (listen, second_listen) = (secured.next(), secured.next());
        AdminCertificateRenewal(Arc::new(Mutex::new(Renewal {
            is_needed: listen.is_some() && admin.tls.is_none(),
            transport: transport.clone(),
            listen: listen.unwrap_or(admin.listen.ip()),
            second_listen,
            advertised: config.peer.ip().to_canonical(),
            advertised_name: config.peer.advertise.name().map(str::to_owned),
            is_witness: config.role == Role::Witness,
            added: None,
            lacking: Vec::new(),
            last: None,
            certificates: certificates.clone(),
            tls: tls.clone(),
        })))
    }

    /// Issues a certificate if the one in force does not fit any more. `now` is in seconds since
    /// 1970.
    ///
    /// # Errors
    /// The keys of the member cannot be used.
    pub(crate) fn renew(&self, now: u64) -> Result<(), ServeError> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).renew(now)
    }

    /// Like [`Self::renew`], with the names that were added to the cluster's authority.
    pub(crate) fn renew_with(&self, added: BTreeSet<String>, now: u64) -> Result<(), ServeError> {
        let mut renewal = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        renewal.added = Some(added);
        renewal.renew(now)
    }

    /// Returns the DNS names of this machine that the name constraints exclude.
    pub(crate) fn lacking_names(&self) -> Vec<String> {
        let renewal = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let is_dns_name =
            |name: &&String| name.parse::<IpAddr>().is_err() && ops_config::ca_name(name).is_ok();
        renewal.lacking.iter().filter(is_dns_name).cloned().collect()
    }

    /// Renews the certificate whenever it is needed. Runs until it is aborted.
    pub(crate) async fn run(self, added: impl Fn() -> BTreeSet<String>, now: impl Fn() -> u64) {
        let mut has_failed = false;
        loop {
            let renewed = self.renew_with(added(), now());
            if let Err(error) = &renewed
                && !has_failed
            {
                let cause = chain(error);
                tracing::error!(
                    target: targets::ADMIN_CERTIFICATE, event = events::CERTIFICATE_NOT_RENEWED,
                    cause
                );
            }
            has_failed = renewed.is_err();
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }
}

impl Renewal {
    fn renew(&mut self, now: u64) -> Result<(), ServeError> {
        if !self.is_needed {
            return Ok(());
        }
        let mut names = host_names::of_port(self.listen, self.advertised);
        names.extend(
            self.second_listen.iter().flat_map(|ip| host_names::of_port(*ip, self.advertised)),
        );
        names.extend(self.advertised_name.clone());
        names.extend(self.certificates.own_addresses().iter().map(IpAddr::to_string));
        let next = Issue {
            names,
            added: self.added.clone(),
            authority: self.transport.authority(),
            at: now,
        };
        if self.last.as_ref().is_some_and(|last| !last.is_outdated(&next)) {
            return Ok(());
        }
        let permitted = self.transport.authority_certificate();
        let permitted = permitted.and_then(|pem| name_constraints::of_authority(&pem));
        let usual = self.fit(&next.names, permitted.clone());
        let (mut issued, config) = self.issue(&usual, now)?;
        let mut tls = PortTls::from(Arc::clone(&config));
        let Fitted { names: usual_names, mut left_out, mut is_outside, .. } = usual;
        if let Some(added) = self.added.as_ref().filter(|added| !added.is_empty()) {
            let added = CaNames::of(added.iter().cloned().collect());
            let permitted = permitted.map(|known| name_constraints::widened(known, &added));
            let names = next.names.iter().cloned().chain(added.domains).collect();
            let wider = self.fit(&names, permitted.clone());
            let (more, more_config) = self.issue(&wider, now)?;
            issued.authority = match permitted.filter(|_| wider.own_authority.is_none()) {
                Some(permitted) => self.transport.reissue_authority(&permitted).map_err(failed)?,
                None => more.authority,
            };
            let lower = |names: &[String]| -> BTreeSet<String> {
                names.iter().map(|name| name.to_ascii_lowercase()).collect()
            };
            let new_names = &lower(&wider.names) - &lower(&usual_names);
            tls = match is_outside && !wider.is_outside && !self.is_witness {
                // The server's address was added, so the cluster's CA replaces its own.
                true => more_config.into(),
                false => {
                    PortTls::combine(&config, &more_config, &new_names, local_addresses(&new_names))
                }
            };
            (left_out, is_outside) = (wider.left_out, wider.is_outside);
        }
        self.tls.send_replace(Some(tls));
        let outside = (is_outside && !self.is_witness).then(|| self.address());
        self.certificates.set_issued(&issued, &left_out, outside);
        self.last = Some(next);
        self.lacking.clone_from(&left_out);
        if self.added.is_none() {
            // The names are checked again when the ledger is open, and reported then.
            return Ok(());
        }
        if !left_out.is_empty() {
            tracing::info!(
                target: targets::ADMIN_CERTIFICATE, event = events::CERTIFICATE_LACKS_NAMES,
                names = left_out.join(" ")
            );
        }
        if is_outside && !self.is_witness {
            tracing::warn!(
                target: targets::ADMIN_CERTIFICATE, event = events::CERTIFICATE_OF_OWN_CA,
                address = %self.address()
            );
        }
        Ok(())
    }

    /// Returns the address that callers on other machines are told.
    fn address(&self) -> IpAddr {
        if self.listen.is_unspecified() { self.advertised } else { self.listen.to_canonical() }
    }

    fn issue(
        &self,
        fitted: &Fitted,
        now: u64,
    ) -> Result<(AdminCertificate, Arc<ServerConfig>), ServeError> {
        let valid = now.saturating_sub(BACKDATED_SECONDS)..now + LIFETIME_SECONDS;
        let (names, own_authority) = (fitted.names.clone(), fitted.own_authority.as_ref());
        let issued = self.transport.issue_for_admin_port(names, valid, own_authority);
        let issued = issued.map_err(failed)?;
        let config = pem::admin_server_of(&issued.certificate, &issued.key).map_err(failed)?;
        Ok((issued, config))
    }

    fn fit(&self, names: &BTreeSet<String>, permitted: Option<PermittedNames>) -> Fitted {
        match permitted {
            Some(permitted) => {
                name_constraints::fit(names, self.address(), self.is_witness, permitted)
            }
            None => Fitted { names: names.iter().cloned().collect(), ..Fitted::default() },
        }
    }
}

/// Returns the local addresses at which connections to the addresses among `names` arrive. Behind
/// NAT, that may be any of them.
fn local_addresses(names: &BTreeSet<String>) -> BTreeSet<IpAddr> {
    let called: BTreeSet<IpAddr> = names.iter().flat_map(|name| name.parse()).collect();
    let local = BTreeSet::from_iter(host_names::interface_addresses());
    match called.is_subset(&local) {
        true => called,
        false => local.into_iter().filter(|address| !address.is_loopback()).collect(),
    }
}

fn failed(error: impl std::error::Error) -> ServeError {
    ServeError::AdminCertificate { reason: error.to_string() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::MemberId;
    use rustls::pki_types::CertificateDer;
    use rustls::pki_types::pem::PemObject;

    const START: u64 = 20_000 * DAY_SECONDS;

    #[test]
    fn a_certificate_is_renewed_after_thirty_days_and_when_its_authority_changes() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let transport = TcpTransport::open(&folder.path().join("peer.key"), MemberId(1));
        let transport = transport.expect("draws a key");
        let text = "[member]\nid = 1\ndata_dir = \"data\"\nrole = \"witness\"\n\
                    [peer]\nlisten = \"127.0.0.1:1\"\n[admin]\nlisten = \"192.0.2.1:6780\"\n";
        let config = ops_config::member("member.toml", text).expect("it is good");
        let (tls, in_force) = watch::channel(None);
        let certificates = Certificates::default();
        let renewal = AdminCertificateRenewal::new(&config, &transport, &certificates, &tls);
        let renew = |now: u64| {
            let settings = || in_force.borrow().as_ref().map(|tls| tls.at([192, 0, 2, 1].into()));
            let before = settings();
            renewal.renew(now).expect("the keys are good");
            let after = settings();
            match (before, after) {
                (Some(before), Some(after)) => !Arc::ptr_eq(&before, &after),
                (before, _) => before.is_none(),
            }
        };
        assert!(renew(START));
        let end = i64::try_from(START + 90 * DAY_SECONDS).expect("a usual time");
        let shown = certificates.list();
        assert_eq!([shown[0].end, shown.len() as i64], [end, 1]);
        assert_eq!((shown[0].port, &shown[0].file), ("admin", &None));
        assert!(!renew(START + 30 * DAY_SECONDS - 1), "it is young enough");
        assert!(renew(START + 30 * DAY_SECONDS));
        assert!(renew(START), "the clock was set back by 30 days");
        assert!(!renew(START));
        let alone = certificates.authority().expect("the member is its own authority");
        transport.found_authority().expect("founds a cluster");
        assert!(renew(START), "the cluster has an authority now");
        let cluster = certificates.authority().expect("the cluster has one");
        let parse = |text: &str| CertificateDer::from_pem_slice(text.as_bytes()).expect("good");
        assert_ne!(parse(&alone), parse(&cluster));
        assert_eq!(certificates.list()[0].issuer, "leasehold cluster authority");
    }
}
