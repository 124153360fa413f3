//! Serves one leasequery connection, from its first octet to its end.
//!
//! [`LeasequeryConnection`] decides what to send and for what to wait. The task in this file does
//! both. Between two parts of an answer, it receives further queries and lets other connections
//! run.

use crate::backend::LeasequeryBackend;
use crate::leasequery::tcp::ConnectionSlot;
use crate::leasequery::tls::{HANDSHAKE_RECORD, LeasequeryTls, MaybeTlsStream, OutgoingOctets};
use crate::limits::{
    CLOSE_INPUT_LEN_MAX, CLOSE_TIMEOUT, HANDSHAKE_TIMEOUT, LEASEQUERY_CHUNK_LEN,
    LEASEQUERY_INPUT_LEN,
};
use crate::metrics::count_leasequeries;
use replication_ledger::{BindingKey, LeasequeryDialect, LedgerView, PastUnreadable, Present};
use replication_member::LateChanges;
use server_rules::leasequery::{
    CallTime, CloseReason, Connected, LeasequeryConnection, LeasequerySource, Next, TlsOffer,
};
use server_wire::Framing;
use std::future::poll_fn;
use std::io;
use std::net::IpAddr;
use std::task::Poll;
use std::time::{Duration, Instant};
use tokio::net::TcpStream;
use tokio::sync::watch;

/// A connection that has a slot, but was not served yet.
pub(crate) struct AcceptedConnection<A: LeasequeryBackend> {
    slot: ConnectionSlot<A>,
    stream: TcpStream,
}

/// The reasons for the end of a connection.
#[derive(Debug)]
pub(crate) enum Ending {
    /// [`LeasequeryConnection`] has closed it.
    Closed(CloseReason),
    /// The requestor sent nothing before the timeout.
    NoQuery,
    /// The TLS handshake failed. For example, the requestor has no certificate of the right
    /// authority.
    HandshakeFailed(io::Error),
    /// The TLS handshake did not end before the timeout.
    HandshakeTimeout,
    /// The certificate does not have the configured name.
    CertificateName,
    /// Reading from the connection failed.
    ReceiveFailed(io::Error),
    /// Writing to the connection failed.
    SendFailed(io::Error),
    /// The requestor did not read an answer before the timeout.
    SendTimeout,
    /// The connection was idle, and a new one needed its slot.
    SlotNeeded,
    /// The member stops.
    Stopping,
}

impl Ending {
    /// Returns the label for metrics.
    pub(crate) fn as_str(&self) -> &'static str {
        match self {
            Ending::Closed(reason) => reason.as_str(),
            Ending::NoQuery => "no_query",
            Ending::HandshakeFailed(_) => "handshake_failed",
            Ending::HandshakeTimeout => "handshake_timeout",
            Ending::CertificateName => "certificate_name",
            Ending::ReceiveFailed(_) => "receive_failed",
            Ending::SendFailed(_) => "send_failed",
            Ending::SendTimeout => "send_timeout",
            Ending::SlotNeeded => "slot_needed",
            Ending::Stopping => "stopping",
        }
    }

    /// Returns the error of the system or of TLS, if there was one.
    pub(crate) fn cause(&self) -> Option<String> {
        match self {
            Ending::HandshakeFailed(error)
            | Ending::ReceiveFailed(error)
            | Ending::SendFailed(error) => Some(error.to_string()),
            _ => None,
        }
    }
}

impl<A: LeasequeryBackend> AcceptedConnection<A> {
    pub(crate) fn new(slot: ConnectionSlot<A>, stream: TcpStream) -> AcceptedConnection<A> {
        AcceptedConnection { slot, stream }
    }

    /// Serves the connection. Returns its requestor, and the reason for its end.
    pub(crate) async fn run(self) -> (IpAddr, Ending) {
        let requestor = self.slot.requestor;
        let ending = match RequestorConnection::begin(self).await {
            Ok(connection) => connection.serve().await,
            Err(ending) => ending,
        };
        (requestor, ending)
    }
}

/// Reads the ledger for a [`LeasequeryConnection`].
struct BackendSource<'a, A>(&'a A);

