//! Addresses of hosts: who may have them while hosts and the configuration change.

use super::*;
use replication_ledger::{Host, HostChange, ReplacedHost};
use replication_member::Narrowing;

const POOL: &[&str] = &["10.0.0.1-10.0.0.8"];

fn key(number: u8) -> ReservationKey {
    ReservationKey::Hardware(hardware(number))
}

/// A host with the hardware addresses of these clients.
pub(super) fn host(name: &str, clients: &[u8], addresses: &[&str]) -> HostChange {
    let keys: Vec<ReservationKey> = clients.iter().map(|number| key(*number)).collect();
    let addresses = addresses.iter().map(|text| ip(text).ip).collect();
    let host = Box::new(Host { addresses, ..Host::new(name, keys) });
    HostChange { name: name.into(), replaces: ReplacedHost::Any, host: Some(host) }
}

pub(super) fn gone(name: &str) -> HostChange {
    HostChange { name: name.into(), replaces: ReplacedHost::Any, host: None }
}

pub(super) fn own(address: &str, client: u8) -> Command {
    bind_by(address, client, Some(key(client)))
}

fn command(hosts: Vec<HostChange>) -> Command {
    Command::ChangeHosts { change: Box::default(), hosts }
}

impl Cluster {
    pub(super) fn change(&mut self, changes: Vec<HostChange>) {
        self.done(A, command(changes));
    }

    /// Lets time pass until every lease so far is over and all servers have settled every entry.
    fn pass(&mut self) {
        self.now += 700;
        for _ in 0..2 {
            self.settle(&[A, B]);
            self.housekeeping();
        }
    }
}

// proves [AV-Q5]
#[test]
fn a_host_gets_an_address_of_a_pool_when_nobody_can_have_it() {
    let mut cluster = Cluster::new();
    assert!(is_bound(cluster.bind(A, "10.0.0.1", 1)));
    cluster.change(vec![host("printer", &[7], &["10.0.0.1", "10.0.0.2", "10.0.0.99"])]);
    // Its owner may just have offered it.
    assert_eq!(cluster.command(A, own("10.0.0.2", 7)), refused(Refusal::Disowned));
    assert_eq!(cluster.bind(A, "10.0.0.2", 2), refused(Refusal::ReservedForAnother));
    // No client ever had an address outside the pools.
    assert!(is_bound(cluster.command(B, own("10.0.0.99", 7))));
    // The client that has the address keeps it until its lease is over, and may not renew.
    assert_eq!(cluster.bind(A, "10.0.0.1", 1), refused(Refusal::ReservedForAnother));
    assert_eq!(cluster.command(A, own("10.0.0.1", 7)), refused(Refusal::HeldByAnother));
    cluster.pass();
    for address in ["10.0.0.1", "10.0.0.2"] {
        assert_eq!(cluster.owner(address), Some(Ownership::Reserved));
        assert!(is_bound(cluster.command(B, own(address, 7))), "{address}");
    }
}

// proves [AV-Q5]
#[test]
fn an_address_that_a_host_loses_waits_as_after_any_end() {
    let mut cluster = Cluster::new();
    cluster.change(vec![host("printer", &[7], &["10.0.0.2", "10.0.0.3"])]);
    cluster.pass();
    assert!(is_bound(cluster.command(A, own("10.0.0.2", 7))));
    cluster.change(vec![gone("printer")]);
    assert_eq!(cluster.state("10.0.0.2"), Some(BindingState::Reset));
    for address in ["10.0.0.2", "10.0.0.3"] {
        // An isolated member may give the other address to the old client, too.
        assert!(matches!(cluster.owner(address), Some(Ownership::Disowned { last: None, .. })));
        assert!(!is_bound(cluster.bind(A, address, 2)), "{address}");
    }
    cluster.pass();
    for address in ["10.0.0.2", "10.0.0.3"] {
        let Some(Ownership::Owned(owner)) = cluster.owner(address) else {
            panic!("{address} has no owner")
        };
        assert!(is_bound(cluster.bind(owner, address, 2)), "{address}");
    }
}

#[test]
fn the_keys_of_a_host_are_one_machine() {
    let mut cluster = Cluster::new();
    cluster.change(vec![host("laptop", &[7, 8], &["10.0.0.99"])]);
    assert!(is_bound(cluster.command(A, own("10.0.0.99", 7))));
    assert!(is_bound(cluster.command(B, own("10.0.0.99", 8))), "the other card of the machine");
    // A key is added, and one that the holder does not need is removed: nothing ends.
    cluster.change(vec![host("laptop", &[7, 8, 9], &["10.0.0.99"])]);
    cluster.change(vec![host("laptop", &[8], &["10.0.0.99"])]);
    assert_eq!(cluster.state("10.0.0.99"), Some(BindingState::Active));
    cluster.change(vec![host("laptop", &[9], &["10.0.0.99"])]);
    assert_eq!(cluster.state("10.0.0.99"), Some(BindingState::Reset));
}

