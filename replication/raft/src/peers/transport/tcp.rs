//! Sends frames over TCP with mutual TLS.
//!
//! A frame is `length u32 | crc32c u32 | version u8 | kind u8 | sequence u64 | body`. The length
//! counts the bytes after the checksum, and the checksum covers the same bytes. A frame ends the
//! connection if it is too long, damaged, or of a version that this program cannot read.
//!
//! Until the service trusts a connection, it delivers one small frame, and the oldest of such
//! connections is closed when there are too many. So a stranger costs little memory and no file
//! descriptors that others need.

use super::names::PeerNames;
use super::strangers::{Stranger, Strangers, evicted};
use super::tls::{Expected, ShownCertificate, Tls};
use super::{Allowance, Connection, ConnectionError, Frame, Lane, Listener, Transport};
use crate::error::{Malformed, ReplicationError, TransportError};
use crate::limits;
use crate::peers::admin_certificate::AdminCertificate;
use crate::peers::credentials::{Credentials, Issued};
use crate::peers::key_file::KeyFile;
use crate::peers::permitted_names::PermittedNames;
use crate::peers::slow_links;
use arc_swap::ArcSwap;
use bytes::{Buf, BufMut, Bytes, BytesMut};
use openraft::base::BoxFuture;
use replication_ledger::{Fingerprint, MemberId, Role, Version};
use rustls::pki_types::ServerName;
use std::io;
use std::net::SocketAddr;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use storage::encoding;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::sync::{mpsc, oneshot};

/// Length of the fields `length` and `crc32c`, in bytes.
pub(crate) const PREFIX_LEN: usize = 8;
/// Length of the fields `version`, `kind` and `sequence`, in bytes.
const HEADER_LEN: usize = 10;
/// Bytes that are read at once.
const READ_BYTES: usize = 16 << 10;
/// A frame with a longer body waits until the frames before it are taken.
const LONG_FRAME_BYTES: usize = 1 << 20;
/// If a name has several addresses, the next one is tried after this time without an answer.
const NEXT_ADDRESS_AFTER: Duration = Duration::from_millis(300);
/// Connections that wait for `accept`.
const BACKLOG: u32 = 1024;

/// Connections over TCP. They need a tokio runtime.
#[derive(Clone)]
pub struct TcpTransport {
    tls: Arc<ArcSwap<Tls>>,
    /// `None` with the operator's own authority.
    keys: Option<Arc<KeyFile>>,
    /// Chooses the name constraints of an authority that this member founds.
    permitted: Option<Arc<dyn Fn() -> PermittedNames + Send + Sync>>,
    names: Arc<PeerNames>,
}

impl TcpTransport {
    /// Uses the key and the certificate in this file. If there is no file, draws a key.
    ///
    /// # Errors
    /// If the file cannot be read, written or used.
    pub fn open(file: &Path, member: MemberId) -> Result<TcpTransport, TransportError> {
        let keys = KeyFile::open(file, member)?;
        let tls = Arc::new(ArcSwap::from_pointee(Tls::new(&keys.credentials())?));
        Ok(TcpTransport {
            tls,
            keys: Some(Arc::new(keys)),
            permitted: None,
            names: PeerNames::open(None),
        })
    }

    /// Keeps the last addresses of peers with DNS names in this file.
    pub fn storing_addresses_in(self, file: PathBuf) -> TcpTransport {
        TcpTransport { names: PeerNames::open(Some(file)), ..self }
    }

    /// Sets the name constraints of the authority. `names` is called only if this member founds
    /// one, because host names may not resolve yet at its start.
    pub fn permitting(
        self,
        names: impl Fn() -> PermittedNames + Send + Sync + 'static,
    ) -> TcpTransport {
        TcpTransport { permitted: Some(Arc::new(names)), ..self }
    }

    /// Returns the certificate of the cluster's own authority as a PEM text.
    pub fn authority_certificate(&self) -> Option<String> {
        Some(self.keys.as_ref()?.credentials().authority?.certificate)
    }

    /// Uses certificates that the operator's own authority has issued. The PEM texts are this
    /// member's certificate (chain), its key, and the certificate of the authority. A member's
    /// certificate has two DNS names: `member-<id>` and `leasehold-peer`.
    ///
    /// # Errors
    /// If any of them cannot be used.
    pub fn with_own_authority(
        certificate: &str,
        key: &str,
        authority: &str,
    ) -> Result<TcpTransport, TransportError> {
        let tls = Tls::with_own_authority(certificate, key, authority)?;
        Ok(TcpTransport {
            tls: Arc::new(ArcSwap::from_pointee(tls)),
            keys: None,
            permitted: None,
            names: PeerNames::open(None),
        })
    }

