//! The gauges about RADIUS. They appear only with RADIUS, and an unknown value is NaN.

use super::one_if;
use crate::monitor::radius::Radius;
use crate::runtime::lock;
use metrics::{Gauge, Unit, describe_gauge, gauge};
use ops_status::radius::RadiusServer;
use std::sync::{Arc, Mutex};

pub(super) fn describe() {
    describe_gauge!(
        "leasehold_radius_server_up",
        Unit::Count,
        "1 if the RADIUS server sends valid replies to this member, 0 if it does not, and NaN if \
         that is unknown. The `service` label is access or accounting."
    );
    describe_gauge!(
        "leasehold_radius_queued_subscribers",
        Unit::Count,
        "Number of subscribers whose RADIUS authorization is queued or in progress on this server."
    );
}

/// The gauges that were set last. Clones share them.
#[derive(Clone, Default)]
pub(crate) struct RadiusGauges(Arc<Mutex<Vec<Gauge>>>);

impl RadiusGauges {
    /// Sets the gauges, and returns the result of `render`, which thus sees no partial update.
    pub(crate) fn show<T>(&self, radius: &Radius, render: impl FnOnce() -> T) -> T {
        let mut values = Vec::new();
        if let Some(access) = radius.access_findings() {
            values.extend(access.servers.iter().map(|server| server_up(server, "access")));
            let queued = radius.access.report().open_queries;
            values.push((gauge!("leasehold_radius_queued_subscribers"), queued as f64));
        }
        let accounting = radius.accounting_findings().unwrap_or_default();
        values.extend(accounting.servers.iter().map(|server| server_up(server, "accounting")));
        let mut shown = lock(&self.0);
        // The exporter keeps every gauge, even that of a removed server.
        shown.drain(..).for_each(|gauge| gauge.set(f64::NAN));
        for (gauge, value) in values {
            gauge.set(value);
            shown.push(gauge);
        }
        render()
    }
}

fn server_up(server: &RadiusServer, service: &'static str) -> (Gauge, f64) {
    let address = server.address.to_string();
    let gauge = gauge!("leasehold_radius_server_up", "server" => address, "service" => service);
    (gauge, server.state.is_up().map_or(f64::NAN, one_if))
}
