//! Option 81 of replies (RFC 4702 section 4).
//!
//! It reports which DNS records this server updates for the client ([`crate::policy::names`]).
//! Without configured updates there are none. The name is the one in DNS. Without updates it is
//! that of the operator, or else that of the client, with the suffix if it is not fully qualified.
//! It is built in a buffer on the stack, because replies allocate no memory.

use crate::policy::names::{self, Updates};
use crate::policy::parameters::Parameters;
use server_wire::{
    ClientFqdn, FLAG_E, FLAG_N, FLAG_O, FLAG_S, Message, MessageWriter, OptionCode, PART_LEN_MAX,
};
use std::net::Ipv4Addr;

/// RCODE1 and RCODE2. They have no meaning since RFC 4702 (section 2.2).
const RCODE: u8 = 255;
/// The length of the fixed fields before the name, in octets.
const FIXED_LEN: usize = 3;
/// The longest name in octets that fits into one option with the fixed fields.
const NAME_LEN_MAX: usize = PART_LEN_MAX - FIXED_LEN;
/// The longest label in octets (RFC 1035 section 2.3.4).
const LABEL_LEN_MAX: usize = 63;

/// Writes the option if the client sent it. `address` is the promised or offered one, or 0.0.0.0 if
/// there is none.
// [O-56] E is copied from the client. S and N report what this server will do, which is nothing if
// the client wants no updates. O reports that S differs from the request.
pub(crate) fn write(
    writer: &mut MessageWriter<'_>,
    message: &Message<'_>,
    parameters: &Parameters<'_>,
    address: Ipv4Addr,
) {
    let Some(asked) = message.client_fqdn() else { return };
    let updates = names::updates(message, parameters, address);
    let updated = match &updates {
        Some(Updates { forward: true, .. }) => FLAG_S,
        Some(_) => 0,
        None => FLAG_N,
    };
    let overridden = if asked.flags & FLAG_S != updated & FLAG_S { FLAG_O } else { 0 };
    let mut name = Name { octets: [0; NAME_LEN_MAX], len: 0 };
    let built = match &updates {
        Some(updates) => name.write_wire(updates.name.octets(), asked.flags & FLAG_E != 0),
        None => name.build(&asked, parameters),
    };
    let name_octets = match built {
        Some(()) => &name.octets[..name.len],
        // The completed name is too long, so the client keeps its own.
        None => asked.domain_name,
    };
    if name_octets.len() > NAME_LEN_MAX {
        return;
    }
    let mut value = [0; PART_LEN_MAX];
    let flags = asked.flags & FLAG_E | updated | overridden;
    value[..FIXED_LEN].copy_from_slice(&[flags, RCODE, RCODE]);
    value[FIXED_LEN..FIXED_LEN + name_octets.len()].copy_from_slice(name_octets);
    let _ = writer.option(OptionCode::CLIENT_FQDN, &value[..FIXED_LEN + name_octets.len()]);
}

/// A name in the encoding of the client.
struct Name {
    octets: [u8; NAME_LEN_MAX],
    len: usize,
}

impl Name {
    /// Builds the client's name. `None` if there is no room.
    fn build(&mut self, asked: &ClientFqdn<'_>, parameters: &Parameters<'_>) -> Option<()> {
        let is_binary = asked.flags & FLAG_E != 0;
        let suffix = &parameters.subnet.clients.name_suffix;
        let is_complete = match parameters.host_name() {
            // A name with dots in the configuration is complete.
            Some(name) => {
                self.labels(name, is_binary)?;
                name.contains('.')
            }
            None => {
                self.push(asked.domain_name)?;
                match is_binary {
                    // The client's text is opaque, so only the root at its end counts.
                    true => asked.domain_name.last() == Some(&0),
                    false => asked.domain_name.contains(&b'.'),
                }
            }
        };
        if self.len > 0 && !is_complete && !suffix.is_empty() {
            self.labels(suffix, is_binary)?;
        }
        let named_whole =
            parameters.host_name().is_some() && is_complete || !is_complete && !suffix.is_empty();
        if is_binary && self.len > 0 && named_whole {
            self.push(&[0])?;
        }
        Some(())
    }

    /// Writes a name from its wire format in the client's encoding.
    fn write_wire(&mut self, wire: &[u8], is_binary: bool) -> Option<()> {
        if is_binary {
            return self.push(wire);
        }
        let mut rest = wire;
        while let [len @ 1..=63, tail @ ..] = rest {
            if self.len > 0 {
                self.push(b".")?;
            }
            let (label, after) = tail.split_at_checked(usize::from(*len))?;
            self.push(label)?;
            rest = after;
        }
        Some(())
    }

    /// Appends a name of the configuration.
    fn labels(&mut self, name: &str, is_binary: bool) -> Option<()> {
        for label in name.split('.').filter(|label| !label.is_empty()) {
            if label.len() > LABEL_LEN_MAX {
                return None;
            }
            match is_binary {
                // The length is at most 63.
                true => self.push(&[label.len() as u8])?,
                false if self.len > 0 => self.push(b".")?,
                false => {}
            }
            self.push(label.as_bytes())?;
        }
        Some(())
    }

    fn push(&mut self, octets: &[u8]) -> Option<()> {
        let end = self.len + octets.len();
        self.octets.get_mut(self.len..end)?.copy_from_slice(octets);
        self.len = end;
        Some(())
    }
}