    /// Uses the certificates of another transport for new connections, because the operator's own
    /// authority has renewed them.
    pub fn renew(&self, renewed: &TcpTransport) {
        self.tls.store(renewed.tls.load_full());
    }

    /// Issues a certificate with a new key for the admin port of this member. `names` are host
    /// names and addresses, `valid` is in seconds since 1970. With `own_authority` the member signs
    /// with its own key, as an authority for those names.
    ///
    /// # Errors
    /// With the operator's own authority, whose key no member has, or if a name cannot be used.
    pub fn issue_for_admin_port(
        &self,
        names: Vec<String>,
        valid: Range<u64>,
        own_authority: Option<&PermittedNames>,
    ) -> Result<AdminCertificate, TransportError> {
        let reason = "the cluster has no built-in CA".to_owned();
        let keys = self.keys.as_ref().ok_or(TransportError::Tls { reason })?;
        keys.credentials().issue_for_admin_port(keys.member(), names, valid, own_authority)
    }

    /// Returns the certificate of the cluster's authority with other name constraints, as PEM.
    ///
    /// # Errors
    /// If this member does not have the key of the authority.
    pub fn reissue_authority(&self, permitted: &PermittedNames) -> Result<String, TransportError> {
        let reason = "the cluster has no built-in CA".to_owned();
        let keys = self.keys.as_ref().ok_or(TransportError::Tls { reason })?;
        keys.credentials().reissue_authority(permitted)
    }

    /// Changes the credentials. They are in the file when this returns.
    fn change(
        &self,
        change: impl FnOnce(&Credentials, MemberId) -> Result<Credentials, TransportError>,
    ) -> Result<(), TransportError> {
        let Some(keys) = &self.keys else { return Ok(()) };
        let changed = keys.change(change)?;
        self.tls.store(Arc::new(Tls::new(&changed)?));
        Ok(())
    }
}

impl Transport for TcpTransport {
    fn connect(
        &self,
        address: &str,
        expected: Expected,
    ) -> BoxFuture<'static, Result<Connection, TransportError>> {
        let (tls, names, name) =
            (self.tls.load_full(), Arc::clone(&self.names), address.to_owned());
        Box::pin(async move {
            let addresses = names.addresses(&name).await.map_err(not_connected(&name))?;
            let mut first_error = None;
            for (position, address) in addresses.iter().enumerate() {
                let is_last = position + 1 == addresses.len();
                match connect(&tls, &name, *address, expected, is_last).await {
                    Ok(connection) => {
                        if let Expected::Member(_) = expected {
                            names.authenticated(&name, *address);
                        }
                        return Ok(connection);
                    }
                    Err(error) => first_error = first_error.or(Some(error)),
                }
            }
            Err(first_error.unwrap_or_else(|| not_connected(&name)(io::ErrorKind::NotFound.into())))
        })
    }

    fn has_moved(&self, address: &str) -> bool {
        self.names.has_moved(address)
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, Result<Listener, TransportError>> {
        let (tls, address) = (Arc::clone(&self.tls), address.to_owned());
        Box::pin(async move {
            let failed = |source: io::Error| TransportError::Listen {
                address: address.clone(),
                source: Arc::new(source),
            };
            let listener = bind(&address).await.map_err(failed)?;
            let local = listener.local_addr().map_err(failed)?;
            let (sender, connections) = mpsc::channel(limits::STRANGERS_MAX);
            tokio::spawn(accept(listener, tls, sender));
            Ok(Listener { address: local.to_string(), connections })
        })
    }

    fn key(&self) -> Option<Fingerprint> {
        self.tls.load().own_key()
    }

    fn authority(&self) -> Option<Fingerprint> {
        self.tls.load().authority()
    }

    fn found_authority(&self) -> Result<(), TransportError> {
        let permitted = self.permitted.as_ref().map(|choose| choose());
        self.change(|credentials, member| credentials.found_authority(member, permitted.as_ref()))
    }

    fn issue(
        &self,
        shown: &ShownCertificate,
        member: MemberId,
        role: Role,
    ) -> Result<Bytes, ReplicationError> {
        let Some(keys) = &self.keys else {
            let is_certified = shown.is_for(member);
            let refused = ReplicationError::WrongCertificate { member };
            return if is_certified { Ok(Bytes::new()) } else { Err(refused) };
        };
        Ok(keys.credentials().issue(shown.certificate(), member, role)?.encode())
    }

    fn credentials(&self) -> Option<String> {
        self.keys.as_ref().map(|keys| keys.credentials().to_text())
    }

    fn continue_as(&self, credentials: &str) -> Result<(), TransportError> {
        let other = Credentials::from_text(credentials)?;
        self.change(|own, member| own.with_authority_of(&other, member))
    }

    fn adopt(&self, issued: Bytes) -> Result<(), TransportError> {
        self.change(|credentials, _| Ok(credentials.with(Issued::decode(issued)?)))
    }
}

