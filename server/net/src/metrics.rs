//! Every metric of this crate. Each thread counts for itself, and adds its counts once per batch.

use crate::health::RefusedReply;
use crate::packets::family::Family;
use crate::v4::prober::ProbeResult;
use metrics::{Counter, Histogram, counter, describe_counter, describe_gauge, describe_histogram};
use metrics::{Gauge, Unit, gauge, histogram};
use replication_ledger::{LeasequeryDialect, LeasequeryKind};
use server_rules::{DefaultLimit, DropReason, Revocation, drop_labels, drop_labels6, leasequery};
use std::time::Duration;

/// Describes each metric for the exporter. Must be called once, after the exporter is installed.
pub fn describe() {
    describe_counter!("leasehold_dhcp_messages_total", "DHCP messages received and sent");
    describe_counter!("leasehold_dhcp_drops_total", "DHCP messages not answered, by reason");
    describe_counter!(
        "leasehold_dhcp_default_limit_refusals_total",
        "DHCP messages refused because a default address limit was reached. The `key` label names \
         the setting that controls the limit"
    );
    describe_histogram!(
        "leasehold_dhcp_reply_seconds",
        Unit::Seconds,
        "Time from receiving a request to sending its reply"
    );
    describe_gauge!(
        "leasehold_dhcp_deferred_messages",
        "DHCPDISCOVERs that are waiting because the server is overloaded, at most one per client"
    );
    describe_counter!(
        "leasehold_dhcp_late_messages_total",
        "Deferred DHCPDISCOVERs that were processed more than 3 s after they arrived"
    );
    describe_counter!("leasehold_leasequery_total", "Leasequeries answered");
    describe_gauge!("leasehold_leasequery_connections", "Open TCP leasequery connections");
    describe_counter!(
        "leasehold_leasequery_bindings_sent_total",
        "Lease records sent in replies to TCP leasequeries"
    );
    describe_counter!(
        "leasehold_leasequery_connections_refused_total",
        "Leasequery connections refused, by reason"
    );
    describe_counter!(
        "leasehold_leasequery_connections_closed_total",
        "Established leasequery connections that were closed, by reason"
    );
    describe_counter!(
        "leasehold_dhcp_relay_information_omitted_total",
        "Replies sent without option 82, because the option did not fit in the message"
    );
    describe_gauge!(
        "leasehold_dhcp_acks_pending",
        "DHCP replies that are being held until the lease is committed to the Raft log"
    );
    describe_counter!(
        "leasehold_dhcp_probes_total",
        "Ping checks performed before offering an address, by result"
    );
    describe_counter!(
        "leasehold_dhcp_transfers_total",
        "IPv4 leases transferred to a replacement device on the same subscriber line, or to a new \
         client identifier of the same device"
    );
    describe_gauge!(
        "leasehold_dhcp_interface_serving",
        "1 if directly attached clients are being served on this interface"
    );
    FamilyMetrics::DHCP4.show_zeros(drop_labels(), &DefaultLimit::ALL);
    counter!("leasehold_dhcp_transfers_total").absolute(0);
}

pub(crate) fn count_transfer() {
    counter!("leasehold_dhcp_transfers_total").increment(1);
}

/// Describes the metrics of DHCPv6, after [`describe`]. Only a server with `[dhcp6]` has them.
pub fn describe6() {
    describe_counter!("leasehold_dhcp6_messages_total", "DHCPv6 messages received and sent");
    describe_counter!("leasehold_dhcp6_drops_total", "DHCPv6 messages not answered, by reason");
    describe_gauge!(
        "leasehold_dhcp6_deferred_messages",
        "Solicits that are waiting because the server is overloaded, at most one per client"
    );
    describe_counter!(
        "leasehold_dhcp6_late_messages_total",
        "Deferred Solicits that were processed more than 3 s after they arrived"
    );
    describe_counter!("leasehold_dhcp6_grants_total", "DHCPv6 replies that grant or renew a lease");
    describe_counter!(
        "leasehold_dhcp6_refusals_total",
        "DHCPv6 replies in which the client was refused an address or prefix, by reason"
    );
    describe_counter!(
        "leasehold_dhcp6_default_limit_refusals_total",
        "DHCPv6 messages refused because a default lease limit was reached. The `key` label names \
         the setting that controls the limit"
    );
    describe_histogram!(
        "leasehold_dhcp6_reply_seconds",
        Unit::Seconds,
        "Time from receiving a DHCPv6 request to sending its reply"
    );
    describe_counter!(
        "leasehold_dhcp6_duid_changes_total",
        "Number of times an active lease was transferred to a new DUID because the client's \
         subscriber line or MAC address matched the lease"
    );
    describe_gauge!(
        "leasehold_dhcp6_interface_serving",
        "1 if directly attached DHCPv6 clients are being served on this interface"
    );
    FamilyMetrics::DHCP6.show_zeros(drop_labels6(), &DefaultLimit::ALL6);
    for reason in ["no_address", "no_prefix"] {
        refusals6(reason).absolute(0);
    }
    counter!("leasehold_dhcp6_duid_changes_total").absolute(0);
}

