//! The state that all threads of the packet path share.

use crate::backend::LeaseBackend;
use crate::health::SocketHealth;
use crate::limits::PROMISES_IN_FLIGHT_MAX;
use crate::packets::authorization::Authorizer;
use crate::packets::overload::CommitWindow;
use crate::packets::rate::Rates;
use crate::recent::RecentClientTable;
use crate::v4::prober::Prober;
use crate::v6::relay_targets::RelayTargets;
use parking_lot::{Mutex, MutexGuard, RwLock};
use replication_ledger::{Command, LedgerView, Settings, Timestamp, VpnAddress, VpnRange};
use replication_member::RepeatFacts;
use server_rules::coverage::{PathLog, PathMessage};
use server_rules::leasequery::ReplayGuard;
use server_rules::radius::RadiusChecks;
use server_rules::{DecisionContext, MemberFacts, NetworkIndex, OfferLimits, Offers, V6};
use std::cell::Cell;
use std::hash::{BuildHasher, Hasher, RandomState};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// The offers of this member. The packet path makes them. `replication-raft` reads them before it
/// moves free addresses to another server.
#[derive(Debug)]
pub struct OfferTable(Mutex<Offers>);

impl OfferTable {
    /// Makes an empty table.
    pub fn new(limits: OfferLimits) -> OfferTable {
        // `RandomState` draws new keys in every process.
        let seed = RandomState::new().build_hasher().finish();
        OfferTable(Mutex::new(Offers::new(limits).seeded(seed)))
    }

    /// Returns the addresses of a range that are on offer, in ascending order: this member must
    /// keep them [AV-Q5]. It disowns the others now, and offers none of them until the ledger has
    /// the change.
    pub fn let_go(&self, range: VpnRange, now: Timestamp) -> Vec<VpnAddress> {
        self.0.lock().let_go(range, now)
    }

    /// True if the address is on offer at this time.
    pub fn is_offered(&self, address: VpnAddress, now: Timestamp) -> bool {
        self.0.lock().is_offered(address, now)
    }

    /// True if a client may still request an offer.
    pub fn has_offers(&self, now: Timestamp) -> bool {
        let mut offers = self.0.lock();
        offers.expire(now);
        !offers.is_empty()
    }

    /// Calls `body` with the recent answers of RADIUS. No message is decided meanwhile, so it must
    /// be quick, and it must not read the ledger.
    pub fn with_radius_checks<R>(&self, body: impl FnOnce(&mut RadiusChecks) -> R) -> R {
        body(&mut self.0.lock().radius)
    }

    /// Locks the offers. A thread that also needs the ledger must lock the ledger first.
    pub(crate) fn lock(&self) -> MutexGuard<'_, Offers> {
        self.0.lock()
    }
}

/// The packet path of one member.
pub struct Service<P> {
    pub(crate) backend: P,
    pub(crate) me: MemberFacts,
    pub(crate) offers: Arc<OfferTable>,
    /// The last counters of authenticated leasequeries. Like the offers, it is locked after the
    /// ledger.
    pub(crate) replays: Mutex<ReplayGuard>,
    pub(crate) prober: Prober,
    index: RwLock<Arc<NetworkIndex>>,
    pending_count: AtomicUsize,
    pending_gauge: metrics::Gauge,
    /// No other lock is taken while it is held.
    pub(crate) commit_window: Mutex<CommitWindow>,
    /// The memory that the deferred searches of all threads take.
    pub(crate) deferred_octets: AtomicUsize,
    pub(crate) rates: Rates,
    pub(crate) recent: Arc<RecentClientTable>,
    pub(crate) rates6: Rates,
    pub(crate) recent6: Arc<RecentClientTable<V6>>,
    pub(crate) relay_targets: RelayTargets,
    pub(crate) health: Arc<SocketHealth>,
    pub(crate) dhcpd_log: Option<LineSink>,
    paths: Option<SharedPathLog>,
    pub(crate) authorizer: Option<Arc<dyn Authorizer>>,
}

/// The paths on which this server has received clients. No other lock is taken while it is held.
pub type SharedPathLog = Arc<Mutex<PathLog>>;

/// Takes a line of the log. It must not wait.
pub type LineSink = Box<dyn Fn(String) + Send + Sync>;

impl<P: LeaseBackend> Service<P> {
    /// Makes the packet path of the member `me`.
    pub fn new(backend: P, me: MemberFacts, offers: Arc<OfferTable>) -> Service<P> {
        let index = backend.with_view(|view| new_index(&backend, &view.globals().settings));
        let index = RwLock::new(Arc::new(index));
        Service {
            backend,
            me,
            offers,
            replays: Mutex::default(),
            prober: Prober::default(),
            index,
            pending_count: AtomicUsize::new(0),
            pending_gauge: metrics::gauge!("leasehold_dhcp_acks_pending"),
            commit_window: Mutex::default(),
            deferred_octets: AtomicUsize::new(0),
            rates: Rates::default(),
            recent: Arc::default(),
            rates6: Rates::default(),
            recent6: Arc::default(),
            relay_targets: RelayTargets::default(),
            health: Arc::default(),
            dhcpd_log: None,
            paths: None,
            authorizer: None,
        }
    }

    /// Returns the table of recent clients.
    pub fn recent_clients(&self) -> Arc<RecentClientTable> {
        Arc::clone(&self.recent)
    }

    /// Returns the table of recent DHCPv6 clients.
    pub fn recent_clients6(&self) -> Arc<RecentClientTable<V6>> {
        Arc::clone(&self.recent6)
    }

