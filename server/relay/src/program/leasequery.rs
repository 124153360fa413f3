//! Gets all leases of this concentrator from one server, and follows their changes.
//!
//! The connection for changes (RFC 7724) comes first, then the query for everything by relay-id
//! (RFC 6926). So no change between them is missed. If a server does not support RFC 7724, single
//! leases are queried before they end. If it does not support TCP, only single addresses are
//! queried. For DHCPv6 these are RFC 7653 and RFC 5460.
//!
//! The records of a reply that ends early count, but it says nothing about other leases.

use crate::program::bulk_polls::{BulkPolls, RETRY_MAX};
use crate::program::clock::boot_time;
use crate::program::device::{Relaying, SharedDevice};
use crate::program::querying::{Origin, Scope, Server, WireRecord};
use crate::program::supervisor::Supervisor;
use crate::settings::ServerSet;
use crate::tracking::{COMPARE_EVERY, Event};
use server_requestor::{
    ConnectionNotice, Plan, Protocol, QueryEvent, QueryMode, QueryOutcome, RequestorError,
    ServerReport, TlsSettings, follow, stream,
};
use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::hash::Hash;
use std::mem::discriminant;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

/// The time that the connection for changes has before the first query for everything.
const CONNECT_FIRST: Duration = Duration::from_millis(200);
/// The shortest time after which an answered query for everything is repeated on request.
const REPEAT_AFTER: Duration = Duration::from_secs(5);

/// The combined state of all servers.
#[derive(Debug)]
struct ServerStates<K> {
    servers_len: usize,
    /// The servers that report their changes.
    followed: Cell<ServerSet>,
    /// The servers that have ended their last reply early.
    incomplete: Cell<ServerSet>,
    /// The number of servers whose last query for everything did not complete.
    failed: Cell<usize>,
    /// The addresses that the first server named after the start.
    named: RefCell<Option<HashSet<K>>>,
}

impl<K: Copy + Eq + Hash> ServerStates<K> {
    /// True if a server reports every change. One that may lack leases may also miss their ends.
    fn is_followed(&self) -> bool {
        !self.followed.get().without(self.incomplete.get()).is_empty()
    }

    /// Returns the addresses that the first server named and this one did not, or the reverse.
    fn named_by_some(&self, named: HashSet<K>) -> Vec<K> {
        let mut first = self.named.borrow_mut();
        let first = first.get_or_insert_with(|| named.clone());
        first.symmetric_difference(&named).copied().collect()
    }
}

/// The end of a query for everything. The texts are for the log.
enum Outcome {
    Complete,
    /// The server has sent QueryTerminated.
    Incomplete(String),
    Failed(String),
}

/// The connections to one server.
struct Session<F: Relaying> {
    device: SharedDevice<F>,
    states: Rc<ServerStates<F::Key>>,
    position: usize,
    server: Server<F>,
    tls: Option<TlsSettings>,
    /// Signals that the connection for changes has been established.
    connected: Notify,
}

impl<F: Relaying> Session<F> {
    /// Returns one plan for each connection.
    fn plans(&self, scope: Scope) -> Vec<Plan<F::Format>> {
        let device = self.device.borrow();
        let (server, format) = F::over_tcp(&device.tracker, self.server);
        let mode = if scope == Scope::Changes { QueryMode::Active } else { QueryMode::Bulk };
        let plan = |query| {
            let mut plan = Plan::with_format(mode, &[server], vec![query], format.clone());
            plan.tcp.tls = self.tls.clone();
            // [Z-19] Records are compared with relayed exchanges, to within two seconds.
            plan.tcp.corrects_small_skew = true;
            plan
        };
        F::tcp_queries(&device.tracker, scope, device.is_new).into_iter().map(plan).collect()
    }

    /// Adds this server to a set of [`ServerStates`], or removes it.
    fn set_member(&self, set: &Cell<ServerSet>, is_member: bool) {
        let server = ServerSet::of(self.position);
        let mut servers = set.get().without(server);
        if is_member {
            servers.add(server);
        }
        set.set(servers);
        self.device.borrow_mut().handle(Event::Followed(self.states.is_followed()));
    }

