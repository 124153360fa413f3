//! Devices that all have the MAC address of their modem, which has a reservation.

use super::reserved::{card, host};
use super::*;
use replication_ledger::{MacSource, Merged, RelayPath};
use replication_member::plan_merges;

const MODEM: u8 = 7;
const RESERVED: &str = "200::/48";

fn reading(source: MacSource) -> Settings {
    let mut settings = settings6(56);
    settings.ipv6.subnets[0].clients.mac_from = vec![MacSource::Relay, source];
    settings
}

impl Cluster {
    fn with_modem(settings: Settings) -> Cluster {
        let mut cluster = Cluster::with_ipv6(settings);
        cluster.done(A, Command::RaiseVersion { version: Version(8) });
        cluster.done(A, host(card(MODEM), prefix(RESERVED)));
        cluster
    }

    /// The request of a device for which the relay agent sends the modem's address in `source`.
    fn behind_modem(&self, duid: u8, source: MacSource) -> Bind {
        let option: &[u8] = match source {
            MacSource::DocsisCmts => &[0, 17, 0, 14, 0, 0, 0x11, 0x8b, 4, 2, 0, 6],
            MacSource::RemoteId => &[0, 37, 0, 10, 0, 0, 0, 9],
            _ => &[0, 79, 0, 8, 0, 1],
        };
        let (mac, interface_id) = (hardware(MODEM), [0, 18, 0, 1, 1]);
        let layer = [&[12][..], &[0; 33], &interface_id, option, mac.octets()].concat();
        let sender = "[2001:db8:1::1]:547".parse().expect("an address");
        let bind = self.bind6(prefix(RESERVED), duid);
        let mut details = bind.details.v6().expect("a prefix").clone();
        details.device.set_path(RelayPath::new(sender, &layer).expect("a short path"));
        let bind = Bind::ipv6(bind.address, bind.client, mac, details);
        Bind { reservation: Some(card(MODEM)), ..bind }
    }
}

// proves [AV-Q15]
#[test]
fn the_second_device_is_refused_even_after_the_source_is_removed() {
    for source in [MacSource::DocsisCmts, MacSource::RemoteId] {
        let mut cluster = Cluster::with_modem(reading(source));
        let [first, second] = [1, 2].map(|duid| cluster.behind_modem(duid, source));
        assert!(is_bound(cluster.command(A, promise(first))));
        assert_eq!(cluster.command(B, promise(second)), refused(Refusal::HeldByAnother));
        cluster.change_to(settings6(56));
        let modem = cluster.behind_modem(3, MacSource::Relay);
        assert_eq!(cluster.alone(&[], modem.clone()), Err(Refusal::HeldByAnother));
        assert_eq!(cluster.grant6(modem), refused(Refusal::HeldByAnother));
    }
}

// proves [AV-Q13] [AV-Q15]
#[test]
fn a_lease_changes_its_duid_only_by_a_transfer_between_observed_addresses() {
    use MacSource::{DocsisCmts, Relay};
    for sources in [[Relay, DocsisCmts], [DocsisCmts, Relay], [DocsisCmts; 2], [Relay; 2]] {
        let mut cluster = Cluster::with_modem(reading(DocsisCmts));
        assert!(is_bound(cluster.grant6(cluster.behind_modem(1, sources[0]))));
        let second = cluster.behind_modem(2, sources[1]);
        assert_eq!(cluster.grant6(second.clone()), refused(Refusal::HeldByAnother));
        let transfer = Command::Transfer { bind: Box::new(second), base_index: cluster.index };
        assert_eq!(is_bound(cluster.command(A, transfer)), sources == [Relay; 2]);
    }
}

// proves [AV-I2] [AV-Q15]
#[test]
fn an_isolated_server_only_renews() {
    let mut cluster = Cluster::with_modem(reading(MacSource::RemoteId));
    let [first, second] = [1, 2].map(|duid| cluster.behind_modem(duid, MacSource::RemoteId));
    assert_eq!(cluster.alone(&[], first.clone()), Err(Refusal::NotWhileIsolated));
    let (gate, now) = isolated(&cluster, Narrowing::default());
    assert!(!gate.view(&cluster.table).may_offer(first.claim(), now.lease));
    assert!(is_bound(cluster.grant6(first.clone())));
    assert_eq!(cluster.alone(&[], first), Ok(()));
    assert_eq!(cluster.alone(&[], second), Err(Refusal::HeldByAnother));
}

// proves [AV-Q15]
#[test]
fn a_new_source_waits_until_every_server_knows_it() {
    let mut cluster = Cluster::with_modem(settings6(56));
    let change = [cluster.configuring(reading(MacSource::RemoteId))];
    let modem = cluster.behind_modem(1, MacSource::Relay);
    assert_eq!(cluster.alone(&[], modem.clone()), Ok(()));
    assert_eq!(cluster.alone(&change, modem), Err(Refusal::NotWhileIsolated));
    cluster.change_to(reading(MacSource::RemoteId));
    let router = cluster.behind_modem(2, MacSource::RemoteId);
    cluster.go_on(1, &[A]);
    assert_eq!(cluster.grant6(router.clone()), refused(Refusal::Disowned));
    cluster.go_on(1, &[A, B]);
    cluster.change_to(reading(MacSource::DocsisCmts));
    assert!(is_bound(cluster.grant6(router)));
}

// proves [AV-Q15]
#[test]
fn the_merge_of_another_device_is_a_conflict() {
    let [mut lost, mut cluster] = [1, 2].map(|_| Cluster::with_modem(reading(MacSource::RemoteId)));
    let [first, second] = [1, 2].map(|duid| cluster.behind_modem(duid, MacSource::RemoteId));
    assert!(is_bound(lost.grant6(first.clone())) && is_bound(cluster.grant6(second)));
    let (mut gate, now) = isolated(&lost, Narrowing::default());
    let renewal = gate.promise(5, &lost.table, &promise(first), now, PromiseLimit::Open);
    let record = renewal.expect("a renewal").expect("a record").record;
    let merge = plan_merges(vec![record], 0, now).remove(0);
    assert_eq!(cluster.command(A, merge), Outcome::Merged(Merged::Conflict));
}

// proves [AV-Q13] [AV-Q15]
#[test]
fn a_merged_renewal_does_not_undo_a_transfer() {
    let mut cluster = Cluster::with_modem(reading(MacSource::RemoteId));
    let [old, new] = [1, 2].map(|duid| cluster.behind_modem(duid, MacSource::Relay));
    assert!(is_bound(cluster.grant6(old.clone())));
    let (mut gate, now) = isolated(&cluster, Narrowing::default());
    let renewal = gate.promise(5, &cluster.table, &promise(old), now, PromiseLimit::Open);
    let record = renewal.expect("a renewal").expect("a record").record;
    let transfer = Command::Transfer { bind: Box::new(new.clone()), base_index: cluster.index };
    assert!(is_bound(cluster.command(A, transfer)));
    cluster.go_on(10, &[A]);
    let merge = plan_merges(vec![record], 0, now).remove(0);
    assert_eq!(cluster.command(A, merge), Outcome::Merged(Merged::Active));
    assert!(is_bound(cluster.grant6(new)));
}
