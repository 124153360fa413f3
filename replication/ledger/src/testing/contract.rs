//! The tests for implementations of [`LedgerTable`].

use crate::{
    Binding, BindingState, ClassNumber, ClientKey, Details, HardwareAddress, KeyRange, LeaseKey,
    LedgerTable, LedgerView, LimitedClasses, Line, LogTime, MemberId, Ownership, ReferenceTable,
    Timestamp, VpnNumber,
};
use std::net::Ipv4Addr;

/// Number of Remote-IDs and Relay-IDs that many records share.
const COMMON_IDENTIFIERS: usize = 9;
/// Number of all of them. The others belong to a few records, to one, or to none.
const ALL_IDENTIFIERS: usize = 40;

/// Applies the same random steps to `table`, which must be empty, and to a [`ReferenceTable`],
/// and compares every answer. The steps depend only on `seed`.
///
/// # Panics
/// When an answer differs.
pub fn check(table: impl LedgerTable, seed: u64) {
    check_with_restarts(table, seed, |table| table);
}

/// Does the same as [`check`], but `restart` replaces the table every 100 steps.
///
/// # Panics
/// When an answer differs.
pub fn check_with_restarts<T: LedgerTable>(mut table: T, seed: u64, restart: fn(T) -> T) {
    let mut model = ReferenceTable::default();
    let mut random = Draws(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1);
    for step in 1..1500u64 {
        let address = random.address();
        match random.below(10) {
            0..=3 => {
                let binding = random.binding(address, step);
                table.put(binding.clone());
                model.put(binding);
            }
            4..=6 => {
                let state = BindingState::ALL[random.below(6)];
                let until = Timestamp(random.below(2000) as u64);
                let relay_agent_information = random.relay_agent_information(ALL_IDENTIFIERS);
                let giaddr = Ipv4Addr::from(random.below(2) as u32);
                let classes = random.classes();
                let change = |binding: &mut Binding| {
                    binding.state = state;
                    binding.until = until;
                    binding.end_index = step;
                    binding.changed_index = step;
                    binding.details = Details::relayed(relay_agent_information.clone());
                    binding.giaddr = giaddr;
                    binding.classes = classes.clone();
                };
                let found = table.amend(address, change);
                assert_eq!(found, model.amend(address, change));
            }
            7 => {
                let range = random.range_from(address, 40);
                let ownership = match random.below(4) {
                    0 => None,
                    1 => Some(Ownership::Reserved),
                    owner => Some(Ownership::Owned(MemberId(owner as u64))),
                };
                table.globals_mut().ownership.set(range, ownership);
                model.globals_mut().ownership.set(range, ownership);
            }
            _ => {
                let log_time = LogTime::of(Timestamp(step * 3));
                table.advance(step, log_time);
                model.advance(step, log_time);
            }
        }
        if step % 100 == 0 {
            table = restart(table);
        }
        compare(&table, &model, &mut random);
    }
}

fn compare(table: &impl LedgerView, model: &ReferenceTable, random: &mut Draws) {
    assert_eq!(table.globals(), model.globals());
    let address = random.address();
    assert_eq!(table.binding(address), model.binding(address));
    let sample = random.binding(address, 0);
    let sorted = |mut found: Vec<LeaseKey>| {
        found.sort();
        found
    };
    let client = &sample.client;
    assert_eq!(
        sorted(table.bindings_of_client(client).map(|b| b.address).collect()),
        sorted(model.bindings_of_client(client).map(|b| b.address).collect()),
    );
    let hardware = &sample.hardware;
    assert_eq!(
        sorted(table.bindings_of_hardware(hardware).map(|b| b.address).collect()),
        sorted(model.bindings_of_hardware(hardware).map(|b| b.address).collect()),
    );
    let remote_id = [random.below(ALL_IDENTIFIERS) as u8];
    assert_eq!(
        sorted(table.bindings_of_remote_id(&remote_id).map(|b| b.address).collect()),
        sorted(model.bindings_of_remote_id(&remote_id).map(|b| b.address).collect()),
    );
    assert!(table.bindings_of_client(client).is_sorted_by_key(newest_first));
    assert!(table.bindings_of_hardware(hardware).is_sorted_by_key(newest_first));
    assert!(table.bindings_of_remote_id(&remote_id).is_sorted_by_key(newest_first));
    assert!(table.bindings_from(address).eq(model.bindings_from(address)));
    let circuit_id = [random.below(9) as u8];
    assert_eq!(
        sorted(table.committed_with_sub_option(1, &circuit_id).map(|b| b.address).collect()),
        sorted(model.committed_with_sub_option(1, &circuit_id).map(|b| b.address).collect()),
    );
    let relay = Ipv4Addr::from(random.below(2) as u32);
    for line in [
        Line::CircuitOfRemote(&remote_id, &circuit_id),
        Line::Circuit(relay, &circuit_id),
        Line::Remote(&remote_id),
        Line::Unnamed(relay),
    ] {
        let vpn = address.vpn;
        assert_eq!(table.counts_of_line(vpn, line), model.counts_of_line(vpn, line));
    }
    let after = (random.below(600) as u64, address);
    assert!(table.bindings_changed_after(after).eq(model.bindings_changed_after(after)));
    let range = random.range_from(address, 200);
    for class in [1, 2, 3].map(ClassNumber) {
        assert_eq!(table.held_in_class(class), model.held_in_class(class));
    }
    for owner in [MemberId(2), MemberId(3)] {
        assert_eq!(table.next_free(owner, range), model.next_free(owner, range));
        assert_eq!(table.free_count(owner, range), model.free_count(owner, range));
        assert_eq!(table.unassigned_count(range), model.unassigned_count(range));
    }
    assert_eq!(sorted(table.due(usize::MAX)), sorted(model.due(usize::MAX)));
    assert_eq!(table.ended(usize::MAX), model.ended(usize::MAX));
    assert_eq!(table.awaits_settling(), model.awaits_settling());
}

