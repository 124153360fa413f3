//! The VPNs that a leasequery is about.

use replication_ledger::{Vpn, VpnNumber};
use server_wire::{Message, OptionCode, Vss};

/// The VPNs that a query is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    /// One VPN. If it is not configured, it has no bindings.
    Vpn(VpnNumber),
    /// All VPNs (RFC 6926 section 6.2.9).
    All,
}

impl Scope {
    /// Only the global VPN.
    pub(crate) const GLOBAL: Scope = Scope::Vpn(VpnNumber::GLOBAL);

    /// Returns the VPNs in option 221 of a query. `None` if its type is not assigned. Sub-option
    /// 151 is ignored, because a requestor acts as a client here, and clients use the option (RFC
    /// 6607 section 5.2).
    // [B-21] Without the option, the query is only about the global VPN.
    pub(crate) fn from_message(message: &Message<'_>) -> Option<Scope> {
        Scope::from_vss(message.option(OptionCode::VSS))
    }

    /// Returns the VPNs in the VSS option of either family.
    pub(crate) fn from_vss(value: Option<&[u8]>) -> Option<Scope> {
        let Some(value) = value else { return Some(Scope::GLOBAL) };
        match Vss::decode(value).ok()? {
            Vss::Global => Some(Scope::GLOBAL),
            Vss::All => Some(Scope::All),
            Vss::Name(_) | Vss::VpnId(_) => Some(Scope::Vpn(Vpn::named(value.into()).number())),
            Vss::Unassigned { .. } => None,
        }
    }

    /// True if the query is about addresses of this VPN.
    pub(crate) fn holds(self, vpn: VpnNumber) -> bool {
        match self {
            Scope::Vpn(asked) => asked == vpn,
            Scope::All => true,
        }
    }
}
