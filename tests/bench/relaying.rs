//! Relay agents: relayed messages per second, their cost, and the memory of a full table.
//!
//! Clients send frames on a link, each with its own Ethernet address. A relay agent forwards their
//! messages to a server that stores nothing and answers immediately. Our relay agent does more than
//! ISC dhcrelay: it keeps a table of the clients, and a filter of their packets in the kernel.
//!
//! Relay agent, server and generator share the processor cores. So the rate is lower than that of a
//! relay agent alone, but the processor time per message is right.

use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Child;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tests::process::{resident_octets, spawn};

use crate::case::{Case, Lab};
use crate::measure::process_seconds;
use crate::report::{median, thousands};

/// The numbers of exchanges in flight.
const OUTSTANDING: [u32; 2] = [64, 512];
/// The messages of one exchange: DISCOVER, OFFER, REQUEST and ACK.
const MESSAGES_EACH: f64 = 4.0;
const SERVER: &str = "192.0.2.1";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Agent {
    Ours,
    Dhcrelay,
}

const AGENTS: [Agent; 2] = [Agent::Ours, Agent::Dhcrelay];

impl Agent {
    fn name(self) -> &'static str {
        match self {
            Agent::Ours => "leasehold-relay",
            Agent::Dhcrelay => "ISC dhcrelay",
        }
    }
}

/// The result of one load on one relay agent.
struct Relayed {
    agent: Agent,
    outstanding: u32,
    /// The number of relayed messages in a second.
    rate: f64,
    /// The processor time of the relay agent for each message.
    microseconds: f64,
    p50_ms: f64,
    drop_percent: f64,
    /// Processor time of the server, for each message that it received and answered.
    server_microseconds: f64,
}

/// The results of this part.
pub(crate) struct Relaying {
    loads: Vec<Relayed>,
    /// The number of leases in the table of our relay agent, and its resident octets with them.
    full: (u64, u64),
}

/// A relay agent that runs in the lab.
pub(crate) struct RunningAgent(pub(crate) Child);

impl RunningAgent {
    pub(crate) fn spawn(lab: &Lab, agent: Agent, folder: &Path) -> Result<Self> {
        let [program, place, end] = lab.namespace("relay").prefix();
        let child = spawn(Path::new(&program), |command| {
            command.args([place, end]);
            match agent {
                Agent::Ours => command.arg(lab.relay()).arg("run").arg(folder.join("relay.toml")),
                Agent::Dhcrelay => command.args([
                    "dhcrelay", "-4", "-q", "-d", "-a", "-id", "eth1", "-iu", "eth0", SERVER,
                ]),
            };
            command.stdout(log(folder, agent)).stderr(log(folder, agent));
        });
        Ok(RunningAgent(child.with_context(|| agent.name())?))
    }

    fn start(lab: &Lab, agent: Agent, folder: &Path) -> Result<Self> {
        // This removes the filter of an earlier run, which would still have its subscribers.
        let flushed = lab.namespace("relay").command().args(["nft", "flush", "ruleset"]).status();
        ensure!(flushed.context("nft")?.success(), "nft flush ruleset failed");
        let running = RunningAgent::spawn(lab, agent, folder)?;
        // The relay agent is ready when one client has got an address through it.
        let first = clients(lab, &["--count", "1", "--retransmit", "100ms", "--linger", "20s"])?;
        ensure!(first["done"] == 1, "{} relays nothing; see {}", agent.name(), folder.display());
        Ok(running)
    }
}

impl Drop for RunningAgent {
    fn drop(&mut self) {
        // This fails if the relay agent has ended by itself. That was reported before.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn log(folder: &Path, agent: Agent) -> std::process::Stdio {
    let file = fs::File::create(folder.join(format!("{agent:?}.log")));
    file.map_or_else(|_| std::process::Stdio::null(), Into::into)
}

/// Runs the generator on the clients' link and returns its summary.
fn clients(lab: &Lab, arguments: &[&str]) -> Result<Value> {
    let mut command = lab.on_link();
    let output = command.args(arguments).output().context("cannot run the generator")?;
    let errors = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "the generator failed: {errors}");
    serde_json::from_slice(&output.stdout).context("the summary")
}

/// Returns a folder with the configuration of our relay agent, and without the table of an earlier
/// run. `more` has keys for its interface.
pub(crate) fn fresh_folder(state: &Path, servers: &[String], more: &str) -> Result<PathBuf> {
    let folder = state.join("relay");
    if folder.exists() {
        fs::remove_dir_all(&folder).context("the folder of the relay agent")?;
    }
    fs::create_dir_all(&folder)?;
    let text = format!(
        "[relay]\nservers = {servers:?}\nstate_dir = \"{}\"\n\n[[interface]]\nname = \"eth1\"\n",
        folder.join("state").display()
    );
    fs::write(folder.join("relay.toml"), text + more)?;
    Ok(folder)
}

