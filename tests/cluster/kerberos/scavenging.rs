//! Records of leases that never renew survive in a zone that ages. Samba's own scavenger decides, with
//! Active Directory's default of 7 + 7 days.

use super::realm::Realm;
use super::{Machine, fail_over, network, wait_for_results};
use anyhow::{Result, ensure};
use tests::cluster::Cluster;
use tests::wait;

fn with_refresh(realm: &Realm, refresh: &str) -> String {
    network(realm, "").replace("key = 'ad'\n", &format!("key = 'ad'\nrefresh = '{refresh}'\n"))
}

/// Ages the records until they may be refreshed, and waits until all of them are.
fn pass_eight_days(realm: &Realm) -> Result<()> {
    realm.age_records(8)?;
    wait::success(|| {
        let age = realm.age_records(0)?;
        ensure!(age == 0, "a record is {age} days old");
        Ok(())
    })
}

#[test]
#[ignore = "test-long/kerberos: needs root and Samba"]
fn records_of_running_leases_survive_scavenging() -> Result<()> {
    Realm::run("samba", |realm| {
        realm.perform("aging")?;
        let mut cluster = Cluster::start6(2, true, &with_refresh(realm, "off"))?;
        let machine = Machine::join(&cluster, 1)?;
        machine.wait_for_records(&cluster, true)?;
        wait_for_results(&cluster, "done", 2)?;
        // Without refreshes, the zone really loses them.
        realm.age_records(16)?;
        machine.wait_for_records(&cluster, false)?;

        cluster.apply(&with_refresh(realm, "10s"))?;
        machine.wait_for_records(&cluster, true)?;
        pass_eight_days(realm)?;
        fail_over(&mut cluster, |_| pass_eight_days(realm))?;
        machine.wait_for_records(&cluster, true)?;

        realm.stop()?;
        wait_for_results(&cluster, "stale", 2)?;
        let pending = cluster.members[0].succeed(&["dns", "list", "--pending"])?;
        ensure!(pending.contains("pc1"), "{pending}");
        realm.restart(None)?;
        wait_for_results(&cluster, "done", 2)?;
        machine.leave(&cluster)
    })
}
