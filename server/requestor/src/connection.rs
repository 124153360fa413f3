//! One connection to a server, with or without TLS. It reads and writes framed messages.

use super::answer::{QueryStatus, ServerClock, ServerIndex};
use super::error::RequestorError;
use super::protocol::Protocol;
use super::query::Dialect;
use super::tls::{TlsSettings, TlsStart};
use super::unix_seconds::UnixSeconds;
use server_wire::{Framer, MESSAGE_LEN_MAX};
use std::io;
use std::net::SocketAddr;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

/// Settings for TCP. The defaults are those of the documents.
#[derive(Clone, Debug)]
pub struct TcpSettings {
    /// BULK_LQ_CONN_TIMEOUT (draft of 2008, section 7.5).
    pub connect_timeout: Duration,
    /// BULK_LQ_DATA_TIMEOUT. By default 30 s in the draft of 2008, and 300 s in RFC 6926.
    pub data_timeout: Option<Duration>,
    /// BULK_LQ_MAX_RETRY (draft of 2008, section 7.5): the longest pause between attempts.
    pub retry_wait_max: Duration,
    /// The number of attempts for one server, including the first.
    pub attempts: u32,
    /// The most outstanding queries on one connection.
    pub queries_at_once: usize,
    /// Closes the sending side after the last query. This applies only to the draft of 2008, whose
    /// servers then complete their answers.
    pub half_close: bool,
    /// ACTIVE_LQ_RCV_TIMEOUT (RFC 7724 section 5.3).
    pub active_receive_timeout: Duration,
    /// ACTIVE_LQ_IDLE_TIMEOUT (RFC 7724 section 5.3): the time between two attempts of an active
    /// leasequery.
    pub active_retry_pause: Duration,
    /// Corrects a server's times even if its clock is off by only a second or two. Set it to compare
    /// records with local events. Leave it off to compare the records of several servers exactly.
    pub corrects_small_skew: bool,
    /// TLS, if the connections use it.
    pub tls: Option<TlsSettings>,
}

impl Default for TcpSettings {
    fn default() -> TcpSettings {
        TcpSettings {
            connect_timeout: Duration::from_secs(30),
            data_timeout: None,
            retry_wait_max: Duration::from_secs(60),
            attempts: 4,
            queries_at_once: 4,
            half_close: false,
            active_receive_timeout: Duration::from_secs(120),
            active_retry_pause: Duration::from_secs(60),
            corrects_small_skew: false,
            tls: None,
        }
    }
}

impl TcpSettings {
    /// Returns the BULK_LQ_DATA_TIMEOUT of this dialect.
    pub fn data_timeout(&self, dialect: Dialect) -> Duration {
        self.data_timeout.unwrap_or(match dialect {
            Dialect::Draft => Duration::from_secs(30),
            Dialect::Rfc => Duration::from_secs(300),
        })
    }
}

trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<S: AsyncRead + AsyncWrite + Send + Unpin> Stream for S {}

/// The most octets that one call reads.
const READ_LEN: usize = 128 << 10;

pub(super) struct ServerConnection<F> {
    server: SocketAddr,
    stream: Box<dyn Stream>,
    framer: Framer,
    buffer: Box<[u8]>,
    format: F,
    clock: ServerClock,
}

impl<F: Protocol> ServerConnection<F> {
    /// Opens a connection, with TLS if that is configured.
    // [D-01] [D-03] The connection goes directly to the given address and port. No relay agent
    // forwards it.
    pub(super) async fn open(
        server: SocketAddr,
        format: &F,
        settings: &TcpSettings,
        xid: u32,
    ) -> Result<Self, RequestorError> {
        // [D-41] The attempt ends after the connect timeout.
        let connected = timeout(settings.connect_timeout, TcpStream::connect(server)).await;
        let seconds = settings.connect_timeout.as_secs();
        let stream = connected
            .map_err(|_| RequestorError::ConnectTimeout { server, seconds })?
            .map_err(|source| RequestorError::Connect { server, source })?;
        // A query is one small message, which must not wait for others.
        let _ = stream.set_nodelay(true);
        let stream: Box<dyn Stream> = match &settings.tls {
            None => Box::new(stream),
            Some(tls) => {
                let secured =
                    timeout(settings.connect_timeout, secure::<F>(server, stream, tls, xid));
                secured.await.map_err(|_| RequestorError::Stalled { server, seconds })??
            }
        };
        Ok(ServerConnection {
            server,
            stream,
            framer: Framer::new(format.framing(), MESSAGE_LEN_MAX),
            buffer: vec![0; READ_LEN].into(),
            format: format.clone(),
            clock: ServerClock::new(settings.corrects_small_skew),
        })
    }

