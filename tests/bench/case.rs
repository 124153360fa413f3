//! The servers that are measured, and the network namespaces in which they run.
//!
//! A script in `tests/namespaces/servers` configures, starts and stops each kind of server. The
//! earlier commit of ours is started by the script of its own time.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};
use tests::member::metric_in;
use tests::netns::Namespace;

use crate::measure::Measure;

/// Names of cases that are compared.
pub(crate) const SINGLE: &str = "leasehold-single";
pub(crate) const PAIR: &str = "leasehold-pair";
pub(crate) const WITNESS: &str = "leasehold-pair-witness";
pub(crate) const OLD_SINGLE: &str = "old-single";
pub(crate) const OLD_PAIR: &str = "old-pair";
pub(crate) const KEA: &str = "kea-single";
pub(crate) const KEA_PAIR: &str = "kea-hot-standby";
pub(crate) const KEA3: &str = "kea3-single";
pub(crate) const NULL_SERVER: &str = "null-server";

/// A server or a group of servers.
pub(crate) struct Case {
    pub(crate) name: &'static str,
    /// The script, without its folder and ending.
    driver: &'static str,
    /// The script's setting `MODE`.
    mode: &'static str,
    /// The place where a lease is stored when its DHCPACK is sent.
    pub(crate) durability: &'static str,
    /// True if both servers of the group answer, so that relay agents send to both.
    all_answer: bool,
    pub(crate) leasequery: bool,
}

const CASES: [Case; 11] = [
    Case {
        name: SINGLE,
        driver: "leasehold",
        mode: "single",
        durability: "synced",
        all_answer: false,
        leasequery: true,
    },
    Case {
        name: PAIR,
        driver: "leasehold",
        mode: "pair",
        durability: "synced on both",
        all_answer: true,
        leasequery: true,
    },
    Case {
        name: WITNESS,
        driver: "leasehold",
        mode: "witness",
        durability: "synced on two of three",
        all_answer: true,
        leasequery: true,
    },
    Case {
        name: OLD_SINGLE,
        driver: OLD,
        mode: "single",
        durability: "synced",
        all_answer: false,
        leasequery: true,
    },
    Case {
        name: OLD_PAIR,
        driver: OLD,
        mode: "pair",
        durability: "synced on both",
        all_answer: true,
        leasequery: true,
    },
    Case {
        name: KEA,
        driver: "kea",
        mode: "single",
        durability: "written, not synced",
        all_answer: false,
        leasequery: false,
    },
    Case {
        name: KEA_PAIR,
        driver: "kea",
        mode: "hot-standby",
        durability: "written on both, not synced",
        all_answer: false,
        leasequery: false,
    },
    Case {
        name: KEA3,
        driver: "kea3",
        mode: "single",
        durability: "written, not synced",
        all_answer: false,
        leasequery: true,
    },
    Case {
        name: "isc-single",
        driver: "isc",
        mode: "single",
        durability: "synced",
        all_answer: false,
        leasequery: true,
    },
    Case {
        name: "isc-failover",
        driver: "isc",
        mode: "failover",
        durability: "synced on one, the other later",
        all_answer: true,
        leasequery: true,
    },
    Case {
        name: NULL_SERVER,
        driver: "null",
        mode: "",
        durability: "nothing: it forgets",
        all_answer: false,
        leasequery: true,
    },
];

/// The `driver` of the earlier commit.
const OLD: &str = "old";

impl Case {
    /// True if the server can do this.
    pub(crate) fn knows(&self, measure: Measure) -> bool {
        self.leasequery || !measure.is_leasequery()
    }

    /// True for the present program of ours.
    pub(crate) fn is_ours(&self) -> bool {
        self.driver == "leasehold"
    }

    /// True if it stores leases. The null server does not.
    pub(crate) fn is_real(&self) -> bool {
        self.driver != "null"
    }

    /// The TCP port by which the first server is controlled, as seen from that server.
    pub(crate) fn control_port(&self) -> Option<SocketAddr> {
        match (self.driver, self.mode) {
            ("leasehold", _) => Some(SocketAddr::from(([127, 0, 0, 1], 6780))),
            ("isc", _) => Some(SocketAddr::from(([127, 0, 0, 1], 7911))),
            ("kea", "hot-standby") => Some(SocketAddr::from(([192, 0, 2, 1], 8000))),
            _ => None,
        }
    }

    /// The generator's option `--to`.
    pub(crate) fn to(&self) -> &'static str {
        if self.all_answer { "all" } else { "first" }
    }

    /// The same server with a folder of its own.
    pub(crate) fn named(&self, name: &'static str) -> Case {
        Case { name, ..*self }
    }

    /// Returns why this server cannot be measured here.
    fn missing(&self, lab: &Lab) -> Option<&'static str> {
        let (is_there, reason) = match self.driver {
            "leasehold" => (lab.leasehold.is_file(), "leasehold is missing"),
            "null" => (lab.load.is_file(), "leasehold-load is missing"),
            "kea" => (on_path("kea-dhcp4"), "kea-dhcp4 is missing"),
            "kea3" => (lab.has_kea3(), "Kea 3 is missing; tests/namespaces/kea3.sh installs it"),
            OLD => (
                lab.old.as_ref().is_some_and(|old| old.program.is_file()),
                "commit 9961a72 is not built; it must be in the history of this clone",
            ),
            _ => (on_path("dhcpd"), "dhcpd is missing"),
        };
        (!is_there).then_some(reason)
    }
}

