//! The past for leasequeries over TCP, while the journal is not empty: an earlier committed state
//! together with the journal.

use replication_ledger::{Binding, BindingKey, LeaseKey, PastUnreadable, PastView};

/// An earlier state of the ledger, with the records that only the journal has. So a requestor that
/// asks for all bindings of a client also gets those that were promised in isolation (AV-I6).
///
/// If an address is in both, the later transaction counts. That matters when the journal is merged
/// during an answer: the committed binding may still be that of the address's former client.
#[derive(Debug)]
pub struct PastWithJournal<P> {
    past: P,
    /// Ascending by address.
    journaled: Vec<Binding>,
}

impl<P: PastView> PastWithJournal<P> {
    /// `journaled` has at most one record for each address, as
    /// [`MemberView::copy_new_records`](crate::MemberView::copy_new_records) copies them.
    pub fn new(past: P, mut journaled: Vec<Binding>) -> PastWithJournal<P> {
        journaled.sort_by_key(|binding| binding.address);
        PastWithJournal { past, journaled }
    }

    fn journaled(&self, address: LeaseKey) -> Option<&Binding> {
        let found = self.journaled.binary_search_by_key(&address, |binding| binding.address);
        found.ok().and_then(|position| self.journaled.get(position))
    }
}

impl<P: PastView> PastView for PastWithJournal<P> {
    fn index(&self) -> u64 {
        self.past.index()
    }

    fn binding(&self, address: LeaseKey) -> Result<Option<Binding>, PastUnreadable> {
        let committed = self.past.binding(address)?;
        Ok(committed.into_iter().chain(self.journaled(address).cloned()).max_by_key(|it| it.cltt))
    }

    fn addresses(
        &self,
        key: &BindingKey,
        after: Option<LeaseKey>,
        limit: usize,
    ) -> Result<Vec<LeaseKey>, PastUnreadable> {
        let mut addresses = self.past.addresses(key, after, limit)?;
        let start = self.journaled.partition_point(|binding| Some(binding.address) <= after);
        let matching = self.journaled.iter().skip(start).filter(|binding| key.matches(binding));
        addresses.extend(matching.map(|binding| binding.address).take(limit));
        // The first `limit` addresses of the union are among the first `limit` of both lists.
        addresses.sort_unstable();
        addresses.dedup();
        addresses.truncate(limit);
        Ok(addresses)
    }

    fn knows(&self, key: &BindingKey) -> Result<bool, PastUnreadable> {
        let promised = self.journaled.iter().any(|it| it.is_ipv4() && key.matches(it));
        Ok(promised || self.past.knows(key)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::view::contract;
    use replication_ledger::{LedgerTable, LedgerView, LogTime, ReferenceTable, Timestamp};

    fn ip(last: u8) -> LeaseKey {
        LeaseKey::global([10, 0, 0, last].into())
    }

    /// A binding of this address. Its option 82 has this Remote-ID.
    fn record(last: u8, remote_id: u8) -> Binding {
        let details = replication_ledger::Details::relayed(vec![2, 1, remote_id].into());
        Binding { address: ip(last), details, ..contract::sample() }
    }

    /// The committed state: .1, .3 and .5 have Remote-ID 7, and .2 and .9 have Remote-ID 8.
    fn committed() -> ReferenceTable {
        let mut table = ReferenceTable::default();
        for (last, remote_id) in [(1, 7), (3, 7), (5, 7), (2, 8), (9, 8)] {
            table.put(record(last, remote_id));
        }
        table.advance(4, LogTime::of(Timestamp(1)));
        table
    }

    fn remote_id(value: u8) -> BindingKey {
        BindingKey::RemoteId(vec![value].into())
    }

    // proves [AV-I6]
    #[test]
    fn addresses_are_those_of_the_past_and_of_the_journal_in_order() {
        // .0 and .12 lie before and after all committed addresses, and .3 is in both lists. The
        // committed binding of .9 has another Remote-ID, and .4 does not match.
        let journal = vec![record(0, 7), record(3, 7), record(9, 7), record(12, 7), record(4, 8)];
        let past = PastWithJournal::new(committed().past(), journal);
        let check = |after: Option<u8>, limit: usize, expected: &[u8]| {
            let found = past.addresses(&remote_id(7), after.map(ip), limit);
            let expected = expected.iter().map(|last| ip(*last)).collect();
            assert_eq!(found, Ok(expected), "{limit} after {after:?}");
        };
        check(None, 100, &[0, 1, 3, 5, 9, 12]);
        check(None, 3, &[0, 1, 3]);
        check(Some(3), 2, &[5, 9]);
        check(Some(4), 100, &[5, 9, 12]);
        check(Some(9), 1, &[12]);
        check(Some(12), 100, &[]);
        check(None, 0, &[]);
        assert_eq!(past.index(), 4);
    }

    #[test]
    fn portions_put_together_are_the_whole() {
        let past = PastWithJournal::new(committed().past(), vec![record(4, 7), record(6, 7)]);
        for limit in 1..8 {
            let mut found = Vec::new();
            loop {
                let more = past.addresses(&remote_id(7), found.last().copied(), limit);
                let more = more.expect("the plain past is not lost");
                if more.is_empty() {
                    break;
                }
                found.extend(more);
            }
            assert_eq!(found, [1, 3, 4, 5, 6].map(ip), "by {limit}");
        }
    }

    #[test]
    fn the_later_transaction_counts() {
        let table = committed();
        let cltt = contract::sample().cltt;
        let newer = Binding { cltt: cltt.next(), ..record(3, 6) };
        let older = Binding {
            cltt: replication_ledger::PastTime::at(cltt.log_time().plus_millis(-1)),
            ..record(5, 6)
        };
        let past = PastWithJournal::new(table.past(), vec![record(20, 5), newer.clone(), older]);
        assert_eq!(past.binding(ip(3)), Ok(Some(newer)));
        assert_eq!(past.binding(ip(5)), Ok(table.binding(ip(5)).cloned()));
        assert_eq!(past.binding(ip(20)), Ok(Some(record(20, 5))));
        assert_eq!(past.binding(ip(21)), Ok(None));
        let known = [4, 5, 6, 7].map(|value| past.knows(&remote_id(value)));
        assert_eq!(known, [Ok(false), Ok(true), Ok(true), Ok(true)]);
    }
}
