//! Leases of other DHCP servers.

use super::*;
use replication_ledger::{
    AnnouncedImport, Details, Host, HostChange, ImportedLease, LossyRecovery, ReplacedHost,
};
use replication_member::{Narrowing, PromiseLimit, plan_assertion};

fn lease(address: &str, client: u8, seconds: u32) -> ImportedLease {
    let Command::Bind(bind) = bind(address, client) else { unreachable!() };
    let bind = Bind { lease_seconds: seconds, ..*bind };
    ImportedLease { bind, seen_seconds_ago: 100, is_declined: false }
}

fn import(cluster: &mut Cluster, leases: Vec<ImportedLease>) -> Outcome {
    cluster.command(A, Command::ImportLeases(leases))
}

// proves [AV-Q3]
#[test]
fn an_imported_lease_takes_its_address_from_whoever_owns_it() {
    let mut cluster = Cluster::new();
    assert!(is_bound(cluster.bind(A, "10.0.0.1", 1)));
    cluster.configure(&["10.0.0.1-10.0.0.8"], &[("10.0.0.98", 9)]);
    let declined = ImportedLease { is_declined: true, ..lease("10.0.0.3", 3, 300) };
    let leases = vec![
        lease("10.0.0.2", 2, 300),
        // The address is the other server's, which is in contact.
        lease("10.0.0.8", 8, 300),
        declined,
        lease("10.0.0.98", 9, 300),
        // These addresses are in use, reserved for another client, and in no pool.
        lease("10.0.0.1", 7, 300),
        lease("10.0.0.98", 7, 300),
        lease("10.0.0.200", 7, 300),
    ];
    assert_eq!(import(&mut cluster, leases.clone()), Outcome::Done { count: 4 });
    assert_eq!(cluster.bind(B, "10.0.0.8", 1), refused(Refusal::HeldByAnother));
    assert!(is_bound(cluster.bind(A, "10.0.0.8", 8)), "its client renews at any server");
    assert_eq!(cluster.bind(A, "10.0.0.3", 3), refused(Refusal::Declined));
    let until = cluster.table.binding(ip("10.0.0.8")).map(|binding| binding.until);
    assert_eq!(import(&mut cluster, leases).clone(), Outcome::Done { count: 3 });
    assert_eq!(cluster.table.binding(ip("10.0.0.8")).map(|binding| binding.until), until);
    // The client has come back since it declined the address.
    let declined = ImportedLease { is_declined: true, ..lease("10.0.0.8", 8, 86_400) };
    assert_eq!(import(&mut cluster, vec![declined]), Outcome::Done { count: 0 });
    assert_eq!(cluster.table.binding(ip("10.0.0.8")).map(|binding| binding.until), until);
    let binding = cluster.table.binding(ip("10.0.0.2")).expect("it is there");
    assert_eq!(time(cluster.now).millis_since(binding.cltt.log_time()), 100_000);
}

#[test]
fn a_server_without_contact_could_have_given_the_address_away() {
    let mut cluster = Cluster::new();
    cluster.done(A, Command::ContactLost { member: B });
    let outcome = import(&mut cluster, vec![lease("10.0.0.2", 2, 300)]);
    assert_eq!(outcome, refused(Refusal::ServerMissing));
}

#[test]
fn a_lease_of_a_line_is_taken_over_if_the_address_is_reserved_for_the_line() {
    let mut cluster = Cluster::new();
    let key = ReservationKey::RemoteId(b"home"[..].into());
    let host = Host { addresses: Box::new([ip("10.0.0.99").ip]), ..Host::new("home", [key]) };
    let change =
        HostChange { name: "home".into(), replaces: ReplacedHost::Any, host: Some(Box::new(host)) };
    cluster.done(A, Command::ChangeHosts { change: Box::default(), hosts: vec![change] });
    let behind = |option_82: &[u8]| {
        let mut lease = lease("10.0.0.99", 7, 300);
        lease.bind.details = Details::relayed(option_82.into());
        vec![lease]
    };
    assert_eq!(import(&mut cluster, behind(b"\x02\x04away")), Outcome::Done { count: 0 });
    assert_eq!(import(&mut cluster, behind(b"\x02\x04home")), Outcome::Done { count: 1 });
}

/// A cluster in version 7, and an import that is announced in it.
fn announced(leases: &[ImportedLease]) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.done(A, Command::RaiseVersion { version: AnnouncedImport::SINCE });
    cluster.done(A, announcement(leases));
    cluster
}

fn announcement(leases: &[ImportedLease]) -> Command {
    Command::AnnounceImport(AnnouncedImport::ranges_of(leases))
}

#[test]
fn an_announcement_has_exactly_the_addresses_of_its_leases() {
    let addresses = ["10.0.0.3", "10.0.0.1", "10.0.0.5", "10.0.0.2", "10.0.0.2", "10.0.0.4%red"];
    let cluster = announced(&addresses.map(|address| lease(address, 1, 300)));
    let import = &cluster.table.globals().imports[0];
    assert_eq!(import.ranges.len(), 3, "{import:?}");
    assert!(addresses.iter().all(|address| import.contains(ip(address))));
    let others = ["10.0.0.0", "10.0.0.4", "10.0.0.6", "10.0.0.3%red", "10.0.0.5%red"];
    assert!(!others.iter().any(|address| import.contains(ip(address))));
}

