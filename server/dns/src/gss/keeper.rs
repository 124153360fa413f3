//! The leader's tasks that keep the sessions of each key alive, and report their faults.

use super::negotiation::{establish, tickets};
use super::sessions::{Peer, Sessions};
use crate::backend::DnsBackend;
use crate::limits;
use replication_ledger::{
    Command, DnsKey, DnsSettings, Globals, KerberosAccount, KerberosCause, KerberosFault,
    LedgerView,
};
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{Instant, sleep};

/// One task for each GSS-TSIG key. Dropping it ends them.
#[derive(Default)]
pub(crate) struct Keepers {
    revision: u64,
    running: Vec<Running>,
}

struct Running {
    plan: Plan,
    sessions: Sessions,
    task: JoinHandle<()>,
}

impl Drop for Running {
    fn drop(&mut self) {
        self.task.abort();
        self.plan.peers.iter().for_each(|peer| self.sessions.remove(peer));
    }
}

impl Keepers {
    /// Adapts the tasks to the configuration. Those that a change does not affect keep running.
    pub(crate) fn follow(&mut self, backend: &Arc<impl DnsBackend>, sessions: &Sessions) {
        let plans = backend.with_view(|view| {
            let settings = &view.globals().settings;
            let before = std::mem::replace(&mut self.revision, settings.revision);
            let plans =
                settings.kerberos_keys().filter_map(|key| Plan::of(key, settings.dns.as_ref()?));
            (before != settings.revision).then(|| Vec::from_iter(plans))
        });
        let Some(mut plans) = plans else { return };
        self.running.retain(|running| plans.contains(&running.plan));
        plans.retain(|plan| self.running.iter().all(|running| running.plan != *plan));
        for plan in plans {
            let (backend, sessions) = (Arc::clone(backend), sessions.clone());
            let keeper = Keeper { backend, plan: plan.clone(), sessions: sessions.clone() };
            self.running.push(Running { plan, sessions, task: tokio::spawn(keeper.run()) });
        }
    }
}

/// The part of the configuration that concerns one key.
#[derive(Clone, PartialEq, Eq)]
struct Plan {
    /// With its password encrypted.
    key: DnsKey,
    /// With the default KDCs filled in.
    account: KerberosAccount,
    peers: BTreeSet<Peer>,
}

impl Plan {
    fn of(key: &DnsKey, settings: &DnsSettings) -> Option<Plan> {
        let mut account = key.account.clone()?;
        let zones = settings.forward.iter().chain(settings.reverse.iter().map(|(_, zone)| zone));
        let peers = zones.flat_map(|zone| {
            zone.servers.iter().filter_map(|server| Peer::of(settings, zone, *server))
        });
        let peers = BTreeSet::from_iter(peers.filter(|peer| peer.key_name == key.name));
        if account.kdcs.is_empty() {
            let kdc = |peer: &Peer| SocketAddr::new(peer.address.ip(), KerberosAccount::KDC_PORT);
            account.kdcs = peers.iter().map(kdc).collect();
            account.kdcs.dedup();
        }
        Some(Plan { key: key.clone(), account, peers })
    }
}

struct Keeper<B> {
    backend: Arc<B>,
    plan: Plan,
    sessions: Sessions,
}

impl<B: DnsBackend> Keeper<B> {
    async fn run(self) {
        let mut pause = limits::NEGOTIATION_PAUSE_MIN;
        let mut account = self.plan.account.clone();
        loop {
            while !self.backend.with_view(|view| may_log_in(&self.plan.key, view.globals())) {
                sleep(limits::CHECK_INTERVAL).await;
            }
            let faults = self.renew(&account, self.due()).await;
            // From version 1.22 on, MIT Kerberos waits for a KDC that has accepted the connection,
            // and never tries the next one. A wrong password is another fault, so it is not repeated.
            if faults.iter().any(|fault| fault.cause == KerberosCause::KdcUnreachable) {
                account.kdcs.rotate_left(1);
            }
            self.report(&faults).await;
            pause = match faults.is_empty() {
                true => limits::NEGOTIATION_PAUSE_MIN,
                false => (pause * 2).min(limits::NEGOTIATION_PAUSE_MAX),
            };
            // The backoff for peers that have failed must not delay the others.
            let (failed, until) = (self.due(), Instant::now() + pause);
            while Instant::now() < until && self.due() == failed {
                sleep(limits::NEGOTIATION_PAUSE_MIN).await;
            }
        }
    }

