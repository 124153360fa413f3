//! All delays and upper limits of a member's state machine. Times are in milliseconds of the boot
//! clock. Those that depend on the network are for a LAN, and grow with the distance (`distance.rs`).

/// A member without contact to a quorum for this long treats the quorum as lost.
pub const ISOLATION_DELAY_MILLIS: i64 = 1_000;
/// A server whose last report is older than this counts as not serving. The others then answer its
/// clients.
pub const UNHEARD_AFTER_MILLIS: i64 = 400;
/// The longest time between two turns of the driver.
pub const TURN_INTERVAL_MILLIS: i64 = 50;
/// An unchanged report waits for the next turn only if the last contacts with its sender and with a
/// quorum are more recent than this. No timeout can then expire during the wait.
pub const ROUTINE_MILLIS: i64 = 300;
/// Client messages wait at most this long for a change of the phase. No client retransmits sooner.
pub const HOLD_MILLIS: i64 = 700;
/// A standing expires this long after its publication. Its member then counts as silent.
pub const STANDING_VALID_MILLIS: i64 = 1_000;

/// After a start or a pause, a server of a pair looks this long for signs of its partner before it
/// serves beyond its authority.
pub const LOOK_MILLIS: i64 = 2_000;
/// After a start or a pause without contact, a server answers no client for this long after the first
/// one. That is enough to reach the other members, and over before a DHCPv4 client retransmits.
pub const FIRST_CLIENT_MILLIS: i64 = 2_800;
/// After the partner has confirmed the pair, refusals at its peer port are no sign for this long.
pub const PAIRED_MILLIS: i64 = 3_000;
/// A server asks for this long for an address of a pool in which it has found none for a client.
pub const STARVED_MILLIS: i64 = 1_500;
/// It then keeps its last address of that pool for this long, until the client repeats its message.
pub const KEPT_MILLIS: i64 = 5_000;
/// Pools for which a server asks at one time, at most.
pub const STARVED_POOLS_MAX: usize = 32;

/// The most patience with a distant member: four round trips of 300 ms.
pub const PATIENCE_MILLIS_MAX: i64 = 1_200;
/// Operators get a warning if the usual round trip to a member is longer.
pub const ROUND_TRIP_WARNING_MILLIS: i64 = 250;
/// A message of up to this many bytes gets no time for its transfer.
pub const SHORT_MESSAGE_BYTES: usize = 16 << 10;
/// The slowest link on which a large message still arrives: 64 kbit/s.
pub const BYTES_PER_MILLI_MIN: usize = 8;

/// The leader writes an entry when the log time is older than this, so an idle log moves several
/// times within [`LOG_STANDSTILL_MILLIS`].
pub const LOG_TIME_INTERVAL_MILLIS: i64 = 500;
/// Another member proposes the entry if the leader has written none for this long.
pub const LOG_TIME_OTHERS_MILLIS: i64 = 1_000;
/// A quorum that commits nothing for this long is treated as lost.
pub const LOG_STANDSTILL_MILLIS: i64 = 2_000;
/// A quorum that leaves a promise to a client without an outcome for this long is treated as lost,
/// although it commits something. Mere overload does not come so far: see [`OVERLOAD_MILLIS`].
pub const PROMISE_LATE_MILLIS: i64 = 1_750;
/// After a failure, the log counts as steady only while no gap between two entries is longer.
pub const STEADY_GAP_MILLIS: i64 = 1_500;
/// After a failure, the log must have been steady for this long before the quorum is trusted. The
/// time doubles with each further failure.
pub const STEADY_MILLIS: i64 = 5_000;
/// Upper limit of that doubled time.
pub const STEADY_MILLIS_MAX: i64 = 60_000;
/// Failures that are further apart than this are not added up. The first entry that is applied this
/// long after a failure restores the trust.
pub const DISTRUST_MILLIS_MAX: i64 = 600_000;
/// Timeout for each step of a return: a batch of journal records, or the final request. It doubles
/// with each further failure.
pub const RETURN_MILLIS: i64 = 2_000;
/// Upper limit of that doubled timeout.
pub const RETURN_MILLIS_MAX: i64 = 16_000;
/// The same limit for a server that could serve without a quorum instead of waiting.
pub const RETURN_WITH_AUTHORITY_MILLIS_MAX: i64 = 4_000;