fn refusals6(reason: &'static str) -> Counter {
    counter!("leasehold_dhcp6_refusals_total", "reason" => reason)
}

pub(crate) fn count_duid_change() {
    counter!("leasehold_dhcp6_duid_changes_total").increment(1);
}

/// The metrics that each family has for itself.
pub(crate) struct FamilyMetrics {
    messages: fn(&'static str, &'static str) -> Counter,
    drops: fn(&'static str) -> Counter,
    default_limits: fn(&'static str) -> Counter,
    reply_seconds: fn(&'static str) -> Histogram,
    interface_serving: fn(String) -> Gauge,
    deferred: fn() -> Gauge,
    overdue: fn() -> Counter,
}

impl FamilyMetrics {
    pub(crate) const DHCP4: FamilyMetrics = FamilyMetrics {
        messages: |kind, way| counter!("leasehold_dhcp_messages_total", "type" => kind, "direction" => way),
        drops: |reason| counter!("leasehold_dhcp_drops_total", "reason" => reason),
        default_limits: |key| counter!("leasehold_dhcp_default_limit_refusals_total", "key" => key),
        reply_seconds: |kind| histogram!("leasehold_dhcp_reply_seconds", "type" => kind),
        interface_serving: |name| gauge!("leasehold_dhcp_interface_serving", "interface" => name),
        deferred: || gauge!("leasehold_dhcp_deferred_messages"),
        overdue: || counter!("leasehold_dhcp_late_messages_total"),
    };

    pub(crate) const DHCP6: FamilyMetrics = FamilyMetrics {
        messages: |kind, way| counter!("leasehold_dhcp6_messages_total", "type" => kind, "direction" => way),
        drops: |reason| counter!("leasehold_dhcp6_drops_total", "reason" => reason),
        default_limits: |key| counter!("leasehold_dhcp6_default_limit_refusals_total", "key" => key),
        reply_seconds: |kind| histogram!("leasehold_dhcp6_reply_seconds", "type" => kind),
        interface_serving: |name| gauge!("leasehold_dhcp6_interface_serving", "interface" => name),
        deferred: || gauge!("leasehold_dhcp6_deferred_messages"),
        overdue: || counter!("leasehold_dhcp6_late_messages_total"),
    };

    /// Prometheus does not see the first increment of a counter that it has not read before.
    fn show_zeros(&self, reasons: impl Iterator<Item = &'static str>, limits: &[DefaultLimit]) {
        reasons.for_each(|reason| (self.drops)(reason).absolute(0));
        limits.iter().for_each(|limit| self.refusals_by(limit).absolute(0));
        (self.overdue)().absolute(0);
        (self.deferred)().increment(0.0);
    }

    fn refusals_by(&self, limit: &DefaultLimit) -> Counter {
        (self.default_limits)(limit.key())
    }
}

/// Counts a probe that has ended or was skipped.
pub(crate) fn count_probe(result: ProbeResult) {
    counter!("leasehold_dhcp_probes_total", "result" => result.as_str()).increment(1);
}

/// Shows whether the clients of an interface are served.
pub(crate) fn show_interface<F: Family>(name: &str, is_served: bool) {
    (F::METRICS.interface_serving)(name.to_owned()).set(f64::from(u8::from(is_served)));
}

/// Changes the number of deferred searches.
pub(crate) fn show_deferred<F: Family>(change: f64) {
    (F::METRICS.deferred)().increment(change);
}

/// The counts of one thread since it last added them to the metrics.
pub(crate) struct ThreadCounters<F: Family> {
    received: CountsByLabel<F::MessageType>,
    sent: CountsByLabel<F::MessageType>,
    drops: CountsByLabel<DropReason>,
    grants: CountsByLabel<()>,
    overdue: CountsByLabel<()>,
    refusals: CountsByLabel<&'static str>,
    default_limits: CountsByLabel<DefaultLimit>,
    queries: CountsByLabel<(&'static str, &'static str, &'static str)>,
    omitted: CountsByLabel<()>,
    seconds: Vec<(F::MessageType, Histogram)>,
    /// The newest reply that was not sent, until the thread passes it on.
    pub(crate) refused: Option<RefusedReply>,
    /// The revocations of the replies that were sent, until the thread passes them on.
    pub(crate) revocations: Vec<Revocation>,
}

impl<F: Family> Default for ThreadCounters<F> {
    fn default() -> Self {
        let (received, sent, drops, refusals, default_limits, queries, omitted, seconds, refused) =
            Default::default();
        ThreadCounters {
            received,
            sent,
            drops,
            grants: CountsByLabel::default(),
            overdue: CountsByLabel::default(),
            refusals,
            default_limits,
            queries,
            omitted,
            seconds,
            refused,
            revocations: Vec::new(),
        }
    }
}

impl<F: Family> ThreadCounters<F> {
    /// Counts a received message.
    pub(crate) fn received(&mut self, message_type: F::MessageType) {
        self.received.add(message_type, 1);
    }

    /// Counts a reply that was sent `after` its request was received.
    pub(crate) fn sent(&mut self, message_type: F::MessageType, after: Duration) {
        self.sent.add(message_type, 1);
        let found = self.seconds.iter().find(|(known, _)| *known == message_type);
        match found {
            Some((_, seconds)) => seconds.record(after),
            None => {
                let seconds = (F::METRICS.reply_seconds)(F::type_label(message_type));
                seconds.record(after);
                self.seconds.push((message_type, seconds));
            }
        }
    }

    pub(crate) fn dropped(&mut self, reason: DropReason) {
        self.drops.add(reason, 1);
    }

    pub(crate) fn dropped_many(&mut self, reason: DropReason, count: u64) {
        self.drops.add(reason, count);
    }

    /// Counts DHCPDISCOVERs or Solicits that were dropped without being decoded.
    pub(crate) fn discarded_searches(&mut self, shed: u64, superseded: u64) {
        self.received.add(F::search_type(), shed + superseded);
        self.drops.add(DropReason::Backlog, shed);
        self.drops.add(DropReason::Superseded, superseded);
    }

    /// Counts deferred searches that are decided late.
    pub(crate) fn overdue(&mut self, count: usize) {
        self.overdue.add((), count as u64);
    }

    pub(crate) fn not_sent(&mut self, reply: RefusedReply) {
        self.dropped(DropReason::SendFailed);
        self.refused = Some(reply);
    }

    /// Counts a DHCPv6 reply that grants or renews a lease.
    pub(crate) fn granted_lease(&mut self) {
        self.grants.add((), 1);
    }

    /// Counts a DHCPv6 reply that denies a lease.
    pub(crate) fn refused_lease(&mut self, reason: &'static str) {
        self.refusals.add(reason, 1);
    }

    pub(crate) fn refused_by_default(&mut self, limit: DefaultLimit) {
        self.default_limits.add(limit, 1);
    }

    /// Counts an answered leasequery over UDP.
    pub(crate) fn answered_query(
        &mut self,
        dialect: &'static str,
        query: &'static str,
        result: &'static str,
    ) {
        self.queries.add((dialect, query, result), 1);
    }

    pub(crate) fn relay_information_omitted(&mut self) {
        self.omitted.add((), 1);
    }

    /// Adds the counts to the metrics and sets them to 0.
    pub(crate) fn flush(&mut self) {
        let messages = |message_type: &F::MessageType, direction: &'static str| {
            (F::METRICS.messages)(F::type_label(*message_type), direction)
        };
        self.received.flush(|message_type| messages(message_type, "received"));
        self.sent.flush(|message_type| messages(message_type, "sent"));
        self.drops.flush(|reason| (F::METRICS.drops)(reason.as_str()));
        self.grants.flush(|()| counter!("leasehold_dhcp6_grants_total"));
        self.overdue.flush(|()| (F::METRICS.overdue)());
        self.refusals.flush(|reason| refusals6(reason));
        self.default_limits.flush(|limit| F::METRICS.refusals_by(limit));
        self.queries.flush(|(dialect, query, result)| {
            counter!(
                "leasehold_leasequery_total",
                "transport" => "udp",
                "dialect" => *dialect,
                "query" => *query,
                "result" => *result
            )
        });
        self.omitted.flush(|()| counter!("leasehold_dhcp_relay_information_omitted_total"));
    }
}

/// Counts the queries that a connection has answered.
pub(crate) fn count_leasequeries(counts: &leasequery::QueryCounts, is_ipv6: bool) {
    if counts.bindings > 0 {
        counter!("leasehold_leasequery_bindings_sent_total").increment(counts.bindings);
    }
    for answered in &counts.queries {
        let dialect = match (answered.dialect, answered.kind) {
            (_, Some(LeasequeryKind::Active)) if is_ipv6 => "rfc7653",
            _ if is_ipv6 => "rfc5460",
            (LeasequeryDialect::Draft, _) => "dtv",
            (LeasequeryDialect::Rfc, Some(LeasequeryKind::Active)) => "rfc7724",
            (LeasequeryDialect::Rfc, _) => "rfc6926",
        };
        counter!(
            "leasehold_leasequery_total",
            "transport" => "tcp",
            "dialect" => dialect,
            "query" => answered.kind.map_or("unclear", LeasequeryKind::as_str),
            "result" => answered.result.as_str()
        )
        .increment(answered.count);
    }
}

/// Counts by label. The list is searched from its start, because there are few labels.
struct CountsByLabel<L> {
    rows: Vec<LabelCount<L>>,
}

struct LabelCount<L> {
    label: L,
    count: u64,
    counter: Option<Counter>,
}

impl<L> Default for CountsByLabel<L> {
    fn default() -> Self {
        CountsByLabel { rows: Vec::new() }
    }
}

impl<L: PartialEq> CountsByLabel<L> {
    fn add(&mut self, label: L, count: u64) {
        match self.rows.iter_mut().find(|row| row.label == label) {
            Some(row) => row.count += count,
            None => self.rows.push(LabelCount { label, count, counter: None }),
        }
    }

    fn flush(&mut self, counter: impl Fn(&L) -> Counter) {
        for row in self.rows.iter_mut().filter(|row| row.count > 0) {
            row.counter.get_or_insert_with(|| counter(&row.label)).increment(row.count);
            row.count = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::v4::Dhcp4;
    use metrics::{Key, KeyName, Metadata, Recorder, SharedString};
    use server_wire::MessageType;
    use std::collections::BTreeMap;
    use std::sync::atomic::{AtomicU64, Ordering};
    use std::sync::{Arc, Mutex};

    /// Counters by name and labels.
    #[derive(Default)]
    struct RecordedCounters(Mutex<BTreeMap<String, Arc<AtomicU64>>>);

    impl Recorder for RecordedCounters {
        fn describe_counter(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
        fn describe_gauge(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}
        fn describe_histogram(&self, _: KeyName, _: Option<Unit>, _: SharedString) {}

        fn register_counter(&self, key: &Key, _: &Metadata<'_>) -> Counter {
            let labels: Vec<&str> = key.labels().map(metrics::Label::value).collect();
            let name = format!("{} {}", key.name(), labels.join(","));
            let mut recorded = self.0.lock().expect("no test panics while it holds this");
            Counter::from_arc(Arc::<AtomicU64>::clone(recorded.entry(name).or_default()))
        }

        fn register_gauge(&self, _: &Key, _: &Metadata<'_>) -> Gauge {
            Gauge::noop()
        }

        fn register_histogram(&self, _: &Key, _: &Metadata<'_>) -> Histogram {
            Histogram::noop()
        }
    }

    #[test]
    fn each_reason_for_a_drop_is_shown_before_it_occurs() {
        let recorded = RecordedCounters::default();
        metrics::with_local_recorder(&recorded, || {
            describe();
            let mut counters = ThreadCounters::<Dhcp4>::default();
            counters.dropped(DropReason::NoAddress);
            counters.flush();
        });
        let recorded = recorded.0.into_inner().expect("no test panics while it holds this");
        let drops = |reason: &str| {
            let counter = recorded.get(&format!("leasehold_dhcp_drops_total {reason}"));
            counter.map(|counter| counter.load(Ordering::Relaxed))
        };
        assert_eq!(drops("no_address"), Some(1));
        assert_eq!(drops("client_rate"), Some(0));
        let (transfers, overdue) = (1, 1);
        let series = drop_labels().count() + DefaultLimit::ALL.len() + transfers + overdue;
        assert_eq!(recorded.len(), series, "the drop has no second series");
    }

    #[test]
    fn counts_are_added_once() {
        let recorded = RecordedCounters::default();
        metrics::with_local_recorder(&recorded, || {
            let mut counters = ThreadCounters::<Dhcp4>::default();
            counters.received(Some(MessageType::Discover));
            counters.received(Some(MessageType::Discover));
            counters.sent(Some(MessageType::Offer), Duration::from_millis(1));
            counters.dropped(DropReason::NotMyBucket);
            counters.dropped_many(DropReason::NotProposed, 5);
            counters.answered_query("rfc4388", "ip", "active");
            counters.relay_information_omitted();
            counters.flush();
            counters.flush();
            counters.received(Some(MessageType::Discover));
            counters.flush();
        });
        let recorded = recorded.0.into_inner().expect("no test panics while it holds this");
        let rows: Vec<_> =
            recorded.iter().map(|(n, c)| (&n[..], c.load(Ordering::Relaxed))).collect();
        assert_eq!(
            rows,
            [
                ("leasehold_dhcp_drops_total not_my_bucket", 1),
                ("leasehold_dhcp_drops_total not_proposed", 5),
                ("leasehold_dhcp_messages_total discover,received", 3),
                ("leasehold_dhcp_messages_total offer,sent", 1),
                ("leasehold_dhcp_relay_information_omitted_total ", 1),
                ("leasehold_leasequery_total udp,rfc4388,ip,active", 1),
            ]
        );
    }
}
