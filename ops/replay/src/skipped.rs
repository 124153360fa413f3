//! The reasons why a packet of a capture is not compared.

use crate::report::SkippedPackets;
use std::collections::BTreeMap;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Skip {
    EndOfFile,
    SnapLength,
    MissingFragment,
    LinkType,
    Malformed,
    OutOfOrder,
    Tcp,
    ReplyWithoutRequest,
    SecondServer,
    RelayLeg,
    Duplicate,
    NotDhcp,
}

impl Skip {
    /// Returns the label and the explanation.
    fn text(self) -> (&'static str, &'static str) {
        match self {
            Skip::EndOfFile => ("truncated_file", "the file ends in the middle of a packet"),
            Skip::SnapLength => {
                ("snap_length", "truncated by the snap length; capture with `tcpdump -s 0`")
            }
            Skip::MissingFragment => (
                "missing_fragment",
                "IP fragments are missing; a capture filter with only ports drops them",
            ),
            Skip::LinkType => (
                "link_type",
                "unsupported link type; capture on an Ethernet interface or with `tcpdump -i any`",
            ),
            Skip::Malformed => ("malformed", "malformed packets"),
            Skip::OutOfOrder => {
                ("out_of_order", "timestamps are far out of order; sort the file with `reordercap`")
            }
            Skip::Tcp => ("tcp_leasequery", "bulk or active leasequery over TCP is not replayed"),
            Skip::ReplyWithoutRequest => (
                "reply_without_request",
                "replies without a captured request; capture both directions on the server",
            ),
            Skip::SecondServer => {
                ("second_server", "replies of a second server to a request that was compared")
            }
            Skip::RelayLeg => ("relay_leg", "the client's side of a relayed exchange"),
            Skip::Duplicate => ("duplicate", "duplicates"),
            Skip::NotDhcp => ("not_dhcp", "not DHCP"),
        }
    }

    /// True if such a packet may have shown a fault.
    fn is_gap(self) -> bool {
        !matches!(self, Skip::SecondServer | Skip::RelayLeg | Skip::Duplicate | Skip::NotDhcp)
    }
}

/// The number of skipped packets for each reason.
#[derive(Debug, Default)]
pub(crate) struct Skipped(BTreeMap<Skip, u64>);

impl Skipped {
    pub(crate) fn add(&mut self, reason: Skip) {
        *self.0.entry(reason).or_default() += 1;
    }

    /// True if the old server may have sent replies that could not be read.
    pub(crate) fn may_hide_replies(&self) -> bool {
        [Skip::SnapLength, Skip::MissingFragment, Skip::LinkType, Skip::OutOfOrder]
            .iter()
            .any(|reason| self.0.contains_key(reason))
    }

    pub(crate) fn list(&self) -> Vec<SkippedPackets> {
        let row = |(skip, packets): (&Skip, &u64)| {
            let (reason, explanation) = skip.text();
            SkippedPackets {
                reason,
                packets: *packets,
                may_hide_faults: skip.is_gap(),
                explanation,
            }
        };
        self.0.iter().map(row).collect()
    }
}
