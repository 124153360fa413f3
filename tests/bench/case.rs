//! The servers that are measured, and the network namespaces in which they run.
//!
//! A script in `tests/namespaces/servers` configures, starts and stops each kind of server.

use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail, ensure};
use tests::member::metric_in;
use tests::netns::Namespace;

use crate::many_subnets::{self, FIRST_RELAY};
use crate::measure::{Measure, RELAY, RELAY6};

/// Names of cases that are compared.
pub(crate) const SINGLE: &str = "leasehold-single";
pub(crate) const PAIR: &str = "leasehold-pair";
pub(crate) const WITNESS: &str = "leasehold-pair-witness";
pub(crate) const KEA: &str = "kea-single";
pub(crate) const KEA_PAIR: &str = "kea-hot-standby";
pub(crate) const KEA3: &str = "kea3-single";
pub(crate) const ISC: &str = "isc-single";
pub(crate) const ISC_PAIR: &str = "isc-failover";
pub(crate) const NULL_SERVER: &str = "null-server";
const BOUND: &str = "lower-bound-single";
const BOUND_PAIR: &str = "lower-bound-pair";

/// A server or a group of servers.
#[derive(Clone, Copy)]
pub(crate) struct Case {
    pub(crate) name: &'static str,
    /// The heading of its column in the overview.
    pub(crate) title: &'static str,
    /// The script, without its folder and ending.
    driver: &'static str,
    /// The script's setting `MODE`.
    mode: &'static str,
    /// The place where a lease is stored when its DHCPACK is sent.
    pub(crate) durability: &'static str,
    /// True if both servers of the group answer, so that relay agents send to both.
    all_answer: bool,
    pub(crate) leasequery: bool,
    /// For DHCPv6, the generator's option `--ia`.
    pub(crate) ias: Option<&'static str>,
    /// True for the network of [`tests::many_subnets`].
    has_many_subnets: bool,
}

pub(crate) const ALL: [Case; 11] = [
    Case {
        name: SINGLE,
        title: "Leasehold, single",
        driver: "leasehold",
        mode: "single",
        durability: "synced",
        all_answer: false,
        leasequery: true,
        ias: None,
        has_many_subnets: false,
    },
    Case {
        name: PAIR,
        title: "Leasehold, pair",
        driver: "leasehold",
        mode: "pair",
        durability: "synced on both",
        all_answer: true,
        leasequery: true,
        ias: None,
        has_many_subnets: false,
    },
    Case {
        name: WITNESS,
        title: "Leasehold, pair and witness",
        driver: "leasehold",
        mode: "witness",
        durability: "synced on two of three",
        all_answer: true,
        leasequery: true,
        ias: None,
        has_many_subnets: false,
    },
    Case {
        name: KEA,
        title: "Kea, single",
        driver: "kea",
        mode: "single",
        durability: "written, not synced",
        all_answer: false,
        leasequery: false,
        ias: None,
        has_many_subnets: false,
    },
    Case {
        name: KEA_PAIR,
        title: "Kea, hot standby",
        driver: "kea",
        mode: "hot-standby",
        durability: "written on both, not synced",
        all_answer: false,
        leasequery: false,
        ias: None,
        has_many_subnets: false,
    },
    Case {
        name: KEA3,
        title: "Kea 3, single",
        driver: "kea3",
        mode: "single",
        durability: "written, not synced",
        all_answer: false,
        leasequery: true,
        ias: None,
        has_many_subnets: false,
    },
    Case {
        name: ISC,
        title: "dhcpd, single",
        driver: "isc",
        mode: "single",
        durability: "synced",
        all_answer: false,
        leasequery: true,
        ias: None,
        has_many_subnets: false,
    },
    Case {
        name: ISC_PAIR,
        title: "dhcpd, failover",
        driver: "isc",
        mode: "failover",
        durability: "synced on one",
        all_answer: true,
        leasequery: true,
        ias: None,
        has_many_subnets: false,
    },
    Case {
        name: NULL_SERVER,
        title: "Null server",
        driver: "null",
        mode: "",
        durability: "not stored",
        all_answer: false,
        leasequery: true,
        ias: None,
        has_many_subnets: false,
    },
    Case {
        name: BOUND,
        title: "Lower bound, single",
        driver: "lower_bound",
        mode: "single",
        durability: "synced",
        all_answer: false,
        leasequery: false,
        ias: None,
        has_many_subnets: false,
    },
    Case {
        name: BOUND_PAIR,
        title: "Lower bound, pair",
        driver: "lower_bound",
        mode: "pair",
        durability: "synced on both",
        all_answer: true,
        leasequery: false,
        ias: None,
        has_many_subnets: false,
    },
];

/// The `driver` of a baseline: the script of our server, with another program.
const BASELINE: &str = "baseline";

/// Who may send leasequeries, as in network.toml: the generator, and the servers' own link.
const REQUESTORS: &str = r#""10.16.0.2/32", "192.0.2.0/24""#;

pub(crate) fn names() -> impl Iterator<Item = &'static str> {
    ALL.iter().map(|case| case.name)
}

impl Case {
    /// True if the server can do this.
    pub(crate) fn knows(&self, measure: Measure) -> bool {
        self.leasequery || !measure.is_leasequery()
    }

    /// True for the present program of ours.
    pub(crate) fn is_ours(&self) -> bool {
        self.driver == "leasehold"
    }

