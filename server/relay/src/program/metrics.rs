//! The metrics of the concentrator for Prometheus.

use crate::program::device::{Relaying, SharedDevice};
use crate::program::run::Devices;
use crate::program::status::refused_packets;
use crate::program::tasks::pause_after_failed_accept;
use crate::program::{v4, v6};
use metrics::{describe_gauge, gauge};
use metrics_exporter_prometheus::{BuildError, PrometheusBuilder, PrometheusHandle};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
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
        "leasehold_relay_server_silent",
        "1 while a DHCP server is not responding to relayed messages."
    );
    describe_gauge!(
        "leasehold_relay_unserved_interfaces",
        "Interfaces in relay.toml whose clients are not being served. `leasehold-relay status` \
         shows the cause."
    );
    v4::metrics::describe();
    v6::metrics::describe();
    Ok(handle)
}

/// Sets all metrics to their present values.
async fn update(Devices { ipv4, ipv6 }: &Devices) {
    if let Some(device) = ipv4 {
        update_shared(device);
        v4::metrics::update(refused_packets(device).await, Some(&device.borrow()));
    } else {
        v4::metrics::update([0; 5], None);
    }
    if let Some(device) = ipv6 {
        update_shared(device);
        v6::metrics::update(refused_packets(device).await, &device.borrow());
    }
}

/// Sets the metrics that have the same name in both families.
fn update_shared<F: Relaying>(device: &SharedDevice<F>) {
    let device = device.borrow();
    for health in &device.servers {
        let server = health.server.to_string();
        gauge!("leasehold_relay_server_silent", "server" => server).set(u8::from(health.is_silent));
    }
    let interfaces = device.access.settings.all_interfaces();
    let unserved = interfaces.filter(|(it, _)| device.sockets.access.get(*it).is_none()).count();
    let family = if F::IS_IPV6 { "ipv6" } else { "ipv4" };
    gauge!("leasehold_relay_unserved_interfaces", "family" => family).set(unserved as f64);
}

/// Answers `GET /metrics` until the program ends.
pub(crate) async fn serve(devices: Devices, handle: PrometheusHandle, listen: SocketAddr) {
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
        let (devices, handle) = (devices.clone(), handle.clone());
        tokio::task::spawn_local(async move {
            let _place = place;
            let _ = timeout(CALLER_TIMEOUT, answer(&devices, &handle, stream)).await;
        });
    }
}

async fn answer(
    devices: &Devices,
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
                update(devices).await;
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
