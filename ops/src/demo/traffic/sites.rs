//! The simulated sites and the identities of their devices. `network.toml` and `network6.toml`
//! define the matching subnets.

use server_wire::v6::IaType;
use std::net::{Ipv4Addr, Ipv6Addr};

const PORTS_PER_SWITCH: usize = 48;
const OWNERS: [&str; 23] = [
    "amara", "ben", "carlos", "dana", "elif", "farid", "grace", "hana", "ivan", "jonas", "kenji",
    "lena", "maya", "noah", "olga", "priya", "quinn", "rosa", "sam", "tariq", "uma", "wei", "zoe",
];

/// A device model: its OUI, hostname pattern, vendor class, and the IAs that it requests.
#[derive(Clone, Copy)]
struct Model(u32, &'static str, Option<&'static str>, &'static [IaType]);

const IPV4_ONLY: &[IaType] = &[];
const HOST: &[IaType] = &[IaType::Address];
const ROUTER: &[IaType] = &IaType::ALL;

const DESKTOP: Model = Model(0xf8b156, "desktop-{id}", Some("MSFT 5.0"), HOST);
const LAPTOP: Model = Model(0xa4c3f0, "laptop-{owner}-{id}", Some("MSFT 5.0"), HOST);
const MACBOOK: Model = Model(0x3c22fb, "macbook-{owner}-{id}", None, HOST);
const IPHONE: Model = Model(0xf01898, "iphone-{owner}-{id}", None, HOST);
const GALAXY: Model = Model(0x8c71f8, "galaxy-{owner}-{id}", Some("android-dhcp-14"), IPV4_ONLY);
const PIXEL: Model = Model(0x3c5ab4, "pixel-{owner}-{id}", Some("android-dhcp-15"), IPV4_ONLY);
const NINTENDO: Model = Model(0x98b6e9, "nintendo-{id}", None, IPV4_ONLY);
const YEALINK: Model = Model(0x805ec0, "sip-t54w-{id}", Some("yealink"), IPV4_ONLY);
const POLYCOM: Model = Model(0x0004f2, "vvx450-{id}", Some("Polycom-VVX450"), IPV4_ONLY);
const FRITZBOX: Model = Model(0x3ca62f, "fritzbox-{id}", Some("dslforum.org"), ROUTER);
const ARCHER: Model = Model(0x50c7bf, "archer-ax55-{id}", Some("dslforum.org"), ROUTER);

/// One link behind a relay agent.
#[derive(Clone, Copy)]
pub(super) struct Site {
    /// Also part of the site's addresses.
    vlan: u8,
    /// The number of devices that are online after the warm-up.
    pub(super) online: usize,
    /// The MAC addresses and hostnames of the first devices, which have reservations.
    pub(super) reserved: &'static [([u8; 6], &'static str)],
    models: &'static [Model],
    /// The common prefixes of the remote IDs and the circuit IDs.
    switch: &'static str,
    port: &'static str,
    /// The link-address of the DHCPv6 relay agent, if the site has IPv6.
    pub(super) link_address: Option<Ipv6Addr>,
}

pub(super) static SITES: [Site; 5] = [
    Site {
        vlan: 20,
        online: 152,
        reserved: &[
            ([0x3c, 0xd9, 0x2b, 0x5e, 0x41, 0x0a], "printer-reception"),
            ([0x3c, 0xd9, 0x2b, 0x5e, 0x41, 0x0b], "printer-finance"),
            ([0x00, 0x40, 0x8c, 0x5e, 0x41, 0x0c], "camera-lobby"),
            ([0xb8, 0x27, 0xeb, 0x5e, 0x41, 0x0d], "signage-lobby"),
        ],
        models: &[DESKTOP, LAPTOP, MACBOOK],
        switch: "sw-office",
        port: "Gi1/0/",
        link_address: Some(router6(0x20)),
    },
    Site {
        vlan: 21,
        online: 400,
        reserved: &[],
        models: &[IPHONE, GALAXY, MACBOOK, PIXEL, LAPTOP],
        switch: "wlc-campus",
        port: "ap-",
        link_address: Some(router6(0x21)),
    },
    Site {
        vlan: 22,
        online: 221,
        reserved: &[],
        models: &[LAPTOP, MACBOOK, DESKTOP, NINTENDO],
        switch: "sw-dorm-north",
        port: "ge-0/0/",
        link_address: None,
    },
    Site {
        vlan: 23,
        online: 84,
        reserved: &[],
        models: &[YEALINK, POLYCOM],
        switch: "sw-voice",
        port: "Gi1/0/",
        link_address: None,
    },
    Site {
        vlan: 30,
        online: 210,
        reserved: &[],
        models: &[FRITZBOX, ARCHER],
        switch: "olt-east",
        port: "pon-1/1/",
        link_address: Some(router6(0x30)),
    },
];

