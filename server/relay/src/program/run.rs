//! Starts the concentrator, and ends it.

use crate::boot_time::BootTime;
use crate::program::access_sockets::AccessSockets;
use crate::program::clock::{Clocks, boot_time};
use crate::program::device::{Device, mac_text};
use crate::program::kernel::{Kernel, KernelInterface, KernelNotice};
use crate::program::kernel_tables::{LOG_GROUP, Tables4};
use crate::program::removal::{TABLE, remove_routes, remove_tables_but};
use crate::program::server_socket::ServerSocket;
use crate::program::state_dir::{StateDir, table_of};
use crate::program::tasks::{Relay, receive_from_servers, wake_in_time};
use crate::program::{control, descriptors, leasequery, links, metrics, secret, v6};
use crate::settings::{ConcentratorSettings, GuardMode};
use crate::tracking::{Event, Sender, SubscriberState, Table};
use crate::v4::concentrator::Concentrator;
use crate::v4::subscribers::{Subscriber, SubscriberAddress};
use crate::vpns::{VpnIndex, Vpns};
use anyhow::{Context, Result};
use sd_notify::NotifyState;
use server_guard::{
    HostRoutes, InterfaceName, KernelTable, PacketReport, PacketSource, RefusedSources,
    TableChanges,
};
use server_link::InterfaceChanges;
use server_wire::BOOTP_PORT_SERVER;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::rc::Rc;
use std::sync::Arc;
use std::thread;
use std::time::Duration;
use tokio::net::UnixListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc::{Receiver, UnboundedSender, channel, unbounded_channel};
use tokio::task::{LocalSet, spawn_local};
use tokio::time::interval;

/// The interval at which the table of subscribers is written to its file.
const WRITE_EVERY: Duration = Duration::from_secs(60);
/// The interval at which interfaces are checked even if the kernel reports no change.
const CHECK_LINKS_EVERY: Duration = Duration::from_secs(5);
/// The interval at which threads check whether the program has ended.
const THREAD_WAIT: Duration = Duration::from_millis(900);

/// A message of a thread to the program.
pub(crate) enum ThreadNotice {
    /// The kernel reports packets.
    Packets(Vec<PacketReport>),
    /// The kernel's table is not complete.
    TableDamaged(String),
    /// A report of the thread for the kernel's table.
    Kernel(KernelNotice),
}

/// Runs the concentrator until SIGTERM or SIGINT.
///
/// # Errors
/// It cannot start. The error names the next step.
pub async fn run(settings: ConcentratorSettings) -> Result<()> {
    LocalSet::new().run_until(run_locally(Arc::new(settings))).await
}

