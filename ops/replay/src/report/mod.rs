//! The result of a replay. Its JSON form is an interface: fields may be added, but not changed.

mod text;

use crate::capture::Datagram;
use crate::cause::Severity;
use crate::server::Decision;
use replication_ledger::Timestamp;
use serde::Serialize;
use std::net::IpAddr;

/// The result of a replay. `Display` formats it for a terminal.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    /// The result in one word.
    pub verdict: Verdict,
    /// The number of packets in the file.
    pub packets: u64,
    /// The time of the first DHCP message, in RFC 3339 format.
    pub start: String,
    /// The time of the last packet.
    pub end: String,
    /// The sources of the replies.
    pub old_servers: Vec<OldServer>,
    /// The number of loaded hosts.
    pub hosts: u64,
    /// The leases that did not begin in the capture.
    pub leases: LeaseCounts,
    /// The numbers of requests and replies.
    #[serde(flatten)]
    pub totals: Totals,
    /// The differences, the most serious and most common ones first.
    pub groups: Vec<Group>,
    /// The packets that were not compared.
    pub skipped: Vec<SkippedPackets>,
    /// The subnets for which the capture has no offer or lease. The verdict says nothing about them.
    pub unchecked_subnets: Vec<String>,
}

/// The result of a replay in one word.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// At least one group is a fault.
    Faults,
    /// The capture has no request with a reply.
    NothingCompared,
    /// There is no fault, but an unknown group, a skipped packet or a refused lease may hide one.
    Unknown,
    /// All differences are harmless.
    Match,
}

impl Verdict {
    pub(crate) fn of(
        totals: &Totals,
        groups: &[Group],
        skipped: &[SkippedPackets],
        leases: &LeaseCounts,
    ) -> Verdict {
        let has = |severity| groups.iter().any(|group| group.severity == severity);
        if has(Severity::Fault) {
            Verdict::Faults
        } else if totals.compared_ipv4 + totals.compared_ipv6 == 0 {
            Verdict::NothingCompared
        } else if has(Severity::Unknown)
            || skipped.iter().any(|row| row.may_hide_faults)
            || leases.refused > 0
        {
            Verdict::Unknown
        } else {
            Verdict::Match
        }
    }
}

/// An address from which replies were sent.
#[derive(Clone, Debug, Serialize)]
pub struct OldServer {
    /// The source address.
    pub address: IpAddr,
    /// The number of its replies, without duplicates.
    pub replies: u64,
}

/// The leases of the lease files, and those that were inferred.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct LeaseCounts {
    /// Loaded from the files.
    pub loaded: u64,
    /// Loaded, but without the data that shows whether they count toward the limit of a class.
    pub uncounted: u64,
    /// Not loaded, because they had expired at the start of the capture.
    pub expired: u64,
    /// Not loaded, because they were granted or renewed after the start of the capture.
    pub newer_than_capture: u64,
    /// Not loaded, because `leasehold lease import` would leave them out.
    pub refused: u64,
    /// Not in the files, but renewed in the capture.
    pub inferred: u64,
}

/// The numbers of requests and replies.
#[derive(Clone, Copy, Debug, Default, Serialize)]
pub struct Totals {
    /// The requests, without duplicates.
    pub requests: u64,
    /// The compared DHCPv4 replies.
    pub compared_ipv4: u64,
    /// The compared DHCPv6 replies.
    pub compared_ipv6: u64,
    /// The clients and requestors of the compared replies.
    pub clients: u64,
    /// The requests that neither server answers, such as a DHCPRELEASE.
    pub unanswered_by_both: u64,
}

/// An address family.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Family {
    /// DHCPv4.
    Ipv4,
    /// DHCPv6.
    Ipv6,
}

/// The differences with one cause.
#[derive(Clone, Debug, Serialize)]
pub struct Group {
    /// What they mean for the migration.
    pub severity: Severity,
    /// The stable label of the cause.
    pub cause: &'static str,
    /// The address family.
    pub family: Family,
    /// The cause in words.
    pub title: &'static str,
    /// The reason, option, field or pool.
    pub subject: Option<String>,
    /// The number of affected clients.
    pub clients: u64,
    /// The number of affected requests.
    pub messages: u64,
    /// The subnets of these clients, where known.
    pub subnets: Vec<String>,
    /// The first occurrence.
    pub example: Example,
    /// The explanation that `leasehold why` has for the example's reason.
    pub why: Option<&'static str>,
    /// What to check.
    pub advice: Option<&'static str>,
}

/// One request. Texts from the capture are escaped to printable ASCII.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Example {
    /// The packet number, as Wireshark shows it.
    pub packet: u64,
    /// The time of the packet, in RFC 3339 format.
    pub time: String,
    /// The message type.
    pub message: &'static str,
    /// The MAC address or the DUID, or the address of a leasequery requestor.
    pub client: String,
    /// The hostname that the client sent.
    pub hostname: Option<String>,
    /// The giaddr or the link-address.
    pub relay: Option<IpAddr>,
    /// The circuit ID or the Interface-Id.
    pub circuit_id: Option<String>,
    /// The remote ID.
    pub remote_id: Option<String>,
    /// The subnet that Leasehold selects.
    pub subnet: Option<String>,
    /// The classes that the client matches in Leasehold.
    pub classes: Vec<String>,
    /// The reason that `leasehold why` would show.
    pub reason: Option<&'static str>,
    /// The old server's value.
    pub old_server: String,
    /// Leasehold's value.
    pub leasehold: String,
}

impl Example {
    /// Fills in the fields that both families have in the same form.
    pub(crate) fn new(request: &Datagram, decision: &Decision) -> Example {
        Example {
            packet: request.packet,
            time: time_text(request.time),
            subnet: decision.subnet.clone(),
            classes: decision.classes.clone(),
            reason: Some(decision.reason).filter(|reason| !reason.is_empty()),
            ..Example::default()
        }
    }
}

/// The packets that were skipped for one reason.
#[derive(Clone, Debug, Serialize)]
pub struct SkippedPackets {
    /// The stable label of the reason.
    pub reason: &'static str,
    /// Their number.
    pub packets: u64,
    /// False for duplicates and other traffic.
    pub may_hide_faults: bool,
    /// The reason in words.
    pub explanation: &'static str,
}

pub(crate) fn time_text(time: Timestamp) -> String {
    let seconds = i64::try_from(time.seconds()).unwrap_or(i64::MAX);
    jiff::Timestamp::from_second(seconds).unwrap_or(jiff::Timestamp::MAX).to_string()
}
