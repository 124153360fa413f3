//! Backup and restore: a backup is made of a running pair, the pair is destroyed, and a new member
//! continues from the backup.

use std::fs;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use tests::check::{ListedLease, Listing};
use tests::client::Client;
use tests::cluster::{Cluster, NETWORK, status};
use tests::member::MemberProcess;
use tests::wait;

use crate::formation::refused;

#[test]
fn a_cluster_that_is_gone_comes_back_from_a_backup_and_gives_nothing_away() -> Result<()> {
    // The last two members never belonged to the cluster that is destroyed.
    let mut cluster = Cluster::unformed(4, false)?;
    for place in [0, 1] {
        cluster.members[place].start()?;
    }
    cluster.members[0].succeed(&["cluster", "init"])?;
    let token = cluster.join_token()?;
    cluster.join(&cluster.members[1], &token)?;
    cluster.apply(NETWORK)?;
    cluster.wait_ready()?;
    for client in 1..=20 {
        Client::new(client).obtain(&cluster.relay(1, 0)?)?;
    }
    let gone = Client::new(21);
    let relay = cluster.relay(1, 0)?;
    let ack = gone.obtain(&relay)?;
    relay.send(&gone.release(ack.yiaddr, ack.address(54).context("option 54")?))?;
    let gone = gone.mac.map(|octet| format!("{octet:02x}")).join(":");
    let knows_who_is_gone = |member: &MemberProcess| {
        let history = ["lease", "history", "--mac", &gone, "--output", "csv"];
        wait::until("the former holder", wait::TIMEOUT, || {
            let listed = member.succeed(&history).ok()?;
            listed.contains(&ack.yiaddr.to_string()).then_some(())
        })
    };
    knows_who_is_gone(&cluster.members[0])?;
    let before = wait::until("the address that is free again", wait::TIMEOUT, || {
        let listing = cluster.members[0].leases().ok()?;
        listing.leases.iter().all(|lease| lease.state != "released").then_some(listing)
    })?;
    wait::until("follower that knows all", wait::TIMEOUT, || {
        (cluster.members[1].leases().ok()?.leases.len() == before.leases.len()).then_some(())
    })?;

    let file = cluster.folder().join("backup").display().to_string();
    let [password, wrong] = ["password", "wrong"].map(|name| cluster.folder().join(name));
    fs::write(&password, "of this backup\n")?;
    fs::write(&wrong, "of another backup\n")?;
    let [password, wrong] = [password, wrong].map(|path| path.display().to_string());
    let backup = ["cluster", "backup", &file];
    // The command has no terminal, so it cannot ask for a password.
    let without = cluster.members[1].command(&backup)?;
    refused(&without, &["--password-file", "--no-password"])?;
    let backup = [&backup[..], &["--password-file", &password]].concat();
    let said = cluster.members[1].succeed(&backup)?;
    ensure!(said.contains("taken by m2 at 20") && said.contains("encrypted"), "{said}");
    refused(&cluster.members[0].command(&backup)?, &["already exists"])?;
    let readable = format!("{file}.readable");
    cluster.members[0].succeed(&["cluster", "backup", &readable, "--no-password"])?;
    let config = |place: usize| cluster.members[place].config_path().display().to_string();
    let (used, new) = (config(0), config(2));
    let anybody = &cluster.members[2];
    anybody.succeed(&["cluster", "restore", &readable, "--check"])?;
    let check = |file: &str, password: &str| {
        anybody.command(&["cluster", "restore", file, "--check", "--password-file", password])
    };
    ensure!(check(&file, &password)?.status.success(), "the password is right");
    refused(&check(&file, &wrong)?, &["password is wrong"])?;
    let damaged = format!("{file}.damaged");
    let mut octets = fs::read(&file)?;
    let middle = octets.len() / 2;
    octets[middle] ^= 1;
    fs::write(&damaged, octets)?;
    refused(&check(&damaged, &password)?, &["damaged"])?;
    for place in [0, 1] {
        cluster.members[place].kill()?;
    }

    let restore = |config: &str, more: &[&str]| {
        let arguments =
            ["cluster", "restore", &file, "--config", config, "--password-file", &password];
        cluster.members[2].command(&[&arguments[..], more].concat())
    };
    refused(&restore(&used, &["--yes"])?, &["not empty"])?;
    refused(&restore(&new, &[])?, &["--yes", "LOST", "DO NOT RESTORE", "longest"])?;
    let done = restore(&new, &["--yes"])?;
    ensure!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
    let said = String::from_utf8_lossy(&done.stdout).into_owned();
    ensure!(
        said.contains("restored 20 active leases and 0 reservations from the backup of 20"),
        "{said}"
    );
    ensure!(said.contains("m3 is now the only member"), "{said}");
    refused(&restore(&new, &["--yes"])?, &["not empty"])?;

    cluster.members[2].start()?;
    cluster.wait_ready()?;
    let after = cluster.members[2].leases()?;
    // Leases count by the time of the log, which stands still while no member runs. So they end a
    // little later.
    let timeless = |listing: &Listing| -> Vec<ListedLease> {
        let leases = listing.leases.iter().cloned();
        leases.map(|lease| ListedLease { expires: None, cltt: None, ..lease }).collect()
    };
    ensure!(timeless(&after) == timeless(&before), "{after:?} is not {before:?}");
    let mut ends = after.leases.iter().zip(&before.leases);
    ensure!(ends.all(|(after, before)| after.expires >= before.expires), "{after:?}");
    let (_, events) = cluster.members[2].get("/v1/events/batch")?;
    ensure!(events.contains("\"epoch\":1000"), "{events}");
    let (_, body) = cluster.members[2].get("/v1/cluster")?;
    let status: serde_json::Value = serde_json::from_str(&body)?;
    ensure!(status["free_addresses"] == 0, "what was the others' is waited for: {body}");
    let shown = String::from_utf8(cluster.members[2].command(&["status"])?.stdout)?;
    ensure!(shown.starts_with("DHCP service has not resumed yet"), "{shown}");
    let removed = status["removed"].as_array().context("removed members")?;
    ensure!(removed.len() == 2, "{body}");
    // Other members can join the restored cluster.
    cluster.members[3].start()?;
    let token = cluster.members[2].succeed(&["cluster", "token"])?;
    let joined = cluster.members[3].join(cluster.members[2].addresses.peer, &token)?;
    ensure!(joined.status.success(), "{}", String::from_utf8_lossy(&joined.stderr));
    cluster.wait_ready()?;
    // The backup has the history, and a new member gets it from the others.
    knows_who_is_gone(&cluster.members[2])?;
    knows_who_is_gone(&cluster.members[3])
}

