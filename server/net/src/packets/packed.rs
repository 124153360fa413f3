//! The compact copy of a datagram that is deferred. Most of a DHCPDISCOVER is zeros.
//!
//! The datagram is divided into words. Each group of eight words is stored as a bit mask, followed
//! by those of its words that are not zero.

use crate::packets::family::Family;
use crate::packets::local_address::LocalAddress;
use crate::packets::outbox::Datagram;
use crate::packets::overload::Footprint;
use server_link::EthernetAddress;

const WORD_LEN: usize = 8;
const GROUP_LEN: usize = 8 * WORD_LEN;

pub(crate) struct PackedDatagram<F: Family> {
    groups: Box<[u8]>,
    /// The length of the datagram.
    len: usize,
    source: F::Address,
    local: Option<LocalAddress>,
    hardware: Option<EthernetAddress>,
}

impl<F: Family> PackedDatagram<F> {
    pub(crate) fn new(datagram: &Datagram<'_, F>) -> Self {
        let Datagram { octets, source, local, hardware, .. } = *datagram;
        PackedDatagram { groups: pack(octets), len: octets.len(), source, local, hardware }
    }

    /// Restores the datagram in `buffer`, which must have room for it.
    pub(crate) fn unpack<'b>(&self, buffer: &'b mut [u8], is_overdue: bool) -> Datagram<'b, F> {
        let PackedDatagram { ref groups, len, source, local, hardware } = *self;
        let octets = &mut buffer[..len];
        unpack(groups, octets);
        Datagram { octets, source, local, hardware, passes: 0, is_overdue }
    }
}

impl<F: Family> Footprint for PackedDatagram<F> {
    fn footprint(&self) -> usize {
        size_of::<Self>() + self.groups.len()
    }
}

fn pack(octets: &[u8]) -> Box<[u8]> {
    let mut groups = Vec::with_capacity(octets.len() + octets.len().div_ceil(GROUP_LEN));
    for group in octets.chunks(GROUP_LEN) {
        let mask_at = groups.len();
        groups.push(0);
        for (bit, word) in group.chunks(WORD_LEN).enumerate() {
            if word != [0; WORD_LEN] {
                groups[mask_at] |= 1 << bit;
                groups.extend_from_slice(word);
            }
        }
    }
    // Shrinking the vector may leave it in its larger allocation.
    groups.as_slice().into()
}

fn unpack(mut groups: &[u8], octets: &mut [u8]) {
    octets.fill(0);
    for group in octets.chunks_mut(GROUP_LEN) {
        let mask = groups[0];
        groups = &groups[1..];
        for (bit, word) in group.chunks_mut(WORD_LEN).enumerate() {
            if mask & 1 << bit != 0 {
                word.copy_from_slice(&groups[..word.len()]);
                groups = &groups[word.len()..];
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn zeros_take_a_bit_for_each_word() {
        assert_eq!(pack(&[0; 4 * GROUP_LEN]).len(), 4);
    }

    proptest! {
        #[test]
        fn unpacking_restores_the_datagram(
            octets in prop::collection::vec(prop_oneof![9 => Just(0), 1 => any::<u8>()], 0..600),
        ) {
            let mut restored = vec![0xff; octets.len()];
            unpack(&pack(&octets), &mut restored);
            prop_assert_eq!(restored, octets);
        }
    }
}