impl<A: LeasequeryBackend> LeasequerySource for BackendSource<'_, A> {
    type View<'v> = A::View<'v>;
    type Past = A::Past;

    fn with_view<R>(&self, look: impl for<'v> FnOnce(&A::View<'v>) -> R) -> R {
        self.0.with_view(|view| look(view.for_queries()))
    }

    fn past(&self, key: Option<&BindingKey>) -> Result<A::Past, PastUnreadable> {
        self.0.past(key)
    }

    fn late_changes(&self, now: Present) -> LateChanges {
        self.0.late_changes(now)
    }
}

/// A connection that is being served.
struct RequestorConnection<A: LeasequeryBackend> {
    slot: ConnectionSlot<A>,
    stream: MaybeTlsStream,
    leasequery: LeasequeryConnection<A::Past>,
    outgoing: OutgoingOctets,
    /// True if the requestor has closed its end.
    received_end: bool,
    has_sent: bool,
    stop_requested: bool,
    applied: watch::Receiver<()>,
    stopping: watch::Receiver<bool>,
    began: Instant,
}

impl<A: LeasequeryBackend> RequestorConnection<A> {
    /// Checks whether the requestor starts with TLS, and does the handshake.
    async fn begin(connection: AcceptedConnection<A>) -> Result<RequestorConnection<A>, Ending> {
        let AcceptedConnection { slot, stream } = connection;
        let began = Instant::now();
        // Answers are written in large parts, so Nagle's algorithm would only delay the last one.
        stream.set_nodelay(true).map_err(Ending::ReceiveFailed)?;
        let handshake = match slot.server.tls {
            Some(_) => first_octet(&slot, &stream).await? == Some(HANDSHAKE_RECORD),
            None => false,
        };
        // The timeout for the first query begins after the handshake.
        let (stream, since) = match handshake {
            true => (secure(&slot, stream).await?, began.elapsed()),
            false => (MaybeTlsStream::Plain(stream), Duration::ZERO),
        };
        let connected = Connected {
            requestor: slot.requestor,
            secured: handshake,
            // The handshake fails without a valid certificate.
            certificate_checked: handshake,
            tls: slot.server.tls.as_ref().map_or(TlsOffer::Absent, LeasequeryTls::offer),
        };
        let call_time = CallTime { knowledge: slot.server.knowledge(), uptime: since };
        let leasequery = LeasequeryConnection::new(connected, slot.server.me, call_time);
        let (applied, stopping) = (slot.server.applied.clone(), slot.server.stopping.clone());
        Ok(RequestorConnection {
            slot,
            stream,
            leasequery,
            outgoing: OutgoingOctets::default(),
            received_end: false,
            has_sent: false,
            stop_requested: false,
            applied,
            stopping,
            began,
        })
    }

    async fn serve(mut self) -> Ending {
        loop {
            let next = self.proceed();
            if let Err(ending) = self.send().await {
                // [D-64] Unsent octets would use the kernel's memory until the requestor reads
                // them.
                self.stream.discard_unsent();
                return ending;
            }
            let result = match next {
                Next::More => {
                    self.wait_for_turn().await;
                    self.receive_available().await
                }
                Next::Wait { until, for_changes } => self.wait(until, for_changes).await,
                Next::StartTls => match self.start_tls().await {
                    Ok(secured) => {
                        self = secured;
                        Ok(())
                    }
                    Err(ending) => return ending,
                },
                Next::Close(reason) => return self.close(reason).await,
            };
            if let Err(ending) = result {
                return ending;
            }
        }
    }

    fn call_time(&self) -> CallTime {
        CallTime { knowledge: self.slot.server.knowledge(), uptime: self.began.elapsed() }
    }

    fn proceed(&mut self) -> Next {
        if *self.stopping.borrow() && !self.stop_requested {
            self.stop_requested = true;
            self.leasequery.shut_down();
        }
        // From now on, each applied entry must wake this task again.
        self.applied.mark_unchanged();
        let call_time = self.call_time();
        let source = BackendSource(&self.slot.server.backend);
        let octets = &mut self.outgoing.octets;
        let next = self.leasequery.proceed(&source, call_time, octets, LEASEQUERY_CHUNK_LEN);
        count_leasequeries(&self.leasequery.take_counts(), self.slot.requestor.is_ipv6());
        next
    }

