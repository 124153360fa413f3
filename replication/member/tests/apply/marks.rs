//! Tests of the marks from which a member may have proposed promises.

use super::*;
use replication_ledger::{AddressRange, stable_hash_64};
use replication_member::{Marks, Undecided};

/// Server A with half of a pool of 250 addresses, and the marks on its disk.
struct Server {
    cluster: Cluster,
    marks: Marks,
    on_disk: Vec<KeyRange>,
    writes: usize,
}

impl Server {
    fn new() -> Server {
        let mut cluster = Cluster::new();
        cluster.configure(&["10.0.0.1-10.0.0.250"], &[]);
        cluster.settle(&[A, B]);
        cluster.housekeeping();
        Server { cluster, marks: Marks::load(A, Vec::new()), on_disk: Vec::new(), writes: 0 }
    }

    fn free(&self) -> Vec<LeaseKey> {
        let all = (1..=250).map(|host| ip(&format!("10.0.0.{host}")));
        let table = &self.cluster.table;
        all.filter(|it| table.next_free(A, KeyRange::one(*it)).is_some()).collect()
    }

    fn is_marked(&self, address: LeaseKey) -> bool {
        self.on_disk.iter().any(|range| range.contains(address))
    }

    fn propose(&mut self, address: LeaseKey) -> (Undecided, Command) {
        let command = bind(&address.ip.to_string(), address.ip.octets()[3]);
        let marking = self.marks.mark(std::slice::from_ref(&command), &self.cluster.table);
        let marking = marking.expect("the address is free");
        if let Some(all) = marking.write {
            (self.on_disk, self.writes) = (all, self.writes + 1);
            assert!(self.marks.written(marking.proposal));
        }
        assert!(self.is_marked(address));
        (marking.proposal, command)
    }
}

// proves [AV-Q8]
#[test]
fn marks_bar_at_most_an_eighth_of_the_free_addresses_and_every_undecided_one() {
    for step in [1, 37] {
        let mut server = Server::new();
        let undecided = server.free()[0];
        server.propose(undecided);
        for client in 0..60 {
            let free = &server.free()[1..];
            let (proposal, command) = server.propose(free[client * (step - 1) % free.len()]);
            server.cluster.command(A, command);
            server.marks.decided(proposal);
            let barred = server.free().into_iter().filter(|it| server.is_marked(*it)).count();
            assert!(barred - 1 <= server.free().len() / 8, "{barred} after client {client}");
            assert!(server.is_marked(undecided));
        }
        assert!(step > 1 || server.writes <= 15, "{} writes for 60 clients", server.writes);
    }
}

// proves [AV-Q8]
#[test]
fn marks_from_before_a_crash_stay_until_the_member_has_returned() {
    let mut server = Server::new();
    let free = server.free();
    server.propose(free[0]);
    let barred = server.on_disk.clone();
    server.marks = Marks::load(A, barred.clone());
    server.propose(free[100]);
    assert!(server.is_marked(free[0]));
    assert_eq!(server.marks.barred_ranges(), barred);

    let commands = [bind(&free[50].ip.to_string(), 1)];
    let mut mark = || server.marks.mark(&commands, &server.cluster.table).expect("it is free");
    let (first, second) = (mark(), mark());
    assert!(first.write.is_some() && second.write.is_some(), "the first is not on the disk yet");
    server.marks.returned();
    assert_eq!(server.marks.barred_ranges(), []);
    assert!(!server.marks.written(second.proposal), "the marks may be deleted by now");
}

const POOLS: usize = 500;

pub(super) fn configure_pools(cluster: &mut Cluster, count: usize) -> Vec<KeyRange> {
    let pools = (0..count).map(|number| {
        let [high, low] = (number as u16).to_be_bytes();
        AddressRange { first: [10, high, low, 1].into(), last: [10, high, low, 250].into() }
    });
    let prefix = Prefix { address: [10, 0, 0, 0].into(), len: 8 };
    let subnet = Subnet { pools: pools.collect(), ..Subnet::new(prefix) };
    let pools: Vec<KeyRange> = subnet.pools.iter().copied().map(KeyRange::global).collect();
    let settings = Box::new(Settings { subnets: vec![subnet], ..Settings::default() });
    let replaces_revision = cluster.table.globals().settings.revision;
    cluster.done(A, Command::Configure { replaces_revision, settings });
    pools
}