/// Returns every case that can be measured here, and the names of the others with what is missing.
pub(crate) fn all(lab: &Lab) -> Result<(Vec<Case>, Vec<Absent>)> {
    let (mut cases, mut absent) = (Vec::new(), Vec::new());
    for case in CASES {
        match case.missing(lab) {
            None => cases.push(case),
            Some(reason) => absent.push(Absent { name: case.name, reason: reason.to_owned() }),
        }
    }
    ensure!(!cases.is_empty(), "no server to measure is installed");
    Ok((cases, absent))
}

/// Something that was not measured.
pub(crate) struct Absent {
    pub(crate) name: &'static str,
    pub(crate) reason: String,
}

impl Absent {
    /// Prints why a measurement has failed, and returns the reason.
    pub(crate) fn failed(name: &'static str, error: &anyhow::Error) -> Absent {
        eprintln!("leasehold-bench: {name}: {error:#}");
        Absent { name, reason: format!("{error:#}") }
    }
}

fn on_path(program: &str) -> bool {
    ["/usr/sbin", "/usr/bin", "/usr/local/sbin", "/usr/local/bin", "/sbin"]
        .iter()
        .any(|folder| Path::new(folder).join(program).is_file())
}

/// The network namespaces. They are deleted with this value, and all their processes end.
pub(crate) struct Lab {
    name: String,
    scripts: PathBuf,
    state: PathBuf,
    leasehold: PathBuf,
    load: PathBuf,
    relay: PathBuf,
    old: Option<OldCommit>,
}

/// The earlier commit of ours.
struct OldCommit {
    program: PathBuf,
    /// The folder of its source, where the script is that configures it.
    source: PathBuf,
}

impl OldCommit {
    fn from_environment() -> Option<Self> {
        let source = PathBuf::from(std::env::var_os("OLD_SOURCE")?);
        Some(OldCommit { program: std::env::var_os("OLD_BIN")?.into(), source })
    }
}

impl Lab {
    /// Makes the namespaces.
    pub(crate) fn up(state: &Path) -> Result<Self> {
        // Every run has the same name, so that `up` deletes the namespaces of a killed run. Two
        // runs at the same time need different names and folders.
        Lab::named(std::env::var("LAB").unwrap_or_else(|_| "lhbench".to_owned()), state)
    }

    /// Makes further namespaces, in which another case can run at the same time.
    pub(crate) fn further(&self, number: usize) -> Result<Self> {
        Lab::named(format!("{}-{number}", self.name), &self.state)
    }

    fn named(name: String, state: &Path) -> Result<Self> {
        let own = std::env::current_exe().context("current executable")?;
        let folder = own.parent().context("no folder")?;
        let leasehold = std::env::var_os("LEASEHOLD_BIN")
            .map_or_else(|| folder.join("leasehold"), PathBuf::from);
        let lab = Lab {
            name,
            scripts: Path::new(env!("CARGO_MANIFEST_DIR")).join("namespaces"),
            state: state.to_owned(),
            leasehold,
            load: folder.join("leasehold-load"),
            relay: std::env::var_os("RELAY_BIN")
                .map_or_else(|| folder.join("leasehold-relay"), PathBuf::from),
            old: OldCommit::from_environment(),
        };
        fs::create_dir_all(state).with_context(|| format!("cannot make {}", state.display()))?;
        lab.script("up")?;
        Ok(lab)
    }

    /// Our program.
    pub(crate) fn leasehold(&self) -> &Path {
        &self.leasehold
    }

    /// Our relay agent's program.
    pub(crate) fn relay(&self) -> &Path {
        &self.relay
    }

    fn has_kea3(&self) -> bool {
        let status = Command::new(self.scripts.join("kea3.sh")).arg("there").status();
        status.is_ok_and(|status| status.success())
    }

    fn script(&self, verb: &str) -> Result<()> {
        let status = Command::new(self.scripts.join("lab.sh"))
            .arg(verb)
            .env("LAB", &self.name)
            .status()
            .context("cannot run lab.sh")?;
        ensure!(status.success(), "lab.sh {verb} failed");
        Ok(())
    }

    /// A file that belongs to no case.
    pub(crate) fn file(&self, name: &str) -> PathBuf {
        self.state.join(name)
    }

    fn folder(&self, case: &Case) -> PathBuf {
        self.state.join(case.name)
    }

    fn driver(&self, case: &Case, arguments: &[&str]) -> Command {
        let (script, program) = match &self.old {
            Some(old) if case.driver == OLD => {
                (old.source.join("tests/namespaces/servers/leasehold.sh"), &old.program)
            }
            _ => (self.scripts.join(format!("servers/{}.sh", case.driver)), &self.leasehold),
        };
        let mut command = Command::new(script);
        command
            .args(arguments)
            .env("LAB", &self.name)
            .env("STATE", self.folder(case))
            .env("MODE", case.mode)
            .env("LEASEHOLD_BIN", program)
            .env("LOAD_BIN", &self.load)
            .stdin(Stdio::null());
        command
    }

