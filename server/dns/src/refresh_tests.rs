use super::*;
use crate::limits::REFRESH_IN_FLIGHT_MAX;
use replication_ledger::{
    Batch, ClientDnsNames, ClientKey, Command, DnsNames, DnsResult, DnsSettings, DnsZone,
    LedgerTable, LogTime, MemberId, Proposal, ReferenceTable, Session, Timestamp, Version,
    VpnNumber, apply,
};

const HOUR_SECONDS: u32 = 3600;
const START: Timestamp = Timestamp(1_800_000_000_000);

fn key(number: u32) -> LeaseKey {
    LeaseKey::global(number.into())
}

/// A leader with a zone that is refreshed hourly. The log's time stands still.
struct Leader {
    table: ReferenceTable,
    refresher: Refresher,
    now: Instant,
    wall: Timestamp,
}

impl Leader {
    fn new(names_len: u32, written: Option<Timestamp>) -> Leader {
        let mut table = ReferenceTable::default();
        let zone = DnsZone::new(VpnNumber::GLOBAL, b"\x01z\0"[..].into());
        let forward = vec![DnsZone { refresh_seconds: Some(HOUR_SECONDS), ..zone }];
        table.globals_mut().settings.dns =
            Some(DnsSettings { forward, ..Default::default() }.into());
        table.globals_mut().version = NameEntry::REFRESH_SINCE;
        for number in 0..names_len {
            let name = format!("\x08{number:08}\x01z\0").into_bytes().into();
            let records = DnsNames { name, ttl_seconds: 600, forward: true, reverse: false };
            let client = ClientKey::from_identifier(&number.to_be_bytes());
            let names = ClientDnsNames { client, records, ipv6: None };
            let entry = NameEntry {
                address: key(number),
                requested: Some(names.clone()),
                maybe_in_dns: vec![names],
                serial: 1,
                due: None,
                tries: 0,
                result: Some(DnsResult::Done),
                written,
            };
            table.set_names(entry.address, Some(entry));
        }
        Leader { table, refresher: Refresher::default(), now: Instant::now(), wall: START }
    }

    fn commit(&mut self, commands: Vec<Command>) {
        let index = self.table.globals().applied_index + 1;
        let proposal =
            Proposal { member: MemberId(1), session: Session(1), sequence: index, commands };
        let log_time = LogTime { at: START, wall: self.wall };
        apply(&mut self.table, index, Batch { log_time, proposals: vec![proposal] });
    }

    /// Runs like the executor, with updates that take no time. Returns their number.
    fn run(&mut self, seconds: u32, result: impl Fn(&NameEntry) -> Option<DnsResult>) -> usize {
        let mut count = 0;
        for _ in 0..u128::from(seconds) * 1000 / CHECK_INTERVAL.as_millis() {
            self.now += CHECK_INTERVAL;
            self.wall = self.wall.plus_millis(CHECK_INTERVAL.as_millis() as i64);
            self.commit(Vec::new());
            loop {
                let reserve = |entry: &NameEntry| result(entry).is_some();
                let picked =
                    self.refresher.pick(&self.table, self.now, REFRESH_IN_FLIGHT_MAX, reserve);
                if picked.is_empty() {
                    break;
                }
                count += picked.len();
                let results = picked.iter().filter_map(|entry| {
                    let (address, serial) = (entry.address, entry.serial);
                    Some(Command::RecordDnsResult {
                        address,
                        serial,
                        result: result(entry)?,
                        again_seconds: 10,
                    })
                });
                self.commit(results.collect());
            }
        }
        count
    }

    fn succeed_for(&mut self, seconds: u32) -> usize {
        self.run(seconds, |_| Some(DnsResult::Done))
    }

    fn count(&self, freshness: Freshness) -> usize {
        let entries = self.table.names().from(LeaseKey::FIRST);
        entries
            .filter(|entry| entry.freshness(self.table.globals(), self.wall) == freshness)
            .count()
    }
}

#[test]
fn records_are_refreshed_once_per_interval_across_failovers() {
    let mut leader = Leader::new(3, Some(START));
    assert_eq!(leader.succeed_for(HOUR_SECONDS - 1), 0);
    assert_eq!(leader.succeed_for(2), 3);
    leader.refresher = Refresher::default();
    assert_eq!(leader.succeed_for(HOUR_SECONDS - 2), 0);
    assert_eq!(leader.succeed_for(3), 3);
    assert_eq!(leader.table.names().counts(false).waiting, 0);
}

#[test]
fn records_of_unknown_age_are_stale_and_refreshed_at_a_limited_rate() {
    let mut leader = Leader::new(2000, None);
    assert_eq!(leader.count(Freshness::Stale), 2000);
    let rate = REFRESH_RATE_MIN as usize;
    assert!((49 * rate..=50 * rate).contains(&leader.succeed_for(50)));
    leader.succeed_for(51);
    assert_eq!(leader.count(Freshness::Fresh), 2000);
}

#[test]
fn the_rate_grows_with_the_number_of_names() {
    assert_eq!(spacing(86_400, 1_000_000) * 1_000_000, Duration::from_secs(12 * 3600));
    assert_eq!(spacing(86_400, 0), Duration::from_secs(1) / REFRESH_RATE_MIN);
}

#[test]
fn an_outage_or_a_wrong_clock_makes_records_stale() {
    for hours in [-3, 3] {
        let mut leader = Leader::new(1, Some(START.plus_millis(hours * 3_600_000)));
        assert_eq!(leader.count(Freshness::Stale), 1);
        assert_eq!(leader.succeed_for(1), 1);
        assert_eq!(leader.count(Freshness::Fresh), 1);
    }
}

#[test]
fn records_that_cannot_be_sent_become_stale_and_delay_no_others() {
    let blocked = 2 * SCAN_LEN_MAX as u32;
    let mut leader = Leader::new(blocked + 1, Some(START));
    leader.wall = START.plus_seconds(2 * HOUR_SECONDS - 5);
    let only_last = |entry: &NameEntry| (entry.address == key(blocked)).then_some(DnsResult::Done);
    assert_eq!(leader.run(4, only_last), 1);
    assert_eq!(leader.count(Freshness::Due), blocked as usize);
    assert_eq!(leader.run(2, only_last), 0);
    assert_eq!(leader.count(Freshness::Stale), blocked as usize);
}

#[test]
fn a_refused_refresh_is_retried_like_any_update() {
    let mut leader = Leader::new(1, None);
    assert_eq!(leader.run(5, |_| Some(DnsResult::Denied)), 1);
    let entry = leader.table.names().get(key(0)).expect("it stays");
    assert!(entry.result == Some(DnsResult::Denied) && entry.due.is_some());
}

#[test]
fn an_earlier_version_neither_refreshes_nor_accepts_a_result() {
    let mut leader = Leader::new(1, None);
    leader.table.globals_mut().version = Version(8);
    assert_eq!(leader.succeed_for(1), 0);
    let before = leader.table.names().clone();
    let result = DnsResult::Denied;
    leader.commit(vec![Command::RecordDnsResult {
        address: key(0),
        serial: 1,
        result,
        again_seconds: 1,
    }]);
    assert_eq!(*leader.table.names(), before);
}
