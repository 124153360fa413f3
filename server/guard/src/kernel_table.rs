//! The guard's table in the kernel: loaded as a whole, then changed by sources.

use crate::error::GuardError;
use crate::guard_table::GuardTable;
use crate::links_by_name::LinksByName;
use crate::netlink_message::{Acknowledgement, NetlinkMessage};
use crate::netlink_socket::NetlinkSocket;
use crate::passing::{Difference, PassingSources};
use crate::rules;
use crate::ruleset::{GuardCounters, GuardedInterface, Ruleset};
use crate::source::{InterfaceName, PacketSource, SourceChange};
use crate::table_changes::{Loaded, LoadedState};
use crate::transaction::{self, Transaction, TransactionStep};
use crate::vlans::links;
use nix::errno::Errno;
use nix::libc::NETLINK_NETFILTER;
use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::{Arc, PoisonError};

/// The most attempts to read or load the table while other programs change it or the interfaces.
const ATTEMPTS_MAX: u32 = 10;

/// The table of nftables that guards the access interfaces of one VPN. It stays in the kernel when
/// the process ends.
pub struct KernelTable<A = Ipv4Addr> {
    socket: NetlinkSocket,
    name: String,
    passing: PassingSources<A>,
    learning: BTreeSet<InterfaceName>,
    loaded: LoadedState,
}

impl GuardTable for KernelTable {
    type Address = Ipv4Addr;
    type Ruleset = Ruleset;

    fn shared(&mut self) -> &mut KernelTable<Ipv4Addr> {
        self
    }

    fn set_links(&mut self, ruleset: &Ruleset) -> Result<(), GuardError> {
        self.transact(|transaction| transaction.set_links(ruleset))
    }

    fn open(name: &str) -> Result<KernelTable, GuardError> {
        KernelTable::connect(name)
    }

    fn read(&mut self) -> Result<Vec<PacketSource>, GuardError> {
        let request = transaction::request_elements(&self.name, rules::BOUND);
        let sources =
            self.dump(&request, |message, found| found.extend(transaction::read_sources(message)))?;
        self.passing = PassingSources::new(&sources, usize::MAX).0;
        Ok(sources)
    }

    fn load(&mut self, ruleset: &Ruleset, sources: &[PacketSource]) -> Result<(), GuardError> {
        let counters = self.count(rules::COUNTERS)?;
        self.replace(
            &ruleset.interfaces,
            sources,
            ruleset.bound_max,
            |new, all, present, has_egress| {
                new.create_table(ruleset, all, counters, present, has_egress);
            },
        )
    }

    fn change(&mut self, changes: &[SourceChange]) -> Result<(), GuardError> {
        self.change_by(changes, |transaction, difference| transaction.change_sources(difference))
    }

    fn refused(&mut self) -> Result<[u64; 5], GuardError> {
        let it = self.counters()?;
        Ok([it.spoofed, it.unknown, it.foreign, it.forged_dhcp, it.other_frames])
    }
}

impl KernelTable {
    /// Returns the numbers of refused packets since the table was made. Zeros if there is none.
    ///
    /// # Errors
    /// See [`GuardError`].
    pub fn counters(&mut self) -> Result<GuardCounters, GuardError> {
        let [spoofed, foreign, unknown, forged_dhcp, other_frames] = self.count(rules::COUNTERS)?;
        Ok(GuardCounters { spoofed, foreign, unknown, forged_dhcp, other_frames })
    }
}

impl<A: Copy + Ord> KernelTable<A> {
    pub(crate) fn connect(name: &str) -> Result<Self, GuardError> {
        let socket = NetlinkSocket::open(NETLINK_NETFILTER).map_err(|error| {
            match error.raw_os_error().map(Errno::from_raw) {
                Some(Errno::EPROTONOSUPPORT) => GuardError::Unsupported {
                    part: "packet filters".to_owned(),
                    modules: "nfnetlink and nf_tables",
                },
                _ => GuardError::Socket(error),
            }
        })?;
        Ok(KernelTable {
            socket,
            name: name.to_owned(),
            // The size of the kernel's set is not known before the table is loaded.
            passing: PassingSources::new(&[], usize::MAX).0,
            learning: BTreeSet::new(),
            loaded: LoadedState::default(),
        })
    }

