//! Binds the sockets of the packet path, and starts and stops its threads.

use crate::backend::LeaseBackend;
use crate::error::ListenError;
use crate::limits::STOP_CHECK_EVERY;
use crate::packets::direct_link::DirectLink;
use crate::packets::family::Family;
use crate::packets::receive::{Dispatcher, receive};
use crate::packets::route_check::RouteCheck;
use crate::packets::second_decision;
use crate::packets::service::Service;
use crate::packets::sockets::Sockets;
use crate::packets::stop::Stop;
use crate::packets::transmit::{Overflow, Transmitter, send_overflow};
use crate::packets::{link_watch, offload_watch, partner_watch};
use crate::targets;
use crate::v4::Dhcp4;
use crate::v4::prober::probe;
use crate::v6::reconfigure::{self, Reconfigurer};
use crate::v6::{Dhcp6, member_watch};
use parking_lot::Mutex;
use server_link::{ChangedInterfaces, InterfaceChanges, PacketSocket};
use std::net::{SocketAddrV4, SocketAddrV6};
use std::sync::Arc;
use std::sync::mpsc::{channel, sync_channel};
use std::thread::{self, JoinHandle};
use std::time::Instant;

/// The sockets and ports of the packet path.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NetConfig {
    /// Unicast addresses of this host, or 0.0.0.0 for all, with their ports. Only tests and demonstrations use another
    /// port than 67.
    pub listen: Vec<SocketAddrV4>,
    /// The Linux VRF that has these addresses.
    pub vrf: Option<String>,
    /// The port of relay agents and requestors. Default: the listening port.
    pub relay_port: Option<u16>,
    /// The port of clients. Default: the port after the listening port.
    pub client_port: Option<u16>,
    /// Names of interfaces with direct clients. They always use the ports 67 and 68.
    pub interfaces: Vec<String>,
    /// Names of those of these interfaces on whose links a switch adds option 82.
    pub trust_option_82: Vec<String>,
    /// The addresses at which DHCPv6 relay agents reach this host, or `::` for all.
    pub listen6: Vec<SocketAddrV6>,
    /// The Linux VRF that has these addresses.
    pub vrf6: Option<String>,
    /// Names of interfaces with direct DHCPv6 clients.
    pub interfaces6: Vec<String>,
}

/// The sockets of both families. One that is not served has none.
#[derive(Clone, Debug)]
pub(crate) struct AllSockets {
    pub(crate) v4: Arc<Sockets<Dhcp4>>,
    pub(crate) v6: Arc<Sockets<Dhcp6>>,
}

/// Sockets that are bound, but not served yet.
#[derive(Debug)]
pub struct Listeners {
    sockets: AllSockets,
    /// `None` without direct clients.
    interface_changes: Option<InterfaceChanges>,
}

/// The threads of a packet path.
#[derive(Debug)]
pub struct PacketThreads {
    stop: Arc<Stop>,
    handles: Vec<JoinHandle<()>>,
    reconfigurer: Reconfigurer,
}

impl Listeners {
    /// Binds every address and opens every interface that exists. Other interfaces are opened when
    /// they appear.
    ///
    /// # Errors
    /// An address is in use, not permitted, or not unicast. Or packet sockets are
    /// not permitted.
    pub fn bind(config: &NetConfig) -> Result<Listeners, ListenError> {
        let open =
            |name: &String| DirectLink::new(name.clone(), config.trust_option_82.contains(name));
        let links = config.interfaces.iter().map(open).collect();
        let mut v4 = Sockets::bind(&config.listen, config.vrf.as_deref(), links)?;
        (v4.relay_port, v4.client_port) = (config.relay_port, config.client_port);
        let links = config.interfaces6.iter().map(|name| DirectLink::new(name.clone(), false));
        let v6 = Sockets::bind(&config.listen6, config.vrf6.as_deref(), links.collect())?;
        let sockets = AllSockets { v4: Arc::new(v4), v6: Arc::new(v6) };
        let interface_changes = match sockets.v4.links.is_empty() && sockets.v6.links.is_empty() {
            true => None,
            false => {
                PacketSocket::probe().map_err(|source| ListenError::PacketSocket { source })?;
                // Opened before the interfaces are read, so that no change in between is missed.
                let opened = InterfaceChanges::open(STOP_CHECK_EVERY);
                let interface_changes =
                    opened.map_err(|source| ListenError::Interfaces { source })?;
                link_watch::update_links(&sockets, &ChangedInterfaces::default())
                    .map_err(|source| ListenError::Interfaces { source })?;
                Some(interface_changes)
            }
        };
        Ok(Listeners { sockets, interface_changes })
    }

    /// Returns the bound addresses. The system has replaced port 0 by a free one.
    pub fn addresses(&self) -> Vec<SocketAddrV4> {
        self.sockets.v4.udp.iter().map(|socket| socket.local).collect()
    }

    /// Returns the means to check the routes of these sockets.
    pub fn route_check(&self) -> RouteCheck {
        RouteCheck::of(&self.sockets)
    }

