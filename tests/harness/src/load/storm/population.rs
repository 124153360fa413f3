//! All clients of one family, with their timers and every lease that they were granted. No I/O.

use super::Program;
use super::client::{Client, Family, State};
use super::timeline::Second;
use super::wheel::Wheel;
use super::wire::{Binding, Response, Verdict};
use crate::load::v6::leases::{Holder, Leases};
use crate::random::Random;

pub(super) struct Population {
    family: Family,
    clients: Vec<(Client, Binding)>,
    random: Random,
    granted: Leases,
    counts: Second,
    wheel: Wheel,
    /// When each client was bound.
    pub(super) bound_ms: Vec<Option<u32>>,
    pub(super) unbound: usize,
}

impl Population {
    pub(super) fn new(
        family: Family,
        programs: &[Program],
        starts_ms: &[u32],
        end_ms: u32,
    ) -> Self {
        let mut wheel = Wheel::until(end_ms);
        let clients = (0..).zip(starts_ms).map(|(client, start_ms)| {
            wheel.set(client, *start_ms);
            let holder = Holder { client, ..Holder::default() };
            let program = programs[client as usize % programs.len()];
            (Client::starting_at(*start_ms, program), Binding { holder, server: 0 })
        });
        Population {
            family,
            clients: clients.collect(),
            random: Random::new(family as u64),
            granted: Leases::default(),
            counts: Second::default(),
            wheel,
            bound_ms: vec![None; starts_ms.len()],
            unbound: starts_ms.len(),
        }
    }

    /// Returns the clients whose timers fire in the next tick. Reading them in one short loop
    /// overlaps their cache misses, which leaves more CPU time to the servers.
    pub(super) fn due(&mut self, now_ms: u32) -> Vec<u32> {
        let mut numbers = self.wheel.advance();
        numbers.retain(|number| self.clients[*number as usize].0.due_ms <= now_ms);
        numbers
    }

    /// Handles a timer. Returns the client and its offer if it sends a message.
    pub(super) fn wake(&mut self, number: u32, now_ms: u32) -> Option<(&Client, &Binding)> {
        let (client, offer) = &mut self.clients[number as usize];
        let (was_delayed, was_due_ms) = (client.is_delayed, client.due_ms);
        let sends = client.wake(self.family, now_ms, self.random.draw());
        self.counts.sent += u32::from(sends);
        self.counts.delayed += u32::from(client.is_delayed && !was_delayed);
        if client.due_ms != was_due_ms {
            self.wheel.set(number, client.due_ms);
        }
        sends.then_some((client, offer))
    }

    pub(super) fn receive(&mut self, Response { xid, verdict, binding }: Response, now_ms: u32) {
        // A lease counts for the duplicate check even if its client no longer waits for it.
        if !matches!(verdict, Verdict::Offered { .. }) {
            self.granted.holders.push(binding.holder);
        }
        self.counts.received += 1;
        let number = binding.holder.client;
        let addressee = self.clients.get_mut(number as usize);
        let Some((client, offer)) = addressee.filter(|(client, _)| client.xid == xid) else {
            return;
        };
        match (client.state, verdict) {
            (State::Selecting, Verdict::Offered { immediate }) => {
                *offer = binding;
                client.offered(immediate, now_ms);
                self.wheel.set(number, client.due_ms);
            }
            (State::Requesting, Verdict::Refused) => {
                self.counts.refused += 1;
                self.counts.delayed += u32::from(!client.is_delayed);
                client.refused(now_ms);
                self.wheel.set(number, client.due_ms);
            }
            (State::Requesting, Verdict::Granted) => {
                client.state = State::Bound;
                self.counts.completed += 1;
                self.counts.delayed -= u32::from(client.is_delayed);
                self.bound_ms[number as usize] = Some(now_ms);
                self.unbound -= 1;
            }
            _ => {}
        }
    }

    /// Returns the counts since the last call.
    pub(super) fn end_second(&mut self) -> Second {
        let next = Second { delayed: self.counts.delayed, ..Second::default() };
        std::mem::replace(&mut self.counts, next)
    }

    pub(super) fn duplicates(&self) -> u64 {
        self.granted.overlaps()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::load::storm::wheel::TICK_MS;
    use crate::packet6::Lease6;

    const OFFERED: Verdict = Verdict::Offered { immediate: true };

    fn response(client: u32, xid: u32, verdict: Verdict, (text, len): (&str, u8)) -> Response {
        let lease = Lease6 { address: text.parse().unwrap(), len, preferred: 60, valid: 60 };
        let holder = Holder { client, leases: [Some(lease), None] };
        Response { xid, verdict, binding: Binding { holder, server: 0 } }
    }

    #[test]
    fn only_overlapping_grants_to_different_clients_are_duplicates() {
        let (address, prefix) = (("::ffff:10.128.0.2", 128), ("2001:db8:8000::", 56));
        for (first, client, verdict, second, duplicates) in [
            (address, 1, Verdict::Granted, address, 1),
            (prefix, 1, Verdict::Granted, ("2001:db8:8000:f0::", 60), 1),
            (prefix, 1, Verdict::Refused, prefix, 1),
            (address, 1, Verdict::Granted, ("::ffff:10.128.0.3", 128), 0),
            (address, 0, Verdict::Granted, address, 0),
            (address, 1, OFFERED, address, 0),
        ] {
            let mut population = Population::new(Family::V6, &[Program::Dhcpcd], &[0, 0], 0);
            population.receive(response(0, 7, Verdict::Granted, first), 0);
            population.receive(response(client, 7, verdict, second), 0);
            assert_eq!((population.duplicates(), population.unbound), (duplicates, 2));
        }
    }

    #[test]
    fn a_pausing_client_ignores_a_late_offer_and_wakes_up_again() {
        let mut population = Population::new(Family::V4, &[Program::Udhcpc], &[0], 30_000);
        let (mut sent_ms, mut xid) = (Vec::new(), 0);
        for now_ms in (0..30_000).step_by(TICK_MS as usize) {
            if now_ms == 20_000 {
                population.receive(response(0, xid, OFFERED, ("::1", 128)), now_ms);
            }
            for number in population.due(now_ms) {
                if let Some((client, _)) = population.wake(number, now_ms) {
                    xid = client.xid;
                    sent_ms.push(now_ms);
                }
            }
        }
        assert_eq!(sent_ms, [0, 3_000, 6_000, 29_000]);
    }

    #[test]
    fn a_refused_client_is_delayed_until_it_is_bound() {
        let (mut population, lease) =
            (Population::new(Family::V4, &[Program::Dhcpcd], &[0], 0), ("::1", 128));
        let seconds = [(0, Verdict::Refused), (1000, Verdict::Granted)].map(|(now_ms, verdict)| {
            let xid = population.wake(0, now_ms).unwrap().0.xid;
            population.receive(response(0, xid, OFFERED, lease), now_ms);
            assert!(population.wake(0, now_ms).is_some());
            population.receive(response(0, xid + 1, Verdict::Granted, lease), now_ms);
            (0..2).for_each(|_| population.receive(response(0, xid, verdict, lease), now_ms));
            let second = population.end_second();
            (second.completed, second.delayed)
        });
        assert_eq!(seconds, [(0, 1), (1, 0)]);
        assert!(population.wake(0, 100_000).is_none());
        assert_eq!(population.bound_ms, [Some(1000)]);
    }
}