fn server_with_many_pools() -> (Server, Vec<KeyRange>) {
    let mut cluster = Cluster::new();
    let pools = configure_pools(&mut cluster, POOLS);
    cluster.settle(&[A, B]);
    for _ in 0..8 {
        for grant in plan_grants(&cluster.table, &[]) {
            cluster.apply_unchecked(W, Session(1), grant);
        }
    }
    (Server { cluster, marks: Marks::load(A, Vec::new()), on_disk: Vec::new(), writes: 0 }, pools)
}

// proves [AV-Q8]
#[test]
fn the_windows_of_a_removed_pool_are_dropped_within_two_writes_for_500_pools() {
    let (mut server, pools) = server_with_many_pools();
    // An address far from the beginning of a pool is in no window, so it needs a write.
    let first_client = |server: &mut Server, pool: &KeyRange| {
        let table = &server.cluster.table;
        let descending = (pool.first.to_bits()..=pool.last.to_bits()).rev();
        let mut free =
            descending.filter_map(|ip| table.next_free(A, KeyRange::one(pool.at(ip.into()))));
        let address = free.next().expect("A has addresses there");
        let (proposal, _) = server.propose(address);
        server.marks.decided(proposal);
        address
    };
    let marked = Vec::from_iter(pools[2..].iter().map(|pool| first_client(&mut server, pool)));
    let (removed, kept) = marked.split_last().expect("there are pools");
    assert!(server.is_marked(*removed));

    configure_pools(&mut server.cluster, POOLS - 1);
    for pool in &pools[..2] {
        first_client(&mut server, pool);
    }
    assert!(!server.is_marked(*removed));
    assert!(kept.iter().all(|address| server.is_marked(*address)));
}

// proves [AV-Q8]
#[test]
fn one_write_serves_many_pools() {
    let (mut server, pools) = server_with_many_pools();
    let serve = |server: &mut Server, client: usize| {
        let pool = pools[stable_hash_64(client.to_be_bytes()) as usize % POOLS];
        let address =
            server.cluster.table.next_free(A, pool).expect("A has addresses in each pool");
        let (proposal, command) = server.propose(address);
        assert!(is_bound(server.cluster.apply_unchecked(A, Session(1), command)));
        server.marks.decided(proposal);
    };
    (0..6 * POOLS).for_each(|client| serve(&mut server, client));
    assert!(server.writes <= 60, "{} writes for the first 3,000 clients", server.writes);
    server.writes = 0;
    (6 * POOLS..12 * POOLS).for_each(|client| serve(&mut server, client));
    assert!(server.writes <= 30, "{} writes for 3,000 clients", server.writes);
    for pool in &pools {
        let free_in = |range| server.cluster.table.free_count(A, range);
        let marked = server.on_disk.iter().filter_map(|range| range.intersection(pool));
        assert!(marked.map(free_in).sum::<u64>() <= free_in(*pool) / 8 + 1, "{pool:?}");
    }
}

// proves [AV-Q8]
#[test]
fn unused_pools_do_not_keep_displacing_the_windows_of_used_ones() {
    const POOLS_MAX: usize = 16_384;
    let mut cluster = Cluster::new();
    let pools = configure_pools(&mut cluster, POOLS_MAX + 50);
    let marks = Marks::load(A, Vec::new());
    let mut server = Server { cluster, marks, on_disk: Vec::new(), writes: 0 };
    let mut writes_for_the_last_pools = || {
        server.writes = 0;
        for pool in &pools[POOLS_MAX..] {
            let address = server.cluster.table.next_free(A, *pool).expect("A has addresses there");
            let (proposal, _) = server.propose(address);
            server.marks.decided(proposal);
        }
        assert!(server.on_disk.len() <= POOLS_MAX + 1);
        server.writes
    };
    let writes = [(); 3].map(|()| writes_for_the_last_pools());
    assert_eq!(writes[2], 0, "{writes:?}");
}
