//! Events that a member handles, and actions that it returns.

use crate::authority::{BootTime, StoredAuthority};
use crate::lease_clock::StoredClock;
use crate::lookout::Sign;
use crate::repair::Repair;
use crate::report::Report;
use replication_ledger::{Command, LeaseKey, MemberId, Outcome, Session, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// Identifies a proposal of the state machine, so that its outcome can be matched.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Ticket(pub(crate) u64);

/// Why the cluster continued without a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReplacedReason {
    /// Partner-down was asserted, and the others are in a newer epoch.
    NewerEpoch,
    /// The member's disk holds less than the member once reported: an older copy was restored.
    OlderDisk,
    /// An operator removed the member.
    Removed,
    /// Like `OlderDisk`, but the member may keep its id. It asks the other voters, and then starts
    /// again to rebuild its data. Stored since format 9.
    RolledBack,
}

/// An event that a member handles.
#[derive(Clone, Debug)]
pub enum Event {
    /// Time has passed.
    Tick,
    /// A report of another member arrived.
    Report(Report),
    /// Another member answered a report of this one with its own. So this member can connect to it.
    Answer(Report),
    /// A report that only confirms a healthy state, so it may wait for the next [`Event::Tick`].
    RoutineReport {
        /// The report.
        report: Report,
        /// See [`Event::Answer`].
        is_answer: bool,
        /// Timeouts and round trips count from this moment, not from the end of the wait.
        arrived_at: BootTime,
    },
    /// The host of another member refused a connection, or the process there has no cluster.
    PeerDown(MemberId),
    /// Another member refused this one, and will do so for as long as it has these data.
    Refused(ReplacedReason),
    /// The replaced log has every committed entry again that any voter still has.
    CaughtUp {
        /// A majority of the voters was damaged, so committed entries may be lost.
        is_lossy: bool,
    },
    /// This session number is durable.
    SessionStored(Session),
    /// The clocks of the turn at these times were written, and their sync was requested. This
    /// postpones the next [`Action::StoreClocks`].
    ClocksStored(BootTime, Timestamp),
    /// The outcomes of commands that this member proposed; `None` if they are unknown.
    Outcome(Ticket, Option<Vec<Outcome>>),
    /// The last request to Raft was answered, or has timed out.
    RequestEnded,
    /// With `true`, the drain of this member is about to end, so it may become a voter again. With
    /// `false`, the attempt to end the drain is over.
    DrainEnding(MemberId, bool),
    /// Something was seen on the network.
    Observed(Observation),
}

/// Something that the packet path or the peer port has seen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Observation {
    /// The partner may serve without this member.
    Sign(Sign),
    /// The partner's DHCP address says that both are still a pair.
    Paired {
        /// The value of [`Member::run`](crate::Member::run) before the question was sent.
        run: u128,
    },
    /// A client message has arrived while this member answers none.
    Client,
    /// Whether this member cannot serve some clients that another server can.
    Deaf(bool),
    /// A client got no address of the pool that begins with this one, although another server has one.
    Starved(LeaseKey),
    /// This member will stop, so the others should take over its clients.
    Leaving,
    /// This member has stopped serving, and will leave the quorum in a moment.
    Exiting,
}

/// An action that the driver carries out for its member.
#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Close the gate to the journal. It takes no more records, and replies that still wait for the
    /// disk are not sent.
    CloseJournal,
    /// Close the gate to the log. It refuses all commands until a session begins, and pending
    /// proposals get no outcome.
    CloseProposals,
    /// Take the member's own commands, and send them in this session.
    BeginSession(Session),
    /// Take promises into the journal under this number of the standing.
    OpenJournal(u64),
    /// Take commands of clients under this number of the standing.
    OpenProposals(u64),
    /// The member has returned in this session. The commands of its earlier sessions are decided,
    /// and no address is barred any more.
    Returned(Session),
    /// Store this session number, synced.
    StoreSession(Session),
    /// Store the authority and the clocks. The member does not wait for this write.
    StoreClocks(Option<StoredAuthority>, StoredClock),
    /// Store, synced, why the cluster continued without this member.
    StoreReplaced(ReplacedReason),
    /// Store the state of the repair; `None` if it is over. The member does not wait for this write.
    StoreRepair(Option<Repair>),
    /// The first command of this epoch is applied, so its stored plan may be deleted.
    EpochStarted(u64),
    /// Send these commands to the leader.
    Propose(Ticket, Vec<Command>),
    /// Send journal records to the leader: those after this record number, and at most this many.
    /// They must be read from one state of the journal, and that state must be durable first.
    MergeJournal(Ticket, u64, usize),
    /// Delete the journal records up to this number.
    ForgetJournal(u64),
    /// Ask Raft to let another voter lead.
    HandOverLead(MemberId),
    /// Ask Raft to make learners voters.
    AddVoters(BTreeSet<MemberId>),
    /// Ask Raft to make voters learners.
    RemoveVoters(BTreeSet<MemberId>),
    /// Assert partner-down, unless another member answers.
    AssertPartnerDown,
    /// End this member's part in Raft. It neither votes nor leads any more.
    StopRaft,
    /// Write an event to the operators' log.
    Log(LogEvent),
}

/// An event for the operators' log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LogEvent {
    /// The quorum is in contact, but has committed nothing for 2 s.
    QuorumStandsStill,
    /// The quorum did not commit a step of this member's return in time.
    ReturnTimedOut,
    /// The drain of this member is complete: it can be stopped without harm to clients.
    DrainDone(MemberId),
    /// This member is committed as lost. The other servers answer its clients.
    ContactLost(MemberId),
    /// The wall clock of this member is ahead of the own one by so many milliseconds, or behind if
    /// negative.
    ClockSkewed(MemberId, i64),
    /// The usual round trip to this member is too long: so many milliseconds.
    FarAway(MemberId, i64),
    /// The wall clock of this member is close to the own one again: so many milliseconds ahead.
    ClockAgrees(MemberId, i64),
    /// The state of this member differs from the own one at this log index.
    StateDiffers(MemberId, u64),
    /// This member did not run, or its wall clock was set forward, by so many milliseconds.
    Paused(i64),
    /// This server of a pair serves without an end, although it has had no contact since it started
    /// or was paused.
    GoesOnAlone,
    /// It keeps to its authority, because of this sign.
    PartnerMayServe(Sign),
}