    /// Passes on the outcome of a query, and logs it if it differs from the `previous` one.
    fn report(&self, previous: &Outcome, outcome: &Outcome) {
        let Session { device, states, server, .. } = self;
        let is_incomplete = matches!(outcome, Outcome::Incomplete(_));
        device.borrow_mut().servers[self.position].may_lack_leases = is_incomplete;
        device.borrow_mut().mark_selective_servers();
        self.set_member(&states.incomplete, is_incomplete);
        match outcome {
            Outcome::Complete => device.borrow_mut().handle(Event::AllRecordsReceived),
            Outcome::Incomplete(_) => device.borrow_mut().handle(Event::IncompleteRecordsReceived),
            Outcome::Failed(_) => {}
        }
        if discriminant(previous) == discriminant(outcome) {
            return;
        }
        match outcome {
            Outcome::Complete => return states.failed.set(states.failed.get() - 1),
            Outcome::Incomplete(error) => tracing::warn!(
                event = "bulk_leasequery_incomplete",
                %server,
                error,
                "this server may lack leases; the relay agent uses those that it received, keeps \
                 its other subscribers, and sends a separate leasequery for each unknown address"
            ),
            Outcome::Failed(error) => tracing::warn!(
                event = "bulk_leasequery_failed",
                %server,
                error,
                "this server did not answer the bulk leasequery; the relay agent will send a \
                 separate leasequery for each address"
            ),
        }
        if matches!(previous, Outcome::Complete) {
            states.failed.set(states.failed.get() + 1);
            if states.failed.get() == states.servers_len {
                device.borrow_mut().handle(Event::NoBulkLeasequery);
            }
        }
    }

    /// Adds records to the table, and returns their keys.
    fn take_records(&self, scope: Scope, records: &[WireRecord<F>]) -> Vec<F::Key> {
        let mut device = self.device.borrow_mut();
        if scope != Scope::Changes {
            device.record_answer(self.server.into());
        }
        let origin = Origin {
            server: self.position,
            asked: None,
            may_be_inherited: scope == Scope::Predecessor,
        };
        let records = F::convert(&device.tracker, origin, records);
        let keys = records.iter().filter_map(F::local_key).collect();
        device.handle(Event::Records(records));
        keys
    }
}

/// Queries all servers until the program ends, if relay.toml permits TCP.
pub(crate) fn start<F: Relaying>(
    device: &SharedDevice<F>,
    tls: Option<&TlsSettings>,
    supervisor: &mut Supervisor,
) {
    let settings = device.borrow().tracker.settings.clone();
    if !settings.leasequery.tcp {
        return device.borrow_mut().handle(Event::NoBulkLeasequery);
    }
    let servers = F::servers(&settings);
    let (followed, incomplete, failed, named) = Default::default();
    let states =
        Rc::new(ServerStates { servers_len: servers.len(), followed, incomplete, failed, named });
    for (position, &server) in servers.iter().enumerate() {
        let (device, states, connected) = (Rc::clone(device), Rc::clone(&states), Notify::new());
        let session = Session { device, states, position, server, tls: tls.cloned(), connected };
        supervisor.spawn("leasequery", async move {
            tokio::join!(keep_following(&session), fetch_all(&session));
        });
    }
}

/// Follows a server until it refuses the query. Other failures can pass: a server may be stopped
/// during the TLS handshake, or get a new certificate.
async fn keep_following<F: Relaying>(session: &Session<F>) {
    let mut reported = None;
    while let Some(error) = follow_changes(session).await {
        let text = describe(&error);
        if reported.as_ref() != Some(&text) {
            tracing::info!(
                event = "changes_not_followed",
                server = %session.server,
                error = text,
                "active leasequery is unavailable on this server; unless another server provides \
                 it, the relay agent will poll for lease changes every 45 seconds"
            );
        }
        if matches!(error, RequestorError::Refused { .. }) {
            return;
        }
        reported = Some(text);
        sleep(RETRY_MAX).await;
    }
}

/// Returns the error after which the requestor gave up.
async fn follow_changes<F: Relaying>(session: &Session<F>) -> Option<RequestorError> {
    let Session { states, connected, .. } = session;
    let plan = session.plans(Scope::Changes).pop()?;
    let set_followed = |is_followed| session.set_member(&states.followed, is_followed);
    let ended = follow(&plan, |event| match event {
        QueryEvent::Records(records) => drop(session.take_records(Scope::Changes, &records)),
        QueryEvent::Notice(_, ConnectionNotice::Connected { .. }) => {
            set_followed(true);
            connected.notify_one();
        }
        QueryEvent::Notice(_, ConnectionNotice::Retrying { .. }) => set_followed(false),
        QueryEvent::Notice(..) => {}
    });
    let ended = ended.await;
    set_followed(false);
    ended.map_or_else(Some, |reports| reports.into_iter().next()?.error)
}

