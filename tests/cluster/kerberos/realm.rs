//! A real KDC and DNS server on their standard ports, in private namespaces.

use std::fs::{self, File};
use std::net::TcpStream;
use std::process::{Child, Command};

use anyhow::{Context, Result, ensure};
use tests::wait;

pub(super) const PASSWORD: &str = "Test-pass-1";
const FOLDER: &str = "/run/realm";
const LOG: &str = "/run/realm/output";
/// Set in the process that runs inside the namespaces.
const INSIDE: &str = "LEASEHOLD_TEST_REALM";

pub(super) struct Realm {
    /// `bind` (with MIT Kerberos) or `samba`.
    software: &'static str,
    servers: Vec<Child>,
}

impl Realm {
    /// Restarts the calling test in new namespaces, whose processes all end with it.
    pub(super) fn run(
        software: &'static str,
        test: impl FnOnce(&mut Realm) -> Result<()>,
    ) -> Result<()> {
        if std::env::var_os(INSIDE).is_some() {
            let mut realm = Realm { software, servers: Vec::new() };
            return realm.create().and_then(|()| test(&mut realm)).with_context(log);
        }
        let output = Command::new("unshare")
            .args(["--net", "--pid", "--mount-proc", "--kill-child", "sh", "-ec"])
            .arg(r#"mount -t tmpfs none /run; ip link set lo up; exec "$0" --ignored --exact "$1""#)
            .arg(std::env::current_exe()?)
            .arg(std::thread::current().name().context("the name of the test")?)
            .env(INSIDE, "1")
            .output()?;
        let text = String::from_utf8([output.stdout, output.stderr].concat())?;
        ensure!(output.status.success() && text.contains(" 1 passed"), "{text}");
        Ok(())
    }

    fn create(&mut self) -> Result<()> {
        fs::create_dir(FOLDER)?;
        ensure!(self.step("create")?.status()?.success(), "run tests/install-packages.sh kerberos");
        self.restart(None)?;
        self.perform("zones")
    }

    /// Restarts the servers, which lose their negotiated keys. `skew` is an offset such as `+20m`.
    pub(super) fn restart(&mut self, skew: Option<&str>) -> Result<()> {
        self.stop()?;
        for server in ["kdc", "dns"] {
            let mut command = self.step(server)?;
            if let Some(skew) = skew.filter(|_| server == "kdc" || self.is_samba()) {
                command.env("LD_PRELOAD", "/usr/$LIB/faketime/libfaketime.so.1");
                command.env("FAKETIME", skew);
            }
            self.servers.push(command.spawn()?);
        }
        wait::success(|| Ok(TcpStream::connect("127.0.0.1:88").map(drop)?))?;
        wait_for_answer(["dc.ad.test", "A"], "192.0.2.1")
    }

    pub(super) fn stop(&mut self) -> Result<()> {
        for mut server in self.servers.drain(..) {
            server.kill()?;
            server.wait()?;
        }
        Ok(())
    }

    pub(super) fn is_samba(&self) -> bool {
        self.software == "samba"
    }

    /// Counts the wrong passwords in the KDC's log.
    pub(super) fn failed_logins(&self) -> usize {
        let mark = if self.is_samba() { "[NT_STATUS_WRONG_PASSWORD]" } else { "PREAUTH_FAILED:" };
        log().matches(mark).count()
    }

    /// Runs a step of `realm.sh`.
    pub(super) fn perform(&self, step: &str) -> Result<()> {
        ensure!(self.step(step)?.status()?.success(), "the step `{step}` has failed");
        Ok(())
    }

    /// Makes Samba's dynamic records older, and scavenges. Returns the highest age before, in days.
    pub(super) fn age_records(&self, days: u32) -> Result<u32> {
        let output = Command::new("/usr/bin/python3")
            .args(["-c", include_str!("age_records.py"), "etc/smb.conf", &days.to_string()])
            .current_dir(FOLDER)
            .output()?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?.trim().parse()?)
    }

    fn step(&self, step: &str) -> Result<Command> {
        let log = File::options().create(true).append(true).open(LOG)?;
        let mut command = Command::new("bash");
        command.args(["-c", include_str!("realm.sh"), "realm.sh", self.software, step]);
        command.env("PASSWORD", PASSWORD).current_dir(FOLDER).stdout(log.try_clone()?).stderr(log);
        Ok(command)
    }
}

fn log() -> String {
    fs::read_to_string(LOG).unwrap_or_default()
}

/// Waits until `dig` prints this answer.
pub(super) fn wait_for_answer(question: [&str; 2], expected: &str) -> Result<()> {
    wait::success(|| {
        let output = Command::new("dig").args(["@127.0.0.1", "+short"]).args(question).output()?;
        let answer = String::from_utf8(output.stdout)?;
        ensure!(output.status.success() && answer.trim() == expected, "{question:?}: {answer}");
        Ok(())
    })
}
