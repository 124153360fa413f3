//! A provider's network of 4,000 subnets, each behind its own relay agent. The benchmark and the
//! PGO training share it.

use std::net::Ipv4Addr;

use serde_json::{Value, json};

/// The number of subnets, and the generator's option `--giaddrs`.
pub const COUNT: u32 = 4_000;

const FIRST_SUBNET: Ipv4Addr = Ipv4Addr::new(10, 128, 0, 0);
/// The pools hold four million clients.
const PREFIX_LEN: u32 = 22;
const SUBNET_SIZE: u32 = 1 << (32 - PREFIX_LEN);

struct Subnet {
    prefix: String,
    pool: String,
    router: Ipv4Addr,
    relay: Ipv4Addr,
}

/// The generator's relay agents have consecutive addresses, so these lie outside the subnets.
fn subnets(first_relay: Ipv4Addr) -> impl Iterator<Item = Subnet> {
    (0..COUNT).map(move |number| {
        let host = |host| Ipv4Addr::from(FIRST_SUBNET.to_bits() + number * SUBNET_SIZE + host);
        Subnet {
            prefix: format!("{}/{PREFIX_LEN}", host(0)),
            pool: format!("{}-{}", host(2), host(SUBNET_SIZE - 2)),
            router: host(1),
            relay: Ipv4Addr::from(first_relay.to_bits() + number),
        }
    })
}

/// Returns the subnets as tables of network.toml.
pub fn network_toml(first_relay: Ipv4Addr) -> String {
    let table = |Subnet { prefix, pool, router, relay }| {
        format!(
            "\n[[subnet]]\nprefix = '{prefix}'\npools = ['{pool}']\nrelays = ['{relay}']\n\
             options = {{ routers = ['{router}'] }}\n"
        )
    };
    subnets(first_relay).map(table).collect()
}

/// Returns the subnets as the value of Kea's `subnet4`.
pub fn kea_json(first_relay: Ipv4Addr) -> String {
    let entry = |(id, subnet): (u32, Subnet)| {
        json!({
            "id": id,
            "subnet": subnet.prefix,
            "pools": [{ "pool": subnet.pool }],
            "relay": { "ip-addresses": [subnet.relay] },
            "option-data": [{ "name": "routers", "data": subnet.router }],
        })
    };
    Value::from_iter((1..).zip(subnets(first_relay)).map(entry)).to_string()
}