const fn router6(subnet: u16) -> Ipv6Addr {
    Ipv6Addr::new(0x2001, 0xdb8, subnet, 0, 0, 0, 0, 1)
}

/// What a device and its relay agent tell the servers about it.
pub(super) struct Identity {
    pub(super) hardware: [u8; 6],
    pub(super) hostname: String,
    pub(super) vendor_class: Option<&'static str>,
    pub(super) ia_types: &'static [IaType],
    pub(super) circuit_id: String,
    pub(super) remote_id: String,
}

impl Site {
    pub(super) fn halved(self) -> Site {
        Site { online: self.online / 2, ..self }
    }

    pub(super) fn giaddr(&self) -> Ipv4Addr {
        Ipv4Addr::new(127, self.vlan, 0, 1)
    }

    /// Returns the number of devices, including offline ones. It is small enough that the pools
    /// raise no alert even if every release is lost.
    pub(super) fn devices(&self) -> usize {
        self.online + self.online / 32
    }

    /// Returns the identity of a device, which is the same in every run.
    pub(super) fn identity(&self, number: usize) -> Identity {
        let (switch, port) = (number / PORTS_PER_SWITCH + 1, number % PORTS_PER_SWITCH + 1);
        let circuit_id = format!("{}{port}", self.port);
        // Lease limits apply per remote ID, so each line has its own.
        let remote_id = format!("{}-{switch}:{port}", self.switch);
        let (hardware, hostname, vendor_class, ia_types) = match self.reserved.get(number) {
            Some(&(hardware, name)) => (hardware, name.to_owned(), None, IPV4_ONLY),
            None => {
                let Model(oui, name, class, ia_types) = self.models[number % self.models.len()];
                let name = name.replace("{owner}", OWNERS[number % OWNERS.len()]);
                let name = name.replace("{id}", &format!("{}{number:03}", self.vlan));
                (self.hardware(oui, number), name, class, ia_types)
            }
        };
        Identity { hardware, hostname, vendor_class, ia_types, circuit_id, remote_id }
    }

    fn hardware(&self, oui: u32, number: usize) -> [u8; 6] {
        // Multiplying by an odd number scatters the 24-bit serial numbers without collisions.
        let serial = (u32::from(self.vlan) << 16 | number as u32).wrapping_mul(0x9e_3779);
        let ([_, a, b, c], [_, d, e, f]) = (oui.to_be_bytes(), serial.to_be_bytes());
        [a, b, c, d, e, f]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::demo::network;
    use std::collections::BTreeSet;

    #[test]
    fn devices_have_unique_mac_addresses() {
        let all = SITES.iter().flat_map(|site| (0..site.devices()).map(|it| site.identity(it)));
        let unique: BTreeSet<_> = all.map(|identity| identity.hardware).collect();
        assert_eq!(unique.len(), SITES.iter().map(Site::devices).sum::<usize>());
    }

    #[test]
    fn every_site_has_a_subnet_that_stays_below_the_alert_threshold() {
        for has_ipv6 in [false, true] {
            let settings = ops_config::network("n.toml", &network(has_ipv6)).unwrap();
            for site in &SITES {
                let subnet = settings.subnets.iter().find(|it| it.relays == [site.giaddr()]);
                let size: u64 = subnet.unwrap().pools.iter().map(|pool| pool.size()).sum();
                assert!(site.devices() as u64 * 100 <= size * 95, "VLAN {}", site.vlan);
            }
        }
    }
}
