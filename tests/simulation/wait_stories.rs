//! Stories in which a wait becomes shorter: by a smaller MCLT, or by an operator.

use crate::world::{MCLT_SECONDS, World};

impl World {
    // proves [AV-Q12]
    /// A server settles a smaller MCLT, and starts isolated from an image that has the larger one.
    pub(crate) fn smaller_mclt_forgotten(&mut self) -> Option<()> {
        let (me, leader) = self.outvotable_follower()?;
        let other = self.server_besides(me)?;
        self.configure(leader, 0);
        self.serve_clients(me, 3);
        self.nodes[me].write_image();
        // This configuration has half the MCLT.
        self.configure(leader, 4);
        (0..4).for_each(|_| self.quiet_second());
        self.crash(me, false);
        self.cut_off(me);
        // The commit index on the disk is that of the image.
        self.nodes[me].commit = self.nodes[me].image.0;
        self.restart(me);
        for _ in 0..MCLT_SECONDS / 2 {
            self.serve_clients(me, 1);
            self.serve_clients(other, 1);
        }
        Some(())
    }
}
