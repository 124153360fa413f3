//! Decides which RADIUS hosts are removed.
//!
//! A pass marks the hosts of all leases, and then reads the hosts. The ledger does not know when a
//! host last had a lease, because another client may have overwritten its record. So each leader
//! counts from the first pass in which it saw the host unused.

use crate::limits::{HOST_REMOVALS_MAX, SCAN_LEN, UNUSED_HOST_SECONDS};
use replication_ledger::{
    Binding, BindingState, Host, HostChange, HostKey, LeaseKey, LedgerView, ReplacedHost, Settings,
    Timestamp, stable_hash_64,
};
use server_rules::NetworkIndex;
use server_rules::radius::{Subscriber, radius_host_of_lease};
use std::collections::{HashMap, HashSet};

/// What the passes of one leader have found.
#[derive(Default)]
pub(super) struct Usage {
    /// Since when each version of a host has had no lease, by the log's time.
    unused_since: HashMap<u64, Timestamp>,
    /// The log index at which the last complete pass began.
    index: u64,
}

/// One pass over the leases and hosts. It is valid for one revision of the configuration.
pub(super) struct Sweep {
    networks: NetworkIndex,
    began_index: u64,
    /// The last record that was read, in the order of changes. `None` if leases are not read.
    last_lease: Option<(u64, LeaseKey)>,
    last_host: Option<Box<str>>,
    used: HashSet<u64>,
    unused_since: HashMap<u64, Timestamp>,
}

/// The result of [`Sweep::step`].
#[derive(Debug, Default)]
pub(super) struct Step {
    pub(super) removals: Vec<HostChange>,
    pub(super) is_last: bool,
}

impl Sweep {
    /// Begins a pass. Unless it `reads_leases`, it finds only the hosts that cannot match.
    pub(super) fn new(view: &impl LedgerView, reads_leases: bool) -> Sweep {
        Sweep {
            networks: NetworkIndex::new(&view.globals().settings),
            began_index: view.globals().applied_index,
            last_lease: reads_leases.then_some((0, LeaseKey::from_bits(0))),
            last_host: None,
            used: HashSet::new(),
            unused_since: HashMap::new(),
        }
    }

    pub(super) fn is_outdated(&self, view: &impl LedgerView) -> bool {
        self.networks.revision() != view.globals().settings.revision
    }

    /// Notes that the host of this lease is in use, or was since the previous pass.
    pub(super) fn mark(&mut self, lease: &Binding, view: &impl LedgerView) {
        let settings = &view.globals().settings;
        let host = radius_host_of_lease(lease, view.hosts(), settings, &self.networks);
        self.used.extend(host.map(version_of));
    }

    /// Reads the next few leases and hosts. Accounting has sent the Stops before `sent_until`.
    pub(super) fn step(
        &mut self,
        view: &impl LedgerView,
        usage: &mut Usage,
        now: Timestamp,
        sent_until: Option<Timestamp>,
    ) -> Step {
        let mut step = Step::default();
        // This comes before each batch of hosts, so that a lease granted during the pass counts.
        if !self.read_leases(view, usage) {
            return step;
        }
        let globals = view.globals();
        let may_remove = |since: Timestamp| {
            now >= since.plus_seconds(UNUSED_HOST_SECONDS)
                && (globals.accounting.is_none() || sent_until > Some(since))
                && !globals.may_lack_leases()
        };
        let after = self.last_host.take();
        for (count, host) in (1..).zip(view.hosts().after(after.as_deref())) {
            if host.radius.is_some()
                && (!can_match(host, &globals.settings)
                    || self.note_if_unused(host, usage, now).is_some_and(may_remove))
            {
                let replaces = ReplacedHost::Version(host.changed_index);
                step.removals.push(HostChange { name: host.name.clone(), replaces, host: None });
            }
            if count == SCAN_LEN || step.removals.len() == HOST_REMOVALS_MAX {
                self.last_host = Some(host.name.clone());
                return step;
            }
        }
        if self.last_lease.is_some() {
            let unused_since = std::mem::take(&mut self.unused_since);
            *usage = Usage { unused_since, index: self.began_index };
        }
        Step { is_last: true, ..step }
    }

    /// Returns true if all leases have been read in their present state.
    fn read_leases(&mut self, view: &impl LedgerView, usage: &Usage) -> bool {
        let Some(after) = self.last_lease else { return true };
        let mut leases = view.bindings_changed_after(after);
        for lease in leases.by_ref().take(SCAN_LEN) {
            let is_held = lease.state == BindingState::Active || lease.has_open_holding();
            if is_held || lease.changed_index > usage.index {
                self.mark(lease, view);
            }
            self.last_lease = Some(view.change_position(lease));
        }
        leases.next().is_none()
    }

    /// Returns since when the host has been unused, if it is.
    fn note_if_unused(&mut self, host: &Host, usage: &Usage, now: Timestamp) -> Option<Timestamp> {
        let version = version_of(host);
        if self.last_lease.is_none() || self.used.contains(&version) {
            return None;
        }
        let since = usage.unused_since.get(&version).copied().unwrap_or(now);
        self.unused_since.insert(version, since);
        Some(since)
    }
}

fn version_of(host: &Host) -> u64 {
    stable_hash_64(host.name.bytes().chain(host.changed_index.to_be_bytes()))
}

/// True if a client can still get this RADIUS host.
fn can_match(host: &Host, settings: &Settings) -> bool {
    let radius = settings.radius.as_deref().filter(|radius| !radius.servers.is_empty());
    radius.zip(Subscriber::of_host(host, settings)).is_some_and(|(radius, subscriber)| {
        let source = radius.user_name_source(subscriber.is_ipv6());
        HostKey::of(&subscriber.key).is_some_and(|key| source.selects(key))
    })
}