    /// Returns the bound addresses of DHCPv6.
    pub fn addresses6(&self) -> Vec<SocketAddrV6> {
        self.sockets.v6.udp.iter().map(|socket| socket.local).collect()
    }
}

/// Serves the sockets until [`PacketThreads::stop`]. docs/develop/architecture.md lists the threads.
///
/// # Errors
/// A thread cannot be started. Then all others are stopped.
pub fn run<P: LeaseBackend>(
    listeners: Listeners,
    service: Arc<Service<P>>,
) -> Result<PacketThreads, ListenError> {
    let Listeners { sockets, interface_changes } = listeners;
    let stop = Stop::new().map_err(|source| ListenError::Thread { name: "dhcp".into(), source })?;
    let mut threads = PacketThreads {
        stop: Arc::new(stop),
        handles: Vec::new(),
        reconfigurer: Reconfigurer::default(),
    };
    let all = sockets.clone();
    threads.spawn("dhcp-offloads", move |stop| offload_watch::watch(&all, stop))?;
    if let Some(dispatcher) = threads.serve(&service, &sockets.v4)? {
        let shared = Arc::clone(&service);
        threads.stop.on_request(move || shared.prober.wake());
        threads.spawn("dhcp-probe", move |stop| probe(&dispatcher, stop))?;
    }
    if let Some(dispatcher) = threads.serve(&service, &sockets.v6)? {
        let (wake, wake_ups) = sync_channel(1);
        threads.reconfigurer = Reconfigurer::new(&dispatcher, wake.clone());
        threads.stop.on_request(move || wake.try_send(()).unwrap_or_default());
        let shared = Arc::clone(&dispatcher);
        threads.spawn("dhcp6-reconfig", move |stop| reconfigure::run(&shared, &wake_ups, stop))?;
        threads.spawn("dhcp6-members", move |stop| member_watch::watch(&dispatcher, stop))?;
    }
    let (shared, all) = (Arc::clone(&service), sockets.clone());
    threads.spawn("dhcp-partner", move |stop| partner_watch::watch(&shared, &all, stop))?;
    if let Some(changes) = interface_changes {
        threads.spawn("dhcp-interfaces", move |stop| {
            link_watch::watch(&service, &sockets, &changes, stop);
        })?;
    }
    Ok(threads)
}

impl PacketThreads {
    /// Starts a thread for each socket of a family, one for second decisions, and one that waits for
    /// full sockets. Returns `None` if the family has no socket.
    fn serve<P: LeaseBackend, F: Family>(
        &mut self,
        service: &Arc<Service<P>>,
        sockets: &Arc<Sockets<F>>,
    ) -> Result<Option<Arc<Dispatcher<P, F>>>, ListenError> {
        let Some(first) = sockets.all().next() else { return Ok(None) };
        let (overflow, waiting) = channel();
        let dispatcher = Arc::new(Dispatcher {
            service: Arc::clone(service),
            sockets: Arc::clone(sockets),
            transmitter: Mutex::new(Transmitter::new(overflow.clone())),
            second_decisions: Default::default(),
        });
        let shared = Arc::clone(&dispatcher);
        self.stop.on_request(move || {
            shared.second_decisions.wake();
            Overflow::empty(first, Instant::now()).hand_over(&shared.service, &overflow);
        });
        let (name, shared) = (format!("{}-again", F::NAME), Arc::clone(&dispatcher));
        self.spawn(&name, move |stop| second_decision::run(&shared, stop))?;
        let (shared, all) = (Arc::clone(service), Arc::clone(sockets));
        let name = format!("{}-overflow", F::NAME);
        self.spawn(&name, move |stop| send_overflow(&shared, &all, &waiting, stop))?;
        for socket_id in sockets.all() {
            let (name, dispatcher) = (sockets.name(socket_id), Arc::clone(&dispatcher));
            self.spawn(&name, move |stop| receive(&dispatcher, socket_id, stop))?;
        }
        Ok(Some(dispatcher))
    }

    fn spawn(
        &mut self,
        name: &str,
        body: impl FnOnce(&Stop) + Send + 'static,
    ) -> Result<(), ListenError> {
        let failed = |source| ListenError::Thread { name: name.to_owned(), source };
        let (builder, stop) =
            (thread::Builder::new().name(name.to_owned()), Arc::clone(&self.stop));
        self.handles.push(builder.spawn(move || body(&stop)).map_err(failed)?);
        Ok(())
    }

    /// Returns the access to the thread that sends Reconfigure messages.
    pub fn reconfigurer(&self) -> Reconfigurer {
        self.reconfigurer.clone()
    }

    /// Stops receiving, then waits for pending outcomes and sends their replies. That takes at most
    /// [`STOP_WAIT_MAX`](crate::limits::STOP_WAIT_MAX), unless a socket stays full.
    pub fn stop(mut self) {
        self.join();
    }

    fn join(&mut self) {
        self.stop.request();
        for thread in self.handles.drain(..) {
            if thread.join().is_err() {
                tracing::error!(target: targets::UDP, "dhcp.thread_panicked");
            }
        }
    }
}

impl Drop for PacketThreads {
    fn drop(&mut self) {
        self.join();
    }
}
