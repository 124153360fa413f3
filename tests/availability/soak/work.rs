//! The routine work of an operator during the soak.

use std::net::Ipv4Addr;

use anyhow::{Result, ensure};
use tests::client::{Client, Relay};
use tests::lab::relay;
use tests::load::{AckTail, mac_of};
use tests::member::{MemberProcess, Role};
use tests::requestor::{Key, bulk_query};
use tests::site::status;
use tests::stream::{Connection, Framing};
use tests::wait;

use super::Soak;
use crate::fault::Fault;
use crate::{routers, stage};

/// A status code of RFC 6926.
const QUERY_TERMINATED: u8 = 2;

/// Many fewer addresses than the stories have, so that released ones are needed again.
const POOL: &str = "10.16.1.0-10.16.48.255";
const IDENTITIES: [&str; 3] = ["duid", "remote-id", "mac"];
/// The first client with a reservation, and its address, which is outside the pool.
const RESERVED: (u32, Ipv4Addr) = (0x0300_0000, Ipv4Addr::new(10, 16, 64, 1));

/// The work of an operator.
#[derive(Clone, Copy, Debug)]
enum Work {
    /// A member is drained, stopped and started.
    Restart,
    /// The same, and it is of the next release when it comes back.
    Upgrade,
    /// An option changes, and so does the identity of DHCPv6 clients.
    Configure,
    /// A new reservation takes the place of the last one.
    Reserve,
    /// The delegated length changes, and a server is partitioned from the others.
    Renumber,
    Backup,
    /// Another server leads.
    Transfer,
    /// A concentrator reads all leases.
    Bulk,
}

const WORKS: [Work; 9] = [
    Work::Restart,
    Work::Upgrade,
    Work::Upgrade,
    Work::Configure,
    Work::Reserve,
    Work::Renumber,
    Work::Backup,
    Work::Transfer,
    Work::Bulk,
];

/// The parts of the configuration that the operator changes.
pub(super) struct Network {
    /// The last octet of the IPv4 router.
    router: usize,
    /// The lengths that the prefix pool delegates in turn. The present one is first.
    lengths: [u8; 3],
    identity: &'static str,
    /// The number of the present reservation.
    reservation: u32,
}

impl Default for Network {
    fn default() -> Self {
        Network { router: 1, lengths: [56, 60, 58], identity: IDENTITIES[0], reservation: 0 }
    }
}

impl Network {
    pub(super) fn length(&self) -> u8 {
        self.lengths[0]
    }

    /// Returns the client of the reservation, and its address.
    fn reserved(&self) -> (u32, Ipv4Addr) {
        (RESERVED.0 + self.reservation, (RESERVED.1.to_bits() + self.reservation).into())
    }

    pub(super) fn text(&self) -> String {
        let (client, address) = self.reserved();
        let mac = mac_of(client).map(|octet| format!("{octet:02x}")).join(":");
        let reservation = format!("[[subnet.reservation]]\nmac = '{mac}'\naddress = '{address}'\n");
        let ipv4 = stage::NETWORK
            .replace("10.16.1.0-10.31.255.0", POOL)
            .replace("\"10.16.0.1\"", &format!("\"10.16.0.{}\"", self.router))
            .replace("permitted = [", "permitted = ['2001:db8:ff::/64', ")
            .replace("[leasequery]", &(reservation + "[leasequery]"));
        let ipv6 = routers::network(self.length());
        format!("{ipv4}{ipv6}clients.identify_by = '{}'\n", self.identity)
    }
}

