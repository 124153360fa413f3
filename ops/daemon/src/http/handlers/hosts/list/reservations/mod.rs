//! `GET /v1/reservations`: one list of the reservations in network.toml and in the host database.
//!
//! Both are read in portions, and are filtered and ranked while the ledger is not locked.

mod file;
mod filter;
mod order;
mod query;

use crate::http::error::ApiError;
use crate::http::handlers::hosts::bad_request;
use crate::http::openapi::Operation;
use crate::http::request::Query;
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::running_member::RunningMember;
use crate::runtime::blocking;
use crate::scan::SCAN_LEN;
use axum::Json;
use axum::extract::State;
use filter::Filter;
use ops_api::reservations::{
    ListedReservation, RESERVATIONS_PATH, ReservationPage, ReservationSource,
};
use ops_api::tokens::Permission::Read;
use ops_config::{HostEntry, value};
use ops_console::ranking::Ranking;
use query::{ReservationQuery, Source};
use replication_ledger::{Globals, Host, HostKey, LedgerView, Octets, ReservationKey};
use std::sync::Arc;

/// How often network.toml is read if a new revision is applied during each attempt.
const FILE_ATTEMPTS: usize = 3;

/// A reservation of any source. Those of network.toml are converted to hosts without a name.
struct Row {
    source: Source,
    host: Arc<Host>,
}

pub(super) fn route() -> Route {
    Operation::get(
        RESERVATIONS_PATH,
        "Lists the reservations in network.toml, in the host database and from RADIUS",
    )
    .query::<ReservationQuery>()
    .returns::<ReservationPage>()
    .refuses(&[404])
    .route(Read, async |State(api): State<Api>, Query(query): Query<ReservationQuery>| {
        blocking(move || list(&api.backend, &query)).await.map(Json)
    })
}

fn list(backend: &RunningMember, query: &ReservationQuery) -> Result<ReservationPage, ApiError> {
    let after = query.after.as_deref().map(value::hex).transpose();
    let after =
        after.map_err(|_| bad_request("after: use the `next` value from the previous page"))?;
    let search = Search { backend, query, filter: Filter::new(backend, query)?, after };
    let mut ranking = search.rank_file();
    if query.includes(Source::Database) || query.includes(Source::Radius) {
        search.rank_database(&mut ranking);
    }
    let page = ranking.finish();
    let mut items = Vec::new();
    for rows in page.rows.chunks(SCAN_LEN) {
        backend.read(|view| items.extend(rows.iter().map(|row| row.listed(view.globals()))));
    }
    let next = page.next.map(|key| Octets::from(key).to_string());
    Ok(ReservationPage { items, next, total: query.sort.map(|_| page.total) })
}

struct Search<'a> {
    backend: &'a RunningMember,
    query: &'a ReservationQuery,
    filter: Filter<'a>,
    after: Option<Octets>,
}

impl Search<'_> {
    /// Returns the name after which an unsorted list continues, once it has reached the database.
    fn last_name(&self) -> Option<&str> {
        order::name_in_cursor(self.after.as_deref().filter(|_| self.query.order().is_none())?)
    }

    /// Starts the page with the reservations of network.toml.
    fn rank_file(&self) -> Ranking<Row> {
        let Search { query, after, .. } = self;
        let empty =
            || Ranking::new(after.as_deref().map(Vec::from), query.descending, query.page_len());
        let mut ranking = empty();
        if !query.includes(Source::File) || self.last_name().is_some() {
            return ranking;
        }
        for _ in 0..FILE_ATTEMPTS {
            ranking = empty();
            if file::scan(self.backend, |hosts| self.offer(&mut ranking, |_| Source::File, hosts)) {
                break;
            }
        }
        ranking
    }

    fn rank_database(&self, ranking: &mut Ranking<Row>) {
        if let Some(key) = self.filter.key.as_ref().and_then(HostKey::of) {
            let hosts: Vec<_> = self.backend.read(|view| {
                view.hosts()
                    .with_key(key)
                    .chain(view.hosts().radius().with_key(key))
                    .cloned()
                    .collect()
            });
            return self.offer(ranking, Source::of, &hosts);
        }
        let mut after = self.last_name().map(Box::<str>::from);
        // The rows of an unsorted list arrive in order, so the rest need not be read.
        while self.query.order().is_some() || !ranking.is_full() {
            let hosts: Vec<_> = self.backend.read(|view| {
                view.hosts().after(after.as_deref()).take(SCAN_LEN).cloned().collect()
            });
            let Some(last) = hosts.last() else { return };
            after = Some(last.name.clone());
            self.offer(ranking, Source::of, &hosts);
        }
    }

    fn offer(
        &self,
        ranking: &mut Ranking<Row>,
        source_of: fn(&Host) -> Source,
        hosts: &[Arc<Host>],
    ) {
        let (mut key, order) = (Vec::new(), self.query.order());
        let included = hosts.iter().filter(|host| self.query.includes(source_of(host)));
        for host in included.filter(|host| self.filter.admits(host)) {
            let source = source_of(host);
            order::write_key(&mut key, order, source, host);
            ranking.offer(&key, || Row { source, host: host.clone() });
        }
    }
}

impl Row {
    fn listed(&self, globals: &Globals) -> ListedReservation {
        let entry = ops_config::host_entry(&self.host, globals);
        let (source, host) = match self.source {
            Source::Database => (ReservationSource::Database, entry),
            Source::Radius => (ReservationSource::Radius, entry),
            Source::File => (ReservationSource::File, HostEntry { version: None, ..entry }),
        };
        let expression = self.host.keys.iter().find_map(|key| match key {
            ReservationKey::Matching(text) => Some(String::from_utf8_lossy(text).into_owned()),
            _ => None,
        });
        ListedReservation { source, host, expression }
    }
}

/// Returns the name of a host, or the hostname of a reservation in network.toml.
fn title(host: &Host) -> &str {
    if host.name.is_empty() { host.host_name.as_deref().unwrap_or_default() } else { &host.name }
}

fn expression(key: &ReservationKey) -> Option<&[u8]> {
    let ReservationKey::Matching(text) = key else { return None };
    Some(text)
}
