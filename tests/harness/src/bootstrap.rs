//! Clusters that form themselves from `[bootstrap]`.

use std::collections::BTreeSet;
use std::fs;

use anyhow::{Context, Result, ensure};

use crate::cluster::{Cluster, NETWORK, status};
use crate::member::{MemberProcess, Role};
use crate::wait;

/// The contents of the secret file.
pub const SECRET: &str = "0123456789abcdef0123456789abcdef\n";

/// Gives the members `[bootstrap]` instead of ids. One at 127.0.0.1 is listed by a DNS name.
pub fn listed(cluster: Cluster) -> Result<Cluster> {
    let address =
        |it: &MemberProcess| it.addresses.peer.to_string().replace("127.0.0.1:", "localhost:");
    let entry = |it: &MemberProcess| {
        let role = if it.role == Role::Witness { "witness" } else { "server" };
        format!("{{ name = {:?}, address = {:?}, role = {role:?} }},", it.name, address(it))
    };
    let list: String = cluster.members.iter().map(entry).collect();
    let shared = cluster.folder().join("secret");
    fs::write(&shared, SECRET)?;
    fs::write(cluster.folder().join("first.toml"), NETWORK)?;
    for member in &cluster.members {
        let text = fs::read_to_string(member.config_path())?;
        let kept =
            text.lines().filter(|line| !line.starts_with("id =") && !line.starts_with("advertise"));
        fs::write(member.config_path(), Vec::from_iter(kept).join("\n"))?;
        member.extend_config(&format!(
            "[bootstrap]\nmembers = [{list}]\nsecret_file = \"secret\"\nnetwork = \"../first.toml\"\n"
        ))?;
        let secret = match member.role {
            Role::Server => SECRET.into(),
            Role::Witness => {
                let mut command = std::process::Command::new(crate::member::binary()?);
                command.args(["cluster", "witness-secret", &member.name, "--secret-file"]);
                command.arg(&shared).output()?.stdout
            }
        };
        fs::write(member.config_path().with_file_name("secret"), secret)?;
    }
    Ok(cluster)
}

/// Waits until all members vote in one configured cluster that has no others. Returns its id.
pub fn formed(cluster: &Cluster) -> Result<String> {
    let mut ids = BTreeSet::new();
    wait::success(|| {
        ids.clear();
        for member in &cluster.members {
            let seen = status(member)?;
            let members = seen["members"].as_array().context("no members")?;
            ensure!(seen["config_revision"] == 1 && seen["mode"] == "quorum", "{seen}");
            ensure!(members.len() == cluster.members.len(), "{seen}");
            ensure!(
                members.iter().all(|it| it["voter"] == true && it["contact"] == true),
                "{seen}"
            );
            ids.insert(seen["cluster"].to_string());
        }
        Ok(())
    })
    .with_context(|| cluster.last_words())?;
    ensure!(ids.len() == 1, "{ids:?}");
    ids.pop_first().context("no cluster")
}

/// Restarts a member with an empty data directory.
pub fn wipe(member: &mut MemberProcess) -> Result<()> {
    member.kill()?;
    fs::remove_dir_all(member.data_dir())?;
    member.start()
}
