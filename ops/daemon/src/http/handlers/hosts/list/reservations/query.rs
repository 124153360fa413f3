//! The parameters of the list.

use super::order::Order;
use crate::http::handlers::hosts::list::{HostKind, page_len};
use replication_ledger::Host;
use serde::Deserialize;
use utoipa::{IntoParams, ToSchema};

/// The query parameters. A reservation must match all filters.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(super) struct ReservationQuery {
    /// Return only the reservations of this source. By default, all are included.
    #[param(inline)]
    source: Option<Source>,
    /// Return only reservations whose name starts with this text. For those in network.toml, the
    /// hostname is compared.
    pub(super) name: String,
    /// Return only reservations for this MAC address. At most one identifier may be specified.
    pub(super) mac: Option<String>,
    /// Return only reservations for this client identifier, in hexadecimal.
    #[serde(alias = "client_id")]
    pub(super) client_id: Option<String>,
    /// Return only reservations for this circuit ID, as text or as hexadecimal after `0x`.
    #[serde(alias = "circuit_id")]
    pub(super) circuit_id: Option<String>,
    /// Return only reservations for this remote ID, as text or as hexadecimal after `0x`.
    #[serde(alias = "remote_id")]
    pub(super) remote_id: Option<String>,
    /// Return only reservations for this subscriber ID, as text or as hexadecimal after `0x`.
    #[serde(alias = "subscriber_id")]
    pub(super) subscriber_id: Option<String>,
    /// Return only reservations for this relay ID, as text or as hexadecimal after `0x`.
    #[serde(alias = "relay_id")]
    pub(super) relay_id: Option<String>,
    /// Return only reservations for this named key, such as `switch-port=REMOTE-ID,CIRCUIT-ID`.
    pub(super) key: Option<String>,
    /// Return only reservations for this DUID, in hexadecimal.
    pub(super) duid: Option<String>,
    /// Search terms, each of which must occur in the name, identifiers, expression, vendor,
    /// addresses, hostname, boot file, classes, labels or note.
    pub(super) search: String,
    /// Return only reservations with this label. Those in network.toml have no labels.
    pub(super) label: Option<String>,
    /// Return only reservations of this type.
    #[param(inline)]
    pub(super) kind: Option<HostKind>,
    /// Return only reservations that have an address within this IPv4 or IPv6 prefix, or that are
    /// restricted to a subnet within it.
    pub(super) subnet: Option<String>,
    /// Return only reservations in this VPN. An empty value selects the global address space.
    pub(super) vpn: Option<String>,
    /// The field to sort by. Without it, the reservations in network.toml come first, followed by
    /// the hosts by name; that is the fastest way to read a long list.
    #[param(inline)]
    pub(super) sort: Option<Order>,
    /// Sort in descending order; by name unless `sort` is specified.
    pub(super) descending: bool,
    /// To get the next page, pass the `next` value from the previous response.
    pub(super) after: Option<String>,
    /// The number of items per page. The default is 100, and the maximum is 10,000.
    limit: Option<usize>,
}

/// Where a reservation is defined.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum Source {
    File,
    Database,
    Radius,
}

impl Source {
    /// Returns the source of a host in the ledger.
    pub(super) fn of(host: &Host) -> Source {
        if host.radius.is_some() { Source::Radius } else { Source::Database }
    }
}

impl ReservationQuery {
    pub(super) fn includes(&self, source: Source) -> bool {
        self.source.is_none_or(|wanted| wanted == source)
    }

    pub(super) fn order(&self) -> Option<Order> {
        self.sort.or(self.descending.then_some(Order::Name))
    }

    pub(super) fn page_len(&self) -> usize {
        page_len(self.limit)
    }
}
