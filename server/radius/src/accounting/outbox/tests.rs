use super::*;
use crate::accounting::Status;
use crate::packet::Attributes;

fn position(index: u64) -> EventId {
    EventId::after(Timestamp(index), index)
}

fn add(outbox: &mut Outbox, address: u32, client: u64, status: Status) {
    let record = Record {
        address: LeaseKey::global(address.into()),
        client,
        lease: ([0; 4].into(), 32),
        status,
        at: Timestamp(0),
        attributes: Attributes::default(),
    };
    let index = outbox.newest.0;
    outbox.add(record, Origin::EventAfter(position(index)), Timestamp(index));
}

fn take(outbox: &mut Outbox) -> Ticket {
    outbox.take().unwrap().0
}

/// Lets the servers acknowledge a record of another address.
fn acknowledge_another(outbox: &mut Outbox) {
    add(outbox, u32::MAX, 0, Status::Start);
    let ticket = take(outbox);
    assert_eq!(outbox.acknowledge(ticket).unwrap().client, 0);
}

/// Lets the next record fail while the servers work. Returns the number of abandoned records.
fn ignore(outbox: &mut Outbox) -> usize {
    let ticket = take(outbox);
    acknowledge_another(outbox);
    outbox.fail(ticket).len()
}

fn cursor(outbox: &Outbox) -> EventId {
    let added =
        AccountingProgress { acknowledged: position(outbox.newest.0), ..Default::default() };
    outbox.completed(added).acknowledged
}

#[test]
fn only_records_of_the_same_address_wait_for_each_other() {
    let mut outbox = Outbox::default();
    add(&mut outbox, 1, 1, Status::Start);
    add(&mut outbox, 1, 1, Status::Stop);
    add(&mut outbox, 2, 2, Status::Start);
    let (start, other) = (take(&mut outbox), take(&mut outbox));
    assert!(outbox.take().is_none());
    assert_eq!(outbox.acknowledge(other).unwrap().client, 2);
    assert_eq!((cursor(&outbox), outbox.oldest()), (position(0), Some(Timestamp(0))));

    assert_eq!(outbox.fail(start), []);
    assert_eq!(take(&mut outbox), start);
    assert!(outbox.take().is_none());
    outbox.acknowledge(start);
    assert_eq!(cursor(&outbox), position(1));
    let stop = take(&mut outbox);
    assert_eq!(outbox.acknowledge(stop).unwrap().status, Status::Stop);
    assert_eq!((cursor(&outbox), outbox.oldest()), (position(3), None));
    assert!(outbox.by_address.is_empty());
}

#[test]
fn outage_of_any_length_costs_no_record() {
    let mut outbox = Outbox::default();
    for _ in 0..1000 {
        add(&mut outbox, 1, 1, Status::Start);
    }
    assert_eq!(ignore(&mut outbox), 0, "the outage begins");
    for _ in 0..10_000 {
        let ticket = take(&mut outbox);
        assert_eq!(outbox.fail(ticket), []);
    }
    assert_eq!(ignore(&mut outbox), 0, "the outage ends");
}

#[test]
fn ignored_record_is_given_up_and_the_next_holder_follows() {
    let mut outbox = Outbox::default();
    add(&mut outbox, 1, 1, Status::Start);
    add(&mut outbox, 1, 1, Status::Stop);
    add(&mut outbox, 1, 2, Status::Start);
    for _ in 1..IGNORED_ATTEMPTS_MAX {
        assert_eq!(ignore(&mut outbox), 0);
    }
    assert_eq!(ignore(&mut outbox), 2);
    assert_eq!(cursor(&outbox), position(2));
    assert_eq!(outbox.take().unwrap().1.client, 2);
    assert_eq!(outbox.ignored_in_flight, 0);
}

#[test]
fn ignored_client_cannot_fill_the_outbox() {
    let mut outbox = Outbox::default();
    for _ in 0..=IGNORED_QUEUE_LEN_MAX {
        add(&mut outbox, 1, 1, Status::Start);
    }
    let abandoned = [(); 3].map(|()| ignore(&mut outbox));
    assert_eq!(abandoned, [0, 0, IGNORED_QUEUE_LEN_MAX + 1]);
    assert_eq!(outbox.len(), 0);
}

#[test]
fn many_ignored_records_leave_room_for_the_others() {
    let mut outbox = Outbox::default();
    let count = IGNORED_RECORDS_MAX + 100;
    (0..count).for_each(|address| add(&mut outbox, address as u32, 1, Status::Start));
    let tickets: Vec<Ticket> = (0..count).map(|_| take(&mut outbox)).collect();
    acknowledge_another(&mut outbox);
    let abandoned: usize = tickets.into_iter().map(|ticket| outbox.fail(ticket).len()).sum();
    assert_eq!((abandoned, outbox.len()), (100, IGNORED_RECORDS_MAX));

    let in_flight = std::iter::from_fn(|| outbox.take().map(drop)).count();
    assert_eq!(in_flight, IGNORED_IN_FLIGHT_MAX);
    acknowledge_another(&mut outbox);
}
