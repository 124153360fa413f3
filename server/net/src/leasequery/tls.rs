//! TLS for leasequery connections. RFC 7724 wants one DHCP message in each TLS record.
//!
//! The private key and the certificate authority are files of this member. All members share the
//! settings that permit requestors.

use rustls::client::verify_server_name;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{RootCertStore, ServerConfig};
use server_rules::leasequery::TlsOffer;
use server_wire::Framing;
use std::future::poll_fn;
use std::io::{self, Write};
use std::pin::Pin;
use std::sync::{Arc, PoisonError, RwLock};
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::TcpStream;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

/// The first octet of a TLS connection: the record type "handshake" (RFC 8446 section 5.1).
///
/// A framed message that begins with it would have more than 5600 octets. No query is so long.
pub(crate) const HANDSHAKE_RECORD: u8 = 0x16;

/// TLS settings of leasequery connections: this member's certificate, and the certificate authority
/// of the requestors. Clones share the certificates.
#[derive(Clone)]
pub struct LeasequeryTls {
    acceptor: Arc<RwLock<TlsAcceptor>>,
    is_required: bool,
}

/// A certificate or key file that cannot be used.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum TlsFileError {
    /// The certificate chain of this member.
    #[error("the certificate cannot be used: {reason}")]
    Certificate {
        /// The error in it.
        reason: String,
    },
    /// The private key of this member, or it does not belong to the certificate.
    #[error("the private key cannot be used: {reason}")]
    Key {
        /// The error in it.
        reason: String,
    },
    /// The certificate authority of the requestors.
    #[error("the CA certificate for verifying requestors cannot be used: {reason}")]
    ClientAuthority {
        /// The error in it.
        reason: String,
    },
}

impl LeasequeryTls {
    /// Makes the settings from PEM texts: the certificate chain and the key of this member, and the
    /// certificate authority of the requestors.
    ///
    /// # Errors
    /// One of them cannot be used.
    // Each requestor needs a certificate of this authority. RFC 7525 permits TLS 1.2 and later.
    // rustls has none of the features that it forbids: compression, renegotiation, weak ciphers.
    pub fn from_pem(
        certificate: &str,
        key: &str,
        client_authority: &str,
    ) -> Result<LeasequeryTls, TlsFileError> {
        let unusable = |reason: String| TlsFileError::Certificate { reason };
        let chain = certificates(certificate).map_err(unusable)?;
        let private = PrivateKeyDer::from_pem_slice(key.as_bytes())
            .map_err(|error| TlsFileError::Key { reason: error.to_string() })?;
        let untrusted = |reason: String| TlsFileError::ClientAuthority { reason };
        let mut roots = RootCertStore::empty();
        for root in certificates(client_authority).map_err(untrusted)? {
            roots.add(root).map_err(|error| untrusted(error.to_string()))?;
        }
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let verifier =
            WebPkiClientVerifier::builder_with_provider(Arc::new(roots), Arc::clone(&provider))
                .build()
                .map_err(|error| untrusted(error.to_string()))?;
        let config = ServerConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| unusable(error.to_string()))?
            .with_client_cert_verifier(verifier)
            .with_single_cert(chain, private)
            .map_err(|error| TlsFileError::Key { reason: error.to_string() })?;
        let acceptor = Arc::new(RwLock::new(TlsAcceptor::from(Arc::new(config))));
        Ok(LeasequeryTls { acceptor, is_required: false })
    }

    /// Uses the certificates of another value for new connections.
    pub fn renew(&self, renewed: &LeasequeryTls) {
        let renewed = renewed.acceptor();
        *self.acceptor.write().unwrap_or_else(PoisonError::into_inner) = renewed;
    }

    fn acceptor(&self) -> TlsAcceptor {
        self.acceptor.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Refuses queries without TLS if `is_required` is true.
    pub fn required(self, is_required: bool) -> LeasequeryTls {
        LeasequeryTls { is_required, ..self }
    }

    pub(crate) fn offer(&self) -> TlsOffer {
        if self.is_required { TlsOffer::Required } else { TlsOffer::Optional }
    }
}

fn certificates(pem: &str) -> Result<Vec<CertificateDer<'static>>, String> {
    let parsed: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem.as_bytes()).collect();
    match parsed {
        Ok(list) if list.is_empty() => Err("no certificate found".to_owned()),
        Ok(list) => Ok(list),
        Err(error) => Err(error.to_string()),
    }
}

/// A connection, with or without TLS.
pub(crate) enum MaybeTlsStream {
    Plain(TcpStream),
    Secured(Box<TlsStream<TcpStream>>),
}

/// Octets that wait to be sent.
#[derive(Default)]
pub(crate) struct OutgoingOctets {
    /// Complete framed messages.
    pub(crate) octets: Vec<u8>,
    /// The number of octets that the socket has taken.
    sent_len: usize,
}

impl MaybeTlsStream {
    /// Waits for the TLS handshake of the requestor, without a timeout.
    pub(crate) async fn accept_tls(
        stream: TcpStream,
        tls: &LeasequeryTls,
    ) -> io::Result<MaybeTlsStream> {
        let secured = tls.acceptor().accept(stream).await?;
        Ok(MaybeTlsStream::Secured(Box::new(secured)))
    }

