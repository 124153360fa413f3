//! Several administrators change the configuration at the same time. Also tests the procedures of
//! `docs/operate/configuration.md`.

use std::fs;
use std::process::Output;

use anyhow::{Context, Result, ensure};
use tests::client::Client;
use tests::cluster::{Cluster, NETWORK, status};
use tests::member::MemberProcess;
use tests::packet::kind;
use tests::wait;

/// Writes the configuration that a member shows to a file, with one change. Returns the path.
fn edit(
    cluster: &Cluster,
    member: &MemberProcess,
    name: &str,
    (from, to): (&str, &str),
) -> Result<String> {
    let shown = member.succeed(&["config", "show"])?;
    ensure!(shown.contains(from), "{from} is not in {shown}");
    let path = cluster.folder().join(name);
    fs::write(&path, shown.replacen(from, to, 1))?;
    Ok(path.display().to_string())
}

fn errors(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

/// Applies a file until the member reports that it is in force, or that others have changed the
/// configuration. During an election it reports neither.
fn apply_until_decided(member: &MemberProcess, file: &str) -> Result<Output> {
    wait::until("decision about a change", wait::TIMEOUT, || {
        let output = member.command(&["config", "apply", "--message", file, file]).ok()?;
        let is_told = errors(&output).contains("the active configuration has changed since")
            || errors(&output).contains("another administrator has changed the configuration");
        (output.status.success() || is_told).then_some(output)
    })
    .with_context(|| member.last_words())
}

const LONGER: (&str, &str) = ("default = \"2h\"", "default = \"3h\"");
const OTHER_DNS: (&str, &str) = ("10.16.0.53", "10.16.0.54");

#[test]
fn the_second_administrator_is_told_of_the_first_also_during_an_election() -> Result<()> {
    let mut cluster = Cluster::start(3, false)?;
    let leader = cluster.leader()?;
    let [one, two] = [1, 2].map(|after| (leader + after) % 3);
    let files = [
        edit(&cluster, &cluster.members[one], "one.toml", LONGER)?,
        edit(&cluster, &cluster.members[two], "two.toml", OTHER_DNS)?,
    ];
    cluster.members[leader].kill()?;
    let [one, two] = [one, two].map(|position| &cluster.members[position]);
    let outputs = std::thread::scope(|scope| {
        let first = scope.spawn(|| apply_until_decided(one, &files[0]));
        let second = apply_until_decided(two, &files[1]);
        [first.join().expect("the thread does not panic"), second]
    });
    let [first, second] = outputs;
    let done = [first?, second?].map(|output| output.status.success());
    ensure!(done[0] != done[1], "both or none of two changes of one revision are in force");

    // The other administrator starts again with the configuration that is now in force.
    let (member, name, change) =
        if done[0] { (two, "two.toml", OTHER_DNS) } else { (one, "one.toml", LONGER) };
    let shown =
        |word: &str| -> Result<bool> { Ok(member.succeed(&["config", "show"])?.contains(word)) };
    wait::until("change of the other", wait::TIMEOUT, || {
        let words = ["default = \"3h\"", "10.16.0.54"];
        words.iter().any(|word| shown(word).unwrap_or(false)).then_some(())
    })?;
    let file = edit(&cluster, member, name, change)?;
    ensure!(apply_until_decided(member, &file)?.status.success(), "{}", member.last_words());
    for word in ["default = \"3h\"", "10.16.0.54"] {
        ensure!(shown(word)?, "{word} is gone");
    }
    let history = member.succeed(&["config", "history"])?;
    ensure!(history.contains("one.toml") && history.contains("two.toml"), "{history}");
    Ok(())
}

#[test]
fn a_change_is_shown_confirmed_and_taken_back() -> Result<()> {
    let cluster = Cluster::start(2, true)?;
    let member = &cluster.members[0];
    let address = Client::new(1).obtain(&cluster.relay(1, 0)?)?.yiaddr;
    let without = ("pools = [", "exclude = [\"ADDRESS\"]\npools = [");
    let without = (without.0, without.1.replace("ADDRESS", &address.to_string()));
    let file = edit(&cluster, member, "network.toml", (without.0, &without.1))?;
    let effect = member.succeed(&["config", "apply", "--check", &file])?;
    ensure!(effect.contains("1 ACTIVE LEASE WILL BE REVOKED"), "{effect}");
    let refused = member.command(&["config", "apply", &file])?;
    ensure!(!refused.status.success(), "nobody confirmed it");
    ensure!(errors(&refused).contains("1 ACTIVE LEASE WILL BE REVOKED"), "{}", errors(&refused));
    member.succeed(&["config", "apply", "--yes", "-m", "one client less", &file])?;

    let difference = member.succeed(&["config", "history", "2"])?;
    let line = format!("+exclude = [\"{address}\"]");
    ensure!(difference.contains(&line) && difference.contains("one client less"), "{difference}");
    member.succeed(&["config", "rollback", "1", "--yes"])?;
    let shown = member.succeed(&["config", "show"])?;
    ensure!(shown.split_once('\n').is_some_and(|(_, text)| text == NETWORK), "{shown}");
    // Every member has the history.
    cluster.wait_level()?;
    let other = cluster.members[1].succeed(&["config", "show", "--revision", "2"])?;
    ensure!(other.contains(&line[1..]), "{other}");
    Ok(())
}

#[test]
fn a_diff_reports_that_vendor_sub_options_start_to_merge() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let member = &cluster.members[0];
    let (merging, key) =
        ("options6.vendor-opts.4491.33 = 'basic.cm'\n", "cluster.vendor_sub_options = 'replace'\n");
    cluster.apply(&format!("{merging}{key}"))?;
    let file = edit(&cluster, member, "merging.toml", (key, ""))?;
    let notes = || member.command(&["config", "diff", &file]).map(|output| errors(&output));
    let before = notes()?;
    ensure!(before.contains("will be merged across levels"), "{before}");
    ensure!(before.contains("enterprise 4491: sub-options 33"), "{before}");
    cluster.apply(merging)?;
    ensure!(!notes()?.contains("sub-options"));
    Ok(())
}

