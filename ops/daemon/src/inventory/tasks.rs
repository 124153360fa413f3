//! The background tasks that update the inventory and save its trends.

use super::trend::MINUTE;
use super::{Inventory, lock, trend_file};
use crate::running_member::RunningMember;
use crate::runtime;
use crate::runtime::blocking;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use tokio::sync::Notify;

const TICK: Duration = Duration::from_secs(2);

/// Runs until it is aborted. Measuring continues even if the disk hangs.
pub(crate) async fn run(inventory: Arc<Inventory>, running: RunningMember, data_dir: PathBuf) {
    let unsaved = Notify::new();
    tokio::join!(measure(&inventory, &running, &unsaved), persist(&inventory, &data_dir, &unsaved));
}

async fn measure(inventory: &Arc<Inventory>, running: &RunningMember, unsaved: &Notify) {
    let mut recorded_at = 0;
    loop {
        tokio::time::sleep(TICK).await;
        let now = runtime::now().seconds();
        let is_due = now.abs_diff(recorded_at) >= MINUTE && running.incomplete().is_none();
        // Counting competes with DHCP for the lease table, so it is frequent only for API callers.
        if !is_due && !inventory.is_in_use.load(Ordering::Relaxed) {
            continue;
        }
        let (shared, running) = (Arc::clone(inventory), running.clone());
        let snapshot = blocking(move || {
            let counts = shared.counts.latest();
            // The periodic recount covers new subnets, and leases granted without a quorum.
            if is_due || counts.is_none_or(|it| running.read(|view| it.is_outdated(view))) {
                shared.recount(&running);
            }
            is_due.then(|| shared.utilization(&running, now))
        })
        .await;
        inventory.is_in_use.store(false, Ordering::Relaxed);
        if let Some(snapshot) = snapshot.filter(|it| it.revision > 0) {
            recorded_at = snapshot.at;
            if inventory.record(&snapshot) {
                unsaved.notify_one();
            }
        }
    }
}

async fn persist(inventory: &Inventory, data_dir: &Path, unsaved: &Notify) {
    let directory = data_dir.to_owned();
    let (mut file, stored) = blocking(move || trend_file::open(&directory)).await;
    for (id, days) in stored {
        lock(&inventory.trends).entry(id).or_default().days = days;
    }
    loop {
        unsaved.notified().await;
        let samples =
            lock(&inventory.trends).iter().map(|(id, it)| (*id, it.days.clone())).collect();
        file = blocking(move || {
            trend_file::write(&mut file, &samples);
            file
        })
        .await;
    }
}
