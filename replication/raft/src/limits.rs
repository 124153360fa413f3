//! Every limit and interval of this crate, by name. Those of the phases of a member are in
//! `replication_member::limits`. Timeouts for other members are those of a LAN, and grow with the
//! distance ([`replication_member::RoundTrips`]).

use std::time::Duration;

/// Largest number of members that one report names as reached.
pub const REACHED_MEMBERS_MAX: usize = 256;
/// A new member that cannot be reached for this long is refused, in milliseconds.
pub const REACH_MILLIS: i64 = 3_000;
/// Interval between two heartbeats of a new or unconfirmed leader, in milliseconds.
pub const HEARTBEAT_INTERVAL_MS: u64 = 75;
/// After this time, a leader whose heartbeats are confirmed sends them together with its reports.
pub const ESTABLISHED_AFTER: Duration = Duration::from_secs(2);
/// Shortest random delay before a follower starts an election, in milliseconds. The delay begins
/// when the leader has been silent for [`ELECTION_TIMEOUT_MAX_MS`].
pub const ELECTION_TIMEOUT_MIN_MS: u64 = 150;
/// Longest random delay before a follower starts an election, in milliseconds. For the same time
/// after a heartbeat, a follower votes for no other member.
pub const ELECTION_TIMEOUT_MAX_MS: u64 = 300;
/// The only voter repeats an election after this time. Nothing but its disk can delay one.
pub const OWN_ELECTION_TIMEOUT: Duration = Duration::from_secs(3);

/// Largest number of commands in one log entry. A single larger proposal gets its own entry.
pub const ENTRY_COMMANDS_MAX: usize = 512;
/// Largest size of the proposals in one log entry, in bytes. A single larger proposal gets its own
/// entry.
pub const ENTRY_BYTES_MAX: usize = 64 << 10;
/// Largest number of log entries that the leader has written and not yet applied.
pub const ENTRIES_IN_FLIGHT_MAX: usize = 4;
/// While the leader writes a log entry, it begins the next one only if this many commands wait.
/// With fewer, larger entries cost less processor time than the wait costs latency.
pub const COMMANDS_BESIDE_ENTRY_MIN: usize = 128;
/// The shortest time between two log entries that have only a few commands of clients.
pub const GROUP_INTERVAL: Duration = Duration::from_millis(4);
/// This many commands of clients get a log entry without waiting for [`GROUP_INTERVAL`].
pub const GROUP_COMMANDS: usize = 16;
/// Largest number of commands that wait at the leader for a log entry. It refuses more, and their
/// member sends them again.
pub const LEADER_QUEUE_COMMANDS_MAX: usize = 65_536;
/// Largest number of unanswered messages with proposals from one member to the leader.
pub const FORWARDS_IN_FLIGHT_MAX: usize = 8;

/// Timeout for the leader's answer that it has taken proposals.
pub const FORWARD_TIMEOUT: Duration = Duration::from_millis(500);
/// Proposals of clients are sent one way for this long after the leader has confirmed one, in
/// milliseconds. They need an answer again if a promise has waited this long for its outcome.
pub const ONE_WAY_MILLIS: i64 = 50;
/// A follower's answer to the notice of a commit waits this long for the next answer, so that both
/// leave together.
pub const COMMIT_ANSWER_DELAY: Duration = Duration::from_millis(50);
/// Timeout for a membership change or another command of an operator.
pub const LEADER_REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// Timeout for each of the two calls to a member before it is asserted to be down.
pub const LAST_CALL_TIMEOUT: Duration = Duration::from_secs(1);
/// Timeout for the answer of another server to a question about its own memory.
pub const QUESTION_TIMEOUT: Duration = Duration::from_secs(2);
/// Largest number of such questions that one member answers at a time.
pub const QUESTIONS_MAX: usize = 4;
/// Interval between two reports to the same member.
pub const REPORT_INTERVAL: Duration = Duration::from_millis(100);
/// How often a survivor tries to reach the members that it asserted to be down, in milliseconds.
pub const FORMER_REPORT_MILLIS: i64 = 2_000;
/// Another lineage counts as a second cluster once it has answered or called for this long.
pub const SECOND_CLUSTER_AFTER_MILLIS: i64 = 5_000;
/// A second cluster counts as stopped after this time without an answer or a call.
pub const SECOND_CLUSTER_GONE_MILLIS: i64 = 10_000;
/// Timeout for the answer to a report.
pub const REPORT_TIMEOUT: Duration = Duration::from_millis(400);