#[test]
fn a_folder_is_one_configuration() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let member = &cluster.members[0];
    let folder = cluster.folder().join("site");
    fs::create_dir(&folder)?;
    let north = "[[subnet]]\nprefix = \"10.64.0.0/16\"\npools = [\"10.64.1.0-10.64.1.9\"]\n";
    fs::write(folder.join("10-all.toml"), NETWORK)?;
    fs::write(folder.join("20-north.toml"), north.replace("10.64.1.9", "10.65.1.9"))?;
    let path = folder.display().to_string();
    let apply = ["config", "apply", "--replaces", "1", &path];
    let refused = member.command(&apply)?;
    ensure!(errors(&refused).contains("/20-north.toml:3: "), "{}", errors(&refused));
    fs::write(folder.join("20-north.toml"), north)?;
    member.succeed(&apply)?;
    let subnets = member.get("/v1/subnets")?.1;
    ensure!(subnets.contains("10.64.0.0/16") && subnets.contains("10.16.0.0/12"), "{subnets}");
    let difference = member.succeed(&["config", "diff", &path])?;
    ensure!(difference.is_empty(), "{difference}");
    Ok(())
}

// proves [AV-Q5]
#[test]
fn a_lease_of_a_removed_pool_is_active_until_its_client_gets_a_dhcpnak() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let (server, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    wait::until("format 8 or later", wait::TIMEOUT, || {
        status(server).ok()?["version"].as_u64().filter(|format| *format >= 8)
    })?;
    let clients = [1, 2].map(Client::new);
    let [told, untold] = [clients[0].obtain(&relay)?.yiaddr, clients[1].obtain(&relay)?.yiaddr];
    let state = |ip| {
        let leases = server.leases().ok()?.leases;
        leases.into_iter().find(|lease| lease.ip == ip).map(|lease| lease.state)
    };
    cluster.apply(&NETWORK.replace("10.16.1.0-", "10.30.0.0-"))?;
    assert_eq!(state(told).as_deref(), Some("active"));

    let reply = relay.exchange(&clients[0].request_extension(told), wait::TIMEOUT)?;
    assert_eq!(reply.kind(), kind::NAK);
    wait::until("the revocation", wait::TIMEOUT, || (state(told)? == "reset").then_some(()))?;
    assert_eq!(state(untold).as_deref(), Some("active"));

    cluster.apply(NETWORK)?;
    let reply = relay.exchange(&clients[1].request_extension(untold), wait::TIMEOUT)?;
    assert_eq!((reply.kind(), reply.yiaddr), (kind::ACK, untold));
    Ok(())
}
