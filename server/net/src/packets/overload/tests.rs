use super::model::{Kind, LAN, Model, PEAK, Served, Source};
use super::*;
use crate::limits::DEFERRED_LEN_MAX;
use server_wire::MessageType;
use std::ops::Range;

/// A server whose thread reaches its limit at half of [`PEAK`].
const SLOW_THREAD: Model = Model { serve_micros: 100, ..LAN };

fn clients(per_milli: usize, during: Range<usize>) -> Source {
    Source { kind: Kind::Search, thread: 0, per_milli, during }
}

#[track_caller]
fn assert_fast(served: &Served, capacity: usize) {
    assert!(served.p99 <= 250 && served.per_milli >= 0.9 * capacity as f64, "{served:?}");
}

#[track_caller]
fn assert_none_lost(served: &[Served]) {
    assert!(served.iter().all(|it| it.lost == 0), "{served:?}");
}

#[test]
fn overload_keeps_latency_low_and_throughput_high_from_its_onset() {
    for (model, capacity) in
        [(LAN, PEAK), (Model { client_delay: 20, ..LAN }, PEAK), (SLOW_THREAD, PEAK / 2)]
    {
        for (factor, millis) in [(2, 3_000), (2, 10_000), (3, 3_000)] {
            let [served] = model.run([clients(factor * capacity, 0..millis)]);
            assert_fast(&served, capacity);
        }
    }
}

#[test]
fn both_families_share_the_log() {
    let other = |per_milli| Source { thread: 1, ..clients(per_milli, 0..5_000) };
    for served in LAN.run([clients(PEAK, 0..5_000), other(PEAK)]) {
        assert_fast(&served, PEAK / 2);
    }
    let [heavy, light] = LAN.run([clients(2 * PEAK, 0..5_000), other(1)]);
    assert_fast(&heavy, PEAK - 1);
    assert_none_lost(&[light]);
}

#[test]
fn renewals_overtake_new_clients() {
    for model in [LAN, SLOW_THREAD] {
        let renewals = Source { kind: Kind::Request, ..clients(3, 0..5_000) };
        let [renewed, _] = model.run([renewals, clients(2 * PEAK, 0..5_000)]);
        assert_fast(&renewed, 3);
        assert_none_lost(&[renewed]);
    }
}

#[test]
fn a_burst_is_served_completely() {
    for burst in [clients(12_000, 0..1), clients(50, 0..500), clients(2 * PEAK, 0..1_900)] {
        assert_none_lost(&LAN.run([burst, clients(2, 0..6_000)]));
    }
    assert_none_lost(&Model { serve_micros: 1_400, ..LAN }.run([clients(2_000, 0..1)]));
}

#[test]
fn a_burst_after_an_overload_is_served_completely() {
    let [_, burst] = LAN.run([clients(2 * PEAK, 0..3_000), clients(10_000, 4_500..4_501)]);
    assert_none_lost(&[burst]);
}

#[test]
fn a_stall_loses_no_client() {
    for model in [Model { log_stall: 500..2_200, ..LAN }, Model { thread_stall: 500..2_200, ..LAN }]
    {
        for per_milli in [1, 7] {
            assert_none_lost(&model.run([clients(per_milli, 0..6_000)]));
        }
    }
}

#[test]
fn a_stall_is_not_mistaken_for_a_slow_disk() {
    let model = Model { log_stall: 500..2_000, ..LAN };
    let [_, later] = model.run([clients(2 * PEAK, 0..3_000), clients(2 * PEAK, 3_000..6_000)]);
    assert_fast(&later, PEAK);
}

#[test]
fn slow_commits_are_not_mistaken_for_overload() {
    let run = |per_milli, commit_latency| {
        let [served] = Model { commit_latency, ..LAN }.run([clients(per_milli, 0..6_000)]);
        served
    };
    assert_none_lost(&[
        run(PEAK / 2, |_| 60),
        run(PEAK / 2, |_| 200),
        run(1, |_| 400),
        run(PEAK / 2, |at| if at < 1_000 { 2 } else { 200 }),
        run(2, |at| if at < 1_000 { 2 } else { 60 }),
        run(1, |at| if at < 1_000 { 2 } else { 90 }),
        run(1, |at| if at < 1_000 { 2 } else { 400 }),
        run(PEAK / 2, |at| if at % 600 < 300 { 2 } else { 150 }),
    ]);
}