    pub(crate) fn is_kea(&self) -> bool {
        self.driver == "kea"
    }

    /// True if it goes on when one of its servers fails.
    pub(crate) fn is_group(&self) -> bool {
        self.is_real() && self.mode != "single"
    }

    /// True if both are failover groups with the same kind of clients, and only `other` is Kea.
    pub(crate) fn is_compared_with(&self, other: &Case) -> bool {
        let are_alike = self.is_group() && other.is_group() && self.ias == other.ias;
        are_alike && !self.is_kea() && other.is_kea()
    }

    /// The same case with the program in `BASELINE_BIN`, if it is one of ours.
    pub(crate) fn baseline(&self) -> Option<Case> {
        let name = match self.name {
            SINGLE => "baseline-single",
            PAIR => "baseline-pair",
            WITNESS => "baseline-pair-witness",
            _ => return None,
        };
        Some(Case { name, driver: BASELINE, ..*self })
    }

    pub(crate) fn is_baseline(&self) -> bool {
        self.driver == BASELINE
    }

    /// True if it stores leases. The null server and the lower bound do not.
    pub(crate) fn is_real(&self) -> bool {
        !matches!(self.driver, "null" | "lower_bound")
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

    /// The same server for DHCPv6, with clients that ask for `ias`.
    pub(crate) fn with_ipv6(&self, name: &'static str, ias: &'static str) -> Case {
        Case { name, ias: Some(ias), leasequery: false, ..*self }
    }

    /// The same server with 4,000 subnets, if it is Leasehold or Kea.
    pub(crate) fn with_many_subnets(&self) -> Option<Case> {
        let name = match self.name {
            SINGLE => "leasehold-single-subnets",
            PAIR => "leasehold-pair-subnets",
            WITNESS => "leasehold-witness-subnets",
            KEA => "kea-single-subnets",
            KEA_PAIR => "kea-hot-standby-subnets",
            _ => return None,
        };
        Some(Case { name, has_many_subnets: true, ..*self })
    }

    /// The server that does only what this one must do for a durable lease.
    pub(crate) fn lower_bound(&self) -> Option<Case> {
        let name = match self.name {
            SINGLE => BOUND,
            PAIR => BOUND_PAIR,
            _ => return None,
        };
        ALL.into_iter().find(|case| case.name == name)
    }

    /// Returns an error if this server is not installed.
    pub(crate) fn check(&self, lab: &Lab) -> Result<()> {
        let (is_there, reason) = match self.driver {
            "leasehold" => (lab.leasehold.is_file(), "leasehold is missing"),
            "null" | "lower_bound" => (lab.load.is_file(), "leasehold-load is missing"),
            "kea" => (on_path("kea-dhcp4"), "kea-dhcp4 is missing"),
            "kea3" => (lab.has_kea3(), "Kea 3 is missing; tests/namespaces/kea3.sh installs it"),
            _ => (on_path("dhcpd"), "dhcpd is missing"),
        };
        ensure!(is_there, reason);
        Ok(())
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
    pub(crate) leasehold: PathBuf,
    load: PathBuf,
    relay: PathBuf,
    baseline: Option<PathBuf>,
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
            baseline: std::env::var_os("BASELINE_BIN").map(PathBuf::from),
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

    pub(crate) fn has_baseline(&self) -> bool {
        self.baseline.is_some()
    }

    fn has_kea3(&self) -> bool {
        let status = Command::new(self.scripts.join("kea3.sh")).arg("there").status();
        status.is_ok_and(|status| status.success())
    }

    /// Runs one verb of lab.sh.
    pub(crate) fn script(&self, verb: &str) -> Result<()> {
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
        let (script, program) = match &self.baseline {
            Some(baseline) if case.is_baseline() => ("leasehold", baseline),
            _ => (case.driver, &self.leasehold),
        };
        let mut command = Command::new(self.scripts.join(format!("servers/{script}.sh")));
        command
            .args(arguments)
            .env("LAB", &self.name)
            .env("STATE", self.folder(case))
            .env("MODE", case.mode)
            .envs(case.ias.map(|_| ("IPV6", "1")))
            .env("LEASEHOLD_BIN", program)
            .env("LOAD_BIN", &self.load)
            .env("PERMITTED", REQUESTORS)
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
        if case.has_many_subnets {
            return many_subnets::start(self, case);
        }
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

    /// Makes the generator a relay agent of these servers.
    pub(crate) fn relaying(&self, mut command: Command) -> Result<Command> {
        let mut targets = self.targets()?;
        if let Some(ias) = self.case.ias {
            let count = if self.case.all_answer { targets.len() } else { 1 };
            targets = (1..=count).map(|host| format!("[2001:db8:ff::{host}]:547")).collect();
            command.args(["run6", "--relay", RELAY6, "--ia", ias]);
        } else if self.case.has_many_subnets {
            command.args(["run", "--relay", &format!("{FIRST_RELAY}:67"), "--to", self.case.to()]);
            command.arg(format!("--giaddrs={}", tests::many_subnets::COUNT));
        } else {
            command.args(["run", "--relay", RELAY, "--to", self.case.to()]);
        }
        command.args(targets.iter().flat_map(|target| ["--server", target]));
        Ok(command)
    }

    pub(crate) fn is_ipv6(&self) -> bool {
        self.case.ias.is_some()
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
