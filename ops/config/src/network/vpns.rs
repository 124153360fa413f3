//! The names of VPNs in the file and the admin API: a text, or a VPN-ID of seven octets after "0x"
//! (RFC 2685).

use crate::value;
use ops_config_file::ConfigValue;
use replication_ledger::{Globals, Octets, Settings, Vpn, VpnAddress, VpnNumber};
use server_wire::Vss;
use std::cell::RefCell;
use std::collections::BTreeMap;
use thiserror::Error;

/// The longest VPN name in octets that fits into a sub-option with its type.
const NAME_LEN_MAX: usize = 254;
/// The sign before the number of a VPN whose name is unknown.
const NUMBER_MARK: char = '%';
/// The number of its digits.
const NUMBER_DIGITS: usize = 8;

/// Every VPN that the file has named so far, with the position of the first time.
#[derive(Default)]
pub(super) struct Vpns<'a>(RefCell<BTreeMap<VpnNumber, (Vpn, ConfigValue<'a>)>>);

impl<'a> Vpns<'a> {
    /// Parses the name of a VPN. Two names with one number are reported, because their addresses
    /// could not be distinguished.
    pub(super) fn read(&self, item: &ConfigValue<'a>) -> Option<Vpn> {
        let vpn = item.parse(vpn)?;
        let mut known = self.0.borrow_mut();
        let (first, place) =
            known.entry(vpn.number()).or_insert_with(|| (vpn.clone(), item.clone()));
        if *first != vpn {
            item.fail(format!(
                "the names of VPNs {} and {} (in {}) hash to the same internal ID ({:08x}); \
                 rename one of them",
                vpn_text(&vpn).unwrap_or_default(),
                vpn_text(first).unwrap_or_default(),
                place.path,
                vpn.number().0
            ));
        }
        Some(vpn)
    }

    /// Reports the VPNs without a subnet. Their names are probably misspelled.
    pub(super) fn check_used(&self, settings: &Settings) {
        for (number, (vpn, item)) in self.0.borrow().iter() {
            let mut pools = settings.ipv6.prefix_pools.iter();
            if settings.vpn(*number).or(settings.ipv6.vpn(*number)).is_none()
                && !pools.any(|pool| pool.vpn == *vpn)
            {
                let name = vpn_text(vpn).unwrap_or_default();
                item.fail(format!(
                    "no subnet is in VPN {name}; correct the name, or assign a \
                    subnet to this VPN with the `vpn` key"
                ));
            }
        }
    }
}

/// Parses the name of a VPN.
///
/// # Errors
/// The problem and how to correct it.
pub(super) fn vpn(text: &str) -> Result<Vpn, String> {
    let mut identifier = Vec::new();
    match text.strip_prefix("0x") {
        Some(digits) => {
            let octets = value::hex(digits)?;
            let id: &[u8; 7] = octets[..].try_into().map_err(|_| {
                format!("`{text}` is not a valid VPN-ID; a VPN-ID must be seven octets long")
            })?;
            Vss::VpnId(id).encode(&mut identifier);
        }
        None if text.is_empty() || !text.is_ascii() || text.len() > NAME_LEN_MAX => {
            return Err(format!(
                "`{text}` is not a valid VPN name; use 1 to {NAME_LEN_MAX} ASCII characters"
            ));
        }
        None => Vss::Name(text.as_bytes()).encode(&mut identifier),
    }
    Ok(Vpn::named(identifier.into()))
}

/// Returns the name that [`vpn`] parses. `None` for the global VPN.
pub fn vpn_text(vpn: &Vpn) -> Option<String> {
    vpn.identifier().map(|identifier| text_of(identifier, vpn.number()))
}

fn text_of(identifier: &[u8], number: VpnNumber) -> String {
    match Vss::decode(identifier) {
        Ok(Vss::Name(name)) => String::from_utf8_lossy(name).into_owned(),
        Ok(Vss::VpnId(id)) => format!("0x{}", Octets::from(&id[..])),
        // No other VPN can be configured.
        _ => numbered(number),
    }
}

/// Returns the name of the VPN with this number in the present or an earlier configuration, or else
/// the number. `None` for the global VPN.
pub fn vpn_of_number(globals: &Globals, number: VpnNumber) -> Option<String> {
    if number == VpnNumber::GLOBAL {
        return None;
    }
    let identifier = globals.vpn_identifier(number);
    Some(identifier.map_or_else(|| numbered(number), |octets| text_of(octets, number)))
}

/// Returns the number of the VPN that [`vpn_of_number`] shows in this form. An empty text is the
/// global one.
///
/// # Errors
/// No VPN of this name is or was configured.
pub fn number_of_vpn(globals: &Globals, text: &str) -> Result<VpnNumber, UnknownVpn> {
    if text.is_empty() {
        return Ok(VpnNumber::GLOBAL);
    }
    if let Ok(vpn) = vpn(text)
        && globals.vpn_identifier(vpn.number()) == vpn.identifier()
    {
        return Ok(vpn.number());
    }
    let number = text.strip_prefix(NUMBER_MARK).and_then(digits);
    // The number of an IPv6 space would lead IPv4 calls to its leases.
    let number = number.filter(|number| !globals.spaces.is_ipv6(*number));
    number.ok_or_else(|| UnknownVpn { text: text.to_owned() })
}

/// Parses an address in its VPN in the ledger's form.
///
/// # Errors
/// The problem, as a text for the operator.
pub fn vpn_address(text: &str) -> Result<VpnAddress, String> {
    let (ip, vpn) = match text.split_once(NUMBER_MARK) {
        None => (text, Some(VpnNumber::GLOBAL)),
        Some((ip, number)) => (ip, digits(number)),
    };
    let vpn = vpn.ok_or_else(|| {
        format!(
            "`{text}` has an invalid VPN suffix; expected eight \
        hexadecimal digits after `%`"
        )
    })?;
    value::address(ip).map(|ip| VpnAddress { vpn, ip })
}

fn digits(text: &str) -> Option<VpnNumber> {
    let all = text.len() == NUMBER_DIGITS && text.bytes().all(|digit| digit.is_ascii_hexdigit());
    all.then(|| u32::from_str_radix(text, 16).ok().map(VpnNumber)).flatten()
}

fn numbered(VpnNumber(number): VpnNumber) -> String {
    format!("{NUMBER_MARK}{number:08x}")
}

/// No VPN has this name.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("VPN {text} in the current configuration or any earlier one")]
pub struct UnknownVpn {
    text: String,
}

#[cfg(test)]
mod tests;
