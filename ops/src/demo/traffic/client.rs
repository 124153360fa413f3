//! The state machine of a simulated client, for either address family. `L` is the lease.

use super::schedule::Event;
use crate::demo::message4::Action;
use std::time::{Duration, Instant};

const RETRANSMIT_AFTER: Duration = Duration::from_secs(2);
/// After this time, the client gives up and starts over on its next turn.
const GIVE_UP_AFTER: Duration = Duration::from_secs(15);

pub(super) enum Reply<L> {
    Offered(L),
    Granted(L),
    Refused,
}

/// A message to send.
pub(super) struct Transmission<L> {
    pub(super) action: Action<L>,
    /// Distinguishes the exchange from the client's earlier ones.
    pub(super) serial: u8,
    pub(super) elapsed: Duration,
}

enum State<L> {
    Unbound,
    Exchanging { action: Action<L>, began: Instant, due: Instant },
    Bound(L),
}

pub(super) struct Client<L> {
    state: State<L>,
    serial: u8,
}

impl<L: Clone> Client<L> {
    pub(super) fn new() -> Client<L> {
        Client { state: State::Unbound, serial: 0 }
    }

    /// Starts the exchange for an event, and abandons any exchange in progress.
    pub(super) fn begin(&mut self, event: Event, now: Instant) {
        let action = match (event, std::mem::replace(&mut self.state, State::Unbound)) {
            (Event::Connect, State::Bound(lease)) => Action::Renew(lease),
            (Event::Connect, _) => Action::Discover,
            (Event::Leave, State::Bound(lease)) => Action::Release(lease),
            (Event::Leave, _) => return,
        };
        self.serial = self.serial.wrapping_add(1);
        self.state = State::Exchanging { action, began: now, due: now };
    }

    /// Returns the message that is due, if any.
    pub(super) fn poll(&mut self, now: Instant) -> Option<Transmission<L>> {
        let State::Exchanging { action, began, due } = &mut self.state else { return None };
        if now < *due {
            return None;
        }
        *due = now + RETRANSMIT_AFTER;
        let (action, elapsed) = (action.clone(), now - *began);
        let gives_up = elapsed >= GIVE_UP_AFTER;
        if gives_up || matches!(action, Action::Release(_)) {
            self.state = State::Unbound;
        }
        (!gives_up).then_some(Transmission { action, serial: self.serial, elapsed })
    }

    pub(super) fn receive(&mut self, serial: u8, reply: Reply<L>, now: Instant) {
        let State::Exchanging { action, due, .. } = &mut self.state else { return };
        if serial != self.serial {
            return;
        }
        match (&*action, reply) {
            (Action::Discover, Reply::Offered(offer)) => {
                (*action, *due) = (Action::Request(offer), now);
            }
            (Action::Request(_) | Action::Renew(_), Reply::Granted(lease)) => {
                self.state = State::Bound(lease);
            }
            (Action::Request(_) | Action::Renew(_), Reply::Refused) => *action = Action::Discover,
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sent(client: &mut Client<char>, now: Instant) -> Option<Action<char>> {
        client.poll(now).map(|transmission| transmission.action)
    }

    #[test]
    fn a_client_requests_the_first_offer_then_renews_and_releases_it() {
        let (mut client, now) = (Client::new(), Instant::now());
        client.begin(Event::Connect, now);
        assert_eq!(sent(&mut client, now), Some(Action::Discover));
        for (serial, offer) in [(0, 'x'), (1, 'a'), (1, 'b')] {
            client.receive(serial, Reply::Offered(offer), now);
        }
        assert_eq!(sent(&mut client, now), Some(Action::Request('a')));
        client.receive(1, Reply::Granted('a'), now);
        client.begin(Event::Connect, now);
        assert_eq!(sent(&mut client, now), Some(Action::Renew('a')));
        client.receive(2, Reply::Granted('a'), now);
        client.begin(Event::Leave, now);
        assert_eq!(sent(&mut client, now), Some(Action::Release('a')));
        assert_eq!(sent(&mut client, now + RETRANSMIT_AFTER), None);
    }

    #[test]
    fn an_unanswered_client_retransmits_and_then_gives_up() {
        let (mut client, now) = (Client::new(), Instant::now());
        client.begin(Event::Connect, now);
        assert_eq!(sent(&mut client, now), Some(Action::Discover));
        assert_eq!(sent(&mut client, now), None);
        assert_eq!(sent(&mut client, now + RETRANSMIT_AFTER), Some(Action::Discover));
        assert_eq!(sent(&mut client, now + GIVE_UP_AFTER), None);
    }
}
