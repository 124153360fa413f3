//! Runs in which IPv4 addresses belong to ports, while devices are replaced, move and move back.
//!
//! Each client is one device on its own port. A device that is unplugged stops using its addresses,
//! and asks for them again wherever it is plugged in next. A running device answers probes. With
//! that, no address may have two holders under any fault. The stories break one of these
//! assumptions, and check that the cluster shows a conflict.

use crate::leased::Leased;
use crate::members::Waiter;
use crate::oracle::{VPNS_LEN, number_of};
use crate::packets::Sent;
use crate::world::{World, trace};
use replication_ledger::{
    BindingState, Command, IdentifyBy4, LeaseKey, LedgerView, Reservation, ReservationKey, Settings,
};
use replication_member::Proposer;

/// The position of the global VPN, which is the only one with probes.
const GLOBAL: usize = 0;
/// The port of the stories. Every run has its client, and no MAC reservation is for that client.
const PORT: u8 = 3;

/// What the operator has declared about the ports.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Declaration {
    /// All addresses belong to ports.
    Pools,
    /// The addresses that are reserved for ports pass to new devices.
    Reservations,
    /// Nothing. Only a vacated port's reserved address is freed early.
    Nothing,
}

/// A scripted run in which a device ignores probes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PortStory {
    /// A second device runs on a port, also while a server is cut off.
    TwoDevicesOnOnePort,
    /// A device takes another port's address, and keeps using that of its old port.
    MovedDeviceIgnoresProbes,
}

impl PortStory {
    pub(crate) const ALL: [PortStory; 2] =
        [PortStory::TwoDevicesOnOnePort, PortStory::MovedDeviceIgnoresProbes];
}

impl Declaration {
    pub(crate) fn of(seed: u64, story: Option<PortStory>) -> Declaration {
        use Declaration::*;
        match story {
            None => [Pools, Pools, Reservations, Nothing][(seed % 4) as usize],
            Some(PortStory::TwoDevicesOnOnePort) => [Pools, Reservations][(seed % 2) as usize],
            Some(PortStory::MovedDeviceIgnoresProbes) => Nothing,
        }
    }

    /// Unless pool addresses belong to ports, it also reserves an address for [`PORT`].
    pub(crate) fn apply(self, settings: &mut Settings) {
        for subnet in &mut settings.subnets {
            if self == Declaration::Pools {
                subnet.clients.identify_by = IdentifyBy4::CircuitId;
            } else {
                let key = ReservationKey::CircuitId([PORT][..].into());
                subnet.reservations.push(Reservation::new(key, [10, 0, 0, 10].into()));
            }
            for reservation in &mut subnet.reservations {
                reservation.allows_transfer =
                    self == Declaration::Reservations && reservation.key.names_line(&[]);
            }
        }
    }
}

impl World {
    /// Puts each client on its own port. It does nothing in a run with an older format.
    pub(crate) fn begin_ports(&mut self, declaration: Declaration) {
        if self.version < IdentifyBy4::SINCE {
            return;
        }
        self.begin_history();
        (self.ports, self.healed) = (Some(declaration), true);
        for (number, client) in self.clients.iter_mut().enumerate() {
            client.circuit = number as u8;
            self.oracle.ports.insert(client.key.clone(), client.circuit);
        }
        self.configure(self.leader_now().expect("nothing has failed yet"), 0);
        (0..2).for_each(|_| self.quiet_second());
        self.healed = false;
    }

    /// Exchanges the ports of two devices. Each may then ask any server for its old address.
    pub(crate) fn swap_any_ports(&mut self) {
        if self.ports.is_none() {
            return;
        }
        // Few devices move, so that they often move back.
        let devices = [self.draws.below(3), self.draws.below(4)];
        let ports = devices.map(|device| self.clients[device].circuit);
        let vpn = self.any_vpn();
        let old = devices.map(|device| self.address_of_device(device, vpn));
        self.plug(devices[0], ports[1]);
        self.plug(devices[1], ports[0]);
        self.now += 1;
        for (device, old) in devices.into_iter().zip(old) {
            let Some(me) = self.any_awake() else { return };
            let number = self.nodes[me].standing.number;
            if let Some(old) = old.filter(|_| self.draws.one_in(2)) {
                self.exchange(me, number, (device, vpn), Sent::InitReboot(old.ip));
            }
            self.exchange(me, number, (device, vpn), Sent::Discover);
        }
    }

    fn plug(&mut self, device: usize, port: u8) {
        trace!(self, "client {device} is plugged into port {port}");
        let key = self.clients[device].key.clone();
        for vpn in 0..VPNS_LEN {
            while let Some(lease) = self.oracle.held_by(&key, vpn, self.now) {
                self.oracle.given_up(lease, &key, self.now);
            }
            self.clients[device].gave_up_at[vpn] = self.now;
        }
        self.clients[device].circuit = port;
        self.oracle.ports.insert(key, port);
    }

    fn address_of_device(&self, device: usize, vpn: usize) -> Option<LeaseKey> {
        self.oracle.held_by(&self.clients[device].key, vpn, self.now)?.ipv4()
    }

