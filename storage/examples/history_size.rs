//! Measures the disk that the history of a provider needs, and the time of one question.
//!
//! `cargo run --release --example history_size -- RECORDS SUBSCRIBERS DAYS`
#![allow(clippy::disallowed_methods, reason = "this program measures time")]

use replication_ledger::{
    ClientKey, Event, EventId, HardwareAddress, Holding, LeaseEnd, MemberId, Timestamp, Version,
    VpnAddress,
};
use std::path::Path;
use std::time::Instant;
use storage::{History, HistoryKey};

const DAY: u64 = 86_400;
const BATCH_LEN: u64 = 2_000;

/// The holding with this number: each subscriber gets another address from time to time.
fn holding(number: u64, records: u64, subscribers: u64, days: u64) -> Holding {
    let subscriber = number.wrapping_mul(0x9e37_79b9) % subscribers;
    let end = 20_000 * DAY + number * days * DAY / records;
    let mac = [&[2, 0], &(subscriber as u32).to_be_bytes()[..]].concat();
    let circuit = format!("eth 0/{}/{}:100", subscriber % 16, subscriber % 48);
    let remote = format!("access-{:06}", subscriber / 48);
    let mut information = vec![1, circuit.len() as u8];
    information.extend(circuit.as_bytes());
    information.extend([2, remote.len() as u8]);
    information.extend(remote.as_bytes());
    Holding {
        address: VpnAddress::global((0x0a00_0000 + (number % (subscribers * 2)) as u32).into()),
        begin: Timestamp::from_seconds(end - 30 * DAY),
        end: Timestamp::from_seconds(end),
        client: ClientKey::from_identifier(&[&[1], &mac[..]].concat()),
        hardware: HardwareAddress::new(1, &mac),
        giaddr: [10, 0, 0, 1].into(),
        relay_agent_information: information.into(),
        host_name: format!("cpe-{subscriber:07}").into_bytes().into(),
        assigned_name: Default::default(),
        ipv6: None,
        member: MemberId(1),
    }
}

fn size_of(folder: &Path) -> u64 {
    let files = std::fs::read_dir(folder).expect("it is there");
    files.map(|file| file.and_then(|file| file.metadata()).expect("readable").len()).sum()
}

fn main() {
    let numbers = std::env::args().skip(1).map(|text| text.parse().expect("a number"));
    let numbers: Vec<u64> = numbers.collect();
    let [records, subscribers, days] = numbers[..] else { panic!("RECORDS SUBSCRIBERS DAYS") };
    let folder = tempfile::tempdir().expect("a temporary directory");
    let history = History::open(folder.path(), Timestamp(0)).expect("opens");
    let started = Instant::now();
    for first in (0..records).step_by(BATCH_LEN as usize) {
        let batch = first..(first + BATCH_LEN).min(records);
        let events = batch.map(|number| {
            let holding = holding(number, records, subscribers, days);
            // The ids repeat, so that the events replace one another: members keep events for only
            // a week.
            let id = EventId { number: number as u32 % 10, ..EventId::default() };
            (id, Event::LeaseEnded(holding, LeaseEnd::Expired))
        });
        let events: Vec<(EventId, Event)> = events.collect();
        history.add(Version::FIRST, &events, &[]).expect("writes");
    }
    let seconds = started.elapsed().as_secs_f64();
    let octets = size_of(&folder.path().join("history"));
    println!("{records} records: {} MB, {} octets each", octets / 1_000_000, octets / records);
    println!("written in {seconds:.1} s, {:.1} µs each", seconds * 1e6 / records as f64);
    let asked = holding(records / 2, records, subscribers, days);
    for key in [HistoryKey::Address(asked.address), HistoryKey::Hardware(asked.hardware)] {
        let started = Instant::now();
        let found = history.find(&key, Timestamp(0), 1000).expect("reads");
        let millis = started.elapsed().as_secs_f64() * 1e3;
        println!("{} holdings of a year found in {millis:.1} ms", found.len());
    }
}
