//! Rolling restarts without `drain`, at 200 new clients per second in each family.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use crate::cluster::{Cluster, NETWORK, NETWORK6, wait_until_redundant};
use crate::wait;
use anyhow::{Result, ensure};

use crate::subscribers::{Counts, Subscribers};

const CLIENT_INTERVAL: Duration = Duration::from_millis(5);

fn load(mut clients: Subscribers, is_over: &AtomicBool) -> Result<Counts> {
    // No client retransmits sooner (RFC 9915 section 7.6).
    clients.retransmit_after = Duration::from_secs(1);
    let mut next = Instant::now();
    while !is_over.load(Ordering::Relaxed) {
        if Instant::now() >= next {
            next += CLIENT_INTERVAL;
            clients.begin()?;
        } else {
            clients.step()?;
        }
    }
    clients.finish()?;
    Ok(clients.counts)
}

fn restart_all(cluster: &mut Cluster, rounds: u32) -> Result<()> {
    for position in (0..rounds).flat_map(|_| 0..3) {
        let Some(member) = cluster.members.get_mut(position) else { continue };
        member.succeed(&["cluster", "can-stop", "--wait", "1m"])?;
        ensure!(member.stop()?.success());
        wait::hold(Duration::from_secs(1));
        member.start()?;
        wait_until_redundant(cluster)?;
    }
    Ok(())
}

/// Restarts all members of a pair `rounds` times. Returns the counts of both families together.
///
/// # Errors
/// A member or a command failed, or the load was too low.
pub fn restart_under_load(witness: bool, rounds: u32) -> Result<Counts> {
    let network = format!("{NETWORK}{}", NETWORK6.replace("2001:db8:100::/40", "3fff::/32"));
    let mut cluster = Cluster::start6(2, witness, &network)?;
    wait_until_redundant(&cluster)?;
    let (paths, is_over) =
        ([Subscribers::v4(&cluster, 1)?, Subscribers::v6(&cluster)?], &AtomicBool::new(false));
    let [v4, v6] = std::thread::scope(|scope| {
        let loads = paths.map(|clients| scope.spawn(move || load(clients, is_over)));
        let restarted = restart_all(&mut cluster, rounds);
        is_over.store(true, Ordering::Relaxed);
        restarted.map(|()| loads.map(|load| load.join().expect("no panic")))
    })?;
    let (v4, v6) = (v4?, v6?);
    ensure!(v4.served.min(v6.served) > 200 * rounds, "DHCPv4 {v4:?}, DHCPv6 {v6:?}");
    let retransmissions = v4.retransmissions + v6.retransmissions;
    Ok(Counts {
        served: v4.served + v6.served,
        unserved: v4.unserved + v6.unserved,
        retransmissions,
    })
}
