//! The states and timers of one DHCPv4 or DHCPv6 client, without I/O.

use super::Program;

/// SOL_TIMEOUT and REQ_TIMEOUT (RFC 8415 §7.6).
const INITIAL_RT_MS: u32 = 1_000;
const SOL_MAX_RT_MS: u32 = 3_600_000;
const REQ_MAX_RT_MS: u32 = 30_000;
const REQ_MAX_RC: u32 = 10;
/// The pause after a refused request.
const RESTART_MS: u32 = 1_000;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Family {
    V4,
    V6,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum State {
    /// It ignores all answers until its timer fires.
    #[default]
    Init,
    Selecting,
    /// It has an offer, which it requests when its timer fires.
    Offered,
    Requesting,
    Bound,
}

#[derive(Clone, Copy, Default)]
pub(super) struct Client {
    pub(super) state: State,
    pub(super) due_ms: u32,
    pub(super) xid: u32,
    /// The value for `secs` or the Elapsed Time option.
    pub(super) elapsed_ms: u32,
    /// True once a message was unanswered or refused.
    pub(super) is_delayed: bool,
    program: Program,
    /// When the first message of the current state was sent.
    began_ms: u32,
    timeout_ms: u32,
    transmissions: u32,
}

impl Client {
    pub(super) fn starting_at(due_ms: u32, program: Program) -> Self {
        Client { due_ms, program, ..Client::default() }
    }

    /// Returns true if the client sends the message of its new state. `draw` is a random number.
    pub(super) fn wake(&mut self, family: Family, now_ms: u32, draw: u64) -> bool {
        if now_ms < self.due_ms {
            return false;
        }
        match self.state {
            State::Bound => return false,
            State::Init => self.enter(State::Selecting, now_ms),
            State::Offered => self.enter(State::Requesting, now_ms),
            State::Selecting | State::Requesting => {
                self.is_delayed = true;
                if let Some(pause_ms) = self.pause_ms(family, now_ms) {
                    (self.state, self.due_ms) = (State::Init, now_ms + pause_ms);
                    return self.wake(family, now_ms, draw);
                }
            }
        }
        let is_request = self.state == State::Requesting;
        // A DHCPREQUEST repeats `xid` and `secs` of the DHCPDISCOVER (RFC 2131 §3.1, §4.4.1).
        if family == Family::V6 || !is_request {
            if self.transmissions == 0 {
                self.xid = (draw >> 40) as u32;
            }
            self.elapsed_ms = now_ms - self.began_ms;
        }
        self.timeout_ms = match family {
            Family::V4 => self.program.timeout_ms(is_request, self.transmissions, draw),
            Family::V6 => self.rfc_8415_timeout_ms(draw as u32),
        };
        self.transmissions += 1;
        self.due_ms = now_ms + self.timeout_ms;
        true
    }

    /// Accepts an offer. Unless it is `immediate`, the client waits for the timeout of its first
    /// Solicit (RFC 8415 §18.2.1).
    pub(super) fn offered(&mut self, immediate: bool, now_ms: u32) {
        self.state = State::Offered;
        if immediate || self.transmissions > 1 {
            self.due_ms = now_ms;
        }
    }

    pub(super) fn refused(&mut self, now_ms: u32) {
        *self =
            Client { is_delayed: true, ..Client::starting_at(now_ms + RESTART_MS, self.program) };
    }

    fn enter(&mut self, state: State, now_ms: u32) {
        (self.state, self.transmissions, self.began_ms) = (state, 0, now_ms);
    }

    /// See [`Program::pause_ms`].
    fn pause_ms(&self, family: Family, now_ms: u32) -> Option<u32> {
        let (is_request, sent) = (self.state == State::Requesting, self.transmissions);
        match family {
            Family::V4 => self.program.pause_ms(is_request, sent, now_ms - self.began_ms),
            Family::V6 => (is_request && sent == REQ_MAX_RC).then_some(0),
        }
    }

    /// RFC 8415 §15. The first timeout of a Solicit is strictly above SOL_TIMEOUT (§18.2.1).
    fn rfc_8415_timeout_ms(&self, draw: u32) -> u32 {
        let randomized = |ms: u32| ms - ms / 10 + draw % (ms / 10 * 2 + 1);
        let doubled = self.timeout_ms + randomized(self.timeout_ms);
        let capped = |max_ms| if doubled > max_ms { randomized(max_ms) } else { doubled };
        match (self.state, self.transmissions) {
            (State::Selecting, 0) => INITIAL_RT_MS + 1 + draw % (INITIAL_RT_MS / 10),
            (State::Selecting, _) => capped(SOL_MAX_RT_MS),
            (_, 0) => randomized(INITIAL_RT_MS),
            _ => capped(REQ_MAX_RT_MS),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::Random;

    /// Returns the timeouts of an unanswered client until it changes its message, at most 16.
    fn timeouts(family: Family, state: State, seed: u64) -> Vec<u32> {
        let (mut client, mut random) = (Client { state, ..Client::default() }, Random::new(seed));
        let sent = [(); 16].map(|()| {
            let now_ms = client.due_ms;
            assert!(client.wake(family, now_ms, random.draw()));
            assert!(!client.wake(family, client.due_ms - 1, 0));
            (client.state, client.due_ms - now_ms)
        });
        sent.iter().take_while(|(state, _)| *state == sent[0].0).map(|(_, ms)| *ms).collect()
    }

    #[test]
    fn dhcpv4_backs_off_to_64_seconds_and_restarts_after_four_requests() {
        for (state, count) in [(State::Init, 16), (State::Offered, 4)] {
            let timeouts = timeouts(Family::V4, state, 1);
            assert_eq!(timeouts.len(), count);
            for (ms, seconds) in timeouts.iter().zip([4, 8, 16, 32, 64, 64]) {
                assert!(ms.abs_diff(seconds * 1000) <= 1000, "{timeouts:?}");
            }
        }
    }

    #[test]
    fn udhcpc_and_dhclient_pause_and_then_change_their_transaction_id() {
        let cases = [(Program::Udhcpc, 9..=9, 20_000), (Program::Dhclient, 60..=81, 300_000)];
        for (program, seconds, pause_ms) in cases {
            let (mut client, mut random) = (Client::starting_at(0, program), Random::new(1));
            assert!(client.wake(Family::V4, 0, random.draw()));
            let (xid, mut now_ms) = (client.xid, client.due_ms);
            while client.wake(Family::V4, now_ms, random.draw()) {
                assert_eq!(client.xid, xid);
                now_ms = client.due_ms;
            }
            assert!(seconds.contains(&(now_ms / 1000)), "{program:?}: {now_ms} ms");
            assert_eq!((client.state, client.due_ms), (State::Init, now_ms + pause_ms));
            assert!(client.wake(Family::V4, client.due_ms, random.draw()));
            assert_ne!(client.xid, xid);
        }
    }

    #[test]
    fn dhcpv6_backs_off_to_its_maximum_and_restarts_after_ten_requests() {
        let cases = [(State::Init, 16, 1001, 3_600_000), (State::Offered, 10, 900, 30_000)];
        for (seed, (state, count, shortest, max)) in (0..400).zip(cases.into_iter().cycle()) {
            let timeouts = timeouts(Family::V6, state, seed);
            let is_capped = |ms: u32| ms.abs_diff(max) <= max / 10;
            assert_eq!(timeouts.len(), count);
            assert!((shortest..=1100).contains(&timeouts[0]) && is_capped(timeouts[count - 1]));
            for pair in timeouts.windows(2) {
                let is_doubled = pair[1].abs_diff(2 * pair[0]) <= pair[0] / 10;
                assert!(is_doubled || is_capped(pair[1]), "{timeouts:?}");
            }
        }
    }

    #[test]
    fn only_the_first_solicit_waits_for_more_advertises() {
        for (solicits, immediate, waits) in [(1, false, true), (1, true, false), (2, false, false)]
        {
            let mut client = Client::default();
            (0..solicits).for_each(|_| assert!(client.wake(Family::V6, client.due_ms, 0)));
            let now_ms = client.due_ms - 1;
            client.offered(immediate, now_ms);
            assert_eq!(client.wake(Family::V6, now_ms, 0), !waits);
            assert_eq!(client.wake(Family::V6, now_ms + 1, 0), waits);
            assert_eq!((client.state, client.elapsed_ms), (State::Requesting, 0));
        }
    }
}
