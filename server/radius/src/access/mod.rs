//! Authorizes the subscribers of one member: schedules the queries, and watches the servers.

mod answer;
mod check;
#[cfg(any(test, fuzzing))]
pub mod fuzz;
mod plan;
mod probe;
mod queue;
mod reject_guard;

pub use reject_guard::UnusualRejects;

use crate::client::{Client, ClientCache, Configured};
use crate::health::ServerReport;
use crate::limits::{ACCESS_IN_FLIGHT_MAX, ADDRESS_POLL_INTERVAL};
use crate::packet::Request;
use parking_lot::Mutex;
use queue::Queue;
use reject_guard::RejectGuard;
use replication_ledger::Settings;
use replication_raft::{MemberHandle, StateMachineStore, TokioRuntime};
use server_net::{Authorizer, OfferTable, Resume};
use server_rules::NetworkIndex;
use server_rules::radius::{Availability, Query, Subscriber};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{Notify, Semaphore};
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

/// The interval at which the state of the servers is evaluated.
const WATCH_INTERVAL: Duration = Duration::from_secs(1);

/// The RADIUS authorization of one server of the cluster.
pub struct Access<S: StateMachineStore> {
    member: MemberHandle<TokioRuntime, S>,
    offers: Arc<OfferTable>,
    clients: ClientCache,
    session: Mutex<Option<Arc<Session>>>,
    index: Mutex<Option<Arc<NetworkIndex>>>,
    queue: Mutex<Queue<Resume>>,
    query_added: Notify,
    message_added: Notify,
    /// One permit for each request or commit that may be in flight.
    slots: Arc<Semaphore>,
    /// The subscribers whose leases have been revoked only once.
    recently_blocked: Mutex<Vec<Subscriber>>,
}

/// All that is valid only until `[radius]` changes.
struct Session {
    client: Arc<Client>,
    guard: RejectGuard,
    /// It has no permits, and is closed when `[radius]` changes.
    ended: Semaphore,
    /// It is repeated to find out whether a silent server is back.
    last_request: Mutex<Option<Request>>,
}

/// The state of RADIUS authorization on one member.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccessReport {
    /// The access servers. Empty if there are none, or if the secret is unreadable.
    pub servers: Vec<ServerReport>,
    /// True if this member cannot decrypt the secret.
    pub is_secret_unreadable: bool,
    /// The servers whose rejections block nobody now.
    pub unusual_rejects: Vec<UnusualRejects>,
    /// The number of subscribers that are queued or being asked about.
    pub open_queries: usize,
    /// The time since the queue was last full.
    pub full_queue_age: Option<Duration>,
}

impl AccessReport {
    /// Returns whether new clients can be authorized.
    pub fn availability(&self) -> Availability {
        let faults = || self.servers.iter().filter_map(|server| server.down.as_ref());
        if self.is_secret_unreadable {
            Availability::Untrusted
        } else if self.servers.is_empty() || faults().count() < self.servers.len() {
            Availability::Available
        } else if faults().any(|(_, fault)| fault.is_misconfiguration()) {
            Availability::Untrusted
        } else {
            Availability::Unreachable
        }
    }
}

impl<S: StateMachineStore> Authorizer for Access<S> {
    fn submit(&self, query: Query, resume: Option<Resume>) -> bool {
        let has_message = resume.is_some();
        let is_added = self.queue.lock().add(query, resume, Instant::now());
        self.query_added.notify_one();
        if has_message {
            self.message_added.notify_one();
        }
        is_added
    }
}

impl<S: StateMachineStore> Access<S> {
    /// Creates the authorization for the packet path that uses `offers`.
    pub fn new(member: MemberHandle<TokioRuntime, S>, offers: Arc<OfferTable>) -> Access<S> {
        Access {
            member,
            offers,
            clients: ClientCache::new(|settings| &settings.servers),
            session: Mutex::default(),
            index: Mutex::default(),
            queue: Mutex::new(Queue::new()),
            query_added: Notify::new(),
            message_added: Notify::new(),
            slots: Arc::new(Semaphore::new(ACCESS_IN_FLIGHT_MAX)),
            recently_blocked: Mutex::default(),
        }
    }

