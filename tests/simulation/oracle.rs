//! The oracle: every promise that a client has received, in true time.
//!
//! The oracle has the true time and every reply, which no member has. After each step that could
//! break an invariant of section 6 of docs/develop/promises.md, it checks the promises that the
//! step changed.
//!
//! A lease counts from the client's request (RFC 2131 section 4.4.1), or in DHCPv6 from the reply.
//! A client that releases or declines an address ignores later replies to its earlier requests.

use crate::ipv6::{POSITIONS_LEN, network};
use crate::leased::{Leased, device};
use crate::packets::CIRCUIT_ID;
use replication_ledger::{
    BindingState, ClientKey, JournalRecord, LeaseKey, LedgerView, Merged, Octets, ReferenceTable,
    Vpn,
};
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// Number of VPNs. The first is the global one. All have the same addresses.
pub(crate) const VPNS_LEN: usize = 3;
/// Number of addresses in one VPN. The lowest and the highest are in no pool and never reserved.
pub(crate) const HOSTS_LEN: usize = 16;
/// Number of addresses in all VPNs and in IPv6. Their numbers begin with those of the first VPN.
pub(crate) const ADDRESSES_LEN: usize = POSITIONS_LEN * HOSTS_LEN;

/// The most by which a promise may end early by the log's time, in true milliseconds. Clocks of
/// members differ by this much.
pub(crate) const CLOCK_ERROR_MILLIS: i64 = 4_000;

/// The entry or record that a promise is based on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Proof {
    /// A committed entry.
    Entry { index: usize, term: u64 },
    /// A journal record.
    Record { member: usize, sequence: u64 },
}

/// A promise that a client has received.
#[derive(Clone, Debug)]
pub(crate) struct Promise {
    pub(crate) client: ClientKey,
    /// True time of the client's request.
    pub(crate) requested_at: i64,
    /// True time of the reply.
    pub(crate) acked_at: i64,
    /// True time at which the promise ends.
    pub(crate) over: i64,
    /// Position of the member that made the promise.
    pub(crate) promised_by: usize,
    pub(crate) lineage: u64,
    pub(crate) proof: Proof,
}

#[derive(Default)]
pub(crate) struct Oracle {
    /// Promises that may still run, by address, oldest first.
    live: Vec<Vec<Promise>>,
    /// The time at which each router last forgot its leases. Their promises still count.
    pub(crate) reset_at: BTreeMap<ClientKey, i64>,
    /// The port of each device, in runs in which addresses belong to ports.
    pub(crate) ports: BTreeMap<ClientKey, u8>,
    /// True after a false partner-down. Then both sides may promise one address to two clients, but
    /// each such conflict must be recorded.
    pub(crate) falsely_asserted: bool,
    /// The newest log index whose state was checked, by lineage.
    front: Vec<usize>,
    /// Every promise since version 7, while the history must have them all.
    pub(crate) given: Option<Vec<(Leased, Promise)>>,
    pub(crate) promises: u64,
    /// The same number for each position. A Reply may serve one IA and leave out the other.
    pub(crate) promises_in: [u64; POSITIONS_LEN],
    /// Promises that were made without a quorum.
    pub(crate) isolated: u64,
    pub(crate) overlaps: u64,
    pub(crate) conflicts: u64,
}

/// All VPNs, by number.
static VPNS: LazyLock<[Vpn; VPNS_LEN]> = LazyLock::new(|| {
    let named = |name: &str| Vpn::named(Octets::from([&[0], name.as_bytes()].concat()));
    let mut vpns = [Vpn::GLOBAL, named("red"), named("blue")];
    vpns.sort_by_key(Vpn::number);
    vpns
});

/// Returns the VPN at this position.
pub(crate) fn vpn_of(position: usize) -> Vpn {
    VPNS[position].clone()
}

/// Returns an address of the VPN at this position.
pub(crate) fn host_of(vpn: usize, host: usize) -> LeaseKey {
    LeaseKey { vpn: VPNS[vpn].number(), ip: [10, 0, 0, host as u8].into() }
}