impl Soak {
    pub(super) fn work(&mut self, beside: &str) -> Result<()> {
        let work = self.random.pick(&WORKS);
        let places = 0..self.releases.len();
        let place = match work {
            // The oldest one, so that no release is two ahead of another.
            Work::Upgrade => places.min_by_key(|place| self.releases[*place]).unwrap_or(0),
            _ => self.random.below(places.len()),
        };
        let name = self.stage.cluster.members[place].name.clone();
        self.note(&format!("{work:?}, {name}{beside}"));
        match work {
            Work::Restart => self.restart(place),
            Work::Upgrade => {
                self.set_release(place, self.releases[place] + 1);
                self.restart(place)
            }
            Work::Configure => {
                self.network.router = 1 + self.random.below(250);
                self.network.identity = self.random.pick(&IDENTITIES);
                let cluster = &self.stage.cluster;
                self.routers().change_identity(|| {
                    cluster.apply(&self.network.text())?;
                    cluster.wait_level()
                })
            }
            Work::Reserve => self.reserve(),
            Work::Renumber => self.renumber(),
            Work::Backup => self.back_up(),
            Work::Transfer => {
                let id = self.server().id;
                let server = &self.stage.cluster.members[id as usize - 1];
                let id = self.stage.member_id(id).to_string();
                wait::success(|| server.succeed(&["cluster", "transfer", "--to", &id]).map(drop))
            }
            Work::Bulk => {
                let server = self.server().addresses.leasequery;
                let read = || {
                    let mut connection =
                        Connection::open_from(*relay(2).ip(), server, Framing::Two)?;
                    connection.exchange(&bulk_query(&Key::All))
                };
                // A connection may lose its place to a new one.
                let clients = self.stage.lab.clients();
                let messages = wait::until("all leases", wait::TIMEOUT, || clients.run(read).ok())?;
                // After a loss of data, a server lists only its leases, and says that it may lack some.
                let last = messages.last().and_then(status);
                let least = match last {
                    Some((QUERY_TERMINATED, _)) if self.has_lost_data => 1,
                    _ => 48 * 256,
                };
                ensure!(
                    messages.len() > least,
                    "{} messages, ending with {last:?}",
                    messages.len()
                );
                Ok(())
            }
        }
    }

    /// Takes effect with the member's next start.
    pub(super) fn set_release(&mut self, place: usize, release: u64) {
        self.releases[place] = release;
        let member = &mut self.stage.cluster.members[place];
        member.set_environment("LEASEHOLD_PRETEND_VERSION", &release.to_string());
    }

    fn reserve(&mut self) -> Result<()> {
        self.network.reservation += 1;
        self.stage.cluster.apply(&self.network.text())?;
        let ((client, address), server) = (self.network.reserved(), self.server().addresses.dhcp);
        // The server may offer an address of the pool until it has applied the change.
        self.stage.cluster.wait_level()?;
        let obtain = || Client::new(client).obtain_oddly(&Relay::bind(relay(4), server)?);
        let given = self.stage.lab.clients().run(obtain)?.yiaddr;
        ensure!(given == address, "the client of {address} got {given}");
        Ok(())
    }

    /// The second server delegates the old length alone, while the majority delegates the new one.
    /// A pair has no majority then, so it is partitioned just after the change.
    fn renumber(&mut self) -> Result<()> {
        self.routers().expect_length(None);
        self.network.lengths.rotate_left(1);
        let hold = self.draw_hold();
        let (network, stage) = (self.network.text(), &mut self.stage);
        if !stage.shape.outvotes_one() {
            stage.cluster.apply(&network)?;
        }
        Fault::Split.strike(&stage.lab, &mut stage.cluster, 2)?;
        stage.isolated(2)?;
        if stage.shape.outvotes_one() {
            stage.cluster.apply(&network)?;
        }
        wait::hold(hold);
        Fault::Split.heal(&stage.lab, &mut stage.cluster, 2)?;
        self.is_healthy()?;
        self.routers().expect_length(Some(self.network.length()));
        // Each server must have prefixes of the new length before the next fault.
        self.stage.servers_but(0).try_for_each(|server| self.routers().served(Some(server.id)))
    }

    /// A server that the random numbers choose.
    pub(super) fn server(&mut self) -> &MemberProcess {
        let members = &self.stage.cluster.members;
        let servers = members.iter().filter(|member| member.role == Role::Server).count();
        &members[self.random.below(servers)]
    }

    fn restart(&mut self, place: usize) -> Result<()> {
        let cluster = &mut self.stage.cluster;
        let id = cluster.members[place].id.to_string();
        let is_server = cluster.members[place].role == Role::Server;
        if is_server {
            // The hostile clients' relay agent sends to one server only.
            let drain = ["cluster", "drain", "--force"];
            wait::success(|| cluster.members[place].succeed(&drain).map(drop))?;
        }
        let status = cluster.members[place].stop()?;
        ensure!(status.success(), "m{id} ended with {status}");
        self.stage.served(&AckTail::at_end(&self.stage.acks()), None)?;
        let cluster = &mut self.stage.cluster;
        cluster.members[place].start()?;
        cluster.wait_ready()?;
        if is_server {
            wait::success(|| cluster.members[place].succeed(&["cluster", "undrain"]).map(drop))?;
        }
        Ok(())
    }
}
