//! One machine: its disk, its clocks, its log, and the member that runs on it.
//!
//! [`Member`] and the two gates of `replication-member` make all decisions, as in production. This
//! file has the machine below them: a disk that loses unsynced data, clocks that drift, stop and
//! are set, and a log with terms (raft.rs).

use crate::clients::Asker;
use crate::disk::{Contents, Disk};
use crate::images::Image;
use crate::leased::Leased;
use crate::oracle::{CLOCK_ERROR_MILLIS, Proof};
use crate::world::{MCLT_SECONDS, START_MILLIS};
use replication_ledger::{
    Batch, Command, LedgerTable, LedgerView, MemberId, PartnerDown, ReferenceTable, Role,
    Timestamp, Version,
};
use replication_member::{
    Arrivals, BootTime, Content, HeldOutcome, Journal, JournalGate, Marks, Member, Proposals,
    Standing, Start, Ticket, UnappliedLeases, Undecided,
};
use server_rules::Offers;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::rc::Rc;

pub(crate) const MEMBERS_LEN_MAX: usize = 12;
/// Number of parts in which an image is sent.
pub(crate) const IMAGE_PARTS: u8 = 3;

/// The voters: one set, or two during a change. Learners receive the log, too.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Voters {
    pub(crate) sets: Vec<BTreeSet<MemberId>>,
    pub(crate) learners: BTreeSet<MemberId>,
}

impl Voters {
    pub(crate) fn all(&self) -> BTreeSet<MemberId> {
        self.sets.iter().flatten().copied().collect()
    }

    /// True if `present` holds for a majority of every set.
    pub(crate) fn is_quorum(&self, present: impl Fn(usize) -> bool) -> bool {
        self.sets
            .iter()
            .all(|set| set.iter().filter(|id| present(id.0 as usize - 1)).count() > set.len() / 2)
    }
}

pub(crate) enum Payload {
    Blank,
    Batch(Batch),
    Voters(Voters),
}

pub(crate) struct Entry {
    pub(crate) term: u64,
    pub(crate) payload: Payload,
    /// Index of the newest membership up to this entry. It saves a search of the log at each turn.
    pub(crate) membership_index: usize,
    /// True time at which the leader wrote it.
    pub(crate) written_at: i64,
    /// True once the requestor's oracle has its transactions.
    pub(crate) is_noted: Cell<bool>,
}

/// The commands of one proposal.
#[derive(Clone, Debug)]
pub(crate) struct Commands(pub(crate) Vec<Command>);

impl Content for Commands {
    fn commands_len(&self) -> usize {
        self.0.len()
    }

    fn bytes_len(&self) -> usize {
        1
    }
}

/// The caller that waits for the outcome of a proposal.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Waiter {
    Client { asker: Asker, address: Leased, lease_seconds: u32, marked: Option<Undecided> },
    Import { client: usize, address: Leased, lease_seconds: u32, requested_at: i64 },
    Member(Ticket),
    Nobody,
}

/// A client that waits until a journal record is durable.
#[derive(Debug)]
pub(crate) struct WaitingReply {
    pub(crate) sequence: u64,
    pub(crate) asker: Asker,
    pub(crate) address: Leased,
    pub(crate) lease_seconds: u32,
    /// For each command, the number of its record and its outcome. `None` if it was refused.
    pub(crate) outcomes: Vec<Option<(u64, HeldOutcome)>>,
}

/// The state that only a leader has.
pub(crate) struct Leading {
    /// Turns of the leader's driver that are not confirmed yet. For each one, a bit mask of the
    /// members that have answered a later heartbeat.
    pub(crate) turns: Vec<(u64, u32)>,
    pub(crate) confirmed_turn: Option<u64>,
    pub(crate) next: [usize; MEMBERS_LEN_MAX],
    pub(crate) matched: [usize; MEMBERS_LEN_MAX],
    /// Images that are being sent, by receiver.
    pub(crate) images: [Option<Rc<Image>>; MEMBERS_LEN_MAX],
    /// The next part for each receiver.
    pub(crate) parts: [u8; MEMBERS_LEN_MAX],
}

/// A machine and the member on it.
pub(crate) struct Node {
    pub(crate) id: MemberId,
    pub(crate) role: Role,
    pub(crate) lineage: u64,

