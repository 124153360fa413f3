//! The promise to an identity whose lease was transferred.

use super::*;

fn upgraded() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.done(A, Command::RaiseVersion { version: Version(8) });
    let mut settings = Box::new(settings(&["10.0.1.0-10.0.64.255"], &[]));
    settings.subnets[0].prefix.len = 16;
    let replaces_revision = cluster.table.globals().settings.revision;
    cluster.done(A, Command::Configure { replaces_revision, settings });
    cluster
}

/// The promise of one of A's addresses to an identity of a device.
fn lease(number: u32, identity: u8, circuit: u8) -> Box<Bind> {
    let Command::Bind(mut bind) = bind("10.0.1.0", identity) else { unreachable!() };
    bind.address = LeaseKey::new(bind.address.vpn, bind.address.number() + number);
    bind.hardware = hardware(1);
    bind.details = replication_ledger::Details::relayed([1, 1, circuit][..].into());
    bind
}

impl Cluster {
    fn grant(&mut self, bind: Box<Bind>) {
        assert!(is_bound(self.command(A, Command::Bind(bind))));
    }

    fn transfer(&mut self, bind: Box<Bind>) {
        assert!(is_bound(self.command(A, Command::Transfer { bind, base_index: self.index })));
    }

    /// Applies many commands as one entry, without the slow checks of the invariants.
    fn commands(&mut self, commands: impl Iterator<Item = Command>) -> Vec<Outcome> {
        self.index += 1;
        let (sequence, commands) = (self.index, commands.collect());
        let proposals = vec![Proposal { member: A, session: Session(1), sequence, commands }];
        let batch = Batch { log_time: LogTime::of(time(self.now)), proposals };
        apply(&mut self.table, self.index, batch).remove(0)
    }
}

fn release(bind: &Bind) -> Command {
    Command::Release { address: bind.address, client: bind.client.clone(), base_index: u64::MAX }
}

// proves [AV-Q13]
#[test]
fn any_number_of_replaced_leases_outlast_a_release() {
    let (mut cluster, transferred, others) = (upgraded(), 0..5_000, 5_000..5_100);
    let transfer = |number| Command::Transfer { bind: lease(number, 2, 1), base_index: u64::MAX };
    cluster.commands((0..others.end).map(|number| Command::Bind(lease(number, 1, 1))));
    cluster.commands(transferred.clone().map(transfer));
    for (numbers, identity, count) in [(transferred, 2, 0), (others, 1, 1)] {
        let outcomes = cluster.commands(numbers.map(|number| release(&lease(number, identity, 1))));
        assert!(outcomes.iter().all(|outcome| *outcome == Outcome::Done { count }));
    }
}

// proves [AV-Q13]
#[test]
fn a_replaced_promise_outlasts_a_reset_a_shorter_lease_and_a_move() {
    let (mut cluster, address) = (upgraded(), ip("10.0.1.0"));
    let until = |cluster: &Cluster| cluster.table.binding(address).map(|it| it.until);
    let short = |circuit| Box::new(Bind { lease_seconds: 5, ..*lease(0, 2, circuit) });
    cluster.grant(lease(0, 1, 1));
    let promised = until(&cluster);
    cluster.done(A, Command::Reset { address });
    cluster.transfer(short(1));
    cluster.grant(short(2));
    cluster.command(A, release(&short(2)));
    assert_eq!(until(&cluster), promised);
}

// proves [AV-Q13]
#[test]
fn the_same_port_of_a_relay_agent_outside_the_subnet_is_another_line() {
    let mut cluster = upgraded();
    let via = |identity, relay| Box::new(Bind { giaddr: ip(relay).ip, ..*lease(0, identity, 1) });
    cluster.grant(via(1, "10.0.0.1"));
    let transfer = Command::Transfer { bind: via(2, "192.0.2.1"), base_index: cluster.index };
    assert_eq!(cluster.command(A, transfer), refused(Refusal::HeldByAnother));
}

// proves [AV-W4]
#[test]
fn conflicts_of_any_number_of_transfers_are_counted_in_bounded_lists() {
    let (mut cluster, numbers) = (upgraded(), 0..4_200);
    cluster.done(A, Command::RaiseVersion { version: Version(9) });
    let transfer = |number| Command::Transfer { bind: lease(number, 2, 1), base_index: u64::MAX };
    let report = |number| Command::ReportConflict(lease(number, 1, 1));
    cluster.commands((0..=numbers.end).map(|number| Command::Bind(lease(number, 1, 1))));
    cluster.commands(numbers.clone().map(transfer));
    cluster.commands(numbers.clone().map(report));
    // The first of these has left the list, and the second lease only shares a slot.
    let again = [report(1_000), Command::ReportConflict(lease(numbers.end, 3, 1))];
    assert_eq!(cluster.commands(again.into_iter()), vec![Outcome::Done { count: 0 }; 2]);
    let globals = cluster.table.globals();
    let lengths = (globals.conflict_events.len(), globals.open_conflicts.len());
    assert_eq!((globals.conflicts, lengths), (4_200, (256, 4_096)));
}
