//! Reads back the metrics that alerts test, so that `status` reports the same faults.
//!
//! The exporter only renders text. So [`TapRecorder`] wraps it, and keeps a copy of a few values.

use crate::runtime::{self, lock};
use metrics::atomics::AtomicU64;
use metrics::{
    Counter, CounterFn, Gauge, GaugeFn, Histogram, HistogramFn, Key, KeyName, Metadata, Recorder,
    SharedString, Unit,
};
use ops_status::readings::{Readings, Totals, TotalsHistory};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

const SAMPLE_INTERVAL: Duration = Duration::from_secs(5);

/// A floating-point value.
type Tap = Arc<AtomicU64>;

fn read(tap: &Tap) -> f64 {
    f64::from_bits(tap.load(Ordering::Relaxed))
}

/// The copies of the values. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Taps {
    disk_free_bytes: Tap,
    damaged_folders: Tap,
    oldest_write_seconds: Tap,
    unmerged_records: Tap,
    webhook_failures: Tap,
    backup_at: Tap,
    backup_timer_at: Tap,
    syncs: Tap,
    sync_seconds: Tap,
    dns_unanswered: Tap,
    dns_rejected: Tap,
    refused_calls: Tap,
    replaced_members: Tap,
    duid_changes: Tap,
}

impl Taps {
    /// Returns taps whose disk space is unknown until it is measured.
    pub(crate) fn new() -> Taps {
        Taps { disk_free_bytes: Arc::new(AtomicU64::new(f64::NAN.to_bits())), ..Taps::default() }
    }

    fn of(&self, key: &Key) -> Option<Tap> {
        let label = key.labels().next().map(|label| label.value());
        let tap = match (key.name().strip_prefix("leasehold")?, label) {
            ("_disk_free_bytes", _) => &self.disk_free_bytes,
            ("_damaged_folders", _) => &self.damaged_folders,
            ("_disk_oldest_write_seconds", _) => &self.oldest_write_seconds,
            ("_journal_unmerged_records", _) => &self.unmerged_records,
            ("_hook_failed_requests", _) => &self.webhook_failures,
            ("_backup_last_success_timestamp_seconds", Some("scheduled")) => &self.backup_at,
            ("_backup_timer_enabled_timestamp_seconds", _) => &self.backup_timer_at,
            ("_log_fsync_seconds", _) => &self.sync_seconds,
            ("_dns_updates_total" | "_dns6_updates_total", Some("away")) => &self.dns_unanswered,
            ("_dns_updates_total" | "_dns6_updates_total", Some("denied" | "no_zone")) => {
                &self.dns_rejected
            }
            ("_admin_refused_calls_total", _) => &self.refused_calls,
            ("_members_replaced_total", _) => &self.replaced_members,
            ("_dhcp6_duid_changes_total", _) => &self.duid_changes,
            _ => return None,
        };
        Some(Arc::clone(tap))
    }

    fn totals(&self) -> Totals {
        Totals {
            syncs: read(&self.syncs),
            sync_seconds: read(&self.sync_seconds),
            dns_unanswered: read(&self.dns_unanswered),
            dns_rejected: read(&self.dns_rejected),
            refused_calls: read(&self.refused_calls),
            replaced_members: read(&self.replaced_members),
            duid_changes: read(&self.duid_changes),
        }
    }
}

/// Turns the tapped values into readings.
pub(crate) struct Meter {
    taps: Taps,
    started: Instant,
    history: Mutex<TotalsHistory>,
}

impl Meter {
    pub(crate) fn new(taps: Taps) -> Meter {
        Meter { taps, started: Instant::now(), history: Mutex::default() }
    }

    pub(super) fn readings(&self) -> Readings {
        let (taps, now) = (&self.taps, runtime::now().seconds());
        let age = |tap: &Tap| (read(tap) > 0.0).then(|| now.saturating_sub(read(tap) as u64));
        let free_bytes = read(&taps.disk_free_bytes);
        Readings {
            disk_free_bytes: (!free_bytes.is_nan()).then_some(free_bytes as u64),
            oldest_write_millis: (1000.0 * read(&taps.oldest_write_seconds)) as u64,
            damaged_folders: read(&taps.damaged_folders) as u64,
            unmerged_records: read(&taps.unmerged_records) as u64,
            webhook_failures: read(&taps.webhook_failures) as u64,
            backup_age: age(&taps.backup_at),
            backup_timer_age: age(&taps.backup_timer_at),
            ..lock(&self.history).readings(self.started.elapsed().as_secs(), &taps.totals())
        }
    }

    /// Samples the counters. Runs until it is aborted.
    pub(super) async fn run(&self) {
        loop {
            tokio::time::sleep(SAMPLE_INTERVAL).await;
            lock(&self.history).record(self.started.elapsed().as_secs(), self.taps.totals());
        }
    }
}

