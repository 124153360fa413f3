//! Remembers on the disk from which blocks of addresses a member has proposed promises.
//!
//! A member proposes promises from its own free addresses, and may crash before it learns their
//! outcome. The others may have committed some of them, although they are not in its log. If it
//! then served without a quorum, it could promise the same addresses to other clients.
//!
//! So the addresses of each VPN are divided into blocks. Before the member proposes the first
//! promise from a block, it marks the block on its disk. That takes one sync for each block, not
//! for each promise. Blocks that are marked when the process starts are *barred*: no free address
//! of them is given out until this member has returned (AV-Q8). By then its log holds everything
//! that was committed, and commands of its earlier sessions are refused. So all marks are deleted.
//!
//! Marks may bar too much, but never too little:
//!
//! - A crash between mark and proposal bars a block without need, which is harmless.
//! - If a member has used many blocks of a subnet in a row, it marks the next ones ahead. Otherwise
//!   every few batches of a rush of new clients would wait for two syncs instead of one.
//! - The member does not wait for the deletion of marks, so old ones may be left after a crash.

use replication_ledger::{Command, LedgerView, VpnAddress, VpnRange};
use std::collections::BTreeSet;

/// One block is marked ahead for so many marked blocks in a row before a new one.
const MARKED_PER_AHEAD: usize = 8;
/// The most blocks that are marked ahead.
const AHEAD_MAX: usize = 32;

/// The blocks from which a member has proposed promises.
#[derive(Clone, Debug)]
pub struct Blocks {
    /// A block has two to this power addresses.
    block_bits: u32,
    /// Blocks that were marked when the process started.
    barred: BTreeSet<u64>,
    /// Blocks that are marked, or are about to be.
    all: BTreeSet<u64>,
    /// Blocks whose mark is known to be durable.
    durable: BTreeSet<u64>,
    /// The number of returns. A mark from before a return does not count after it.
    returns: u64,
}

/// Marks that must be durable before a proposal is sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BlockMarks {
    /// All marks. They replace those on the disk.
    pub all: BTreeSet<u64>,
    new: BTreeSet<u64>,
    returns: u64,
}

impl Blocks {
    /// Creates the blocks from the marks that the disk holds.
    pub fn load(block_bits: u32, marked: BTreeSet<u64>) -> Blocks {
        let (all, durable) = (marked.clone(), BTreeSet::new());
        Blocks { block_bits, barred: marked, all, durable, returns: 0 }
    }

    /// Returns the marks that must be durable before these commands are sent; `None` if they are.
    pub fn mark(&mut self, commands: &[Command], view: &impl LedgerView) -> Option<BlockMarks> {
        let addresses = commands.iter().filter_map(Command::bind).map(|bind| bind.address);
        let new: BTreeSet<u64> = addresses
            .filter(|address| !self.durable.contains(&self.block_of(*address)))
            .filter(|address| view.is_free(*address))
            .flat_map(|address| self.block_of(address)..=self.last_ahead_of(address, view))
            .collect();
        if new.is_empty() {
            return None;
        }
        self.all.extend(&new);
        Some(BlockMarks { all: self.all.clone(), new, returns: self.returns })
    }

    /// Returns the last block that is marked together with that of this address.
    fn last_ahead_of(&self, address: VpnAddress, view: &impl LedgerView) -> u64 {
        let block = self.block_of(address);
        let Some(subnet) = view.globals().settings.subnet_of(address) else { return block };
        let earlier = self.block_of(subnet.first_address())..block;
        let before = self.durable.range(earlier.clone()).rev().zip(earlier.rev());
        let in_a_row = before.take_while(|(marked, neighbour)| *marked == neighbour);
        let ahead = in_a_row.take(AHEAD_MAX * MARKED_PER_AHEAD).count() / MARKED_PER_AHEAD;
        (block + ahead as u64).min(self.block_of(subnet.range().last_address()))
    }

    /// Notes that these marks are durable. Returns false if the member has returned meanwhile: the
    /// marks may be deleted again, so the commands must not be sent.
    pub fn marked(&mut self, marks: BlockMarks) -> bool {
        let is_present = marks.returns == self.returns;
        if is_present {
            self.durable.extend(marks.new);
        }
        is_present
    }

    /// True if this address must not be given out without a quorum, even if it is free.
    pub fn is_barred(&self, address: VpnAddress) -> bool {
        self.barred.contains(&self.block_of(address))
    }

    /// The ranges of all barred blocks.
    pub fn barred_ranges(&self) -> Vec<VpnRange> {
        self.barred.iter().map(|block| self.range_of(*block)).collect()
    }

