//! GSS-TSIG with BIND and MIT Kerberos, and with a Samba domain controller.

mod hung_kdc;
mod migration;
mod realm;
mod scavenging;

use std::net::TcpListener;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK, NETWORK6};
use tests::packet::Packet;
use tests::packet6::Packet6;
use tests::wait;

use crate::knot::REVERSE6;
use crate::{names, names6};
use realm::{PASSWORD, Realm, wait_for_answer};

/// Longer than a new leader's pause and several ordinary retries.
const RETRIES: Duration = Duration::from_secs(10);

/// Returns a configuration with three zones on two addresses. `more` is added to its key.
fn network(realm: &Realm, more: &str) -> String {
    let ownership = if realm.is_samba() { "txt" } else { "dhcid" };
    let servers =
        ["127.0.0.1", "::1"].map(|it| format!("{{ address = '{it}', host = 'dc.ad.test' }}"));
    let zones = ["ad.test", "10.in-addr.arpa", REVERSE6].map(|name| {
        format!(
            "[[dns.zone]]\nname = '{name}'\nkey = 'ad'\nownership = '{ownership}'\nservers = [{}]\n",
            servers.join(", ")
        )
    });
    format!(
        "{NETWORK}{NETWORK6}{}[clients]\nname_suffix = 'ad.test'\n[[dns.key]]\nname = 'ad'\n\
         algorithm = 'gss-tsig'\nprincipal = 'dhcp@AD.TEST'\npassword = '{PASSWORD}'\n{more}\n",
        zones.concat()
    )
}

/// A dual-stack client with the name `pcNUMBER`.
struct Machine {
    number: u32,
    ack: Packet,
    reply: Packet6,
}

impl Machine {
    fn join(cluster: &Cluster, number: u32) -> Result<Machine> {
        let (name, client) = (format!("pc{number}"), Client6::new(number));
        let relay = cluster.relay6(0)?;
        let advertise = relay.exchange(&client.solicit(), wait::TIMEOUT)?;
        let request = names6::with_name(client.request(&advertise), names6::S, &name);
        let reply = relay.exchange(&request, wait::TIMEOUT)?;
        let ack = names::named(&cluster.relay(1, 0)?, number, &name, None)?;
        Ok(Machine { number, ack, reply })
    }

    fn leave(self, cluster: &Cluster) -> Result<()> {
        for address in self.addresses() {
            let release = ["lease", "release", "--yes", &address];
            wait::success(|| match cluster.members[cluster.leader()?].succeed(&release) {
                // An attempt that an election interrupted may have taken effect.
                Err(error) if !error.to_string().contains("no active lease") => Err(error),
                _ => Ok(()),
            })?;
        }
        self.wait_for_records(cluster, false)?;
        wait_for_answer([&format!("pc{}.ad.test", self.number), "ANY"], "")
    }

    fn addresses(&self) -> [String; 2] {
        [self.ack.yiaddr.to_string(), names6::address(&self.reply)]
    }

    fn wait_for_records(&self, cluster: &Cluster, exist: bool) -> Result<()> {
        let name = format!("pc{}.ad.test.", self.number);
        for (kind, address) in ["A", "AAAA"].into_iter().zip(self.addresses()) {
            for (question, answer) in [([&name, kind], &address), (["-x", &address], &name)] {
                wait_for_answer(question, if exist { answer } else { "" })
                    .with_context(|| cluster.last_words())?;
            }
        }
        Ok(())
    }
}

/// Waits until `status` names this Kerberos problem, or none, at every running member.
fn wait_for_status(cluster: &Cluster, expected: Option<&str>) -> Result<()> {
    cluster.members.iter().filter(|member| member.is_running()).try_for_each(|member| {
        wait::success(|| {
            let status = member.succeed(&["status"])?;
            let is_shown = status.contains(expected.unwrap_or("Kerberos"));
            ensure!(is_shown == expected.is_some(), "expected {expected:?}: {status}");
            Ok(())
        })
    })
}

/// Waits until `dns list` shows this result for this many addresses.
fn wait_for_results(cluster: &Cluster, result: &str, count: usize) -> Result<()> {
    wait::success(|| {
        let names = cluster.members[cluster.leader()?].succeed(&["dns", "list"])?;
        ensure!(names.matches(result).count() == count, "{names}{}", cluster.last_words());
        Ok(())
    })
}

/// Runs `meanwhile` while the former leader is down.
fn fail_over(cluster: &mut Cluster, meanwhile: impl FnOnce(&Cluster) -> Result<()>) -> Result<()> {
    let leader = cluster.leader()?;
    cluster.members[leader].kill()?;
    meanwhile(cluster)?;
    cluster.members[leader].start()?;
    cluster.wait_ready()
}

fn records_follow_leases(realm: &mut Realm) -> Result<()> {
    let mut cluster = Cluster::start6(2, true, &network(realm, ""))?;
    let registered = |cluster: &Cluster, number| {
        let machine = Machine::join(cluster, number)?;
        machine.wait_for_records(cluster, true).map(|()| machine)
    };
    let first = registered(&cluster, 1)?;
    names::named(&cluster.relay(1, 0)?, 9, "dc", None)?;
    wait::success(|| {
        let names = cluster.members[0].succeed(&["dns", "list"])?;
        ensure!(names.contains("conflict"), "{names}{}", cluster.last_words());
        Ok(())
    })?;
    fail_over(&mut cluster, |cluster| first.leave(cluster))?;
    // Samba keeps a tombstone of a deleted name.
    let second = registered(&cluster, 1)?;
    realm.restart(None)?;
    second.leave(&cluster)?;

    cluster.apply(&network(realm, "ticket_lifetime = '10s'"))?;
    let third = registered(&cluster, 3)?;
    wait::hold(Duration::from_secs(12));
    registered(&cluster, 4)?.leave(&cluster)?;
    third.leave(&cluster)?;
    ensure!(cluster.members.iter().all(|member| !member.log().contains("dns_reply_unverified")));
    password_is_not_stored(&cluster)
}

