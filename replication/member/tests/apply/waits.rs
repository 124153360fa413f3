//! Tests of waits that become shorter: by a smaller MCLT, or by an operator.

use super::*;

/// The usual cluster, in version 7.
fn cluster() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.done(A, Command::RaiseVersion { version: Version(7) });
    cluster
}

impl Cluster {
    fn configure_mclt(&mut self, mclt_seconds: u32) {
        let replaces_revision = self.table.globals().settings.revision;
        let usual = settings(&["10.0.0.1-10.0.0.8"], &[]);
        let settings = Box::new(Settings { mclt_seconds, mclt_max_seconds: mclt_seconds, ..usual });
        self.done(A, Command::Configure { replaces_revision, settings });
    }

    /// Returns the largest MCLT after these members have settled everything.
    fn largest_mclt(&mut self, settled: &[MemberId]) -> u32 {
        (0..3).for_each(|_| self.settle(settled));
        self.table.globals().settings.mclt_max_seconds
    }
}

// proves [AV-Q12]
#[test]
fn the_largest_mclt_falls_when_no_server_can_use_it() {
    let mut cluster = cluster();
    cluster.configure_mclt(600);
    assert!(cluster.table.awaits_settling());
    assert_eq!(cluster.largest_mclt(&[A]), 3600, "B may be isolated");
    assert_eq!(cluster.largest_mclt(&[A, B]), 600);
    assert!(!cluster.table.awaits_settling());

    cluster.done(A, Command::ContactLost { member: B });
    cluster.configure_mclt(60);
    cluster.now += 600;
    assert_eq!(cluster.largest_mclt(&[A]), 600, "B has authority by the larger one");
    cluster.now += 11;
    assert_eq!(cluster.largest_mclt(&[A]), 60);
}

// proves [AV-Q12]
#[test]
fn an_mclt_that_format_6_has_lowered_falls_after_the_upgrade() {
    let mut cluster = Cluster::new();
    cluster.configure_mclt(600);
    assert_eq!(cluster.largest_mclt(&[A, B]), 3600);
    cluster.done(A, Command::RaiseVersion { version: Version(7) });
    assert_eq!(cluster.largest_mclt(&[A, B]), 600);
}

// proves [AV-Q12]
#[test]
fn a_new_cluster_has_the_mclt_of_its_first_configuration() {
    let mut cluster = Cluster { table: ReferenceTable::default(), index: 0, now: 1_000_000 };
    cluster.done(A, Command::RaiseVersion { version: Version(7) });
    cluster.configure_mclt(8);
    assert_eq!(cluster.table.globals().settings.mclt_max_seconds, 8);
}

impl Cluster {
    /// The command for the present promise of an address.
    fn vacating(&self, address: &str) -> Command {
        let Binding { address, client, cltt, .. } = self.table.binding(ip(address)).expect("one");
        Command::Vacate { address: *address, client: client.clone(), cltt: *cltt }
    }
}

// proves [AV-W1]
#[test]
fn a_vacated_address_is_free_as_soon_as_every_server_knows() {
    let address = ip("10.0.0.1");
    let decline =
        Command::Decline { address, client: client(1), base_index: 99, quarantine_seconds: 9000 };
    for before in [None, Some(Command::Reset { address }), Some(decline)] {
        let mut cluster = cluster();
        assert!(is_bound(cluster.bind(A, "10.0.0.1", 1)));
        before.into_iter().for_each(|command| cluster.done(A, command));
        let vacate = cluster.vacating("10.0.0.1");
        cluster.done(B, vacate.clone());
        cluster.settle(&[A]);
        cluster.housekeeping();
        assert_eq!(cluster.bind(A, "10.0.0.1", 2), refused(Refusal::NotYetFree), "B may renew");
        cluster.settle(&[B]);
        cluster.housekeeping();
        assert!(is_bound(cluster.bind(A, "10.0.0.1", 2)));
        assert_eq!(cluster.command(B, vacate), refused(Refusal::NoSuchBinding), "a late copy");
        assert_eq!(invariants::events_follow_leases(&cluster.table), Ok(()));
    }
}

// proves [AV-W1]
#[test]
fn a_promise_that_the_operator_was_not_shown_is_not_vacated() {
    let mut cluster = cluster();
    assert!(is_bound(cluster.bind(A, "10.0.0.1", 1)));
    let vacate = cluster.vacating("10.0.0.1");
    cluster.now += 1;
    assert!(is_bound(cluster.bind(B, "10.0.0.1", 1)));
    assert_eq!(cluster.command(A, vacate), refused(Refusal::PromisedSince));
    assert_eq!(cluster.state("10.0.0.1"), Some(BindingState::Active));
}
