//! The JSON shapes of `/v1/reservations`.

use crate::open_enum::open_enum;
use ops_config::HostEntry;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// The reservations of the host database and of network.toml.
pub const RESERVATIONS_PATH: &str = "/v1/reservations";

open_enum! {
    /// Where a reservation is defined.
    ReservationSource {
        /// The host database.
        Database = "database",
        /// A subnet in network.toml.
        File = "file",
        /// An Access-Accept of RADIUS.
        Radius = "radius",
    }
}

/// One page of reservations.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ReservationPage {
    /// The reservations on this page.
    pub items: Vec<ListedReservation>,
    /// The cursor to pass as the `after` parameter to fetch the next page; null on the last page.
    pub next: Option<String>,
    /// The number of matching reservations across all pages; null unless the request has `sort`.
    pub total: Option<u64>,
}

/// A reservation and its source.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ListedReservation {
    /// `database` for the host database, which is changed through `/v1/hosts`, `file` for
    /// network.toml, or `radius` for a read-only host that stores an Access-Accept.
    pub source: ReservationSource,
    /// The reservation. One in network.toml has an empty name and no version, and its options are
    /// not listed. Its `subnet` or `ipv6.subnet` is the subnet that defines it.
    pub host: HostEntry,
    /// The expression that selects the client; omitted if the reservation has an identifier.
    #[serde(rename = "match", default, skip_serializing_if = "Option::is_none")]
    pub expression: Option<String>,
}
