//! Settings of a subnet or a pool that count only for some of its clients.

use crate::{Boot, Condition, LeaseTimeOverrides, LifetimeOverrides, OptionValue, OptionValue6};

/// `[[subnet.when]]` in `network.toml`. Its values count before those of its subnet or pool.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Conditional {
    /// The condition that its clients fulfil.
    pub condition: Condition,
    /// Options for them, sorted by code.
    pub options: Vec<OptionValue>,
    /// The boot server and boot file for them.
    pub boot: Boot,
    /// The lease times for them.
    pub lease: LeaseTimeOverrides,
}

impl Conditional {
    /// The most of one subnet or pool. Every reply from there checks each of them.
    pub const LEN_MAX: usize = 64;
}

/// `[[subnet6.when]]` in `network.toml`: the same for DHCPv6.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Conditional6 {
    /// The condition that its clients fulfil.
    pub condition: Condition,
    /// Options for them, sorted by code.
    pub options: Vec<OptionValue6>,
    /// The lifetimes for them.
    pub lifetimes: LifetimeOverrides,
}