async fn run_locally(settings: Arc<ConcentratorSettings>) -> Result<()> {
    descriptors::reserve(&settings)?;
    let authenticator =
        settings.leasequery.secret.as_ref().map(secret::authenticator).transpose()?;
    let state_dir = StateDir::open(&settings.state_dir)?;
    let found = server_link::interfaces().context("cannot list the network interfaces")?;
    let first = settings.interfaces.iter().find_map(|configured| found.get(&configured.name));
    let hardware = first.filter(|first| first.is_ethernet).map(|first| first.hardware);
    let (relay_id, is_new) = state_dir.relay_id(hardware)?;
    // Without servers for IPv4, another program may have the port of DHCPv4.
    let port =
        if settings.has_ipv4() { settings.source_port.unwrap_or(BOOTP_PORT_SERVER) } else { 0 };
    let server_socket = ServerSocket::bind(port).with_context(|| {
        format!(
            "cannot use UDP port {port}: stop other relay agents and DHCP servers on this \
             machine, and run as root or with CAP_NET_BIND_SERVICE"
        )
    })?;
    let server_socket = Arc::new(server_socket);
    let ipv6 = v6::run::start(&settings, &state_dir, &relay_id, is_new)?;
    let vpns = Vpns::of(&settings);
    let (tables, found) = open_tables(&settings, &vpns, &state_dir);
    let found_len = found.len();
    let concentrator = Concentrator::new(Arc::clone(&settings), relay_id, boot_time(), found);
    let sockets = AccessSockets::new(settings.interfaces.len());
    let (notify, mut notices) = unbounded_channel();
    let interfaces = kernel_interfaces(&settings, &vpns);
    let mut device = Device::new(
        Arc::clone(&settings),
        concentrator,
        sockets.clone(),
        server_socket,
        authenticator,
    );
    device.ipv6 = ipv6.clone();
    device.is_new = is_new;
    let mut guarded = interfaces.iter().filter(|interface| interface.mode != GuardMode::Off);
    device.lacks_table = guarded.any(|interface| !tables.contains_key(&interface.vpn));
    if settings.interfaces.iter().any(|interface| interface.guard != GuardMode::Off)
        || settings.guard.host_routes
    {
        watch_kernel(&tables.values().collect::<Vec<_>>(), LOG_GROUP, &notify);
        let routes = match settings.guard.host_routes {
            true => HostRoutes::open()?,
            false => HostRoutes::open_for_neighbours()?,
        };
        let notify = notify.clone();
        let notify = move |notice| drop(notify.send(ThreadNotice::Kernel(notice)));
        device.kernel =
            Some(Kernel::start(Tables4 { interfaces, tables, routes, sockets }, notify)?);
    } else if let Err(error) = remove_routes() {
        tracing::warn!(event = "old_guard_stays", %error);
    }
    let device = Rc::new(RefCell::new(device));
    links::update(&device).context("cannot list the network interfaces")?;
    device.borrow_mut().load_kernel();
    let leases6 = ipv6.as_ref().map(|device| device.borrow().concentrator.leases.len());
    tracing::info!(event = "concentrator_started", subscribers = found_len, leases6, "relaying");
    let mut link_changes = watch_links();
    let listener = control_socket(&state_dir)?;
    spawn_local(control::serve(Rc::clone(&device), listener));
    // Now `leasehold-relay status` works. Without systemd, this has no effect.
    let _ = sd_notify::notify(&[NotifyState::Ready]);
    if let Some(listen) = settings.metrics {
        let handle = metrics::install()?;
        spawn_local(metrics::serve(Rc::clone(&device), handle, listen));
    }
    spawn_local(receive_from_servers(
        Rc::clone(&device),
        Arc::clone(&device.borrow().server_socket),
    ));
    spawn_local(wake_in_time(Rc::clone(&device), Arc::clone(&device.borrow().earlier)));
    leasequery::start(&device, &settings.servers, settings.leasequery.tcp);
    if let Some(device) = &ipv6 {
        leasequery::start(device, &settings.servers6, settings.leasequery.tcp);
    }
    let tables = || {
        let table6 =
            ipv6.as_ref().map(|it| v6::state_file::text(&it.borrow().concentrator, Clocks::now()));
        (table_of(&device.borrow().concentrator, &settings, Clocks::now()), table6)
    };
    let (mut terminate, mut interrupt) =
        (signal(SignalKind::terminate())?, signal(SignalKind::interrupt())?);
    let mut write = interval(WRITE_EVERY);
    let mut check_links = interval(CHECK_LINKS_EVERY);
    write.tick().await;
    loop {
        tokio::select! {
            _ = terminate.recv() => break,
            _ = interrupt.recv() => break,
            _ = write.tick() => {
                let tables = tables();
                let state_dir = state_dir.clone();
                tokio::task::spawn_blocking(move || write_tables(&state_dir, tables));
            }
            _ = check_links.tick() => {
                check(links::update(&device));
                device.borrow_mut().check_servers();
                ipv6.iter().for_each(|device| device.borrow_mut().check_servers());
            }
            Some(()) = link_changes.recv() => {
                check(links::update(&device));
                tokio::task::yield_now().await;
            }
            Some(notice) = notices.recv() => take_notice(&device, notice),
        }
    }
    let tables = tables();
    write_tables(&state_dir, tables);
    tracing::info!(
        event = "concentrator_ended",
        "the relay agent is stopping; the kernel continues to filter packets, and existing \
         subscribers stay online"
    );
    Ok(())
}

fn write_tables(state_dir: &StateDir, (table, table6): (String, Option<String>)) {
    let written6 = table6.map_or(Ok(()), |table| state_dir.write_subscribers6(&table));
    if let Err(error) = state_dir.write_subscribers(&table).and(written6) {
        tracing::error!(event = "table_not_written", error = format!("{error:#}"));
    }
}

