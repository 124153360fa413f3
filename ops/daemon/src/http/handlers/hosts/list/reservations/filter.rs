//! Decides which reservations a query selects.

use super::query::ReservationQuery;
use super::{key_octets, title};
use crate::http::error::ApiError;
use crate::http::handlers::hosts::{bad_request, list};
use crate::running_member::RunningMember;
use ops_config::number_of_vpn;
use ops_console::makers::Makers;
use ops_console::terms::{TERMS_MAX, Term, terms};
use ops_status::cidr::Cidr;
use replication_ledger::{Host, LedgerView, Prefix, ReservationKey, VpnNumber};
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
            duid,
            ..
        } = query;
        let key =
            list::key([mac, client_id, circuit_id, remote_id, subscriber_id, relay_id, duid])?;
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
            && self.subnet.is_none_or(|subnet| is_within(host, subnet))
            && self.terms.iter().all(|term| self.has_term(host, term))
    }

    fn has_term(&self, host: &Host, term: &Term) -> bool {
        let hostname = host.host_name.as_deref().unwrap_or_default();
        let groups = host.classes.iter().chain(&host.labels).map(|name| &**name);
        let mut texts =
            [&*host.name, hostname, &*host.boot.file, &*host.note].into_iter().chain(groups);
        texts.any(|text| term.is_in_text(text))
            || host.addresses.iter().any(|address| term.is_in_address(*address))
            || host.leases6().any(|lease| {
                term.overlaps(lease.address.into(), lease.len) || term.is_in_text(lease.to_string())
            })
            || host.keys.iter().any(|key| match key {
                ReservationKey::Hardware(_) => term.is_in_hardware(key_octets(key), &self.makers),
                ReservationKey::Matching(expression) => term.is_in_text(&**expression),
                _ => term.is_in_identifier(key_octets(key)),
            })
    }
}

fn is_within(host: &Host, outer: Cidr) -> bool {
    let addresses = host.addresses.iter().map(|&address| Prefix { address, len: 32 });
    let ipv4 = addresses.chain(host.subnet).map(Cidr::V4);
    let mut all = ipv4.chain(host.leases6().chain(host.subnet6()).map(Cidr::V6));
    all.any(|own| own.length() >= outer.length() && outer.contains(own.address()))
}
