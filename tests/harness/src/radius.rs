//! A small RADIUS server on loopback, whose answers and faults a test controls.

use crate::authentication::{hmac_md5, md5};
use anyhow::Result;
use std::collections::BTreeMap;
use std::net::{SocketAddr, UdpSocket};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::Duration;

/// The shared secret.
pub const SECRET: &str = "marked-secret-of-radius";

/// The types of attributes (RFC 2865, RFC 2869, RFC 6911).
pub mod attribute {
    /// User-Name.
    pub const USER_NAME: u8 = 1;
    /// Framed-IP-Address.
    pub const FRAMED_IP_ADDRESS: u8 = 8;
    /// Message-Authenticator.
    pub const MESSAGE_AUTHENTICATOR: u8 = 80;
    /// Framed-Pool.
    pub const FRAMED_POOL: u8 = 88;
    /// Framed-IPv6-Address.
    pub const FRAMED_IPV6_ADDRESS: u8 = 168;
}

const ACCESS_REQUEST: u8 = 1;
const ACCESS_ACCEPT: u8 = 2;
const ACCESS_REJECT: u8 = 3;
const ACCOUNTING_RESPONSE: u8 = 5;
const HEADER_LEN: usize = 20;

/// A fault of the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// It does not reply.
    Silent,
    /// It signs its replies with another secret.
    WrongSecret,
    /// It omits Message-Authenticator.
    Unsigned,
    /// It rejects everybody.
    RejectsAll,
}

#[derive(Default)]
struct State {
    users: BTreeMap<Vec<u8>, Vec<u8>>,
    fault: Option<Fault>,
}

/// It accepts the users that it was given, and acknowledges all accounting records on the same port.
/// It stops when it is dropped.
pub struct RadiusServer {
    /// Its address.
    pub address: SocketAddr,
    state: Arc<Mutex<State>>,
}

impl RadiusServer {
    /// Starts a server without users.
    ///
    /// # Errors
    /// Its socket cannot be opened.
    pub fn start() -> Result<RadiusServer> {
        let socket = UdpSocket::bind("127.0.0.1:0")?;
        socket.set_read_timeout(Some(Duration::from_millis(200)))?;
        let server = RadiusServer { address: socket.local_addr()?, state: Arc::default() };
        let state = Arc::downgrade(&server.state);
        std::thread::spawn(move || serve(&socket, &state));
        Ok(server)
    }

    /// Accepts a user from now on, with these attributes.
    pub fn accept(&self, user: &str, attributes: &[(u8, &[u8])]) {
        let encoded = attributes.iter().flat_map(|(kind, value)| encode(*kind, value)).collect();
        self.change(|state| drop(state.users.insert(user.into(), encoded)));
    }

    /// Rejects a user from now on.
    pub fn reject(&self, user: &str) {
        self.change(|state| drop(state.users.remove(user.as_bytes())));
    }

    /// Starts or ends a fault.
    pub fn set_fault(&self, fault: Option<Fault>) {
        self.change(|state| state.fault = fault);
    }

    fn change(&self, change: impl FnOnce(&mut State)) {
        change(&mut self.state.lock().unwrap_or_else(PoisonError::into_inner));
    }
}

fn serve(socket: &UdpSocket, state: &Weak<Mutex<State>>) {
    let mut buffer = [0; 4096];
    while let Some(state) = state.upgrade() {
        let Ok((len, client)) = socket.recv_from(&mut buffer) else { continue };
        let state = state.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(reply) = state.reply_to(&buffer[..len]) {
            // The client retransmits.
            let _ = socket.send_to(&reply, client);
        }
    }
}

impl State {
    fn reply_to(&self, request: &[u8]) -> Option<Vec<u8>> {
        let (header, attributes) = request.split_at_checked(HEADER_LEN)?;
        let secret = match self.fault {
            Some(Fault::Silent) => return None,
            Some(Fault::WrongSecret) => b"another secret",
            _ => SECRET.as_bytes(),
        };
        let user = find(attributes, attribute::USER_NAME).and_then(|name| self.users.get(name));
        let (code, attributes) = match user.filter(|_| self.fault != Some(Fault::RejectsAll)) {
            _ if header[0] != ACCESS_REQUEST => (ACCOUNTING_RESPONSE, &[][..]),
            Some(attributes) => (ACCESS_ACCEPT, &attributes[..]),
            None => (ACCESS_REJECT, &[][..]),
        };
        let is_signed = code != ACCOUNTING_RESPONSE && self.fault != Some(Fault::Unsigned);
        let signature = is_signed.then(|| encode(attribute::MESSAGE_AUTHENTICATOR, &[0; 16]));
        let mut reply = [header, &signature.unwrap_or_default(), attributes].concat();
        let len = u16::try_from(reply.len()).ok()?;
        reply[0] = code;
        reply[2..4].copy_from_slice(&len.to_be_bytes());
        if is_signed {
            let signature = hmac_md5(secret, &reply);
            reply[HEADER_LEN + 2..][..16].copy_from_slice(&signature);
        }
        let authenticator = md5(&[&reply[..], secret].concat());
        reply[4..HEADER_LEN].copy_from_slice(&authenticator);
        Some(reply)
    }
}

fn encode(kind: u8, value: &[u8]) -> Vec<u8> {
    [&[kind, 2 + value.len() as u8][..], value].concat()
}

fn find(mut attributes: &[u8], wanted: u8) -> Option<&[u8]> {
    loop {
        let (attribute, rest) = attributes.split_at_checked(usize::from(*attributes.get(1)?))?;
        let value = attribute.get(2..)?;
        if attribute[0] == wanted {
            return Some(value);
        }
        attributes = rest;
    }
}