async fn fetch_all<F: Relaying>(session: &Session<F>) {
    let Session { device, states, connected, .. } = session;
    let _ = timeout(CONNECT_FIRST, connected.notified()).await;
    let ask_again = Rc::clone(&device.borrow().ask_again);
    let mut polls = BulkPolls::new(boot_time());
    let mut previous = Outcome::Complete;
    let (mut has_replied, mut has_completed) = (false, false);
    loop {
        let (asked_at, is_due) = (boot_time(), ask_again.notified());
        let (named, outcome) = fetch(session, Scope::Own).await;
        session.report(&previous, &outcome);
        let (retry, is_first) = match outcome {
            Outcome::Complete => {
                let is_first = !std::mem::replace(&mut has_completed, true);
                let mut keys = if is_first { states.named_by_some(named.clone()) } else { vec![] };
                // A lease that has ended at a server is missing from its next answer.
                keys.extend(polls.completed(&device.borrow().tracker, asked_at, named));
                device.borrow_mut().handle(Event::NamedBySome(keys));
                (None, is_first)
            }
            Outcome::Incomplete(_) => (Some(polls.incomplete(named)), !has_replied),
            Outcome::Failed(_) => (Some(polls.failed(named)), false),
        };
        if is_first {
            has_replied = true;
            // If a server does not support this query, single addresses are queried.
            fetch(session, Scope::Predecessor).await;
        }
        let pause = async {
            match (&outcome, retry) {
                // Such a server may also end its active query again and again.
                (Outcome::Incomplete(_), Some(retry)) => sleep(retry).await,
                (_, Some(retry)) => drop(timeout(retry, connected.notified()).await),
                // While a connection reports changes, a new query for everything is needed only
                // after the connection was lost.
                (_, None) => {
                    while timeout(COMPARE_EVERY, connected.notified()).await.is_err()
                        && states.is_followed()
                    {}
                }
            }
        };
        tokio::select! {
            () = pause => {}
            // Flapping links must not cause an unbroken series of bulk leasequeries.
            () = is_due => if !matches!(outcome, Outcome::Failed(_)) {
                sleep(asked_at.plus(REPEAT_AFTER).since(boot_time())).await;
            }
        }
        previous = outcome;
    }
}

/// Gets the records of a scope. Returns their keys, and the outcome of the first query.
async fn fetch<F: Relaying>(session: &Session<F>, scope: Scope) -> (HashSet<F::Key>, Outcome) {
    let (mut named, mut first) = (HashSet::new(), None);
    for plan in session.plans(scope) {
        let outcome =
            run_plan(plan, |records| named.extend(session.take_records(scope, records))).await;
        if matches!(first.get_or_insert(outcome), Outcome::Failed(_)) {
            break;
        }
    }
    (named, first.unwrap_or(Outcome::Complete))
}

async fn run_plan<F: Protocol>(mut plan: Plan<F>, mut take: impl FnMut(&[F::Record])) -> Outcome {
    plan.tcp.attempts = 1;
    let reports = stream(&plan, |event| {
        if let QueryEvent::Records(records) = event {
            take(&records);
        }
    });
    match reports.await.map(|reports| reports.into_iter().next()) {
        Ok(Some(ServerReport { error: Some(error), .. })) | Err(error) => match &error {
            RequestorError::Refused { status, .. } if status.is_terminated() => {
                Outcome::Incomplete(describe(&error))
            }
            _ => Outcome::Failed(describe(&error)),
        },
        Ok(Some(ServerReport { outcomes, .. })) => match outcomes.into_iter().next().flatten() {
            Some(QueryOutcome::Refused(status)) => {
                Outcome::Failed(format!("the server refused the query: {status}"))
            }
            _ => Outcome::Complete,
        },
        Ok(None) => Outcome::Failed("no server was queried".to_owned()),
    }
}

/// Returns the text of an error, with advice about relay.toml in place of command line flags.
fn describe(error: &RequestorError) -> String {
    match error {
        RequestorError::Tls { source, .. } => {
            format!("the TLS handshake failed: {source}; check [leasequery.tls] in relay.toml")
        }
        _ => error.to_string(),
    }
}