fn check(links: std::io::Result<()>) {
    if let Err(error) = links {
        tracing::warn!(event = "interfaces_unknown", %error);
    }
}

/// Opens the kernel's table of each VPN, and returns the subscribers of an earlier run. After a
/// crash they are in the kernel, and after a reboot in the file.
fn open_tables(
    settings: &ConcentratorSettings,
    vpns: &Vpns,
    state_dir: &StateDir,
) -> (BTreeMap<VpnIndex, KernelTable>, Vec<(SubscriberAddress, Subscriber)>) {
    let mut tables = BTreeMap::new();
    let mut in_kernel: BTreeMap<SubscriberAddress, Subscriber> = BTreeMap::new();
    let guarded = settings.all_interfaces().filter(|(_, found)| found.guard != GuardMode::Off);
    let guarded: BTreeSet<VpnIndex> = guarded.map(|(found, _)| vpns.of_interface(found)).collect();
    // The tables of an earlier relay.toml would refuse packets.
    let wanted = guarded.iter().map(|vpn| table_name(TABLE, vpns.name(*vpn))).collect();
    if let Err(error) = remove_tables_but(TABLE, &wanted) {
        tracing::warn!(event = "old_guard_stays", %error);
    }
    for vpn in guarded {
        let sources = KernelTable::open(&table_name(TABLE, vpns.name(vpn))).and_then(|table| {
            // The table is replaced later, even if it cannot be read.
            tables.entry(vpn).or_insert(table).read()
        });
        let sources = sources.unwrap_or_else(|error| {
            tracing::error!(event = "guard_refused", %error, "the source guard is permitting all \
                packets");
            Vec::new()
        });
        for source in sources {
            let address = SubscriberAddress { vpn, ip: source.address };
            if let Some(subscriber) = found_in_kernel(settings, source) {
                in_kernel.insert(address, subscriber);
            }
        }
    }
    let in_file = state_dir.subscribers(settings, Clocks::now(), |found| vpns.of_interface(found));
    if in_kernel.is_empty() {
        return (tables, in_file);
    }
    // The file is older, but has more data about the same client.
    for (address, subscriber) in in_file {
        match in_kernel.get_mut(&address) {
            Some(found) if found.hardware == subscriber.hardware => *found = subscriber,
            _ => {}
        }
    }
    (tables, in_kernel.into_iter().collect())
}

/// Returns the name of the nftables table for a VPN. It does not depend on the other VPNs.
pub(crate) fn table_name(global: &str, vpn: Option<&str>) -> String {
    let Some(vpn) = vpn else { return global.to_owned() };
    let is_plain = vpn.len() <= 64 && vpn.bytes().all(|octet| octet.is_ascii_alphanumeric());
    match is_plain {
        true => format!("{global}_{vpn}"),
        false => {
            // The hash is FNV-1a. The kernel accepts only few characters and 255 octets in a name.
            let hash = vpn.bytes().fold(0xcbf2_9ce4_8422_2325, |hash: u64, octet| {
                (hash ^ u64::from(octet)).wrapping_mul(0x0100_0000_01b3)
            });
            format!("{global}__{hash:x}")
        }
    }
}

fn found_in_kernel(settings: &ConcentratorSettings, source: PacketSource) -> Option<Subscriber> {
    let name = source.interface.to_string();
    let (interface, _) = settings.all_interfaces().find(|(_, found)| found.name == name)?;
    Some(Subscriber {
        state: SubscriberState::Leased,
        hardware: source.hardware,
        interface: Some(interface),
        client_id: None,
        remote_id: None,
        ends: BootTime::NEVER,
        last_transaction: None,
    })
}

pub(crate) fn kernel_interfaces(
    settings: &ConcentratorSettings,
    vpns: &Vpns,
) -> Vec<KernelInterface> {
    let interfaces = settings.all_interfaces().filter_map(|(index, interface)| {
        Some(KernelInterface {
            // relay.toml accepts only names that are possible in the kernel.
            name: interface.name.parse::<InterfaceName>().ok()?,
            vpn: vpns.of_interface(index),
            mode: interface.guard,
            trusts_option_82: interface.trusts_option_82,
            // Without the filter, other hosts than the subscribers may use their addresses.
            has_neighbours: settings.guard.host_routes || interface.guard == GuardMode::Filter,
        })
    });
    interfaces.collect()
}

