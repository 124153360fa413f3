//! Serves the admin port, with TLS if it is configured.
//!
//! Every step of a caller has a timeout. `connections.rs` decides which connections are closed if
//! there are too many.

use super::connections::{AdminConnection, AdminConnections, Admission, PLACES_PER_ADDRESS};
use super::error::ApiError;
use super::plain_http;
use crate::process::descriptors::REFUSED_CONNECTIONS_MAX;
use crate::tls::port_tls::PortTls;
use axum::Router;
use axum::body::Body;
use futures_util::{StreamExt, stream};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::{GracefulShutdown, Watcher};
use hyper_util::service::TowerToHyperService;
use std::collections::VecDeque;
use std::convert::Infallible;
use std::future::{Future, ready};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream, UnixListener};
use tokio::sync::watch;
use tokio::task::AbortHandle;
use tokio::time::{Instant, timeout_at};
use tokio_rustls::TlsAcceptor;

/// The timeout of a TLS handshake.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// The first byte of a TLS connection (RFC 8446 section 5.1). No HTTP method begins with it.
const HANDSHAKE_RECORD: u8 = 22;
/// The timeout for a complete header, also between two calls.
const HEADER_TIMEOUT: Duration = Duration::from_secs(10);
/// The longest header in bytes.
const HEADER_LEN_MAX: usize = 16 << 10;
/// The most bytes that are buffered for a connection in each direction.
const BUFFER_LEN_MAX: usize = 64 << 10;
/// The lowest rate of a body, in bytes per second, after the first [`BODY_GRACE`].
const BODY_RATE_MIN: u64 = 64 << 10;
const BODY_GRACE: Duration = Duration::from_secs(5);
/// The time until the next attempt if the system has no file descriptor for a new connection.
const ACCEPT_RETRY: Duration = Duration::from_millis(50);

/// The certificate and key for new connections. `None`: they do not use TLS.
pub type TlsInForce = watch::Receiver<Option<PortTls>>;

/// The connection of a call.
#[derive(Debug)]
pub(crate) struct CallerConnection {
    pub(crate) address: SocketAddr,
    pub(crate) uses_tls: bool,
    /// True if its last call had a valid token.
    pub(crate) has_valid_token: AtomicBool,
}

struct ServedConnection {
    caller: Arc<CallerConnection>,
    task: AbortHandle,
}

impl AdminConnection for ServedConnection {
    fn address(&self) -> IpAddr {
        self.caller.address.ip()
    }

    fn has_valid_token(&self) -> bool {
        self.caller.has_valid_token.load(Ordering::Relaxed)
    }

    fn is_over(&self) -> bool {
        self.task.is_finished()
    }
}

/// A listening socket, and what is served on it.
pub(crate) struct Port {
    pub(crate) socket: TcpListener,
    /// `None` if this port never uses TLS.
    pub(crate) tls: Option<TlsInForce>,
    pub(crate) router: Router,
}

/// Serves until `stop` is done and the calls of callers with valid tokens are answered.
/// `network_places` is the most connections from other machines.
pub async fn serve(
    socket: TcpListener,
    tls: TlsInForce,
    network_places: usize,
    router: Router,
    stop: impl Future<Output = ()> + Send,
) {
    serve_all(vec![Port { socket, tls: Some(tls), router }], network_places, stop).await;
}

/// Like [`serve`], for several ports that share the connection limits.
pub(crate) async fn serve_all(
    ports: Vec<Port>,
    network_places: usize,
    stop: impl Future<Output = ()> + Send,
) {
    let mut incoming = stream::SelectAll::new();
    for port in &ports {
        incoming.push(stream::poll_fn(move |context| {
            port.socket.poll_accept(context).map(|it| Some((it, port)))
        }));
    }
    let refusal = move || async move { ApiError::TooManyConnections { network_places } };
    let refusing = Router::new().fallback(refusal);
    let mut refused: VecDeque<AbortHandle> = VecDeque::new();
    let mut connections = AdminConnections::new(network_places);
    let shutdown = GracefulShutdown::new();
    let mut stop = pin!(stop);
    loop {
        let (accepted, port) = tokio::select! {
            Some(accepted) = incoming.next() => accepted,
            () = &mut stop => break,
        };
        let Ok((stream, address)) = accepted else {
            tokio::time::sleep(ACCEPT_RETRY).await;
            continue;
        };
        let is_admitted = match connections.admit(address.ip()) {
            Admission::Free => true,
            Admission::InPlaceOf(ServedConnection { task, .. }) => {
                metrics::counter!("leasehold_admin_connections_closed_total").increment(1);
                task.abort();
                true
            }
            Admission::Refused => false,
        };
        let service =
            TowerToHyperService::new(if is_admitted { &port.router } else { &refusing }.clone());
        let tls = port.tls.as_ref().and_then(|tls| tls.borrow().clone());
        let (uses_tls, has_valid_token) = (tls.is_some(), false.into());
        let caller = Arc::new(CallerConnection { address, uses_tls, has_valid_token });
        let served = secure(stream, tls, service, caller.clone(), shutdown.watcher());
        let task = tokio::spawn(served).abort_handle();
        if is_admitted {
            connections.add(ServedConnection { caller, task });
        } else {
            if refused.len() == REFUSED_CONNECTIONS_MAX {
                refused.pop_front().inspect(AbortHandle::abort);
            }
            refused.push_back(task);
        }
        // The new connection runs before the next one is accepted. Otherwise a flood could close it
        // before its call is read.
        tokio::task::yield_now().await;
    }
    drop(incoming);
    drop(ports);
    refused.iter().for_each(AbortHandle::abort);
    connections.without_valid_token().for_each(|connection| connection.task.abort());
    shutdown.shutdown().await;
}