    /// Works on the queries until the future is dropped.
    pub async fn run(self: Arc<Self>) {
        tokio::join!(
            self.start_queries(),
            self.end_waits(),
            self.repeat_revocations(),
            self.publish_availability(),
            self.test_servers()
        );
    }

    /// Returns the present state. The ledger must not be locked.
    pub fn report(&self) -> AccessReport {
        let session = self.session();
        let (open_queries, full_at) = {
            let queue = self.queue.lock();
            (queue.len(), queue.full_at())
        };
        AccessReport {
            servers: session.iter().flat_map(|session| session.client.report()).collect(),
            is_secret_unreadable: matches!(
                self.clients.get(&self.member),
                Configured::SecretUnreadable
            ),
            unusual_rejects: session.iter().flat_map(|session| session.guard.unusual()).collect(),
            open_queries,
            full_queue_age: full_at.map(|at| at.elapsed()),
        }
    }

    async fn start_queries(self: &Arc<Self>) {
        let mut tasks = JoinSet::new();
        // The query is chosen after the wait for a slot, so that new clients overtake rechecks.
        while let Ok(slot) = Arc::clone(&self.slots).acquire_owned().await {
            while tasks.try_join_next().is_some() {}
            let query = self.queue.lock().next();
            if let Some(query) = query {
                let access = Arc::clone(self);
                tasks.spawn(async move { access.answer(query, slot).await });
            } else {
                drop(slot);
                self.query_added.notified().await;
            }
        }
    }

    /// Lets the packet path decide messages again whose wait has ended without an answer.
    async fn end_waits(&self) {
        loop {
            self.message_added.notified().await;
            while self.queue.lock().has_messages() {
                sleep(ADDRESS_POLL_INTERVAL / 2).await;
                let expired = self.queue.lock().take_expired(Instant::now());
                expired.into_iter().for_each(|resume| resume());
            }
        }
    }

    async fn publish_availability(&self) {
        let mut down = BTreeSet::new();
        loop {
            self.member.tick(WATCH_INTERVAL).await;
            let report = self.report();
            let availability = report.availability();
            self.offers.with_radius_checks(|checks| checks.availability = availability);
            crate::health::log_changes(&report.servers, &mut down);
        }
    }

    /// Finds out whether silent servers answer again, and whether broken ones accept again. Clients'
    /// requests do not show that while another server answers, or while there are none.
    async fn test_servers(&self) {
        loop {
            self.member.tick(WATCH_INTERVAL).await;
            let Some(session) = self.session() else { continue };
            self.test_silent_servers(&session).await;
            for unusual in session.guard.unusual() {
                self.is_credible(&session, unusual.server).await;
            }
        }
    }

    /// Returns the session for the active configuration, if RADIUS can be asked.
    fn session(&self) -> Option<Arc<Session>> {
        let configured = self.clients.get(&self.member);
        let mut session = self.session.lock();
        let client = match configured {
            Configured::Client(client) => Some(client),
            _ => None,
        };
        let is_outdated = |session: &mut Arc<Session>| {
            client.as_ref().is_none_or(|client| !Arc::ptr_eq(&session.client, client))
        };
        if let Some(outdated) = session.take_if(is_outdated) {
            outdated.ended.close();
        }
        let client = client?;
        let new = || {
            let (guard, last_request) = Default::default();
            Arc::new(Session { client, guard, ended: Semaphore::new(0), last_request })
        };
        Some(Arc::clone(session.get_or_insert_with(new)))
    }

    fn network_index(&self, settings: &Settings) -> Arc<NetworkIndex> {
        let mut cached = self.index.lock();
        let current = cached.take().filter(|index| index.revision() == settings.revision);
        Arc::clone(cached.insert(current.unwrap_or_else(|| Arc::new(NetworkIndex::new(settings)))))
    }
}
