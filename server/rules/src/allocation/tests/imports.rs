//! Imported leases count toward limits before their first renewal.

use super::keys::{condition, configure, put, subscriber, with_ipv4_limit, with_limit};
use super::site::{Client, Kind, Policy, Site, client, for_each_kind};
use crate::{NetworkIndex, count_toward_limits};
use replication_ledger::*;

/// Returns the lease that another server would have granted to a client.
fn exported(site: &Site, client: Client) -> ImportedLease {
    let mut old = Site::new(site.kind, Policy::default(), Version(9));
    let address = old.obtain(client).expect("a lease");
    let lease = old.fixture.cluster.table.binding(address).expect("a binding").clone();
    let bind = Bind {
        address,
        client: lease.client,
        hardware: lease.hardware,
        lease_seconds: 3600,
        reservation: None,
        giaddr: lease.giaddr,
        details: lease.details,
        classes: LimitedClasses::default(),
        names: RequestedNames::Unsaid,
        is_renewal: false,
    };
    ImportedLease { bind, seen_seconds_ago: 0, is_declined: false }
}

/// Returns the number of limits that the lease counts toward, and whether these are surely all.
fn count(site: &Site, lease: &mut ImportedLease, billing: Option<&Billing>) -> (usize, bool) {
    let table = &site.fixture.cluster.table;
    let index = NetworkIndex::new(&table.globals().settings);
    let is_complete = count_toward_limits(lease, billing, table, &index);
    (lease.bind.classes.numbers().len(), is_complete)
}

fn import(site: &mut Site, lease: ImportedLease) {
    let (cluster, leases) = (&mut site.fixture.cluster, vec![lease]);
    cluster.commit(1, Command::AnnounceImport(AnnouncedImport::ranges_of(&leases)));
    cluster.settle();
    assert_eq!(cluster.commit(1, Command::ImportLeases(leases)), Outcome::Done { count: 1 });
}

fn without_relay_data(mut lease: ImportedLease) -> ImportedLease {
    match &mut lease.bind.details {
        Details::V6(details) => details.device.set_path(RelayPath::default()),
        details => *details = Details::default(),
    }
    lease
}

/// A test that no lease file can answer, and that holds for the clients of these tests.
fn unknowable() -> Condition {
    let mut condition = condition(Field::FqdnHostName, Test::Exists);
    (condition.steps[0].yes, condition.steps[0].no) = (FAILS, HOLDS);
    condition
}

#[test]
fn an_imported_lease_counts_toward_its_key_and_is_renewed() {
    with_limit(1, |site| {
        let mut lease = exported(site, client(1, 1, "a1"));
        let address = lease.bind.address;
        assert_eq!(count(site, &mut lease, None), (1, true));
        import(site, lease);
        assert_eq!(site.obtain(client(2, 2, "a2")), Err("key_limit"));
        assert!(site.obtain(client(3, 3, "b")).is_ok());
        assert_eq!(site.obtain(client(1, 1, "a1")), Ok(address));
    });
}

#[test]
fn an_imported_lease_counts_toward_the_total_of_its_class() {
    for_each_kind(Policy { per_class: Some(1), ..Policy::default() }, |site| {
        let mut outside = exported(site, client(1, 1, "b"));
        assert_eq!(count(site, &mut outside, None), (0, true));
        let mut lease = exported(site, client(1, 1, "a"));
        assert_eq!(count(site, &mut lease, None), (1, true));
        import(site, lease);
        assert_eq!(site.obtain(client(2, 2, "a")), Err("class_limit"));
    });
}

#[test]
fn missing_data_is_unknown_and_not_absent() {
    with_limit(1, |site| {
        // The class has every client without a remote ID.
        configure(site, |settings| {
            let class = &mut settings.classes[0];
            class.addresses_max = Some(9);
            (class.ipv6.addresses.total, class.ipv6.prefixes.total) = (Some(9), Some(9));
        });
        let mut lease = exported(site, client(1, 1, "a"));
        assert_eq!(count(site, &mut lease, None), (2, true));
        assert_eq!(count(site, &mut without_relay_data(lease.clone()), None), (0, false));
        configure(site, |settings| settings.classes[0].condition = unknowable());
        assert_eq!(count(site, &mut lease, None), (0, false));
    });
}

#[test]
fn a_host_supplies_the_class_and_its_address_is_not_counted() {
    with_limit(1, |site| {
        configure(site, |settings| settings.classes[0].condition = unknowable());
        let host = Host { classes: ["cpe".into()].into(), ..subscriber("a") };
        put(site, "flat", Some(host));
        let mut lease = exported(site, client(1, 1, "a"));
        assert_eq!(count(site, &mut lease, None), (1, true));
        let mut reserved = exported(site, client(2, 2, "office"));
        if site.kind != Kind::Ipv4 {
            let prefix = reserved.bind.details.v6().expect("IPv6").prefix;
            let spaces = &site.fixture.cluster.table.globals().spaces;
            reserved.bind.address = spaces.key_of(VpnNumber::GLOBAL, prefix).expect("a key");
        }
        assert_eq!(count(site, &mut reserved, None), (0, true));
    });
}

#[test]
fn billing_supplies_the_class_and_a_key_that_the_client_sends() {
    with_ipv4_limit(1, |site| {
        configure(site, |settings| settings.classes[0].condition = unknowable());
        let billing = |class: &str| Billing { class: class.into(), subclass: Some([2][..].into()) };
        let mut lease = exported(site, client(1, 1, "a"));
        assert_eq!(count(site, &mut lease, Some(&billing("removed"))), (0, false));
        assert_eq!(count(site, &mut lease, Some(&billing("cpe"))), (1, true));
        assert!(lease.bind.classes.contains(ClassNumber::of_key("cpe", None, b"a")));
        let mut bare = without_relay_data(lease);
        assert_eq!(count(site, &mut bare, Some(&billing("cpe"))), (0, false));

        let constant = Operation::Constant([2][..].into());
        let vendor = Operation::Field(Field::Option(60), Slice::default());
        configure(site, |settings| {
            settings.keys[0].value.operations = vec![vendor, constant, Operation::First];
        });
        assert_eq!(count(site, &mut bare, Some(&billing("cpe"))), (1, true));
        import(site, bare);
        assert_eq!(site.obtain(client(2, 2, "b")), Err("key_limit"));
    });
}

#[test]
fn a_second_import_counts_a_lease_unless_its_client_has_moved() {
    for (line, is_counted) in [("a", true), ("b", false)] {
        with_limit(1, |site| {
            let present = exported(site, client(1, 1, line));
            import(site, present);
            let mut lease = exported(site, client(1, 1, "a"));
            count(site, &mut lease, None);
            let number = lease.bind.classes.numbers()[0];
            import(site, lease.clone());
            import(site, lease);
            assert_eq!(site.fixture.cluster.table.held_in_class(number), is_counted.into());
        });
    }
}
