//! Option 39, Client FQDN (RFC 4704 section 4).

/// The value of option 39.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClientFqdn<'a> {
    /// Bits S, O and N.
    pub flags: u8,
    /// The name in the encoding of RFC 1035. It may be empty or partial.
    pub domain_name: &'a [u8],
}

impl<'a> ClientFqdn<'a> {
    /// Bit S: the server should update the AAAA record, or will.
    pub const S: u8 = 0x01;
    /// Bit O: the server's S differs from the client's.
    pub const O: u8 = 0x02;
    /// Bit N: the server makes no updates.
    pub const N: u8 = 0x04;

    /// Decodes the value. `None` if it is empty.
    pub fn decode(value: &'a [u8]) -> Option<Self> {
        let (flags, domain_name) = value.split_first()?;
        Some(Self { flags: flags & (Self::S | Self::O | Self::N), domain_name })
    }

    /// Returns the option 81 of DHCPv4 that means the same, so that one policy serves both.
    pub fn to_v4(self) -> crate::ClientFqdn<'a> {
        let no_updates = if self.flags & Self::N == 0 { 0 } else { crate::FLAG_N };
        let flags = self.flags & (Self::S | Self::O) | no_updates | crate::FLAG_E;
        crate::ClientFqdn { flags, rcode1: 0, rcode2: 0, domain_name: self.domain_name }
    }
}
