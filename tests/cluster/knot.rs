//! A foreign DNS server: Knot DNS of Debian, which runs on loopback with a folder of its own.

use std::collections::BTreeSet;
use std::fs;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use anyhow::{Context, Result, ensure};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use tests::cluster::Cluster;
use tests::member::free_tcp_port;
use tests::{process, wait};

const KNOTD: &str = "/usr/sbin/knotd";
/// A secret in base64 that only these tests use.
pub(crate) const SECRET: &str = "bGVhc2Vob2xkLXRlc3RzLW9ubHktc2VjcmV0LTAwMDE=";
/// The reverse zone of 2001:db8::/32.
pub(crate) const REVERSE6: &str = "8.b.d.0.1.0.0.2.ip6.arpa";
/// The zone before the test: a static host, and a name that belongs to another client.
const ZONE: &str = "\
@ 3600 SOA ns hostmaster 1 3600 600 86400 60
@ 3600 NS ns
ns 3600 A 127.0.0.1
www 3600 A 192.0.2.80
taken 3600 A 192.0.2.81
taken 3600 DHCID AAIBY2/AuCccgoJbsaxcQc9TUapptP69lOjxfNuVAA2kjEA=
";
const STATIC: [(&str, &str); 3] = [
    ("ns.example.net.", "127.0.0.1"),
    ("taken.example.net.", "192.0.2.81"),
    ("www.example.net.", "192.0.2.80"),
];

/// A running DNS server. It is stopped when the value is dropped.
pub(crate) struct Knot {
    folder: PathBuf,
    pub port: u16,
    child: Option<Child>,
}

impl Knot {
    /// Starts the server.
    pub(crate) fn start(folder: &Path) -> Result<Knot> {
        ensure!(
            Path::new(KNOTD).exists(),
            "{KNOTD} is missing: run tests/install-packages.sh peers"
        );
        let folder = folder.join("knot");
        // Knot does not create the directory itself.
        fs::create_dir_all(folder.join("db"))?;
        let port = free_tcp_port(Ipv4Addr::LOCALHOST)?.port();
        let place = folder.display();
        let zones = ["example.net", "10.in-addr.arpa", "classless.test", REVERSE6].map(|zone| {
            format!(
                "  - domain: {zone}\n    file: \"{place}/{zone}.zone\"\n    acl: [ dhcp, all ]\n"
            )
        });
        let config = format!(
            "server:\n    rundir: \"{place}\"\n    listen: [ 127.0.0.1@{port}, ::1@{port} ]\n\
             database:\n    storage: \"{place}/db\"\n\
             log:\n  - target: \"{place}/knot.log\"\n    any: debug\n\
             key:\n  - id: dhcp-key\n    algorithm: hmac-sha256\n    secret: {SECRET}\n\
             acl:\n  - id: dhcp\n    key: dhcp-key\n    action: update\n  - id: all\n    address: 127.0.0.1\n    action: transfer\n\
             zone:\n{}",
            zones.concat()
        );
        fs::write(folder.join("knot.conf"), config)?;
        fs::write(folder.join("example.net.zone"), format!("$ORIGIN example.net.\n{ZONE}"))?;
        let reverse: String = ZONE.lines().take(2).map(|line| format!("{line}\n")).collect();
        for zone in ["10.in-addr.arpa", "classless.test", REVERSE6] {
            fs::write(folder.join(format!("{zone}.zone")), format!("$ORIGIN {zone}.\n{reverse}"))?;
        }
        let mut knot = Knot { folder, port, child: None };
        knot.run()?;
        Ok(knot)
    }

    pub(crate) fn run(&mut self) -> Result<()> {
        let config = self.folder.join("knot.conf");
        let child = process::spawn(Path::new(KNOTD), |command| {
            command.arg("-c").arg(config).stdout(Stdio::null()).stderr(Stdio::null());
        });
        self.child = Some(child.context("cannot start knotd")?);
        wait::until("answer of knotd", wait::TIMEOUT, || {
            self.dig(&["example.net", "SOA"]).is_ok_and(|answer| !answer.is_empty()).then_some(())
        })
        .with_context(|| fs::read_to_string(self.folder.join("knot.log")).unwrap_or_default())
    }

    pub(crate) fn end(&mut self) -> Result<()> {
        let mut child = self.child.take().context("knotd is down")?;
        child.kill()?;
        child.wait()?;
        Ok(())
    }

    pub(crate) fn signal(&self, signal: Signal) -> Result<()> {
        let child = self.child.as_ref().context("knotd is down")?;
        kill(Pid::from_raw(child.id() as i32), signal).context("cannot send a signal")
    }

    pub(crate) fn dig(&self, question: &[&str]) -> Result<String> {
        let port = self.port.to_string();
        let output = Command::new("kdig")
            .args(["@127.0.0.1", "-p", &port, "+short", "+retry=0", "+timeout=2"])
            .args(question)
            .output()
            .context("kdig")?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(String::from_utf8(output.stdout)?.trim().to_owned())
    }

    /// Changes example.net behind the back of the cluster, with commands of `knsupdate`.
    pub(crate) fn update(&self, commands: &[&str]) -> Result<()> {
        let (file, port) = (self.folder.join("update"), self.port);
        let commands = commands.join("\n");
        let head = format!("server 127.0.0.1 {port}\nzone example.net\norigin example.net");
        fs::write(&file, format!("{head}\n{commands}\nsend\n"))?;
        let key = format!("hmac-sha256:dhcp-key:{SECRET}");
        let output = Command::new("knsupdate").args(["-y", &key]).arg(file).output()?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(())
    }

    /// Returns the address of a name in example.net. Empty if it has none.
    pub(crate) fn address_of(&self, name: &str) -> Result<String> {
        self.dig(&[&format!("{name}.example.net"), "A"])
    }

    pub(crate) fn name_of(&self, address: Ipv4Addr) -> Result<String> {
        self.dig(&["-x", &address.to_string()])
    }

    /// Returns every name with an address in the zone, except the static ones.
    pub(crate) fn listing(&self) -> Result<BTreeSet<(String, String)>> {
        let port = self.port.to_string();
        let output = Command::new("kdig")
            .args(["@127.0.0.1", "-p", &port, "+noall", "+answer", "example.net", "AXFR"])
            .output()
            .context("kdig")?;
        let text = String::from_utf8(output.stdout)?;
        ensure!(text.contains("SOA"), "no zone: {text}");
        let records = text.lines().filter_map(|line| {
            let fields: Vec<&str> = line.split_whitespace().collect();
            let [name, _, "IN", "A", address] = fields[..] else { return None };
            Some((name.to_owned(), address.to_owned()))
        });
        let fixed = |(name, address): &(String, String)| STATIC.contains(&(name, address));
        Ok(records.filter(|record| !fixed(record)).collect())
    }

    pub(crate) fn wait_for(
        &self,
        cluster: &Cluster,
        what: &str,
        holds: impl Fn() -> Result<bool>,
    ) -> Result<()> {
        wait::until(what, wait::TIMEOUT, || holds().unwrap_or(false).then_some(()))
            .with_context(|| self.listing().map_or_else(|e| e.to_string(), |l| format!("{l:?}")))
            .with_context(|| cluster.last_words())
    }
}

impl Drop for Knot {
    fn drop(&mut self) {
        if let Some(child) = &mut self.child {
            // This fails if the process has ended already.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}
