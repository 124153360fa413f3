//! Everyday questions about a dual-stack cluster, in the forms in which operators ask them.

use anyhow::{Result, ensure};
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK, NETWORK6, status};
use tests::wait;

/// A server with one client of each family. Both subnets are named `office`.
fn office() -> Result<Cluster> {
    let network = NETWORK.replace("[[subnet]]", "[[subnet]]\nname = \"office\"") + NETWORK6;
    let cluster = Cluster::start6(1, false, &(network + "name = \"office\"\n"))?;
    Client::new(1).obtain(&cluster.relay(1, 0)?)?;
    Client6::new(2).obtain(&cluster.relay6(0)?)?;
    Ok(cluster)
}

#[test]
fn metrics_have_the_size_and_the_usage_of_each_pool_under_its_current_name() -> Result<()> {
    let cluster = office()?;
    let member = &cluster.members[0];
    let totals = |kind: &str, name: &str| -> Result<Vec<Option<f64>>> {
        let (kind, name) = (format!("kind=\"{kind}\""), format!("name=\"{name}\""));
        let metric = |it| member.metric(&format!("leasehold_pool_{it}"), &[&kind, &name]);
        ["size", "leased", "available"].into_iter().map(metric).collect()
    };
    let with_one_lease = |size: f64| [size, 1.0, size - 1.0].map(Some);
    let ipv4 = with_one_lease(f64::from((1 << 20) - 511));
    wait::success(|| Ok(ensure!(totals("ipv4", "office")? == ipv4)))?;
    assert_eq!(totals("prefix", "homes")?, with_one_lease(65_536.0));
    assert_eq!(totals("ipv6", "office")?[1], Some(1.0));
    member.succeed(&["subnet", "set", "office", "--name", "lab"])?;
    assert_eq!(totals("ipv4", "lab")?, ipv4);
    assert_eq!(totals("ipv4", "office")?, [Some(0.0); 3]);
    let id = format!("cluster_id={}", status(member)?["cluster"]);
    assert_eq!(member.metric("leasehold_cluster_info", &[&id])?, Some(1.0));
    Ok(())
}
