//! A member starts without a state file that it cannot read, reports the file, and keeps it.

use std::fs;
use std::path::Path;

use anyhow::{Result, ensure};
use tests::client::Client;
use tests::cluster::Cluster;
use tests::wait;

const FILES: [&str; 4] = ["activity", "audit-trail", "relay-coverage", "utilization-trend"];
const EVENT: &str = "state_file_unreadable";

#[derive(Clone, Copy, Debug)]
enum Damage {
    Truncated,
    Corrupted,
    /// Permissions would not stop root, so the file becomes a link to itself.
    Unreadable,
}

impl Damage {
    fn inflict(self, file: &Path, intact: &[u8]) -> Result<()> {
        match self {
            Damage::Truncated => fs::write(file, &intact[..intact.len() - 1])?,
            Damage::Corrupted => {
                fs::write(file, [&intact[..1], &[0xfe; 9], &intact[1..]].concat())?
            }
            Damage::Unreadable => {
                fs::write(file, "")?;
                fs::remove_file(file)?;
                std::os::unix::fs::symlink(file, file)?;
            }
        }
        Ok(())
    }
}

/// Returns the content of a file, or the target of a link.
fn evidence(file: &Path) -> Result<Vec<u8>> {
    match fs::read_link(file) {
        Ok(target) => Ok(target.into_os_string().into_encoded_bytes()),
        Err(_) => Ok(fs::read(file)?),
    }
}

#[test]
fn each_damaged_state_file_is_reported_and_preserved() -> Result<()> {
    let mut cluster = Cluster::start(1, false)?;
    let relay = cluster.relay(1, 0)?;
    let member = &mut cluster.members[0];
    let data_dir = member.data_dir();
    Client::new(1).obtain(&relay)?;
    wait::until("the trend and the relay agent", wait::TIMEOUT, || {
        let relays = member.get("/v1/cluster/relays").ok()?.1;
        (relays.contains("127.0.1.1") && data_dir.join(FILES[3]).exists()).then_some(())
    })?;
    member.stop()?;
    ensure!(!member.log().contains(EVENT), "a missing file was reported: {}", member.log());
    let intact: Vec<Vec<u8>> =
        FILES.iter().map(|name| fs::read(data_dir.join(name))).collect::<Result<_, _>>()?;

    for damage in [Damage::Truncated, Damage::Corrupted, Damage::Unreadable] {
        let mut damaged = Vec::new();
        for (name, bytes) in FILES.iter().zip(&intact) {
            damage.inflict(&data_dir.join(name), bytes)?;
            damaged.push(evidence(&data_dir.join(name))?);
        }
        let earlier_log_len = member.log().len();
        member.start()?;
        Client::new(1).obtain(&relay)?;
        member.stop()?;

        let log = member.log().split_off(earlier_log_len);
        for (name, bytes) in FILES.iter().zip(damaged) {
            let kept = data_dir.join("damaged").join(name).join(name);
            let names_file =
                |line: &str| line.contains(EVENT) && line.contains(&*kept.to_string_lossy());
            ensure!(log.lines().any(names_file), "{name}, {damage:?}: {log}");
            assert_eq!(evidence(&kept)?, bytes, "{name}, {damage:?}");
        }
        fs::remove_dir_all(data_dir.join("damaged"))?;
    }
    Ok(())
}
