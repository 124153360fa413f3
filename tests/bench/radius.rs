//! The cost of RADIUS: known subscribers beside the same clients on a server without RADIUS.

use std::fs;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use tests::load::mac_of;
use tests::radius::{RadiusServer, SECRET};

use crate::case::{Case, Lab, RunningCase};
use crate::measure::servers_seconds;
use crate::report::{decimals, ratio_row, thousands};

/// How often each known subscriber is served in a round.
const TURNS: u32 = 4;
/// The longest wait for the accounting of the first contact.
const ACCOUNTING_WAIT: Duration = Duration::from_secs(300);
/// The type of the Class attribute.
const CLASS: u8 = 25;

const SUBNET: &str = r#"
[[subnet]]
prefix = "10.16.0.0/12"
pools = ["10.16.1.0-10.31.255.0"]
options = { routers = ["10.16.0.1"] }
"#;

/// The fields of the generator's summary that this part uses.
#[derive(Deserialize)]
struct Summary {
    seconds: f64,
    done: u32,
    duplicates: u32,
}

/// The figures of one round, with and without RADIUS.
struct Round {
    first_rates: [f64; 2],
    known_rates: [f64; 2],
    cpu_microseconds: [f64; 2],
}

/// Starts a RADIUS server that knows all subscribers, on the loopback of the DHCP server.
fn start_radius(lab: &Lab, subscribers: u32) -> Result<RadiusServer> {
    let radius = lab.namespace("server1").run(RadiusServer::start)?;
    for client in 0..subscribers {
        let user = mac_of(client).map(|byte| format!("{byte:02x}")).join(":");
        radius.accept(&user, &[(CLASS, b"residential")]);
    }
    Ok(radius)
}

fn start<'a>(
    lab: &'a Lab,
    case: &'a Case,
    radius: Option<&RadiusServer>,
) -> Result<RunningCase<'a>> {
    let radius = radius.map_or(String::new(), |RadiusServer { address, .. }| {
        format!(
            "radius = true\n[radius]\nservers = [\"{address}\"]\naccounting_servers = [\"{address}\"]\n\
             secret = \"{SECRET}\"\nnas_address = \"192.0.2.1\"\n"
        )
    });
    let network = lab.file(&format!("{}.toml", case.name));
    fs::write(&network, format!("[lease]\ndefault = \"2h\"\n{SUBNET}{radius}"))?;
    lab.start_with(case, &[("NETWORK", network.to_str().context("--state is not UTF-8")?)])
}

/// Takes each subscriber through a full exchange, and returns the seconds that this took.
fn serve(lab: &Lab, running: &RunningCase<'_>, subscribers: u32) -> Result<f64> {
    let mut command = running.relaying(lab.generator())?;
    command.args(["--count", &subscribers.to_string(), "--duration", "5m"]);
    command.args(["--retransmit", "1s", "--linger", "10s"]);
    let output = command.output().context("cannot run the generator")?;
    ensure!(output.status.success(), "load: {}", String::from_utf8_lossy(&output.stderr));
    let Summary { seconds, done, duplicates } = serde_json::from_slice(&output.stdout)?;
    ensure!(done == subscribers, "only {done} of {subscribers} subscribers were served");
    ensure!(duplicates == 0, "{duplicates} addresses were assigned twice");
    Ok(seconds)
}

/// Waits until every Start is acknowledged, so that accounting does not slow the plain server.
fn await_accounting(lab: &Lab, case: &Case, subscribers: u32) -> Result<()> {
    let begun = Instant::now();
    let name = "leasehold_radius_accounting_total";
    while lab.metric(case, "server1", name, &["kind=\"start\""])? < f64::from(subscribers) {
        ensure!(begun.elapsed() < ACCOUNTING_WAIT, "some sessions have no Accounting-Start");
        std::thread::sleep(Duration::from_millis(200));
    }
    Ok(())
}

fn round(labs: &[Lab; 2], case: &Case, subscribers: u32) -> Result<Round> {
    let cases = ["radius", "radius-plain"].map(|name| case.named(name));
    let radius = start_radius(&labs[0], subscribers)?;
    let servers = [start(&labs[0], &cases[0], Some(&radius))?, start(&labs[1], &cases[1], None)?];
    let turn = |index: usize| serve(&labs[index], &servers[index], subscribers);
    let cpu_seconds = || -> Result<[f64; 2]> {
        Ok([servers_seconds(&servers[0])?, servers_seconds(&servers[1])?])
    };
    let requests = || labs[0].metric(&cases[0], "server1", "leasehold_radius_access_total", &[]);

    let first_plain = turn(1)?;
    let first_seconds = [turn(0)?, first_plain];
    await_accounting(&labs[0], &cases[0], subscribers)?;

    let (requests_before, cpu_before, mut seconds) = (requests()?, cpu_seconds()?, [0.0; 2]);
    for number in 0..TURNS {
        // A server is slowed by its predecessor's compactions, so the two change places.
        for index in if number % 2 == 0 { [0, 1] } else { [1, 0] } {
            seconds[index] += turn(index)?;
        }
    }
    let cpu_after = cpu_seconds()?;
    ensure!(requests_before >= f64::from(subscribers), "some subscribers were never authorized");
    ensure!(requests()? <= requests_before, "RADIUS was asked about known subscribers");
    let leases = f64::from(TURNS * subscribers);
    Ok(Round {
        first_rates: first_seconds.map(|seconds| f64::from(subscribers) / seconds),
        known_rates: seconds.map(|seconds| leases / seconds),
        cpu_microseconds: [0, 1].map(|index| (cpu_after[index] - cpu_before[index]) * 1e6 / leases),
    })
}

/// Returns the part's table as Markdown.
pub(crate) fn measure(lab: &Lab, case: &Case, subscribers: u32, rounds: u32) -> Result<String> {
    ensure!(case.is_ours() && !case.is_group(), "this part measures only a single Leasehold");
    let labs = [lab.further(0)?, lab.further(1)?];
    let rounds =
        (0..rounds).map(|_| round(&labs, case, subscribers)).collect::<Result<Vec<_>>>()?;
    Ok([
        "### RADIUS\n\n",
        &format!("| {} subscribers ", thousands(subscribers.into())),
        "| with RADIUS | without | ratio (each round) |\n|---|---:|---:|---:|\n",
        &ratio_row("new: leases per second", &rounds, |round| round.first_rates, thousands),
        &ratio_row("known: leases per second", &rounds, |round| round.known_rates, thousands),
        &ratio_row(
            "known: CPU time per lease, µs",
            &rounds,
            |round| round.cpu_microseconds,
            decimals,
        ),
        "\n",
    ]
    .concat())
}
