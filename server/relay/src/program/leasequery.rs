//! Gets all leases of this concentrator from one server, and follows their changes.
//!
//! The connection for changes (RFC 7724) comes first, then the query for everything by relay-id
//! (RFC 6926). So no change between them is missed. If a server does not support RFC 7724, single
//! leases are queried before they end. If it does not support TCP, only single addresses are
//! queried. For DHCPv6 these are RFC 7653 and RFC 5460.

use crate::boot_time::BootTime;
use crate::program::clock::boot_time;
use crate::program::device::{Relaying, SharedDevice};
use crate::program::querying::{Origin, Scope, Server, WireRecord};
use crate::program::supervisor::Supervisor;
use crate::tracking::{COMPARE_EVERY, Event};
use server_requestor::{
    ConnectionNotice, Plan, Protocol, QueryEvent, QueryMode, QueryOutcome, RequestorError,
    ServerReport, TlsSettings, follow, stream,
};
use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::hash::Hash;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::{sleep, timeout};

/// The time that the connection for changes has before the first query for everything.
const CONNECT_FIRST: Duration = Duration::from_millis(200);
/// The time until a server that failed gets the next query for everything: the first and the
/// longest.
const RETRY_FIRST: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(60);
/// The shortest time after which a successful query for everything is repeated on request.
const REPEAT_AFTER: Duration = Duration::from_secs(5);

/// The combined state of all servers.
#[derive(Debug)]
struct ServerStates<K> {
    servers_len: usize,
    /// The number of servers that report their changes.
    followed: Cell<usize>,
    /// The number of failed queries for everything in a row.
    failed: Cell<usize>,
    /// The addresses that the first server named after the start.
    named: RefCell<Option<HashSet<K>>>,
}

impl<K: Copy + Eq + Hash> ServerStates<K> {
    /// Returns the addresses that the first server named and this one did not, or the reverse.
    fn named_by_some(&self, named: HashSet<K>) -> Vec<K> {
        let mut first = self.named.borrow_mut();
        let first = first.get_or_insert_with(|| named.clone());
        first.symmetric_difference(&named).copied().collect()
    }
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
    let (servers, (followed, failed, named)) = (F::servers(&settings), Default::default());
    let states = Rc::new(ServerStates { servers_len: servers.len(), followed, failed, named });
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
    let Session { device, states, connected, .. } = session;
    let plan = session.plans(Scope::Changes).pop()?;
    let is_followed = Cell::new(false);
    let set_followed = |now: bool| {
        if is_followed.replace(now) != now {
            let count = if now { states.followed.get() + 1 } else { states.followed.get() - 1 };
            states.followed.set(count);
            device.borrow_mut().handle(Event::Followed(count > 0));
        }
    };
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
    let Session { device, states, server, connected, .. } = session;
    let _ = timeout(CONNECT_FIRST, connected.notified()).await;
    let ask_again = Rc::clone(&device.borrow().ask_again);
    let mut retry = RETRY_FIRST;
    let mut has_failed = false;
    // The time and the result of the last query that succeeded.
    let mut before: Option<(BootTime, HashSet<F::Key>)> = None;
    loop {
        let (asked_at, is_due) = (boot_time(), ask_again.notified());
        match fetch(session, Scope::Own).await {
            Ok(named) => {
                if std::mem::take(&mut has_failed) {
                    states.failed.set(states.failed.get() - 1);
                }
                device.borrow_mut().handle(Event::AllRecordsReceived);
                // A lease that has ended at a server is missing from its next answer.
                let addresses = match &before {
                    None => states.named_by_some(named.clone()),
                    Some((at, before)) => device.borrow().tracker.missing(&named, before, *at),
                };
                let is_first = before.replace((asked_at, named)).is_none();
                device.borrow_mut().handle(Event::NamedBySome(addresses));
                retry = RETRY_FIRST;
                if is_first {
                    // If a server does not support this query, single addresses are queried.
                    let _ = fetch(session, Scope::Predecessor).await;
                }
                // While a connection reports changes, a new query for everything is needed only
                // after the connection was lost.
                let pause = async {
                    while timeout(COMPARE_EVERY, connected.notified()).await.is_err()
                        && states.followed.get() > 0
                    {}
                };
                tokio::select! {
                    () = pause => {}
                    // Flapping links must not cause an unbroken series of bulk leasequeries.
                    () = is_due => sleep(asked_at.plus(REPEAT_AFTER).since(boot_time())).await,
                }
            }
            Err(error) => {
                if !std::mem::replace(&mut has_failed, true) {
                    states.failed.set(states.failed.get() + 1);
                    tracing::warn!(
                        event = "bulk_leasequery_failed",
                        %server,
                        error,
                        "this server did not answer the bulk leasequery; the relay agent will send \
                         a separate leasequery for each address"
                    );
                    if states.failed.get() == states.servers_len {
                        device.borrow_mut().handle(Event::NoBulkLeasequery);
                    }
                }
                tokio::select! {
                    _ = timeout(retry, connected.notified()) => {}
                    () = is_due => {}
                }
                retry = (retry * 2).min(RETRY_MAX);
            }
        }
    }
}

/// Gets all records of a scope, and returns their keys. The error is a text for the log.
async fn fetch<F: Relaying>(session: &Session<F>, scope: Scope) -> Result<HashSet<F::Key>, String> {
    let plans = session.plans(scope);
    let mut named = HashSet::new();
    for (position, plan) in plans.into_iter().enumerate() {
        let result =
            run_plan(plan, |records| named.extend(session.take_records(scope, records))).await;
        if position == 0 {
            result?;
        }
    }
    Ok(named)
}

async fn run_plan<F: Protocol>(
    mut plan: Plan<F>,
    mut take: impl FnMut(&[F::Record]),
) -> Result<(), String> {
    plan.tcp.attempts = 1;
    let reports = stream(&plan, |event| {
        if let QueryEvent::Records(records) = event {
            take(&records);
        }
    });
    let reports = reports.await.map_err(|error| error.to_string())?;
    match reports.into_iter().next() {
        Some(ServerReport { error: Some(error), .. }) => Err(describe(&error)),
        Some(ServerReport { outcomes, .. }) => match outcomes.into_iter().next().flatten() {
            Some(QueryOutcome::Refused(status)) => {
                Err(format!("the server refused the query: {status}"))
            }
            _ => Ok(()),
        },
        None => Err("no server was queried".to_owned()),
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