/// Forwards metrics to another recorder, and updates the taps.
pub(crate) struct TapRecorder<R>(pub(crate) R, pub(crate) Taps);

impl<R: Recorder> Recorder for TapRecorder<R> {
    fn describe_counter(&self, key: KeyName, unit: Option<Unit>, description: SharedString) {
        self.0.describe_counter(key, unit, description);
    }

    fn describe_gauge(&self, key: KeyName, unit: Option<Unit>, description: SharedString) {
        self.0.describe_gauge(key, unit, description);
    }

    fn describe_histogram(&self, key: KeyName, unit: Option<Unit>, description: SharedString) {
        self.0.describe_histogram(key, unit, description);
    }

    fn register_counter(&self, key: &Key, metadata: &Metadata<'_>) -> Counter {
        let counter = self.0.register_counter(key, metadata);
        let Some(tap) = self.1.of(key) else { return counter };
        Counter::from_arc(Arc::new(Tapped(counter, tap)))
    }

    fn register_gauge(&self, key: &Key, metadata: &Metadata<'_>) -> Gauge {
        let gauge = self.0.register_gauge(key, metadata);
        let Some(tap) = self.1.of(key) else { return gauge };
        Gauge::from_arc(Arc::new(Tapped(gauge, tap)))
    }

    fn register_histogram(&self, key: &Key, metadata: &Metadata<'_>) -> Histogram {
        let histogram = self.0.register_histogram(key, metadata);
        let Some(tap) = self.1.of(key) else { return histogram };
        // The only tapped histogram is that of syncs.
        Histogram::from_arc(Arc::new(Tapped((histogram, Arc::clone(&self.1.syncs)), tap)))
    }
}

struct Tapped<T>(T, Tap);

impl CounterFn for Tapped<Counter> {
    fn increment(&self, value: u64) {
        self.0.increment(value);
        GaugeFn::increment(&*self.1, value as f64);
    }

    /// The tapped counters use this only to appear with the value 0.
    fn absolute(&self, value: u64) {
        self.0.absolute(value);
    }
}

impl GaugeFn for Tapped<Gauge> {
    fn increment(&self, value: f64) {
        self.0.increment(value);
        GaugeFn::increment(&*self.1, value);
    }

    fn decrement(&self, value: f64) {
        self.0.decrement(value);
        self.1.decrement(value);
    }

    fn set(&self, value: f64) {
        self.0.set(value);
        self.1.set(value);
    }
}

impl HistogramFn for Tapped<(Histogram, Tap)> {
    fn record(&self, value: f64) {
        let (histogram, count) = &self.0;
        histogram.record(value);
        GaugeFn::increment(&**count, 1.0);
        GaugeFn::increment(&*self.1, value);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use metrics::{NoopRecorder, counter, gauge, histogram};

    #[test]
    fn the_readings_follow_the_metrics() {
        let meter = Meter::new(Taps::new());
        assert_eq!(meter.readings(), Readings::default());
        let hour_ago = runtime::now().seconds() as f64 - 3600.0;
        metrics::with_local_recorder(&TapRecorder(NoopRecorder, meter.taps.clone()), || {
            gauge!("leasehold_disk_free_bytes").set(1.0);
            gauge!("leasehold_damaged_folders").set(2.0);
            gauge!("leasehold_disk_oldest_write_seconds").set(0.003);
            gauge!("leasehold_journal_unmerged_records").set(4.0);
            gauge!("leasehold_hook_failed_requests", "host" => "a").increment(2.0);
            gauge!("leasehold_hook_failed_requests", "host" => "b").increment(3.0);
            counter!("leasehold_dns_updates_total", "result" => "away").increment(2);
            counter!("leasehold_dns6_updates_total", "result" => "denied").increment(4);
            counter!("leasehold_dns_updates_total", "result" => "done").increment(100);
            counter!("leasehold_admin_refused_calls_total").increment(7);
            counter!("leasehold_members_replaced_total").increment(8);
            counter!("leasehold_dhcp6_duid_changes_total").increment(9);
            histogram!("leasehold_log_fsync_seconds").record_many(0.25, 4);
            gauge!("leasehold_backup_last_success_timestamp_seconds", "kind" => "manual")
                .set(hour_ago);
            gauge!("leasehold_backup_timer_enabled_timestamp_seconds").set(hour_ago);
        });
        let readings = meter.readings();
        assert!(readings.backup_timer_age >= Some(3600));
        let expected = Readings {
            disk_free_bytes: Some(1),
            sync_millis: 250,
            oldest_write_millis: 3,
            damaged_folders: 2,
            unmerged_records: 4,
            webhook_failures: 5,
            dns_failures: 6,
            refused_calls: 7,
            replaced_members: 8,
            duid_changes: 9,
            backup_age: None,
            backup_timer_age: readings.backup_timer_age,
        };
        assert_eq!(readings, expected);
    }
}
