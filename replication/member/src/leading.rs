//! The duties of the leader.
//!
//! The leader confirms the contact of all other members, and moves the log time on. It proposes
//! commands that follow from the ledger, which `balance` plans: ends, frees, and moves of free
//! addresses and client buckets. It also commits members as lost that do not serve.
//!
//! The rules are "The anchor" in section 4 of `docs/develop/promises.md`, AV-D4 and AV-Q9.

use crate::authority::{BootTime, EchoBook, SendTime, may_be_lost};
use crate::balance::{plan_buckets, plan_expiry, plan_frees, plan_grants};
use crate::facts::Facts;
use crate::limits;
use crate::report::Peers;
use replication_ledger::{
    Command, Globals, LedgerView, MemberId, Role, Session, Version, unsettled_servers,
};
use std::collections::BTreeMap;

/// The state of a leader in one term.
#[derive(Clone, Debug)]
pub(crate) struct Leading {
    pub(crate) term: u64,
    pub(crate) since: BootTime,
    book: EchoBook,
    /// An applied index at which an entry of this term was applied already.
    term_known_at: Option<u64>,
    /// Members that are neither lost nor removed, each with its session and an applied index at
    /// which this was true.
    returned: BTreeMap<MemberId, (Session, u64)>,
    /// The applied index when settled indexes were last proposed, and the time of that.
    settled: (u64, BootTime),
}

impl Leading {
    pub(crate) fn new(term: u64, now: BootTime) -> Leading {
        Leading {
            term,
            since: now,
            book: EchoBook::default(),
            term_known_at: None,
            returned: BTreeMap::new(),
            settled: (0, now),
        }
    }

    /// Takes in the facts of a turn of the driver.
    pub(crate) fn turn(&mut self, facts: &Facts<'_>, globals: &Globals) {
        self.book.turn_begins(facts.turn, facts.boot);
        if let Some(turn) = facts.raft.confirmed_turn {
            self.book.turn_confirmed(turn);
        }
        if facts.raft.own_term_applied {
            self.book.own_term_applied();
            self.term_known_at.get_or_insert(globals.applied_index);
        }
        let holds_lost = |member| holds_lost(member, facts, globals);
        self.returned.retain(|member, _| !holds_lost(*member));
        for (id, member) in globals.members.iter().filter(|(id, _)| !holds_lost(**id)) {
            let known = self.returned.entry(*id).or_insert((member.session, globals.applied_index));
            if known.0 != member.session {
                *known = (member.session, globals.applied_index);
            }
        }
    }

    /// Notes a send time that arrived with a report.
    pub(crate) fn received(&mut self, member: MemberId, send_time: SendTime) {
        self.book.received(member, send_time);
    }

    /// Returns the send time that a member may use as its anchor.
    pub(crate) fn echo(
        &self,
        peer: MemberId,
        facts: &Facts<'_>,
        globals: &Globals,
    ) -> Option<SendTime> {
        let matched = facts.raft.matched.get(&peer).copied();
        let needed = self.returned.get(&peer).and_then(|(_, index)| {
            self.term_known_at.map(|term_known_at| term_known_at.max(*index))
        });
        let is_caught_up = needed.is_some_and(|needed| matched >= Some(needed));
        self.book.echo(peer, holds_lost(peer, facts, globals), is_caught_up)
    }

    /// This member's own anchor.
    pub(crate) fn anchor(
        &self,
        me: MemberId,
        facts: &Facts<'_>,
        globals: &Globals,
    ) -> Option<BootTime> {
        self.book.own_anchor(holds_lost(me, facts, globals))
    }

    /// The latest moment at which a quorum provably followed this leader.
    pub(crate) fn confirmed_at(&self) -> Option<BootTime> {
        self.book.confirmed_at()
    }

    /// Returns commands that follow from the ledger, and the losses of servers that do not serve.
    pub(crate) fn plan(
        &self,
        me: MemberId,
        is_deaf: bool,
        facts: &Facts<'_>,
        peers: &Peers,
        ledger: &impl LedgerView,
    ) -> Vec<Command> {
        let globals = ledger.globals();
        let mut commands = self.lost_servers(me, facts, peers, globals);
        if !awaits_journal(me, facts, peers, globals) {
            commands.extend(plan_expiry(ledger, limits::HOUSEKEEPING_ADDRESSES_MAX));
        }
        commands.extend(plan_frees(ledger, limits::HOUSEKEEPING_ADDRESSES_MAX));
        let leaving = peers.iter().filter(|(_, state)| state.report.is_leaving());
        commands.extend(plan_grants(ledger, &Vec::from_iter(leaving.map(|(id, _)| id))));
        // A drained leader hands over the lead before its buckets move. Otherwise it would stop
        // answering its clients before their new servers begin.
        if !globals.draining.contains(&me) {
            let deaf: Vec<MemberId> = peers.deaf().chain(is_deaf.then_some(me)).collect();
            commands.extend(plan_buckets(globals, &deaf));
        }
        commands
    }

