//! The indexes of IPv6 records, compared with those of the simple table.

use super::*;
use proptest::prelude::*;
use replication_ledger::view::contract;
use replication_ledger::{Details, Details6, Prefix6, ReferenceTable, RelayPath};
use std::net::Ipv6Addr;

/// Returns a record. A value of 0 is missing, so records share a key with none, few or many others.
fn record(key: u32, state: usize, [duid, mac, link, circuit, remote]: [u8; 5]) -> Binding {
    let mut path = [&[0; 18][..], &[12, 0], &[link % 2; 16], &[0; 16]].concat();
    path.extend([0, 18, 0, 1, circuit].iter().filter(|_| circuit > 0));
    path.extend([0, 37, 0, 5, 0, 0, 0, 9, remote].iter().filter(|_| remote > 0));
    let mut plain =
        Details6::new(VpnNumber::GLOBAL, Prefix6::single(Ipv6Addr::LOCALHOST), &[duid], 1);
    let path = RelayPath::from_octets(&path).expect("it fits");
    plain.device.set_path(path);
    Binding {
        address: LeaseKey::new(VpnNumber(u32::MAX - 1 - key % 2), key << 20),
        state: BindingState::ALL[state],
        hardware: if mac == 0 {
            HardwareAddress::default()
        } else {
            HardwareAddress::new(1, &[mac])
        },
        details: Details::V6(plain),
        ..contract::sample()
    }
}

/// Returns the records and the counts that a table has for the keys of this record.
fn answers(view: &impl LedgerView, of: &Binding) -> ([BTreeSet<LeaseKey>; 3], Vec<LineCounts>) {
    let remote_id = of.relay_sub_option(2).unwrap_or_default();
    let found: [Vec<&Binding>; 3] = [
        view.bindings_of_duid(of.ipv6().expect("it is IPv6").duid()).collect(),
        view.bindings_of_hardware(&of.hardware).filter(|it| has_hardware(it)).collect(),
        view.bindings_of_remote_id(remote_id).collect(),
    ];
    assert!(found.iter().all(|list| list.is_sorted_by_key(|it| !it.is_held())));
    let counts =
        [of.line(), Line::Remote(remote_id)].map(|it| view.counts_of_line(of.address.vpn, it));
    (found.map(|list| list.iter().map(|it| it.address).collect()), counts.into())
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(40))]
    #[test]
    fn duids_and_lines_are_indexed_through_changes_and_a_restart(
        steps in prop::collection::vec((0..24u32, 0..6usize, prop::array::uniform5(0..8u8), any::<bool>()), 200),
    ) {
        let (mut table, mut model) = (Table::default(), ReferenceTable::default());
        for (step, (key, state, values, amends)) in steps.into_iter().enumerate() {
            let new = record(key, state, values);
            if amends {
                // A line keeps its record when its router, and so the DUID, is replaced.
                let change = |it: &mut Binding| (it.state, it.details) = (new.state, new.details.clone());
                assert_eq!(table.amend(new.address, change), model.amend(new.address, change));
            } else {
                table.put(new.clone());
                model.put(new.clone());
            }
            if step == 100 {
                let bindings = table.bindings_from(LeaseKey::FIRST).cloned();
                table = Table::from_image(Globals::default(), bindings).expect("a thread");
            }
            assert_eq!(answers(&table, &new), answers(&model, &new));
            let active = model.bindings_from(LeaseKey::FIRST).filter(|it| it.state == BindingState::Active);
            assert_eq!(table.active_counts(), ActiveCounts { ipv4: 0, ipv6: active.count() as u64, prefixes: 0 });
            assert_eq!(table.bindings_of_hardware(&HardwareAddress::default()).count(), 0);
        }
    }
}

#[test]
fn the_leases_of_one_client_share_their_relay_path_also_after_a_renewal() {
    let lease = |key| record(key, 0, [1; 5]);
    let mut table = Table::from_image(Globals::default(), (0..2).map(lease)).expect("a thread");
    table.put(lease(2));
    // The second renewal comes through another relay agent.
    for (keys, link) in [(1..2, 1), (0..3, 2)] {
        for renewed in keys.map(|key| record(key, 0, [1, 1, link, 1, 1])) {
            table.amend(renewed.address, |binding| binding.details.update(renewed.details));
        }
        let leases = table.bindings_of_duid(&[1]).filter_map(Binding::ipv6);
        let paths: Vec<_> = leases.map(|it| it.path().options().as_ptr()).collect();
        assert_eq!(paths, [paths[0]; 3]);
    }
}

#[test]
fn the_clients_of_one_link_share_their_attachment() {
    let lease = |duid: u8| record(duid.into(), 0, [duid, duid, 1, duid, duid]);
    let mut table = Table::from_image(Globals::default(), (1..3).map(lease)).expect("a thread");
    table.put(lease(3));
    // Its references must not count.
    table.attachments = Attachments::default();
    let leases = table.bindings_from(LeaseKey::FIRST).filter_map(Binding::ipv6);
    assert_eq!(leases.filter(|it| it.device.attachment().is_shared()).count(), 3);
}

#[test]
fn a_record_with_an_oversized_duid_or_path_is_corrupt() {
    use crate::format::encoding::{decode, encode};
    let (link, vpn) = (Ipv6Addr::LOCALHOST, VpnNumber::GLOBAL);
    let is_readable = |lengths: [usize; 2]| {
        let [duid, path] = lengths.map(|len| vec![0u8; len]);
        let stored = (vpn, Prefix6::single(link), link, duid, [0u32; 3], path, "name", false);
        decode::<Details6>(&encode(&stored), "a lease").is_ok()
    };
    assert_eq!([[65_535; 2], [65_536, 0], [0, 70_000]].map(is_readable), [true, false, false]);
}
