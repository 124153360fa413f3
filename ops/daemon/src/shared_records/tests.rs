use super::files::RecordFiles;
use super::sample::Sample;
use super::*;
use ops_api::audit::AuditResult;
use ops_console::latency::bucket_of;
use replication_ledger::Timestamp;
use std::ops::Range;
use storage::encoding::{decode, encode};

fn server(id: u64, started: u64) -> SharedRecords {
    let run = Run { started: Timestamp::from_seconds(started), member: MemberId(id) };
    SharedRecords::new(run, format!("dhcp-{id}"), Some(Arc::default()))
}

/// Records one lease per second.
fn serve(records: &SharedRecords, period: Range<u64>) {
    let mut state = records.state();
    for from in period.clone().step_by(5) {
        let buckets = vec![(bucket_of(0.001) as u8, 5)];
        let sample = Sample { from, until: from + 5, granted4: 5, buckets, ..Sample::default() };
        state.activity.add(records.run, sample);
    }
    state.activity.compact(period.end);
}

fn copy(from: &SharedRecords, to: &SharedRecords, now: u64) {
    let response = || decode(&encode(&from.respond(&to.request(now))), "a response").unwrap();
    while to.merge(response(), Instant::now()) {}
}

/// Returns the start, measured seconds and leases of each point.
fn points(records: &SharedRecords, step: u64) -> Vec<(u64, u64, u64)> {
    let points = chart::points(&records.state().activity.within(0..u64::MAX), step);
    points.iter().map(|point| (point.at, point.seconds, point.granted4)).collect()
}

fn change(at: u64, failure: Option<u16>) -> Change {
    let (at, caller) = (Timestamp::from_seconds(at), "anna at 192.0.2.7:4000".to_owned());
    Change { at, caller, failure, ..Change::default() }
}

#[test]
fn a_crashed_server_recovers_its_records_from_a_peer() {
    let (first, second, restarted) = (server(1, 0), server(2, 0), server(1, 20));
    serve(&first, 0..10);
    first.record_change(change(3, None));
    first.record_backup(4);
    serve(&second, 0..25);
    copy(&first, &second, 10);
    serve(&restarted, 20..25);
    restarted.record_change(change(21, None));
    for _ in 0..2 {
        copy(&second, &restarted, 25);
        assert_eq!(points(&restarted, 10), [(0, 10, 20), (10, 10, 10), (20, 5, 10)]);
        assert_eq!(restarted.state().audit.newest(10).len(), 2);
        assert_eq!(restarted.last_backup(), Some(4));
    }
}

#[test]
fn merged_samples_are_counted_once_after_a_long_partition() {
    let (first, second) = (server(1, 0), server(2, 0));
    serve(&first, 0..100);
    copy(&first, &second, 100);
    serve(&first, 100..7200);
    copy(&first, &second, 7200);
    assert_eq!(points(&second, 300), Vec::from_iter((0..24).map(|step| (step * 300, 300, 300))));
    let oldest = chart::points(&second.state().activity.within(0..300), 300);
    assert_eq!(oldest[0].p50_seconds, Some(0.0009));
}

#[test]
fn samples_are_bounded() {
    let records = server(1, 0);
    serve(&records, 0..2 * 86_400);
    assert_eq!(points(&records, 5).len(), 23 * 12 + 720);
}

#[test]
fn clock_steps_leave_gaps_and_sampling_resumes() {
    let records = server(1, 2);
    for until in [5, 5, 1000, 1005, 20, 25] {
        records.measure(until);
    }
    assert_eq!(points(&records, 5), [(0, 3, 0), (20, 5, 0)]);
    assert_eq!(points(&records, 300), [(0, 8, 0)]);
}

#[test]
fn denied_requests_do_not_displace_changes() {
    let records = server(1, 0);
    records.record_change(change(1, None));
    (2..3000).for_each(|at| records.record_change(change(at, Some(403))));
    let entries = records.state().audit.newest(usize::MAX);
    assert_eq!((entries[0].at, &entries[0].result), (2999, &AuditResult::Denied));
    let [oldest] = &entries[audit::FAILURES_MAX..] else { panic!("{} entries", entries.len()) };
    assert_eq!(
        (oldest.at, &*oldest.user, oldest.address.as_deref()),
        (1, "anna", Some("192.0.2.7"))
    );
}

#[test]
fn records_survive_a_restart() {
    let directory = tempfile::tempdir().unwrap();
    let files = RecordFiles::load(server(1, 0), directory.path());
    files.records.measure(5);
    files.records.record_change(change(6, None));
    files.close(Timestamp(6500));
    let records = RecordFiles::load(server(1, 20), directory.path()).records;
    assert_eq!(points(&records, 5), [(0, 5, 0), (5, 2, 0)]);
    assert_eq!(records.state().audit.newest(10).len(), 1);
}
