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
    /// The active revision after the call. It is unchanged if nothing differs.
    pub revision: u64,
    /// False for a dry run.
    pub applied: bool,
    /// The effect of the change on clients.
    pub effect: ConfigEffect,
    /// The prefixes or names of the new objects.
    pub added: Vec<String>,
    /// The prefixes or names of the changed objects.
    pub changed: Vec<String>,
    /// The prefixes or names of the removed objects.
    pub removed: Vec<String>,
    /// Warnings about settings that are valid, but may be mistakes.
    pub warnings: Vec<String>,
}

/// The result of a synchronization of hosts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct HostSyncOutcome {
    /// False for a dry run.
    pub applied: bool,
    /// The number of leases that are lost or not renewed.
    pub leases_ended: u64,
    /// The names of the new hosts.
    pub added: Vec<String>,
    /// The names of the changed hosts.
    pub changed: Vec<String>,
    /// The names of the removed hosts.
    pub removed: Vec<String>,
    /// For a dry run, why the call would be refused.
    pub warnings: Vec<String>,
}

/// The pools of a subnet, by their first addresses.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolPage {
    /// The pools.
    pub items: Vec<PoolEntry>,
    /// Always null: there is one page.
    pub next: Option<String>,
}

/// The classes, in order of precedence.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ClassPage {
    /// The classes.
    pub items: Vec<ClassEntry>,
    /// Always null: there is one page.
    pub next: Option<String>,
}

/// The options of `[options]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OptionPage {
    /// The options.
    pub items: Vec<GlobalOption>,
    /// Always null: there is one page.
    pub next: Option<String>,
}

/// A global option.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GlobalOption {
    /// The option name. It is optional in a request, because it is part of the URL.
    #[serde(default)]
    pub name: String,
    /// The value as in network.toml, such as `["10.0.0.53"]`.
    pub value: Value,
}
