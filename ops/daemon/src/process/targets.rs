//! The targets of log lines.
//!
//! Operators name targets in `LEASEHOLD_LOG` and `log.level`, and JSON logs show them. So they are
//! fixed names, and not the paths of modules, which change when a file moves.

/// The audit log. Lines with this target, or with one below it, are written at every log level.
pub(crate) const API: &str = "ops::api";
pub(crate) const API_ERROR: &str = "ops::api::error";
pub(crate) const API_BACKUP: &str = "ops::api::backup";
pub(crate) const API_CLUSTER: &str = "ops::api::cluster";
pub(crate) const API_CONFIG: &str = "ops::api::config";
pub(crate) const API_HOST_HISTORY: &str = "ops::api::host_history";
pub(crate) const API_HOSTS: &str = "ops::api::hosts";
pub(crate) const API_LEASE_IMPORT: &str = "ops::api::lease_import";
pub(crate) const API_LEASES: &str = "ops::api::leases";
pub(crate) const API_PARTNER_DOWN: &str = "ops::api::partner_down";
pub(crate) const API_TOKENS: &str = "ops::api::token_calls";

pub(crate) const ADMIN_CERTIFICATE: &str = "ops::admin_certificate";
pub(crate) const CERTIFICATES: &str = "ops::certificates";
pub(crate) const DESCRIPTORS: &str = "ops::descriptors";
pub(crate) const HISTORY_COPY: &str = "ops::history_copy";
pub(crate) const LEASE_LOG: &str = "ops::lease_log";
pub(crate) const PANICS: &str = "ops::panics";
pub(crate) const RELOAD: &str = "ops::reload";
pub(crate) const SERVE: &str = "ops::serve";
pub(crate) const WEBHOOKS: &str = "ops::webhooks";

/// The command `leasehold serve`.
pub const SERVE_COMMAND: &str = "ops::cli::serve";
