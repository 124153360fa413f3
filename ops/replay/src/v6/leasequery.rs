//! Compares the replies to a DHCPv6 leasequery over UDP.

use super::{Case, decode};
use crate::cause::{Cause, Difference, NO_REPLY};
use crate::replay::Replay;
use crate::server::Decision;
use replication_ledger::{LedgerTable, Prefix6, VpnNumber};
use server_wire::options::format::hexadecimal;
use server_wire::v6::{Message, OptionCode, Options, StatusCode};
use std::collections::BTreeSet;
use std::fmt;

/// What a requestor learns from a reply.
#[derive(PartialEq, Eq)]
struct Answer<'a> {
    status: StatusCode,
    client: Option<&'a [u8]>,
    leases: BTreeSet<Prefix6>,
}

impl<'a> Answer<'a> {
    fn of(reply: &Message<'a>) -> Self {
        let data = reply.options.get(OptionCode::CLIENT_DATA).unwrap_or_default();
        let data = Options::decode(data).unwrap_or_default();
        let leases = data.leases().map(|lease| Prefix6::new(lease.address, lease.length));
        let leases = BTreeSet::from_iter(leases);
        let client = data.get(OptionCode::CLIENT_ID).filter(|_| !leases.is_empty());
        Answer { status: reply.options.status().code, client, leases }
    }
}

impl fmt::Display for Answer<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(client) = self.client else { return write!(out, "{}, no lease", self.status) };
        self.leases.iter().try_for_each(|lease| write!(out, "{lease} "))?;
        write!(out, "for {}", hexadecimal(client))
    }
}

impl<T: LedgerTable> Replay<T> {
    pub(super) fn compare_leasequery6(
        &mut self,
        case: &Case<'_>,
        old: &Message<'_>,
    ) -> (Decision, Vec<Difference>) {
        let decision = self.server.decide6(case.request, case.arrival, true);
        let (old, ledger) = (Answer::of(old), &self.server.ledger);
        let difference = match decode(decision.reply.as_ref()).map(|new| Answer::of(&new)) {
            None if old.status == StatusCode::NOT_ALLOWED => {
                Some(Difference::new(Cause::BothRefuse, "", old, NO_REPLY))
            }
            None => Some(Difference::new(Cause::Unserved, decision.reason, old, NO_REPLY)),
            Some(new) if new == old => None,
            Some(new) => {
                let is_known = |lease: &Prefix6| {
                    let key = ledger.table.globals().spaces.key_of(VpnNumber::GLOBAL, *lease);
                    key.is_some_and(|key| ledger.is_running_in_capture(key))
                };
                let is_refused = new.status != StatusCode::SUCCESS && !old.leases.is_empty();
                let omits_known_lease = new.leases.is_empty()
                    && !old.leases.is_empty()
                    && old.leases.iter().all(is_known);
                let is_fault = is_refused || omits_known_lease;
                let cause = if is_fault { Cause::Leasequery } else { Cause::LeasequeryState };
                Some(Difference::new(cause, "", old, new))
            }
        };
        (decision, difference.into_iter().collect())
    }
}
