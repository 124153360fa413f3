//! The limits and timeouts of this crate.

use std::time::Duration;

/// The most entries that are updated at the same time.
pub const IN_FLIGHT_MAX: usize = 16;

/// The most due entries that are read under one lock of the ledger.
pub const SCAN_LEN_MAX: usize = 512;

/// A refresh starts only while fewer updates are in progress, so that it hardly delays new names.
pub const REFRESH_IN_FLIGHT_MAX: usize = 4;

/// The permitted refreshes per second, unless more are needed to reach all names in half an interval.
pub const REFRESH_RATE_MIN: u32 = 20;

/// The most leases and hosts that are compared if several want one name.
pub const RIVALS_LEN_MAX: usize = 64;

/// The interval at which the executor searches for due entries.
pub const CHECK_INTERVAL: Duration = Duration::from_millis(200);

/// The time that a new leader waits before its first update. After that, no datagram of the
/// previous leader is on its way any more.
pub const TAKEOVER_PAUSE: Duration = Duration::from_secs(3);

/// The timeout for an answer after each datagram of a request.
pub const ANSWER_WAITS: [Duration; 2] = [Duration::from_secs(1), Duration::from_secs(2)];

/// A server that has not answered is asked after the others of its zone. One request in this time
/// tries it first.
pub const SILENT_RETRY_EVERY: Duration = Duration::from_secs(60);

/// The timeout for an exchange over TCP, including the connection.
pub const TCP_EXCHANGE_MAX: Duration = Duration::from_secs(4);

/// The longest update in octets that is sent over UDP (RFC 1035 section 2.3.4). Longer ones are
/// sent over TCP.
pub const UDP_LEN_MAX: usize = 512;

/// The most messages of one transaction (RFC 4703 section 5.3).
pub const MESSAGES_MAX: usize = 8;

/// The permitted difference between the clocks of a server and of this member, in seconds (RFC 8945
/// section 10).
pub const TSIG_FUDGE_SECONDS: u16 = 300;

/// The first pause after no server of a zone has answered. It doubles each time.
pub const AWAY_PAUSE_MIN: Duration = Duration::from_secs(1);
/// The longest pause in this case.
pub const AWAY_PAUSE_MAX: Duration = Duration::from_secs(60);

/// The first pause after a refused update, in seconds. It doubles each time.
pub const DENIED_PAUSE_SECONDS_MIN: u32 = 10;
/// The longest pause in this case, in seconds.
pub const DENIED_PAUSE_SECONDS_MAX: u32 = 3600;

/// The most addresses whose failures are remembered, so that each is logged once. Further failures
/// are not logged.
pub const TROUBLED_LEN_MAX: usize = 1024;

/// The shortest pause between two Kerberos logins with one key. It doubles after each failure.
pub const NEGOTIATION_PAUSE_MIN: Duration = Duration::from_secs(1);
/// The longest pause in this case.
pub const NEGOTIATION_PAUSE_MAX: Duration = Duration::from_secs(30);

/// The pause after a wrong Kerberos password, in seconds. A KDC resets its count of failed logins
/// only after a period without any, and this pause exceeds periods of up to an hour.
pub const WRONG_PASSWORD_PAUSE_SECONDS: u32 = 3900;

/// A GSS-TSIG session is negotiated again after a refusal only if it is at least this old.
pub const SESSION_AGE_MIN: Duration = Duration::from_secs(5);

/// The most characters of a Kerberos error message that are kept.
pub const FAULT_DETAIL_LEN_MAX: usize = 300;