fn not_connected(name: &str) -> impl Fn(io::Error) -> TransportError + Copy {
    move |source| TransportError::Connect { address: name.to_owned(), source: Arc::new(source) }
}

/// Connects to one address of the peer `name`. Unless it is the last, it leaves time for the next.
async fn connect(
    tls: &Tls,
    name: &str,
    address: SocketAddr,
    expected: Expected,
    is_last: bool,
) -> Result<Connection, TransportError> {
    let (failed, connecting) = (not_connected(name), TcpStream::connect(address));
    let stream = match is_last {
        true => connecting.await,
        false => {
            let connecting = tokio::time::timeout(NEXT_ADDRESS_AFTER, connecting);
            connecting.await.map_err(|_| TransportError::Timeout)?
        }
    };
    let stream = stream.map_err(failed)?;
    tune(&stream).map_err(failed)?;
    let begun = Instant::now();
    // The name is not sent, and `is_expected` checks the certificate.
    let unsent = ServerName::IpAddress(std::net::Ipv4Addr::LOCALHOST.into());
    let stream = tls.connector.connect(unsent, stream).await.map_err(failed)?;
    allow_for_distance(stream.get_ref().0, begun.elapsed()).map_err(failed)?;
    let chain = stream.get_ref().1.peer_certificates();
    let shown = tls.judge(chain)?;
    if !tls.is_expected(expected, &shown, chain) {
        return Err(TransportError::Unwelcome(tls.refusal_of(expected, &shown)));
    }
    let binding = binding_of(stream.get_ref().1);
    Ok(Connection { binding, ..run(stream, shown, None) })
}

fn binding_of<D>(session: &rustls::ConnectionCommon<D>) -> Option<[u8; 32]> {
    session.export_keying_material([0; 32], b"EXPORTER-Channel-Binding", None).ok()
}

/// Listens also on an address that the host gets only later, as after a power cut (`IP_FREEBIND`).
async fn bind(address: &str) -> io::Result<TcpListener> {
    match (TcpListener::bind(address).await, address.parse::<SocketAddr>()) {
        (Err(error), Ok(address)) if error.kind() == io::ErrorKind::AddrNotAvailable => {
            tracing::warn!(event = "listen_address_absent", %address);
            let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
            socket.set_reuseaddr(true)?;
            // Linux takes this option for IPv6 sockets, too.
            socket2::SockRef::from(&socket).set_freebind_v4(true)?;
            socket.bind(address)?;
            socket.listen(BACKLOG)
        }
        (bound, _) => bound,
    }
}

fn tune(stream: &TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let socket = socket2::SockRef::from(stream);
    socket.set_tcp_user_timeout(Some(limits::TCP_USER_TIMEOUT))?;
    let keepalive = socket2::TcpKeepalive::new()
        .with_time(Duration::from_secs(1))
        .with_interval(Duration::from_secs(1));
    socket.set_tcp_keepalive(&keepalive)
}

/// Gives TCP time to repeat a segment or a keepalive several times. The TLS handshake has taken one
/// round trip.
// [AV-N1]
fn allow_for_distance(stream: &TcpStream, handshake: Duration) -> io::Result<()> {
    /// A handshake that is shorter has spent its time in a processor.
    const NEAR: Duration = Duration::from_millis(10);
    let more = (16 * handshake.saturating_sub(NEAR)).min(4 * limits::TCP_USER_TIMEOUT);
    socket2::SockRef::from(stream).set_tcp_user_timeout(Some(limits::TCP_USER_TIMEOUT + more))
}

