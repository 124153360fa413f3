//! An isolated server with a slow disk acknowledges addresses whose clients have started again.
//!
//! Such a client takes the address of another server. The late DHCPACK is a promise that no client
//! knows of. It ends when the client renews the address that it has (W2).

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::time::Duration;

use anyhow::Result;
use tests::load::{AckKind, AckTail, read_acks};
use tests::wait;

use crate::fault::Fault;
use crate::stage::{NETWORK, Shape, Stage};

/// Longer than the clients repeat a request before they start again.
const SYNC: Duration = Duration::from_millis(900);

/// The story.
pub(crate) fn play() -> Result<()> {
    let slow = Fault::SlowDisk(SYNC);
    let mut stage = Stage::set(Shape::Three, NETWORK, slow)?;
    stage.open_with("dora=4,renew=1", 200.0)?;
    let id = stage.choose(false)?;
    Fault::Mute.strike(&stage.lab, &mut stage.cluster, id)?;
    stage.isolated(id)?;
    stage.served(&AckTail::at_end(&stage.acks()), Some(id))?;
    slow.strike(&stage.lab, &mut stage.cluster, id)?;
    wait::until("late DHCPACKs", wait::TIMEOUT, || {
        (not_taken(&stage).ok()?.len() > 40).then_some(())
    })?;
    slow.heal(&stage.lab, &mut stage.cluster, id)?;
    Fault::Mute.heal(&stage.lab, &mut stage.cluster, id)?;
    stage.cluster.wait_ready()?;
    stage.merged()?;
    let not_taken = not_taken(&stage)?;
    wait::until("the end of a lease that no client took", wait::TIMEOUT, || {
        let leases = stage.cluster.members[0].leases().ok()?.leases;
        leases.iter().find(|it| it.state != "active" && not_taken.contains(&it.ip)).map(drop)
    })?;
    stage.close(&[])?.clients_content()
}

/// Returns the addresses that have only late DHCPACKs.
fn not_taken(stage: &Stage) -> Result<BTreeSet<Ipv4Addr>> {
    let acks = read_acks(&stage.acks())?;
    let addresses = |is_late: bool| -> BTreeSet<Ipv4Addr> {
        let acks = acks.iter().filter(|ack| (ack.kind == AckKind::Late) == is_late);
        acks.map(|ack| ack.address).collect()
    };
    Ok(&addresses(true) - &addresses(false))
}
