//! `[admin.kea]` in member.toml.

use crate::edit::Family;
use crate::value;
use ops_config_file::Section;
use std::net::SocketAddr;

/// The settings of the Kea API.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeaConfig {
    /// Its address.
    pub listen: SocketAddr,
    /// The release that the replies follow.
    pub version: KeaVersion,
    /// The family for requests that name none in their path, their `service` or their command.
    pub default_service: Option<Family>,
}

/// A release of Kea.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum KeaVersion {
    /// Kea 2.2. It is the default, because configurations for Leasehold 0.3.0 rely on it.
    #[default]
    V2_2,
    /// Kea 3.2.
    V3_2,
}

pub(crate) fn read(mut section: Section<'_>) -> Option<KeaConfig> {
    let listen = section.need("listen", "add a setting such as listen = \"127.0.0.1:8000\"");
    let version = section.take("version").map_or(Some(KeaVersion::default()), |item| {
        item.parse(|text| match text {
            "2.2" => Ok(KeaVersion::V2_2),
            "3.2" => Ok(KeaVersion::V3_2),
            _ => Err(format!("`{text}` is not a supported Kea version; use \"3.2\" or \"2.2\"")),
        })
    });
    let default_service = section.take("default_service").and_then(|item| {
        item.parse(|text| match text {
            _ if version == Some(KeaVersion::V2_2) => {
                Err("this setting has no effect without version = \"3.2\"; add that".to_owned())
            }
            "dhcp4" => Ok(Family::Ipv4),
            "dhcp6" => Ok(Family::Ipv6),
            _ => Err(format!("`{text}` is not a valid service; use \"dhcp4\" or \"dhcp6\"")),
        })
    });
    section.finish();
    Some(KeaConfig { listen: listen?.parse(value::socket)?, version: version?, default_service })
}
