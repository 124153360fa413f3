//! A requestor that asks all servers gets the current record, although a server without contact
//! still reports an earlier one.

use std::net::Ipv4Addr;
use std::time::Duration;

use anyhow::{Result, ensure};
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::{Cluster, has_its_share};
use tests::member::MemberProcess;
use tests::packet::kind;
use tests::packet6::{Packet6, option};
use tests::requestor::sub_option;
use tests::wait::{self, TIMEOUT};

use crate::lineages::{back_up, restore};
use crate::outage_fixture::{
    BULK, OUTAGE, TOLERANCE, UDP4, ask, boot_into_isolation, boot_without_contact, denies_nothing,
    leasequery_reports_within, mac, network, unix_now, wait_for_stored_authority,
};

/// Transactions that are this far apart can always be ordered.
const DISTINCT: Duration = Duration::from_secs(TOLERANCE.unsigned_abs());

/// Returns the clients of both families with this number, on a subscriber line.
fn clients_on(line: &str, number: u32) -> (Client, Client6) {
    let circuit_id = sub_option(1, line.as_bytes());
    let interface_id = (option::INTERFACE_ID, line.into());
    (
        Client { relay_agent: Some(circuit_id), ..Client::new(number) },
        Client6 { relay_options: vec![interface_id], ..Client6::new(number) },
    )
}

/// A subscriber with an IPv4 address, an IPv6 address and a delegated prefix.
struct Subscriber {
    number: u32,
    line: &'static str,
    address: Ipv4Addr,
    reply6: Packet6,
}

impl Subscriber {
    fn connect(cluster: &Cluster, server: usize, number: u32, line: &'static str) -> Result<Self> {
        let (client, client6) = clients_on(line, number);
        let address = client.obtain(&cluster.relay(1, server)?)?.yiaddr;
        let reply6 = client6.obtain(&cluster.relay6(server)?)?;
        Ok(Subscriber { number, line, address, reply6 })
    }

    /// Obtains the same leases on another line.
    fn move_to(&self, cluster: &Cluster, server: usize, line: &'static str) -> Result<Self> {
        let moved = Subscriber::connect(cluster, server, self.number, line)?;
        ensure!(moved.address == self.address && moved.reply6.leases() == self.reply6.leases());
        Ok(moved)
    }

    /// Lets another client rebind these leases, which a resumed server then assigns to it (W4).
    fn pass_to(
        &self,
        cluster: &Cluster,
        server: usize,
        number: u32,
        line: &'static str,
    ) -> Result<Self> {
        let (client, client6) = clients_on(line, number);
        let ack =
            cluster.relay(1, server)?.exchange(&client.request_extension(self.address), TIMEOUT)?;
        ensure!(ack.kind() == kind::ACK, "{ack:?}");
        let reply6 = cluster.relay6(server)?.exchange(&client6.rebind(&self.reply6), TIMEOUT)?;
        ensure!(reply6.leases() == self.reply6.leases(), "{reply6:?}");
        Ok(Subscriber { number, line, address: self.address, reply6 })
    }

    /// Checks that `leasehold leasequery` reports each lease with this client and line if it asks
    /// these servers, both over UDP and in bulk.
    fn is_reported_by(&self, cluster: &Cluster, servers: &[usize]) -> Result<()> {
        let arguments = |place: &dyn Fn(usize) -> String| {
            let each = servers.iter().map(|server| format!("--server {}", place(*server)));
            each.collect::<Vec<_>>().join(" ")
        };
        let udp = arguments(&|server| cluster.members[server].addresses.dhcp.to_string());
        let tcp = arguments(&|server| cluster.members[server].addresses.leasequery.to_string());
        let ipv6 = arguments(&|server| cluster.servers6()[server].to_string());

        let check = |words: &str, lease_column: &str, lease: &str, line_column: &str| {
            let (_, mut records) = ask(&cluster.members[0], words)?;
            records.retain(|record| record[lease_column] == lease);
            let is_current = matches!(&records[..], [record]
                if record["mac"] == mac(self.number) && record[line_column] == self.line);
            ensure!(
                is_current,
                "{words}: not client {} on {}: {records:?}",
                self.number,
                self.line
            );
            Ok(())
        };
        let address = self.address.to_string();
        for words in [format!("{udp} {UDP4} --ip {address}"), format!("{tcp} {BULK}")] {
            check(&words, "ip", &address, "circuit_id")?;
        }
        for lease in [self.reply6.addresses(), self.reply6.prefixes()].concat() {
            let by_address = format!("{ipv6} --source-port 0 --ip {}", lease.address);
            for words in [by_address, format!("{ipv6} {BULK}")] {
                check(&words, "prefix", &lease.to_string(), "interface_id")?;
            }
        }
        Ok(())
    }
}