async fn accept(listener: TcpListener, tls: Arc<ArcSwap<Tls>>, sender: mpsc::Sender<Connection>) {
    let strangers = Strangers::default();
    loop {
        let accepted = tokio::select! {
            accepted = listener.accept() => accepted,
            () = sender.closed() => return,
        };
        let (stream, from) = match accepted {
            Ok(accepted) => accepted,
            Err(error) => {
                // The process may have no free file descriptor, or the peer has reset the
                // connection too early. Later connections may succeed, so the loop goes on.
                tracing::warn!(event = "peer_accept_failed", %error);
                tokio::time::sleep(Duration::from_millis(50)).await;
                continue;
            }
        };
        let (stranger, mut place) = strangers.admit(limits::STRANGERS_MAX);
        let (tls, sender) = (tls.load_full(), sender.clone());
        tokio::spawn(async move {
            let secured = tokio::select! {
                secured = secure(stream, &tls) => secured,
                () = evicted(&mut place) => return,
            };
            match secured {
                Ok((stream, shown)) => {
                    let binding = binding_of(stream.get_ref().1);
                    let mut connection = run(stream, shown, Some((stranger, place)));
                    connection.binding = binding;
                    connection.caller = Some(from.ip().to_canonical());
                    // Sending fails if the listener was dropped meanwhile.
                    drop(sender.send(connection).await);
                }
                // Strangers can cause this as often as they like, so it is no warning.
                Err(error) => tracing::debug!(event = "peer_connection_failed", %error),
            }
        });
    }
}

type ServerStream = tokio_rustls::server::TlsStream<TcpStream>;

async fn secure(
    stream: TcpStream,
    tls: &Tls,
) -> Result<(ServerStream, ShownCertificate), TransportError> {
    let broken = |source: io::Error| TransportError::Broken { source: Arc::new(source) };
    tune(&stream).map_err(broken)?;
    let (begun, accepting) = (Instant::now(), tls.acceptor.accept(stream));
    let accepted = tokio::time::timeout(limits::CONNECT_DEADLINE, accepting).await;
    let stream = accepted.map_err(|_| TransportError::Timeout)?.map_err(broken)?;
    allow_for_distance(stream.get_ref().0, begun.elapsed()).map_err(broken)?;
    let shown = tls.judge(stream.get_ref().1.peer_certificates())?;
    Ok((stream, shown))
}

