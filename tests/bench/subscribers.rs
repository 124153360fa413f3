//! A cable network's dhcpd configuration: the time to import it, and its cost for each client.
//!
//! Only devices behind a known modem can use the pool, so each lease proves a lookup of the key.

use std::fmt::Write;
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use tests::load::{boot_file_checksum, mac_of, remote_id_of};

use crate::case::{Case, Lab, RunningCase};
use crate::measure::servers_seconds;
use crate::report::{decimals, ratio_row, thousands};

/// The number of leases behind each modem. Each turn of the load adds one.
const LIMIT: u32 = 4;
/// The number of clients in each check that must fail to get a lease.
const REFUSED: u32 = 64;
/// More subscribers would exhaust the pool.
const SUBSCRIBERS_MAX: u32 = 250_000;
const PLAIN_FILE: &str = "cm/default.cfg";
const RANGE: &str = "range 10.16.1.0 10.31.255.0;";
const CLASSES: &str = r#"filename = concat("cm/", binary-to-ascii(16, 8, "-", substring(hardware, 1, 6)), ".cfg");
class "modems" {
  match if substring(hardware, 1, 6) = option agent.remote-id;
  option time-servers 10.16.0.1;
}
class "subscribers" {
  match option agent.remote-id;
"#;

/// The number of subscribers, or `None` for the plain configuration.
type Size = Option<u32>;

fn dhcpd_conf(size: Size) -> String {
    let mut text = "ping-check false;\ndefault-lease-time 7200;\n".to_owned();
    let mut permit = "";
    // Writing to a String does not fail.
    if let Some(subscribers) = size {
        permit = r#"allow members of "subscribers";"#;
        let _ = writeln!(text, "{CLASSES}  lease limit {LIMIT};\n}}");
        for modem in (0..subscribers).map(remote_id_of) {
            let _ = writeln!(text, "subclass \"subscribers\" {};", joined(modem, ":"));
        }
    } else {
        let _ = writeln!(text, "filename \"{PLAIN_FILE}\";");
    }
    text + &format!(
        "subnet 10.16.0.0 netmask 255.240.0.0 {{\n  option routers 10.16.0.1;\n  \
         pool {{ {RANGE} {permit} }}\n}}\n"
    )
}

/// Formats a MAC address as dhcpd's `binary-to-ascii` does, without leading zeros.
fn joined(mac: [u8; 6], separator: &str) -> String {
    mac.map(|octet| format!("{octet:x}")).join(separator)
}

fn expected_checksum(size: Size, clients: Range<u32>) -> u64 {
    let checksum = |client| match size {
        Some(_) => {
            let file = format!("cm/{}.cfg", joined(mac_of(client), "-"));
            boot_file_checksum(client, file.as_bytes())
        }
        None => boot_file_checksum(client, PLAIN_FILE.as_bytes()),
    };
    clients.map(checksum).fold(0, u64::wrapping_add)
}

fn timed(work: impl FnOnce() -> Result<()>) -> Result<f64> {
    let start = Instant::now();
    work().map(|()| start.elapsed().as_secs_f64())
}

/// Returns the folder with the converted files, and the seconds that the conversion took.
fn import(lab: &Lab, name: &str, size: Size) -> Result<(PathBuf, f64)> {
    let (source, folder) = (lab.file(&format!("{name}.conf")), lab.file(&format!("{name}-site")));
    fs::write(&source, dhcpd_conf(size))?;
    if folder.exists() {
        fs::remove_dir_all(&folder)?;
    }
    let mut command = Command::new(lab.leasehold());
    command.args(["import", "isc-dhcpd", "--strict", "--into"]).args([&folder, &source]);
    let seconds = timed(|| {
        let output = command.output().context("cannot run leasehold")?;
        ensure!(output.status.success(), "import: {}", String::from_utf8_lossy(&output.stderr));
        Ok(())
    })?;
    Ok((folder, seconds))
}

fn text_of(path: &Path) -> Result<&str> {
    path.to_str().context("--state is not UTF-8")
}

/// The fields of the generator's summary that this part uses.
#[derive(Deserialize)]
struct Summary {
    seconds: f64,
    done: u32,
    duplicates: u32,
    boot_file_checksum: u64,
}

/// A server with an imported configuration.
struct Server<'a> {
    lab: &'a Lab,
    running: RunningCase<'a>,
    size: Size,
    /// The seconds that `import` and `host import` took.
    import_seconds: [f64; 2],
}

impl<'a> Server<'a> {
    fn start(lab: &'a Lab, case: &'a Case, size: Size) -> Result<Self> {
        let (folder, converted) = import(lab, case.name, size)?;
        let (network, hosts) = (folder.join("network.toml"), folder.join("hosts.jsonl"));
        let running = lab.start_with(case, &[("NETWORK", text_of(&network)?)])?;
        let load = ["admin", "server1", "host", "import", text_of(&hosts)?];
        let loaded = size.map_or(Ok(0.0), |_| timed(|| lab.drive(case, &load)))?;
        Ok(Server { lab, running, size, import_seconds: [converted, loaded] })
    }

