//! The messages of a DHCPv6 load. Unlike [`crate::packet6`], this allocates nothing.

use super::leases::Holder;
use super::{LoadOptions6, WantedIas};
use crate::client6::ENTERPRISE;
use crate::load::{circuit_id_of, mac_of, remote_id_of};
use crate::packet6::{Lease6, decode_lease, kind, option};

const RELAY_ID: u16 = 53;
const SERVER_PORT: u16 = 547;
const RELAY_HEADER_LEN: usize = 34;
const IA_HEADER_LEN: usize = 12;

/// A message of a client.
#[derive(Clone, Copy)]
pub(super) struct Question {
    pub(super) kind: u8,
    pub(super) xid: u32,
    pub(super) elapsed_centiseconds: u16,
    pub(super) holder: Holder,
}

impl Question {
    /// Replaces `out` by the Relay-forward.
    pub(super) fn write(&self, load: &LoadOptions6, server_duid: &[u8], out: &mut Vec<u8>) {
        let client = self.holder.client;
        let mac @ [a, b, c, d, e, f] = mac_of(client);
        out.clear();
        out.extend([kind::RELAY_FORWARD, 0]);
        out.extend(load.link_address.octets());
        out.extend([0xfe, 0x80, 0, 0, 0, 0, 0, 0, a ^ 2, b, c, 0xff, 0xfe, d, e, f]);
        match &load.interface_id {
            Some(id) => put(out, option::INTERFACE_ID, &[id.as_bytes()]),
            None => put(out, option::INTERFACE_ID, &[&circuit_id_of(client)]),
        }
        put(out, option::REMOTE_ID, &[&ENTERPRISE.to_be_bytes(), &remote_id_of(client)]);
        put(out, option::CLIENT_LINK_LAYER_ADDRESS, &[&[0, 1], &mac]);
        if let Some(id) = &load.relay_id {
            put(out, RELAY_ID, &[id]);
        }
        if load.relay.port() != SERVER_PORT {
            put(out, option::RELAY_SOURCE_PORT, &[&[0, 0]]);
        }
        nest(out, option::RELAY_MESSAGE, |out| {
            out.extend((u32::from(self.kind) << 24 | self.xid).to_be_bytes());
            put(out, option::CLIENT_ID, &[&[0, 3, 0, 1], &mac]);
            if self.kind != kind::SOLICIT {
                put(out, option::SERVER_ID, &[server_duid]);
            }
            put(out, option::ELAPSED_TIME, &[&self.elapsed_centiseconds.to_be_bytes()]);
            put(out, option::OPTION_REQUEST, &[&option::DNS_SERVERS.to_be_bytes()]);
            let [address, prefix] = self.holder.leases;
            if load.ia != WantedIas::Prefix {
                put_ia(out, option::IA_NA, address);
            }
            if load.ia != WantedIas::Address {
                put_ia(out, option::IA_PD, prefix);
            }
        });
    }
}

fn put_ia(out: &mut Vec<u8>, code: u16, lease: Option<Lease6>) {
    nest(out, code, |out| {
        out.extend([1, 0, 0].map(u32::to_be_bytes).as_flattened());
        match lease.map(|lease| (lease.address.octets(), lease.len)) {
            Some((address, 128)) => put(out, option::IA_ADDRESS, &[&address, &[0; 8]]),
            Some((prefix, len)) => put(out, option::IA_PREFIX, &[&[0; 8], &[len], &prefix]),
            None => {}
        }
    });
}

fn put(out: &mut Vec<u8>, code: u16, parts: &[&[u8]]) {
    nest(out, code, |out| parts.iter().for_each(|part| out.extend_from_slice(part)));
}

fn nest(out: &mut Vec<u8>, code: u16, value: impl FnOnce(&mut Vec<u8>)) {
    out.extend([code, 0].map(u16::to_be_bytes).as_flattened());
    let start = out.len();
    value(out);
    let len = (out.len() - start) as u16;
    out[start - 2..start].copy_from_slice(&len.to_be_bytes());
}

/// An Advertise or Reply.
pub(super) struct Answer<'a> {
    pub(super) xid: u32,
    pub(super) server_duid: &'a [u8],
    /// The address and the prefix, if they have a valid lifetime.
    pub(super) leases: [Option<Lease6>; 2],
}

impl<'a> Answer<'a> {
    /// Reads a Relay-reply.
    pub(super) fn read(datagram: &'a [u8]) -> Option<Self> {
        let message = find(datagram.get(RELAY_HEADER_LEN..)?, option::RELAY_MESSAGE)?;
        let (&[_, high, middle, low], options) = message.split_first_chunk()?;
        let lease = |ia, code| {
            let value = find(find(options, ia)?.get(IA_HEADER_LEN..)?, code)?;
            decode_lease(code, value).ok()?.filter(|lease| lease.valid > 0)
        };
        Some(Answer {
            xid: u32::from_be_bytes([0, high, middle, low]),
            server_duid: find(options, option::SERVER_ID)?,
            leases: [
                lease(option::IA_NA, option::IA_ADDRESS),
                lease(option::IA_PD, option::IA_PREFIX),
            ],
        })
    }
}

fn find(mut options: &[u8], wanted: u16) -> Option<&[u8]> {
    loop {
        let (&[a, b, c, d], rest) = options.split_first_chunk()?;
        let (value, rest) = rest.split_at_checked(u16::from_be_bytes([c, d]).into())?;
        if u16::from_be_bytes([a, b]) == wanted {
            return Some(value);
        }
        options = rest;
    }
}