/// Largest message between members, in bytes. A configuration with some 100,000 reservations is one
/// log entry and must fit.
pub const FRAME_BYTES_MAX: usize = 64 << 20;
/// Largest message on the control lane, in bytes.
pub const CONTROL_FRAME_BYTES_MAX: usize = 1 << 20;
/// Largest hello, in bytes.
pub const HELLO_FRAME_BYTES_MAX: usize = 4 << 10;
/// Largest request on the join lane before a valid token was shown, in bytes.
pub const JOIN_FRAME_BYTES_MAX: usize = 16 << 10;
/// Largest part of the promises that a replaced member hands over, in bytes.
pub const RETURN_FRAME_BYTES_MAX: usize = 16 << 20;
/// Largest number of connections that may come from anybody, because no hello was accepted yet or
/// they use the join lane. A new one replaces the oldest.
pub const STRANGERS_MAX: usize = 64;
/// Largest number of unanswered AppendEntries messages to one member.
pub const APPENDS_IN_FLIGHT_MAX: usize = 8;
/// Largest number of frames that wait in one direction of a connection.
pub const CONNECTION_QUEUE_FRAMES: usize = 256;
/// Interval between two log messages about the same refusal of the same member, in milliseconds.
pub const REFUSAL_LOG_MILLIS: i64 = 60_000;
/// Timeout for a new connection to another member with its TLS handshake, and again for the hellos.
pub const CONNECT_DEADLINE: Duration = Duration::from_millis(700);
/// Number of connections that a new member tries if the other side closes them before the hello.
pub const JOIN_CONNECT_ATTEMPTS: u32 = 3;
/// Timeout for a follower's confirmation of entries. After it, the leader opens a new connection.
/// It is long enough for a slow disk.
pub const APPEND_DEADLINE: Duration = Duration::from_secs(3);
/// Timeout for the confirmation of one snapshot chunk. The last confirmation includes the
/// installation.
pub const SNAPSHOT_CHUNK_DEADLINE: Duration = Duration::from_secs(60);
/// The pace of a link is measured with messages of at least this many bytes.
pub const PACE_BYTES_MIN: usize = 128 << 10;
/// Operators get a warning if a large message arrives more slowly, in bits per second. TCP gets less
/// than 1 Mbit/s from a link of that rate that is long and loses packets.
pub const PACE_WARNING_BITS_PER_SECOND: u64 = 250_000;
/// That warning ends after this time unless a later message repeats it, in milliseconds.
pub const PACE_KEPT_MILLIS: i64 = 3_600_000;
/// A TCP connection breaks if sent data stays unacknowledged for this long.
pub const TCP_USER_TIMEOUT: Duration = Duration::from_millis(1000);

/// Number of new log entries after which the ledger's image on disk is brought up to date. Then the
/// log can be purged.
pub const FLUSH_AFTER_ENTRIES: u64 = 16_384;
/// While the log grows, the ledger's image on disk is brought up to date at least this often.
pub const FLUSH_AFTER: Duration = Duration::from_secs(60);
/// Number of entries that stay in the log although the image on disk has them. A member that lags
/// by fewer entries needs no snapshot.
pub const KEPT_ENTRIES: u64 = 8_192;
/// How often a member compares its address with the one that the others know.
pub const ADDRESS_INTERVAL: Duration = Duration::from_secs(1);
/// Time for which a join token is valid.
pub const JOIN_TOKEN_LIFETIME: Duration = Duration::from_secs(24 * 3600);
/// Largest number of valid join tokens at one member. One more replaces the token that expires
/// first.
pub const JOIN_TOKENS_MAX: usize = 64;
/// A join waits this long for the server that it calls to have a quorum.
pub const JOIN_QUORUM_TIMEOUT: Duration = Duration::from_secs(8);
/// Timeout of a call between members with `[bootstrap]`, including the lookup of the name.
pub const BOOTSTRAP_CALL_TIMEOUT: Duration = Duration::from_secs(5);