#[test]
fn members_that_start_after_a_restore_are_told_and_hand_over() -> Result<()> {
    // Two members start again after the restore, one is restored, and one joins that one.
    let mut cluster = Cluster::unformed(4, false)?;
    for place in [0, 1] {
        cluster.members[place].start()?;
    }
    cluster.members[0].succeed(&["cluster", "init"])?;
    let token = cluster.join_token()?;
    cluster.join(&cluster.members[1], &token)?;
    let network = format!(
        "{NETWORK}\n[[leasequery.secret]]\nid = 1\nprotocol = \"token\"\nsecret = \"sesame\"\n"
    );
    cluster.apply(&network)?;
    cluster.wait_ready()?;
    Client::new(1).obtain(&cluster.relay(1, 0)?)?;
    wait::until("follower that knows the lease", wait::TIMEOUT, || {
        (cluster.members[1].leases().ok()?.leases.len() == 1).then_some(())
    })?;
    let [file, password] = ["backup", "password"].map(|name| cluster.folder().join(name));
    fs::write(&password, "of this backup\n")?;
    let [file, password] = [file, password].map(|path| path.display().to_string());
    let protected = ["--password-file", &password];
    let backup = [&["cluster", "backup", &file][..], &protected].concat();
    cluster.members[1].succeed(&backup)?;
    // The backup does not have this lease.
    Client::new(2).obtain(&cluster.relay(1, 0)?)?;
    let before = cluster.members[0].leases()?;

    let config = cluster.members[2].config_path().display().to_string();
    let restore = ["cluster", "restore", &file, "--config", &config, "--yes"];
    let restore = [&restore[..], &protected].concat();
    cluster.members[0].kill()?;
    refused(&cluster.members[2].command(&restore)?, &["member 2 is still reachable"])?;
    cluster.members[1].kill()?;
    cluster.members[2].succeed(&restore)?;
    cluster.members[2].start()?;
    for place in [0, 1] {
        cluster.members[place].start()?;
    }
    // [AV-E3] A restore that is still waiting may be a drill.
    for member in &cluster.members[..3] {
        wait::until("the alert", wait::TIMEOUT, || {
            (member.metric("leasehold_second_cluster", &[]).ok()? == Some(1.0)).then_some(())
        })
        .with_context(|| member.last_words())?;
    }
    Client::new(1).obtain(&cluster.relay(1, 0)?)?;
    let shown = cluster.members[0].command(&["status"])?.stdout;
    ensure!(String::from_utf8(shown)?.contains("A second cluster is running"));
    wait::success(|| cluster.members[2].succeed(&["cluster", "resume", "--yes"]).map(drop))?;
    for place in [0, 1] {
        let member = &cluster.members[place];
        wait::until("replaced member", wait::TIMEOUT, || {
            let (status, mode) = member.get("/readyz").ok()?;
            (status == 503 && mode.contains("replaced")).then_some(())
        })
        .with_context(|| member.last_words())?;
    }
    wait::until("ready member", wait::TIMEOUT, || cluster.members[2].is_ready().then_some(()))?;
    let source = cluster.members[2].succeed(&["config", "show", "--secrets"])?;
    ensure!(source.split_once('\n').is_some_and(|(_, text)| text == network), "{source}");

    // The old members come back like members after a partner-down.
    let restored = cluster.members[2].addresses.peer;
    let token = cluster.members[2].succeed(&["cluster", "token"])?;
    let handed = cluster.members[0].join(restored, &token)?;
    ensure!(handed.status.success(), "{}", String::from_utf8_lossy(&handed.stderr));
    let after = cluster.members[2].leases()?;
    ensure!(after.leases.len() == before.leases.len(), "{after:?} is not {before:?}");
    cluster.members[3].start()?;
    let joined = cluster.members[3].join(restored, &token)?;
    ensure!(joined.status.success(), "{}", String::from_utf8_lossy(&joined.stderr));
    wait::until("ready member", wait::TIMEOUT, || cluster.members[3].is_ready().then_some(()))
}

