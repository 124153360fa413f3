//! Members, admin ports, a name server and a webhook that are reached over IPv6 alone.

use std::net::TcpListener;
use std::sync::mpsc::channel;

use anyhow::{Context, Result, ensure};
use tests::cluster::Cluster;
use tests::wait;

use crate::certificates::configure;
use crate::knot::{Knot, SECRET};
use crate::name_constraints::{save_authority, shell};
use crate::{events, names};

/// Starts two servers and a witness on ::1. Their admin ports have TLS.
fn cluster_on_ipv6() -> Result<Cluster> {
    let mut cluster = Cluster::unformed(2, true)?;
    for member in &mut cluster.members {
        for (old, host) in [(member.addresses.peer, "[::1]"), (member.addresses.admin, "[::]")] {
            configure(member, &old.to_string(), &format!("{host}:{}", old.port()))?;
        }
        member.start_with(&member.config_path())?;
        wait::success(|| member.succeed(&["console"]).map(drop)).context(member.last_words())?;
    }
    cluster.members[0].succeed(&["cluster", "init"])?;
    let founder = format!("[::1]:{}", cluster.members[0].addresses.peer.port());
    for member in &cluster.members[1..] {
        let join = ["cluster", "join", "--peer", &founder];
        let joined = member.command_with_input(&join, &cluster.join_token()?)?;
        ensure!(joined.status.success(), "{}", String::from_utf8_lossy(&joined.stderr));
    }
    Ok(cluster)
}

#[test]
#[ignore = "test-system: needs Knot DNS"]
fn members_admin_ports_dns_and_webhooks_need_no_ipv4() -> Result<()> {
    let cluster = cluster_on_ipv6()?;
    let knot = Knot::start(cluster.folder())?;
    let receiver = TcpListener::bind("[::1]:0")?;
    cluster.apply(&format!(
        "{}[[hook]]\nurl = 'http://{}/'\nevents = ['lease_began']\nsecret = 'whsec_{SECRET}'",
        names::network(knot.port, SECRET).replace("127.0.0.1:", "[::1]:"),
        receiver.local_addr()?
    ))?;
    let (sender, taken) = channel();
    // The thread ends with the test.
    std::thread::spawn(move || events::take(&receiver, &sender));

    for member in &cluster.members {
        let authority = format!("[::1]:{}", member.addresses.admin.port());
        let link = member.succeed(&["console"])?;
        ensure!(link.starts_with(&format!("https://{authority}/")), "{link}");
        save_authority(member, cluster.folder())?;
        // curl follows the redirect to TLS, and checks the certificate and its name constraints.
        let curl = format!(
            "curl --silent --show-error --noproxy '*' --cacert ca.pem --location --max-time 30 \
             --write-out '%{{http_code}} %{{url_effective}}' 'http://{authority}/readyz'"
        );
        wait::success(|| {
            let said = shell(cluster.folder(), &curl)?;
            ensure!(said.ends_with(&format!("200 https://{authority}/readyz")), "{said}");
            Ok(())
        })?;
    }

    let address = names::named(&cluster.relay(1, 1)?, 1, "alpha", None)?.yiaddr.to_string();
    knot.wait_for(&cluster, "name of the client", || Ok(knot.address_of("alpha")? == address))?;
    events::wait_taken(&taken, 1)?;
    for member in &cluster.members {
        let has_lease =
            || member.succeed(&["lease", "list"]).ok().filter(|it| it.contains(&address));
        wait::until("replicated lease", wait::TIMEOUT, has_lease)?;
    }
    Ok(())
}
