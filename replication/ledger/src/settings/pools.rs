//! Settings for single pools of a subnet.

use crate::{AddressRange, Boot, Condition, Conditional, LeaseTimeOverrides, OptionValue};

/// How a free address is chosen for a client that has none in this pool.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Allocation {
    /// The next free address after the last one given out, and from the beginning again at the end.
    #[default]
    Rotating,
    /// The lowest free address.
    Sequential,
    /// A random free address.
    Random,
    /// Of the next 32 free addresses, one that was never used, else the one that has been free for
    /// longest.
    LeastRecentlyUsed,
}

/// A pool with settings of its own: `[[subnet.pool]]` in `network.toml`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PoolRules {
    /// The addresses of the pool, including excluded ones.
    pub range: AddressRange,
    /// The number by which the Kea API refers to the pool, if one is configured.
    pub id: Option<u32>,
    /// The classes whose clients get an address of the pool, as positions in
    /// [`crate::Settings::classes`]. Empty for all clients.
    pub classes: Vec<u16>,
    /// An expression that these clients must satisfy too.
    pub condition: Option<Box<Condition>>,
    /// Options for clients with an address of the pool, sorted by code. They take precedence over
    /// those of the subnet.
    pub options: Vec<OptionValue>,
    /// The lease times for clients with an address of the pool.
    pub lease: LeaseTimeOverrides,
    /// How a free address is chosen.
    pub allocation: Allocation,
    /// The boot server and boot file for clients with an address of the pool.
    pub boot: Boot,
    /// Settings for some of these clients. The first one that has a value counts.
    pub conditionals: Vec<Conditional>,
}

impl PoolRules {
    /// A pool for all clients, without settings of its own.
    pub fn new(range: AddressRange) -> PoolRules {
        PoolRules {
            range,
            id: None,
            classes: Vec::new(),
            condition: None,
            options: Vec::new(),
            lease: LeaseTimeOverrides::default(),
            allocation: Allocation::default(),
            boot: Boot::default(),
            conditionals: Vec::new(),
        }
    }

    /// True if only some clients may use the pool.
    pub fn is_restricted(&self) -> bool {
        !self.classes.is_empty() || self.condition.is_some()
    }
}