pub(crate) fn address_of(number: usize) -> Leased {
    match (number / HOSTS_LEN, number % HOSTS_LEN) {
        (vpn @ ..VPNS_LEN, host) => Leased::V4(host_of(vpn, host)),
        (position, number) => Leased::V6(network::lease_of(position, number)),
    }
}

/// Returns the position of an address's VPN.
pub(crate) fn position_of(address: Leased) -> usize {
    let address = match address {
        Leased::V4(address) => address,
        Leased::V6(lease) => return network::position_of(lease),
    };
    let of = |vpn: &Vpn| vpn.number() == address.vpn;
    VPNS.iter().position(of).expect("there are no other VPNs here")
}

pub(crate) fn number_of(address: Leased) -> usize {
    let within = match address {
        Leased::V4(address) => usize::from(address.ip.octets()[3]),
        Leased::V6(lease) => network::number_of(lease),
    };
    position_of(address) * HOSTS_LEN + within
}

impl Oracle {
    pub(crate) fn new() -> Oracle {
        Oracle { live: vec![Vec::new(); ADDRESSES_LEN], ..Oracle::default() }
    }

    /// Records a reply with a promise, and checks invariants 1 and 3.
    pub(crate) fn promised(&mut self, address: Leased, promise: Promise) -> Result<(), String> {
        let now = promise.acked_at;
        self.promises += 1;
        self.promises_in[position_of(address)] += 1;
        self.given.iter_mut().for_each(|given| given.push((address, promise.clone())));
        self.isolated += u64::from(matches!(promise.proof, Proof::Record { .. }));
        self.live[number_of(address)].retain(|known| known.over > now);
        let other =
            self.overlapping(address).find(|it| it.over > now && it.client != promise.client);
        if let Some(other) = other {
            if self.falsely_asserted && other.lineage != promise.lineage {
                self.overlaps += 1;
            } else {
                return Err(format!("two clients have {address}:\n  {other:?}\n  {promise:?}"));
            }
        }
        self.live[number_of(address)].push(promise);
        Ok(())
    }

    /// Returns the promises of this lease, and of all prefixes around it or inside it.
    fn overlapping(&self, address: Leased) -> impl Iterator<Item = &Promise> {
        let first = position_of(address) * HOSTS_LEN;
        let numbers =
            (first..first + HOSTS_LEN).filter(move |it| address_of(*it).overlaps(address));
        numbers.flat_map(|number| &self.live[number])
    }

    /// Records that a client gives up an address.
    pub(crate) fn given_up(&mut self, address: Leased, client: &ClientKey, now: i64) {
        let live = &mut self.live[number_of(address)];
        live.retain(|known| {
            known.over > now && !(known.client == *client && known.requested_at <= now)
        });
    }

    /// Checks invariant 2 at an election: the new leader's log has the entry of every promise.
    pub(crate) fn elected(
        &self,
        lineage: u64,
        now: i64,
        term_at: impl Fn(usize) -> Option<u64>,
    ) -> Result<(), String> {
        for (number, live) in self.live.iter().enumerate() {
            for promise in live.iter().filter(|p| p.over > now && p.lineage == lineage) {
                if let Proof::Entry { index, term } = promise.proof
                    && term_at(index) != Some(term)
                {
                    return Err(format!(
                        "the promise of {} is not in the new leader's log: {promise:?}",
                        address_of(number)
                    ));
                }
            }
        }
        Ok(())
    }