/// Sorts records as the methods that list them must.
fn newest_first(binding: &Binding) -> (bool, std::cmp::Reverse<u64>) {
    let seconds = if binding.is_held() { 0 } else { binding.cltt.log_time().seconds() };
    (!binding.is_held(), std::cmp::Reverse(seconds))
}

/// A record like those of [`check`], for tests that need one.
pub fn sample() -> Binding {
    Draws(1).binding(LeaseKey::global([10, 0, 0, 1].into()), 1)
}

/// A random number generator (xorshift), so that equal seeds give equal steps.
struct Draws(u64);

impl Draws {
    fn below(&mut self, end: usize) -> usize {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 % end as u64) as usize
    }

    /// A random subset of two classes.
    fn classes(&mut self) -> LimitedClasses {
        let drawn = self.below(4) as u32;
        [1, 2].into_iter().filter(|bit| drawn & bit != 0).map(u64::from).map(ClassNumber).collect()
    }

    /// One of 300 addresses in one of three VPNs.
    fn address(&mut self) -> LeaseKey {
        let ip = Ipv4Addr::from(0x0a00_0000 + self.below(300) as u32);
        LeaseKey { vpn: VpnNumber([0, 1, u32::MAX][self.below(3)]), ip }
    }

    fn range_from(&mut self, first: LeaseKey, size_max: usize) -> KeyRange {
        let last = u32::from(first.ip) + self.below(size_max) as u32;
        KeyRange { vpn: first.vpn, first: first.ip, last: last.into() }
    }

    /// Option 82. In most cases it has a circuit-id, a remote-id and a relay-id.
    fn relay_agent_information(&mut self, identifiers: usize) -> crate::Octets {
        let circuit_id = self.below(9) as u8;
        let mut octets = if circuit_id < 7 { vec![1, 1, circuit_id] } else { Vec::new() };
        for code in [2, 12] {
            if self.below(4) > 0 {
                octets.extend([code, 1, self.below(identifiers) as u8]);
            }
        }
        octets.into()
    }

    fn binding(&mut self, address: LeaseKey, step: u64) -> Binding {
        let hardware = HardwareAddress::new(1, &[2, 0, 0, 0, 0, self.below(20) as u8]);
        let client = match self.below(2) {
            0 => ClientKey::from_hardware(&hardware),
            _ => ClientKey::from_identifier(&[self.below(20) as u8; 9]),
        };
        let state = BindingState::ALL[self.below(6)];
        Binding {
            address,
            state,
            client,
            hardware,
            state_since: crate::PastTime::at(Timestamp(step)),
            held_since: crate::HeldSince::at(Timestamp(step)),
            until: Timestamp(self.below(2000) as u64),
            cltt: crate::PastTime::at(Timestamp(step)),
            end_index: if state.is_ended() { step } else { 0 },
            changed_index: step,
            promised_by: MemberId(1),
            giaddr: Ipv4Addr::UNSPECIFIED,
            details: Details::relayed(self.relay_agent_information(COMMON_IDENTIFIERS)),
            classes: self.classes(),
        }
    }
}
