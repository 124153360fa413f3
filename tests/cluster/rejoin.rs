//! A member that was declared down, removed or set back comes back by one command, with all that it
//! has promised (docs/develop/promises.md, R2).

use std::fs;
use std::net::Ipv4Addr;
use std::process::Output;

use anyhow::{Context, Result, ensure};
use tests::client::Client;
use tests::cluster::{Cluster, NETWORK, has_its_share, seen, status};
use tests::member::MemberProcess;
use tests::wait::{self, TIMEOUT};

use crate::formation::refused;
use crate::older_disk::{copy, has_recovered, in_mode};

/// Runs `cluster rejoin` at the second member, towards the first.
pub(crate) fn rejoin(cluster: &Cluster, token: &str, more: &[&str]) -> Result<Output> {
    let peer = cluster.members[0].addresses.peer.to_string();
    let words = [&["cluster", "rejoin", "--peer", &peer], more].concat();
    cluster.members[1].command_with_input(&words, token)
}

/// Checks that a command has succeeded, and that it printed these words.
pub(crate) fn done(output: &Output, words: &[&str]) -> Result<()> {
    let said = String::from_utf8([&output.stdout[..], &output.stderr[..]].concat())?;
    ensure!(output.status.success() && words.iter().all(|word| said.contains(word)), "{said}");
    Ok(())
}

/// Runs `cluster replace 2` at the first member. Returns the token that it prints.
pub(crate) fn replace_second(cluster: &Cluster) -> Result<String> {
    // It is refused while the last contact is fresh.
    let said = wait::until("replacement", TIMEOUT, || {
        cluster.members[0].succeed(&["cluster", "replace", "2", "--yes"]).ok()
    })?;
    ensure!(said.contains("leasehold cluster rejoin --peer "), "{said}");
    Ok(said.lines().last().unwrap_or_default().to_owned())
}

fn started(witness: bool) -> Result<Cluster> {
    let cluster = Cluster::start(2, witness)?;
    has_its_share(&cluster.members[1], 2)?;
    Ok(cluster)
}

/// Calls `change` for each member but the second.
fn others(cluster: &mut Cluster, change: fn(&mut MemberProcess) -> Result<()>) -> Result<()> {
    cluster.members.iter_mut().filter(|member| member.id != 2).try_for_each(change)
}

fn stop(member: &mut MemberProcess) -> Result<()> {
    member.stop().map(drop)
}

/// Returns the address that a client gets from the second member, which is alone.
fn lease_in_journal(cluster: &Cluster, client: u32) -> Result<Ipv4Addr> {
    in_mode(&cluster.members[1], "mode       isolated")?;
    Ok(Client::new(client).obtain(&cluster.relay(1, 1)?)?.yiaddr)
}

/// Checks that the second machine serves under this id, and that both servers have the lease.
fn is_back(cluster: &Cluster, id: u64, address: Ipv4Addr) -> Result<()> {
    cluster.wait_ready()?;
    has_its_share(&cluster.members[0], id)?;
    ensure!(status(&cluster.members[1])?["member"] == id && seen(&cluster.members[0], 2).is_err());
    for member in &cluster.members[..2] {
        let leases = member.leases()?.leases;
        let has_it = leases.iter().any(|lease| lease.ip == address && lease.state == "active");
        ensure!(has_it, "{} lacks {address}", member.name);
    }
    Client::new(99).obtain(&cluster.relay(1, 1)?).map(drop)
}

// proves [AV-R2] [AV-F2]
#[test]
fn a_member_whose_repair_waits_for_a_voter_rejoins() -> Result<()> {
    let mut cluster = Cluster::unformed(5, false)?.started(NETWORK)?;
    let address = Client::new(1).obtain(&cluster.relay(1, 0)?)?.yiaddr;
    cluster.wait_level()?;
    for place in [1, 4] {
        cluster.members[place].kill()?;
    }
    fs::remove_file(cluster.members[1].data_dir().join("log/CURRENT"))?;
    cluster.members[1].start()?;
    let shown = String::from_utf8(cluster.members[1].command(&["status"])?.stdout)?;
    ensure!(shown.contains("rebuild_waits") && shown.contains("cluster rejoin"), "{shown}");
    done(&rejoin(&cluster, &cluster.join_token()?, &[])?, &["member 6 has joined"])?;
    wait::until("the lease", TIMEOUT, || {
        cluster.members[1].leases().ok()?.leases.iter().any(|it| it.ip == address).then_some(())
    })
}

// proves [AV-R2]
#[test]
fn a_member_that_was_declared_down_rejoins_with_its_leases() -> Result<()> {
    let mut cluster = started(false)?;
    done(&rejoin(&cluster, "", &[])?, &["nothing to do"])?;
    others(&mut cluster, stop)?;
    let address = lease_in_journal(&cluster, 1)?;
    refused(&rejoin(&cluster, "", &[])?, &["isolated", "nothing was changed", "cluster resume"])?;
    cluster.members[1].kill()?;
    others(&mut cluster, MemberProcess::start)?;
    let token = replace_second(&cluster)?;
    cluster.members[1].start()?;
    let (data, config) = (cluster.members[1].data_dir(), cluster.members[1].config_path());
    let written = fs::read(&config)?;

    let wrong = format!("{:032}{}", 0, &token[32..]);
    refused(&rejoin(&cluster, &wrong, &[])?, &["token is invalid"])?;
    refused(&rejoin(&cluster, &token, &["--id", "2"])?, &["ID 2 has already been used"])?;
    ensure!(!data.join("former-member-2").exists());
    done(
        &rejoin(&cluster, &token, &[])?,
        &["transferred", "former-member-2", "member 3 has joined"],
    )?;
    is_back(&cluster, 3, address)?;
    done(&rejoin(&cluster, &token, &[])?, &["nothing to do"])?;

    ensure!(fs::read(&config)? == written, "member.toml was changed");
    cluster.members[1].kill()?;
    cluster.members[1].start()?;
    is_back(&cluster, 3, address)?;

    // The folder is the whole data directory of the former member.
    cluster.members[1].stop()?;
    fs::write(&config, String::from_utf8(written)?.replace("/data\"", "/data/former-member-2\""))?;
    cluster.members[1].start()?;
    let folder = data.join("former-member-2").display().to_string();
    let listed = cluster.members[1].succeed(&["lease", "list", "--data", &folder])?;
    ensure!(listed.contains(&address.to_string()), "{listed}");
    Ok(())
}

