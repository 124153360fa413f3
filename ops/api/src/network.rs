//! The JSON shapes of the objects in network.toml, and of synchronisations.

use crate::config::ConfigEffect;
use ops_config::edit::{ClassEntry, PoolEntry};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

/// One subnet, by its name, its prefix or its first address.
pub const SUBNET_PATH: &str = "/v1/subnets/{subnet}";
/// The pools of a subnet.
pub const POOLS_PATH: &str = "/v1/subnets/{subnet}/pools";
/// One pool.
pub const POOL_PATH: &str = "/v1/subnets/{subnet}/pools/{range}";
/// All classes.
pub const CLASSES_PATH: &str = "/v1/classes";
/// One class.
pub const CLASS_PATH: &str = "/v1/classes/{name}";
/// The options for all subnets.
pub const OPTIONS_PATH: &str = "/v1/options";
/// One of them.
pub const OPTION_PATH: &str = "/v1/options/{name}";
/// All subnets with a label.
pub const LABELLED_SUBNETS_PATH: &str = "/v1/labels/{label}/subnets";
/// All hosts with a label.
pub const LABELLED_HOSTS_PATH: &str = "/v1/labels/{label}/hosts";

/// The result of a change to subnets, pools, classes or options.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct NetworkOutcome {
    /// The configuration revision that is active after the request. No new revision is created if
    /// the request changes nothing.
    pub revision: u64,
    /// True if the change was applied; false for a dry run.
    pub applied: bool,
    /// The effect of the change on clients.
    pub effect: ConfigEffect,
    /// The configuration objects that were added. Subnets are identified by prefix, and other
    /// objects by name.
    pub added: Vec<String>,
    /// The configuration objects that were changed. Subnets are identified by prefix, and other
    /// objects by name.
    pub changed: Vec<String>,
    /// The configuration objects that were removed. Subnets are identified by prefix, and other
    /// objects by name.
    pub removed: Vec<String>,
    /// Warnings about settings that are valid but may be unintended, and about parts of the change
    /// that are not yet in effect.
    pub warnings: Vec<String>,
}

/// The result of synchronizing host reservations.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HostSyncOutcome {
    /// True if the change was applied; false for a dry run.
    pub applied: bool,
    /// The number of leases that will be revoked or will not be renewed as a result of the change.
    pub leases_ended: u64,
    /// The names of the host reservations that were added.
    pub added: Vec<String>,
    /// The names of the host reservations that were changed.
    pub changed: Vec<String>,
    /// The names of the host reservations that were removed.
    pub removed: Vec<String>,
    /// The problems found during a dry run that would cause the actual synchronization to be
    /// rejected, and warnings about reserved addresses that can never be assigned or parts of the
    /// change that are not yet in effect.
    pub warnings: Vec<String>,
}

/// The pools in a subnet, sorted by start address.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolPage {
    /// The address pools in the subnet.
    pub items: Vec<PoolEntry>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
}

/// The client classes, in order of precedence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClassPage {
    /// The configured client classes.
    pub items: Vec<ClassEntry>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
}

/// The global DHCP options, as set in the `[options]` section of network.toml.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OptionPage {
    /// The global DHCP options.
    pub items: Vec<GlobalOption>,
    /// Always null, because the results are not paginated.
    pub next: Option<String>,
}

/// A DHCP option that applies to all subnets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GlobalOption {
    /// The option name. May be omitted from the request body, because the URL already contains the
    /// name.
    #[serde(default)]
    pub name: String,
    /// The option value, in the same format as in network.toml, for example `["10.0.0.53"]`.
    pub value: Value,
}