/// A disk with a write that is unfinished for longer is too slow to serve clients.
pub const DISK_SLOW_MILLIS: i64 = 1_000;
/// The same limit while no other server serves.
pub const DISK_SLOW_ALONE_MILLIS: i64 = 2_000;
/// A slow disk must have been quick for this long before its member serves again, if another server
/// serves meanwhile.
pub const DISK_QUICK_MILLIS: i64 = 5_000;
/// Interval at which a member stores its authority and its clocks.
pub const AUTHORITY_STORED_INTERVAL_MILLIS: i64 = 1_000;

/// A member that reports this long after its host refused a connection runs all the same: a
/// firewall refused for it. Reports that were on their way arrive sooner.
pub const REFUSED_BY_OTHERS_MILLIS: i64 = 50;
/// The leader commits a server as lost after this time without contact, or with a slow or failed
/// disk.
pub const CONTACT_LOST_MILLIS: i64 = 3_000;
/// For this long after its first report, a missing connection to or from a member is no fault.
pub const FIRST_CONTACT_MILLIS: i64 = 2_000;
/// The leader commits a server as lost that reports, but has not served with a quorum for this
/// long.
pub const NOT_SERVING_MILLIS: i64 = 10_000;
/// Interval at which the leader commits settled indexes while an end or a move waits for them.
pub const SETTLE_INTERVAL_MILLIS: i64 = 100;
/// The same interval while the log gets no other entries.
pub const SETTLE_IDLE_INTERVAL_MILLIS: i64 = 1_000;
/// Interval at which members look for promises to end, addresses to free and addresses to move.
pub const HOUSEKEEPING_INTERVAL_MILLIS: i64 = 250;
/// Ranges that one plan moves to other servers, before it is sent. More follow with the next plan.
pub const MOVES_MAX: usize = 1_000;
/// Pools in which one plan compares the servers' free addresses. The next plan continues after them.
pub const POOLS_PER_PLAN: usize = 512;
/// After a change of the delegated length, a server with fewer free prefixes in a pool gets the gaps
/// between the old leases.
pub const FREE_PREFIXES_MIN: u64 = 16_384;
/// Addresses in one housekeeping command, at most.
pub const HOUSEKEEPING_ADDRESSES_MAX: usize = 4096;

/// A promise is answered within this time, or not at all.
pub const ANSWER_MILLIS: i64 = 2_000;
/// A committed promise that took longer is not answered, even if no timer could run. This leaves a
/// DHCPv6 reply one second for its way.
pub const PERMIT_MILLIS: i64 = 4_000;
/// A client may request an offered lease up to this much later. Without a quorum, the offered lease
/// is therefore shorter by this much where the authority limits it.
pub const OFFER_AHEAD_MILLIS: i64 = 2_000;
/// Own commands of unknown outcome that a member keeps, at most. With more it begins a new session,
/// because its return decides the outcome of all earlier commands.
pub const UNKNOWN_COMMANDS_MAX: usize = 262_144;
/// Journal records in the first proposal of a merge. They arrive in time on the slowest link.
pub const MERGE_RECORDS_MIN: usize = 32;
/// Journal records in one proposal, at most.
pub const MERGE_RECORDS_MAX: usize = 4_096;

/// Shortest interval between two requests to Raft for another leader or other voters.
pub const REQUEST_INTERVAL_MILLIS: i64 = 250;
/// A witness leads for at least this time before it hands over to a server. Until then, an operator
/// can remove the server that led before.
pub const WITNESS_LEAD_MILLIS: i64 = 2_000;
/// A learner that lacks at most this many entries is made a voter.
pub const PROMOTION_LAG_MAX: u64 = 256;
/// A voter that lacks at most this many entries can take over the lead.
pub const HEIR_LAG_MAX: u64 = 16;
/// Operators get an alarm if the wall clocks of two members differ by more than this.
pub const CLOCK_SKEW_MILLIS: i64 = 5_000;
/// After a step of the wall clock by more than this, the clocks are stored at once.
pub const CLOCK_STEP_MILLIS: u64 = 500;

/// Commands of one member that wait for an outcome, at most. Further commands are refused as
/// overload.
pub const PENDING_COMMANDS_MAX: usize = 65_536;
/// A message to the leader gets no further proposal once it has this many bytes.
pub const PROPOSAL_MESSAGE_BYTES_MAX: usize = 256 << 10;
/// A proposal without an outcome is given up after this time, elections included.
pub const PROPOSAL_TIMEOUT_MILLIS: i64 = 2_000;
/// New promises are refused while an older one has waited for this long. Otherwise everybody would
/// wait until nobody is answered in time.
pub const OVERLOAD_MILLIS: i64 = 1_000;
/// A proposal that no leader has confirmed is sent again after this time.
pub const RESEND_MILLIS: i64 = 500;