#[test]
fn a_removed_member_rejoins_although_it_is_killed_half_way() -> Result<()> {
    let mut cluster = started(true)?;
    others(&mut cluster, stop)?;
    let address = lease_in_journal(&cluster, 1)?;
    cluster.members[1].kill()?;
    others(&mut cluster, MemberProcess::start)?;
    cluster.wait_ready()?;
    let token = replace_second(&cluster)?;
    cluster.members[1].start()?;
    in_mode(&cluster.members[1], "silent (replaced)")?;
    done(&cluster.members[1].join(cluster.members[0].addresses.peer, &token)?, &["transferred 1"])?;

    // This is the state after a crash while the files are moved.
    cluster.members[1].kill()?;
    let data = cluster.members[1].data_dir();
    fs::write(data.join("next-id"), "4 former-member-2\n")?;
    fs::create_dir(data.join("former-member-2"))?;
    fs::rename(data.join("log"), data.join("former-member-2/log"))?;
    cluster.members[1].start()?;
    ensure!(data.join("former-member-2/ledger-current").exists());
    done(&rejoin(&cluster, &token, &[])?, &["member 4 has joined"])?;
    is_back(&cluster, 4, address)
}

/// Puts an older disk back at the second member. That member makes a promise before it hears of the
/// others, under a number that its later self has used, too. Returns the address.
fn set_back(cluster: &mut Cluster) -> Result<Ipv4Addr> {
    let (data, older) = (cluster.members[1].data_dir(), cluster.folder().join("older"));
    let address = Client::new(1).obtain(&cluster.relay(1, 1)?)?.yiaddr;
    // The copy must have the member's authority, which it stores once a second.
    wait::hold(std::time::Duration::from_secs(3));
    cluster.members[1].stop()?;
    copy(&data, &older)?;
    cluster.members[1].start()?;
    cluster.wait_ready()?;
    // Renewals take no address, so the older disk gives none a second time.
    for _ in 0..3 {
        others(cluster, stop)?;
        in_mode(&cluster.members[1], "mode       isolated")?;
        cluster.relay(1, 1)?.exchange(&Client::new(1).request_extension(address), TIMEOUT)?;
        others(cluster, MemberProcess::start)?;
        in_mode(&cluster.members[1], "mode       quorum")?;
    }
    cluster.members.iter_mut().try_for_each(stop)?;
    fs::remove_dir_all(&data)?;
    copy(&older, &data)?;
    cluster.members[1].start()?;
    let address = lease_in_journal(cluster, 2)?;
    others(cluster, MemberProcess::start)?;
    Ok(address)
}

// proves [AV-R2]
#[test]
fn a_member_with_an_older_disk_merges_its_whole_journal() -> Result<()> {
    let mut cluster = started(true)?;
    let address = set_back(&mut cluster)?;
    has_recovered(&cluster.members[1])?;
    cluster.wait_level()?;
    let leases = cluster.members[0].leases()?.leases;
    ensure!(leases.iter().any(|lease| lease.ip == address && lease.state == "active"));
    Ok(())
}

#[test]
fn in_a_pair_the_advice_for_a_member_with_an_older_disk_works() -> Result<()> {
    let mut cluster = started(false)?;
    let address = set_back(&mut cluster)?;
    let [partner, member] = &cluster.members[..] else { unreachable!("it is a pair") };
    in_mode(member, "silent (replaced)")?;
    refused(&rejoin(&cluster, &cluster.join_token()?, &[])?, &["leasehold cluster replace 2"])?;

    let shown = String::from_utf8(member.command(&["status"])?.stdout)?;
    let shown = shown.split_whitespace().collect::<Vec<_>>().join(" ");
    ensure!(shown.contains(&format!("if {} has no quorum", partner.name)), "{shown}");
    let advised = |verb: &str| {
        let mut commands = shown.split('`').filter_map(|text| text.strip_prefix("leasehold "));
        let command = commands.find(|command| command.starts_with(&format!("cluster {verb} ")));
        command.map(|command| command.split(' ').collect::<Vec<_>>()).context(shown.clone())
    };
    let replace = [advised("replace")?, vec!["--yes"]].concat();
    let said = wait::until("replacement", TIMEOUT, || partner.succeed(&replace).ok())
        .with_context(|| cluster.last_words())?;
    let token = said.lines().last().unwrap_or_default();
    done(&member.command_with_input(&advised("rejoin")?, token)?, &["member 3 has joined"])?;
    is_back(&cluster, 3, address)
}
