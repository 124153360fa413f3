//! The timers of real DHCPv4 clients in their default configurations, as
//! `tests/namespaces/late_answers.sh` observes them. DHCPv6 clients all follow RFC 8415.

use crate::load::options::rfc_2131_timeout_ns;

/// These many DHCPREQUESTs take the 60 s of RFC 2131 §3.1.
const REQUESTS: u32 = 4;
/// The defaults of `reboot`, `timeout` and `retry` in dhclient.conf(5).
const DHCLIENT_REQUEST_MS: u32 = 10_000;
const DHCLIENT_SEARCH_MS: u32 = 60_000;
const DHCLIENT_PAUSE_MS: u32 = 300_000;
/// The defaults of udhcpc's options `-t`, `-T` and `-A`.
const UDHCPC_TRIES: u32 = 3;
const UDHCPC_TIMEOUT_MS: u32 = 3_000;
const UDHCPC_PAUSE_MS: u32 = 20_000;

/// The DHCPv4 client of a subscriber.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum Program {
    /// Follows RFC 2131 §4.1, and never gives up.
    #[default]
    Dhcpcd,
    /// The same, with one more early retransmission.
    Networkd,
    /// Gives up after a minute, and ignores offers for five minutes.
    Dhclient,
    /// Gives up after 9 s, and ignores offers for 20 s.
    Udhcpc,
}

impl Program {
    /// Returns the time to wait for an answer. `earlier` counts the unanswered transmissions.
    pub(super) fn timeout_ms(self, is_request: bool, earlier: u32, draw: u64) -> u32 {
        let doubled = |times| (rfc_2131_timeout_ns(times, draw) / 1_000_000) as u32;
        let between =
            |min_s: u32, max_s: u32| min_s * 1000 + draw as u32 % ((max_s - min_s) * 1000);
        match (self, earlier) {
            (Program::Networkd, 1..) if !is_request => doubled(earlier - 1),
            (Program::Dhcpcd | Program::Networkd, _) => doubled(earlier),
            (Program::Dhclient, 0) => between(3, 8),
            (Program::Dhclient, 1) => between(3, 15),
            (Program::Dhclient, _) => between(7, 21),
            (Program::Udhcpc, _) => UDHCPC_TIMEOUT_MS,
        }
    }

    /// Returns `None` if the client retransmits after a timeout. Otherwise it starts over with a
    /// new transaction ID, after the returned pause.
    pub(super) fn pause_ms(self, is_request: bool, sent: u32, waited_ms: u32) -> Option<u32> {
        match (self, is_request) {
            (Program::Dhcpcd | Program::Networkd, _) => {
                (is_request && sent == REQUESTS).then_some(0)
            }
            (Program::Dhclient, true) => (waited_ms > DHCLIENT_REQUEST_MS).then_some(0),
            (Program::Dhclient, false) => {
                (waited_ms > DHCLIENT_SEARCH_MS).then_some(DHCLIENT_PAUSE_MS)
            }
            (Program::Udhcpc, _) => (sent == UDHCPC_TRIES).then_some(UDHCPC_PAUSE_MS),
        }
    }
}
