//! The JSON shapes of `/v1/cluster/rejoin`.

use crate::cluster::HandedOver;
use serde::{Deserialize, Serialize};
use std::num::NonZeroU32;
use utoipa::ToSchema;

/// Takes the next step into a cluster under a new id.
pub const REJOIN_PATH: &str = "/v1/cluster/rejoin";

/// Body of `POST /v1/cluster/rejoin`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Rejoin {
    /// The peer address of a server.
    pub peer: String,
    /// A token from `cluster token` at that server.
    pub token: String,
    /// The new id. By default the cluster chooses.
    #[serde(default)]
    #[schema(value_type = Option<u32>, minimum = 1)]
    pub id: Option<NonZeroU32>,
}

/// Response of `POST /v1/cluster/rejoin`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RejoinStep {
    /// True if the member has joined. Otherwise it is restarting: repeat the call when it responds
    /// with its new id.
    pub joined: bool,
    /// The id of the member from now on.
    pub member: u64,
    /// The directory with the data of the former id; null if this call changed no id.
    pub old_data: Option<String>,
    /// Set if this call has transferred the leases of the former id.
    pub handed_over: Option<HandedOver>,
}
