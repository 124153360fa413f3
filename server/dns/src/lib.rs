//! # server-dns: the names of clients in DNS
//!
//! Brings the names of clients from the ledger into the zones of DNS servers (RFC 4703). These
//! servers may be unreachable or refuse updates, and others change the zones too. DHCP never waits
//! for DNS.
//!
//! One member sends the updates: the leader, while it has a quorum. It finds the entries of the
//! ledger that are due ([`replication_ledger::NameEntry`]), sends the updates of RFC 4703 section 5
//! ([`procedure`]), and proposes the results. `server-rules` has chosen the names before.
//! With spare capacity, it writes aging records again ([`refresh`]).
//!
//! A member may fail during an update. So each update is one message with the client's DHCID as its
//! prerequisite: repeating it changes nothing, and the names of others are never changed. The
//! leader also remembers which servers do not answer, and on which entries it works. That may be
//! lost, because the next leader starts with the committed entries.
//!
//! Consider before a change:
//! - A former leader may still have an update on its way while the new leader reverses it. So
//!   before each message this member checks that it leads and has a quorum. A new leader waits for
//!   longer than a datagram can be on its way ([`limits::TAKEOVER_PAUSE`]).
//! - A server refuses a signed update that is older than its fudge (RFC 8945 section 5.2.3).
//! - An unreachable server must delay only the entries of its own zone.
//! - Answers with a wrong signature are ignored. With Kerberos, they are checked by a query.

mod backend;
mod dhcid;
mod exchange;
mod executor;
mod gss;
pub mod limits;
mod metrics;
mod procedure;
mod refresh;
mod rivals;
mod silent_servers;
mod tcp;
mod tsig;
mod update;
mod work;

pub use backend::DnsBackend;
pub use dhcid::{DHCID_LEN, dhcid};
#[cfg(any(test, fuzzing))]
pub use exchange::fuzz;
pub use executor::Executor;
pub use metrics::describe;
pub use server_kerberos::load as load_kerberos;
