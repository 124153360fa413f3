//! Tests of what follows a lossy recovery. The lost members may have had the same pools
//! before, and may have promised their addresses, unseen by the survivor.

use super::*;
use replication_ledger::{LossyRecovery, PartnerDown, waits_for_unseen};
use replication_member::plan_assertion;

const C: MemberId = MemberId(4);

// proves [AV-Q5]
#[test]
fn a_pool_that_the_survivor_never_saw_is_not_given_out_at_once() {
    const DAY: u32 = 86_400;
    for authority_over in [false, true] {
        let mut cluster = Cluster::new();
        let (name, role) = ("member-4".to_owned(), Role::Server);
        cluster
            .done(A, Command::Enroll { member: C, name, role, server_identifier: None, key: None });
        cluster.done(A, Command::ContactRestored { member: C, session: Session(1) });
        let lossy = Some(LossyRecovery { lease_seconds_max: DAY, authority_over });
        let table = &cluster.table;
        let assertion = plan_assertion(table, table, A, &[], &[], lossy).expect("A is a server");
        cluster.done(A, Command::AssertPartnerDown(Box::new(assertion)));
        cluster.now += 60;
        // The lost members may have had this configuration, and may have promised all of these
        // addresses.
        let pools = ["10.0.0.1-10.0.0.8", "10.0.0.101-10.0.0.108"];
        cluster.configure(&pools, &[("10.0.0.200", 9)]);
        assert!(waits_for_unseen(cluster.table.globals()));
        assert_eq!(cluster.bind(A, "10.0.0.101", 1), refused(Refusal::Disowned));
        let reserved = bind_by("10.0.0.200", 9, Some(ReservationKey::Hardware(hardware(9))));
        assert_eq!(cluster.command(A, reserved.clone()), refused(Refusal::Disowned));
        cluster.now += u64::from(DAY) + 10;
        for _ in 0..3 {
            cluster.settle(&[A]);
            cluster.housekeeping();
        }
        assert!(is_bound(cluster.bind(A, "10.0.0.101", 1)));
        assert!(is_bound(cluster.command(A, reserved)));
    }
}

/// A reservation by circuit-id fits every device on the line.
#[test]
fn an_address_of_a_line_waits_for_what_the_survivor_never_saw() {
    const DAY: u32 = 86_400;
    let mut cluster = Cluster::new();
    let circuit = ReservationKey::CircuitId(vec![7].into());
    let mut settings = settings(&["10.0.0.1-10.0.0.8"], &[("10.0.0.98", 9)]);
    settings.subnets[0].reservations.push(Reservation::new(circuit.clone(), [10, 0, 0, 99].into()));
    let configure = Command::Configure { replaces_revision: 1, settings: Box::new(settings) };
    cluster.done(A, configure);
    let lossy = Some(LossyRecovery { lease_seconds_max: DAY, authority_over: false });
    let planned = plan_assertion(&cluster.table, &cluster.table, A, &[], &[], lossy);
    let assertion = Box::new(planned.expect("A is a server"));
    cluster.done(A, Command::AssertPartnerDown(assertion));
    let of_line = bind_by("10.0.0.99", 1, Some(circuit));
    assert_eq!(cluster.command(A, of_line.clone()), refused(Refusal::UnseenPromises));
    let of_device = bind_by("10.0.0.98", 9, Some(ReservationKey::Hardware(hardware(9))));
    assert!(is_bound(cluster.command(A, of_device)));
    cluster.now += u64::from(DAY) + 20;
    cluster.settle(&[A]);
    assert!(is_bound(cluster.command(A, of_line)));
}

