//! The limits and timeouts of this crate.

use std::time::Duration;

/// The time until the first retransmission. Each further one doubles it (RFC 5080 section 2.2.1).
pub const FIRST_TIMEOUT: Duration = Duration::from_secs(2);
/// The time after which a request is given up.
pub const REQUEST_DURATION_MAX: Duration = Duration::from_secs(30);
/// The time after which the next server is asked too, and is preferred for further requests.
pub const NEXT_SERVER_AFTER: Duration = Duration::from_secs(2);
/// The time without a valid reply after which a server counts as down.
pub const DOWN_AFTER: Duration = Duration::from_secs(6);
/// The time for which one request waits that tests a server, or samples its answers.
pub const TEST_DURATION_MAX: Duration = Duration::from_secs(7);
/// An access server is tested when it has not been asked for this long.
pub const IDLE_TEST_INTERVAL: Duration = Duration::from_secs(300);
/// The time for a test that an operator waits for. Servers delay an Access-Reject by one second.
pub const PROBE_DURATION_MAX: Duration = Duration::from_millis(1500);

/// The maximum number of Access-Requests of one member that wait for a reply.
pub const ACCESS_IN_FLIGHT_MAX: usize = 64;
/// The maximum number of subscribers that one member has queued or is asking about.
pub const QUERIES_MAX: usize = 16_384;
/// Rechecks are queued only while there are fewer queries than this.
pub const RECHECKS_MAX: usize = 4096;
/// The maximum number of DHCP messages that wait for an answer.
pub const WAITING_MESSAGES_MAX: usize = 16_384;
/// The maximum number of waiting messages of one subscriber, whose line may have several devices.
pub const WAITING_PER_SUBSCRIBER_MAX: usize = 4;
/// The longest wait of a DHCP message. Clients retransmit after four seconds.
pub const MESSAGE_WAIT_MAX: Duration = Duration::from_secs(3);
/// The interval at which a message is decided again while its address is not yet assignable.
pub const ADDRESS_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The number of known subscribers that are asked about before one is blocked.
pub const SAMPLE_LEN: usize = 20;
/// Fewer rejections in a sample are never unusual.
pub const UNUSUAL_REJECTS_MIN: usize = 5;
/// The shortest time between two samples.
pub const SAMPLE_INTERVAL_MIN: Duration = Duration::from_secs(1);
/// The time between the samples of a server that rejects an unusual share of subscribers.
pub const UNUSUAL_SAMPLE_INTERVAL: Duration = Duration::from_secs(15);
/// The leases of a blocked subscriber are revoked again after this time, or up to twice as long.
pub const SECOND_REVOCATION_AFTER: Duration = Duration::from_secs(3);

/// The maximum number of addresses, prefixes, pools or Class attributes that are used from one reply.
pub const VALUES_PER_ATTRIBUTE_MAX: usize = 8;

/// The maximum number of Accounting-Requests that wait for a reply.
pub const ACCOUNTING_IN_FLIGHT_MAX: usize = 64;
/// The maximum number of unacknowledged records in memory. Further events wait on the disk.
pub const OUTBOX_LEN_MAX: usize = 4096;
/// The number of attempts after which a record is given up, if the servers acknowledge others.
pub const IGNORED_ATTEMPTS_MAX: u32 = 20;
/// The maximum number of such ignored records in flight.
pub const IGNORED_IN_FLIGHT_MAX: usize = 16;
/// The maximum number of ignored records that are kept. Further ones are given up at once.
pub const IGNORED_RECORDS_MAX: usize = 1024;
/// An ignored record is given up early if more records of its address wait for it.
pub const IGNORED_QUEUE_LEN_MAX: usize = 64;
/// The maximum number of events that are read at once.
pub const EVENT_BATCH_LEN: usize = 512;
/// The longest wait for events that a new leader is still copying. They then count as lost.
pub const EVENT_COPY_WAIT_SECONDS: u32 = 600;
/// The interval at which a silent accounting server gets a record first.
pub const SUSPECT_TEST_INTERVAL: Duration = Duration::from_secs(10);

/// The pause between two steps of a scan of the leases or hosts.
pub const SCAN_INTERVAL: Duration = Duration::from_millis(100);
/// The maximum number of leases or hosts that are read per lock acquisition.
pub const SCAN_LEN: usize = 2048;
/// The maximum number of accounting records from one step of a scan.
pub const SCAN_RECORDS_MAX: usize = 256;
/// The shortest time between the beginnings of two scans for Interim-Updates.
pub const INTERIM_PASS_SECONDS: u32 = 60;

/// The time without a lease after which a RADIUS host is removed.
pub const UNUSED_HOST_SECONDS: u32 = 86_400;
/// The pause between two scans for unused hosts.
pub const HOST_PASS_SECONDS: u32 = 600;
/// The maximum number of hosts that one step of a scan removes.
pub const HOST_REMOVALS_MAX: usize = 128;