    /// Checks invariant 2 in the ledger, when an entry is applied for the first time in its
    /// lineage. `has_newer` tells whether a member's journal has a newer record of an address.
    pub(crate) fn applied(
        &mut self,
        lineage: u64,
        index: usize,
        now: i64,
        table: &ReferenceTable,
        has_newer: impl Fn(usize, u64, Leased) -> bool,
    ) -> Result<(), String> {
        let position = lineage as usize;
        if self.front.len() <= position {
            self.front.resize(position + 1, 0);
        }
        if index <= self.front[position] {
            return Ok(());
        }
        self.front[position] = index;
        let tolerant = self.falsely_asserted;
        for (number, live) in self.live.iter().enumerate() {
            for promise in live.iter().filter(|p| p.over > now && p.lineage == lineage) {
                let merged = |member: usize| {
                    let id = replication_ledger::MemberId(member as u64 + 1);
                    replication_ledger::merged_sequence(table.globals(), id)
                };
                let due = match promise.proof {
                    Proof::Entry { index: made, .. } => index >= made,
                    // The journal has one record of an address. A newer one has replaced this
                    // record, and is merged later.
                    Proof::Record { member, sequence } => {
                        merged(member) >= sequence
                            && !has_newer(member, merged(member), address_of(number))
                    }
                };
                if due && !tolerant && !self.is_kept(table, number, promise, now) {
                    let found = address_of(number).binding(table);
                    return Err(format!(
                        "the promise of {} is not in the state at {index}: {promise:?}\n  {found:?}",
                        address_of(number)
                    ));
                }
            }
        }
        Ok(())
    }

    /// Checks the merge of a journal record: it must be a conflict exactly if another client has
    /// the address.
    pub(crate) fn merged(
        &mut self,
        address: Leased,
        client: &ClientKey,
        sequence: (usize, u64),
        merged: Merged,
        lineage: u64,
        now: i64,
    ) -> Result<(), String> {
        if merged == Merged::Conflict {
            self.conflicts += 1;
            if !self.falsely_asserted {
                return Err(format!("a conflict at {address} that nobody's mistake explains"));
            }
        }
        // By the slowest clock, a promise that has ended may still have run at the merge.
        let runs = |known: &&Promise| known.over > now + CLOCK_ERROR_MILLIS;
        let live = &self.live[number_of(address)];
        let (member, sequence) = sequence;
        let own = Proof::Record { member, sequence };
        let mine = live.iter().filter(runs).any(|known| known.proof == own);
        let same_side = |known: &&Promise| known.lineage == lineage && known.client != *client;
        let another = self.overlapping(address).filter(runs).find(same_side);
        match another {
            Some(other) if mine && !matches!(merged, Merged::Conflict | Merged::Known) => {
                Err(format!("a conflict at {address} is hidden as {merged:?}: {other:?}"))
            }
            _ => Ok(()),
        }
    }

    /// Checks that a member deletes only merged records from its journal.
    pub(crate) fn forgotten(
        &self,
        member: usize,
        sequence: u64,
        merged: u64,
    ) -> Result<(), String> {
        if sequence > merged {
            return Err(format!("member {member} forgets record {sequence}, merged is {merged}"));
        }
        Ok(())
    }

    /// Notes that a newer record of the same address has replaced an older one on the disk.
    pub(crate) fn replaced(&mut self, promised_by: usize, older: u64, newer: u64) {
        let proof = Proof::Record { member: promised_by, sequence: older };
        for promise in self.live.iter_mut().flatten().filter(|known| known.proof == proof) {
            promise.proof = Proof::Record { member: promised_by, sequence: newer };
        }
    }

    /// Notes that a disk was set back. The journal records after this number are lost.
    pub(crate) fn journal_is_lost(&mut self, promised_by: usize, after: u64) {
        let is_lost = |promise: &Promise| match promise.proof {
            Proof::Record { member, sequence } => member == promised_by && sequence > after,
            Proof::Entry { .. } => false,
        };
        self.live.iter_mut().for_each(|live| live.retain(|promise| !is_lost(promise)));
        self.given.iter_mut().for_each(|given| given.retain(|(_, promise)| !is_lost(promise)));
    }

    /// Notes the new numbers of a member's records. They change when it hands them over to another
    /// lineage.
    pub(crate) fn renumbered(
        &mut self,
        promised_by: usize,
        journal: &[JournalRecord],
        records: &[JournalRecord],
    ) {
        let shift = records.len().saturating_sub(journal.len());
        let numbers: Vec<(u64, u64)> = journal
            .iter()
            .zip(&records[shift..])
            .map(|(before, after)| (before.sequence, after.sequence))
            .collect();
        for promise in self.live.iter_mut().flatten() {
            if let Proof::Record { member, sequence } = &mut promise.proof
                && *member == promised_by
                && let Some((_, after)) = numbers.iter().find(|(before, _)| before == sequence)
            {
                *sequence = *after;
            }
        }
    }

