//! The threads that receive the kernel's reports about packets and watch the nftables tables.

use crate::program::kernel::KernelNotice;
use server_guard::{KernelTable, PacketReport, RefusedSources, TableChanges};
use std::thread;
use std::time::Duration;
use tokio::sync::mpsc::UnboundedSender;

/// The interval at which threads check whether the program has ended.
pub(crate) const THREAD_WAIT: Duration = Duration::from_millis(900);

/// A message of a thread to the program.
pub(crate) enum ThreadNotice {
    /// The kernel reports packets.
    Packets(Vec<PacketReport>),
    /// The kernel's table is not complete.
    TableDamaged(String),
    /// A report of the thread for the kernel's table.
    Kernel(KernelNotice),
}

/// Starts the threads that receive notices of the kernel.
pub(crate) fn watch_kernel<A: Copy + Ord>(
    tables: &[&KernelTable<A>],
    log_group: u16,
    notify: &UnboundedSender<ThreadNotice>,
) {
    if tables.is_empty() {
        return;
    }
    let sender = notify.clone();
    match RefusedSources::open(log_group) {
        Ok(mut refused) => spawn_thread("refused", move || match refused.receive(THREAD_WAIT) {
            Ok(reports) if reports.is_empty() => true,
            Ok(reports) => sender.send(ThreadNotice::Packets(reports)).is_ok(),
            Err(error) => {
                tracing::warn!(event = "refused_packets_unknown", %error);
                thread::sleep(THREAD_WAIT);
                true
            }
        }),
        Err(error) => tracing::error!(
            event = "refused_packets_unknown",
            %error,
            "subscribers whose leases are unknown to the relay agent will be blocked until their \
             next DHCP exchange"
        ),
    }
    let sender = notify.clone();
    match TableChanges::open(tables) {
        Ok(mut changes) => spawn_thread("table-changes", move || match changes.wait(THREAD_WAIT) {
            Ok(changes) => changes
                .into_iter()
                .all(|change| sender.send(ThreadNotice::TableDamaged(change.to_string())).is_ok()),
            Err(error) => {
                tracing::warn!(event = "table_changes_unknown", %error);
                thread::sleep(THREAD_WAIT);
                true
            }
        }),
        Err(error) => tracing::warn!(event = "table_changes_unknown", %error),
    }
}

/// Calls `step` in a thread of its own until it returns false.
fn spawn_thread(name: &str, mut step: impl FnMut() -> bool + Send + 'static) {
    let thread = thread::Builder::new().name(name.to_owned());
    if let Err(error) = thread.spawn(move || while step() {}) {
        tracing::error!(event = "thread_refused", name, %error);
    }
}
