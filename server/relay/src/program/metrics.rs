//! The metrics of the concentrator for Prometheus.

use crate::drop_reason::RelayDropReason;
use crate::program::device::Device;
use crate::program::kernel::Job;
use crate::program::tasks::pause_after_failed_accept;
use crate::program::v6;
use crate::tracking::SubscriberState;
use metrics::{counter, describe_counter, describe_gauge, gauge};
use metrics_exporter_prometheus::{BuildError, PrometheusBuilder, PrometheusHandle};
use server_guard::GuardCounters;
use std::cell::RefCell;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, oneshot};
use tokio::time::timeout;

/// The most open connections. Others wait.
const CONNECTIONS_MAX: usize = 8;
/// The timeout for the request of a caller, and for reading the answer.
const CALLER_TIMEOUT: Duration = Duration::from_secs(5);
/// The longest request in octets.
const REQUEST_LEN_MAX: usize = 8192;

/// Installs the recorder for the metrics of this process.
///
/// # Errors
/// There is one already.
pub(crate) fn install() -> Result<PrometheusHandle, BuildError> {
    let handle = PrometheusBuilder::new().install_recorder()?;
    describe_gauge!(
        "leasehold_relay_subscribers",
        "Subscribers known to the relay agent, by state."
    );
    describe_counter!("leasehold_relay_messages_total", "DHCP messages that were relayed.");
    describe_counter!("leasehold_relay_dropped_total", "DHCP messages that were dropped.");
    describe_counter!(
        "leasehold_relay_asked_total",
        "IPv4 addresses for which the relay agent sent a leasequery."
    );
    describe_counter!(
        "leasehold_relay_address_conflicts_total",
        "Leasequery replies that showed a subscriber's address as leased to a different client."
    );
    describe_counter!(
        "leasehold_relay_refused_packets_total",
        "Packets that the source guard dropped. Also counts packets that were permitted only \
         because the guard is in `learn` (monitor-only) mode."
    );
    describe_gauge!(
        "leasehold_relay_server_silent",
        "1 while a DHCP server is not responding to relayed messages."
    );
    describe_gauge!(
        "leasehold_relay_open",
        "1 while the source guard is permitting all packets, because no server has responded or \
         the kernel rejected the subscriber table."
    );
    describe_gauge!(
        "leasehold_relay_recovered",
        "1 if the relay agent has received the complete lease table from a server since startup."
    );
    v6::metrics::describe();
    Ok(handle)
}

/// Sets all metrics to their present values.
async fn update(device: &Rc<RefCell<Device>>) {
    let ipv6 = device.borrow().ipv6.clone();
    if let Some(device) = ipv6 {
        v6::metrics::update(&device).await;
    }
    let counters = counters(device).await;
    let device = device.borrow();
    let concentrator = &device.concentrator;
    let mut by_state = [("leased", 0u32), ("doubtful", 0), ("static", 0)];
    for (_, subscriber) in concentrator.leases.iter() {
        let state = match subscriber.state {
            SubscriberState::Leased => 0,
            SubscriberState::Doubtful(_) => 1,
            SubscriberState::Static => 2,
        };
        by_state[state].1 += 1;
    }
    for (state, count) in by_state {
        gauge!("leasehold_relay_subscribers", "state" => state).set(count);
    }
    let found = &concentrator.counters;
    counter!("leasehold_relay_messages_total").absolute(found.relayed);
    for reason in RelayDropReason::ALL {
        let count = found.dropped.get(&reason).copied().unwrap_or_default();
        counter!("leasehold_relay_dropped_total", "reason" => reason.as_str()).absolute(count);
    }
    counter!("leasehold_relay_asked_total").absolute(found.asked);
    counter!("leasehold_relay_address_conflicts_total").absolute(found.conflicts);
    for (reason, count) in [
        ("other_client", counters.spoofed),
        ("foreign_address", counters.foreign),
        ("no_lease", counters.unknown),
        ("forged_dhcp", counters.forged_dhcp),
        ("other_frame", counters.other_frames),
    ] {
        counter!("leasehold_relay_refused_packets_total", "reason" => reason).absolute(count);
    }
    for health in &device.servers {
        let server = health.server.to_string();
        let is_silent = f64::from(u8::from(health.is_silent));
        gauge!("leasehold_relay_server_silent", "server" => server).set(is_silent);
    }
    gauge!("leasehold_relay_open").set(f64::from(u8::from(device.is_open())));
    let is_complete = concentrator.recovery.is_complete();
    gauge!("leasehold_relay_recovered").set(f64::from(u8::from(is_complete)));
}

/// Returns the kernel's counters. They are zero if no interface is filtered.
pub(crate) async fn counters(device: &Rc<RefCell<Device>>) -> GuardCounters {
    let (sender, counters) = oneshot::channel();
    device.borrow().send_to_kernel(Job::Count(sender));
    counters.await.unwrap_or_default()
}

/// Answers `GET /metrics` until the program ends.
pub(crate) async fn serve(
    device: Rc<RefCell<Device>>,
    handle: PrometheusHandle,
    listen: SocketAddr,
) {
    let listener = match server_link::listen_even_if_absent(listen).and_then(TcpListener::from_std)
    {
        Ok(listener) => listener,
        Err(error) => {
            tracing::error!(event = "metrics_refused", address = %listen, %error);
            return;
        }
    };
    let places = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        // Further connections wait in the backlog, where they use none of our descriptors.
        let Ok(place) = Arc::clone(&places).acquire_owned().await else { return };
        let stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            Err(error) => {
                pause_after_failed_accept("metrics", error).await;
                continue;
            }
        };
        let (device, handle) = (Rc::clone(&device), handle.clone());
        tokio::task::spawn_local(async move {
            let _place = place;
            let _ = timeout(CALLER_TIMEOUT, answer(&device, &handle, stream)).await;
        });
    }
}

async fn answer(
    device: &Rc<RefCell<Device>>,
    handle: &PrometheusHandle,
    mut stream: TcpStream,
) -> std::io::Result<()> {
    let mut request = Vec::new();
    while !request.windows(4).any(|end| end == b"\r\n\r\n") {
        if request.len() >= REQUEST_LEN_MAX || stream.read_buf(&mut request).await? == 0 {
            return Ok(());
        }
    }
    let (status, body) =
        match [b"GET /metrics ", b"GET /metrics?"].iter().any(|it| request.starts_with(*it)) {
            true => {
                update(device).await;
                ("200 OK", handle.render() + &ops_process_metrics::render())
            }
            false => ("404 Not Found", "not found; metrics are served at /metrics\n".to_owned()),
        };
    let head = format!(
        "HTTP/1.1 {status}\r\nContent-Type: text/plain; version=0.0.4\r\nContent-Length: {}\r\n\
         Connection: close\r\n\r\n",
        body.len()
    );
    stream.write_all(head.as_bytes()).await?;
    stream.write_all(body.as_bytes()).await?;
    stream.shutdown().await
}