// proves [AV-T4] [AV-I6]
#[test]
#[ignore = "test-system: keeps a server off for a quarter of a minute"]
fn a_move_wins_over_a_third_server_that_boots_without_contact() -> Result<()> {
    let mut cluster = Cluster::start6(3, false, &network())?;
    has_its_share(&cluster.members[2], 3)?;
    // The server that acknowledges a lease has it on its disk, however soon it is killed.
    let before = unix_now()?;
    let former = wait::until("leases from the third server", TIMEOUT, || {
        Subscriber::connect(&cluster, 2, 1, "old-line").ok()
    })?;
    cluster.members[2].kill()?;
    let connected = before - TOLERANCE..=unix_now()? + TOLERANCE;

    wait::hold(DISTINCT);
    let moved = former.move_to(&cluster, 0, "new-line")?;
    wait::hold(OUTAGE);
    boot_without_contact(&mut cluster, 2)?;
    moved.is_reported_by(&cluster, &[2, 0, 1])?;
    moved.is_reported_by(&cluster, &[0, 1, 2])?;
    former.is_reported_by(&cluster, &[2])?;
    leasequery_reports_within(&cluster, 2, 1, &connected)?;

    cluster.members[2].kill()?;
    cluster.members[2].start()?;
    cluster.wait_level()?;
    moved.is_reported_by(&cluster, &[2])
}

// proves [AV-T4] [AV-I6]
#[test]
#[ignore = "test-system: keeps a server off for half a minute"]
fn the_newest_record_wins_between_a_restored_server_and_former_members() -> Result<()> {
    const CUT_OFF: usize = 0;
    const POWERED_OFF: usize = 1;
    const RESTORED: usize = 2;
    let mut cluster = Cluster::unformed(3, false)?;
    cluster.members.iter_mut().try_for_each(MemberProcess::serve_ipv6)?;
    cluster.members[..RESTORED].iter_mut().try_for_each(MemberProcess::start)?;
    cluster.members[CUT_OFF].succeed(&["cluster", "init"])?;
    cluster.join(&cluster.members[POWERED_OFF], &cluster.join_token()?)?;
    cluster.apply(&network())?;
    cluster.wait_ready()?;
    has_its_share(&cluster.members[CUT_OFF], 2)?;
    wait_for_stored_authority();
    let early_mover = Subscriber::connect(&cluster, CUT_OFF, 1, "old-line-1")?;
    let late_mover = Subscriber::connect(&cluster, CUT_OFF, 2, "old-line-2")?;
    let displaced = Subscriber::connect(&cluster, CUT_OFF, 3, "old-line-3")?;
    wait::success(|| displaced.is_reported_by(&cluster, &[POWERED_OFF]))?;
    let backup = back_up(&cluster)?;
    cluster.members[..RESTORED].iter_mut().try_for_each(MemberProcess::kill)?;

    // The backup lacks what this server does without contact.
    boot_into_isolation(&mut cluster, CUT_OFF)?;
    wait::hold(DISTINCT);
    let moved_before_restore = early_mover.move_to(&cluster, CUT_OFF, "new-line-1")?;
    let not_in_backup = Subscriber::connect(&cluster, CUT_OFF, 4, "new-line-4")?;
    wait::hold(DISTINCT);

    restore(&mut cluster.members[RESTORED], &backup)?;
    cluster.wait_ready()?;
    let moved_after_restore = late_mover.move_to(&cluster, RESTORED, "new-line-2")?;
    let successor = displaced.pass_to(&cluster, RESTORED, 5, "new-line-5")?;
    denies_nothing(&cluster, RESTORED, not_in_backup.number, early_mover.number)?;
    moved_before_restore.is_reported_by(&cluster, &[RESTORED, CUT_OFF])?;
    early_mover.is_reported_by(&cluster, &[RESTORED])?;

    wait::hold(OUTAGE);
    boot_into_isolation(&mut cluster, POWERED_OFF)?;
    for current in [&moved_after_restore, &successor, &moved_before_restore] {
        current.is_reported_by(&cluster, &[POWERED_OFF, RESTORED, CUT_OFF])?;
    }
    for former in [&late_mover, &displaced] {
        former.is_reported_by(&cluster, &[POWERED_OFF])?;
    }
    Ok(())
}