// proves [AV-Q11]
#[test]
fn an_import_waits_until_every_server_has_settled_its_announcement() {
    let leases = vec![lease("10.0.0.2", 2, 300), lease("10.0.0.8", 8, 300)];
    let mut cluster = announced(&leases);
    cluster.settle(&[A]);
    assert_eq!(import(&mut cluster, leases.clone()), refused(Refusal::NotSettled));
    cluster.settle(&[B]);
    let others = vec![lease("10.0.0.7", 7, 300)];
    assert_eq!(import(&mut cluster, others), refused(Refusal::NotSettled), "not announced");
    assert!(is_bound(cluster.bind(A, "10.0.0.2", 1)), "with a quorum, the log decides");
    cluster.done(A, announcement(&leases));
    assert_eq!(import(&mut cluster, leases.clone()), Outcome::Done { count: 1 });
    assert_eq!(cluster.table.globals().imports, []);
    assert_eq!(import(&mut cluster, leases), refused(Refusal::NotSettled), "a late copy");
}

// proves [AV-Q11]
#[test]
fn a_lost_or_removed_server_stops_imports_until_its_authority_is_over() {
    for absence in [Command::ContactLost { member: B }, Command::Remove { member: B }] {
        let leases = vec![lease("10.0.0.8", 8, 300)];
        let mut cluster = announced(&leases);
        cluster.done(A, absence);
        cluster.settle(&[A]);
        assert_eq!(import(&mut cluster, leases.clone()), refused(Refusal::NotSettled));
        assert_eq!(cluster.command(A, announcement(&leases)), refused(Refusal::ServerMissing));
        cluster.now += 3_611;
        cluster.done(A, announcement(&leases));
        cluster.settle(&[A]);
        assert_eq!(import(&mut cluster, leases), Outcome::Done { count: 1 });
    }
}

#[test]
fn announcements_are_few_and_expire() {
    let of_host = |host: usize| [lease(&format!("10.0.0.{host}"), 1, 300)];
    let mut cluster = announced(&of_host(0));
    (1..AnnouncedImport::COUNT_MAX).for_each(|host| cluster.done(A, announcement(&of_host(host))));
    assert_eq!(cluster.command(A, announcement(&of_host(200))), refused(Refusal::NotSettled));
    cluster.now += 30;
    cluster.done(A, announcement(&of_host(1)));
    cluster.now += 30;
    cluster.settle(&[A, B]);
    assert_eq!(cluster.table.globals().imports.len(), 1);
    assert_eq!(import(&mut cluster, of_host(2).into()), refused(Refusal::NotSettled));
    assert_eq!(import(&mut cluster, of_host(1).into()), Outcome::Done { count: 1 });
}

// proves [AV-Q10]
#[test]
fn an_import_that_extends_a_lease_counts_as_its_change() {
    let leases = vec![lease("10.0.0.1", 1, 9_000)];
    let mut cluster = announced(&leases);
    assert!(is_bound(cluster.bind(A, "10.0.0.1", 1)));
    cluster.settle(&[A, B]);
    assert_eq!(import(&mut cluster, leases), Outcome::Done { count: 1 });
    let changed_index = cluster.table.binding(ip("10.0.0.1")).map(|it| it.changed_index);
    assert_eq!(changed_index, Some(cluster.index));
}

// proves [AV-Q11]
#[test]
fn an_isolated_server_keeps_announced_addresses_from_new_clients() {
    let leases = [lease("10.0.0.1", 1, 300)];
    let mut unconfirmed = Narrowing::default();
    unconfirmed.by_log([&announcement(&leases)]);
    for (cluster, narrowing) in
        [(announced(&leases), Narrowing::default()), (Cluster::new(), unconfirmed)]
    {
        let (mut gate, now) = isolation::isolated(&cluster, narrowing);
        let offered = gate.view(&cluster.table).next_free(A, range("10.0.0.1", "10.0.0.8"));
        assert_eq!(offered, Some(ip("10.0.0.2")));
        let mut promises = |address| {
            gate.promise(5, &cluster.table, &bind(address, 7), now, PromiseLimit::Open).is_ok()
        };
        assert_eq!((promises("10.0.0.1"), promises("10.0.0.2")), (false, true));
    }
}

// proves [AV-Q11]
#[test]
fn a_survivor_that_may_lack_the_import_sets_its_addresses_aside() {
    let table = announced(&[lease("10.0.0.1", 1, 300)]).table;
    let set_aside =
        |lossy| plan_assertion(&table, &table, A, &[], &[], lossy).expect("a server").set_aside;
    let lossy = LossyRecovery { lease_seconds_max: 600, authority_over: false };
    assert!(set_aside(Some(lossy)).contains(&range("10.0.0.1", "10.0.0.1")));
    assert_eq!(set_aside(None), [], "in a pair, it has every committed entry");
}
