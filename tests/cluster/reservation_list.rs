//! The `host` commands and the reservations in network.toml.

use anyhow::{Result, ensure};
use serde_json::Value;
use tests::cluster::Cluster;

use crate::formation::refused;

const NETWORK: &str = r#"
[[subnet]]
prefix = "10.7.0.0/24"
pools = ["10.7.0.10-10.7.0.99"]
reservation = [
  { mac = "02:00:00:00:00:05", address = "10.7.0.5", hostname = "camera" },
  { match = "not\nknown", address = "10.7.0.6" },
]

[[subnet6]]
prefix = "2001:db8:1::/64"
reservation = [{ remote-id = "modem-1", prefix = "2001:db8:900::/48" }]
"#;

#[test]
fn tables_show_both_sources_and_scripts_see_only_the_host_database() -> Result<()> {
    let cluster = Cluster::start6(1, false, NETWORK)?;
    let member = &cluster.members[0];
    let run = |line: &str| member.succeed(&Vec::from_iter(line.split(' ')));
    run("host add printer --mac 02:00:00:00:00:04 --address 10.7.0.4")?;

    let table = run("host list")?;
    let rows = table.lines().map(|line| Vec::from_iter(line.split_whitespace()).join(" "));
    let expected = [
        "NAME SOURCE MAC SUBNET REMOTE_ID MATCH ADDRESS HOSTNAME",
        "- network.toml 02:00:00:00:00:05 10.7.0.0/24 - - 10.7.0.5 camera",
        "- network.toml - 10.7.0.0/24 - not known 10.7.0.6 -",
        "- network.toml - 2001:db8:1::/64 modem-1 - 2001:db8:900::/48 -",
        "printer database 02:00:00:00:00:04 - - - 10.7.0.4 -",
    ];
    ensure!(rows.eq(expected), "{table}");

    for line in ["host list --output json", "host list --output csv", "host export"] {
        let text = run(line)?;
        let has_more = ["source", "camera", "modem-1"].iter().any(|word| text.contains(word));
        ensure!(text.contains("printer") && !has_more, "{line}: {text}");
    }
    let all: Vec<Value> = serde_json::from_str(&run("host list --source all --output json")?)?;
    let sources = all.iter().map(|row| row["source"].as_str());
    ensure!(sources.eq(["file", "file", "file", "database"].map(Some)), "{all:?}");
    let csv = run("host list --source file --mac 0200.0000.0005 --output csv")?;
    ensure!(csv.lines().count() == 2 && csv.contains(",file,02:00:00:00:00:05,"), "{csv}");

    let fails = |line: &str, words: &[&str]| {
        refused(&member.command(&Vec::from_iter(line.split(' ')))?, words)
    };
    let advice = ["network.toml", "10.7.0.5 in subnet 10.7.0.0/24", "config apply"];
    for line in ["host show camera", "host set 10.7.0.5 --note a", "host remove 0200.0000.0005"] {
        fails(line, &advice)?;
    }
    fails("host show modem-1", &["2001:db8:900::/48 in subnet 2001:db8:1::/64"])?;
    let earlier = member.command(&["host", "show", "camera", "--revision", "1"])?;
    let said = String::from_utf8(earlier.stderr)?;
    ensure!(!earlier.status.success() && !said.contains("network.toml"), "{said}");
    fails("host show cam", &["there is no host cam"])?;

    cluster.apply(&NETWORK.replace("\"10.7.0.5\", hostname = \"camera\"", "\"10.7.0.5\""))?;
    fails("host remove camera", &["there is no host camera"])?;
    Ok(())
}