    /// True if the requestor's certificate has this DNS name.
    pub(crate) fn certificate_has(&self, name: &str) -> bool {
        let MaybeTlsStream::Secured(stream) = self else { return false };
        let certificates = stream.get_ref().1.peer_certificates();
        let leaf = certificates.and_then(<[_]>::first).map(ParsedCertificate::try_from);
        match (leaf, ServerName::try_from(name)) {
            (Some(Ok(leaf)), Ok(name)) => verify_server_name(&leaf, &name).is_ok(),
            _ => false,
        }
    }

    /// Reads octets into `buffer`. Returns 0 if the requestor has closed its end.
    pub(crate) fn poll_receive(
        &mut self,
        context: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        let mut buffer = ReadBuf::new(buffer);
        ready!(match self {
            MaybeTlsStream::Plain(stream) => Pin::new(stream).poll_read(context, &mut buffer),
            MaybeTlsStream::Secured(stream) => Pin::new(stream).poll_read(context, &mut buffer),
        })?;
        Poll::Ready(Ok(buffer.filled().len()))
    }

    /// Sends octets of `outgoing`. Returns true if none are left.
    pub(crate) fn poll_send(
        &mut self,
        context: &mut Context<'_>,
        outgoing: &mut OutgoingOctets,
        framing: Framing,
    ) -> Poll<io::Result<bool>> {
        match self {
            MaybeTlsStream::Plain(stream) => {
                let left = &outgoing.octets[outgoing.sent_len..];
                if left.is_empty() {
                    outgoing.clear();
                    return Poll::Ready(Ok(true));
                }
                let taken = ready!(Pin::new(stream).poll_write(context, left))?;
                if taken == 0 {
                    return Poll::Ready(Err(io::ErrorKind::WriteZero.into()));
                }
                outgoing.sent_len += taken;
                let all = outgoing.sent_len == outgoing.octets.len();
                if all {
                    outgoing.clear();
                }
                Poll::Ready(Ok(all))
            }
            MaybeTlsStream::Secured(stream) => {
                outgoing.encrypt(stream, framing)?;
                ready!(Pin::new(stream).poll_flush(context))?;
                Poll::Ready(Ok(true))
            }
        }
    }

    /// Closes this end of the connection.
    pub(crate) async fn finish(&mut self) -> io::Result<()> {
        poll_fn(|context| match self {
            MaybeTlsStream::Plain(stream) => Pin::new(stream).poll_shutdown(context),
            MaybeTlsStream::Secured(stream) => Pin::new(stream).poll_shutdown(context),
        })
        .await
    }

    /// Makes the system discard unsent octets as soon as the connection is dropped.
    pub(crate) fn discard_unsent(&self) {
        let socket = match self {
            MaybeTlsStream::Plain(stream) => stream,
            MaybeTlsStream::Secured(stream) => stream.get_ref().0,
        };
        // If this fails, the connection is closed already.
        let _ = socket.set_zero_linger();
    }
}

impl OutgoingOctets {
    pub(crate) fn is_empty(&self) -> bool {
        self.octets.is_empty()
    }

    fn clear(&mut self) {
        self.octets.clear();
        self.sent_len = 0;
    }

    /// Encrypts all messages, each in its own record.
    // RFC 7724 section 5.1. The longest message is shorter than the longest record.
    fn encrypt(&mut self, stream: &mut TlsStream<TcpStream>, framing: Framing) -> io::Result<()> {
        let connection = stream.get_mut().1;
        // The limit of rustls would split messages. `octets` has a limit of its own.
        connection.set_buffer_limit(None);
        for message in framed_messages(&self.octets, framing) {
            connection.writer().write_all(message)?;
        }
        self.clear();
        Ok(())
    }
}

/// Returns the messages in a buffer, each with its size prefix.
fn framed_messages(octets: &[u8], framing: Framing) -> impl Iterator<Item = &[u8]> {
    let mut left = octets;
    std::iter::from_fn(move || {
        let size = left.first_chunk::<2>()?;
        let len = framing.prefix_len() + usize::from(u16::from_be_bytes(*size));
        let (message, rest) = left.split_at(len.min(left.len()));
        left = rest;
        Some(message)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_buffer_is_split_into_its_messages() {
        let check = |framing: Framing| {
            let bodies = [vec![1; 300], vec![2; 240], vec![3; 700]];
            let mut octets = Vec::new();
            for body in &bodies {
                framing.frame(&mut octets, |buffer| buffer.extend(body)).expect("short enough");
            }
            let messages: Vec<_> = framed_messages(&octets, framing).collect();
            assert_eq!(messages.concat(), octets);
            let found: Vec<_> =
                messages.iter().map(|m| m[framing.prefix_len()..].to_vec()).collect();
            assert_eq!(found, bodies);
        };
        check(Framing::TwoOctet);
        check(Framing::FourOctet);
    }
}
