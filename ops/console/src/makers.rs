//! The makers of network cards, by the first bits of their hardware addresses.

use std::collections::HashMap;

/// The IEEE assigns prefixes with so many hexadecimal digits: MA-S, MA-M and MA-L.
const DIGITS: [usize; 3] = [9, 7, 6];
/// The digits of an Ethernet address.
const ADDRESS_DIGITS: usize = 12;

/// The assignments of the IEEE.
#[derive(Debug, Default)]
pub struct Makers(HashMap<(usize, u64), Box<str>>);

impl Makers {
    /// Adds an assignment such as `001BA9`. A malformed one is ignored.
    pub fn add(&mut self, assignment: &str, name: &str) {
        if let Ok(prefix) = u64::from_str_radix(assignment, 16) {
            self.0.insert((assignment.len(), prefix), name.trim().into());
        }
    }

    /// Returns the maker with the longest prefix of this Ethernet address.
    pub fn of(&self, hardware: &[u8]) -> Option<&str> {
        if hardware.len() * 2 != ADDRESS_DIGITS {
            return None;
        }
        let bits = hardware.iter().fold(0, |bits, octet| bits << 8 | u64::from(*octet));
        let with = |digits| self.0.get(&(digits, bits >> (4 * (ADDRESS_DIGITS - digits))));
        // Longer prefixes are parts of a short one. Most random addresses end here.
        with(DIGITS[2])?;
        DIGITS.into_iter().find_map(with).map(|name| &**name)
    }

    /// Returns all names.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.values().map(|name| &**name)
    }

    /// True if there is no assignment.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_prefix_names_the_maker() {
        let mut makers = Makers::default();
        for (assignment, name) in
            [("70B3D5", "Registry"), ("70B3D5F", "Medium"), ("70B3D5F2F", "Small "), ("?", "None")]
        {
            makers.add(assignment, name);
        }
        assert_eq!(makers.of(&[0x70, 0xb3, 0xd5, 0xf2, 0xf0, 1]), Some("Small"));
        assert_eq!(makers.of(&[0x70, 0xb3, 0xd5, 0xf2, 0xe0, 1]), Some("Medium"));
        assert_eq!(makers.of(&[0x70, 0xb3, 0xd5, 0, 0, 1]), Some("Registry"));
        assert_eq!(makers.of(&[0x70, 0xb3, 0xd6, 0, 0, 1]), None);
        assert_eq!(makers.of(&[0x70, 0xb3, 0xd5]), None);
    }
}