    // On its disk.
    pub(crate) term: u64,
    pub(crate) voted_for: Option<usize>,
    pub(crate) log: Vec<Rc<Entry>>,
    pub(crate) durable: usize,
    pub(crate) arrivals: Arrivals,
    pub(crate) disk: Disk,
    pub(crate) assertion: Option<PartnerDown>,
    pub(crate) image: (usize, ReferenceTable),
    /// The log up to the newest image that was received.
    pub(crate) image_ghosts: Vec<Rc<Entry>>,
    /// Entries up to this index are purged. `log` still has them, as ghosts (see images.rs).
    pub(crate) purged: usize,

    // The process.
    pub(crate) up: bool,
    /// True time at which the process started.
    pub(crate) started_at: i64,
    pub(crate) destroyed: bool,
    /// True if the process is down and its host refuses connections.
    pub(crate) refuses: bool,
    /// True time at which the newest message of another member arrived.
    pub(crate) received_at: [i64; MEMBERS_LEN_MAX],
    /// True if the member has stopped Raft.
    pub(crate) has_left_raft: bool,
    pub(crate) commit: usize,
    /// The durable commit index at the start. A repair may have lost it.
    pub(crate) commit_at_start: usize,
    /// The entries with leases that were not applied at the start.
    pub(crate) unapplied_at_start: Vec<Proof>,
    /// Term and index of the image that is being received, and its next part.
    pub(crate) receiving: Option<(u64, usize, u8)>,
    pub(crate) applied: usize,
    pub(crate) table: ReferenceTable,
    pub(crate) leading: Option<Box<Leading>>,
    pub(crate) votes: Option<u32>,
    pub(crate) leader: Option<usize>,
    /// Number of changes of the uncommitted end of the log.
    pub(crate) log_changes: u64,

    // The member.
    pub(crate) member: Member,
    pub(crate) turn: u64,
    pub(crate) standing: Standing,
    pub(crate) proposals: Proposals<Commands, Waiter>,
    pub(crate) journal: JournalGate,
    pub(crate) marks: Marks,
    pub(crate) offers: Offers,
    pub(crate) replies: Vec<WaitingReply>,
    /// True if its journal is the list of records that it hands over to a newer epoch.
    pub(crate) is_handing_over: bool,
    /// True if the newer epoch has merged all of them.
    pub(crate) handed_over: bool,

    // Its clocks.
    pub(crate) clocks: Clocks,
}

/// A machine's clocks at a true time, in milliseconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clocks {
    pub(crate) drift_ppm: i64,
    /// Time at which the machine was switched on.
    pub(crate) boot_origin: i64,
    pub(crate) boot_id: u128,
    /// Total length of the pauses since then. The boot clock does not count them.
    pub(crate) paused_millis: i64,
    /// Difference between the wall clock and the true time.
    pub(crate) wall_offset: i64,
    /// True if the wall clock was set forward since the last contact.
    pub(crate) was_set_forward: bool,
    /// True if it was set back since then.
    pub(crate) was_set_back: bool,
    /// True if the wall clock has ever been wrong.
    pub(crate) was_wrong: bool,
    /// Start of the newest time in which the machine was suspended, paused or stopped.
    pub(crate) asleep_since: i64,
    /// End of that time.
    pub(crate) asleep_until: i64,
    /// End of the newest pause. `paused_millis` includes all of it in advance.
    pub(crate) paused_until: i64,
}

impl Clocks {
    pub(crate) fn boot(&self, now: i64) -> BootTime {
        let passed = now - self.boot_origin - self.paused_millis;
        BootTime(passed + passed * self.drift_ppm / 1_000_000)
    }

    pub(crate) fn wall(&self, now: i64) -> Timestamp {
        Timestamp((START_MILLIS.max(now) + self.wall_offset).max(1) as u64)
    }

    /// Ends a sleep before its time. The boot clock must not go back by the rest of a pause.
    pub(crate) fn wake(&mut self, now: i64) {
        self.paused_millis -= (self.paused_until - now).clamp(0, self.paused_millis);
        (self.asleep_until, self.paused_until) = (0, 0);
    }

    /// Sets the wall clock. `offset` is its difference from the true time.
    pub(crate) fn set_wall(&mut self, offset: i64) {
        self.was_set_forward |= offset > self.wall_offset + CLOCK_ERROR_MILLIS;
        self.was_set_back |= offset < self.wall_offset - CLOCK_ERROR_MILLIS;
        self.was_wrong |= offset.abs() > CLOCK_ERROR_MILLIS;
        self.wall_offset = offset;
    }
}

