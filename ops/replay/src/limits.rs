//! The sizes and times that bound a replay.

/// How long a request waits for its reply, in capture time. A ping check delays an offer by seconds.
pub(crate) const REPLY_WAIT_MILLIS: u64 = 10_000;
/// The most requests that wait for replies. Beyond it, the oldest is compared early.
pub(crate) const WAITING_REQUESTS_MAX: usize = 50_000;
/// The most waiting requests of one transaction that a reply or a duplicate is matched against.
pub(crate) const REQUESTS_PER_TRANSACTION_MAX: usize = 16;
/// Requests that are closer together are copies. No client retransmits this quickly.
pub(crate) const DUPLICATE_MILLIS: u64 = 500;
/// The most datagrams that are reassembled at one time.
pub(crate) const FRAGMENTED_DATAGRAMS_MAX: usize = 256;
/// How long the fragments of a datagram may take to arrive, in capture time.
pub(crate) const REASSEMBLY_MILLIS: u64 = 30_000;
/// The number of unanswered attempts from which the old server's silence counts as a refusal.
pub(crate) const REFUSED_AFTER_ATTEMPTS: u32 = 2;
/// Lease times that differ by no more than this are equal. Servers round, and replies take time.
pub(crate) const TIME_TOLERANCE_SECONDS: u32 = 5;
/// The tolerance for T1 and T2. Leasehold varies them by 3%, and dnsmasq by up to an eighth.
pub(crate) const TIMER_TOLERANCE_PERCENT: u64 = 16;
/// The most hosts, leases or expiries in one ledger entry.
pub(crate) const BATCH_LEN: usize = 1000;
/// The most old servers that a report lists.
pub(crate) const LISTED_SERVERS_MAX: usize = 32;
/// The most subnets that the text of a report lists for one group.
pub(crate) const LISTED_SUBNETS_MAX: usize = 6;
