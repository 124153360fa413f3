//! Takes real members through maintenance and failures once, and keeps their logs and metrics.

use std::fs;
use std::net::UdpSocket;
use std::path::Path;
use std::process::Command;
use std::sync::LazyLock;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, ensure};
use serde_json::Value;
use tests::client::Client;
use tests::cluster::{Cluster, NETWORK, has_its_share};
use tests::member::MemberProcess;
use tests::packet::option;
use tests::wait::{self, TIMEOUT};

/// The step of one member's wall clock.
pub(crate) const STEP_SECONDS: f64 = 55.0;
/// The client that exceeds its rate.
pub(crate) const FLOODING_CLIENT: u32 = 2;

/// What the members have shown.
#[derive(Default)]
pub(crate) struct Observed {
    /// The lines of all logs.
    pub(crate) events: Vec<Value>,
    /// `/metrics` of the member whose clock is stepped, at that time.
    pub(crate) stepped_metrics: String,
    /// `/metrics` of a member that has given out a lease without a quorum: before and after the
    /// merge.
    pub(crate) isolated_metrics: String,
    pub(crate) merged_metrics: String,
}

pub(crate) fn observed() -> Result<&'static Observed> {
    static OBSERVED: LazyLock<Result<Observed>> = LazyLock::new(|| {
        let mut observed = Observed::default();
        in_a_pair(&mut observed)?;
        with_a_witness(&mut observed)?;
        Ok(observed)
    });
    OBSERVED.as_ref().map_err(|error| anyhow!("{error:#}"))
}

fn in_a_pair(observed: &mut Observed) -> Result<()> {
    let mut cluster = Cluster::unformed(2, false)?;
    let step = cluster.folder().join("step");
    step_clock_while_exists(&mut cluster.members[1], &step)?;
    let dns = UdpSocket::bind("127.0.0.1:0")?;
    let zone = format!(
        "[clients]\nname_suffix = \"example.net\"\n\
         [[dns.zone]]\nname = \"example.net\"\nservers = [\"{}\"]\n",
        dns.local_addr()?
    );
    start(&mut cluster, &format!("{NETWORK}{zone}"))?;
    lose_and_regain_dns(&cluster, &dns)?;
    flood(&cluster)?;

    fs::write(&step, "")?;
    all_log(&cluster, "clock_skewed")?;
    observed.stepped_metrics = cluster.members[1].get("/metrics")?.1;
    fs::remove_file(&step)?;
    all_log(&cluster, "clock_skew_ended")?;

    let leader = &cluster.members[cluster.leader()?];
    for command in ["drain", "undrain"] {
        wait::success(|| leader.succeed(&["cluster", command, "--yes"]).map(drop))?;
    }
    has_its_share(leader, leader.id)?;
    cluster.wait_ready()?;

    isolate_and_merge(&mut cluster, observed)?;
    replace_the_partner(&mut cluster)?;
    observed.events.extend(events(&cluster));
    Ok(())
}

/// The only server that is not drained fails.
fn with_a_witness(observed: &mut Observed) -> Result<()> {
    let mut cluster = Cluster::unformed(2, true)?;
    start(&mut cluster, NETWORK)?;
    wait::success(|| cluster.members[0].succeed(&["cluster", "drain", "--yes"]).map(drop))?;
    cluster.members[1].kill()?;
    logs(&cluster, "drain_given_up")?;
    observed.events.extend(events(&cluster));
    Ok(())
}

fn start(cluster: &mut Cluster, network: &str) -> Result<()> {
    for member in &mut cluster.members {
        member.configure("[log]\nformat = \"json\"\n")?;
        member.start()?;
    }
    cluster.form()?;
    cluster.apply(network)?;
    cluster.wait_ready()?;
    [1, 2].into_iter().try_for_each(|id| has_its_share(&cluster.members[0], id))
}

fn step_clock_while_exists(member: &mut MemberProcess, file: &Path) -> Result<()> {
    let library = file.with_extension("so");
    let mut compiler = Command::new("cc");
    compiler.arg(format!("-DSKEW=(access({file:?}, F_OK) ? 0 : {STEP_SECONDS})"));
    compiler.args(["-shared", "-fPIC", "-o"]).arg(&library);
    compiler.arg(tests::pages::root().join("tests/cluster/skewed_clock.c"));
    ensure!(compiler.status().context("no C compiler")?.success(), "cc failed");
    member.set_environment("LD_PRELOAD", &library.display().to_string());
    Ok(())
}

