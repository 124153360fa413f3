//! Starts the concentrator for IPv6.

use super::device::Device6;
use super::kernel_tables::{LOG_GROUP6, Tables6};
use super::leasequery::SingleQueries;
use super::state_file;
use crate::boot_time::BootTime;
use crate::program::access_sockets::AccessSockets;
use crate::program::clock::{Clocks, boot_time};
use crate::program::kernel::Kernel;
use crate::program::removal::{TABLE6, remove_ipv6, remove_tables_but};
use crate::program::run::{ThreadNotice, kernel_interfaces, table_name, watch_kernel};
use crate::program::server_health::ServerHealth;
use crate::program::server_socket::ServerSocket;
use crate::program::state_dir::StateDir;
use crate::program::tasks::{receive_from_servers, wake_in_time};
use crate::settings::{ConcentratorSettings, GuardMode, InterfaceIndex};
use crate::v6::agent::Link6;
use crate::v6::concentrator::Concentrator6;
use crate::v6::found::combine;
use crate::v6::leases::Attachment;
use crate::vpns::Vpns;
use anyhow::{Context, Result, ensure};
use server_guard::{GuardError, GuardTable6, Ipv6Prefix, PrefixRoutes, RouteEntry};
use server_wire::v6::{DUID_LEN_MIN, PORT_SERVER, duid};
use std::cell::RefCell;
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;
use std::sync::Arc;
use tokio::sync::mpsc::unbounded_channel;
use tokio::task::spawn_local;

/// Returns the device, without open interfaces. Without servers for IPv6 there is none, and the
/// routes and tables of an earlier run are removed.
pub(crate) fn start(
    settings: &Arc<ConcentratorSettings>,
    state_dir: &StateDir,
    relay_id: &[u8],
    is_new: bool,
) -> Result<Option<Rc<RefCell<Device6>>>> {
    if settings.servers6.is_empty() {
        report_removal(remove_ipv6());
        return Ok(None);
    }
    ensure!(
        duid::is_valid(relay_id),
        "{}/relay-id must contain at least {DUID_LEN_MIN} octets for DHCPv6; delete the file to \
         generate a new relay ID",
        settings.state_dir.display()
    );
    let mut tables = open_tables(settings)?;
    let by_name = settings.all_interfaces().map(|(index, it)| (it.name.clone(), index)).collect();
    let in_file = state_file::parse(&state_dir.subscribers6(), &by_name, Clocks::now());
    let found = combine(in_file, read_kernel(&mut tables, &by_name));
    let (notify, mut notices) = unbounded_channel();
    if !tables.tables.is_empty() {
        watch_kernel(
            &tables.tables.values().map(|it| &it.table).collect::<Vec<_>>(),
            LOG_GROUP6,
            &notify,
        );
    }
    let (server_socket, earlier) = (Arc::clone(&tables.udp), Arc::default());
    let device = Rc::new(RefCell::new(Device6 {
        concentrator: Concentrator6::new(
            Arc::clone(settings),
            relay_id.to_vec(),
            boot_time(),
            found,
        ),
        settings: Arc::clone(settings),
        by_name,
        sockets: tables.sockets.clone(),
        server_socket: Arc::clone(&server_socket),
        servers: settings.servers6.iter().copied().map(ServerHealth::new).collect(),
        system: Default::default(),
        kernel: Kernel::start(tables, move |notice| {
            drop(notify.send(ThreadNotice::Kernel(notice)))
        })?,
        kernel_fault: None,
        queries: SingleQueries::new(&settings.servers6, relay_id),
        is_new,
        ask_again: Rc::default(),
        earlier: Arc::clone(&earlier),
        wakes_at: BootTime::NEVER,
    }));
    spawn_local(receive_from_servers(Rc::clone(&device), server_socket));
    spawn_local(wake_in_time(Rc::clone(&device), earlier));
    let notified = Rc::clone(&device);
    spawn_local(async move {
        while let Some(notice) = notices.recv().await {
            notified.borrow_mut().take_notice(notice);
        }
    });
    Ok(Some(device))
}

fn report_removal(result: Result<(), GuardError>) {
    // A process without the capability has reported that for the tables of IPv4.
    if let Err(error) = result
        && !matches!(error, GuardError::NotPermitted)
    {
        tracing::warn!(event = "old_guard_stays", %error);
    }
}

fn open_tables(settings: &Arc<ConcentratorSettings>) -> Result<Tables6> {
    // The port comes first: it keeps a second process from changing the kernel's tables.
    let port = settings.source_port.unwrap_or(PORT_SERVER);
    let udp = ServerSocket::bind6(port).with_context(|| {
        format!(
            "cannot use IPv6 UDP port {port}: enable IPv6, stop other DHCPv6 relay agents and \
             servers on this machine, and run as root or with CAP_NET_BIND_SERVICE"
        )
    })?;
    let vpns = Vpns::of(settings);
    let (mut interfaces, mut names) = (kernel_interfaces(settings, &vpns), BTreeMap::new());
    for (interface, configured) in interfaces.iter_mut().zip(&settings.interfaces) {
        interface.mode = configured.ipv6.guard;
        interface.has_neighbours = interface.mode == GuardMode::Filter;
        if interface.mode != GuardMode::Off {
            names.insert(interface.vpn, table_name(TABLE6, vpns.name(interface.vpn)));
        }
    }
    report_removal(remove_tables_but(TABLE6, &names.values().cloned().collect()));
    let tables = names.iter().map(|(vpn, name)| Ok((*vpn, GuardTable6::open(name)?)));
    let tables: Result<_, GuardError> = tables.collect();
    Ok(Tables6 {
        settings: Arc::clone(settings),
        links: vec![Link6::default(); interfaces.len()],
        sockets: AccessSockets::new(interfaces.len()),
        interfaces,
        tables: tables.context(
            "cannot enable the IPv6 source guard; set guard6 = \"off\" to relay without filtering",
        )?,
        routes: PrefixRoutes::open()?,
        udp: Arc::new(udp),
    })
}

/// Returns the routes and permitted sources of an earlier run. Errors show when the tables are loaded.
fn read_kernel(
    tables: &mut Tables6,
    by_name: &HashMap<String, InterfaceIndex>,
) -> Vec<(Ipv6Prefix, Attachment)> {
    let routes = tables.routes.read().into_iter().flatten().filter_map(|entry| match entry {
        RouteEntry::Route { prefix, interface, next_hop } => {
            Some((prefix, interface, Some(next_hop), None))
        }
        RouteEntry::Neighbour(_) => None,
    });
    let sources = tables.tables.values_mut().flat_map(|table| table.read().unwrap_or_default());
    let sources = sources.map(|it| (it.address, it.interface, None, Some(it.hardware)));
    let found = routes.chain(sources).filter_map(|(prefix, name, next_hop, hardware)| {
        let interface = *by_name.get(&name.to_string())?;
        Some((prefix, Attachment { interface, next_hop, hardware }))
    });
    found.collect()
}