    /// Forgets all marks, because the member has returned: its earlier commands are decided.
    // [AV-Q8] Until now, no free address of a barred block was given out.
    pub fn returned(&mut self) {
        *self =
            Blocks { returns: self.returns + 1, ..Blocks::load(self.block_bits, BTreeSet::new()) };
    }

    /// The number of a block consists of the upper bits of its addresses. So no block lies in two
    /// VPNs.
    fn block_of(&self, address: VpnAddress) -> u64 {
        address.to_bits() >> self.block_bits
    }

    fn range_of(&self, block: u64) -> VpnRange {
        let first = block << self.block_bits;
        let last = VpnAddress::from_bits(first | !(u64::MAX << self.block_bits)).ip;
        let VpnAddress { vpn, ip: first } = VpnAddress::from_bits(first);
        VpnRange { vpn, first, last }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_support::{bind, ip};
    use replication_ledger::{LedgerTable, Prefix, ReferenceTable, Subnet, VpnNumber};

    fn in_vpn(vpn: u32, address: &str) -> VpnAddress {
        VpnAddress { vpn: VpnNumber(vpn), ..ip(address) }
    }

    // proves [AV-Q8]
    #[test]
    fn a_block_in_use_is_barred_after_a_crash_until_the_member_has_returned() {
        let view = ReferenceTable::default();
        let mut blocks = Blocks::load(8, BTreeSet::new());
        let commands = ["10.0.0.7", "10.0.0.9"].map(|address| bind(ip(address)));
        let marks = blocks.mark(&commands, &view).expect("a new block");
        assert_eq!(marks.all.len(), 1, "one mark for a block, not for a promise");
        assert!(blocks.mark(&commands, &view).is_some(), "not before the mark is on the disk");
        assert!(blocks.marked(marks.clone()));
        assert_eq!(blocks.mark(&[bind(ip("10.0.0.200"))], &view), None);
        let others = [bind(ip("10.0.1.0")), bind(in_vpn(7, "10.0.0.7"))];
        assert_eq!(blocks.mark(&others, &view).map(|marks| marks.all.len()), Some(3));

        let mut after_crash = Blocks::load(8, marks.all.clone());
        assert!(after_crash.is_barred(ip("10.0.0.200")) && !after_crash.is_barred(ip("10.0.1.0")));
        assert!(!after_crash.is_barred(in_vpn(7, "10.0.0.200")), "the same block of another VPN");
        after_crash.returned();
        assert!(!after_crash.is_barred(ip("10.0.0.200")));
        assert!(!after_crash.marked(marks), "a mark from before the return may be deleted by now");
        assert!(after_crash.mark(&commands, &view).is_some());
    }

    #[test]
    fn a_rush_of_new_clients_needs_few_marks_and_bars_little_more_than_it_uses() {
        let mut view = ReferenceTable::default();
        let prefix = Prefix { address: ip("10.0.0.0").ip, len: 14 };
        view.globals_mut().settings.subnets.push(Subnet::new(prefix));
        let (mut blocks, mut writes) = (Blocks::load(8, BTreeSet::new()), 0);
        let mut on_disk = BTreeSet::new();
        for used in 1..1024 {
            let address = VpnAddress::global((0x0a00_0000 + (used << 8)).into());
            if let Some(marks) = blocks.mark(&[bind(address)], &view) {
                (on_disk, writes) = (marks.all.clone(), writes + 1);
                blocks.marked(marks);
            }
            assert!(Blocks::load(8, on_disk.clone()).is_barred(address));
            assert!(on_disk.len() as u32 <= used + (used / 8).min(32));
        }
        assert!(writes < 70, "{writes} writes for 1023 blocks");
        assert!(!Blocks::load(8, on_disk).is_barred(ip("10.4.0.0")), "another subnet");
    }

    #[test]
    fn a_barred_block_is_a_range_of_its_vpn() {
        let view = ReferenceTable::default();
        let mut blocks = Blocks::load(8, BTreeSet::new());
        let used = [bind(in_vpn(7, "10.0.0.7")), bind(VpnAddress::LAST)];
        let marks = blocks.mark(&used, &view).expect("new blocks");
        let barred = Blocks::load(8, marks.all).barred_ranges();
        let range = |vpn, first: &str, last: &str| VpnRange {
            vpn: VpnNumber(vpn),
            first: ip(first).ip,
            last: ip(last).ip,
        };
        let last = range(u32::MAX, "255.255.255.0", "255.255.255.255");
        assert_eq!(barred, [range(7, "10.0.0.0", "10.0.0.255"), last]);
    }
}