    /// Returns the names of all tables for interfaces, also those of other programs.
    ///
    /// # Errors
    /// See [`GuardError`].
    pub fn names(&mut self) -> Result<Vec<String>, GuardError> {
        let mut names = Vec::new();
        let (result, _) = self.socket.dump(&transaction::request_tables(), |message| {
            names.extend(transaction::read_table(message));
        })?;
        GuardError::check_dump(&self.name, result)?;
        Ok(names)
    }

    pub(crate) fn name(&self) -> &str {
        &self.name
    }

    pub(crate) fn loaded_state(&self) -> LoadedState {
        Arc::clone(&self.loaded)
    }

    /// Returns the items that `read` finds in the answer to a request about this table.
    pub(crate) fn dump<T>(
        &mut self,
        request: &[u8],
        read: impl Fn(&NetlinkMessage, &mut Vec<T>),
    ) -> Result<Vec<T>, GuardError> {
        let mut items = Vec::new();
        for _ in 0..ATTEMPTS_MAX {
            items.clear();
            let (result, was_changed) =
                self.socket.dump(request, |message| read(message, &mut items))?;
            GuardError::check_dump(&self.name, result)?;
            if !was_changed {
                break;
            }
        }
        Ok(items)
    }

    /// Replaces the table by the one that `create` writes. That gets all sources, the interfaces
    /// to guard, and whether the kernel can filter frames that leave.
    pub(crate) fn replace(
        &mut self,
        interfaces: &[GuardedInterface],
        sources: &[PacketSource<A>],
        bound_max: u32,
        create: impl Fn(&mut Transaction, &Difference<A>, &[InterfaceName], bool),
    ) -> Result<(), GuardError> {
        let max = usize::try_from(bound_max).unwrap_or(usize::MAX);
        let (passing, refused) = PassingSources::new(sources, max);
        let all = passing.all();
        // The table is not compared until this is done.
        let state = self.loaded_state();
        let mut loaded = state.lock().unwrap_or_else(PoisonError::into_inner);
        let (mut missing, mut has_egress) = (BTreeSet::new(), true);
        let names = interfaces.iter().map(|interface| interface.name);
        let mut attempts = 1..ATTEMPTS_MAX;
        let rule_count = loop {
            let name = self.name.clone();
            let mut transaction = Transaction::new(&name);
            transaction.delete_table();
            let present: Vec<_> = names.clone().filter(|name| !missing.contains(name)).collect();
            create(&mut transaction, &all, &present, has_egress);
            let rule_count = transaction.rule_count();
            let failures = self.commit(transaction)?;
            if failures.iter().any(lacks_interface) && attempts.next().is_some() {
                let existing = LinksByName::new(&links()?);
                missing = names.clone().filter(|name| existing.get(name).is_none()).collect();
                continue;
            }
            // Linux has this hook since 5.16. Without it, ARP requests for unused addresses leave.
            if failures.iter().any(|(step, _)| *step == TransactionStep::EgressChain) {
                has_egress = false;
                continue;
            }
            self.check(failures)?;
            break rule_count;
        };
        self.passing = passing;
        let learning = interfaces.iter().filter(|interface| interface.learns);
        self.learning = learning.map(|interface| interface.name).collect();
        *loaded = Some(Loaded { rule_count, missing });
        check_room(refused, max)
    }

    /// True if the loaded table also guards interfaces that are created or renamed later, as it
    /// does since Linux 6.16. Only such kernels accept the name of a nonexistent interface.
    pub fn guards_new_interfaces(&mut self) -> bool {
        let answers = self.socket.request(&transaction::probe_missing_interface(&self.name));
        matches!(answers.as_deref(), Ok([Acknowledgement { error: 0, .. }]))
    }

    /// Changes the sources by the messages that `write` makes of each difference.
    pub(crate) fn change_by(
        &mut self,
        changes: &[SourceChange<A>],
        write: impl Fn(&mut Transaction, &Difference<A>),
    ) -> Result<(), GuardError> {
        let (steps, refused) = self.passing.plan(changes);
        for step in steps {
            let difference = self.passing.replace(step);
            let result = self.transact(|transaction| write(transaction, &difference));
            if result.is_err() {
                self.passing.revert(&difference);
                return result;
            }
        }
        check_room(refused, self.passing.max())
    }