fn password_is_not_stored(cluster: &Cluster) -> Result<()> {
    for member in &cluster.members {
        ensure!(!(member.log() + &member.succeed(&["config", "show"])?).contains(PASSWORD));
        let found =
            Command::new("grep").args(["-rlF", PASSWORD]).arg(member.data_dir()).output()?;
        ensure!(found.stdout.is_empty(), "{}", String::from_utf8_lossy(&found.stdout));
    }
    Ok(())
}

fn a_wrong_password_is_tried_once(realm: &mut Realm) -> Result<()> {
    let wrong = network(realm, "").replace(PASSWORD, "wrong");
    let mut cluster = Cluster::start6(2, true, &wrong)?;
    wait_for_status(&cluster, Some("dhcp@AD.TEST: wrong password"))?;
    let machine = Machine::join(&cluster, 1)?;
    cluster.apply(&format!("{wrong}[dns]\nconflict_retry = '5m'"))?;
    fail_over(&mut cluster, |cluster| cluster.leader().map(|_| wait::hold(RETRIES)))?;
    ensure!(realm.failed_logins() == 1);
    machine.wait_for_records(&cluster, false)?;

    wait::success(|| cluster.members[0].succeed(&["dns", "sync"]).map(drop))?;
    wait::until("second login", wait::TIMEOUT, || (realm.failed_logins() == 2).then_some(()))?;
    cluster.apply(&network(realm, ""))?;
    machine.wait_for_records(&cluster, true)?;
    ensure!(realm.failed_logins() == 2);
    wait_for_status(&cluster, None)
}

fn status_names_each_fault(realm: &mut Realm) -> Result<()> {
    let right = network(realm, "ticket_lifetime = '10s'");
    let cluster = Cluster::start6(2, true, NETWORK)?;
    for (from, to, expected) in [
        ("dhcp@", "nobody@", "nobody@AD.TEST: account unknown"),
        ("dc.ad.test", "alias.ad.test", "DNS/alias.ad.test: unknown service principal"),
        ("'127.0.0.1'", "'127.0.0.1:54'", "DNS server unreachable"),
    ] {
        cluster.apply(&right.replace(from, to))?;
        wait_for_status(&cluster, Some(expected))?;
    }
    // The second address still works.
    Machine::join(&cluster, 5)?.wait_for_records(&cluster, true)?;
    if realm.is_samba() {
        cluster.apply(&right.replace("'txt'", "'dhcid'"))?;
        names::named(&cluster.relay(1, 0)?, 7, "pc7", None)?;
        let is_advised = || cluster.members.iter().any(|it| it.log().contains("set ownership"));
        wait::until("advice for Samba", wait::TIMEOUT, || is_advised().then_some(()))?;
    }
    realm.stop()?;
    cluster.apply(&right)?;
    wait_for_status(&cluster, Some("KDC unreachable"))?;
    let machine = Machine::join(&cluster, 6)?;
    realm.restart(Some("+20m"))?;
    wait_for_status(&cluster, Some("AD.TEST: clock skew"))?;
    realm.restart(None)?;
    machine.wait_for_records(&cluster, true)?;
    wait_for_status(&cluster, None)
}

fn all_scenarios(realm: &mut Realm) -> Result<()> {
    records_follow_leases(realm)?;
    a_wrong_password_is_tried_once(realm)?;
    status_names_each_fault(realm)
}

#[test]
#[ignore = "test-long/kerberos: needs root, BIND and MIT Kerberos"]
fn bind_is_updated_across_faults() -> Result<()> {
    Realm::run("bind", all_scenarios)
}

#[test]
#[ignore = "test-long/kerberos: needs root and Samba"]
fn samba_is_updated_across_faults() -> Result<()> {
    Realm::run("samba", all_scenarios)
}

#[test]
#[ignore = "test-system/kerberos: needs root, BIND and MIT Kerberos"]
fn names_wait_for_the_library_but_not_for_another_realm() -> Result<()> {
    Realm::run("bind", |realm| {
        let hung_kdc = TcpListener::bind("127.0.0.1:0")?;
        let other_realm = format!(
            "[[dns.key]]\nname = 'b'\nalgorithm = 'gss-tsig'\nprincipal = 'b@B'\npassword = 'b'\n\
             kdcs = ['{}']\n[[dns.zone]]\nname = 'b'\nkey = 'b'\n\
             servers = [{{ address = '::1', host = 'b' }}]",
            hung_kdc.local_addr()?
        );
        let mut cluster = Cluster::unformed(1, false)?;
        let folder = cluster.folder().to_owned();
        // An empty file hides the installed library.
        let library = folder.join("libgssapi_krb5.so.2");
        std::fs::write(&library, "")?;
        cluster.members[0].set_environment("LD_LIBRARY_PATH", &folder.to_string_lossy());
        cluster.members[0].serve_ipv6()?;
        let mut cluster = cluster.started(&network(realm, &other_realm))?;
        wait_for_status(&cluster, Some("missing library"))?;
        let machine = Machine::join(&cluster, 1)?;
        std::fs::remove_file(library)?;
        machine.wait_for_records(&cluster, true)?;
        machine.leave(&cluster)?;
        ensure!(cluster.members[0].stop()?.success());
        Ok(())
    })
}
