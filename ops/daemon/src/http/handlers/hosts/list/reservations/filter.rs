//! Decides which reservations a query selects.

use super::query::ReservationQuery;
use super::{expression, title};
use crate::http::error::ApiError;
use crate::http::handlers::hosts::{bad_request, list, matching};
use crate::running_member::RunningMember;
use ops_config::number_of_vpn;
use ops_console::makers::Makers;
use ops_console::terms::{TERMS_MAX, Term, terms};
use ops_status::cidr::Cidr;
use replication_ledger::{Host, LedgerView, ReservationKey, VpnNumber};
use std::sync::Arc;

/// The parsed filters of a query.
pub(super) struct Filter<'a> {
    query: &'a ReservationQuery,
    pub(super) key: Option<ReservationKey>,
    subnet: Option<Cidr>,
    vpn: Option<VpnNumber>,
    terms: Vec<Term>,
    makers: Arc<Makers>,
}

impl<'a> Filter<'a> {
    pub(super) fn new(
        backend: &RunningMember,
        query: &'a ReservationQuery,
    ) -> Result<Filter<'a>, ApiError> {
        let ReservationQuery {
            mac,
            client_id,
            circuit_id,
            remote_id,
            subscriber_id,
            relay_id,
            key,
            duid,
            ..
        } = query;
        let key =
            list::key([mac, client_id, circuit_id, remote_id, subscriber_id, relay_id, key, duid])?;
        let subnet = query.subnet.as_deref().map(Cidr::parse).transpose();
        let subnet = subnet.map_err(|reason| bad_request(format!("subnet: {reason}")))?;
        let number = |name| backend.read(|view| number_of_vpn(view.globals(), name));
        let vpn = query.vpn.as_deref().map(number).transpose();
        let vpn = vpn.map_err(|unknown| ApiError::NotFound { what: unknown.to_string() })?;
        if query.search.split_whitespace().count() > TERMS_MAX {
            return Err(bad_request(format!("search: use at most {TERMS_MAX} search terms")));
        }
        let makers = crate::makers::installed();
        Ok(Filter { query, key, subnet, vpn, terms: terms(&query.search, &makers), makers })
    }

    pub(super) fn admits(&self, host: &Host) -> bool {
        let ReservationQuery { name, label, kind, .. } = self.query;
        self.vpn.is_none_or(|vpn| vpn == host.vpn)
            && self.key.as_ref().is_none_or(|key| host.keys.contains(key))
            && (name.is_empty() || title(host).starts_with(name.as_str()))
            && label.as_ref().is_none_or(|label| host.has_label(label))
            && kind.is_none_or(|kind| kind.has(host))
            && self.subnet.is_none_or(|subnet| matching::is_within(host, subnet))
            && self.terms.iter().all(|term| self.has_term(host, term))
    }

    fn has_term(&self, host: &Host, term: &Term) -> bool {
        matching::has_term(host, term, &self.makers)
            || host.keys.iter().filter_map(expression).any(|text| term.is_in_text(text))
    }
}
