use super::model::{Kind, LAN, Model, PEAK, Served, Source};
use super::*;
use crate::limits::{DEFERRED_QUEUE_LEN_MAX, DISCOVER_AGE_MAX};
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
fn a_backlog_is_served_at_the_peak_rate_and_renewals_overtake_it() {
    let distant = |client_delay| Model { client_delay, ..LAN };
    for (model, capacity) in [(LAN, PEAK), (distant(20), PEAK), (SLOW_THREAD, PEAK / 2)] {
        let renewals = Source { kind: Kind::Request, ..clients(1, 0..12_000) };
        let [renewed, new] = model.run([renewals, clients(3 * (capacity - 1), 0..4_000)]);
        assert_fast(&renewed, 1);
        assert!(new.ended_at <= 13_000, "{new:?}");
        assert_none_lost(&[renewed, new]);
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
    let [first, later] = model.run([clients(2 * PEAK, 0..3_000), clients(2 * PEAK, 3_000..6_000)]);
    // The later clients share the capacity with the backlog of the first ones.
    assert_fast(&later, PEAK / 2);
    assert_none_lost(&[first]);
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
        // No exchange can be completed in the first of the 20 s.
        assert!(served.per_milli >= 0.9 * 0.95 * PEAK as f64, "{served:?}");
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

/// A message for the tests without a model.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Sent {
    is_search: bool,
    client: u64,
    line: u64,
    octets: usize,
}

fn search(client: u64) -> Sent {
    Sent { is_search: true, client, line: client, octets: 200 }
}

impl Footprint for Sent {
    fn footprint(&self) -> usize {
        self.octets
    }
}

impl Candidate for Sent {
    type Kept = Sent;

    fn is_search(&self) -> bool {
        self.is_search
    }

    fn sender(&self, _: &RandomState) -> Option<Sender> {
        Some(Sender { source: 1 << 40, line: self.line << 32 | self.line, client: self.client })
    }

    fn keep(&self) -> Sent {
        *self
    }
}

struct Thread {
    admission: Admission<Sent>,
    start: Instant,
}

impl Thread {
    fn new() -> Thread {
        let start = Instant::now();
        Thread { admission: Admission::new(DISCOVER_AGE_MAX, RandomState::new(), start), start }
    }

    /// Also returns the messages that remain in the batch.
    fn schedule(&mut self, batch: &[Sent], load: Load, millis: u64) -> (Vec<Sent>, Released<Sent>) {
        let (mut batch, now) = (batch.to_vec(), self.start + Duration::from_millis(millis));
        let released = self.admission.schedule(&mut batch, |sent| *sent, load, now);
        (batch, released)
    }
}

fn admitted(released: &Released<Sent>) -> Vec<Sent> {
    released.admitted.iter().map(|search| search.message).collect()
}

fn blocked() -> Load {
    Load { pending: PROMISES_BACKLOG + 1, ..Load::default() }
}

fn idle() -> Load {
    Load { room: 128, ..Load::default() }
}

#[test]
fn without_overload_no_message_is_examined() {
    let (mut thread, mut batch) = (Thread::new(), vec![search(1)]);
    let view = |_: &Sent| -> Sent { panic!("examined") };
    thread.admission.schedule(&mut batch, view, idle(), thread.start);
    assert_eq!(batch, [search(1)]);
}

#[test]
fn a_later_message_of_the_client_cancels_its_search_but_an_earlier_one_does_not() {
    let (mut thread, other) = (Thread::new(), |client| Sent { is_search: false, ..search(client) });
    let batch = [search(1), other(2), search(2), other(1)];
    let (served, released) = thread.schedule(&batch, blocked(), 0);
    assert_eq!((served, released.superseded), (vec![other(2), other(1)], 1));
    assert_eq!(admitted(&thread.schedule(&[], idle(), 60_000).1), [search(2)]);
}

#[test]
fn the_backlog_outlasts_a_silence_of_the_member() {
    let mut thread = Thread::new();
    thread.schedule(&[search(1)], blocked(), 0);
    let (served, released) = thread.schedule(&[search(1)], Load { is_silent: true, ..idle() }, 100);
    assert_eq!((served, admitted(&released)), (vec![search(1)], vec![]));
    assert_eq!(admitted(&thread.schedule(&[], idle(), 200).1), [search(1)]);
}

#[test]
fn requests_that_are_about_to_be_retransmitted_admit_no_search() {
    let batch = [[search(1)].as_slice(), &[Sent { is_search: false, ..search(2) }; 8]].concat();
    let counts = [SOCKET_DELAY_CRITICAL, 2 * SOCKET_DELAY_CRITICAL].map(|age| {
        let load = Load { socket: Queue { age, ..Queue::default() }, ..idle() };
        Thread::new().schedule(&batch, load, 2_000).1.admitted.len()
    });
    assert_eq!(counts, [1, 0]);
}

#[test]
fn threads_share_the_memory_but_each_keeps_a_minimum() {
    let mut thread = Thread::new();
    let batch: Vec<_> =
        (0..1_000).map(|client| Sent { octets: 1 << 19, ..search(client) }).collect();
    for (deferred_elsewhere, octets_max) in [
        (0, DEFERRED_LEN_MAX),
        (DEFERRED_LEN_MAX / 2, DEFERRED_LEN_MAX / 2),
        (2 * DEFERRED_LEN_MAX, DEFERRED_LEN_GUARANTEED),
    ] {
        thread.schedule(&batch, Load { deferred_elsewhere, ..blocked() }, 0);
        let (_, octets) = thread.admission.backlog();
        assert!((octets_max * 3 / 4..=octets_max).contains(&octets), "{octets} of {octets_max}");
    }
}

/// Twice as many clients as can be served start for a minute. A quarter give up after a minute,
/// as dhclient does, and the others back off as in RFC 2131.
#[test]
fn clients_that_give_up_are_served_in_time() {
    const CLIENTS: u64 = 24_000;
    const TICK_MILLIS: u64 = 10;
    let (mut thread, mut served_at) = (Thread::new(), vec![None; CLIENTS as usize]);
    let start = |client: u64| client / 4;
    let mut sends = vec![Vec::new(); 13_000];
    for client in 0..CLIENTS {
        let is_impatient = client % 4 == 0;
        let seconds: &[u64] =
            if is_impatient { &[0, 4, 18, 31, 43, 54] } else { &[0, 4, 12, 28, 60] };
        for after in seconds {
            sends[(start(client) + after * 1_000 / TICK_MILLIS) as usize].push(client);
        }
    }
    for (tick, clients) in (0..).zip(sends) {
        let waiting = clients.into_iter().filter(|client| served_at[*client as usize].is_none());
        let batch: Vec<_> =
            waiting.map(|client| Sent { line: client / 4, ..search(client) }).collect();
        // A full window admits two searches per tick.
        let (_, released) = thread.schedule(&batch, Load::default(), tick * TICK_MILLIS);
        admitted(&released).iter().for_each(|sent| served_at[sent.client as usize] = Some(tick));
    }
    let waited =
        |client: u64| served_at[client as usize].map(|at| (at - start(client)) * TICK_MILLIS);
    assert!((0..CLIENTS).all(|client| waited(client).is_some()));
    let too_late = (0..CLIENTS).step_by(4).filter(|client| waited(*client) > Some(60_000)).count();
    assert!(too_late <= CLIENTS as usize / 100, "{too_late}");
}

#[test]
fn releases_are_never_shed_and_requests_only_after_their_retransmission() {
    use DropReason::{Backlog, TooOld};
    let after = |age| Load { socket: Queue { age, ..Queue::default() }, ..Load::default() };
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
    let mut thread = Thread::new();
    let mut drop_at = |millis, count| {
        let batch = vec![Sent { octets: DEFERRED_QUEUE_LEN_MAX, ..search(1) }; count];
        let (_, released) = thread.schedule(&batch, blocked(), millis);
        (released.shed.len(), released.discarded)
    };
    assert_eq!(drop_at(0, RECORDED_DROPS_PER_SECOND - 1), (RECORDED_DROPS_PER_SECOND - 1, 0));
    assert_eq!(drop_at(999, 5), (1, 4));
    assert_eq!(drop_at(1_000, 5), (5, 0));
}

#[test]
fn a_rate_limited_flood_does_not_displace_new_clients() {
    let (mut thread, mut served) = (Thread::new(), 0);
    let is_flood = |sent: &Sent| !sent.client.is_multiple_of(11);
    for millis in 0..10_000 {
        // The flood has a line for each message, so it shares all queues with the clients.
        let first = if millis % 20 == 0 { 0 } else { 1 };
        let batch: Vec<_> = (first..11).map(|number| search(millis * 11 + number)).collect();
        let admitted = admitted(&thread.schedule(&batch, Load::default(), millis).1);
        let refused = admitted.iter().filter(|sent| is_flood(sent)).count();
        thread.admission.refund(refused as u32);
        served += admitted.len() - refused;
    }
    assert!(served >= 495, "{served} of 500");
}
