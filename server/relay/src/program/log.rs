//! The log events of a device. Some have a separate name for IPv6.

use crate::drop_reason::RelayDropReason;
use crate::program::clock::boot_time;
use crate::program::device::{Device, Relaying};
use crate::program::state_dir::mac_text;
use crate::tracking::Report;

const RECOVERED: &str = "recovered all of this relay agent's leases from a server";
const OPENED: &str = "no server has responded since startup, and there was no saved subscriber \
                      table: all packets are permitted";
const CLOSED: &str =
    "a server has responded, so only traffic from subscribers with a lease is now permitted";

impl<F: Relaying> Device<F> {
    pub(super) fn log(&self, report: Report<F>) {
        match report {
            Report::Conflict { key, passes, refused } => tracing::warn!(
                event = "address_conflict",
                address = %key,
                passes = %mac_text(&passes),
                refused = %mac_text(&refused),
                "two servers report different clients for {key}; only the client that contacted a \
                 server most recently is allowed to use the address"
            ),
            Report::Recovered { leases_len } if F::IS_IPV6 => {
                tracing::info!(
                    event = "table6_recovered",
                    leases = leases_len,
                    "IPv6: {RECOVERED}"
                );
            }
            Report::Recovered { leases_len } => {
                tracing::info!(event = "table_recovered", subscribers = leases_len, "{RECOVERED}");
            }
            Report::Family(report) => F::log(&self.access.settings, report),
        }
    }

    pub(super) fn log_guard(&self, is_open: bool) {
        match is_open {
            true if F::IS_IPV6 => tracing::warn!(event = "guard6_opened", "IPv6: {OPENED}"),
            true => tracing::warn!(event = "guard_opened", "{OPENED}"),
            // Nothing is filtered yet. `guard_works_again` follows when the kernel has the table.
            false if self.kernel_fault().is_some() => {}
            false if F::IS_IPV6 => tracing::info!(event = "guard6_closed", "IPv6: {CLOSED}"),
            false => tracing::info!(event = "guard_closed", "{CLOSED}"),
        }
    }

    pub(super) fn log_drop(source: F::Address, reason: RelayDropReason) {
        match F::IS_IPV6 {
            true => tracing::debug!(event = "message6_dropped", %source, reason = reason.as_str()),
            false => tracing::debug!(event = "message4_dropped", %source, reason = reason.as_str()),
        }
    }

    pub(super) fn log_kernel_refusal(reason: &str) {
        tracing::error!(
            event = "guard_refused",
            protocol = F::NAME,
            reason,
            "all packets are permitted until the subscriber table can be loaded into the kernel"
        );
    }

    pub(super) fn log_kernel_recovery(&self) {
        let state =
            if self.is_open() { "still permitting all packets" } else { "filtering packets again" };
        tracing::info!(
            event = "guard_works_again",
            protocol = F::NAME,
            "the source guard is {state}"
        );
    }

    /// Reports each server once when it stops answering.
    pub(super) fn log_failing_servers(&mut self) {
        for health in &mut self.servers {
            let address = health.server.into().ip();
            if health.becomes_silent(boot_time()) {
                tracing::warn!(
                    event = "server_silent",
                    server = %health.server,
                    "{address} has not responded for 10 s; existing subscribers stay online, but \
                     DHCP service now depends on the remaining servers"
                );
            }
            if health.begins_to_ignore_queries() {
                tracing::warn!(
                    event = "leasequeries_ignored",
                    server = %health.server,
                    "{address} answers DHCP requests, but not leasequeries; configure that server \
                     to permit queries from {}. Otherwise, if the subscriber table is lost, \
                     subscribers will be blocked until their next DHCP exchange",
                    self.queries.requestor()
                );
            }
        }
    }
}