/// A pair that was made of the survivor and a new server may lose that one within the wait.
#[test]
fn a_second_partner_down_does_not_end_the_wait_of_a_lossy_one() {
    const DAY: u32 = 86_400;
    let mut cluster = Cluster::new();
    let lossy = Some(LossyRecovery { lease_seconds_max: DAY, authority_over: false });
    let plan = |cluster: &Cluster, lossy| {
        let planned = plan_assertion(&cluster.table, &cluster.table, A, &[], &[], lossy);
        let epoch = cluster.table.globals().epoch + 1;
        Box::new(PartnerDown { epoch, ..planned.expect("A is a server") })
    };
    cluster.done(A, Command::AssertPartnerDown(plan(&cluster, lossy)));
    cluster.now += 3600;
    cluster.done(A, Command::AssertPartnerDown(plan(&cluster, None)));
    cluster.now += u64::from(DAY) - 3700;
    cluster.settle(&[A]);
    assert!(waits_for_unseen(cluster.table.globals()), "the first epoch's promises still run");
    cluster.now += 300;
    cluster.settle(&[A]);
    assert!(!waits_for_unseen(cluster.table.globals()));
    assert!(cluster.table.globals().assertion.is_some_and(|asserted| asserted.lacks_entries));
}

const LOSSY: Option<LossyRecovery> =
    Some(LossyRecovery { lease_seconds_max: 86_400, authority_over: false });

/// The lost members may have committed a renewal in place of these entries.
#[test]
fn an_address_that_only_unconfirmed_entries_free_is_held() {
    let [committed, mut all] = [(); 2].map(|()| {
        let mut cluster = Cluster::new();
        assert!(is_bound(cluster.bind(A, "10.0.0.1", 1)));
        cluster
    });
    let address = ip("10.0.0.1");
    all.done(A, Command::Release { address, client: client(1), base_index: all.index });
    all.settle(&[A, B]);
    all.housekeeping();
    assert!(all.table.is_free(address));
    let assertion = plan_assertion(&committed.table, &all.table, A, &[], &[], LOSSY);
    assert_eq!(assertion.expect("A is a server").set_aside, [KeyRange::one(address)]);
}

/// The lost members may have committed the command, and given the address to another client.
#[test]
fn a_lease_ends_if_the_outcome_of_its_end_is_unknown() {
    let mut cluster = Cluster::new();
    assert!(is_bound(cluster.bind(A, "10.0.0.1", 1)));
    let (address, base_index) = (ip("10.0.0.1"), cluster.index);
    let cltt = cluster.table.binding(address).expect("it is leased").cltt;
    for unknown in [
        Command::Release { address, client: client(1), base_index },
        Command::ReleaseMoved { address, client: client(1), base_index },
        Command::Decline { address, client: client(1), base_index, quarantine_seconds: 60 },
        Command::Reset { address },
        Command::Revoke { address, base_index },
        Command::DeleteLease { address, client: client(1), cltt },
        Command::Vacate { address, client: client(1), cltt },
    ] {
        let (table, unknown) = (&cluster.table, [unknown]);
        let assertion = plan_assertion(table, table, A, &unknown, &[], LOSSY);
        assert_eq!(assertion.expect("A is a server").ended, [address], "{unknown:?}");
    }
}

#[test]
fn a_witness_cannot_be_the_survivor() {
    let mut cluster = Cluster::new();
    let plan = |survivor| plan_assertion(&cluster.table, &cluster.table, survivor, &[], &[], None);
    assert_eq!(plan(W).err(), Some(Refusal::NotServer));
    let assertion = Box::new(PartnerDown { survivor: W, ..plan(A).expect("A is a server") });
    let outcome = cluster.command(A, Command::AssertPartnerDown(assertion));
    assert_eq!(outcome, refused(Refusal::NotServer));
}

// proves [AV-Q11]
#[test]
fn no_import_begins_while_unseen_leases_may_be_active() {
    let mut cluster = Cluster::new();
    let assertion = plan_assertion(&cluster.table, &cluster.table, A, &[], &[], LOSSY);
    cluster.done(A, Command::AssertPartnerDown(Box::new(assertion.expect("A is a server"))));
    let announce = Command::AnnounceImport(vec![KeyRange::one(ip("10.0.0.2"))]);
    assert_eq!(cluster.command(A, announce), refused(Refusal::UnseenPromises));
}
