//! Decides whether a DHCPACK is sent, after the outcome of its promise is known.

use crate::v4::reply::lease_ack::{HeldAck, HeldAcks};
use crate::why::drop_reason::DropReason;
use replication_ledger::{Outcome, Refusal, VpnAddress};
use replication_member::GatedOutcome;
use server_wire::MessageType;

const IN_USE: &str = "the address is in use by another client";

/// The state of a client, as its message shows it. For a DHCPREQUEST, see RFC 2131 section 4.3.2,
/// table 4.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestState {
    /// It has no address, and accepts a DHCPACK for its DHCPDISCOVER (RFC 4039).
    Init,
    /// It uses BOOTP, which has no leases (RFC 1534).
    Bootp,
    /// It has accepted an offer.
    Selecting,
    /// It has restarted, and requests the address of its old lease.
    InitReboot,
    /// It extends its lease at the server that gave it.
    Renewing,
    /// It extends its lease at any server.
    Rebinding,
}

/// A DHCPACK that waits for the commit of its promise. The caller has the encoded message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PendingReply {
    /// The client's state.
    pub state: RequestState,
    /// The address of the promise.
    pub address: VpnAddress,
    /// True if other members use the same server identifier.
    pub shared_identifier: bool,
    /// True if this member has no quorum. Its ledger may be out of date, so it sends no DHCPNAK.
    pub isolated: bool,
}

impl PendingReply {
    /// Returns the type of the waiting reply. `None` for a BOOTREPLY to a BOOTP client.
    pub fn reply_type(&self) -> Option<MessageType> {
        (self.state != RequestState::Bootp).then_some(MessageType::Ack)
    }
}

/// The reply after the outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The waiting DHCPACK.
    Ack,
    /// A DHCPNAK in its place, because the ledger refused the promise for this reason.
    Nak(Refusal),
    /// Nothing, for this reason.
    Drop(DropReason),
}

/// Decides by the outcome. The DHCPACK, or a DHCPNAK in its place, is written to the end of `buffer`.
// [AV-Q1] [H-42] Only a permit leads to a DHCPACK, and it follows the commit.
pub fn answer(
    pending: &PendingReply,
    outcome: GatedOutcome,
    (acks, ack): (&HeldAcks, &HeldAck),
    buffer: &mut Vec<u8>,
) -> Answer {
    match (outcome.permit, outcome.outcome) {
        (Some(permit), _) => {
            acks.release(ack, permit, buffer);
            Answer::Ack
        }
        (None, Outcome::Refused(refusal)) => match explanation(pending, refusal) {
            Some(explanation) => {
                acks.refuse(ack, explanation, buffer);
                Answer::Nak(refusal)
            }
            None => Answer::Drop(DropReason::Refused(refusal)),
        },
        // [AV-W4] The renewal was proposed as a conflict. That is now committed, so the client's next
        // DHCPDISCOVER cannot take the lease back.
        (None, Outcome::Done { .. })
            if matches!(pending.state, RequestState::Renewing | RequestState::Rebinding) =>
        {
            acks.refuse(ack, IN_USE, buffer);
            Answer::Nak(Refusal::HeldByAnother)
        }
        // No gate returns such an outcome for a `Bind`.
        (None, _) => Answer::Drop(DropReason::NotProposed),
    }
}

