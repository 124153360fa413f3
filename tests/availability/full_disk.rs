//! The disk of one server fills up, in a pair with a witness. The server must log the reason and
//! stop serving, the others must go on, and no acknowledged lease may be lost. With room it serves
//! again by itself.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tests::load::{AckKind, AckTail};
use tests::member::MemberProcess;
use tests::tier::deadline;
use tests::wait;

use crate::fault::Fault;
use crate::stage::{NETWORK, Shape, Stage};

/// The id of the server whose disk fills up.
const FULL: u64 = 2;
/// 300 new clients a second.
const WORK: &str = "dora=3,renew=1";
const RATE: f64 = 400.0;

/// The log is preallocated, so the first write that fails is that of the ledger's image. It is due
/// a minute after the server's start.
const NOTICE_TIMEOUT: Duration = Duration::from_secs(60);
const LOG_TIMEOUT: Duration = Duration::from_secs(10);
const SERVICE_TIMEOUT: Duration = Duration::from_secs(30);

/// The story.
pub(crate) fn play() -> Result<()> {
    let mut stage = Stage::set(Shape::PairWithWitness, NETWORK, Fault::FullDisk)?;
    stage.open_with(WORK, RATE)?;
    new_clients_are_served(&stage, 500)?;

    Fault::FullDisk.strike(&stage.lab, &mut stage.cluster, FULL)?;
    let server = &stage.cluster.members[FULL as usize - 1];
    stops_and_says_why(server).with_context(|| server.last_words())?;
    for other in stage.cluster.members.iter().filter(|member| member.id != FULL) {
        wait::until("ready member", deadline(SERVICE_TIMEOUT), || other.is_ready().then_some(()))
            .with_context(|| other.last_words())?;
    }
    new_clients_are_served(&stage, 2000).context("while the disk is full")?;

    let start = Instant::now();
    Fault::FullDisk.heal(&stage.lab, &mut stage.cluster, FULL)?;
    let took = start.elapsed();
    ensure!(took < deadline(SERVICE_TIMEOUT), "the recovery took {took:?}");
    stage.cluster.wait_ready()?;
    new_clients_are_served(&stage, 500).context("with room again")?;
    stage.close(&[])?.clients_content()
}

/// An election also makes a server unready for a moment. So only its last change counts.
fn stops_and_says_why(server: &MemberProcess) -> Result<()> {
    let mut last_ready = Instant::now();
    wait::until("end of service with its reason in the log", deadline(NOTICE_TIMEOUT), || {
        if server.is_ready() {
            last_ready = Instant::now();
            return None;
        }
        names_the_reason(&server.log()).then_some(())
    })?;
    let unexplained = last_ready.elapsed();
    ensure!(unexplained < deadline(LOG_TIMEOUT), "the reason was logged after {unexplained:?}");
    Ok(())
}

fn names_the_reason(log: &str) -> bool {
    let mut failures = log.lines().filter_map(|line| line.split_once("disk_failed"));
    failures.any(|(_, error)| error.contains("No space"))
}

/// Waits until more than `count` further clients have got a lease.
fn new_clients_are_served(stage: &Stage, count: usize) -> Result<()> {
    let (mut tail, mut served) = (AckTail::at_end(&stage.acks()), 0);
    wait::until(&format!("leases for {count} new clients"), deadline(SERVICE_TIMEOUT), || {
        served += tail.more().ok()?.iter().filter(|ack| ack.kind == AckKind::Dora).count();
        (served > count).then_some(())
    })
    .with_context(|| stage.cluster.last_words())
}