    /// Sets the limits for the DHCPv6 messages of one sender.
    pub fn with_rates6(self, rates6: Rates) -> Service<P> {
        Service { rates6, ..self }
    }

    /// Returns the state of the sockets, which continues to change.
    pub fn socket_health(&self) -> Arc<SocketHealth> {
        Arc::clone(&self.health)
    }

    /// Sets the limits for the messages of one sender.
    pub fn with_rates(self, rates: Rates) -> Service<P> {
        Service { rates, ..self }
    }

    /// Sets the receiver of lines in the form of ISC dhcpd.
    pub fn with_dhcpd_log(self, dhcpd_log: Option<LineSink>) -> Service<P> {
        Service { dhcpd_log, ..self }
    }

    /// Sets the table for relay coverage. Without one, paths are not tracked.
    pub fn with_path_log(self, paths: Option<SharedPathLog>) -> Service<P> {
        Service { paths, ..self }
    }

    /// Sets the receiver of RADIUS queries. Without one, clients that need an answer get no reply.
    pub fn with_authorizer(self, authorizer: Arc<dyn Authorizer>) -> Service<P> {
        Service { authorizer: Some(authorizer), ..self }
    }

    pub(crate) fn tracks_paths(&self) -> bool {
        self.paths.is_some()
    }

    /// Moves the messages of a batch into the table for relay coverage.
    pub(crate) fn note_paths(&self, messages: &mut Vec<PathMessage>) {
        if let Some(paths) = self.paths.as_ref().filter(|_| !messages.is_empty()) {
            let (now, mut paths) = (self.backend.shared_time(), paths.lock());
            messages.drain(..).for_each(|message| paths.take(&message, now));
        }
    }

    pub(crate) fn log(&self, lines: impl IntoIterator<Item = String>) {
        if let Some(log) = &self.dhcpd_log {
            lines.into_iter().for_each(log);
        }
    }

    /// Returns the number of promises that wait for their outcome.
    pub fn promises_in_flight(&self) -> usize {
        self.pending_count.load(Ordering::Relaxed)
    }

    /// Returns how many more promises may be proposed now.
    pub(crate) fn promises_left(&self) -> usize {
        PROMISES_IN_FLIGHT_MAX.saturating_sub(self.promises_in_flight())
    }

    pub(crate) fn add_pending(&self, count: usize) {
        let pending_count = self.pending_count.fetch_add(count, Ordering::Relaxed) + count;
        self.pending_gauge.set(pending_count as f64);
    }

    pub(crate) fn remove_pending(&self, count: usize) {
        let pending_count = self.pending_count.fetch_sub(count, Ordering::Relaxed) - count;
        self.pending_gauge.set(pending_count as f64);
    }

    /// Returns the index of these settings. The first call with a new revision makes a new index.
    pub(crate) fn network_index(&self, settings: &Settings) -> Arc<NetworkIndex> {
        let known = Arc::clone(&self.index.read());
        if known.revision() == settings.revision {
            return known;
        }
        let mut index = self.index.write();
        if index.revision() != settings.revision {
            *index = Arc::new(new_index(&self.backend, settings));
        }
        Arc::clone(&index)
    }
}

/// Calls `body` with the context for decisions, under one lock of the ledger. Also returns the
/// number of the standing: the decisions are valid only under it.
pub(crate) fn with_context<P: LeaseBackend, R>(
    service: &Service<P>,
    body: impl FnOnce(&DecisionContext<'_, P::View<'_>>, &mut Offers) -> R,
) -> (u64, R) {
    with_batch_context(service, false, body)
}

/// Does the same as [`with_context`] for messages that may be [late](DecisionContext::is_late).
pub(crate) fn with_batch_context<P: LeaseBackend, R>(
    service: &Service<P>,
    is_late: bool,
    body: impl FnOnce(&DecisionContext<'_, P::View<'_>>, &mut Offers) -> R,
) -> (u64, R) {
    let ((standing, mode), now) = (service.backend.standing(), service.backend.now());
    let (serving, is_unconfirmed) = (service.backend.serving(), service.backend.is_unconfirmed());
    let result = service.backend.with_view(|view| {
        let now = now.max(view.globals().log_time.at);
        let index = service.network_index(&view.globals().settings);
        let (me, serving) = (&service.me, &serving[..]);
        let findings = Cell::default();
        let context = DecisionContext {
            view,
            index: &index,
            me,
            mode,
            is_unconfirmed,
            is_late,
            now,
            knowledge: service.backend.knowledge(view.globals()),
            serving,
            findings,
        };
        let mut offers = service.offers.lock();
        offers.doubts.set_heeded(service.backend.heeds_client_signs());
        let result = body(&context, &mut offers);
        // Under overload the next batch follows at once, and must not starve a waiting thread.
        MutexGuard::unlock_fair(offers);
        result
    });
    (standing, result)
}

/// Returns the facts for a repeat. The member does not know the `collected` commands of this batch
/// yet.
pub(crate) fn repeat_facts<P: LeaseBackend>(
    service: &Service<P>,
    collected: &[Command],
    address: VpnAddress,
) -> RepeatFacts {
    let mut facts = service.backend.repeat_facts(address);
    facts.is_end_pending |= collected.iter().any(|one| one.ended_address() == Some(address));
    facts
}

fn new_index(backend: &impl LeaseBackend, settings: &Settings) -> NetworkIndex {
    let secrets = backend.decrypt(&settings.leasequery.secrets);
    NetworkIndex::new(settings)
        .with_leasequery_secrets(secrets)
        .with_reconfigure_secret(backend.reconfigure_secret())
}