/// Measures all available relay agents, and fills the table of ours.
pub(crate) fn measure(
    lab: &Lab,
    null_server: &Case,
    state: &Path,
    duration: Duration,
    rounds: u32,
    bindings: u32,
) -> Result<Relaying> {
    let null_server = lab.start(null_server)?;
    let (_, server) = null_server.processes()?.first().cloned().context("no server")?;
    let mut loads = Vec::new();
    for _ in 0..rounds {
        for outstanding in OUTSTANDING {
            for agent in AGENTS {
                let folder = fresh_folder(state, &[SERVER.to_owned()], "")?;
                let running = RunningAgent::start(lab, agent, &folder)?;
                let load = take(lab, agent, [running.0.id(), server], outstanding, duration)?;
                let (name, rate, cost) = (agent.name(), load.rate, load.microseconds);
                eprintln!("{name:24} relay-{outstanding:<14} {rate:>9.0} /s, {cost:.1} us each");
                loads.push(load);
            }
        }
    }
    let folder = fresh_folder(state, &[SERVER.to_owned()], "")?;
    let running = RunningAgent::start(lab, Agent::Ours, &folder)?;
    let count = bindings.to_string();
    let more = ["--outstanding", "512", "--retransmit", "1s", "--duration", "5m"];
    let filled = clients(lab, &[&more[..], &["--count", &count]].concat())?;
    let full = (filled["done"].as_u64().unwrap_or(0), resident_octets(running.0.id())?);
    Ok(Relaying { loads, full })
}

fn take(
    lab: &Lab,
    agent: Agent,
    processes: [u32; 2],
    outstanding: u32,
    duration: Duration,
) -> Result<Relayed> {
    let busy = || -> Result<[f64; 2]> {
        Ok([process_seconds(processes[0])?, process_seconds(processes[1])?])
    };
    let before = busy()?;
    let duration = format!("{}ms", duration.as_millis());
    let window = outstanding.to_string();
    let summary = clients(lab, &["--duration", &duration, "--outstanding", &window])?;
    let after = busy()?;
    let number = |key: &str| summary[key].as_f64().unwrap_or(0.0);
    // The messages are counted at the generator, because some exchanges were given up after a part
    // of their messages.
    let relayed = number("packets_sent") + number("packets_received");
    Ok(Relayed {
        agent,
        outstanding,
        rate: number("rate") * MESSAGES_EACH,
        microseconds: (after[0] - before[0]) * 1e6 / relayed.max(1.0),
        p50_ms: summary["dora"]["p50_ms"].as_f64().unwrap_or(f64::NAN),
        drop_percent: number("drop_percent"),
        // Half of the messages are replies of the server.
        server_microseconds: (after[1] - before[1]) * 1e6 / (relayed / 2.0).max(1.0),
    })
}

/// The part's tables as Markdown.
pub(crate) fn table(out: &mut String, relaying: &Relaying) {
    let of = |agent, outstanding, value: fn(&Relayed) -> f64| {
        let loads = relaying.loads.iter();
        let loads = loads.filter(|load| load.agent == agent && load.outstanding == outstanding);
        median(loads.map(value))
    };
    // Writing to a String does not fail.
    let _ = writeln!(
        out,
        "### Relay agents: clients on a link, a server that answers at once\n\n\
         | relay agent | clients in flight | messages per second | processor µs a message | p50 ms | drops % |\n\
         |---|---:|---:|---:|---:|---:|"
    );
    for outstanding in OUTSTANDING {
        for agent in AGENTS {
            let _ = writeln!(
                out,
                "| {} | {outstanding} | {} | {:.1} | {:.2} | {:.2} |",
                agent.name(),
                thousands(of(agent, outstanding, |load| load.rate)),
                of(agent, outstanding, |load| load.microseconds),
                of(agent, outstanding, |load| load.p50_ms),
                of(agent, outstanding, |load| load.drop_percent),
            );
        }
        let ratio =
            |value| of(Agent::Ours, outstanding, value) / of(Agent::Dhcrelay, outstanding, value);
        let _ = writeln!(
            out,
            "| ours over ISC's | {outstanding} | {:.2} | {:.2} | {:.2} | |",
            ratio(|load| load.rate),
            ratio(|load| load.microseconds),
            ratio(|load| load.p50_ms),
        );
    }
    let (subscribers, octets) = relaying.full;
    let _ = writeln!(
        out,
        "\nThe server only receives a message and sends one, {} µs for both. A relay agent that uses the same \
         system calls cannot need less.\n\nleasehold-relay with {} subscribers: {:.0} MB resident.\n",
        format_args!("{:.1}", of(Agent::Ours, OUTSTANDING[1], |load| load.server_microseconds)),
        thousands(subscribers as f64),
        octets as f64 / 1e6
    );
}