/// Serves the Unix socket until `stop` is done and the open calls are answered. Calls need a token
/// as on the port. Connections without one are limited, because an administrator may have opened
/// the data directory to other users.
pub(crate) async fn serve_local(
    socket: std::os::unix::net::UnixListener,
    router: Router,
    stop: impl Future<Output = ()> + Send,
) {
    let Ok(socket) = UnixListener::from_std(socket) else { return };
    let (service, shutdown) = (TowerToHyperService::new(router), GracefulShutdown::new());
    let mut unauthenticated: VecDeque<ServedConnection> = VecDeque::new();
    let mut stop = pin!(stop);
    loop {
        let accepted = tokio::select! {
            accepted = socket.accept() => accepted,
            () = &mut stop => break,
        };
        let Ok((stream, _)) = accepted else {
            tokio::time::sleep(ACCEPT_RETRY).await;
            continue;
        };
        let address = SocketAddr::from(([127, 0, 0, 1], 0));
        let caller = CallerConnection { address, uses_tls: false, has_valid_token: false.into() };
        let caller = Arc::new(caller);
        unauthenticated.retain(|connection| !connection.is_over() && !connection.has_valid_token());
        if unauthenticated.len() == PLACES_PER_ADDRESS
            && let Some(oldest) = unauthenticated.pop_front()
        {
            metrics::counter!("leasehold_admin_connections_closed_total").increment(1);
            oldest.task.abort();
        }
        let served = answer_calls(stream, service.clone(), caller.clone(), shutdown.watcher());
        let task = tokio::spawn(served).abort_handle();
        unauthenticated.push_back(ServedConnection { caller, task });
        // As on the port, the new connection runs before the next one is accepted.
        tokio::task::yield_now().await;
    }
    drop(socket);
    shutdown.shutdown().await;
}

async fn secure(
    stream: TcpStream,
    tls: Option<PortTls>,
    service: TowerToHyperService<Router>,
    caller: Arc<CallerConnection>,
    watcher: Watcher,
) {
    let Some(tls) = tls else { return answer_calls(stream, service, caller, watcher).await };
    let (deadline, mut first) = (Instant::now() + HANDSHAKE_TIMEOUT, [0]);
    let Ok(Ok(1)) = timeout_at(deadline, stream.peek(&mut first)).await else { return };
    if first != [HANDSHAKE_RECORD] {
        return timeout_at(deadline, redirect(stream)).await.unwrap_or_default();
    }
    let Ok(local) = stream.local_addr() else { return };
    let handshake = TlsAcceptor::from(tls.at(local.ip())).accept(stream);
    if let Ok(Ok(stream)) = timeout_at(deadline, handshake).await {
        answer_calls(stream, service, caller, watcher).await;
    }
}

/// Answers one call in plain HTTP, and closes the connection.
async fn redirect(stream: TcpStream) {
    let Ok(local) = stream.local_addr() else { return };
    let service = service_fn(|request: hyper::Request<Incoming>| {
        ready(Ok::<_, Infallible>(plain_http::answer(&request, local)))
    });
    let connection = http1::Builder::new()
        .keep_alive(false)
        .max_header_size(HEADER_LEN_MAX)
        .max_buf_size(BUFFER_LEN_MAX)
        .serve_connection(TokioIo::new(stream), service);
    // An error ends only this connection.
    let _ = connection.await;
}

async fn answer_calls(
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    service: TowerToHyperService<Router>,
    caller: Arc<CallerConnection>,
    watcher: Watcher,
) {
    let service = service_fn(move |mut request: hyper::Request<Incoming>| {
        request.extensions_mut().insert(caller.clone());
        service.call(request)
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_TIMEOUT)
        .max_header_size(HEADER_LEN_MAX)
        .max_buf_size(BUFFER_LEN_MAX)
        .serve_connection(TokioIo::new(stream), service);
    // An error ends only this connection, and its caller notices that.
    let _ = watcher.watch(connection).await;
}

/// Returns the same body, which fails if it arrives too slowly.
pub(crate) fn with_timeout(body: Body) -> Body {
    let started = Instant::now();
    let chunks = stream::unfold(Some((body.into_data_stream(), 0)), move |state| async move {
        let (mut chunks, received): (_, u64) = state?;
        let deadline = started + BODY_GRACE + Duration::from_secs(received / BODY_RATE_MIN);
        match timeout_at(deadline, chunks.next()).await {
            Ok(Some(Ok(chunk))) => {
                let received = received + chunk.len() as u64;
                Some((Ok(chunk), Some((chunks, received))))
            }
            Ok(Some(Err(error))) => Some((Err(io::Error::other(error)), None)),
            Ok(None) => None,
            Err(_) => Some((Err(io::ErrorKind::TimedOut.into()), None)),
        }
    });
    Body::from_stream(chunks)
}
