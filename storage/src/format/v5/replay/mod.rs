//! The ledger of format 5, and the rules by which it applied log entries.
//!
//! The log also has commands that were refused, and does not say which. Today's `apply` would
//! decide some of them differently. For example, it lets a lease last 1/1000 longer. It would
//! ignore the expiry, and then refuse the next client's lease, which was acknowledged. So these
//! rules are those of 9961a72, and must never be corrected. Client buckets and drains decide no
//! command about a lease, and are left out.

mod leases;
mod members;
mod merge;
mod names;
mod ownership;

use super::bytes::Frozen;
use super::bytes::backup::Record;
use super::bytes::raft::{Content, Entry, LogId};
use super::bytes::records::{self, Command, Head, Stamp};
use super::bytes::settings::Settings;
use replication_ledger::{
    Binding, BindingKey, BindingState, Globals, HeldSince, MemberId, NameEntry, Session, VpnAddress,
};
use std::collections::{BTreeMap, BTreeSet};

/// The state after one log entry, in today's types.
pub(super) struct Ledger {
    /// The last applied entry.
    pub(super) position: Option<LogId>,
    /// The encoded Raft membership.
    pub(super) membership: Option<Vec<u8>>,
    /// The time of the last batch. [`Globals::log_time`] is not used.
    pub(super) stamp: Stamp,
    pub(super) globals: Globals,
    /// The text of the configuration.
    pub(super) text: String,
    pub(super) bindings: BTreeMap<VpnAddress, Binding>,
    pub(super) names: BTreeMap<VpnAddress, NameEntry>,
    /// Remote-IDs and Relay-IDs that leases had.
    pub(super) identifiers: BTreeSet<BindingKey>,
}

impl Ledger {
    /// Creates a ledger without records. An image lacks the parts that never changed. `None` if the
    /// head is damaged.
    pub(super) fn new(
        head: Head,
        globals: Option<records::Globals>,
        settings: Option<Settings>,
    ) -> Option<Ledger> {
        let position = match head.position {
            Some(bytes) => Some(LogId::decode(&bytes)?),
            None => None,
        };
        let (settings, text) = settings.today().unwrap_or_default();
        Some(Ledger {
            position,
            membership: head.membership,
            stamp: head.stamp,
            globals: Globals { settings, ..globals.today().unwrap_or_default() },
            text,
            bindings: BTreeMap::new(),
            names: BTreeMap::new(),
            identifiers: BTreeSet::new(),
        })
    }

    /// Adds a record of an image or a backup.
    pub(super) fn load(&mut self, record: Record) {
        match record {
            Record::Binding(binding) => {
                let mut binding = binding.today();
                // Format 5 did not keep when an ended lease began.
                binding.held_since =
                    HeldSince::at(binding.state_since.min(binding.cltt).log_time());
                self.bindings.insert(binding.address, binding);
            }
            Record::Identifier(key) => _ = self.identifiers.insert(key),
            Record::Names(entry) => _ = self.names.insert(entry.address, entry),
        }
    }

    /// Applies the next log entry.
    pub(super) fn apply(&mut self, entry: Entry) {
        self.position = Some(entry.id);
        match entry.content {
            Content::Blank => {}
            Content::Membership(membership) => self.membership = Some(membership),
            Content::Batch(batch) => {
                self.advance(batch.stamp);
                for proposal in batch.proposals {
                    for command in proposal.commands {
                        self.command(proposal.member, proposal.session, command);
                    }
                }
            }
        }
    }

    /// Neither time ever goes back.
    pub(super) fn advance(&mut self, stamp: Stamp) {
        let earliest = stamp.earliest.max(self.stamp.earliest);
        self.stamp = Stamp { earliest, latest: stamp.latest.max(self.stamp.latest).max(earliest) };
    }

    /// The index of the entry that is being applied.
    fn index(&self) -> u64 {
        self.position.map_or(0, |id| id.index)
    }

    /// A refused command changes nothing.
    fn command(&mut self, sender: MemberId, session: Session, command: Command) {
        let is_current = self.is_current(sender, session);
        match command {
            Command::Bind(_) | Command::Release { .. } | Command::Decline { .. } if !is_current => {
            }
            Command::Bind(bind) => self.bind(sender, bind.today().as_ref()),
            Command::Release { address, client, base_index } => {
                self.end_for_client(address, &client, base_index, BindingState::Released, 0);
            }
            Command::Decline { address, client, base_index, quarantine_seconds: seconds } => {
                self.end_for_client(address, &client, base_index, BindingState::Declined, seconds);
            }
            Command::Reset { address } => self.reset(address),
            Command::Expire { addresses } => addresses.into_iter().for_each(|a| self.expire(a)),
            Command::Free { addresses } => addresses.into_iter().for_each(|a| self.free(a)),
            Command::Disown { range } => self.disown(is_current.then_some(sender), range.today()),
            Command::Grant { range, owner } => self.grant(range.today(), owner),
            Command::Enroll { member, name, role, server_identifier } => {
                self.enroll(member, name, role.today(), server_identifier);
            }
            Command::Remove { member } => self.remove(member),
            Command::ContactLost { member } => self.contact_lost(member),
            Command::ContactRestored { member, session } => self.contact_restored(member, session),
            Command::Settle { indexes } => self.settle(&indexes),
            Command::Configure { replaces_revision, settings } => {
                let (settings, text) = (*settings).today();
                self.configure(replaces_revision, settings, text);
            }
            Command::Merge(record) => _ = self.merge(*record),
            Command::AssertPartnerDown(assertion) => self.assert_partner_down((*assertion).today()),
            Command::RecordDnsResult { address, serial, result, again_seconds } => {
                self.record_dns_result(address, serial, result, again_seconds);
            }
            Command::SetBuckets { .. } | Command::Drain { .. } | Command::RaiseVersion { .. } => {}
        }
    }
}
