//! The servers run on loopback, with logs whose syncs last until the test ends them.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;

use super::*;
use crate::client::Client;
use crate::load::packet::{BUF, Reply, kind};

/// The time that a faulty server gets to send a premature reply.
const SILENCE: Duration = Duration::from_millis(100);

struct Server {
    address: SocketAddr,
    syncing: Receiver<Vec<u8>>,
    end_sync: Sender<()>,
    stop: Arc<AtomicBool>,
}

impl Server {
    fn start(role: Role) -> Result<Server> {
        let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?;
        let ((begin_sync, syncing), (end_sync, synced)) = (channel(), channel());
        let stop = Arc::new(AtomicBool::new(false));
        let server = Server { address: socket.local_addr()?, syncing, end_sync, stop };
        let append = move |records: &[u8]| {
            begin_sync.send(records.to_vec())?;
            Ok(synced.recv()?)
        };
        let stop = Arc::clone(&server.stop);
        thread::spawn(move || serve(role, socket, append, &stop));
        Ok(server)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}

fn start_pair() -> Result<[Server; 2]> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let follower = TcpStream::connect(listener.local_addr()?)?;
    Ok([
        Server::start(Role::Leader(listener.accept()?.0))?,
        Server::start(Role::Follower(follower))?,
    ])
}

/// A relay agent that forwards to all servers.
struct Relay<'a> {
    socket: UdpSocket,
    servers: &'a [Server],
}

impl<'a> Relay<'a> {
    fn new(servers: &'a [Server]) -> Result<Self> {
        Ok(Relay { socket: UdpSocket::bind((Ipv4Addr::LOCALHOST, 0))?, servers })
    }

    fn request(&self, client: u32) -> Result<()> {
        let mut request = Client::new(client).discover().encode_unpadded();
        request.truncate(240);
        request[24..28].copy_from_slice(&Ipv4Addr::LOCALHOST.octets());
        request.extend([53, 1, kind::REQUEST, 255]);
        for server in self.servers {
            self.socket.send_to(&request, server.address)?;
        }
        Ok(())
    }

    /// Returns the client of the next DHCPACK.
    fn next_ack(&self, timeout: Duration) -> Result<Option<u32>> {
        let mut octets = [0; BUF];
        self.socket.set_read_timeout(Some(timeout))?;
        let Ok(len) = self.socket.recv(&mut octets) else { return Ok(None) };
        let reply = Reply::read(&octets[..len]).context("a malformed reply")?;
        assert_eq!(reply.kind, kind::ACK);
        Ok(reply.client)
    }

    /// Waits until every server is syncing the record of this client.
    fn await_syncs(&self, client: u32) -> Result<()> {
        for server in self.servers {
            let records = server.syncing.recv_timeout(wait::TIMEOUT)?;
            assert_eq!(records.len(), RECORD_LEN);
            assert_eq!(records[28..34], crate::load::mac_of(client));
        }
        Ok(())
    }

    /// Ends the syncs in this order, and checks that no DHCPACK precedes the last.
    fn end_syncs(&self, order: &[usize]) -> Result<()> {
        for &server in order {
            assert_eq!(self.next_ack(SILENCE)?, None, "server {server} has not synced");
            self.servers[server].end_sync.send(())?;
        }
        Ok(())
    }
}

#[test]
fn a_single_server_replies_only_after_it_has_synced() -> Result<()> {
    let servers = [Server::start(Role::Single)?];
    let relay = Relay::new(&servers)?;
    relay.request(1)?;
    relay.await_syncs(1)?;
    relay.end_syncs(&[0])?;
    assert_eq!(relay.next_ack(wait::TIMEOUT)?, Some(1));
    Ok(())
}

#[test]
fn a_pair_replies_only_after_both_have_synced() -> Result<()> {
    let servers = start_pair()?;
    let relay = Relay::new(&servers)?;
    // The leader serves even clients, and the follower odd ones.
    for (client, order) in [(0, [0, 1]), (1, [0, 1]), (2, [1, 0]), (3, [1, 0])] {
        relay.request(client)?;
        relay.await_syncs(client)?;
        relay.end_syncs(&order)?;
        assert_eq!(relay.next_ack(wait::TIMEOUT)?, Some(client));
    }
    assert_eq!(relay.next_ack(SILENCE)?, None, "both servers replied");
    Ok(())
}

#[test]
fn a_request_during_a_sync_waits_for_the_next_sync() -> Result<()> {
    for (first, second) in [(0, 2), (0, 1), (1, 3), (1, 0)] {
        let servers = start_pair()?;
        let relay = Relay::new(&servers)?;
        relay.request(first)?;
        relay.await_syncs(first)?;
        relay.request(second)?;
        relay.end_syncs(&[0, 1])?;
        relay.await_syncs(second)?;
        // The follower sends its replies after its own sync of the next entry.
        servers[1].end_sync.send(())?;
        assert_eq!(relay.next_ack(wait::TIMEOUT)?, Some(first));
        relay.end_syncs(&[0])?;
        assert_eq!(relay.next_ack(wait::TIMEOUT)?, Some(second));
    }
    Ok(())
}