    /// True if a running device answers a probe of this address.
    pub(crate) fn answers_probe(&self, address: LeaseKey) -> bool {
        let holder = self.oracle.newest(number_of(Leased::V4(address)), self.now);
        self.ports.is_some() && holder.is_some()
    }

    /// Proposes the end of a lease whose device has left it.
    pub(crate) fn end_left_lease(&mut self, me: usize, end: Command) {
        self.counts.vacated_ports += 1;
        let proposer = Proposer::Client(self.nodes[me].standing.number);
        self.propose_as(me, proposer, vec![end], Waiter::Nobody);
    }

    /// Returns `None` if earlier faults keep the story from reaching its conflict.
    pub(crate) fn play_port_story(&mut self, story: PortStory) -> Option<()> {
        self.ports?;
        let me = self.any_server()?;
        let (old, new) = (usize::from(PORT), usize::from(PORT) - 1);
        let other_port = self.clients[new].circuit;
        let played = self.undisturbed(|world| match story {
            PortStory::TwoDevicesOnOnePort => world.two_devices_on_one_port(me, old, new),
            PortStory::MovedDeviceIgnoresProbes => world.moved_device_ignores_probes(me, old, new),
        });
        self.plug(old, PORT);
        self.plug(new, other_port);
        played
    }

    // proves [AV-Q16] [AV-W4]
    fn two_devices_on_one_port(&mut self, me: usize, old: usize, new: usize) -> Option<()> {
        let address = self.start_device(me, old)?;
        let promise_end = self.oracle.newest(number_of(Leased::V4(address)), self.now)?.over;
        // While the first device answers, the oracle would catch a transfer.
        self.plug(new, PORT);
        self.start_device(me, new);
        let away = self.outvotable_follower().map(|(away, _)| away).filter(|away| *away != me);
        if let Some(away) = away {
            self.cut_off(away);
            (0..6).for_each(|_| self.quiet_second());
            let lost = self.nodes[me].table.globals().members.get(&self.nodes[away].id)?.lost;
            self.ignore_probes(old, address);
            self.plug(new, PORT);
            if self.start_device(me, new) == Some(address) && lost.is_some() {
                self.fail(format!("{address} is transferred while member {away} may renew it"));
            }
            self.mend_all();
            self.await_merge(me, away)?;
        }
        // The second device would keep the address that it has got, so a third one takes over.
        self.ignore_probes(old, address);
        self.plug(new, self.clients.len() as u8);
        let third = new - 1;
        let own_port = self.clients[third].circuit;
        self.plug(third, PORT);
        let played = self.take_over_and_renew(me, (old, third), address, promise_end);
        self.plug(third, own_port);
        played
    }

    // proves [AV-Q16] [AV-W4] [AV-Q4]
    fn moved_device_ignores_probes(&mut self, me: usize, old: usize, new: usize) -> Option<()> {
        let address = self.start_device(me, old)?;
        let promise_end = self.oracle.newest(number_of(Leased::V4(address)), self.now)?.over;
        let other_port = self.clients[new].circuit;
        self.plug(old, other_port);
        self.start_device(me, old).filter(|moved| *moved != address)?;
        self.plug(new, PORT);
        self.start_device(me, new);
        (0..3).for_each(|_| self.quiet_second());
        self.take_over_and_renew(me, (old, new), address, promise_end)
    }

    /// Lets the new device get the address, and the old one renew it.
    fn take_over_and_renew(
        &mut self,
        me: usize,
        (old, new): (usize, usize),
        address: LeaseKey,
        promise_end: i64,
    ) -> Option<()> {
        let old_key = self.clients[old].key.clone();
        self.start_device(me, new).filter(|taken| *taken == address)?;
        let globals = self.nodes[me].table.globals();
        (promise_end > self.now + 10_000 && !globals.has_open_conflict(address)).then_some(())?;
        let conflicts = globals.conflicts;
        for _ in 0..2 {
            let number = self.nodes[me].standing.number;
            self.exchange(me, number, (old, GLOBAL), Sent::Rebinding(address.ip));
            self.quiet_second();
        }
        self.nodes[me].standing_now(self.now).1.commits().then_some(())?;
        let globals = self.nodes[me].table.globals();
        let shown = globals.conflict_events.back().map(|shown| (shown.address, &shown.client));
        if globals.conflicts != conflicts + 1 || shown != Some((address, &old_key)) {
            self.fail(format!("member {me} does not show one conflict at {address}"));
        }
        self.counts.port_conflicts += 1;
        Some(())
    }

    /// Returns the address that the device gets at this server, if the server has committed it.
    fn start_device(&mut self, me: usize, device: usize) -> Option<LeaseKey> {
        self.quiet_second();
        self.client_starts(me, device, GLOBAL);
        (0..2).for_each(|_| self.quiet_second());
        let address = self.address_of_device(device, GLOBAL)?;
        let lease = self.nodes[me].table.binding(address)?;
        let is_committed =
            lease.state == BindingState::Active && lease.client == self.clients[device].key;
        is_committed.then_some(address)
    }

    /// Hides a running device from probes and from the oracle.
    fn ignore_probes(&mut self, device: usize, address: LeaseKey) {
        self.oracle.given_up(Leased::V4(address), &self.clients[device].key, self.now);
    }
}
