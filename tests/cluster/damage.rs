//! Each kind of file of a member's databases is damaged in each way, in each shape of cluster
//! (docs/develop/promises.md, F1 to F6). Without `LEASEHOLD_LONG`, the shapes share the cases.

use std::fs;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tests::client::Client;
use tests::cluster::{Cluster, status};
use tests::load::{self, LoadOptions};
use tests::member::MemberProcess;
use tests::packet::kind;
use tests::tier::is_long;
use tests::wait::{self, TIMEOUT};

#[derive(Clone, Copy, Debug)]
enum Damage {
    /// One bit of the largest file with this in its name.
    Flip(&'static str),
    Cut(&'static str),
    Missing(&'static str),
    OlderFolder,
    NoFolder,
}

fn cases() -> Vec<(&'static str, Damage)> {
    let of = |database, files: &'static [&'static str]| {
        let ways = [Damage::Flip, Damage::Cut, Damage::Missing];
        let of_files = files.iter().flat_map(move |file| ways.map(|way| way(file)));
        of_files.chain([Damage::OlderFolder, Damage::NoFolder]).map(move |way| (database, way))
    };
    // The repair of a log purges it, so that it cannot rebuild the ledger afterwards.
    of("log", &[".log", ".sst", "MANIFEST", "CURRENT"])
        .chain(of("ledger", &[".sst", "MANIFEST", "CURRENT"]))
        .chain(of("history", &[".log", ".sst", "MANIFEST", "CURRENT"]))
        .collect()
}

fn folder_of(member: &MemberProcess, database: &str) -> Result<PathBuf> {
    let data = member.data_dir();
    Ok(match database {
        "ledger" => {
            data.join(format!("ledger-{}", fs::read_to_string(data.join("ledger-current"))?))
        }
        other => data.join(other),
    })
}

fn largest(folder: &Path, part: &str) -> Result<PathBuf> {
    let files = fs::read_dir(folder)?.flatten();
    let named = files.filter(|file| file.file_name().to_string_lossy().contains(part));
    let largest = named.max_by_key(|file| file.metadata().map_or(0, |found| found.len()));
    Ok(largest.with_context(|| format!("no {part} in {}", folder.display()))?.path())
}

fn copy(from: &Path, to: &Path) -> Result<()> {
    drop(fs::remove_dir_all(to));
    ensure!(Command::new("cp").arg("-a").arg(from).arg(to).status()?.success());
    Ok(())
}

impl Damage {
    fn strike(self, folder: &Path, older: &Path) -> Result<()> {
        match self {
            Damage::Flip(part) | Damage::Cut(part) => {
                let path = largest(folder, part)?;
                let mut bytes = fs::read(&path)?;
                let place = bytes.len() / 3;
                match self {
                    Damage::Flip(_) => bytes[place] ^= 2,
                    _ => bytes.truncate(place),
                }
                fs::write(path, bytes)?;
            }
            Damage::Missing(part) => fs::remove_file(largest(folder, part)?)?,
            Damage::OlderFolder => copy(older, folder)?,
            Damage::NoFolder => fs::remove_dir_all(folder)?,
        }
        Ok(())
    }
}

/// The clients that were acknowledged, with their addresses.
#[derive(Default)]
struct Clients(Vec<(Client, Ipv4Addr)>);

impl Clients {
    fn add(&mut self, cluster: &Cluster, at: usize, count: u32) -> Result<()> {
        let relay = cluster.relay(1, at)?;
        for _ in 0..count {
            let client = Client::new(self.0.len() as u32 + 1);
            let address = client.obtain(&relay).with_context(|| cluster.last_words())?.yiaddr;
            ensure!(self.0.iter().all(|(_, held)| *held != address), "{address} has two clients");
            self.0.push((client, address));
        }
        Ok(())
    }

    fn missing_at(&self, member: &MemberProcess) -> Result<Vec<Ipv4Addr>> {
        let listed = member.leases()?.leases;
        let is_there = |ip| listed.iter().any(|lease| lease.ip == ip && lease.state == "active");
        Ok(self.0.iter().map(|(_, ip)| *ip).filter(|ip| !is_there(*ip)).collect())
    }

    fn first_renews(&self, cluster: &Cluster, at: usize) -> Result<()> {
        let (client, address) = &self.0[0];
        let ack = cluster.relay(1, at)?.exchange(&client.request_extension(*address), TIMEOUT)?;
        ensure!((ack.kind(), ack.yiaddr) == (kind::ACK, *address), "{ack:?}");
        Ok(())
    }
}

fn in_mode(member: &MemberProcess, mode: &str) -> Result<()> {
    let is_in_mode = || (status(member).ok()?["mode"] == mode).then_some(());
    wait::until(mode, TIMEOUT, is_in_mode).with_context(|| member.last_words())
}

fn all_in_quorum(cluster: &Cluster) -> Result<()> {
    cluster.members.iter().try_for_each(|member| in_mode(member, "quorum"))
}

fn repairs_of(member: &MemberProcess) -> usize {
    member.log().matches("store_damaged").count()
}

fn history_repairs_of(member: &MemberProcess) -> usize {
    let log = member.log();
    log.matches("history_damaged").count() + log.matches("history_end_lost").count()
}

/// Waits until the member has the beginning of each lease, and no gap before it.
fn has_all_events(member: &MemberProcess, leases: usize) -> Result<()> {
    wait::success(|| {
        let mut stream = TcpStream::connect(member.addresses.admin)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        let authorization = member.authorization()?;
        let request = "GET /v1/events?after=0-0-0&kind=lease_began HTTP/1.1";
        write!(stream, "{request}\r\nHost: localhost\r\nAuthorization: {authorization}\r\n\r\n")?;
        let mut lines = BufReader::new(stream).lines();
        for _ in 0..leases {
            let is_event =
                |line: &io::Result<String>| !line.as_ref().is_ok_and(|it| !it.starts_with("data:"));
            let event = lines.find(is_event).context("the stream ends")??;
            ensure!(event.contains("lease_began"), "{event}");
        }
        Ok(())
    })
}

fn heals_itself(servers: u64, witness: bool, share: usize) -> Result<()> {
    let mut cluster = Cluster::start(servers, witness)?;
    let (mut clients, older) = (Clients::default(), cluster.folder().join("older"));
    let chosen = cases().into_iter().enumerate();
    for (number, (database, damage)) in
        chosen.filter(|(n, _)| is_long() || (n + n / 3) % 3 == share)
    {
        let victim = number % cluster.members.len();
        let other = usize::from(victim == 0);
        let mut case = || {
            clients.add(&cluster, other, 3)?;
            let member = &mut cluster.members[victim];
            let (repairs, history_repairs) = (repairs_of(member), history_repairs_of(member));
            // After a restart, all databases have table files.
            member.stop()?;
            copy(&folder_of(member, database)?, &older)?;
            member.start()?;
            let found = (repairs_of(member), history_repairs_of(member));
            ensure!(found == (repairs, history_repairs), "intact files were taken for damaged");
            all_in_quorum(&cluster)?;
            clients.add(&cluster, victim % servers as usize, 3)?;

            let member = &mut cluster.members[victim];
            if database == "history" {
                // Events are written some tenths of a second after their leases.
                has_all_events(member, clients.0.len())?;
            }
            member.kill()?;
            damage.strike(&folder_of(member, database)?, &older)?;
            member.start()?;
            all_in_quorum(&cluster)?;
            let member = &cluster.members[victim];
            ensure!(clients.missing_at(member)? == [] as [Ipv4Addr; 0]);
            // Any image will do that the log can bring up to date.
            ensure!(database != "log" || repairs_of(member) == repairs + 1, "nothing was said");
            if database == "history" {
                let is_said = || (history_repairs_of(member) > history_repairs).then_some(());
                wait::until("a word about the damage", TIMEOUT, is_said)?;
            }
            has_all_events(member, clients.0.len())?;
            ensure!(status(member)?["keeps_back_until"].is_null(), "it had no journal");
            clients.first_renews(&cluster, victim % servers as usize)
        };
        case().with_context(|| format!("{database}: {damage:?}\n{}", cluster.last_words()))?;
    }
    let kept = |member: &MemberProcess| {
        fs::read_dir(member.data_dir().join("damaged")).map_or(0, Iterator::count)
            >= repairs_of(member)
    };
    ensure!(cluster.members.iter().all(kept), "damaged files were deleted");
    Ok(())
}

// proves [AV-F1] [AV-F2] [AV-F5]
#[test]
#[ignore = "test-system: restarts members for more than a minute"]
fn a_server_of_a_pair_heals_itself() -> Result<()> {
    heals_itself(2, false, 0)
}

#[test]
#[ignore = "test-system: restarts members for more than a minute"]
fn a_member_of_a_pair_with_a_witness_heals_itself() -> Result<()> {
    heals_itself(2, true, 1)
}

#[test]
#[ignore = "test-system: restarts members for more than a minute"]
fn one_of_three_servers_heals_itself() -> Result<()> {
    heals_itself(3, false, 2)
}

// proves [AV-F6]
#[test]
fn the_small_files_of_a_member_are_repaired() -> Result<()> {
    let mut cluster = Cluster::start(2, false)?;
    let mut clients = Clients::default();
    clients.add(&cluster, 0, 3)?;
    let data = cluster.members[1].data_dir().to_owned();
    let ways: [fn(&mut Vec<u8>); 3] = [
        // In `identity`, this makes member 3 of member 2.
        |bytes| bytes.iter_mut().rev().skip(1).take(1).for_each(|byte| *byte ^= 1),
        |bytes| bytes.truncate(bytes.len() / 5),
        Vec::clear,
    ];
    let files =
        [["identity", "peer.key", "log-stamp"], ["identity.spare", "peer.key.spare", "log-marks"]];
    for (names, way) in files.iter().flat_map(|names| ways.map(|way| (names, way))) {
        let member = &mut cluster.members[1];
        let repairs = repairs_of(member);
        member.kill()?;
        for path in names.iter().chain(&["authorization"]).map(|name| data.join(name)) {
            let mut bytes = fs::read(&path)?;
            way(&mut bytes);
            if bytes.is_empty() { fs::remove_file(path)? } else { fs::write(path, bytes)? }
        }
        let is_said = names[0] == "identity" || data.join(names[0]).exists();
        member.start()?;
        ensure!(!is_said || repairs_of(member) >= repairs + 2, "{}", member.last_words());
        all_in_quorum(&cluster)?;
        ensure!(clients.missing_at(&cluster.members[1])?.is_empty());
        clients.add(&cluster, 1, 1)?;
    }
    Ok(())
}

#[test]
fn a_leader_that_has_lost_its_ledger_lets_its_partner_lead() -> Result<()> {
    let mut cluster = Cluster::start(2, false)?;
    let mut clients = Clients::default();
    clients.add(&cluster, 0, 3)?;
    for database in ["log", "ledger"] {
        if cluster.leader()? != 0 && database == "ledger" {
            wait::success(|| cluster.members[1].succeed(&["cluster", "transfer"]).map(drop))?;
            all_in_quorum(&cluster)?;
        }
        let member = &mut cluster.members[0];
        // A clean stop writes the image, up to which the first repair purges the log.
        match database {
            "log" => drop(member.stop()?),
            _ => member.kill()?,
        }
        fs::remove_dir_all(folder_of(member, database)?)?;
        member.start()?;
        all_in_quorum(&cluster)?;
    }
    ensure!(clients.missing_at(&cluster.members[0])?.is_empty());
    Ok(())
}

#[test]
fn a_server_with_a_repaired_log_serves_alone_again() -> Result<()> {
    let mut cluster = Cluster::start(2, false)?;
    let mut clients = Clients::default();
    for _ in 0..2 {
        cluster.members[1].kill()?;
        in_mode(&cluster.members[0], "isolated")?;
        clients.add(&cluster, 0, 3)?;
        cluster.members[1].start()?;
        all_in_quorum(&cluster)?;
        let member = &mut cluster.members[0];
        // After a restart, the journal is empty.
        member.stop()?;
        member.start()?;
        in_mode(member, "quorum")?;
        member.stop()?;
        fs::remove_dir_all(folder_of(member, "log")?)?;
        member.start()?;
        all_in_quorum(&cluster)?;
    }
    ensure!(clients.missing_at(&cluster.members[0])?.is_empty());
    Ok(())
}

// proves [AV-F5]
#[test]
#[ignore = "test-long/endurance: needs tens of thousands of leases"]
fn a_backup_that_finds_the_damage_in_a_history_waits_for_its_repair() -> Result<()> {
    let network = r#"
        lease.default = "2s"
        [[subnet]]
        prefix = "10.16.0.0/16"
        pools = ["10.16.1.0-10.16.255.0"]
        relays = ["127.0.1.1"]
    "#;
    let mut cluster = Cluster::start_with(2, false, network)?;
    // The member's own check needs more than a second for a history of this size.
    let mut options = LoadOptions::new(cluster.servers(), cluster.relay_address(1));
    (options.count, options.duration) = (Some(40_000), TIMEOUT);
    load::run(&options, &AtomicBool::new(false))?;
    wait::hold(Duration::from_secs(4));
    // After a restart, the history has table files.
    let member = &mut cluster.members[0];
    member.stop()?;
    member.start()?;
    member.stop()?;
    for file in fs::read_dir(folder_of(member, "history")?)?.flatten() {
        let mut bytes = fs::read(file.path())?;
        if file.path().extension().is_some_and(|end| end == "sst") && bytes.len() > 100_000 {
            let place = bytes.len() * 3 / 4;
            bytes[place] ^= 2;
            fs::write(file.path(), bytes)?;
        }
    }
    member.start()?;
    let member = &cluster.members[0];
    let path = cluster.folder().join("backup").display().to_string();
    member.succeed(&["cluster", "backup", &path, "--no-password"])?;
    member.succeed(&["cluster", "restore", &path, "--check"])?;
    wait::until("the repair", TIMEOUT, || (history_repairs_of(member) > 0).then_some(()))
}

/// Kills a server, and cuts its write-ahead log back to this length.
fn lose_the_end(member: &mut MemberProcess, len: u64) -> Result<()> {
    member.kill()?;
    let wal = largest(&folder_of(member, "log")?, ".log")?;
    fs::File::options().write(true).open(wal)?.set_len(len)?;
    member.start()
}

fn wal_len(member: &MemberProcess) -> Result<u64> {
    Ok(largest(&folder_of(member, "log")?, ".log")?.metadata()?.len())
}

fn takes_no_new_client(cluster: &Cluster, at: usize) -> Result<()> {
    let patience = Duration::from_secs(1);
    let offer = cluster.relay(1, at)?.exchange(&Client::new(9_000).discover(), patience);
    ensure!(offer.is_err(), "{offer:?}");
    Ok(())
}

// proves [AV-F3]
#[test]
fn the_addresses_of_a_lost_journal_are_kept_back() -> Result<()> {
    let mut cluster = Cluster::start(2, false)?;
    let mut clients = Clients::default();
    cluster.members[1].kill()?;
    in_mode(&cluster.members[0], "isolated")?;
    clients.add(&cluster, 0, 5)?;
    let len = wal_len(&cluster.members[0])?;
    clients.add(&cluster, 0, 5)?;
    lose_the_end(&mut cluster.members[0], len)?;
    ensure!(cluster.members[0].log().contains("journal_lost"), "{}", cluster.last_words());
    let said = cluster.members[0].succeed(&["cluster", "status"])?;
    ensure!(said.contains("silent") && said.contains("damaged"), "{said}");

    cluster.members[1].start()?;
    all_in_quorum(&cluster)?;
    let lost: Vec<_> = clients.0[5..].iter().map(|(_, address)| *address).collect();
    ensure!(clients.missing_at(&cluster.members[0])? == lost);
    // The wait survives a restart.
    cluster.members[0].stop()?;
    cluster.members[0].start()?;
    all_in_quorum(&cluster)?;
    ensure!(status(&cluster.members[0])?["keeps_back_until"].is_u64());
    clients.first_renews(&cluster, 0)?;
    takes_no_new_client(&cluster, 0)?;
    clients.add(&cluster, 1, 20)
}

// proves [AV-F4]
#[test]
fn a_single_server_renews_what_it_can_read_and_keeps_the_rest_back() -> Result<()> {
    let mut cluster = Cluster::start(1, false)?;
    let mut clients = Clients::default();
    clients.add(&cluster, 0, 5)?;
    let len = wal_len(&cluster.members[0])?;
    clients.add(&cluster, 0, 5)?;
    lose_the_end(&mut cluster.members[0], len)?;
    in_mode(&cluster.members[0], "sole")?;
    ensure!(cluster.members[0].log().contains("leases_lost"), "{}", cluster.last_words());
    ensure!(clients.missing_at(&cluster.members[0])?.len() == 5);
    clients.first_renews(&cluster, 0)?;
    takes_no_new_client(&cluster, 0)?;

    // Its log is purged now, so nothing can replace its ledger.
    let member = &mut cluster.members[0];
    member.stop()?;
    let ledger = folder_of(member, "ledger")?;
    let current = fs::read(ledger.join("CURRENT"))?;
    fs::remove_file(ledger.join("CURRENT"))?;
    ensure!(member.start().is_err() && member.log().contains("leasehold cluster restore"));
    member.kill()?;
    fs::write(ledger.join("CURRENT"), current)?;
    member.start()?;
    in_mode(member, "sole")?;
    clients.first_renews(&cluster, 0)
}

#[test]
fn a_ledger_is_rebuilt_from_a_log_that_is_complete() -> Result<()> {
    let mut cluster = Cluster::start(1, false)?;
    let mut clients = Clients::default();
    clients.add(&cluster, 0, 5)?;
    let member = &mut cluster.members[0];
    member.stop()?;
    Damage::Missing(".sst").strike(&folder_of(member, "ledger")?, Path::new(""))?;
    member.start()?;
    in_mode(member, "quorum")?;
    ensure!(repairs_of(member) == 1 && clients.missing_at(member)?.is_empty());
    clients.add(&cluster, 0, 5)
}

/// Returns a pair whose second server is dead, and whose first one has lost five of ten clients.
fn damaged_and_alone() -> Result<(Cluster, Clients)> {
    let mut cluster = Cluster::start(2, false)?;
    let mut clients = Clients::default();
    clients.add(&cluster, 0, 5)?;
    cluster.members[0].stop()?;
    cluster.members[0].start()?;
    all_in_quorum(&cluster)?;
    let len = wal_len(&cluster.members[0])?;
    clients.add(&cluster, 0, 5)?;
    cluster.members[1].kill()?;
    lose_the_end(&mut cluster.members[0], len)?;
    Ok((cluster, clients))
}

// proves [AV-F4]
#[test]
fn partner_down_at_a_damaged_server_of_a_pair_is_lossy() -> Result<()> {
    let (cluster, clients) = damaged_and_alone()?;
    cluster.members[0].succeed(&["cluster", "partner-down", "--yes", "--renew-known-leases"])?;
    in_mode(&cluster.members[0], "sole")?;
    clients.first_renews(&cluster, 0)?;
    takes_no_new_client(&cluster, 0)
}

// proves [AV-F4] [AV-W4]
#[test]
fn after_partner_down_and_resume_a_damaged_server_renews_known_and_lost_leases() -> Result<()> {
    let (cluster, mut clients) = damaged_and_alone()?;
    cluster.members[0].succeed(&["cluster", "partner-down", "--yes"])?;
    in_mode(&cluster.members[0], "sole")?;
    cluster.members[0].succeed(&["cluster", "resume", "--yes"])?;
    for (client, address) in &clients.0 {
        let ack = cluster.relay(1, 0)?.exchange(&client.request_extension(*address), TIMEOUT)?;
        ensure!((ack.kind(), ack.yiaddr) == (kind::ACK, *address), "{ack:?}");
    }
    clients.add(&cluster, 0, 1)
}