    /// Moves promises to a new lineage: those in the log or in the journal of its survivor.
    pub(crate) fn adopt(
        &mut self,
        parent: u64,
        lineage: u64,
        survivor: usize,
        term_at: impl Fn(usize) -> Option<u64>,
    ) {
        for promise in self.live.iter_mut().flatten().filter(|p| p.lineage == parent) {
            let taken = match promise.proof {
                Proof::Entry { index, term } => term_at(index) == Some(term),
                Proof::Record { member, .. } => member == survivor,
            };
            if taken {
                promise.lineage = lineage;
            }
        }
    }

    /// Checks at the end of a run, even after a false partner-down: every promise for which
    /// `is_known` holds is in the ledger or is a recorded conflict.
    pub(crate) fn nothing_is_hidden(
        &self,
        table: &ReferenceTable,
        now: i64,
        is_known: impl Fn(&Promise) -> bool,
    ) -> Result<(), String> {
        let later = now + CLOCK_ERROR_MILLIS;
        for (number, live) in self.live.iter().enumerate() {
            for promise in live.iter().filter(|known| known.over > later && is_known(known)) {
                let address = address_of(number);
                let conflicts = &table.globals().conflict_events;
                let shown = conflicts.iter().any(|kept| {
                    Leased::of(kept.address, kept.ipv6.as_deref()) == address
                        && device(&kept.client, &kept.hardware) == promise.client
                });
                if !shown && !self.is_kept(table, number, promise, now) {
                    let found = address.binding(table);
                    return Err(format!(
                        "the promise of {address} is neither kept nor shown as a conflict: {promise:?}\n  {found:?}"
                    ));
                }
            }
        }
        Ok(())
    }

    /// True if a promise of this address to this client still runs.
    pub(crate) fn holds(&self, address: Leased, client: &ClientKey, now: i64) -> bool {
        self.live[number_of(address)].iter().any(|it| it.client == *client && it.over > now)
    }

    /// Returns the newest promise of an address that still runs.
    pub(crate) fn newest(&self, number: usize, now: i64) -> Option<&Promise> {
        self.live[number].iter().filter(|known| known.over > now).max_by_key(|known| known.acked_at)
    }

    /// Returns the address that a client believes to have in a VPN.
    pub(crate) fn held_by(&self, client: &ClientKey, vpn: usize, now: i64) -> Option<Leased> {
        let numbers = vpn * HOSTS_LEN..(vpn + 1) * HOSTS_LEN;
        let held = numbers.flat_map(|number| {
            self.live[number]
                .iter()
                .filter(|known| known.client == *client && known.over > now)
                .map(move |known| (known.acked_at, number))
        });
        let reset_at = self.reset_at.get(client);
        held.max()
            .filter(|(at, _)| reset_at.is_none_or(|reset_at| at > reset_at))
            .map(|(_, number)| address_of(number))
    }

    /// True if the ledger has the address for this client, and did not end the promise early.
    fn is_kept(&self, table: &ReferenceTable, number: usize, promise: &Promise, now: i64) -> bool {
        let Some(binding) = address_of(number).binding(table) else { return false };
        let soon_over = promise.over <= now + CLOCK_ERROR_MILLIS;
        // [AV-Q16] A merge may keep the other device that was on the port.
        let is_on_port = |port: &u8| binding.relay_sub_option(CIRCUIT_ID) == Some(&[*port]);
        (device(&binding.client, &binding.hardware) == promise.client
            || self.ports.get(&promise.client).is_some_and(is_on_port))
            && match binding.state {
                BindingState::Active | BindingState::Declined | BindingState::Reset => true,
                BindingState::Expired => soon_over,
                // The oracle has already removed promises that the client gave up.
                BindingState::Released => soon_over,
                BindingState::Free => false,
            }
    }
}
