//! A provisioning tool replaces a machine through the Kea API, and the new one gets the address.

use std::net::SocketAddrV4;

use anyhow::{Result, ensure};
use serde_json::{Value, json};
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK, NETWORK6};
use tests::member::free_tcp_port;
use tests::packet::Packet;
use tests::wait::{self, TIMEOUT};

#[derive(Clone, Copy, Debug)]
enum Step {
    DeleteLease,
    DeleteReservation,
    AddReservation,
}

use Step::{AddReservation, DeleteLease, DeleteReservation};

/// As in Kea, an address cannot be reserved twice, so the old reservation goes before the new one.
const ORDERS: [[Step; 3]; 3] = [
    [DeleteLease, DeleteReservation, AddReservation],
    [DeleteReservation, DeleteLease, AddReservation],
    [DeleteReservation, AddReservation, DeleteLease],
];

/// What is reserved for a machine.
#[derive(Clone, Debug)]
enum Reserved {
    Ipv4(String),
    Ipv6 { address: String, prefix: String },
}

impl Reserved {
    /// Returns one reservation of each family, inside or outside the pools.
    fn pair(number: u32, is_in_pool: bool) -> [Reserved; 2] {
        let [ipv4, ipv6, prefix] = if is_in_pool { [17, 1, 110] } else { [16, 2, 900] };
        [
            Reserved::Ipv4(format!("10.{ipv4}.0.{number}")),
            Reserved::Ipv6 {
                address: format!("2001:db8:1::{ipv6}:{number}"),
                prefix: format!("2001:db8:{prefix}:{number}00::"),
            },
        ]
    }
}

/// Two servers and a witness.
struct Site {
    cluster: Cluster,
    ports: Vec<SocketAddrV4>,
}

impl Site {
    fn start() -> Result<Site> {
        let mut cluster = Cluster::unformed(2, true)?;
        let mut ports = Vec::new();
        for server in &mut cluster.members[..2] {
            server.serve_ipv6()?;
            let listen = free_tcp_port(*server.addresses.admin.ip())?;
            server.extend_config(&format!("[admin.kea]\nlisten = \"{listen}\"\n"))?;
            ports.push(listen);
        }
        let ipv6 = NETWORK6.replace("[\"2001:db8:1::/64\"]", "[\"2001:db8:1::1:0/112\"]");
        Ok(Site { cluster: cluster.started(&format!("{NETWORK}{ipv6}"))?, ports })
    }

    /// Sends a command that must succeed, and returns the text of its reply.
    fn send(&self, server: usize, family: u8, command: &str, arguments: Value) -> Result<String> {
        let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
        let request = agent
            .post(format!("http://{}/dhcp{family}", self.ports[server]))
            .header("authorization", self.cluster.members[server].authorization()?);
        let body = json!({"command": command, "arguments": arguments});
        let replies: Value = request.send_json(&body)?.body_mut().read_json()?;
        ensure!(replies[0]["result"] == 0, "{body}: {replies}");
        Ok(replies[0]["text"].to_string())
    }

    fn take_step(
        &self,
        server: usize,
        step: Step,
        reserved: &Reserved,
        client: u32,
    ) -> Result<String> {
        let mac = Client::new(client).mac.map(|octet| format!("{octet:02x}")).join(":");
        let (family, address) = match reserved {
            Reserved::Ipv4(address) => (4, address),
            Reserved::Ipv6 { address, .. } => (6, address),
        };
        let send = |command: &str, arguments| self.send(server, family, command, arguments);
        match (step, reserved) {
            (DeleteLease, Reserved::Ipv4(_)) => send("lease4-del", json!({"ip-address": address})),
            (DeleteLease, Reserved::Ipv6 { prefix, .. }) => {
                send("lease6-del", json!({"ip-address": address}))?;
                send("lease6-del", json!({"ip-address": prefix, "type": "IA_PD"}))
            }
            (DeleteReservation, _) => {
                send("reservation-del", json!({"subnet-id": 1, "ip-address": address}))
            }
            (AddReservation, Reserved::Ipv4(_)) => {
                let fields = json!({"subnet-id": 1, "hw-address": mac, "ip-address": address});
                send("reservation-add", json!({"reservation": fields}))
            }
            (AddReservation, Reserved::Ipv6 { prefix, .. }) => {
                let fields = json!({
                    "subnet-id": 1,
                    "duid": format!("00:03:00:01:{mac}"),
                    "ip-addresses": [address],
                    "prefixes": [format!("{prefix}/56")],
                });
                send("reservation-add", json!({"reservation": fields}))
            }
        }
    }

