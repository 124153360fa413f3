//! The background tasks that update the inventory and save its trends.

use super::{Monitor, trend_file};
use crate::runtime::{self, blocking};
use ops_status::lease_counts::LeaseCounts;
use ops_status::trend::MINUTE;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::Notify;

const TICK: Duration = Duration::from_secs(2);

/// Runs until it is aborted. Measuring continues even if the disk hangs.
pub(super) async fn run(monitor: &Arc<Monitor>, data_dir: &Path) {
    let unsaved = Notify::new();
    tokio::join!(measure(monitor, &unsaved), persist(monitor, data_dir, &unsaved));
}

async fn measure(monitor: &Arc<Monitor>, unsaved: &Notify) {
    let mut recorded_at = 0;
    loop {
        tokio::time::sleep(TICK).await;
        let (now, running) = (runtime::now().seconds(), &monitor.sources.running);
        let is_due = now.abs_diff(recorded_at) >= MINUTE && running.incomplete().is_none();
        // Counting competes with DHCP for the lease table, so it is frequent only for API callers.
        if !is_due && !monitor.inventory.is_in_use.load(Ordering::Relaxed) {
            continue;
        }
        let shared = Arc::clone(monitor);
        let recorded = blocking(move || update(&shared, is_due)).await;
        monitor.inventory.is_in_use.store(false, Ordering::Relaxed);
        if let Some(has_daily_samples) = recorded {
            recorded_at = now;
            if has_daily_samples {
                unsaved.notify_one();
            }
        }
    }
}

/// Counts the leases if they have changed. If a measurement is due and a configuration exists, this
/// records one, and returns whether there are new daily samples.
fn update(monitor: &Monitor, is_due: bool) -> Option<bool> {
    let latest = monitor.inventory.counts.latest();
    let is_current =
        |counts: &_| !monitor.sources.running.read(|view| LeaseCounts::is_outdated(counts, view));
    // The periodic recount covers new subnets, and leases granted without a quorum.
    if !is_due && latest.as_deref().is_some_and(is_current) {
        return None;
    }
    let leases = monitor.recount();
    let capacity = is_due.then(|| monitor.capacity())?;
    let snapshot = capacity.snapshot(&leases);
    (snapshot.revision > 0).then(|| monitor.trends().record(&snapshot, &capacity))
}

async fn persist(monitor: &Monitor, data_dir: &Path, unsaved: &Notify) {
    let directory = data_dir.to_owned();
    let (mut file, stored) = blocking(move || trend_file::open(&directory)).await;
    monitor.trends().restore(stored);
    loop {
        unsaved.notified().await;
        let samples = monitor.trends().daily_samples();
        file = blocking(move || {
            trend_file::write(&mut file, &samples);
            file
        })
        .await;
    }
}
