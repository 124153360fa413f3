use super::*;
use proptest::prelude::*;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

const AGE_MAX: Duration = Duration::from_secs(65);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Note {
    client: u64,
    serial: u64,
}

impl Footprint for Note {
    fn footprint(&self) -> usize {
        1_000
    }
}

struct Fixture {
    deferred: Deferred<Note>,
    dropped: Dropped<Note>,
    start: Instant,
    serial: u64,
}

fn sender(source: u64, line: u64, client: u64) -> Sender {
    let hash = |value| BuildHasherDefault::<DefaultHasher>::default().hash_one(value);
    Sender { source: hash((0, source)), line: hash((1, line)), client }
}

fn clients(searches: &[Search<Note>]) -> Vec<u64> {
    searches.iter().map(|search| search.message.client).collect()
}

impl Fixture {
    fn new() -> Fixture {
        let (deferred, dropped) = (Deferred::new(AGE_MAX), Dropped::default());
        Fixture { deferred, dropped, start: Instant::now(), serial: 0 }
    }

    fn at(&self, seconds: u64) -> Instant {
        self.start + Duration::from_secs(seconds)
    }

    fn push(&mut self, sender: Sender, seconds: u64) -> Note {
        self.serial += 1;
        let note = Note { client: sender.client, serial: self.serial };
        self.deferred.push(sender, note, self.at(seconds), &mut self.dropped);
        note
    }

    fn take(&mut self, count: usize, seconds: u64) -> Vec<Search<Note>> {
        self.deferred.take(count, self.at(seconds), &mut self.dropped)
    }

    fn shed(&mut self, octets_max: usize, seconds: u64) {
        self.deferred.shed(octets_max, self.at(seconds), &mut self.dropped);
    }
}

#[test]
fn the_longest_waiting_client_goes_first_and_then_the_newest() {
    let mut fixture = Fixture::new();
    for (client, seconds) in [(1, 0), (2, 0), (3, 1), (4, 2), (2, 4), (1, 9), (5, 10)] {
        fixture.push(Sender { source: 0, line: 0, client }, seconds);
    }
    assert_eq!(clients(&fixture.take(9, 10)), [1, 2, 5, 4, 3]);
}

#[test]
fn a_replaced_search_counts_as_a_failure_only_if_its_client_has_waited_for_long() {
    let mut fixture = Fixture::new();
    let counts = [0, 1, 3, 4, 5].map(|seconds| {
        fixture.push(sender(0, 0, 1), seconds);
        (fixture.dropped.superseded, fixture.dropped.shed.len())
    });
    assert_eq!(counts, [(0, 0), (1, 0), (2, 0), (2, 1), (2, 2)]);
}

#[test]
fn searches_expire_although_none_is_served() {
    let mut fixture = Fixture::new();
    (0..1_000).for_each(|client| _ = fixture.push(sender(client, client, client), 0));
    let left = [AGE_MAX.as_secs(), AGE_MAX.as_secs() + 1].map(|seconds| {
        (0..DEFERRED_QUEUES / QUEUES_PER_SWEEP).for_each(|_| fixture.shed(usize::MAX, seconds));
        fixture.deferred.len()
    });
    assert_eq!(left, [1_000, 0]);
}

#[test]
fn a_flood_neither_displaces_nor_starves_other_clients() {
    const HONEST: u64 = 500;
    let one_line = |client| sender(0, u64::MAX, client);
    let forged_lines = |client| sender(1, client, client);
    for (flood, queues) in
        [(&one_line as &dyn Fn(u64) -> Sender, 2), (&forged_lines, 2 * DEFERRED_QUEUES_PER_SOURCE)]
    {
        let mut fixture = Fixture::new();
        for client in HONEST..20_000 {
            fixture.push(flood(client), 0);
            if let Some(honest) = client.checked_sub(10_000).filter(|number| *number < HONEST) {
                fixture.push(sender(0, honest, honest), 0);
            }
            if client % 64 == 0 {
                fixture.shed(4 << 20, 0);
            }
        }
        assert!(fixture.dropped.shed.len() > 15_000);
        assert!(clients(&fixture.dropped.shed).iter().all(|client| *client >= HONEST));
        // The honest clients need a few turns, and the flood has one search per queue in each.
        let served = clients(&fixture.take(HONEST as usize + 8 * queues, 0));
        assert_eq!(served.iter().filter(|client| **client < HONEST).count(), HONEST as usize);
    }
}

#[test]
fn one_line_cannot_use_all_memory() {
    let mut fixture = Fixture::new();
    (0..20_000).for_each(|client| _ = fixture.push(sender(0, 0, client), 0));
    assert!(fixture.deferred.octets() <= 2 * DEFERRED_QUEUE_LEN_MAX);
}

#[derive(Clone, Debug)]
enum Step {
    Push(u64),
    Cancel(u64),
    Take(usize),
    Shed(usize),
    Wait(u64),
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        6 => (0..24u64).prop_map(Step::Push),
        1 => (0..24u64).prop_map(Step::Cancel),
        1 => (0..5usize).prop_map(Step::Take),
        1 => (0..30_000usize).prop_map(Step::Shed),
        1 => (0..50u64).prop_map(Step::Wait),
    ]
}

proptest! {
    #[test]
    fn each_search_leaves_once_and_only_a_current_one_is_served(
        steps in prop::collection::vec(step(), 0..200),
    ) {
        let (mut fixture, mut seconds, mut left) = (Fixture::new(), 0, 0);
        // The newest search of each client, and its arrival.
        let mut expected = BTreeMap::new();
        let of = |client| sender(client % 2, client % 5, client);
        for step in steps.into_iter().chain([Step::Take(24)]) {
            match step {
                Step::Push(client) => {
                    expected.insert(client, (fixture.push(of(client), seconds), seconds));
                }
                Step::Cancel(client) => {
                    fixture.deferred.cancel(of(client), &mut fixture.dropped);
                    expected.remove(&client);
                }
                Step::Take(count) => {
                    let taken = fixture.take(count, seconds);
                    let removed = taken.len() + fixture.dropped.shed.len();
                    prop_assert_eq!(removed, count.min(expected.len()));
                    left += taken.len();
                    for Search { message, .. } in taken {
                        let (newest, at) = expected.remove(&message.client).expect("it waits");
                        prop_assert!(message == newest && seconds - at <= AGE_MAX.as_secs());
                    }
                }
                Step::Shed(octets_max) => {
                    let had_room = fixture.deferred.octets() <= octets_max;
                    fixture.shed(octets_max, seconds);
                    prop_assert!(fixture.deferred.octets() <= octets_max);
                    let is_old = |search: &Search<_>| fixture.at(seconds) - search.arrived_at > AGE_MAX;
                    prop_assert!(!had_room || fixture.dropped.shed.iter().all(is_old));
                }
                Step::Wait(more) => seconds += more,
            }
            let Dropped { shed, superseded } = std::mem::take(&mut fixture.dropped);
            left += shed.len() + superseded;
            expected.retain(|_, (note, _)| shed.iter().all(|search| search.message != *note));
            prop_assert_eq!(fixture.deferred.len(), expected.len());
            prop_assert_eq!(left + expected.len(), fixture.serial as usize);
        }
        prop_assert_eq!((fixture.deferred.len(), fixture.deferred.octets()), (0, 0));
    }
}
