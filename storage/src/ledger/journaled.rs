//! Lays a member's journal over the bindings of its backup (AV-J4).

use crate::StorageError;
use crate::format::encoding;
use crate::ledger::image::{ImageHeader, address_key};
use replication_ledger::{Binding, BindingState, LogTime, PastTime, Version};

/// The leases that a member has given or ended without a quorum. The default has none.
#[derive(Default)]
pub struct Journaled {
    /// Their bindings, ascending by address.
    pub bindings: Vec<Binding>,
    /// The member's lease clock and its wall clock, read after the bindings.
    pub now: LogTime,
}

/// A key and a value of the bindings' column family.
type Record = (Box<[u8]>, Box<[u8]>);

impl Journaled {
    /// Returns the header of the backup. No transaction may be later than its time.
    pub(crate) fn header(&self, image: ImageHeader) -> ImageHeader {
        match self.bindings.is_empty() {
            true => image,
            false => ImageHeader { log_time: self.now.not_before(image.log_time), ..image },
        }
    }

    /// Returns the encoded bindings of the backup. `applied` is the image at the log index `index`.
    pub(crate) fn over<'a>(
        &'a self,
        applied: impl Iterator<Item = Result<Record, StorageError>> + 'a,
        (version, index): (Version, u64),
    ) -> impl Iterator<Item = Result<Box<[u8]>, StorageError>> + 'a {
        let (mut applied, mut journaled) = (applied.peekable(), self.bindings.iter().peekable());
        std::iter::from_fn(move || {
            let comes_next = |own: &&Binding| match applied.peek() {
                Some(Ok((key, _))) => address_key(own.address)[..] <= key[..],
                Some(Err(_)) => false,
                None => true,
            };
            let Some(own) = journaled.next_if(comes_next) else {
                return applied.next().map(|record| record.map(|(_, value)| value));
            };
            let own_key = address_key(own.address);
            let known = applied.next_if(|it| it.as_ref().is_ok_and(|(key, _)| key[..] == own_key));
            let known = known.map(|record| encoding::decode_binding(&record?.1)).transpose();
            let newer = known.map(|known| self.newer(own, known, index));
            Some(newer.map(|binding| encoding::encode_binding(version, &binding).into()))
        })
    }

    fn newer(&self, own: &Binding, known: Option<Binding>, index: u64) -> Binding {
        // The image was taken after the journal was read, and may have its merge or a later change.
        let is_later = |it: &Binding| it.changed_index > own.changed_index && it.cltt > own.cltt;
        if let Some(known) = known.filter(is_later) {
            return known;
        }
        let cltt = own.cltt.min(PastTime::at(self.now.at));
        // A lease that has ended expires after the restore. So it gets into the history, and its DNS
        // names go.
        let until = if own.state == BindingState::Active { own.until } else { cltt.log_time() };
        Binding { state: BindingState::Active, until, cltt, changed_index: index, ..own.clone() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_ledger::view::contract;
    use replication_ledger::{LeaseKey, Timestamp};

    fn binding(address: u32, changed_index: u64, cltt: u64) -> Binding {
        let address = LeaseKey::global(address.into());
        let (state, until, cltt) =
            (BindingState::Active, Timestamp(cltt + 100), PastTime::at(Timestamp(cltt)));
        Binding { address, state, changed_index, cltt, until, ..contract::sample() }
    }

    // [AV-J4]
    #[test]
    fn a_backup_has_the_newer_binding_of_each_address() {
        let applied = [binding(2, 5, 10), binding(3, 5, 10), binding(4, 8, 40), binding(6, 5, 10)];
        let released = Binding { state: BindingState::Released, ..binding(7, 0, 30) };
        let bindings = vec![binding(1, 0, 20), binding(3, 5, 20), binding(4, 5, 20), released];
        let journaled = Journaled { bindings, now: LogTime::of(Timestamp(50)) };
        let records = applied.iter().map(|it| {
            Ok((
                address_key(it.address).into(),
                encoding::encode_binding(Version::FIRST, it).into(),
            ))
        });
        let found = journaled.over(records, (Version::FIRST, 9)).map(|bytes| {
            let it = encoding::decode_binding(&bytes.expect("reads")).expect("decodes");
            (it.address.ip.to_bits(), it.changed_index, it.until.0)
        });
        let expected =
            [(1, 9, 120), (2, 5, 110), (3, 9, 120), (4, 8, 140), (6, 5, 110), (7, 9, 30)];
        assert_eq!(found.collect::<Vec<_>>(), expected);
    }
}
