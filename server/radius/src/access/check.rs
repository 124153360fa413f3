//! Asks RADIUS about one subscriber, and commits the answer.

use super::answer::{self, Accept};
use super::plan::{self, Refused};
use super::reject_guard::Tally;
use super::{Access, Session};
use crate::limits::{SAMPLE_LEN, SECOND_REVOCATION_AFTER, TEST_DURATION_MAX, UNUSUAL_REJECTS_MIN};
use crate::metrics::AccessResult;
use crate::packet::Request;
use futures_util::future::join_all;
use replication_ledger::{
    Command, ConfigChange, HostChange, HostKey, LedgerView, Outcome, Refusal,
};
use replication_raft::StateMachineStore;
use server_rules::radius::{Query, QueryKind, Subscriber, SubscriberId};
use std::net::SocketAddr;
use std::time::SystemTime;
use tokio::sync::OwnedSemaphorePermit;

/// The number of times that a host is planned anew after the ledger has refused it.
const COMMIT_ATTEMPTS_MAX: usize = 5;
/// The number of hosts that are read to find a sample that is not blocked.
const SAMPLE_SCAN_LEN_MAX: usize = 4096;
/// The number of subscribers whose leases are revoked in one proposal.
const REVOCATIONS_PER_PROPOSAL: usize = 64;

/// An Access-Accept with addresses that other subscribers have.
struct Contested {
    accept: Accept,
    rivals: Vec<Subscriber>,
}

impl<S: StateMachineStore> Access<S> {
    /// Works on a query until its messages have been decided again.
    pub(super) async fn answer(&self, query: Query, slot: OwnedSemaphorePermit) {
        let Query { id, subscriber, kind } = query;
        // The query may have waited while another member stored the answer.
        let is_obsolete = kind == QueryKind::New && self.host_state(&subscriber).is_some();
        let session = self.session().filter(|_| !is_obsolete);
        let contested = match &session {
            Some(session) => self.check(session, id, &subscriber, slot).await,
            None => None,
        };
        if let Some((session, contested)) = session.zip(contested) {
            self.recheck_rivals(&session, &subscriber, contested).await;
        }
        let messages = self.queue.lock().finish(id);
        messages.into_iter().for_each(|resume| resume());
    }

    /// Asks about the holders of addresses that RADIUS has assigned to `subscriber`, and gives it
    /// those that they no longer have.
    async fn recheck_rivals(
        &self,
        session: &Session,
        subscriber: &Subscriber,
        contested: Contested,
    ) {
        for rival in &contested.rivals {
            let Some(key) = HostKey::of(&rival.key) else { continue };
            let id =
                self.offers.with_radius_checks(|checks| checks.id_of(rival.vpn, rival.link, key));
            let Ok(slot) = self.slots.clone().acquire_owned().await else { return };
            self.check(session, id, rival, slot).await;
        }
        self.store(subscriber, &contested.accept).await;
    }

    async fn check(
        &self,
        session: &Session,
        id: SubscriberId,
        subscriber: &Subscriber,
        slot: OwnedSemaphorePermit,
    ) -> Option<Contested> {
        let is_recheck = self.host_state(subscriber).is_some();
        let Some(request) = self.request(session, subscriber) else {
            self.record_reject(id);
            return None;
        };
        *session.last_request.lock() = Some(request.clone());
        let reply = tokio::select! {
            reply = session.client.send(&request) => reply,
            // The old secret or servers may be the reason why there is no reply.
            _ = session.ended.acquire() => return None,
        };
        let Some((server, reply)) = reply else {
            AccessResult::Unanswered.count(is_recheck);
            return None;
        };
        let Some(accept) = answer::read(&reply, subscriber.is_ipv6()) else {
            // The sample of other subscribers needs slots.
            drop(slot);
            self.reject(session, id, subscriber, server).await.count(is_recheck);
            return None;
        };
        AccessResult::Accepted.count(is_recheck);
        // The slot is held until the commit, so that a boot storm cannot flood the log with hosts.
        let rivals = self.store(subscriber, &accept).await?;
        drop(slot);
        self.record_check(session, id);
        (!rivals.is_empty()).then_some(Contested { accept, rivals })
    }

    async fn reject(
        &self,
        session: &Session,
        id: SubscriberId,
        subscriber: &Subscriber,
        server: SocketAddr,
    ) -> AccessResult {
        match self.host_state(subscriber) {
            None => self.record_reject(id),
            Some(HostState::Blocked) => self.record_check(session, id),
            Some(HostState::Served) if !self.is_credible(session, server).await => {
                self.record_check(session, id);
                return AccessResult::RejectIgnored;
            }
            Some(HostState::Served) => {
                if self.block(subscriber).await {
                    self.record_check(session, id);
                }
            }
        }
        AccessResult::Rejected
    }

    /// True if the rejections of this server are believed.
    pub(super) async fn is_credible(&self, session: &Session, server: SocketAddr) -> bool {
        let limit = session.client.settings.reject_limit_percent;
        limit >= 100 || session.guard.is_credible(server, limit, self.sample(session, server)).await
    }

