//! The line below each part's results: the build, the machine, the peers and the rounds.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::parts::Part;
use crate::{Options, idle};

const PEERS: [(&str, &str); 2] = [("Kea", "kea-dhcp4-server"), ("dhcpd", "isc-dhcp-server")];

/// The README quotes this line up to its first semicolon.
pub(crate) fn line(program: &Path, part: Part, options: &Options) -> String {
    let version = output(Command::new(program).arg("--version")).unwrap_or_default();
    let version = version.split_whitespace().nth(1).unwrap_or("of unknown version");
    let peers = PEERS.into_iter().filter_map(|(name, package)| {
        let query = ["-W", "-f", "${source:Upstream-Version}", package];
        Some(format!(", {name} {}", output(Command::new("dpkg-query").args(query))?))
    });
    let (peers, rounds) = (peers.collect::<String>(), rounds(part, options));
    format!("*Leasehold {version} ({}) on {}{peers}; {rounds}.*", pgo(program), machine())
}

fn output(command: &mut Command) -> Option<String> {
    String::from_utf8(command.output().ok()?.stdout).ok().filter(|text| !text.is_empty())
}

/// ops/deploy/build.sh leaves a profile in `programs` only if it has compiled the server with it.
fn pgo(program: &Path) -> &'static str {
    match (program.ends_with("programs/leasehold"), program.with_extension("profdata").exists()) {
        (true, true) => "PGO",
        (true, false) => "no PGO",
        (false, _) => "PGO unknown",
    }
}

fn machine() -> String {
    let read = |path: &str| fs::read_to_string(path).unwrap_or_default();
    let field = |text: &str, name: &str| {
        let line = text.lines().find(|line| line.starts_with(name)).unwrap_or_default();
        line.split_once(':').map_or(String::new(), |(_, value)| value.trim().to_owned())
    };
    let cpu = read("/proc/cpuinfo");
    let cores = cpu.lines().filter(|line| line.starts_with("processor")).count();
    let is_virtual = field(&cpu, "flags").split(' ').any(|flag| flag == "hypervisor");
    let memory = field(&read("/proc/meminfo"), "MemTotal");
    let kib: f64 = memory.trim_end_matches(" kB").parse().unwrap_or(f64::NAN);
    format!(
        "{cores} {}cores of {}; {:.0} GiB, Linux {}",
        if is_virtual { "virtual " } else { "" },
        field(&cpu, "model name").replace("(R)", "").trim_end_matches(" Processor"),
        kib / f64::from(1 << 20),
        read("/proc/sys/kernel/osrelease").trim(),
    )
}

fn rounds(part: Part, options: &Options) -> String {
    let rounds = format!("{} round{}", options.rounds, if options.rounds == 1 { "" } else { "s" });
    match part {
        Part::WorstDay
        | Part::Bindings
        | Part::Growth
        | Part::SubnetChange
        | Part::Attacks
        | Part::Restarts
        | Part::Coverage
        | Part::Replay
        | Part::KeaApi => "one run".to_owned(),
        Part::Failover | Part::Console | Part::Routes | Part::Subscribers => rounds,
        Part::Idle => format!("{rounds} of {} s", (idle::STRETCH * options.duration).as_secs_f64()),
        _ => format!("{rounds}, {} s per load", options.duration.as_secs_f64()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pgo_is_known_only_for_the_output_of_the_build_script() -> anyhow::Result<()> {
        let target = tempfile::tempdir()?;
        let programs = target.path().join("programs");
        fs::create_dir(&programs)?;
        assert_eq!(pgo(&programs.join("leasehold")), "no PGO");
        fs::write(programs.join("leasehold.profdata"), "")?;
        assert_eq!(pgo(&programs.join("leasehold")), "PGO");
        assert_eq!(pgo(&programs.join("leasehold.old")), "PGO unknown");
        Ok(())
    }
}