impl Node {
    pub(crate) fn new(position: usize, role: Role, lineage: u64, now: i64, clocks: Clocks) -> Node {
        let id = MemberId(position as u64 + 1);
        let table = empty_table();
        let member = start_member(id, role, &Disk::default(), None, &clocks, 0, now);
        let standing = first_standing(&member, &clocks, &table, now);
        Node {
            id,
            role,
            lineage,
            term: 0,
            voted_for: None,
            log: Vec::new(),
            durable: 0,
            arrivals: Arrivals::default(),
            disk: Disk::default(),
            assertion: None,
            image: (0, empty_table()),
            image_ghosts: Vec::new(),
            purged: 0,
            up: true,
            started_at: now,
            refuses: false,
            received_at: [now; MEMBERS_LEN_MAX],
            has_left_raft: false,
            destroyed: false,
            commit: 0,
            commit_at_start: 0,
            unapplied_at_start: Vec::new(),
            receiving: None,
            applied: 0,
            table,
            leading: None,
            votes: None,
            leader: None,
            log_changes: 0,
            member,
            turn: 0,
            standing,
            proposals: Proposals::default(),
            journal: JournalGate::new(id, Journal::default()),
            marks: Marks::load(id, Vec::new()),
            offers: Offers::default(),
            replies: Vec::new(),
            is_handing_over: false,
            handed_over: false,
            clocks,
        }
    }

    /// Starts the process from the contents of the disk.
    pub(crate) fn start_process(&mut self, now: i64) {
        let log_end = self.log.len();
        let Node { id, role, disk, assertion, clocks, .. } = self;
        self.member = start_member(*id, *role, disk, assertion.clone(), clocks, log_end, now);
        self.standing = first_standing(&self.member, &self.clocks, &self.table, now);
        self.arrivals = Arrivals::default();
        self.proposals = Proposals::default();
        self.marks = Marks::load(self.id, self.disk.durable.marks.clone());
        self.journal = JournalGate::new(self.id, Journal::default());
        self.offers = Offers::default();
        self.replies.clear();
        self.has_left_raft = false;
        self.started_at = now;
    }

    /// Loads the journal records after the number `merged`, and the leases that are not applied.
    pub(crate) fn load_journal(&mut self, merged: u64, now: i64) {
        let Contents { journal, journal_last, .. } = &self.disk.durable;
        let records = journal.range(merged + 1..).map(|(_, record)| record.clone());
        let time = self.promise_time(now);
        let journal = Journal::load(&self.table, records, merged.max(*journal_last), time);
        let mut unapplied = UnappliedLeases::default();
        self.unapplied_at_start.clear();
        for (index, entry) in (1..).zip(&self.log).skip(self.applied) {
            let Payload::Batch(batch) = &entry.payload else { continue };
            unapplied.add(&self.table, index as u64, batch);
            let mut commands = batch.proposals.iter().flat_map(|proposal| &proposal.commands);
            if commands.any(|command| command.bind().is_some()) {
                self.unapplied_at_start.push(Proof::Entry { index, term: entry.term });
            }
        }
        self.journal = JournalGate::new(self.id, journal).with_unapplied(unapplied);
    }

    pub(crate) fn boot(&self, now: i64) -> BootTime {
        self.clocks.boot(now)
    }

    pub(crate) fn promise_time(&self, now: i64) -> replication_member::PromiseTime {
        let applied = self.table.globals().log_time;
        self.standing.promise_time(self.clocks.boot(now), self.clocks.wall(now), applied)
    }

    pub(crate) fn knowledge(&self, now: i64) -> replication_member::Knowledge {
        let applied = self.table.globals().log_time;
        self.standing.knowledge(self.clocks.boot(now), self.clocks.wall(now), applied)
    }

    /// True if the machine was off or paused since the member's last contact.
    pub(crate) fn was_off(&self, now: i64) -> bool {
        let clock = &self.standing.clock;
        clock.off_millis(self.clocks.boot(now), self.clocks.wall(now)) > clock.contact_off_millis()
    }

    /// True if other members must assume that this one is down: its process has ended, or its
    /// machine sleeps for longer than an unnoticed pause may last.
    pub(crate) fn seems_down(&self, now: i64) -> bool {
        !self.up
            || self.clocks.asleep_until > now
                && now - self.clocks.asleep_since > replication_member::PAUSE_MAX_MILLIS + 1_000
    }

    pub(crate) fn position(&self) -> usize {
        self.id.0 as usize - 1
    }

    pub(crate) fn awake(&self, now: i64) -> bool {
        self.up && self.clocks.asleep_until <= now
    }

    pub(crate) fn last_term(&self) -> u64 {
        self.log.last().map_or(0, |entry| entry.term)
    }