/// Returns the text of the DHCPNAK for this refusal. `None` if no DHCPNAK is sent.
// [AV-I3] Without a quorum, a refusal is based only on what this member knows. [H-47] A DHCPNAK
// needs a committed fact about the address. If the refusal is about this member (its session or its
// ownership), or about missing data, another member may be able to answer. Then this one sends
// nothing.
fn explanation(pending: &PendingReply, refusal: Refusal) -> Option<&'static str> {
    // A client that requested no specific address gets no DHCPNAK. It sends a new DHCPDISCOVER.
    // BOOTP has no DHCPNAK.
    if pending.isolated || matches!(pending.state, RequestState::Init | RequestState::Bootp) {
        return None;
    }
    match refusal {
        // Another member may have just acknowledged the same request under the client's other key.
        Refusal::HeldByAnother if pending.shared_identifier => None,
        Refusal::HeldByAnother => Some(IN_USE),
        Refusal::NotYetFree => Some("the address is not available yet"),
        Refusal::ReservedForAnother => Some("the address is reserved for another client"),
        Refusal::Declined => Some("the address was declined"),
        Refusal::NoPool => Some("the address is no longer in a pool"),
        // [H-43] The client chose this member, which can no longer promise the offered address.
        Refusal::NotOwner | Refusal::Disowned
            if pending.state == RequestState::Selecting && !pending.shared_identifier =>
        {
            Some("the address is no longer on offer")
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::gated;
    use replication_ledger::Timestamp;

    // proves [H-47] [H-43]
    #[test]
    fn a_nak_follows_only_from_what_is_surely_known_of_the_address() {
        let check = |state, shared_identifier, refusal, naks: bool| {
            let address = VpnAddress::global([10, 0, 0, 1].into());
            let pending = PendingReply { state, address, shared_identifier, isolated: false };
            assert_eq!(explanation(&pending, refusal).is_some(), naks, "{pending:?} {refusal:?}");
        };
        use RequestState::*;
        for state in [Selecting, InitReboot, Renewing, Rebinding] {
            check(state, false, Refusal::HeldByAnother, true);
            check(state, true, Refusal::HeldByAnother, false);
            check(state, true, Refusal::NotYetFree, true);
            check(state, false, Refusal::ReservedForAnother, true);
            check(state, false, Refusal::NoPool, true);
            check(state, false, Refusal::StaleSession, false);
            check(state, false, Refusal::UnseenPromises, false);
            check(state, false, Refusal::NotServer, false);
            check(state, false, Refusal::NotOwner, state == Selecting);
            check(state, false, Refusal::Disowned, state == Selecting);
            check(state, true, Refusal::NotOwner, false);
        }
        for state in [Init, Bootp] {
            check(state, false, Refusal::HeldByAnother, false);
            check(state, false, Refusal::NotOwner, false);
        }
    }

    // proves [AV-I3]
    #[test]
    fn a_member_without_a_quorum_refuses_in_silence() {
        use RequestState::*;
        for state in [Selecting, InitReboot, Renewing, Rebinding] {
            let address = VpnAddress::global([10, 0, 0, 1].into());
            let pending = PendingReply { state, address, shared_identifier: false, isolated: true };
            for refusal in [Refusal::HeldByAnother, Refusal::NotOwner, Refusal::NotWhileIsolated] {
                assert_eq!(explanation(&pending, refusal), None, "{pending:?} {refusal:?}");
            }
        }
    }

    // proves [AV-Q1] [AV-G4]
    #[test]
    fn an_ack_leaves_only_for_a_promise_that_stands() {
        let address = VpnAddress::global([10, 0, 0, 1].into());
        let pending = PendingReply {
            state: RequestState::Selecting,
            address,
            shared_identifier: false,
            isolated: false,
        };
        let (acks, ack) = HeldAcks::of_octets(b"the DHCPACK");
        let check = |outcome: GatedOutcome, expected: Answer, octets: &[u8]| {
            let mut buffer = Vec::new();
            assert_eq!(answer(&pending, outcome, (&acks, &ack), &mut buffer), expected);
            assert_eq!(buffer, octets);
        };
        let bound = Outcome::Bound { until: Timestamp(2), cltt: Timestamp(1) };
        check(gated(bound.clone()), Answer::Ack, b"the DHCPACK");
        check(bound.into(), Answer::Drop(DropReason::NotProposed), b"");
        check(gated(Outcome::Done { count: 1 }), Answer::Drop(DropReason::NotProposed), b"");
        let stale = Refusal::StaleSession;
        check(gated(Outcome::Refused(stale)), Answer::Drop(DropReason::Refused(stale)), b"");
    }
}
