//! Simulates many clients behind relay agents, and records every DHCPACK.
//!
//! One thread simulates all clients, with one socket for each relay agent. It must need much less
//! processor time than the server. So the transaction id contains the position of the exchange in a
//! table, and a reply needs no search. It also contains a generation, which shows late replies.
//!
//! | mode | fixed | result |
//! | --- | --- | --- |
//! | closed loop | the number of exchanges in flight | the rate |
//! | open loop | the rate | the latency, with retransmissions |
//!
//! The latency counts from the time at which the first packet of the exchange was due.
//!
//! If the generator has too little processor time, the results are its own limits. `cpu_seconds` in
//! the summary and a run against the null server show this.
//!
//! The ACK file is the only record of the bindings. [`crate::check`] reads it.

mod acks;
mod background;
mod bulk_read;
mod engine;
mod exchange;
mod histogram;
mod leases;
mod link;
mod lower_bound;
mod null_server;
mod options;
mod packet;
mod run_counters;
mod socket;
pub mod storm;
mod summary;
mod traffic;
mod v6;

pub use acks::{Ack, AckKind, AckTail, read_acks, service_gap};
pub use background::Background;
pub use bulk_read::{BulkReadKey, BulkReadOptions, BulkReadSummary, bulk_read};
pub use engine::run;
pub use histogram::Histogram;
pub use link::MacAddress;
pub use lower_bound::{LowerBoundOptions, serve_lower_bound};
pub use null_server::{NullServerOptions, serve_null};
pub use options::{ExchangeKind, LoadOptions, Mix, RelayTargets, Retransmit, parse_duration};
pub use packet::{
    boot_file_checksum, circuit_id_of, client_id_of, mac_of, relay_id_of, remote_id_of,
};
pub use summary::{Latency, Summary};
pub use traffic::{KindSummary, SenderKind, TrafficOptions, TrafficSummary, measure_traffic};
pub use v6::{LoadOptions6, WantedIas, overlaps_in, run6};