fn take_notice(device: &Rc<RefCell<Device>>, notice: ThreadNotice) {
    match notice {
        ThreadNotice::Packets(reports) => {
            let mut device = device.borrow_mut();
            let settings = Arc::clone(&device.settings);
            for report in reports {
                let source = match report {
                    PacketReport::Refused(source) => source,
                    // The table for IPv6 reports to another group.
                    PacketReport::Refused6(_) => continue,
                    PacketReport::UnknownDestination(address) => {
                        device.concentrator.unknown_destination(boot_time(), address);
                        continue;
                    }
                };
                let name = source.interface.to_string();
                let found = settings.all_interfaces().find(|(_, found)| found.name == name);
                if let Some((interface, _)) = found {
                    let (address, hardware) = (source.address, source.hardware);
                    device.take(Event::RefusedSource {
                        sender: Sender { interface, hardware },
                        address,
                    });
                    tracing::debug!(event = "packet_refused", %address, mac = mac_text(&hardware));
                }
            }
            device.carry_out();
        }
        ThreadNotice::TableDamaged(reason) => {
            tracing::warn!(event = "guard_damaged", reason, "reloading the nftables table");
            device.borrow_mut().load_kernel();
        }
        ThreadNotice::Kernel(notice) => device.borrow_mut().take_kernel_notice(notice),
    }
}

fn control_socket(state_dir: &StateDir) -> Result<UnixListener> {
    let path = state_dir.control_socket();
    // A crash leaves the socket behind. The UDP port was free, so no other program runs.
    let _ = fs::remove_file(&path);
    let listener = UnixListener::bind(&path);
    let listener = listener.with_context(|| format!("cannot make {}", path.display()))?;
    fs::set_permissions(&path, fs::Permissions::from_mode(0o600))?;
    Ok(listener)
}

/// Starts the threads that receive notices of the kernel.
pub(crate) fn watch_kernel<A: Copy + Ord>(
    tables: &[&KernelTable<A>],
    log_group: u16,
    notify: &UnboundedSender<ThreadNotice>,
) {
    let sender = notify.clone();
    match RefusedSources::open(log_group) {
        Ok(mut refused) => spawn_thread("refused", move || match refused.receive(THREAD_WAIT) {
            Ok(reports) if reports.is_empty() => true,
            Ok(reports) => sender.send(ThreadNotice::Packets(reports)).is_ok(),
            Err(error) => {
                tracing::warn!(event = "refused_packets_unknown", %error);
                thread::sleep(THREAD_WAIT);
                true
            }
        }),
        Err(error) => tracing::error!(
            event = "refused_packets_unknown",
            %error,
            "subscribers whose leases are unknown to the relay agent will be blocked until their \
             next DHCP exchange"
        ),
    }
    let sender = notify.clone();
    match TableChanges::open(tables) {
        Ok(mut changes) => spawn_thread("table-changes", move || match changes.wait(THREAD_WAIT) {
            Ok(changes) => changes
                .into_iter()
                .all(|change| sender.send(ThreadNotice::TableDamaged(change.to_string())).is_ok()),
            Err(error) => {
                tracing::warn!(event = "table_changes_unknown", %error);
                thread::sleep(THREAD_WAIT);
                true
            }
        }),
        Err(error) => tracing::warn!(event = "table_changes_unknown", %error),
    }
}

/// Each update reads all interfaces, so a burst of changes is coalesced into one notice.
fn watch_links() -> Receiver<()> {
    let (sender, receiver) = channel(1);
    match InterfaceChanges::open(THREAD_WAIT) {
        Ok(changes) => {
            spawn_thread("links", move || {
                !changes.wait() || sender.try_send(()).is_ok() || !sender.is_closed()
            });
        }
        Err(error) => tracing::warn!(event = "interfaces_unknown", %error),
    }
    receiver
}

/// Calls `step` in a thread of its own until it returns false.
fn spawn_thread(name: &str, mut step: impl FnMut() -> bool + Send + 'static) {
    let thread = thread::Builder::new().name(name.to_owned());
    if let Err(error) = thread.spawn(move || while step() {}) {
        tracing::error!(event = "thread_refused", name, %error);
    }
}