    /// Sends everything. The timeout is for the whole part of the answer. Otherwise a requestor
    /// that reads one octet at a time could keep its slot and its snapshot for ever.
    async fn send(&mut self) -> Result<(), Ending> {
        if self.outgoing.is_empty() {
            return Ok(());
        }
        self.has_sent = true;
        let framing = match self.leasequery.dialect() {
            _ if self.slot.requestor.is_ipv6() => Framing::Dhcp6,
            Some(LeasequeryDialect::Draft) => Framing::FourOctet,
            _ => Framing::TwoOctet,
        };
        let (stream, outgoing) = (&mut self.stream, &mut self.outgoing);
        let send = async {
            while !poll_fn(|context| stream.poll_send(context, outgoing, framing)).await? {}
            Ok(())
        };
        match tokio::time::timeout(self.leasequery.send_timeout(), send).await {
            Ok(sent) => sent.map_err(Ending::SendFailed),
            Err(_) => Err(Ending::SendTimeout),
        }
    }

    /// Lets other connections run. While clients are served, waits for the next slice of time.
    async fn wait_for_turn(&mut self) {
        match self.slot.server.throttle.resume_at(Instant::now()) {
            Some(until) => tokio::time::sleep_until(until.into()).await,
            None => tokio::task::yield_now().await,
        }
    }

    /// Processes octets that have arrived, without waiting for any.
    async fn receive_available(&mut self) -> Result<(), Ending> {
        if !self.can_receive() {
            return Ok(());
        }
        let mut input = [0; LEASEQUERY_INPUT_LEN];
        let stream = &mut self.stream;
        let received = poll_fn(|context| match stream.poll_receive(context, &mut input) {
            Poll::Ready(received) => Poll::Ready(Some(received)),
            Poll::Pending => Poll::Ready(None),
        });
        match received.await {
            Some(received) => self.received(received, &input),
            None => Ok(()),
        }
    }

    /// Waits for octets, until `until`, or until the member stops. If `for_changes` is true, also
    /// waits for a change of the ledger.
    async fn wait(&mut self, until: Option<Duration>, for_changes: bool) -> Result<(), Ending> {
        let can_receive = self.can_receive();
        self.slot.set_idle(!for_changes);
        let mut input = [0; LEASEQUERY_INPUT_LEN];
        let (stream, began) = (&mut self.stream, self.began);
        let receive = poll_fn(|context| stream.poll_receive(context, &mut input));
        let stop_requested = self.stop_requested;
        let received = tokio::select! {
            biased;
            _ = self.stopping.wait_for(|stopping| *stopping), if !stop_requested => None,
            () = self.slot.close_requested.notified() => return Err(Ending::SlotNeeded),
            received = receive, if can_receive => Some(received),
            () = sleep_until_due(began, until) => None,
            _ = self.applied.changed(), if for_changes => None,
        };
        self.slot.set_idle(false);
        match received {
            Some(received) => self.received(received, &input),
            None => Ok(()),
        }
    }

    /// True if octets can be processed now. Otherwise they stay in the socket.
    fn can_receive(&self) -> bool {
        !self.received_end && self.leasequery.wants_octets()
    }

    fn received(&mut self, received: io::Result<usize>, input: &[u8]) -> Result<(), Ending> {
        match received.map_err(Ending::ReceiveFailed)? {
            0 => {
                self.received_end = true;
                self.leasequery.end_of_stream();
            }
            len => {
                let call_time = self.call_time();
                self.leasequery.receive(&input[..len], call_time);
            }
        }
        Ok(())
    }

    /// Does the TLS handshake that the requestor has requested with a DHCPTLS.
    async fn start_tls(self) -> Result<RequestorConnection<A>, Ending> {
        let stream = match self.stream {
            MaybeTlsStream::Plain(stream) => stream,
            // DHCPTLS is refused on connections that have TLS.
            MaybeTlsStream::Secured(_) => {
                return Err(Ending::HandshakeFailed(io::ErrorKind::Other.into()));
            }
        };
        let stream = secure(&self.slot, stream).await?;
        let mut connection = RequestorConnection { stream, ..self };
        let call_time = connection.call_time();
        connection.leasequery.secured(true, call_time);
        Ok(connection)
    }

