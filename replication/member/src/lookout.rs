//! Decides whether a server of a pair goes on alone after a start or a pause.
//!
//! Its partner may have been told partner-down meanwhile. That needs an operator's command, so it is
//! much rarer than a power failure after which one server does not boot. The server therefore goes
//! on, unless the partner gives a *sign* that it serves without it. Any client can cause the other
//! signs, so those only raise an alert, and restrict allocations in `server-rules`.

use crate::authority::BootTime;
use crate::limits;

/// Something that shows that the partner may serve without this member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sign {
    /// A member of any cluster refuses this one at the partner's peer port.
    PeerPort,
    /// The partner's DHCP address says that it serves in another cluster or epoch.
    DhcpAddress,
    /// A client has accepted the offer of another server.
    OtherServerChosen,
    /// A client renews an address that no server can have given it, as far as this member knows.
    UnknownLease,
}

impl Sign {
    /// True if a client's message is the only evidence.
    pub fn is_from_client(self) -> bool {
        matches!(self, Sign::OtherServerChosen | Sign::UnknownLease)
    }

    /// Its name in events and in the API.
    pub fn as_str(self) -> &'static str {
        match self {
            Sign::PeerPort => "peer_port",
            Sign::DhcpAddress => "dhcp_address",
            Sign::OtherServerChosen => "other_server_chosen",
            Sign::UnknownLease => "unknown_lease",
        }
    }
}

/// The signs since the last contact.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lookout {
    /// The start, or the end of the last pause.
    since: BootTime,
    sign: Option<Sign>,
    /// When the partner last said that both are still a pair.
    paired_at: Option<BootTime>,
    /// The partner has confirmed the pair at one of its ports.
    has_met_partner: bool,
    /// When the first client was heard.
    client_at: Option<BootTime>,
}

impl Lookout {
    pub(crate) fn new(now: BootTime) -> Lookout {
        Lookout { since: now, sign: None, paired_at: None, has_met_partner: false, client_at: None }
    }

    /// Begins to look again. A sign from before the pause stays.
    pub(crate) fn paused(&mut self, now: BootTime) {
        *self = Lookout { sign: self.sign, ..Lookout::new(now) };
    }

    /// Takes in a sign. Returns true if it is the first one, or the first from the partner itself.
    pub(crate) fn saw(&mut self, sign: Sign, now: BootTime) -> bool {
        let is_paired = |at| now.millis_since(at) < limits::PAIRED_MILLIS;
        let is_explained = match sign {
            Sign::DhcpAddress => false,
            // The partner may have a wrong certificate.
            Sign::PeerPort => self.paired_at.is_some_and(is_paired),
            Sign::OtherServerChosen | Sign::UnknownLease => self.has_met_partner,
        };
        let is_known =
            self.sign.is_some_and(|known| !known.is_from_client() || sign.is_from_client());
        if is_explained || is_known {
            return false;
        }
        self.sign = Some(sign);
        true
    }

    /// Notes that the partner runs, and has not gone on without this member.
    pub(crate) fn paired(&mut self, now: BootTime) {
        (self.sign, self.paired_at) = (None, Some(now));
        self.met_partner();
    }

    /// Ignores signs from clients until the next pause.
    // [AV-I7] The partner had not declared this member down, and may not do so while it runs. Clients
    // keep requesting the partner's offers long after the partner has failed.
    pub(crate) fn met_partner(&mut self) {
        self.has_met_partner = true;
        self.sign.take_if(|sign| sign.is_from_client());
    }

    pub(crate) fn has_met_partner(&self) -> bool {
        self.has_met_partner
    }

    pub(crate) fn heard_client(&mut self, now: BootTime) {
        self.client_at.get_or_insert(now);
    }

    /// True if the member has had a working network for long enough to be refused by the others.
    // [AV-I7] A switch port may begin to forward long after the start, to clients and members alike.
    pub(crate) fn has_had_network(&self, now: BootTime) -> bool {
        self.paired_at.is_some()
            || self.client_at.is_some_and(|at| now.millis_since(at) >= limits::FIRST_CLIENT_MILLIS)
    }

    pub(crate) fn had_contact(&mut self) {
        self.sign = None;
    }

    pub(crate) fn sign(&self) -> Option<Sign> {
        self.sign
    }

    /// True if the member has looked for long enough, and has had no sign from its partner.
    // [AV-I7]
    pub(crate) fn is_clear(&self, now: BootTime) -> bool {
        self.sign.is_none_or(Sign::is_from_client)
            && now.millis_since(self.since) >= limits::LOOK_MILLIS
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    // proves [AV-I7]
    #[test]
    fn a_sign_outlasts_a_pause_and_ends_by_the_word_of_the_partner() {
        let mut lookout = Lookout::new(BootTime(0));
        assert!(!lookout.is_clear(BootTime(1_999)) && lookout.is_clear(BootTime(2_000)));
        lookout.paused(BootTime(9_000));
        assert!(!lookout.is_clear(BootTime(10_000)), "it looks again after a pause");

        assert!(lookout.saw(Sign::OtherServerChosen, BootTime(12_000)));
        assert!(!lookout.saw(Sign::UnknownLease, BootTime(12_000)), "one event is enough");
        assert!(lookout.is_clear(BootTime(12_000)), "no client stops a server");
        assert!(lookout.saw(Sign::PeerPort, BootTime(12_000)));
        assert!(!lookout.saw(Sign::UnknownLease, BootTime(12_000)));
        lookout.paused(BootTime(20_000));
        assert!(!lookout.is_clear(BootTime(90_000)));

        lookout.paired(BootTime(90_000));
        assert!(!lookout.saw(Sign::OtherServerChosen, BootTime(91_000)), "an isolated partner");
        assert!(lookout.is_clear(BootTime(91_000)));
        assert!(lookout.saw(Sign::DhcpAddress, BootTime(91_000)));
    }

    // proves [AV-I7]
    #[test]
    fn a_confirmation_by_the_partner_voids_signs_from_clients_until_the_next_pause() {
        let confirmations: [fn(&mut Lookout); 2] =
            [Lookout::met_partner, |lookout| lookout.paired(BootTime(100))];
        for confirm in confirmations {
            let mut lookout = Lookout::new(BootTime(0));
            assert!(lookout.saw(Sign::OtherServerChosen, BootTime(50)));
            confirm(&mut lookout);
            assert!(!lookout.saw(Sign::OtherServerChosen, BootTime(60_000)));
            assert!(!lookout.saw(Sign::UnknownLease, BootTime(60_000)));
            assert_eq!(lookout.sign(), None);

            lookout.paused(BootTime(70_000));
            assert!(lookout.saw(Sign::UnknownLease, BootTime(70_000)));
            confirm(&mut lookout);
            assert!(lookout.saw(Sign::PeerPort, BootTime(80_000)));
            lookout.met_partner();
            assert_eq!(lookout.sign(), Some(Sign::PeerPort), "a sign from the partner stays");
        }
    }
}
