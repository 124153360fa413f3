//! Tells a refusal by silence from a reply that the capture lacks.
//!
//! One unanswered request proves nothing. A refusal needs a client that keeps searching, never gets
//! a reply, and accepts no offer from a server outside the capture, while the old server answers
//! other clients at the same address.

use crate::capture::Datagram;
use crate::cause::{Cause, Difference, NO_REPLY};
use crate::findings::{ClientId, Findings, Step};
use crate::limits::{DUPLICATE_MILLIS, REFUSED_AFTER_ATTEMPTS};
use crate::report::Example;
use crate::transaction::hash;
use replication_ledger::Timestamp;
use std::collections::{HashMap, HashSet};
use std::net::IpAddr;

/// The requests of one client since its last reply.
struct Silence {
    messages: u64,
    /// The searches for which Leasehold had a lease.
    attempts: u32,
    last_attempt: Timestamp,
    destination: u64,
    example: Example,
}

#[derive(Default)]
pub(crate) struct Silences {
    clients: HashMap<ClientId, Silence>,
    answering_destinations: HashSet<u64>,
}

/// Identifies the receiver of a request: a server's address, or a link.
fn destination(request: &Datagram) -> u64 {
    let address = request.destination.ip();
    let is_for_link = address.is_multicast() || address == IpAddr::from([255; 4]);
    hash((address, is_for_link.then_some(request.interface)))
}

impl Silences {
    pub(crate) fn answered(
        &mut self,
        client: ClientId,
        request: &Datagram,
        findings: &mut Findings,
    ) {
        self.answering_destinations.insert(destination(request));
        if let Some(silence) = self.clients.remove(&client) {
            report(client, silence, Cause::Retransmission, findings);
        }
    }

    /// `example.leasehold` describes our reply, and `has_lease` says whether it has a lease.
    pub(crate) fn unanswered(
        &mut self,
        (client, step): (ClientId, Step),
        request: &Datagram,
        has_lease: bool,
        example: Example,
    ) {
        let silence = self.clients.entry(client).or_insert_with(|| Silence {
            messages: 0,
            attempts: 0,
            last_attempt: Timestamp(0),
            destination: 0,
            example: example.clone(),
        });
        silence.messages += 1;
        match step {
            Step::Search if has_lease => {
                if silence.attempts == 0 {
                    (silence.destination, silence.example) = (destination(request), example);
                }
                if request.time.0.abs_diff(silence.last_attempt.0) >= DUPLICATE_MILLIS {
                    silence.attempts += 1;
                    silence.last_attempt = request.time;
                }
            }
            Step::Select | Step::Renew => silence.attempts = 0,
            Step::Search | Step::Other => {}
        }
    }

    pub(crate) fn finish(self, may_lack_replies: bool, findings: &mut Findings) {
        let mut clients = Vec::from_iter(self.clients);
        clients.sort_by_key(|(_, silence)| silence.example.packet);
        for (client, silence) in clients {
            let is_refused = silence.attempts >= REFUSED_AFTER_ATTEMPTS
                && self.answering_destinations.contains(&silence.destination)
                && !may_lack_replies;
            let cause = if is_refused { Cause::Ignored } else { Cause::NoReply };
            report(client, silence, cause, findings);
        }
    }
}

fn report(client: ClientId, silence: Silence, cause: Cause, findings: &mut Findings) {
    let difference = Difference::new(cause, "", NO_REPLY, &silence.example.leasehold);
    findings.add(client, difference, &silence.example, silence.messages);
}