    /// Returns how many of the reserved addresses and prefixes the server's first offer has.
    fn offered(&self, server: usize, reserved: &Reserved, client: u32) -> Result<usize> {
        Ok(match reserved {
            Reserved::Ipv4(address) => {
                // With `secs`, a server also answers for the other one's hash buckets.
                let discover = Packet { secs: 60, ..Client::new(client).discover() };
                let offer = self.cluster.relay(1, server)?.exchange(&discover, TIMEOUT)?;
                usize::from(offer.yiaddr.to_string() == *address)
            }
            Reserved::Ipv6 { address, prefix } => {
                let solicit = Client6::new(client).solicit();
                let leases = self.cluster.relay6(server)?.exchange(&solicit, TIMEOUT)?.leases();
                let is_reserved = |lease: &&String| {
                    lease.split('/').next().is_some_and(|start| start == address || start == prefix)
                };
                leases.iter().filter(is_reserved).count()
            }
        })
    }

    /// Checks that the first offer has all that is reserved, and accepts it.
    fn boot(&self, server: usize, reserved: &Reserved, client: u32) -> Result<()> {
        let offered = self.offered(server, reserved, client)?;
        match reserved {
            Reserved::Ipv4(address) => {
                let ack = Client::new(client).obtain(&self.cluster.relay(1, server)?)?;
                ensure!(offered == 1 && ack.yiaddr.to_string() == *address, "not {reserved:?}");
            }
            Reserved::Ipv6 { .. } => {
                ensure!(offered == 2, "{offered} of {reserved:?}");
                Client6::new(client).obtain(&self.cluster.relay6(server)?)?;
            }
        }
        Ok(())
    }

    fn install(&self, server: usize, reserved: &Reserved, client: u32) -> Result<()> {
        self.take_step(server, AddReservation, reserved, client)?;
        self.boot(1 - server, reserved, client)?;
        self.cluster.wait_level()
    }
}

#[test]
fn the_new_machine_gets_the_address_as_soon_as_the_last_step_returns() -> Result<()> {
    let site = Site::start()?;
    let cases = ORDERS.into_iter().flat_map(|order| [(order, true), (order, false)]);
    for (number, (order, is_in_pool)) in (10..).zip(cases) {
        let server = number as usize % 2;
        for reserved in Reserved::pair(number, is_in_pool) {
            site.install(server, &reserved, number)?;
            let mut text = String::new();
            for step in order {
                text = site.take_step(server, step, &reserved, 100 + number)?;
            }
            ensure!(!text.contains("Warning"), "{order:?}: {text}");
            site.boot(1 - server, &reserved, 100 + number)?;
        }
    }
    Ok(())
}

#[test]
fn without_a_deletion_the_address_stays_held() -> Result<()> {
    let site = Site::start()?;
    for reserved in Reserved::pair(10, true) {
        site.install(0, &reserved, 1)?;
        site.take_step(0, DeleteReservation, &reserved, 2)?;
        let text = site.take_step(0, AddReservation, &reserved, 2)?;
        ensure!(text.contains("not yet in effect: another client"), "{text}");
        assert_eq!(site.offered(0, &reserved, 2)?, 0);
    }
    Ok(())
}

#[test]
fn a_deletion_does_not_shorten_the_wait_for_an_unreachable_server() -> Result<()> {
    let mut site = Site::start()?;
    site.cluster.members[0].succeed(&["cluster", "transfer", "--to", "1"])?;
    let reservations = (10..).zip(ORDERS).flat_map(|(number, order)| {
        Reserved::pair(number, false).map(|reserved| (number, order, reserved))
    });
    let reservations = Vec::from_iter(reservations);
    for (number, _, reserved) in &reservations {
        site.install(0, reserved, *number)?;
    }
    site.cluster.members[1].kill()?;
    for (number, order, reserved) in &reservations {
        let mut text = String::new();
        for step in order {
            text = site.take_step(0, *step, reserved, 100 + number)?;
        }
        ensure!(text.contains("because m2 is unavailable"), "{order:?}: {text}");
        assert_eq!(site.offered(0, reserved, 100 + number)?, 0, "{order:?}");
    }
    site.cluster.members[1].start()?;
    for (number, _, reserved) in &reservations {
        wait::until("the reserved address", TIMEOUT, || {
            site.offered(0, reserved, 100 + number).ok().filter(|count| *count > 0)
        })?;
    }
    Ok(())
}