    /// Closes this end, then reads until the requestor closes its end. If unread octets were left,
    /// the system would send a reset, and the requestor could lose the last answer.
    async fn close(mut self, reason: CloseReason) -> Ending {
        if self.has_sent && !self.received_end {
            // After the timeout, the connection is dropped. The system has all octets of the
            // answer.
            let _ = tokio::time::timeout(CLOSE_TIMEOUT, self.finish_and_discard_input()).await;
        }
        Ending::Closed(reason)
    }

    async fn finish_and_discard_input(&mut self) -> io::Result<()> {
        self.stream.finish().await?;
        let mut input = [0; LEASEQUERY_INPUT_LEN];
        let mut left = CLOSE_INPUT_LEN_MAX;
        while left > 0 {
            let stream = &mut self.stream;
            let receive = poll_fn(|context| stream.poll_receive(context, &mut input));
            match receive.await? {
                0 => break,
                len => left = left.saturating_sub(len),
            }
        }
        Ok(())
    }
}

/// Waits until `until` after `began`. Without `until`, waits for ever.
async fn sleep_until_due(began: Instant, until: Option<Duration>) {
    match until {
        Some(until) => tokio::time::sleep_until((began + until).into()).await,
        None => std::future::pending().await,
    }
}

/// Waits for the first octet, and leaves it in the socket. Returns `None` if the requestor has
/// closed its end.
async fn first_octet<A: LeasequeryBackend>(
    slot: &ConnectionSlot<A>,
    stream: &TcpStream,
) -> Result<Option<u8>, Ending> {
    let timeout = slot.server.backend.with_view(|view| {
        let settings = &view.globals().settings.leasequery;
        Duration::from_secs(settings.first_query_timeout_seconds.into())
    });
    let mut octet = [0];
    slot.set_idle(true);
    let peeked = run_with_timeout(slot, timeout, Ending::NoQuery, stream.peek(&mut octet));
    let len = peeked.await?.map_err(Ending::ReceiveFailed)?;
    slot.set_idle(false);
    Ok((len > 0).then_some(octet[0]))
}

/// Does the TLS handshake, and checks the name in the certificate if one is configured.
async fn secure<A: LeasequeryBackend>(
    slot: &ConnectionSlot<A>,
    stream: TcpStream,
) -> Result<MaybeTlsStream, Ending> {
    let Some(tls) = &slot.server.tls else {
        return Err(Ending::HandshakeFailed(io::ErrorKind::Unsupported.into()));
    };
    let handshake = MaybeTlsStream::accept_tls(stream, tls);
    let on_timeout = Ending::HandshakeTimeout;
    let done = run_with_timeout(slot, HANDSHAKE_TIMEOUT, on_timeout, handshake).await?;
    let stream = done.map_err(Ending::HandshakeFailed)?;
    let name = slot.server.backend.with_view(|view| {
        let settings = &view.globals().settings.leasequery;
        settings.certificate_name(slot.requestor).map(str::to_owned)
    });
    match name {
        Some(name) if !stream.certificate_has(&name) => Err(Ending::CertificateName),
        _ => Ok(stream),
    }
}

/// Runs `action` until it ends, `timeout` passes, the member stops, or a new connection needs the
/// slot.
async fn run_with_timeout<A: LeasequeryBackend, T>(
    slot: &ConnectionSlot<A>,
    timeout: Duration,
    on_timeout: Ending,
    action: impl Future<Output = T>,
) -> Result<T, Ending> {
    let mut stopping = slot.server.stopping.clone();
    tokio::select! {
        biased;
        _ = stopping.wait_for(|stopping| *stopping) => Err(Ending::Stopping),
        () = slot.close_requested.notified() => Err(Ending::SlotNeeded),
        done = action => Ok(done),
        () = tokio::time::sleep(timeout) => Err(on_timeout),
    }
}
