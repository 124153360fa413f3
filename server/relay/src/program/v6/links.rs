//! The IPv6 addresses of the access interfaces.

use crate::program::links::Linking;
use crate::program::survey::Survey;
use crate::settings::{ConcentratorSettings, InterfaceIndex};
use crate::v6::agent::Link6;
use crate::v6::concentrator::V6;
use server_link::{Interface, Wanted};
use std::net::Ipv6Addr;

impl Linking for V6 {
    const WANTED: Wanted = Wanted::DhcpTraffic6;

    fn link(_: &ConcentratorSettings, survey: &Survey, interface: InterfaceIndex) -> Link6 {
        let addresses = survey.get(interface).into_iter().flat_map(|state| &state.addresses6);
        Link6 { addresses: addresses.map(|it| (it.address, it.prefix_len)).collect() }
    }

    fn reply_source(
        _: &ConcentratorSettings,
        _: InterfaceIndex,
        state: &Interface,
    ) -> Option<Ipv6Addr> {
        state.link_local()
    }

    fn came_up(_: &ConcentratorSettings, name: &str, address: Ipv6Addr) {
        tracing::info!(event = "interface6_up", interface = name, %address);
    }

    fn went_down(name: &str) {
        tracing::warn!(
            event = "interface6_down",
            interface = name,
            "DHCPv6 clients on this interface are not being served"
        );
    }
}
