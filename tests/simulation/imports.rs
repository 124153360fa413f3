//! Operators who import the leases of another DHCP server (AV-Q11).
//!
//! An import that has succeeded counts as a promise to its client.

use crate::leased::Leased;
use crate::members::Waiter;
use crate::oracle::{ADDRESSES_LEN, address_of};
use crate::world::{World, trace};
use replication_ledger::{
    AnnouncedImport, Bind, Command, Details, ImportedLease, LedgerView, Octets, Ownership,
    RequestedNames, may_import,
};
use replication_member::Proposer;
use std::net::Ipv4Addr;

/// The time after which an operator's call gives up.
const IMPORT_WAIT_MILLIS: i64 = 10_000;

/// A call that has announced its lease.
pub(crate) struct PendingImport {
    me: usize,
    client: usize,
    lease: ImportedLease,
    begun_at: i64,
}

impl World {
    /// Begins the import of any address at any server, after an upgrade to its version.
    pub(crate) fn import_any(&mut self) {
        let Some(me) = self.any_server().filter(|_| self.raise_version()) else { return };
        let address = address_of(self.any_number());
        self.begin_import(me, address);
    }

    /// Returns true if the version of this run is in force. Otherwise the leader proposes it.
    pub(crate) fn raise_version(&mut self) -> bool {
        let Some(leader) = self.leader_now() else { return false };
        let is_raised = self.nodes[leader].table.globals().version >= self.version;
        if !is_raised {
            self.propose(leader, vec![Command::RaiseVersion { version: self.version }]);
        }
        is_raised
    }

    pub(crate) fn begin_import(&mut self, me: usize, address: Leased) {
        if self.nodes[me].table.globals().version < AnnouncedImport::SINCE {
            return;
        }
        let client = self.draws.below(self.clients.len());
        trace!(self, "member {me} announces the import of {address} for {client}");
        let bind = match address {
            Leased::V6(lease) => self.bind6(me, client, lease, self.valid_seconds()),
            Leased::V4(address) => Some(Bind {
                address,
                client: self.clients[client].key.clone(),
                hardware: self.clients[client].hardware,
                lease_seconds: self.lease_seconds,
                reservation: None,
                giaddr: Ipv4Addr::UNSPECIFIED,
                details: Details::relayed(Octets::from(&[1, 1, self.clients[client].circuit][..])),
                classes: Default::default(),
                names: RequestedNames::Unsaid,
                is_renewal: false,
            }),
        };
        let Some(bind) = bind else { return };
        let lease = ImportedLease { bind, seen_seconds_ago: 0, is_declined: false };
        let ranges = AnnouncedImport::ranges_of(std::slice::from_ref(&lease));
        self.propose(me, vec![Command::AnnounceImport(ranges)]);
        self.imports.push(PendingImport { me, client, lease, begun_at: self.now });
    }

    /// Proposes the imports that the servers have settled. Others are proposed too early now and
    /// then, and `apply` must refuse them.
    pub(crate) fn go_on_importing(&mut self) {
        for import in std::mem::take(&mut self.imports) {
            let PendingImport { me, client, begun_at, .. } = import;
            if !self.nodes[me].awake(self.now) || self.now - begun_at > IMPORT_WAIT_MILLIS {
                continue;
            }
            let leases = vec![import.lease.clone()];
            let ranges = AnnouncedImport::ranges_of(&leases);
            let is_settled = may_import(self.nodes[me].table.globals(), &ranges).is_ok();
            if is_settled || self.draws.one_in(3) {
                let (address, lease_seconds) = Leased::told(&import.lease.bind);
                let waiter =
                    Waiter::Import { client, address, lease_seconds, requested_at: begun_at };
                self.propose_as(me, Proposer::Member, vec![Command::ImportLeases(leases)], waiter);
            }
            if !is_settled {
                self.imports.push(import);
            }
        }
    }

    /// Begins the import of the free addresses that `owner` would give out.
    fn import_addresses_of(&mut self, me: usize, owner: usize) {
        let (table, owner) = (&self.nodes[me].table, Ownership::Owned(self.nodes[owner].id));
        let is_its_own = |lease: &Leased| {
            lease.key(table).is_some_and(|key| {
                table.is_free(key) && table.globals().ownership.of(key) == Some(owner)
            })
        };
        let addresses: Vec<Leased> =
            (0..ADDRESSES_LEN).map(address_of).filter(is_its_own).collect();
        addresses.into_iter().for_each(|address| self.begin_import(me, address));
    }

    // proves [AV-Q11]
    /// A server is cut off before an import of its addresses, or between the two steps.
    pub(crate) fn import_beside_cut(&mut self) -> Option<()> {
        self.raise_version();
        self.quiet_second();
        let away = self.any_server()?;
        let me = self.server_besides(away)?;
        let is_cut_first = self.draws.one_in(2);
        if is_cut_first {
            self.cut_off(away);
        }
        self.import_addresses_of(me, away);
        if !is_cut_first {
            self.quiet_second();
            self.cut_off(away);
        }
        for _ in 0..5 + self.draws.below(20) {
            self.go_on_importing();
            self.serve_clients(away, 1);
        }
        Some(())
    }

    // proves [AV-Q11]
    /// A server misses an import that it has let pass, and survives the others.
    pub(crate) fn import_then_lossy(&mut self) -> Option<()> {
        self.raise_version();
        self.quiet_second();
        let (survivor, _) = self.outvotable_follower()?;
        let me = self.server_besides(survivor)?;
        self.import_addresses_of(me, survivor);
        self.quiet_second();
        self.cut_off(survivor);
        self.go_on_importing();
        self.quiet_second();
        self.others_die(survivor);
        self.assert_at(survivor, false);
        let seconds = 5 + self.draws.below(30);
        self.serve_clients(survivor, seconds);
        Some(())
    }
}