    // [AV-Q9] [AV-D4] A server is committed as lost only where a majority exists without it.
    fn lost_servers(
        &self,
        me: MemberId,
        facts: &Facts<'_>,
        peers: &Peers,
        globals: &Globals,
    ) -> Vec<Command> {
        let servers = globals.members.iter().filter(|(id, member)| {
            **id != me && member.role == Role::Server && !member.removed && member.lost.is_none()
        });
        let lost = servers.filter(|(id, _)| {
            peers.is_lost(**id, self.since, facts.boot) && may_be_lost(**id, &facts.raft.voter_sets)
        });
        lost.map(|(id, _)| Command::ContactLost { member: *id }).collect()
    }

    /// Returns the settled indexes that the ledger lacks, if an end or a move waits for them.
    pub(crate) fn plan_settling(
        &mut self,
        now: BootTime,
        ledger: &impl LedgerView,
        settled_index: impl Fn(MemberId) -> Option<u64>,
    ) -> Option<Command> {
        let globals = ledger.globals();
        let (applied_then, at) = self.settled;
        // A `Settle` entry raises the settled indexes itself. If the log got nothing else, the next
        // one can wait for up to 1 s.
        let is_idle = globals.applied_index <= applied_then + 1
            && now.millis_since(at) < limits::SETTLE_IDLE_INTERVAL_MILLIS;
        if is_idle || !ledger.awaits_settling() {
            return None;
        }
        let servers = globals.servers().filter(|(_, member)| !member.removed);
        let moved = servers.filter_map(|(id, member)| {
            settled_index(id).filter(|index| *index > member.settled_index).map(|index| (id, index))
        });
        let indexes: Vec<(MemberId, u64)> = moved.collect();
        if indexes.is_empty() {
            return None;
        }
        self.settled = (globals.applied_index, now);
        Some(Command::Settle { indexes })
    }
}

/// True if a server that is not committed as lost may have renewals in its journal. It merges them
/// soon, or becomes lost.
// [AV-J3] No lease expires meanwhile.
fn awaits_journal(me: MemberId, facts: &Facts<'_>, peers: &Peers, globals: &Globals) -> bool {
    let mut others = globals.servers().filter(|(id, server)| *id != me && server.serves());
    let commits = |id| peers.in_contact(id, facts.boot).is_some_and(|it| it.report.mode.commits());
    facts.disk.journal_len > 0 || others.any(|(id, _)| !commits(id))
}

/// True if the leader's log, committed or not, holds a member as lost or removed, without a later
/// committed return.
fn holds_lost(member: MemberId, facts: &Facts<'_>, globals: &Globals) -> bool {
    let known = globals.members.get(&member);
    facts.raft.is_writing_loss
        || facts.raft.losses.contains(&member)
        || known.is_none_or(|known| known.lost.is_some() || known.removed)
}

/// Returns the settled indexes that let an announced import go on, as soon as all are reported. An
/// operator waits for that once for every part of a file.
pub(crate) fn plan_import_settling(
    globals: &Globals,
    settled_index: impl Fn(MemberId) -> Option<u64>,
) -> Option<Command> {
    globals.imports.iter().find_map(|import| {
        let reported = unsettled_servers(globals, import.index).map(|(id, server)| {
            let is_enough = |index: &u64| server.serves() && *index >= import.index;
            settled_index(id).filter(is_enough).map(|index| (id, index))
        });
        let indexes: Vec<(MemberId, u64)> = reported.collect::<Option<_>>()?;
        (!indexes.is_empty()).then_some(Command::Settle { indexes })
    })
}

/// Raises the version in force to the newest one that all members support.
pub(crate) fn plan_version(
    own: Version,
    facts: &Facts<'_>,
    peers: &Peers,
    me: MemberId,
    globals: &Globals,
) -> Option<Command> {
    let others = facts.raft.members.iter().filter(|member| **member != me);
    let version = others.into_iter().try_fold(own, |lowest, member| {
        Some(lowest.min(peers.in_contact(*member, facts.boot)?.report.newest))
    })?;
    (version > globals.version).then_some(Command::RaiseVersion { version })
}

/// Returns the voter that should take over the lead. It must be in contact, have a quick disk, and
/// lack at most 16 entries. Servers that serve clients and are not drained come first.
pub(crate) fn best_heir(
    me: MemberId,
    facts: &Facts<'_>,
    peers: &Peers,
    globals: &Globals,
) -> Option<MemberId> {
    let voters = facts.raft.voters.iter().flatten().copied();
    let fits = |id: &MemberId| {
        let state = peers.in_contact(*id, facts.boot);
        // A voter that lacks more entries might lose the election. This member would then lead
        // again, and hand over again.
        *id != me
            && state.is_some_and(|state| state.has_quick_disk())
            && facts.raft.own_term_applied
            && facts.raft.entries_behind(*id) <= limits::HEIR_LAG_MAX
    };
    voters.filter(fits).max_by_key(|id| {
        let serves = globals.members.get(id).is_some_and(|member| member.serves());
        (!globals.draining.contains(id), serves, facts.raft.matched.get(id).copied())
    })
}
