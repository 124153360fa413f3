//! The address family of the subnets and global options that a caller reads or changes.

use crate::value;

/// An address family. Subnets of both may have the same name.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Family {
    /// `[[subnet]]` and `[options]`.
    #[default]
    Ipv4,
    /// `[[subnet6]]` and `[options6]`.
    Ipv6,
}

impl Family {
    /// Both families.
    pub const ALL: [Family; 2] = [Family::Ipv4, Family::Ipv6];

    /// Returns the family of an address or a prefix. `None` for any other text, such as a name.
    pub fn of(text: &str) -> Option<Family> {
        let address = text.split('/').next().unwrap_or_default();
        let ipv4 = value::address(address).map(|_| Family::Ipv4);
        ipv4.or_else(|_| value::address6(address).map(|_| Family::Ipv6)).ok()
    }

    /// Returns the value for this family.
    pub fn pick<T>(self, ipv4: T, ipv6: T) -> T {
        match self {
            Family::Ipv4 => ipv4,
            Family::Ipv6 => ipv6,
        }
    }

    pub(super) fn other(self) -> Family {
        self.pick(Family::Ipv6, Family::Ipv4)
    }

    pub(super) fn subnets_key(self) -> &'static str {
        self.pick("subnet", "subnet6")
    }

    pub(super) fn options_key(self) -> &'static str {
        self.pick("options", "options6")
    }
}
