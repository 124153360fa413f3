//! Option 156, dhcp-state (RFC 6926 section 6.2.7), and the bit of option 157, data-source.

/// The state of an address in a leasequery reply. The numbers 2 to 6 are those of binding-status in
/// the failover draft. 1, 7 and 8 are not.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[repr(u8)]
pub enum DhcpState {
    /// This server may give the address to a client.
    Available = 1,
    /// Leased.
    Active = 2,
    /// The lease has ended.
    Expired = 3,
    /// The client released it.
    Released = 4,
    /// The address cannot be used. It was declined, or found in use.
    Abandoned = 5,
    /// An operator or another program has made it free.
    Reset = 6,
    /// Another server may give the address to a client.
    Remote = 7,
    /// The address moves between servers.
    Transitioning = 8,
}

/// The least significant bit of option 157: the data came from another server (RFC 6926 section
/// 6.2.8). The other bits are ignored.
pub const DATA_SOURCE_REMOTE: u8 = 1;

impl DhcpState {
    /// Every state in the order of the numbers.
    pub const ALL: [DhcpState; 8] = [
        Self::Available,
        Self::Active,
        Self::Expired,
        Self::Released,
        Self::Abandoned,
        Self::Reset,
        Self::Remote,
        Self::Transitioning,
    ];

    /// The state with this number.
    pub fn from_u8(number: u8) -> Option<Self> {
        Self::ALL.get(usize::from(number).checked_sub(1)?).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_and_states_are_one_to_one() {
        for state in DhcpState::ALL {
            assert_eq!(DhcpState::from_u8(state as u8), Some(state));
        }
        assert_eq!(DhcpState::from_u8(0), None);
        assert_eq!(DhcpState::from_u8(9), None);
    }
}
