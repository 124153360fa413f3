//! The JSON shapes of `/v1/cluster/rejoin`.

use crate::cluster::HandedOver;
use serde::{Deserialize, Serialize};
use std::num::NonZeroU32;
use utoipa::ToSchema;

/// Takes the next step into a cluster under a new id.
pub const REJOIN_PATH: &str = "/v1/cluster/rejoin";

/// The request body for `POST /v1/cluster/rejoin`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Rejoin {
    /// The peer address of a server that is already in the cluster.
    pub peer: String,
    /// A join token, created by running `leasehold cluster token` on the server specified in
    /// `peer`.
    pub token: String,
    /// The new member ID. If omitted, the cluster assigns an ID.
    #[serde(default)]
    #[schema(value_type = Option<u32>, minimum = 1)]
    pub id: Option<NonZeroU32>,
}

/// The response to `POST /v1/cluster/rejoin`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct RejoinStep {
    /// True if the member has joined the cluster. If false, the member restarts automatically to
    /// apply its new member ID; repeat the request after the restart.
    pub joined: bool,
    /// The member ID under which the member rejoins the cluster.
    pub member: u64,
    /// The directory in which the member's old data was saved when the member was assigned a new
    /// ID; null if this request did not change the ID.
    pub old_data: Option<String>,
    /// The result of transferring to the cluster the leases that the rejoining member granted under
    /// its previous member ID. Set only if the leases were transferred during this request.
    pub handed_over: Option<HandedOver>,
}