    async fn sample(&self, session: &Session, server: SocketAddr) -> Tally {
        let subscribers: Vec<Subscriber> = {
            let view = self.member.view();
            let hosts = view.hosts().radius().starting_at(rand::random());
            let served = hosts.take(SAMPLE_SCAN_LEN_MAX).filter(|host| !host.is_blocked);
            let served =
                served.filter_map(|host| Subscriber::of_host(host, &view.globals().settings));
            served.take(SAMPLE_LEN).collect()
        };
        if subscribers.len() < UNUSUAL_REJECTS_MIN {
            return Tally::default();
        }
        let is_accepted = async |subscriber: &Subscriber| {
            let request = self.request(session, subscriber)?;
            let _slot = self.slots.acquire().await.ok()?;
            let reply = session.client.send_to(server, &request, TEST_DURATION_MAX).await?;
            Some(answer::read(&reply, subscriber.is_ipv6()).is_some())
        };
        let answers = join_all(subscribers.iter().map(is_accepted)).await;
        let count = |wanted| answers.iter().filter(|answer| **answer == Some(wanted)).count();
        Tally { asked: answers.len(), accepted: count(true), rejected: count(false) }
    }

    /// Commits an Access-Accept, if it changes anything. Returns the subscribers that have addresses
    /// of it, or `None` if it could not be committed.
    async fn store(&self, subscriber: &Subscriber, accept: &Accept) -> Option<Vec<Subscriber>> {
        let mut refused = Refused::Nothing;
        for attempt in 0..COMMIT_ATTEMPTS_MAX {
            let plan = plan::accept(subscriber, accept, refused, &*self.member.view());
            if plan.changes.is_empty() {
                return Some(plan.rivals);
            }
            match self.change_hosts(plan.changes, "Access-Accept").await? {
                // Another change came first. The next plan sees it.
                Outcome::Refused(
                    Refusal::HostChanged | Refusal::HostExists | Refusal::HostKeyTaken,
                ) => {}
                Outcome::Refused(Refusal::HostAddressTaken) if attempt == 0 => {}
                Outcome::Refused(_) if refused == Refused::Nothing => refused = Refused::Prefixes,
                Outcome::Refused(_) => refused = Refused::All,
                _ => return Some(plan.rivals),
            }
        }
        None
    }

    /// Blocks the host of a subscriber, and ends its leases as `lease release` does. Returns false
    /// if the block was not committed.
    async fn block(&self, subscriber: &Subscriber) -> bool {
        let change = {
            let view = self.member.view();
            subscriber.host(view.hosts(), &view.globals().settings).map(plan::block)
        };
        let Some(change) = change else { return false };
        let outcome = self.change_hosts(vec![change], "Access-Reject").await;
        if !matches!(outcome, Some(Outcome::Done { .. })) {
            return false;
        }
        self.recently_blocked.lock().push(subscriber.clone());
        self.revoke_leases(std::slice::from_ref(subscriber)).await;
        true
    }

    /// Revokes the leases of blocked subscribers a second time. A lease that a server had decided
    /// before it applied the block can be committed after the first revocation.
    pub(super) async fn repeat_revocations(&self) {
        loop {
            let blocked = std::mem::take(&mut *self.recently_blocked.lock());
            tokio::time::sleep(SECOND_REVOCATION_AFTER).await;
            for subscribers in blocked.chunks(REVOCATIONS_PER_PROPOSAL) {
                self.revoke_leases(subscribers).await;
            }
        }
    }

    /// Revokes the active leases of those subscribers whose hosts are blocked. If this fails, the
    /// leases are refused at their next renewal.
    async fn revoke_leases(&self, subscribers: &[Subscriber]) {
        let commands = {
            let view = self.member.view();
            let index = self.network_index(&view.globals().settings);
            let leases = subscribers
                .iter()
                .flat_map(|subscriber| plan::blocked_leases(subscriber, &*view, &index));
            leases.map(|address| Command::Reset { address }).collect()
        };
        self.propose(commands).await;
    }

    async fn change_hosts(&self, hosts: Vec<HostChange>, message: &str) -> Option<Outcome> {
        let since_1970 = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        let change = Box::new(ConfigChange {
            caller: "RADIUS".to_owned(),
            at_seconds: since_1970.as_secs(),
            message: message.to_owned(),
        });
        self.propose(vec![Command::ChangeHosts { change, hosts }]).await.pop()?
    }

    /// Returns the outcome of each command, or `None` where it is unknown.
    async fn propose(&self, commands: Vec<Command>) -> Vec<Option<Outcome>> {
        if commands.is_empty() {
            return Vec::new();
        }
        let (sender, outcomes) = tokio::sync::oneshot::channel();
        self.member.propose_many(commands, Box::new(move |outcomes| drop(sender.send(outcomes))));
        outcomes.await.unwrap_or_default().into_iter().map(Result::ok).collect()
    }

    pub(super) fn request(&self, session: &Session, subscriber: &Subscriber) -> Option<Request> {
        answer::request(subscriber, self.member.view().globals(), &session.client.settings)
    }

    fn host_state(&self, subscriber: &Subscriber) -> Option<HostState> {
        let view = self.member.view();
        let host = subscriber.host(view.hosts(), &view.globals().settings)?;
        Some(if host.is_blocked { HostState::Blocked } else { HostState::Served })
    }

    fn record_check(&self, session: &Session, id: SubscriberId) {
        let now = self.member.lease_time();
        let seconds = session.client.settings.recheck_seconds;
        self.offers.with_radius_checks(|checks| checks.record_check(id, seconds, now));
    }

    fn record_reject(&self, id: SubscriberId) {
        let now = self.member.lease_time();
        self.offers.with_radius_checks(|checks| checks.record_reject(id, now));
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum HostState {
    Served,
    Blocked,
}