    /// Commits the transaction that `write` makes. Rules that it adds are watched like the others.
    pub(crate) fn transact(
        &mut self,
        write: impl FnOnce(&mut Transaction),
    ) -> Result<(), GuardError> {
        let name = self.name.clone();
        let mut transaction = Transaction::new(&name);
        write(&mut transaction);
        let rule_count = transaction.rule_count();
        let failures = self.commit(transaction)?;
        self.check(failures)?;
        if rule_count > 0
            && let Some(loaded) = &mut *self.loaded.lock().unwrap_or_else(PoisonError::into_inner)
        {
            loaded.rule_count += rule_count;
        }
        Ok(())
    }

    /// Changes whether these interfaces let all sources pass.
    ///
    /// # Errors
    /// See [`GuardError`].
    pub fn set_learning(
        &mut self,
        interfaces: &[InterfaceName],
        learns: bool,
    ) -> Result<(), GuardError> {
        let changed = interfaces.iter().filter(|name| self.learning.contains(name) != learns);
        let changed: BTreeSet<_> = changed.copied().collect();
        if changed.is_empty() {
            return Ok(());
        }
        let keys: Vec<_> = changed.iter().map(InterfaceName::padded).collect();
        self.transact(|transaction| match learns {
            true => transaction.add_elements(rules::LEARN, &keys),
            false => transaction.delete_elements(rules::LEARN, &keys),
        })?;
        self.learning = &self.learning ^ &changed;
        Ok(())
    }

    /// Returns the changes after which exactly these sources pass.
    pub fn changes_to(&self, sources: &[PacketSource<A>]) -> Vec<SourceChange<A>> {
        let present = BTreeSet::from_iter(self.passing.all().added);
        let wanted: BTreeSet<_> = sources.iter().copied().collect();
        let old = present.difference(&wanted).copied().map(SourceChange::Remove);
        old.chain(wanted.difference(&present).copied().map(SourceChange::Add)).collect()
    }

    /// Returns the values of these counters. Zeros if there is no table.
    pub(crate) fn count<const N: usize>(
        &mut self,
        names: [&str; N],
    ) -> Result<[u64; N], GuardError> {
        let request = transaction::request_counters(&self.name);
        let found =
            self.dump(&request, |message, found| found.extend(transaction::read_counter(message)))?;
        Ok(names.map(|name| found.iter().find(|it| it.0 == name).map_or(0, |it| it.1)))
    }

    /// Removes the table: from now on all packets pass.
    ///
    /// # Errors
    /// See [`GuardError`].
    pub fn remove(&mut self) -> Result<(), GuardError> {
        let name = self.name.clone();
        let mut transaction = Transaction::new(&name);
        transaction.delete_table();
        *self.loaded.lock().unwrap_or_else(PoisonError::into_inner) = None;
        let failures = self.commit(transaction)?;
        self.check(failures)?;
        self.passing = PassingSources::new(&[], usize::MAX).0;
        self.learning.clear();
        Ok(())
    }

    /// Sends a transaction. Returns the steps that failed; if there are any, nothing was changed.
    fn commit(
        &mut self,
        transaction: Transaction,
    ) -> Result<Vec<(TransactionStep, Acknowledgement)>, GuardError> {
        let (octets, mut steps) = transaction.finish();
        let answers = self.socket.request(&octets)?;
        if answers.is_empty() {
            return Err(GuardError::Socket(std::io::ErrorKind::UnexpectedEof.into()));
        }
        let failures = answers.into_iter().filter(|answer| answer.error != 0);
        Ok(failures
            .map(|answer| {
                let step = steps.get_mut(answer.sequence as usize);
                let step = step.map_or(TransactionStep::Transaction, |s| {
                    std::mem::replace(s, TransactionStep::Transaction)
                });
                (step, answer)
            })
            .collect())
    }

    /// Returns the first failure, which is the cause of the others.
    fn check(&self, failures: Vec<(TransactionStep, Acknowledgement)>) -> Result<(), GuardError> {
        let first = failures.into_iter().next();
        first.map_or(Ok(()), |(step, answer)| Err(GuardError::from_step(&self.name, &step, answer)))
    }
}

fn check_room(refused: usize, max: usize) -> Result<(), GuardError> {
    if refused == 0 { Ok(()) } else { Err(GuardError::Full { max, refused }) }
}

/// Kernels before 6.16 cannot create a chain for an interface that does not exist.
fn lacks_interface((step, answer): &(TransactionStep, Acknowledgement)) -> bool {
    *step == TransactionStep::InterfaceChain
        && matches!(Errno::from_raw(answer.error), Errno::ENOENT | Errno::ENODEV)
}