fn run<S>(
    stream: S,
    certificate: ShownCertificate,
    stranger: Option<(Stranger, oneshot::Receiver<()>)>,
) -> Connection
where
    S: AsyncRead + AsyncWrite + Send + 'static,
{
    let (reader, writer) = tokio::io::split(stream);
    let (outgoing, to_write) = mpsc::channel(limits::CONNECTION_QUEUE_FRAMES);
    let (read, incoming) = mpsc::channel(limits::CONNECTION_QUEUE_FRAMES);
    // The writer ends when `outgoing` is dropped or the socket breaks. The reader must end then,
    // too.
    let (writing, written) = oneshot::channel::<()>();
    let error = ConnectionError::default();
    let reader_error = Arc::clone(&error);
    let allowance: Arc<Allowance> = Arc::default();
    let (allowed, trusted) = (Arc::clone(&allowance), Arc::clone(&allowance));
    let pace: Arc<AtomicU64> = Arc::default();
    let measured = Arc::clone(&pace);
    let (stranger, place) = stranger.unzip();
    tokio::spawn(async move {
        let failed = write_frames(writer, to_write, &trusted).await.err();
        tracing::trace!(event = "peer_writer_ended", ?failed);
        drop(writing);
    });
    tokio::spawn(async move {
        let evicted = async {
            match place {
                Some(mut place) => evicted(&mut place).await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            biased;
            ended = read_frames(reader, read, &allowed, &measured, &reader_error) => {
                if let Err(error) = ended {
                    tracing::debug!(event = "peer_connection_ended", %error);
                }
            }
            _ = written => (),
            () = evicted => (),
        }
    });
    let certificate = Some(certificate);
    Connection {
        outgoing,
        incoming,
        certificate,
        caller: None,
        binding: None,
        allowance,
        stranger,
        error,
        pace,
    }
}

async fn write_frames(
    mut writer: impl AsyncWrite + Unpin,
    mut frames: mpsc::Receiver<Frame>,
    allowance: &Allowance,
) -> io::Result<()> {
    /// Frames that wait are written together, up to about this size.
    const WRITE_BYTES: usize = 256 << 10;
    let mut buffer = BytesMut::new();
    while let Some(frame) = frames.recv().await {
        put_frame(&mut buffer, &frame);
        if allowance.lane() == Some(Lane::Control) {
            // A report and a heartbeat are due together, but come from different tasks.
            tokio::task::yield_now().await;
        }
        while buffer.len() < WRITE_BYTES {
            match frames.try_recv() {
                Ok(frame) => put_frame(&mut buffer, &frame),
                Err(_) => break,
            }
        }
        writer.write_all(&buffer).await?;
        writer.flush().await?;
        buffer.clear();
    }
    writer.shutdown().await
}

pub(crate) fn put_frame(buffer: &mut BytesMut, frame: &Frame) {
    let len = HEADER_LEN + frame.body.len();
    buffer.reserve(PREFIX_LEN + len);
    // A frame has at most FRAME_BYTES_MAX (64 MiB), so the length fits.
    buffer.put_u32(u32::try_from(len).unwrap_or(u32::MAX));
    let checksum_at = buffer.len();
    buffer.put_u32(0);
    let covered_at = buffer.len();
    buffer.put_u8(frame.version.0);
    buffer.put_u8(frame.kind);
    buffer.put_u64(frame.sequence);
    buffer.put_slice(&frame.body);
    let checksum = crc32c::crc32c(&buffer[covered_at..]);
    buffer[checksum_at..covered_at].copy_from_slice(&checksum.to_be_bytes());
}

async fn read_frames(
    mut reader: impl AsyncRead + Unpin,
    frames: mpsc::Sender<Frame>,
    allowance: &Allowance,
    pace: &AtomicU64,
    connection_error: &ConnectionError,
) -> Result<(), TransportError> {
    let mut buffer = BytesMut::new();
    loop {
        allowance.next().await;
        // The time at which a part of the frame was there, and the length of that part.
        let mut begun = None;
        let frame = loop {
            if let Some(frame) = take_frame(&mut buffer, allowance.frame_bytes_max())? {
                break frame;
            }
            if begun.is_none() && !buffer.is_empty() {
                begun = Some((Instant::now(), buffer.len()));
            }
            if !read_more(&mut reader, &mut buffer, connection_error).await {
                return Ok(());
            }
        };
        if let Some((at, len)) = begun
            && let Some(measured) =
                slow_links::pace(frame.body.len().saturating_sub(len), at.elapsed())
        {
            pace.store(measured, Ordering::Relaxed);
        }
        // A long frame waits until the earlier ones are taken.
        let places = if frame.body.len() > LONG_FRAME_BYTES { frames.max_capacity() } else { 1 };
        let Ok(mut places) = frames.reserve_many(places).await else { return Ok(()) };
        if let Some(place) = places.next() {
            place.send(frame);
        }
    }
}

/// Reads what has arrived. Returns false if the connection has ended.
async fn read_more(
    reader: &mut (impl AsyncRead + Unpin),
    buffer: &mut BytesMut,
    connection_error: &ConnectionError,
) -> bool {
    // The buffer grows with what arrives, not with the length that a frame claims.
    buffer.reserve(READ_BYTES);
    match reader.read_buf(buffer).await {
        Ok(read) => read > 0,
        Err(error) => {
            // Only this task sets the error, so that cannot fail.
            drop(connection_error.set(Arc::new(error)));
            false
        }
    }
}

/// Takes the first frame from the buffer. Returns `None` until all of it has arrived.
pub(crate) fn take_frame(
    buffer: &mut BytesMut,
    len_max: usize,
) -> Result<Option<Frame>, Malformed> {
    const DAMAGED: Malformed = Malformed { what: "frame" };
    let Some((prefix, _)) = buffer.split_first_chunk::<PREFIX_LEN>() else { return Ok(None) };
    let mut prefix = &prefix[..];
    let len = usize::try_from(prefix.get_u32()).map_err(|_| DAMAGED)?;
    let checksum = prefix.get_u32();
    if !(HEADER_LEN..=len_max).contains(&len) {
        return Err(DAMAGED);
    }
    if buffer.len() < PREFIX_LEN + len {
        return Ok(None);
    }
    buffer.advance(PREFIX_LEN);
    let mut body = buffer.split_to(len).freeze();
    if crc32c::crc32c(&body) != checksum {
        return Err(DAMAGED);
    }
    let version = Version(body.get_u8());
    if !encoding::readable().contains(&version) {
        return Err(Malformed { what: "frame: unsupported version" });
    }
    let kind = body.get_u8();
    let sequence = body.get_u64();
    Ok(Some(Frame { kind, version, sequence, body }))
}

#[cfg(test)]
#[path = "tcp_tests.rs"]
mod tests;