    pub(crate) fn term_at(&self, index: usize) -> Option<u64> {
        index.checked_sub(1).and_then(|position| self.log.get(position)).map(|entry| entry.term)
    }

    /// Returns the membership in force: the newest in the log, committed or not.
    pub(crate) fn voters(&self) -> Option<&Voters> {
        self.voters_at(self.log.len())
    }

    /// Returns the newest membership up to the entry `index`.
    fn voters_at(&self, index: usize) -> Option<&Voters> {
        let entry = &self.log[index.checked_sub(1)?];
        match &self.log[entry.membership_index - 1].payload {
            Payload::Voters(voters) => Some(voters),
            Payload::Batch(_) | Payload::Blank => unreachable!("logs with a common entry match"),
        }
    }

    /// Returns the memberships after the index `after`, newest first.
    fn memberships(&self, after: usize) -> impl Iterator<Item = &Voters> {
        self.log[after..].iter().rev().filter_map(|entry| match &entry.payload {
            Payload::Voters(voters) => Some(voters),
            Payload::Batch(_) | Payload::Blank => None,
        })
    }

    /// Returns every voter set from the last committed membership to the end of the log.
    pub(crate) fn voter_sets(&self) -> Vec<&BTreeSet<MemberId>> {
        let committed = self.voters_at(self.commit);
        let unconfirmed = self.memberships(self.commit);
        committed.into_iter().chain(unconfirmed).flat_map(|voters| &voters.sets).collect()
    }

    /// True if a membership change is not finished.
    pub(crate) fn is_changing(&self) -> bool {
        let joint = self.voters().is_some_and(|voters| voters.sets.len() > 1);
        joint || self.memberships(self.commit).next().is_some()
    }

    /// Returns the commands in the log that are not applied yet.
    pub(crate) fn unapplied(&self) -> impl Iterator<Item = &Command> {
        self.log[self.applied..]
            .iter()
            .flat_map(|entry| match &entry.payload {
                Payload::Batch(batch) => &batch.proposals[..],
                Payload::Voters(_) | Payload::Blank => &[],
            })
            .flat_map(|proposal| &proposal.commands)
    }

    pub(crate) fn proof_of(&self, index: usize) -> Proof {
        Proof::Entry { index, term: self.term_at(index).unwrap_or(0) }
    }
}

fn start_member(
    me: MemberId,
    role: Role,
    disk: &Disk,
    assertion: Option<PartnerDown>,
    clocks: &Clocks,
    log_end: usize,
    now: i64,
) -> Member {
    let (authority, clock) =
        disk.durable.clocks.map_or((None, None), |(authority, clock)| (authority, Some(clock)));
    Member::start(Start {
        me,
        role,
        boot_id: clocks.boot_id,
        // No two members, and no two starts of one member, have the same run.
        run: (now as u128) << 32 | u128::from(me.0) << 16,
        boot: clocks.boot(now),
        wall: clocks.wall(now),
        session: disk.durable.session,
        authority,
        clock,
        knowledge: disk.durable.knowledge.as_ref().clone(),
        log_end: log_end as u64,
        assertion,
        replaced: disk.durable.replaced,
        repair: None,
        newest: Version::FIRST,
    })
}

/// Returns the standing before the first turn, in which the member serves no clients.
fn first_standing(member: &Member, clocks: &Clocks, table: &ReferenceTable, now: i64) -> Standing {
    let raft = Default::default();
    let facts = replication_member::Facts {
        boot: clocks.boot(now),
        wall: clocks.wall(now),
        turn: 0,
        has_cluster: false,
        raft: &raft,
        disk: Default::default(),
        offered: &|_| Vec::new(),
    };
    member.standing(&facts, table.globals())
}

/// Returns the ledger before the first entry. Its MCLT is short, because waits of the default MCLT
/// would be longer than a run.
pub(crate) fn empty_table() -> ReferenceTable {
    let mut table = ReferenceTable::default();
    let settings = &mut table.globals_mut().settings;
    (settings.mclt_seconds, settings.mclt_max_seconds) = (MCLT_SECONDS, MCLT_SECONDS);
    table
}

impl Leading {
    pub(crate) fn new(log_len: usize) -> Leading {
        Leading {
            turns: Vec::new(),
            confirmed_turn: None,
            next: [log_len + 1; MEMBERS_LEN_MAX],
            matched: [0; MEMBERS_LEN_MAX],
            images: Default::default(),
            parts: [0; MEMBERS_LEN_MAX],
        }
    }
}
