//! Gets all leases of this concentrator from one server, and follows their changes.
//!
//! The connection for changes (RFC 7724) comes first, then the query for everything by relay-id
//! (RFC 6926). So no change between them is missed. If a server does not support RFC 7724, single
//! leases are queried before they end. If it does not support TCP, only single addresses are
//! queried. For DHCPv6 these are RFC 7653 and RFC 5460.

use crate::boot_time::BootTime;
use crate::program::clock::boot_time;
use crate::program::device::Device;
use crate::tracking::{COMPARE_EVERY, Event};
use crate::v4::subscribers::SubscriberAddress;
use server_requestor::{
    ConnectionNotice, Plan, Protocol, Query, QueryEvent, QueryFormat, QueryKey, QueryMode,
    QueryOutcome, QueryVpn, Record, ServerReport, collect, follow,
};
use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::hash::Hash;
use std::net::SocketAddrV4;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::Notify;
use tokio::time::timeout;

/// The time that the connection for changes has before the first query for everything.
const CONNECT_FIRST: Duration = Duration::from_millis(200);
/// The time until a server that failed gets the next query for everything: the first and the
/// longest.
const RETRY_FIRST: Duration = Duration::from_secs(1);
const RETRY_MAX: Duration = Duration::from_secs(60);

/// The purpose of queries over TCP.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// All changes. It has one plan.
    Changes,
    /// The leases behind this device. Only the first plan must succeed.
    Own,
    /// The leases of a device that this one may have replaced.
    Predecessor,
}

/// A step of the recovery. The variants mean the same as those of [`Event`].
pub(crate) enum Progress<K> {
    AllRecordsReceived,
    NamedBySome(Vec<K>),
    NoBulkLeasequery,
    Followed(bool),
}

/// The device of one address family, as a requestor.
pub(crate) trait Requestor<F: Protocol>: 'static {
    /// An address or a prefix in its VPN.
    type Key: Copy + Eq + Hash;

    /// Returns one plan for each connection.
    fn plans(&self, server: F::Server, scope: Scope) -> Vec<Plan<F>>;
    /// Adds records to the table, and returns their keys.
    fn take_records(
        &mut self,
        server: F::Server,
        scope: Scope,
        records: &[F::Record],
    ) -> Vec<Self::Key>;
    fn progress(&mut self, progress: Progress<Self::Key>);
    /// Returns the leases that a server should have `named`, after its answer `before`.
    fn missing(
        &self,
        named: &HashSet<Self::Key>,
        before: &(BootTime, HashSet<Self::Key>),
    ) -> Vec<Self::Key>;
    /// Returns the signal that ends the pauses between bulk leasequeries.
    fn ask_again(&self) -> Rc<Notify>;
}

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

/// Queries these servers until the program ends, if `tcp` permits it.
pub(crate) fn start<F: Protocol>(
    device: &Rc<RefCell<impl Requestor<F>>>,
    servers: &[F::Server],
    tcp: bool,
) {
    if !tcp {
        return device.borrow_mut().progress(Progress::NoBulkLeasequery);
    }
    let (followed, failed, named) = Default::default();
    let states = Rc::new(ServerStates { servers_len: servers.len(), followed, failed, named });
    for &server in servers {
        let (device, states) = (Rc::clone(device), Rc::clone(&states));
        tokio::task::spawn_local(async move {
            let connected = Notify::new();
            let following = follow_changes(&device, &states, server, &connected);
            tokio::join!(following, fetch_all(&device, &states, server, &connected));
        });
    }
}

async fn follow_changes<F: Protocol, D: Requestor<F>>(
    device: &RefCell<D>,
    states: &ServerStates<D::Key>,
    server: F::Server,
    connected: &Notify,
) {
    let Some(plan) = device.borrow().plans(server, Scope::Changes).pop() else { return };
    let is_followed = Cell::new(false);
    let set_followed = |now: bool| {
        if is_followed.replace(now) != now {
            let count = if now { states.followed.get() + 1 } else { states.followed.get() - 1 };
            states.followed.set(count);
            device.borrow_mut().progress(Progress::Followed(count > 0));
        }
    };
    let ended = follow(&plan, |event| match event {
        QueryEvent::Records(records) => {
            drop(device.borrow_mut().take_records(server, Scope::Changes, &records))
        }
        QueryEvent::Notice(_, ConnectionNotice::Connected { .. }) => {
            set_followed(true);
            connected.notify_one();
        }
        QueryEvent::Notice(_, ConnectionNotice::Retrying { .. }) => set_followed(false),
        QueryEvent::Notice(..) => {}
    });
    let ended = ended.await;
    set_followed(false);
    let error = ended.ok().and_then(|reports| reports.into_iter().next()?.error);
    let error = error.map(|error| error.to_string());
    tracing::info!(
        event = "changes_not_followed",
        %server,
        error,
        "active leasequery is unavailable on this server (disabled, not permitted or not \
         supported); unless another server provides it, the relay agent will poll for lease \
         changes every 45 seconds"
    );
}