/// A host with the hardware address of this client, and the circuit that it is behind.
fn line(name: &str, client: u8, address: &str) -> HostChange {
    let mut change = host(name, &[client], &[address]);
    let host = change.host.as_mut().expect("it has one");
    host.keys = Box::new([key(client), circuit()]);
    change
}

fn circuit() -> ReservationKey {
    ReservationKey::CircuitId(b"eth 1"[..].into())
}

#[test]
fn another_device_of_the_line_does_not_take_the_address() {
    let mut cluster = Cluster::new();
    cluster.change(vec![line("home", 7, "10.0.0.99")]);
    assert!(is_bound(cluster.command(A, own("10.0.0.99", 7))));
    let neighbour = || bind_by("10.0.0.99", 8, Some(circuit()));
    assert_eq!(cluster.command(B, neighbour()), refused(Refusal::HeldByAnother));
    cluster.done(A, Command::Reset { address: ip("10.0.0.99") });
    assert_eq!(cluster.command(B, neighbour()), refused(Refusal::NotYetFree));
}

// proves [AV-Q5]
#[test]
fn a_key_of_another_device_counts_when_everybody_knows_it() {
    let mut cluster = Cluster::new();
    cluster.change(vec![host("home", &[7], &["10.0.0.99"])]);
    // An isolated member may give the address to its only client from here on.
    cluster.change(vec![line("home", 7, "10.0.0.99")]);
    let neighbour = || bind_by("10.0.0.99", 8, Some(circuit()));
    assert_eq!(cluster.command(B, neighbour()), refused(Refusal::Disowned));
    cluster.pass();
    assert!(is_bound(cluster.command(B, neighbour())));
}

#[test]
fn two_hosts_exchange_their_addresses_in_one_change() {
    let mut cluster = Cluster::new();
    let hosts = |one, other| vec![host("a", &[7], &[one]), host("b", &[8], &[other])];
    cluster.change(hosts("10.0.0.98", "10.0.0.99"));
    assert!(is_bound(cluster.command(A, own("10.0.0.98", 7))));
    let alone = command(vec![host("a", &[7], &["10.0.0.99"])]);
    assert_eq!(cluster.command(A, alone), refused(Refusal::HostAddressTaken));
    assert_eq!(cluster.state("10.0.0.98"), Some(BindingState::Active));
    cluster.change(hosts("10.0.0.99", "10.0.0.98"));
    assert_eq!(cluster.state("10.0.0.98"), Some(BindingState::Reset));
    cluster.pass();
    assert!(is_bound(cluster.command(A, own("10.0.0.99", 7))));
    assert!(is_bound(cluster.command(B, own("10.0.0.98", 8))));
}

#[test]
fn an_address_counts_while_it_is_in_a_subnet() {
    let mut cluster = Cluster::new();
    let red = |changes: &mut HostChange| {
        changes.host.as_mut().expect("it has one").vpn = vpn("red").number();
    };
    let mut change = host("meter", &[7], &["10.0.0.99"]);
    red(&mut change);
    cluster.change(vec![change]);
    assert_eq!(cluster.command(A, own("10.0.0.99%red", 7)), refused(Refusal::NoPool));
    cluster.configure(&["10.0.0.1-10.0.0.8", "10.0.0.1-10.0.0.8%red"], &[]);
    assert!(is_bound(cluster.command(A, own("10.0.0.99%red", 7))));
    cluster.configure(POOL, &[]);
    assert_eq!(cluster.state("10.0.0.99%red"), Some(BindingState::Reset));
    // An address is reserved in one place only.
    cluster.change(vec![host("printer", &[8], &["10.0.0.98"])]);
    let revision = cluster.table.globals().settings.revision;
    let both = Box::new(settings(POOL, &[("10.0.0.98", 9)]));
    let configure = Command::Configure { replaces_revision: revision, settings: both };
    assert_eq!(cluster.command(A, configure), refused(Refusal::HostAddressTaken));
    cluster.configure(POOL, &[("10.0.0.97", 9)]);
    let change = command(vec![host("scanner", &[10], &["10.0.0.97"])]);
    assert_eq!(cluster.command(A, change), refused(Refusal::HostAddressTaken));
}

// proves [AV-I1]
#[test]
fn a_change_that_may_be_committed_permits_nothing() {
    let mut cluster = Cluster::new();
    cluster.change(vec![host("a", &[7], &["10.0.0.99"]), host("b", &[8], &["10.0.0.98"])]);
    let mut narrowing = Narrowing::default();
    narrowing.by_log(&[command(vec![host("a", &[9], &["10.0.0.2"])])]);
    let allows = |address, number| {
        narrowing.allows(Claim::ipv4(ip(address), &client(number), None), &cluster.table)
    };
    assert!(!allows("10.0.0.99", 7), "the host may have another client now");
    assert!(allows("10.0.0.98", 8));
    let lets_go = |address| narrowing.lets_go(ip(address), &cluster.table.globals().spaces);
    assert!(lets_go("10.0.0.2") && !lets_go("10.0.0.3"));
}
