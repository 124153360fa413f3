//! Classes of clients: the condition for a message, and the settings for clients that fulfil it.

use crate::{Boot, Class6, ClassNumber, Condition, IaType, KeyLimit, LeaseTimes, OptionValue};

/// Lease times that a class or a pool sets. The others come from the subnet, and so do T1 and T2.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LeaseTimeOverrides {
    /// The lease time for a client that requests none, in seconds.
    pub default_seconds: Option<u32>,
    /// The shortest time granted, in seconds.
    pub min_seconds: Option<u32>,
    /// The longest time granted, in seconds.
    pub max_seconds: Option<u32>,
}

impl LeaseTimeOverrides {
    /// Returns these times, with those of `outer` where none is set. A default that is not set is
    /// moved between the shortest and the longest time.
    pub fn within(&self, outer: LeaseTimes) -> LeaseTimes {
        let min_seconds = self.min_seconds.unwrap_or(outer.min_seconds);
        let max_seconds = self.max_seconds.unwrap_or(outer.max_seconds);
        let default_seconds = match self.default_seconds {
            Some(seconds) if !outer.fits_default => seconds,
            own => own.unwrap_or(outer.default_seconds).max(min_seconds).min(max_seconds),
        };
        LeaseTimes { default_seconds, min_seconds, max_seconds, ..outer }
    }

    /// Returns these times, with those of `other` where none is set.
    pub fn or(self, other: LeaseTimeOverrides) -> LeaseTimeOverrides {
        LeaseTimeOverrides {
            default_seconds: self.default_seconds.or(other.default_seconds),
            min_seconds: self.min_seconds.or(other.min_seconds),
            max_seconds: self.max_seconds.or(other.max_seconds),
        }
    }

    /// The longest time that is set, in seconds; 0 if none is set.
    pub fn seconds_max(&self) -> u32 {
        let named = [self.default_seconds, self.min_seconds, self.max_seconds];
        named.into_iter().flatten().max().unwrap_or(0)
    }
}

/// The clients that can be in a class. Without this choice, an expression with `not` that was
/// written for IPv4 would match every DHCPv6 client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ClassFamily {
    /// DHCPv4 clients.
    #[default]
    Ipv4,
    /// DHCPv6 clients.
    Ipv6,
    /// Both.
    All,
}

impl ClassFamily {
    /// True if DHCPv4 clients can be in the class.
    pub fn has_ipv4(self) -> bool {
        self != ClassFamily::Ipv6
    }

    /// True if DHCPv6 clients can be in the class.
    pub fn has_ipv6(self) -> bool {
        self != ClassFamily::Ipv4
    }

    /// True if it includes DHCPv6 clients, or DHCPv4 clients if `is_ipv6` is false.
    pub fn has(self, is_ipv6: bool) -> bool {
        if is_ipv6 { self.has_ipv6() } else { self.has_ipv4() }
    }
}

/// A class of clients: `[[class]]` in `network.toml`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Class {
    /// The name of the class.
    pub name: String,
    /// The condition that a client of the class fulfils.
    pub condition: Condition,
    /// Options for its clients, sorted by code. They take precedence over those of a pool or
    /// subnet.
    pub options: Vec<OptionValue>,
    /// The boot server and boot file for its clients.
    pub boot: Boot,
    /// The lease times for its clients.
    pub lease: LeaseTimeOverrides,
    /// The most addresses behind one Agent Remote ID when a client of this class requests another.
    /// This limit replaces that of the subnet.
    pub addresses_per_remote_id_max: Option<u32>,
    /// The same for one circuit.
    pub addresses_per_circuit_id_max: Option<u32>,
    /// The most addresses that all clients of the class may have together.
    pub addresses_max: Option<u32>,
    /// Messages of its clients are not answered.
    pub is_ignored: bool,
    /// The clients that can be in the class, by its condition or as hosts.
    pub family: ClassFamily,
    /// Settings for its DHCPv6 clients. Of the others, only `is_ignored` counts for them.
    pub ipv6: Class6,
    /// The limits for its clients that have the same value of a key.
    pub key_limit: Option<KeyLimit>,
}

impl Class {
    /// A class without options, lease times or limits.
    pub fn new(name: &str, condition: Condition) -> Class {
        Class {
            name: name.to_owned(),
            condition,
            options: Vec::new(),
            boot: Boot::default(),
            lease: LeaseTimeOverrides::default(),
            addresses_per_remote_id_max: None,
            addresses_per_circuit_id_max: None,
            addresses_max: None,
            is_ignored: false,
            family: ClassFamily::default(),
            ipv6: Class6::default(),
            key_limit: None,
        }
    }

    /// The number of the class, if it has a limit for all of its clients.
    pub fn limited(&self) -> Option<ClassNumber> {
        self.addresses_max.map(|_| ClassNumber::of(&self.name))
    }

    /// The same for its IPv6 leases of this type.
    pub fn limited6(&self, ia_type: IaType) -> Option<ClassNumber> {
        self.ipv6.limits(ia_type).total.map(|_| ClassNumber::of_ipv6(&self.name, ia_type))
    }

    /// The numbers of all such limits.
    pub fn limit_numbers(&self) -> impl Iterator<Item = ClassNumber> + use<> {
        let ipv6 = [IaType::Address, IaType::Prefix].map(|ia_type| self.limited6(ia_type));
        ipv6.into_iter().flatten().chain(self.limited())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_class_leaves_unsaid_about_lease_times_stays_between_the_bounds() {
        let outer = LeaseTimes {
            default_seconds: 100,
            min_seconds: 50,
            max_seconds: 200,
            ..LeaseTimes::default()
        };
        let check = |default_seconds, min_seconds, max_seconds, expected| {
            let times =
                LeaseTimeOverrides { default_seconds, min_seconds, max_seconds }.within(outer);
            assert_eq!((times.default_seconds, times.min_seconds, times.max_seconds), expected);
        };
        check(None, None, None, (100, 50, 200));
        check(Some(60), None, None, (60, 50, 200));
        check(None, None, Some(80), (80, 50, 80));
        check(None, Some(150), None, (150, 150, 200));
        // The shortest time is above the subnet's longest time. The longest time then counts, as
        // for a client that requests a time.
        check(None, Some(300), None, (200, 300, 200));
        let long = LeaseTimeOverrides { min_seconds: Some(900), ..LeaseTimeOverrides::default() };
        assert_eq!((long.seconds_max(), LeaseTimeOverrides::default().seconds_max()), (900, 0));
    }
}
