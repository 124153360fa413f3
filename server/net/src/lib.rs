//! # server-net: the sockets of a DHCP server
//!
//! One thread per socket receives datagrams in batches. For each batch it reads the ledger once and
//! decides about every message. Replies that promise nothing are sent immediately. All other
//! messages become commands, which are proposed in one call. Their DHCPACKs are encoded and kept.
//! The thread that learns the outcomes sends these DHCPACKs [AV-Q1]. So no thread waits for a
//! commit. `dispatch.rs` and `transmit.rs` have the two halves.
//!
//! A panic while a batch is processed drops that batch only. Its clients repeat their messages.
//!
//! Leasequery over TCP has one thread of lower priority: `leasequery_tcp.rs`.
//!
//! `server-rules` knows the meaning of messages and decides who gets an address.

mod backend;
mod direct_link;
mod dispatch;
mod echo;
mod error;
mod flood;
mod leasequery_connection;
mod leasequery_tcp;
pub mod limits;
mod link_watch;
mod metrics;
mod prober;
mod rate;
mod receive;
mod recent;
mod reply_address;
mod send;
mod service;
mod sockets;
mod throttle;
mod tls;
mod transmit;
mod udp;

pub use backend::{LeaseBackend, LeasequeryBackend, OnOutcomes};
pub use error::ListenError;
pub use leasequery_tcp::{LeasequeryListeners, LeasequeryThread, run_leasequery};
pub use metrics::describe;
pub use rate::Rates;
pub use recent::{FoundClients, RecentClientTable};
pub use service::{OfferTable, Service};
pub use tls::{LeasequeryTls, TlsFileError};
pub use udp::{Listeners, NetConfig, PacketThreads, run};