    fn due(&self) -> Vec<Peer> {
        let now = Instant::now();
        self.plan.peers.iter().filter(|peer| self.sessions.is_due(peer, now)).cloned().collect()
    }

    /// Negotiates with these peers concurrently, after a single login.
    async fn renew(&self, account: &KerberosAccount, peers: Vec<Peer>) -> Vec<KerberosFault> {
        if peers.is_empty() {
            return Vec::new();
        }
        let mut key = self.plan.key.clone();
        self.backend.decrypt(std::slice::from_mut(&mut key));
        let tickets = match tickets(account.clone(), key.secret, &peers).await {
            Ok(tickets) => tickets,
            Err(fault) => return vec![self.with_retry_time(fault)],
        };
        let mut negotiations = JoinSet::new();
        for (peer, ticket) in peers.into_iter().zip(tickets) {
            let (sessions, seconds) = (self.sessions.clone(), self.plan.account.ticket_seconds);
            negotiations.spawn(async move {
                let at_peer = |fault| KerberosFault { host: Some(peer.host.clone()), ..fault };
                let session = establish(ticket.map_err(at_peer)?, peer.address, seconds).await;
                session.map_err(at_peer).map(|session| sessions.insert(peer, session))
            });
        }
        let results = negotiations.join_all().await;
        let mut faults = Vec::from_iter(results.into_iter().filter_map(Result::err));
        // Unchanged faults must compare equal, so that they are not reported again.
        faults.sort_by(|one, other| (&one.host, &one.detail).cmp(&(&other.host, &other.detail)));
        faults
    }

    fn with_retry_time(&self, fault: KerberosFault) -> KerberosFault {
        let now = self.backend.with_view(|view| view.globals().log_time.at);
        let retry_at = (fault.cause == KerberosCause::WrongPassword)
            .then(|| now.plus_seconds(limits::WRONG_PASSWORD_PAUSE_SECONDS));
        KerberosFault { retry_at, ..fault }
    }

    /// Returns once the ledger has these faults, so that the next login respects a suspension.
    async fn report(&self, faults: &[KerberosFault]) {
        let Plan { key, account: KerberosAccount { principal, .. }, .. } = &self.plan;
        let is_known = || self.backend.with_view(|view| view.globals().faults_of(key) == faults);
        if is_known() {
            return;
        }
        for KerberosFault { host, detail, .. } in faults {
            tracing::warn!(event = "dns_kerberos_failed", principal, host, reason = detail);
        }
        if faults.is_empty() {
            tracing::info!(event = "dns_kerberos_recovered", principal);
        }
        let command =
            Command::SetKerberosFaults { key: key.clone().into(), faults: faults.to_vec() };
        loop {
            self.backend.propose(vec![command.clone()]).await;
            if is_known() {
                return;
            }
            sleep(limits::CHECK_INTERVAL).await;
        }
    }
}

/// A change to a key lifts its suspension before the task with the old password is ended.
fn may_log_in(key: &DnsKey, globals: &Globals) -> bool {
    globals.settings.kerberos_keys().any(|known| known == key) && !globals.is_login_suspended(key)
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::DnsKeyAlgorithm;

    #[test]
    fn a_replaced_password_is_not_tried_again() {
        let key = |password: &[u8]| DnsKey {
            name: b"\x01k\0"[..].into(),
            algorithm: DnsKeyAlgorithm::GssTsig,
            secret: password.into(),
            account: Some(KerberosAccount::default()),
        };
        let mut globals = Globals::default();
        let dns = DnsSettings { keys: vec![key(b"right")], ..DnsSettings::default() };
        globals.settings.dns = Some(dns.into());
        assert!(may_log_in(&key(b"right"), &globals));
        assert!(!may_log_in(&key(b"wrong"), &globals));
    }
}
