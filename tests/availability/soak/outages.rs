//! Outages that leave a server with old data. The requestor asks in the middle of each.

use std::time::Duration;

use anyhow::Result;
use tests::load::AckTail;
use tests::wait;

use super::Soak;
use crate::fault::Fault;

/// A machine is off for at least this time, in which each subscriber of the requestor moves.
const OFF_MIN: Duration = Duration::from_secs(12);

impl Soak {
    /// A server loses power, and boots where it reaches clients but no other member.
    pub(super) fn boot_without_contact(&mut self, beside: &str) -> Result<()> {
        let (id, off) = (self.server().id, OFF_MIN + self.draw_hold());
        self.note(&format!("m{id} boots without contact after {off:.1?}{beside}"));
        let stage = &mut self.stage;
        Fault::PowerLoss.strike(&stage.lab, &mut stage.cluster, id)?;
        Fault::change_boot_id(&mut stage.cluster.members[id as usize - 1], self.random.draw())?;
        wait::hold(off);
        Fault::Split.strike(&stage.lab, &mut stage.cluster, id)?;
        Fault::PowerLoss.heal(&stage.lab, &mut stage.cluster, id)?;
        self.requestor.ask_now()?;
        stage.served(&AckTail::at_end(&stage.acks()), None)?;
        Fault::Split.heal(&stage.lab, &mut stage.cluster, id)
    }

    /// A firewall drops the connections to a member, or those that it opens. The others still work.
    pub(super) fn drop_one_direction(&mut self, beside: &str) -> Result<()> {
        let id = 1 + self.random.below(self.releases.len()) as u64;
        let (is_inbound, hold) = (self.random.below(2) == 0, self.draw_hold());
        let direction = if is_inbound { "to" } else { "from" };
        self.note(&format!("connections {direction} m{id} are dropped for {hold:.1?}{beside}"));
        let (lab, others) = (&self.stage.lab, self.stage.lab.others(id));
        match is_inbound {
            true => lab.close_peer_port(id, &others)?,
            false => others.iter().try_for_each(|other| lab.close_peer_port(*other, &[id]))?,
        }
        wait::hold(hold);
        self.requestor.ask_now()?;
        self.stage.served(&AckTail::at_end(&self.stage.acks()), None)?;
        lab.hear_all()
    }
}