/// The DNS server ignores the update for a client's name, and later accepts it.
fn lose_and_regain_dns(cluster: &Cluster, dns: &UdpSocket) -> Result<()> {
    let (relay, client) = (cluster.relay(1, 0)?, Client::new(1));
    let address = client.obtain(&relay)?.yiaddr;
    relay.exchange(&client.request_extension(address).with(option::HOST_NAME, "anna"), TIMEOUT)?;
    logs(cluster, "dns_server_unreachable")?;
    dns.set_read_timeout(Some(Duration::from_millis(50)))?;
    wait::until("answered update", TIMEOUT, || {
        const IS_RESPONSE: u8 = 0x80;
        let mut update = [0; 1500];
        if let Ok((len, member)) = dns.recv_from(&mut update) {
            update[2] |= IS_RESPONSE;
            dns.send_to(&update[..len], member).ok()?;
        }
        has_logged(cluster, "dns_server_reachable").then_some(())
    })
    .with_context(|| cluster.last_words())
}

fn flood(cluster: &Cluster) -> Result<()> {
    let (relay, discover) = (cluster.relay(2, 0)?, Client::new(FLOODING_CLIENT).discover());
    wait::until("exceeded rate", TIMEOUT, || {
        (0..50).try_for_each(|_| relay.send(&discover).map(drop)).ok()?;
        has_logged(cluster, "sender_rate_exceeded").then_some(())
    })
}

fn isolate_and_merge(cluster: &mut Cluster, observed: &mut Observed) -> Result<()> {
    lose_the_partner(cluster)?;
    Client::new(3).obtain(&cluster.relay(1, 0)?)?;
    observed.isolated_metrics = metrics_with(cluster, "leasehold_journal_unmerged_records")?;
    cluster.members[1].start()?;
    logs(cluster, "journal_merged")?;
    observed.merged_metrics = metrics_with(cluster, "leasehold_journal_merged_records_total")?;
    cluster.wait_ready()
}

/// After a partner-down the partner returns, and hands over its leases.
fn replace_the_partner(cluster: &mut Cluster) -> Result<()> {
    lose_the_partner(cluster)?;
    let survivor = &cluster.members[0];
    wait::success(|| survivor.succeed(&["cluster", "partner-down", "--yes"]).map(drop))?;
    logs(cluster, "new_epoch_started")?;
    cluster.members[1].start()?;
    logs(cluster, "member_replaced")?;
    let token = cluster.join_token()?;
    // The secret is the first part of a token.
    let wrong = format!("{}{}", if token.starts_with('0') { '1' } else { '0' }, &token[1..]);
    ensure!(cluster.join(&cluster.members[1], &wrong).is_err(), "a wrong token is accepted");
    cluster.join(&cluster.members[1], &token)
}

fn lose_the_partner(cluster: &mut Cluster) -> Result<()> {
    cluster.members[1].kill()?;
    wait::until("isolated member", TIMEOUT, || {
        (cluster.members[0].get("/readyz").ok()?.1.trim() == "isolated").then_some(())
    })
    .with_context(|| cluster.last_words())
}

/// Returns `/metrics` of the first member as soon as this metric is above 0.
fn metrics_with(cluster: &Cluster, name: &str) -> Result<String> {
    wait::until(name, TIMEOUT, || {
        let (_, text) = cluster.members[0].get("/metrics").ok()?;
        (tests::member::metric_in(&text, name, &[]).ok()?? > 0.0).then_some(text)
    })
}

fn events(cluster: &Cluster) -> Vec<Value> {
    let logs: String = cluster.members.iter().map(MemberProcess::log).collect();
    logs.lines().filter_map(|line| serde_json::from_str(line).ok()).collect()
}

fn has_logged(cluster: &Cluster, event: &str) -> bool {
    events(cluster).iter().any(|line| line["event"] == event)
}

fn logs(cluster: &Cluster, event: &str) -> Result<()> {
    wait::until(event, TIMEOUT, || has_logged(cluster, event).then_some(()))
        .with_context(|| cluster.last_words())
}

/// Waits until each member has written this event.
fn all_log(cluster: &Cluster, event: &str) -> Result<()> {
    let field = format!("\"event\":\"{event}\"");
    let have_all = || cluster.members.iter().all(|member| member.log().contains(&field));
    wait::until(event, TIMEOUT, || have_all().then_some(())).with_context(|| cluster.last_words())
}
