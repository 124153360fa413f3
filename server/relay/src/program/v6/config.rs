//! Reads the keys of relay.toml for IPv6.

use crate::program::config::guard_mode;
use crate::settings::{AccessInterface6, GuardMode};
use ops_config_file::Section;
use server_guard::Ipv6Prefix;
use server_wire::v6::PORT_SERVER;
use std::net::{Ipv6Addr, SocketAddrV6};

/// Parses the address of a server. The default port is 547.
pub(crate) fn server(text: &str) -> Result<SocketAddrV6, String> {
    let (address, port) = match text.parse::<SocketAddrV6>() {
        Ok(server) => (global(&server.ip().to_string())?, server.port()),
        Err(_) => (global(text)?, PORT_SERVER),
    };
    Ok(SocketAddrV6::new(address, port, 0, 0))
}

fn global(text: &str) -> Result<Ipv6Addr, String> {
    let is_global = |it: &Ipv6Addr| {
        !it.is_unspecified()
            && !it.is_multicast()
            && !it.is_unicast_link_local()
            && it.to_ipv4_mapped().is_none()
    };
    text.parse().ok().filter(is_global).ok_or_else(|| {
        format!("`{text}` is not a global IPv6 address; use an address such as \"2001:db8::1\"")
    })
}

/// Reads the keys of an `[[interface]]`. `guard` is its mode for IPv4, if the file names one.
pub(crate) fn read_interface(
    section: &mut Section<'_>,
    networks: Vec<Ipv6Prefix>,
    guard: Option<GuardMode>,
    lacks_servers: bool,
) -> AccessInterface6 {
    let mut take = |key| {
        let item = section.take(key)?;
        if lacks_servers {
            item.fail("requires an IPv6 address in relay.servers");
        }
        Some(item)
    };
    // The bounds are those of 32 bits.
    let mut limit = |key| take(key)?.integer(0..=u32::MAX.into()).map(|max| max as u32);
    let default = AccessInterface6::default();
    let default_guard = guard.filter(|mode| *mode == GuardMode::Off).unwrap_or(default.guard);
    AccessInterface6 {
        prefixes_max: limit("prefixes_max").unwrap_or(default.prefixes_max),
        prefixes_per_client: limit("prefixes_per_client").unwrap_or(default.prefixes_per_client),
        guard: take("guard6").and_then(|item| item.parse(guard_mode)).unwrap_or(default_guard),
        link_address: take("link_address").and_then(|item| item.parse(global)),
        slaac: take("slaac").and_then(|item| item.boolean()).unwrap_or(default.slaac),
        networks,
    }
}