async fn fetch_all<F: Protocol, D: Requestor<F>>(
    device: &RefCell<D>,
    states: &ServerStates<D::Key>,
    server: F::Server,
    connected: &Notify,
) {
    let _ = timeout(CONNECT_FIRST, connected.notified()).await;
    let ask_again = device.borrow().ask_again();
    let mut retry = RETRY_FIRST;
    let mut has_failed = false;
    // The time and the result of the last query that succeeded.
    let mut before: Option<(BootTime, HashSet<D::Key>)> = None;
    loop {
        let (asked_at, is_due) = (boot_time(), ask_again.notified());
        match fetch(device, server, Scope::Own).await {
            Ok(named) => {
                if std::mem::take(&mut has_failed) {
                    states.failed.set(states.failed.get() - 1);
                }
                device.borrow_mut().progress(Progress::AllRecordsReceived);
                // A lease that has ended at a server is missing from its next answer.
                let addresses = match &before {
                    None => states.named_by_some(named.clone()),
                    Some(before) => device.borrow().missing(&named, before),
                };
                let is_first = before.replace((asked_at, named)).is_none();
                device.borrow_mut().progress(Progress::NamedBySome(addresses));
                retry = RETRY_FIRST;
                if is_first {
                    // If a server does not support this query, single addresses are queried.
                    let _ = fetch(device, server, Scope::Predecessor).await;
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
                    () = is_due => {}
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
                        device.borrow_mut().progress(Progress::NoBulkLeasequery);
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
async fn fetch<F: Protocol, D: Requestor<F>>(
    device: &RefCell<D>,
    server: F::Server,
    scope: Scope,
) -> Result<HashSet<D::Key>, String> {
    let plans = device.borrow().plans(server, scope);
    let mut named = HashSet::new();
    for (position, plan) in plans.into_iter().enumerate() {
        let result = run_plan(plan, |records| {
            named.extend(device.borrow_mut().take_records(server, scope, records))
        })
        .await;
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
    let collected = collect(&plan, |event| {
        if let QueryEvent::Records(records) = event {
            take(records);
        }
    });
    let collected = collected.await.map_err(|error| error.to_string())?;
    match collected.reports.into_iter().next() {
        Some(ServerReport { error: Some(error), .. }) => Err(error.to_string()),
        Some(ServerReport { outcomes, .. }) => match outcomes.into_iter().next().flatten() {
            Some(QueryOutcome::Refused(status)) => {
                Err(format!("the server refused the query: {status}"))
            }
            _ => Ok(()),
        },
        None => Err("no server was queried".to_owned()),
    }
}

impl Requestor<QueryFormat> for Device {
    type Key = SubscriberAddress;

    fn plans(&self, server: SocketAddrV4, scope: Scope) -> Vec<Plan> {
        let (mode, key) = match scope {
            Scope::Changes => (QueryMode::Active, QueryKey::Everything),
            Scope::Own => {
                (QueryMode::Bulk, QueryKey::RelayId(self.concentrator.agent.relay_id().to_vec()))
            }
            // No server has leases with a new relay-id.
            Scope::Predecessor if self.is_new => (QueryMode::Bulk, QueryKey::Everything),
            Scope::Predecessor => return Vec::new(),
        };
        let server = SocketAddrV4::new(*server.ip(), self.settings.leasequery.tcp_port);
        let has_vpns = self.concentrator.vpns.all().count() > 1;
        let vpn = if has_vpns { QueryVpn::All } else { QueryVpn::Global };
        let mut plan = Plan::new(mode, &[server], vec![Query { vpn, ..Query::from(key) }]);
        plan.format.dialect = self.settings.leasequery.dialect;
        vec![plan]
    }

    fn take_records(
        &mut self,
        server: SocketAddrV4,
        scope: Scope,
        records: &[Record],
    ) -> Vec<Self::Key> {
        if scope != Scope::Changes {
            self.record_answer(server);
        }
        self.records(server, records, scope == Scope::Predecessor)
    }

    fn progress(&mut self, progress: Progress<Self::Key>) {
        self.handle(match progress {
            Progress::AllRecordsReceived => Event::AllRecordsReceived,
            Progress::NamedBySome(addresses) => Event::NamedBySome(addresses),
            Progress::NoBulkLeasequery => Event::NoBulkLeasequery,
            Progress::Followed(is_followed) => Event::Followed(is_followed),
        });
    }

    fn missing(
        &self,
        named: &HashSet<Self::Key>,
        (at, before): &(BootTime, HashSet<Self::Key>),
    ) -> Vec<Self::Key> {
        self.concentrator.missing(named, before, *at)
    }

    fn ask_again(&self) -> Rc<Notify> {
        Rc::clone(&self.server_is_back)
    }
}
