//! A relay agent on loopback, which forwards the messages of a site's clients to every server.

use super::client::Client;
use super::protocol::{Protocol, Received};
use super::schedule::Event;
use super::sites::{Identity, Site};
use crate::demo::message4::DATAGRAM_LEN;
use anyhow::{Context, Result};
use std::net::{IpAddr, SocketAddr, UdpSocket};
use std::time::Instant;

pub(super) struct RelayAgent<P: Protocol> {
    protocol: P,
    socket: UdpSocket,
    servers: Vec<SocketAddr>,
    devices: Vec<(Identity, Client<P::Lease>)>,
}

impl<P: Protocol> RelayAgent<P> {
    pub(super) fn bind(
        protocol: P,
        address: IpAddr,
        servers: &[impl Into<SocketAddr> + Copy],
        site: &Site,
    ) -> Result<RelayAgent<P>> {
        let socket = UdpSocket::bind((address, 0))
            .with_context(|| format!("the simulated relay agent cannot listen on {address}"))?;
        socket.set_nonblocking(true)?;
        let servers = servers.iter().map(|&server| server.into()).collect();
        let devices = (0..site.devices()).map(|it| (site.identity(it), Client::new())).collect();
        Ok(RelayAgent { protocol, socket, servers, devices })
    }

    /// Delivers the replies that have arrived, applies the event, and sends what is due.
    pub(super) fn advance(&mut self, event: Option<(usize, Event)>, now: Instant) -> Result<()> {
        self.receive(now);
        if let Some((number, event)) = event
            && let Some((identity, client)) = self.devices.get_mut(number)
            && P::is_used_by(identity)
        {
            client.begin(event, now);
        }
        self.send(now)
    }

    fn receive(&mut self, now: Instant) {
        let mut datagram = [0; DATAGRAM_LEN];
        while let Ok(len) = self.socket.recv(&mut datagram) {
            if let Some(Received { number, serial, reply }) = P::decode(&datagram[..len])
                && let Some((_, client)) = self.devices.get_mut(usize::from(number))
            {
                client.receive(serial, reply, now);
            }
        }
    }

    fn send(&mut self, now: Instant) -> Result<()> {
        for (number, (identity, client)) in (0..).zip(&mut self.devices) {
            let Some(transmission) = client.poll(now) else { continue };
            let datagram = self.protocol.encode(number, identity, transmission)?;
            for server in &self.servers {
                // A server that is down must not keep the message from the other one.
                let _ = self.socket.send_to(&datagram, server);
            }
        }
        Ok(())
    }
}
