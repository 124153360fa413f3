//! Runs jobs as processes, several at a time, with one log file each.

use std::fs::{self, File};
use std::net::UdpSocket;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use anyhow::{Context, Result, ensure};

use crate::parts::{Part, Tier};
use crate::report::Report;
use crate::rust_suites::output;

/// Ends a job of the two gates that hangs.
const HANG_TIMEOUT: &str = "30m";
/// The number of lines that are shown from the end of a failed job's log.
const SHOWN_LINES: usize = 200;
/// The same seed as in `.cargo/config.toml`.
const PROPTEST_SEED: &str = "1";
/// The variables that tell the suites which programs to test.
const PROGRAMS: [(&str, &str); 4] = [
    ("LEASEHOLD_BIN", "leasehold"),
    ("RELAY_BIN", "leasehold-relay"),
    ("LOAD_BIN", "leasehold-load"),
    ("GUARD_BIN", "examples/guard"),
];

/// One shell command that runs tests.
pub(crate) struct Job {
    pub(crate) name: String,
    pub(crate) command: String,
    pub(crate) part: &'static Part,
    pub(crate) profile: String,
    /// A Rust suite must count its tests. A script that counts none is one test.
    pub(crate) is_rust: bool,
}

/// A machine that meets the requirements of the selected parts.
pub(crate) struct Machine {
    target: PathBuf,
    logs: PathBuf,
    jobs_at_a_time: usize,
}

impl Machine {
    pub(crate) fn check(tier: Tier, parts: &[&Part], target: PathBuf) -> Result<Self> {
        UdpSocket::bind("[::1]:0").context(
            "the tests need IPv6 on loopback: set the sysctl net.ipv6.conf.lo.disable_ipv6=0",
        )?;
        if let Some(part) = parts.iter().find(|part| part.needs_root) {
            ensure!(
                succeeds(part, "unshare --net true"),
                "the part `{}` needs network namespaces, and root or sudo without a password. \
                 `make test` needs neither",
                part.name
            );
        }
        let logs = target.join("test-logs").join(tier.name());
        fs::create_dir_all(&logs).with_context(|| format!("cannot create {}", logs.display()))?;
        // This fills two cores. System tests spend more of their time waiting for timers.
        let jobs_at_a_time = if tier == Tier::System { 3 } else { 2 };
        Ok(Machine { target, logs, jobs_at_a_time })
    }

    /// Installs groups of Debian packages. Jobs that run at the same time cannot do that safely.
    pub(crate) fn install(&self, groups: &[&str]) -> Result<()> {
        if !groups.is_empty() {
            let status = Command::new("tests/install-packages.sh").args(groups).status()?;
            ensure!(status.success(), "cannot install the packages for: {}", groups.join(", "));
        }
        Ok(())
    }

    /// Runs the jobs that share the machine, and then those that need it for themselves.
    pub(crate) fn run(&self, jobs: &[Job]) -> Report {
        println!("Logs are in {}", self.logs.display());
        let (alone, shared): (Vec<&Job>, Vec<&Job>) = jobs.iter().partition(|job| job.part.alone);
        let next = AtomicUsize::new(0);
        let work = || -> Report {
            let jobs = std::iter::from_fn(|| shared.get(next.fetch_add(1, Ordering::Relaxed)));
            jobs.map(|job| self.run_one(job)).sum()
        };
        let reports = std::thread::scope(|scope| {
            let workers = Vec::from_iter((0..self.jobs_at_a_time).map(|_| scope.spawn(work)));
            Vec::from_iter(
                workers.into_iter().map(|it| it.join().expect("a worker does not panic")),
            )
        });
        reports.into_iter().chain(alone.into_iter().map(|job| self.run_one(job))).sum()
    }

    fn run_one(&self, job: &Job) -> Report {
        if let Some((probe, reason)) = job.part.requires
            && !succeeds(job.part, probe)
        {
            return Report::skip(format!("{}: {reason}", job.name));
        }
        let start = Instant::now();
        let (log, error) = self
            .execute(job)
            .unwrap_or_else(|error| (String::new(), Some(format!("cannot run it: {error:#}"))));
        let report = Report::read(&job.name, &log, error, job.is_rust);
        let mut text =
            format!("{:5} s  {:36}{}", start.elapsed().as_secs(), job.name, report.counts());
        if report.has_failures() {
            let lines: Vec<&str> = log.lines().collect();
            for line in &lines[lines.len().saturating_sub(SHOWN_LINES)..] {
                text += &format!("\n    | {line}");
            }
        }
        println!("{text}");
        report
    }

    /// Returns the output of a job, and its exit status if that is a failure.
    fn execute(&self, job: &Job) -> Result<(String, Option<String>)> {
        let path = self.logs.join(format!("{}.log", job.name));
        let log = File::create(&path)?;
        let mut command = shell(job.part, &format!("{}\n{}", job.part.setup, job.command));
        let programs = self.target.join(if job.profile == "dev" { "debug" } else { &job.profile });
        let defaults = PROGRAMS.map(|(name, file)| (name, programs.join(file).into_os_string()));
        let defaults = defaults.into_iter().chain([("PROPTEST_RNG_SEED", PROPTEST_SEED.into())]);
        command.envs(defaults.filter(|(name, _)| std::env::var_os(name).is_none()));
        command.env("PROGRAMS", programs).env("CARGO_TARGET_DIR", &self.target);
        // The developer's own settings may name a real cluster.
        command.env("LEASEHOLD_PROFILE", "/nonexistent/profile.toml");
        for name in ["LEASEHOLD_ADMIN", "LEASEHOLD_DATA", "LEASEHOLD_TOKEN_FILE", "LEASEHOLD_CA"] {
            command.env_remove(name);
        }
        if let Some(commit) = job.part.old_release {
            let program = output(Command::new("tests/released/build.sh").arg(commit))?;
            command.env("LEASEHOLD_OLD_BIN", program.trim_end());
        }
        if job.part.tier == Tier::Long {
            println!("Running {}. To follow it: tail -f {}", job.name, path.display());
        }
        let status = command.stdout(log.try_clone()?).stderr(log).status()?;
        let text = String::from_utf8_lossy(&fs::read(&path)?).into_owned();
        Ok((text, (!status.success()).then(|| status.to_string())))
    }
}

/// Returns a command that runs a script with the privileges and the timeout of a part.
fn shell(part: &Part, script: &str) -> Command {
    let mut command = Command::new("env");
    if part.needs_root && !nix::unistd::geteuid().is_root() {
        command.args(["sudo", "--non-interactive", "--preserve-env", "--set-home"]);
    }
    if part.tier != Tier::Long {
        command.args(["timeout", "--foreground", "--verbose", "--kill-after=1m", HANG_TIMEOUT]);
    }
    command.args(["bash", "-euc", script]).stdin(Stdio::null());
    command
}

fn succeeds(part: &Part, script: &str) -> bool {
    shell(part, script).output().is_ok_and(|output| output.status.success())
}