    /// Runs one verb of the case's script.
    pub(crate) fn drive(&self, case: &Case, arguments: &[&str]) -> Result<()> {
        run_driver(self.driver(case, arguments), case, arguments)
    }

    /// Runs one verb of the case's script and returns its output.
    pub(crate) fn ask(&self, case: &Case, arguments: &[&str]) -> Result<String> {
        let output = self.driver(case, arguments).output().context("cannot run a driver")?;
        ensure!(output.status.success(), "{}.sh {} failed", case.driver, arguments.join(" "));
        Ok(String::from_utf8_lossy(&output.stdout).into_owned())
    }

    /// The value of a metric of a member of ours: the sum of all lines with these labels.
    pub(crate) fn metric(
        &self,
        case: &Case,
        member: &str,
        name: &str,
        labels: &[&str],
    ) -> Result<f64> {
        let text = self.ask(case, &["metrics", member])?;
        metric_in(&text, name, labels)?.with_context(|| format!("{member} has no {name}"))
    }

    /// Disconnects a namespace from the switch, or connects it again.
    pub(crate) fn cable(&self, place: &str, plugged: bool) -> Result<()> {
        let state = if plugged { "up" } else { "down" };
        let (switch, port) = (format!("{}-switch", self.name), format!("{place}-eth0"));
        let status =
            Command::new("ip").args(["-n", &switch, "link", "set", &port, state]).status()?;
        ensure!(status.success(), "cannot set {port} {state}");
        Ok(())
    }

    /// Starts a case without any lease. It stops when the returned value is dropped.
    pub(crate) fn start<'a>(&'a self, case: &'a Case) -> Result<RunningCase<'a>> {
        self.start_with(case, &[])
    }

    /// Like [`Lab::start`], with settings of the case's script.
    pub(crate) fn start_with<'a>(
        &'a self,
        case: &'a Case,
        settings: &[(&str, &str)],
    ) -> Result<RunningCase<'a>> {
        fs::create_dir_all(self.folder(case))?;
        let running = RunningCase { lab: self, case };
        let mut driver = self.driver(case, &["fresh"]);
        driver.envs(settings.iter().copied());
        run_driver(driver, case, &["fresh"])?;
        Ok(running)
    }

    /// The namespace of a server, a client or another place of the lab.
    pub(crate) fn namespace(&self, place: &str) -> Namespace {
        Namespace::named(&format!("{}-{place}", self.name))
    }

    /// The generator inside its namespace.
    pub(crate) fn generator(&self) -> Command {
        self.inside("load")
    }

    /// The generator in the namespace of the first server, which it reaches over loopback.
    pub(crate) fn beside_server(&self) -> Command {
        self.inside("server1")
    }

    /// The generator, whose clients are on the link of the relay agent.
    pub(crate) fn on_link(&self) -> Command {
        let mut command = self.inside("client3");
        command.args(["run", "--link", "eth0"]);
        command
    }

    fn inside(&self, place: &str) -> Command {
        let mut command = Command::new("ip");
        command.args(["netns", "exec", &format!("{}-{place}", self.name)]).arg(&self.load);
        command
    }
}

fn run_driver(mut driver: Command, case: &Case, arguments: &[&str]) -> Result<()> {
    let status = driver.stdout(Stdio::null()).status().context("cannot run a driver")?;
    ensure!(status.success(), "{}.sh {} failed", case.driver, arguments.join(" "));
    Ok(())
}

impl Drop for Lab {
    fn drop(&mut self) {
        if let Err(error) = self.script("down") {
            eprintln!("leasehold-bench: {error:#}");
        }
    }
}

/// A case whose servers run.
pub(crate) struct RunningCase<'a> {
    lab: &'a Lab,
    case: &'a Case,
}

impl RunningCase<'_> {
    /// A file in the folder of this case.
    pub(crate) fn file(&self, name: &str) -> PathBuf {
        self.lab.folder(self.case).join(name)
    }

    /// The servers to which relay agents send, as ADDRESS:PORT.
    pub(crate) fn targets(&self) -> Result<Vec<String>> {
        let text = fs::read_to_string(self.file("targets")).context("no targets")?;
        Ok(text.lines().map(|address| format!("{address}:67")).collect())
    }

    /// Name and process id of each server.
    pub(crate) fn processes(&self) -> Result<Vec<(String, u32)>> {
        let text = fs::read_to_string(self.file("pids")).context("no pids")?;
        text.lines()
            .map(|line| match line.split_once(' ') {
                Some((name, id)) => Ok((name.to_owned(), id.parse()?)),
                None => bail!("pids: {line:?}"),
            })
            .collect()
    }
}

impl Drop for RunningCase<'_> {
    fn drop(&mut self) {
        if let Err(error) = self.lab.drive(self.case, &["stop"]) {
            eprintln!("leasehold-bench: {error:#}");
        }
    }
}
