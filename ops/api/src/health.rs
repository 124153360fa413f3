//! The probes and the metrics. Their answers are plain text.

/// The liveness probe.
pub const LIVEZ_PATH: &str = "/livez";
/// The readiness probe.
pub const READYZ_PATH: &str = "/readyz";
/// The metrics, for Prometheus.
pub const METRICS_PATH: &str = "/metrics";
