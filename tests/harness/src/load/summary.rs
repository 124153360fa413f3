//! The results of a run, as one JSON object.

use serde::Serialize;

use super::histogram::Histogram;

/// Latencies of one kind of exchange, in milliseconds.
#[derive(Clone, Debug, Serialize)]
pub struct Latency {
    /// The number of exchanges.
    pub count: u64,
    /// The mean.
    pub mean_ms: f64,
    /// Half were not slower.
    pub p50_ms: f64,
    /// 90 % were not slower.
    pub p90_ms: f64,
    /// 99 % were not slower.
    pub p99_ms: f64,
    /// 99.9 % were not slower.
    pub p99_9_ms: f64,
    /// The slowest.
    pub max_ms: f64,
}

impl Latency {
    pub(super) fn of(histogram: &Histogram) -> Option<Latency> {
        let ms = |nanoseconds: u64| nanoseconds as f64 / 1e6;
        (histogram.count() > 0).then(|| Latency {
            count: histogram.count(),
            mean_ms: ms(histogram.mean()),
            p50_ms: ms(histogram.quantile(0.5)),
            p90_ms: ms(histogram.quantile(0.9)),
            p99_ms: ms(histogram.quantile(0.99)),
            p99_9_ms: ms(histogram.quantile(0.999)),
            max_ms: ms(histogram.max()),
        })
    }
}

/// The result of a run.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Summary {
    /// The duration. It starts with the first packet, and ends with the last counted answer (closed
    /// loop) or when no more exchanges are started (open loop).
    pub seconds: f64,
    /// The number of started exchanges.
    pub started: u64,
    /// The number of completed exchanges, including releases.
    pub done: u64,
    /// Those that were completed while new ones were still being started.
    pub done_under_load: u64,
    /// The number of exchanges completed in a second.
    pub rate: f64,
    /// The number of exchanges without an answer within the timeout. Only without retransmission.
    pub drops: u64,
    /// The same in per cent of the started exchanges.
    pub drop_percent: f64,
    /// The number of exchanges that were still open at the end of the run.
    pub unfinished: u64,
    /// DHCPNAKs.
    pub naks: u64,
    /// DHCPNAKs to clients that renewed a lease in time.
    pub renewals_refused: u64,
    /// The number of leases that ended although their clients tried to renew them.
    pub lapsed: u64,
    /// The number of DHCPACKs for an address whose promise to another client had not ended.
    pub duplicates: u64,
    /// The number of DHCPACKs and DHCPOFFERs in which option 82 was missing or changed, although
    /// the request had one.
    pub option_82_faults: u64,
    /// The wrapping sum of [`super::boot_file_checksum`] over all completed DHCPv4 exchanges.
    pub boot_file_checksum: u64,
    /// The number of replies that no exchange waited for. Most of them are answers of a second
    /// server.
    pub extra_replies: u64,
    /// The number of repeated packets.
    pub retransmissions: u64,
    /// The number of exchanges (open loop) that were due and could not start, because
    /// `--outstanding` others were open or there was no lease to use.
    pub starved: u64,
    /// Datagrams that the kernel refused.
    pub send_errors: u64,
    /// Datagrams sent.
    pub packets_sent: u64,
    /// Datagrams received.
    pub packets_received: u64,
    /// DHCPLEASEACTIVE replies.
    pub query_active: u64,
    /// DHCPLEASEUNASSIGNED replies.
    pub query_unassigned: u64,
    /// DHCPLEASEUNKNOWN replies.
    pub query_unknown: u64,
    /// The longest time without any DHCPACK while one was expected.
    pub longest_gap_ms: f64,
    /// The start of that time, in seconds since the start of the run.
    pub longest_gap_at_seconds: f64,
    /// The client that waited for the longest time from its first packet to its DHCPACK or other
    /// reply.
    pub worst_client: Option<u32>,
    /// The waiting time of this client. If its exchange was never completed, it counts until the
    /// end of the run.
    pub worst_wait_ms: f64,
    /// DISCOVER to OFFER.
    pub discover_offer: Option<Latency>,
    /// REQUEST to ACK, new clients.
    pub request_ack: Option<Latency>,
    /// First DISCOVER to ACK.
    pub dora: Option<Latency>,
    /// REQUEST to ACK, renewals.
    pub renew: Option<Latency>,
    /// DHCPLEASEQUERY to reply.
    pub query: Option<Latency>,
    /// Processor time of the generator, user and system.
    pub cpu_seconds: f64,
}
