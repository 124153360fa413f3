//! Follows the advice of the Windows importer and of docs/operate/active-directory.md.

use super::realm::{Realm, wait_for_answer};
use super::{Machine, network, wait_for_results};
use crate::names;
use anyhow::{Context, Result, ensure};
use std::fs;
use tests::cluster::Cluster;

const EXPORT: &str = "<DHCPServer><IPv4><Scopes><Scope><ScopeId>10.16.0.0</ScopeId>\
    <SubnetMask>255.255.255.0</SubnetMask><StartRange>10.16.0.50</StartRange>\
    <EndRange>10.16.0.99</EndRange><State>Active</State><LeaseDuration>8.00:00:00</LeaseDuration>\
    </Scope></Scopes></IPv4></DHCPServer>";

/// Returns the setting that the importer recommends for the forward zone.
fn advised_setting(cluster: &Cluster) -> Result<String> {
    let [export, result] = ["dhcp.xml", "imported"].map(|name| cluster.folder().join(name));
    fs::write(&export, EXPORT)?;
    let import = std::process::Command::new(tests::member::binary()?)
        .args(["import", "windows"])
        .arg(export)
        .arg("--into")
        .arg(&result)
        .output()?;
    ensure!(import.status.success(), "{import:?}");
    let review = fs::read_to_string(result.join("review.txt"))?;
    let setting = review.split('`').find(|code| code.starts_with("take_over"));
    Ok(setting.with_context(|| review.clone())?.to_owned())
}

fn take_over_names(realm: &mut Realm) -> Result<()> {
    realm.perform("register")?;
    wait_for_answer(["pc1.ad.test", "A"], "10.16.0.99")?;
    let protected = network(realm, "");
    let cluster = Cluster::start6(1, false, &protected)?;
    let machine = Machine::join(&cluster, 1)?;
    wait_for_results(&cluster, "conflict", 2)?;

    let zone = "name = 'ad.test'\n";
    let exposed = protected.replace(zone, &format!("{zone}{}\n", advised_setting(&cluster)?));
    cluster.apply(&exposed)?;
    cluster.members[0].succeed(&["dns", "sync", "--family", "all"])?;
    machine.wait_for_records(&cluster, true)?;

    // Without the setting, the name still belongs to its client, and manual names are safe again.
    cluster.apply(&protected)?;
    let intruder = names::named(&cluster.relay(1, 0)?, 9, "dc", None)?;
    wait_for_results(&cluster, "conflict", 1)?;
    machine.leave(&cluster)?;

    // With it, only the permissions of the account protect a manual name.
    cluster.apply(&exposed)?;
    cluster.members[0].succeed(&["dns", "sync"])?;
    if realm.is_samba() {
        wait_for_results(&cluster, "denied", 1)?;
        return wait_for_answer(["dc.ad.test", "A"], "192.0.2.1");
    }
    wait_for_answer(["dc.ad.test", "A"], &intruder.yiaddr.to_string())
}

#[test]
#[ignore = "test-system/kerberos: needs root, BIND and MIT Kerberos"]
fn names_of_windows_dhcp_are_taken_over_in_bind() -> Result<()> {
    Realm::run("bind", take_over_names)
}

#[test]
#[ignore = "test-long/kerberos: needs root and Samba"]
fn names_of_windows_dhcp_are_taken_over_in_samba() -> Result<()> {
    Realm::run("samba", take_over_names)
}
