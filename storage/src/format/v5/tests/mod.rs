//! Tests on the data that 9961a72 wrote, in `tests/released`. They add the entries that it lacks.

mod directories;
mod rules;

use super::Migration;
use super::replay::Ledger;
use replication_ledger::{ClientKey, MemberId, Ownership, RequestedNames, Timestamp, VpnAddress};
use serde::Serialize;
use std::net::Ipv4Addr;
use std::process::Command;
use tempfile::TempDir;

/// Returns a copy of the data directories `1/data` and `2/data`, and of the file `backup`.
fn unpacked() -> TempDir {
    let folder = TempDir::new().expect("a temporary directory");
    let archive = concat!(env!("CARGO_MANIFEST_DIR"), "/../tests/released/store-9961a72.tar.gz");
    let mut tar = Command::new("tar");
    tar.args(["--extract", "--no-same-owner", "--file", archive]).current_dir(&folder);
    assert!(tar.status().expect("tar runs").success());
    folder
}

fn ledger_of_backup(store: &TempDir) -> Ledger {
    Migration::of_backup(&store.path().join("backup")).expect("it is whole").ledger
}

/// Returns an address of this member that no client ever had.
fn unused_address(ledger: &Ledger, owner: u64) -> VpnAddress {
    let mut ranges = ledger.globals.ownership.iter();
    let owned = ranges.find(|(_, ownership)| *ownership == Ownership::Owned(MemberId(owner)));
    let address = owned.expect("it owns addresses").0.last_address();
    assert!(!ledger.bindings.contains_key(&address));
    address
}

/// bincode writes a tuple like a struct, and a variant as its position before its fields.
fn encoded(value: impl Serialize) -> Vec<u8> {
    bincode::serde::encode_to_vec(value, bincode::config::standard()).expect("encodes")
}

fn client(number: u8) -> ClientKey {
    ClientKey::from_identifier(&[number])
}

fn hardware(number: u8) -> (u8, u8, [u8; 16]) {
    (1, 6, [number; 16])
}

/// The fields at the end of a promise, from its reservation on.
fn details(names: RequestedNames) -> impl Serialize {
    let (no_reservation, no_classes) = (0_u8, 0_u8);
    (no_reservation, Ipv4Addr::new(10, 20, 0, 1), "\x02\x01r", "pc", "", no_classes, names)
}

fn bind(address: VpnAddress, number: u8, seconds: u32, names: RequestedNames) -> Vec<u8> {
    encoded((0_u8, address, client(number), hardware(number), seconds, details(names)))
}

/// Returns a log entry with commands of one member in its present session.
fn entry(ledger: &Ledger, term: u64, at: Timestamp, member: u64, commands: &[Vec<u8>]) -> Vec<u8> {
    let session = ledger.globals.members[&MemberId(member)].session;
    let (version, proposals_len, sequence) = (5_u8, 1_u8, 0_u8);
    let batch =
        encoded((version, at, at, proposals_len, member, session, sequence, commands.len()));
    [&[1, 1], &term.to_be_bytes()[..], &batch, &commands.concat()].concat()
}
