//! Detects that a table must be loaded again.

use crate::error::GuardError;
use crate::kernel_table::KernelTable;
use crate::netlink_socket::NetlinkSocket;
use crate::source::InterfaceName;
use crate::transaction::request_rules;
use nix::libc::NETLINK_NETFILTER;
use nix::net::if_::if_nametoindex;
use std::collections::BTreeSet;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::Duration;

/// The state in which [`crate::GuardTable::load`] left the table. `None`: it is not loaded, or its damage
/// was reported.
pub(crate) type LoadedState = Arc<Mutex<Option<Loaded>>>;

/// The state of a loaded table. Any difference is a change by another program.
#[derive(Debug)]
pub(crate) struct Loaded {
    pub(crate) rule_count: usize,
    /// Interfaces that are not filtered because they did not exist.
    pub(crate) missing: BTreeSet<InterfaceName>,
}

/// A reason to load a table again.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TableChange {
    /// Another program removed the table of this name or some of its rules (`nft flush ruleset`, a
    /// restart of a firewall). All packets may be permitted.
    Damaged(String),
    /// This interface exists now, and is not filtered.
    InterfaceAppeared(InterfaceName),
}

impl fmt::Display for TableChange {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            TableChange::Damaged(table) => {
                write!(formatter, "another program removed rules from the nftables table `{table}`")
            }
            TableChange::InterfaceAppeared(name) => {
                write!(
                    formatter,
                    "interface {name} has appeared, and the source guard is not filtering it yet"
                )
            }
        }
    }
}

/// Compares tables with their state after they were loaded. This needs a thread of its own.
// The kernel can also report changes of other programs. But while any program receives these
// reports, the kernel makes a message of 8 KiB for each element that we change, until the end of
// the transaction.
pub struct TableChanges {
    socket: NetlinkSocket,
    tables: Vec<(String, LoadedState)>,
}

impl TableChanges {
    /// Prepares to compare these tables, which may be loaded now or later.
    ///
    /// # Errors
    /// The system has no socket.
    pub fn open<A: Copy + Ord>(tables: &[&KernelTable<A>]) -> Result<TableChanges, GuardError> {
        let socket = NetlinkSocket::open(NETLINK_NETFILTER)?;
        let tables = tables.iter().map(|table| (table.name().to_owned(), table.loaded_state()));
        Ok(TableChanges { socket, tables: tables.collect() })
    }

    /// Waits for this time, then compares. Each change is reported once until its table is loaded
    /// again.
    ///
    /// # Errors
    /// See [`GuardError`].
    pub fn wait(&mut self, interval: Duration) -> Result<Vec<TableChange>, GuardError> {
        thread::sleep(interval);
        let mut changes = Vec::new();
        for (name, state) in &self.tables {
            // A panic cannot leave the state half changed.
            let mut state = state.lock().unwrap_or_else(PoisonError::into_inner);
            let Some(loaded) = &*state else { continue };
            let mut rule_count = 0;
            for request in request_rules(name) {
                let (result, _) = self.socket.dump(&request, |_| rule_count += 1)?;
                GuardError::check_dump(name, result)?;
            }
            let exists = |name: &&InterfaceName| if_nametoindex(name.as_bytes()).is_ok();
            let change = if rule_count < loaded.rule_count {
                Some(TableChange::Damaged(name.clone()))
            } else {
                loaded.missing.iter().find(exists).copied().map(TableChange::InterfaceAppeared)
            };
            if change.is_some() {
                *state = None;
            }
            changes.extend(change);
        }
        Ok(changes)
    }
}
