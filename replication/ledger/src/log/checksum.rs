//! A checksum of the ledger, kept by `apply`. Members compare it at the same log index.
//!
//! It covers every outcome, and each binding that a command changes by its address. Bindings that
//! end through a new configuration or a partner-down are not covered until another command names
//! them. Once the checksums of two members differ, they never agree again.

use crate::{Binding, BindingState, Outcome};
use serde::{Deserialize, Serialize};

/// The checksum of the state after one log entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Checksum {
    /// The log index of the entry.
    pub index: u64,
    /// The checksum.
    pub value: u64,
}

impl Checksum {
    /// Members compare the checksum of the first entry at or after each multiple of this number.
    const INTERVAL_ENTRIES: u64 = 256;

    /// Returns this checksum if members are to compare it, else `last`.
    pub(crate) fn published(self, last: Checksum) -> Checksum {
        let is_due = self.index / Self::INTERVAL_ENTRIES > last.index / Self::INTERVAL_ENTRIES;
        if is_due { self } else { last }
    }
}

/// Mixes numbers and octets into one number. The function is written out here, because all versions
/// of this program must compute the same result.
pub(crate) struct Mixer(pub(crate) u64);

impl Mixer {
    fn number(&mut self, number: u64) {
        const FACTOR: u64 = 0x9e37_79b9_7f4a_7c15;
        self.0 = (self.0.rotate_left(23) ^ number).wrapping_mul(FACTOR);
    }

    fn octets(&mut self, octets: &[u8]) {
        self.number(octets.len() as u64);
        for chunk in octets.chunks(8) {
            let mut word = [0; 8];
            word[..chunk.len()].copy_from_slice(chunk);
            self.number(u64::from_le_bytes(word));
        }
    }

    pub(crate) fn outcome(&mut self, outcome: &Outcome) {
        match outcome {
            Outcome::Bound { until, cltt } => {
                self.number(until.0);
                self.number(cltt.0);
            }
            Outcome::Done { count } => self.number(*count),
            Outcome::Refused(refusal) => self.octets(refusal.as_str().as_bytes()),
            Outcome::Merged(merged) => self.octets(merged.as_str().as_bytes()),
        }
    }

    pub(crate) fn binding(&mut self, binding: &Binding) {
        self.number(binding.address.to_bits());
        let state = BindingState::ALL.iter().position(|state| *state == binding.state);
        self.number(state.unwrap_or_default() as u64);
        self.number(binding.until.0);
        self.number(binding.end_index);
        self.octets(binding.client.octets());
        if let Some(lease) = binding.ipv6() {
            self.octets(&lease.prefix.address.octets());
        }
    }
}
