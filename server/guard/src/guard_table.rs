//! The operations that the tables of both address families have.

use crate::{GuardError, KernelTable, PacketSource, SourceChange};

/// The nftables table that guards one address family on the access interfaces of one VPN.
pub trait GuardTable: Sized + Send + 'static {
    /// An IPv4 address or an IPv6 prefix.
    type Address: Copy + Ord;
    /// Its settings.
    type Ruleset: PartialEq + Send;

    /// Connects to the kernel. `name` is that of the table, which need not exist.
    ///
    /// # Errors
    /// The kernel has no netfilter.
    fn open(name: &str) -> Result<Self, GuardError>;

    /// Returns the part that does not depend on the family.
    fn shared(&mut self) -> &mut KernelTable<Self::Address>;

    /// Returns the sources that pass now, which an earlier process may have added.
    ///
    /// # Errors
    /// See [`GuardError`].
    fn read(&mut self) -> Result<Vec<PacketSource<Self::Address>>, GuardError>;

    /// Creates the table, or replaces it in one transaction: a source that may pass before and
    /// after it loses no packet. The counters keep their values.
    ///
    /// # Errors
    /// See [`GuardError`]. The old table stays, except after [`GuardError::Full`].
    fn load(
        &mut self,
        ruleset: &Self::Ruleset,
        sources: &[PacketSource<Self::Address>],
    ) -> Result<(), GuardError>;

    /// Replaces the addresses and VLANs of the interfaces in a loaded table. Unlike
    /// [`GuardTable::load`], it does not recreate the chains of every interface.
    ///
    /// # Errors
    /// See [`GuardError`].
    fn set_links(&mut self, ruleset: &Self::Ruleset) -> Result<(), GuardError>;

    /// Changes the sources that may pass, all at the same moment. Adding a source that is there, or
    /// removing one that is not, changes nothing. Of several changes of one source the last counts.
    ///
    /// # Errors
    /// See [`GuardError`].
    fn change(&mut self, changes: &[SourceChange<Self::Address>]) -> Result<(), GuardError>;

    /// Returns the numbers of refused packets: spoofed, unknown, foreign, forged DHCP and other
    /// frames for IPv4, and [`crate::COUNTERS6`] for IPv6. Zeros if there is no table.
    ///
    /// # Errors
    /// See [`GuardError`].
    fn refused(&mut self) -> Result<[u64; 5], GuardError>;
}
