//! Addresses whose wait was ended before its time.

use crate::fixture::{Ask, Fixture, OUR_ID, Seen, at, client, ip};
use replication_ledger::{BindingState, Command, LedgerView, Version};
use replication_member::Mode;
use std::net::Ipv4Addr;

fn fixture() -> Fixture {
    let mut fixture = Fixture::new();
    fixture.commit(1, Command::RaiseVersion { version: Version(7) });
    fixture
}

fn state(fixture: &Fixture, address: Ipv4Addr) -> Option<BindingState> {
    fixture.table.binding(at(address)).map(|binding| binding.state)
}

// proves [AV-W1]
#[test]
fn a_vacated_address_is_probed_until_its_promise_would_have_ended() {
    let mut fixture = fixture();
    let address = fixture.obtain(1);
    fixture
        .commit(1, Command::Vacate { address: at(address), client: client(1), cltt: fixture.now });
    fixture.settle();
    fixture.commit(1, Command::Free { addresses: vec![at(address)] });
    let wants = Ask::discover(2).address(50, address);
    assert!(matches!(fixture.see(&wants), Seen::Probed(probe) if probe.address.ip == address));
    assert!(matches!(fixture.see(&Ask::discover(3)), Seen::Replied(_)), "another address");
    fixture.pass(2 * 3600);
    fixture.settle();
    assert_eq!(fixture.serve(&wants).map(|offer| offer.header.yiaddr), Ok(address));
}

/// Lets client 1 get the address of a port, and then one of the pool at another port.
fn moved() -> (Fixture, Ipv4Addr, Ipv4Addr) {
    let (mut fixture, old) = (fixture(), ip("10.0.0.202"));
    fixture.serve(&Ask::selecting(1, OUR_ID, old).relay(b"\x01\x06port-7")).expect("a DHCPACK");
    fixture.pass(60);
    let new = fixture.obtain(1);
    assert_ne!(new, old);
    fixture.pass(60);
    (fixture, old, new)
}

// proves [AV-W2]
#[test]
fn the_first_renewal_of_a_new_address_ends_the_old_lease_on_that_link() {
    for is_reset in [false, true] {
        let (mut fixture, old, new) = moved();
        if is_reset {
            fixture.commit(1, Command::Reset { address: at(old) });
        }
        assert_eq!(fixture.findings(&Ask::init_reboot(1, new)).left_address, None);
        let left = fixture.findings(&Ask::rebinding(1, new)).left_address.expect("the old one");
        assert_eq!(left.probe().address.ip, old);
        fixture.mode = Mode::Isolated;
        assert_eq!(fixture.with_context(|context, _| left.end(context)), None);
        fixture.mode = Mode::Quorum;
        let end = fixture.with_context(|context, _| left.end(context)).expect("a command");
        fixture.commit(1, end);
        fixture.settle();
        fixture.commit(1, Command::Free { addresses: vec![at(old)] });
        assert_eq!(state(&fixture, old), Some(BindingState::Free));
        assert_eq!(state(&fixture, new), Some(BindingState::Active));
    }
}

// proves [AV-W2]
#[test]
fn no_newer_lease_ends_and_none_on_another_link() {
    let (mut fixture, old, new) = moved();
    let late = Ask::rebinding(1, old).relay(b"\x01\x06port-7");
    assert_eq!(fixture.findings(&late).left_address, None, "a late renewal of the old address");
    let left = fixture.findings(&Ask::rebinding(1, new)).left_address.expect("the old one");
    fixture.serve(&late).expect("a DHCPACK");
    assert_eq!(fixture.with_context(|context, _| left.end(context)), None, "it is back");

    let far = |ask: Ask| ask.giaddr(ip("10.9.0.1"));
    fixture.pass(60);
    fixture.serve(&far(Ask::selecting(1, OUR_ID, ip("10.9.0.10")))).expect("a DHCPACK");
    assert_eq!(fixture.findings(&far(Ask::rebinding(1, ip("10.9.0.10")))).left_address, None);
}