    fn load(&self, clients: Range<u32>, arguments: &[&str]) -> Result<Summary> {
        let mut command = self.running.relaying(self.lab.generator())?;
        command.args(["--first-client", &clients.start.to_string()]);
        command.args(["--count", &clients.len().to_string(), "--duration", "5m"]);
        let output = command.args(arguments).output().context("cannot run the generator")?;
        ensure!(output.status.success(), "load: {}", String::from_utf8_lossy(&output.stderr));
        serde_json::from_slice(&output.stdout).context("the generator's summary")
    }

    /// Serves one more device on each line, and returns the seconds that this took.
    fn take_turn(&self, lines: u32, turn: u32) -> Result<f64> {
        let clients = turn * lines..(turn + 1) * lines;
        let arguments = ["--lines", &lines.to_string(), "--retransmit", "1s", "--linger", "10s"];
        let summary = self.load(clients.clone(), &arguments)?;
        ensure!(summary.done == lines, "only {} of {lines} clients were served", summary.done);
        ensure!(summary.duplicates == 0, "{} addresses were assigned twice", summary.duplicates);
        let is_correct = summary.boot_file_checksum == expected_checksum(self.size, clients);
        ensure!(is_correct, "a client got the wrong boot file");
        Ok(summary.seconds)
    }

    /// Returns how many of the next devices are served behind full modems, and behind unknown ones.
    fn further_devices(&self, lines: u32) -> Result<[u32; 2]> {
        let first = LIMIT * lines;
        let full = self.load(first..first + REFUSED, &["--lines", &lines.to_string()])?;
        let unknown = self.load(first + REFUSED..first + 2 * REFUSED, &[])?;
        Ok([full.done, unknown.done])
    }
}

/// The figures of one round. In each pair, the second is the reference for the first.
struct Round {
    import_seconds: [f64; 2],
    host_import_seconds: [f64; 2],
    rates: [f64; 2],
    cpu_microseconds: [f64; 2],
}

fn round(labs: &[Lab; 2], case: &Case, subscribers: u32) -> Result<Round> {
    let cases = ["subscribers-cable", "subscribers-plain"].map(|name| case.named(name));
    let small = Server::start(&labs[0], &cases[0], Some(subscribers / 10))?.import_seconds;
    let cable = Server::start(&labs[0], &cases[0], Some(subscribers))?;
    let plain = Server::start(&labs[1], &cases[1], None)?;
    let servers = [&cable, &plain];
    let cpu_seconds = || -> Result<[f64; 2]> {
        Ok([servers_seconds(&cable.running)?, servers_seconds(&plain.running)?])
    };
    let (before, mut seconds) = (cpu_seconds()?, [0.0; 2]);
    for turn in 0..LIMIT {
        // A server is slowed by its predecessor's compactions, so the two change places.
        for index in if turn % 2 == 0 { [0, 1] } else { [1, 0] } {
            let took = servers[index].take_turn(subscribers, turn);
            seconds[index] += took.context(cases[index].name)?;
        }
    }
    let after = cpu_seconds()?;
    let [full, unknown] = cable.further_devices(subscribers)?;
    ensure!(full == 0, "{full} devices were served beyond the limit of their modem");
    ensure!(unknown == 0, "{unknown} devices were served behind unknown modems");
    let clients = f64::from(LIMIT * subscribers);
    Ok(Round {
        import_seconds: [cable.import_seconds[0], small[0]],
        host_import_seconds: [cable.import_seconds[1], small[1]],
        rates: seconds.map(|seconds| clients / seconds),
        cpu_microseconds: [0, 1].map(|index| (after[index] - before[index]) * 1e6 / clients),
    })
}

/// Returns the part's tables as Markdown.
pub(crate) fn measure(lab: &Lab, case: &Case, subscribers: u32, rounds: u32) -> Result<String> {
    ensure!(case.is_ours() && !case.is_group(), "this part measures only a single Leasehold");
    let is_in_range = (REFUSED..=SUBSCRIBERS_MAX).contains(&subscribers);
    ensure!(is_in_range, "--subscribers must be between {REFUSED} and {SUBSCRIBERS_MAX}");
    let labs = [lab.further(0)?, lab.further(1)?];
    let rounds =
        (0..rounds).map(|_| round(&labs, case, subscribers)).collect::<Result<Vec<_>>>()?;
    let [large, small] = [subscribers, subscribers / 10].map(|count| thousands(count.into()));
    let head = |corner: &str, reference: &str| {
        format!(
            "| {corner} | {large} subscribers | {reference} | ratio (each round) |\n\
             |---|---:|---:|---:|\n"
        )
    };
    Ok([
        "### Subscribers\n\n",
        &head("importing", &format!("{small} subscribers")),
        &ratio_row("`import isc-dhcpd`, s", &rounds, |round| round.import_seconds, decimals),
        &ratio_row("`host import`, s", &rounds, |round| round.host_import_seconds, decimals),
        "\n",
        &head("serving", "plain configuration"),
        &ratio_row("leases per second", &rounds, |round| round.rates, thousands),
        &ratio_row("CPU time per lease, µs", &rounds, |round| round.cpu_microseconds, decimals),
        "\n",
    ]
    .concat())
}