    /// Sends one framed message.
    // [D-43] [B-45] [Y-19] The timeout also counts while the server does not read.
    pub(super) async fn send(
        &mut self,
        frame: &[u8],
        limit: Duration,
    ) -> Result<(), RequestorError> {
        let sending = async {
            self.stream.write_all(frame).await?;
            // RFC 7724 section 5.1: one message in each TLS record.
            self.stream.flush().await
        };
        let server = self.server;
        timeout(limit, sending)
            .await
            .map_err(|_| RequestorError::Stalled { server, seconds: limit.as_secs() })?
            .map_err(|source| RequestorError::Broken { server, source })
    }

    /// Waits for octets. [`ServerConnection::next_reply`] returns the messages in them.
    pub(super) async fn receive(&mut self, limit: Duration) -> Result<(), RequestorError> {
        let server = self.server;
        let len = timeout(limit, self.stream.read(&mut self.buffer))
            .await
            .map_err(|_| RequestorError::Stalled { server, seconds: limit.as_secs() })?
            .map_err(|source| RequestorError::Broken { server, source })?;
        if len == 0 {
            return Err(RequestorError::Closed { server });
        }
        self.framer.push(&self.buffer[..len]);
        Ok(())
    }

    /// Returns the next complete reply.
    pub(super) fn next_reply(
        &mut self,
        received: UnixSeconds,
        index: ServerIndex,
    ) -> Result<Option<F::Reply>, RequestorError> {
        let server = self.server;
        let frame = self
            .framer
            .next_frame()
            .map_err(|source| RequestorError::Unframed { server, source })?;
        let Some(frame) = frame else { return Ok(None) };
        self.format.decode(frame, &mut self.clock, received, (index, server)).map(Some)
    }

    /// Returns the server's clock, as measured on this connection.
    pub(super) fn clock(&self) -> ServerClock {
        self.clock
    }

    /// Closes the connection. Discards replies until the server closes its side or `limit` passes.
    pub(super) async fn abandon(mut self, limit: Duration) {
        let closing = async {
            self.close_our_end().await;
            tokio::io::copy(&mut self.stream, &mut tokio::io::sink()).await
        };
        // After an error or a timeout, dropping the stream closes the connection.
        let _ = timeout(limit, closing).await;
    }

    /// Closes the sending side.
    // [D-53] [B-50] The connection is closed in order, also after the last answer. Otherwise octets
    // that the server has sent could be lost.
    pub(super) async fn close_our_end(&mut self) {
        // The server may have closed it already.
        let _ = self.stream.shutdown().await;
    }
}

/// Starts TLS on a new connection.
// [A-10] [Y-24] The connection is closed if the server does not answer, refuses TLS, or the
// handshake fails.
async fn secure<F: Protocol>(
    server: SocketAddr,
    mut stream: TcpStream,
    tls: &TlsSettings,
    xid: u32,
) -> Result<Box<dyn Stream>, RequestorError> {
    if tls.start == TlsStart::Upgrade {
        upgrade::<F>(server, &mut stream, xid).await?;
    }
    let connector = tokio_rustls::TlsConnector::from(tls.config.clone());
    let secured = connector.connect(tls.name_of(server.ip()), stream).await;
    Ok(Box::new(secured.map_err(|source| RequestorError::Tls { server, source })?))
}

/// Sends DHCPTLS or STARTTLS and waits for the answer. TLS starts only after both.
async fn upgrade<F: Protocol>(
    server: SocketAddr,
    stream: &mut TcpStream,
    xid: u32,
) -> Result<(), RequestorError> {
    let broken = |source: io::Error| match source.kind() {
        io::ErrorKind::UnexpectedEof => RequestorError::TlsRefused { server },
        _ => RequestorError::Broken { server, source },
    };
    stream.write_all(&F::tls_request(xid)).await.map_err(broken)?;
    let mut size = [0; 2];
    stream.read_exact(&mut size).await.map_err(broken)?;
    let mut octets = vec![0; usize::from(u16::from_be_bytes(size))];
    stream.read_exact(&mut octets).await.map_err(broken)?;
    let status = F::tls_status(server, &octets)?;
    match status.status {
        QueryStatus::Success => Ok(()),
        QueryStatus::TlsConnectionRefused => Err(RequestorError::TlsRefused { server }),
        _ => Err(RequestorError::Refused { server, status }),
    }
}
