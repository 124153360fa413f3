//! Everything from which the assessment follows.

use crate::capacity::{SupplyUse, UnsharedPool};
use crate::findings::Findings;
use crate::radius::{AccessFindings, RadiusFacts};
use crate::relays::Relay;
use crate::report::{Abilities, Reports};
use crate::verdict::conflicts::{self, OpenConflict};
use crate::verdict::kerberos;
use ops_api::cluster::{Cluster, Member, MemberMode, MemberRole};
use ops_api::waits::WaitKind;
use replication_ledger::{KerberosFault, LedgerView};
use std::collections::BTreeMap;

/// Part of [`Evidence::bootstrap`] for a removed member. The playbook matches this text too.
pub const WAS_REMOVED: &str = "was removed from the cluster";

/// The state of the service, as one member sees it.
#[derive(Debug, Default)]
pub struct Evidence {
    /// The members and their modes.
    pub cluster: Cluster,
    /// The relevant parts of the replicated state.
    pub ledger: LedgerFacts,
    /// The capacity for each kind of client.
    pub supplies: Vec<SupplyUse>,
    /// The pools in which some server has no free address.
    pub unshared: Vec<UnsharedPool>,
    /// The findings of the reachable members.
    pub reports: Reports,
    /// The abilities of the members that have answered recently, by ID.
    pub abilities: BTreeMap<u64, Abilities>,
    /// The relay agents that are not known to reach all servers.
    pub gaps: Vec<Relay>,
    /// The reason why `[bootstrap]` has not formed or configured the cluster yet.
    pub bootstrap: Option<String>,
    /// The time of day, in seconds since 1970.
    pub now: u64,
}

/// What the assessment needs from the replicated state.
#[derive(Debug, Default)]
pub struct LedgerFacts {
    /// The configuration has subnets of this family.
    pub(crate) has_ipv4: bool,
    pub(crate) has_ipv6: bool,
    /// The failures of Kerberos authentication, each with its principal.
    pub(crate) kerberos: Vec<(String, KerberosFault)>,
    /// The newest open conflicts.
    pub(crate) conflicts: Vec<OpenConflict>,
    /// True if leases from before the last recovery are not renewed during its hold-down.
    pub(crate) refuses_known_leases: bool,
    pub(crate) radius: RadiusFacts,
}

impl LedgerFacts {
    /// Reads the facts.
    pub fn of(view: &impl LedgerView) -> LedgerFacts {
        let globals = view.globals();
        let recovery = globals.assertion.and_then(|assertion| assertion.lossy);
        LedgerFacts {
            has_ipv4: !globals.settings.subnets.is_empty(),
            has_ipv6: globals.settings.ipv6.serves_clients(),
            kerberos: kerberos::faults(globals),
            conflicts: conflicts::open(globals),
            refuses_known_leases: recovery.is_some_and(|recovery| recovery.authority_over),
            radius: RadiusFacts::of(view),
        }
    }
}

/// True if the member is reachable, and in a mode in which a server answers clients.
pub(crate) fn is_in_service(member: &Member) -> bool {
    member.mode.as_ref().is_some_and(|mode| *mode != MemberMode::Silent)
}

pub(crate) fn has_quorum(member: &Member) -> bool {
    matches!(member.mode, Some(MemberMode::Quorum | MemberMode::Sole))
}

impl Evidence {
    pub(crate) fn member(&self, id: u64) -> Option<&Member> {
        self.cluster.members.iter().find(|member| member.id == id)
    }

    pub(crate) fn name_of(&self, id: u64) -> String {
        self.member(id).map_or_else(|| format!("member {id}"), |member| member.name.clone())
    }

    pub(crate) fn findings_of(&self, id: u64) -> Option<&Findings> {
        self.reports.of(id).latest()
    }

    pub(crate) fn radius_access_of(&self, id: u64) -> Option<&AccessFindings> {
        self.findings_of(id)?.radius_access.as_ref()
    }

    /// Returns whether this server gets valid replies from RADIUS, if that is known.
    pub(crate) fn reaches_radius(&self, id: u64) -> Option<bool> {
        self.radius_access_of(id)?.reaches_radius()
    }

    /// True during a rebuild, and until a new member has received the list of members.
    pub(crate) fn lacks_data(&self) -> bool {
        let cluster = &self.cluster;
        cluster.rebuilding || cluster.cluster.is_some() && cluster.members.is_empty()
    }

    pub(crate) fn has_wait(&self, kind: &WaitKind) -> bool {
        self.cluster.waits.iter().any(|wait| wait.kind == *kind)
    }

    pub(crate) fn servers(&self) -> impl Iterator<Item = &Member> {
        self.cluster.members.iter().filter(|member| member.role == MemberRole::Server)
    }

    /// The servers that give addresses to new clients.
    pub(crate) fn allocating(&self) -> impl Iterator<Item = &Member> {
        let has_clients = |server: &&Member| server.drain.is_none_or(|drain| drain.buckets > 0);
        self.servers().filter(|server| is_in_service(server)).filter(has_clients)
    }

    /// The names of the servers that answer clients.
    pub(crate) fn serving(&self) -> Vec<&str> {
        self.servers().filter(|server| is_in_service(server)).map(|server| &*server.name).collect()
    }
}