#[test]
#[ignore = "test-system: needs age and expect"]
fn the_program_age_decrypts_a_backup() -> Result<()> {
    let mut cluster = Cluster::unformed(1, false)?;
    cluster.members[0].start()?;
    let member = &cluster.members[0];
    member.succeed(&["cluster", "init"])?;
    wait::until("format 7", wait::TIMEOUT, || {
        let (_, status) = member.get("/v1/cluster").ok()?;
        let status: serde_json::Value = serde_json::from_str(&status).ok()?;
        (status["version"].as_u64() >= Some(7)).then_some(())
    })?;
    let [file, plain, password] = ["backup", "plain", "password"]
        .map(|name| cluster.folder().join(name).display().to_string());
    fs::write(&password, "of this backup\n")?;
    let written = member.succeed(&["cluster", "backup", &file, "--password-file", &password])?;
    ensure!(fs::read(&file)?.starts_with(b"age-encryption.org/v1\n-> scrypt "));
    // `age` reads a password only from a terminal.
    let script = format!(
        "set timeout 60; spawn age --decrypt --output {plain} {file}; expect passphrase; \
         send \"of this backup\\r\"; expect eof; exit [lindex [wait] 3]"
    );
    let decrypted = Command::new("expect").args(["-c", &script]).output()?;
    ensure!(decrypted.status.success(), "{}", String::from_utf8_lossy(&decrypted.stdout));
    let checked = member.succeed(&["cluster", "restore", &plain, "--check"])?;
    ensure!(checked.replace(&plain, &file).lines().next() == written.lines().next(), "{checked}");
    Ok(())
}

// proves [AV-J4]
#[test]
fn the_backup_of_an_isolated_server_has_its_own_leases() -> Result<()> {
    let mut cluster = Cluster::unformed(3, false)?;
    for place in [0, 1] {
        cluster.members[place].start()?;
    }
    cluster.members[0].succeed(&["cluster", "init"])?;
    cluster.join(&cluster.members[1], &cluster.join_token()?)?;
    cluster.apply(NETWORK)?;
    cluster.wait_ready()?;
    let relay = cluster.relay(1, 0)?;
    let gone = Client::new(1).obtain(&relay)?;
    cluster.members[1].kill()?;
    let survivor = &cluster.members[0];
    wait::until("isolation", wait::TIMEOUT, || {
        (status(survivor).ok()?["mode"] == "isolated").then_some(())
    })?;
    relay.send(&Client::new(1).release(gone.yiaddr, gone.address(54).context("option 54")?))?;
    let acks: Result<Vec<_>> = (2..=20).map(|client| Client::new(client).obtain(&relay)).collect();
    let history = format!("/v1/history?ip={}", gone.yiaddr);
    let history_at = |member: &MemberProcess| -> Result<serde_json::Value> {
        Ok(serde_json::from_str(&member.get(&history)?.1)?)
    };
    let complete_since = history_at(survivor)?["complete_since"].clone();
    let file = cluster.folder().join("backup").display().to_string();
    survivor.succeed(&["cluster", "backup", &file, "--no-password"])?;
    cluster.members[0].kill()?;
    drop(relay);

    let config = cluster.members[2].config_path().display().to_string();
    let restore =
        ["cluster", "restore", &file, "--config", &config, "--renew-known-leases", "--yes"];
    cluster.members[2].succeed(&restore)?;
    cluster.members[2].start()?;
    cluster.wait_ready()?;
    let relay = cluster.relay(1, 2)?;
    for (client, ack) in (2..).zip(acks?) {
        let renewal = Client::new(client).request_extension(ack.yiaddr);
        ensure!(relay.exchange(&renewal, wait::TIMEOUT)?.yiaddr == ack.yiaddr);
    }
    wait::success(|| {
        let found = history_at(&cluster.members[2])?;
        ensure!(
            found["items"][0]["end"].is_u64() && found["complete_since"] == complete_since,
            "{found}"
        );
        Ok(())
    })
}