#[test]
fn long_delays_do_not_leave_an_overloaded_server_idle() {
    // DHCPv6 clients collect Advertise messages for a second (RFC 8415 section 18.2.1).
    for model in [Model { client_delay: 1_000, ..LAN }, Model { commit_latency: |_| 200, ..LAN }] {
        let [served] = model.run([clients(2 * PEAK, 0..20_000)]);
        assert!(served.per_milli >= 0.9 * PEAK as f64, "{served:?}");
    }
}

#[test]
fn a_flood_that_the_thread_can_read_loses_no_client() {
    let flood = Source { kind: Kind::Flood, ..clients(80, 0..4_000) };
    let [served, _] = Model { thread_stall: 500..600, ..LAN }.run([clients(1, 0..4_000), flood]);
    assert_none_lost(&[served]);
}

#[test]
fn a_standing_queue_of_renewals_does_not_lock_out_new_clients() {
    let renewals = |per_milli, during| Source { kind: Kind::Request, ..clients(per_milli, during) };
    for (thread, queued) in [(0, 800), (1, 800), (0, 4_000), (1, 4_000)] {
        let new = Source { thread, ..clients(1, 0..5_000) };
        assert_none_lost(&LAN.run([new, renewals(queued, 0..1), renewals(PEAK - 1, 0..5_000)]));
    }
}

impl Footprint for usize {
    fn footprint(&self) -> usize {
        *self
    }
}

#[test]
fn deferred_searches_are_limited_in_size_and_age() {
    let start = Instant::now();
    let mut admission = Admission::new(start);
    let load = Load { socket: Queue::default(), pending: PROMISES_BACKLOG + 1, room: 1 };
    let mut schedule = |mut batch: Vec<usize>, now| {
        let released = admission.schedule(&mut batch, |it| Some(*it), load, now);
        (batch.len() + released.admitted.len(), released.shed.len())
    };
    assert_eq!(schedule(vec![DEFERRED_LEN_MAX / 4; 5], start), (0, 1));
    assert_eq!(schedule(Vec::new(), start + MESSAGE_AGE_MAX), (0, 0));
    assert_eq!(schedule(Vec::new(), start + 2 * MESSAGE_AGE_MAX), (0, 4));
}

#[test]
fn releases_are_never_shed_and_requests_only_after_their_retransmission() {
    use DropReason::{Backlog, TooOld};
    let after = |age| Load { socket: Queue { age, ..Queue::default() }, pending: 0, room: 0 };
    for (shedding, discover, request) in [
        (after(MESSAGE_AGE_MAX).shedding(), Ok(()), Ok(())),
        (after(2 * MESSAGE_AGE_MAX).shedding(), Err(TooOld), Err(TooOld)),
        (Shedding::Searches, Err(Backlog), Ok(())),
    ] {
        let types = [MessageType::Discover, MessageType::Request, MessageType::Release];
        assert_eq!(types.map(|it| shedding.admit(it)), [discover, request, Ok(())]);
    }
}

#[test]
fn only_the_first_drops_of_each_second_are_recorded() {
    let start = Instant::now();
    let mut admission = Admission::new(start);
    let load = Load { socket: Queue::default(), pending: PROMISES_BACKLOG + 1, room: 1 };
    let mut drop_at = |millis, count| {
        let (mut batch, now) =
            (vec![DEFERRED_LEN_MAX + 1; count], start + Duration::from_millis(millis));
        let released = admission.schedule(&mut batch, |it| Some(*it), load, now);
        (released.shed.len(), released.discarded)
    };
    assert_eq!(drop_at(0, RECORDED_DROPS_PER_SECOND - 1), (RECORDED_DROPS_PER_SECOND - 1, 0));
    assert_eq!(drop_at(999, 5), (1, 4));
    assert_eq!(drop_at(1_000, 5), (5, 0));
}

#[test]
fn a_rate_limited_flood_does_not_displace_new_clients() {
    const FLOOD: usize = 1;
    const CLIENT: usize = 2;
    let start = Instant::now();
    let mut admission = Admission::new(start);
    let load = Load { socket: Queue::default(), pending: 0, room: 0 };
    let mut served = 0;
    for millis in 0..10_000 {
        let mut batch = vec![CLIENT; usize::from(millis % 20 == 0)];
        batch.extend([FLOOD; 10]);
        let now = start + Duration::from_millis(millis);
        let admitted = admission.schedule(&mut batch, |it| Some(*it), load, now).admitted;
        let count = |sender| admitted.iter().filter(|it| it.message == sender).count();
        admission.refund(count(FLOOD) as u32);
        served += count(CLIENT);
    }
    assert!(served >= 495, "{served} of 500");
}
