//! A server that only logs durably, replicates and replies: a lower bound for the cost of a lease.
//!
//! It has one thread, and no lease table, configuration, TLS or recovery. The servers of a pair
//! split the clients, and share one log order, as Raft requires: the follower forwards its records
//! to the leader, which has one entry in flight. Records that arrive meanwhile form the next entry.

mod clients;
mod log;
mod partner;
#[cfg(test)]
mod tests;

use std::mem;
use std::net::{SocketAddrV4, TcpListener, TcpStream, UdpSocket};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use clap::Args;
use nix::poll::{PollFd, PollFlags, poll};

use crate::wait;
use clients::{Clients, RECORD_LEN, Share};
use log::LogFile;
use partner::{Message, Partner};

/// How often an idle server checks whether it must stop.
const IDLE_MS: u8 = 100;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(60);

/// The options of the lower bound.
#[derive(Args, Clone, Debug)]
pub struct LowerBoundOptions {
    /// Where to listen; replies go to giaddr at the port that the packet came from
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub listen: SocketAddrV4,

    /// The log file, which must not exist yet
    #[arg(long, value_name = "FILE")]
    pub log: PathBuf,

    /// Be the leader of a pair, and accept the follower's TCP connection here
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub lead: Option<SocketAddrV4>,

    /// Be the follower of the leader at this address
    #[arg(long, value_name = "ADDRESS:PORT", conflicts_with = "lead")]
    pub follow: Option<SocketAddrV4>,
}

/// Serves until `stop` is set. The DHCP port opens only when the server is ready.
///
/// # Errors
/// An address cannot be bound, the log cannot be written, or the partner is lost.
pub fn serve_lower_bound(options: &LowerBoundOptions, stop: &AtomicBool) -> Result<()> {
    let mut log = LogFile::create(&options.log)?;
    let role = match (options.lead, options.follow) {
        (Some(address), _) => {
            let listener =
                TcpListener::bind(address).with_context(|| format!("cannot bind {address}"))?;
            Role::Leader(listener.accept()?.0)
        }
        (None, Some(leader)) => {
            let connect = || TcpStream::connect(leader).ok();
            Role::Follower(wait::until("connection to the leader", CONNECT_TIMEOUT, connect)?)
        }
        (None, None) => Role::Single,
    };
    let address = options.listen;
    let socket = UdpSocket::bind(address).with_context(|| format!("cannot bind {address}"))?;
    serve(role, socket, |records| log.append(records), stop)
}

enum Role {
    Single,
    Leader(TcpStream),
    Follower(TcpStream),
}

/// `append` returns when the records are on disk.
fn serve(
    role: Role,
    socket: UdpSocket,
    append: impl FnMut(&[u8]) -> Result<()>,
    stop: &AtomicBool,
) -> Result<()> {
    match role {
        Role::Single => serve_alone(Clients::new(socket, Share::All)?, append, stop),
        Role::Leader(stream) => {
            lead(Clients::new(socket, Share::Even)?, Partner::new(stream)?, append, stop)
        }
        Role::Follower(stream) => {
            follow(Clients::new(socket, Share::Odd)?, Partner::new(stream)?, append, stop)
        }
    }
}

fn serve_alone(
    mut clients: Clients,
    mut append: impl FnMut(&[u8]) -> Result<()>,
    stop: &AtomicBool,
) -> Result<()> {
    let mut records = Vec::new();
    while !stop.load(Ordering::Relaxed) {
        poll(&mut [PollFd::new(clients.descriptor(), PollFlags::POLLIN)], IDLE_MS)?;
        clients.receive(&mut records);
        if !records.is_empty() {
            append(&records)?;
            clients.acknowledge(records.len() / RECORD_LEN);
            records.clear();
        }
    }
    Ok(())
}

fn lead(
    mut clients: Clients,
    mut partner: Partner,
    mut append: impl FnMut(&[u8]) -> Result<()>,
    stop: &AtomicBool,
) -> Result<()> {
    let (mut records, mut forwarded) = (Vec::new(), 0);
    // The number of own records in the entry that the follower has not synced yet.
    let mut in_flight = None;
    while !stop.load(Ordering::Relaxed) {
        receive(&mut clients, &mut partner, &mut records)?;
        let mut committed = None;
        while let Some((message, body)) = partner.next_message()? {
            match message {
                Message::Forward => {
                    forwarded += body.len() / RECORD_LEN;
                    records.extend_from_slice(body);
                }
                Message::Synced => committed = in_flight.take(),
                other => bail!("the follower sent {other:?}"),
            }
        }
        // The follower gets its message first, so that both servers work at the same time.
        let begins_entry = in_flight.is_none() && !records.is_empty();
        if begins_entry {
            partner.send(Message::Entry { forwarded }, &records)?;
        } else if committed.is_some() {
            partner.send(Message::Commit, &[])?;
        }
        clients.acknowledge(committed.unwrap_or(0));
        if begins_entry {
            append(&records)?;
            in_flight = Some(records.len() / RECORD_LEN - mem::take(&mut forwarded));
            records.clear();
        }
    }
    Ok(())
}

fn follow(
    mut clients: Clients,
    mut partner: Partner,
    mut append: impl FnMut(&[u8]) -> Result<()>,
    stop: &AtomicBool,
) -> Result<()> {
    let mut records = Vec::new();
    // The number of own records in the entry that the leader has not committed yet.
    let mut in_flight = 0;
    while !stop.load(Ordering::Relaxed) {
        receive(&mut clients, &mut partner, &mut records)?;
        if !records.is_empty() {
            partner.send(Message::Forward, &records)?;
            records.clear();
        }
        let mut committed = 0;
        while let Some((message, body)) = partner.next_message()? {
            match message {
                Message::Entry { forwarded } => {
                    append(body)?;
                    partner.send(Message::Synced, &[])?;
                    committed += mem::replace(&mut in_flight, forwarded);
                }
                Message::Commit => committed += mem::take(&mut in_flight),
                other => bail!("the leader sent {other:?}"),
            }
        }
        clients.acknowledge(committed);
    }
    Ok(())
}

/// Waits for the clients or the partner, and reads what has arrived.
fn receive(clients: &mut Clients, partner: &mut Partner, records: &mut Vec<u8>) -> Result<()> {
    let mut sockets =
        [clients.descriptor(), partner.descriptor()].map(|fd| PollFd::new(fd, PollFlags::POLLIN));
    poll(&mut sockets, IDLE_MS)?;
    let [from_clients, from_partner] = sockets.map(|socket| socket.any().unwrap_or(true));
    if from_clients {
        clients.receive(records);
    }
    if from_partner {
        partner.read()?;
    }
    Ok(())
}
